//! The errors of extrinsics and of Ethereum's transactions.

use super::errors;

errors! {
    /// Why the bytes that a wallet has sent are no transaction.
    DecodeError {
        ExtrinsicFormat
            "the extrinsic is unsigned, is truncated, lacks a signed extension, or has a version other than 4";
        ExtrinsicTooLong(max: usize) "the extrinsic is longer than the limit of {max} bytes";
        PaddedCall "the call contains redundant bytes, such as duplicate members of a set; remove them";
        UnusableSigner "the signer is a keyless account, which cannot sign transactions";
        Era(max: u64) "the extrinsic's era is malformed, or did not start within the last {max} blocks";
        UndecodableCall "the extrinsic's call cannot be decoded; reconnect to fetch the current metadata";
        Unavailable(call: &'static str)
            "{call} cannot be called on this network: it is not modelled by taonet, although subtensor has this call{}",
            alternative(call);
        StorageKey(start: String)
            "System.set_storage cannot write the item with the key 0x{start}. It can only write parameters, \
             SubnetOwner, SubnetMovingPrice, NetworkLastLockCost and Drand. To change other state, use the \
             corresponding call or `taonet dev`. Only taonet refuses this; subtensor would accept any key";
        StorageValue(item: &'static str)
            "System.set_storage cannot write this {item}: the key or the value has the wrong type, or the value is \
             out of range. See the manual's Parameters page for ranges. Subtensor would accept any value";
        NestedBatch "a batch contains a development call, or batches are nested too deeply";
        UnequalLists "the lists of revealed weights have different lengths";
        NotText "a text field is not valid UTF-8. Only taonet refuses this; subtensor would accept any bytes";
        PublicBeacon "weights encrypted to the public randomness beacon cannot be decrypted on this network";
        EthereumType "only transaction types 0, 1 and 2 are supported; blobs and delegations are not";
        Rlp "the transaction is not in canonical RLP, or has no chain id (EIP-155)";
        EthereumSignature "the transaction's signature is invalid";
    }
}

/// What a user can do instead of making a call that is not modelled, as a further sentence.
fn alternative(call: &str) -> &'static str {
    match call {
        "SubtensorModule.add_stake_and_lock" => ". Call add_stake, and then lock_stake",
        "SubtensorModule.redeem_basket" => ". Claim the basket with claim_root_with_hotkey",
        "SubtensorModule.subnet_owner_remark" => ". Call System.remark_with_event",
        "System.remark_with_event" => ". Start a new network with --runtime 608",
        _ => "",
    }
}
