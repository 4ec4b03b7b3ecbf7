//! Copies what decides how a dissolution divides the forked subnet's pool, besides the stakes of its neurons: the
//! claims of the chain itself, and those of the hotkeys that are not copied.

use super::{effect::Effect, source::Source};
use taonet_chain::{
    Genesis,
    genesis::{GenesisStake, GenesisSubnet, Spelled, fork::ForkRecord},
    ledger::accounts::BURN_ACCOUNT,
    params::ParamId,
};
use taonet_subnets::amount::Alpha;

/// Adds the claims. Call this after `supply::fit_alpha`, because they get only the alpha that is left.
pub(super) fn add(source: &Source, genesis: &mut Genesis, record: &ForkRecord) {
    let block = source.setting::<u64>("TaoInRefundDeploymentBlock").unwrap_or(0);
    if block > 0 {
        genesis.params.insert(ParamId::pool_claim_block.name().to_owned(), block.into());
    }

    // An older runtime cannot restore the chain's alpha, and does not add up the stakes of a subnet.
    if !source.runtime().reservoirs {
        return;
    }
    if let Some(subnet) = genesis.subnets.iter_mut().find(|subnet| subnet.netuid == record.netuid) {
        add_holders(source, subnet, record);
    }
}

/// Gives a part of the subnet's `other_alpha` to the chain, and another to the burn account.
fn add_holders(source: &Source, subnet: &mut GenesisSubnet, record: &ForkRecord) {
    let netuid = subnet.netuid;
    let Some(history) = &mut subnet.history else { return };

    let holdings = record.baskets.iter().flat_map(|basket| &basket.holdings);
    let in_baskets = sum(holdings.filter(|(held_on, _)| *held_on == netuid).map(|(_, alpha)| *alpha));
    let waiting = sum(record.baskets.iter().map(|basket| basket.waiting));
    let burned = record.burned.unwrap_or_default();
    let taken = sum([in_baskets, waiting, burned, history.pending.for_epoch(), history.pending.owner]);

    let mut left = history.other_alpha.saturating_sub(taken);
    let mut take = |what: &str, theirs: Alpha| {
        let own = source.clamp(netuid, Effect::Nothing, what, theirs, Alpha::ZERO..=left);
        left = left.saturating_sub(own);
        own
    };
    let read = |name: &str| Alpha::new(if source.has_optional(name) { source.get(name, &netuid) } else { 0 });

    let bought = take("the alpha that the chain has bought", read("SubnetProtocolAlpha"));
    subnet.emission.protocol_alpha = Spelled::new(bought.units());

    let copied = sum(subnet.stakes.iter().map(|stake| stake.alpha)).saturating_add(in_baskets);
    let alpha = take("the stake of all other hotkeys", read("TotalAlphaStaked").saturating_sub(copied));
    if !alpha.is_zero() {
        history.other_alpha = history.other_alpha.saturating_sub(alpha);
        subnet.stakes.push(GenesisStake { hotkey: BURN_ACCOUNT, coldkey: BURN_ACCOUNT, alpha });
    }
}

fn sum(amounts: impl IntoIterator<Item = Alpha>) -> Alpha {
    amounts.into_iter().fold(Alpha::ZERO, Alpha::saturating_add)
}
