//! Copies the immature TAO of pools, and notes the source's settings for the flow of TAO that taonet has as constants.
//!
//! Subtensor dates immature TAO by two *clocks*, which count time constants. When governance changes a time constant,
//! a *checkpoint* records the block and what that clock showed, and the clock runs on from there at the new speed.

use super::{effect::Effect, source::Source};
use crate::storage::types::{Clocks, Unmatured};
use taonet_chain::{
    genesis::{GenesisSubnet, Spelled},
    params::runtimes::Runtime,
};
use taonet_subnets::{
    emission::maturity::{TIME_CONSTANTS, left_after},
    fixed::U64F64,
};

/// The source's storage items for one clock, and the time constant that taonet has instead.
struct Clock {
    rate: &'static str,
    checkpoint: &'static str,
    own_rate: u64,
}

const CLOCKS: [Clock; 2] = [
    Clock { rate: "FlowDecayRate", checkpoint: "FlowDecayCheckpoint", own_rate: TIME_CONSTANTS[0] },
    Clock { rate: "FlowMaturityRate", checkpoint: "FlowMaturityCheckpoint", own_rate: TIME_CONSTANTS[1] },
];

impl Clock {
    /// The source's time constant, in blocks.
    fn rate(&self, source: &Source) -> u64 {
        source.setting(self.rate).unwrap_or(self.own_rate)
    }

    /// What the source's clock shows.
    fn now(&self, source: &Source) -> U64F64 {
        let height = u64::from(source.get::<u32>("System.Number", &()));
        let (block, shown): (u64, u128) = source.setting(self.checkpoint).unwrap_or_default();
        U64F64::from_bits(shown).add(U64F64::from_ratio(height.saturating_sub(block), self.rate(source)))
    }
}

/// Copies the TAO of the subnet's pool that is still immature.
pub(super) fn add_immature(source: &Source, subnet: &mut GenesisSubnet) {
    let left = |amount: U64F64, (first, second): Clocks| {
        let since = |clock: &Clock, then: u128| clock.now(source).sub(U64F64::from_bits(then));
        let elapsed = since(&CLOCKS[0], first.bits).add(since(&CLOCKS[1], second.bits));
        Spelled::new(left_after(amount, elapsed).to_bits())
    };

    let netuid = subnet.netuid;
    let funding = source.find_if::<(u64, Clocks)>(Runtime::has_immature_tao, "SubnetInitialFunding", &netuid);
    if let Some((amount, at)) = funding {
        subnet.emission.immature_funding = left(U64F64::from_int(amount), at);
    }
    if let Some(bought) = source.find_if::<Unmatured>(Runtime::has_immature_tao, "FlowUnmatured", &netuid) {
        subnet.emission.immature_purchases = left(U64F64::from_bits(bought.withheld.bits), bought.last);
    }
}

/// Notes each setting that makes the source share its TAO otherwise than the fork can.
pub(super) fn note_settings(source: &Source) {
    let note = |clause: &str| {
        source.note_on(
            None,
            Effect::Markets,
            format!("{clause}, so the subnets get other shares of the TAO"),
        );
    };

    if source.setting::<bool>("FlowGateEnabled") == Some(true) {
        note("the source's flow gate is on, but taonet has none");
    }
    if source.setting::<bool>("PriceGateEnabled") == Some(false) {
        note("the source's emission gate is off, but taonet's is always on");
    }

    for clock in &CLOCKS {
        let rate = clock.rate(source);
        if rate != clock.own_rate {
            let what = format!("{}, which says how fast the TAO in pools matures,", clock.rate);
            source.note_change(None, Effect::Markets, &what, rate, clock.own_rate);
        }
    }
}
