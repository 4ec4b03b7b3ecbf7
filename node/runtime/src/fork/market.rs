//! Copies what every subnet has in a fork: its pool, its prices, its owner and its identity.

use super::{effect::Effect, source::Source};
use taonet_chain::{
    call::SubnetIdentity,
    extrinsic::types::SubnetIdentityV3,
    genesis::{GenesisSubnet, ParamTexts, SubnetHistory},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::I96F32,
    pool::QuoteWeight,
};

/// A subnet without neurons and parameters.
pub(super) fn market(chain: &Source, netuid: u16) -> GenesisSubnet {
    let first_emission_block = chain.find::<u64>("FirstEmissionBlockNumber", &netuid);
    let is_initialised: bool = chain.get("Swap.PalSwapInitialized", &netuid);
    let quote_weight = quote_weight(chain, netuid);
    // Both have 32 fraction bits.
    let price = chain.get::<i128>("SubnetMovingPrice", &netuid);
    let price = chain.clamp(netuid, Effect::Markets, "SubnetMovingPrice", price, 0..=u64::MAX.into());
    let burned = chain.get::<u128>("MinerBurned", &netuid);
    let burned = chain.clamp(netuid, Effect::Markets, "MinerBurned", burned, 0..=1 << 32);
    // The genesis opens a started subnet for trade, which would make it emit.
    let trades: bool = chain.get("SubtokenEnabled", &netuid);
    if first_emission_block.is_some() && !trades {
        chain.note_on(netuid, Effect::Nothing, "subtoken_enabled is off, so it counts as not started");
    }
    let history = SubnetHistory {
        registered_at: chain.get("NetworkRegisteredAt", &netuid),
        locked: Tao::new(chain.get("SubnetLocked", &netuid)),
        first_emission_block: first_emission_block.unwrap_or_default(),
        burn: Tao::new(chain.get("Burn", &netuid)),
        moving_price: I96F32::from_bits(price),
        quote_weight: if is_initialised { quote_weight } else { 0 },
        shares_per_unit: 0,
        miner_burned: I96F32::from_bits(burned.cast_signed()),
        other_alpha: Alpha::new(chain.get("SubnetAlphaOut", &netuid)),
        identity: identity(chain, netuid),
        ..SubnetHistory::default()
    };
    GenesisSubnet {
        netuid,
        name: format!("subnet {netuid}"),
        owner: chain.get("SubnetOwner", &netuid),
        owner_hotkey: chain.get("SubnetOwnerHotkey", &netuid),
        tao: Tao::new(chain.get("SubnetTAO", &netuid)),
        alpha: Alpha::new(chain.get("SubnetAlphaIn", &netuid)),
        started: first_emission_block.is_some() && trades,
        params: ParamTexts::new(),
        neurons: Vec::new(),
        stakes: Vec::new(),
        history: Some(history),
    }
}

/// The weight of TAO in a subnet's pool.
pub(super) fn quote_weight(chain: &Source, netuid: u16) -> u64 {
    let quote = chain.find("Swap.SwapBalancer", &netuid).unwrap_or(QuoteWeight::EQUAL.quote());
    chain.clamp(
        netuid,
        Effect::Pool,
        "the quote_weight of its pool",
        quote,
        QuoteWeight::MIN.quote()..=QuoteWeight::MAX.quote(),
    )
}

fn identity(chain: &Source, netuid: u16) -> Option<SubnetIdentity> {
    let stored: SubnetIdentityV3 = chain.find("SubnetIdentitiesV3", &netuid)?;
    let identity = SubnetIdentity::try_from(stored).ok().filter(SubnetIdentity::is_valid);
    if identity.is_none() {
        chain.note(
            netuid,
            Effect::Nothing,
            format!("The identity of subnet {netuid} is left out, because it is too long or not UTF-8."),
        );
    }
    identity
}
