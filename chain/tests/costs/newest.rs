//! The calls that only runtime 608 has.

use super::{NOW, Row, SUBNETS, account, apply, genesis, row, stranger};
use taonet_chain::{Call, memory::MemoryChain, state::MemoryState};
use taonet_subnets::amount::Tao;

/// The maximum number of subnets. `//large` has as many stakes as an immediate swap can move.
pub(crate) fn crowded() -> MemoryState {
    let mut state = MemoryChain::new(&genesis()).expect("it builds").state;
    let large = account("//large");
    apply(&mut state, 1, &account("//Alice"), &Call::Transfer { to: large, amount: Tao::whole(2_000) });

    for index in 0..256 {
        let hotkey = stranger(b'h', index);
        apply(&mut state, 1, &stranger(b'c', index), &Call::TryAssociateHotkey { hotkey });
    }
    // A coldkey's own calls can add 256 hotkeys to its list.
    for (index, netuid) in (0..1_024).zip((1..=SUBNETS).cycle()) {
        let stake = Call::AddStake { hotkey: stranger(b'h', index / 4), netuid, amount: Tao::whole(1) };
        apply(&mut state, NOW - 1, &large, &stake);
    }
    state
}

pub(crate) fn rows() -> Vec<Row> {
    vec![
        row("//large", Call::SwapColdkeyNow { new_coldkey: account("//next") }),
        row("//Two", Call::AllowColdkeySwapFrom { source_coldkey: Some(account("//large")) }),
    ]
}
