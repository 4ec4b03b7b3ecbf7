//! The shell scripts that start the miners and validators of an exported network.
//!
//! A script finds its key relative to itself, so the network's folder can be moved. It passes its settings in
//! variables, which built-in neurons and custom programs both read, and which the user's own flags override.

use super::{
    READABLE,
    keyring::{self, Keyring},
    loopback,
};
use crate::{
    disk::{Inherited, NeuronRecord, ProgramSettings},
    launch::{
        environment::Owner,
        plan::invalid,
        variables::{Fault, Tables, named_neuron},
    },
};
use serde::Serialize;
use std::{
    fs, io,
    path::{Path, PathBuf},
};
use taonet_chain::Genesis;
use taonet_simulator::network_file::env::{self, Field, Otherwise, Part, Reference};
use taonet_subnets::neurons::Policy;
use taonet_support::{files, text::quoted};

/// The folder of the scripts, within that of the network.
const FOLDER: &str = "neurons";

const EXECUTABLE: u32 = 0o755;

const HEADER: &str = r#"#!/bin/sh
set -e
network=$(CDPATH= cd -- "$(dirname -- "$0")/.." && pwd)
unset TAONET_KEY TAONET_NETWORK TAONET_SETUP
"#;

#[derive(Serialize)]
pub struct ExportedNeuron {
    name: String,
    role: String,
    netuid: u16,
    pub script: PathBuf,
}

/// A script that is not written yet.
pub(super) struct Script<'a> {
    neuron: &'a NeuronRecord,
    text: String,
}

/// A script for each neuron that has a program. All use the node at `rpc`. `hosts` are those of all nodes.
pub(super) fn plan<'a>(
    neurons: &'a [NeuronRecord],
    keyring: &Keyring,
    rpc: &str,
    hosts: &[String],
    variables: &dyn Fn(&NeuronRecord) -> io::Result<Option<String>>,
) -> io::Result<Vec<Script<'a>>> {
    let running = neurons.iter().filter(|neuron| !neuron.is_idle());
    running
        .map(|neuron| Ok(Script { neuron, text: text(neuron, neurons, keyring, rpc, hosts, variables)? }))
        .collect()
}

fn text(
    neuron: &NeuronRecord,
    all: &[NeuronRecord],
    keyring: &Keyring,
    rpc: &str,
    hosts: &[String],
    variables: &dyn Fn(&NeuronRecord) -> io::Result<Option<String>>,
) -> io::Result<String> {
    let name = &neuron.name;
    if neuron.has_sdk_key() {
        return Err(invalid(format!(
            "{name} needs an official SDK wallet, which is not exported; remove it from the file, and register a \
             wallet of your own with btcli"
        )));
    }

    let key = keyring.get(&neuron.uri).and_then(|new| new.name.as_ref());
    let key = key.ok_or_else(|| invalid(format!("{name} has no hotkey")))?;

    let mut lines = vec![
        HEADER.to_owned(),
        format!("export TAONET_RPC={rpc}"),
        format!("export TAONET_NETUID={}", neuron.netuid),
        format!("export TAONET_KEY_FILE=\"$network/{}/{key}\"", keyring::FOLDER),
    ];
    // TAONET_LISTEN would not do: a host may be a name, or the address of a router that forwards its ports.
    if !neuron.is_validator() && hosts.iter().any(|host| loopback(host).is_none()) {
        lines.push(format!("export TAONET_NODE_HOSTS={}", hosts.join(",")));
    }
    if neuron.questions.is_some() {
        lines.push(format!("export TAONET_QUESTIONS=\"$network/{}\"", questions_file(neuron)));
    }

    if let Some(program) = neuron.work.command() {
        lines.extend(variables(neuron)?);
        lines.push(format!("cd {}", quoted(files::utf8_path(&neuron.workdir)?)));
        lines.push(format!("exec sh -c {}\n", quoted(program)));
    } else {
        for (variable, value) in [
            ("TAONET_METHOD", neuron.work.method().map(str::to_owned)),
            ("TAONET_POLICY", policy(neuron, all, keyring)?),
            ("TAONET_TIMEOUT_MS", neuron.work.behavior().and_then(|own| Some(own.timeout_ms?.to_string()))),
        ] {
            lines.extend(value.map(|value| format!("export {variable}={}", quoted(&value))));
        }
        lines.push(format!("exec taonet {} \"$@\"\n", neuron.role));
    }
    Ok(lines.join("\n"))
}

/// The lines that set the file's `env` for a neuron. The shell fills in the variables that a value names.
pub(super) fn variables(
    neuron: &NeuronRecord,
    all: &[NeuronRecord],
    settings: &ProgramSettings,
    keyring: &Keyring,
    genesis: &Genesis,
) -> io::Result<Option<String>> {
    let fact = |Reference { name, field }: &Reference| {
        let named = named_neuron(all, name)?;
        let account = |uri| keyring.get(uri).map(|new| new.key.account());
        let uid = || {
            let subnet = genesis.subnets.iter().find(|subnet| subnet.netuid == named.netuid)?;
            subnet.neurons.iter().position(|one| Some(one.hotkey) == account(&named.uri))
        };

        let value = match field {
            Field::Hotkey => account(&named.uri).map(|hotkey| hotkey.to_string()),
            Field::Coldkey => account(&named.coldkey_uri).map(|coldkey| coldkey.to_string()),
            Field::Uid => uid().map(|uid| uid.to_string()),
            Field::Port | Field::WalletPath => None,
        };
        value.ok_or_else(|| format!("an exported network does not know that of {name}"))
    };

    let tables = Tables::of(settings, Owner::Neuron(neuron), all).in_force(&Inherited::of_caller());
    let mut shell = ShellWords { fact: &fact, lines: Vec::new() };
    let mut assignments = Vec::new();
    for env::Setting { name, parts, .. } in env::settings(&Vec::from_iter(&tables)).map_err(Fault::from)? {
        let word = shell.word(&parts).map_err(|why| invalid(format!("cannot set {name}: {why}")))?;
        assignments.push(format!("{name}={word}"));
    }

    // One command sets them all, so each value sees the variables as they were before.
    shell.lines.push(format!("export {}", assignments.join(" ")));
    Ok((!assignments.is_empty()).then(|| shell.lines.join("\n")))
}

/// Translates the values of `env` for a shell.
struct ShellWords<'f> {
    fact: &'f dyn Fn(&Reference) -> Result<String, String>,
    /// What must run before the words are used.
    lines: Vec<String>,
}

impl ShellWords<'_> {
    fn word(&mut self, parts: &[Part]) -> Result<String, String> {
        let mut word = String::new();
        for part in parts {
            word += &match part {
                Part::Text(text) => double_quoted(text),
                Part::Variable(name) => format!("\"${{{name}?}}\""),
                Part::Member(reference) => (self.fact)(reference)?,
                Part::Checked { value, otherwise, .. } => {
                    let name = self.variable_with(value)?;
                    match otherwise {
                        Otherwise::Default(default) => format!("\"${{{name}:-{}}}\"", self.word(default)?),
                        Otherwise::Fail(message) => format!("\"${{{name}:?{}}}\"", double_quoted(message)),
                    }
                }
            };
        }
        Ok(word)
    }

    /// The name of a variable that has this value, because a shell can check only a variable.
    fn variable_with(&mut self, value: &[Part]) -> Result<String, String> {
        if let [Part::Variable(name)] = value {
            return Ok(name.clone());
        }

        let word = self.word(value)?;
        let name = format!("taonet_value_{}", self.lines.len());
        self.lines.push(format!("{name}={word}"));
        Ok(name)
    }
}

/// Within a default, single quotes would be text.
fn double_quoted(text: &str) -> String {
    if text.is_empty() {
        return String::new();
    }
    let escaped = ['\\', '"', '$', '`']
        .iter()
        .fold(text.to_owned(), |text, one| text.replace(*one, &format!("\\{one}")));
    format!("\"{escaped}\"")
}

/// The neuron's policy. That of a validator may name the hotkeys of a cabal, which have been replaced.
fn policy(neuron: &NeuronRecord, all: &[NeuronRecord], keyring: &Keyring) -> io::Result<Option<String>> {
    let Some(text) = neuron.work.policy().filter(|_| neuron.is_validator()) else {
        return Ok(neuron.work.policy().map(str::to_owned));
    };

    let new_address = |old: String| {
        // The address may be that of an sr25519 key, as for a neuron without a program, so go by the URI.
        let member = all.iter().find(|member| member.hotkey == old);
        let new = member.and_then(|member| keyring.get(&member.uri)).map(|new| new.key.account().to_string());
        new.ok_or_else(|| {
            invalid(format!("the policy of {} refers to an account that is not a neuron", neuron.name))
        })
    };
    let policy = text.parse::<Policy<String>>().map_err(invalid)?;
    Ok(Some(policy.try_map(new_address)?.to_string()))
}

/// The file of a validator's questions, relative to the network's folder.
fn questions_file(neuron: &NeuronRecord) -> String {
    format!("{FOLDER}/{}.questions", neuron.name)
}

impl Script<'_> {
    pub(super) fn write(&self, network: &Path) -> io::Result<ExportedNeuron> {
        let NeuronRecord { name, role, netuid, questions, .. } = self.neuron;
        let folder = network.join(FOLDER);
        fs::create_dir_all(&folder)?;

        if let Some(questions) = questions {
            files::create(&network.join(questions_file(self.neuron)), questions.as_bytes(), READABLE)?;
        }

        let script = folder.join(format!("{name}.sh"));
        files::create(&script, self.text.as_bytes(), EXECUTABLE)?;
        Ok(ExportedNeuron { name: name.clone(), role: role.clone(), netuid: *netuid, script })
    }
}
