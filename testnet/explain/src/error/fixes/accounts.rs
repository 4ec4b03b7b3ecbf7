//! Fixes that make the call with another key, or for another hotkey.

use crate::{
    error::{
        failed_call::FailedCall,
        fix::{Change, Fix, hotkey_of},
        trials::error_of,
    },
    roles::facts_in_state,
};
use std::cmp::Reverse;
use taonet_chain::{
    AccountId, Call, CallError, ConsensusMode, Inner,
    ledger::{
        authorities,
        governance::{HOLDERS, governance},
        locks, neurons, stakes,
        subnets::ROOT,
    },
};

/// The most hotkeys that are tried for one error.
const MAX_HOTKEYS: usize = 8;

impl FailedCall<'_> {
    /// Asks the chain which of the accounts with a role get past the error.
    pub(super) fn authorized_signer(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, next, call, error, netuid, .. } = *self;
        let governance = governance(state);
        let roles = [
            (netuid.and_then(|netuid| self.owner_of_subnet(netuid)), "the subnet's owner"),
            (Some(governance.account), "the sudo account"),
            (governance.guardian_at(next), "the guardian"),
            (
                governance.successor.filter(|_| error == CallError::GovernanceNotOffered),
                "the chosen successor",
            ),
        ];

        let mut signers = Vec::new();
        let mut titles = Vec::new();
        for (account, role) in roles {
            let Some(account) = account.filter(|account| !signers.contains(account)) else { continue };
            if error_of(state, next, &account, call) == Some(error) {
                continue;
            }

            // The trial cannot tell which of its two roles lets such an account pass.
            let has_two_roles = roles.iter().filter(|(holder, _)| *holder == Some(account)).count() > 1;
            signers.push(account);
            titles.push(match account {
                HOLDERS => "governance (a vote of the holders)".to_owned(),
                _ if has_two_roles => self.name(&account),
                _ => format!("{role} ({})", self.name(&account)),
            });
        }
        if signers.is_empty() {
            return None;
        }

        let action = match call {
            Call::LeaveSafeMode => "end safe mode early".to_owned(),
            _ if error == CallError::SafeMode => "make this call in safe mode".to_owned(),
            Call::SetParam { param, .. } => format!("set `{}`", param.name()),
            Call::StartCall { netuid } => format!("start subnet {netuid}"),
            _ => "make this call".to_owned(),
        };
        let reason = format!("Only {} can {action}.", titles.join(" or "));
        Some(Fix::any_of(&reason, signers.into_iter().filter_map(|signer| self.made_by(signer))))
    }

    /// The holders have no key, so a call reaches them as a proposal.
    fn made_by(&self, account: AccountId) -> Option<Change> {
        if account != HOLDERS {
            return Some(Change::Key(account));
        }
        Some(Change::Call(Call::Propose { calls: vec![Inner::new(self.call.clone())?] }.into()))
    }

    pub(super) fn governance_has_wider_range(&self) -> Option<Vec<Fix>> {
        let sudo = governance(self.state).account;
        let reason = format!("{} The sudo account can set a wider range of values.", self.describe());
        (sudo != HOLDERS).then(|| Fix::any_of(&reason, [Change::Key(sudo)]))
    }

    pub(super) fn owner_of_hotkey(&self) -> Option<Vec<Fix>> {
        let hotkey = hotkey_of(self.call)?;
        let Some(owner) = stakes::owner(self.state, &hotkey) else { return self.claim_hotkey() };
        Some(Fix::any_of(&self.describe(), [Change::Key(owner)]))
    }

    /// For a call that a hotkey must sign: the signer's own hotkeys, or any neuron if the user has chosen no key.
    pub(super) fn registered_signer(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, call, netuid, .. } = *self;
        let netuid = netuid?;
        if !call.is_signed_by_hotkey() || neurons::uid(state, netuid, origin).is_some() {
            return None;
        }

        let mut hotkeys = stakes::owned_hotkeys(state, origin);
        hotkeys.retain(|hotkey| neurons::uid(state, netuid, hotkey).is_some());
        if self.attempt.has_default_key {
            hotkeys.extend(self.neurons_by_stake(netuid));
        }
        self.each_hotkey(&format!("Sign with a hotkey registered on subnet {netuid}"), hotkeys, Change::Key)
    }

    /// The flag that the user has omitted, as long as the signer still takes the place of the hotkey.
    pub(super) fn omitted_hotkey(&self) -> Option<&'static str> {
        let is_signer = hotkey_of(self.call) == Some(self.attempt.origin);
        self.attempt.omitted_hotkey.filter(|_| is_signer)
    }

    pub(super) fn other_hotkey(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, call, .. } = *self;
        let flag = self.omitted_hotkey()?;

        // The user has signed with the hotkey, where its coldkey must sign.
        if let Some(owner) = stakes::owner(state, origin).filter(|owner| owner != origin) {
            let reason =
                format!("{} is a hotkey. Its coldkey {} must sign.", self.name(origin), self.name(&owner));
            return Some(Fix::any_of(&reason, [Change::Key(owner)]));
        }

        let can_win_seat =
            self.attempt.nodes.contains(origin) && authorities::era(state).next_mode == ConsensusMode::Stake;
        let hotkeys = match call.stake_flow().map(|flow| (flow.from, flow.to)) {
            // Root stake with any other hotkey would not count for the node's own seat.
            Some((None, Some((_, ROOT)))) if can_win_seat => return self.node_as_candidate(),
            Some((None, Some((_, netuid)))) => self.validators_by_stake(netuid),
            _ => [stakes::owned_hotkeys(state, origin), stakes::staking_hotkeys(state, origin)].concat(),
        };
        self.each_hotkey(&format!("Choose a hotkey with {flag}"), hotkeys, Change::Hotkey)
    }

    /// For a candidate that is no hotkey. A seat without a node can stop the chain, so only nodes are proposed.
    pub(super) fn node_as_candidate(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, call, attempt, .. } = *self;
        let claim = |hotkey| match stakes::owner(state, &hotkey) {
            Some(_) => Vec::new(),
            None => self.send(*origin, Call::TryAssociateHotkey { hotkey }),
        };

        let hotkey = hotkey_of(call)?;
        if attempt.nodes.contains(&hotkey) {
            let reason = format!("{} must become a hotkey first.", self.name(&hotkey));
            return Some(vec![Fix::first(&reason, claim(hotkey))]);
        }
        if self.omitted_hotkey().is_none() && !self.has_coldkey_as_hotkey() {
            return self.claim_hotkey();
        }

        // Without elections, the signer would own a node's key for good, and win no seat.
        if authorities::era(state).next_mode != ConsensusMode::Stake {
            return Some(Vec::new());
        }

        let candidates = authorities::candidates(state);
        let is_free = |node: &&AccountId| candidates.iter().all(|(candidate, _)| candidate != *node);
        let fix = |node: &AccountId| Fix {
            reason: format!("An authority needs a node. Choose one with -H, such as {}.", self.name(node)),
            steps: claim(*node),
            change: Some(Change::Hotkey(*node)),
        };
        Some(attempt.nodes.iter().filter(is_free).take(MAX_HOTKEYS).map(fix).collect())
    }

    /// For a call that names `coldkey` where it needs a hotkey. Hotkeys on the call's subnet come first.
    pub(super) fn hotkey_of_coldkey(&self, coldkey: AccountId) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, call, .. } = *self;
        let mut hotkeys = stakes::owned_hotkeys(state, &coldkey);

        // `Change::Hotkey` corrects neither swapped keys nor the destination of a move.
        if hotkeys.contains(origin) || hotkey_of(call) != Some(coldkey) {
            return None;
        }

        hotkeys
            .sort_by_key(|hotkey| self.netuids().all(|netuid| neurons::uid(state, netuid, hotkey).is_none()));
        let advice = format!("{} is a coldkey. Choose one of its hotkeys", self.name(&coldkey));
        self.each_hotkey(&advice, hotkeys, Change::Hotkey)
    }

    pub(super) fn staked_hotkey(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, call, .. } = *self;
        let (_, netuid) = call.stake_flow()?.from?;

        let mut hotkeys = stakes::staking_hotkeys(state, origin);
        hotkeys.retain(|hotkey| !stakes::stake(state, netuid, hotkey, origin).is_zero());
        let advice = format!("Choose a hotkey that {} has staked to on subnet {netuid}", self.name(origin));
        self.each_hotkey(&advice, hotkeys, Change::Hotkey)
    }

    /// For a sale that the hotkey itself or the default key has signed: the hotkey's coldkey, if that has the stake.
    pub(super) fn staking_owner(&self) -> Option<Vec<Fix>> {
        let FailedCall { state, origin, call, .. } = *self;
        let (hotkey, _) = call.stake_flow()?.from?;
        let owner =
            stakes::owner(state, hotkey).filter(|_| hotkey == origin || self.attempt.has_default_key)?;

        let reason = format!("Sign with a coldkey that has this stake, such as {}.", self.name(&owner));
        Some(Fix::any_of(&reason, [Change::Key(owner)]))
    }

    pub(super) fn hotkey_of_lock(&self) -> Option<Vec<Fix>> {
        let (hotkey, _) = locks::lock(self.state, self.netuid?, self.origin)?;
        let reason =
            format!("The existing lock is for {}. Add to that lock, or move it first.", self.name(&hotkey));
        Some(Fix::any_of(&reason, [Change::Hotkey(hotkey)]))
    }

    fn neurons_by_stake(&self, netuid: u16) -> Vec<AccountId> {
        let state = self.state;
        let mut hotkeys = Vec::from_iter(neurons::neurons(state, netuid).iter().map(|neuron| neuron.hotkey));
        hotkeys.sort_by_cached_key(|hotkey| Reverse(stakes::hotkey_total(state, netuid, hotkey)));
        hotkeys
    }

    /// Stake with a miner would earn nothing.
    fn validators_by_stake(&self, netuid: u16) -> Vec<AccountId> {
        let roles = facts_in_state(self.state, netuid);
        let mut hotkeys = self.neurons_by_stake(netuid);
        hotkeys.retain(|hotkey| roles.iter().any(|(other, facts)| other == hotkey && facts.is_validator()));
        hotkeys
    }

    fn each_hotkey(
        &self,
        advice: &str,
        hotkeys: Vec<AccountId>,
        change: fn(AccountId) -> Change,
    ) -> Option<Vec<Fix>> {
        let fix =
            |hotkey| Fix::any_of(&format!("{advice}, such as {}.", self.name(&hotkey)), [change(hotkey)]);
        let fixes = Vec::from_iter(hotkeys.into_iter().take(MAX_HOTKEYS).flat_map(fix));
        (!fixes.is_empty()).then_some(fixes)
    }
}
