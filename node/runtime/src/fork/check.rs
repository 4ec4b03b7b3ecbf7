//! Checks taonet against another network: forks a subnet just before its last epoch, runs that block, and compares the
//! results with those that the source has stored.
//!
//! Rules:
//! 1. The fork runs no transactions. A block's transactions come after its emission and its epochs, so they cannot
//!    change those. But they can overwrite what was stored.
//! 2. A value that the source does not have, or that a transaction has overwritten, is *not compared*. It counts
//!    neither as equal nor as different, and a sentence says why ([`compare`]).
//! 3. The fork gets the weights that the block has revealed before its epoch, and the open [`commits`].
//! 4. A cause is named only if the state of the source shows it, and if it can change a value that differs
//!    ([`causes`]).
//! 5. One [`Reader`] sends all requests, so they keep to its rate.
//!
//! Start at `Download::check`, which finds the epoch's block, and go on to `check_block`. A `Source` holds the values
//! of one block at a time, and reading one that is not fetched yet only records its key. So every computation on a
//! source goes through `read`, which may run it several times; it must have no other effects.

mod causes;
mod commits;
mod compare;
mod stakers;

use super::{Download, effect::Effect, fetch, go_to, go_to_named, naming_block, source::Source};
use futures::future::LocalBoxFuture;
use taonet_api::{ApiError, ErrorName};
use taonet_chain::{
    Code,
    conformance::{Commits, record_commits},
    ledger::emission,
    memory::MemoryChain,
    state::{MemoryState, Overlay, tree::Tree},
};
use taonet_node::substrate::{Progress, Reader};
use taonet_subnets::fixed::U64F64;

/// The reason for not comparing an item that the source lacks, or has with another type.
const UNREADABLE: &str = "the source does not store this in a format that taonet supports";

/// The result of a check.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Check {
    /// The block of the epoch.
    pub block: u64,
    /// Its hash.
    pub hash: String,
    /// The runtime of the source.
    pub source_runtime: u32,
    /// The runtime of the fork.
    pub runtime: u16,
    /// Each kind of value.
    pub compared: Vec<Compared>,
    /// Sentences on the values that were not compared.
    pub not_compared: Vec<String>,
    /// Sentences on what may explain the differences; empty if there are none.
    pub causes: Vec<String>,
}

/// The values of one kind.
#[derive(Debug)]
#[non_exhaustive]
pub struct Compared {
    /// What they are, such as "incentives".
    pub what: &'static str,
    /// The smallest effect that can change them. It is [`Effect::Pool`] for the values that each subnet has.
    changed_by: Effect,
    /// How many were compared.
    pub count: usize,
    /// Whether the source has values of this kind, of which none could be compared.
    pub is_unknown: bool,
    /// Those that differ, the largest difference first.
    pub differences: Vec<Difference>,
}

/// A value that differs, as the integers that the chains store.
#[derive(Debug)]
#[non_exhaustive]
pub struct Difference {
    /// The subnet.
    pub netuid: u16,
    /// Whose value it is, such as "UID 5".
    pub of: String,
    /// The value of the source.
    pub source: u64,
    /// The value of the fork.
    pub fork: u64,
}

/// The fork after the block of the epoch.
struct Replay {
    netuid: u16,
    block: u64,
    /// The bar of the emission gate before the block.
    earlier_bar: U64F64,
    after: MemoryState,
}

impl Replay {
    /// Writes the commits into the fork, and runs one block without transactions.
    fn of(mut fork: MemoryChain, netuid: u16, block: u64, commits: Vec<Commits>) -> Replay {
        let mut state = Overlay::new(&fork.state);
        record_commits(&mut state, netuid, block, commits);
        let changes = state.into_changes();
        fork.state.apply(&changes);
        fork.tree = Tree::of(&fork.state);

        let earlier_bar = emission::gate_bar(&fork.state);
        fork.produce(Vec::new());
        Replay { netuid, block, earlier_bar, after: fork.state }
    }
}

impl Download {
    /// Checks the last epoch of a subnet, or the last one up to the block `height`. The other arguments are those of
    /// [`Download::fork`].
    pub fn check<'a>(
        &'a mut self,
        url: &'a str,
        netuid: u16,
        height: Option<u64>,
        progress: &'a mut dyn FnMut(&Progress),
        save: &'a mut dyn FnMut(&[u8]),
    ) -> LocalBoxFuture<'a, Result<Check, ApiError>> {
        Box::pin(async move {
            let mut node = Reader::open(url, progress).await?;
            if let Some(height) = height {
                go_to_named(&mut node, url, height).await?;
            }

            let mut source = Source::new(node.spec_version().await?, &node.metadata().await?)?;
            let (block, next) = read(&mut node, url, &mut source, |source| epochs(source, netuid)).await??;

            // If the state before the epoch turns out to be pruned, this is the alternative to an archive node.
            let otherwise = match (height, next) {
                (Some(_), _) => "Or omit --block.".to_owned(),
                (None, Some(next)) => {
                    format!("Or check right after the subnet's next epoch, in block {next}.")
                }
                (None, None) => "Or choose a subnet that still runs epochs.".to_owned(),
            };
            let checked = self.check_block(&mut node, url, netuid, block, save).await;
            checked.map_err(|error| naming_block(error, url, block - 1, &otherwise))
        })
    }

    /// Checks the epoch that the source has run in `block`.
    async fn check_block(
        &mut self,
        node: &mut Reader<'_>,
        url: &str,
        netuid: u16,
        block: u64,
        save: &mut dyn FnMut(&[u8]),
    ) -> Result<Check, ApiError> {
        // Fork the subnet just before the epoch.
        go_to(node, block - 1).await?;
        self.is_resumed = self.block == node.block();
        let (genesis, mut source) = self.copy(node, url, netuid, save).await?;
        let broken =
            |error| ApiError::invalid(format!("failed to start the fork: {error}"), "Use a different node.");
        let fork = MemoryChain::new(&genesis).map_err(broken)?;
        let notes = source.notes.take();

        // Read what else the comparison needs from before the block.
        let before = |source: &Source| {
            (compare::Earlier::read(source, &fork.state), commits::before(source, &fork.state, netuid))
        };
        let (earlier, committed) = read(node, url, &mut source, before).await?;

        // Move on to the state after the block. The runtime of a block's parent executes the block, so the metadata
        // stays the same.
        go_to(node, block).await?;
        // The values are cached by key alone, so those from before the block must go.
        source.values.clear();
        let at_epoch = |source: &Source| commits::at_epoch(source, &fork.state, netuid, block, &committed);
        let (commits, erased) = read(node, url, &mut source, at_epoch).await?;

        // Run the block on the fork, and compare.
        let replay = Replay::of(fork, netuid, block, commits);
        let mut check =
            read(node, url, &mut source, |source| compare::all(source, &replay, &earlier)).await?;

        let record = genesis.fork.clone().unwrap_or_default();
        check.block = block;
        check.hash = node.block().to_owned();
        check.source_runtime = record.source_runtime;
        check.runtime = genesis.runtime().number;
        check.causes = causes::all(&source, &replay, &check, &record, notes, &Vec::from_iter(erased));

        Ok(check)
    }
}

/// Calls `compute`, fetches the values that it lacked, and repeats until it lacks none. Returns its last result.
async fn read<T>(
    node: &mut Reader<'_>,
    url: &str,
    source: &mut Source,
    compute: impl Fn(&Source) -> T,
) -> Result<T, ApiError> {
    loop {
        let result = compute(source);
        source.check_age()?;
        let checked = source.check();
        let missing = Vec::from_iter(source.missing.take());
        if missing.is_empty() {
            return checked.map(|()| result);
        }
        fetch(node, url, source, &missing, &mut |_| {}).await?;
    }
}

/// The block of a subnet's last epoch, which is above 0, and that of its next one.
fn epochs(source: &Source, netuid: u16) -> Result<(u64, Option<u64>), ApiError> {
    let exists: bool = source.get("NetworksAdded", &netuid);
    let tempo: u16 = source.get("Tempo", &netuid);
    // "Mechansim" is subtensor's spelling.
    let last: u64 = source.get("LastMechansimStepBlock", &netuid);
    let since: u64 = source.get("LastEpochBlock", &netuid);
    let next = (tempo > 0).then(|| since.saturating_add(tempo.into()));

    if !exists || netuid == 0 {
        let sentence =
            format!("subnet {netuid} does not exist on the source network, or does not run epochs");
        return Err(ApiError::not_found(sentence, "Choose another subnet with --netuid."));
    }

    if last == 0 {
        let remedy = next.map_or("Choose another subnet with --netuid.".to_owned(), |next| {
            format!("Check after its first epoch, in block {next}.")
        });
        let sentence = format!("subnet {netuid} has not run an epoch yet, so there is nothing to compare");
        return Err(ApiError::named(Code::NotFound, ErrorName::NoEpoch, sentence, &remedy));
    }

    Ok((last, next))
}

/// Formats a list such as "UIDs 3, 4, 7". A long list is cut short.
fn listed(noun: &str, numbers: &[u16]) -> String {
    const NAMED: usize = 12;
    let named = Vec::from_iter(numbers.iter().take(NAMED).map(u16::to_string)).join(", ");
    match numbers.len() {
        1 => format!("{noun} {named}"),
        ..=NAMED => format!("{noun}s {named}"),
        all => format!("{noun}s {named} and {} more", all - NAMED),
    }
}
