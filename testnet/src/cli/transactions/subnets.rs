//! Transactions that create and manage subnets, and register neurons (registration.md).
//!
//! To register by proof of work (registration.md section 5), all cores search for a nonce whose hash meets the
//! difficulty. That hash is called the *seal*.
//! 1. The chain accepts only solutions for its latest blocks, so all threads switch to each new block immediately.
//!    Switching loses no work, because every nonce has the same chance of being a solution.
//! 2. A node knows the final hash of a block only once the next block is decided. So `register-pow` waits for the next
//!    block before it submits a solution. `register --pow`, the proof of runtime 495, need not wait.

use super::{
    arguments::{Fraction, Hotkey, HotkeyOnSubnet, Subnet, account_or, divide},
    miners::register_by_work,
};
use crate::cli::{
    commands::{ChainCommand, plan_tx, tx},
    keys,
    session::{PlannedCall, Session},
};
use clap::Args;
use std::{
    num::NonZeroUsize,
    ops::Range,
    sync::{
        Arc, PoisonError, RwLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};
use taonet_chain::{AccountId, Call, Code, Hash, call::SubnetIdentity, ledger::subnets::ROOT, params::Param};
use taonet_node::ApiError;
use taonet_subnets::{
    amount::Tao,
    registration::{historic::Work, work::Challenge},
    yuma::mechanisms::WHOLE,
};
use tokio::sync::mpsc;

/// The commands that create subnets and register neurons.
pub(super) fn commands() -> Vec<ChainCommand> {
    vec![
        tx(
            "register-network|register-subnet|register-network-with-identity",
            |NewSubnet { hotkey, identity }, signer| {
                let (hotkey, identity) =
                    (account_or(hotkey.as_ref(), signer)?, SubnetIdentity::from(identity));
                Ok(match identity == SubnetIdentity::default() {
                    true => Call::RegisterNetwork { hotkey },
                    false => Call::RegisterNetworkWithIdentity { hotkey, identity: Some(identity.into()) },
                })
            },
        )
        .about("Create a subnet at its current lock cost")
        .also("subnets create"),
        tx("start-call", |subnet: Subnet, _| Ok(Call::StartCall { netuid: subnet.netuid() }))
            .about("Start a subnet, which enables its emission and the trading of its alpha")
            .also("subnets start"),
        plan_tx("burned-register|register-limit", register)
            .about("Register a hotkey on a subnet at the current price")
            .also("subnets register"),
        tx("root-register", |hotkey: Hotkey, signer| Ok(Call::RootRegister { hotkey: hotkey.or(signer)? }))
            .about("Register a hotkey on the root network")
            .also("root register"),
        plan_tx("register|register-pow", register_pow)
            .about("Register the signer as a hotkey by proof of work")
            .also("subnets register-pow|pow-register"),
    ]
}

/// The commands that administer a subnet.
pub(super) fn administration() -> Vec<ChainCommand> {
    vec![
        tx("set-subnet-identity", |NamedSubnet { subnet, identity }, _| {
            let identity = SubnetIdentity::from(identity).into();
            Ok(Call::SetSubnetIdentity { netuid: subnet.netuid(), identity })
        })
        .about("Set a subnet's on-chain identity; its owner signs")
        .also("subnets set-identity"),
        tx("update-symbol", |Symbol { subnet, symbol }, _| {
            Ok(Call::UpdateSymbol { netuid: subnet.netuid(), symbol })
        })
        .about("Change the symbol of a subnet's alpha; its owner signs")
        .also("subnets set-symbol|update-symbol"),
        tx("set-owner-hotkey|set-sn-owner-hotkey", |on: HotkeyOnSubnet, signer| {
            Ok(Call::SetOwnerHotkey { netuid: on.subnet.netuid(), hotkey: on.hotkey.or(signer)? })
        })
        .about("Set the hotkey of a subnet's owner")
        .also("subnets set-owner-hotkey|owner-hotkey"),
        tx("trim-subnet|sudo-trim-to-max-allowed-uids", |Trim { subnet, max_n }, _| {
            Ok(Call::TrimSubnet { netuid: subnet.netuid(), max_n })
        })
        .about("Remove the lowest-earning neurons of a subnet; its owner signs")
        .also("subnets trim"),
        tx("trigger-epoch", |subnet: Subnet, _| Ok(Call::TriggerEpoch { netuid: subnet.netuid() }))
            .about("Request an early epoch; the subnet's owner signs")
            .also("subnets trigger-epoch"),
        tx("set-mechanism-count", |MechanismCount { subnet, count }, _| {
            let param = Param::by_name("mechanism_count").map(|param| param.id);
            let param = param
                .ok_or_else(|| ApiError::invalid("unknown parameter `mechanism_count`", "Update taonet."))?;
            Ok(Call::SetParam { netuid: Some(subnet.netuid()), param, value: count.into() })
        })
        .about("Set the number of a subnet's mechanisms; its owner signs")
        .also("subnets mechanisms set"),
        tx(
            "set-mechanism-split|set-mechanism-emission-split",
            |MechanismSplit { subnet, parts, even }, _| {
                let hint = "Set at least one value of --parts above 0, or use --even.";
                let split =
                    || divide(&parts, WHOLE).ok_or_else(|| ApiError::invalid("all parts are 0", hint));
                let split = if even { None } else { Some(split()?) };
                Ok(Call::SetMechanismSplit { netuid: subnet.netuid(), split })
            },
        )
        .about("Set the emission shares of a subnet's mechanisms; its owner signs")
        .also("subnets mechanisms split|split-emissions"),
        tx("dissolve-network|root-dissolve-network", |subnet: Subnet, _| {
            Ok(Call::DissolveNetwork { netuid: subnet.netuid() })
        })
        .about("Dissolve a subnet; the sudo account signs")
        .also("subnets dissolve"),
    ]
}

#[derive(Args)]
struct NewSubnet {
    /// The owner's hotkey, which gets UID 0 [default: the signer]
    #[arg(long, short = 'H', value_name = "ACCOUNT")]
    hotkey: Option<String>,
    #[command(flatten)]
    identity: IdentityArgs,
}

#[derive(Args)]
struct NamedSubnet {
    #[command(flatten)]
    subnet: Subnet,
    #[command(flatten)]
    identity: IdentityArgs,
}

#[derive(Args)]
#[command(next_help_heading = "Identity")]
struct IdentityArgs {
    /// Name
    #[arg(long, visible_alias = "name", default_value = "", hide_default_value = true, value_name = "TEXT")]
    subnet_name: String,
    /// Source code
    #[arg(long, default_value = "", hide_default_value = true, value_name = "URL")]
    github_repo: String,
    /// Contact of the owner
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    subnet_contact: String,
    /// Website
    #[arg(long, default_value = "", hide_default_value = true, value_name = "URL")]
    subnet_url: String,
    /// Discord name
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    discord: String,
    /// Description
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    description: String,
    /// Link to a logo
    #[arg(long, default_value = "", hide_default_value = true, value_name = "URL")]
    logo_url: String,
    /// Additional information
    #[arg(long, default_value = "", hide_default_value = true, value_name = "TEXT")]
    additional: String,
}

impl From<IdentityArgs> for SubnetIdentity {
    fn from(args: IdentityArgs) -> SubnetIdentity {
        let IdentityArgs { subnet_name, github_repo, subnet_contact, subnet_url, .. } = args;
        let IdentityArgs { discord, description, logo_url, additional, .. } = args;
        SubnetIdentity {
            subnet_name,
            github_repo,
            subnet_contact,
            subnet_url,
            discord,
            description,
            logo_url,
            additional,
        }
    }
}

#[derive(Args)]
struct Symbol {
    #[command(flatten)]
    subnet: Subnet,
    /// One of the known symbols that no other subnet has
    #[arg(long, value_name = "SYMBOL")]
    symbol: String,
}

#[derive(Args)]
struct Trim {
    #[command(flatten)]
    subnet: Subnet,
    /// The new number of UIDs
    #[arg(long, visible_alias = "max", value_name = "COUNT")]
    max_n: u16,
}

#[derive(Args)]
struct MechanismCount {
    #[command(flatten)]
    subnet: Subnet,
    /// The number of mechanisms
    #[arg(long, visible_alias = "mech-count")]
    count: u8,
}

#[derive(Args)]
struct MechanismSplit {
    #[command(flatten)]
    subnet: Subnet,
    /// The share of each mechanism, separated by commas; the shares are scaled to add up to 1
    #[arg(long, visible_alias = "split", value_name = "PART")]
    #[arg(value_delimiter = ',', required_unless_present = "even")]
    parts: Vec<Fraction>,
    /// Give all mechanisms equal shares
    #[arg(long, conflicts_with = "parts")]
    even: bool,
}

#[derive(Args)]
pub(super) struct Register {
    #[command(flatten)]
    on: HotkeyOnSubnet,
    /// The highest price, in TAO [default: the current price]
    #[arg(long = "limit-price", alias = "limit", value_name = "TAO")]
    limit: Option<Tao>,
    /// Pay with a proof of work instead of TAO, if the subnet allows it
    #[arg(long, conflicts_with = "limit")]
    pow: bool,
}

impl Register {
    /// Builds the call. `price` is the current registration price, which serves as the limit if the user gave none. A
    /// limit is needed because other registrations can raise the price a hundredfold within the same block.
    pub(super) fn at(&self, signer: AccountId, price: Tao) -> Result<Call, ApiError> {
        let (netuid, hotkey) = (self.on.subnet.netuid(), self.on.hotkey.or(signer)?);
        Ok(match self.limit {
            // Registration on root has no price (registration.md section 6).
            None if netuid == ROOT => Call::RootRegister { hotkey },
            limit => Call::RegisterLimit { netuid, hotkey, limit: limit.unwrap_or(price) },
        })
    }
}

async fn register(session: &Session, on: Register, signer: AccountId) -> Result<PlannedCall, ApiError> {
    if on.pow {
        return register_by_work(session, &on.on, None, signer).await;
    }
    let netuid = on.on.subnet.netuid();
    let mut price = Tao::ZERO;
    if on.limit.is_none() && netuid != ROOT {
        price = Tao::new(session.client.subnet(netuid).await?.burn);
    }
    on.at(signer, price).map(PlannedCall::from)
}

#[derive(Args)]
pub(super) struct RegisterPow {
    #[command(flatten)]
    subnet: Subnet,
    /// The owner of the hotkey [default: the signer]
    #[arg(long, value_name = "ACCOUNT")]
    coldkey: Option<String>,
    /// The number of threads [default: one for each core]
    #[arg(long, visible_alias = "num-processes", value_name = "COUNT", value_parser = crate::cli::limits::some_threads)]
    threads: Option<NonZeroUsize>,
}

impl RegisterPow {
    /// Makes the call that submits `solution`.
    pub(super) fn with(&self, signer: AccountId, solution: &Solution) -> Result<Call, ApiError> {
        let Solution { block_number, nonce, seal } = *solution;
        let (netuid, coldkey) = (self.subnet.netuid(), account_or(self.coldkey.as_ref(), signer)?);
        Ok(Call::Register { netuid, block_number, nonce, work: Hash(seal), coldkey })
    }
}

async fn register_pow(
    session: &Session,
    on: RegisterPow,
    signer: AccountId,
) -> Result<PlannedCall, ApiError> {
    let netuid = on.subnet.netuid();
    let disabled = |sentence: &str, command: &str| {
        let hint = format!(
            "Pay to register (`taonet subnets register`), or let the sudo account run `taonet hparams set \
             {command}`. Under runtime 495, use `taonet subnets register --pow`."
        );
        Err(ApiError::new(Code::Disabled, "WorkDoesNotPay", sentence, &hint))
    };
    if session.parameter(None, "pow_registration").await? != "true" {
        return disabled("proof-of-work registration is disabled", "pow_registration true");
    }
    if netuid == ROOT || session.parameter(Some(netuid), "registration_rule").await? != "interval" {
        let sentence = format!("proof-of-work registration is disabled on subnet {netuid}");
        return disabled(&sentence, "registration_rule interval --netuid NETUID");
    }
    let difficulty = session.parameter(Some(netuid), "difficulty").await?;
    let difficulty = difficulty.parse().map_err(|_| {
        let hint = "Check that the node has the same version as this program.";
        ApiError::invalid(format!("invalid difficulty `{difficulty}`"), hint)
    })?;
    // Reject an invalid coldkey now, before the search begins.
    account_or(on.coldkey.as_ref(), signer)?;
    let threads = on.threads.or(thread::available_parallelism().ok()).map_or(1, NonZeroUsize::get);
    let solution = solve(session, Sealer::Historic { hotkey: signer }, difficulty, threads).await?;
    session.client.wait_for_height(solution.block_number.saturating_add(1)).await?;
    Ok(on.with(signer, &solution)?.into())
}

/// How many nonces a thread tries before it checks for a new block. Trying that many takes a few milliseconds.
const NONCES: u64 = 4_096;
/// How often progress is shown.
const PROGRESS: Duration = Duration::from_secs(1);
/// The capacity of the channel for solutions. If the channel is full, further solutions are dropped, because only one
/// is needed.
const WAITING: usize = 16;

/// The kind of a proof of work, and what its seal depends on beside the block.
#[derive(Clone, Copy)]
pub(super) enum Sealer {
    /// For the call `register`.
    Historic { hotkey: AccountId },
    /// For the call `pow_register`.
    Current { netuid: u16, hotkey: AccountId, coldkey: AccountId },
}

/// The proof-of-work problem for one block.
#[derive(Clone, Copy)]
struct Puzzle {
    block_number: u64,
    hash: Hash,
    sealer: Sealer,
    difficulty: u64,
}

impl Puzzle {
    fn solve(&self, nonces: Range<u64>) -> Option<Solution> {
        let Puzzle { block_number, hash: Hash(hash), sealer, difficulty } = *self;
        let (nonce, seal) = match sealer {
            Sealer::Historic { hotkey } => Work::new(&hash, &hotkey.0).solve(difficulty, nonces),
            Sealer::Current { netuid, hotkey, coldkey } => {
                Challenge::new(netuid, &hash, &hotkey.0, &coldkey.0).solve(difficulty, nonces)
            }
        }?;
        Some(Solution { block_number, nonce, seal })
    }
}

/// A nonce whose seal meets the difficulty.
#[derive(Clone, Copy, Debug)]
pub(super) struct Solution {
    pub(super) block_number: u64,
    pub(super) nonce: u64,
    pub(super) seal: [u8; 32],
}

/// The state that all search threads share.
struct Shared {
    puzzle: RwLock<Puzzle>,
    next_nonce: AtomicU64,
    tried: AtomicU64,
    stop: AtomicBool,
}

/// The threads that search for solutions. They stop when the solver is dropped.
struct Solver {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
    solutions: mpsc::Receiver<Solution>,
}

impl Solver {
    fn start(puzzle: Puzzle, first_nonce: u64, threads: usize) -> Solver {
        let (sender, solutions) = mpsc::channel(WAITING);
        let shared = Arc::new(Shared {
            puzzle: RwLock::new(puzzle),
            next_nonce: AtomicU64::new(first_nonce),
            tried: AtomicU64::new(0),
            stop: AtomicBool::new(false),
        });
        let start = |_| {
            let (shared, sender) = (Arc::clone(&shared), sender.clone());
            thread::spawn(move || search(&shared, &sender))
        };
        let threads = (0..threads.max(1)).map(start).collect();
        Solver { shared, threads, solutions }
    }

    /// Switches all threads to another block.
    fn turn_to(&self, puzzle: Puzzle) {
        *self.shared.puzzle.write().unwrap_or_else(PoisonError::into_inner) = puzzle;
    }

    fn tried(&self) -> u64 {
        self.shared.tried.load(Relaxed)
    }
}

impl Drop for Solver {
    fn drop(&mut self) {
        self.shared.stop.store(true, Relaxed);
        for thread in self.threads.drain(..) {
            // A thread that panicked has already printed its message.
            let _ = thread.join();
        }
    }
}

fn search(shared: &Shared, solutions: &mpsc::Sender<Solution>) {
    while !shared.stop.load(Relaxed) {
        let puzzle = *shared.puzzle.read().unwrap_or_else(PoisonError::into_inner);
        let first = shared.next_nonce.fetch_add(NONCES, Relaxed);
        if let Some(solution) = puzzle.solve(first..first.saturating_add(NONCES)) {
            // If the channel is full, enough solutions are waiting.
            let _ = solutions.try_send(solution);
        }
        shared.tried.fetch_add(NONCES, Relaxed);
    }
}

/// Finds a solution that the node will accept, and shows the progress.
pub(super) async fn solve(
    session: &Session,
    sealer: Sealer,
    difficulty: u64,
    threads: usize,
) -> Result<Solution, ApiError> {
    let client = &session.client;
    let mut heads = client.heads(None).await?;
    let puzzle = |block_number: u64, hash: &str| Puzzle {
        block_number,
        hash: Hash::from_hex(hash).unwrap_or_default(),
        sealer,
        difficulty,
    };
    let last = client.last_block().await?;
    let mut head = last.height;
    let first_nonce = u64::from_le_bytes(*keys::entropy()?.first_chunk().unwrap_or(&[0; 8]));
    let mut solver = Solver::start(puzzle(last.height, &last.hash), first_nonce, threads);
    let (started, mut screen) = (Instant::now(), session.output.screen());
    let mut tick = tokio::time::interval_at(tokio::time::Instant::now() + PROGRESS, PROGRESS);
    let solution = loop {
        tokio::select! {
            new = heads.message() => {
                let new = new?.ok_or_else(ApiError::stopping)?;
                head = new.height;
                solver.turn_to(puzzle(new.height, &new.hash));
            }
            solution = solver.solutions.recv() => match solution {
                Some(solution) if solution.block_number.saturating_add(1) >= head => break solution,
                _ => {}
            },
            _ = tick.tick() => {
                screen.progress(&progress(solver.tried(), started.elapsed(), difficulty, threads, head));
            }
        }
    };
    let (block, seconds) = (solution.block_number, started.elapsed().as_secs_f64());
    screen.line(format!("solved on block {block} after {} hashes in {seconds:.1} s", solver.tried()));
    Ok(solution)
}

/// Formats the hash rate and the expected time. The difficulty is the average number of hashes per solution.
fn progress(tried: u64, elapsed: Duration, difficulty: u64, threads: usize, head: u64) -> String {
    let rate = tried as f64 / elapsed.as_secs_f64().max(1e-3);
    let expected = match rate > 0.0 {
        true => format!("expected time {:.0} s", difficulty as f64 / rate),
        false => "starting".into(),
    };
    format!("block {head}: {:.2} million hashes a second on {threads} threads, {expected}", rate / 1e6)
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_subnets::registration::historic::meets;

    fn puzzle(block_number: u64, difficulty: u64) -> Puzzle {
        let sealer = Sealer::Historic { hotkey: AccountId([9; 32]) };
        Puzzle { block_number, hash: Hash([block_number as u8; 32]), sealer, difficulty }
    }

    #[test]
    fn all_threads_find_solutions_and_turn_to_new_blocks() {
        let mut solver = Solver::start(puzzle(1, 1_000), 0, 3);
        let found = solver.solutions.blocking_recv().expect("a solution");
        assert_eq!(found.block_number, 1);
        assert!(meets(&found.seal, 1_000) && Work::new(&[1; 32], &[9; 32]).seal(found.nonce) == found.seal);
        solver.turn_to(puzzle(2, 1_000));
        let mut solutions = std::iter::from_fn(|| solver.solutions.blocking_recv());
        let found = solutions.find(|found| found.block_number == 2).expect("a solution for block 2");
        assert!(Work::new(&[2; 32], &[9; 32]).seal(found.nonce) == found.seal);
    }

    #[test]
    fn a_solver_that_is_dropped_ends_its_threads() {
        let solver = Solver::start(puzzle(1, u64::MAX), 0, 2);
        let shared = Arc::downgrade(&solver.shared);
        drop(solver);
        assert!(shared.upgrade().is_none(), "a thread still runs");
    }

    #[test]
    fn progress_shows_speed_and_expected_time() {
        let text = progress(2_000_000, Duration::from_secs(2), 10_000_000, 2, 77);
        assert_eq!(text, "block 77: 1.00 million hashes a second on 2 threads, expected time 10 s");
        assert!(progress(0, Duration::ZERO, 1, 1, 7).ends_with("starting"));
    }
}
