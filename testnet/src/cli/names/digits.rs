//! What 64 hex digits mean where an account is wanted. They can be the account's public key, or its secret seed.
//! Anybody can spend from the account whose *seed* is somebody's public key, so taonet never guesses.
//!
//! Rules:
//! 1. `public:DIGITS` and `seed:DIGITS` say which it is.
//! 2. Digits alone are a public key if that account has a name, or exists on a network that was started here. A node
//!    named with `--rpc` is never asked, because the question would show it what may be a secret.
//! 3. They are a seed if the seed's account has a name, or signs this command. In a command that only reads, they are a
//!    seed in all other cases too.
//! 4. Otherwise they are refused. No message repeats them, because they may be a secret.

use super::{GLOBAL, of_account, with_address};
use crate::cli::{lookup, spellings::remark};
use std::{
    path::Path,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread,
};
use taonet_chain::{AccountId, Code, Keypair};
use taonet_node::{ApiError, client::BlockingClient, config::hex_bytes, files};

static ONLY_READS: AtomicBool = AtomicBool::new(false);
/// The account whose seed was last used as a key.
static SIGNER: Mutex<Option<AccountId>> = Mutex::new(None);

/// Says that this command changes nothing (rule 3).
pub(in crate::cli) fn only_reads() {
    ONLY_READS.store(true, Ordering::Relaxed);
}

fn check_secret(digits: [u8; 32]) -> Result<(), ApiError> {
    let Some(name) = of_account(&AccountId(digits)) else { return Ok(()) };
    let sentence = format!("these 64 hex digits are the public key of {name}, not a secret seed");
    Err(ApiError::invalid(sentence, "Use its name instead."))
}

/// Checks digits that are used as a secret key.
pub(super) fn check_seed(seed: [u8; 32]) -> Result<(), ApiError> {
    check_secret(seed)?;
    *SIGNER.lock().unwrap_or_else(PoisonError::into_inner) = Some(Keypair::from_seed(seed).account());
    Ok(())
}

/// Refuses a key file whose digits are a known public key, because they would be taken as a seed.
pub(super) fn check_file(file: &Path) -> Result<(), ApiError> {
    files::read(file).ok().and_then(|text| hex_bytes(text.trim())).map_or(Ok(()), check_secret)
}

/// The account that `text` names; `None` if the text has none of these forms.
pub(super) fn account(text: &str) -> Option<Result<AccountId, ApiError>> {
    let (kind, digits) = text.split_once(':').unwrap_or(("", text));
    let public = AccountId(hex_bytes(digits)?);
    let of_seed = Keypair::from_seed(public.0).account();
    let is_signer = *SIGNER.lock().unwrap_or_else(PoisonError::into_inner) == Some(of_seed);
    let (what, account) = match kind {
        "public" => return Some(Ok(public)),
        "seed" => return Some(Ok(of_seed)),
        "" if of_account(&public).is_some() => ("public key", public),
        "" if is_signer || of_account(&of_seed).is_some() => ("secret seed", of_seed),
        "" if exists(public) => ("public key", public),
        "" if ONLY_READS.load(Ordering::Relaxed) => ("secret seed", of_seed),
        "" => {
            let sentence =
                "64 hex digits have two meanings here: the public key of an account, or its secret seed";
            let remedy = "Write `public:0x…` or `seed:0x…`, or use the account's address.";
            return Some(Err(ApiError::new(Code::InvalidArgument, "AmbiguousAccount", sentence, remedy)));
        }
        _ => return None,
    };
    let name = with_address(&account.to_string());
    remark(format!(
        "the 64 hex digits are read as the {what} of {name}; `public:0x…` or `seed:0x…` says which"
    ));
    Some(Ok(account))
}

/// Whether the local network knows the account; false if no node answers.
fn exists(account: AccountId) -> bool {
    let Some(global) = GLOBAL.get().filter(|global| global.rpc.is_empty()) else { return false };
    let fetch = move || {
        let client = BlockingClient::connect(&lookup::address(global)?, &global.access)?;
        client.ask(|client| client.account(&account))
    };
    // As in `subnet`: the caller may be an async task, in which a `BlockingClient` cannot run.
    thread::spawn(fetch).join().ok().and_then(Result::ok).is_some_and(|one| {
        one.balance > 0
            || one.nonce > 0
            || !one.owner.is_empty()
            || !one.stakes.is_empty()
            || !one.hotkeys.is_empty()
    })
}
