//! The transactions of a block as extrinsics, in whichever format they came.
//!
//! Rules:
//! 1. An extrinsic is shown as its signer sent it. Only over gRPC can a short one reach a network with the public form;
//!    it is shown with the mode 0, so that its block can be decoded.
//! 2. An Ethereum transaction is an unsigned `Ethereum.transact`.
//! 3. A native transaction is a signed extrinsic without an era. Its signature covers the native body, so these bytes
//!    cannot be submitted.

use super::{
    Edition, Form, SIGNED, TIMESTAMP_SET, UNSIGNED,
    calls::native,
    types::{MultiAddress, MultiSignature},
};
use crate::transaction::{Body, Proof, Transaction};
use parity_scale_codec::{Compact, Encode};

/// The first byte after the length: unsigned, version 5. Mainnet uses that version only without a signature.
const BARE: u8 = 0x05;

/// The era of an extrinsic that never expires.
const IMMORTAL: u8 = 0;

impl Form {
    /// The extrinsic `Timestamp.set`, with which every block begins.
    pub fn timestamp(self, timestamp_ms: u64) -> Vec<u8> {
        self.unsigned(&(TIMESTAMP_SET, Compact(timestamp_ms)).encode())
    }

    fn unsigned(self, call: &[u8]) -> Vec<u8> {
        let version = if self == Form::Public { BARE } else { UNSIGNED };
        [&[version], call].concat().encode()
    }
}

impl Edition {
    /// A transaction as an extrinsic that this edition describes.
    pub fn show(self, transaction: &Transaction) -> Vec<u8> {
        let Body { signer, nonce, tip, ref call, .. } = transaction.body;
        if let Some((message, signature)) = transaction.ethereum() {
            return self.form().unsigned(&native::transact(nonce, message, signature));
        }

        let signed = |signature: MultiSignature, extensions: &[u8], call: &[u8]| {
            let head = (SIGNED, MultiAddress::Id(signer), signature).encode();
            let mode: &[u8] = if self.form() == Form::Public { &[0] } else { &[] };
            // Encoding the bytes once more puts their length in front.
            [&head, extensions, mode, call].concat().encode()
        };

        match &transaction.proof {
            Proof::Extrinsic(extrinsic) => match extrinsic.parts() {
                // An extrinsic in the short form is rebuilt, so that it gets the mode if this form has one.
                Ok(parts) if extrinsic.form() == Form::Short => {
                    signed(parts.signature, parts.extensions, parts.call)
                }
                _ => extrinsic.bytes.clone(),
            },
            Proof::Signature(signature) => {
                let scheme =
                    if signature.is_sr25519() { MultiSignature::Sr25519 } else { MultiSignature::Ed25519 };
                let extensions = (IMMORTAL, Compact(nonce), Compact(tip.units())).encode();
                signed(scheme(signature.0), &extensions, &native::encode(call, self))
            }
        }
    }
}
