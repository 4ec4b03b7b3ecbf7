//! What an extrinsic asks for, with its batches, its proxies and its `Sudo.sudo` in place.
//!
//! Rules:
//! 1. The body of the transaction has the same calls without `Sudo.sudo`. Admission and fees read the body; execution
//!    reads the [`Request`].
//! 2. An extrinsic that was signed for a metadata version below [`FIRST_WITH_ORIGINS`] has no request. Its body runs
//!    like a native transaction, so that stored blocks keep their results. That gives no key a right that it does not
//!    have in a native transaction.

use super::{
    Extrinsic, MAX_DEPTH, blake2_256,
    calls::{RuntimeCall, SUDO},
};
use crate::{
    call::{BatchMode, Call, Inner},
    crypto::Hash,
    params::Param,
};
use parity_scale_codec::{Compact, Decode, DecodeLimit, Encode};

/// The first version of the metadata in which rights follow the origin.
const FIRST_WITH_ORIGINS: u32 = 6;

// The numbers of pallets.
const SYSTEM: u8 = 0;
const UTILITY: u8 = 11;

// The numbers of pallet and call of `SubtensorModule.set_tempo` and `AdminUtils.sudo_set_tempo`.
const SET_TEMPO: [u8; 2] = [7, 139];
const SUDO_SET_TEMPO: [u8; 2] = [19, 30];

/// `SubtensorModule.set_tempo` and `set_activity_cutoff_factor`, which do nothing under runtime 495.
const RETIRED: [[u8; 2]; 2] = [SET_TEMPO, [7, 140]];

/// A call of the public network.
pub(crate) enum Request {
    /// A call without inner calls, and the origins that it accepts.
    Call(Call, Accepts),
    /// Like `Call`, for a call that newer runtimes accept and ignore.
    Retired(Call, Accepts),
    /// `Utility.batch`, `batch_all` or `force_batch`.
    Batch(Vec<Request>, BatchMode),
    /// `Proxy.proxy` or `proxy_announced`, with the hash of the inner call's bytes and that call.
    Proxy(Call, Hash, Box<Request>),
    /// `Sudo.sudo`.
    Sudo(Box<Request>),
}

/// The kinds of origin that get as far as the call's own checks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Accepts {
    Account,
    Root,
    Both,
}

impl Extrinsic {
    /// The request; `None` under rule 2.
    pub(crate) fn request(&self) -> Option<Request> {
        let parts = self.parts().ok().filter(|_| self.spec_version >= FIRST_WITH_ORIGINS)?;
        Request::decode(parts.call, None)
    }

    /// Whether the request is a `Sudo.sudo`.
    pub(crate) fn is_sudo(&self) -> bool {
        self.spec_version >= FIRST_WITH_ORIGINS && self.pallet() == Some(SUDO)
    }

    /// The call of the body, given the decoded call. A call without a fee enters a block only if it succeeds, but
    /// `Sudo.sudo` succeeds in any case. So there such a call is priced like a batch.
    pub(crate) fn priced(&self, call: Call) -> Call {
        if !(call.is_free() && self.is_sudo()) {
            return call;
        }
        Call::Batch { calls: Vec::from_iter(Inner::new(call)), mode: BatchMode::All }
    }
}

impl Request {
    /// Decodes a call of the public network; `None` if it is invalid, not modelled, or contains the call `unknown`.
    pub(crate) fn decode(mut bytes: &[u8], unknown: Option<[u8; 2]>) -> Option<Request> {
        Request::read(&mut bytes, MAX_DEPTH, unknown)
    }

    fn read(input: &mut &[u8], depth: u32, unknown: Option<[u8; 2]>) -> Option<Request> {
        let (&numbers, arguments) = input.split_first_chunk::<2>()?;
        let mode = match numbers {
            _ if unknown == Some(numbers) => return None,
            [SUDO, 0] => None,
            [UTILITY, 0] => Some(BatchMode::Stop),
            [UTILITY, 2] => Some(BatchMode::All),
            [UTILITY, 4] => Some(BatchMode::Force),
            _ => {
                let call = RuntimeCall::decode_with_depth_limit(depth, input).ok()?.0.ok()?;
                // An address has 33 bytes.
                let before_inner = match &call {
                    Call::Proxy { force_proxy_type, .. } => 33 + force_proxy_type.encoded_size(),
                    Call::ProxyAnnounced { force_proxy_type, .. } => 66 + force_proxy_type.encoded_size(),
                    _ => {
                        let accepts = accepts(numbers, &call);
                        let request =
                            if RETIRED.contains(&numbers) { Request::Retired } else { Request::Call };
                        return Some(request(call, accepts));
                    }
                };
                let bytes = arguments.get(before_inner..arguments.len().checked_sub(input.len())?)?;
                let inner = Request::read(&mut &*bytes, depth.checked_sub(1)?, unknown)?;
                return Some(Request::Proxy(call, blake2_256(bytes), Box::new(inner)));
            }
        };
        *input = arguments;
        let depth = depth.checked_sub(1)?;
        let Some(mode) = mode else {
            return Some(Request::Sudo(Box::new(Request::read(input, depth, unknown)?)));
        };
        let Compact(count) = Compact::<u32>::decode(input).ok()?;
        Some(Request::Batch(
            (0..count).map(|_| Request::read(input, depth, unknown)).collect::<Option<_>>()?,
            mode,
        ))
    }
}

fn accepts(numbers: [u8; 2], call: &Call) -> Accepts {
    match (numbers, call) {
        (SET_TEMPO, _) => Accepts::Account,
        // Only root may set a tempo outside the owner's range.
        (SUDO_SET_TEMPO, Call::SetParam { param, value, .. })
            if !Param::by_id(*param).is_some_and(|tempo| tempo.allows_owner(*value)) =>
        {
            Accepts::Root
        }
        ([SYSTEM, _], Call::Remark { .. }) | (_, Call::EnterSafeMode) => Accepts::Both,
        _ if call.is_development() => Accepts::Root,
        // Such a call checks itself whether an owner may make it.
        _ if call.is_governing() => Accepts::Both,
        _ => Accepts::Account,
    }
}
