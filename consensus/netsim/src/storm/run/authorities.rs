//! The calls by which a storm changes the authorities.
//!
//! Safety requires that Byzantine nodes have less than a third of the power in every authority set. This must hold no
//! matter which of the submitted calls are executed. When authorities are elected by stake (*stake mode*), the storm
//! follows three rules:
//! 1. The stake of a Byzantine node never grows.
//! 2. The stake of an honest node never falls below its genesis amount.
//! 3. At most one genesis authority withdraws its candidacy.
//!
//! The storm may compute a call from an outdated ledger, but such a call cannot break these rules. If the sender has
//! changed its stake in the meantime, the call's nonce is outdated too, and the chain rejects the call.
//!
//! `Run::new` calls `elect_by_stake` to prepare the genesis, and the storm calls `change_authorities` after each
//! injected fault. The `Plan` numbers the nodes: first the genesis authorities, then the observers, which end at
//! `distinct_keys()`, and then the duplicate-key nodes. The plan also chooses `may_leave`, the one genesis authority
//! whose withdrawal keeps the Byzantine nodes below a third of the power.

use super::{
    super::{Plan, replace_authorities, submit},
    Run,
};
use crate::{checks::Violation, node::observer_key, random::Random};
use taonet_chain::{
    AccountId, Authority, AuthoritySet, Call, ConsensusMode, Genesis, Keypair,
    genesis::{GenesisAccount, GenesisRootStake, ParamText},
    ledger::{
        authorities::{appointed, candidates, era, jail_term, ranked},
        stakes,
        subnets::ROOT,
    },
    state::StateRead,
};
use taonet_subnets::amount::{Alpha, Tao};

/// The number of heights for which a call that changes the authorities is valid. The number is small, so that these
/// calls expire instead of being executed after the faults have ended.
const VALIDITY: u64 = 2;

/// The smallest number of authorities that tolerates one Byzantine authority.
const MIN_AUTHORITIES: usize = 4;

/// The stake for each unit of power at genesis, in whole TAO. This is ten times the minimum stake of a candidate.
const STAKE_PER_POWER: u64 = 10_000;

/// The free balance of every node, in whole TAO.
const BALANCE: u64 = 100_000;

/// The fraction of a double signer's stake that is burned: 8,192 / 65,535, or about an eighth.
const BURN_SHARE: u64 = 8_192;

/// Sometimes submits a call that changes the authorities.
pub(super) fn change_authorities(run: &mut Run) -> Result<(), Violation> {
    if run.plan.by_stake && run.random.chance(40) {
        change_stakes(run)
    } else if run.plan.replaces_authorities && run.random.chance(8) {
        replace(run)
    } else {
        Ok(())
    }
}

/// Submits a governance call that replaces the authorities with a random set. The new set leaves out one particular
/// authority: the first proposer of the earliest height at which the change can take effect. Does nothing if the set
/// would be too small, or if Byzantine nodes would have a third of its power.
fn replace(run: &mut Run) -> Result<(), Violation> {
    let Run { world, plan, random, report, .. } = run;
    let node = random.below(world.len() as u64) as usize;
    if !world.is_up(node) {
        return Ok(());
    }

    // The call is executed in the next block at the earliest, and takes effect one block later.
    let next = world.highest() + 2;
    let removed = world.checks().agreement.authorities().proposer(&world.network().genesis, next, 0);

    let equal = random.chance(50);
    let mut byzantine = 0;
    let mut authorities = Vec::new();
    for node in 0..plan.distinct_keys() {
        let id = world.id(node);
        if removed != Some(id) && random.chance(85) {
            let power = if equal { 1 } else { random.between(1, 5) };
            byzantine += if plan.is_byzantine(node) { power } else { 0 };
            authorities.push(Authority { id, power });
        }
    }

    let total: u64 = authorities.iter().map(|authority| authority.power).sum();
    if authorities.len() < MIN_AUTHORITIES || byzantine * 3 >= total {
        return Ok(());
    }

    report.set_changes += 1;
    replace_authorities(world, node, authorities, VALIDITY)
}

/// Changes a genesis to stake mode. Each authority gets a stake in proportion to its power.
pub(super) fn elect_by_stake(genesis: &mut Genesis, plan: &Plan) {
    genesis.consensus = ConsensusMode::Stake;

    let stakes = genesis.authorities.iter().map(|authority| GenesisRootStake {
        hotkey: authority.account,
        coldkey: authority.account,
        tao: Tao::whole(STAKE_PER_POWER * authority.power),
    });
    genesis.root.stakes.extend(stakes);

    // Every node needs a balance, so that it can stake and pay fees.
    let authorities = genesis.authorities.iter().map(|authority| authority.account);
    let observers = usize::from(plan.authorities)..plan.distinct_keys();
    let nodes: Vec<AccountId> =
        authorities.chain(observers.map(|index| observer_key(index).account())).collect();
    for account in nodes {
        if genesis.accounts.iter().all(|known| known.account != account) {
            genesis.accounts.push(GenesisAccount { account, balance: Tao::whole(BALANCE) });
        }
    }

    let params = [
        ("era_length", plan.era_length),
        ("jail_blocks", plan.era_length / 2),
        ("jail_burn_share", BURN_SHARE),
    ];
    genesis.params.extend(params.map(|(name, value)| (name.to_owned(), ParamText::from(value))));
}

/// Submits a call that changes a node's stake or candidacy. Occasionally it instead submits a governance call that
/// switches the consensus mode.
fn change_stakes(run: &mut Run) -> Result<(), Violation> {
    let Run { world, plan, random, report, .. } = run;
    let receiver = random.below(world.len() as u64) as usize;
    let node = random.below(plan.distinct_keys() as u64) as usize;
    if !world.is_up(receiver) {
        return Ok(());
    }
    let Some(ledger) = world.ledger(receiver) else { return Ok(()) };

    let (signer, call) = if random.chance(4) {
        let mode = match era(ledger).next_mode {
            ConsensusMode::Stake => ConsensusMode::Authority,
            ConsensusMode::Authority => ConsensusMode::Stake,
        };
        (Keypair::from_uri("//Alice").ok(), Some(Call::SetConsensusMode { mode }))
    } else {
        (Some(world.key(node).clone()), candidate_call(ledger, plan, node, world.id(node), random))
    };

    let Some((signer, call)) = signer.zip(call) else { return Ok(()) };
    report.set_changes += 1;
    submit(world, receiver, &signer, call, Tao::whole(1), VALIDITY)
}

/// The next call by which a node changes its own stake or candidacy. A node uses one key as hotkey and coldkey.
fn candidate_call(
    ledger: &dyn StateRead,
    plan: &Plan,
    node: usize,
    hotkey: AccountId,
    random: &mut Random,
) -> Option<Call> {
    // A Byzantine node only ever asks to be released from jail, so its stake cannot grow.
    if plan.is_byzantine(node) {
        return jail_term(ledger, &hotkey).map(|_| Call::UnjailAuthority { authority: hotkey });
    }

    // An observer has no entry in `powers`, and stakes as much as an authority with power 1.
    let genesis_stake = Alpha::whole(STAKE_PER_POWER * plan.powers.get(node).copied().unwrap_or(1)).units();
    let stake = stakes::stake(ledger, ROOT, &hotkey, &hotkey).units();
    let is_candidate = candidates(ledger).iter().any(|(candidate, _)| *candidate == hotkey);
    let may_leave = node >= usize::from(plan.authorities) || plan.may_leave == Some(node);
    let add = |units| Some(Call::AddStake { hotkey, netuid: ROOT, amount: Tao::new(units) });

    // The first three arms are the steps to becoming a candidate. Only then does the random number matter.
    match random.below(6) {
        _ if stakes::owner(ledger, &hotkey).is_none() => Some(Call::TryAssociateHotkey { hotkey }),
        _ if stake < genesis_stake => add(genesis_stake - stake),
        _ if !is_candidate => Some(Call::JoinAuthorities { hotkey }),
        0 if may_leave => Some(Call::LeaveAuthorities { hotkey }),
        0..=3 => add(random.between(1, STAKE_PER_POWER) * Tao::whole(1).units()),
        _ if stake > genesis_stake => {
            let amount = Alpha::new(random.between(1, stake - genesis_stake));
            Some(Call::RemoveStake { hotkey, netuid: ROOT, amount })
        }
        _ => None,
    }
}

/// The authorities of the next era if no stake changes and nobody is jailed until then.
pub(super) fn next_set(ledger: &dyn StateRead) -> AuthoritySet {
    match era(ledger).next_mode {
        ConsensusMode::Stake => AuthoritySet::new(ranked(ledger)),
        ConsensusMode::Authority => appointed(ledger),
    }
}
