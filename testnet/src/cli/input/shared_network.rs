//! Asks the node of `--rpc` for the names of a network that runs on another computer.
//!
//! Its owner chooses those names, so they are as untrusted as those in a network's files (rule 5 of `names.rs`). A name
//! that could garble the screen or pass for an address is dropped.

use super::lookup;
use crate::cli::output::remark;
use std::{
    sync::{Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};
use taonet_chain::AccountId;
use taonet_node::{
    cli::Global,
    directory::{Directory, Unavailable},
};
use taonet_support::text;
use tokio::{runtime, time::timeout};

/// How long a command waits for the names of a shared network, before it shows addresses instead.
const NAMES_TIMEOUT: Duration = Duration::from_secs(2);

/// How long those names are used before they are requested again.
const NAMES_LIFETIME: Duration = Duration::from_secs(5);

/// The longest name or URI that a shared network may give, in bytes.
const MAX_SHARED_NAME: usize = 128;

struct Cached {
    address: String,
    at: Instant,
    directory: Option<Directory>,
}

static CACHE: Mutex<Option<Cached>> = Mutex::new(None);

/// `None` if the command names no node by its address, or if that node gives no names.
pub(crate) fn directory(global: &Global) -> Option<Directory> {
    let address = lookup::typed_address(global)?;
    let mut cache = CACHE.lock().unwrap_or_else(PoisonError::into_inner);
    cache.take_if(|cached| cached.address != *address);

    if cache.as_ref().is_none_or(|cached| cached.at.elapsed() > NAMES_LIFETIME) {
        // The caller may be an async task, in which no second runtime can run.
        let answer = thread::scope(|scope| scope.spawn(|| ask(global)).join()).unwrap_or(Err(Unavailable));
        let earlier = cache.take().and_then(|cached| cached.directory);

        if answer.is_err() && earlier.is_none() {
            remark(
                "the node did not send its account names, so names such as m1 resolve to development keys. \
                 If the network has names of its own, try again or use addresses.",
            );
        }

        let directory = answer.ok().flatten().map(cleaned).or(earlier);
        *cache = Some(Cached { address: address.clone(), at: Instant::now(), directory });
    }

    cache.as_ref()?.directory.clone()
}

fn ask(global: &Global) -> Result<Option<Directory>, Unavailable> {
    // The command itself reports a wrong address, and a node that is down.
    let Ok(endpoint) = lookup::endpoint(global) else { return Ok(None) };
    let request = async {
        let Ok(client) = endpoint.connect().await else { return Ok(None) };
        Directory::ask(&client).await
    };

    let runtime = runtime::Builder::new_current_thread().enable_all().build().or(Err(Unavailable))?;
    runtime.block_on(async { timeout(NAMES_TIMEOUT, request).await.unwrap_or(Err(Unavailable)) })
}

fn cleaned(mut directory: Directory) -> Directory {
    let Directory { id, accounts, members } = &mut directory;
    if !is_plain(id) {
        id.clear();
    }

    accounts.retain(|listed| is_plain(&listed.name) && listed.uri.as_deref().is_none_or(is_plain));
    members.nodes.retain(|node| is_plain(&node.name));
    members.neurons.retain(|neuron| {
        is_plain(&neuron.name) && is_plain(&neuron.role) && neuron.method.as_deref().is_none_or(is_plain)
    });
    directory
}

fn is_plain(name: &str) -> bool {
    let has_control_codes = name.contains(|letter: char| letter.is_control() || text::is_control(letter));
    (1..=MAX_SHARED_NAME).contains(&name.len())
        && !has_control_codes
        && name.trim().parse::<AccountId>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_node::directory::ListedAccount;

    #[test]
    fn a_name_can_neither_garble_the_screen_nor_pass_for_an_address() {
        let address = AccountId([2; 32]).to_string();
        let names = ["zoë", "a\tb", "a\nb", "\u{1b}[2J", "", &address, &"x".repeat(129)];
        let accounts =
            names.map(|name| ListedAccount { name: name.into(), account: AccountId([1; 32]), uri: None });

        let kept = cleaned(Directory { accounts: accounts.into(), ..Directory::default() }).accounts;
        assert_eq!(Vec::from_iter(kept.iter().map(|listed| &listed.name)), ["zoë"]);
    }
}
