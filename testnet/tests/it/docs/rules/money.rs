//! Worked examples of the rules of money: units, supply, pools, emission, stake and fees.

use taonet_chain::{
    BlockContext, Body, Call, DevOptions, Genesis, Keypair, dispatch, fees,
    ledger::{baskets, params::settings},
    memory::MemoryChain,
    params::NetworkParams,
    state::Overlay,
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    claims::{auto_claim_indices, credit, owed, watermark_after_stake},
    emission::{
        Candidate, InjectionRule, ShareRule, TermsInput,
        dividends::{
            ChildTerms, HotkeyStake,
            old::{Parent, self_contribution, share_with_parents, split_take},
        },
        emissions,
        gate::Gate,
        root_proportion, root_sells,
        split::{Split, root_baseline},
        tao_weight, terms,
    },
    fixed::{I96F32, U64F64, U96F32},
    halving::{alpha_emission, block_emission, halvings},
    locks::{DEFAULT_TIME_CONSTANT, Lock, LockTerms},
    pool::{DEFAULT_BUY_LIMIT, DEFAULT_SELL_LIMIT, Pool, PoolError, Pricing, Reservoir},
    share_pool::{SafeFloat, SharePool},
    yuma::stake::inherited,
};

#[test]
fn three_thirds_of_a_tao_leave_dust() {
    // One third, rounded to 32 bits: 0.3333333330.
    let third = U96F32::from_int(1).div(U96F32::from_int(3));
    assert_eq!(third.to_bits(), 1_431_655_765);

    // Three thirds of a TAO are not quite a TAO. The difference is dust.
    let part = third.mul(U96F32::from_int(Tao::whole(1).units())).to_u64();
    assert_eq!(part, 333_333_333);
    assert_eq!(Tao::whole(1).units() - 3 * part, 1);
}

#[test]
fn emission_halves_with_the_issuance() {
    let emission = |issued: u64| block_emission(Tao::new(issued)).units();
    assert_eq!(emission(0), 1_000_000_000);
    assert_eq!(emission(10_499_999_999_999_999), 1_000_000_000);
    assert_eq!(emission(10_500_000_000_000_000), 500_000_000);
    assert_eq!(emission(15_750_000_000_000_000), 250_000_000);

    // After thirty halvings a block would create less than one RAO: nothing.
    assert_eq!(halvings(20_999_999_980_442_226), 30);
    assert_eq!(emission(20_999_999_980_442_226), 0);

    // A subnet with 3 million alpha still creates one alpha a block.
    assert_eq!(alpha_emission(Alpha::whole(3_000_000)), Alpha::whole(1));
}

#[test]
fn a_purchase_raises_the_price_and_a_sale_undoes_it() -> Result<(), PoolError> {
    // 1,000 TAO and 4,000 alpha: an alpha costs a quarter of a TAO.
    let mut pool = Pool::new(Tao::whole(1_000), Alpha::whole(4_000));
    assert_eq!(pool.price(), U64F64::from_int(1).div(U64F64::from_int(4)));

    // 100 TAO buy less than 400 alpha, because the product of the reserves stays constant.
    let bought = pool.buy(Tao::whole(100), DEFAULT_BUY_LIMIT, Pricing::new(0))?.paid_out;
    assert_eq!(bought.units() / 1_000_000_000, 363);
    assert!(pool.price() > U64F64::from_int(30).div(U64F64::from_int(100)));

    // Selling it all returns the TAO, except a rounding remainder that stays in the pool.
    let back = pool.sell(bought, DEFAULT_SELL_LIMIT, Pricing::new(0))?.paid_out;
    assert!(back <= Tao::whole(100) && back > Tao::new(99_999_999_000));
    Ok(())
}

#[test]
fn prices_and_burned_incentive_decide_the_shares() {
    // One subnet at 0.03 TAO and two at 0.01. In the last of them, half of the miners' pay went to the owner's keys.
    let subnet = |hundredths: i64, burned: U96F32| Candidate {
        moving_price: I96F32::from_ratio(hundredths, 100),
        miner_burned: burned,
        emission_enabled: true,
        ..Candidate::default()
    };
    let half = U96F32::from_ratio(1, 2);
    let subnets = [subnet(3, U96F32::ZERO), subnet(1, U96F32::ZERO), subnet(1, half)];

    // One TAO is shared as 6 : 2 : 1, not as 3 : 1 : 1. The RAO that floors leave is recycled.
    let shared =
        |rule| emissions(rule, Tao::whole(1), &subnets).into_iter().map(U96F32::to_u64).collect::<Vec<_>>();
    assert_eq!(shared(ShareRule::PriceAndMiners), [666_666_670, 222_222_219, 111_111_109]);
    assert_eq!(shared(ShareRule::Price), [600_000_003, 199_999_998, 199_999_998]);

    // All prices together are 0.05: root dividends are recycled.
    assert!(!root_sells(&subnets));
}

#[test]
fn the_gate_moves_tao_to_the_subnets_above_the_bar() {
    let gate = Gate { rank: 2, quantile: U64F64::ZERO, exponent: U64F64::from_int(3) };
    let shares = [4, 2, 1].map(|sevenths| U64F64::from_ratio(sevenths, 7));

    // There is no bar yet, so block 1 chooses the second largest share.
    let bar = gate.bar(U64F64::ZERO, 1, &shares);
    assert_eq!(bar, shares[1]);

    // Of 1,000 TAO, the subnets would get 571, 285 and 142.
    let tao = gate.pass(bar, &shares).into_iter().map(|share| share.mul(U64F64::from_int(1_000)).to_u64());
    assert_eq!(tao.collect::<Vec<_>>(), [761, 214, 23]);
}

#[test]
fn an_older_subnet_gets_less_liquidity_and_more_chain_buys() -> Result<(), PoolError> {
    // The block creates half a TAO; the subnet has a share of 5 %. Root holds 5.9 million TAO.
    let mut pool = Pool::new(Tao::whole(20_000), Alpha::whole(500_000));
    let weight = tao_weight(NetworkParams::DEFAULT.tao_weight);
    let proportion = |issuance: Alpha| root_proportion(Tao::whole(5_900_000), weight, issuance);
    let offered = |issuance: Alpha| TermsInput {
        emission: U96F32::from_int(25_000_000),
        block_emission: Tao::new(500_000_000),
        alpha_emission: alpha_emission(issuance),
        price: pool.price(),
        root_proportion: proportion(issuance),
    };
    let amounts = |input: TermsInput| {
        let terms = terms(InjectionRule::RootProportion, &input);
        [terms.alpha_in, terms.tao_in, terms.excess].map(U96F32::to_u64)
    };

    // A young subnet with 1.5 million alpha: 27 % becomes liquidity, 73 % buys alpha.
    let young = offered(Alpha::whole(1_500_000));
    assert_eq!(amounts(young), [171_634_168, 6_865_366, 18_134_633]);
    // An old one with 9.5 million: 5 % and 95 %.
    assert_eq!(amounts(offered(Alpha::whole(9_500_000))), [31_678_796, 1_267_151, 23_732_848]);

    // In the first one, the chain buys, and then the liquidity enters. The weight barely moves.
    let bought = pool.buy(Tao::new(18_134_633), DEFAULT_BUY_LIMIT, Pricing::new(0))?.paid_out;
    assert_eq!(bought, Alpha::new(453_365_413));

    let tao_in = Tao::new(6_865_366);
    let alpha_in = Alpha::new(171_634_168);
    assert_eq!(Reservoir::default().inject(&mut pool, tao_in, alpha_in), (tao_in, alpha_in));
    assert_eq!(pool.quote_weight.quote(), 499_999_999_999_835_374);

    // The block's alpha is divided by the root proportion of the grown issuance.
    let grown = Alpha::whole(1_500_001).saturating_add(alpha_in);
    let parts =
        Split::DEFAULT.divide_rounding_down(Alpha::whole(1), root_baseline(proportion(grown)), true).accrual;
    let parts = [parts.owner, parts.server, parts.validator, parts.root].map(Alpha::units);
    assert_eq!(parts, [179_995_422, 410_002_288, 339_631_932, 70_370_356]);
    Ok(())
}

#[test]
fn a_dividend_goes_to_the_stakers_that_were_there() -> Result<(), &'static str> {
    // A deposits 1 alpha, B deposits 3. Then the hotkey earns 1.
    let mut pool = SharePool::default();
    let a = pool.deposit(SafeFloat::ZERO, Alpha::whole(1));
    let b = pool.deposit(SafeFloat::ZERO, Alpha::whole(3));
    pool.distribute(Alpha::whole(1));
    assert_eq!(pool.value_of(a), Alpha::new(1_250_000_000));
    assert_eq!(pool.value_of(b), Alpha::new(3_750_000_000));

    // C comes too late for that dividend, and gets no part of it.
    let c = pool.deposit(SafeFloat::ZERO, Alpha::new(7));
    assert_eq!(pool.value_of(c), Alpha::new(7));

    // B withdraws 1.000000001. What is left has lost a unit to rounding.
    let b = pool.withdraw(b, Alpha::new(1_000_000_001)).ok_or("worth less")?;
    assert_eq!(pool.value_of(b), Alpha::new(2_749_999_999));
    assert_eq!(pool.value, Alpha::new(4_000_000_006));
    Ok(())
}

#[test]
fn takes_and_parents_share_a_dividend() {
    // Of a dividend of one alpha, a validator that never chose a take keeps 18 %.
    let dividend = U96F32::from_int(1_000_000_000);
    assert_eq!(split_take(dividend, 11_796), (Alpha::new(179_995_422), Alpha::new(820_004_577)));

    // A parent with 3,000 alpha lends half to a child with 1,000. The child votes with 2,500.
    let half = u64::MAX / 2;
    let (parent, child) = (Alpha::whole(3_000).units(), Alpha::whole(1_000).units());
    assert_eq!(inherited(parent, &[half], &[]), 1_500_000_000_698);
    assert_eq!(inherited(child, &[], &[(parent, half)]), 2_499_999_999_301);

    // The child earned 10 alpha. Three fifths of that are the parent's, less a take of 10 %.
    let stake = |alpha| HotkeyStake { alpha: Alpha::new(alpha), root: Tao::ZERO };
    let tao_weight = tao_weight(NetworkParams::DEFAULT.tao_weight);
    let terms = ChildTerms { take: 6_554, burn: 0, tao_weight };
    let lender = Parent { stake: stake(parent), proportion: half, same_owner: false };
    let own = self_contribution(stake(child), &[], tao_weight);
    let paid = share_with_parents(Alpha::whole(10).units(), own, &[lender], &terms);
    assert_eq!((paid.parents[0], paid.own), (Alpha::new(5_399_954_221), Alpha::new(4_600_045_778)));
}

#[test]
fn conviction_grows_while_a_lock_lasts() {
    let terms = LockTerms {
        unlock: DEFAULT_TIME_CONSTANT,
        maturity: DEFAULT_TIME_CONSTANT,
        perpetual: false,
        owner: false,
    };
    let lock = Lock { mass: Alpha::whole(1_000), ..Lock::default() };
    let after = |days: u64, terms: &LockTerms| {
        let lock = lock.rolled(days * 7_200, terms);
        (lock.mass.units(), lock.conviction.to_u64())
    };

    // A thousand alpha. After 90 days half is unlocked, and the conviction is near its maximum. Then it falls with the
    // mass.
    assert_eq!(after(30, &terms), (793_700_450_168, 183_383_818_896));
    assert_eq!(after(90, &terms), (499_999_856_718, 346_573_634_246));
    assert_eq!(after(180, &terms), (249_999_856_718, 346_573_534_930));

    // If the same lock is perpetual, its conviction keeps growing.
    let perpetual = LockTerms { perpetual: true, ..terms };
    assert_eq!(after(30, &perpetual), (1_000_000_000_000, 206_299_549_831));
    assert_eq!(after(90, &perpetual), (1_000_000_000_000, 500_000_143_281));
    assert_eq!(after(180, &perpetual), (1_000_000_000_000, 750_000_143_281));
}

#[test]
fn a_watermark_excludes_earlier_dividends() -> Result<(), &'static str> {
    // One staker with 1,000 TAO. The hotkey earns 50 alpha: a rate of 0.05, floored to 32 bits.
    let stake = Tao::whole(1_000);
    let rate = credit(I96F32::ZERO, Alpha::whole(50), stake).ok_or("more than the stake")?;
    assert_eq!(owed(rate, stake, 0).to_u64(), 49_999_999_813);

    // A second one brings as much. The watermark excludes the dividends that were earned before.
    let watermark = watermark_after_stake(0, rate, stake);
    assert_eq!(owed(rate, stake, watermark).to_u64(), 0);

    // The next 50 alpha are for both.
    let rate = credit(rate, Alpha::whole(50), Tao::whole(2_000)).ok_or("more than the stake")?;
    assert_eq!(owed(rate, stake, 0).to_u64(), 74_999_999_720);
    assert_eq!(owed(rate, stake, watermark).to_u64(), 24_999_999_907);

    // The coldkeys that a block draws from a thousand.
    let drawn: Vec<u64> = auto_claim_indices(&[7; 32], 5, 1_000).into_iter().collect();
    assert_eq!(drawn, [133, 266, 422, 555, 844]);
    Ok(())
}

#[test]
fn a_claim_turns_shares_of_a_basket_into_root_stake() -> Result<(), Box<dyn std::error::Error>> {
    let genesis = Genesis::dev(DevOptions::default());
    let chain = MemoryChain::new(&genesis)?;
    let mut state = Overlay::new(&chain.state);
    let block = BlockContext { number: 1, author: None, parent_hash: Default::default() };
    let (eve, hotkey) = (Keypair::from_uri("//Eve")?.account(), Keypair::from_uri("//val-b")?.account());

    // An empty basket keeps TAO as cash, and issues one share per RAO.
    dispatch(&mut state, &block, &eve, &Call::StakeIntoBasket { hotkey, amount: Tao::whole(100) })?;
    assert_eq!(baskets::owed(&state, &hotkey, &eve), 100_000_000_000);
    assert_eq!(baskets::worth(&state, &hotkey, &eve), Tao::whole(100));

    // The claim turns the shares into root stake.
    dispatch(&mut state, &block, &eve, &Call::ClaimRootWithHotkey { hotkey })?;
    assert_eq!(taonet_chain::ledger::stakes::root_stake_of(&state, &hotkey, &eve), Tao::whole(100));
    assert_eq!(baskets::holdings(&state, &hotkey), []);
    Ok(())
}

#[test]
fn a_fee_follows_the_cost_of_the_call() -> Result<(), Box<dyn std::error::Error>> {
    let chain = MemoryChain::new(&Genesis::dev(DevOptions::default()))?;
    let account = |uri: &str| Keypair::from_uri(uri).expect("a URI").account();
    let fee = |call: Call| {
        let (signer, genesis) = (account("//Eve"), chain.genesis());
        let body = Body { signer, nonce: 0, genesis, valid_from: 0, valid_until: 100, tip: Tao::ZERO, call };
        fees::fee(&settings(&chain.state), &body).units()
    };

    // A transfer is 100 units of work, a trade 400. Weights are free.
    assert_eq!(fee(Call::Transfer { to: account("//Dave"), amount: Tao::whole(1) }), 50_000);
    assert_eq!(
        fee(Call::RemoveStake { hotkey: account("//val-b"), netuid: 1, amount: Alpha::whole(1) }),
        200_000
    );
    assert_eq!(fee(Call::SetWeights { netuid: 1, uids: vec![3], values: vec![1], version_key: 0 }), 0);
    Ok(())
}
