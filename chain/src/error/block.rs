//! The errors of blocks.

use super::errors;
use crate::InvalidTransaction;

errors! {
    /// Why a block, its certificate, or a proof about it is invalid.
    BlockError {
        // Blocks.
        BlockNetwork "the block belongs to another network";
        NotNext "the block does not follow the head of the chain";
        NotTrusted "the block does not match the trusted block at this height";
        Proposer "the block's proposer is not an authority";
        BlockTooEarly "the block's timestamp is less than one slot after its parent's timestamp";
        BlockBeacon "the block's beacon secret is wrong for the block's height";
        BlockAuthorities "the block's header has the wrong authority set hash";
        BlockLists "the block's transactions or evidence do not match the hashes in its header";
        BlockTooLarge "the block exceeds its size limit, its cost limit or its evidence limit";
        Evidence(index: usize)
            "evidence item {index} of the block is invalid or too old, or its offense was already punished";
        Transaction(index: usize, error: InvalidTransaction) "transaction {index} of the block: {error}";
        BlockResult "executing the block does not produce the result in its header";

        // Certificates. Keep this group in sync with `is_of_certificate`.
        RepeatedSigner "the certificate counts an authority twice";
        UnknownSigner "a signer of the certificate is not an authority at the certificate's height";
        CertificateSignature "the certificate contains an invalid signature";
        NoQuorum "the signers of the certificate do not have more than two thirds of the voting power";

        // Light client checks of headers, authority set changes and proofs.
        OtherNetwork "the header belongs to another network";
        NotAfter { known: u64 } "the header's height must be greater than {known}";
        NotTheAnchor "the header does not match the trusted header";
        OtherAuthorities "the header's authority set differs from the set that is expected at its height";
        OtherBlock "the certificate is for a different block";
        NextAuthorities "the new authority set does not match the `next_authorities` hash in the header";
        Proof "the proof of the value does not match the state root";
    }
}

impl BlockError {
    /// Whether this is an error that [`Certificate::verify`](crate::Certificate::verify) can return.
    pub fn is_of_certificate(&self) -> bool {
        matches!(
            self,
            BlockError::RepeatedSigner
                | BlockError::UnknownSigner
                | BlockError::CertificateSignature
                | BlockError::NoQuorum
        )
    }
}
