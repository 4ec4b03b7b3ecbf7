//! The key `market` of a subnet, which places it among the other subnets of the public network.
//!
//! Rules:
//! 1. Two subnets without neurons or epochs stand for all others. Their moving prices are chosen so that the subnet
//!    gets its share of the TAO, and never change. The smaller one is the bar of the emission gate.
//! 2. Their owner has so much TAO that the issuance, and so the TAO of a block, is that of the public network.
//! 3. From there on only the chain's rules apply: a falling price or burned pay lowers the share.
//!
//! The figures are those of the public network at block 8,791,253, on 7 August 2026, from the file
//! `registry/native/finney-subnets.json` of JSONbored/metagraphed. Medians are over the 75 subnets that got TAO.

use super::{HarnessError, NetworkSpec, Preset, SubnetSpec};
use crate::harness::sellers::{Sellers, WHOLE};
use serde::{Deserialize, Deserializer, de};
use std::{collections::BTreeMap, fmt};
use taonet_chain::{
    AccountId, Genesis, Keypair,
    genesis::{GenesisAccount, GenesisSubnet, ParamText, ParamTexts, SubnetHistory},
    params::{names, revisions::Correction},
};
use taonet_subnets::{
    amount::{Alpha, MAX_SUPPLY, Tao},
    fixed::I96F32,
    values,
};

const MEDIAN_SHARE: u64 = 2_100_000;
const MEDIAN_PRICE: Tao = Tao::new(7_300_000);
const MEDIAN_POOL: Tao = Tao::whole(9_000);
const ISSUANCE: Tao = Tao::whole(11_207_000);
/// The pool of a stand-in at the price 1: half of the TAO in all real pools.
const OTHER_POOL: Tao = Tao::whole(1_017_000);
/// The bar of the emission gate, as a share of all moving prices.
const BAR: f64 = 0.0082;
/// No public figure says how much of their pay neurons sell.
const ASSUMED_SALES: u64 = WHOLE / 2;

const RANK: &str = "emission_bar_rank";

/// The market's entries in [`SubnetSpec::params`], in billionths.
pub(super) const KEYS: [&str; 3] = ["market.share", "market.miners_sell", "market.validators_sell"];

/// The table `market`.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct MarketTable {
    share: Option<ParamText>,
    price: Option<ParamText>,
    tao: Option<ParamText>,
    miners_sell: Option<ParamText>,
    validators_sell: Option<ParamText>,
}

/// Reads `true`, `false` or a table.
pub(super) fn read<'de, D: Deserializer<'de>>(from: D) -> Result<Option<MarketTable>, D::Error> {
    struct Forms;
    impl<'de> de::Visitor<'de> for Forms {
        type Value = Option<MarketTable>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("true, false, or a table such as { share = \"1%\", price = 0.01 }")
        }

        fn visit_bool<E>(self, is_on: bool) -> Result<Self::Value, E> {
            Ok(is_on.then(MarketTable::default))
        }

        fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<Self::Value, A::Error> {
            MarketTable::deserialize(de::value::MapAccessDeserializer::new(map)).map(Some)
        }
    }
    from.deserialize_any(Forms)
}

impl MarketTable {
    /// Gives a subnet this market. `tao` and `alpha` are the subnet's own keys.
    pub(super) fn place(
        self,
        subnet: &mut SubnetSpec,
        tao: Option<Tao>,
        alpha: Option<Alpha>,
    ) -> Result<(), String> {
        let parts = [
            (self.share, MEDIAN_SHARE),
            (self.miners_sell, ASSUMED_SALES),
            (self.validators_sell, ASSUMED_SALES),
        ];
        for (key, (text, default)) in KEYS.into_iter().zip(parts) {
            let part = text.map_or(Ok(default), |text| values::ratio(&text.0, WHOLE));
            subnet.params.insert(key.to_owned(), part.map_err(|error| format!("{key}: {error}"))?.into());
        }
        if self.tao.is_some() && tao.is_some() || self.price.is_some() && alpha.is_some() {
            return Err(
                "the market and the subnet both set the pool; remove the subnet's `tao` and `alpha`".into()
            );
        }
        let amount = |key: &str, text: Option<ParamText>, default: Tao| {
            text.map_or(Ok(default), |text| {
                text.0.parse::<Tao>().map_err(|error| format!("market.{key}: {error}"))
            })
        };
        let price = amount("price", self.price, MEDIAN_PRICE)?.units();
        if !(WHOLE / 10_000..=WHOLE).contains(&price) {
            return Err("market.price: expected 0.0001 to 1 TAO for one alpha".into());
        }
        subnet.tao = amount("tao", self.tao, tao.unwrap_or(MEDIAN_POOL))?;
        let at_price = u128::from(subnet.tao.units()) * u128::from(WHOLE) / u128::from(price);
        subnet.alpha = alpha.unwrap_or(Alpha::new(at_price.try_into().unwrap_or(u64::MAX)));
        if subnet.alpha.units() >= MAX_SUPPLY / 2 {
            return Err(
                "the market's pool would hold half of all alpha; raise its `price`, or lower its `tao`"
                    .into(),
            );
        }
        Ok(())
    }
}

impl SubnetSpec {
    /// The values of [`KEYS`], if the subnet has a market.
    fn market(&self) -> Option<[u64; 3]> {
        let [share, miners, validators] =
            KEYS.map(|key| self.params.get(key)?.0.parse::<u64>().ok().filter(|part| *part <= WHOLE));
        Some([share?, miners?, validators?])
    }

    /// Whether the subnet has the key `market`.
    #[doc(hidden)]
    pub fn has_market(&self) -> bool {
        self.market().is_some()
    }
}

impl NetworkSpec {
    /// The neurons that sell, if any do.
    #[doc(hidden)]
    pub fn sellers(&self) -> Option<Sellers> {
        let (netuid, [_, of_miners, of_validators]) =
            self.numbered().find_map(|(netuid, subnet)| Some((netuid, subnet.market()?)))?;
        (of_miners + of_validators > 0).then(|| Sellers {
            netuid,
            of_miners,
            of_validators,
            unsold: BTreeMap::new(),
        })
    }

    /// Takes the sellers out, for a caller that sends their sales itself.
    #[doc(hidden)]
    pub fn take_sellers(&mut self) -> Option<Sellers> {
        let sellers = self.sellers();
        for subnet in self.subnets.iter_mut().filter(|subnet| subnet.has_market()) {
            subnet.params.extend(KEYS[1..].iter().map(|key| ((*key).to_owned(), 0.into())));
        }
        sellers
    }

    /// Gives TAO to the started subnets of a market and of the preset `mainnet`, unless the description says otherwise.
    pub(super) fn enable_emission(&self, genesis: &mut Genesis) -> Result<(), HarnessError> {
        let is_open = |params: &ParamTexts| params.keys().all(|name| names::own(name) != "emission_enabled");
        let by_preset =
            self.network.preset == Preset::Mainnet && self.revision()?.has(Correction::StartedSubnetsEmit);
        if (by_preset || self.subnets.iter().any(SubnetSpec::has_market)) && is_open(&self.network.new_subnet)
        {
            for subnet in
                genesis.subnets.iter_mut().filter(|subnet| subnet.started && is_open(&subnet.params))
            {
                subnet.params.insert("emission_enabled".to_owned(), true.into());
            }
        }
        Ok(())
    }

    /// Adds the rest of the network to a genesis that has the described subnets and accounts.
    pub(super) fn add_market(&self, genesis: &mut Genesis) -> Result<(), HarnessError> {
        let mut placed = self.subnets.iter().enumerate().filter_map(|(at, one)| Some((at, one.market()?[0])));
        let Some((at, share)) = placed.next() else { return Ok(()) };
        let invalid = |sentence: &str| HarnessError::Number {
            subnet: self.subnets[at].name.clone(),
            sentence: sentence.to_owned(),
        };
        if placed.next().is_some() {
            return Err(invalid(
                "another subnet has a `market` too; keep one, and give the other `tao` and `alpha`",
            ));
        }
        if !(WHOLE / 100_000..=WHOLE / 2).contains(&share) {
            return Err(invalid("market.share: expected 0.001% to 50%"));
        }
        if !self.subnets[at].started || self.subnets[at].shares_per_unit.is_some() {
            return Err(invalid("a market needs a moving price; remove `started` and `shares_per_unit`"));
        }
        if self.subnets[at].tao.is_zero() {
            return Err(invalid("an empty pool has no price; raise `tao`"));
        }
        let price = |one: &SubnetSpec| one.tao.units() as f64 / one.alpha.units().max(1) as f64;
        let rivals = self.subnets.iter().filter(|one| one.started && !one.has_market()).map(price).collect();
        let prices = Prices { own: price(&self.subnets[at]), rivals, has_gate: self.runtime().emission_gate };
        let others = prices.others_for(share as f64 / WHOLE as f64).ok_or_else(|| {
            invalid(
                "the other subnets leave less than market.share; lower their prices with `tao` and `alpha`",
            )
        })?;
        if prices.has_gate && !self.network.params.contains_key(RANK) {
            genesis.params.insert(RANK.to_owned(), prices.rank(others).into());
        }
        let owner = Keypair::from_uri("//market//others")?.account();
        for (name, price) in [("others", others * (1.0 - BAR)), ("at-the-bar", others * BAR)] {
            let is_free = |netuid: &u16| genesis.subnets.iter().all(|subnet| subnet.netuid != *netuid);
            // Programs take netuid 1 for the subnet under test.
            let netuid = (2..u16::MAX).find(is_free).unwrap_or(u16::MAX);
            genesis.subnets.push(stand_in(netuid, name, price, owner));
        }
        let pools = genesis.subnets.iter().map(|subnet| subnet.tao);
        let issued = pools
            .chain(genesis.accounts.iter().map(|one| one.balance))
            .chain(genesis.root.stakes.iter().map(|one| one.tao));
        let balance = issued.fold(ISSUANCE, Tao::saturating_sub).max(Tao::whole(1));
        genesis.accounts.push(GenesisAccount { account: owner, balance });
        Ok(())
    }
}

fn stand_in(netuid: u16, name: &str, price: f64, owner: AccountId) -> GenesisSubnet {
    let params =
        [("tempo", 0), ("emission_enabled", 1), ("registration_allowed", 1), ("ema_price_halving", i64::MAX)];
    let moving_price = I96F32::from_bits((price * (1_u64 << 32) as f64) as i128);
    GenesisSubnet {
        netuid,
        name: name.to_owned(),
        owner,
        owner_hotkey: owner,
        tao: Tao::new((OTHER_POOL.units() as f64 * price.clamp(1e-6, 1.0)) as u64),
        alpha: Alpha::new(OTHER_POOL.units()),
        started: true,
        params: ParamTexts::from(params.map(|(name, value)| (name.to_owned(), value.into()))),
        neurons: Vec::new(),
        stakes: Vec::new(),
        history: Some(SubnetHistory { first_emission_block: 1, moving_price, ..Default::default() }),
    }
}

/// The prices of the described subnets. Only the four basic operations are used, so every computer gets the same
/// genesis.
struct Prices {
    own: f64,
    rivals: Vec<f64>,
    has_gate: bool,
}

impl Prices {
    /// All prices, if those of the two stand-ins add up to `others`.
    fn all(&self, others: f64) -> impl Iterator<Item = f64> {
        self.rivals.clone().into_iter().chain([self.own, others * (1.0 - BAR), others * BAR])
    }

    /// A subnet above the bar is the bar itself. If it falls, the stand-in takes over, so the bar never gets tiny.
    fn bar(&self, others: f64) -> f64 {
        self.own.max(others * BAR)
    }

    fn rank(&self, others: f64) -> usize {
        self.all(others).filter(|price| *price >= self.bar(others)).count()
    }

    fn share(&self, others: f64) -> f64 {
        let kept = |price: f64| {
            let ratio = if self.has_gate { self.bar(others) / price } else { 0.0 };
            price / (1.0 + ratio * ratio * ratio)
        };
        kept(self.own) / self.all(others).map(kept).sum::<f64>()
    }

    /// The sum of the stand-ins' prices at which the subnet gets `share`.
    fn others_for(&self, share: f64) -> Option<f64> {
        let (mut low, mut high) = (self.own / 2.0, 2.0 * self.own / share);
        if self.share(low) < share {
            return None;
        }
        for _ in 0..64 {
            let middle = (low + high) / 2.0;
            (low, high) = if self.share(middle) > share { (middle, high) } else { (low, middle) };
        }
        Some(low)
    }
}
