//! How the public network encodes the value of a parameter, in its storage item and in its event.

use taonet_chain::{
    extrinsic::{
        scale_info::{MetaType, meta_type},
        types::{
            FixedI128, FixedU128,
            public::{ConsensusMode, EpochConsensus, RecycleOrBurnEnum},
        },
    },
    params::{Param, ParamId},
};

/// A type whose encoding is the low bytes of a parameter's integer.
pub(crate) struct PublicType {
    pub(crate) name: &'static str,
    pub(crate) meta: fn() -> MetaType,
    bytes: usize,
}

macro_rules! public {
    ($type:ty) => {
        PublicType { name: stringify!($type), meta: meta_type::<$type>, bytes: size_of::<$type>() }
    };
}

impl PublicType {
    pub(crate) fn of(param: &Param) -> PublicType {
        match (param.id, param.kind) {
            (ParamId::recycle_withheld, _) => public!(RecycleOrBurnEnum),
            (ParamId::epoch_consensus, _) => public!(EpochConsensus),
            (ParamId::liquid_alpha_consensus_mode, _) => public!(ConsensusMode),
            (ParamId::coldkey_swap_delay | ParamId::coldkey_swap_reannounce_delay, _) | (_, "u32") => {
                public!(u32)
            }
            (ParamId::subnet_moving_alpha, _) | (_, "i128") => public!(FixedI128),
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

    /// The integer, up to the largest `i128`; `None` if `bytes` have another length than this type.
    pub(crate) fn decode(&self, bytes: &[u8]) -> Option<i128> {
        if bytes.len() != self.bytes {
            return None;
        }
        let bits = bytes.iter().rfold(0u128, |bits, byte| bits << 8 | u128::from(*byte));
        Some(match self.name {
            "i16" => i16::from_le_bytes(*bytes.first_chunk()?).into(),
            "FixedI128" => bits.cast_signed(),
            _ => i128::try_from(bits).unwrap_or(i128::MAX),
        })
    }
}
