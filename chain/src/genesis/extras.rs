//! Extra data that a genesis keeps in its maps of parameters, although it is not a parameter.
//!
//! The structs of a genesis cannot get more fields, because programs build them with literals. So newer data is text in
//! their maps of parameters, where the genesis hash covers it. Only this file knows the keys.

use super::{ParamText, ParamTexts};
use crate::{
    GenesisError,
    extensions::substrate::extrinsic::header,
    ledger::added_params::Place,
    params::{ROOT, revisions::Revision},
};
use std::{fmt::Display, marker::PhantomData, str::FromStr};
use taonet_subnets::values;

/// An entry with a value of type `T`.
pub struct Extra<T> {
    /// Its name in files.
    pub key: &'static str,
    /// What to do if the value is invalid.
    hint: &'static str,
    value: PhantomData<T>,
}

/// The hint for an entry that is an integer.
const INTEGER: &str = "Use an integer.";

/// The revision of the rules.
pub const REVISION: Extra<Revision> =
    Extra::new("revision", "Update taonet, or use one of these revisions for a new network.");
/// Whether the ids of blocks are in Substrate's form.
pub const SUBSTRATE_HASHES: Extra<bool> = Extra::new(header::SETTING, "Use true or false.");
/// The table `[fork]`, as the hex of its Borsh encoding.
pub const FORK: Extra<String> = Extra::new("fork", "Fork the subnet again.");
/// The hash of the source's block after which a fork was made. [`Genesis::height`](super::Genesis::height) is its
/// number.
pub const SOURCE_HASH: Extra<String> = Extra::new("source_block_hash", "Fork the subnet again.");
/// The subnet of a fork, if `--netuid` has chosen another one than its file names.
pub const FORKED_NETUID: Extra<u16> = Extra::new("forked_netuid", INTEGER);
/// The bar of the emission gate, with 64 fraction bits.
pub const GATE_BAR: Extra<u128> = Extra::new("emission_gate_bar", INTEGER);
/// The RAO that wait to enter a subnet's pool.
pub const TAO_RESERVOIR: Extra<u64> = Extra::new("tao_reservoir", INTEGER);
/// The alpha that waits to enter a subnet's pool.
pub const ALPHA_RESERVOIR: Extra<u64> = Extra::new("alpha_reservoir", INTEGER);
/// All alpha that a subnet has set aside for its owner.
pub const OWNER_CUT: Extra<u64> = Extra::new("owner_cut_accrued", INTEGER);

/// The keys that belong among the parameters of a subnet. All others belong among those of the network.
pub(crate) const OF_SUBNET: [&str; 3] = [TAO_RESERVOIR.key, ALPHA_RESERVOIR.key, OWNER_CUT.key];

/// Whether `key` names one of these entries at `place`.
pub(super) fn is_extra(place: Place, key: &str) -> bool {
    match place {
        Place::Network => {
            [REVISION.key, SUBSTRATE_HASHES.key, FORK.key, SOURCE_HASH.key, FORKED_NETUID.key, GATE_BAR.key]
                .contains(&key)
        }
        Place::Subnet(netuid) => netuid != ROOT && OF_SUBNET.contains(&key),
        Place::NewSubnet => false,
    }
}

impl<T: FromStr<Err: Display> + Display + Default + PartialEq> Extra<T> {
    /// Declares an entry. Another crate must take its own entries out of the parameters before it builds a genesis.
    pub const fn new(key: &'static str, hint: &'static str) -> Extra<T> {
        Extra { key, hint, value: PhantomData }
    }

    /// Whether `params` have the entry.
    pub fn is_in(&self, params: &ParamTexts) -> bool {
        params.contains_key(self.key)
    }

    /// The value; its type's default if `params` lack the entry. An error calls these parameters `field`.
    pub fn read(&self, params: &ParamTexts, field: &str) -> Result<T, GenesisError> {
        let Some(ParamText(text)) = params.get(self.key) else { return Ok(T::default()) };
        let field = format!("{field}.{}", self.key);

        // A boolean has more spellings in files than `bool::from_str` accepts.
        let as_boolean = || values::boolean(text).ok()?.to_string().parse::<T>().ok();
        let value = text.parse::<T>().or_else(|why| as_boolean().ok_or(why));
        value.map_err(|why| GenesisError::new(field, format!("invalid value {text}: {why}"), self.hint))
    }

    /// Sets the value. The default has no entry, so that it changes no genesis hash.
    pub fn write(&self, params: &mut ParamTexts, value: T) {
        self.remove(params);
        if value != T::default() {
            params.insert(self.key.to_owned(), value.into());
        }
    }

    /// Removes the entry.
    pub fn remove(&self, params: &mut ParamTexts) {
        params.remove(self.key);
    }
}
