//! The file `known-peers`, with which a node finds its discovered peers again after a restart, even without a bootnode.
//! It has one address per line. The file is only a cache, so trouble with it is logged and does not stop the node.

use std::{
    io::ErrorKind,
    path::{Path, PathBuf},
    time::Duration,
};
use taonet_p2p::Address;
use taonet_support::files;
use tokio::{sync::watch, time::sleep};

const FILE_NAME: &str = "known-peers";

/// The least time between two writes, so that peers cannot keep the disk busy.
const WRITE_PAUSE: Duration = Duration::from_millis(500);

pub(super) fn read(dir: &Path) -> Vec<Address> {
    let file = dir.join(FILE_NAME);
    let text = files::read(&file).unwrap_or_else(|error| {
        if error.kind() != ErrorKind::NotFound {
            tracing::warn!("failed to read {}: {error}; using the bootnodes instead", file.display());
        }
        String::new()
    });

    let parsed = text.lines().filter_map(|line| line.parse::<Address>().ok());
    let addresses = Vec::from_iter(parsed.filter(|address| address.node().is_some()));
    if addresses.len() < text.lines().count() {
        tracing::warn!("ignoring lines in {} that are not addresses ending in /p2p/PEER_ID", file.display());
    }
    addresses
}

/// Writes the file whenever the addresses change. Never returns.
pub(super) async fn keep(dir: PathBuf, mut learned: watch::Receiver<Vec<Address>>) {
    let file = dir.join(FILE_NAME);

    while learned.changed().await.is_ok() {
        let text: String =
            learned.borrow_and_update().iter().map(|address| address.to_string() + "\n").collect();
        if let Err(error) = files::replace(&file, text.as_bytes()) {
            tracing::warn!(
                "failed to write {}: {error}; after a restart, the node will need a bootnode",
                file.display()
            );
        }
        sleep(WRITE_PAUSE).await;
    }
    std::future::pending::<()>().await;
}
