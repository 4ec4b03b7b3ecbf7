//! Errors that travel between processes: a gRPC status with a typed detail.
//!
//! Rules:
//! 1. Every error has a number, a name, a code ([`taonet_chain::Code`]), a *sentence* that says what is wrong, and a
//!    *remedy* that says what to try.
//! 2. On the wire, an error is the standard `google.rpc.Status` with one [`proto::ErrorDetail`]. Every gRPC tool can
//!    display this format.
//! 3. A status without that detail, such as a status from a proxy, is still converted into an error with a sentence and
//!    a remedy.

mod name;

pub use name::ErrorName;

use crate::proto;
use prost::Message;
use std::{error::Error, fmt, io};
use taonet_chain::{CallError, Code as Kind, InvalidTransaction};
use tokio_rustls::rustls;
use tonic::{Code, Status};

/// The type of the detail, as `google.protobuf.Any` names it.
const DETAIL_TYPE: &str = "type.googleapis.com/taonet.v1.ErrorDetail";

/// An error quotes at most this many characters of a client's text, so that a long request cannot cause a long answer.
const MAX_QUOTED: usize = 64;

/// An error of the API, with both machine-readable and human-readable fields.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{sentence}")]
pub struct ApiError {
    /// The stable number of a call error; 0 for everything else.
    pub number: u32,
    /// A stable name, such as `NotEnoughBalanceToStake`.
    pub name: String,
    /// The kind of error.
    pub code: Kind,
    /// What is wrong.
    pub sentence: String,
    /// What to try.
    pub remedy: String,
    /// Set if the error comes from a transaction that was executed and failed. Such a transaction has paid its fee.
    pub paid: Option<Box<Paid>>,
}

/// A transaction that failed in a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paid {
    /// The hash of the transaction.
    pub id: String,
    /// The height of the block.
    pub height: u64,
    /// The fee, in RAO.
    pub fee: u64,
}

impl ApiError {
    /// An error that is not about a call.
    pub fn new(code: Kind, name: &str, sentence: impl fmt::Display, remedy: &str) -> ApiError {
        let name = name.into();
        let sentence = sentence.to_string();
        let remedy = remedy.into();
        ApiError { number: 0, name, code, sentence, remedy, paid: None }
    }

    /// Like [`ApiError::new`], with a name that the compiler checks. taonet's own code uses this one.
    pub fn named(code: Kind, name: ErrorName, sentence: impl fmt::Display, remedy: &str) -> ApiError {
        ApiError::new(code, name.as_str(), sentence, remedy)
    }

    /// Whether the error has this name.
    pub fn is(&self, name: ErrorName) -> bool {
        self.name == name.as_str()
    }

    /// The name of the error, if this release knows it.
    pub fn known_name(&self) -> Option<ErrorName> {
        ErrorName::parse(&self.name)
    }

    /// Whether a request has failed because the node has ended, or the connection to it has.
    pub fn is_disconnection(&self) -> bool {
        self.known_name().is_some_and(ErrorName::is_disconnection)
    }

    /// The request is invalid.
    pub fn invalid(sentence: impl fmt::Display, remedy: &str) -> ApiError {
        ApiError::named(Kind::InvalidArgument, ErrorName::InvalidRequest, sentence, remedy)
    }

    /// The genesis is invalid, so the initial state cannot be built.
    pub fn invalid_genesis(error: taonet_chain::GenesisError) -> ApiError {
        ApiError::invalid(error.sentence, error.remedy)
    }

    /// The requested thing does not exist.
    pub fn not_found(sentence: impl fmt::Display, remedy: &str) -> ApiError {
        ApiError::named(Kind::NotFound, ErrorName::NotFound, sentence, remedy)
    }

    /// The node is at its limit for `what`.
    pub fn busy(what: &str) -> ApiError {
        let sentence = format!("the node cannot serve any more {what} right now");
        ApiError::named(
            Kind::LimitExceeded,
            ErrorName::Busy,
            sentence,
            "Try again later, or ask another node.",
        )
    }

    /// The node is stopping.
    pub fn stopping() -> ApiError {
        let remedy = "Use another node, or restart this one.";
        ApiError::named(Kind::Internal, ErrorName::Stopping, "the node is stopping", remedy)
    }

    /// The network was reverted to a checkpoint while a transaction was pending.
    pub fn reverted() -> ApiError {
        let sentence = "the network was reverted to a checkpoint while the transaction was pending";
        let remedy = "Check the current state, and send the transaction again if it is still needed.";
        ApiError::named(Kind::Expired, ErrorName::Reverted, sentence, remedy)
    }

    /// The error as a protobuf message.
    pub fn to_detail(&self) -> proto::ErrorDetail {
        proto::ErrorDetail {
            number: self.number,
            name: self.name.clone(),
            code: self.code.to_string(),
            sentence: self.sentence.clone(),
            remedy: self.remedy.clone(),
        }
    }
}

impl From<CallError> for ApiError {
    fn from(error: CallError) -> ApiError {
        let number = error.number().into();
        ApiError { number, ..ApiError::new(error.code(), error.name(), error.sentence(), error.remedy()) }
    }
}

impl From<InvalidTransaction> for ApiError {
    fn from(refusal: InvalidTransaction) -> ApiError {
        match refusal {
            InvalidTransaction::Call(error) => error.into(),
            _ => ApiError::new(refusal.code(), refusal.name(), refusal, refusal.remedy()),
        }
    }
}

impl From<taonet_consensus::Error> for ApiError {
    fn from(error: taonet_consensus::Error) -> ApiError {
        let (name, code, remedy) = error.details();
        match error {
            taonet_consensus::Error::Invalid(refusal) => refusal.into(),
            _ => ApiError::new(code, name, error, remedy),
        }
    }
}

impl From<proto::ErrorDetail> for ApiError {
    fn from(detail: proto::ErrorDetail) -> ApiError {
        let proto::ErrorDetail { number, name, code, sentence, remedy } = detail;
        let code = Kind::ALL.iter().copied().find(|kind| kind.text() == code).unwrap_or(Kind::Unknown);
        ApiError { number, name, code, sentence, remedy, paid: None }
    }
}

/// `google.rpc.Status`, which carries the details of a gRPC error.
#[derive(Clone, PartialEq, Message)]
struct RichStatus {
    #[prost(int32, tag = "1")]
    code: i32,
    #[prost(string, tag = "2")]
    message: String,
    #[prost(message, repeated, tag = "3")]
    details: Vec<Any>,
}

/// `google.protobuf.Any`.
#[derive(Clone, PartialEq, Message)]
struct Any {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

impl From<ApiError> for Status {
    fn from(error: ApiError) -> Status {
        let code = match error.code {
            Kind::NotFound | Kind::SubnetNotExists => Code::NotFound,
            Kind::LimitExceeded | Kind::RateLimited => Code::ResourceExhausted,
            Kind::NotAuthorized => Code::PermissionDenied,
            Kind::AlreadyExists => Code::AlreadyExists,
            Kind::InvalidArgument | Kind::UnitMismatch => Code::InvalidArgument,
            Kind::Internal | Kind::Unknown => Code::Internal,
            _ => Code::FailedPrecondition,
        };

        let detail = Any { type_url: DETAIL_TYPE.into(), value: error.to_detail().encode_to_vec() };
        let rich = RichStatus { code: code.into(), message: error.sentence.clone(), details: vec![detail] };
        Status::with_details(code, error.sentence, rich.encode_to_vec().into())
    }
}

impl From<Status> for ApiError {
    fn from(status: Status) -> ApiError {
        let rich = RichStatus::decode(status.details()).unwrap_or_default();
        let detail = rich.details.iter().find(|detail| detail.type_url == DETAIL_TYPE);

        match detail.and_then(|detail| proto::ErrorDetail::decode(detail.value.as_slice()).ok()) {
            Some(detail) => detail.into(),
            None => without_detail(&status),
        }
    }
}

/// Converts a gRPC status that has no [`proto::ErrorDetail`], because it does not come from a taonet node's handler.
fn without_detail(status: &Status) -> ApiError {
    let text = status.message();
    match status.code() {
        Code::Unavailable => connect_error(status, "its address"),
        Code::Unimplemented => {
            let remedy = "Check that the address belongs to a taonet node of the same version.";
            ApiError::named(
                Kind::Unknown,
                ErrorName::Unimplemented,
                "the server does not support this request",
                remedy,
            )
        }
        Code::OutOfRange | Code::ResourceExhausted => {
            let sentence = format!("the request or response is too long: {text}");
            ApiError::named(
                Kind::LimitExceeded,
                ErrorName::TooLarge,
                sentence,
                "Send or request less data at a time.",
            )
        }
        // Only a status that this process has made of a failed connection has a source.
        _ if status.source().is_some() => {
            let sentence = format!("the connection to the node was lost ({text})");
            let remedy = "Run `taonet status` to see whether the node exited, and why.";
            ApiError::named(Kind::Unknown, ErrorName::Unexpected, sentence, remedy)
        }
        code => {
            let remedy = "See the node's log (`taonet logs`).";
            ApiError::named(Kind::Unknown, ErrorName::Unexpected, format!("{code}: {text}"), remedy)
        }
    }
}

/// Shortens and escapes a client's text, so that an error can quote it.
pub fn quoted(text: &str) -> String {
    escaped(text, MAX_QUOTED)
}

/// The first `length` characters of an untrusted text. Control characters are escaped, so that they cannot affect a
/// terminal or a log.
pub fn escaped(text: &str, length: usize) -> String {
    let start: String = text.chars().take(length).flat_map(char::escape_debug).collect();
    if text.chars().nth(length).is_some() { format!("{start}…") } else { start }
}

/// Explains why the node at `address` cannot be reached. There are three possible causes: the certificate is not
/// trusted, the server does not use TLS, or no server answers.
pub(crate) fn connect_error(error: &(dyn Error + 'static), address: &str) -> ApiError {
    // Walk down the chain of causes until a TLS error or the root cause is found.
    let mut cause = error;
    loop {
        match (tls_error(cause), cause.source()) {
            (Some(rustls::Error::InvalidMessage(_)), _) => {
                let sentence = format!("the server at {address} does not use TLS");
                let remedy = "Use http:// if the node serves clients without TLS, as local nodes usually do.";
                return ApiError::named(Kind::Unknown, ErrorName::NoTls, sentence, remedy);
            }
            (Some(reason), _) => {
                let sentence = format!("the certificate of {address} is not trusted: {reason}");
                let remedy = "Pass the node's certificate or its issuer's certificate with --ca or in TAONET_CA. The \
                              node's certificate must be valid today, and must match the host name in the address.";
                return ApiError::named(Kind::NotAuthorized, ErrorName::Untrusted, sentence, remedy);
            }
            (None, Some(source)) => cause = source,
            (None, None) => {
                let sentence = format!("no node is responding at {address}: {cause}");
                let remedy =
                    "Check that the network is up (`taonet ls`) and that the address (--rpc) is right.";
                return ApiError::named(Kind::Unknown, ErrorName::Unreachable, sentence, remedy);
            }
        }
    }
}

/// Extracts the TLS error from `error`, if there is one. A TLS error is often wrapped in an I/O error.
fn tls_error<'e>(error: &'e (dyn Error + 'static)) -> Option<&'e rustls::Error> {
    let inner = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
    error.downcast_ref().or_else(|| inner.and_then(|inner| inner.downcast_ref()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_call_error_survives_the_wire() {
        for &error in CallError::ALL {
            let error = ApiError::from(error);
            assert_eq!(ApiError::from(Status::from(error.clone())), error);
        }
    }

    #[test]
    fn an_invalid_transaction_is_explained_with_a_remedy() {
        let error = ApiError::from(Status::from(ApiError::from(InvalidTransaction::NonceUsed(7))));
        assert_eq!((error.name.as_str(), error.code), ("NonceUsed", Kind::InvalidArgument));
        assert_eq!(error.sentence, "the nonce was already used; the next nonce is 7");
        assert!(!error.remedy.is_empty());
    }

    #[test]
    fn a_status_without_detail_becomes_a_sentence_with_a_remedy() {
        for code in [Code::Unavailable, Code::Unimplemented, Code::DeadlineExceeded] {
            let error = ApiError::from(Status::new(code, "something"));
            assert!(!error.sentence.is_empty() && !error.remedy.is_empty());
        }
    }
}
