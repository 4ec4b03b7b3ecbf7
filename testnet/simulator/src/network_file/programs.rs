//! The services of a description, and what each of its programs is given. A simulation ignores both.

use super::{NetworkSpec, env::Env, forms};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::time::Duration;
use taonet_chain::genesis::ParamText;
use taonet_subnets::values;

/// A program that is no neuron, such as a database, an API or a scheduler.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ServiceSpec {
    /// Its name in all commands and screens. A file may have up to 64 services.
    pub name: String,
    /// The shell command that runs it. It gets a free port as `$PORT`, and must be safe to repeat.
    pub command: String,
    /// Its own variables.
    #[serde(default, skip_serializing_if = "Env::is_empty")]
    pub env: Env,
    /// Whether the start waits until its port accepts connections, or it exits with 0; by default `true`.
    pub wait: Option<bool>,
    /// The longest that its Python code may sleep, as for a subnet.
    #[serde(default, deserialize_with = "forms::max_sleep", serialize_with = "forms::write_duration")]
    pub max_sleep: Option<Duration>,
}

impl ServiceSpec {
    /// The variable with a service's port. No table `env` changes it.
    pub const PORT: &str = "PORT";
}

/// What the start of a network waits for, before it calls a miner ready.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wait {
    /// `wait = false`.
    Nothing,
    /// `wait = true`: its first transaction.
    #[default]
    Transaction,
    /// `wait = "commitment"`.
    Commitment,
}

impl Wait {
    const COMMITMENT: &str = "commitment";
}

impl<'de> Deserialize<'de> for Wait {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Wait, D::Error> {
        let ParamText(text) = ParamText::deserialize(from)?;
        match values::boolean(&text) {
            Ok(true) => Ok(Wait::Transaction),
            Ok(false) => Ok(Wait::Nothing),
            Err(_) if text.eq_ignore_ascii_case(Wait::COMMITMENT) => Ok(Wait::Commitment),
            Err(_) => {
                Err(de::Error::custom("invalid value for `wait`: expected true or false, or \"commitment\""))
            }
        }
    }
}

impl Serialize for Wait {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match self {
            Wait::Commitment => to.serialize_str(Wait::COMMITMENT),
            wait => to.serialize_bool(*wait == Wait::Transaction),
        }
    }
}

/// What a program is to its network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It has a port, and no wallet.
    Service,
    /// It has a wallet and an axon.
    Miner,
    /// It has a wallet.
    Validator,
}

/// A service or a neuron of a description, with what concerns its program.
pub struct ProgramSpec<'s> {
    /// Its name in the file.
    pub name: &'s str,
    /// What it is.
    pub role: Role,
    /// Its command; `None` for a built-in neuron, and empty if it runs nothing.
    pub command: Option<&'s str>,
    /// The path of its entry in the file, such as `subnet.0.miners.1`.
    pub path: String,
    /// The tables `env` that apply to it, each with its path. Its own comes last.
    pub tables: Vec<(String, &'s Env)>,
}

impl NetworkSpec {
    /// The services and then the neurons.
    pub fn programs(&self) -> Vec<ProgramSpec<'_>> {
        let of_file = ("env".to_owned(), &self.env);
        let mut all = Vec::new();
        for (index, service) in self.services.iter().enumerate() {
            let path = format!("service.{index}");
            let tables = vec![of_file.clone(), (format!("{path}.env"), &service.env)];
            let command = Some(service.command.as_str());
            all.push(ProgramSpec { name: &service.name, role: Role::Service, command, path, tables });
        }

        for (index, subnet) in self.subnets.iter().enumerate() {
            let validators = (0..).zip(&subnet.validators).map(|(at, one)| {
                (format!("validators.{at}"), Role::Validator, &one.name, &one.command, &one.env)
            });
            let miners = (0..)
                .zip(&subnet.miners)
                .map(|(at, one)| (format!("miners.{at}"), Role::Miner, &one.name, &one.command, &one.env));

            for (entry, role, name, command, env) in validators.chain(miners) {
                let path = format!("subnet.{index}.{entry}");
                let of_subnet = (format!("subnet.{index}.env"), &subnet.env);
                let tables = vec![of_file.clone(), of_subnet, (format!("{path}.env"), env)];
                all.push(ProgramSpec { name, role, command: command.as_deref(), path, tables });
            }
        }
        all
    }

    /// Whether any table `env` sets a variable.
    pub fn has_env(&self) -> bool {
        let of_subnets = self.subnets.iter().flat_map(|subnet| {
            let validators = subnet.validators.iter().map(|validator| &validator.env);
            validators.chain(subnet.miners.iter().map(|miner| &miner.env)).chain([&subnet.env])
        });
        let of_services = self.services.iter().map(|service| &service.env);
        of_subnets.chain(of_services).chain([&self.env]).any(|env| !env.is_empty())
    }
}
