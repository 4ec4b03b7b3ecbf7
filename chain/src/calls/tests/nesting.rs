//! Tests of calls inside calls.

use super::{
    draw::{CALLS, Rng},
    *,
};
use crate::{call::MAX_CALL_DEPTH, calls::check_price_signed};

fn batch(call: Call) -> Option<Call> {
    Some(Call::Batch { calls: vec![Inner::nested(call)?], mode: BatchMode::All })
}

#[test]
fn every_call_that_holds_calls_says_so_and_survives_as_an_inner_call() {
    for (name, draw) in CALLS {
        let call = draw(&mut Rng::new(1));
        assert_eq!(call.inner_calls().is_some(), format!("{call:?}").contains("Inner("), "{name}");
        if let Some(outer) = batch(call) {
            let bytes = borsh::to_vec(&outer).expect("encoding succeeds");
            assert_eq!(borsh::from_slice::<Call>(&bytes).ok(), Some(outer), "{name}");
        }
    }
}

#[test]
fn the_constructor_and_the_decoder_have_the_same_limit_of_depth() {
    let deepest =
        (0..MAX_CALL_DEPTH).try_fold(pay("//Eve", 1), |call, _| batch(call)).expect("within the limit");
    let bytes = borsh::to_vec(&deepest).expect("encoding succeeds");
    assert_eq!(borsh::from_slice::<Call>(&bytes).ok().as_ref(), Some(&deepest));
    assert_eq!(batch(deepest), None);
    // A batch is its number, the length of its list, its calls and its mode.
    let deeper = [&bytes[..5], &bytes, &[1]].concat();
    let error = borsh::from_slice::<Call>(&deeper).expect_err("one level too many");
    assert!(error.to_string().contains("nest deeper than 4 levels"), "{error}");
}

#[test]
fn a_batch_runs_for_another_account_but_not_directly_in_a_batch() {
    let base = dev_state();
    let (mut state, from) = (Overlay::new(&base), account("//Bob"));
    let once = batch(pay("//Eve", 7)).expect("a batch");
    let twice = batch(once.clone()).expect("a batch");
    assert_eq!(call(&mut state, 1, "//Bob", &twice), Err(CallError::CallFiltered));
    let for_bob = Call::DevImpersonate { account: from, call: Inner::nested(once).expect("a batch") };
    let paid = Event::Transfer { from, to: account("//Eve"), amount: Tao::new(7) };
    assert_eq!(call(&mut state, 1, NOBODY, &for_bob), Ok(vec![paid]));
}

#[test]
fn restrictions_reach_every_depth() {
    let deep = |call| batch(call).and_then(batch).expect("within the limit");
    let sudo = account("//Alice");
    assert!(deep(Call::Remark { bytes: Vec::new() }).is_safe(false, &sudo));
    assert!(!deep(pay("//Eve", 1)).is_safe(true, &sudo));
    let (mut chain, create) = (chain(), Call::RegisterNetwork { hotkey: account("//new") });
    chain.produce(Vec::new());
    chain.produce(vec![signed(&chain, "//Eve", create.clone())]);
    let earlier = Body { valid_from: 1, ..body(&chain, "//Bob", deep(create)) };
    assert_eq!(check_price_signed(&chain.state, &earlier), Err(CallError::LockCostHasRisen));
}
