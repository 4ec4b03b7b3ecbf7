//! Reads many past epochs at once, for `taonet history` and for the Python package.

use taonet_api::{
    ApiError, Client,
    client::{BlockingClient, history::PastEpoch, other_version},
    proto,
};
use taonet_chain::{Code, Genesis};
use taonet_explain::grouped;
use taonet_orchestrator::base::Screen;

/// How long a read may take before it shows its progress, in seconds.
const SILENT_SECONDS: f64 = 2.0;

/// The hint for a past that the node no longer has.
pub(crate) const KEEP_ALL: &str = "Start the network with --archive to keep all history.";

/// The height of the genesis, which is above 0 in a fork.
pub(crate) async fn genesis_height(client: &Client) -> Result<u64, ApiError> {
    let genesis = Genesis::from_toml(&client.genesis().await?.toml);
    Ok(genesis
        .map_err(|error| ApiError::invalid(error, "Use the same version of taonet as the node."))?
        .height)
}

/// The error for a request that needs the epoch in the block `lost`. `kept` epochs come after it.
pub(crate) fn epochs_not_kept(lost: u64, kept: usize) -> ApiError {
    let fewer = if kept > 0 { format!("Request only the last {kept}. ") } else { String::new() };
    ApiError::not_found(format!("the epochs up to block {lost} are no longer kept"), &(fewer + KEEP_ALL))
}

/// A status line, which disappears when this value is dropped.
pub(crate) struct Progress(Screen);

impl Progress {
    pub(crate) fn new() -> Progress {
        Progress(Screen::new(false))
    }

    pub(crate) fn show(&mut self, done: u64, all: u64, unit: &str) {
        if self.0.seconds() >= SILENT_SECONDS {
            self.0.long_progress(&format!("taonet: read {} of {} {unit}", grouped(done), grouped(all)));
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.0.end_status();
    }
}

pub(crate) fn if_kept<T>(answer: Result<T, ApiError>) -> Result<Option<T>, ApiError> {
    match answer {
        Err(error) if error.code == Code::NotFound => Ok(None),
        answer => answer.map(Some),
    }
}

/// The blocks of a subnet's last `count` epochs, oldest first. If the node lacks some of them, the list begins with the
/// newest of those.
pub(crate) fn epoch_blocks(
    client: &BlockingClient,
    subnet: &proto::Subnet,
    count: usize,
) -> Result<Vec<u64>, ApiError> {
    let netuid = subnet.netuid as u16;
    let mut oldest = subnet.last_epoch_block;
    let mut blocks = vec![oldest];

    while blocks.len() < count && oldest > subnet.registered_at {
        let page = client.ask(|client| client.list_epochs(netuid, oldest, count - blocks.len()))?;
        let Some(last) = page.last().copied().filter(|last| *last < oldest) else { break };
        oldest = last;
        blocks.extend(page);
    }

    // Earlier epochs are those of another subnet that had this netuid.
    blocks.retain(|block| *block > subnet.registered_at);
    blocks.truncate(count);
    blocks.reverse();
    Ok(blocks)
}

/// Calls `visit` with the epoch in each of `blocks`. Returns the last block whose epoch the node no longer has.
pub(crate) fn for_each_epoch(
    client: &BlockingClient,
    netuid: u16,
    blocks: &[u64],
    mut visit: impl FnMut(PastEpoch),
) -> Result<Option<u64>, ApiError> {
    let mut progress = Progress::new();
    let mut lost = None;
    let mut done = 0;

    while done < blocks.len() {
        progress.show(done as u64, blocks.len() as u64, "epochs");
        let rest = &blocks[done..];
        let page = client.ask(|client| client.read_epochs(netuid, rest))?;
        if page.is_empty() {
            return Err(other_version("the node has sent none of the requested epochs"));
        }

        done += page.len();
        for (block, epoch) in rest.iter().zip(page) {
            match epoch {
                Some(epoch) => visit(epoch),
                None => lost = Some(*block),
            }
        }
    }
    Ok(lost)
}
