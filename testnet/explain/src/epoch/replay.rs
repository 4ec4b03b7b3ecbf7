//! Runs a recorded epoch again, by the rules that its subnet had: Yuma or Null, with the budgets and the previous
//! consensus of its runtime.
//!
//! `Replay::new` and `combined` mirror `run` in the chain's `ledger/epochs.rs`, but write nothing. They must follow
//! every change there: `compute.rs` compares the result with what the chain paid, and fails if it differs. `change.rs`
//! uses `on`, `fund_like` and `previous` to run an epoch with some inputs of the epoch before.
//!
//! Under Null consensus, the neuron with the most stake is the *leader*, and only its weights count.

use crate::trace::{BlockTrace, EpochRun};
use taonet_chain::{
    ledger::{added_params, emission, epochs, liquid, null::consensus},
    params::rules::EpochConsensus,
    state::StateRead,
    step::StepEvent,
};
use taonet_subnets::{
    fixed::{I32F32, I64F64},
    null::{self, Budgets},
    yuma::{
        self, Ballot, Output, Step, Trace,
        mechanisms::{self, Combined, Rounding},
        stake,
    },
};

/// An epoch with the inputs that [`EpochRun`] lacks.
#[derive(Clone, Debug)]
pub(super) struct Replay<'a> {
    ran: &'a EpochRun,
    pub(super) is_null: bool,
    /// `None` if the runtime gives miners half.
    budgets: Option<Budgets>,
    rounding: Rounding,
    /// For each mechanism, the consensus that liquid alpha used; empty if it used the epoch's own.
    previous: Vec<Vec<u16>>,
}

impl<'a> Replay<'a> {
    /// `before` is the state before the epoch's block.
    pub(super) fn new(ran: &'a EpochRun, trace: &BlockTrace, before: &dyn StateRead) -> Replay<'a> {
        // The event in which the epoch takes its pending alpha says how much each role gets.
        let pending = trace.step_events.iter().find_map(|event| match event {
            StepEvent::Took { netuid, pending } if *netuid == ran.netuid => Some(pending),
            _ => None,
        });
        let rounding =
            pending.map_or(Rounding::Exact, |pending| emission::rounding(before, ran.netuid, pending));
        let budgets = pending.map(|pending| Budgets {
            miners: pending.server.units(),
            validators: pending.validator.units(),
            root: pending.root.units(),
        });

        let previous = |index| {
            // A new owner of the subnet can replace a neuron right before the epoch.
            let kept = |(weight, neuron): (u16, &yuma::Neuron)| {
                if neuron.registered_at < ran.block { weight } else { 0 }
            };
            liquid::previous(before, index).into_iter().zip(&ran.subnet.neurons).map(kept).collect()
        };

        Replay {
            ran,
            // Every explanation is about one of these two rules, so another one needs sentences of its own.
            is_null: match consensus(before, ran.netuid) {
                EpochConsensus::Yuma => false,
                EpochConsensus::Null => true,
            },
            budgets: if added_params::runtime(before).owner_split { budgets } else { None },
            rounding,
            previous: epochs::indices(before, ran.netuid).map(previous).collect(),
        }
    }

    /// The results of all mechanisms. If `only` names a mechanism, the others count as if they paid nobody.
    pub(super) fn combined(&self, only: Option<usize>) -> Combined {
        let EpochRun { subnet, ballots, split, block, emission, .. } = self.ran;
        if self.is_null {
            let budgets = self.budgets.unwrap_or(Budgets::halves(*emission));
            let split = split.as_deref();
            let Some(only) = only else { return null::epochs(subnet, ballots, split, *block, budgets) };
            let parts = budgets.by_mechanism(u8::try_from(ballots.len()).unwrap_or(u8::MAX), split);
            return null::epochs(subnet, &ballots[only..=only], None, *block, parts[only]);
        }

        let run = |mechanism, part| match only {
            Some(only) if only != mechanism => {
                let nothing = vec![0; subnet.neurons.len()];
                Output {
                    exact_incentive: vec![I32F32::ZERO; nothing.len()],
                    server_emission: nothing.clone(),
                    validator_emission: nothing,
                    ..Output::default()
                }
            }
            _ => self.yuma(mechanism, part, &mut ()),
        };
        let miners = (self.budgets.map(|budgets| budgets.miners), self.rounding);
        mechanisms::funded_epochs(ballots.len(), split.as_deref(), *emission, miners, run)
    }

    /// The alpha that each UID has earned as a validator, given the `total` of all mechanisms.
    pub(super) fn validated(&self, total: &Output) -> Vec<u64> {
        let dividends = &total.validator_emission;
        if self.is_null || self.budgets.is_none() || self.rounding != Rounding::MinersExact {
            return dividends.clone();
        }

        // These dividends ignore the owner's split. They are the proportions in which validators share what miners
        // leave.
        let left = self.ran.emission.saturating_sub(total.server_emission.iter().sum());
        let all: u128 = dividends.iter().copied().map(u128::from).sum();
        let part = |dividend: &u64| u128::from(*dividend) * u128::from(left) / all.max(1);
        dividends.iter().map(|dividend| u64::try_from(part(dividend)).unwrap_or(left)).collect()
    }

    /// Runs the Yuma epoch of one mechanism.
    pub(super) fn yuma(&self, mechanism: usize, emission: u64, trace: &mut dyn Trace) -> Output {
        let EpochRun { subnet, ballots, block, .. } = self.ran;
        let previous = self.previous.get(mechanism).map_or(&[][..], Vec::as_slice);
        yuma::epoch_after(previous, subnet, &mut ballots[mechanism].clone(), *block, emission, trace)
    }

    /// Reports the shares of a Null epoch to `trace`, as if the leader had the whole vote. Returns the leader's UID and
    /// the weights that counted.
    pub(super) fn null(&self, ballots: &[Ballot], trace: &mut dyn Trace) -> Option<(usize, Vec<I32F32>)> {
        let subnet = &self.ran.subnet;
        let leader = null::leader(subnet)?;

        let total = |neuron: &yuma::Neuron| {
            stake::total(neuron.alpha_stake, neuron.tao_stake, subnet.params.tao_weight)
        };
        let stakes = stake::shares(&Vec::from_iter(subnet.neurons.iter().map(total)));
        let counted = null::counted_weights(subnet, leader, ballots.get(leader)?);
        let weights = stake::shares(&Vec::from_iter(counted.iter().map(|&weight| I64F64::from_int(weight))));
        let equal = stake::shares(&vec![I64F64::ONE; counted.len()]);

        let vote = |uid| if uid == leader { I32F32::ONE } else { I32F32::ZERO };
        trace.vector(Step::Stake, &stakes);
        trace.vector(Step::Dividends, &stakes);
        trace.vector(Step::ActiveStake, &Vec::from_iter((0..stakes.len()).map(vote)));
        trace.vector(Step::RanksRaw, &weights);
        // Without any weight, all neurons get an equal share of the incentive.
        trace.vector(
            Step::Incentive,
            if counted.iter().any(|&weight| weight > 0) { &weights } else { &equal },
        );
        Some((leader, weights))
    }

    /// The same rules for another input.
    pub(super) fn on<'b>(&'b self, ran: &'b EpochRun) -> Replay<'b> {
        Replay { ran, ..self.clone() }
    }

    /// Takes the budgets of another epoch, and the rounding that follows from them.
    pub(super) const fn fund_like(&mut self, other: &Replay<'_>) {
        self.budgets = other.budgets;
        self.rounding = other.rounding;
    }

    /// For each mechanism, the consensus of the epoch before.
    pub(super) const fn previous(&mut self) -> &mut Vec<Vec<u16>> {
        &mut self.previous
    }
}
