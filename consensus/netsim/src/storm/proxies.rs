//! Random calls for a storm that use proxies, weights for several subnets, Ethereum keys and voting power.

use super::{Load, Random};
use taonet_chain::{
    Call, Hash, Inner, Keypair, ProxyType,
    genesis::DEV_NETUID,
    ledger::{evm_keys::association, proxies::call_hash},
};
use taonet_subnets::amount::Tao;

/// A random call and its signer. Only three accounts take part, so that a call often finds the grant or the
/// announcement that it needs. The first of them is the sudo key.
pub(super) fn draw<'a>(load: &'a Load, random: &mut Random) -> Option<(&'a Keypair, Call)> {
    let accounts = load.clients.get(..3)?;
    let netuid = DEV_NETUID;
    let owner = random.pick(accounts)?;
    let proxy = random.pick(accounts)?;
    let hotkey = random.pick(&load.hotkeys)?;
    let real = owner.account();
    let delegate = proxy.account();
    let proxy_type = *random.pick(&[ProxyType::Any, ProxyType::Staking])?;
    let delay = 2 * random.below(2) as u32;

    // The call that the proxy announces or makes. A `Staking` proxy may stake, but not transfer.
    let amount = Tao::whole(1);
    let inner = if random.chance(70) {
        Call::AddStake { hotkey: load.hotkeys.first()?.account(), netuid, amount }
    } else {
        Call::Transfer { to: delegate, amount }
    };
    let call_hash = call_hash(&inner);
    let call = Inner::new(inner)?;

    let force_proxy_type = None;
    let netuids = vec![netuid, 9];
    let spawner = real;

    Some(match random.below(24) {
        0..=2 => (owner, Call::AddProxy { delegate, proxy_type, delay }),
        3..=6 => (proxy, Call::Proxy { real, force_proxy_type, call }),
        7 | 8 => (proxy, Call::Announce { real, call_hash }),
        9 | 10 => (proxy, Call::ProxyAnnounced { delegate, real, force_proxy_type, call }),
        11 => (proxy, Call::RemoveAnnouncement { real, call_hash }),
        12 => (owner, Call::RejectAnnouncement { delegate, call_hash }),
        13 => (owner, Call::SetRealPaysFee { delegate, pays_fee: random.chance(80) }),
        14 => (owner, Call::RemoveProxy { delegate, proxy_type, delay }),
        15 => (owner, if random.chance(30) { Call::RemoveProxies } else { Call::PokeDeposit }),
        16 => (owner, Call::CreatePure { proxy_type, delay, index: 0 }),
        17 => (owner, Call::KillPure { spawner, proxy_type, index: 0, height: 1, ext_index: 1 }),
        18 => (
            hotkey,
            Call::BatchSetWeights {
                netuids,
                weights: vec![vec![(3, 1), (4, 2)]; 2],
                version_keys: vec![0; 2],
            },
        ),
        19 => (hotkey, Call::BatchCommitWeights { netuids, commit_hashes: vec![Hash::ZERO; 2] }),
        20 => (hotkey, association(netuid, &hotkey.account(), [1; 32])?),
        21 => (owner, Call::EnableVotingPowerTracking { netuid }),
        22 => (owner, Call::DisableVotingPowerTracking { netuid }),
        _ => (owner, Call::ForceSetBalance { who: hotkey.account(), amount: Tao::new(random.below(1_000)) }),
    })
}
