//! The calls that the actions `send` and `try` make for a participant, with names in place of keys.
//!
//! Rules:
//! 1. `sudo` is the key that governs when the network starts. Governance can also be handed to `holders`.
//! 2. Validation builds the calls of a file with the same code as a run, so both accept the same names.

use super::file::{Amount, Request, Requests};
use crate::harness::{Setup, keys};
use taonet_chain::{
    AccountId, Authority, Call, Inner,
    ledger::{governance::HOLDERS, subnets::ROOT, swaps::coldkey_hash},
};
use taonet_subnets::amount::{Alpha, Tao};

/// What is staked beyond a lock, because a share pool rounds a stake down.
const ROUNDING: Tao = Tao::new(1_000);

/// The calls of all requests, each with its sender and tip; the error describes the first invalid name or value.
pub(super) fn calls(requests: &Requests, setup: &Setup) -> Result<Vec<(String, Call, Tao)>, String> {
    let (network, mut calls) = (CallBuilder { setup, names: Names::of(setup) }, Vec::new());
    for (sender, requests) in requests {
        let name = network.name(sender)?;
        for request in requests {
            let tip = if let Request::Tip(tao) = request { tao.0 } else { Tao::ZERO };
            calls
                .extend(network.calls(sender, request)?.into_iter().map(|call| (name.to_owned(), call, tip)));
        }
    }
    Ok(calls)
}

struct CallBuilder<'a> {
    setup: &'a Setup,
    names: Names<'a>,
}

impl CallBuilder<'_> {
    fn name<'n>(&self, name: &'n str) -> Result<&'n str, String> {
        match self.names.participant(name) {
            Err(_) if name == "sudo" => Ok(keys::SUDO),
            known => known.map(|()| name),
        }
    }

    fn cold(&self, name: &str) -> Result<AccountId, String> {
        keys::cold(self.setup.owner(self.name(name)?)).map_err(|error| error.to_string())
    }

    fn hot(&self, name: &str) -> Result<AccountId, String> {
        self.setup.hotkey(self.name(name)?).map_err(|error| error.to_string())
    }

    fn netuid(&self, name: &str) -> Result<u16, String> {
        self.names.subnet(name).map(|()| self.setup.subnet(name).unwrap_or_default() as u16 + 1)
    }

    fn authority(&self, node: &str) -> Result<Authority, String> {
        let id = keys::node(node, self.setup.authorities).map(|key| key.account()).unwrap_or_default();
        self.names.node(node).map(|()| Authority { id, power: 1 })
    }

    fn proposal(&self, sender: &str, requests: &[Request]) -> Result<Call, String> {
        if requests.iter().any(|request| matches!(request, Request::Tip(_))) {
            return Err("a proposal cannot contain a tip".to_owned());
        }
        let calls: Result<Vec<_>, _> = requests.iter().map(|request| self.calls(sender, request)).collect();
        let calls: Option<_> = calls?.into_iter().flatten().map(Inner::new).collect();
        Ok(Call::Propose { calls: calls.ok_or("a proposal cannot contain another proposal")? })
    }

    fn calls(&self, sender: &str, request: &Request) -> Result<Vec<Call>, String> {
        use Request::*;
        let (netuid, aye) = (ROOT, matches!(request, Aye(_) | HotkeyAye(_)));
        let call = match request {
            Transfer { to, tao } => Call::Transfer { to: self.cold(to)?, amount: tao.0 },
            TransferAll(to) => Call::TransferAll { to: self.cold(to)?, keep_alive: false },
            Tip(_) => Call::Remark { bytes: Vec::new() },
            StakeOnRoot { hotkey, tao } => {
                Call::AddStake { hotkey: self.hot(hotkey)?, netuid, amount: tao.0 }
            }
            LockOnRoot { hotkey, tao: Amount(tao) } => {
                let (hotkey, amount) = (self.hot(hotkey)?, Alpha::new(tao.units()));
                let stake = Call::AddStake { hotkey, netuid, amount: tao.saturating_add(ROUNDING) };
                return Ok(vec![stake, Call::LockStake { hotkey, netuid, amount }]);
            }
            GiveRootStake { to, hotkey, tao } => Call::TransferStake {
                destination_coldkey: self.cold(to)?,
                hotkey: self.hot(hotkey)?,
                origin_netuid: ROOT,
                destination_netuid: ROOT,
                amount: Alpha::new(tao.0.units()),
                min_received: Alpha::ZERO,
            },
            UnstakeAll(hotkey) => Call::UnstakeAll { hotkey: self.hot(hotkey)?, min_received: Tao::ZERO },
            MoveLock(hotkey) => Call::MoveLock { destination_hotkey: self.hot(hotkey)?, netuid },
            AcceptLocks => Call::SetRejectLockedAlpha { enabled: false },
            Guard { daily, rescuer } => Call::SetGuard {
                daily: daily.map(|daily| daily.0),
                rescuer: rescuer.as_ref().map(|name| self.cold(name)).transpose()?,
            },
            Freeze(name) => Call::FreezeColdkey { coldkey: self.cold(name)? },
            AnnounceSwap(to) => Call::AnnounceColdkeySwap { new_coldkey_hash: coldkey_hash(&self.cold(to)?) },
            SwapColdkey { from, to } => {
                Call::SwapColdkey { old_coldkey: self.cold(from)?, new_coldkey: self.cold(to)? }
            }
            EnterSafeMode => Call::EnterSafeMode,
            LeaveSafeMode => Call::LeaveSafeMode,
            HandOver(to) => Call::HandOver { to: if to == "holders" { HOLDERS } else { self.cold(to)? } },
            AcceptGovernance => Call::AcceptGovernance,
            SetGuardian(name) => Call::SetGuardian { guardian: Some(self.cold(name)?) },
            Propose(requests) => self.proposal(sender, requests)?,
            &(Aye(proposal) | Nay(proposal)) => Call::Vote { proposal, aye },
            &(HotkeyAye(proposal) | HotkeyNay(proposal)) => {
                Call::VoteAsHotkey { proposal, hotkey: self.hot(sender)?, aye }
            }
            &Withdraw(proposal) => Call::WithdrawProposal { proposal },
            &Veto(proposal) => Call::VetoProposal { proposal },
            SetParam { subnet, name, value } => {
                let netuid = subnet.as_ref().map(|name| self.netuid(name)).transpose()?;
                keys::set_param(netuid, name, value).map_err(|error| error.to_string())?
            }
            SetAuthorities(nodes) => Call::SetAuthorities {
                authorities: nodes.iter().map(|node| self.authority(node)).collect::<Result<_, _>>()?,
            },
            Dissolve(subnet) => Call::DissolveNetwork { netuid: self.netuid(subnet)? },
            Remark(text) => Call::Remark { bytes: text.clone().into() },
        };
        Ok(vec![call])
    }
}

/// The names in a scenario.
pub(super) struct Names<'a> {
    subnets: Vec<&'a str>,
    participants: Vec<&'a str>,
    nodes: Vec<String>,
}

impl<'a> Names<'a> {
    pub(super) fn of(setup: &'a Setup) -> Names<'a> {
        let neurons = setup.subnets.iter().flat_map(|subnet| {
            let validators = subnet.validators.iter().map(|validator| &validator.name);
            validators.chain(subnet.miners.iter().map(|miner| &miner.name)).chain([&subnet.owner])
        });
        let accounts = setup.accounts.iter().map(|account| &account.name);
        Names {
            subnets: setup.subnets.iter().map(|subnet| subnet.name.as_str()).collect(),
            participants: neurons.chain(accounts).map(String::as_str).collect(),
            nodes: (0..setup.authorities).map(|index| format!("n{index}")).collect(),
        }
    }

    pub(super) fn node(&self, name: &str) -> Result<(), String> {
        known("node", name, self.nodes.iter().map(String::as_str))
    }

    pub(super) fn subnet(&self, name: &str) -> Result<(), String> {
        known("subnet", name, self.subnets.iter().copied())
    }

    pub(super) fn participant(&self, name: &str) -> Result<(), String> {
        known("neuron or account", name, self.participants.iter().copied())
    }
}

/// Whether a name exists; if not, the error has the nearest known name, or all of them.
pub(super) fn known<'n>(
    what: &str,
    name: &str,
    names: impl IntoIterator<Item = &'n str>,
) -> Result<(), String> {
    let names: Vec<&str> = names.into_iter().collect();
    if names.contains(&name) {
        return Ok(());
    }
    let hint = nearest(name, names.iter().copied()).map(|right| format!("did you mean `{right}`?"));
    let all = || {
        let names: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
        format!("there are {}", names.join(", "))
    };
    Err(format!("there is no {what} `{name}`; {}", hint.unwrap_or_else(all)))
}

/// Names at least this similar, from 0 to 1, are taken for misspellings of each other.
const SIMILAR: f64 = 0.6;

/// The most similar name, if any is similar enough.
pub fn nearest<'a>(wrong: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let similarity = |name: &&str| strsim::jaro_winkler(wrong, name);
    let best = names.into_iter().max_by(|a, b| similarity(a).total_cmp(&similarity(b)))?;
    (similarity(&best) >= SIMILAR).then_some(best)
}
