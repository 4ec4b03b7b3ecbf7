//! `taonet net add` and `taonet net remove`: change the nodes and neurons of a running network.

use super::{
    networks::statuses,
    ui::{CliError, Output, exact},
};
use crate::network::{
    members::{AddedNeuron, NewNeuron},
    record::Record,
};
use clap::{ArgGroup, Args, Subcommand};
use serde_json::json;
use std::path::PathBuf;
use taonet_subnets::amount::Tao;

#[derive(Debug, Subcommand)]
pub(super) enum Members {
    /// Add a node, a miner or a validator to the running network
    Add(Add),
    /// Stop nodes or neurons for good, and delete their folders
    ///
    /// An authority first leaves the set of authorities. A neuron keeps its UID until another neuron takes it.
    Remove {
        /// The names of nodes or neurons
        #[arg(required = true, value_delimiter = ',')]
        names: Vec<String>,
    },
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("neuron").requires("name"))]
pub(super) struct Add {
    /// Its name [default for a node: the next of n0, n1, …]
    name: Option<String>,
    /// Add a miner: fund its coldkey, register it, and start it
    #[arg(long, group = "neuron")]
    miner: bool,
    /// Add a validator: fund its coldkey, register it, stake, and start it
    #[arg(long, group = "neuron")]
    validator: bool,
    /// The neuron's subnet; optional if there is only one
    #[arg(long, short = 'u', requires = "neuron")]
    netuid: Option<u16>,
    /// Run your own program, as with `taonet up --run`; with "" nothing runs
    #[arg(long, value_name = "COMMAND", requires = "neuron")]
    run: Option<String>,
    /// Run the program in this folder [default: the current folder]
    #[arg(long, value_name = "FOLDER", requires = "run")]
    workdir: Option<PathBuf>,
    /// The program uses the official SDK, so it needs sr25519 keys [default: if its file imports bittensor]
    #[arg(long, requires = "run")]
    sdk: bool,
    /// What a built-in neuron does, as in a network file: greedy, or copier:val-a
    #[arg(long, requires = "neuron", conflicts_with = "run")]
    policy: Option<String>,
    /// The participant whose coldkey owns the hotkey; sybils share one [default: NAME]
    #[arg(long, value_name = "NAME", requires = "neuron")]
    coldkey: Option<String>,
    /// The TAO that the coldkey stakes to the hotkey [default: 100 for a new validator]
    #[arg(long, value_name = "TAO", requires = "neuron")]
    stake: Option<Tao>,
    /// Do not wait for the neuron's first transaction, now or before a block
    #[arg(long, requires = "neuron")]
    no_wait: bool,
}

impl Members {
    pub(super) async fn run(self, mut record: Record, output: Output) -> Result<(), CliError> {
        match self {
            Members::Add(add) => add.run(&mut record, output).await,
            Members::Remove { names } => remove(&mut record, &names, output).await,
        }
    }
}

impl Add {
    async fn run(self, record: &mut Record, output: Output) -> Result<(), CliError> {
        if !self.miner && !self.validator {
            return Err(CliError::usage("say what to add", "Use --miner or --validator."));
        }
        let mut new = NewNeuron::miner(self.name.unwrap_or_default());
        new.program = self.run.map(|command| (command, self.workdir.unwrap_or_else(|| ".".into())));
        (new.is_validator, new.netuid, new.sdk, new.no_wait) =
            (self.validator, self.netuid, self.sdk, self.no_wait);
        (new.policy, new.coldkey, new.stake) = (self.policy, self.coldkey, self.stake);
        let mut screen = output.screen();
        screen.status(&format!(" registering {}, and waiting until it works", new.name));
        let added = record.add_neuron(&new).await;
        screen.end_status();
        let added = added?;
        let mut value = json!(added);
        value["id"] = json!(record.id);
        output.result(&value, || describe(&added, record));
        Ok(())
    }
}

fn describe(added: &AddedNeuron, record: &Record) -> String {
    let AddedNeuron { name, role, netuid, uid, .. } = added;
    let replaced = added.replaced.as_ref().map(|old| match record.member_names().any(|name| name == old) {
        true => {
            format!("it replaced {old}, which stays in the network without a UID: taonet net remove {old}")
        }
        false => format!("it replaced {old}"),
    });
    let lines = [
        Some(format!("added: {name}, {role} with UID {uid} on subnet {netuid}")),
        (!added.registered).then(|| "it had this UID already".to_owned()),
        replaced,
        (added.funded > 0).then(|| format!("its coldkey was given {} τ", exact(added.funded))),
        (added.staked > 0)
            .then(|| format!("it staked {} τ; permits are given at each epoch", exact(added.staked))),
    ];
    lines.into_iter().flatten().collect::<Vec<_>>().join("\n")
}

async fn remove(record: &mut Record, names: &[String], output: Output) -> Result<(), CliError> {
    let names: Vec<&str> = names.iter().map(|name| name.trim()).collect();
    let has_neuron = record.neurons.iter().any(|neuron| names.contains(&neuron.name.as_str()));
    record.remove(&names).await?;
    let height = statuses(record).await.iter().flatten().map(|status| status.height).max();
    output.result(&json!({ "id": record.id, "removed": names, "height": height }), || {
        let kept =
            if has_neuron { "\na neuron keeps its UID and its stake until it is replaced" } else { "" };
        format!("removed: {}{kept}", names.join(" "))
    });
    Ok(())
}
