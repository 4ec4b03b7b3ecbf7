//! The beacon provides timelock encryption (yuma.md section 10.4). To *seal* bytes to a round means to encrypt them
//! with the public key of that round. They can be *opened* (decrypted) once the chain reaches the round.
//!
//! Mainnet seals weights to rounds of an external beacon. Here the chain is its own beacon, so that
//! timelocked weights work offline.
//!
//! Rules:
//! 1. Each block height is one beacon round. The header at that height contains the round's secret ([`round_secret`]),
//!    which is an X25519 private key. Everybody can compute the matching public key in advance ([`round_key`]).
//! 2. Sealed bytes consist of a one-time public key and the ciphertext. The cipher is ChaCha20-Poly1305. Its key is a
//!    hash of the Diffie-Hellman secret between the one-time key and the round's key. Each cipher key is used once, so
//!    the nonce is zero.
//! 3. The official SDK seals in another format, which [`crate::drand`] opens. Its rounds are heights too.
//!
//! Deviation: the round secrets are derived from the genesis hash, which is public. So anybody can decrypt sealed bytes
//! early. This beacon imitates the timing of mainnet's reveals, but it does not keep the weights secret.

use crate::{
    crypto::{Domain, Hash},
    extensions::drand::Ciphertext,
};
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, aead::Aead};
use x25519_dalek::{X25519_BASEPOINT_BYTES, x25519};

/// The secret of the beacon round at `height`. It is derived from public data, so a network needs no external service.
pub fn round_secret(genesis: &Hash, height: u64) -> [u8; 32] {
    Hash::of_value(Domain::SEED, &("beacon", genesis, height)).0
}

/// The public key of a round. Pass it to [`seal`].
pub fn round_key(genesis: &Hash, round: u64) -> [u8; 32] {
    x25519(round_secret(genesis, round), X25519_BASEPOINT_BYTES)
}

/// Seals `payload` to the round with this public key. `entropy` must be unpredictable. The same `entropy` can safely be
/// reused for other payloads or rounds.
///
/// ```
/// use taonet_chain::{Hash, beacon::{LocalBeacon, Opened, round_key, seal}};
///
/// let genesis = Hash::ZERO;
/// let sealed = seal(&round_key(&genesis, 20), &[7; 32], b"weights");
/// let at = |height| LocalBeacon { genesis, height }.open(20, &sealed);
/// assert_eq!(at(19), Opened::NotYet);
/// assert_eq!(at(20), Opened::Bytes(b"weights".to_vec()));
/// ```
pub fn seal(round_key: &[u8; 32], entropy: &[u8; 32], payload: &[u8]) -> Vec<u8> {
    // The one-time key also depends on the round and the payload, which is why `entropy` can be reused.
    let secret = Hash::of_value(Domain::SEED, &("seal", entropy, round_key, payload)).0;
    let public = x25519(secret, X25519_BASEPOINT_BYTES);
    let cipher = cipher(&public, &x25519(secret, *round_key));

    // Encryption fails only for payloads that are too long to fit into memory.
    let ciphertext = cipher.encrypt(&Default::default(), payload).unwrap_or_default();
    [&public[..], &ciphertext].concat()
}

/// The result of opening sealed bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Opened {
    /// The round's secret is not known yet.
    NotYet,
    /// The bytes were not sealed to this round.
    Never,
    /// The payload.
    Bytes(Vec<u8>),
}

/// The beacon of this network, as seen by the block at `height`.
#[derive(Clone, Copy, Debug)]
pub struct LocalBeacon {
    /// The genesis hash of the network.
    pub genesis: Hash,
    /// The height of the block that is being executed. The secrets of later rounds are not known yet.
    pub height: u64,
}

impl LocalBeacon {
    /// Opens bytes that were sealed to a round.
    pub fn open(&self, round: u64, sealed: &[u8]) -> Opened {
        if round > self.height {
            return Opened::NotYet;
        }

        // Bytes from the official SDK have their own format.
        let payload = match Ciphertext::read_commit(sealed) {
            Some(sdk_ciphertext) => sdk_ciphertext.open(),
            None => self.open_native(round, sealed),
        };
        payload.map_or(Opened::Never, Opened::Bytes)
    }

    /// Opens bytes from [`seal`], whose round has come: a one-time public key, followed by the ciphertext.
    pub(crate) fn open_native(&self, round: u64, sealed: &[u8]) -> Option<Vec<u8>> {
        let (public, ciphertext) = sealed.split_first_chunk::<32>()?;
        let cipher = cipher(public, &x25519(round_secret(&self.genesis, round), *public));
        cipher.decrypt(&Default::default(), ciphertext).ok()
    }
}

/// Derives the cipher from the one-time public key and the Diffie-Hellman secret. The round's key is not an argument,
/// because `shared` is already derived from it.
fn cipher(public: &[u8; 32], shared: &[u8; 32]) -> ChaCha20Poly1305 {
    ChaCha20Poly1305::new(&Hash::of_value(Domain::SEAL, &(public, shared)).0.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const GENESIS: Hash = Hash([3; 32]);

    fn open(height: u64, round: u64, sealed: &[u8]) -> Opened {
        LocalBeacon { genesis: GENESIS, height }.open(round, sealed)
    }

    #[test]
    fn only_the_right_round_opens() {
        let sealed = seal(&round_key(&GENESIS, 9), &[1; 32], b"row");
        assert_eq!(sealed.len(), 32 + 3 + 16, "the one-time public key, the payload and the tag");
        assert_eq!(open(8, 9, &sealed), Opened::NotYet);
        assert_eq!(open(30, 9, &sealed), Opened::Bytes(b"row".to_vec()));
        assert_eq!(open(30, 8, &sealed), Opened::Never);
        assert_eq!(LocalBeacon { genesis: Hash::ZERO, height: 30 }.open(9, &sealed), Opened::Never);
    }

    #[test]
    fn seals_differ_by_entropy_payload_and_round() {
        let key = round_key(&GENESIS, 9);
        let other = round_key(&GENESIS, 10);
        let seals = [
            seal(&key, &[1; 32], b"row"),
            seal(&key, &[2; 32], b"row"),
            seal(&key, &[1; 32], b"raw"),
            seal(&other, &[1; 32], b"row"),
        ];
        let publics: std::collections::BTreeSet<&[u8]> = seals.iter().map(|sealed| &sealed[..32]).collect();
        assert_eq!(publics.len(), seals.len(), "each seal must use a different one-time key");
    }

    proptest! {
        #[test]
        fn a_changed_seal_never_opens(payload: Vec<u8>, at: prop::sample::Index, bit in 0..8) {
            let mut sealed = seal(&round_key(&GENESIS, 9), &[1; 32], &payload);
            let at = at.index(sealed.len());
            // The highest bit of a public key is ignored.
            prop_assume!((at, bit) != (31, 7));
            sealed[at] ^= 1 << bit;
            prop_assert_eq!(open(9, 9, &sealed), Opened::Never);
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes: Vec<u8>) {
            prop_assert_eq!(open(9, 9, &bytes), Opened::Never);
        }
    }
}
