//! The fields of a [`Genesis`] that its file and its hash have as entries of the tables of parameters.
//!
//! They were added after the format was fixed, and a map can grow without changing the hashes of stored chains. Only
//! this file converts between the two forms: `take_entries` after parsing, and `with_entries` before writing or
//! hashing.

use super::{Genesis, ParamText, ParamTexts};
use crate::{
    GenesisError,
    encoding::to_borsh,
    params::revisions::{Revision, RuntimeName},
};
use std::{fmt::Display, num::ParseIntError, str::FromStr};

/// The key of the runtime.
pub const RUNTIME: &str = "runtime";

/// The key of the revision.
pub const REVISION: &str = "revision";

/// The key of a fork's table. The hash has it among the parameters, as the hex of its Borsh encoding.
pub(super) const FORK: &str = "fork";

const SOURCE_BLOCK_HASH: &str = "source_block_hash";
const FORKED_NETUID: &str = "forked_netuid";
pub(super) const GATE_BAR: &str = "emission_gate_bar";
pub(super) const BURNED_TAO: &str = "burned_tao";

pub(super) const TAO_RESERVOIR: &str = "tao_reservoir";
const ALPHA_RESERVOIR: &str = "alpha_reservoir";
const OWNER_CUT: &str = "owner_cut_accrued";
pub(super) const PROTOCOL_ALPHA: &str = "protocol_alpha";
pub(super) const IMMATURE_FUNDING: &str = "immature_funding";
pub(super) const IMMATURE_PURCHASES: &str = "immature_purchases";
const SPLIT_GAMMA: &str = "split_gamma";

/// The keys that are among the parameters of a subnet. All others are among those of the network.
pub(super) const OF_SUBNET: [&str; 7] = [
    TAO_RESERVOIR,
    ALPHA_RESERVOIR,
    OWNER_CUT,
    PROTOCOL_ALPHA,
    IMMATURE_FUNDING,
    IMMATURE_PURCHASES,
    SPLIT_GAMMA,
];

/// An integer with its spelling in the file, because the hash tells `7` from `007`, and `0` from no entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Spelled<T> {
    value: T,
    text: Option<String>,
}

impl<T: Copy + Default + Display + PartialEq + FromStr<Err = ParseIntError>> Spelled<T> {
    /// A value as taonet writes it. Zero gets no entry.
    pub fn new(value: T) -> Spelled<T> {
        Spelled { value, text: (value != T::default()).then(|| value.to_string()) }
    }

    /// The value; 0 if there is no entry.
    pub fn get(&self) -> T {
        self.value
    }

    pub(super) fn is_set(&self) -> bool {
        self.text.is_some()
    }

    /// Takes an entry out of `params`. An error calls these parameters `table`.
    fn take(params: &mut ParamTexts, table: &str, key: &str) -> Result<Spelled<T>, GenesisError> {
        let Some(ParamText(text)) = params.remove(key) else { return Ok(Spelled::default()) };
        let value = text.parse().map_err(|why| {
            GenesisError::new(
                format!("{table}.{key}"),
                format!("invalid value {text}: {why}"),
                "Use an integer in quotes, without a unit. An amount is in RAO.",
            )
        })?;
        Ok(Spelled { value, text: Some(text) })
    }
}

impl Revision {
    /// The revision that the parameters of a network name. It may be written as `latest`.
    ///
    /// # Errors
    /// This version has no such revision.
    pub fn named_in(params: &ParamTexts) -> Result<Option<Revision>, GenesisError> {
        let Some(ParamText(text)) = params.get(REVISION) else { return Ok(None) };
        text.parse().map(Some).map_err(|why| {
            let remedy = "Update taonet, or use one of these revisions for a new network.";
            GenesisError::new(format!("params.{REVISION}"), format!("invalid value {text}: {why}"), remedy)
        })
    }
}

impl RuntimeName {
    /// The runtime that the parameters of a network name.
    ///
    /// # Errors
    /// This version has no such runtime.
    pub fn named_in(params: &ParamTexts) -> Result<Option<RuntimeName>, GenesisError> {
        let named = params.get(RUNTIME).map(|text| RuntimeName::parse(&text.0)).transpose();
        named.map_err(|why| GenesisError::new(RUNTIME, why, "Use one of these numbers."))
    }
}

impl Genesis {
    /// Moves the entries of a file that was just parsed into their fields.
    pub(super) fn take_entries(&mut self) -> Result<(), GenesisError> {
        let params = &mut self.params;
        self.revision = Revision::named_in(params)?;
        self.runtime = RuntimeName::named_in(params)?.map(|name| name.under(Revision::LATEST));
        take_number(params, REVISION, self.revision)?;
        take_number(params, RUNTIME, self.runtime.map(|runtime| runtime.number))?;

        self.source.block_hash = params.remove(SOURCE_BLOCK_HASH).map(|text| text.0);
        self.source.netuid = Spelled::take(params, "params", FORKED_NETUID)?;
        self.source.gate_bar = Spelled::take(params, "params", GATE_BAR)?;
        self.source.burned_tao = Spelled::take(params, "params", BURNED_TAO)?;

        for (index, subnet) in self.subnets.iter_mut().enumerate() {
            let table = format!("subnets[{index}].params");
            subnet.emission.tao_reservoir = Spelled::take(&mut subnet.params, &table, TAO_RESERVOIR)?;
            subnet.emission.alpha_reservoir = Spelled::take(&mut subnet.params, &table, ALPHA_RESERVOIR)?;
            subnet.emission.owner_cut = Spelled::take(&mut subnet.params, &table, OWNER_CUT)?;
            subnet.emission.protocol_alpha = Spelled::take(&mut subnet.params, &table, PROTOCOL_ALPHA)?;
            subnet.emission.immature_funding = Spelled::take(&mut subnet.params, &table, IMMATURE_FUNDING)?;
            subnet.emission.immature_purchases =
                Spelled::take(&mut subnet.params, &table, IMMATURE_PURCHASES)?;
            subnet.emission.split_gamma = Spelled::take(&mut subnet.params, &table, SPLIT_GAMMA)?;
        }
        Ok(())
    }

    /// A copy whose parameters have the entries, as a file has them.
    pub(super) fn with_entries(&self) -> Genesis {
        let mut copy = self.clone();
        let params = &mut copy.params;
        put(params, REVISION, self.revision);
        put(params, RUNTIME, self.runtime.map(|runtime| runtime.number));

        put(params, SOURCE_BLOCK_HASH, self.source.block_hash.as_ref());
        put(params, FORKED_NETUID, self.source.netuid.text.as_ref());
        put(params, GATE_BAR, self.source.gate_bar.text.as_ref());
        put(params, BURNED_TAO, self.source.burned_tao.text.as_ref());

        for subnet in &mut copy.subnets {
            put(&mut subnet.params, TAO_RESERVOIR, subnet.emission.tao_reservoir.text.as_ref());
            put(&mut subnet.params, ALPHA_RESERVOIR, subnet.emission.alpha_reservoir.text.as_ref());
            put(&mut subnet.params, OWNER_CUT, subnet.emission.owner_cut.text.as_ref());
            put(&mut subnet.params, PROTOCOL_ALPHA, subnet.emission.protocol_alpha.text.as_ref());
            put(&mut subnet.params, IMMATURE_FUNDING, subnet.emission.immature_funding.text.as_ref());
            put(&mut subnet.params, IMMATURE_PURCHASES, subnet.emission.immature_purchases.text.as_ref());
            put(&mut subnet.params, SPLIT_GAMMA, subnet.emission.split_gamma.text.as_ref());
        }
        copy
    }

    /// A copy whose Borsh encoding is what the hash covers.
    pub(super) fn as_hashed(&self) -> Genesis {
        let mut copy = self.with_entries();
        put(&mut copy.params, FORK, self.fork.as_ref().map(|record| hex::encode(to_borsh(record))));
        copy
    }
}

fn put(params: &mut ParamTexts, key: &str, value: Option<impl Display>) {
    params.extend(value.map(|value| (key.to_owned(), ParamText(value.to_string()))));
}

/// Removes the entry of the runtime or of the revision, which must be written as `number`. A stored chain needs the
/// same genesis under the next release, in which `latest` means something else.
fn take_number(params: &mut ParamTexts, key: &str, number: Option<impl Display>) -> Result<(), GenesisError> {
    match params.remove(key).zip(number) {
        Some((ParamText(text), number)) if text != number.to_string() => {
            let sentence =
                format!("a genesis must specify its {key} by number, and `{text}` now means {number}");
            Err(GenesisError::new(key, sentence, "Write that number."))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        DevOptions,
        params::{revisions::Revision, runtimes::Runtime},
    };

    /// The development preset under runtime 425 and revision 1. Its file names neither.
    fn first_preset() -> Genesis {
        Genesis::dev(DevOptions::default()).with_runtime(Runtime::FIRST).with_revision(Revision::FIRST)
    }

    /// The file of that preset under runtime 495, with more entries for the network and for its subnet.
    fn file(of_network: &str, of_subnet: &str) -> String {
        let text = first_preset().to_toml();
        let text = text.replacen("[params]\n", &format!("[params]\nruntime = 495\n{of_network}\n"), 1);
        text.replacen("[subnets.params]\n", &format!("[subnets.params]\n{of_subnet}\n"), 1)
    }

    /// Stored chains depend on these hashes.
    #[test]
    fn entries_keep_their_spelling_and_their_hash() {
        let table = [
            ("", "", "10ed16ee58c6"),
            ("revision = 1\nforked_netuid = 0", "tao_reservoir = \"0\"", "b7786d8dc72a"),
            (
                "source_block_hash = \"\"\nemission_gate_bar = \"+7\"",
                "alpha_reservoir = \"007\"",
                "2e31393be1a0",
            ),
            ("revision = 3\nforked_netuid = 1", "owner_cut_accrued = 5_000", "d64b607f9eda"),
        ];
        for (of_network, of_subnet, hash) in table {
            let genesis = Genesis::from_toml(&file(of_network, of_subnet)).expect(of_network);
            assert_eq!(hex::encode(&genesis.hash().0[..6]), hash, "{of_network}");
            assert_eq!(Genesis::from_toml(&genesis.to_toml()), Ok(genesis));
        }
    }

    #[test]
    fn a_file_gives_its_entries_to_the_fields() {
        let read = Genesis::from_toml(&file("revision = 3", "tao_reservoir = \"5000\"")).expect("valid");

        let mut expected = Genesis::dev(DevOptions::default()).with_runtime(Runtime::up_to(495));
        expected.revision = "3".parse().ok();
        expected.subnets[0].emission.tao_reservoir = Spelled::new(5_000);
        assert_eq!(read, expected);
    }

    #[test]
    fn a_program_cannot_set_a_field_through_the_parameters() {
        for (key, value) in [(RUNTIME, 495), (REVISION, 2), (GATE_BAR, 1)] {
            let mut genesis = Genesis::dev(DevOptions::default());
            genesis.params.insert(key.to_owned(), value.into());
            assert_eq!(genesis.build().expect_err(key).field, format!("params.{key}"));
        }
    }
}
