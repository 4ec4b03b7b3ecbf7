//! All that is known about a network at one moment: who the nodes are, who hears whom, and how to mend a node.

use super::facts::Facts;
use super::problem::Problem;
use crate::config::{DATABASE_NAME, NEVER_SIGNED};
use borsh::{BorshDeserialize, BorshSerialize};
use std::{cmp::Reverse, collections::BTreeSet, path::PathBuf};
use taonet_chain::{AccountId, text::quoted};

/// A node that gives itself a longer name, or one with other signs than these, is shown by its account.
const NAME_LENGTH: usize = 64;
const NAME_SIGNS: &str = "-_.";

/// So many characters of its account follow the name of a node that shares it with another.
const ACCOUNT_LENGTH: usize = 8;

pub(super) const CHECK_ADDRESSES: &str =
    "check the addresses of its peers, and that no firewall closes their ports";

/// The input of a verdict.
#[derive(Clone, Debug, Default, BorshSerialize, BorshDeserialize)]
pub struct HealthSnapshot {
    /// The nodes that have answered. One that was asked directly comes first.
    pub nodes: Vec<Facts>,
    /// The nodes that were asked, and have not answered.
    pub silent: Vec<AccountId>,
    /// The names that authorities had when they last answered.
    pub names: Vec<(AccountId, String)>,
    /// The nodes that were asked directly, if there were several.
    #[borsh(skip)]
    pub asked: Vec<AccountId>,
    /// Empty unless the network was started on this computer.
    #[borsh(skip)]
    pub recorded: Recorded,
}

/// What the folder and the processes of a network tell.
#[derive(Clone, Debug, Default)]
pub struct Recorded {
    /// The nodes that commands of this computer can restart.
    pub members: Vec<Member>,
    /// The seats without a node, each with the name of the node that would take it.
    pub vacant: Vec<(AccountId, String)>,
    /// The links that are cut or muted, by sender and receiver.
    pub closed: BTreeSet<(AccountId, AccountId)>,
    /// The checkpoint at which the nodes of the newest branch still are.
    pub checkpoint: Option<String>,
    /// The colleagues' nodes that have connected, each with its address for `peers`.
    pub guests: Vec<(AccountId, String)>,
    /// The last checkpoint from before colleagues got the power to stop the chain.
    pub before_seats: Option<String>,
    /// Whether a command is changing the nodes one by one, so that they may differ.
    pub is_changing: bool,
    /// What a command needs at its end to find this network among others.
    pub flag: String,
}

/// A node of this computer.
#[derive(Clone, Debug)]
pub struct Member {
    /// Its name in commands.
    pub name: String,
    /// The account of its key.
    pub account: AccountId,
    /// The state of its process.
    pub process: Process,
    /// Its folder.
    pub dir: PathBuf,
    /// A free name in that folder, to which its database can be moved; `None` if it has no database.
    pub aside: Option<String>,
    /// How many blocks it keeps; `None` for an archive node.
    pub kept_blocks: Option<u64>,
}

impl Member {
    /// A file in its folder, as a word of the shell.
    fn path(&self, name: &str) -> String {
        quoted(&self.dir.join(name).to_string_lossy())
    }
}

/// The state of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Process {
    /// It runs.
    Running,
    /// It is paused.
    Paused,
    /// It has ended.
    Ended,
    /// It has ended, because it cannot go on with its database.
    NeedsSync,
}

impl HealthSnapshot {
    /// The facts of a node, if it has answered.
    pub fn facts(&self, account: &AccountId) -> Option<&Facts> {
        self.nodes.iter().find(|node| node.account == *account)
    }

    /// Adds what another node has seen of the nodes that are not known yet.
    pub fn add(&mut self, other: HealthSnapshot) {
        self.asked.extend(other.nodes.first().map(|node| node.account));
        for node in other.nodes {
            if self.facts(&node.account).is_none() && self.member(&node.account).is_none() {
                self.silent.retain(|account| *account != node.account);
                self.nodes.push(node);
            }
        }
        for account in other.silent {
            if !self.was_asked(&account) {
                self.silent.push(account);
            }
        }
        self.names.extend(other.names);
    }

    /// Whether a node has answered, has failed to, or is a member.
    pub fn was_asked(&self, account: &AccountId) -> bool {
        self.facts(account).is_some() || self.silent.contains(account) || self.member(account).is_some()
    }

    /// The same network when time has mended what it can: every running member answers and is connected.
    pub fn in_time(mut self) -> HealthSnapshot {
        let members = self.recorded.members.iter().filter(|member| member.process == Process::Running);
        let running = Vec::from_iter(members.map(|member| member.account));
        self.nodes.iter_mut().for_each(|node| node.connected.extend(&running));
        HealthSnapshot { silent: Vec::new(), ..self }
    }

    pub(super) fn member(&self, account: &AccountId) -> Option<&Member> {
        self.recorded.members.iter().find(|member| member.account == *account)
    }

    pub(super) fn is_vacant(&self, account: &AccountId) -> bool {
        self.recorded.vacant.iter().any(|(vacant, _)| vacant == account)
    }

    /// The nodes on which the verdict rests: those that were asked directly, the authorities and the members. Any other
    /// node is a *guest*. Anybody can connect as one, claim anything, and leave.
    pub(super) fn trusted(&self) -> impl Iterator<Item = &Facts> {
        self.nodes.iter().filter(|node| self.is_trusted(&node.account))
    }

    pub(super) fn is_trusted(&self, account: &AccountId) -> bool {
        let is_known = |first: &Facts| first.account == *account || first.authorities.power(account) > 0;
        self.nodes.first().is_some_and(is_known)
            || self.asked.contains(account)
            || self.member(account).is_some()
    }

    /// The name of a node, or else its account.
    pub fn name(&self, account: &AccountId) -> String {
        let is_plain = |name: &&String| {
            (1..=NAME_LENGTH).contains(&name.len())
                && name.chars().all(|sign| sign.is_ascii_alphanumeric() || NAME_SIGNS.contains(sign))
        };
        if let Some(member) = self.member(account) {
            return member.name.clone();
        }
        let members = self.recorded.members.iter().map(|member| (&member.account, &member.name));
        let all = self.nodes.iter().map(|node| (&node.account, &node.name));
        let mut all = all.chain(self.names.iter().map(|(known, name)| (known, name))).chain(members);
        match all.clone().find(|(known, _)| *known == account).map(|(_, name)| name).filter(is_plain) {
            Some(own) if all.any(|(other, name)| other != account && name == own) => {
                format!("{own}-{:.ACCOUNT_LENGTH$}", account.to_string())
            }
            Some(own) => own.clone(),
            None => account.to_string(),
        }
    }

    pub(super) fn names_of(&self, accounts: &[AccountId]) -> String {
        Vec::from_iter(accounts.iter().map(|account| self.name(account))).join(" ")
    }

    /// Whether the link between two nodes is cut, or muted by the sender.
    pub(super) fn is_closed(&self, from: &AccountId, to: &AccountId) -> bool {
        self.recorded.closed.contains(&(*from, *to))
            || self.facts(from).is_some_and(|node| node.closed.contains(to))
    }

    /// Whether a node may be taking part in the chain of `node`.
    fn may_take_part(&self, account: &AccountId, node: &Facts) -> bool {
        self.member(account).is_none_or(|member| member.process == Process::Running)
            && !self.silent.contains(account)
            && !self.is_vacant(account)
            && self.facts(account).is_none_or(|other| other.shares_chain(node))
    }

    fn sends_to(&self, from: &AccountId, to: &AccountId) -> bool {
        let ends =
            [(from, to), (to, from)].map(|(own, peer)| Some(self.facts(own)?.connected.contains(peer)));
        ends.contains(&Some(true)) && !ends.contains(&Some(false)) && !self.is_closed(from, to)
    }

    /// The nodes whose messages reach `node`, also by way of others.
    pub fn heard_by(&self, node: &Facts) -> Vec<AccountId> {
        self.spread(node, |known, other| self.sends_to(other, known))
    }

    /// The nodes that the messages of `node` reach, also by way of others.
    pub(super) fn reached_by(&self, node: &Facts) -> Vec<AccountId> {
        self.spread(node, |known, other| self.sends_to(known, other))
    }

    /// The nodes that `node` hears, and that hear it. Blocks are decided only in such a group.
    pub fn group_of(&self, node: &Facts) -> Vec<AccountId> {
        let mut group = self.heard_by(node);
        let reached = self.reached_by(node);
        group.retain(|account| reached.contains(account));
        group
    }

    fn spread(&self, node: &Facts, is_linked: impl Fn(&AccountId, &AccountId) -> bool) -> Vec<AccountId> {
        let all = self.nodes.iter().flat_map(|one| one.connected.iter().chain([&one.account]));
        let mut rest = Vec::from_iter(BTreeSet::from_iter(all.copied()));
        rest.retain(|account| *account != node.account && self.may_take_part(account, node));
        // A guest of a shared network passes votes on, but no blocks. So it is no way between the owner's nodes.
        if self.is_local() || self.trusted().any(|one| !one.closed.is_empty()) {
            rest.retain(|account| self.is_trusted(account));
        }
        let mut found = vec![node.account];
        let mut done = 0;
        while let Some(known) = found.get(done).copied() {
            found.extend(rest.extract_if(.., |other| is_linked(&known, other)));
            done += 1;
        }
        found
    }

    /// The node that speaks for the network. It has the first node's genesis and the newest branch, is in the group
    /// with the most power, and has the highest block there.
    pub fn best(&self) -> Option<&Facts> {
        let genesis = self.nodes.first()?.genesis;
        let mut all = Vec::from_iter(self.trusted().filter(|node| node.genesis == genesis));
        all.sort_by_key(|node| Reverse((node.branch, node.height)));
        let mut best = *all.first()?;
        let mut most = 0;
        let mut counted = Vec::new();
        for node in all {
            if node.branch == best.branch && !counted.contains(&node.account) {
                let group = self.group_of(node);
                let power = power_of(best, &group);
                if node.authorities.is_quorum(power_of(node, &group)) {
                    return Some(node);
                } else if power > most {
                    best = node;
                    most = power;
                }
                counted.extend(group);
            }
        }
        Some(best)
    }

    /// A command for this network, as a remedy prints it.
    pub fn command(&self, words: &str) -> String {
        format!("`taonet {words}{}`", self.recorded.flag)
    }

    pub(super) fn is_local(&self) -> bool {
        !self.recorded.members.is_empty()
    }

    /// The remedy that restarts a node.
    pub(super) fn restart(&self, account: &AccountId) -> String {
        match self.member(account) {
            Some(member) => self.command(&format!("net restart {}", member.name)),
            None => format!("restart {} on its computer", self.name(account)),
        }
    }

    /// The remedy that lets a node fetch the chain from the others. Its own blocks are kept beside the database.
    pub(super) fn sync_again(&self, account: &AccountId) -> String {
        let name = self.name(account);
        match self.member(account) {
            Some(member) => format!("let {name} fetch the chain again; {}", self.start_empty(member, None)),
            None => format!("stop {name} on its computer, move its folder db aside, and start it again"),
        }
    }

    /// The problem that the only node of a network cannot start, and no other node can have its chain.
    pub(super) fn only_copy_is_lost(&self, member: &Member) -> Problem {
        let sentence = format!("{} has lost its blocks, and no other node has the chain", member.name);
        let remedy = format!(
            "put a copy of its database back if you have one, or else begin a new chain; {}",
            self.start_empty(member, Some(NEVER_SIGNED))
        );

        Problem::lasting("ChainIsGone", sentence, remedy)
    }

    /// The remedy that opens all links.
    pub(super) fn heal(&self) -> String {
        if self.is_local() {
            self.command("net heal")
        } else {
            "run taonet net heal on the computer of the network".into()
        }
    }

    /// The commands that start a member without its database, and with the file `marker`.
    fn start_empty(&self, member: &Member, marker: Option<&str>) -> String {
        let path = |name: &str| member.path(name);
        let has_process = matches!(member.process, Process::Running | Process::Paused);
        let commands = [
            has_process.then(|| self.command(&format!("net kill {}", member.name))),
            member.aside.as_ref().map(|aside| format!("`mv {} {}`", path(DATABASE_NAME), path(aside))),
            marker.map(|marker| format!("`touch {}`", path(marker))),
            Some(self.restart(&member.account)),
        ];
        Vec::from_iter(commands.into_iter().flatten()).join("; ")
    }
}

/// The power that these accounts have among the authorities of `node`.
pub(super) fn power_of(node: &Facts, accounts: &[AccountId]) -> u128 {
    accounts.iter().map(|account| u128::from(node.authorities.power(account))).sum()
}

/// A duration in the largest unit that fits twice.
pub(super) fn duration(ms: u64) -> String {
    let units = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "minutes")];
    let (length, unit) = units.into_iter().find(|(length, _)| ms >= 2 * length).unwrap_or((1_000, "s"));
    format!("{} {unit}", ms.saturating_add(length / 2) / length)
}
