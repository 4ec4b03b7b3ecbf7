//! The key `market` of a subnet, which gives it the competition that it would have on mainnet.
//!
//! Rules:
//! 1. Two *placeholder* subnets without neurons or epochs stand for all others. Their moving prices are chosen so that
//!    the subnet gets its share of the TAO, and never change. The smaller one is the bar of the emission gate.
//! 2. Their owner has so much TAO that the issuance, and so the TAO of a block, is that of mainnet.
//! 3. The network gets mainnet's settings for the depth, the maturity and the tax of pools, if its runtime has them and
//!    the description sets no others.
//! 4. From there on only the chain's rules apply: a falling price lowers the share, for example.
//!
//! The default subnet has the medians of the 75 subnets that got TAO at mainnet's block 8,791,253, on 7 August 2026,
//! from the file `registry/native/finney-subnets.json` of JSONbored/metagraphed.
//!
//! A market sets the default pool of its subnet. `mod.rs` derives the genesis with `check_market`, `enable_emission`
//! and `add_market`.
//! `sellers` describes the neurons' sales; `sellers.rs` defines its result. `WHOLE` is 100 % in billionths.
//!
//! The *emission gate* shifts TAO away from subnets with small shares. Its *bar* is the share of which exactly half
//! passes the gate. What passes is then scaled up so that the shares sum to 1 again. A *discounted price* is what
//! counts of a moving price for the share, which is less than all of it if the pool is shallow.

use super::{
    HarnessError, NetworkSpec, Preset, Refusal, SubnetSpec, optional_text,
    sellers::{Sellers, WHOLE},
};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::{collections::BTreeMap, fmt, ops::RangeInclusive, str::FromStr};
use taonet_chain::{
    AccountId, Genesis, Keypair,
    genesis::{CopiedEmission, GenesisAccount, GenesisSubnet, ParamText, ParamTexts, SubnetHistory},
    params::{Param, ParamId, changes::Change, names, revisions::Correction, runtimes::Runtime},
};
use taonet_subnets::{
    amount::{Alpha, MAX_SUPPLY, Tao},
    fixed::I96F32,
    values,
};

/// The median share of a block's TAO: 0.21 %.
const MEDIAN_SHARE: Share = Share(2_100_000);
const MEDIAN_PRICE: Tao = Tao::new(7_300_000);
const MEDIAN_POOL: Tao = Tao::whole(9_000);
/// The pool of a placeholder subnet at the price 1: half of the TAO in all real pools.
const OTHER_POOL: Tao = Tao::whole(1_017_000);
/// No public figure says how much of their rewards neurons sell.
const ASSUMED_SALES: Share = Share(WHOLE / 2);

/// The parameter that says which subnet, counted from the largest, is the bar of the emission gate.
const RANK: &str = "emission_bar_rank";

/// The shares that a subnet can ask for: 0.001 % to 50 %.
const SHARES: RangeInclusive<u64> = WHOLE / 100_000..=WHOLE / 2;

/// The parameters in which a market has mainnet's values under every preset.
const POOL_SETTINGS: [ParamId; 3] =
    [ParamId::flow_price_liquidity_k, ParamId::flow_price_maturity_lambda, ParamId::pool_liquidity_tax_bps];

/// The rest of mainnet, at the time of a runtime. These figures enter the genesis hash, so they never change.
#[derive(Clone, Copy)]
struct Surroundings {
    issuance: Tao,
    /// The bar of the emission gate, as a share of all discounted prices.
    bar: f64,
    /// The least TAO in the pool of a placeholder. A deep pool keeps its discount while the emission fills it.
    least_pool: Tao,
}

impl Surroundings {
    fn under(runtime: &Runtime) -> Surroundings {
        if runtime.has_change(Change::SharesByPool) {
            // Block 9,855,423, on 2 January 2027.
            Surroundings { issuance: Tao::whole(11_896_641), bar: 0.005, least_pool: Tao::whole(50_000) }
        } else {
            // Block 8,791,253.
            Surroundings { issuance: Tao::whole(11_207_000), bar: 0.0082, least_pool: Tao::ZERO }
        }
    }
}

/// A part of a whole, from 0 to 100 %. It is parsed from text such as `0.5` or `50%`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Share(u64);

impl Share {
    pub(crate) fn of_billionths(billionths: u64) -> Option<Share> {
        (billionths <= WHOLE).then_some(Share(billionths))
    }
}

impl fmt::Display for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&values::show_percent(self.0, WHOLE))
    }
}

impl FromStr for Share {
    type Err = taonet_subnets::Error;

    fn from_str(text: &str) -> Result<Share, Self::Err> {
        values::ratio(text, WHOLE).map(Share)
    }
}

/// The table `market` of a subnet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct MarketSpec {
    /// The subnet's share of a block's 0.5 TAO, from 0.001 % to 50 %; by default 0.21 %.
    #[serde(with = "optional_text")]
    pub share: Option<Share>,
    /// The alpha price in TAO, from 0.0001 to 1; by default 0.0073. The subnet's own `tao` and `alpha` work too.
    #[serde(with = "optional_text")]
    pub price: Option<Tao>,
    /// The TAO in the subnet's pool; by default 9,000.
    #[serde(with = "optional_text")]
    pub tao: Option<Tao>,
    /// The share of its rewards that a miner sells after each epoch, once the amount is worth 0.02 TAO. The default of
    /// 50 % is an assumption.
    #[serde(with = "optional_text")]
    pub miners_sell: Option<Share>,
    /// The same for validators.
    #[serde(with = "optional_text")]
    pub validators_sell: Option<Share>,
}

/// The key `market` of a subnet: a boolean or a table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Market {
    /// The preset decides.
    #[default]
    Unset,
    /// The subnet has no market.
    Off,
    /// The subnet has this market.
    On(MarketSpec),
}

impl Market {
    pub(crate) fn spec(&self) -> Option<&MarketSpec> {
        match self {
            Market::On(spec) => Some(spec),
            Market::Unset | Market::Off => None,
        }
    }
}

impl Serialize for Market {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Market::Unset => to.serialize_none(),
            Market::Off => to.serialize_bool(false),
            Market::On(spec) => spec.serialize(to),
        }
    }
}

impl<'de> Deserialize<'de> for Market {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Market, D::Error> {
        from.deserialize_any(Forms)
    }
}

struct Forms;

impl<'de> de::Visitor<'de> for Forms {
    type Value = Market;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("true, false, or a table such as { share = \"1%\", price = 0.01 }")
    }

    fn visit_bool<E>(self, is_on: bool) -> Result<Market, E> {
        Ok(if is_on { Market::On(MarketSpec::default()) } else { Market::Off })
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Market, E> {
        let is_on = values::boolean(text).map_err(|_| E::invalid_value(de::Unexpected::Str(text), &self));
        self.visit_bool(is_on?)
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<Market, E> {
        self.visit_str(&number.to_string())
    }

    fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Market, A::Error> {
        MarketSpec::deserialize(de::value::MapAccessDeserializer::new(map)).map(Market::On)
    }
}

impl MarketSpec {
    /// The share, in billionths.
    fn share(&self) -> u64 {
        self.share.unwrap_or(MEDIAN_SHARE).0
    }

    pub(crate) fn has_valid_share(&self) -> bool {
        SHARES.contains(&self.share())
    }

    /// The price, in RAO.
    fn price(&self) -> u64 {
        self.price.unwrap_or(MEDIAN_PRICE).units()
    }

    /// The pool of the subnet that has this market.
    pub(super) fn reserves(&self, subnet: &SubnetSpec) -> (Tao, Alpha) {
        let tao = self.tao.or(subnet.tao).unwrap_or(MEDIAN_POOL);
        let at_price = u128::from(tao.units()) * u128::from(WHOLE) / u128::from(self.price().max(1));
        (tao, subnet.alpha.unwrap_or(Alpha::new(at_price.try_into().unwrap_or(u64::MAX))))
    }
}

impl SubnetSpec {
    /// Checks the subnet's market, if it has one.
    pub(super) fn check_market(&self) -> Result<(), Refusal> {
        let Some(market) = self.market.spec() else { return Ok(()) };
        let wrong = |key: &str, sentence: &str| Err(self.refusal(key, sentence));
        if !market.has_valid_share() {
            return wrong("market.share", "market.share: expected 0.001% to 50%");
        }

        // The pool can be set by the market's keys or by the subnet's own, but not by both.
        let sets_tao_twice = market.tao.is_some() && self.tao.is_some();
        if sets_tao_twice || market.price.is_some() && self.alpha.is_some() {
            let sentence =
                "the market and the subnet both set the pool; remove the subnet's `tao` and `alpha`";
            return wrong(if sets_tao_twice { "tao" } else { "alpha" }, sentence);
        }
        if !(WHOLE / 10_000..=WHOLE).contains(&market.price()) {
            return wrong("market.price", "market.price: expected 0.0001 to 1 TAO per alpha");
        }

        let (tao, alpha) = self.reserves();
        if alpha.units() >= MAX_SUPPLY / 2 {
            // The error points to the first of these keys that is set.
            let sizes = [
                ("alpha", self.alpha.is_some()),
                ("market.tao", market.tao.is_some()),
                ("tao", self.tao.is_some()),
            ];
            let key = sizes.into_iter().find(|(_, is_set)| *is_set).map_or("market.price", |(key, _)| key);
            let sentence = "the market's pool would hold at least half of all alpha; raise its `price`, or \
                            lower its `tao`";
            return wrong(key, sentence);
        }
        if tao.is_zero() {
            let key = if self.tao.is_some() { "tao" } else { "market.tao" };
            return wrong(key, "an empty pool has no price; raise `tao`");
        }
        Ok(())
    }
}

impl NetworkSpec {
    /// The neurons that sell, if any do.
    pub fn sellers(&self) -> Option<Sellers> {
        self.with_added_market().own_sellers()
    }

    /// The neurons that sell on an existing chain. A fork or an old chain lacks the market that the preset would add.
    pub fn sellers_on(&self, genesis: &Genesis) -> Option<Sellers> {
        let is_placeholder = |subnet: &GenesisSubnet| placeholder_owner() == Ok(subnet.owner);
        let has_market = genesis.height == 0 && genesis.subnets.iter().any(is_placeholder);
        if has_market { self.sellers() } else { self.own_sellers() }
    }

    /// The sellers of the market that the description itself has.
    fn own_sellers(&self) -> Option<Sellers> {
        let (netuid, market) =
            self.numbered().find_map(|(netuid, subnet)| Some((netuid, subnet.market.spec()?)))?;
        let Share(of_miners) = market.miners_sell.unwrap_or(ASSUMED_SALES);
        let Share(of_validators) = market.validators_sell.unwrap_or(ASSUMED_SALES);
        (of_miners + of_validators > 0).then(|| Sellers {
            netuid,
            of_miners,
            of_validators,
            unsold: BTreeMap::new(),
        })
    }

    /// Takes the sellers out, for a caller that sends their sales itself.
    pub fn take_sellers(&mut self) -> Option<Sellers> {
        *self = self.with_added_market().into_owned();
        let sellers = self.own_sellers();
        for subnet in &mut self.subnets {
            if let Market::On(market) = &mut subnet.market {
                market.miners_sell = Some(Share(0));
                market.validators_sell = Some(Share(0));
            }
        }
        sellers
    }

    /// Gives TAO to the started subnets of a market and of the preset `mainnet`, unless the description says otherwise.
    pub(super) fn enable_emission(&self, genesis: &mut Genesis) -> Result<(), HarnessError> {
        let leaves_default =
            |params: &ParamTexts| params.keys().all(|name| names::own(name) != "emission_enabled");
        let by_preset =
            self.network.preset == Preset::Mainnet && self.revision()?.has(Correction::StartedSubnetsEmit);
        let has_market = self.subnets.iter().any(|subnet| subnet.market.spec().is_some());

        if (by_preset || has_market) && leaves_default(&self.network.new_subnet) {
            for subnet in &mut genesis.subnets {
                if subnet.started && leaves_default(&subnet.params) {
                    subnet.params.insert("emission_enabled".to_owned(), true.into());
                }
            }
        }
        Ok(())
    }

    /// Adds the settings of pools, the placeholder subnets and their owner to a genesis that has the described subnets
    /// and accounts. Does nothing if no subnet has a market.
    pub(super) fn add_market(&self, genesis: &mut Genesis) -> Result<(), Refusal> {
        let mut placed = self.subnets.iter().filter_map(|subnet| Some((subnet, subnet.market.spec()?)));
        let Some((subnet, market)) = placed.next() else { return Ok(()) };

        if let Some((second, _)) = placed.next() {
            let sentence =
                "only one subnet can have a `market`; keep one, and set `tao` and `alpha` on the others";
            return Err(second.refusal("market", sentence));
        }
        if !subnet.started || subnet.shares_per_unit.is_some() {
            let sentence = "`market` requires a started subnet whose price is not fixed; remove \
             `started` and `shares_per_unit`";
            return Err(subnet.refusal(if subnet.started { "shares_per_unit" } else { "started" }, sentence));
        }

        let runtime = self.runtime();
        let surroundings = Surroundings::under(runtime);
        for (name, value) in runtime.live_settings {
            if POOL_SETTINGS.iter().any(|id| id.name() == *name) {
                genesis.params.entry((*name).to_owned()).or_insert_with(|| value.into());
            }
        }

        // Find the discounted prices of the placeholders at which the subnet gets its share.
        let half_depth = half_depth(genesis);
        let price = |subnet: &SubnetSpec| {
            let (tao, alpha) = subnet.reserves();
            tao.units() as f64 / alpha.units().max(1) as f64 * depth_factor(tao, half_depth)
        };
        let rivals = self
            .subnets
            .iter()
            .filter(|subnet| subnet.started && subnet.market.spec().is_none())
            .map(price)
            .collect();
        let prices = Prices {
            own: price(subnet),
            rivals,
            bar_share: surroundings.bar,
            has_gate: runtime.emission_gate,
        };
        let others = prices.others_for(market.share() as f64 / WHOLE as f64).ok_or_else(|| {
            subnet.refusal(
                "market.share",
                "market.share cannot be reached because the other subnets take too much of the emissions; \
                 lower their prices with `tao` and `alpha`",
            )
        })?;
        if prices.has_gate && !self.network.params.contains_key(RANK) {
            genesis.params.insert(RANK.to_owned(), prices.rank(others).into());
        }

        let owner = placeholder_owner()?;
        for (name, price) in ["others", "at-the-bar"].into_iter().zip(prices.placeholders(others)) {
            let is_free = |netuid: &u16| genesis.subnets.iter().all(|subnet| subnet.netuid != *netuid);
            // Programs take netuid 1 for the subnet under test.
            let netuid = (2..u16::MAX).find(is_free).unwrap_or(u16::MAX);
            let placeholder = Placeholder::at(price, surroundings.least_pool, half_depth);
            genesis.subnets.push(placeholder.subnet(netuid, name, owner));
        }

        // The owner gets the TAO that is missing from mainnet's issuance.
        let pools = genesis.subnets.iter().map(|subnet| subnet.tao);
        let issued = pools
            .chain(genesis.accounts.iter().map(|account| account.balance))
            .chain(genesis.root.stakes.iter().map(|stake| stake.tao));
        let balance = issued.fold(surroundings.issuance, Tao::saturating_sub).max(Tao::whole(1));
        genesis.accounts.push(GenesisAccount { account: owner, balance });
        Ok(())
    }
}

/// The parameter `flow_price_liquidity_k`, in RAO. Building the genesis reports an invalid value.
fn half_depth(genesis: &Genesis) -> f64 {
    let parse = |(name, text): (&String, &ParamText)| {
        Param::by_name(name).filter(|param| param.id == ParamId::flow_price_liquidity_k)?.parse(&text.0)
    };
    genesis.params.iter().find_map(parse).unwrap_or(0) as f64
}

/// The fraction of its price that counts for a pool with this TAO. The TAO of a genesis is mature.
fn depth_factor(tao: Tao, half_depth: f64) -> f64 {
    let tao = tao.units().max(1) as f64;
    tao / (tao + half_depth)
}

fn placeholder_owner() -> Result<AccountId, taonet_chain::KeyError> {
    Ok(Keypair::from_uri("//market//others")?.account())
}

/// A subnet that only takes its share of the TAO. It runs no epochs, and its moving price never changes.
struct Placeholder {
    tao: Tao,
    alpha: Alpha,
    moving_price: f64,
}

impl Placeholder {
    /// The placeholder with this discounted price.
    fn at(price: f64, least_pool: Tao, half_depth: f64) -> Placeholder {
        let alpha = OTHER_POOL.units() as f64;
        let at_price = Tao::new((alpha * price.clamp(1e-6, 1.0)) as u64);
        let tao = at_price.max(least_pool);

        // More TAO needs more alpha for the same price, but the pool must stay below half of all alpha.
        let growth = (tao.units() as f64 / at_price.units() as f64).min(10.0);
        Placeholder {
            tao,
            alpha: Alpha::new((alpha * growth) as u64),
            moving_price: price / depth_factor(tao, half_depth),
        }
    }

    fn subnet(&self, netuid: u16, name: &str, owner: AccountId) -> GenesisSubnet {
        let params = [
            ("tempo", 0),
            ("emission_enabled", 1),
            ("registration_allowed", 1),
            ("ema_price_halving", i64::MAX),
        ];

        let moving_price = I96F32::from_bits((self.moving_price * (1_u64 << 32) as f64) as i128);
        GenesisSubnet {
            netuid,
            name: name.to_owned(),
            owner,
            owner_hotkey: owner,
            tao: self.tao,
            alpha: self.alpha,
            started: true,
            params: ParamTexts::from(params.map(|(name, value)| (name.to_owned(), value.into()))),
            neurons: Vec::new(),
            stakes: Vec::new(),
            history: Some(SubnetHistory { first_emission_block: 1, moving_price, ..Default::default() }),
            emission: CopiedEmission::default(),
        }
    }
}

/// The prices of the described subnets. Only the four basic operations are used, so every computer gets the same
/// genesis.
///
/// A stored chain is found by the hash of that genesis, so every bit of the result must stay. That is why
/// [`Prices::share`] takes an exact cube, and not the rounded power of [`taonet_subnets::emission::gate`].
struct Prices {
    /// The discounted price of the subnet that has the market.
    own: f64,
    /// The discounted prices of the other described subnets that are started.
    rivals: Vec<f64>,
    /// The smaller placeholder's part of the two.
    bar_share: f64,
    has_gate: bool,
}

impl Prices {
    /// The discounted prices of the two placeholders, if they add up to `others`.
    fn placeholders(&self, others: f64) -> [f64; 2] {
        [others * (1.0 - self.bar_share), others * self.bar_share]
    }

    /// All discounted prices.
    fn all(&self, others: f64) -> impl Iterator<Item = f64> {
        self.rivals.clone().into_iter().chain([self.own]).chain(self.placeholders(others))
    }

    /// The bar of the emission gate: the subnet's own price, or that of the smaller placeholder if it is higher. If the
    /// subnet's price falls later, the placeholder takes over, so the bar never gets tiny.
    fn bar(&self, others: f64) -> f64 {
        self.own.max(others * self.bar_share)
    }

    /// The value of `emission_bar_rank` that chooses this bar.
    fn rank(&self, others: f64) -> usize {
        self.all(others).filter(|price| *price >= self.bar(others)).count()
    }

    /// The subnet's share of the TAO, after the emission gate if there is one.
    fn share(&self, others: f64) -> f64 {
        let kept = |price: f64| {
            let ratio = if self.has_gate { self.bar(others) / price } else { 0.0 };
            price / (1.0 + ratio * ratio * ratio)
        };
        kept(self.own) / self.all(others).map(kept).sum::<f64>()
    }

    /// The sum of the placeholders' discounted prices at which the subnet gets `share`, found by bisection. `None` if
    /// the described subnets leave it less than that.
    fn others_for(&self, share: f64) -> Option<f64> {
        let mut low = self.own / 2.0;
        let mut high = 2.0 * self.own / share;
        if self.share(low) < share {
            return None;
        }

        for _ in 0..64 {
            let middle = (low + high) / 2.0;
            if self.share(middle) > share {
                low = middle;
            } else {
                high = middle;
            }
        }
        Some(low)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{network_file::Defaults, scenario::read_setup};
    use taonet_chain::{
        BlockContext, Hash,
        ledger::{added_params, epochs, issuance},
        memory::MemoryChain,
        state::Overlay,
        step::{StepEvent, step_observed},
    };
    use taonet_subnets::fixed::U96F32;

    /// The genesis of a market alone, and beside another subnet.
    fn both(head: &str, share: &str, defaults: Defaults) -> [Genesis; 2] {
        ["", "[[subnet]]\nname = 'rival'\ntao = 4"].map(|rival| {
            let text = format!(
                "{head}\nnetwork.authorities = 1\n[[subnet]]\nname = 's'\nmarket.share = '{share}'\n{rival}"
            );
            let mut setup = read_setup(&text).expect(&text);
            setup.network.defaults = defaults;
            setup.genesis().expect(&text)
        })
    }

    #[test]
    fn a_market_has_the_genesis_of_0_3_0() {
        let table = [
            (425, "0.001%", ["0a591baaeb28a7bd", "f025bcb104ba0b4a"]),
            (425, "0.21%", ["83c073ec8eebdb97", "c7230b43d8948051"]),
            (425, "50%", ["6089a6f52435ee32", "1f07a4cb99f010bc"]),
            (495, "0.001%", ["490baa4c4a94576e", "e935ea7881632a5d"]),
            (495, "0.21%", ["1d2b3dc21e30acc8", "2d2c2a4b96123ee3"]),
            (495, "50%", ["743e2f39e4605e3b", "c24e92041673eea4"]),
        ];
        for (runtime, share, hashes) in table {
            let found = both(&format!("runtime = {runtime}\nrevision = 2"), share, Defaults::Old);
            assert_eq!(found.map(|one| hex::encode(&one.hash().0[..8])), hashes, "{runtime} {share}");
        }
    }

    /// The percentage of the first block's TAO that the chain offers to the first subnet.
    fn offered_percent(genesis: &Genesis) -> f64 {
        let chain = MemoryChain::new(genesis).expect("a chain");
        let block = BlockContext { number: 1, author: None, parent_hash: Hash::ZERO };
        let mut events = Vec::<StepEvent>::new();
        step_observed(&mut Overlay::new(&chain.state), &block, &epochs::run, &mut events);

        let offer = events.iter().find_map(|event| match event {
            StepEvent::Offered { netuid, input, .. } if *netuid == genesis.subnets[0].netuid => Some(input),
            _ => None,
        });
        let offer = offer.expect("the subnet emits");
        let rao = offer.emission.to_bits() as f64 / U96F32::ONE.to_bits() as f64;
        100.0 * rao / offer.block_emission.units() as f64
    }

    /// [`Prices::share`] is a copy of the chain's formula. This fails if a runtime changes only the original.
    #[test]
    fn every_runtime_gives_a_market_its_share() {
        for runtime in Runtime::ALL.iter().map(|runtime| runtime.number) {
            let mut heads = vec![format!("runtime = {runtime}")];
            if runtime >= 608 {
                let depths = ["0 TAO", "50000 TAO"];
                let key = "network.params.flow_price_liquidity_k";
                heads.extend(depths.map(|depth| format!("runtime = {runtime}\n{key} = '{depth}'")));
            }

            for percent in [0.001, 0.21, 2.0, 12.0, 50.0] {
                for genesis in
                    heads.iter().flat_map(|head| both(head, &format!("{percent}%"), Defaults::Current))
                {
                    let found = offered_percent(&genesis);
                    let error = (found / percent - 1.0).abs();
                    assert!(error < 1e-5, "runtime {runtime}: {found} % instead of {percent} %");
                }
            }
        }
    }

    #[test]
    fn a_market_has_mainnets_settings_of_pools_unless_the_file_has_others() {
        let settings = |text: &str| {
            let genesis = read_setup(text).expect(text).genesis().expect(text);
            let values = added_params::network(&MemoryChain::new(&genesis).expect(text).state);
            let half_depth = Tao::new(values.flow_price_liquidity_k);
            (half_depth, values.flow_price_maturity_lambda >> 64, values.pool_liquidity_tax_bps)
        };

        let table = [
            ("", false, (Tao::ZERO, 0, 0)),
            ("", true, (Tao::whole(1_000), 1, 1_800)),
            ("network.preset = 'mainnet'", false, (Tao::whole(1_000), 1, 1_800)),
            ("network.params.pool_liquidity_tax_bps = 0", true, (Tao::whole(1_000), 1, 0)),
            ("runtime = 495\nnetwork.preset = 'mainnet'", true, (Tao::ZERO, 0, 0)),
        ];
        for (head, has_market, expected) in table {
            let text = format!("{head}\n[[subnet]]\nname = 's'\nmarket = {has_market}");
            assert_eq!(settings(&text), expected, "{text}");
        }
    }

    #[test]
    fn a_market_has_the_issuance_of_its_runtime() {
        for (runtime, tao) in [(495, 11_207_000), (608, 11_896_641)] {
            for genesis in both(&format!("runtime = {runtime}"), "0.21%", Defaults::Current) {
                let chain = MemoryChain::new(&genesis).expect("a chain");
                assert_eq!(issuance::issuance(&chain.state).total, Tao::whole(tao), "{runtime}");
            }
        }
    }

    #[test]
    fn a_market_among_the_parameters_is_refused() {
        for lines in
            ["params.market = true", "params.market = '0 0 0'", "params.market = true\nmarket = true"]
        {
            let error = read_setup(&format!("[[subnet]]\nname = 's'\n{lines}")).expect_err(lines).to_string();
            assert!(error.contains("`market` is not a parameter"), "{error}");
        }
    }
}
