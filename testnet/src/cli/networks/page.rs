//! `taonet page`: the web server for the live page, which shows a network in a browser. The page's files are in
//! `testnet/page`, and `docs/spec/page-api.md` describes the API.
//!
//! Rules:
//! 1. The server is one of the network's processes, and stops when the network stops. For a network on another
//!    computer, it runs in the foreground instead. The server listens on loopback only.
//! 2. The server keeps no history and does nothing between requests. Requests wait in four queues: for past blocks,
//!    for the present state, for commands, and for views of the explorer. So the page can tell how far it is behind
//!    even while it reads the past.
//! 3. The server's address and token are in a file that only the current user can read.
//!
//! [`read`] collects the data, and [`commands`] runs the commands behind the buttons. [`top`] uses both modules to show
//! the page in a terminal. [`explorer`] makes the views of blocks, transactions, accounts, neurons and subnets.
//! [`notice`] says in plain words what is wrong with a network.
//!
//! `taonet page` and `taonet up` call `address`. If no server runs, it binds a port and starts `taonet page --serve` in
//! the background, which ends in `serve`. `taonet_node::page::serve` does the HTTP, and gets the token that clients
//! must present. It passes each request of the API to `answer`, which blocks and so runs outside the async tasks.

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
    chain::screens,
    input::{globals, keys::entropy, lookup::find},
    output::{CommandResult, Output, Signals, block_on, system},
};
use clap::Args;
use read::{Live, Network};
use serde::Serialize;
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
    str::FromStr,
    sync::Arc,
};
use taonet_chain::encoding::expect_serialized;
use taonet_node::{ApiError, cli::Global, files, page::Request};
use taonet_orchestrator::network::{
    process::{Writers, pid_files},
    process_manager::taonet,
    record::NetworkRecord,
};
use taonet_simulator::scenario::report::{HTML, SCRIPT, STYLE, for_page};
use tokio::{sync::Semaphore, task::spawn_blocking};

/// How many commands may run at the same time. More than one is needed: while one command waits for a block, another
/// must be able to heal the network.
const MAX_COMMANDS: usize = 4;

/// How many views of the explorer may be made at the same time. They have their own queue, so that a long search for an
/// account's calls delays neither the plots nor a command.
const MAX_VIEWS: usize = 4;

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
    let live = Arc::new(live);
    let script = [
        SCRIPT,
        include_str!("../../../page/question.js"),
        include_str!("../../../page/notice.js"),
        include_str!("../../../page/history.js"),
        include_str!("../../../page/live.js"),
        include_str!("../../../page/explorer.js"),
    ]
    .concat();
    let files = [
        ("/", "text/html", HTML),
        ("/page.css", "text/css", STYLE),
        ("/page.js", "text/javascript", &script),
    ];

    let queue = |permits| Arc::new(Semaphore::new(permits));
    let present = queue(1);
    let past = queue(1);
    let commands = queue(MAX_COMMANDS);
    let views = queue(MAX_VIEWS);

    let api = async |request: Request| {
        let queue = Arc::clone(match (request.method.as_str(), request.path.as_str()) {
            ("GET", "/api/network") => &present,
            (_, "/api/view" | "/api/question") => &views,
            ("GET", _) => &past,
            _ => &commands,
        });

        let permit = queue.acquire_owned().await;
        let live = Arc::clone(&live);
        // Move the permit into the task, because the task keeps running even if the client disconnects.
        let work = spawn_blocking(move || {
            let _permit = permit;
            answer(&live, &request)
        });
        work.await.map_err(|error| system("the request failed", &error.into()))?
    };

    taonet_node::page::serve(listener, token, &files, api).await;
    Ok(ExitCode::SUCCESS)
}

/// Answers one request of the API with JSON.
fn answer(live: &Live, request: &Request) -> Result<String, ApiError> {
    // A missing netuid is an error only for the paths that use it.
    let netuid = number(request, "netuid");
    let block = |name| number(request, name);

    Ok(match (request.method.as_str(), request.path.as_str()) {
        ("GET", "/api/network") => encoded(&with_notice(&live.network())),
        ("GET", "/api/blocks") => encoded(&live.blocks(netuid?, block("from")?, block("to")?)?),
        ("GET", "/api/epoch") => encoded(&live.epoch(netuid?, block("block")?)?),
        ("GET", "/api/parameters") => encoded(&with_shown(&live.parameters(netuid?)?)),
        ("GET", "/api/validators") => encoded(&json!({ "validators": live.validators(netuid?)? })),
        ("GET", "/api/question") => encoded(&json!({ "question": question::latest(live, netuid?)? })),
        ("POST", "/api/view") => encoded(&explorer::view(live, &request.body)?),
        ("POST", "/api/command") => encoded(&commands::run(live, &request.body)?),
        _ => {
            let remedy = "Use GET /api/network, /api/blocks, /api/epoch, /api/parameters, /api/validators or \
                          /api/question, or POST /api/view or /api/command.";
            return Err(ApiError::not_found("unknown path", remedy));
        }
    })
}

/// Adds the field `notice`, which only the page shows.
fn with_notice(network: &Network) -> serde_json::Value {
    let mut json = json!(network);
    json["notice"] = json!(notice::of(network));
    json
}

/// Adds the readable forms of each parameter's value and range, as the field `shown`.
fn with_shown(answer: &taonet_node::proto::Parameters) -> serde_json::Value {
    let mut json = json!(answer);
    for (index, parameter) in answer.parameters.iter().enumerate() {
        let [value, min, max] = [&parameter.value, &parameter.min, &parameter.max]
            .map(|text| screens::parameter_value(&parameter.name, text));
        let range = screens::parameter_range(parameter);
        json["parameters"][index]["shown"] =
            json!({ "value": value, "min": min, "max": max, "range": range });
    }
    json
}

fn encoded(value: &impl Serialize) -> String {
    for_page(&expect_serialized(serde_json::to_string(value)))
}

/// Reads a number from the request's query string.
fn number<T: FromStr>(request: &Request, name: &str) -> Result<T, ApiError> {
    let value =
        request.query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('=')?.parse().ok());
    value.ok_or_else(|| {
        ApiError::invalid(
            format!("`{name}` is missing or invalid"),
            "Add it to the URL's query string as a number.",
        )
    })
}
