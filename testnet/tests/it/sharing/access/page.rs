//! The rows for the actions of the live page.

use super::{Network, Role, Row};
use crate::{
    cli::page::{Server, remote::Watcher},
    sharing::joining::run,
    support::home::{Home, text},
};
use serde_json::Value;
use std::collections::BTreeSet;

/// The controls on the owner's page. An open network has all of them.
pub(super) fn methods(network: &Network) -> BTreeSet<String> {
    offered(&Server::of(&network.home))
}

fn offered(server: &Server) -> BTreeSet<String> {
    serde_json::from_value(server.json("GET /api/network", "")["controls"].take()).expect("a list")
}

pub(super) fn attempt(network: &Network, role: Role, row: &Row) -> Result<(), String> {
    if role == Role::Guest {
        let home = Home::new();
        let watcher = Watcher::start(&home, network.api(role));
        return press(&watcher.server, row);
    }

    if row.method() == "net resume _" {
        run(&network.home, "net pause n1");
    }
    press(&Server::of(&network.home), row)
}

/// Runs a command, and checks that the page offers it exactly if it works.
fn press(server: &Server, row: &Row) -> Result<(), String> {
    let is_offered = offered(server).contains(&row.method());

    let line = format!("--json {}", row.request.replace(['{', '}'], ""));
    let (status, body) = server.send("POST /api/command", &server.headers(), &line);
    let answer: Value = serde_json::from_str(&body).expect("JSON");

    let works = answer["ok"] == true;
    match status {
        _ if works != is_offered => Err(format!("offered: {is_offered}, but the answer is {answer}")),
        _ if works => Ok(()),
        403 => Err("NotAllowed".to_owned()),
        _ => Err(text(&answer["json"]["error"], "name").to_owned()),
    }
}
