//! What the rules of runtimes 495 and 608 did to the emission of a block (emission.md sections 4.2, 5.2 and 6).
//!
//! The *emission gate* shifts TAO from subnets with a small share to those with a large one. A subnet's *split* divides
//! its new alpha among its participants. A *reservoir* holds liquidity that has not entered the subnet's pool yet.
//! The *tax* takes TAO and alpha out of every pool.

use crate::{BlockTrace, long_decimal, ratio, wide_decimal};
use serde::Serialize;
use taonet_chain::step::StepEvent;
use taonet_subnets::{
    emission::{
        self, ShareRule,
        gate::{BAR_INTERVAL, Gate},
        split::WHOLE,
    },
    fixed::{U64F64, U96F32},
};

/// The work of the gate, the splits, the reservoirs and the tax in a block. It is empty under runtime 425.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
pub struct NewerRules {
    /// The emission gate.
    pub gate: Option<GateEffect>,
    /// The split of each subnet that emits.
    pub splits: Vec<SplitEffect>,
    /// The reservoirs that changed.
    pub reservoirs: Vec<Waiting>,
    /// What each pool paid, if the tax is on.
    pub taxes: Vec<Tax>,
}

/// The tax that a pool paid in a block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Tax {
    /// The subnet.
    pub netuid: u16,
    /// The rao, which were destroyed.
    pub tao: u64,
    /// The alpha, which was recycled.
    pub alpha: u64,
}

/// The emission gate in a block.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct GateEffect {
    /// The threshold of the gate: a subnet with exactly this share keeps half of it. 0 while no subnet has a share.
    pub bar: f64,
    /// The parameter `emission_bar_rank`.
    pub rank: u16,
    /// The parameter `emission_bar_quantile`.
    pub quantile: f64,
    /// The parameter `emission_gate_exponent`.
    pub exponent: f64,
    /// The next block that chooses a bar.
    pub next_bar_in_block: u64,
    /// The subnets, by netuid.
    pub subnets: Vec<Gated>,
}

/// A subnet at the gate.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Gated {
    /// The subnet.
    pub netuid: u16,
    /// Its share before the gate.
    pub before: f64,
    /// The fraction of that share that passes the gate.
    pub kept: f64,
    /// Its share after what all subnets kept was scaled to 1.
    pub after: f64,
    /// The rao that it gets in this block, minus what it would get without the gate.
    pub gain: i64,
}

/// The split of a subnet's alpha in a block.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct SplitEffect {
    /// The subnet.
    pub netuid: u16,
    /// The fraction that is burned.
    pub burn: f64,
    /// The fraction that is recycled.
    pub recycle: f64,
    /// The owner's fraction.
    pub owner: f64,
    /// The fraction of validators and root together.
    pub validator: f64,
    /// The miners' fraction.
    pub miner: f64,
    /// The fraction that root gets, unless `validator` is smaller.
    pub root_baseline: f64,
    /// The alpha that was burned.
    pub burned: u64,
    /// The alpha that was recycled, not counting root's part.
    pub recycled: u64,
}

/// The liquidity that waits for a subnet's pool after a block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Waiting {
    /// The subnet.
    pub netuid: u16,
    /// The rao.
    pub tao: u64,
    /// The alpha.
    pub alpha: u64,
}

impl NewerRules {
    /// Collects what the rules did in a block.
    pub fn of(trace: &BlockTrace) -> NewerRules {
        let mut rules = NewerRules::default();
        for event in &trace.step_events {
            match *event {
                StepEvent::Gated { gate, bar } => rules.gate = Some(gate_effect(trace, &gate, bar)),
                StepEvent::Divided { netuid, split, root_baseline, burned, recycled } => {
                    let [burn, recycle, owner, validator, miner] =
                        split.parts().map(|part| ratio(part, WHOLE));
                    let root_baseline = wide_decimal(root_baseline);
                    let burned = burned.units();
                    let recycled = recycled.units();
                    rules.splits.push(SplitEffect {
                        netuid,
                        burn,
                        recycle,
                        owner,
                        validator,
                        miner,
                        root_baseline,
                        burned,
                        recycled,
                    });
                }
                StepEvent::Taxed { netuid, tao, alpha } => {
                    rules.taxes.push(Tax { netuid, tao: tao.units(), alpha: alpha.units() });
                }
                StepEvent::Waits { netuid, reservoir } => {
                    rules.reservoirs.push(Waiting {
                        netuid,
                        tao: reservoir.tao.units(),
                        alpha: reservoir.alpha.units(),
                    });
                }
                _ => {}
            }
        }
        rules
    }

    /// The split of a subnet, if the runtime has splits.
    pub fn split(&self, netuid: u16) -> Option<&SplitEffect> {
        self.splits.iter().find(|split| split.netuid == netuid)
    }
}

/// Computes each subnet's share before and after the gate, and the TAO that the gate gives it or takes from it.
fn gate_effect(trace: &BlockTrace, gate: &Gate, bar: U64F64) -> GateEffect {
    let mut rule = ShareRule::default();
    let mut minted = Default::default();
    let mut candidates = Vec::new();
    let mut offers = Vec::new();
    for event in &trace.step_events {
        match event {
            StepEvent::Minted(tao) => minted = *tao,
            StepEvent::Ruled { shares, .. } => rule = *shares,
            StepEvent::Offered { netuid, candidate, input, .. } => {
                candidates.push(*candidate);
                offers.push((*netuid, input.emission));
            }
            _ => {}
        }
    }

    let before = emission::shares(rule, &candidates);
    let after = gate.pass(bar, &before);
    let ungated = emission::emissions(rule, minted, &candidates);
    let rao = |amount: U96F32| i64::try_from(amount.to_u64()).unwrap_or(i64::MAX);
    let subnet = |(index, &(netuid, offered)): (usize, &(u16, U96F32))| Gated {
        netuid,
        before: long_decimal(before[index]),
        kept: if before[index] == U64F64::ZERO { 0.0 } else { long_decimal(gate.kept(bar, before[index])) },
        after: long_decimal(after[index]),
        gain: rao(offered) - rao(ungated[index]),
    };

    GateEffect {
        bar: long_decimal(bar),
        rank: gate.rank,
        quantile: long_decimal(gate.quantile),
        exponent: long_decimal(gate.exponent),
        next_bar_in_block: (trace.block + 1).next_multiple_of(BAR_INTERVAL),
        subnets: offers.iter().enumerate().map(subnet).collect(),
    }
}
