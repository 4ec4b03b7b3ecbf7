//! Writes the Rust code of the gRPC API and the descriptor that the reflection service sends. Run it after a change of
//! the `.proto` files, and commit what it writes:
//!
//! ```sh
//! cargo run --manifest-path node/proto/generate/Cargo.toml --example generate
//! ```
//!
//! The first line of the generated code is the hash of the `.proto` files. A test of `taonet-node` fails if the files
//! no longer have this hash.

use prost::Message;
use sha2::{Digest, Sha256};
use std::{error::Error, fs, path::Path};

const DESCRIPTIONS: [&str; 3] = ["taonet/v1/node.proto", "taonet/v1/links.proto", "taonet/v1/calls.proto"];

fn main() -> Result<(), Box<dyn Error>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).parent().ok_or("this crate is in no folder")?;
    let mut files = protox::compile(DESCRIPTIONS, [folder])?;
    let written = folder.join("generated");
    fs::create_dir_all(&written)?;
    tonic_prost_build::configure()
        .type_attribute(".", "#[derive(serde::Serialize)]")
        .type_attribute(".taonet.v1.NeuronFaults", "#[derive(serde::Deserialize)]")
        // In Rust, the former names of these two messages are aliases of the new ones.
        .extern_path(".taonet.v1.ListTurnsRequest", "crate::proto::ListAuthoritySetChangesRequest")
        .extern_path(".taonet.v1.Turns", "crate::proto::AuthoritySetChanges")
        .out_dir(&written)
        .compile_fds(files.clone())?;
    let mut hash = Sha256::new();
    for description in DESCRIPTIONS {
        hash.update(fs::read(folder.join(description))?);
    }
    let code = fs::read_to_string(written.join("taonet.v1.rs"))?;
    fs::write(folder.join("taonet.v1.rs"), format!("// {:x}\n{code}", hash.finalize()))?;
    fs::remove_dir_all(written)?;
    for file in &mut files.file {
        file.source_code_info = None; // comments, which no tool asks for
    }
    fs::write(folder.join("taonet.v1.bin"), files.encode_to_vec())?;
    Ok(())
}
