//! Encrypted extrinsics. `btcli` and the official SDK encrypt trades, so that nobody can front-run them.
//!
//! Rules:
//! 1. A client reads the node's key from the storage, signs an extrinsic, encrypts it, and sends it inside another
//!    extrinsic, `MevShield.submit_encrypted`. The outer extrinsic has the signer's next nonce, and the inner extrinsic
//!    has the nonce after that.
//! 2. The node decrypts the inner extrinsic and accepts it right after the outer extrinsic. If the inner extrinsic
//!    cannot be decrypted or decoded, the node accepts neither.
//! 3. A node generates a new key whenever it starts. Other nodes cannot decrypt what is encrypted with that key.
//!
//! Deviation: on mainnet the author of the block decrypts, so that an extrinsic is hidden until it is in a block. Here
//! it is hidden only on its way to the node.

use chacha20poly1305::{KeyInit, XChaCha20Poly1305, aead::Aead};
use fips203::{
    ml_kem_768::{CT_LEN, CipherText, DecapsKey, KG},
    traits::{Decaps, KeyGen, SerDes},
};
use std::sync::LazyLock;
use taonet_api::api_error::{ApiError, ErrorName};
use taonet_chain::extrinsic::Era;

/// The longest era of `MevShield.submit_encrypted`, in blocks.
const MAX_SHIELD_ERA: u64 = 8;

/// The longest ciphertext of `MevShield.submit_encrypted`.
const MAX_SHIELDED_BYTES: usize = 8_192;

/// The public and the secret key of this process; `None` if the system has no entropy.
static KEYS: LazyLock<Option<(Vec<u8>, DecapsKey)>> = LazyLock::new(|| {
    let mut seed = [0; 32];
    let mut rejection = [0; 32];
    getrandom::fill(&mut seed).and_then(|()| getrandom::fill(&mut rejection)).ok()?;

    let (public, secret) = KG::keygen_from_seed(seed, rejection);
    Some((public.into_bytes().to_vec(), secret))
});

/// The bytes before the encapsulated key: the hash of the public key, and a length that never changes.
const HEAD_BYTES: usize = 18;

/// The key with which clients encrypt: ML-KEM-768.
pub fn public_key() -> Option<Vec<u8>> {
    KEYS.as_ref().map(|(public, _)| public.clone())
}

/// Checks subtensor's limits on the outer extrinsic.
pub(super) fn check(era: Option<Era>, ciphertext: &[u8]) -> Result<(), ApiError> {
    if ciphertext.len() > MAX_SHIELDED_BYTES {
        let sentence = format!("the encrypted extrinsic is longer than {MAX_SHIELDED_BYTES} bytes");
        return Err(ApiError::invalid(sentence, "Send a smaller call, or send it without the MEV shield."));
    }

    if era.is_none_or(|era| era.period > MAX_SHIELD_ERA) {
        let sentence = format!("an encrypted extrinsic must expire within {MAX_SHIELD_ERA} blocks");
        let mut error = ApiError::invalid(sentence, "Sign it with a shorter era period.");
        error.name = ErrorName::ShieldEraTooLong.as_str().into();
        return Err(error);
    }

    Ok(())
}

/// Decrypts `head | encapsulated key | nonce | encrypted extrinsic`. Returns `None` if the bytes were not encrypted
/// with this node's public key.
pub(super) fn decrypt(bytes: &[u8]) -> Option<Vec<u8>> {
    let (_, secret) = KEYS.as_ref()?;
    let (encapsulated, rest) = bytes.get(HEAD_BYTES..)?.split_first_chunk::<CT_LEN>()?;
    let (nonce, encrypted) = rest.split_first_chunk::<24>()?;

    // ML-KEM yields the shared secret, which is the key of the symmetric cipher.
    let key = secret.try_decaps(&CipherText::try_from_bytes(*encapsulated).ok()?).ok()?;
    XChaCha20Poly1305::new(&key.into_bytes().into()).decrypt(nonce.into(), encrypted).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use fips203::{ml_kem_768::EncapsKey, traits::Encaps};

    #[test]
    fn only_what_is_encrypted_with_the_public_key_is_decrypted() {
        let public = public_key().expect("entropy").try_into().expect("its length");
        let public = EncapsKey::try_from_bytes(public).expect("a key");
        let (key, encapsulated) = public.encaps_from_seed(&[7; 32]);
        let cipher = XChaCha20Poly1305::new(&key.into_bytes().into());
        let encrypted = cipher.encrypt(&[9; 24].into(), &b"hello"[..]).expect("short");
        let mut bytes = [&[0; HEAD_BYTES][..], &encapsulated.into_bytes(), &[9; 24], &encrypted].concat();
        assert_eq!(decrypt(&bytes).as_deref(), Some(&b"hello"[..]));
        for length in [0, HEAD_BYTES, HEAD_BYTES + CT_LEN, HEAD_BYTES + CT_LEN + 24, bytes.len() - 1] {
            assert_eq!(decrypt(&bytes[..length]), None, "{length}");
        }
        bytes[HEAD_BYTES] ^= 1;
        assert_eq!(decrypt(&bytes), None);
    }
}
