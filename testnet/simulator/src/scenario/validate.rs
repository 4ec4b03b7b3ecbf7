//! Finds errors in scenarios and in descriptions of networks before anything runs, each with its position.
//!
//! Rules:
//! 1. All names must exist. An unknown name is reported with the nearest known one.
//! 2. Everything that the genesis of a description would refuse is refused here.
//! 3. A scenario has an end, and all its actions and assertions come before it.
//! 4. A backend refuses what it cannot do ([`for_backend`]):
//!
//! | backend | refuses |
//! |---|---|
//! | sim | faults of links and nodes, link settings, neurons that are programs |
//! | cluster | neurons that are programs |
//! | processes | link settings out of range, more than 32 nodes |

use super::{
    backend::NO_NETWORK,
    expr::{self, Call, Expr, ExprError, FUNCTIONS, Value},
    facts::{Fact, Kind},
    file::{Action, Assertion, BackendKind, Checked, SCHEMA, Scenario, ScenarioError, Until, When, position},
    report::plot_names,
    requests::{self, Names, known, nearest},
};
use crate::{
    harness::{HarnessError, Setup},
    sim::Link,
};
use taonet_chain::{
    genesis::{ParamText, ParamTexts},
    params::{Param, Scope, Who},
};
use taonet_subnets::neurons::{WeightSource, registry::AnyTask};

/// The largest number of blocks of a run: a day of the public network.
pub const MAX_BLOCKS: u64 = 7_200;

/// The largest number of nodes as processes, also for `taonet up`.
const MAX_PROCESSES: u16 = 32;

/// The longest slot, in milliseconds: an hour.
const MAX_SLOT_MS: u64 = 3_600_000;

/// How a neuron can use a method that the built-in task lacks.
const OR_COMMAND: &str = "; use `command` to run a program of your own";

/// An invalid part of a file, and what is wrong with it.
struct Invalid(At, String);

/// The part of a file. A path has keys and indices from 0, joined by dots, such as `subnet.0.miners.1.policy`.
enum At {
    Value(String),
    Key(String),
    /// A byte in the quoted value of a path.
    Byte(String, usize),
    /// The last use of a name.
    Name(String),
}

type Valid<T = ()> = Result<T, Invalid>;

fn invalid<T>(path: impl Into<String>, sentence: impl Into<String>) -> Valid<T> {
    Err(Invalid(At::Value(path.into()), sentence.into()))
}

/// A result with the position of its error in the file.
fn located<T>(text: &str, result: Valid<T>) -> Result<T, ScenarioError> {
    result.map_err(|Invalid(at, sentence)| {
        let byte = match at {
            At::Value(path) => position(text, &path).1,
            At::Key(path) => position(text, &path).0,
            // An escape before the byte moves it, but lines of TOML rarely have one.
            At::Byte(path, byte) => position(text, &path).1 + 1 + byte,
            At::Name(name) => text.rfind(&format!("\"{name}\"")).unwrap_or(0),
        };
        ScenarioError::at(text, byte, sentence)
    })
}

/// Validates a network file.
pub(super) fn setup(text: &str, setup: &Setup) -> Result<(), ScenarioError> {
    located(text, network(setup))
}

/// Whether processes can run a network.
pub(super) fn for_processes(text: &str, setup: &Setup) -> Result<(), ScenarioError> {
    located(text, methods(setup, OR_COMMAND).and_then(|()| nodes(setup, "")))
}

/// Validates a scenario and returns its assertions as expressions.
pub(super) fn scenario(text: &str, scenario: &Scenario) -> Result<Vec<Expr>, ScenarioError> {
    let setup = scenario.setup();
    let valid = names(scenario, &setup).and_then(|expressions| {
        network(&setup)?;
        duration(scenario, &setup)?;
        Ok(expressions)
    });
    located(text, valid)
}

/// Checks the names in a scenario, and parses its assertions.
fn names(scenario: &Scenario, setup: &Setup) -> Valid<Vec<Expr>> {
    if scenario.schema != SCHEMA {
        return invalid("schema", format!("this program reads schema {SCHEMA} only"));
    }
    let name = scenario.name.get_ref();
    let plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if name.is_empty() || name.len() > 64 || !name.bytes().all(plain) {
        return invalid(
            "name",
            "a scenario's name has 1 to 64 lower-case letters, digits and dashes: it names files",
        );
    }
    for (index, plot) in scenario.report.plots.iter().enumerate() {
        known("plot", plot.get_ref(), plot_names())
            .or_else(|error| invalid(format!("report.plots.{index}"), error))?;
    }
    let names = Names::of(setup);
    for (index, scheduled) in scenario.actions.iter().enumerate() {
        let found = names.of_action(&scheduled.action, setup);
        found.or_else(|error| invalid(format!("at.{index}.do"), error))?;
    }
    let expression = |(index, assertion): (usize, &Assertion)| {
        let checked = expr::parse(&assertion.expr).and_then(|expression| {
            expression.each_call(&mut |call| names.of_call(call))?;
            Ok(expression)
        });
        checked.map_err(|error| Invalid(At::Byte(format!("assert.{index}.expr"), error.at), error.sentence))
    };
    scenario.assertions.iter().enumerate().map(expression).collect()
}

impl Names<'_> {
    fn of_action(&self, action: &Action, setup: &Setup) -> Result<(), String> {
        match action {
            Action::Partition(groups) => groups.iter().flatten().try_for_each(|node| self.node(node)),
            Action::Stand(nodes) => nodes.keys().try_for_each(|node| self.node(node)),
            Action::Crash(node) | Action::Start(node) => self.node(node),
            Action::Link { from, to, .. } => self.node(from).and_then(|()| self.node(to)),
            Action::SetParam { subnet, .. } => subnet.iter().try_for_each(|subnet| self.subnet(subnet)),
            Action::Dissolve(subnet) => self.subnet(subnet),
            Action::Claim(all) => all.iter().try_for_each(|who| self.participant(who)),
            Action::LeaveRoot(who) | Action::WaiveTake(who) => self.participant(who),
            Action::SetChild { parent, child } => self.participant(parent).and(self.participant(child)),
            Action::Lock(one) | Action::TransferStake(one) => {
                self.participant(&one.from).and(self.participant(&one.to))
            }
            Action::Send(all) | Action::Try(all) => requests::calls(all, setup).map(drop),
            Action::Heal | Action::StakeMode => Ok(()),
        }
    }

    /// Checks the name of a fact and the names among its arguments.
    fn of_call(&self, call: &Call) -> Result<(), ExprError> {
        if FUNCTIONS.contains(&call.name.as_str()) {
            return Ok(());
        }
        let error = |sentence| ExprError::new(call.at, sentence);
        known("fact", &call.name, Fact::names()).map_err(error)?;
        let Some(fact) = Fact::by_name(&call.name) else { return Ok(()) };
        let kinds = fact.arguments(call.arguments.len()).ok_or_else(|| error(format!("usage: {fact}")))?;
        for (kind, argument) in kinds.iter().zip(&call.arguments) {
            match (kind, argument) {
                (Kind::Subnet, Expr::Literal(Value::Text(name))) => self.subnet(name),
                (Kind::Participant, Expr::Literal(Value::Text(name))) => self.participant(name),
                (Kind::Node, Expr::Literal(Value::Text(name))) => self.node(name),
                _ => Ok(()),
            }
            .map_err(error)?;
        }
        Ok(())
    }
}

/// Whether a description makes a network.
fn network(setup: &Setup) -> Valid {
    if !(1..=128).contains(&setup.authorities) {
        return invalid("network.authorities", HarnessError::Authorities(setup.authorities).to_string());
    }
    if let Some(slot_ms) = setup.slot_ms.filter(|slot_ms| !(1..=MAX_SLOT_MS).contains(slot_ms)) {
        return invalid("network.slot_ms", format!("invalid slot of {slot_ms} ms; use 1 to {MAX_SLOT_MS}"));
    }
    params("network.params", &setup.params, true)?;
    params("network.new_subnet", &setup.new_subnet, false)?;
    for (index, subnet) in setup.subnets.iter().enumerate() {
        params(&format!("subnet.{index}.params"), &subnet.params, false)?;
    }
    references(setup)?;
    setup.genesis().map(drop).map_err(|error| match &error {
        HarnessError::Name(name) | HarnessError::Twice(name) => {
            Invalid(At::Name(name.clone()), error.to_string())
        }
        _ => Invalid(At::Value("subnet".to_owned()), error.to_string()),
    })
}

fn params(path: &str, params: &ParamTexts, of_network: bool) -> Valid {
    params.iter().try_for_each(|(name, ParamText(value))| {
        let path = format!("{path}.{name}");
        param(name, value, of_network, At::Key(path.clone()), At::Value(path)).map(drop)
    })
}

/// The parameter with this name, if it exists there and allows the value.
fn param(name: &str, value: &str, of_network: bool, name_at: At, value_at: At) -> Valid<&'static Param> {
    let fits = |param: &Param| (param.scope == Scope::Network) == of_network;
    let Some(param) = Param::by_name(name) else {
        let right = nearest(name, Param::all().filter(|param| fits(param)).map(|param| param.name));
        let hint = right.map(|right| format!("did you mean `{right}`?"));
        let hint = hint.unwrap_or_else(|| "`taonet hparams list` shows all".to_owned());
        return Err(Invalid(name_at, format!("there is no parameter `{name}`; {hint}")));
    };
    if !fits(param) {
        let (is, is_not) = if of_network { ("subnets", "the network") } else { ("the network", "a subnet") };
        let sentence = format!("`{name}` is a parameter of {is}, not of {is_not}: set it there");
        return Err(Invalid(name_at, sentence));
    }
    if param.who == Who::Constant {
        return Err(Invalid(name_at, format!("`{name}` is a constant and cannot be set")));
    }
    if param.parse(value).is_some_and(|number| param.allows(number)) {
        return Ok(param);
    }
    let (min, max) = (param.show(param.min), param.show(param.max));
    Err(Invalid(value_at, format!("invalid value `{value}` for the parameter `{name}`; use {min} to {max}")))
}

/// Whether all subnets and participants that trades and policies name exist.
fn references(setup: &Setup) -> Valid {
    let (names, participants) = (Names::of(setup), setup.participants());
    let participant = |name: &String| known("neuron or account", name, participants.iter().copied());
    for (index, account) in setup.accounts.iter().enumerate() {
        for (trade_index, trade) in account.trades.iter().enumerate() {
            let path = format!("account.{index}.trades.{trade_index}");
            names.subnet(&trade.subnet).or_else(|error| invalid(format!("{path}.subnet"), error))?;
            let with = trade.with.iter().try_for_each(participant);
            with.or_else(|error| invalid(format!("{path}.with"), error))?;
        }
    }
    for (subnet_index, subnet) in setup.subnets.iter().enumerate() {
        for (index, validator) in subnet.validators.iter().enumerate() {
            let WeightSource::Members(members) = &validator.policy.report else { continue };
            let path = format!("subnet.{subnet_index}.validators.{index}.policy");
            members.iter().try_for_each(participant).or_else(|error| invalid(path, error))?;
        }
    }
    Ok(())
}

/// Whether the built-in task has the methods of all miners that are not programs; `hint` follows the error.
fn methods(setup: &Setup, hint: &str) -> Valid {
    for (subnet_index, subnet) in setup.subnets.iter().enumerate() {
        if subnet.questions.is_some() {
            let path = format!("subnet.{subnet_index}.questions");
            subnet.task().map(drop).or_else(|error| invalid(path, error.to_string()))?;
        }
        for (index, miner) in subnet.miners.iter().enumerate().filter(|(_, miner)| miner.command.is_none()) {
            let mut methods = miner.policy.methods().filter(|method| !method.is_empty());
            methods
                .try_for_each(|method| known("method", method, AnyTask::methods_of(&subnet.name).1))
                .or_else(|error| {
                    invalid(format!("subnet.{subnet_index}.miners.{index}.policy"), error + hint)
                })?;
        }
    }
    Ok(())
}

/// Whether the nodes can be processes; `hint` follows the error.
fn nodes(setup: &Setup, hint: &str) -> Valid {
    if setup.authorities <= MAX_PROCESSES {
        return Ok(());
    }
    invalid("network.authorities", format!("at most {MAX_PROCESSES} nodes run as processes{hint}"))
}

/// Whether a scenario ends, and all its actions and assertions come before that.
fn duration(scenario: &Scenario, setup: &Setup) -> Valid {
    let last = match scenario.time.until {
        Until::Epochs(epochs) => {
            epochs_end(scenario, setup, epochs)?;
            MAX_BLOCKS
        }
        Until::Blocks(blocks) if blocks > MAX_BLOCKS => {
            return invalid("time.until.blocks", format!("a scenario has at most {MAX_BLOCKS} blocks"));
        }
        Until::Blocks(blocks) => blocks,
    };
    let comes = |block: u64, path: String| match block {
        0 => invalid(path, "a scenario begins with block 1"),
        block if block > last => {
            invalid(path, format!("block {block} is after the end: the scenario has at most {last} blocks"))
        }
        _ => Ok(()),
    };
    for (index, scheduled) in scenario.actions.iter().enumerate() {
        comes(scheduled.block, format!("at.{index}.block"))?;
        set_param(&scheduled.action, &format!("at.{index}.do.set-param"))?;
    }
    scenario.assertions.iter().enumerate().try_for_each(|(index, assertion)| match assertion.when {
        When::Block(block) => comes(block, format!("assert.{index}.when")),
        _ => Ok(()),
    })
}

/// Whether a scenario is long enough for this number of epochs of the first subnet. Changes of its tempo by actions are
/// ignored.
fn epochs_end(scenario: &Scenario, setup: &Setup, epochs: u64) -> Valid {
    let Some(first) = scenario.subnets.first() else {
        return invalid("time.until", "epochs need a subnet, and there is none; add one or use `blocks`");
    };
    let changes_tempo = scenario.actions.iter().any(|scheduled| match &scheduled.action {
        Action::SetParam { name, .. } => name == "tempo",
        Action::Dissolve(subnet) => *subnet == first.name,
        _ => false,
    });
    match tempo(setup).filter(|_| !changes_tempo) {
        Some(0) => invalid("subnet.0.tempo", "with a tempo of 0 there are no epochs; use 1 or more"),
        Some(tempo) if epochs.saturating_mul(tempo) > MAX_BLOCKS => {
            let sentence =
                format!("{epochs} epochs of {tempo} blocks exceed the limit of {MAX_BLOCKS} blocks");
            invalid("time.until.epochs", sentence)
        }
        _ => Ok(()),
    }
}

/// The tempo with which the first subnet starts.
fn tempo(setup: &Setup) -> Option<u64> {
    let genesis = setup.genesis().ok()?;
    let text = genesis.subnets.first()?.params.get("tempo").or_else(|| genesis.new_subnet.get("tempo"));
    let param = Param::by_name("tempo")?;
    u64::try_from(text.map_or(Some(param.new), |text| param.parse(&text.0))?).ok()
}

fn set_param(action: &Action, path: &str) -> Valid {
    let Action::SetParam { subnet, name, value } = action else { return Ok(()) };
    let at = |field| At::Value(format!("{path}.{field}"));
    if param(name, value, subnet.is_none(), at("name"), at("value"))?.who == Who::Fixed {
        return Err(Invalid(
            at("name"),
            format!("`{name}` is fixed when a network starts: set it under `params`"),
        ));
    }
    Ok(())
}

/// Whether the backend of a scenario can run it.
///
/// # Errors
/// The first part that it cannot run, and which backend could.
pub fn for_backend(checked: &Checked) -> Result<(), ScenarioError> {
    let (scenario, setup) = (&checked.scenario, checked.scenario.setup());
    let valid = match scenario.on {
        BackendKind::Sim => no_faults(scenario).and_then(|()| no_programs(&setup)),
        BackendKind::Cluster => no_programs(&setup),
        BackendKind::Processes => nodes(&setup, "; run it with `--on cluster`"),
    };
    let hint = if scenario.on == BackendKind::Processes { OR_COMMAND } else { "" };
    located(&checked.text, valid.and_then(|()| methods(&setup, hint)))
}

fn no_faults(scenario: &Scenario) -> Valid {
    if let Some(index) = scenario.actions.iter().position(|one| one.action.is_fault()) {
        return invalid(format!("at.{index}.do"), NO_NETWORK);
    }
    if scenario.network.link == Link::default() { Ok(()) } else { invalid("network.link", NO_NETWORK) }
}

fn no_programs(setup: &Setup) -> Valid {
    for (index, subnet) in setup.subnets.iter().enumerate() {
        let validators = subnet.validators.iter().map(|one| (&one.name, &one.command)).enumerate();
        let miners = subnet.miners.iter().map(|one| (&one.name, &one.command)).enumerate();
        let mut neurons = validators.map(|one| ("validators", one)).chain(miners.map(|one| ("miners", one)));
        if let Some((role, (at, (name, _)))) = neurons.find(|(_, (_, (_, command)))| command.is_some()) {
            let sentence = format!("`{name}` is a program of your own; run it with `--on processes`");
            return invalid(format!("subnet.{index}.{role}.{at}.command"), sentence);
        }
    }
    Ok(())
}

/// Checks every link of a scenario against the limits of a backend.
///
/// # Errors
/// The first link that `check` rejects, with its place in the file.
pub fn links(checked: &Checked, check: fn(&Link) -> Result<(), String>) -> Result<(), ScenarioError> {
    let at = |path: &str, link| located(&checked.text, check(link).or_else(|error| invalid(path, error)));
    at("network.link", &checked.scenario.network.link)?;
    checked.scenario.actions.iter().enumerate().try_for_each(|(index, scheduled)| match &scheduled.action {
        Action::Link { link, .. } => at(&format!("at.{index}.do"), link),
        _ => Ok(()),
    })
}
