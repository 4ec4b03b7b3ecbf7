//! `kill`, `pause`, `resume` and `restart`, for nodes, services and neurons.
//!
//! Rules:
//! 1. Before it changes anything, the command checks that the action is possible for every named process.
//! 2. `all` selects only the processes that the action would change. The other processes are listed as unchanged.
//! 3. If the action fails for one process, the command continues with the others.
//! 4. `restart` starts all neurons before it waits for any of them, because a validator only works once its miners run.
//!
//! `net.rs` calls `Action::run`. The members are sorted, so the neurons restart last.

use super::selection::{Member, Scope, named, select, split};
use crate::cli::output::CliError;
use taonet_api::{ApiError, Client};
use taonet_orchestrator::{
    base::{NodeState, Screen, not_running},
    control::{
        after_restart,
        neuron_links::position,
        waits::{readiness, wait_report},
    },
    disk::{NetworkRecord, own_link},
    launch::{neurons, nodes, programs, services},
    lifecycle::start_services,
    observe::will_stop,
};

/// What a command does to the processes of nodes and neurons.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Kill,
    Pause,
    Resume,
    Restart,
}

impl Action {
    fn past_tense(self) -> &'static str {
        match self {
            Action::Kill => "killed",
            Action::Pause => "paused",
            Action::Resume => "resumed",
            Action::Restart => "restarted",
        }
    }

    /// Whether the action changes a process that is in this state.
    fn changes(self, state: NodeState) -> bool {
        match self {
            Action::Kill => state != NodeState::Ended,
            Action::Pause => state == NodeState::Running,
            Action::Resume => state == NodeState::Paused,
            Action::Restart => true,
        }
    }

    /// Applies the action and returns a summary. On failure, the summary is part of the error. The name `all`
    /// selects `scope`.
    pub(super) async fn run(
        self,
        record: &mut NetworkRecord,
        names: &[String],
        scope: Scope,
        screen: &mut Screen,
    ) -> Result<String, CliError> {
        // Only a restart starts processes, so only it needs the network's turn (its lock).
        let mut turn =
            if self == Action::Restart { Some(record.take_turn("restarting").await?) } else { None };
        let (chosen, unchanged) = self.choose(record, names, scope)?;
        // Without the turn, the members may change.
        let as_chosen = record.clone();

        let indices = Vec::from_iter(chosen.iter().copied().filter_map(Member::node));
        let nodes = Vec::from_iter(indices.iter().map(|index| record.nodes[*index].name.as_str()));
        if matches!(self, Action::Kill | Action::Pause)
            && !nodes.is_empty()
            && let Some(warning) = will_stop(record, |now| now.without(&nodes)).await
        {
            screen.line(warning);
        }

        // The nodes that restart without their databases. Restarting creates new ones, so this is noted first.
        let has_no_database =
            |index: &usize| self == Action::Restart && record.nodes[*index].has_lost_database();
        let mut without_database = Vec::from_iter(indices.into_iter().filter(has_no_database));

        // Apply the action to every process, and remember only the first failure.
        let mut done = Vec::<Member>::new();
        let mut failed = None;
        let mut starting = Vec::new();
        let are_one_step = |one: &Member, next: &Member| {
            self == Action::Restart && one.service().is_some() && next.service().is_some()
        };
        for members in chosen.chunk_by(are_one_step) {
            let result = match (self, members[0]) {
                (Action::Restart, Member::Service(_)) => {
                    // A service may need the turn to get ready.
                    drop(turn.take());
                    let indices = Vec::from_iter(members.iter().copied().filter_map(Member::service));
                    let started = start_services(record, &indices, screen).await;
                    turn = Some(record.take_turn("restarting").await?);
                    started
                }
                (Action::Restart, member @ Member::Neuron(_)) => {
                    let started = Starting::neuron(record, member.name(&as_chosen)).await;
                    started.map(|started| starting.push((member, started)))
                }
                (_, member) => self.apply(record, member, screen).await,
            };
            match result {
                Ok(()) => done.extend(members),
                Err(failure) => failed = failed.or(Some(failure)),
            }
        }
        drop(turn);

        // Wait until the restarted nodes have rejoined the network. This fails if no node has a block any more.
        if self == Action::Restart && done.iter().any(|member| member.node().is_some()) {
            without_database.retain(|index| done.contains(&Member::Node(*index)));
            failed = failed.or(Box::pin(after_restart(record, &without_database, screen)).await.err());
        }

        for (member, started) in starting {
            if let Err(failure) = started.until_ready(record, screen).await {
                done.retain(|other| *other != member);
                failed = failed.or(Some(failure));
            }
        }

        let done = if done.is_empty() { "none".to_owned() } else { named(&as_chosen, done) };
        let summary = format!("{}: {done}{}", self.past_tense(), left_as_they_are(&as_chosen, &unchanged));
        let Some(mut error) = failed else { return Ok(summary) };

        // The summary goes between the message and the log lines below it.
        let end = error.sentence.find('\n').unwrap_or(error.sentence.len());
        error.sentence.insert_str(end, &format!("\n{summary}"));
        Err(error.into())
    }

    /// Applies the action to one process. `run` restarts services and neurons itself.
    async fn apply(
        self,
        record: &mut NetworkRecord,
        member: Member,
        screen: &mut Screen,
    ) -> Result<(), ApiError> {
        match (self, member) {
            (Action::Kill, Member::Node(index)) => nodes::kill(&record.nodes[index]),
            (Action::Pause, Member::Node(index)) => nodes::pause(&record.nodes[index]),
            (Action::Resume, Member::Node(index)) => nodes::resume(&record.nodes[index]).await.map(drop),
            (Action::Restart, Member::Node(index)) => {
                let what = format!("{} to restart", record.nodes[index].name);
                screen.waiting_for(&what, nodes::restart(record, index)).await.map(drop)
            }
            (Action::Kill, Member::Service(index)) => services::kill(&record.services[index]),
            (Action::Pause, Member::Service(index)) => programs::pause(record.services[index].as_program()),
            (Action::Kill, Member::Neuron(index)) => neurons::kill(&record.neurons[index]),
            (Action::Pause, Member::Neuron(index)) => neurons::pause(&record.neurons[index]),
            (Action::Resume | Action::Restart, _) => {
                if let Some(process) = member.process(record) {
                    process.resume();
                }
                Ok(())
            }
        }
    }

    /// Returns the members to change, and those to leave unchanged.
    pub(super) fn choose(
        self,
        record: &NetworkRecord,
        names: &[String],
        scope: Scope,
    ) -> Result<(Vec<Member>, Vec<Member>), CliError> {
        let chosen = select(record, names, Scope::NodesAndNeurons, scope)?;

        // `all` skips the processes that the action would not change.
        if split(names).any(|name| name == "all") {
            return Ok(chosen.into_iter().partition(|member| self.changes(member.state(record))));
        }

        // A process that is named explicitly must still exist, unless it is to be restarted.
        match chosen.iter().find(|member| self != Action::Restart && member.state(record) == NodeState::Ended)
        {
            Some(&ended) => Err(not_running(ended.name(record), ended.log(record)).into()),
            None => Ok((chosen, Vec::new())),
        }
    }
}

/// A neuron that has been restarted, and has yet to show that it works.
struct Starting {
    index: usize,
    client: Client,
    nonce: u64,
}

impl Starting {
    async fn neuron(record: &mut NetworkRecord, name: &str) -> Result<Starting, ApiError> {
        let index = position(record, name)?;
        let (client, nonce) = neurons::restart(record, index).await?;
        Ok(Starting { index, client, nonce })
    }

    async fn until_ready(self, record: &NetworkRecord, screen: &mut Screen) -> Result<(), ApiError> {
        // A neuron that is cut off from the nodes cannot show that it works.
        let neuron = &record.neurons[self.index];
        if own_link::is_cut_off(neuron) {
            return Ok(());
        }

        screen.status(&format!(" waiting until {} is ready", neuron.name));
        let started = [(self.index, self.nonce)];
        let works = readiness::again(&self.client, record, &started, Vec::new());
        let works = wait_report::saying(record, screen, works).await;
        screen.end_status();
        works.map_err(|failure| failure.error)
    }
}

/// The line that lists the unchanged processes with their states, or an empty string.
pub(super) fn left_as_they_are(record: &NetworkRecord, members: &[Member]) -> String {
    let with_state = |member: &Member| format!("{} ({})", member.name(record), member.state(record).name());
    let left = Vec::from_iter(members.iter().map(with_state));
    if left.is_empty() { String::new() } else { format!("\nleft unchanged: {}", left.join(" ")) }
}
