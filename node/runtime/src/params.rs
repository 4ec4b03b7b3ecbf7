//! How subtensor encodes the value of a parameter, in its storage item and in its event.
//!
//! taonet handles every parameter as an `i128`. Subtensor gives each its own type, which clients expect.

use taonet_chain::{
    extrinsic::{
        scale_info::{MetaType, meta_type},
        types::{
            FixedI128, FixedU128,
            public::{ConsensusMode, EpochConsensus, I64F64, RecycleOrBurnEnum, TaoRemovalMode},
        },
    },
    params::{Param, ParamId},
};

/// Subtensor's type for a parameter. Its SCALE encoding is the low bytes of the parameter's integer, in little-endian.
pub(crate) struct PublicType {
    /// The name of the type in Rust, such as `u16`.
    pub(crate) name: &'static str,
    /// The description of the type for the metadata.
    pub(crate) meta: fn() -> MetaType,
    /// The length of the encoding.
    bytes: usize,
}

macro_rules! public {
    ($type:ty) => {
        PublicType { name: stringify!($type), meta: meta_type::<$type>, bytes: size_of::<$type>() }
    };
}

impl PublicType {
    /// The type of a parameter. It follows from the parameter's Rust type (`kind`), with a few exceptions by name.
    pub(crate) fn of(param: &Param) -> PublicType {
        match (param.id, param.kind) {
            (ParamId::recycle_withheld, _) => public!(RecycleOrBurnEnum),
            (ParamId::tao_removal_mode, _) => public!(TaoRemovalMode),
            (ParamId::epoch_consensus, _) => public!(EpochConsensus),
            (ParamId::liquid_alpha_consensus_mode, _) => public!(ConsensusMode),
            (ParamId::coldkey_swap_delay | ParamId::coldkey_swap_reannounce_delay, _) | (_, "u32") => {
                public!(u32)
            }
            (ParamId::subnet_moving_alpha, _) => public!(FixedI128),
            (_, "i128") => public!(I64F64),
            (_, "u128") => public!(FixedU128),
            (_, "bool") => public!(bool),
            (_, "u8") => public!(u8),
            (_, "u16") => public!(u16),
            (_, "i16") => public!(i16),
            _ => public!(u64),
        }
    }

    pub(crate) fn encode(&self, value: i128) -> Vec<u8> {
        value.to_le_bytes()[..self.bytes].to_vec()
    }

    /// Decodes a value; `None` if `bytes` has the wrong length. Values above `i128::MAX` are capped.
    pub(crate) fn decode(&self, bytes: &[u8]) -> Option<i128> {
        if bytes.len() != self.bytes {
            return None;
        }

        let bits = bytes.iter().rfold(0u128, |bits, byte| bits << 8 | u128::from(*byte));
        // The signed types need their sign restored.
        Some(match self.name {
            "i16" => i16::from_le_bytes(*bytes.first_chunk()?).into(),
            "FixedI128" | "I64F64" => bits.cast_signed(),
            _ => i128::try_from(bits).unwrap_or(i128::MAX),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs};
    use taonet_chain::params::{AddedNetworkParams, AddedSubnetParams, Param, WhoMaySet};

    /// A place that names parameters, because it has a fact of subtensor that their rows lack.
    struct Place {
        /// A file or a folder.
        path: &'static str,
        /// The text after which the list begins.
        after: &'static str,
        is_only_for_owners: bool,
        /// The parameters that subtensor does not have there.
        except: &'static str,
    }

    const PLACES: [Place; 5] = [
        Place {
            path: "../../chain/src/extensions/substrate/extrinsic/calls.rs",
            after: "",
            is_only_for_owners: false,
            except: "all_precompiles",
        },
        Place {
            path: "src/events/table.rs",
            after: "parameters! {",
            is_only_for_owners: false,
            except: "all_precompiles emission_bar_quantile emission_bar_rank emission_gate_exponent \
                evm_chain_id evm_whitelist_disabled max_mechanism_count",
        },
        Place {
            path: "src/storage/readers.rs",
            after: "owner_clocks! {",
            is_only_for_owners: true,
            except: "",
        },
        Place {
            path: "src/apis/subnets.rs",
            after: "hyperparams! {",
            is_only_for_owners: true,
            except: "liquid_alpha_consensus_mode pow_registration_allowed",
        },
        Place {
            path: "../../chain/src/extensions/evm/contracts/precompiles",
            after: "",
            is_only_for_owners: true,
            except: "",
        },
    ];

    /// The added parameters whose rows name no storage item.
    const WITHOUT_ITEM: &str = "all_precompiles evm_chain_id evm_key_rate_limit evm_whitelist_disabled \
        loopback_axons mechanisms_rate_limit public_timelocks runtime split_burn split_owner split_recycle \
        split_validator takeover_age wrapped_balances restrict_dev sdk_reveal_timing pool_claim_block";

    fn names(text: &str, param: &Param) -> bool {
        text.split(|letter: char| letter != '_' && !letter.is_alphanumeric()).any(|word| word == param.name)
    }

    fn added() -> impl Iterator<Item = &'static Param> {
        Param::all().filter(|param| {
            AddedSubnetParams::DEFAULT.get(param.id).or(AddedNetworkParams::DEFAULT.get(param.id)).is_some()
        })
    }

    #[test]
    fn a_new_parameter_is_in_all_its_places() {
        let unnamed = added().filter(|param| param.storage_item().is_some() == names(WITHOUT_ITEM, param));
        let mut wrong = Vec::from_iter(unnamed.map(|param| format!("{param}: the column `as` of its row")));
        for Place { path, after, is_only_for_owners, except } in PLACES {
            let files = match fs::read_dir(path) {
                Ok(folder) => folder.map(|file| file.expect(path).path()).collect(),
                Err(_) => vec![path.into()],
            };
            let text = String::from_iter(files.iter().map(|file| fs::read_to_string(file).expect(path)));
            let (_, list) = text.split_once(after).expect(path);
            let needed = added().filter(|param| match param.who {
                WhoMaySet::Owner(..) => true,
                WhoMaySet::Root => !is_only_for_owners,
                WhoMaySet::Fixed | WhoMaySet::Constant => false,
            });
            let missing = needed.filter(|param| names(list, param) == names(except, param));
            wrong.extend(missing.map(|param| format!("{param}: {path} {after}")));
        }
        assert!(wrong.is_empty(), "name each there, or else among this test's exceptions: {wrong:#?}");
    }

    #[test]
    fn a_storage_item_has_one_parameter() {
        let mut seen = BTreeSet::new();
        Param::all().filter_map(Param::storage_item).for_each(|item| assert!(seen.insert(item), "{item}"));
    }
}
