//! Shrinks the copied amounts until they fit into the supply.
//!
//! A genesis refuses amounts that do not add up. On a test network they often do not, because its faucet and its sudo
//! key can create any amount. Each change gets a note.
//!
//! `conversion::genesis` calls `fit_tao` once the pools and root stakes are copied, before it builds the genesis. It
//! calls `fit_alpha` last, because that needs the baskets. `neurons.rs` uses a `Budget` for stakes and pending
//! emissions. Amounts are served in the order of the calls to `Budget::take`, so that order decides which ones
//! shrink.
//!
//! A subnet's *reservoir* is TAO that waits to enter its pool; the genesis keeps it among the subnet's parameters.
//! The `Effect` of a note says which results of a block the change can affect.

use super::{effect::Effect, source::Source};
use taonet_chain::{
    Genesis,
    genesis::{Continued, GenesisRootStake, GenesisSubnet, Spelled, fork::ForkRecord},
    ledger::{
        accounts::{BURN_ACCOUNT, EXISTENTIAL_DEPOSIT},
        subnets::ROOT,
    },
    params::ParamId,
};
use taonet_subnets::amount::{Alpha, MAX_SUPPLY, Tao};

/// The TAO that stays free for the development accounts, and for those of a network file.
const FOR_ACCOUNTS: Tao = Tao::whole(500_000);

/// How many base units are still available for the amounts that are being copied.
pub(super) struct Budget(u64);

impl Budget {
    /// A budget of alpha. It is 200 times the maximum supply, and three of them cannot overflow.
    pub(super) const fn of_alpha() -> Budget {
        Budget(u64::MAX / 4)
    }

    /// Takes `units` from the budget, and returns how much was granted. If the amount does not fit, only a hundredth of
    /// the remaining budget is granted, which leaves room for the next amounts.
    pub(super) fn take(
        &mut self,
        source: &Source,
        netuid: u16,
        effect: Effect,
        what: &str,
        units: u64,
    ) -> u64 {
        let granted = if units <= self.0 { units } else { self.0 / 100 };
        self.0 -= granted;

        if granted != units {
            source.note_on(
                netuid,
                effect,
                format!("{what} exceeds the supply; reduced from {units} to {granted} base units"),
            );
        }
        granted
    }

    /// Takes the TAO of a subnet's pool and of its reservoir from the budget, and shrinks them if they do not fit.
    fn take_subnet(&mut self, source: &Source, subnet: &mut GenesisSubnet) {
        let theirs = subnet.tao.units();
        let granted = self.take(source, subnet.netuid, Effect::Pool, "the TAO in its pool", theirs);
        if granted < theirs {
            // Shrink the alpha by the same factor, so that the price stays. The result is smaller, so it fits a `u64`.
            let alpha =
                (u128::from(subnet.alpha.units()) * u128::from(granted)).div_ceil(theirs.into()) as u64;
            source.note_change(
                subnet.netuid,
                Effect::Pool,
                "the alpha in its pool",
                subnet.alpha,
                Alpha::new(alpha),
            );
            subnet.tao = Tao::new(granted);
            subnet.alpha = Alpha::new(alpha);
        }

        let waiting = self.take(
            source,
            subnet.netuid,
            Effect::Pool,
            "the TAO waiting to enter its pool",
            reservoir(subnet).units(),
        );
        subnet.emission.tao_reservoir = Spelled::new(waiting);
    }
}

/// The TAO in a subnet's reservoir.
fn reservoir(subnet: &GenesisSubnet) -> Tao {
    Tao::new(subnet.emission.tao_reservoir.get())
}

/// Makes all TAO fit into the maximum supply, adds the root stake of the hotkeys that are not copied, and sets the
/// issuance. Returns the burned TAO, which the genesis issues on top of that.
pub(super) fn fit_tao(source: &Source, copy: &mut Continued) -> Tao {
    let all = MAX_SUPPLY - FOR_ACCOUNTS.units();
    let mut budget = Budget(all);
    let (forked, mut others): (Vec<_>, Vec<_>) =
        copy.subnets.iter_mut().partition(|subnet| subnet.netuid == source.forked.get());

    // The forked subnet and its root stakes are served first.
    for subnet in forked {
        budget.take_subnet(source, subnet);
    }

    // `rest` ends up as the root stake of all other hotkeys.
    let mut rest: u64 = source.about(ROOT, || source.get("SubnetTAO", &ROOT));
    for stake in &mut copy.root_stakes {
        rest = rest.saturating_sub(stake.tao.units());
        let what = format!("the stake of {}", stake.hotkey);
        stake.tao = Tao::new(budget.take(source, ROOT, Effect::Everything, &what, stake.tao.units()));
    }

    // The other amounts, including `rest`, follow from the smallest to the largest. So a huge amount shrinks only
    // itself.
    let size = |subnet: &GenesisSubnet| subnet.tao.saturating_add(reservoir(subnet)).units();
    others.sort_by_key(|subnet| size(subnet));
    let larger = others.split_off(others.partition_point(|subnet| size(subnet) < rest));
    for subnet in others {
        budget.take_subnet(source, subnet);
    }
    let tao = Tao::new(budget.take(source, ROOT, Effect::Markets, "the stake of all other hotkeys", rest));
    for subnet in larger {
        budget.take_subnet(source, subnet);
    }

    // The burn account gets the rest: it still counts as stake on root, but nobody can use it.
    copy.root_stakes.push(GenesisRootStake { hotkey: BURN_ACCOUNT, coldkey: BURN_ACCOUNT, tao });
    copy.root_stakes.retain(|stake| stake.tao >= EXISTENTIAL_DEPOSIT);

    let issued = Tao::new(source.get("TotalIssuance", &()));
    let held = Tao::new(all - budget.0);
    if held > issued {
        source.note_on(
            None,
            Effect::Markets,
            format!(
                "pools and stakes hold {held} TAO, so the issuance was raised from {issued} TAO to match"
            ),
        );
    }
    let issued =
        source.clamp(None, Effect::Markets, "the issuance", issued, Tao::ZERO..=Tao::new(MAX_SUPPLY));

    // On top of this issuance, the genesis creates the reservoirs, and what a pool's account needs to exist.
    let on_top = |subnet: &GenesisSubnet| {
        reservoir(subnet).saturating_add(EXISTENTIAL_DEPOSIT.saturating_sub(subnet.tao))
    };
    copy.issuance = copy.subnets.iter().map(on_top).fold(issued, Tao::saturating_sub);

    let burned = source.find_if(|rules| rules.has(ParamId::tao_removal_mode), "TotalTaoBurned", &());
    let unheld = copy.issuance.saturating_sub(held).saturating_sub(FOR_ACCOUNTS);
    let burned = Tao::new(burned.unwrap_or(0)).min(unheld);
    copy.issuance = copy.issuance.saturating_sub(burned);
    burned
}

/// Makes sure that each subnet has at least as much alpha outside its pool as it owes.
///
/// On entry, `other_alpha` is all alpha that the source counts outside the pool. On return, it excludes the stakes.
pub(super) fn fit_alpha(source: &Source, genesis: &mut Genesis, record: &mut ForkRecord) {
    for subnet in &mut genesis.subnets {
        let netuid = subnet.netuid;
        let Some(history) = &mut subnet.history else { continue };
        let is_forked = netuid == record.netuid;
        let mut budget = Budget::of_alpha();

        // The subnet owes its pending emission, and the alpha of the baskets.
        let mut owed = history.pending.for_epoch().saturating_add(history.pending.owner);
        for basket in &mut record.baskets {
            let held =
                basket.holdings.iter_mut().filter(|(subnet, _)| *subnet == netuid).map(|(_, alpha)| alpha);
            for alpha in held.chain(is_forked.then_some(&mut basket.waiting)) {
                *alpha = Alpha::new(budget.take(
                    source,
                    netuid,
                    Effect::Pool,
                    "the alpha in a basket",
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
            source.note_change(
                netuid,
                Effect::Pool,
                "the alpha outside its pool",
                theirs,
                staked.saturating_add(history.other_alpha),
            );
        }

        if is_forked {
            // The burned alpha is part of what nobody is owed.
            let range = Alpha::ZERO..=history.other_alpha.saturating_sub(owed);
            record.burned = record
                .burned
                .map(|burned| source.clamp(netuid, Effect::Nothing, "its burned alpha", burned, range));
        }
    }
}
