//! Reads scenario files and network files, and reports each error with its position before anything runs.
//!
//! Rules:
//! 1. All names must exist. An unknown name is reported with the most similar known name.
//! 2. The network must have a valid genesis.
//! 3. A scenario must end, and no action or assertion may be scheduled after the end.
//! 4. A backend refuses what it cannot do ([`check_backend`]):
//!
//! | backend | refuses |
//! |---|---|
//! | sim | faults of links and nodes, link settings, neurons that are programs |
//! | cluster | neurons that are programs |
//! | processes | link settings that are out of range, more than 64 nodes |
//!
//! Start at `read_unchanged`. It deserializes a file with `syntax`, and checks the runtime, the names, the network and
//! the duration, in this order. The first error is the one reported. `check_backend` is a separate call, because the
//! command line can still change the backend.
//!
//! Most checks return a `Valid`, whose error names a place by its path, such as `subnet.0.miners.1.policy`. The paths
//! use the keys of the file, not the names of the Rust fields. `located` in `places.rs` turns a path into a line and a
//! column.
//!
//! A *dump* is a pasted list of a real subnet's hyperparameters.

mod halves;
pub mod lints;
mod places;
mod programs;
mod syntax;
pub mod unused;

use super::{
    backend::{CallBuilder, NO_NETWORK},
    document::{Document, NetworkTables},
    expr::{self, Call, Expr, FUNCTIONS},
    facts::{Fact, Kind},
    file::{
        Action, AlphaAction, Assertion, BackendKind, Change, Checked, Names, SCHEMA, Scenario, Until, When,
        known, known_in, nearest,
    },
    runtime,
};
use crate::{
    harness::HarnessError,
    network_file::{
        Defaults, NetworkSpec, SubnetSpec,
        top_level::{Concern, Shape, TOP_LEVEL, TopLevelKey},
    },
    old_files,
    sim::Link,
};
use halves::Half;
use places::{At, Invalid, Valid, invalid, located};
use syntax::{check_syntax, deserialize};
use taonet_chain::{
    encoding::expect_serialized,
    extrinsic::header,
    genesis::{ParamText, ParamTexts, dumps},
    params::{Param, Scope, WhoMaySet, names, ranges::unbounded, runtimes::Runtime},
};
use taonet_subnets::neurons::{MinerPolicy, WeightSource, registry::AnyTask};
use toml::Value;

/// The maximum length of a run, in blocks. Mainnet makes this many blocks in a day.
pub(crate) const MAX_BLOCKS: u64 = 7_200;

/// The largest number of nodes that may run as processes. `taonet up` has the same limit.
const MAX_PROCESSES: u16 = 64;

/// The longest slot, in milliseconds: an hour.
const MAX_SLOT_MS: u64 = 3_600_000;

/// The hint to show if a miner uses a method that the built-in task does not offer.
const OR_COMMAND: &str = "; use `command` to run a program of your own";

/// The names of all plots, separated by spaces.
const PLOTS: &str = "miners earnings weights alpha_price validators bonds payments subnets dividends validator_trust \
    incentive consensus emission_by_uid height lag";

/// Moves the position of `error` to the `fails_if` entry in `file`. `fails_if` describes an edit to the scenario, and
/// `error` was found in the edited copy. The author never sees that copy, so a position in it would not help.
pub fn of_change(file: &Document, error: &HarnessError) -> HarnessError {
    let (_, _, sentence) = error.in_file();
    let sentence = format!("this change makes the scenario invalid: {sentence}");
    HarnessError::at_value(file.text(), "fails_if.to", sentence)
}

/// Reads a scenario from its text.
///
/// # Errors
/// Those of [`Document::scenario`].
pub fn read(text: &str) -> Result<Checked, HarnessError> {
    Document::new(text).scenario()
}

/// Reads the description of a network from the text of a network file or a scenario.
///
/// # Errors
/// Those of [`Document::setup`].
pub fn read_setup(text: &str) -> Result<NetworkSpec, HarnessError> {
    Document::new(text).setup()
}

impl Document {
    /// Reads a scenario.
    ///
    /// # Errors
    /// The first error in the scenario or in its `fails_if` change (an edit that must make the scenario fail).
    pub fn scenario(&self) -> Result<Checked, HarnessError> {
        let checked = read_unchanged(self)?;
        broken(&checked).transpose()?;
        Ok(checked)
    }

    /// Reads the description of a network from a network file or a scenario. Also checks that the network can run as
    /// real processes.
    ///
    /// # Errors
    /// The first error in the file.
    pub fn setup(&self) -> Result<NetworkSpec, HarnessError> {
        let setup = read_network(self)?;
        if setup.network.link != Link::default() {
            let sentence = "only a scenario can configure links; on a running network, use `taonet net link`";
            return Err(HarnessError::at_value(self.text(), "network.link", sentence));
        }

        located(self, check_methods(&setup, OR_COMMAND).and_then(|()| check_nodes(&setup, "")))?;
        Ok(setup)
    }

    /// Like [`Document::setup`], for a chain that may exist already. It also accepts a file that is valid only with the
    /// old defaults, so some of the [readings](NetworkSpec::readings) of the result may have no genesis.
    ///
    /// # Errors
    /// Those of [`Document::setup`], if the old defaults do not help.
    pub fn setup_of_any_age(&self) -> Result<NetworkSpec, HarnessError> {
        self.setup().or_else(|error| {
            let mut old = self.clone();
            old.defaults = Defaults::Old;

            let mut setup = old.setup().or(Err(error))?;
            setup.network.defaults = Defaults::Current;
            Ok(setup)
        })
    }

    /// Checks a network file, and returns what a scenario takes from it.
    ///
    /// # Errors
    /// The first error in the file.
    pub fn network_tables(&self) -> Result<NetworkTables, HarnessError> {
        let isolate = read_network(self)?.isolate;

        let mut tables = self.values().clone();
        runtime::move_to_network(&mut tables);
        tables.retain(|_, value| !value.as_array().is_some_and(Vec::is_empty));

        // A scenario has its own seed, and `Document::joined` adds `isolate`.
        let is_inherited = |key: &TopLevelKey| key.shape == Shape::Value && key.concern != Concern::Chain;
        let mut keys = tables.clone();
        keys.retain(|name, _| TopLevelKey::named(name).is_some_and(is_inherited) && name != "isolate");
        tables.retain(|name, _| TopLevelKey::named(name).is_some_and(|key| key.shape != Shape::Value));
        Ok(NetworkTables { tables, isolate, keys })
    }

    /// An error at the value with this path, such as `subnet.0.miners.1.env.API`.
    pub fn error_at(&self, path: &str, sentence: impl Into<String>) -> HarnessError {
        places::error(self, Invalid(At::Value(path.to_owned()), sentence.into()))
    }

    /// Like [`Document::network_tables`], with the old defaults.
    ///
    /// # Errors
    /// The first error in the file.
    pub fn old_network_tables(&self) -> Result<NetworkTables, HarnessError> {
        let mut old = self.clone();
        old.defaults = Defaults::Old;
        old.network_tables()
    }

    /// This scenario, with the tables of the network file that it names under `setup`.
    ///
    /// # Errors
    /// The scenario has network tables of its own.
    pub fn with_network(&self, tables: NetworkTables) -> Result<Document, HarnessError> {
        let mut names = TOP_LEVEL.iter().filter(|key| key.shape != Shape::Value).map(|key| key.name);
        if let Some(key) = names.find(|key| self.values().contains_key(*key)) {
            let sentence = format!("`setup` points to a network file; move `{key}` into that file");
            return Err(HarnessError::at_value(self.text(), key, sentence));
        }
        Ok(self.joined(tables))
    }
}

/// Reads and checks a scenario as it is written, without its `fails_if` change.
fn read_unchanged(file: &Document) -> Result<Checked, HarnessError> {
    let mut scenario = deserialize::<Half<Scenario, false>>(file)?.0;
    scenario.setup = completed(file, deserialize::<Half<NetworkSpec, true>>(file)?.0)?;
    for plot in &mut scenario.report.plots {
        plot.get_mut().make_ascii_lowercase();
    }

    // Only real processes can run custom programs, so that backend is their default.
    if scenario.setup.has_programs() && !file.values().contains_key("on") {
        scenario.on = BackendKind::Processes;
    }

    let setup = &scenario.setup;
    let expressions = located(file, check_names(file, &scenario, setup))?;
    located(file, check_network(setup).and_then(|()| check_duration(&scenario, setup)))?;
    Ok(Checked { scenario, expressions, file: file.clone() })
}

/// Reads and checks the network of a network file or a scenario.
fn read_network(file: &Document) -> Result<NetworkSpec, HarnessError> {
    check_syntax(file)?;
    if file.is_scenario() {
        return Ok(read_unchanged(file)?.scenario.setup);
    }

    let setup = completed(file, deserialize(file)?)?;
    located(file, check_network(&setup))?;
    Ok(setup)
}

/// Reads what serde cannot in a description, and checks its runtime.
fn completed(file: &Document, mut setup: NetworkSpec) -> Result<NetworkSpec, HarnessError> {
    setup.network.defaults = file.defaults;
    old_files::move_settings(&mut setup)
        .map_err(|(path, sentence)| HarnessError::at_value(file.text(), &path, sentence))?;
    respell_methods(&mut setup.subnets);

    runtime::check(file, &setup)?;
    Ok(match file.runtime {
        Some(runtime) => setup.with_runtime(runtime),
        None => setup,
    })
}

/// Lets the policy of a built-in miner be written in any case. One that names any other method stays as it is.
fn respell_methods(subnets: &mut [SubnetSpec]) {
    for subnet in subnets {
        let (_, built_in) = AnyTask::methods_of(&subnet.name);
        for miner in subnet.miners.iter_mut().filter(|miner| miner.command.is_none()) {
            let written = miner.policy.to_string();
            if written.contains(|letter: char| letter.is_ascii_uppercase())
                && let Ok(policy) = written.to_ascii_lowercase().parse::<MinerPolicy>()
                && policy.methods().all(|method| method.is_empty() || built_in.contains(&method))
            {
                miner.policy = policy;
            }
        }
    }
}

/// Applies the scenario's `fails_if` change, and returns the changed scenario, which must fail when it runs. Returns
/// `None` if the scenario has no `fails_if`.
///
/// # Errors
/// The path of the change does not exist, or the changed scenario is invalid.
pub fn broken(checked: &Checked) -> Option<Result<Checked, HarnessError>> {
    let change = checked.scenario.fails_if.as_ref()?;
    let unknown_path = || {
        let sentence = format!("the path `{}` does not exist in this file", change.path);
        HarnessError::at_value(checked.file.text(), "fails_if.path", sentence)
    };
    let read = |file: Document| read_unchanged(&file).map_err(|error| of_change(&checked.file, &error));
    Some(changed(&checked.file, change).ok_or_else(unknown_path).and_then(read))
}

/// A scenario after a change; `None` if the path of the change does not exist.
fn changed(file: &Document, change: &Change) -> Option<Document> {
    let mut root = Value::Table(file.values().clone());

    // Walk to the table or array that contains the value.
    let (parents, last) = change.path.rsplit_once('.').unwrap_or(("", &change.path));
    let mut parent = &mut root;
    for key in parents.split('.').filter(|key| !key.is_empty()) {
        parent = match parent {
            Value::Table(table) => table.get_mut(key)?,
            Value::Array(array) => array.get_mut(key.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }

    // Replace the value, or remove it if the change has no new one.
    match (parent, &change.to) {
        (Value::Table(table), Some(value)) => {
            table.insert(last.to_owned(), value.clone());
        }
        (Value::Table(table), None) => {
            table.remove(last)?;
        }
        (Value::Array(array), to) => {
            let index: usize = last.parse().ok()?;
            let old = array.get_mut(index)?;
            match to {
                Some(value) => *old = value.clone(),
                None => {
                    array.remove(index);
                }
            }
        }
        _ => return None,
    }

    Some(Document::parse(expect_serialized(toml::to_string(&root))).under(file.runtime))
}

/// Checks the names in a scenario, and parses its assertions.
fn check_names(file: &Document, scenario: &Scenario, setup: &NetworkSpec) -> Valid<Vec<Expr>> {
    if scenario.schema != SCHEMA {
        return invalid("schema", format!("this version of taonet only supports schema {SCHEMA}"));
    }

    let name = scenario.name.get_ref();
    let plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if name.is_empty() || name.len() > 64 || !name.bytes().all(plain) {
        return invalid(
            "name",
            "a scenario's name is used in file names, so it must be 1 to 64 lower-case letters, digits or dashes",
        );
    }

    for (index, plot) in scenario.report.plots.iter().enumerate() {
        known("plot", plot.get_ref(), PLOTS.split(' '))
            .or_else(|error| invalid(format!("report.plots.{index}"), error))?;
    }

    let calls = CallBuilder::new(setup);
    let names = &calls.names;
    for (index, scheduled) in scenario.actions.iter().enumerate() {
        let found = names.check_action(&scheduled.action, &calls);
        found.map_err(|error| places::of_action_error(file, index, names, error))?;
    }

    let expression = |(index, assertion): (usize, &Assertion)| {
        let checked = expr::parse(&assertion.expr).and_then(|expression| {
            expression.each_call(&mut |call| names.check_call(call))?;
            Ok(expression)
        });
        checked.map_err(|error| {
            Invalid(At::Byte(format!("assert.{index}.expr"), error.in_assertion()), error.to_string())
        })
    };
    scenario.assertions.iter().enumerate().map(expression).collect()
}

impl Names<'_> {
    fn check_action(&self, action: &Action, calls: &CallBuilder<'_>) -> Result<(), String> {
        match action {
            Action::Partition(groups) => groups.iter().flatten().try_for_each(|node| self.node(node)),
            Action::JoinAuthorities(nodes) => nodes.keys().try_for_each(|node| self.node(node)),
            Action::Crash(node) | Action::Start(node) => self.node(node),
            Action::Link { from, to, .. } => self.node(from).and_then(|()| self.node(to)),
            Action::SetParam { subnet, .. } => subnet.iter().try_for_each(|subnet| self.subnet(subnet)),
            Action::Dissolve(subnet) => self.subnet(subnet),
            Action::Claim(all) => all.iter().try_for_each(|who| self.participant(who)),
            Action::LeaveRoot(who) | Action::WaiveTake(who) => self.participant(who),
            Action::SetChild { parent, child } => self.participant(parent).and(self.participant(child)),
            Action::Lock(AlphaAction { from, to, .. })
            | Action::TransferStake(AlphaAction { from, to, .. }) => {
                self.participant(from).and(self.participant(to))
            }
            Action::Send(_) | Action::Try(_) => calls.of_action(action).map(drop),
            Action::Heal | Action::StakeMode => Ok(()),
        }
    }

    /// Checks the name of a fact and the names among its arguments.
    fn check_call(&self, call: &Call) -> Result<(), HarnessError> {
        if FUNCTIONS.contains(&call.name.as_str()) {
            return Ok(());
        }

        let error = |sentence| expr::error_at(call.at, sentence);
        known("fact", &call.name, Fact::names()).map_err(error)?;
        let Some(fact) = Fact::by_name(&call.name) else { return Ok(()) };
        let kinds = fact.arguments(call.arguments.len()).ok_or_else(|| error(format!("usage: {fact}")))?;

        for (kind, argument) in kinds.iter().zip(&call.arguments) {
            match (kind, argument) {
                (Kind::Subnet, Expr::Literal(expr::Value::Text(name))) => self.subnet(name),
                (Kind::Participant, Expr::Literal(expr::Value::Text(name))) => self.participant(name),
                (Kind::Node, Expr::Literal(expr::Value::Text(name))) => self.node(name),
                _ => Ok(()),
            }
            .map_err(error)?;
        }
        Ok(())
    }
}

/// Checks that `setup` describes a valid network.
fn check_network(setup: &NetworkSpec) -> Valid {
    if !(1..=128).contains(&setup.network.authorities) {
        return invalid(
            "network.authorities",
            HarnessError::Authorities(setup.network.authorities).to_string(),
        );
    }
    if let Some(slot_ms) = setup.network.slot_ms.filter(|slot_ms| !(1..=MAX_SLOT_MS).contains(slot_ms)) {
        return invalid("network.slot_ms", format!("invalid slot time {slot_ms} ms; use 1 to {MAX_SLOT_MS}"));
    }

    let mut params = setup.other_params();
    // The genesis checks this setting, which is no parameter.
    params.remove(header::SETTING);
    let defaults = setup.network.defaults;
    check_params("network.params", &params, true, defaults)?;
    check_params("network.new_subnet", &setup.network.new_subnet, false, defaults)?;

    for (index, subnet) in setup.subnets.iter().enumerate() {
        let mut params = subnet.params.clone();
        // A dump holds the values of another network, which may break today's limits.
        if dumps::is_dump(&params) {
            params.retain(|name, value| unbounded(name, &value.0).is_none());
        }
        check_params(&format!("subnet.{index}.params"), &params, false, defaults)?;
    }

    check_references(setup)?;
    programs::check(setup)?;

    // Building the genesis finds all other errors.
    let built = setup.unchecked_genesis().and_then(|genesis| Ok(genesis.build()?));
    built.map(drop).map_err(|refusal| places::of_genesis_error(setup, &refusal))
}

/// Checks the table of parameters at `path`. `of_network` says whether it is the network's table or a subnet's.
fn check_params(path: &str, params: &ParamTexts, of_network: bool, defaults: Defaults) -> Valid {
    let takes_raw = defaults.takes_raw(params);
    for (name, ParamText(value)) in &dumps::settings(params, Runtime::LATEST) {
        let path = format!("{path}.{name}");
        check_param(name, value, of_network, takes_raw, At::Key(path.clone()), At::Value(path))?;
    }
    Ok(())
}

/// Checks a parameter's name and value as they are checked in a file.
pub(crate) fn check_setting(name: &str, value: &str, of_network: bool) -> Result<(), String> {
    let params = ParamTexts::from([(name.to_owned(), value.into())]);
    check_params("", &params, of_network, Defaults::Current).map_err(|Invalid(_, sentence)| sentence)
}

/// Returns the parameter with this name, after checking its scope (network or subnet) and the value. With
/// `takes_raw`, an ambiguous integer is the raw value.
fn check_param(
    name: &str,
    value: &str,
    of_network: bool,
    takes_raw: bool,
    name_at: At,
    value_at: At,
) -> Valid<&'static Param> {
    let fits = |param: &Param| (param.scope == Scope::Network) == of_network;
    let (own, value) = names::own_setting(name, value);
    let Some(param) = Param::by_name(own) else {
        if let Some(sentence) = dumps::refusal(name) {
            return Err(Invalid(value_at, sentence));
        }

        if name == "market" {
            let sentence =
                "`market` is not a parameter; set it next to the subnet's name, not in its `params`";
            return Err(Invalid(value_at, sentence.to_owned()));
        }

        // Suggest a similar name. A subnet's parameters can also have the names that the SDK uses.
        let mut known_names =
            Vec::from_iter(Param::all().filter(|param| fits(param)).map(|param| param.name));
        if !of_network {
            known_names.extend(names::SDK_NAMES.map(|(name, _)| name));
        }
        let right = nearest(name, known_names);
        let hint = right.map(|right| format!("did you mean `{right}`?"));
        let hint = hint.unwrap_or_else(|| "`taonet hparams list` shows all parameters".to_owned());
        return Err(Invalid(name_at, format!("there is no parameter `{name}`; {hint}")));
    };

    if !fits(param) {
        let (is, is_not) = if of_network { ("subnet", "the network") } else { ("network", "a subnet") };
        let sentence = format!("`{name}` is a {is} parameter, so it cannot be set for {is_not}");
        return Err(Invalid(name_at, sentence));
    }

    if param.who == WhoMaySet::Constant {
        return Err(Invalid(
            name_at,
            format!("`{name}` is a constant and cannot be set; it is always {}", param.default),
        ));
    }

    let read = if takes_raw { Param::read_dumped } else { Param::read };
    let reason = match read(param, value) {
        Ok(number) if param.allows(number) => return Ok(param),
        Ok(_) => String::new(),
        Err(error) => format!(": {error}"),
    };

    // The value is invalid. Show the range in the parameter's unit, and as the chain's integers if those differ.
    let [shown, raw] = [Param::display, Param::show]
        .map(|show| format!("{} to {}", show(param, param.min), show(param, param.max)));
    let range = if shown == raw { shown } else { format!("{shown} (raw value: {raw})") };
    let advice = if param.is_ambiguous(value) { "the range is" } else { "use" };
    Err(Invalid(
        value_at,
        format!("invalid value `{value}` for the parameter `{name}`{reason}; {advice} {range}"),
    ))
}

/// Checks that every subnet or participant named in a trade or a policy exists.
fn check_references(setup: &NetworkSpec) -> Valid {
    let names = Names::of(setup);
    let participants = setup.participants();
    let participant = |name: &String| known_in("neuron or account", name, &participants);
    for (index, account) in setup.accounts.iter().enumerate() {
        for (trade_index, trade) in account.trades.iter().enumerate() {
            let path = format!("account.{index}.trades.{trade_index}");
            names.subnet(&trade.subnet).or_else(|error| invalid(format!("{path}.subnet"), error))?;
            if let Some(with) = &trade.with {
                participant(with).or_else(|error| invalid(format!("{path}.with"), error))?;
            }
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

/// Checks that the methods of each built-in miner exist in the task of the miner's subnet. `hint` is appended to the
/// error.
fn check_methods(setup: &NetworkSpec, hint: &str) -> Valid {
    for (subnet_index, subnet) in setup.subnets.iter().enumerate() {
        if subnet.questions.is_some() {
            let path = format!("subnet.{subnet_index}.questions");
            subnet.task().map(drop).or_else(|error| invalid(path, error.to_string()))?;
        }

        for (index, miner) in subnet.miners.iter().enumerate().filter(|(_, miner)| miner.command.is_none()) {
            for method in miner.policy.methods().filter(|method| !method.is_empty()) {
                if let Err(error) = known("method", method, AnyTask::methods_of(&subnet.name).1) {
                    return invalid(format!("subnet.{subnet_index}.miners.{index}.policy"), error + hint);
                }
            }
        }
    }
    Ok(())
}

/// Checks that the network has at most [`MAX_PROCESSES`] nodes. `hint` is appended to the error.
fn check_nodes(setup: &NetworkSpec, hint: &str) -> Valid {
    if setup.network.authorities <= MAX_PROCESSES {
        return Ok(());
    }
    invalid("network.authorities", format!("at most {MAX_PROCESSES} nodes can run as processes{hint}"))
}

/// Checks that a scenario ends, and that no action or assertion comes after the end.
fn check_duration(scenario: &Scenario, setup: &NetworkSpec) -> Valid {
    let last = match scenario.time.until {
        Until::Epochs(epochs) => {
            check_epochs(scenario, setup, epochs)?;
            MAX_BLOCKS
        }
        Until::Blocks(blocks) if blocks > MAX_BLOCKS => {
            return invalid("time.until.blocks", format!("a scenario can have at most {MAX_BLOCKS} blocks"));
        }
        Until::Blocks(blocks) => blocks,
    };

    let check_block = |block: u64, path: String| match block {
        0 => invalid(path, "a scenario starts at block 1"),
        block if block > last => {
            invalid(path, format!("block {block} is out of range: the scenario has at most {last} blocks"))
        }
        _ => Ok(()),
    };

    for (index, scheduled) in scenario.actions.iter().enumerate() {
        check_block(scheduled.block, format!("at.{index}.block"))?;
        check_set_param(&scheduled.action, &format!("at.{index}.do.set-param"), setup.network.defaults)?;
    }

    for (index, assertion) in scenario.assertions.iter().enumerate() {
        if let When::Block(block) = assertion.when {
            check_block(block, format!("assert.{index}.when"))?;
        }
    }
    Ok(())
}

/// Checks again that a scenario can reach its end, for a caller that has changed the scenario after reading it.
pub(crate) fn check_length(scenario: &Scenario) -> Result<(), HarnessError> {
    let Until::Epochs(epochs) = scenario.time.until else { return Ok(()) };
    check_epochs(scenario, &scenario.setup, epochs).map_err(|Invalid(_, why)| HarnessError::TooLarge(why))
}

/// Checks that the first subnet can run this number of epochs within [`MAX_BLOCKS`]. The check is skipped if an action
/// changes a tempo or dissolves that subnet.
fn check_epochs(scenario: &Scenario, setup: &NetworkSpec, epochs: u64) -> Valid {
    let Some(first) = setup.subnets.first() else {
        return invalid("time.until", "cannot count `epochs` without a subnet; add one, or use `blocks`");
    };
    let changes_tempo = scenario.actions.iter().any(|scheduled| match &scheduled.action {
        Action::SetParam { name, .. } => name == "tempo",
        Action::Dissolve(subnet) => *subnet == first.name,
        _ => false,
    });
    if changes_tempo {
        return Ok(());
    }

    match tempo(setup) {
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
fn tempo(setup: &NetworkSpec) -> Option<u64> {
    let genesis = setup.genesis().ok()?;
    let text = genesis.subnets.first()?.params.get("tempo").or_else(|| genesis.new_subnet.get("tempo"));
    let param = Param::by_name("tempo")?;
    let tempo = match text {
        Some(text) => param.parse(&text.0)?,
        None => param.new,
    };
    u64::try_from(tempo).ok()
}

/// Checks an action that sets a parameter while the network runs. Other actions pass.
fn check_set_param(action: &Action, path: &str, defaults: Defaults) -> Valid {
    let Action::SetParam { subnet, name, value } = action else { return Ok(()) };
    let at = |field| At::Value(format!("{path}.{field}"));
    let takes_raw = defaults == Defaults::Old;
    if check_param(name, value, subnet.is_none(), takes_raw, at("name"), at("value"))?.who == WhoMaySet::Fixed
    {
        return Err(Invalid(
            at("name"),
            format!("`{name}` cannot change after the network starts; set it under `params`"),
        ));
    }
    Ok(())
}

/// Checks that the chosen backend can run the scenario.
///
/// # Errors
/// The error points to the first unsupported part of the scenario, and suggests a backend that supports it.
pub fn check_backend(checked: &Checked) -> Result<(), HarnessError> {
    let scenario = &checked.scenario;
    let setup = &scenario.setup;
    let valid = match scenario.on {
        BackendKind::Sim => check_no_faults(scenario).and_then(|()| check_no_programs(setup)),
        BackendKind::Cluster => check_no_programs(setup),
        BackendKind::Processes => check_nodes(setup, "; run the scenario with `--on cluster`"),
    };

    let hint = if scenario.on == BackendKind::Processes { OR_COMMAND } else { "" };
    let valid = valid.and_then(|()| check_miners_can_answer(setup));
    located(&checked.file, valid.and_then(|()| check_methods(setup, hint)))
}

/// Checks that no built-in miner gets custom questions.
fn check_miners_can_answer(setup: &NetworkSpec) -> Valid {
    for (subnet_index, subnet) in setup.subnets.iter().enumerate() {
        if let Some((index, miner)) = subnet.miner_without_method() {
            let path = format!("subnet.{subnet_index}.miners.{index}.name");
            return invalid(path, HarnessError::CannotAnswer(miner.name.clone()).to_string());
        }
    }
    Ok(())
}

fn check_no_faults(scenario: &Scenario) -> Valid {
    if let Some(index) = scenario.actions.iter().position(|scheduled| scheduled.action.is_fault()) {
        return invalid(format!("at.{index}.do"), NO_NETWORK);
    }

    if scenario.setup.network.link == Link::default() { Ok(()) } else { invalid("network.link", NO_NETWORK) }
}

/// Checks that no neuron runs a command, which a simulation cannot do.
fn check_no_programs(setup: &NetworkSpec) -> Valid {
    let check = |name: &str, command: Option<&str>, path: String| {
        if command.is_none_or(str::is_empty) {
            return Ok(());
        }
        invalid(path, format!("`{name}` is a custom program; run the scenario with `--on processes`"))
    };

    for (index, subnet) in setup.subnets.iter().enumerate() {
        for (at, validator) in subnet.validators.iter().enumerate() {
            check(
                &validator.name,
                validator.command.as_deref(),
                format!("subnet.{index}.validators.{at}.command"),
            )?;
        }
        for (at, miner) in subnet.miners.iter().enumerate() {
            check(&miner.name, miner.command.as_deref(), format!("subnet.{index}.miners.{at}.command"))?;
        }
    }
    Ok(())
}

/// Checks every link of a scenario against the limits of a backend.
///
/// # Errors
/// The first link that `check` rejects, with its place in the file.
pub fn check_links(checked: &Checked, check: fn(&Link) -> Result<(), String>) -> Result<(), HarnessError> {
    let at = |path: &str, link| located(&checked.file, check(link).or_else(|error| invalid(path, error)));
    at("network.link", &checked.scenario.setup.network.link)?;

    for (index, scheduled) in checked.scenario.actions.iter().enumerate() {
        if let Action::Link { link, .. } = &scheduled.action {
            at(&format!("at.{index}.do"), link)?;
        }
    }
    Ok(())
}
