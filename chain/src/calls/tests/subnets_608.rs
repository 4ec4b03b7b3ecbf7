//! What runtime 608 has changed in weights, serving, registration and the calls of owners. Each test also has the result
//! under 495, which stored blocks must keep.

use crate::{
    Call, CallError, Genesis,
    ledger::emission,
    state::Overlay,
    testing::{call, latest_chain, latest_genesis, newest_chain, newest_genesis},
};
use taonet_subnets::emission::split::{Split, WHOLE, part_of_whole};

const OWNER: &str = "//Alice";

type Verdict = Result<(), CallError>;

/// The results of `test` on a dev network, under 495 and under 608.
fn under_both<T>(test: impl Fn(&mut Overlay<'_>) -> T) -> [T; 2] {
    [latest_chain(), newest_chain()].map(|chain| test(&mut Overlay::new(&chain.state)))
}

#[test]
fn a_split_may_destroy_any_share_and_give_miners_nothing() {
    let set = |[burn, recycle, owner, validator]: [u64; 4]| -> [Verdict; 2] {
        let [recycle, owner, validator] = [recycle, owner, validator].map(|part| part_of_whole(part, 100));
        let burn = part_of_whole(burn, 100);
        let split =
            Split { burn, recycle, owner, validator, miner: WHOLE - burn - recycle - owner - validator };
        let slots = Vec::from_iter((0..).zip(split.parts()));
        under_both(|state| {
            call(state, 1, OWNER, &Call::SetEmissionSplit { netuid: 1, slots: slots.clone() })?;
            assert_eq!(emission::split(state, 1), split);
            Ok(())
        })
    };

    let destroys_too_much = [Err(CallError::BurnRecycleEmissionAboveMaximum), Ok(())];
    assert_eq!(set([50, 0, 0, 50]), destroys_too_much);
    assert_eq!(set([0, 50, 0, 50]), destroys_too_much);
    assert_eq!(set([0, 0, 33, 50]), [Err(CallError::MinerEmissionBelowMinimum), Ok(())]);
    assert_eq!(set([0, 0, 34, 50]), [Err(CallError::OwnerEmissionAboveMaximum); 2]);
}

#[test]
fn a_genesis_has_the_limits_of_its_runtimes_splits() {
    let builds = |change: &dyn Fn(&mut Genesis)| {
        [latest_genesis(), newest_genesis()].map(|mut genesis| {
            change(&mut genesis);
            genesis.build().is_ok()
        })
    };

    for name in ["split_burn", "split_recycle"] {
        for (part, expected) in [("5%", [true, true]), ("41%", [false, true]), ("42%", [false, false])] {
            let entry = [(name.to_owned(), part.into())];
            assert_eq!(
                builds(&|genesis| genesis.subnets[0].params.extend(entry.clone())),
                expected,
                "{entry:?}"
            );
            assert_eq!(builds(&|genesis| genesis.new_subnet.extend(entry.clone())), expected, "{entry:?}");
        }
    }
}

#[test]
fn a_copied_split_may_always_burn_any_part() {
    let copied = |burn, recycle| {
        let [burn, recycle] = [burn, recycle].map(|part| part_of_whole(part, 100));
        let split = Split { burn, recycle, owner: 0, validator: 1, miner: WHOLE - burn - recycle - 1 };
        [latest_genesis(), newest_genesis()]
            .map(|genesis| emission::check_copied_split(genesis.runtime(), &split))
    };

    assert_eq!(copied(60, 0), [Ok(()); 2]);
    assert_eq!(copied(0, 34), [Err(CallError::BurnRecycleEmissionAboveMaximum), Ok(())]);
    assert_eq!(copied(90, 0), [Err(CallError::MinerEmissionBelowMinimum), Ok(())]);
}
