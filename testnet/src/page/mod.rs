//! `taonet page`: the web server for the live page, which shows a network in a browser. The page's files are in
//! `testnet/page`, and `docs/spec/page-api.md` describes the API.
//!
//! Rules:
//! 1. The server is one of the network's processes, and stops when the network stops. For a network on another
//!    computer, it runs in the foreground instead. The server listens on loopback only.
//! 2. The server does nothing between requests.
//! 3. The server's address and token are in a file that only the current user can read.
//!
//! [`read`] collects the data, and [`commands`] runs the commands behind the buttons. [`top`] uses both modules to show
//! the page in a terminal. [`explorer`] makes the views of blocks, transactions, accounts, neurons and subnets.
//! [`notice`] says in plain words what is wrong with a network.
//!
//! `taonet page` and `taonet up` call `address`. If no server runs, it binds a port and starts `taonet page --serve` in
//! the background, which ends in `serve`. `taonet_node::page::serve` does the HTTP, and gets the token that clients
//! must present. It passes each request of the API to [`api`].

mod api;
mod cache;
mod commands;
mod controls;
mod explorer;
mod frame;
mod notice;
mod question;
mod read;
mod top;

pub(crate) use top::Top;

use crate::cli::{
    input::{globals, keys::entropy, lookup::find},
    output::{CommandResult, Output, Signals, block_on, system},
};
use api::Api;
use clap::Args;
use read::Live;
use serde_json::json;
use std::{
    fs::{self, File},
    io,
    net::{Ipv4Addr, TcpListener},
    os::{
        fd::{AsFd, OwnedFd},
        unix::process::CommandExt,
    },
    process::ExitCode,
};
use taonet_api::ApiError;
use taonet_node::cli::Global;
use taonet_orchestrator::{
    base::process::{Writers, pid_files},
    disk::NetworkRecord,
    launch::processes::taonet,
};
use taonet_simulator::scenario::report::{HTML, SCRIPT, STYLE};
use taonet_support::files;

#[derive(Debug, Args)]
pub(crate) struct Page {
    /// Run the server; standard input is its listening socket
    #[arg(long, hide = true)]
    serve: bool,
}

impl Page {
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        if globals::is_remote(global) {
            return block_on(serve_until_signal(Live::open(global)?, global.into()));
        }

        let record = find(global.network.as_deref())?;
        if self.serve {
            return block_on(serve_in_background(Live::open(global)?, &record));
        }

        let url = address(&record)?;
        Output::from(global).result(&json!({ "url": url }), || url.clone());
        Ok(ExitCode::SUCCESS)
    }
}

/// The address of a network's page, with its token. Starts the server if it is not running yet.
pub(crate) fn address(record: &NetworkRecord) -> Result<String, ApiError> {
    let folder = record.folder().page();
    let token = new_token()?;

    let start = || {
        fs::create_dir_all(folder.path())?;
        files::check_own_folder(folder.path())?;

        // The lock prevents two concurrent commands from each starting a server.
        let lock = File::open(folder.path())?;
        lock.lock()?;

        // If a server is already running, return the address that it was given.
        let log = folder.log();
        let file = folder.url();
        // The server counts as running as long as a process has its log open for writing.
        if log.exists() && Writers::any_in(folder.path()) {
            return files::read_own(&file);
        }

        // Bind the socket before the server starts, so that clients can connect immediately.
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let url = format!("http://{}/#{token}", listener.local_addr()?);
        files::replace(&file, url.as_bytes())?;

        let mut server = taonet(record)?;
        commands::for_network(&mut server, record).args(["page", "--serve"]).process_group(0);
        pid_files::start_noted(&log, || {
            let output = files::append(&log)?;
            server.stdin(OwnedFd::from(listener)).stdout(output.try_clone()?).stderr(output);
            Ok(server.spawn()?.id())
        })?;

        Ok(url)
    };
    start().map_err(|error| system("failed to start the page's web server", &error))
}

fn new_token() -> Result<String, ApiError> {
    Ok(hex::encode(&entropy()?[..16]))
}

/// Prints the address of a new server, and runs it until Ctrl-C.
async fn serve_until_signal(live: Live, output: Output) -> CommandResult {
    let mut signals = Signals::listen()?;
    let failed = |error| system("failed to serve the page", &error);
    let listener = tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.map_err(failed)?;

    let token = new_token()?;
    let url = format!("http://{}/#{token}", listener.local_addr().map_err(failed)?);
    output.line(&json!({ "url": url }), || url.clone());
    output.note("Open this address in a browser. Press Ctrl-C to stop.");

    tokio::select! {
        result = serve(live, &listener, &token) => result,
        _ = signals.next() => Ok(ExitCode::SUCCESS),
    }
}

/// Runs the server. [`address`] has written the URL to a file, and passed the listening socket as standard input.
async fn serve_in_background(live: Live, record: &NetworkRecord) -> CommandResult {
    let open = || {
        let url = files::read_own(&record.folder().page().url())?;
        let (_, token) = url.split_once('#').ok_or(io::ErrorKind::InvalidData)?;
        let listener = TcpListener::from(io::stdin().as_fd().try_clone_to_owned()?);
        // This fails if standard input is not a socket.
        listener.local_addr()?;
        listener.set_nonblocking(true)?;
        Ok((tokio::net::TcpListener::from_std(listener)?, token.to_owned()))
    };
    let (listener, token) = open().map_err(|error| system("failed to serve the page", &error))?;

    serve(live, &listener, &token).await
}

async fn serve(live: Live, listener: &tokio::net::TcpListener, token: &str) -> CommandResult {
    let script = [
        SCRIPT,
        include_str!("../../page/question.js"),
        include_str!("../../page/notice.js"),
        include_str!("../../page/history.js"),
        include_str!("../../page/trade.js"),
        include_str!("../../page/live.js"),
        include_str!("../../page/explorer.js"),
    ]
    .concat();
    let files = [
        ("/", "text/html", HTML),
        ("/page.css", "text/css", STYLE),
        ("/page.js", "text/javascript", &script),
    ];

    let api = Api::new(live);
    taonet_node::page::serve(listener, token, &files, async |request| api.answer(request).await).await;
    Ok(ExitCode::SUCCESS)
}
