//! The timelock encryption of drand, in which the official SDK seals weights and commitments.
//!
//! Mainnet opens such bytes with the signature that the drand beacon publishes for a round. This network never asks
//! drand. Its *shim* makes the SDK encrypt for round 1, whose signature is a constant, and name a block height as the
//! round. So the bytes have the real format, but they are no secret.
//!
//! Rules:
//! 1. The format is `U | list V | list W | list (list ciphertext | list nonce) | list name`. `U` is a compressed point
//!    of G2 on the curve BLS12-381. A *list* is a length of 8 little-endian bytes, followed by that many bytes.
//! 2. `sigma` is `V xor sha256(pairing(signature, U))`, and the key is `W xor sha256(sigma)`. `U` must be the generator
//!    times `sha256(sigma | key)`. The cipher is AES-256-GCM.
//! 3. An *envelope* is the SCALE encoding of such bytes and a round. Only commitments can have one.
//! 4. A round is a block height. But a round that can only be one of drand's own stands for its time ([`Due`]).
//! 5. Bytes are *padded* if spare bytes follow the nonce in its list, or follow the name. Subtensor ignores both in a
//!    commit of weights, and only the first kind in a commitment.

use aes_gcm::{Aes256Gcm, KeyInit, aead::Aead};
use blst::{
    blst_fp12,
    min_sig::{PublicKey, SecretKey, Signature},
};
use borsh::{BorshDeserialize, BorshSerialize};
use parity_scale_codec::{Compact, Decode};
use serde::Serialize;
use sha2::{Digest, Sha256};

/// The signature of round 1 of drand's *quicknet*.
pub(crate) const SIGNATURE: [u8; 48] = [
    0xb5, 0x5e, 0x7c, 0xb2, 0xd5, 0xc6, 0x13, 0xee, 0x0b, 0x2e, 0x28, 0xd6, 0x75, 0x0a, 0xab, 0xbb, 0x78,
    0xc3, 0x9d, 0xcc, 0x96, 0xbd, 0x9d, 0x38, 0xc2, 0xc2, 0xe1, 0x21, 0x98, 0xdf, 0x95, 0x57, 0x1d, 0xe8,
    0xe8, 0xe4, 0x02, 0xa0, 0xcc, 0x48, 0x87, 0x1c, 0x70, 0x89, 0xa2, 0xb3, 0xaf, 0x4b,
];

/// The number of bytes that sealing adds to a payload.
pub const SEAL_BYTES: usize = 244;

/// The work of sealed bytes, in units of cost. They are opened twice: when they are submitted, to see whether this
/// network has their key, and when their round has come.
pub(crate) const COST: u64 = 2 * 1_300;

/// The order of the curve's groups, as its upper and lower half.
const ORDER: (u128, u128) =
    (0x73ed_a753_299d_7d48_3339_d808_09a1_d805, 0x53bd_a402_fffe_5bfe_ffff_ffff_0000_0001);

/// When drand published round 1, in milliseconds since the Unix epoch, and the time between two rounds.
const START_MS: u64 = 1_692_803_367_000;
const PERIOD_MS: u64 = 3_000;

/// drand passed this round in 2026.
const RECENT_ROUND: u64 = 30_000_000;

/// No timelock that counts in blocks is taken to be longer than this, once its round is a recent one of drand too.
const LONGEST_WAIT: u64 = 1_000_000;

/// When a round comes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// In the block of this height.
    Height(u64),
    /// In the first block with at least this timestamp, in milliseconds. SDK 11 takes rounds from the clock.
    Time(u64),
}

impl Due {
    /// The meaning of a round that is named in the block at `height`.
    pub const fn of(round: u64, height: u64) -> Due {
        if round >= RECENT_ROUND && round.saturating_sub(height) > LONGEST_WAIT {
            Due::Time(START_MS.saturating_add((round - 1).saturating_mul(PERIOD_MS)))
        } else {
            Due::Height(round)
        }
    }

    /// Whether the round has come in a block with this height and timestamp.
    pub const fn has_come(self, height: u64, timestamp_ms: u64) -> bool {
        match self {
            Due::Height(due) => due <= height,
            Due::Time(due) => due <= timestamp_ms,
        }
    }
}

/// Why a timelocked field of a commitment could not be revealed. The names are subtensor's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
pub enum RevealFailure {
    /// The bytes do not have drand's format.
    CiphertextDeserialize,
    /// The bytes were changed after they were encrypted.
    Decrypt,
    /// The payload is empty.
    EmptyPlaintext,
}

/// Bytes in drand's format.
#[derive(Clone, Copy, Debug)]
pub struct Ciphertext<'a> {
    u: &'a [u8; 96],
    v: &'a [u8; 32],
    w: &'a [u8; 32],
    body: &'a [u8],
    nonce: &'a [u8; 12],
    is_padded: bool,
}

impl<'a> Ciphertext<'a> {
    /// Splits bytes into their parts, which takes no time; `None` if they have another format, or are padded.
    pub fn read(bytes: &'a [u8]) -> Option<Ciphertext<'a>> {
        Ciphertext::read_commit(bytes).filter(|sealed| !sealed.is_padded)
    }

    /// Like [`read`](Self::read), for a commit of weights, which may be padded.
    pub fn read_commit(bytes: &'a [u8]) -> Option<Ciphertext<'a>> {
        let (sealed, rest) = Ciphertext::split(bytes)?;
        Some(Ciphertext { is_padded: sealed.is_padded || !rest.is_empty(), ..sealed })
    }

    /// Like [`read`](Self::read), for a field of a commitment, which may be in an envelope, and be padded inside.
    pub fn read_field(bytes: &'a [u8]) -> Option<Ciphertext<'a>> {
        let whole =
            |bytes| Ciphertext::split(bytes).and_then(|(sealed, rest)| rest.is_empty().then_some(sealed));
        whole(bytes).or_else(|| {
            let (mut inner, _round) = bytes.split_last_chunk::<8>()?;
            let Compact(length) = Compact::<u32>::decode(&mut inner).ok()?;
            whole(inner).filter(|_| length as usize == inner.len())
        })
    }

    /// Reads a ciphertext from the front of `bytes`, and returns it with the bytes that follow it.
    fn split(bytes: &'a [u8]) -> Option<(Ciphertext<'a>, &'a [u8])> {
        let (u, mut rest) = bytes.split_first_chunk()?;
        let v = list(&mut rest)?.try_into().ok()?;
        let w = list(&mut rest)?.try_into().ok()?;

        let mut inner = list(&mut rest)?;
        let body = list(&mut inner)?;
        let nonce = list(&mut inner)?.try_into().ok()?;

        // Subtensor ignores the name of the cipher.
        list(&mut rest)?;
        Some((Ciphertext { u, v, w, body, nonce, is_padded: !inner.is_empty() }, rest))
    }

    /// Whether the bytes have spare ones (rule 5).
    pub(crate) const fn is_padded(&self) -> bool {
        self.is_padded
    }

    /// Whether the bytes were encrypted for the one round whose signature this network has.
    pub fn is_local(&self) -> bool {
        self.key(&SIGNATURE).is_some()
    }

    /// The payload; `None` if the bytes were encrypted for another round than 1, or were changed.
    pub fn open(&self) -> Option<Vec<u8>> {
        self.open_with(&SIGNATURE)
    }

    fn open_with(&self, signature: &[u8; 48]) -> Option<Vec<u8>> {
        Aes256Gcm::new(&self.key(signature)?.into()).decrypt(self.nonce.into(), self.body).ok()
    }

    /// Recovers the AES key with a round's signature; `None` if the bytes were encrypted for another round.
    fn key(&self, signature: &[u8; 48]) -> Option<[u8; 32]> {
        let u = PublicKey::key_validate(self.u).ok()?;
        let sigma = xor(self.v, &hash_of_pairing(signature, &u)?);
        let key = xor(self.w, &sha256(&sigma));

        // Only the right signature gives a `sigma` and a key from which `U` can be computed again.
        (point(&sigma, &key)? == u).then_some(key)
    }
}

/// Encrypts `payload` as the SDK does under the shim.
///
/// ```
/// use taonet_chain::drand::{Ciphertext, seal};
///
/// let sealed = seal(&[7; 32], b"weights").expect("a ciphertext");
/// assert_eq!(Ciphertext::read(&sealed).and_then(|sealed| sealed.open()), Some(b"weights".to_vec()));
/// ```
pub fn seal(entropy: &[u8; 32], payload: &[u8]) -> Option<Vec<u8>> {
    let key = sha256(&[entropy, payload].concat());
    let sigma = sha256(&key);
    let nonce = [0; 12];

    let u = point(&sigma, &key)?;
    let v = xor(&sigma, &hash_of_pairing(&SIGNATURE, &u)?);
    let w = xor(&key, &sha256(&sigma));
    let body = Aes256Gcm::new(&key.into()).encrypt(&nonce.into(), payload).ok()?;

    let list = |bytes: &[u8]| [&(bytes.len() as u64).to_le_bytes()[..], bytes].concat();
    let inner = [list(&body), list(&nonce)].concat();
    Some([u.compress().to_vec(), list(&v), list(&w), list(&inner), list(b"AES_GCM_")].concat())
}

/// Takes a list off the front of `bytes`.
fn list<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (list, rest) = rest.split_at_checked(usize::try_from(u64::from_le_bytes(*length)).ok()?)?;
    *bytes = rest;
    Some(list)
}

/// Hashes a pairing as the SDK's library writes it: twelve little-endian numbers, in another order than `blst` has.
fn hash_of_pairing(signature: &[u8; 48], u: &PublicKey) -> Option<[u8; 32]> {
    let signature = Signature::uncompress(signature).ok()?;
    let pairing = blst_fp12::miller_loop(u.into(), (&signature).into()).final_exp().to_bendian();
    let number = |index: usize| pairing.iter().skip(48 * index).take(48).rev().copied();
    let bytes: Vec<u8> = [0, 1, 4, 5, 8, 9, 2, 3, 6, 7, 10, 11].into_iter().flat_map(number).collect();
    Some(sha256(&bytes))
}

/// The generator of G2 times `sha256(sigma | key)`.
fn point(sigma: &[u8; 32], key: &[u8; 32]) -> Option<PublicKey> {
    let hash = sha256(&[*sigma, *key].concat());

    // Reduce the 256-bit hash modulo the group's order. Both are pairs of an upper and a lower half.
    let mut factor = (u128::from_be_bytes(*hash.first_chunk()?), u128::from_be_bytes(*hash.last_chunk()?));
    while factor >= ORDER {
        let (lower, borrows) = factor.1.overflowing_sub(ORDER.1);
        factor = (factor.0 - ORDER.0 - u128::from(borrows), lower);
    }

    // A public key is the generator times its secret key.
    let factor = SecretKey::from_bytes(&[factor.0.to_be_bytes(), factor.1.to_be_bytes()].concat()).ok()?;
    Some(factor.sk_to_pk())
}

fn sha256(bytes: &[u8]) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

fn xor(left: &[u8; 32], right: &[u8; 32]) -> [u8; 32] {
    let mut result = *left;
    for (byte, other) in result.iter_mut().zip(right) {
        *byte ^= other;
    }
    result
}

#[cfg(test)]
mod tests;
