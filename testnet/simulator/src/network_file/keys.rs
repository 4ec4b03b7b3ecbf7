//! Names of participants, the keys derived from these names, and the signing of calls.
//!
//! Rules:
//! 1. A participant named `carol` has the coldkey `//carol` and the hotkey `//carol//hot`.
//! 2. The names of the public development accounts (Alice, Bob, …) stand for their well-known keys. These names are
//!    case-insensitive.
//! 3. A participant signs with its hotkey where the chain expects a hotkey, and otherwise with its coldkey. The names
//!    `alice.hot` and `alice.cold` choose the key explicitly.
//! 4. `n0`, `n1` and so on are the nodes, unless a participant has that name. A node has a single key, which serves as
//!    its consensus key, its hotkey and its coldkey.
//! 5. A neuron that runs a program written with the official Bittensor SDK gets an sr25519 hotkey, derived from the
//!    hotkey's URI in rule 1. Such programs run only on networks of real processes. The genesis of these networks
//!    contains the sr25519 key.
//! 6. An address is never a name. Only an old chain can have a key that was derived from one.

use crate::HarnessError;
use std::{cell::RefCell, collections::BTreeMap, fmt};
use taonet_chain::{
    AccountId, Body, Call, DevOptions, Hash, Keypair, Transaction,
    ethereum::Address,
    genesis::ParamText,
    keys::DEV_ACCOUNTS,
    params::{Param, names},
};
use taonet_subnets::amount::Tao;

/// The maximum length of a name.
const MAX_NAME: usize = 64;

/// The length of the shortest address: that of Ethereum, without `0x`.
const MIN_ADDRESS: usize = 40;

/// The number of blocks for which a transaction is valid. The `taonet` command uses the same number.
pub(crate) const VALIDITY_BLOCKS: u64 = 512;

/// The participant whose coldkey is the sudo key of every network under test.
pub const SUDO: &str = "Alice";

/// One of the two keys of a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyName {
    /// Holds money and owns hotkeys.
    Cold,
    /// Identifies a miner or validator on a subnet.
    Hot,
}

/// The URI of a participant's key; `None` if the name is invalid. A valid name has 1 to 64 letters, digits, dashes and
/// underscores.
///
/// ```
/// use taonet_simulator::network_file::keys::{KeyName, uri};
/// assert_eq!(uri("val-a", KeyName::Cold).as_deref(), Some("//val-a"));
/// assert_eq!(uri("val-a", KeyName::Hot).as_deref(), Some("//val-a//hot"));
/// assert_eq!(uri("alice", KeyName::Cold).as_deref(), Some("//Alice"));
/// assert_eq!(uri("no name", KeyName::Cold), None);
/// ```
pub fn uri(name: &str, which: KeyName) -> Option<String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if name.is_empty() || name.len() > MAX_NAME || !name.bytes().all(is_allowed) {
        return None;
    }

    let dev = DEV_ACCOUNTS.iter().find(|uri| uri.trim_start_matches('/').eq_ignore_ascii_case(name));
    let cold = dev.map_or_else(|| format!("//{name}"), |uri| (*uri).to_owned());
    Some(match which {
        KeyName::Cold => cold,
        KeyName::Hot => format!("{cold}//hot"),
    })
}

/// The account of an SS58 address or an Ethereum address.
pub fn address(text: &str) -> Option<AccountId> {
    let of_ethereum = || Some(Address::from_hex(text).filter(|_| text.starts_with("0x"))?.account());
    text.parse().ok().or_else(of_ethereum)
}

/// Whether a text is an address or a key, or may be a mistyped one.
pub fn is_like_address(text: &str) -> bool {
    let is_hex = text.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_like_ss58 = text.starts_with(|first: char| first.is_ascii_digit())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
    text.len() >= MIN_ADDRESS && (is_hex || is_like_ss58 || address(text).is_some())
}

/// Refuses a name that looks like an address.
///
/// # Errors
/// [`HarnessError::Address`].
pub fn check_not_address(name: &str) -> Result<(), HarnessError> {
    if is_like_address(name) { Err(HarnessError::Address(name.to_owned())) } else { Ok(()) }
}

/// When a thread has cached this many accounts, it starts afresh. One network has fewer.
const CACHED_ACCOUNTS: usize = 1 << 20;

thread_local! {
    /// The accounts derived so far, by URI. Checking and building a genesis needs each of them many times.
    static ACCOUNTS: RefCell<BTreeMap<String, Option<AccountId>>> = const { RefCell::new(BTreeMap::new()) };
}

/// A participant's account; `None` if the name is invalid.
pub fn account(name: &str, which: KeyName) -> Option<AccountId> {
    let uri = uri(name, which)?;
    let derive = || key(name, which).ok().map(|key| key.account());

    ACCOUNTS.with_borrow_mut(|accounts| {
        if accounts.len() >= CACHED_ACCOUNTS {
            accounts.clear();
        }
        *accounts.entry(uri).or_insert_with(derive)
    })
}

/// The key of the node `name` (`n0`, `n1`, …); `None` unless the node's number is below `authorities`.
pub fn node(name: &str, authorities: u16) -> Option<Keypair> {
    let index = name.strip_prefix('n')?.parse().ok().filter(|index| *index < authorities)?;
    Keypair::from_uri(&DevOptions::authority_uri(index)).ok()
}

/// Derives a participant's key from its name.
pub fn key(name: &str, which: KeyName) -> Result<Keypair, HarnessError> {
    let key = uri(name, which).and_then(|uri| Keypair::from_uri(&uri).ok());
    key.ok_or_else(|| HarnessError::Name(name.to_owned()))
}

pub(crate) fn cold(name: &str) -> Result<AccountId, HarnessError> {
    account(name, KeyName::Cold).ok_or_else(|| HarnessError::Name(name.to_owned()))
}

pub(crate) fn hot(name: &str) -> Result<AccountId, HarnessError> {
    account(name, KeyName::Hot).ok_or_else(|| HarnessError::Name(name.to_owned()))
}

/// Which of a participant's two keys must sign this call.
pub(crate) fn signs(call: &Call) -> KeyName {
    if call.is_signed_by_hotkey() { KeyName::Hot } else { KeyName::Cold }
}

/// The text of a value that a builder or a setter has got for the parameter `name`.
pub(crate) fn param_text(name: &str, value: impl fmt::Display) -> ParamText {
    let plain = ParamText(value.to_string());
    let with_point = ParamText::from(value);
    let Some(param) = Param::by_name(names::own(name)) else { return plain };

    // A whole float keeps its point only where that matters, because a flag or a netuid would refuse it.
    let is_scaled = param.read("1.0").is_ok_and(|raw| raw != 1);
    if is_scaled { with_point } else { plain }
}

/// The call that sets a parameter of a subnet, or of the network.
pub fn set_param(netuid: Option<u16>, name: &str, value: impl fmt::Display) -> Result<Call, HarnessError> {
    let ParamText(text) = param_text(name, value);
    let invalid = || HarnessError::Param(text.clone(), name.to_owned());
    let (name, value) = names::own_setting(name, &text);
    let param = Param::by_name(name).ok_or_else(invalid)?;
    check_unambiguous(name, value)?;
    let value = param.read(value).ok().filter(|value| param.allows(*value)).ok_or_else(invalid)?;
    Ok(Call::SetParam { netuid, param: param.id, value })
}

/// Refuses an integer that could mean two values of the parameter `name`, with both spellings.
pub(crate) fn check_unambiguous(name: &str, text: &str) -> Result<(), HarnessError> {
    let Some(param) = Param::by_name(names::own(name)).filter(|param| param.is_ambiguous(text)) else {
        return Ok(());
    };

    let refusal =
        |why| HarnessError::Ambiguous(format!("invalid value `{text}` for the parameter `{name}`: {why}"));
    param.read(text).map(drop).map_err(refusal)
}

/// What to do about a setting of the parameter `name` that was refused.
pub(crate) fn param_hint(name: &str) -> String {
    let list = "`taonet hparams list` shows names and ranges";
    let is_known = Param::by_name(names::own(name)).is_some();
    match names::similar(name) {
        Some(right) if !is_known => format!("did you mean `{right}`? {list}"),
        _ => list.to_owned(),
    }
}

/// Signs a call that is valid from `height` on. `Sim` and `Cluster` both use this function, so that their transactions
/// are identical.
pub(crate) fn sign(
    genesis: Hash,
    height: u64,
    key: &Keypair,
    call: Call,
    nonce: u64,
    tip: Tao,
) -> Transaction {
    let signer = key.account();
    let valid_until = height.saturating_add(VALIDITY_BLOCKS);
    let body = Body { signer, nonce, genesis, valid_from: height, valid_until, tip, call };
    Transaction::sign(key, body)
}
