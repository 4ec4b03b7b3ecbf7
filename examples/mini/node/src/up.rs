//! `mini up`: a whole network with one command.
//!
//! Each node is a process of its own. The miners and validators are tasks of this process, but they get no shortcut:
//! they reach the nodes and each other through sockets.

use crate::{api::Client, api::RETRY_PAUSE, miner, settings::Settings, validator};
use anyhow::{Context, Result, ensure};
use libp2p::futures::future::{select_all, try_join_all};
use std::{os::unix::process::ExitStatusExt, process, process::Stdio};
use taonet_mini_ledger::{Account, Key, genesis::AUTHORITIES, genesis::MINERS};
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};

/// The skills of the three miners. The first finds every root, and the last one in five.
const SKILLS: [u16; 3] = [1_000, 600, 200];

/// Runs the network until the user stops it, or a part of it fails.
pub async fn run(settings: &Settings, this_program: impl Fn() -> process::Command) -> Result<()> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;

    let mut nodes = Vec::new();
    for name in AUTHORITIES {
        nodes.push(start_node(this_program().into(), name, settings)?);
    }

    let result = tokio::select! {
        _ = interrupt.recv() => Ok(()),
        _ = terminate.recv() => Ok(()),
        ended = watch(&mut nodes) => ended,
        failure = run_roles(settings) => failure,
    };

    for node in &mut nodes {
        node.kill().await?;
    }
    result
}

fn start_node(mut command: Command, name: &str, settings: &Settings) -> Result<Child> {
    command
        .args(["node", name, "--first-port", &settings.first_port.to_string(), "--data"])
        .arg(&settings.data_folder);
    if settings.fast {
        command.arg("--fast");
    }

    // All nodes print the same blocks, so one is enough.
    if name != AUTHORITIES[0] {
        command.stdout(Stdio::null());
    }
    command.kill_on_drop(true).spawn().context("cannot start a node")
}

/// Waits until one of the nodes ends.
async fn watch(nodes: &mut [Child]) -> Result<()> {
    let (status, index, _) = select_all(nodes.iter_mut().map(|node| Box::pin(node.wait()))).await;
    let status = status?;

    // Ctrl-C reaches the nodes too, and one of them may be gone before this process has noticed it.
    let is_ctrl_c = status.signal() == Some(SignalKind::interrupt().as_raw_value());
    ensure!(is_ctrl_c, "the node of {} has ended ({status}), so the network was stopped", AUTHORITIES[index]);
    Ok(())
}

async fn run_roles(settings: &Settings) -> Result<()> {
    let client_of = |name| Client::new(settings.api_port(Account::named(name)));

    eprintln!("Four nodes keep the chain in {}. Ctrl-C stops them.", settings.data_folder.display());

    // The nodes need a moment to start. If it is not enough, the miners and validators will say so, and try again.
    tokio::time::sleep(RETRY_PAUSE).await;

    let mut miners = Vec::new();
    for (name, skill) in MINERS.into_iter().zip(SKILLS) {
        let port = settings.miner_port(Account::named(name));
        miners.push(miner::run(Key::named(name), client_of(AUTHORITIES[0])?, port, skill));
    }

    let mut validators = Vec::new();
    for name in AUTHORITIES {
        validators.push(validator::run(Key::named(name), client_of(name)?));
    }

    tokio::try_join!(try_join_all(miners), try_join_all(validators))?;
    Ok(())
}
