//! Looks at all nodes of a network: for its verdict, and so that no command waits for a block without end.
//!
//! Rules:
//! 1. For a wait, only what time cannot mend counts: a node that is stopped, paused, removed or on another branch, a
//!    link that is cut or muted, and a command that was killed while it held the network. So a slow computer raises no
//!    alarm, and a running node that does not answer is taken to work.
//! 2. A wait fails if such a cause is found [`LOOKS`] times in a row, and no block comes meanwhile.
//! 3. The judging is done by [`taonet_node::health`]. This module adds what the record knows (`recorded.rs`).

mod recorded;

pub(crate) use taonet_node::health::NO_QUORUM;

use super::held::{Held, mode_name};
use crate::network::{
    links::Quorum,
    node::NodeState,
    programs::serving,
    stored::{
        record::{NeuronRecord, NodeRecord, Record},
        seats::Vacancy,
    },
};
use std::{path::Path, time::Duration};
use taonet_chain::{AccountId, Code};
use taonet_node::{
    ApiError, Client,
    health::{Facts, Problem, Seen, Verdict},
    proto::Production,
};
use tokio::{
    task::JoinSet,
    time::{sleep, timeout},
};

/// See rule 2. A node restarts in less time.
const LOOKS: usize = 5;
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a node may take to ask its peers. It may first have to finish asking them for somebody else.
pub(crate) const SURVEY_TIMEOUT: Duration = Duration::from_secs(15);

/// One look at all nodes of a network.
pub(crate) struct Health {
    record: Record,
    seen: Seen,
    /// The connection to each of `seen.nodes`.
    clients: Vec<Client>,
    /// The mode that a killed command would have set.
    abandoned: Option<Production>,
    /// The error for nodes on different branches.
    pub(crate) missed_revert: Option<ApiError>,
}

async fn ask(node: NodeRecord) -> Option<(Client, Facts)> {
    let client = node.connect().await.ok()?;
    let facts = client.facts(false).await.ok()?.nodes.pop()?;
    Some((client, facts))
}

impl Health {
    pub(crate) async fn of(record: &Record) -> Health {
        let (mut seen, mut clients, mut requests) = (Seen::default(), Vec::new(), JoinSet::new());
        for (index, node) in record.nodes.iter().cloned().enumerate() {
            if NodeState::of(node.process) == NodeState::Running {
                requests.spawn(async move { (index, timeout(ANSWER_TIMEOUT, ask(node)).await) });
            }
        }
        let mut answers = requests.join_all().await;
        answers.sort_by_key(|(index, _)| *index);
        for (index, answer) in answers {
            if let Ok(Some((client, facts))) = answer {
                clients.push(client);
                seen.nodes.push(facts);
            } else {
                seen.silent.extend(record.nodes[index].authority.parse::<AccountId>());
            }
        }
        let abandoned = Held::read(&record.dir).filter(Held::is_abandoned).map(|held| held.mode);
        let checkpoint = timeout(ANSWER_TIMEOUT, recorded::checkpoint(&seen, &clients)).await.ok().flatten();
        seen.recorded = recorded::of(record, &seen, checkpoint);
        let missed_revert = seen.missed_revert().filter(|_| !seen.recorded.is_changing).map(|problem| {
            let remedy = "That reunites the nodes, and keeps the newest branch.";
            let sentence = format!("{}; {}", problem.sentence, problem.remedy);
            ApiError::new(Code::Internal, problem.name, sentence, remedy)
        });
        Health { record: record.clone(), seen, clients, abandoned, missed_revert }
    }

    /// The verdict, and what it rests on. Nodes of other computers are asked through a node that they are connected to.
    pub(crate) async fn judge(mut self) -> (Seen, Verdict) {
        let mut tried = Vec::new();
        for (index, client) in self.clients.iter().enumerate() {
            let mut others = self.seen.nodes[index].connected.clone();
            others.retain(|peer| !self.seen.was_asked(peer) && !tried.contains(peer));
            if !others.is_empty()
                && let Ok(Ok(seen)) = timeout(SURVEY_TIMEOUT, client.facts(true)).await
            {
                self.seen.add(seen);
            }
            tried.extend(others);
        }
        let mut verdict = self.seen.verdict();
        if !self.record.nodes.iter().any(NodeRecord::is_running)
            && !verdict.problems.iter().any(Problem::stops_blocks)
        {
            let (sentence, remedy) = ("no node runs".to_owned(), self.record.how_to_resume());
            verdict.problems = vec![Problem::lasting("NetworkDown", sentence, remedy)];
            return (self.seen, verdict);
        }
        if let Some(left_held) = self.left_held().filter(|_| self.missed_revert.is_none()) {
            verdict.problems.retain(|problem| problem.name != "ModesDiffer");
            verdict.problems.push(left_held);
        }
        let neurons = self.record.neurons.iter();
        verdict.problems.extend(neurons.filter_map(|neuron| recorded::neuron_problem(neuron, &self.seen)));
        let is_well = |neuron: &&NeuronRecord| recorded::neuron_problem(neuron, &self.seen).is_none();
        verdict.notes.extend(self.record.neurons.iter().filter(is_well).filter_map(serving::warning));
        (self.seen, verdict)
    }

    /// The same network after `taonet net heal`.
    pub(crate) fn healed(mut self) -> Health {
        self.seen.recorded.closed.clear();
        self.seen.nodes.iter_mut().for_each(|node| node.closed.clear());
        self
    }

    /// What keeps the network as a whole from making blocks (rule 1).
    pub(crate) fn problem(&self) -> Option<ApiError> {
        let seen = self.seen.clone().in_time();
        let other = seen.no_quorum(seen.best()?).or_else(|| self.left_held());
        self.missed_revert.clone().or(other.map(ApiError::from))
    }

    /// Why the node at this address will get no block, although one is due.
    pub(crate) fn why_no_block(&self, address: &str) -> Option<ApiError> {
        let node = &self.seen.nodes[self.index_of(address)?];
        // Mining needs no quorum, unless the next height has begun.
        let awaits_mining = node.mode() == mode_name(Production::Manual) && node.due_ms.is_none();
        let cause = if awaits_mining { self.missed_revert.clone() } else { self.why_cut_off(address) };
        cause.or_else(|| self.left_held().map(ApiError::from))
    }

    /// Why the node at this address can neither decide a block nor exchange one with a peer.
    fn why_cut_off(&self, address: &str) -> Option<ApiError> {
        let seen = self.seen.clone().in_time();
        let node = &seen.nodes[self.index_of(address)?];
        let is_level = |account: &AccountId| match seen.facts(account) {
            Some(other) => other.height == node.height,
            None => !seen.was_asked(account),
        };
        if !seen.heard_by(node).iter().all(is_level) {
            return None;
        }
        seen.no_voting_quorum(node)
            .map(|problem| self.missed_revert.clone().unwrap_or_else(|| problem.into()))
    }

    fn index_of(&self, address: &str) -> Option<usize> {
        let port = |url: &str| url.trim_end_matches('/').rsplit(':').next().map(str::to_owned);
        self.clients.iter().position(|client| port(client.address()) == port(address))
    }

    /// The seats that have no node.
    pub(crate) fn vacancies(&self) -> Vec<Vacancy> {
        recorded::vacancies(&self.record, &self.seen).into_iter().map(|(_, vacancy)| vacancy).collect()
    }

    fn left_held(&self) -> Option<Problem> {
        let wanted = mode_name(self.abandoned?);
        let now =
            self.seen.nodes.iter().take(self.clients.len()).map(Facts::mode).find(|mode| *mode != wanted)?;
        let sentence = format!("a command was killed, and has left the blocks {now} instead of {wanted}");
        let remedy =
            format!("Run that command again, or {}.", self.seen.command(&format!("dev blocks {wanted}")));
        Some(Problem::lasting("StillHeld", sentence, remedy))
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
        let lowest = health.seen.nodes.iter().map(|node| node.height).min();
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
