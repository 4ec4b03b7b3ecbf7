//! What the extrinsics in the blocks of release 0.1.0 mean. Nodes execute such blocks again, so that must not change.

use super::Extrinsic;
use crate::call::{Call, Field, Inner};

/// The first version of the metadata in which the fields `None` and `BigRaw` of a commitment keep their kind.
const FIRST_WITH_ALL_FIELDS: u32 = 6;

impl Extrinsic {
    /// The decoded call, as the version of the metadata that the signer read has translated it.
    pub(crate) fn as_signed(&self, call: Call) -> Call {
        if self.spec_version < FIRST_WITH_ALL_FIELDS { with_raw_fields(call) } else { call }
    }
}

/// Translates commitments as the older versions did, in which `None` and `BigRaw` became plain `Raw` fields.
fn with_raw_fields(call: Call) -> Call {
    let raw = |field| match field {
        Field::Empty => Field::Raw(Vec::new()),
        Field::BigRaw(bytes) => Field::Raw(bytes),
        other => other,
    };

    match call {
        Call::SetCommitment { netuid, fields } => {
            Call::SetCommitment { netuid, fields: fields.into_iter().map(raw).collect() }
        }
        Call::Batch { calls, mode } => {
            let inner = |inner: Inner| Inner::nested(with_raw_fields(inner.call().clone())).unwrap_or(inner);
            Call::Batch { calls: calls.into_iter().map(inner).collect(), mode }
        }
        other => other,
    }
}
