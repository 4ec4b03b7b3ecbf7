//! The history of subnets and neurons: the part of a genesis that lets a network continue from the state of another
//! network.
//!
//! Rules:
//! 1. A subnet or a neuron without a history is new. A field that is left out has its default.
//! 2. The new chain starts at the other network's last height ([`Genesis::height`]), so all block numbers can be copied
//!    unchanged. Neurons keep their age and stay active, and the next epoch runs on schedule.
//! 3. The histories describe the first mechanism of a subnet. The others are in the table [`fork`](super::fork).
//! 4. Old state may break today's limits. So a subnet with a history may have an empty pool, more than 256 slots under
//!    Yuma, and any value of the parameters in `UNBOUNDED`. A dump of hyperparameters may have such values too.
//!
//! `Genesis::continuing` makes a genesis from a copied state. `build.rs` then adds each subnet in this order: its
//! parameters (`restore_params`), its pool, its neurons (`GenesisNeuron::restore`), its history
//! (`GenesisSubnet::restore`), and its stakes.
//!
//! The genesis hash covers the Borsh encoding of the histories. Adding or reordering a field, even one that files may
//! leave out, therefore changes the hash of every genesis that has a history.

use super::{
    DevOptions, Genesis, GenesisAccount, GenesisNeuron, GenesisRootStake, GenesisSubnet, ParamText,
    ParamTexts, dumps, presets,
};
use crate::{
    GenesisError,
    call::SubnetIdentity,
    crypto::AccountId,
    keys::DEV_ACCOUNTS,
    ledger::{
        accounts::{BURN_ACCOUNT, EXISTENTIAL_DEPOSIT},
        added_params, children,
        epochs::{self, Slot},
        identities,
        params::decimal,
        stakes,
        subnets::{self, Clock, Pending, Subnet},
    },
    params::{NetworkParams, Param, ParamId, SubnetParams, Unit, WhoMaySet, names, ranges::unbounded},
    state::Overlay,
};
use borsh::BorshSerialize;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::{Alpha, Tao},
    fixed::I96F32,
    pool::QuoteWeight,
    yuma::Row,
};

/// Parameters that subtensor does not have. A copied network takes their values from the development preset.
const OWN_PARAMS: [&str; 3] = ["era_length", "min_authorities", "jail_blocks"];

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Defines structs for the genesis file. A field that has its default value is not written to the file.
macro_rules! history {
    ($($(#[$doc:meta])* $name:ident { $($(#[$field_doc:meta])* $field:ident: $type:ty,)* })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, Serialize, Deserialize)]
        #[serde(deny_unknown_fields, default)]
        pub struct $name {
            $($(#[$field_doc])* #[serde(skip_serializing_if = "is_default")] pub $field: $type,)*
        }
    )*};
}

history! {
    /// The history of a subnet on another network.
    SubnetHistory {
        /// The block of its creation.
        registered_at: u64,
        /// The cost of its creation.
        #[serde(serialize_with = "decimal")]
        locked: Tao,
        /// The first block with emission. Ignored if the subnet has not been started.
        first_emission_block: u64,
        /// The price of a registration.
        #[serde(serialize_with = "decimal")]
        burn: Tao,
        /// The moving average of the subnet's alpha price.
        #[serde(with = "fixed")]
        moving_price: I96F32,
        /// The weight of the TAO reserve in the subnet's weighted pool, in units of 10^-18; 0 if the pool has never
        /// traded.
        quote_weight: u64,
        /// The fraction of the last epoch's incentive that was withheld from the owner's miners.
        #[serde(with = "fixed")]
        miner_burned: I96F32,
        /// The alpha that is neither in the pool nor in a stake that the genesis lists. This includes pending emission,
        /// burned alpha, and the stake of unlisted accounts.
        #[serde(serialize_with = "decimal")]
        other_alpha: Alpha,
        /// The part of `other_alpha` that the next epoch will pay out, in base units.
        pending: Pending,
        /// The subnet's epoch counters.
        clock: Clock,
        /// The subnet's identity.
        identity: Option<SubnetIdentity>,
        /// The parent-child links between hotkeys. A child's parents are stored in the order in which they appear here.
        children: Vec<GenesisChild>,
        /// The initial number of shares per base unit of stake, for every hotkey. Stakers own shares of a hotkey's
        /// total stake. Normally one base unit buys one share, but rounding on the other network may have inflated the
        /// number of shares. Use 0 if there is no such inflation.
        shares_per_unit: u64,
    }

    /// The history of a neuron on another network. The fields from `stake_weight` to `validator_trust` are results of
    /// the last epoch, in 65,535ths.
    NeuronHistory {
        /// The block of its registration.
        registered_at: u64,
        /// The block in which it last set weights.
        last_update: u64,
        /// Whether it set weights recently enough to be active.
        active: bool,
        /// Its share of the subnet's total stake weight.
        stake_weight: u16,
        /// Its consensus weight.
        consensus: u16,
        /// Its share of the miners' emission.
        incentive: u16,
        /// Its share of the validators' emission.
        dividends: u16,
        /// Its validator trust: how closely its weights agree with the consensus.
        validator_trust: u16,
        /// Its emission in the last epoch, in base units of alpha.
        emission: u64,
        /// Its delegate take, in 65,535ths; `None` if the take was never set.
        take: Option<u16>,
        /// Its childkey take, in 65,535ths.
        childkey_take: u16,
        /// Its weights: pairs of UID and value.
        weights: Row,
        /// Its bonds after the last epoch: pairs of UID and value.
        bonds: Row,
    }

    /// A link by which a parent hotkey lends part of its stake weight to a child hotkey.
    GenesisChild {
        /// The hotkey that lends.
        parent: AccountId,
        /// The coldkey that owns the parent.
        coldkey: AccountId,
        /// The parent's delegate take, in 65,535ths; `None` if the take was never set.
        take: Option<u16>,
        /// The hotkey that borrows the stake weight.
        child: AccountId,
        /// The fraction that is lent; `u64::MAX` is 100%.
        #[serde(with = "text")]
        proportion: u64,
    }
}

/// Serializes a fixed-point number with 32 fraction bits as a decimal string.
mod fixed {
    use super::*;

    pub(super) fn serialize<S: Serializer>(value: &I96F32, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&Unit::Fixed32.show(value.to_bits()))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<I96F32, D::Error> {
        let ParamText(text) = ParamText::deserialize(from)?;
        let bits = Unit::Fixed32.parse(&text).filter(|bits| *bits >= 0 && text.contains('.'));
        bits.map(I96F32::from_bits)
            .ok_or_else(|| de::Error::custom("expected a decimal number in quotes, such as \"0.25\""))
    }
}

/// Serializes a `u64` as a string, because it can be too large for a TOML integer.
pub(super) mod text {
    use super::*;

    pub(crate) fn serialize<S: Serializer>(value: &u64, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(value)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
        ParamText::deserialize(from)?.0.parse().map_err(de::Error::custom)
    }
}

impl GenesisSubnet {
    /// The parameters of `UNBOUNDED` that are outside their ranges, with their values. Only a subnet that is copied
    /// from another network may have any.
    pub fn out_of_range(&self) -> Vec<(&'static Param, i128)> {
        let is_copied = self.history.is_some() || dumps::is_dump(&self.params);
        if !is_copied {
            return Vec::new();
        }
        self.params.iter().filter_map(|(name, text)| unbounded(name, &text.0)).collect()
    }

    /// Sets the parameters that are out of range but fit their types. Returns the remaining parameters, which the
    /// caller sets with the usual checks.
    pub(super) fn restore_params(&self, state: &mut Overlay<'_>, values: &mut SubnetParams) -> ParamTexts {
        let mut others = self.params.clone();
        for (param, value) in self.out_of_range() {
            // A parameter is either a field of `values`, or was added later and is stored by itself in the state.
            if values.set(param.id, value) || added_params::restore(state, self.netuid, param.id, value) {
                others.retain(|name, text| {
                    names::own(name) != param.name || param.parse(&text.0) != Some(value)
                });
            }
        }
        others
    }

    /// Restores the history of the subnet. Call this after adding its neurons and before adding its stakes.
    pub(super) fn restore(
        &self,
        state: &mut Overlay<'_>,
        history: &SubnetHistory,
        field: &str,
    ) -> Result<(), GenesisError> {
        let netuid = self.netuid;
        let stored = subnets::subnet(state, netuid).unwrap_or_default();
        let registered_at = history.registered_at;
        let locked = history.locked;
        subnets::put_subnet(state, netuid, &Subnet { registered_at, locked, ..stored });

        subnets::update(state, netuid, |subnet| {
            if let Some(weight) = QuoteWeight::new(history.quote_weight) {
                subnet.pool.quote_weight = weight;
                subnet.pool.initialised = true;
            }
            subnet.first_emission_block = self.started.then_some(history.first_emission_block);
            subnet.moving_price = history.moving_price;
            subnet.miner_burned = history.miner_burned.convert();
            // The caller adds the listed stakes to `alpha_out` afterwards.
            subnet.alpha_out = history.other_alpha;
            subnet.pending = history.pending;
            subnet.clock = history.clock;
            subnet.burn = history.burn;
        });

        if let Some(identity) = &history.identity {
            if !identity.is_valid() {
                let remedy = "Shorten names to 256 bytes, and the other fields to 1,024 bytes.";
                return Err(GenesisError::new(
                    format!("{field}.history.identity"),
                    "text is too long",
                    remedy,
                ));
            }
            identities::set_subnet_identity(state, netuid, identity);
        }

        // The share pools must have their starting rate before the stakes are added.
        for stake in &self.stakes {
            stakes::start_pool(state, netuid, &stake.hotkey, history.shares_per_unit);
        }

        // The burn account holds the stake of the hotkeys that were not copied.
        if self.stakes.iter().any(|stake| stake.hotkey == BURN_ACCOUNT) {
            stakes::own(state, &BURN_ACCOUNT, &BURN_ACCOUNT);
        }

        for GenesisChild { parent, coldkey, take, child, proportion } in &history.children {
            stakes::own(state, parent, coldkey);
            restore_take(state, parent, *take);
            children::link(state, netuid, parent, (*proportion, *child));
        }

        Ok(())
    }
}

impl GenesisNeuron {
    /// Restores the history of the neuron. Returns its results, which the caller stores.
    pub(super) fn restore(
        &self,
        state: &mut Overlay<'_>,
        netuid: u16,
        uid: u16,
        history: &NeuronHistory,
        field: &str,
    ) -> Result<Slot, GenesisError> {
        for (name, row) in [("weights", &history.weights), ("bonds", &history.bonds)] {
            let mut seen = BTreeSet::new();
            // `insert` returns false for a UID that was seen before.
            if let Some((twice, _)) = row.iter().find(|(uid, _)| !seen.insert(*uid)) {
                let field = format!("{field}.history.{name}");
                let sentence = format!("UID {twice} is listed twice");
                return Err(GenesisError::new(field, sentence, "List each UID once."));
            }
        }

        let slot = Slot {
            last_update: history.last_update,
            incentive: history.incentive,
            active: history.active,
            permit: self.permit,
            stake_weight: history.stake_weight,
            consensus: history.consensus,
            dividends: history.dividends,
            validator_trust: history.validator_trust,
            emission: history.emission,
        };

        // Weights and bonds are stored by mechanism index. For the first mechanism, that index equals the netuid.
        epochs::set_weights(state, netuid, uid, &history.weights);
        epochs::set_bonds(state, netuid, uid, &history.bonds);

        restore_take(state, &self.hotkey, history.take);
        if history.childkey_take > 0 {
            children::set_take(state, netuid, &self.hotkey, history.childkey_take);
        }
        Ok(slot)
    }
}

fn restore_take(state: &mut Overlay<'_>, hotkey: &AccountId, take: Option<u16>) {
    if let Some(take) = take {
        // Block 0 means that the take has never changed.
        stakes::set_take(state, hotkey, take, 0);
    }
}

/// The state that a network takes over from another one.
#[derive(Clone, Debug, Default)]
pub struct Continued {
    /// The last height of the other network.
    pub height: u64,
    /// The total TAO issuance of the other network.
    pub issuance: Tao,
    /// Its parameters.
    pub params: NetworkParams,
    /// Stakes on root.
    pub root_stakes: Vec<GenesisRootStake>,
    /// Subnets with their histories.
    pub subnets: Vec<GenesisSubnet>,
}

impl Genesis {
    /// A development network that continues another one. All development accounts, including those of the official SDK,
    /// get some TAO. The rest of the other network's issuance goes to the burn account. Both networks then have the
    /// same issuance, and therefore the same block emission.
    pub fn continuing(id: String, other: Continued) -> Genesis {
        let mut genesis = Genesis::dev(DevOptions { id, ..DevOptions::default() });
        genesis.height = other.height;

        // Take over the other network's parameters, except for those that only this chain has.
        genesis.params.retain(|name, _| OWN_PARAMS.contains(&name.as_str()));
        genesis.params.extend(changed(|id| other.params.get(id), |id| NetworkParams::fresh().get(id)));
        genesis.new_subnet = ParamTexts::new();
        genesis.root.stakes = other.root_stakes;
        genesis.subnets = other.subnets;

        let keys = DEV_ACCOUNTS.iter().flat_map(|uri| presets::accounts(uri));
        genesis.accounts =
            keys.map(|account| GenesisAccount { account, balance: Tao::whole(10_000) }).collect();

        // Whatever part of the issuance is not listed goes to the burn account.
        let staked = genesis.root.stakes.iter().map(|stake| stake.tao);
        let pools = genesis.subnets.iter().map(|subnet| subnet.tao);
        let held = genesis.accounts.iter().map(|account| account.balance).chain(staked).chain(pools);
        let balance = held.fold(other.issuance, Tao::saturating_sub);
        if balance >= EXISTENTIAL_DEPOSIT {
            genesis.accounts.push(GenesisAccount { account: BURN_ACCOUNT, balance });
        }

        genesis
    }

    /// Returns the height and the histories, which the genesis hash must cover; `None` if the network does not continue
    /// another network.
    pub(super) fn history(&self) -> Option<impl BorshSerialize> {
        let subnets: Vec<_> = self.subnets.iter().map(|subnet| &subnet.history).collect();
        let neurons = self.subnets.iter().flat_map(|subnet| &subnet.neurons);
        let neurons: Vec<_> = neurons.map(|neuron| &neuron.history).collect();

        let is_new = subnets.iter().all(|history| history.is_none())
            && neurons.iter().all(|history| history.is_none());
        if self.height == 0 && is_new {
            return None;
        }
        Some((self.height, subnets, neurons))
    }
}

/// Returns the parameters for which `value(id)` differs from `usual(id)`. A value outside this network's range is
/// clamped to that range.
pub fn changed(
    value: impl Fn(ParamId) -> Option<i128>,
    usual: impl Fn(ParamId) -> Option<i128>,
) -> ParamTexts {
    let mut texts = ParamTexts::new();
    for param in Param::all().filter(|param| param.who != WhoMaySet::Constant) {
        let Some(value) = value(param.id) else { continue };
        let value = value.clamp(param.min, param.max);
        if usual(param.id) == Some(value) {
            continue;
        }

        // If the decimal form would lose precision, the raw integer is written instead.
        let decimal = param.show(value);
        let text = if param.parse(&decimal) == Some(value) { decimal } else { value.to_string() };
        texts.insert(param.name.to_owned(), ParamText(text));
    }
    texts
}
