//! `taonet save` writes a network to one file, from which `taonet up --state` starts it anywhere.

use crate::cli::{
    input::lookup::find,
    output::{CommandResult, Output, Signals, block_on, for_stderr, legend, prefix},
};
use clap::Args;
use serde_json::json;
use std::{path::PathBuf, process::ExitCode};
use taonet_node::cli::Global;
use taonet_orchestrator::{
    disk::{NeuronRecord, isolation},
    lifecycle::state,
};
use taonet_support::{
    layout::pastable,
    text::{printable, quoted},
};

#[derive(Debug, Args)]
pub(crate) struct Save {
    /// The file to write. It contains the chain and the development keys, but not your neurons' commands
    /// or your own keys
    file: PathBuf,
}

impl Save {
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        let mut record = find(global.network.as_deref())?;
        let written = block_on(async {
            // A signal must not end this process while it has temporary files.
            let _signals = Signals::listen()?;
            Ok(state::save(&mut record, &self.file).await?)
        })?;

        // The file does not contain the guest nodes, so a network that needs them as authorities cannot run from it
        // alone.
        if let Some(sentence) = &written.dependence {
            let remedy = pastable(
                "To make the file self-contained, remove those authorities with `taonet \
                authorities set` first.",
            );
            Output::from(global)
                .warn(for_stderr("warning: ", &format!("in this file, {sentence}. {remedy}")).trim_end());
        }

        if let Some(warning) = &written.missing_history {
            Output::from(global).warn(for_stderr("warning: ", warning).trim_end());
        }

        let left_out = isolation::folders_with_saved_files(&record);
        let left_out = Vec::from_iter(left_out.iter().map(|folder| folder.to_string_lossy()));

        let file = self.file.to_string_lossy();
        let mut value = json!(written);
        value["id"] = json!(record.id);
        value["file"] = json!(file);
        value["left_out"] = json!(left_out);

        let has_programs = record.neurons.iter().any(NeuronRecord::runs_program);
        Output::from(global).result(&value, || {
            let height = written.height;
            let root = prefix(&written.state_root);
            let size = written.bytes.div_ceil(1_000);
            let programs = if has_programs { " --setup NETWORK-FILE" } else { "" };
            let next = legend(format!("\nstart from it with: taonet up --state {}{programs}", quoted(&file)));
            let id = &record.id;
            let saved = format!("{file}: {id} at block {height}, root {root}…, {size} kB");
            let mut text = format!("{saved}; pending transactions and checkpoints are not saved");
            if !left_out.is_empty() {
                text += "\nnor are the files that your programs have saved in:";
                text.extend(left_out.iter().map(|folder| format!("\n  {}", printable(folder))));
            }
            text + &next
        });
        Ok(ExitCode::SUCCESS)
    }
}
