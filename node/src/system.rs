//! Safe access to files, ports and connections, which a node shares with neurons.

pub(crate) use taonet_api::system::{connections, network_id, signals};
pub use taonet_api::system::{log_marks, pid_note, ports, streams};

/// Reads and writes files safely, and within limits.
pub mod files {
    use crate::Error;
    use std::path::Path;
    use taonet_api::system::files;

    pub use taonet_api::system::files::*;

    /// Reads a text file of at most `limit` bytes, in any of the encodings that editors use.
    pub fn read_text(path: &Path, limit: u64) -> Result<String, Error> {
        Ok(files::read_text(path, limit)?)
    }

    /// Reads a file of at most `limit` bytes.
    pub fn read_bytes(path: &Path, limit: u64) -> Result<Vec<u8>, Error> {
        Ok(files::read_bytes(path, limit)?)
    }

    /// The text in `bytes`, which were read from `path`.
    pub fn decode(path: &Path, bytes: &[u8]) -> Result<String, Error> {
        Ok(files::decode(path, bytes)?)
    }
}
