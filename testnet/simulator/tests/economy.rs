//! Keeps `examples/economy.rs` true. Its model runs beside a [`Sim`] on seeded networks. Both start alike and get the
//! same weights and trades, but the model is never corrected from the chain.

use example::{Network, Neurons, Pool, Subnet, TEMPO};
use ndarray::{Array1, Array2};
use std::{cell::RefCell, collections::BTreeMap, path::Path};
use taonet_chain::{
    AccountId, Call, Event,
    ledger::{issuance::issuance, stakes::hotkey_total},
    query::{self, payout::Payout},
    step::Payment,
};
use taonet_netsim::Random;
use taonet_simulator::harness::{
    AccountSpec, Builder, HarnessError, MinerSpec, NetworkSpec, Sim, SubnetSpec, ValidatorSpec,
};
use taonet_subnets::amount::{Alpha, Tao};

thread_local! {
    /// The lines that the example has printed.
    static PRINTED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Replaces the standard macro, so that the tests can read the example's output.
macro_rules! println {
    ($($words:tt)*) => {
        crate::PRINTED.with_borrow_mut(|lines| lines.push(std::fmt::format(format_args!($($words)*))))
    };
}

#[path = "../examples/economy.rs"]
pub mod example;

/// The largest relative error of an amount or a price. `docs/spec/evidence.md` states both tolerances.
const AMOUNT_TOLERANCE: f64 = 0.0001;

/// The largest absolute error of a share. The chain stores bonds in 16 bits, which makes dividends less exact.
const SHARE_TOLERANCE: f64 = 0.001;

const EPOCHS: u64 = 50;

/// The issuance at which a token halves for the first time.
const FIRST_HALVING: u64 = 10_500_000;

/// The validators of every subnet.
const VALIDATORS: [&str; 4] = ["v0", "v1", "v2", "v3"];

/// A kind of network. The seed decides the rest: pools, stakes, miners, weights and trades.
#[derive(Clone, Copy)]
struct Case {
    seed: u64,
    subnets: u64,
    /// The range of the starting prices, in hundredths of a TAO.
    prices: (u64, u64),
    /// The largest stake of a validator on root, in TAO.
    root_stake: u64,
    /// Whether the first subnet is about to halve its alpha. Its price is 0.25.
    has_old_subnet: bool,
}

#[test]
fn the_model_follows_a_chain_on_which_root_earns() -> Result<(), HarnessError> {
    let case = Case { seed: 1, subnets: 4, prices: (20, 90), root_stake: 200_000, has_old_subnet: false };
    let both = compare(case)?;

    assert!(both.model.subnets.iter().all(|subnet| subnet.last_epoch.baskets.sum() > 0.0));
    Ok(())
}

#[test]
fn the_model_follows_a_chain_whose_prices_are_too_low_for_root() -> Result<(), HarnessError> {
    let case = Case { seed: 2, subnets: 3, prices: (3, 12), root_stake: 20_000, has_old_subnet: false };
    let both = compare(case)?;

    assert!(both.model.subnets.iter().all(|subnet| subnet.last_epoch.baskets.sum() == 0.0));
    Ok(())
}

#[test]
fn the_model_follows_a_chain_with_a_price_above_one_and_a_halving_of_alpha() -> Result<(), HarnessError> {
    let case = Case { seed: 3, subnets: 2, prices: (110, 150), root_stake: 50_000, has_old_subnet: true };
    let both = compare(case)?;

    let old = both.sim.pool("s0")?.info;
    assert!(old.alpha.saturating_add(old.alpha_out) > Alpha::whole(FIRST_HALVING));
    assert!(both.sim.pool("s1")?.price > 1.0);
    Ok(())
}

#[test]
fn the_story_fits_a_terminal_and_has_the_figures_of_lesson_1() {
    example::main();
    let story = PRINTED.take().join("\n");
    assert!(story.lines().all(|line| line.chars().count() <= 80), "{story}");

    let lesson = include_str!("../../../docs/book/lesson-epoch.md");
    let shared = [
        ("incentive  good 0.8000  pal 0.2000", "incentive  [ 0.8000,  0.2000]"),
        ("dividends  ann 0.4583  ben 0.5000  eve 0.0417", "dividends  [ 0.4583,  0.5000,  0.0417]"),
        ("8.20 α", "α earned   [32.8000,  8.2000]"),
    ];
    for (in_lesson, in_story) in shared {
        assert!(lesson.contains(in_lesson), "the lesson lacks `{in_lesson}`");
        assert!(story.contains(in_story), "the story lacks `{in_story}`:\n{story}");
    }
}

#[test]
fn the_files_that_the_example_names_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let lines = include_str!("../examples/economy.rs").lines();
    let quoted = lines.flat_map(|line| line.split('`').skip(1).step_by(2));
    let paths = Vec::from_iter(quoted.filter(|text| text.contains('/')));

    assert!(paths.len() >= 10, "found only {paths:?}");
    for path in paths {
        assert!(root.join(path).exists(), "the example names {path}, which does not exist");
    }
}

#[test]
fn the_manual_states_the_tolerances() {
    let page = include_str!("../../../docs/spec/evidence.md");

    assert!(page.contains(&format!("| {} % of the value |", AMOUNT_TOLERANCE * 100.0)));
    assert!(page.contains(&format!("| {} percentage points |", SHARE_TOLERANCE * 100.0)));
}

/// Runs the model and the chain side by side, and fails if they differ by more than the tolerances.
fn compare(case: Case) -> Result<SideBySide, HarnessError> {
    let mut both = SideBySide::new(case)?;
    let mut largest_shift: f64 = 0.0;

    for epoch in 1..=EPOCHS {
        // The first epoch has no weights, and so no consensus.
        if epoch > 1 {
            both.change_weights()?;
            both.trade()?;
        }

        let payouts = both.run_until(epoch * TEMPO);
        both.compare_epoch(&payouts)?;

        // The model pays baskets at once, whereas the chain takes a block for each validator.
        both.run_until(epoch * TEMPO + TEMPO / 2);
        both.compare_amounts()?;
        largest_shift = largest_shift.max(both.shift_by_gate());
    }

    both.errors.assert_small();
    assert_eq!(issuance(both.sim.state()).block_emission, Tao::new(500_000_000), "TAO has not halved");
    assert!(largest_shift > 0.03, "the gate has shifted only {largest_shift} of the TAO");
    Ok(both)
}

/// The model and the chain, at the same block.
struct SideBySide {
    model: Network,
    sim: Sim,
    random: Random,
    first_issuance: f64,
    errors: Errors,
}

impl SideBySide {
    fn new(case: Case) -> Result<SideBySide, HarnessError> {
        let mut random = Random::new(case.seed);
        let mut spec = describe(case, &mut random)?;

        // The trader holds so much that TAO halves during the run. The odd half TAO keeps rounding from deciding the
        // block of the halving.
        let others = issuance(Builder::from(spec.clone()).build()?.state()).total;
        let start = Tao::new(Tao::whole(FIRST_HALVING - random.between(200, 700)).units() + 500_000_000);
        let balance = start.saturating_sub(others);
        spec.accounts.push(AccountSpec { balance, ..AccountSpec::new("trader", 0) });

        let first_issuance = whole(start.units());
        let model = model_of(&spec, first_issuance);
        let sim = Builder::from(spec).build()?;
        Ok(SideBySide { model, sim, random, first_issuance, errors: Errors::default() })
    }

    /// Makes blocks up to `height`, and returns what the last one has paid.
    fn run_until(&mut self, height: u64) -> BTreeMap<u16, Payout> {
        while self.model.block < height {
            self.model.run_block();
        }
        self.sim.run_blocks(height - self.sim.height() - 1);
        self.sim.run_block_with_payouts()
    }

    /// Most validators choose new weights at random, so they disagree and are often clipped.
    fn change_weights(&mut self) -> Result<(), HarnessError> {
        for (netuid, subnet) in (1..).zip(&mut self.model.subnets) {
            for (validator, mut row) in VALIDATORS.into_iter().zip(subnet.neurons.weights.rows_mut()) {
                if self.random.chance(30) {
                    continue;
                }

                // The chain scales a row until its largest weight is 65,535. This one needs no scaling.
                let mut values = Vec::from_iter(row.iter().map(|_| self.random.below(6) as u16 * 10_000));
                values[self.random.below(row.len() as u64) as usize] = u16::MAX;

                let weights = Array1::from_iter(values.iter().copied().map(f64::from));
                row.assign(&(&weights / weights.sum()));

                let uids = Vec::from_iter((VALIDATORS.len() as u16..).take(values.len()));
                self.sim.send(validator, Call::SetWeights { netuid, uids, values, version_key: 0 })?;
            }
        }
        Ok(())
    }

    /// In the next block, the trader sells its stake with a random validator, or buys some if it has none.
    fn trade(&mut self) -> Result<(), HarnessError> {
        let index = self.random.below(self.model.subnets.len() as u64) as usize;
        let validator = self.random.below(VALIDATORS.len() as u64) as usize;
        let netuid = index as u16 + 1;
        let hotkey = self.hotkey(VALIDATORS[validator])?;
        let held = self.sim.stake("trader", &format!("s{index}"), VALIDATORS[validator])?;

        // A block's transactions come after its emission.
        self.model.run_block();
        let Subnet { pool, neurons, .. } = &mut self.model.subnets[index];

        // A sale can leave a few base units, which are too little to sell.
        let (call, expected) = if held < Alpha::whole(1) {
            let amount = Tao::whole(self.random.between(20, 300));
            let alpha = pool.buy(whole(amount.units()));
            neurons.stake[validator] += alpha;
            (Call::AddStake { hotkey, netuid, amount }, alpha)
        } else {
            let alpha = whole(held.units());
            neurons.stake[validator] -= alpha;
            (Call::RemoveStake { hotkey, netuid, amount: held }, pool.sell(alpha))
        };

        let done = self.sim.submit("trader", call)?;
        let proceeds = done.events.iter().find_map(|event| match event {
            Event::StakeAdded { alpha_out, .. } => Some(alpha_out.units()),
            Event::StakeRemoved { tao_out, .. } => Some(tao_out.units()),
            _ => None,
        });
        self.errors.amount("a trade's proceeds", expected, whole(proceeds.expect("a trade has an event")));
        Ok(())
    }

    /// Compares the shares of the epoch in the last block, and its payments as shares of a tempo's alpha.
    fn compare_epoch(&mut self, payouts: &BTreeMap<u16, Payout>) -> Result<(), HarnessError> {
        for (index, subnet) in self.model.subnets.iter().enumerate() {
            let epoch = &subnet.last_epoch;
            let payout = &payouts[&(index as u16 + 1)];
            let metagraph = self.sim.metagraph(&format!("s{index}"))?;
            let (validators, miners) = metagraph.neurons.split_at(VALIDATORS.len());

            let mut payments = Vec::new();
            for (i, miner) in miners.iter().enumerate() {
                self.errors.share("incentive", epoch.incentive[i], miner.incentive);
                payments.push((miner, epoch.miners[i], vec![Payment::Incentive]));
            }
            for (i, validator) in validators.iter().enumerate() {
                self.errors.share("dividends", epoch.dividends[i], validator.dividends);
                payments.push((validator, epoch.takes[i], vec![Payment::Take, Payment::RootTake]));
                payments.push((validator, epoch.stakers[i], vec![Payment::Stakers]));
                payments.push((validator, epoch.baskets[i], vec![Payment::RootStakers]));
            }

            for (neuron, expected, kinds) in payments {
                let paid = whole(payout.sum(neuron.info.hotkey, |payment| kinds.contains(&payment)));
                self.errors.share("a payment", expected / TEMPO as f64, paid / TEMPO as f64);
            }
        }
        Ok(())
    }

    fn compare_amounts(&mut self) -> Result<(), HarnessError> {
        // Millions of TAO would hide any error, so only the growth of the issuance is compared.
        let issued = whole(issuance(self.sim.state()).total.units()) - self.first_issuance;
        self.errors.amount("new TAO", self.model.issuance - self.first_issuance, issued);

        let owner = self.hotkey("owner")?;
        for (index, subnet) in self.model.subnets.iter().enumerate() {
            let name = format!("s{index}");
            let pool = self.sim.pool(&name)?;
            let alpha_issued = pool.alpha + whole(pool.info.alpha_out.units());
            self.errors.amount("price", subnet.pool.price(), pool.price);
            self.errors.amount("TAO reserve", subnet.pool.tao, pool.tao);
            self.errors.amount("alpha reserve", subnet.pool.alpha, pool.alpha);
            self.errors.amount("alpha issuance", subnet.issuance(), alpha_issued);

            let owner_stake = hotkey_total(self.sim.state(), index as u16 + 1, &owner);
            self.errors.amount("the owner's stake", subnet.neurons.owner_stake, whole(owner_stake.units()));

            let stakes = subnet.neurons.stake.iter().chain(&subnet.neurons.miner_stake);
            for (&stake, neuron) in stakes.zip(self.sim.metagraph(&name)?.iter()) {
                self.errors.amount("a neuron's stake", stake, whole(neuron.info.alpha_stake.units()));
            }
        }
        Ok(())
    }

    /// The most by which a subnet's share of the chain's last block exceeds its share of the moving prices.
    fn shift_by_gate(&self) -> f64 {
        let mut subnets = query::subnets(self.sim.state());
        subnets.retain(|subnet| subnet.emits);

        let prices = Array1::from_iter(subnets.iter().map(|subnet| whole(subnet.pool.moving_price.rao)));
        let blocks = subnets.iter().map(|subnet| &subnet.last_block);
        let tao = Array1::from_iter(blocks.map(|block| whole(block.tao_in.units() + block.bought.units())));

        let shifts = &tao / tao.sum() - &prices / prices.sum();
        shifts.iter().copied().fold(0.0, f64::max)
    }

    fn hotkey(&self, name: &str) -> Result<AccountId, HarnessError> {
        self.sim.account(&format!("{name}.hot"))
    }
}

/// A random network with the demo's parameters. Its neurons do nothing on their own.
fn describe(case: Case, random: &mut Random) -> Result<NetworkSpec, HarnessError> {
    let mut builder = Sim::builder()
        .param("tao_weight", "18%")
        .param("subnet_moving_alpha", 0.1)
        .param("max_epochs_per_block", case.subnets);

    for index in 0..case.subnets {
        // The model has no permits. With no more permits than validators, the miners' stake does not vote.
        let mut subnet = SubnetSpec::named(format!("s{index}"))
            .tempo(TEMPO as u16)
            .param("ema_price_halving", 0)
            .param("max_allowed_validators", VALIDATORS.len());

        for name in VALIDATORS {
            let mut validator = ValidatorSpec::new(name, random.between(1_000, 6_000));
            // Stake on root counts on every subnet, so only the first one lists it. One validator has none.
            if index == 0 && name != "v0" {
                validator.root = Tao::whole(random.between(case.root_stake / 2, case.root_stake));
            }
            subnet = subnet.validator(ValidatorSpec { command: Some(String::new()), ..validator });
        }
        for miner in 0..random.between(3, 6) {
            let miner = MinerSpec::new(format!("m{index}-{miner}"), "");
            subnet = subnet.miner(MinerSpec { command: Some(String::new()), ..miner });
        }

        subnet = if index == 0 && case.has_old_subnet {
            let staked: u64 = subnet.validators.iter().map(|validator| validator.stake.units()).sum();
            let alpha = FIRST_HALVING - 500 - staked / Alpha::whole(1).units();
            subnet.pool(alpha / 4, alpha)
        } else {
            let tao = random.between(3_000, 6_000);
            let price = random.between(case.prices.0, case.prices.1);
            subnet.pool(tao, tao * 100 / price)
        };
        builder = builder.subnet(subnet);
    }
    builder.setup()
}

/// The model of a network, from its description alone.
fn model_of(spec: &NetworkSpec, issuance: f64) -> Network {
    let on_root = spec.subnets[0].validators.iter().map(|validator| whole(validator.root.units()));
    let root_stake = Array1::from_iter(on_root);

    let mut subnets = Vec::new();
    for subnet in &spec.subnets {
        let (tao, alpha) = subnet.reserves();
        let pool = Pool { tao: whole(tao.units()), alpha: whole(alpha.units()) };
        let stakes = subnet.validators.iter().map(|validator| whole(validator.stake.units()));
        let weights = Array2::zeros((subnet.validators.len(), subnet.miners.len()));
        subnets.push(Subnet::new(pool, Neurons::new(stakes.collect(), root_stake.clone(), weights)));
    }
    Network { issuance, root_stake: root_stake.sum(), subnets, ..Network::default() }
}

fn whole(units: u64) -> f64 {
    units as f64 / 1e9
}

/// The largest error of each quantity so far, as a multiple of its tolerance.
#[derive(Default)]
struct Errors(BTreeMap<&'static str, f64>);

impl Errors {
    fn amount(&mut self, name: &'static str, model: f64, chain: f64) {
        // A miner's stake can be 0.
        self.note(name, (model - chain).abs() / chain.max(1e-9) / AMOUNT_TOLERANCE);
    }

    fn share(&mut self, name: &'static str, model: f64, chain: f64) {
        self.note(name, (model - chain).abs() / SHARE_TOLERANCE);
    }

    fn note(&mut self, name: &'static str, error: f64) {
        assert!(error.is_finite(), "the model has no number for {name}");
        let largest = self.0.entry(name).or_default();
        *largest = largest.max(error);
    }

    /// With `--nocapture`, this also shows how much room the tolerances leave.
    fn assert_small(&self) {
        eprintln!("the largest errors, as multiples of their tolerance: {:#.3?}", self.0);
        assert!(self.0.values().all(|error| *error <= 1.0), "the example no longer follows the chain");
    }
}
