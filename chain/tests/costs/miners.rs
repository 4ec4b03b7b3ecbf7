//! A subnet with Null consensus, collateral and proofs of work, and the calls that are new or do more there.

use super::{NOW, Row, account, apply, block, row, stranger};
use taonet_chain::{
    Call, DevOptions, Genesis, Hash,
    genesis::{GenesisNeuron, GenesisSubnet, ParamText},
    memory::MemoryChain,
    params::ParamId,
    state::{MemoryState, Overlay},
    step,
};
use taonet_subnets::{amount::Alpha, null::MAX_NULL_UIDS, registration::work::Challenge};

/// All 2,500 slots of subnet 1 are taken, and the leader has weighted them all. `//Two` has collateral with 31 hotkeys.
/// Subnet 2 is full under Yuma.
pub(crate) fn crowded() -> MemoryState {
    let mut genesis = Genesis::dev(DevOptions { tempo: 100, ..DevOptions::default() });
    let (hotkey, coldkey) = (|uid| stranger(b'm', uid), |uid| stranger(b'c', uid));
    let miner =
        |uid| GenesisNeuron { hotkey: hotkey(uid), coldkey: coldkey(uid), permit: false, history: None };
    let mut with_yuma = GenesisSubnet { netuid: 2, name: "yuma".to_owned(), ..genesis.subnets[0].clone() };
    with_yuma.neurons.extend((with_yuma.neurons.len()..256).map(miner));
    genesis.subnets.push(with_yuma);
    let subnet = &mut genesis.subnets[0];
    let values = [
        ("epoch_consensus", "null"),
        ("max_allowed_uids", "2500"),
        ("immunity_period", "1"),
        ("collateral_lock_share", "32768"),
        ("pow_registration_allowed", "true"),
        ("min_difficulty", "1"),
        ("difficulty", "1"),
    ];
    subnet.params.extend(values.map(|(name, value)| (name.to_owned(), ParamText(value.to_owned()))));
    subnet.neurons.extend((subnet.neurons.len()..MAX_NULL_UIDS.into()).map(miner));
    let mut state = MemoryChain::new(&genesis).expect("it builds").state;
    apply(&mut state, 1, &account("//val-a"), &full_row());
    for number in 1..=NOW {
        let mut overlay = Overlay::new(&state);
        step::step(&mut overlay, &block(number));
        let changes = overlay.into_changes();
        state.apply(&changes);
    }
    for hotkey in (0..31).map(|index| stranger(b'h', index)) {
        apply(&mut state, NOW - 1, &account("//Two"), &Call::TryAssociateHotkey { hotkey });
        let add = Call::AddCollateral { netuid: 1, hotkey, alpha: Alpha::whole(1), limit: u64::MAX };
        apply(&mut state, NOW - 1, &account("//Two"), &add);
    }
    state
}

fn full_row() -> Call {
    let uids = Vec::from_iter(0..MAX_NULL_UIDS);
    Call::SetWeights { netuid: 1, values: vec![1; uids.len()], uids, version_key: 0 }
}

pub(crate) fn rows() -> Vec<Row> {
    let (netuid, hotkey, alpha) = (1, account("//new"), Alpha::whole(10));
    let work =
        Hash(Challenge::new(netuid, &block(NOW).parent_hash.0, &hotkey.0, &account("//Two").0).seal(0));
    let with_hotkey = |call| row("//Two", call).after("//Two", Call::TryAssociateHotkey { hotkey });
    let choose = |value| Call::SetParam { netuid: Some(2), param: ParamId::epoch_consensus, value };
    vec![
        with_hotkey(Call::AddCollateral { netuid, hotkey, alpha, limit: u64::MAX }),
        with_hotkey(Call::SetMinCollateral { netuid, hotkey, min_locked: alpha }),
        row("//Two", Call::PowRegister { netuid, work_block: NOW - 1, nonce: 0, work, hotkey }),
        row("//Two", Call::BurnedRegister { netuid, hotkey }),
        row("//val-a", full_row()),
        row("//Alice", Call::TrimNullUids { netuid, target: 256 }),
        row("//Alice", Call::TrimSubnet { netuid, max_n: MAX_NULL_UIDS - 64 }),
        row("//Alice", choose(1)),
    ]
}
