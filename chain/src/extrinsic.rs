//! Extrinsics: transactions in the format of Substrate, as the wallets and tools of the public network sign them.
//!
//! Rules:
//! 1. The format is version 4: `length | 0x84 | 0x00 account | scheme signature | era | nonce | tip | call`, with
//!    compact integers for length, nonce and tip. The scheme is ed25519 or sr25519.
//! 2. The signature covers `call | era | nonce | tip | spec version | transaction version | genesis hash | hash of the
//!    block of birth`, or the BLAKE2b-256 hash of these bytes if they are more than 256. Nodes check it from the bytes
//!    that the signer sent.
//! 3. An era names its first block, the block of birth, only modulo its period. So the node that accepts an extrinsic
//!    adds that block's height and hash, and every block checks them against the last 256 blocks. Nobody can change the
//!    window of an expired extrinsic.
//! 4. With sr25519 anybody can sign for the account of 32 zero bytes. So neither that one nor the account of a subnet
//!    can be a signer.
//! 5. The fee follows from the decoded call. So a call cannot have more bytes than that fee pays for.
//!
//! Deviation: there are no extensions besides the six that the signature covers here.

pub mod calls;
pub mod types;

use crate::{
    Head,
    crypto::{AccountId, Hash, Signature},
    error::errors,
    ledger::accounts,
    transaction::{BYTES_PER_COST, Body, MAX_TRANSACTION_BYTES},
};
use blake2::{Blake2b, Digest, digest::consts::U32};
use borsh::{BorshDeserialize, BorshSerialize};
use calls::RuntimeCall;
use parity_scale_codec::{Compact, Decode, DecodeLimit, Encode};
use taonet_subnets::amount::Tao;
use types::MultiSignature;

/// The version of the calls that extrinsics can make, and of everything else in the metadata. Tools keep the metadata
/// of a version, so it must change with them.
pub const SPEC_VERSION: u32 = 2;

/// The version of the format that signatures cover.
pub const TRANSACTION_VERSION: u32 = 1;

/// The longest era in blocks, which is the number of block hashes that the state keeps.
pub const MAX_ERA: u64 = 256;

/// The first byte after the length: signed, version 4.
const SIGNED: u8 = 0x84;

/// The first bytes of a call of `MevShield.submit_encrypted`.
const ENCRYPTED: [u8; 2] = [30, 1];

/// How deep calls can contain others: governance makes a batch of calls.
const MAX_DEPTH: u32 = 4;

/// Signed bytes longer than this are hashed.
const MAX_SIGNED_BYTES: usize = 256;

errors! {
    /// Why an extrinsic cannot be a transaction here.
    ExtrinsicError {
        Format "the extrinsic is not signed, not of version 4, or cut off";
        TooLong "an extrinsic has at most {MAX_TRANSACTION_BYTES} bytes";
        Padded "the call has bytes without an effect, such as repeated members of a set; leave them out";
        Signer "nobody can sign for this account";
        Era "the era of the extrinsic is longer than {MAX_ERA} blocks, or does not begin with the named block";
        Call "the call of the extrinsic cannot be decoded; connect again to read the current metadata";
        Unavailable(call: &'static str) "{call} cannot be called on this network";
        Nested "a call inside a batch is a batch itself, or for development";
        UnequalLists "the lists of revealed weights have different lengths";
        NotText "a text is not UTF-8";
        Beacon "weights that are sealed to the public randomness beacon cannot be opened here; switch \
            commit_reveal_weights_enabled off, or commit by hash";
    }
}

/// An extrinsic, and what its signature covers besides it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Extrinsic {
    /// The genesis hash of the network for which it is signed.
    pub genesis: Hash,
    /// The version of the metadata that the signer read.
    pub spec_version: u32,
    /// The height of the block of birth; 0 for one that never expires.
    pub birth: u64,
    /// The hash of that block; for height 0 the genesis hash.
    pub birth_hash: Hash,
    /// The extrinsic as its signer sent it, with its length.
    pub bytes: Vec<u8>,
}

/// The heights at which an extrinsic is valid: from a height that is `phase` modulo `period` on, for `period` blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Era {
    /// The number of blocks, a power of two.
    pub period: u64,
    /// The height of birth modulo the period.
    pub phase: u64,
}

impl Era {
    /// The era in the first bytes of `input`; `None` for an extrinsic that never expires.
    fn read(input: &mut &[u8]) -> Result<Option<Era>, ExtrinsicError> {
        let first = u8::decode(input).map_err(|_| ExtrinsicError::Format)?;
        if first == 0 {
            return Ok(None);
        }
        let second = u8::decode(input).map_err(|_| ExtrinsicError::Format)?;
        let bits = u16::from_le_bytes([first, second]);
        // Above 4,096 blocks the phase is coarser, but such eras are refused.
        let (period, phase) = (2u64 << (bits & 15), u64::from(bits >> 4));
        if (4..=MAX_ERA).contains(&period) && phase < period {
            Ok(Some(Era { period, phase }))
        } else {
            Err(ExtrinsicError::Era)
        }
    }

    /// The height of birth of an extrinsic that was signed at or shortly before height `now`.
    pub fn birth(&self, now: u64) -> u64 {
        let back = now.saturating_sub(self.phase) % self.period;
        now.max(self.phase).saturating_sub(back)
    }
}

/// The parts of an extrinsic.
struct Parts<'a> {
    signer: AccountId,
    signature: MultiSignature,
    era: Option<Era>,
    nonce: u32,
    tip: u64,
    /// Era, nonce and tip as they are encoded.
    extensions: &'a [u8],
    call: &'a [u8],
}

impl<'a> Parts<'a> {
    fn read(bytes: &'a [u8]) -> Result<Parts<'a>, ExtrinsicError> {
        if bytes.len() > MAX_TRANSACTION_BYTES {
            return Err(ExtrinsicError::TooLong);
        }
        let format = |_| ExtrinsicError::Format;
        let input = &mut &*bytes;
        let Compact(length) = Compact::<u32>::decode(input).map_err(format)?;
        let version = <[u8; 2]>::decode(input).map_err(format)?;
        // The second byte is the form of the address: the account itself.
        if length as usize != input.len().saturating_add(2) || version != [SIGNED, 0] {
            return Err(ExtrinsicError::Format);
        }
        let (signer, signature) = Decode::decode(input).map_err(format)?;
        if signer == accounts::BURN_ACCOUNT || accounts::is_subnet_account(&signer) {
            return Err(ExtrinsicError::Signer);
        }
        let rest = *input;
        let era = Era::read(input)?;
        let (nonce, tip) = <(Compact<u32>, Compact<u64>)>::decode(input).map_err(format)?;
        let (extensions, call) = rest.split_at(rest.len().saturating_sub(input.len()));
        Ok(Parts { signer, signature, era, nonce: nonce.0, tip: tip.0, extensions, call })
    }
}

/// The era of an extrinsic; `None` if it never expires.
///
/// # Errors
/// Why the bytes are not an extrinsic.
pub fn era(bytes: &[u8]) -> Result<Option<Era>, ExtrinsicError> {
    Parts::read(bytes).map(|parts| parts.era)
}

impl Extrinsic {
    /// What the extrinsic asks for, in the terms of this network.
    ///
    /// # Errors
    /// The first part that is invalid.
    pub fn decode(&self) -> Result<Body, ExtrinsicError> {
        let parts = Parts::read(&self.bytes)?;
        let valid_until = match parts.era {
            Some(Era { period, phase }) if self.birth % period == phase => {
                self.birth.saturating_add(period - 1)
            }
            None if self.birth == 0 && self.birth_hash == self.genesis => u64::MAX,
            _ => return Err(ExtrinsicError::Era),
        };
        let call = RuntimeCall::decode_all_with_depth_limit(MAX_DEPTH, &mut &*parts.call);
        let body = Body {
            signer: parts.signer,
            nonce: parts.nonce.into(),
            genesis: self.genesis,
            valid_from: self.birth,
            valid_until,
            tip: Tao::new(parts.tip),
            call: call.map_err(|_| ExtrinsicError::Call)?.0?,
        };
        let is_paid = parts.call.len() as u64 / BYTES_PER_COST <= body.cost();
        if is_paid { Ok(body) } else { Err(ExtrinsicError::Padded) }
    }

    /// Whether the signature is the signer's.
    pub fn verify(&self) -> bool {
        let Ok(parts) = Parts::read(&self.bytes) else { return false };
        let mut signed = [parts.call, parts.extensions].concat();
        (self.spec_version, TRANSACTION_VERSION, self.genesis, self.birth_hash).encode_to(&mut signed);
        if signed.len() > MAX_SIGNED_BYTES {
            signed = blake2_256(&signed).0.to_vec();
        }
        match parts.signature {
            MultiSignature::Ed25519(bytes) => parts.signer.verify_raw(&signed, &Signature(bytes)),
            MultiSignature::Sr25519(bytes) => parts.signer.verify_sr25519(&signed, &Signature(bytes)),
        }
    }

    /// Whether the extrinsic is signed for a block after `head`, or for another block of that height. The state knows
    /// only the hashes of earlier blocks, so a mempool needs this check too.
    pub fn contradicts(&self, head: &Head) -> bool {
        self.birth > head.height || self.birth == head.height && self.birth_hash != head.id
    }

    /// The number of the pallet of the call.
    pub fn pallet(&self) -> Option<u8> {
        Parts::read(&self.bytes).ok()?.call.first().copied()
    }

    /// The encrypted extrinsic that this one contains; `None` if it is another call.
    pub fn encrypted(&self) -> Option<Vec<u8>> {
        let mut bytes = Parts::read(&self.bytes).ok()?.call.strip_prefix(&ENCRYPTED)?;
        Vec::decode(&mut bytes).ok()
    }

    /// The hash by which the tools of the public network know the extrinsic: BLAKE2b-256 of its bytes.
    pub fn hash(&self) -> Hash {
        blake2_256(&self.bytes)
    }
}

/// BLAKE2b-256, the hash of the public network.
pub fn blake2_256(bytes: &[u8]) -> Hash {
    Hash(Blake2b::<U32>::digest(bytes).into())
}

#[cfg(test)]
mod tests;
