//! `taonet playground`: a page about the economy and consensus. Its files are in `testnet/page/playground`.
//!
//! Rules:
//! 1. The chain's own code computes the numbers, and the page only draws them.
//! 2. An answer depends only on its URL. The server stores nothing, and knows no network and no secret.

mod blocks;
mod dtao;
mod inputs;
mod supply;
mod yuma;

use crate::cli::output::{CliError, CommandResult, Output, Signals, block_on, system};
use clap::Args;
use inputs::Inputs;
use serde_json::json;
use std::{
    env,
    io::{self, IsTerminal},
    net::{Ipv4Addr, SocketAddr},
    os::unix::process::CommandExt,
    process::{Command, ExitCode, Stdio},
};
use taonet_api::ApiError;
use taonet_node::page::Request;
use taonet_simulator::scenario::report::{PLOTS, STYLE};
use tokio::net::TcpListener;

/// With the same port each time, a link works again tomorrow and on another computer.
const PORT: u16 = 9780;

/// The server needs a token. It need not be secret, because the playground has nothing to protect.
const TOKEN: &str = "playground";

/// The playground's own script, which follows [`PLOTS`].
const SCRIPT: &str = concat!(
    include_str!("../../../page/playground/figures.js"),
    include_str!("../../../page/playground/network.js"),
    include_str!("../../../page/playground/blocks.js"),
    include_str!("../../../page/playground/views.js"),
    include_str!("../../../page/playground/controls.js"),
);

#[derive(Debug, Args)]
pub(crate) struct Playground {
    /// The view to open
    #[arg(default_value = "yuma", value_parser = ["yuma", "dtao", "supply", "blocks"])]
    view: String,
    /// Where to serve the page [default: 127.0.0.1:9780, or a free port if that is taken]
    #[arg(long, value_name = "IP:PORT")]
    listen: Option<SocketAddr>,
}

impl Playground {
    pub(crate) fn run(self, output: Output) -> CommandResult {
        block_on(async {
            let mut signals = Signals::listen()?;

            // The first address that is free is used. Port 0 lets the system choose one.
            let usual = [PORT, 0].map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
            let addresses = self.listen.map_or(usual.to_vec(), |address| vec![address]);
            let listener = TcpListener::bind(addresses.as_slice()).await.map_err(|error| {
                let message = format!("failed to listen on {}: {error}", addresses[0]);
                CliError::new(message, "Set --listen to a local address with a free port, or port 0.")
            })?;

            let address =
                listener.local_addr().map_err(|error| system("failed to serve the page", &error))?;
            let url = format!("http://{address}/#{}", self.view);
            output.line(&json!({ "url": url }), || url.clone());
            if io::stdout().is_terminal() && !output.json {
                output.note("If no browser opens, open this address yourself. Press Ctrl-C to stop.");
                open_browser(&url);
            }

            let script = ["'use strict';\n", PLOTS, SCRIPT].concat();
            let files = [
                ("/", "text/html", include_str!("../../../page/playground/index.html")),
                ("/page.css", "text/css", STYLE),
                ("/playground.css", "text/css", include_str!("../../../page/playground/playground.css")),
                ("/playground.js", "text/javascript", &script),
            ];

            let api = async |request: Request| answer(&request);
            tokio::select! {
                () = taonet_node::page::serve(&listener, TOKEN, &files, api) => (),
                _ = signals.next() => (),
            }
            Ok(ExitCode::SUCCESS)
        })
    }
}

/// Tries to open the desktop's browser. It gets its own process group, so that Ctrl-C does not close it.
fn open_browser(url: &str) {
    let is_mac = cfg!(target_os = "macos");
    if is_mac || ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| env::var_os(name).is_some()) {
        let mut opener = Command::new(if is_mac { "open" } else { "xdg-open" });
        opener.arg(url).process_group(0).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        std::thread::spawn(move || opener.status());
    }
}

/// Answers a request to `/api/VIEW` with the view's numbers and its inputs, as JSON.
fn answer(request: &Request) -> Result<String, ApiError> {
    let view = match (request.method.as_str(), request.path.as_str()) {
        ("GET", "/api/yuma") => yuma::answer,
        ("GET", "/api/dtao") => dtao::answer,
        ("GET", "/api/supply") => supply::answer,
        ("GET", "/api/blocks") => blocks::answer,
        _ => {
            return Err(ApiError::not_found(
                "unknown path",
                "Use GET /api/yuma, /api/dtao, /api/supply or /api/blocks.",
            ));
        }
    };

    let mut inputs = Inputs::new(&request.query)?;
    let mut answer = view(&mut inputs)?;
    answer["inputs"] = inputs.finish()?;
    Ok(answer.to_string())
}
