//! The errors of addresses and keys that people type.

use super::errors;

errors! {
    /// An address or a secret URI is mistyped.
    KeyError {
        NotBase58 "the address is not valid base58; an address looks like 5FA9nQDV…";
        NotAnAccount "not an address with SS58 prefix 42";
        Checksum "the address has an invalid checksum; check it for typos";
        Phrase "the part before // must be a seed of 64 hex digits, or empty for a development key";
        SoftJunction "taonet supports only hard key derivation: use // instead of /";
        EmptyJunction "the derivation path has an empty segment; add a name or number after each //";
    }
}
