//! What an extrinsic asks for, as a tree of calls that keeps its batches, its proxies and its `Sudo.sudo`.
//!
//! `substrate/origins.rs` executes a request. Its *origin* is the signing account, or *root* inside `Sudo.sudo`, and a
//! call fails with `BadOrigin` if `Accepts` excludes that origin. An encoded call begins with two bytes, the numbers of
//! its pallet and of itself. The numbers in this file must match the table in `calls.rs`, which decodes single calls.
//!
//! Rules:
//! 1. The body of the transaction has the same calls without `Sudo.sudo`. Admission and fees read the body; execution
//!    reads the [`Request`].
//! 2. An extrinsic that was signed for a metadata version below [`FIRST_WITH_ORIGINS`] has no request. Its body runs
//!    like a native transaction, so that stored blocks keep their results. That gives no key a right that it does not
//!    have in a native transaction.

use super::{
    Edition, Extrinsic, MAX_DEPTH, blake2_256,
    calls::{ONLY_IN_EXTRINSICS, SUDO, first_call},
    types::public::Weight,
};
use crate::{
    call::{BatchMode, Call, Inner},
    crypto::Hash,
    params::Param,
};
use parity_scale_codec::{Compact, Decode, Encode};

/// The first version of the metadata in which rights follow the origin.
const FIRST_WITH_ORIGINS: u32 = 6;

// The numbers of pallets.
const SYSTEM: u8 = 0;
const UTILITY: u8 = 11;

const SUDO_UNCHECKED_WEIGHT: [u8; 2] = [SUDO, 1];
const SUDO_AS: [u8; 2] = [SUDO, 3];

// The numbers of pallet and call of `SubtensorModule.set_tempo` and `AdminUtils.sudo_set_tempo`.
const SET_TEMPO: [u8; 2] = [7, 139];
const SUDO_SET_TEMPO: [u8; 2] = [19, 30];

/// `SubtensorModule.set_tempo` and `set_activity_cutoff_factor`, which succeed and do nothing.
const RETIRED: [[u8; 2]; 2] = [SET_TEMPO, [7, 140]];

/// A call of mainnet.
pub(crate) enum Request {
    /// A call without inner calls, and the origins that it accepts.
    Call(Call, Accepts),
    /// Like `Call`, for a call that is accepted and ignored. Only runtime 425 still makes it.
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

/// The calls that can be read: those of an edition, except for those with these numbers.
#[derive(Clone, Copy)]
struct Known<'a> {
    edition: Edition,
    except: &'a [[u8; 2]],
}

impl Extrinsic {
    /// The request; `None` if the extrinsic was signed for an older metadata, and runs like a native transaction.
    pub(crate) fn request(&self) -> Option<Request> {
        if self.spec_version < FIRST_WITH_ORIGINS {
            return None;
        }

        let parts = self.parts().ok()?;
        Request::read(&mut &*parts.call, MAX_DEPTH, Known { edition: self.edition(), except: &[] })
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
    /// Decodes a call for the proxy precompile; `None` if it is invalid, not modelled, or contains the call `unknown`,
    /// which the precompile could not decode under an old revision of the rules.
    pub(crate) fn decode(mut bytes: &[u8], edition: Edition, unknown: Option<[u8; 2]>) -> Option<Request> {
        let except = &Vec::from_iter(ONLY_IN_EXTRINSICS.into_iter().chain(unknown));
        Request::read(&mut bytes, MAX_DEPTH, Known { edition, except })
    }

    /// Takes one call off the front of `input`. `depth` is how many more levels calls may be nested.
    fn read(input: &mut &[u8], depth: u32, known: Known<'_>) -> Option<Request> {
        let (&numbers, arguments) = input.split_first_chunk::<2>()?;
        if known.except.contains(&numbers) {
            return None;
        }

        let mode = match numbers {
            [SUDO, 0] | SUDO_UNCHECKED_WEIGHT => {
                *input = arguments;
                let inner = Request::read(input, depth.checked_sub(1)?, known)?;
                if numbers == SUDO_UNCHECKED_WEIGHT && !input.is_empty() {
                    Weight::decode(input).ok()?;
                }
                return Some(Request::Sudo(Box::new(inner)));
            }
            SUDO_AS => {
                return Some(Request::Sudo(Box::new(Request::read_call_or_proxy(input, depth, known)?)));
            }
            [UTILITY, 0] => BatchMode::Stop,
            [UTILITY, 2] => BatchMode::All,
            [UTILITY, 4] => BatchMode::Force,
            _ => return Request::read_call_or_proxy(input, depth, known),
        };

        // A batch is a count, followed by that many calls.
        *input = arguments;
        let depth = depth.checked_sub(1)?;
        let Compact(count) = Compact::<u32>::decode(input).ok()?;
        let requests = (0..count).map(|_| Request::read(input, depth, known)).collect::<Option<_>>()?;
        Some(Request::Batch(requests, mode))
    }

    /// Like `read`, for any call that is neither a batch nor `Sudo.sudo`.
    fn read_call_or_proxy(input: &mut &[u8], depth: u32, known: Known<'_>) -> Option<Request> {
        let (&numbers, arguments) = input.split_first_chunk::<2>()?;
        let call = first_call(input, depth, known.edition).ok()?;

        // In a proxy's call, the inner call follows one or two addresses of 33 bytes and the optional type.
        let before_inner = match &call {
            Call::Proxy { force_proxy_type, .. } => 33 + force_proxy_type.encoded_size(),
            Call::ProxyAnnounced { force_proxy_type, .. } => 66 + force_proxy_type.encoded_size(),
            _ => {
                let accepts = accepts(numbers, &call);
                let request = if RETIRED.contains(&numbers) { Request::Retired } else { Request::Call };
                return Some(request(call, accepts));
            }
        };

        // Read the inner call again, this time as a request. An announcement names it by the hash of its bytes.
        let end = arguments.len().checked_sub(input.len())?;
        let bytes = arguments.get(before_inner..end)?;
        let inner = Request::read(&mut &*bytes, depth.checked_sub(1)?, known)?;
        Some(Request::Proxy(call, blake2_256(bytes), Box::new(inner)))
    }
}

/// The origins that may make a call. `numbers` are those of its pallet and of the call itself.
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
