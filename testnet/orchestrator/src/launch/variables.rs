//! Resolves the network file's `env` whenever a program starts. `network_file/env.rs` says what a value can name.
//!
//! Rules:
//! 1. The file's values replace those that the program inherits or gets from taonet. The `env=` of a test replaces
//!    the file's, and that of `restart` or `net add` replaces all. The shim stays in front of `PYTHONPATH`.
//! 2. A shared value may name a variable that taonet gives only to some neurons. For the other programs, that value
//!    does not exist. Nor does a shared `PORT` for a service.
//! 3. Any other name that has no value is an error. [`check_file`] finds it before anything starts.
//! 4. [`check_file`] also refuses `$NAME` if the program gets that variable. Stored values are not checked for that.
//! 5. The values reach the program, but not its wrapper, which is taonet itself.

use super::{
    environment::{self, Environment, Owner, Site},
    wrapper,
};
use crate::{
    base::request_failure,
    disk::{Inherited, NetworkRecord, NeuronRecord, ProgramSettings, proxy, shim},
    observe::{connect_to, leading_node, on_chain},
};
use std::{collections::BTreeSet, ffi::OsString, io, path::Path, process::Command};
use taonet_api::ApiError;
use taonet_simulator::{
    HarnessError,
    network_file::{
        NetworkSpec, ProgramSpec, Role, ServiceSpec,
        env::{self, Env, Field, Otherwise, Part, Reference},
        keys::{self, KeyName},
    },
    scenario::Document,
};
use taonet_support::{files, text::quoted};

/// The Python package lists the names of a test's `env=` in this variable, with commas.
const OF_TEST: &str = "TAONET_TEST_VARIABLES";

impl Owner<'_> {
    fn role(self) -> Option<Role> {
        match self {
            Owner::Network => None,
            Owner::Service(_) => Some(Role::Service),
            Owner::Neuron(neuron) => Some(if neuron.is_validator() { Role::Validator } else { Role::Miner }),
        }
    }
}

/// The tables that apply to one program.
pub(crate) struct Tables<'e> {
    /// The nearest comes last.
    shared: Vec<&'e Env>,
    own: Option<&'e Env>,
    typed: Option<&'e Env>,
    /// `None` for a command of `taonet run`.
    role: Option<Role>,
}

/// Why a variable cannot be set.
pub(crate) struct Fault {
    name: String,
    /// The index of the table that has it. That of the program itself comes last.
    table: usize,
    cause: Cause,
}

enum Cause {
    /// The value names a variable that the program lacks. With `${NAME:?message}`, an empty one counts too.
    Unset {
        variable: String,
        message: Option<String>,
    },
    Other(String),
}

impl From<Fault> for io::Error {
    fn from(Fault { name, cause, .. }: Fault) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidInput, format!("cannot set {name}: {}", cause.sentence()))
    }
}

impl From<env::Unresolved<'_>> for Fault {
    fn from(env::Unresolved { name, table, sentence }: env::Unresolved<'_>) -> Fault {
        Fault { name: name.to_owned(), table, cause: Cause::Other(sentence) }
    }
}

/// Gives the value of a variable that the file does not set; `None` if the program does not get it.
type Gets<'g> = &'g dyn Fn(&str) -> io::Result<Option<OsString>>;

/// Gives a fact about a service or a neuron.
type Knows<'k> = &'k dyn Fn(&Reference) -> Result<OsString, String>;

impl<'e> Tables<'e> {
    pub(crate) fn of(
        settings: &'e ProgramSettings,
        owner: Owner<'_>,
        neurons: &[NeuronRecord],
    ) -> Tables<'e> {
        let typed = owner.name().and_then(|name| settings.typed.get(name));
        let (of_subnet, own) = match owner {
            Owner::Network => (None, None),
            Owner::Service(service) => (None, settings.of_program(&service.name)),
            Owner::Neuron(neuron) => (settings.of_subnet(neuron.netuid), settings.of_neuron(neuron, neurons)),
        };
        Tables {
            shared: [&settings.of_file].into_iter().chain(of_subnet).collect(),
            own,
            typed,
            role: owner.role(),
        }
    }

    /// The tables in force, the nearest last. What a test has set is among them.
    pub(crate) fn in_force(&self, inherited: &Inherited) -> Vec<Env> {
        let mut tables = Vec::from_iter(self.shared.iter().copied().chain(self.own).cloned());
        if self.role == Some(Role::Service) {
            for table in &mut tables {
                table.unset(ServiceSpec::PORT);
            }
        }

        let mut of_test = Env::default();
        for name in inherited.text(OF_TEST).unwrap_or_default().split(',') {
            if let Some(value) = inherited.get(name).filter(|_| tables.iter().any(|table| table.sets(name))) {
                of_test.set_text(name, &value.to_string_lossy());
            }
        }
        tables.push(of_test);
        tables.extend(self.typed.cloned());
        tables
    }

    /// The variables that these tables set.
    fn resolve(
        &self,
        inherited: &Inherited,
        gets: Gets<'_>,
        knows: Knows<'_>,
    ) -> Result<Vec<(String, OsString)>, Fault> {
        // A neuron without a value for `${PORT}` would miss a service's address, and turn to its default.
        let may_lack = |name: &str| is_of_some(name) && (name != ServiceSpec::PORT || self.role.is_none());
        let is_for_others = |fault: &&Fault| {
            fault.table < self.shared.len()
                && matches!(&fault.cause, Cause::Unset { variable, .. } if may_lack(variable))
        };

        let mut tables = self.in_force(inherited);
        loop {
            let fill =
                |env::Setting { name, table, parts }: env::Setting<'_>| match filled(&parts, gets, knows) {
                    Ok(value) => Ok((name.to_owned(), value)),
                    Err(cause) => Err(Fault { name: name.to_owned(), table, cause }),
                };
            let values = Vec::from_iter(env::settings(&Vec::from_iter(&tables))?.into_iter().map(fill));

            let for_others =
                Vec::from_iter(values.iter().filter_map(|value| value.as_ref().err()).filter(is_for_others));
            if for_others.is_empty() {
                return values.into_iter().collect();
            }

            // Without these values, a name may mean something else, such as the `PORT` that a service gets anyway.
            for Fault { name, table, .. } in for_others {
                tables[*table].unset(name);
            }
        }
    }
}

/// The value of these parts.
fn filled(parts: &[Part], gets: Gets<'_>, knows: Knows<'_>) -> Result<OsString, Cause> {
    let piece = |part: &Part| match part {
        Part::Text(text) => Ok(text.into()),
        Part::Member(reference) => knows(reference).map_err(Cause::Other),
        Part::Variable(name) => {
            let value = gets(name).map_err(|error| Cause::Other(error.to_string()))?;
            value.ok_or_else(|| Cause::Unset { variable: name.clone(), message: None })
        }
        Part::Checked { name, value, otherwise } => match (filled(value, gets, knows), otherwise) {
            (Ok(value), _) if !value.is_empty() => Ok(value),
            (Err(other @ Cause::Other(_)), _) => Err(other),
            (_, Otherwise::Default(default)) => filled(default, gets, knows),
            (_, Otherwise::Fail(message)) => {
                Err(Cause::Unset { variable: name.clone(), message: Some(message.clone()) })
            }
        },
    };
    parts.iter().map(piece).collect()
}

/// Whether taonet gives this variable to some programs.
fn is_of_some(name: &str) -> bool {
    [Role::Service, Role::Miner, Role::Validator].into_iter().any(|role| environment::is_for(role, name))
}

impl Cause {
    fn sentence(self) -> String {
        let (name, message) = match self {
            Cause::Other(sentence) => return sentence,
            Cause::Unset { variable, message } => (variable, message),
        };

        match message.as_deref() {
            _ if name == ServiceSpec::PORT => {
                "only a service has a PORT; name that service, as in `${api.port}`".to_owned()
            }
            _ if environment::OF_KEYS.contains(&name.as_str()) => format!(
                "only a neuron has {name}; to sign for the neuron judge, use `${{judge.wallet_path}}` as the path of \
                 the wallet, `judge` as its name, and `default` as its hotkey"
            ),
            _ if is_of_some(&name) => {
                format!("taonet gives {name} to other programs, but not to this one; write its value instead")
            }
            Some("") => {
                format!("the variable {name} is empty or not set; set it under `env` or in your shell")
            }
            Some(message) => format!("the variable {name} is empty or not set: {message}"),
            None => format!(
                "the variable {name} is not set; set it under `env` or in your shell, or write `$${{` for the \
                 text `${{`"
            ),
        }
    }
}

/// Tells a check what a program in this role will get. A variable of taonet has no value yet, but will not be empty.
fn will_get(role: Role, name: &str, inherited: &Inherited) -> Option<OsString> {
    if environment::is_for(role, name) { Some(name.into()) } else { inherited.get(name).map(Into::into) }
}

/// Checks that each program of a file gets all the variables that its values name. A `.env` may lie in `folders`.
///
/// # Errors
/// The first unknown name or `$NAME`, with its line.
pub fn check_file(
    file: &Document,
    setup: &NetworkSpec,
    inherited: &Inherited,
    folders: &[&Path],
) -> Result<(), HarnessError> {
    if !setup.has_env() {
        return Ok(());
    }

    check_bare_names(file, setup, inherited)?;
    for program in with_commands(setup) {
        let gets = |name: &str| will_get(program.role, name, inherited);
        let mut shared = Vec::from_iter(program.tables.iter().map(|(_, table)| *table));
        let tables = Tables { own: shared.pop(), shared, typed: None, role: Some(program.role) };
        let resolved =
            tables.resolve(inherited, &|name| Ok(gets(name)), &|member| Ok(member.to_string().into()));

        if let Err(Fault { name, table, cause }) = resolved {
            let path = program.tables.get(table).map_or("env", |(path, _)| path);
            let sentence = how_to_load(&cause, folders).unwrap_or_else(|| cause.sentence());
            return Err(file.error_at(&format!("{path}.{name}"), sentence));
        }
    }
    Ok(())
}

fn with_commands(setup: &NetworkSpec) -> impl Iterator<Item = ProgramSpec<'_>> {
    setup.programs().into_iter().filter(|program| program.command.is_some_and(|text| !text.is_empty()))
}

/// The part of [`check_file`] that also applies if the programs will run elsewhere, with further variables.
///
/// # Errors
/// The first `$NAME` of a variable that its program gets, with its line.
pub fn check_bare_names(
    file: &Document,
    setup: &NetworkSpec,
    inherited: &Inherited,
) -> Result<(), HarnessError> {
    for ProgramSpec { role, tables, .. } in with_commands(setup) {
        let is_variable = |name: &&str| {
            will_get(role, name, inherited).is_some() || tables.iter().any(|(_, table)| table.sets(name))
        };

        for (path, table) in &tables {
            for (variable, part) in table.parts() {
                let Some(name) = part.bare_names().into_iter().find(is_variable) else { continue };
                let sentence = format!(
                    "`${name}` would stay text, because no shell reads this value; write `${{{name}}}` for the \
                     variable, or `$${{{name}}}` to leave it to a later shell"
                );
                return Err(file.error_at(&format!("{path}.{variable}"), sentence));
            }
        }
    }
    Ok(())
}

/// The error for a missing variable that a `.env` in one of these folders sets.
fn how_to_load(cause: &Cause, folders: &[&Path]) -> Option<String> {
    let Cause::Unset { variable, .. } = cause else { return None };
    let sets_it = |line: &str| {
        line.split_once('=').is_some_and(|(name, _)| name.trim().trim_prefix("export ").trim() == variable)
    };

    // A password manager may provide `.env` as a pipe, which would block.
    let mut all = folders.iter().map(|folder| folder.join(".env")).filter(|file| file.is_file());
    let file = all.find(|file| {
        !is_of_some(variable) && files::read(file).is_ok_and(|text| text.lines().any(sets_it))
    })?;
    let file = quoted(&std::path::absolute(file).ok()?.to_string_lossy());
    Some(format!(
        "the variable {variable} is not set, and taonet does not read `.env`; load it first: set -a; . {file}; set +a"
    ))
}

/// The neuron that a value names. One that works on several subnets has the same keys on each.
pub(crate) fn named_neuron<'r>(neurons: &'r [NeuronRecord], name: &str) -> Result<&'r NeuronRecord, String> {
    let uri = keys::uri(name, KeyName::Hot);
    let by_name = neurons.iter().find(|neuron| neuron.name == name);
    by_name
        .or_else(|| neurons.iter().find(|neuron| Some(&neuron.uri) == uri.as_ref()))
        .ok_or_else(|| format!("the network has no service or neuron {name}"))
}

/// Checks that a network has all the services and neurons that these settings name.
pub(crate) fn check_members(network: &NetworkRecord, settings: &ProgramSettings) -> Result<(), String> {
    for (variable, part) in settings.tables().flat_map(Env::parts) {
        if let Part::Member(Reference { name, .. }) = part
            && !network.services.iter().any(|service| service.name == *name)
        {
            named_neuron(&network.neurons, name).map_err(|why| format!("cannot set {variable}: {why}"))?;
        }
    }
    Ok(())
}

fn fact(network: &NetworkRecord, Reference { name, field }: &Reference) -> Result<OsString, String> {
    if let Some(service) = network.services.iter().find(|service| service.name == *name) {
        return Ok(service.port.to_string().into());
    }

    let neuron = named_neuron(&network.neurons, name)?;
    let (what, value) = match field {
        Field::Port => ("port", neuron.axon_port.map(|port| port.to_string())),
        Field::Hotkey => ("hotkey", Some(neuron.hotkey.clone())),
        Field::Coldkey => ("coldkey", neuron.coldkey().map(|account| account.to_string())),
        Field::Uid => ("UID", neuron.uid.map(|uid| uid.to_string())),
        Field::WalletPath if neuron.is_built_in() => {
            ("wallet; give it a `command`, which may be `false`", None)
        }
        Field::WalletPath => return Ok(network.dir.clone().into()),
    };
    value.map(Into::into).ok_or_else(|| format!("{name} has no {what}"))
}

/// Asks the chain for the UIDs that the file names. A neuron that has lost its UID keeps the last one in `network`.
///
/// # Errors
/// Fails if a running node does not answer.
pub async fn look_up_uids(network: &mut NetworkRecord) -> Result<(), ApiError> {
    let settings = ProgramSettings::read(network).map_err(unreadable)?;
    let names =
        BTreeSet::from_iter(settings.tables().flat_map(Env::parts).filter_map(|(_, part)| match part {
            Part::Member(Reference { name, field: Field::Uid }) => Some(name),
            _ => None,
        }));
    if names.is_empty() {
        return Ok(());
    }

    let Some(node) = leading_node(network).await else { return Ok(()) };
    let client = connect_to(node).await.map_err(request_failure)?;
    for neuron in network.neurons.iter_mut().filter(|neuron| names.contains(&neuron.name)) {
        let metagraph = on_chain::metagraph(&client, neuron.netuid).await.map_err(request_failure)?;
        let own = metagraph.iter().flat_map(|all| &all.neurons).find(|own| own.hotkey == neuron.hotkey);
        neuron.uid = own.and_then(|own| own.uid.try_into().ok()).or(neuron.uid);
    }
    Ok(())
}

pub(crate) fn unreadable(error: io::Error) -> ApiError {
    crate::base::system_failure("failed to read the programs' variables", &error)
}

/// The variables that the file sets for a program. `gets` has those that it gets anyway.
///
/// # Errors
/// `InvalidInput` if a value names what the network or the program does not have.
pub fn of(
    network: &NetworkRecord,
    owner: Owner<'_>,
    inherited: &Inherited,
    gets: impl Fn(&str) -> io::Result<Option<OsString>>,
) -> io::Result<Vec<(String, OsString)>> {
    let settings = ProgramSettings::read(network)?;
    let tables = Tables::of(&settings, owner, &network.neurons);
    let mut all = tables.resolve(inherited, &gets, &|reference| fact(network, reference))?;

    for (_, value) in all.iter_mut().filter(|(name, _)| name == shim::PYTHON_PATH) {
        *value = shim::in_front_of(network, value)?;
    }

    // The file may set a proxy, or replace the exceptions from the shell's.
    if all.iter().any(|(name, _)| name.to_lowercase().ends_with("_proxy")) {
        for (name, value) in proxy::environment(network, &inherited.with(&all)) {
            all.retain(|(own, _)| own != name);
            all.push((name.to_owned(), value));
        }
    }
    Ok(all)
}

/// Checks that a program would not run without the `env` that it had before the network's folder was copied.
///
/// # Errors
/// Fails if the copy has not been given its file again.
pub fn check_not_lost(network: &NetworkRecord) -> Result<(), ApiError> {
    if !ProgramSettings::read(network).map_err(unreadable)?.is_lost {
        return Ok(());
    }
    let sentence = "the network's folder is a copy, so its stored commands and `env` are not trusted";
    Err(ApiError::invalid(
        sentence,
        &format!("Specify them again: taonet up -d --name {} --setup FILE", network.id),
    ))
}

/// Checks that a program can get its variables, before a restart stops its old process.
pub(crate) fn check(network: &NetworkRecord, owner: Owner<'_>) -> Result<(), ApiError> {
    let runs_nothing = matches!(owner, Owner::Neuron(neuron) if neuron.as_program().is_none());
    let Some(role) = owner.role().filter(|_| !runs_nothing) else { return Ok(()) };
    check_not_lost(network)?;

    let inherited = Inherited::of(&network.folder()).map_err(unreadable)?;
    match of(network, owner, &inherited, |name| Ok(will_get(role, name, &inherited))) {
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Err(ApiError::invalid(
            error,
            "Correct `env` in the network file, or give the network what it names.",
        )),
        checked => checked.map(drop).map_err(unreadable),
    }
}

/// Completes the command of a program's wrapper with the inherited variables, and with those of the file.
pub(crate) fn give(
    command: &mut Command,
    network: &NetworkRecord,
    owner: Owner<'_>,
    inherited: &Inherited,
) -> io::Result<()> {
    inherited.pass_on(command);
    if matches!(owner, Owner::Neuron(neuron) if !neuron.runs_program()) {
        return Ok(());
    }

    let gets = |name: &str| match name {
        // The wrapper has another home than the program.
        environment::HOME => Environment::new(network, owner, Site::WithNetwork, inherited).get(name),
        _ => {
            Ok(command.get_envs().find(|(own, _)| *own == name).and_then(|(_, value)| value.map(Into::into)))
        }
    };
    for (name, value) in of(network, owner, inherited, gets)? {
        command.env(format!("{}{name}", wrapper::FOR_PROGRAM), value);
    }
    Ok(())
}
