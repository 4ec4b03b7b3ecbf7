//! Worked examples of the rules of neurons, subnets and keys.

use taonet_chain::{
    BlockContext, Call, CallError, DevOptions, Event, Genesis, Hash, Keypair, dispatch,
    ledger::{accounts::balance, params},
    memory::MemoryChain,
    params::Param,
    state::Overlay,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    null::{Budgets, epochs},
    pool::{DEFAULT_SELL_LIMIT, Pool, PoolError, Pricing},
    registration::{BurnRule, divide_pot},
    yuma::{Ballot, Neuron, Subnet},
};

#[test]
fn the_price_of_a_slot_falls_with_time_and_rises_with_demand() {
    // Without registrations the price halves in 360 blocks, up to rounding.
    let rule = BurnRule::default();
    let after = (2..=361).fold(Tao::whole(1), |price, block| rule.decayed(price, block));
    assert_eq!(after, Tao::new(499_999_865));

    // A rush: the tenth registration in one block pays eight times what the first does.
    let tenth = (1..10).fold(Tao::whole(1), |price, _| rule.bumped(price));
    assert_eq!(tenth, Tao::new(8_004_512_844));
}

#[test]
fn only_the_leader_decides_under_null_consensus() {
    let neurons = [600, 400, 0, 0].map(|alpha_stake| Neuron { alpha_stake, ..Neuron::default() });
    let subnet = Subnet { neurons: neurons.to_vec(), ..Subnet::default() };
    let ballot = |weights| Ballot { last_update: 1, weights, ..Ballot::default() };
    let ballots = vec![ballot(vec![(2, 9), (3, 1)]), ballot(vec![(3, 1)])];

    let paid = epochs(&subnet, &[ballots], None, 360, Budgets::halves(2_000)).total;
    assert_eq!(paid.server_emission, [0, 0, 900, 100]); // the second ballot does not count
    assert_eq!(paid.validator_emission, [600, 400, 0, 0]);
}

#[test]
fn holders_gain_nothing_by_selling_before_a_dissolution() -> Result<(), PoolError> {
    let mut pool = Pool::new(Tao::whole(1_000), Alpha::whole(60));
    let mut sell =
        || pool.sell(Alpha::whole(20), DEFAULT_SELL_LIMIT, Pricing::new(0)).map(|sale| sale.paid_out);
    assert_eq!((sell()?, sell()?), (Tao::whole(250), Tao::whole(150)));
    let parts = divide_pot(Tao::whole(1_000), &[20, 20, 60]);
    assert_eq!(parts, [Tao::whole(200), Tao::whole(200), Tao::whole(600)]);
    Ok(())
}

#[test]
fn an_owner_sets_only_its_own_parameters_within_their_ranges() -> Result<(), Box<dyn std::error::Error>> {
    let chain = MemoryChain::new(&Genesis::dev(DevOptions::default()))?;
    let mut state = Overlay::new(&chain.state);
    let account = |uri: &str| Keypair::from_uri(uri).expect("a URI").account();
    let set = |state: &mut Overlay<'_>, number, uri: &str, name: &str, netuid, value| {
        let block = BlockContext { number, author: None, parent_hash: Hash::ZERO };
        let param = Param::by_name(name).expect("a parameter").id;
        dispatch(state, &block, &account(uri), &Call::SetParam { netuid, param, value })
    };

    // Eve makes a subnet, number 2, and is its owner. //Alice is governance.
    let create = Call::RegisterNetwork { hotkey: account("//eve-hotkey") };
    let block = BlockContext { number: 10, author: None, parent_hash: Hash::ZERO };
    dispatch(&mut state, &block, &account("//Eve"), &create)?;

    // The owner sets one of her parameters; the event has the public network's name.
    let events = set(&mut state, 11, "//Eve", "immunity_period", Some(2), 200)?;
    let [event @ Event::ParamSet { netuid: Some(2), .. }] = &events[..] else { panic!("one event") };
    assert_eq!(event.public_name().as_deref(), Some("ImmunityPeriodSet"));
    assert_eq!(params::subnet(&state, 2).immunity_period, 200);

    // She cannot set the parameters of governance or exceed a range. Nobody can set a parameter that the genesis fixed.
    assert_eq!(set(&mut state, 11, "//Eve", "kappa", Some(2), 0), Err(CallError::BadOrigin));
    assert_eq!(set(&mut state, 11, "//Bob", "immunity_period", Some(2), 1), Err(CallError::BadOrigin));
    assert_eq!(set(&mut state, 11, "//Eve", "tempo", Some(2), 359), Err(CallError::TempoOutOfBounds));
    assert_eq!(set(&mut state, 11, "//Alice", "existential_deposit", None, 1), Err(CallError::CallDisabled));
    set(&mut state, 11, "//Alice", "kappa", Some(2), 40_000)?;

    Ok(())
}

#[test]
fn a_coldkey_swaps_at_once_into_a_key_that_has_agreed() -> Result<(), Box<dyn std::error::Error>> {
    let genesis = Genesis::dev(DevOptions::default());
    let chain = MemoryChain::new(&genesis)?;
    let mut state = Overlay::new(&chain.state);
    let block = BlockContext { number: 1, author: None, parent_hash: Hash::ZERO };
    let old = Keypair::from_uri("//Ferdie")?.account();
    let new = Keypair::from_uri("//Eve")?.account();
    let together = balance(&state, &old).saturating_add(balance(&state, &new));

    // Eve's key is in use, so it must agree first.
    let swap = Call::SwapColdkeyNow { new_coldkey: new };
    assert_eq!(dispatch(&mut state, &block, &old, &swap), Err(CallError::ColdkeySwapDestinationNotAllowed));
    dispatch(&mut state, &block, &new, &Call::AllowColdkeySwapFrom { source_coldkey: Some(old) })?;

    // The swap costs 0.1 TAO, and moves all the rest.
    dispatch(&mut state, &block, &old, &swap)?;
    assert_eq!(balance(&state, &old), Tao::ZERO);
    assert_eq!(balance(&state, &new), together.saturating_sub(Tao::new(100_000_000)));
    Ok(())
}
