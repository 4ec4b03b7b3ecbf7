//! Errors with the codes and words of a Substrate node, because clients match on them. What taonet knows about the
//! cause and the fix goes into `data`.
//!
//! `refused` builds the error for a submitted extrinsic, and `encoded_refusal` the answer of the runtime API that
//! validates one. Both look up a refusal by `ApiError::name`, which is the name of a `CallError`, an
//! `InvalidTransaction` or another error of the node. The names here are plain strings, so a renamed error silently
//! gets the generic answer.

use crate::{
    api_error::{ApiError, quoted},
    endpoints::json_rpc::{REFUSED, RpcError, describe, hex_text},
};
use taonet_chain::{Code, Hash};

/// The code of all errors that come from reading a block, its state or a runtime API.
const CLIENT_ERROR: i32 = 4003;

/// Subtensor's numbers for the calls that it refuses before they reach a block.
const CUSTOM_ERRORS: &[(&str, u8)] = &[
    ("ColdkeySwapAnnounced", 0),
    ("AmountTooLow", 1),
    ("NotEnoughStakeToSetWeights", 1),
    ("NotEnoughBalanceToStake", 2),
    ("SubnetNotExists", 3),
    ("HotKeyAccountNotExists", 4),
    ("NotEnoughStakeToWithdraw", 5),
    ("CommittingWeightsTooFast", 6),
    ("NetworkTxRateLimitExceeded", 6),
    ("SettingWeightsTooFast", 6),
    ("TxRateLimitExceeded", 6),
    ("InsufficientLiquidity", 7),
    ("SlippageTooHigh", 8),
    ("TransferDisallowed", 9),
    ("HotKeyNotRegisteredInNetwork", 10),
    ("InvalidIpAddress", 11),
    ("ServingRateLimitExceeded", 12),
    ("InvalidPort", 13),
    ("InvalidRevealRound", 15),
    ("NoWeightsCommitFound", 16),
    ("RevealTooEarly", 17),
    ("InputLengthsUnequal", 18),
    ("HotKeyNotRegisteredInSubNet", 19),
    ("EvmKeyAssociateRateLimitExceeded", 20),
    ("ColdkeySwapDisputed", 21),
    ("NotProxy", 22),
    ("ProxyFiltered", 22),
    ("Unannounced", 22),
    ("NonAssociatedColdKey", 25),
    ("DelegateTakeTooLow", 26),
    ("DelegateTakeTooHigh", 27),
    ("CommitRevealEnabled", 255),
    ("HotKeyAlreadyRegisteredInSubNet", 255),
    ("InvalidBatchLength", 255),
    ("InvalidDifficulty", 255),
    ("InvalidIpType", 255),
    ("InvalidSeal", 255),
    ("InvalidWorkBlock", 255),
    ("NeuronNoValidatorPermit", 255),
    ("RegistrationNotPermittedOnRootSubnet", 255),
    ("SubNetRegistrationDisabled", 255),
    ("TooManyRegistrationsThisBlock", 255),
];

/// The other refusals, with the index and the words of their variant of Substrate's `InvalidTransaction`.
const STANDARD_ERRORS: &[(&str, u8, &str)] = &[
    ("CannotPayFee", 1, "Inability to pay some fees (e.g. account balance too low)"),
    ("NonceAhead", 2, "Transaction will be valid in the future"),
    ("NotYetValid", 2, "Transaction will be valid in the future"),
    ("NonceUsed", 3, "Transaction is outdated"),
    ("ShieldEraTooLong", 3, "Transaction is outdated"),
    ("BadSignature", 4, "Transaction has a bad signature"),
    ("Expired", 5, "Transaction has an ancient birth block"),
    ("UnknownBlock", 5, "Transaction has an ancient birth block"),
    ("TooLarge", 6, "Transaction would exhaust the block limits"),
    ("TooMuchForABlock", 6, "Transaction would exhaust the block limits"),
    ("RequireSudo", 10, "Invalid signing address"),
];

/// Encodes the refusal with this name as Substrate's `InvalidTransaction`, in SCALE.
pub(super) fn encoded_refusal(name: &str) -> Vec<u8> {
    /// The index of the variant `InvalidTransaction::Custom`.
    const CUSTOM: u8 = 7;

    if let Some((_, index, _)) = STANDARD_ERRORS.iter().find(|(known, ..)| *known == name) {
        return vec![*index];
    }

    // Subtensor uses 255 for every error without a number of its own.
    let number = CUSTOM_ERRORS.iter().find(|(known, _)| *known == name).map_or(255, |(_, number)| *number);
    vec![CUSTOM, number]
}

pub(super) fn unknown_method(method: &str) -> RpcError {
    let data = format!("{} is not modelled, or misspelled. `rpc_methods` lists all methods.", quoted(method));
    RpcError::new(-32601, "Method not found").with_data(data)
}

pub(super) fn params(reason: impl Into<String>) -> RpcError {
    RpcError::params("Invalid params").with_data(reason.into())
}

/// A subscription was requested over HTTP.
pub(super) fn needs_websocket() -> RpcError {
    RpcError::new(-32603, "Internal error")
        .with_data("Subscriptions need a WebSocket. Connect with ws://.".into())
}

/// The state after a block is no longer kept. Clients then turn to an archive node. The block must come last, because
/// the SDK reads its hash from the end of the message.
pub(super) fn discarded(block: impl std::fmt::Display) -> RpcError {
    let message =
        format!("Client error: Api called for an unknown Block: State already discarded for {block}");
    let advice = "Ask for one of the last 1,000 blocks. To keep all states on a development network, start it with \
                  `taonet up --archive`.";
    RpcError::new(CLIENT_ERROR, message).with_data(advice.into())
}

pub(super) fn unknown_block(hash: Hash) -> RpcError {
    let message =
        format!("Client error: UnknownBlock: Header was not found in the database: {}", hex_text(&hash.0));
    let advice =
        "This node has no block with this hash. Ask for a newer block. After a revert, connect again.";
    RpcError::new(CLIENT_ERROR, message).with_data(advice.into())
}

/// A runtime API did not answer.
pub(super) fn failed_call(method: &str, error: &ApiError) -> RpcError {
    let cause = match error.code {
        Code::NotFound => {
            format!("Exported method {} is not found", method.chars().take(128).collect::<String>())
        }
        _ => error.sentence.clone(),
    };
    RpcError::new(CLIENT_ERROR, format!("Client error: Execution failed: Other: {cause}"))
        .with_data(describe(error))
}

/// A transaction is refused before it reaches a block. The reason goes into `data`, because clients display that field.
/// If `data` must hold one of the [`CUSTOM_ERRORS`], the reason goes into `message`.
pub(super) fn refused(error: &ApiError) -> RpcError {
    // The signature covers a recent block hash. If a development network was reverted to a checkpoint, the client may
    // still use the hash of a discarded block, which makes the signature invalid.
    let revert = if error.name == "BadSignature" { " After a revert, connect again." } else { "" };
    let words = STANDARD_ERRORS.iter().find(|(name, ..)| *name == error.name);
    let reason = format!(
        "{}{}{revert}",
        words.map_or(String::new(), |(.., words)| format!("{words}. ")),
        describe(error)
    );

    match (error.name.as_str(), CUSTOM_ERRORS.iter().find(|(name, _)| *name == error.name)) {
        (_, Some((_, number))) => {
            RpcError::new(1010, format!("{REFUSED}: {reason}")).with_data(format!("Custom error: {number}"))
        }
        // Only this network has this error, and turbobt shows nothing but the message.
        ("TimelockNeedsShim", _) => RpcError::new(1010, format!("{REFUSED}: {reason}")).with_data(reason),
        ("AccountFull" | "Conflict", _) => RpcError::new(1014, "Priority is too low").with_data(reason),
        ("Full", _) => RpcError::new(1016, "Immediately Dropped").with_data(reason),
        _ => RpcError::refusal(reason),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoints::json_rpc::response;
    use serde_json::{Value, json};
    use taonet_chain::{CallError, InvalidTransaction};
    use taonet_consensus::Error;

    #[test]
    fn a_refusal_has_its_reason_where_the_sdk_shows_it() {
        let plain = ApiError::invalid("no", "Stop.");
        let custom = ApiError::from(CallError::SubnetNotExists);
        let with_reason = format!("Invalid Transaction: {}", describe(&custom));
        let table = [
            ("author_submitAndWatchExtrinsic", &plain, "Invalid Transaction", "InvalidRequest: no. Stop."),
            (
                "author_submitExtrinsic",
                &plain,
                "Invalid Transaction: InvalidRequest: no. Stop.",
                "InvalidRequest: no. Stop.",
            ),
            ("author_submitAndWatchExtrinsic", &custom, &with_reason, "Custom error: 3"),
            ("author_submitExtrinsic", &custom, &with_reason, "Custom error: 3"),
        ];
        for (method, error, message, data) in table {
            let sent = response(&json!({ "method": method }), Err(refused(error)));
            let sent: Value = serde_json::from_slice(&sent).expect("JSON");
            assert_eq!(sent["error"], json!({ "code": 1010, "message": message, "data": data }), "{method}");
        }
    }

    #[test]
    fn refusals_have_substrates_codes_and_words() {
        let call = |error| Error::Invalid(InvalidTransaction::Call(error));
        for (error, code, words) in [
            (Error::Invalid(InvalidTransaction::NonceUsed(1)), 1010, "Transaction is outdated"),
            (Error::Invalid(InvalidTransaction::Expired(1)), 1010, "ancient birth block"),
            (Error::Invalid(InvalidTransaction::BadSignature), 1010, "has a bad signature"),
            (call(CallError::ServingRateLimitExceeded), 1010, "Custom error: 12"),
            (Error::AccountFull, 1014, "Priority is too low"),
            (Error::Conflict, 1014, "Priority is too low"),
            (Error::MempoolFull, 1016, "Immediately Dropped"),
        ] {
            let sent = refused(&error.into()).to_json();
            assert!(sent["code"] == code && sent.to_string().contains(words), "{sent}");
        }
    }
}
