//! Reads an encoded call as one edition of the metadata describes it, and so also the calls inside it.

use super::{RuntimeCall, read_call};
use crate::{DecodeError, call::Call, extensions::substrate::extrinsic::Edition};
use parity_scale_codec::{Decode, Error, Input};

/// The unread bytes of a call.
pub(super) struct Reader<'a> {
    bytes: &'a [u8],
    /// How many more levels calls and lists may be nested.
    depth: u32,
    pub(super) edition: Edition,
}

impl Input for Reader<'_> {
    fn remaining_len(&mut self) -> Result<Option<usize>, Error> {
        self.bytes.remaining_len()
    }

    fn read(&mut self, into: &mut [u8]) -> Result<(), Error> {
        Input::read(&mut self.bytes, into)
    }

    fn descend_ref(&mut self) -> Result<(), Error> {
        self.depth = self.depth.checked_sub(1).ok_or("the call is nested too deeply")?;
        Ok(())
    }

    fn ascend_ref(&mut self) {
        self.depth += 1;
    }
}

/// A type that an argument can have. Unlike `Decode`, it can pass the edition on to an inner call.
pub(super) trait Argument: Sized {
    fn read(input: &mut Reader<'_>) -> Result<Self, Error>;
}

impl<T: Decode> Argument for T {
    fn read(input: &mut Reader<'_>) -> Result<T, Error> {
        T::decode(input)
    }
}

impl Argument for RuntimeCall {
    fn read(input: &mut Reader<'_>) -> Result<RuntimeCall, Error> {
        match read_call(input) {
            Ok(call) if input.edition.has(call.availability()) => Ok(RuntimeCall(Ok(call))),
            Ok(_) | Err(DecodeError::UndecodableCall) => Err("invalid call".into()),
            Err(refusal) => {
                // The arguments of a refused call may be unread. The rest of the extrinsic no longer matters.
                input.bytes = &[];
                Ok(RuntimeCall(Err(refusal)))
            }
        }
    }
}

impl Argument for Box<RuntimeCall> {
    fn read(input: &mut Reader<'_>) -> Result<Box<RuntimeCall>, Error> {
        input.descend_ref()?;
        let call = RuntimeCall::read(input)?;
        input.ascend_ref();
        Ok(Box::new(call))
    }
}

/// Reads an argument. It is not inlined, which keeps the build short.
#[inline(never)]
pub(super) fn read<T: Argument>(input: &mut Reader<'_>) -> Result<T, DecodeError> {
    T::read(input).map_err(|_| DecodeError::UndecodableCall)
}

/// Takes a call off the front of `input`. Its calls and lists may be nested `depth` levels deep.
pub(crate) fn first_call(input: &mut &[u8], depth: u32, edition: Edition) -> Result<Call, DecodeError> {
    let mut reader = Reader { bytes: input, depth, edition };
    let call = read::<RuntimeCall>(&mut reader)?;
    *input = reader.bytes;
    call.0
}
