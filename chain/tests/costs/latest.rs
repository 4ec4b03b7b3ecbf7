//! A worst-case state under the newest runtime, and the calls that are new or work differently there.

use super::{NOW, Row, SUBNETS, account, apply, block, genesis, row, stranger};
use taonet_chain::{
    Call, extrinsic::calls::xxhash_128, ledger::baskets, memory::MemoryChain, state::MemoryState,
    state::Overlay, step,
};
use taonet_subnets::amount::{Alpha, Tao};

/// The maximum number of subnets. The basket of `//val-b` has a holding on each, and root is full.
pub(crate) fn crowded() -> MemoryState {
    let mut genesis = genesis();
    let limits =
        [("immunity_period", 1), ("target_registrations", 100), ("max_registrations_per_block", 100)];
    genesis.root.params.extend(limits.map(|(name, value)| (name.to_owned(), value.into())));
    let mut state = MemoryChain::new(&genesis).expect("it builds").state;
    // With a second staker, no claim empties the basket.
    let second = Call::AddStake { hotkey: account("//val-b"), netuid: 0, amount: Tao::whole(1_000) };
    apply(&mut state, 1, &account("//Eve"), &second);
    for netuid in 1..=SUBNETS {
        let vote = Call::SetWeights { netuid, uids: (3..8).collect(), values: vec![1; 5], version_key: 0 };
        apply(&mut state, 1, &account("//val-b"), &vote);
    }
    for number in 1..NOW {
        let mut overlay = Overlay::new(&state);
        step::step(&mut overlay, &block(number));
        let changes = overlay.into_changes();
        state.apply(&changes);
    }
    for index in 3..64 {
        apply(
            &mut state,
            NOW - 1,
            &account("//Alice"),
            &Call::RootRegister { hotkey: stranger(b'r', index) },
        );
    }
    assert!(baskets::holdings(&state, &account("//val-b")).len() >= usize::from(SUBNETS));
    state
}

pub(crate) fn rows() -> Vec<Row> {
    let split = taonet_subnets::emission::split::Split::with_owner_cut(1).parts();
    let (hotkey, new_hotkey, amount) = (account("//val-b"), account("//new"), Tao::whole(1_000));
    let kappa = [xxhash_128("SubtensorModule"), xxhash_128("Kappa"), vec![1, 0]].concat();
    vec![
        row("//Alice", Call::DevSetStorage { items: vec![(kappa, vec![9, 0]); 20] }),
        row("//Ferdie", Call::ClaimRoot { subnets: [].into() }),
        row("//Ferdie", Call::ClaimRootWithHotkey { hotkey }),
        row("//Two", Call::StakeIntoBasket { hotkey, amount }),
        row("//Two", Call::AddStake { hotkey, netuid: 0, amount }),
        row("//Ferdie", Call::RemoveStake { hotkey, netuid: 0, amount: Alpha::whole(10) }),
        row("//Two", Call::RootRegister { hotkey: new_hotkey }),
        row("//Ferdie", Call::SwapHotkey { hotkey, new_hotkey, netuid: Some(0) }),
        row(
            "//Alice",
            Call::SetEmissionWeights { netuid: 2, uids: (0..5).collect(), values: split.to_vec() },
        ),
        row("//Alice", Call::SetEmissionSplit { netuid: 2, slots: (0..).zip(split).collect() }),
        row("//Alice", Call::DissolveNetwork { netuid: 2 }),
        row("//Three", Call::RegisterNetwork { hotkey: new_hotkey }),
    ]
}
