//! Bittensor's economy in one file: who earns what, and why.
//!
//! ```sh
//! cargo run --example economy
//! ```
//!
//! Every block creates TAO (τ), which flows into the pools of the subnets. Every subnet also creates its own token,
//! alpha (α), and pays it to its miners, its validators and its owner. They sell it to the pool for that TAO.
//!
//! Parts 1 to 3 have the rules, in the order of the lessons in `docs/book`. Part 4 joins them into a block, and part 5
//! tells a story with them.
//!
//! The constants are the demo's, so you can predict its next epoch. These commands stop one block before an epoch, when
//! the weights are final, and print the inputs for the subnet `text`:
//!
//! ```sh
//! taonet up -d --preset demo --blocks manual
//! taonet dev warp --epochs 1 --with-neurons
//! taonet dev mine 19 --with-neurons
//! taonet explain emission          # the shares of all subnets, the gate's bar, and the split of the new alpha
//! taonet subnets show -u text
//! taonet weights show -u text
//! taonet subnets metagraph -u 0    # the stake on root
//! taonet explain epoch --json      # each bond is now 0.9 × `bond_before` + 0.1 × `bond_target`
//! ```
//!
//! To check your prediction, run `taonet dev mine 1` and `taonet explain epoch`. A trade also waits for a block, so
//! send it with `--no-wait`. `taonet down` removes the network.
//!
//! The real chain counts in integers, and has more rules. This model leaves out accounts and transaction fees,
//! registration, permits and inactive validators, commit-reveal, child keys, locks, claims on root, the exponents of a
//! pool's formula, and owners who mine or change the split. It also runs all epochs in the same block, whereas the
//! chain runs at most two. `testnet/simulator/tests/economy.rs` checks that it still follows the chain closely.
//!
//! Mainnet switches on three more rules, which the demo and this model lack. A subnet's share of the new TAO is lower
//! if its pool is shallow, or if the TAO in its pool is new. And every pool pays a tax, whose TAO is burned.

use ndarray::{Array, Array1, Array2, ArrayView1, Axis, Dimension, array};

// ---------------------------------------------------------------------------------------------------------------------
// 1. An epoch
//
// The chain never sees a miner's work. It sees only the validators' opinions of it, and pays by those.
// The real rules are in `subnets/src/yuma/oracle.rs` and `chain/src/step/payout.rs`.
// ---------------------------------------------------------------------------------------------------------------------

/// A TAO that is staked on root votes like this much alpha.
const TAO_WEIGHT: f64 = 0.18;

/// The share of the stake that must support a weight.
const KAPPA: f64 = 0.5;

/// In each epoch, a bond closes this part of its gap to the clipped weight.
const BOND_RATE: f64 = 0.1;

/// The part of its dividends that a validator keeps as a commission.
const TAKE: f64 = 0.18;

/// The participants of a subnet. A matrix has a row for each validator, and a column for each miner.
#[derive(Default)]
pub struct Neurons {
    /// The alpha that is staked with each validator.
    pub stake: Array1<f64>,
    /// The TAO that is staked with each validator on root. It counts on every subnet, and has no price risk.
    pub root_stake: Array1<f64>,
    /// How each validator would divide the miners' rewards. A row adds up to 1, or is all 0 until it is set.
    pub weights: Array2<f64>,
    /// A moving average of the clipped weights. Bonds are like shares in a miner.
    pub bonds: Array2<f64>,
    /// The alpha that each miner has earned.
    pub miner_stake: Array1<f64>,
    /// The alpha that the subnet's owner has earned.
    pub owner_stake: f64,
}

/// The new alpha that waits for the next epoch, by who will get it.
#[derive(Default)]
struct Pending {
    owner: f64,
    miners: f64,
    validators: f64,
    root: f64,
}

/// What an epoch has decided and paid.
#[derive(Default)]
pub struct Epoch {
    /// Each miner's share of the miners' emissions.
    pub incentive: Array1<f64>,
    /// Each validator's share of the validators' emissions.
    pub dividends: Array1<f64>,
    /// The alpha that each miner got.
    pub miners: Array1<f64>,
    /// The alpha that each validator kept as its take.
    pub takes: Array1<f64>,
    /// The alpha that went to each validator's stakers on the subnet.
    pub stakers: Array1<f64>,
    /// The alpha that went to each validator's *basket*, from which its stakers on root can claim.
    pub baskets: Array1<f64>,
}

impl Neurons {
    /// Neurons that have earned nothing yet.
    pub fn new(stake: Array1<f64>, root_stake: Array1<f64>, weights: Array2<f64>) -> Neurons {
        let bonds = Array2::zeros(weights.dim());
        let miner_stake = Array1::zeros(weights.ncols());
        Neurons { stake, root_stake, weights, bonds, miner_stake, owner_stake: 0.0 }
    }

    /// Yuma consensus decides everybody's share, and then the pending alpha is paid out.
    fn run_epoch(&mut self, mut pending: Pending) -> Epoch {
        // A validator's vote counts in proportion to its stake.
        let stake_weight = &self.stake + TAO_WEIGHT * &self.root_stake;
        let votes = normalize(stake_weight);

        // No validator can give a miner more than most of the stake does. So a minority cannot pay its friends.
        let mut clipped = self.weights.clone();
        for mut weights_for_miner in clipped.columns_mut() {
            let consensus = median(weights_for_miner.view(), &votes);
            weights_for_miner.mapv_inplace(|weight| weight.min(consensus));
        }

        // Only now does the chain take an average, by stake.
        let incentive = normalize(votes.dot(&clipped));

        // Clipped weight earns no bonds, so it pays to agree. And bonds grow slowly, so it pays to recognize a good
        // miner before the others do.
        self.bonds = (1.0 - BOND_RATE) * &self.bonds + BOND_RATE * &clipped;

        // Each validator's share of all bonds to each miner.
        let bond_shares = normalize(self.bonds.clone());

        // The more bonds a validator has to successful miners, the higher the rate at which its stake earns.
        let mut rates = bond_shares.dot(&incentive);
        let dividends = normalize(&votes * &rates);

        // If the validators agree on no miner, they get the miners' alpha too, and all stake earns alike.
        if incentive.sum() == 0.0 {
            pending.validators += pending.miners;
            rates.fill(1.0);
        }

        // Stake on the subnet and stake on root are each paid from their own part of the emission.
        let for_alpha = pending.validators * normalize(&self.stake * &rates);
        let for_root = pending.root * normalize(&self.root_stake * &rates);

        let miners = pending.miners * &incentive;
        let takes = TAKE * (&for_alpha + &for_root);
        let stakers = (1.0 - TAKE) * for_alpha;
        let baskets = (1.0 - TAKE) * for_root;

        // Every reward arrives as stake. So all that a validator earns, even its basket, votes in the next epoch.
        self.owner_stake += pending.owner;
        self.miner_stake += &miners;
        self.stake += &(&takes + &stakers + &baskets);

        Epoch { incentive, dividends, miners, takes, stakers, baskets }
    }
}

/// The *consensus* on one miner: the highest weight that has at least `KAPPA` of the votes behind it.
fn median(weights: ArrayView1<f64>, votes: &Array1<f64>) -> f64 {
    let mut highest_first = Vec::from_iter(0..weights.len());
    highest_first.sort_by(|&a, &b| weights[b].total_cmp(&weights[a]));

    let mut support = 0.0;
    for validator in highest_first {
        support += votes[validator];
        if support >= KAPPA {
            return weights[validator];
        }
    }
    0.0
}

/// Scales a vector, or each column of a matrix, so that it adds up to 1. Zeros stay zeros.
fn normalize<D: Dimension>(mut values: Array<f64, D>) -> Array<f64, D> {
    for mut column in values.lanes_mut(Axis(0)) {
        let sum = column.sum();
        if sum > 0.0 {
            column /= sum;
        }
    }
    values
}

// ---------------------------------------------------------------------------------------------------------------------
// 2. One TAO through a pool
//
// The pool decides what alpha is worth. Its price in turn decides how much of the new TAO the subnet gets.
// The real rules are in `subnets/src/pool.rs`, `subnets/src/pool/swap.rs` and `subnets/src/emission/gate.rs`.
// ---------------------------------------------------------------------------------------------------------------------

/// The part of a trade that goes to the node that produced the block.
const FEE: f64 = 0.0005;

/// A subnet's market. Staking buys alpha here, and unstaking sells it.
#[derive(Default)]
pub struct Pool {
    /// The reserve of TAO.
    pub tao: f64,
    /// The reserve of alpha.
    pub alpha: f64,
}

impl Pool {
    /// What one alpha costs in TAO.
    pub fn price(&self) -> f64 {
        self.tao / self.alpha
    }

    /// Buys alpha with `tao`, and returns the alpha.
    pub fn buy(&mut self, tao: f64) -> f64 {
        swap(tao * (1.0 - FEE), &mut self.tao, &mut self.alpha)
    }

    /// Sells `alpha`, and returns the TAO.
    pub fn sell(&mut self, alpha: f64) -> f64 {
        swap(alpha, &mut self.alpha, &mut self.tao) * (1.0 - FEE)
    }
}

/// Puts `amount` into one reserve, and takes so much out of the other that their product stays the same. So each
/// further token costs more than the last, and nobody can empty a pool.
fn swap(amount: f64, reserve_in: &mut f64, reserve_out: &mut f64) -> f64 {
    let paid_out = *reserve_out * amount / (*reserve_in + amount);

    *reserve_in += amount;
    *reserve_out -= paid_out;
    paid_out
}

/// The *emission gate* shifts TAO from small subnets to large ones, so that idle subnets get next to nothing.
/// A share at the `bar` keeps half of itself, one at twice the bar 8/9, and one at half the bar 1/9.
fn gate(share: f64, bar: f64) -> f64 {
    share / (1.0 + (bar / share).powi(3))
}

// ---------------------------------------------------------------------------------------------------------------------
// 3. Supply and halving
//
// TAO and each subnet's alpha follow the same schedule, each by its own issuance.
// The real rule is in `subnets/src/halving.rs`.
// ---------------------------------------------------------------------------------------------------------------------

/// No token's issuance ever exceeds this.
const MAX_SUPPLY: f64 = 21_000_000.0;

/// How much of a token a block creates: 1 at first, and half as much whenever half of the remainder has been issued.
fn emission(issuance: f64) -> f64 {
    let remainder = MAX_SUPPLY - issuance;
    let halvings = (MAX_SUPPLY / remainder).log2().floor();
    0.5_f64.powf(halvings)
}

// ---------------------------------------------------------------------------------------------------------------------
// 4. A block
//
// A block creates TAO, divides it among the subnets, and runs the epochs that are due.
// The real rules are in `chain/src/step.rs`, `chain/src/step/coinbase.rs` and `subnets/src/emission.rs`.
// ---------------------------------------------------------------------------------------------------------------------

/// The number of blocks between two epochs. Mainnet has 360.
pub const TEMPO: u64 = 20;

/// The owner's part of a subnet's new alpha. Miners get half of the rest, and validators and root the other half.
const OWNER_CUT: f64 = 0.18;

/// In each block, a moving price closes this part of its gap to the price. Mainnet has 0.0003, so that nobody can buy
/// a large share of the emissions for a few blocks and then sell.
const MOVING_RATE: f64 = 0.1;

/// The number of blocks for which the gate keeps its bar.
const BAR_INTERVAL: u64 = 360;

/// A pool, and the neurons who earn its alpha.
#[derive(Default)]
pub struct Subnet {
    /// Its market.
    pub pool: Pool,
    /// Its participants.
    pub neurons: Neurons,
    /// The results of its last epoch.
    pub last_epoch: Epoch,
    /// An average of the pool's recent prices. It decides the subnet's share of the new TAO.
    moving_price: f64,
    /// The alpha that the chain has bought, and keeps.
    bought_by_chain: f64,
    /// The alpha for its next epoch.
    pending: Pending,
}

impl Subnet {
    /// A subnet before its first block.
    pub fn new(pool: Pool, neurons: Neurons) -> Subnet {
        Subnet { moving_price: pool.price(), pool, neurons, ..Subnet::default() }
    }

    /// All of its alpha, wherever it is.
    pub fn issuance(&self) -> f64 {
        let staked = self.neurons.stake.sum() + self.neurons.miner_stake.sum() + self.neurons.owner_stake;
        let pending = self.pending.owner + self.pending.miners + self.pending.validators + self.pending.root;
        self.pool.alpha + self.bought_by_chain + staked + pending
    }

    /// Takes the subnet's part of a block's TAO, and creates the block's alpha.
    fn emit(&mut self, tao: f64, all_root_stake: f64, root_earns: bool) {
        let alpha = emission(self.issuance());

        // Root matters most to a young subnet. Its proportion falls as the subnet issues more alpha.
        let root_weight = TAO_WEIGHT * all_root_stake;
        let root_proportion = root_weight / (root_weight + self.issuance());

        // *Injection* pairs the TAO with extra alpha, which deepens the pool at the same price. The extra alpha is
        // limited, because a cheap subnet would otherwise inflate its token.
        let price = self.pool.price();
        let injected = f64::min(tao / price, root_proportion * alpha);
        self.pool.alpha += injected;
        self.pool.tao += injected * price;

        // With the TAO that is left, the chain buys alpha and keeps it. That raises the price.
        let excess = tao - injected * price;
        self.bought_by_chain += swap(excess, &mut self.pool.tao, &mut self.pool.alpha);

        // The participants' alpha waits for the epoch. While root does not earn, its part is not issued at all.
        let half = alpha * (1.0 - OWNER_CUT) / 2.0;
        self.pending.owner += alpha * OWNER_CUT;
        self.pending.miners += half;
        self.pending.validators += half * (1.0 - root_proportion);
        if root_earns {
            self.pending.root += half * root_proportion;
        }
    }
}

/// The whole economy.
#[derive(Default)]
pub struct Network {
    /// All TAO that has been issued. Burning does not lower it.
    pub issuance: f64,
    /// All TAO that is staked on root, with the validators of any subnet.
    pub root_stake: f64,
    /// The subnets, which compete for the new TAO.
    pub subnets: Vec<Subnet>,
    /// The TAO that each subnet got in the last block.
    pub last_emission: Array1<f64>,
    /// The emission gate's bar.
    pub bar: f64,
    /// The number of the last block.
    pub block: u64,
}

impl Network {
    /// Runs everything that a block does before its transactions.
    pub fn run_block(&mut self) {
        self.block += 1;
        let new_tao = emission(self.issuance);
        self.issuance += new_tao;

        // No committee ranks the subnets. Stakers do, by the prices that they pay.
        let prices = Array1::from_iter(self.subnets.iter().map(|subnet| subnet.moving_price));
        let shares = normalize(prices.clone());

        // The bar is the 32nd largest share. With as few subnets as here, it is the smallest.
        if self.block == 1 || self.block.is_multiple_of(BAR_INTERVAL) {
            self.bar = shares.iter().copied().fold(1.0, f64::min);
        }
        self.last_emission = new_tao * normalize(shares.mapv(|share| gate(share, self.bar)));

        // Root's stakers sell the alpha that they earn, which lowers prices. So they earn none while prices are low.
        let root_earns = prices.sum() > 1.0;

        for (subnet, &tao) in self.subnets.iter_mut().zip(&self.last_emission) {
            subnet.emit(tao, self.root_stake, root_earns);

            if self.block.is_multiple_of(TEMPO) {
                let pending = std::mem::take(&mut subnet.pending);
                subnet.last_epoch = subnet.neurons.run_epoch(pending);
            }

            // A price above 1 τ counts as 1 τ.
            let price = subnet.pool.price().min(1.0);
            subnet.moving_price += MOVING_RATE * (price - subnet.moving_price);
        }
    }
}

// ---------------------------------------------------------------------------------------------------------------------
// 5. A story
//
// Change a number, guess what will happen, and run it again.
// ---------------------------------------------------------------------------------------------------------------------

/// Tells the story.
pub fn main() {
    // Who earns, and why? This is the epoch of lesson 1.
    println!("Ann, Ben and Eve hold 40, 40 and 20 % of the stake, and rate the miners Good");
    println!("and Pal. Their weights for Pal are 0.1, 0.2 and 1. An epoch pays 100 α:");
    let weights = array![[0.9, 0.1], [0.8, 0.2], [0.0, 1.0]];
    let mut neurons = Neurons::new(array![4_000.0, 4_000.0, 2_000.0], Array1::zeros(3), weights);
    let epoch = neurons.run_epoch(Pending { owner: 18.0, miners: 41.0, validators: 41.0, root: 0.0 });
    print_epoch(&epoch);
    println!("Eve's weight is clipped to 0.2, so Pal gains little and Eve loses much.");

    // The same rules, with root and with pools.
    println!("\nThe demo has three subnets: text, hear and see. Most of its stake is on root.");
    println!("An epoch of text pays 20 α to three miners, two validators and the owner:");
    let mut network = demo();
    run_epochs(&mut network, 1);
    print_epoch(&network.subnets[0].last_epoch);

    let text = &mut network.subnets[0];
    let reward = std::mem::take(&mut text.neurons.miner_stake[2]);
    let tao = text.pool.sell(reward);
    println!("The best miner sells its {reward:.4} α to the pool, and gets {tao:.4} τ.");

    // What does a purchase do to the emissions?
    println!("\nThe higher a subnet's price, the more new TAO it gets. For text, hear and see:");
    print_subnets(&network);

    let text = &mut network.subnets[0];
    let alpha = text.pool.buy(500.0);
    text.neurons.stake[0] += alpha;
    println!("\nDave stakes 500 τ on text, and gets {alpha:.0} α. Five epochs later:");
    run_epochs(&mut network, 5);
    print_subnets(&network);

    // Only the issuance decides a halving, so we need not run millions of blocks.
    println!("\nAt the halving, pools get half as much TAO, and miners as much alpha as before:");
    network.issuance = MAX_SUPPLY / 2.0;
    run_epochs(&mut network, 1);
    print_subnets(&network);
}

/// The demo in block 0, where each subnet has its own two validators. They measure the miners, so their real weights
/// differ from these.
fn demo() -> Network {
    let subnet = |price: f64| {
        let weights = array![[0.0, 0.2, 0.8], [0.0, 0.5, 0.5]];
        let neurons = Neurons::new(array![6_000.0, 5_000.0], array![600_000.0, 450_000.0], weights);
        Subnet::new(Pool { tao: 1_000.0, alpha: 1_000.0 / price }, neurons)
    };

    let subnets = vec![subnet(0.3), subnet(0.4), subnet(0.5)];
    Network { issuance: 6_988_000.0, root_stake: 3_150_000.0, subnets, ..Network::default() }
}

fn run_epochs(network: &mut Network, epochs: u64) {
    for _ in 0..epochs * TEMPO {
        network.run_block();
    }
}

fn print_epoch(epoch: &Epoch) {
    println!("  miners      incentive  {:7.4}", epoch.incentive);
    println!("              α earned   {:7.4}", epoch.miners);
    println!("  validators  dividends  {:7.4}", epoch.dividends);
    println!("              α take     {:7.4}", epoch.takes);
    println!("              α stakers  {:7.4}", epoch.stakers);
    println!("              α for root {:7.4}", epoch.baskets);
}

fn print_subnets(network: &Network) {
    let prices = Array1::from_iter(network.subnets.iter().map(|subnet| subnet.pool.price()));
    let mined = Array1::from_iter(network.subnets.iter().map(|subnet| subnet.last_epoch.miners.sum()));

    println!("  price in τ             {prices:7.4}");
    println!("  new τ per block        {:7.4}", network.last_emission);
    println!("  α mined per epoch      {mined:7.4}");
}
