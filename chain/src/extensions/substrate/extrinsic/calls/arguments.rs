//! Arguments that can be well-formed and still ask for something that this network does not model. Each has mainnet's
//! type in the metadata, and is decoded far enough to name what is refused.

use super::{
    RuntimeCall,
    reader::{Argument, Reader},
};
use crate::{
    DecodeError::{self, Unavailable},
    crypto::AccountId,
    extensions::substrate::extrinsic::types,
};
use parity_scale_codec as codec;
use parity_scale_codec::{Compact, Decode, Input};
use scale_info::{Type, TypeInfo};

/// An account, unless it is given in another form of address.
pub(super) struct MultiAddress(pub(super) Result<AccountId, DecodeError>);

impl Decode for MultiAddress {
    fn decode<I: Input>(input: &mut I) -> Result<MultiAddress, codec::Error> {
        // Only the form `Id` is supported. The bytes of the others (`Index`, `Raw`, `Address32`, `Address20`) are
        // skipped.
        match input.read_byte()? {
            0 => return Ok(MultiAddress(Ok(Decode::decode(input)?))),
            1 => {}
            2 => drop(Vec::<u8>::decode(input)?),
            3 => input.read(&mut [0; 32])?,
            4 => input.read(&mut [0; 20])?,
            _ => return Err("unknown address format".into()),
        }
        Ok(MultiAddress(Err(Unavailable("a call with a MultiAddress other than Id"))))
    }
}

/// The calls of a batch, up to the first that is refused. Where that call ends is not known.
pub(super) struct Calls(pub(super) Vec<RuntimeCall>);

impl Argument for Calls {
    fn read(input: &mut Reader<'_>) -> Result<Calls, codec::Error> {
        let mut calls: Vec<RuntimeCall> = Vec::new();

        // A list counts as one level for the decoder's limit on nesting.
        input.descend_ref()?;
        for _ in 0..Compact::<u32>::decode(input)?.0 {
            if calls.last().is_some_and(|last| last.0.is_err()) {
                break;
            }
            calls.push(RuntimeCall::read(input)?);
        }
        input.ascend_ref();

        Ok(Calls(calls))
    }
}

/// The weight that follows a call. It means nothing here, and a refused call leaves no bytes for it.
pub(super) struct Weight;

impl Decode for Weight {
    fn decode<I: Input>(input: &mut I) -> Result<Weight, codec::Error> {
        if input.remaining_len()? != Some(0) {
            types::public::Weight::decode(input)?;
        }
        Ok(Weight)
    }
}

/// Gives each type on the left the metadata of the type on the right.
macro_rules! described_as {
    ($($name:ident = $public:ty;)*) => {$(
        impl TypeInfo for $name {
            type Identity = <$public as TypeInfo>::Identity;

            #[inline]
            fn type_info() -> Type {
                <$public>::type_info()
            }
        }
    )*};
}

described_as! {
    MultiAddress = types::MultiAddress;
    Calls = Vec<RuntimeCall>;
    Weight = types::public::Weight;
}
