//! The first two exercises of `examples/mini/README.md`. Each test fails until you have solved its exercise.

use taonet_mini_ledger::{Account, Alpha, Call, CallError, Tao, emission, encode, genesis};
use taonet_subnets::{fixed::U64F64, pool::Pool};

/// `Call::TipMiner { netuid, uid, amount }`. This file must compile before that variant exists, so it makes the call
/// from bytes, as a node does. They are the variant's position, counted from 0, and then its fields.
fn tip_miner(netuid: u16, uid: u16, amount: Tao) -> Call {
    let bytes = encode(&(5_u8, netuid, uid, amount));
    borsh::from_slice(&bytes)
        .expect("the sixth call must be `TipMiner { netuid: u16, uid: u16, amount: Tao }`")
}

#[test]
#[ignore = "exercise 1: add the call TipMiner"]
fn exercise_1_a_tip_reaches_the_miner() {
    let [student, eve] = ["student", "eve"].map(Account::named);
    let mut state = genesis::state();

    // Eve gets UID 5, and has 999.5 TAO left.
    state.dispatch(eve, Call::Register { netuid: 1, port: 0 }).unwrap();

    assert_eq!(state.dispatch(student, tip_miner(1, 5, Tao::whole(10))), Ok(()));
    assert_eq!(state.balance(student), Tao::whole(990));
    assert_eq!(state.balance(eve), "1009.5".parse().unwrap());

    let error_of = |call| state.clone().dispatch(student, call).expect_err("this tip must fail");
    assert_eq!(error_of(tip_miner(9, 5, Tao::whole(1))), CallError::NoSuchSubnet(9));
    assert_eq!(error_of(tip_miner(1, 6, Tao::whole(1))), CallError::NoSuchUid(6));
    assert_eq!(error_of(tip_miner(1, 5, Tao::whole(991))), CallError::BalanceTooLow(Tao::whole(990)));
}

#[test]
#[ignore = "exercise 2: share the new TAO by the TAO in each pool"]
fn exercise_2_the_deeper_pool_gets_the_larger_share() {
    // Alpha costs 0.1 TAO in both pools, but the first holds three times as much.
    let shallow = genesis::subnet(Tao::whole(1_000));
    let mut deep = shallow.clone();
    deep.pool = Pool::new(Tao::whole(3_000), Alpha::whole(30_000));

    let shares = emission::shares(&[&deep, &shallow]);
    let percent = Vec::from_iter(shares.iter().map(|share| share.mul(U64F64::from_int(100)).round()));
    assert_eq!(percent, [75, 25]);
}
