//! Fixes that add stake first. The amount is the least that closes the gap, rounded up.

use crate::{
    error::{
        failed_call::FailedCall,
        fix::{Fix, Step},
        funds::{round_amounts, rounded_up},
        trials::{as_sudo, error_of, execute, least},
    },
    threshold::weight_to_beat,
};
use taonet_chain::{
    AccountId, Call, CallError, NetworkKind,
    ledger::{children::stake_weight, params, stakes, subnets::ROOT},
    state::{Overlay, StateRead},
};
use taonet_subnets::amount::{RAO_PER_TAO, Tao};

/// Prices move and rivals earn dividends, so the aim is this part higher than what is needed now.
const MARGIN_DIVISOR: u64 = 100;

/// Whether a state has the stake that a call needs.
type HasEnough<'a> = &'a dyn Fn(&dyn StateRead) -> bool;

fn with_margin(units: u64) -> u64 {
    units.saturating_add(units / MARGIN_DIVISOR)
}

impl FailedCall<'_> {
    pub(super) fn stake_more(&self) -> Option<Vec<Fix>> {
        let FailedCall { next, origin, call, error, .. } = *self;
        let has_enough = |staked: &dyn StateRead| error_of(staked, next + 1, origin, call) != Some(error);

        // Stake on root counts towards a stake weight too.
        let netuid = self.netuid.unwrap_or(ROOT);
        let netuids: &[u16] =
            if error == CallError::NotEnoughStakeToSetWeights { &[netuid, ROOT] } else { &[netuid] };
        Some(vec![Fix::first(&self.describe(), self.cheapest_stake(netuids, &has_enough)?)])
    }

    pub(super) fn earn_permit(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, .. } = *self;
        let netuid = self.netuid?;
        let rival = weight_to_beat(state, netuid, origin)?;
        let needed = rival.saturating_add(1).max(params::network(state).stake_threshold);

        let mut steps = Vec::new();
        if stake_weight(state, netuid, origin) < needed {
            let has_enough =
                |staked: &dyn StateRead| stake_weight(staked, netuid, origin) >= with_margin(needed);
            steps = self.cheapest_stake(&[netuid, ROOT], &has_enough)?;
        }
        steps.push(Step::RunEpoch { netuid });
        Some(vec![Fix::first(&self.describe(), steps)])
    }

    /// The steps that stake enough on the one of `netuids` where that takes the least TAO.
    fn cheapest_stake(&self, netuids: &[u16], has_enough: HasEnough<'_>) -> Option<Vec<Step>> {
        // On other networks, a purchase needs a price limit, which is the user's decision.
        if !NetworkKind::of(self.state).is_development() {
            return None;
        }

        let offers =
            netuids.iter().filter_map(|&netuid| Some((self.least_stake(netuid, has_enough)?, netuid)));
        let (rao, netuid) = offers.min()?;

        // Root has no price that could move.
        let amount = Tao::new(rounded_up(if netuid == ROOT { rao } else { with_margin(rao) })?);
        let (hotkey, coldkey) = self.hotkey_and_coldkey();
        let calls = self.association(hotkey).into_iter().chain([Call::AddStake { hotkey, netuid, amount }]);
        Some(calls.flat_map(|call| self.send(coldkey, call)).collect())
    }

    /// The call that must come before any stake to a hotkey that has no owner yet.
    fn association(&self, hotkey: AccountId) -> Option<Call> {
        stakes::owner(self.state, &hotkey).is_none().then_some(Call::TryAssociateHotkey { hotkey })
    }

    /// The least whole amount of TAO that buys enough stake on a subnet, in RAO. `None` if no amount does.
    fn least_stake(&self, netuid: u16, has_enough: HasEnough<'_>) -> Option<u64> {
        let FailedCall { state, next, .. } = *self;
        let (hotkey, coldkey) = self.hotkey_and_coldkey();

        let is_enough = |tao: u64| {
            let mut staked = Overlay::new(state);
            as_sudo(&mut staked, next, &Call::ForceSetBalance { who: coldkey, amount: Tao::whole(tao + 1) });
            let purchase = Call::AddStake { hotkey, netuid, amount: Tao::whole(tao) };
            let mut calls = self.association(hotkey).into_iter().chain([purchase]);
            calls.all(|call| execute(&mut staked, next, &coldkey, &call).is_ok()) && has_enough(&staked)
        };

        // The largest amounts fail, so the binary search needs a bound that works.
        let plenty = round_amounts(RAO_PER_TAO).map(|rao| rao / RAO_PER_TAO).find(|tao| is_enough(*tao))?;
        Some(least(1, plenty, is_enough) * RAO_PER_TAO)
    }
}
