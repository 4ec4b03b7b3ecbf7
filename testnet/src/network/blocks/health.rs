//! Finds out why a network cannot make blocks, so that no command waits for one without end.
//!
//! Rules:
//! 1. Only what time cannot mend counts: a node that is stopped, paused, removed or on another branch, a link that is
//!    cut or muted, and a command that was killed while it held the network. So a slow computer raises no alarm, and
//!    a running node that does not answer is taken to work.
//! 2. A wait fails if such a cause is found [`LOOKS`] times in a row, and no block comes meanwhile.

use super::held::{Held, mode_name};
use crate::network::{
    links::{Faults, Quorum},
    node::NodeState,
    stored::{
        record::{NodeRecord, Record},
        seats::Vacancy,
    },
};
use std::{collections::BTreeSet, path::Path, time::Duration};
use taonet_chain::Code;
use taonet_consensus::LinkStatus;
use taonet_node::{
    ApiError, Client,
    proto::{Control, Production, Status},
};
use tokio::time::{sleep, timeout};

/// See rule 2. A node restarts in less time.
const LOOKS: usize = 5;
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// The name of the error for a missing quorum.
pub(crate) const NO_QUORUM: &str = "NoQuorum";

/// What a node has answered.
struct Answer {
    index: usize,
    client: Client,
    status: Status,
    control: Control,
}

impl Answer {
    async fn of(index: usize, node: &NodeRecord) -> Result<Answer, ApiError> {
        let client = node.connect().await?;
        let status = client.status().await?;
        let control = if status.dev { client.control().await? } else { Control::default() };
        Ok(Answer { index, client, status, control })
    }

    /// The newest checkpoint on this node's branch.
    async fn checkpoint(&self) -> Option<String> {
        let mut all = self.client.checkpoints().await.ok()?;
        all.sort_by_key(|one| (one.height, one.clock_ms));
        for one in all.into_iter().rev() {
            if self.client.block_at(one.height).await.is_ok_and(|block| block.hash == one.hash) {
                return Some(one.name);
            }
        }
        None
    }
}

/// One look at all nodes of a network.
pub(crate) struct Health {
    record: Record,
    states: Vec<NodeState>,
    answers: Vec<Answer>,
    faults: Faults,
    /// The mode that a killed command would have set.
    abandoned: Option<Production>,
    /// The error for nodes on different branches.
    pub(crate) missed_revert: Option<ApiError>,
}

impl Health {
    pub(crate) async fn of(record: &Record) -> Health {
        let abandoned = Held::read(&record.dir).filter(Held::is_abandoned).map(|held| held.mode);
        let states = Vec::from_iter(record.nodes.iter().map(|node| NodeState::of(node.process)));
        let mut answers = Vec::new();
        for (index, node) in record.nodes.iter().enumerate() {
            if states[index] == NodeState::Running
                && let Ok(Ok(answer)) = timeout(ANSWER_TIMEOUT, Answer::of(index, node)).await
            {
                answers.push(answer);
            }
        }
        let missed_revert = missed_revert(record, &answers).await;
        // Unreadable settings raise no alarm here; `taonet net show` reports them.
        let faults = Faults::read(record).unwrap_or_default();
        Health { record: record.clone(), states, answers, faults, abandoned, missed_revert }
    }

    /// The same network after `taonet net heal`.
    pub(crate) fn healed(self) -> Health {
        Health { faults: Faults::default(), ..self }
    }

    /// What is wrong with the network as a whole.
    pub(crate) fn problem(&self) -> Option<ApiError> {
        let best = self.answers.iter().max_by_key(|node| self.quorum(node).power)?;
        let left_held = || self.answers.iter().find_map(|node| self.left_held(node));
        self.missed_revert.clone().or_else(|| self.no_quorum(best)).or_else(left_held)
    }

    /// Why the node at this address will get no block, although one is due.
    pub(crate) fn why_no_block(&self, address: &str) -> Option<ApiError> {
        let node = self.at(address)?;
        let (control, cut_off) = (&node.control, self.why_cut_off(address));
        // Mining needs no quorum, unless the next height has begun.
        let awaits_mining = control.production() == Production::Manual
            && control.horizon.max(control.started) <= control.height;
        if awaits_mining {
            self.missed_revert.clone().or_else(|| self.left_held(node))
        } else {
            cut_off.or_else(|| self.answers.iter().find_map(|node| self.left_held(node)))
        }
    }

    /// Why the node at this address can neither decide a block nor exchange one with a peer.
    fn why_cut_off(&self, address: &str) -> Option<ApiError> {
        let node = self.at(address)?;
        let is_level = |index: &usize| {
            self.answers.iter().any(|one| one.index == *index && one.status.height == node.status.height)
        };
        if !self.heard_by(node).iter().all(is_level) {
            return None;
        }
        self.no_quorum(node).map(|error| self.missed_revert.clone().unwrap_or(error))
    }

    fn at(&self, address: &str) -> Option<&Answer> {
        let port = |url: &str| url.trim_end_matches('/').rsplit(':').next().map(str::to_owned);
        self.answers.iter().find(|node| port(node.client.address()) == port(address))
    }

    /// The nodes whose votes can reach this one, also by way of others.
    fn heard_by(&self, node: &Answer) -> BTreeSet<usize> {
        let is_apart = |index| {
            self.answers.iter().any(|one| one.index == index && one.control.branch != node.control.branch)
        };
        let (mut heard, mut next) = (BTreeSet::from([node.index]), vec![node.index]);
        while let Some(to) = next.pop() {
            for (from, state) in self.states.iter().enumerate() {
                let is_open = self.faults.link(from, to).status == LinkStatus::Open
                    && self.faults.link(to, from).status != LinkStatus::Cut;
                if *state == NodeState::Running && is_open && !is_apart(from) && heard.insert(from) {
                    next.push(from);
                }
            }
        }
        heard
    }

    fn connected(&self) -> Vec<String> {
        self.answers.iter().flat_map(|node| node.status.connected.clone()).collect()
    }

    fn quorum(&self, node: &Answer) -> Quorum {
        let (heard, connected) = (self.heard_by(node), self.connected());
        let is_heard =
            |account: &String| match self.record.nodes.iter().position(|one| one.authority == *account) {
                Some(index) => heard.contains(&index),
                None => connected.contains(account) && self.record.vacancy(account, &connected).is_none(),
            };
        Quorum::count(node.status.authorities.iter().map(|one| (one.power, is_heard(&one.account))))
    }

    /// The seats that have no node.
    pub(crate) fn vacancies(&self) -> Vec<Vacancy> {
        let newest = self.answers.iter().max_by_key(|node| (node.control.branch, node.status.height));
        let (seats, connected) = (newest.iter().flat_map(|node| &node.status.authorities), self.connected());
        seats.filter_map(|seat| self.record.vacancy(&seat.account, &connected)).collect()
    }

    fn no_quorum(&self, node: &Answer) -> Option<ApiError> {
        let quorum = self.quorum(node);
        if quorum.suffices() {
            return None;
        }
        let mut remedies = Vec::from_iter(self.vacancies().iter().map(Vacancy::remedy));
        for (NodeRecord { name, .. }, state) in self.record.nodes.iter().zip(&self.states) {
            match state {
                NodeState::Running => {}
                NodeState::Paused => remedies.push(format!("{name} is paused: `taonet net resume {name}`")),
                NodeState::Ended => {
                    remedies.push(format!("{name} does not run: `taonet net restart {name}`"));
                }
            }
        }
        if self.faults.faulty_links().any(|(_, link)| link.status != LinkStatus::Open) {
            remedies.push("links are cut or muted: `taonet net heal`".to_owned());
        }
        if remedies.is_empty() {
            remedies.push("Start the nodes of the other accounts in `taonet authorities list`.".to_owned());
        }
        Some(no_quorum(quorum, &remedies))
    }

    fn left_held(&self, node: &Answer) -> Option<ApiError> {
        let (wanted, now) = (mode_name(self.abandoned?), mode_name(node.control.production()));
        let sentence = format!("a command was killed, and has left the blocks {now} instead of {wanted}");
        let remedy = format!("Run that command again, or `taonet dev blocks {wanted}`.");
        (wanted != now).then(|| ApiError::new(Code::PolicyViolation, "StillHeld", sentence, &remedy))
    }

    /// The lines that tell a user of the problem, or else of vacant seats.
    pub(crate) fn warnings(&self) -> Vec<String> {
        match self.problem() {
            Some(problem) => vec![problem.sentence, problem.remedy],
            None => self.vacancies().iter().map(Vacancy::remedy).collect(),
        }
    }
}

pub(crate) fn no_quorum(quorum: Quorum, remedies: &[String]) -> ApiError {
    ApiError::new(Code::PolicyViolation, NO_QUORUM, format!("no quorum: {quorum}"), &remedies.join("; "))
}

async fn missed_revert(record: &Record, answers: &[Answer]) -> Option<ApiError> {
    let newest = answers.iter().max_by_key(|node| node.control.branch)?;
    let behind = answers.iter().filter(|node| node.control.branch < newest.control.branch);
    let behind = Vec::from_iter(behind.map(|node| record.nodes[node.index].name.as_str()));
    if behind.is_empty() || Held::by_another(&record.dir) {
        return None;
    }
    let name = newest.checkpoint().await.unwrap_or_else(|| "NAME".to_owned());
    let sentence = format!("{} missed a revert; run `taonet dev revert {name}`", behind.join(" "));
    let remedy = "A revert to any checkpoint reunites the nodes; `taonet dev checkpoints` lists them.";
    Some(ApiError::new(Code::Internal, "Disagreement", sentence, remedy))
}

/// Waits until `cause` has a lasting answer (rule 2). `find` reads the record, which other commands may change.
pub(crate) async fn lasting(
    find: impl Fn() -> Option<Record>,
    cause: impl Fn(Health) -> Option<ApiError>,
) -> ApiError {
    let (mut looks, mut before) = (0, None);
    loop {
        sleep(LOOK_INTERVAL).await;
        let Some(record) = find() else { continue };
        let health = Box::pin(Health::of(&record)).await;
        // The other side of a partition may go on, so only the lowest height counts.
        let lowest = health.answers.iter().map(|node| node.status.height).min();
        looks = if lowest == before { looks + 1 } else { 1 };
        before = lowest;
        match cause(health) {
            Some(error) if looks >= LOOKS => return error,
            Some(_) => {}
            None => looks = 0,
        }
    }
}

/// Runs `work`, which waits for blocks on these nodes of the network in `dir`. Fails if one of them can get none.
pub(crate) async fn with_quorum<T>(
    dir: &Path,
    clients: &[&Client],
    work: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    let cause = |health: Health| clients.iter().find_map(|client| health.why_cut_off(client.address()));
    tokio::select! {
        biased;
        done = work => done,
        error = lasting(|| Record::with_processes(dir), cause) => Err(error),
    }
}
