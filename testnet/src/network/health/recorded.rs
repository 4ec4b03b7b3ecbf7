//! What only the folder and the processes of a network tell about its health.

use super::asking::in_time;
use crate::network::{
    blocks::held::Held,
    faults::links::Faults,
    node::NodeState,
    programs::trouble,
    stored::{
        record::{NetworkRecord, NeuronRecord, NodeRecord},
        seats::{BEFORE_SEATS, Vacancy},
        turn::Turn,
    },
    waits::state::{self, State},
};
use std::{collections::BTreeSet, fs};
use taonet_chain::{AccountId, text::quoted};
use taonet_consensus::LinkStatus;
use taonet_node::{
    Client,
    config::{DATABASE_NAME, HAS_BLOCKS},
    files,
    health::{self, HealthSnapshot, Member, Problem, Process, Recorded},
    store::BLOCKS_PER_UNDO,
    team::GUESTS_FILE,
};
use taonet_p2p::Address;

/// The links that are cut or muted, by sender and receiver.
pub(crate) fn closed_links(record: &NetworkRecord, faults: &Faults) -> BTreeSet<(AccountId, AccountId)> {
    let account = |index: usize| record.nodes[index].authority.parse::<AccountId>().ok();
    let closed = faults.faulty_links().flat_map(|((from, to), link)| match link.status {
        LinkStatus::Open => vec![],
        LinkStatus::Mute => vec![(from, to)],
        LinkStatus::Cut => vec![(from, to), (to, from)],
    });
    closed.filter_map(|(from, to)| account(from).zip(account(to))).collect()
}

pub(super) fn of(record: &NetworkRecord, snapshot: &HealthSnapshot, checkpoint: Option<String>) -> Recorded {
    // The running nodes tell their own links, and `taonet net show` reports unreadable settings.
    let faults = Faults::read(record).unwrap_or_default();
    let folders =
        record.dir.parent().and_then(|home| fs::read_dir(home).ok()).into_iter().flatten().flatten();
    let has_neighbours = folders.filter(|folder| folder.path().join("network.json").exists()).count() > 1;
    Recorded {
        members: record.nodes.iter().filter_map(|node| member(node, record.nodes.len() == 1)).collect(),
        vacant: vacancies(record, snapshot)
            .into_iter()
            .map(|(account, vacancy)| (account, vacancy.name))
            .collect(),
        closed: closed_links(record, &faults),
        checkpoint,
        guests: guests(record),
        before_seats: before_seats(record),
        flag: if has_neighbours { format!(" --network {}", quoted(&record.id)) } else { String::new() },
        is_changing: Held::by_another(&record.dir),
    }
}

/// The joined nodes that the nodes of a shared network have noted.
fn guests(record: &NetworkRecord) -> Vec<(AccountId, String)> {
    let shared = record.listen().into_iter().flat_map(|_| &record.nodes);
    let all = String::from_iter(shared.filter_map(|node| files::read_own(&node.dir.join(GUESTS_FILE)).ok()));
    let entry = |line: &str| {
        let address: Address = line.parse().ok()?;
        Some((address.node()?, address.to_string()))
    };
    BTreeSet::from_iter(all.lines().filter_map(entry)).into_iter().collect()
}

/// The last checkpoint that was made because of the colleagues' seats.
fn before_seats(record: &NetworkRecord) -> Option<String> {
    let all = fs::read_dir(record.nodes.first()?.dir.join("checkpoints")).ok()?.flatten();
    let made = |folder: fs::DirEntry| {
        let height: u64 = folder.file_name().to_str()?.strip_prefix(BEFORE_SEATS)?.parse().ok()?;
        Some((folder.metadata().ok()?.modified().ok()?, height))
    };
    all.filter_map(made).max().map(|(_, height)| format!("{BEFORE_SEATS}{height}"))
}

fn member(node: &NodeRecord, is_alone: bool) -> Option<Member> {
    let has = |name: &str| node.dir.join(name).exists();
    let process = match NodeState::of(node.process) {
        NodeState::Running => Process::Running,
        NodeState::Paused => Process::Paused,
        NodeState::Ended if health::needs_sync(&node.dir) && has(DATABASE_NAME) => Process::NeedsSync,
        NodeState::Ended if is_alone && has(HAS_BLOCKS) && !has(DATABASE_NAME) => Process::NeedsSync,
        NodeState::Ended => Process::Ended,
    };
    let mut names = (1..=u16::MAX).map(|number| format!("{DATABASE_NAME}-old-{number}"));
    let aside = names.find(|name| !has(name)).filter(|_| has(DATABASE_NAME));
    let storage = node.settings().unwrap_or_default().storage;
    Some(Member {
        name: node.name.clone(),
        account: node.authority.parse().ok()?,
        process,
        dir: node.dir.clone(),
        aside,
        kept_blocks: (!storage.archive).then(|| storage.history.max(1).saturating_mul(BLOCKS_PER_UNDO)),
    })
}

/// If some nodes have missed a revert: the checkpoint of all nodes at which the others still are. `clients` has the
/// connection to each node of `snapshot`.
pub(super) async fn checkpoint(snapshot: &HealthSnapshot, clients: &[Client]) -> Option<String> {
    let newest = snapshot.nodes.iter().max_by_key(|node| (node.branch, node.height))?;
    snapshot.nodes.iter().find(|node| node.branch != newest.branch)?;
    let mut common: Option<Vec<String>> = None;
    for client in clients {
        let own = in_time(client.address(), client.checkpoints()).await.ok()?;
        let own = own.into_iter().filter(|one| one.hash == newest.hash.to_string());
        let names =
            own.map(|one| one.name).filter(|name| common.as_ref().is_none_or(|all| all.contains(name)));
        common = Some(names.collect());
    }
    common?.pop()
}

/// The seats that have no node.
pub(super) fn vacancies(record: &NetworkRecord, snapshot: &HealthSnapshot) -> Vec<(AccountId, Vacancy)> {
    let newest = snapshot.nodes.iter().max_by_key(|node| (node.branch, node.height));
    let seats = newest.into_iter().flat_map(|node| node.authorities.iter());
    let vacancy = |account: AccountId| {
        let is_connected = snapshot.nodes.iter().any(|node| node.connected.contains(&account));
        let text = account.to_string();
        Some((account, record.vacancy(&text, is_connected.then(|| text.clone()).as_slice())?))
    };
    seats.filter_map(|seat| vacancy(seat.id)).collect()
}

/// The problem if a command is suspended while other commands, or the blocks, wait for it.
pub(super) fn suspended_command(record: &NetworkRecord) -> Option<Problem> {
    let holding = Held::read(&record.dir).and_then(|held| held.suspended());
    let without_turn =
        || holding.map(|process| (format!("making blocks (process {})", process.pid), process));
    let (work, process) = Turn::suspended(&record.dir).or_else(without_turn)?;

    let (name, effect) = if holding.is_some() {
        ("StillHeld", "no block comes")
    } else {
        ("CommandSuspended", "other commands wait")
    };
    let sentence = format!("a command was suspended while {work}, so {effect}");
    let remedy = format!("continue it with fg in its terminal, or with `kill -CONT {}`", process.pid);
    Some(Problem::lasting(name, sentence, remedy))
}

/// Why a neuron does not work.
pub(super) fn neuron_problem(neuron: &NeuronRecord, snapshot: &HealthSnapshot) -> Option<Problem> {
    let state = state::Facts { may_crash: false, ..state::Facts::of(neuron) }.state();
    if let Some(trouble) = trouble::of(neuron).filter(|_| [State::Dead, State::Silent].contains(&state)) {
        let name = &neuron.name;
        let role = &neuron.role;
        let sentence = format!("the {role} {name} runs, but {}", trouble.sentence());
        return Some(Problem::lasting("NeuronDead", sentence, snapshot.command(&format!("restart {name}"))));
    }
    let (what, verb) = match NodeState::of(neuron.process) {
        _ if neuron.is_finished() => return None,
        NodeState::Running if !neuron.is_killed() => return None,
        NodeState::Paused => ("is paused", "resume"),
        NodeState::Running | NodeState::Ended => ("does not run", "restart"),
    };
    let name = &neuron.name;
    let role = &neuron.role;
    let remedy = snapshot.command(&format!("{verb} {name}"));
    Some(Problem::lasting("NeuronDown", format!("the {role} {name} {what}"), remedy))
}
