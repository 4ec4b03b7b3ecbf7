//! Tests of corrected rules. Most have three results: under the first revision, and under the latest one with runtime
//! 425 and with the newest runtime. Runtime 495 must give the last of them too, unless a test names a result for it.

mod emission;
mod lending;
mod pallets;
mod staking;
mod swaps;
mod weights;

use super::{properties::Bare, *};
use crate::{
    extensions::baskets::tests::two_subnets,
    params::{revisions::Revision, runtimes::Runtime},
};
use CallError::*;
use std::{convert::identity, fmt::Debug};

const OK: Result<(), CallError> = Ok(());

/// Runs `story` on two equal subnets, from block 1.
#[track_caller]
fn results<T: Debug + PartialEq>(story: impl Fn(&mut Bare) -> T) -> [T; 3] {
    results_of(identity, story)
}

#[track_caller]
fn results_of<T: Debug + PartialEq>(
    change: impl Fn(Genesis) -> Genesis,
    story: impl Fn(&mut Bare) -> T,
) -> [T; 3] {
    let [first, of_425, of_495] = old_results_of(&change, &story);
    let today = run(Runtime::LATEST, Revision::LATEST, &change, &story);
    assert_eq!(of_495, today, "runtime 495 differs from the newest one");
    [first, of_425, today]
}

/// The results under the first revision, under runtimes 425 and 495, and today.
#[track_caller]
fn four_results<T: Debug + PartialEq>(story: impl Fn(&mut Bare) -> T) -> [T; 4] {
    let [first, of_425, of_495] = results_up_to_495(&story);
    [first, of_425, of_495, run(Runtime::LATEST, Revision::LATEST, identity, &story)]
}

/// For a feature that is gone today: the results under the first revision, and under runtimes 425 and 495.
#[track_caller]
fn results_up_to_495<T: Debug + PartialEq>(story: impl Fn(&mut Bare) -> T) -> [T; 3] {
    old_results_of(identity, story)
}

/// The first revision must give one result under both of its runtimes.
#[track_caller]
fn old_results_of<T: Debug + PartialEq>(
    change: impl Fn(Genesis) -> Genesis,
    story: impl Fn(&mut Bare) -> T,
) -> [T; 3] {
    let under = |revision| [425, 495].map(|number| run(Runtime::up_to(number), revision, &change, &story));
    let [[first, again], [of_425, of_495]] = [Revision::FIRST, Revision::LATEST].map(under);
    assert_eq!(first, again, "the runtimes differ under the first revision");
    [first, of_425, of_495]
}

fn run<T>(
    runtime: &Runtime,
    revision: Revision,
    change: impl Fn(Genesis) -> Genesis,
    story: impl Fn(&mut Bare) -> T,
) -> T {
    let genesis = change(two_subnets().with_runtime(runtime).with_revision(revision));
    story(&mut Bare { state: MemoryChain::new(&genesis).expect("the genesis builds").state, block: block(1) })
}

/// For a rule that runtime 425 lacks: the results under the first revision with runtime 495, and today.
fn then_and_now<T>(story: impl Fn(&mut Bare) -> T) -> [T; 2] {
    [(Runtime::up_to(495), Revision::FIRST), (Runtime::LATEST, Revision::LATEST)]
        .map(|(runtime, revision)| run(runtime, revision, identity, &story))
}

impl Bare {
    fn verdict(&mut self, signer: &str, call: &Call) -> Result<(), CallError> {
        self.call(signer, call).map(drop)
    }

    fn advance_to(&mut self, number: u64) {
        while self.block.number < number {
            self.next_block();
        }
    }

    fn set_threshold(&mut self, whole: u64) {
        self.change(|state| {
            with_network(state, |network| network.stake_threshold = Tao::whole(whole).units());
        });
    }
}

fn buy(hotkey: &str, netuid: u16, tao: u64) -> Call {
    Call::AddStake { hotkey: account(hotkey), netuid, amount: Tao::whole(tao) }
}

fn lock(hotkey: &str, netuid: u16, alpha: u64) -> Call {
    Call::LockStake { hotkey: account(hotkey), netuid, amount: Alpha::whole(alpha) }
}

/// Gives `//Eve` stake on subnet 1.
fn give(from_hotkey: &str, to_hotkey: &str, alpha: u64) -> Call {
    Call::TransferStakeAndHotkey {
        destination_coldkey: account("//Eve"),
        origin_hotkey: account(from_hotkey),
        destination_hotkey: account(to_hotkey),
        origin_netuid: 1,
        destination_netuid: 1,
        amount: Alpha::whole(alpha),
        min_received: Alpha::ZERO,
    }
}
