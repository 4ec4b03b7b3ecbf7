//! Selecting nodes and neurons by name, and killing, pausing, resuming and restarting them.
//!
//! Rules:
//! 1. The action must be possible for all that are named. This is checked before anything happens.
//! 2. `all` means those for which it changes something. The others are listed as unchanged.
//! 3. An error of one does not stop the others.
//! 4. All restarted neurons start before any is awaited, because a validator needs its miners.
//!
//! An index counts the nodes first, and then the neurons.

use crate::{
    cli::ui::CliError,
    network::{
        epochs, neurons,
        node::{self, NetworkError, NodeState},
        process::Process,
        record::Record,
    },
    screen::Screen,
};

/// What happens to nodes and neurons.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Kill,
    Pause,
    Resume,
    Restart,
}

impl Action {
    fn past(self) -> &'static str {
        match self {
            Action::Kill => "killed",
            Action::Pause => "paused",
            Action::Resume => "resumed",
            Action::Restart => "restarted",
        }
    }

    /// Whether it changes a node in this state.
    fn changes(self, life: NodeState) -> bool {
        match self {
            Action::Kill => life != NodeState::Ended,
            Action::Pause => life == NodeState::Running,
            Action::Resume => life == NodeState::Paused,
            Action::Restart => true,
        }
    }

    /// Applies it and returns a summary, which is part of an error too. `with_neurons` adds the neurons to `all`.
    pub(super) async fn run(
        self,
        record: &mut Record,
        names: &[String],
        with_neurons: bool,
        screen: &mut Screen,
    ) -> Result<String, CliError> {
        let (chosen, unchanged) = self.choose(record, names, with_neurons)?;
        let (mut done, mut failed, mut starting) = (Vec::new(), None, Vec::new());
        for index in chosen {
            let result = match (self, index.checked_sub(record.nodes.len())) {
                (Action::Kill, None) => node::kill(&record.nodes[index]),
                (Action::Pause, None) => node::pause(&record.nodes[index]),
                (Action::Resume, None) => node::resume(&record.nodes[index]).await.map(drop),
                (Action::Restart, None) => node::restart(record, index).await.map(drop),
                (Action::Kill, Some(neuron)) => neurons::kill(&record.neurons[neuron]),
                (Action::Pause, Some(neuron)) => neurons::pause(&record.neurons[neuron]),
                (Action::Resume, Some(neuron)) => {
                    record.neurons[neuron].process.iter().for_each(Process::resume);
                    Ok(())
                }
                (Action::Restart, Some(neuron)) => {
                    neurons::restart(record, neuron).await.map(|started| starting.push((neuron, started)))
                }
            };
            match result {
                Ok(()) => done.push(index),
                Err(failure) => failed = failed.or(Some(failure)),
            }
        }
        for (index, (client, nonce)) in starting {
            let neuron = &record.neurons[index];
            screen.status(&format!(" waiting until {} works", neuron.name));
            if let Err(failure) = epochs::serving_again(&client, neuron, nonce, record.slot_ms).await {
                done.retain(|one| *one != record.nodes.len() + index);
                failed = failed.or(Some(failure));
            }
            screen.end_status();
        }
        let done = if done.is_empty() { "none".to_owned() } else { named(record, &done) };
        let summary = format!("{}: {done}{}", self.past(), left_as_they_are(record, &unchanged));
        match failed {
            Some(failure) => {
                Err(NetworkError { check: format!("{}\n{summary}", failure.check), ..failure }.into())
            }
            None => Ok(summary),
        }
    }

    /// Those to change, and those that are left as they are (rules 1 and 2).
    fn choose(
        self,
        record: &Record,
        names: &[String],
        with_neurons: bool,
    ) -> Result<(Vec<usize>, Vec<usize>), CliError> {
        let members: Vec<_> = record.members().collect();
        let all = if with_neurons { members.len() } else { record.nodes.len() };
        let chosen = select_of(record, names, members.len(), all)?;
        let life = |index: &usize| NodeState::of(members[*index].1);
        if split(names).any(|name| name == "all") {
            return Ok(chosen.into_iter().partition(|index| self.changes(life(index))));
        }
        match chosen.iter().find(|index| self != Action::Restart && life(index) == NodeState::Ended) {
            Some(&ended) => Err(node::not_running(members[ended].0, members[ended].2).into()),
            None => Ok((chosen, Vec::new())),
        }
    }
}

fn left_as_they_are(record: &Record, indices: &[usize]) -> String {
    let left = indices.iter().filter_map(|index| record.members().nth(*index));
    let left: Vec<_> =
        left.map(|(name, process, _)| format!("{name} ({})", NodeState::of(process).name())).collect();
    if left.is_empty() { String::new() } else { format!("\nleft as they are: {}", left.join(" ")) }
}

fn split(names: &[String]) -> impl Iterator<Item = &str> {
    names.iter().flat_map(|names| names.split(',')).filter(|name| !name.is_empty())
}

/// The indices of the nodes in a list of names, which can contain `all`.
pub(super) fn select(record: &Record, names: &[String]) -> Result<Vec<usize>, CliError> {
    select_of(record, names, record.nodes.len(), record.nodes.len())
}

/// The same among the first `known` members; `all` means the first `all` of them.
fn select_of(record: &Record, names: &[String], known: usize, all: usize) -> Result<Vec<usize>, CliError> {
    let kind = if known > record.nodes.len() { "node or neuron" } else { "node" };
    let mut selected = Vec::new();
    for name in split(names) {
        if name == "all" {
            selected.extend(0..all);
            continue;
        }
        let index = record.member_names().take(known).position(|one| one == name);
        selected.push(index.ok_or_else(|| {
            let all = named(record, &(0..known).collect::<Vec<_>>());
            CliError::new(format!("{} has no {kind} {name}", record.id), &format!("Name one of: {all} all"))
        })?);
    }
    selected.sort_unstable();
    selected.dedup();
    Ok(selected)
}

/// The groups of `n0,n1 / n2,n3`. Nodes that are not named form one more group.
pub(super) fn partition(record: &Record, words: &[String]) -> Result<Vec<Vec<usize>>, CliError> {
    let mut groups = Vec::new();
    for group in words.join(" ").split('/') {
        let names: Vec<String> = group.split_whitespace().map(str::to_owned).collect();
        groups.push(select(record, &names)?);
    }
    let named = groups.concat();
    groups.push((0..record.nodes.len()).filter(|node| !named.contains(node)).collect());
    groups.retain(|group| !group.is_empty());
    let twice = groups.concat().len() != record.nodes.len();
    if twice || groups.len() < 2 {
        let message = if twice { "a node is in two groups" } else { "a partition needs at least two groups" };
        return Err(CliError::new(message, "Example: taonet net partition n0,n1 / n2,n3"));
    }
    Ok(groups)
}

/// The names of nodes and neurons.
pub(super) fn named(record: &Record, nodes: &[usize]) -> String {
    nodes.iter().filter_map(|&index| record.member_names().nth(index)).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::networks::tests::record;

    fn words(text: &str) -> Vec<String> {
        text.split(' ').map(str::to_owned).collect()
    }

    #[test]
    fn groups_are_read_however_they_are_spaced() {
        let record = record("quiet-falcon", 4);
        let read = |text: &str| partition(&record, &words(text)).map_err(|error| error.error.sentence);
        let halves = Ok(vec![vec![0, 1], vec![2, 3]]);
        for text in ["n0,n1 / n2,n3", "n0,n1/n2,n3", "n0 n1 / n2 n3", "n1,n0 /", "n0,n1", "/ n0 n1 / n3 n2"] {
            assert_eq!(read(text), halves, "{text}");
        }
        assert_eq!(read("n3"), Ok(vec![vec![3], vec![0, 1, 2]]));
        assert_eq!(read("n0 / n1 / n2 / n3").map(|groups| groups.len()), Ok(4));
        for (text, why) in [
            ("all", "a partition needs at least two groups"),
            ("n0 / n0,n1", "a node is in two groups"),
            ("n0 / n9", "quiet-falcon has no node n9"),
        ] {
            assert_eq!(read(text), Err(why.to_owned()), "{text}");
        }
    }

    #[test]
    fn all_selects_the_nodes_that_the_command_would_change() {
        let mut record = record("quiet-falcon", 3);
        record.nodes[1].process = Some(Process::this());
        let choose = |action: Action| action.choose(&record, &words("all"), false).expect("some");
        assert_eq!(choose(Action::Kill), (vec![1], vec![0, 2]));
        assert_eq!(choose(Action::Pause), (vec![1], vec![0, 2]));
        assert_eq!(choose(Action::Resume), (vec![], vec![0, 1, 2]));
        assert_eq!(choose(Action::Restart), (vec![0, 1, 2], vec![]));
        assert_eq!(left_as_they_are(&record, &[0, 1]), "\nleft as they are: n0 (stopped) n1 (running)");
    }

    #[test]
    fn a_named_node_that_does_not_run_is_an_error_before_anything_happens() {
        let mut record = record("quiet-falcon", 3);
        record.nodes[1].process = Some(Process::this());
        let error = Action::Pause.choose(&record, &words("n1 n2"), false).expect_err("n2 does not run").error;
        assert_eq!(error.sentence, "n2: it does not run");
        assert_eq!(Action::Pause.choose(&record, &words("n1"), false).expect("it runs"), (vec![1], vec![]));
    }
}
