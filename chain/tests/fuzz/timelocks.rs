//! Damages what the SDK encrypts.

use fuzzing::{damaged, fuzz};
use parity_scale_codec::Encode;
use taonet_chain::drand::{Ciphertext, seal};

#[test]
fn a_damaged_timelock_opens_to_its_payload_or_not_at_all() {
    let sealed = seal(&[1; 32], b"my model").expect("a ciphertext");
    let good = [sealed.clone(), (sealed, 7u64).encode()];
    let mut read = 0;
    fuzz(1_500, |random| {
        let bytes = damaged(random, &good);
        let Some(sealed) = Ciphertext::read_field(&bytes) else { return };
        read += 1;
        if let Some(payload) = sealed.open() {
            assert_eq!((payload.as_slice(), sealed.is_local()), (b"my model".as_slice(), true));
        }
    });
    assert!(read > 0, "no damaged timelock kept its format");
}
