//! Checks the services of a file, and the services and neurons that its tables `env` name.
//!
//! The names of variables are checked when processes start, because a simulation needs none of them.

use super::places::{Valid, invalid};
use crate::{
    network_file::{
        NetworkSpec, ProgramSpec, Role, ServiceSpec,
        env::{self, Env, Field, Part, Reference},
        keys::{self, KeyName},
    },
    scenario::file::known,
};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of services.
const MAX_SERVICES: usize = 64;

/// The roles by name. A neuron that works on several subnets has one for each, and is also known as `NAME-NETUID`.
type Roles = BTreeMap<String, Vec<Role>>;

pub(super) fn check(setup: &NetworkSpec) -> Valid {
    let programs = setup.programs();
    let mut roles = roles_of_neurons(setup);
    check_services(setup, &roles)?;
    roles.extend(setup.services.iter().map(|service| (service.name.clone(), vec![Role::Service])));

    programs.iter().try_for_each(|program| check_command(program, &roles))?;
    if !setup.has_env() {
        return Ok(());
    }

    let tables = BTreeMap::from_iter(programs.iter().flat_map(|program| program.tables.iter().cloned()));
    for (path, table) in tables {
        check_members(&path, table, &roles)?;
    }
    programs.iter().try_for_each(check_values)
}

fn roles_of_neurons(setup: &NetworkSpec) -> Roles {
    let mut places = BTreeMap::<&str, Vec<(u16, Role)>>::new();
    for (netuid, subnet) in setup.numbered() {
        let validators = subnet.validators.iter().map(|validator| (&validator.name, Role::Validator));
        for (name, role) in validators.chain(subnet.miners.iter().map(|miner| (&miner.name, Role::Miner))) {
            places.entry(name).or_default().push((netuid, role));
        }
    }

    let mut roles = Roles::new();
    for (name, places) in places {
        if places.len() > 1 {
            roles.extend(places.iter().map(|(netuid, role)| (format!("{name}-{netuid}"), vec![*role])));
        }
        roles.insert(name.to_owned(), places.into_iter().map(|(_, role)| role).collect());
    }
    roles
}

fn check_services(setup: &NetworkSpec, neurons: &Roles) -> Valid {
    if setup.services.len() > MAX_SERVICES {
        let sentence =
            format!("there are {} services, but the limit is {MAX_SERVICES}", setup.services.len());
        return invalid(format!("service.{MAX_SERVICES}"), sentence);
    }

    // The name is that of a folder, and the folders of macOS ignore case.
    let mut taken = BTreeSet::from_iter(neurons.keys().map(|name| name.to_ascii_lowercase()));
    for (index, service) in setup.services.iter().enumerate() {
        let name = service.name.to_ascii_lowercase();
        let is_of_node = name.strip_prefix('n').is_some_and(|number| number.parse::<u16>().is_ok());
        let fault = if keys::uri(&name, KeyName::Hot).is_none() {
            Some("use up to 64 letters, digits, - and _")
        } else if name == "all" || is_of_node {
            Some("commands would take it for a node, or for all processes")
        } else {
            (!taken.insert(name)).then_some("a neuron or another service has that name")
        };

        if let Some(fault) = fault {
            let sentence = format!("a service cannot be called `{:.64}`: {fault}", service.name);
            return invalid(format!("service.{index}.name"), sentence);
        }
        if service.env.sets(ServiceSpec::PORT) {
            let sentence =
                "a service gets a free PORT, so that several networks can run at once; remove this value";
            return invalid(format!("service.{index}.env.{}", ServiceSpec::PORT), sentence);
        }
        if service.command.trim().is_empty() {
            return invalid(format!("service.{index}.command"), "a service needs a command");
        }
    }
    Ok(())
}

/// Refuses a reference in a command, where the shell would only say "Bad substitution".
fn check_command(program: &ProgramSpec<'_>, roles: &Roles) -> Valid {
    let command = program.command.unwrap_or_default();
    let names = command.split("${").skip(1).filter_map(|rest| Some(rest.split_once('.')?.0));

    for name in names.filter(|name| roles.contains_key(*name)) {
        let references = Field::ALL.map(|field| Reference { name: name.to_owned(), field }.to_string());
        if let Some(reference) = references.iter().find(|reference| command.contains(*reference)) {
            let sentence = format!(
                "a shell reads the command, so it cannot name {reference}; add `env = {{ VALUE = \"{reference}\" }}`, \
                 and write $VALUE"
            );
            return invalid(format!("{}.command", program.path), sentence);
        }
    }
    Ok(())
}

/// Checks the services and neurons that one table names.
fn check_members(path: &str, table: &Env, roles: &Roles) -> Valid {
    for (variable, part) in table.parts() {
        if let Part::Member(reference) = part {
            check_reference(reference, roles)
                .or_else(|error| invalid(format!("{path}.{variable}"), error))?;
        }
    }
    Ok(())
}

fn check_reference(Reference { name, field }: &Reference, roles: &Roles) -> Result<(), String> {
    let Some(own) = roles.get(name) else {
        return known("service or neuron", name, roles.keys().map(String::as_str));
    };

    match (&own[..], field) {
        ([Role::Service], Field::Port) => Ok(()),
        ([Role::Service], _) => Err(format!("{name} is a service, so it has only a port")),
        ([Role::Validator], Field::Port) => {
            Err(format!("{name} is a validator; only services and miners have a port"))
        }
        ([_, _, ..], Field::Port | Field::Uid) => {
            Err(format!("{name} works on several subnets; add a netuid to its name, as in {name}-1"))
        }
        _ => Ok(()),
    }
}

/// Checks that the values which a program gets are finite.
fn check_values(program: &ProgramSpec<'_>) -> Valid {
    let tables = Vec::from_iter(program.tables.iter().map(|(_, table)| *table));
    match env::settings(&tables) {
        Ok(_) => Ok(()),
        Err(fault) => invalid(format!("{}.{}", program.tables[fault.table].0, fault.name), fault.sentence),
    }
}
