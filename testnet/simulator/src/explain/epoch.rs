//! Explains the payments of an epoch (yuma.md sections 4 to 8, emission.md section 8).
//!
//! Rules:
//! 1. The epoch runs again on its recorded input, with a trace. The result must be what it paid.
//! 2. All alpha that was set aside for the epoch is paid, withheld, unearned for a known reason, or lost to rounding.
//!    Rounding loses less than one unit per number, plus the amounts below the precision of an epoch. Anything else is
//!    a disagreement with the chain.

pub mod reasons;

use super::{
    BlockTrace, ExplainError, Names, decimal, ratio,
    trace::{EpochRun, adds_up},
    wide_decimal,
};
use reasons::Ignored;
use serde::Serialize;
use std::collections::BTreeMap;
use taonet_chain::{
    AccountId, Event,
    ledger::{identities, stakes},
    state::StateRead,
    step::{Payment, StepEvent},
};
use taonet_subnets::{
    fixed::I32F32,
    yuma::{
        self, Ballot, Output, Rows, Step, Trace,
        mechanisms::{self, Combined},
    },
};

/// An epoch. Amounts are in units of alpha.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Epoch {
    /// The block in which it ran.
    pub block: u64,
    /// The subnet.
    pub netuid: u16,
    /// The name of the subnet.
    pub name: String,
    /// The number of the epoch, from 1.
    pub index: u64,
    /// The first block whose alpha it paid: the one after the last epoch.
    pub since: u64,
    /// The alpha that was set aside for it.
    pub pending: PendingAlpha,
    /// The mechanism that is explained, from 0. Payments are those of all mechanisms.
    pub mechanism: usize,
    /// The alpha that each mechanism distributed.
    pub mechanisms: Vec<u64>,
    /// The parameters.
    pub rules: Rules,
    /// The neurons, by UID.
    pub neurons: Vec<Neuron>,
    /// The share of the voting stake without a weight that counted.
    pub silent_stake: f64,
    /// How child keys shared their dividends.
    pub shared: Vec<ChildDividends>,
    /// The earnings of each hotkey from validating, after sharing with hotkeys that lent it stake.
    pub earned: Vec<EarnedBy>,
    /// The payments, in order.
    pub payments: Vec<Paid>,
    /// The sums of the payments.
    pub sums: Sums,
    /// Alpha that nobody could earn.
    pub unearned: Vec<Unearned>,
    /// The number of state entries that were compared with the chain's.
    pub entries_checked: usize,
    /// The number of events and receipts that were compared with the chain's.
    pub events_checked: usize,
}

impl Epoch {
    /// Whether the incentive of a neuron was withheld, because it belongs to the subnet's owner.
    pub fn is_withheld(&self, uid: usize) -> bool {
        self.payments.iter().any(|paid| paid.uid == Some(uid) && paid.reason.starts_with("withheld"))
    }
}

/// The alpha that was set aside for an epoch, by recipients.
#[allow(missing_docs)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct PendingAlpha {
    pub miners: u64,
    pub validators: u64,
    pub root: u64,
    pub owner: u64,
}

impl PendingAlpha {
    /// The sum.
    pub fn total(&self) -> u64 {
        self.miners + self.validators + self.root + self.owner
    }
}

/// The parameters of an epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Rules {
    /// The share of stake that must support a weight.
    pub kappa: f64,
    /// The bond formula: 2 if bonds follow weights regardless of stake, else 1.
    pub bond_formula: u8,
    /// The part of a bond that comes from this epoch.
    pub bond_rate: f64,
    /// Whether each pair of neurons has its own rate.
    pub liquid: bool,
    /// How strongly weights above the consensus reduce a validator's bonds.
    pub bond_penalty: f64,
    /// The number of blocks after which a validator without new weights is inactive.
    pub activity_cutoff: u64,
    /// The number of validator permits.
    pub seats: u16,
    /// The weight of one TAO on root, in alpha.
    pub tao_weight: f64,
}

/// A neuron in an epoch.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Neuron {
    /// Its number.
    pub uid: usize,
    /// Its name.
    pub name: String,
    /// The address of its hotkey.
    pub hotkey: String,
    /// The alpha staked with it, inherited stake included.
    pub alpha_stake: u64,
    /// The TAO staked with it on root, inherited stake included.
    pub tao_stake: u64,
    /// The weight of both stakes together, in alpha.
    pub stake: u64,
    /// Its share of all stake.
    pub stake_share: f64,
    /// Its share of the stake that votes; 0 if it is inactive or has no permit.
    pub vote: f64,
    /// Whether its weights are recent enough.
    pub active: bool,
    /// Whether it had a validator permit in this epoch.
    pub permit: bool,
    /// Whether it has one after this epoch.
    pub new_permit: bool,
    /// The block in which it last set weights.
    pub last_update: u64,
    /// Its weights and bonds.
    pub weights: Vec<Weight>,
    /// The highest weight for it that enough stake supports.
    pub consensus: f64,
    /// The share of the voting stake that gives it any weight.
    pub support: f64,
    /// The sum of stake times clipped weight.
    pub rank: f64,
    /// The part of its weights that the consensus supports.
    pub validator_trust: f64,
    /// Its share of the miners' alpha.
    pub incentive: f64,
    /// Its share of the validators' alpha.
    pub dividends: f64,
    /// The alpha that it earned as a miner.
    pub mined: u64,
    /// Its earnings as a validator, by which dividends are shared.
    pub validated: u64,
    /// The parts of `mined`, by mechanism.
    pub mined_by_mechanism: Vec<u64>,
    /// The name of its coldkey, which gets the incentive and the takes as stake.
    pub owner: String,
    /// The block in which it registered.
    pub registered_at: u64,
    /// Its stored weights that did not count.
    pub ignored: Vec<Ignored>,
    /// Why the epoch saw no weights of it, or not the newest ones.
    pub notes: Vec<String>,
    /// What it earned, and the main reason.
    pub summary: String,
}

impl Neuron {
    /// Its weight for a neuron; all zeros if it has none.
    pub fn weight_for(&self, uid: usize) -> Weight {
        self.weights.iter().find(|weight| weight.uid == uid).copied().unwrap_or_default()
    }

    pub(super) fn rates_anybody(&self) -> bool {
        self.weights.iter().any(|weight| weight.weight > 0.0)
    }
}

/// The dividends of a child key.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ChildDividends {
    /// Its number.
    pub uid: Option<usize>,
    /// Its name.
    pub name: String,
    /// The names of the hotkeys that lend it stake, with their parts.
    pub parents: Vec<(String, u64)>,
    /// The part for its own stake and its childkey take.
    pub kept: u64,
    /// The part that `ck_burn` recycled.
    pub recycled: u64,
}

/// A validator's weight for a neuron, and its bond with the neuron.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Weight {
    /// The neuron.
    pub uid: usize,
    /// The weight, as a share of 1.
    pub weight: f64,
    /// The weight, clipped at the consensus.
    pub clipped: f64,
    /// The bond before the epoch.
    pub bond_before: f64,
    /// The value towards which the epoch moved the bond.
    pub bond_target: f64,
    /// The part of that way which it moved.
    pub bond_rate: f64,
    /// The validator's part of the neuron's bonds after the epoch.
    pub bond: f64,
}

/// The earnings of a hotkey from validating.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct EarnedBy {
    /// The address of the hotkey.
    pub hotkey: String,
    /// Its number; `None` if it only lends stake.
    pub uid: Option<usize>,
    /// Its name.
    pub name: String,
    /// Its earnings by its own votes.
    pub before_sharing: u64,
    /// The same after sharing with hotkeys that lend stake.
    pub dividend: u64,
    /// The alpha staked with it.
    pub alpha_stake: u64,
    /// The TAO staked with it on root.
    pub root_stake: u64,
    /// The alpha that it is paid for the stake in alpha.
    pub for_alpha: f64,
    /// The alpha that it is paid for the stake on root.
    pub for_root: f64,
}

/// A payment.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Paid {
    /// The reason.
    pub reason: &'static str,
    /// The address of the hotkey that earned it.
    pub hotkey: String,
    /// The number of the hotkey, if it has one.
    pub uid: Option<usize>,
    /// The name of the hotkey.
    pub name: String,
    /// The amount.
    pub amount: u64,
}

/// The sums of all payments.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Sums {
    /// The owner's cut.
    pub owner: u64,
    /// The miners' incentive.
    pub miners: u64,
    /// Incentive that was withheld from hotkeys of the owner.
    pub withheld: u64,
    /// The validators' takes, those on root included.
    pub takes: u64,
    /// Stakers of alpha, validators included.
    pub stakers: u64,
    /// Stakers on root, who can claim it.
    pub root: u64,
    /// Alpha that nobody could earn.
    pub unearned: u64,
    /// The remainder of rounding.
    pub dust: u64,
    /// Additional alpha that was recycled when hotkeys of different owners shared dividends.
    pub recycled_beside: u64,
}

/// Alpha that was set aside and that nobody could earn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Unearned {
    /// The amount.
    pub amount: u64,
    /// The reason.
    pub because: &'static str,
}

/// Explains one mechanism of the epoch that a subnet ran in a block. `before` is the state before that block.
///
/// # Errors
/// No epoch ran, or the explanation disagrees with the chain.
pub fn epoch(
    trace: &BlockTrace,
    before: &dyn StateRead,
    netuid: u16,
    mechanism: usize,
    names: &Names,
) -> Result<Epoch, ExplainError> {
    let ran = trace.epochs.iter().find(|ran| ran.netuid == netuid);
    let ran = ran.ok_or(ExplainError::NoEpoch(netuid, trace.block))?;
    let ballots = ran.ballots.get(mechanism).ok_or(ExplainError::NoMechanism(netuid, mechanism))?;
    let Combined { parts: mechanisms, incentive, .. } = run_again(ran)?;
    let mut steps = Steps::default();
    let output = yuma::epoch_traced(&ran.subnet, ballots, ran.block, at(&mechanisms, mechanism), &mut steps);
    // The alpha of mechanisms in which no miner earned anything.
    let idle =
        incentive.iter().zip(&mechanisms).filter(|(incentive, _)| incentive.iter().all(|one| *one == 0));
    let idle = idle.map(|(_, part)| part).sum();
    let mut epoch = Epoch {
        block: trace.block,
        netuid,
        name: identities::subnet_name(before, netuid),
        since: ran.subnet.last_step_block.saturating_add(1),
        rules: rules(ran, &steps),
        mechanism,
        mechanisms,
        neurons: neurons(ran, ballots, &output, &steps, names),
        entries_checked: trace.entries,
        events_checked: trace.events.len() + trace.receipts,
        ..Epoch::default()
    };
    for event in &trace.events {
        match event {
            Event::EpochRan { netuid: of, index, .. } if *of == netuid => epoch.index = *index,
            _ => {}
        }
    }
    trace.step_events.iter().for_each(|note| add(note, &mut epoch, ran, names));
    balance(&mut epoch, idle)?;
    for (ballots, part) in ran.ballots.iter().zip(&epoch.mechanisms) {
        let mined = yuma::epoch(&ran.subnet, ballots, ran.block, *part).server_emission;
        epoch.neurons.iter_mut().zip(mined).for_each(|(neuron, mined)| neuron.mined_by_mechanism.push(mined));
    }
    for (neuron, earned) in epoch.neurons.iter_mut().zip(&ran.earnings) {
        neuron.owner =
            stakes::owner(before, &earned.hotkey).map(|owner| names.of(&owner)).unwrap_or_default();
    }
    reasons::add(&mut epoch, ran, trace, before);
    Ok(epoch)
}

/// Runs an epoch on its recorded input, and compares the result with what it paid.
fn run_again(ran: &EpochRun) -> Result<Combined, ExplainError> {
    let split = ran.split.as_deref();
    let combined = mechanisms::epochs(&ran.subnet, &ran.ballots, split, ran.block, ran.emission);
    let paid = combined.total.server_emission.iter().zip(&combined.total.validator_emission);
    let differs = paid.zip(&ran.earnings).position(|((&server, &validator), earned)| {
        (server, validator) != (earned.incentive.units(), earned.dividend)
    });
    match differs {
        Some(uid) => Err(ExplainError::Epoch { netuid: ran.netuid, uid }),
        None => Ok(combined),
    }
}

/// Adds one action of the block step, if it belongs to the epoch.
fn add(note: &StepEvent, epoch: &mut Epoch, ran: &EpochRun, names: &Names) {
    let uid = |hotkey: &AccountId| ran.earnings.iter().position(|earned| earned.hotkey == *hotkey);
    match note {
        StepEvent::Took { netuid, pending } if *netuid == epoch.netuid => {
            epoch.pending = PendingAlpha {
                miners: pending.server.units(),
                validators: pending.validator.units(),
                root: pending.root.units(),
                owner: pending.owner.units(),
            };
        }
        StepEvent::Paid { netuid, payment, hotkey, amount } if *netuid == epoch.netuid => {
            let (reason, sum) = kind(*payment, &mut epoch.sums);
            *sum += amount.units();
            epoch.payments.push(Paid {
                reason,
                hotkey: hotkey.map_or_else(String::new, |hotkey| hotkey.to_string()),
                uid: hotkey.as_ref().and_then(uid),
                name: hotkey.map_or_else(|| "nobody".into(), |hotkey| names.of(&hotkey)),
                amount: amount.units(),
            });
        }
        StepEvent::Earned { netuid, hotkey, earned, dividends } if *netuid == epoch.netuid => {
            let own = ran.earnings.iter().filter(|earned| earned.hotkey == *hotkey);
            epoch.earned.push(EarnedBy {
                hotkey: hotkey.to_string(),
                uid: uid(hotkey),
                name: names.of(hotkey),
                before_sharing: own.map(|earned| earned.dividend).sum(),
                dividend: earned.dividend,
                alpha_stake: earned.stake.alpha.units(),
                root_stake: earned.stake.root.units(),
                for_alpha: wide_decimal(dividends.alpha),
                for_root: wide_decimal(dividends.root),
            });
        }
        StepEvent::Shared { netuid, child, parents, kept, recycled } if *netuid == epoch.netuid => {
            let parents = parents.iter().map(|(parent, part)| (names.of(parent), part.units())).collect();
            let (kept, recycled) = (kept.units(), recycled.units());
            epoch.shared.push(ChildDividends {
                uid: uid(child),
                name: names.of(child),
                parents,
                kept,
                recycled,
            });
        }
        StepEvent::Recycled { netuid, amount } if *netuid == epoch.netuid => {
            epoch.sums.recycled_beside += amount.units();
        }
        _ => {}
    }
}

/// The name of a kind of payment, and the sum to which it belongs.
fn kind(payment: Payment, sums: &mut Sums) -> (&'static str, &mut u64) {
    match payment {
        Payment::OwnerCut => ("owner's cut", &mut sums.owner),
        Payment::Incentive => ("incentive", &mut sums.miners),
        Payment::Withheld { recycled: true } => ("withheld and recycled", &mut sums.withheld),
        Payment::Withheld { recycled: false } => ("withheld and burned", &mut sums.withheld),
        Payment::Take => ("take", &mut sums.takes),
        Payment::Stakers => ("dividends to stakers", &mut sums.stakers),
        Payment::RootTake => ("take of root dividends", &mut sums.takes),
        Payment::RootStakers => ("root dividends to claim", &mut sums.root),
    }
}

fn rules(ran: &EpochRun, steps: &Steps) -> Rules {
    let params = &ran.subnet.params;
    Rules {
        kappa: steps.scalar(Step::Kappa),
        bond_formula: if params.yuma3 { 2 } else { 1 },
        bond_rate: steps.scalar(Step::BondsAlpha),
        liquid: params.liquid_alpha && params.yuma3,
        bond_penalty: steps.scalar(Step::BondsPenalty),
        activity_cutoff: yuma::activity_cutoff(params),
        seats: params.max_allowed_validators,
        tao_weight: ratio(params.tao_weight, u64::MAX),
    }
}

/// The element at a position, or the default if the list is shorter.
fn at<T: Copy + Default>(list: &[T], index: usize) -> T {
    list.get(index).copied().unwrap_or_default()
}

fn neurons(ran: &EpochRun, ballots: &[Ballot], output: &Output, steps: &Steps, names: &Names) -> Vec<Neuron> {
    let count = ran.subnet.neurons.len();
    let votes: f64 = (0..count).map(|uid| steps.of(Step::ActiveStake, uid)).sum();
    let vote = |uid| if votes > 0.0 { steps.of(Step::ActiveStake, uid) / votes } else { 0.0 };
    let support = |uid| {
        let backs = |voter: &usize| entry(steps.row(Step::WeightsNorm, *voter), uid) > 0.0;
        // `sum` of an empty iterator is a negative zero.
        (0..count).filter(backs).map(vote).fold(0.0, |sum, vote| sum + vote)
    };
    let neuron = |(uid, neuron): (usize, &yuma::Neuron)| {
        let earned = ran.earnings.get(uid);
        let hotkey = earned.map(|earned| earned.hotkey).unwrap_or_default();
        Neuron {
            uid,
            name: names.of(&hotkey),
            hotkey: hotkey.to_string(),
            alpha_stake: neuron.alpha_stake,
            tao_stake: neuron.tao_stake,
            stake: at(&output.stake, uid),
            stake_share: steps.of(Step::Stake, uid),
            vote: vote(uid),
            active: at(&output.active, uid),
            permit: neuron.validator_permit || ran.subnet.owner_uid.map(usize::from) == Some(uid),
            new_permit: at(&output.validator_permit, uid),
            last_update: ballots.get(uid).map_or(0, |ballot| ballot.last_update),
            weights: weights(steps, uid),
            consensus: steps.of(Step::Consensus, uid),
            support: support(uid),
            rank: steps.of(Step::RanksRaw, uid),
            validator_trust: steps.of(Step::ValidatorTrust, uid),
            incentive: steps.of(Step::Incentive, uid),
            dividends: steps.of(Step::Dividends, uid),
            mined: earned.map_or(0, |earned| earned.incentive.units()),
            validated: earned.map_or(0, |earned| earned.dividend),
            registered_at: neuron.registered_at,
            ..Neuron::default()
        }
    };
    ran.subnet.neurons.iter().enumerate().map(neuron).collect()
}

/// The weights of a validator, followed by bonds to neurons without a weight.
fn weights(steps: &Steps, validator: usize) -> Vec<Weight> {
    let weights = steps.row(Step::WeightsNorm, validator);
    let bonds = steps.row(Step::BondsEmaNorm, validator);
    let bonds_only = bonds.iter().filter(|(uid, _)| !weights.iter().any(|(other, _)| other == uid));
    let all = weights.iter().copied().chain(bonds_only.map(|(uid, _)| (*uid, 0.0)));
    let is_relative = steps.rows.contains_key(&Step::BondsDeltaNorm);
    let targets =
        steps.row(if is_relative { Step::BondsDeltaNorm } else { Step::WeightsForBonds }, validator);
    let (rate, own_rates) = (steps.scalar(Step::BondsAlpha), steps.row(Step::Alphas, validator));
    all.map(|(uid, weight)| Weight {
        uid,
        weight,
        clipped: entry(steps.row(Step::WeightsClipped, validator), uid),
        bond_before: entry(steps.row(Step::BondsPrev, validator), uid),
        bond_target: entry(targets, uid),
        bond_rate: if own_rates.is_empty() { rate } else { entry(own_rates, uid) },
        bond: entry(bonds, uid),
    })
    .collect()
}

/// Finds what nobody earned, and what was left by rounding. `idle` is the alpha of mechanisms in which no miner earned
/// anything.
fn balance(epoch: &mut Epoch, idle: u64) -> Result<(), ExplainError> {
    epoch.unearned = unearned(epoch, idle);
    epoch.sums.unearned = epoch.unearned.iter().map(|unearned| unearned.amount).sum();
    let Sums { owner, miners, withheld, takes, stakers, root, unearned, .. } = epoch.sums;
    let parts = [owner, miners, withheld, takes, stakers, root, unearned];
    let whole = epoch.pending.total();
    let precision = whole >> 20;
    let max_dust = (epoch.neurons.len() + epoch.payments.len()) as u64 + 2 + precision;
    match whole.checked_sub(parts.iter().sum()).filter(|dust| *dust <= max_dust) {
        Some(dust) => epoch.sums.dust = dust,
        None => {
            let (netuid, block) = (epoch.netuid, epoch.block);
            let what = format!("the alpha paid by the epoch of subnet {netuid} in block {block}");
            return adds_up(what, &parts, whole);
        }
    }
    Ok(())
}

fn unearned(epoch: &Epoch, idle: u64) -> Vec<Unearned> {
    let PendingAlpha { miners, validators, root, owner } = epoch.pending;
    let mined: u64 = epoch.neurons.iter().map(|neuron| neuron.mined).sum();
    // If nobody mined, validators get the miners' part as well.
    let (for_miners, for_validators) =
        if mined == 0 { (0, validators + miners) } else { (miners, validators) };
    let whole = u128::from((miners + validators + root).max(1));
    let idle = u64::try_from(u128::from(for_miners) * u128::from(idle) / whole).unwrap_or(u64::MAX);
    let nobody = |paid: fn(&EarnedBy) -> f64| epoch.earned.iter().all(|earned| paid(earned) == 0.0);
    let parts = [
        (epoch.sums.owner == 0, owner, "the subnet has no owner with a hotkey"),
        (true, for_miners.saturating_sub(mined).min(idle), "no miner earned anything in a mechanism"),
        (nobody(|earned| earned.for_alpha), for_validators, "no validator earned anything for alpha"),
        (nobody(|earned| earned.for_root), root, "no validator that earned anything has stake on root"),
    ];
    let missing = parts.into_iter().filter(|(is_missing, amount, _)| *is_missing && *amount > 0);
    missing.map(|(_, amount, because)| Unearned { amount, because }).collect()
}

/// A row of a sparse matrix: UIDs and values.
type Row = Vec<(usize, f64)>;

/// The intermediate results of an epoch. What an epoch does not compute is 0 or empty.
#[derive(Default)]
struct Steps {
    scalars: BTreeMap<Step, f64>,
    vectors: BTreeMap<Step, Vec<f64>>,
    rows: BTreeMap<Step, Vec<Row>>,
}

impl Steps {
    fn scalar(&self, step: Step) -> f64 {
        self.scalars.get(&step).copied().unwrap_or_default()
    }

    fn of(&self, step: Step, uid: usize) -> f64 {
        self.vectors.get(&step).map_or(0.0, |values| at(values, uid))
    }

    fn row(&self, step: Step, uid: usize) -> &[(usize, f64)] {
        self.rows.get(&step).and_then(|rows| rows.get(uid)).map_or(&[], Vec::as_slice)
    }
}

impl Trace for Steps {
    fn scalar(&mut self, step: Step, value: I32F32) {
        self.scalars.insert(step, decimal(value));
    }

    fn vector(&mut self, step: Step, values: &[I32F32]) {
        self.vectors.insert(step, values.iter().map(|&value| decimal(value)).collect());
    }

    fn rows(&mut self, step: Step, rows: &Rows) {
        let row = |i| rows.pairs(i).map(|(uid, value)| (uid, decimal(value))).collect();
        self.rows.insert(step, (0..rows.len()).map(row).collect());
    }
}

/// The value of `uid` in a row, or 0.
fn entry(row: &[(usize, f64)], uid: usize) -> f64 {
    row.iter().find(|(other, _)| *other == uid).map_or(0.0, |(_, value)| *value)
}
