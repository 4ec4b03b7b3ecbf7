//! A block's TAO: the shares, the tax and the burned TAO.

use crate::{
    Call, Event, Genesis,
    ledger::{
        issuance, maturity, params,
        subnets::{self, SubnetState},
    },
    memory::MemoryChain,
    params::{ParamId, rules::Share, runtimes::Runtime},
    state::{MemoryState, Overlay, StateRead},
    step::{StepEvent, step, step_observed},
    testing::{account, block, call, dev_genesis, genesis_of},
    violations,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::U64F64,
};

fn start(mut genesis: Genesis, values: &[(&str, &str)]) -> MemoryState {
    genesis.params.extend(values.iter().map(|(name, value)| ((*name).to_owned(), value.into())));
    MemoryChain::new(&genesis).expect("it builds").state
}

fn subnet(state: &dyn StateRead) -> SubnetState {
    subnets::state_of(state, 1).expect("subnet 1")
}

fn observed(state: &mut Overlay<'_>, number: u64) -> Vec<StepEvent> {
    let mut seen = Vec::new();
    step_observed(state, &block(number), &crate::ledger::epochs::run, &mut seen);
    seen
}

#[test]
fn prices_alone_share_the_tao_unless_the_genesis_names_a_rule() {
    let rule = |genesis, values| Share::from_number(params::network(&start(genesis, values)).share_rule);
    assert_eq!(rule(dev_genesis(), &[]), Share::Price);
    assert_eq!(rule(dev_genesis(), &[("share_rule", "price_and_miners")]), Share::PriceAndMiners);
    assert_eq!(rule(genesis_of(495), &[]), Share::PriceAndMiners);
}

#[test]
fn only_the_newest_runtime_has_mainnets_discount() {
    let of = |genesis: Genesis| maturity::discounting(&start(genesis.with_live_settings(), &[]));
    assert_eq!(of(dev_genesis()).lambda, U64F64::ONE);
    assert_eq!(of(dev_genesis()).half_depth, Tao::whole(1_000));
    assert_eq!(of(genesis_of(495)), Default::default());
    assert!(!Runtime::up_to(495).has(ParamId::pool_liquidity_tax_bps));
}

#[test]
fn a_purchase_is_immature_until_a_sale_or_a_burn_takes_it_back() {
    let base = start(dev_genesis(), &[("flow_price_maturity_lambda", "1.0")]);
    let mut state = Overlay::new(&base);
    let immature = |state: &dyn StateRead| maturity::immature(state, 1).at(1).to_u64();
    let hotkey = account("//val-b");
    step(&mut state, &block(1));

    let before = subnet(&state).pool.tao;
    call(&mut state, 1, "//Eve", &Call::AddStake { hotkey, netuid: 1, amount: Tao::whole(100) })
        .expect("buys");
    let sell = Call::RemoveStake { hotkey, netuid: 1, amount: Alpha::whole(10) };
    call(&mut state, 1, "//Eve", &sell).expect("sells");
    let added = subnet(&state).pool.tao.saturating_sub(before).units();
    assert_eq!(immature(&state), added);

    let discount = observed(&mut Overlay::new(&state), 2).into_iter().find_map(|event| match event {
        StepEvent::Offered { netuid: 1, candidate, .. } => Some(candidate.discount),
        _ => None,
    });
    let left = maturity::immature(&state, 1).at(2);
    assert!(left.to_u64() < added);
    assert_eq!(discount, Some(left.div(U64F64::from_int(subnet(&state).pool.tao.units()))));

    call(&mut state, 1, "//Eve", &Call::BurnAlpha { hotkey, netuid: 1, amount: Alpha::MAX }).expect("burns");
    assert!(immature(&state) < added / 100);
}

#[test]
fn the_tax_is_burned_or_recycled_and_reported_at_the_epoch() {
    for (mode, is_burned) in [("burn", true), ("recycle", false)] {
        let base = start(dev_genesis(), &[("pool_liquidity_tax_bps", "5000"), ("tao_removal_mode", mode)]);
        let mut state = Overlay::new(&base);
        let mut issued = issuance::issuance(&state).total;
        let mut destroyed = Tao::ZERO;
        let mut taxed = (Tao::ZERO, Alpha::ZERO);
        for event in observed(&mut state, 1) {
            match event {
                StepEvent::Minted(tao) => issued = issued.saturating_add(tao),
                StepEvent::Destroyed(tao) => destroyed = destroyed.saturating_add(tao),
                StepEvent::Taxed { netuid, tao, alpha } => {
                    destroyed = destroyed.saturating_add(tao);
                    taxed = if netuid == 1 { (tao, alpha) } else { taxed };
                }
                _ => {}
            }
        }

        let removed = issuance::removed(&state);
        assert!(!taxed.0.is_zero());
        assert_eq!(if is_burned { removed.burned } else { removed.recycled }, destroyed);
        assert_eq!(issuance::issuance(&state).total, issued.saturating_sub(removed.recycled));
        assert_eq!(issuance::in_accounts(&state), issued.saturating_sub(destroyed));
        assert_eq!(violations(&state), []);

        let (tao_burned, alpha_burned) = taxed;
        let report = Event::PoolLiquidityTaxed {
            netuid: 1,
            start_block: 1,
            end_block: 1_000,
            tao_burned,
            alpha_burned,
        };
        assert!(step(&mut state, &block(1_000)).contains(&report));
    }
}

#[test]
fn the_moving_price_of_a_closed_subnet_moves_only_under_the_newest_runtime() {
    for (mut genesis, moves) in [(dev_genesis(), true), (genesis_of(495), false)] {
        genesis.subnets[0].params.insert("registration_allowed".to_owned(), false.into());
        let base = start(genesis, &[("subnet_moving_alpha", "0.5")]);
        let mut state = Overlay::new(&base);
        subnets::update(&mut state, 1, |subnet| subnet.moving_price = Default::default());
        step(&mut state, &block(1));
        assert_eq!(subnet(&state).moving_price != Default::default(), moves);
    }
}
