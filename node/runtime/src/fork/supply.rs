//! Makes the copied amounts add up. A test network's need not: its faucet and its sudo key create any amount.
//!
//! Rules:
//! 1. All TAO must fit into the maximum supply. The forked subnet and its root stakes come first, and then the other
//!    amounts from the smallest to the largest. So a huge amount changes only itself.
//! 2. A pool that shrinks keeps its price.
//! 3. A subnet has at least as much alpha outside its pool as it owes.

use super::{effect::Effect, source::Source};
use taonet_chain::{
    Genesis,
    genesis::{Continued, GenesisRootStake, GenesisSubnet, extras::TAO_RESERVOIR, fork::ForkRecord},
    ledger::{
        accounts::{BURN_ACCOUNT, EXISTENTIAL_DEPOSIT},
        subnets::ROOT,
    },
};
use taonet_subnets::amount::{Alpha, MAX_SUPPLY, Tao};

/// The TAO that stays free for the development accounts, and for those of a network file.
const FOR_ACCOUNTS: Tao = Tao::whole(500_000);

/// The base units that some amounts may still add up to.
pub(super) struct Budget(u64);

impl Budget {
    /// A budget of alpha. It is 200 times the maximum supply, and three of them cannot overflow.
    pub(super) const fn of_alpha() -> Budget {
        Budget(u64::MAX / 4)
    }

    /// The amount, if it fits. Otherwise a hundredth of what is left, which leaves room for the next ones.
    pub(super) fn take(
        &mut self,
        chain: &Source,
        netuid: u16,
        effect: Effect,
        what: &str,
        units: u64,
    ) -> u64 {
        let own = if units <= self.0 { units } else { self.0 / 100 };
        self.0 -= own;
        if own != units {
            chain.note_on(
                netuid,
                effect,
                format!("{what} exceeds the supply; it shrinks from {units} to {own} base units"),
            );
        }
        own
    }

    fn take_subnet(&mut self, chain: &Source, subnet: &mut GenesisSubnet) {
        let theirs = subnet.tao.units();
        let own = self.take(chain, subnet.netuid, Effect::Pool, "the TAO of its pool", theirs);
        if own < theirs {
            // The cast is lossless, because the result is below the pool's alpha.
            let alpha = (u128::from(subnet.alpha.units()) * u128::from(own)).div_ceil(theirs.into()) as u64;
            chain.note_change(
                subnet.netuid,
                Effect::Pool,
                "the alpha of its pool",
                subnet.alpha,
                Alpha::new(alpha),
            );
            subnet.tao = Tao::new(own);
            subnet.alpha = Alpha::new(alpha);
        }
        let waiting = self.take(
            chain,
            subnet.netuid,
            Effect::Pool,
            "the TAO of its reservoir",
            reservoir(subnet).units(),
        );
        TAO_RESERVOIR.write(&mut subnet.params, waiting);
    }
}

fn reservoir(subnet: &GenesisSubnet) -> Tao {
    Tao::new(TAO_RESERVOIR.read(&subnet.params, "").unwrap_or(0))
}

/// Applies rules 1 and 2, adds the rest of root's stake, and sets the issuance.
pub(super) fn fit_tao(chain: &Source, copy: &mut Continued) {
    let all = MAX_SUPPLY - FOR_ACCOUNTS.units();
    let mut budget = Budget(all);
    let (forked, mut others): (Vec<_>, Vec<_>) =
        copy.subnets.iter_mut().partition(|subnet| subnet.netuid == chain.forked.get());
    forked.into_iter().for_each(|subnet| budget.take_subnet(chain, subnet));
    let mut rest: u64 = chain.about(ROOT, || chain.get("SubnetTAO", &ROOT));
    for stake in &mut copy.root_stakes {
        rest = rest.saturating_sub(stake.tao.units());
        let what = format!("the stake of {}", stake.hotkey);
        stake.tao = Tao::new(budget.take(chain, ROOT, Effect::Everything, &what, stake.tao.units()));
    }
    let size = |subnet: &GenesisSubnet| subnet.tao.saturating_add(reservoir(subnet)).units();
    others.sort_by_key(|subnet| size(subnet));
    let larger = others.split_off(others.partition_point(|subnet| size(subnet) < rest));
    others.into_iter().for_each(|subnet| budget.take_subnet(chain, subnet));
    let tao = Tao::new(budget.take(chain, ROOT, Effect::Markets, "the stake of other hotkeys", rest));
    larger.into_iter().for_each(|subnet| budget.take_subnet(chain, subnet));
    copy.root_stakes.push(GenesisRootStake { hotkey: BURN_ACCOUNT, coldkey: BURN_ACCOUNT, tao });
    copy.root_stakes.retain(|stake| stake.tao >= EXISTENTIAL_DEPOSIT);

    let issued = Tao::new(chain.get("TotalIssuance", &()));
    let held = Tao::new(all - budget.0);
    if held > issued {
        chain.note_on(
            None,
            Effect::Markets,
            format!("pools and stakes hold {held} TAO, so the issuance grows from {issued} TAO"),
        );
    }
    let issued = chain.clamp(None, Effect::Markets, "the issuance", issued, Tao::ZERO..=Tao::new(MAX_SUPPLY));
    // On top of this issuance, the genesis creates the reservoirs, and what a pool's account needs to exist.
    let on_top = |subnet: &GenesisSubnet| {
        reservoir(subnet).saturating_add(EXISTENTIAL_DEPOSIT.saturating_sub(subnet.tao))
    };
    copy.issuance = copy.subnets.iter().map(on_top).fold(issued, Tao::saturating_sub);
}

/// Applies rule 3. Before, `other_alpha` is all alpha that the source counts outside the pool.
pub(super) fn fit_alpha(chain: &Source, genesis: &mut Genesis, record: &mut ForkRecord) {
    for subnet in &mut genesis.subnets {
        let (netuid, Some(history)) = (subnet.netuid, &mut subnet.history) else { continue };
        let is_forked = netuid == record.netuid;
        let mut budget = Budget::of_alpha();
        let mut owed = history.pending.for_epoch().saturating_add(history.pending.owner);
        for basket in &mut record.baskets {
            let held = basket.holdings.iter_mut().filter(|(own, _)| *own == netuid).map(|(_, alpha)| alpha);
            for alpha in held.chain(is_forked.then_some(&mut basket.waiting)) {
                *alpha = Alpha::new(budget.take(
                    chain,
                    netuid,
                    Effect::Pool,
                    "the alpha of a basket",
                    alpha.units(),
                ));
                owed = owed.saturating_add(*alpha);
            }
        }
        let staked = subnet.stakes.iter().map(|stake| stake.alpha).fold(Alpha::ZERO, Alpha::saturating_add);
        let theirs = history.other_alpha;
        let pending = &history.pending;
        history.other_alpha = theirs.saturating_sub(staked);
        if theirs < staked.saturating_add(owed) {
            // Without splits, an epoch gives miners half of all that is pending, even if less was set aside for them.
            let uncovered = pending.validator.saturating_add(pending.root).saturating_sub(pending.server);
            history.other_alpha = owed.saturating_add(uncovered);
            chain.note_change(
                netuid,
                Effect::Pool,
                "the alpha outside its pool",
                theirs,
                staked.saturating_add(history.other_alpha),
            );
        }
        if is_forked {
            let range = Alpha::ZERO..=history.other_alpha.saturating_sub(owed);
            record.burned = record
                .burned
                .map(|burned| chain.clamp(netuid, Effect::Nothing, "its burned alpha", burned, range));
        }
    }
}
