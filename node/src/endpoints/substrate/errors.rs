//! Errors with the codes and words of a Substrate node, because clients match on them. What taonet knows about the
//! cause and the fix goes into `data`.
//!
//! `refused` builds the error for a submitted extrinsic, and `encoded_refusal` the answer of the runtime API that
//! validates one.

use crate::endpoints::json_rpc::{REFUSED, RpcError, describe, development_hint, hex_text};
use taonet_api::api_error::{ApiError, ErrorName, quoted};
use taonet_chain::{CallError, Code, Hash};

/// The code of all errors that come from reading a block, its state or a runtime API.
const CLIENT_ERROR: i32 = 4003;

/// Subtensor's numbers for the calls that it refuses before they reach a block.
const CUSTOM_ERRORS: &[(CallError, u8)] = &[
    (CallError::ColdkeySwapAnnounced, 0),
    (CallError::AmountTooLow, 1),
    (CallError::NotEnoughStakeToSetWeights, 1),
    (CallError::NotEnoughBalanceToStake, 2),
    (CallError::SubnetNotExists, 3),
    (CallError::HotKeyAccountNotExists, 4),
    (CallError::NotEnoughStakeToWithdraw, 5),
    (CallError::CommittingWeightsTooFast, 6),
    (CallError::NetworkTxRateLimitExceeded, 6),
    (CallError::SettingWeightsTooFast, 6),
    (CallError::SpaceLimitExceeded, 6),
    (CallError::TxRateLimitExceeded, 6),
    (CallError::InsufficientLiquidity, 7),
    (CallError::SlippageTooHigh, 8),
    (CallError::TransferDisallowed, 9),
    (CallError::HotKeyNotRegisteredInNetwork, 10),
    (CallError::InvalidIpAddress, 11),
    (CallError::ServingRateLimitExceeded, 12),
    (CallError::InvalidPort, 13),
    (CallError::InvalidRevealRound, 15),
    (CallError::NoWeightsCommitFound, 16),
    (CallError::RevealTooEarly, 17),
    (CallError::InputLengthsUnequal, 18),
    (CallError::HotKeyNotRegisteredInSubNet, 19),
    (CallError::EvmKeyAssociateRateLimitExceeded, 20),
    (CallError::ColdkeySwapDisputed, 21),
    (CallError::NotProxy, 22),
    (CallError::ProxyFiltered, 22),
    (CallError::Unannounced, 22),
    (CallError::NonAssociatedColdKey, 25),
    (CallError::DelegateTakeTooLow, 26),
    (CallError::DelegateTakeTooHigh, 27),
    (CallError::CanNotSetRootNetworkWeights, 255),
    (CallError::CommitPayloadTooLarge, 255),
    (CallError::CommitRevealDisabled, 255),
    (CallError::CommitRevealEnabled, 255),
    (CallError::EvmKeyAssociationLimitExceeded, 255),
    (CallError::HotKeyAlreadyRegisteredInSubNet, 255),
    (CallError::IncorrectCommitRevealVersion, 255),
    (CallError::IncorrectWeightVersionKey, 255),
    (CallError::InvalidBatchLength, 255),
    (CallError::InvalidDifficulty, 255),
    (CallError::InvalidIpType, 255),
    (CallError::InvalidRecoveredPublicKey, 255),
    (CallError::InvalidSeal, 255),
    (CallError::InvalidValue, 255),
    (CallError::InvalidWorkBlock, 255),
    (CallError::MechanismDoesNotExist, 255),
    (CallError::NeuronNoValidatorPermit, 255),
    (CallError::RegistrationNotPermittedOnRootSubnet, 255),
    (CallError::SubNetRegistrationDisabled, 255),
    (CallError::TimelockRevealFailedNotAllowed, 255),
    (CallError::TooManyRegistrationsThisBlock, 255),
    (CallError::TooManyWeightsForNullMechanism, 255),
    (CallError::UidsLengthExceedUidsInSubNet, 255),
    (CallError::UnableToRecoverPublicKey, 255),
    (CallError::WeightVecNotEqualSize, 255),
];

/// The other refusals, with the index and the words of their variant of Substrate's `InvalidTransaction`.
const STANDARD_ERRORS: &[(ErrorName, u8, &str)] = &[
    (ErrorName::CannotPayFee, 1, "Inability to pay some fees (e.g. account balance too low)"),
    (ErrorName::NonceAhead, 2, "Transaction will be valid in the future"),
    (ErrorName::NotYetValid, 2, "Transaction will be valid in the future"),
    (ErrorName::NonceUsed, 3, "Transaction is outdated"),
    (ErrorName::Reverted, 3, "Transaction is outdated"),
    (ErrorName::ShieldEraTooLong, 3, "Transaction is outdated"),
    (ErrorName::BadSignature, 4, "Transaction has a bad signature"),
    (ErrorName::Expired, 5, "Transaction has an ancient birth block"),
    (ErrorName::UnknownBlock, 5, "Transaction has an ancient birth block"),
    (ErrorName::TooLarge, 6, "Transaction would exhaust the block limits"),
    (ErrorName::Call(CallError::TooMuchForABlock), 6, "Transaction would exhaust the block limits"),
    (ErrorName::Call(CallError::RequireSudo), 10, "Invalid signing address"),
    (ErrorName::DevelopmentRestricted, 10, "Invalid signing address"),
];

fn custom_number(error: &ApiError) -> Option<u8> {
    CUSTOM_ERRORS.iter().find(|(known, _)| error.is(ErrorName::Call(*known))).map(|(_, number)| *number)
}

/// Encodes a refusal as Substrate's `InvalidTransaction`, in SCALE.
pub(super) fn encoded_refusal(error: &ApiError) -> Vec<u8> {
    /// The index of the variant `InvalidTransaction::Custom`.
    const CUSTOM: u8 = 7;

    if let Some((_, index, _)) = STANDARD_ERRORS.iter().find(|(name, ..)| error.is(*name)) {
        return vec![*index];
    }

    // Subtensor uses 255 for every error without a number of its own.
    vec![CUSTOM, custom_number(error).unwrap_or(255)]
}

pub(super) fn unknown_method(method: &str) -> RpcError {
    let data = development_hint(method).unwrap_or_else(|| {
        format!("{} is misspelled or not modelled. `rpc_methods` lists all methods.", quoted(method))
    });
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
    let advice = "Request one of the last 1,000 blocks, or a block in which an epoch ran. To keep all states on a \
        development network, start it with `taonet up --archive`.";
    RpcError::new(CLIENT_ERROR, message).with_data(advice.into())
}

/// A fork has no block before its `first`. To clients, it looks like a pruned node.
pub(super) fn before_fork(height: u64, first: u64) -> RpcError {
    let advice =
        format!("This network is a fork that begins at block {first}. Request that block or a later one.");
    discarded(format!("block {height}")).with_data(advice)
}

pub(super) fn unknown_block(hash: Hash) -> RpcError {
    let message =
        format!("Client error: UnknownBlock: Header was not found in the database: {}", hex_text(&hash.0));
    let advice =
        "This node has no block with this hash. Request a newer block. If the chain was reverted, reconnect.";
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
    let revert =
        if error.is(ErrorName::BadSignature) { " If the chain was reverted, reconnect." } else { "" };
    let words = STANDARD_ERRORS.iter().find(|(name, ..)| error.is(*name));
    let reason = format!(
        "{}{}{revert}",
        words.map_or(String::new(), |(.., words)| format!("{words}. ")),
        describe(error)
    );

    if let Some(number) = custom_number(error) {
        return RpcError::new(1010, format!("{REFUSED}: {reason}"))
            .with_data(format!("Custom error: {number}"));
    }

    match error.known_name() {
        // Only this network has this error, and turbobt shows nothing but the message.
        Some(ErrorName::Call(CallError::TimelockNeedsShim)) => {
            RpcError::new(1010, format!("{REFUSED}: {reason}")).with_data(reason)
        }
        Some(ErrorName::AccountFull | ErrorName::Conflict) => {
            RpcError::new(1014, "Priority is too low").with_data(reason)
        }
        Some(ErrorName::Full) => RpcError::new(1016, "Immediately Dropped").with_data(reason),
        _ => RpcError::refusal(reason),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endpoints::json_rpc::response;
    use serde_json::{Value, json};
    use taonet_chain::InvalidTransaction;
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
