//! Finds the nodes that take no part in a network, and whether the others are a quorum.

use super::{
    facts::Facts,
    problem::{Kind, NO_QUORUM, Problem},
    snapshot::{CHECK_ADDRESSES, HealthSnapshot, Process, duration, power_of},
};
use taonet_chain::AccountId;

/// Returns `2 of 4 authorities reachable, 3 needed`, with percentages if the authorities have different powers. Both
/// arguments are a number of authorities and their power.
pub fn describe_quorum((reached, power): (usize, u128), (all, all_power): (usize, u128)) -> String {
    let is_even =
        all_power.checked_rem(all as u128) == Some(0) && power * all as u128 == all_power * reached as u128;
    let needed = match (power * 100).checked_div(all_power) {
        Some(percent) if !is_even => format!(" with {percent} % of the power, more than 66 % needed"),
        _ => format!(", {} needed", all * 2 / 3 + 1),
    };
    format!("{reached} of {all} authorities reachable{needed}")
}

impl HealthSnapshot {
    /// The problem if the group of `node` is no quorum. Its remedy mends all causes.
    pub fn no_quorum(&self, node: &Facts) -> Option<Problem> {
        self.too_few(node, self.group_of(node))
    }

    /// The problem if `node` hears no quorum, without the authorities that have lost their logs and wait for an absent
    /// one.
    pub fn no_voting_quorum(&self, node: &Facts) -> Option<Problem> {
        let mut heard = self.heard_by(node);
        if node.authorities.iter().any(|seat| !heard.contains(&seat.id)) {
            heard.retain(|account| self.facts(account).is_none_or(|one| one.may_vote));
        }
        self.too_few(node, heard)
    }

    fn too_few(&self, node: &Facts, mut heard: Vec<AccountId>) -> Option<Problem> {
        heard.retain(|account| node.authorities.power(account) > 0);
        let power = power_of(node, &heard);
        let all = &node.authorities;
        if all.is_quorum(power) {
            return None;
        }
        let causes = self.absences(node);
        let remedies = causes.iter().map(|cause| format!("{}: {}", cause.sentence, cause.remedy));
        let remedies = Vec::from_iter(remedies.chain(self.without_guests(node, &heard)));
        Some(Problem {
            name: NO_QUORUM,
            sentence: format!(
                "no quorum: {}",
                describe_quorum((heard.len(), power), (all.len(), all.total()))
            ),
            remedy: remedies.join("; "),
            kind: causes.iter().map(|cause| cause.kind).min().unwrap_or(Kind::Passing),
        })
    }

    /// The owner's way out, if the absent colleagues alone stop the chain. It gives up blocks, so it is no command for
    /// a script to run.
    fn without_guests(&self, node: &Facts, heard: &[AccountId]) -> Option<String> {
        let is_own = |id: &AccountId| self.member(id).is_some() || self.is_vacant(id);
        let absent =
            node.authorities.iter().map(|seat| seat.id).filter(|id| !is_own(id) && !heard.contains(id));
        if !self.is_local()
            || node.authorities.is_quorum(node.authorities.total() - power_of(node, &Vec::from_iter(absent)))
        {
            return None;
        }
        let flag = &self.recorded.flag;
        let back = match &self.recorded.before_seats {
            Some(name) => format!("taonet dev revert {name}{flag}"),
            None => "an earlier checkpoint or state file".to_owned(),
        };
        Some(format!(
            "if the absent authorities do not come back, keep this chain with taonet save FILE{flag}, and go back to \
             before they had their seats with {back}"
        ))
    }

    /// Why nodes do not exchange messages with `node`.
    pub(super) fn absences(&self, node: &Facts) -> Vec<Problem> {
        let mut problems = self.not_answering();
        for (_, name) in &self.recorded.vacant {
            let sentence = format!("{name} has a seat as authority, but no node");
            problems.push(Problem::lasting("VacantSeat", sentence, self.command(&format!("net add {name}"))));
        }
        problems.extend(self.apart_from(node));
        problems
    }

    /// The nodes that are stopped, paused or silent.
    pub(super) fn not_answering(&self) -> Vec<Problem> {
        let has_guests = !self.recorded.guests.is_empty();
        let has_other_copy = has_guests || self.trusted().any(|node| node.height > 0);
        let members = self.recorded.members.iter().filter_map(|member| {
            let name = &member.name;
            let account = &member.account;
            let (problem, what, remedy) = match member.process {
                Process::Running => return None,
                Process::Paused => ("NodePaused", "is paused", self.command(&format!("net resume {name}"))),
                Process::NeedsSync if self.recorded.members.len() == 1 && !has_guests => {
                    return Some(self.only_copy_is_lost(member));
                }
                Process::NeedsSync if has_other_copy => {
                    ("NodeDown", "cannot go on with its database", self.sync_again(account))
                }
                Process::Ended | Process::NeedsSync => ("NodeDown", "does not run", self.restart(account)),
            };
            Some(Problem::lasting(problem, format!("{name} {what}"), remedy))
        });
        let silent = |account: &AccountId, what: String| {
            Problem::passing("NodeSilent", format!("{} {what}", self.name(account)), self.restart(account))
        };
        let unanswered = self.silent.iter().filter(|account| self.is_trusted(account));
        let stuck = self.trusted().filter(|node| node.stuck_ms > node.patience_ms);
        members
            .chain(unanswered.map(|account| silent(account, "does not answer".into())))
            .chain(
                stuck.map(|node| silent(&node.account, format!("has hung for {}", duration(node.stuck_ms)))),
            )
            .collect()
    }

    /// The nodes and authorities that may run, but do not hear `node` or are not heard by it.
    pub(super) fn apart_from(&self, node: &Facts) -> Vec<Problem> {
        let heard = self.heard_by(node);
        let reached = self.reached_by(node);
        let unasked = node.authorities.iter().map(|seat| seat.id).filter(|id| !self.was_asked(id));
        let mut apart = Vec::from_iter(self.trusted().map(|other| other.account).chain(unasked));
        apart.retain(|account| {
            let is_reverted = |other: &Facts| other.genesis == node.genesis && other.branch != node.branch;
            let is_joined = heard.contains(account) && reached.contains(account);
            !is_joined && !self.facts(account).is_some_and(is_reverted) && !self.is_vacant(account)
        });
        let is_cut = |account: &mut AccountId| {
            let mut others = heard.iter().chain(&reached);
            others.any(|other| self.is_closed(account, other) || self.is_closed(other, account))
        };
        let cut = Vec::from_iter(apart.extract_if(.., is_cut));
        let is_refused = |account: &AccountId| self.trusted().any(|one| one.refused.contains(account));
        let is_absent = |account: &mut AccountId| self.facts(account).is_none() && !is_refused(account);
        let absent = Vec::from_iter(apart.extract_if(.., is_absent));
        let mut problems = Vec::from_iter(apart.iter().map(|account| self.not_connected(account, node)));
        if !absent.is_empty() {
            let (who, verb) = if absent.len() == 1 { ("authority", "is") } else { ("authorities", "are") };
            let sentence =
                format!("the {who} {} {verb} connected to no node that answers", self.names_of(&absent));
            let remedy = format!("start each node that does not run. For one that runs, {CHECK_ADDRESSES}");
            problems.push(Problem::passing("AuthorityAbsent", sentence, remedy));
        }
        if !cut.is_empty() {
            let names = self.names_of(&cut);
            let name = self.name(&node.account);
            let sentence = format!("links are cut or muted, which parts {names} from {name}");
            problems.push(Problem { name: "LinksCut", sentence, remedy: self.heal(), kind: Kind::Injected });
        }
        problems
    }

    /// Why a node that has answered, or that was refused, is not connected to `node`.
    fn not_connected(&self, account: &AccountId, node: &Facts) -> Problem {
        let name = self.name(account);
        let other = self.name(&node.account);
        if self.facts(account).is_none_or(|facts| facts.genesis != node.genesis) {
            let remedy = format!(
                "start {name} from the same network file or genesis as {other}, whose genesis is {}. If it then \
                 refuses its database, move its folder db aside",
                node.genesis.short()
            );
            return Problem::passing(
                "OtherGenesis",
                format!("{name} has another genesis than {other}"),
                remedy,
            );
        }
        let sentence = format!("{name} is cut off from {other}, so blocks and transactions do not pass");
        let remedy = format!("{}; if that does not help, {CHECK_ADDRESSES}", self.restart(account));
        Problem::passing("CutOff", sentence, remedy)
    }
}
