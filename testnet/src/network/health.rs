//! Looks at all nodes of a network: for its verdict, and so that no command waits for a block without end.
//!
//! Rules:
//! 1. For a wait, only what time cannot mend counts: a node that is stopped, paused, removed or on another branch, a
//!    link that is cut or muted, and a command that was killed or suspended while it held the network. So a slow
//!    computer raises no alarm, and a running node that does not answer is taken to work.
//! 2. A wait fails if such a cause is found [`LOOKS`] times in a row, and no block comes meanwhile.
//! 3. The judging is done by [`taonet_node::health`]. This module adds what the record knows (`recorded.rs`).

pub(crate) mod asking;
pub mod epochs;
pub(crate) mod forecast;
mod recorded;

pub(crate) use recorded::closed_links;
pub(crate) use taonet_node::health::NO_QUORUM;

use super::{
    blocks::held::{Held, mode_name},
    faults::{links::Quorum, neuron_links},
    node::NodeState,
    programs::crashes,
    stored::{
        record::{NetworkRecord, NeuronRecord, NodeRecord},
        seats::Vacancy,
    },
};
use asking::in_time;
use std::{path::Path, time::Duration};
use taonet_chain::{AccountId, Code};
use taonet_node::{
    ApiError, Client,
    health::{Facts, HealthSnapshot, Problem, Verdict},
    proto::{Control, Production, Status},
};
use tokio::time::sleep;

/// See rule 2. A node restarts in less time.
const LOOKS: usize = 5;
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// One look at all nodes of a network.
pub(crate) struct Health {
    pub(crate) record: NetworkRecord,
    pub(crate) snapshot: HealthSnapshot,
    /// The status of each node of the record; `None` if it has not answered.
    pub(crate) statuses: Vec<Option<Status>>,
    /// The connection to each of `snapshot.nodes`.
    pub(crate) clients: Vec<Client>,
    /// The mode that a killed command would have set.
    abandoned: Option<Production>,
    /// The problem if a command is suspended.
    suspended: Option<Problem>,
    /// The error for nodes on different branches.
    pub(crate) missed_revert: Option<ApiError>,
}

async fn ask(client: Client) -> Result<(Client, Vec<Facts>, Status), ApiError> {
    let (snapshot, status) = tokio::try_join!(client.facts(false), client.status())?;
    Ok((client, snapshot.nodes, status))
}

impl Quorum {
    /// Computes the quorum. `statuses` has one entry for each node in `record.nodes`, in the same order. The entry is
    /// `None` if the node did not answer.
    pub fn of(record: &NetworkRecord, statuses: &[Option<Status>]) -> Quorum {
        let facts = |status: &Status| Facts::of_status(status.clone(), &Control::default());
        let mut snapshot = HealthSnapshot {
            nodes: statuses.iter().flatten().filter_map(facts).collect(),
            ..HealthSnapshot::default()
        };
        snapshot.recorded = recorded::of(record, &snapshot, None);
        Quorum::in_view(&snapshot)
    }

    /// The authorities in the group that speaks for the network, as the verdict counts them.
    pub(crate) fn in_view(snapshot: &HealthSnapshot) -> Quorum {
        let Some(best) = snapshot.best() else {
            return Quorum { all_authorities: snapshot.recorded.members.len(), ..Quorum::default() };
        };
        let group = snapshot.group_of(best);
        Quorum::count(best.authorities.iter().map(|seat| (seat.power, group.contains(&seat.id))))
    }
}

impl Health {
    pub(crate) async fn of(record: &NetworkRecord) -> Health {
        let mut snapshot = HealthSnapshot::default();
        let mut clients = Vec::new();
        let mut statuses = Vec::new();
        for (node, answer) in record.nodes.iter().zip(record.ask_all(ask).await) {
            // Another network may have the port of a stopped node.
            let runs = NodeState::of(node.process) == NodeState::Running;
            if runs && answer.is_err() {
                snapshot.silent.extend(node.authority.parse::<AccountId>());
            }
            statuses.push(answer.ok().filter(|_| runs).map(|(client, facts, status)| {
                clients.push(client);
                snapshot.nodes.extend(facts);
                status
            }));
        }
        let abandoned = Held::read(&record.dir).filter(Held::is_abandoned).map(|held| held.mode);
        let checkpoint = recorded::checkpoint(&snapshot, &clients).await;
        snapshot.recorded = recorded::of(record, &snapshot, checkpoint);
        let missed_revert =
            snapshot.missed_revert().filter(|_| !snapshot.recorded.is_changing).map(|problem| {
                let remedy = "That reunites the nodes, and keeps the newest branch.";
                let sentence = format!("{}; {}", problem.sentence, problem.remedy);
                ApiError::new(Code::Internal, problem.name, sentence, remedy)
            });
        let suspended = recorded::suspended_command(record);
        Health { record: record.clone(), snapshot, statuses, clients, abandoned, suspended, missed_revert }
    }

    pub(crate) fn quorum(&self) -> Quorum {
        Quorum::in_view(&self.snapshot)
    }

    /// The state of each node's process, or `silent`.
    pub(crate) fn states(&self) -> Vec<&'static str> {
        let state = |(node, status): (&NodeRecord, &Option<Status>)| match NodeState::of(node.process) {
            _ if status.is_some() => NodeState::Running.name(),
            NodeState::Running => "silent",
            other => other.name(),
        };
        self.record.nodes.iter().zip(&self.statuses).map(state).collect()
    }

    /// The mode of each node that has answered. Only the nodes of a development network have one.
    pub(crate) fn modes(&self) -> Vec<(String, Production)> {
        let answered = self
            .record
            .nodes
            .iter()
            .zip(&self.statuses)
            .filter_map(|(node, one)| Some((node, one.as_ref()?)));
        let all = [Production::Interval, Production::Manual, Production::Instant];
        let mode = |((node, status), facts): ((&NodeRecord, &Status), &Facts)| {
            let mode = all.into_iter().find(|mode| status.dev && mode_name(*mode) == facts.mode())?;
            Some((node.name.clone(), mode))
        };
        answered.zip(&self.snapshot.nodes).filter_map(mode).collect()
    }

    /// Adds the nodes of other computers. Each is asked through a node that it is connected to.
    pub(crate) async fn ask_other_computers(&mut self) {
        // That node would also wait for a member that does not answer, which a guest is not worth.
        let mut tried = Vec::new();
        let is_quick = self.states().iter().all(|state| ["running", "stopped"].contains(state));
        for (index, client) in self.clients.iter().enumerate() {
            let Facts { connected, authorities, .. } = &self.snapshot.nodes[index];
            let is_wanted = |peer: &&AccountId| is_quick || authorities.power(peer) > 0;
            let mut others = Vec::from_iter(connected.iter().filter(is_wanted).copied());
            others.retain(|peer| !self.snapshot.was_asked(peer) && !tried.contains(peer));
            if !others.is_empty()
                && let Ok(snapshot) = in_time(client.address(), client.facts(true)).await
            {
                self.snapshot.add(snapshot);
            }
            tried.extend(others);
        }
    }

    /// The verdict, for which the nodes of other computers are asked too.
    pub(crate) async fn judge(&mut self) -> Verdict {
        self.ask_other_computers().await;

        let mut verdict = self.snapshot.verdict();
        if !self.record.nodes.iter().any(NodeRecord::is_running)
            && !verdict.problems.iter().any(Problem::stops_blocks)
        {
            let sentence = "no node runs".to_owned();
            let remedy = self.record.how_to_resume();
            verdict.problems = vec![Problem::lasting("NetworkDown", sentence, remedy)];
            return verdict;
        }
        if let Some(left_held) = self.left_held().filter(|_| self.missed_revert.is_none()) {
            verdict.problems.retain(|problem| problem.name != "ModesDiffer");
            verdict.problems.push(left_held);
        }
        // If it stops the blocks, `left_held` has reported it.
        verdict.problems.extend(self.suspended.clone().filter(|problem| !problem.stops_blocks()));
        if let Some(lost_address) = self.record.lost_address() {
            // No node can restart until the network has an address again.
            verdict.problems.retain(|problem| !problem.remedy.contains("net restart"));
            verdict.problems.insert(0, lost_address);
        }
        let neurons = self.record.neurons.iter();
        verdict
            .problems
            .extend(neurons.filter_map(|neuron| recorded::neuron_problem(neuron, &self.snapshot)));
        let is_healthy = |neuron: &&NeuronRecord| recorded::neuron_problem(neuron, &self.snapshot).is_none();
        verdict.notes.extend(self.record.neurons.iter().filter(is_healthy).filter_map(crashes::warning));
        verdict.notes.extend(neuron_links::notes(&self.record));
        verdict
    }

    /// The same network after `taonet net heal`.
    pub(crate) fn healed(mut self) -> Health {
        self.snapshot.recorded.closed.clear();
        self.snapshot.nodes.iter_mut().for_each(|node| node.closed.clear());
        self
    }

    /// What keeps the network as a whole from making blocks (rule 1).
    pub(crate) fn problem(&self) -> Option<ApiError> {
        let snapshot = self.snapshot.clone().in_time();
        let other = snapshot.no_quorum(snapshot.best()?).or_else(|| self.left_held());
        self.lost_quorum().or(self.missed_revert.clone()).or(other.map(ApiError::from))
    }

    /// The error for a network that waits for the operator to resume its chain.
    pub(crate) fn lost_quorum(&self) -> Option<ApiError> {
        let sentence = "too many authorities have lost their databases, so no block comes";
        let remedy =
            format!("{} shows who has how many blocks, and what to do.", self.snapshot.command("status"));

        self.snapshot
            .has_lost_quorum()
            .then(|| ApiError::new(Code::PolicyViolation, "QuorumLost", sentence, &remedy))
    }

    /// Why the node at this address will get no block, although one is due.
    pub(crate) fn why_no_block(&self, address: &str) -> Option<ApiError> {
        let node = &self.snapshot.nodes[self.index_of(address)?];
        // Mining needs no quorum, unless the next height has begun.
        let awaits_mining = node.mode() == mode_name(Production::Manual) && node.due_ms.is_none();
        let cause = if awaits_mining { self.missed_revert.clone() } else { self.why_cut_off(address) };
        cause.or_else(|| self.left_held().map(ApiError::from))
    }

    /// Why the node at this address can neither decide a block nor exchange one with a peer.
    fn why_cut_off(&self, address: &str) -> Option<ApiError> {
        let snapshot = self.snapshot.clone().in_time();
        let node = &snapshot.nodes[self.index_of(address)?];
        let is_level = |account: &AccountId| match snapshot.facts(account) {
            Some(other) => other.height == node.height,
            None => !snapshot.was_asked(account),
        };
        if !snapshot.heard_by(node).iter().all(is_level) {
            return None;
        }
        if let Some(error) = self.lost_quorum() {
            return Some(error);
        }
        snapshot
            .no_voting_quorum(node)
            .map(|problem| self.missed_revert.clone().unwrap_or_else(|| problem.into()))
    }

    fn index_of(&self, address: &str) -> Option<usize> {
        let port = |url: &str| url.trim_end_matches('/').rsplit(':').next().map(str::to_owned);
        self.clients.iter().position(|client| port(client.address()) == port(address))
    }

    /// The seats that have no node.
    pub(crate) fn vacancies(&self) -> Vec<Vacancy> {
        recorded::vacancies(&self.record, &self.snapshot).into_iter().map(|(_, vacancy)| vacancy).collect()
    }

    /// The problem if a command has stopped the blocks, and does not go on.
    fn left_held(&self) -> Option<Problem> {
        if let Some(suspended) = self.suspended.clone().filter(Problem::stops_blocks) {
            return Some(suspended);
        }
        let wanted = mode_name(self.abandoned?);
        let now = self
            .snapshot
            .nodes
            .iter()
            .take(self.clients.len())
            .map(Facts::mode)
            .find(|mode| *mode != wanted)?;
        let sentence = format!("a command was killed, and has left the blocks {now} instead of {wanted}");
        let remedy =
            format!("Run that command again, or {}.", self.snapshot.command(&format!("dev blocks {wanted}")));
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
    find: impl Fn() -> Option<NetworkRecord>,
    cause: impl Fn(Health) -> Option<ApiError>,
) -> ApiError {
    let mut looks = 0;
    let mut before = None;
    loop {
        sleep(LOOK_INTERVAL).await;
        let Some(record) = find() else { continue };
        let health = Box::pin(Health::of(&record)).await;
        // The other side of a partition may go on, so only the lowest height counts.
        let lowest = health.snapshot.nodes.iter().map(|node| node.height).min();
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
        error = lasting(|| NetworkRecord::with_processes(dir), cause) => Err(error),
    }
}
