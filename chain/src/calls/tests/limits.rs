//! The limits of the chain, each from both sides: the last value that passes, and the first that fails.
//!
//! The values are written as numbers, so that a changed constant fails a test too. Large tables are filled directly,
//! and a case then makes a single call. The bounds of parameters are in `checks.rs`.

mod basket_amounts;
mod blocks_and_fees;
mod dissolution;
mod effects;
mod elections;
mod extrinsics;
mod hotkeys;
mod lists;
mod miners;
mod owners;
mod pending;
mod rare_errors;
mod staking;
mod tolerances;
mod votes;

use super::{dissolve::stranger, properties::Bare, *};
use crate::{
    calls::prelude::CallResult,
    extensions::baskets::tests::two_subnets,
    ledger::{added_params::Place, pools::Position, registration},
    params::{revisions::Revision, runtimes::Runtime},
    testing::under,
};
use CallError::*;
use std::{fmt::Debug, ops::Range};

/// A whole TAO or alpha, in the smallest unit.
const UNIT: u64 = 1_000_000_000;

/// A network in block 1 with two equal subnets, whose tempo is 5. `//Alice` owns both, and is the sudo key.
pub(crate) fn network(settings: &str) -> Bare {
    start(&two_subnets(), settings)
}

/// The same network under the runtime with this number.
pub(crate) fn network_of(runtime: u32, settings: &str) -> Bare {
    start(&two_subnets().with_runtime(Runtime::up_to(runtime)), settings)
}

/// The same network under this revision, and the newest runtime that it has.
fn network_under(revision: Revision, settings: &str) -> Bare {
    start(&under(revision, two_subnets()), settings)
}

fn start(genesis: &Genesis, settings: &str) -> Bare {
    let (_, changes) = genesis.build().expect("the genesis builds");

    let mut chain = Bare { state: MemoryState::default(), block: block(1) };
    chain.state.apply(&changes);
    chain.given(settings);
    chain
}

impl Bare {
    /// Checks that `case` succeeds with the first value, and fails with the second.
    #[track_caller]
    pub(crate) fn limit<V: Copy + Debug, T, E: Debug + PartialEq>(
        &self,
        values: [V; 2],
        error: E,
        case: impl Fn(&mut Bare, V) -> Result<T, E>,
    ) {
        assert_eq!(self.each(values, case).map(Result::err), [None, Some(error)], "{values:?}");
    }

    /// Runs `case` for each value, on its own copy of the chain.
    pub(crate) fn each<V, T, const N: usize>(
        &self,
        values: [V; N],
        case: impl Fn(&mut Bare, V) -> T,
    ) -> [T; N] {
        values.map(|value| case(&mut self.clone(), value))
    }

    /// Jumps to a block, without running the blocks before it.
    pub(crate) fn at(&mut self, number: u64) -> &mut Bare {
        self.block.number = number;
        self
    }

    /// Writes parameters without the checks of their setters. See [`checks::setting`] for the form.
    pub(crate) fn given(&mut self, settings: &str) -> &mut Bare {
        for (netuid, id, value) in settings.split_whitespace().map(checks::setting) {
            self.change(|state| {
                let mut is_set = false;
                if let Some(netuid) = netuid {
                    let mut values = params::subnet(state, netuid);
                    is_set = values.set(id, value);
                    params::put_subnet(state, netuid, &values);
                } else {
                    with_network(state, |values| is_set = values.set(id, value));
                }

                let place = netuid.map_or(Place::Network, Place::Subnet);
                assert!(is_set || added_params::set(state, place, id, value), "{settings}");
            });
        }
        self
    }

    pub(crate) fn with_balance(&mut self, uri: &str, rao: u64) -> &mut Bare {
        self.change(|state| accounts::set_balance(state, &account(uri), Tao::new(rao)))
            .expect("below the cap");
        self
    }

    /// Adds stake without buying it.
    fn with_stake(&mut self, netuid: u16, hotkey: &str, coldkey: &str, amount: u64) -> &mut Bare {
        self.change(|state| {
            stakes::increase(state, netuid, &account(hotkey), &account(coldkey), Alpha::new(amount));
        });
        self
    }

    fn with_limits(&mut self, change: impl FnOnce(&mut params::Limits)) -> &mut Bare {
        let mut settings = params::settings(&self.state);
        change(&mut settings.limits);
        self.change(|state| params::init_settings(state, &settings));
        self
    }

    /// Changes the state of subnet 1.
    fn with_subnet(&mut self, change: impl FnOnce(&mut subnets::SubnetState)) -> &mut Bare {
        self.change(|state| subnets::update(state, 1, change));
        self
    }

    /// Makes a coldkey the owner of the strangers with these numbers.
    fn with_hotkeys(&mut self, coldkey: &str, numbers: Range<usize>) -> &mut Bare {
        let coldkey = account(coldkey);
        self.fill(numbers, |state, hotkey| stakes::own(state, hotkey, &coldkey))
    }

    /// Adds an entry to a table for each of the strangers with these numbers.
    fn fill(&mut self, numbers: Range<usize>, add: impl Fn(&mut Overlay<'_>, &AccountId)) -> &mut Bare {
        self.change(|state| {
            for number in numbers {
                add(state, &stranger(number));
            }
        });
        self
    }
}

fn swap_hotkey(old: &str, new: &str) -> Call {
    Call::SwapHotkey { hotkey: account(old), new_hotkey: account(new), netuid: None }
}

fn register_new() -> Call {
    Call::BurnedRegister { netuid: 1, hotkey: account("//new") }
}

fn commit_timelocked(commit: Vec<u8>, round: u64) -> Call {
    Call::CommitTimelockedWeights { netuid: 1, mechanism: 0, commit, round, version: 4 }
}

fn stake_to_val_b(netuid: u16, rao: u64) -> Call {
    Call::AddStake { hotkey: account("//val-b"), netuid, amount: Tao::new(rao) }
}

fn unstake_from_val_b(netuid: u16, amount: u64) -> Call {
    Call::RemoveStake { hotkey: account("//val-b"), netuid, amount: Alpha::new(amount) }
}
