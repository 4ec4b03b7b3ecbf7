//! Copies what every subnet has in a fork: its pool, its prices, its owner and its identity.

use super::{effect::Effect, source::Source};
use taonet_chain::{
    call::SubnetIdentity,
    extrinsic::types::SubnetIdentityV3,
    genesis::{CopiedEmission, GenesisSubnet, ParamTexts, SubnetHistory},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::I96F32,
    pool::QuoteWeight,
};

/// A subnet without neurons and parameters.
pub(super) fn market(source: &Source, netuid: u16) -> GenesisSubnet {
    let first_emission_block = source.find::<u64>("FirstEmissionBlockNumber", &netuid);
    let is_initialised: bool = source.get("Swap.PalSwapInitialized", &netuid);
    let quote_weight = quote_weight(source, netuid);

    // Both are fixed-point numbers with 32 fraction bits, so `1 << 32` is 1.
    let price = source.get::<i128>("SubnetMovingPrice", &netuid);
    let price = source.clamp(netuid, Effect::Markets, "SubnetMovingPrice", price, 0..=u64::MAX.into());
    let burned = source.get::<u128>("MinerBurned", &netuid);
    let burned = source.clamp(netuid, Effect::Markets, "MinerBurned", burned, 0..=1 << 32);

    // A genesis enables trading on every started subnet. So a subnet without trading must count as not started, or it
    // would begin to emit.
    let is_trading_enabled: bool = source.get("SubtokenEnabled", &netuid);
    if first_emission_block.is_some() && !is_trading_enabled {
        source.note_on(
            netuid,
            Effect::Nothing,
            "subtoken_enabled is off, so the subnet is treated as not started",
        );
    }

    let history = SubnetHistory {
        registered_at: source.get("NetworkRegisteredAt", &netuid),
        locked: Tao::new(source.get("SubnetLocked", &netuid)),
        first_emission_block: first_emission_block.unwrap_or_default(),
        burn: Tao::new(source.get("Burn", &netuid)),
        moving_price: I96F32::from_bits(price),
        quote_weight: if is_initialised { quote_weight } else { 0 },
        shares_per_unit: 0,
        miner_burned: I96F32::from_bits(burned.cast_signed()),
        other_alpha: Alpha::new(source.get("SubnetAlphaOut", &netuid)),
        identity: identity(source, netuid),
        ..SubnetHistory::default()
    };

    GenesisSubnet {
        netuid,
        name: format!("subnet {netuid}"),
        owner: source.get("SubnetOwner", &netuid),
        owner_hotkey: source.get("SubnetOwnerHotkey", &netuid),
        tao: Tao::new(source.get("SubnetTAO", &netuid)),
        alpha: Alpha::new(source.get("SubnetAlphaIn", &netuid)),
        started: first_emission_block.is_some() && is_trading_enabled,
        params: ParamTexts::new(),
        neurons: Vec::new(),
        stakes: Vec::new(),
        history: Some(history),
        emission: CopiedEmission::default(),
    }
}

/// The weight of TAO in a subnet's pool.
pub(super) fn quote_weight(source: &Source, netuid: u16) -> u64 {
    let quote = source.find("Swap.SwapBalancer", &netuid).unwrap_or(QuoteWeight::EQUAL.quote());
    source.clamp(
        netuid,
        Effect::Pool,
        "the quote_weight of its pool",
        quote,
        QuoteWeight::MIN.quote()..=QuoteWeight::MAX.quote(),
    )
}

/// The identity of a subnet; `None` if it has none, or one that a genesis would refuse.
fn identity(source: &Source, netuid: u16) -> Option<SubnetIdentity> {
    let stored: SubnetIdentityV3 = source.find("SubnetIdentitiesV3", &netuid)?;
    let identity = SubnetIdentity::try_from(stored).ok().filter(SubnetIdentity::is_valid);
    if identity.is_none() {
        source.note(
            netuid,
            Effect::Nothing,
            format!("The identity of subnet {netuid} was skipped because it is too long or not UTF-8."),
        );
    }

    identity
}
