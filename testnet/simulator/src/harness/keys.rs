//! Names of participants, the keys that follow from them, and the calls that they sign.
//!
//! Rules:
//! 1. The coldkey of `alice` is the key of the URI `//alice`, its hotkey that of `//alice//hot`.
//! 2. The names of the public development accounts (Alice, Bob, …) stand for their well-known keys, in upper and lower
//!    case.
//! 3. Calls that the chain expects from a hotkey are signed by the hotkey of a name, all others by its coldkey.
//!    `alice.hot` and `alice.cold` name one of the two.
//! 4. `n0`, `n1` and so on are the nodes, unless a participant has that name. Each has one key, with which it votes,
//!    owns itself and signs its calls.
//! 5. The hotkey of a program of the official SDK is the sr25519 key of its URI. Only networks of processes run such
//!    programs, and they put that key into their genesis.

use super::{HarnessError, Setup, SubnetSetup};
use crate::explain::Names;
use taonet_chain::{
    AccountId, Body, Call, DevOptions, Genesis, Hash, Keypair, Sr25519Keypair, Transaction,
    keys::DEV_ACCOUNTS, params::Param,
};
use taonet_subnets::amount::Tao;

/// The most characters of a name.
const MAX_NAME: usize = 64;

/// The number of blocks in which a transaction may be executed, as on the command line.
pub(super) const VALIDITY_BLOCKS: u64 = 512;

/// The participant who governs networks under test.
pub(crate) const SUDO: &str = "Alice";

/// One of the two keys of a participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyName {
    /// Holds money and owns hotkeys.
    Cold,
    /// Works on a subnet.
    Hot,
}

/// The URI of a participant's key; `None` if the name is invalid: 1 to 64 letters, digits, dashes and underscores.
///
/// ```
/// use taonet_simulator::harness::keys::{KeyName, uri};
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

/// A participant's account; `None` if the name is invalid.
pub fn account(name: &str, which: KeyName) -> Option<AccountId> {
    key(name, which).ok().map(|key| key.account())
}

/// The key of a node, if it is one of the authorities.
pub fn node(name: &str, authorities: u16) -> Option<Keypair> {
    let index = name.strip_prefix('n')?.parse().ok().filter(|index| *index < authorities)?;
    Keypair::from_uri(&DevOptions::authority_uri(index)).ok()
}

pub(super) fn key(name: &str, which: KeyName) -> Result<Keypair, HarnessError> {
    let key = uri(name, which).and_then(|uri| Keypair::from_uri(&uri).ok());
    key.ok_or_else(|| HarnessError::Name(name.to_owned()))
}

pub(crate) fn cold(name: &str) -> Result<AccountId, HarnessError> {
    Ok(key(name, KeyName::Cold)?.account())
}

pub(super) fn hot(name: &str) -> Result<AccountId, HarnessError> {
    Ok(key(name, KeyName::Hot)?.account())
}

impl Setup {
    /// The hotkey of a participant on the running network (rule 5).
    pub(crate) fn hotkey(&self, name: &str) -> Result<AccountId, HarnessError> {
        let uri = uri(name, KeyName::Hot).filter(|_| self.uses_sdk(name));
        uri.and_then(|uri| Sr25519Keypair::from_uri(&uri).ok())
            .map_or_else(|| hot(name), |key| Ok(key.account()))
    }
}

/// The key from which the chain expects a call.
fn signs(call: &Call) -> KeyName {
    match call {
        Call::ServeAxon { .. }
        | Call::ServePrometheus { .. }
        | Call::ServeAxonTls { .. }
        | Call::SetWeights { .. }
        | Call::SetMechanismWeights { .. }
        | Call::CommitWeights { .. }
        | Call::RevealWeights { .. }
        | Call::BatchRevealWeights { .. }
        | Call::CommitTimelockedWeights { .. }
        | Call::Register { .. }
        | Call::CollectPayment { .. }
        | Call::SetCommitment { .. } => KeyName::Hot,
        _ => KeyName::Cold,
    }
}

/// The call that sets a parameter of a subnet, or of the network.
pub(crate) fn set_param(netuid: Option<u16>, name: &str, value: &str) -> Result<Call, HarnessError> {
    let invalid = || HarnessError::Param(value.to_owned(), name.to_owned());
    let param = Param::by_name(name).ok_or_else(invalid)?;
    let value = param.parse(value).filter(|value| param.allows(*value)).ok_or_else(invalid)?;
    Ok(Call::SetParam { netuid, param: param.id, value })
}

/// Signs a call after a height. All ways to run a network use this, so that their transactions are the same.
pub(super) fn sign(
    genesis: Hash,
    height: u64,
    key: &Keypair,
    call: Call,
    nonce: u64,
    tip: Tao,
) -> Transaction {
    let (signer, valid_until) = (key.account(), height.saturating_add(VALIDITY_BLOCKS));
    let body = Body { signer, nonce, genesis, valid_from: height, valid_until, tip, call };
    Transaction::sign(key, body)
}

/// A described network, with its genesis and the keys of its names.
#[derive(Debug)]
pub(super) struct Directory {
    pub(super) setup: Setup,
    pub(super) genesis: Genesis,
    /// The hash of the genesis.
    pub(super) id: Hash,
    /// The names of all accounts.
    pub(super) names: Names,
}

impl Directory {
    pub(super) fn new(setup: Setup) -> Result<Directory, HarnessError> {
        let genesis = setup.genesis()?;
        let mut names = Names::default();
        for name in setup.participants() {
            names.add(account(name, KeyName::Cold), name);
            names.add(setup.hotkey(name).ok(), name);
        }
        Ok(Directory { id: genesis.hash(), setup, genesis, names })
    }

    /// The same for a network in one process, in which no neuron runs a command.
    pub(super) fn in_process(setup: Setup) -> Result<Directory, HarnessError> {
        let commands = |subnet: &SubnetSetup| {
            subnet.members().find(|one| one.has_command).map(|one| one.name.to_owned())
        };
        match setup.subnets.iter().find_map(commands) {
            Some(name) => Err(HarnessError::Program(name)),
            None => Directory::new(setup),
        }
    }

    /// The number of a subnet.
    pub(super) fn netuid(&self, subnet: &str) -> Result<u16, HarnessError> {
        let names = || self.setup.subnets.iter().map(|one| one.name.as_str());
        let found = (1..).zip(names()).find(|(_, name)| *name == subnet);
        found.map(|(netuid, _)| netuid).ok_or_else(|| HarnessError::unknown(subnet, "the subnets", names()))
    }

    /// The key with which a participant or a node signs a call.
    pub(super) fn signer(&self, who: &str, call: &Call) -> Result<Keypair, HarnessError> {
        self.key(who, signs(call))
    }

    /// The account of a participant or a node: its coldkey, except for names like `alice.hot`.
    pub(super) fn account(&self, who: &str) -> Result<AccountId, HarnessError> {
        match who.strip_suffix(".hot") {
            Some(name) => self.setup.hotkey(name),
            None => Ok(self.key(who, KeyName::Cold)?.account()),
        }
    }

    fn key(&self, who: &str, default: KeyName) -> Result<Keypair, HarnessError> {
        let node = node(who, self.setup.authorities);
        if let Some(key) = node.filter(|_| !self.setup.participants().contains(who)) {
            return Ok(key);
        }
        match who.rsplit_once('.') {
            Some((name, "hot")) => key(name, KeyName::Hot),
            Some((name, "cold")) => key(self.setup.owner(name), KeyName::Cold),
            _ if default == KeyName::Hot => key(who, KeyName::Hot),
            _ => key(self.setup.owner(who), KeyName::Cold),
        }
    }

    /// The hotkey of a neuron of a subnet.
    pub(super) fn neuron(&self, subnet: &str, name: &str) -> Result<AccountId, HarnessError> {
        let setup = &self.setup.subnets[usize::from(self.netuid(subnet)?) - 1];
        match setup.neurons().any(|neuron| neuron == name) {
            true => self.setup.hotkey(name),
            false => Err(HarnessError::unknown(name, "the neurons", setup.neurons())),
        }
    }
}
