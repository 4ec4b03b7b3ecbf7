//! Resolves the network file's `env` whenever a program starts. `network_file/env.rs` says what a value can name.
//!
//! Rules:
//! 1. The file's values replace those that the program inherits or gets from taonet. The `env=` of a test replaces
//!    the file's. The shim stays in front of `PYTHONPATH`.
//! 2. A shared value may name a variable that taonet gives only to some neurons. For the other programs, that value
//!    does not exist. Nor does a shared `PORT` for a service.
//! 3. Any other name that has no value is an error. [`check_file`] finds it before anything starts.
//! 4. The values reach the program, but not its wrapper, which is taonet itself.

use super::{
    environment::{self, Environment, Owner, Site},
    wrapper,
};
use crate::{
    base::request_failure,
    disk::{Inherited, NetworkRecord, NeuronRecord, ProgramSettings, shim},
    observe::{connect_to, leading_node, on_chain},
};
use std::{collections::BTreeSet, ffi::OsString, io, process::Command};
use taonet_api::ApiError;
use taonet_simulator::{
    HarnessError,
    network_file::{
        NetworkSpec, Role, ServiceSpec,
        env::{self, Env, Field, Part, Reference},
        keys::{self, KeyName},
    },
    scenario::Document,
};

/// The Python package lists the names of a test's `env=` in this variable, with commas.
const OF_TEST: &str = "TAONET_TEST_VARIABLES";

/// Whether a program in this role can have a variable without the file.
fn may_get(role: Role, name: &str, inherited: &Inherited) -> bool {
    environment::is_for(role, name) || inherited.get(name).is_some()
}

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
    /// `None` for a command of `taonet run`.
    role: Option<Role>,
}

/// Why a variable cannot be set.
pub(crate) struct Fault {
    name: String,
    /// The index of the table that has it. That of the program itself comes last.
    table: usize,
    sentence: String,
}

impl From<Fault> for io::Error {
    fn from(Fault { name, sentence, .. }: Fault) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidInput, format!("cannot set {name}: {sentence}"))
    }
}

impl<'e> Tables<'e> {
    pub(crate) fn of(
        settings: &'e ProgramSettings,
        owner: Owner<'_>,
        neurons: &[NeuronRecord],
    ) -> Tables<'e> {
        let (of_subnet, own) = match owner {
            Owner::Network => (None, None),
            Owner::Service(service) => (None, settings.of_program(&service.name)),
            Owner::Neuron(neuron) => (settings.of_subnet(neuron.netuid), settings.of_neuron(neuron, neurons)),
        };
        Tables { shared: [&settings.of_file].into_iter().chain(of_subnet).collect(), own, role: owner.role() }
    }

    /// The variables that these tables set. `fill` gives the value of each part, or `None` for an unknown variable.
    pub(crate) fn resolve(
        &self,
        inherited: &Inherited,
        fill: impl Fn(&Part) -> Result<Option<OsString>, String>,
    ) -> Result<Vec<(String, OsString)>, Fault> {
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

        // A neuron without a value for `${PORT}` would miss a service's address, and turn to its default.
        let may_lack = |name: &str| is_of_some(name) && (name != ServiceSpec::PORT || self.role.is_none());
        let is_lacking = |part: &Part| {
            matches!(part, Part::Variable(name) if may_lack(name)) && matches!(fill(part), Ok(None))
        };
        loop {
            let settings = env::settings(&Vec::from_iter(&tables)).map_err(|fault| Fault {
                name: fault.name.into(),
                table: fault.table,
                sentence: fault.sentence,
            })?;

            let mut for_others = Vec::new();
            for setting in settings.iter().filter(|setting| setting.table < self.shared.len()) {
                if setting.parts.iter().copied().any(is_lacking) {
                    for_others.push((setting.table, setting.name.to_owned()));
                }
            }
            if for_others.is_empty() {
                return settings.iter().map(|setting| filled(setting, &fill)).collect();
            }

            // Without these values, a name may mean something else, such as the `PORT` that a service gets anyway.
            for (table, name) in for_others {
                tables[table].unset(&name);
            }
        }
    }
}

/// The name and the value of a variable. `fill` is that of [`Tables::resolve`].
fn filled(
    setting: &env::Setting<'_>,
    fill: &impl Fn(&Part) -> Result<Option<OsString>, String>,
) -> Result<(String, OsString), Fault> {
    let fault = |sentence: String| Fault { name: setting.name.to_owned(), table: setting.table, sentence };

    let mut value = OsString::new();
    for &part in &setting.parts {
        match (fill(part).map_err(fault)?, part) {
            (None, Part::Variable(unknown)) => return Err(fault(why_unknown(unknown))),
            (piece, _) => value.push(piece.unwrap_or_default()),
        }
    }
    Ok((setting.name.to_owned(), value))
}

/// Whether taonet gives this variable to some programs.
fn is_of_some(name: &str) -> bool {
    [Role::Service, Role::Miner, Role::Validator].into_iter().any(|role| environment::is_for(role, name))
}

fn why_unknown(name: &str) -> String {
    if name == ServiceSpec::PORT {
        return "only a service has a PORT; name that service, as in `${api.port}`".to_owned();
    }
    if is_of_some(name) {
        return format!(
            "taonet gives {name} to other programs, but not to this one; write its value instead"
        );
    }
    format!(
        "the variable {name} is not set; set it under `env` or in your shell, or write `$${{` for the text `${{`"
    )
}

/// Checks that each program of a file gets all the variables that its values name.
///
/// # Errors
/// The first unknown name, with its line.
pub fn check_file(file: &Document, setup: &NetworkSpec, inherited: &Inherited) -> Result<(), HarnessError> {
    if !setup.has_env() {
        return Ok(());
    }

    for program in
        setup.programs().iter().filter(|program| program.command.is_some_and(|text| !text.is_empty()))
    {
        let mut shared = Vec::from_iter(program.tables.iter().map(|(_, table)| *table));
        let tables = Tables { own: shared.pop(), shared, role: Some(program.role) };
        let fill = |part: &Part| match part {
            Part::Variable(name) if !may_get(program.role, name, inherited) => Ok(None),
            _ => Ok(Some(OsString::new())),
        };

        if let Err(Fault { name, table, sentence }) = tables.resolve(inherited, fill) {
            let path = program.tables.get(table).map_or("env", |(path, _)| path);
            return Err(file.error_at(&format!("{path}.{name}"), sentence));
        }
    }
    Ok(())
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

fn fact(network: &NetworkRecord, Reference { name, field }: &Reference) -> Result<String, String> {
    if let Some(service) = network.services.iter().find(|service| service.name == *name) {
        return Ok(service.port.to_string());
    }

    let neuron = named_neuron(&network.neurons, name)?;
    let (what, value) = match field {
        Field::Port => ("port", neuron.axon_port.map(|port| port.to_string())),
        Field::Hotkey => ("hotkey", Some(neuron.hotkey.clone())),
        Field::Coldkey => ("coldkey", neuron.coldkey().map(|account| account.to_string())),
        Field::Uid => ("UID", neuron.uid.map(|uid| uid.to_string())),
    };
    value.ok_or_else(|| format!("{name} has no {what}"))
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

fn unreadable(error: io::Error) -> ApiError {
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
    let mut all = Tables::of(&settings, owner, &network.neurons).resolve(inherited, |part| match part {
        Part::Text(text) => Ok(Some(text.into())),
        Part::Variable(name) => gets(name).map_err(|error| error.to_string()),
        Part::Member(reference) => fact(network, reference).map(|value| Some(value.into())),
    })?;

    for (_, value) in all.iter_mut().filter(|(name, _)| name == shim::PYTHON_PATH) {
        *value = shim::in_front_of(network, value)?;
    }
    Ok(all)
}

/// Checks that a program can get its variables, before a restart stops its old process.
pub(crate) fn check(network: &NetworkRecord, owner: Owner<'_>) -> Result<(), ApiError> {
    let runs_nothing = matches!(owner, Owner::Neuron(neuron) if neuron.as_program().is_none());
    let Some(role) = owner.role().filter(|_| !runs_nothing) else { return Ok(()) };

    let inherited = Inherited::of(&network.folder()).map_err(unreadable)?;
    match of(network, owner, &inherited, |name| Ok(may_get(role, name, &inherited).then(OsString::new))) {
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
