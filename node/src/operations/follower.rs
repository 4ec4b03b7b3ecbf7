//! Keeps a node that has joined somebody else's network (`taonet start --join`) connected to that network. It gets the
//! mode of block production and the clock from its peers, like any node that was offline.
//!
//! Rules:
//! 1. The node asks the owner's nodes in turn. It tells each where it listens, and dials every node that it hears of.
//!    It stores the list, so that it can start even if the node through which it joined is down. The address of
//!    another guest is a learned one, so it expires after that guest has left.
//! 2. It has no checkpoints. So when one of the owner's nodes has a chain on a later branch, it drops its own chain and
//!    fetches that one.
//! 3. If the owner restarts the network from a state file or begins a new chain, the same branch has another history.
//!    The node then starts again with an empty database. It dials only after its first question, so that it never mixes
//!    two histories.
//! 4. A dropped chain is kept ([`OldChains`]), because it may be the only copy.
//!
//! `node::run` runs `Follower::follow` beside the node. When that returns a team, it stops the node, calls
//! `start_afresh`, and starts the node again. A restart of the network shows as another `instance` in a node's
//! answer. A move to a later branch is only requested here; `node/branches.rs` carries it out.

use crate::{
    config::{HAS_BLOCKS, LAST_SIGNED, NodeConfig},
    error::Error,
    operations::{
        health::AskFacts,
        team::{Joined, Member, TEAM_FILE, Team},
    },
    rpc::Context,
    store::OldChains,
};
use std::{fs, io, path::PathBuf, sync::Arc, time::Duration};
use taonet_api::{
    api_error::ApiError,
    client::{Access, Client},
    proto,
};
use taonet_p2p::{Address, Command};
use tokio::{
    sync::mpsc,
    time::{sleep, timeout},
};

/// The pause before the next of the network's nodes is asked.
const PAUSE: Duration = Duration::from_millis(500);
/// After this many questions, the guests that are still listed are dialed again, even if their addresses have expired.
const GUEST_RETRY_TURNS: usize = 30;
/// How long a node may take to answer.
const ANSWER_TIME: Duration = Duration::from_secs(5);

/// Moves the database of a stopped node aside, and saves the team of the network that it will sync from next.
pub(crate) fn start_afresh(config: &NodeConfig, team: &Team) -> Result<(), Error> {
    let database = config.database();
    let failed = |error: io::Error| Error::storage(&database, error);

    for marker in [HAS_BLOCKS, LAST_SIGNED] {
        match fs::remove_file(config.dir.join(marker)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(failed(error)),
            _ => {}
        }
    }

    OldChains::beside(&database).move_database(&config.genesis)?;
    team.save(&config.dir).map_err(failed)
}

/// The parts of a joined node that keep it with its network.
pub(crate) struct Follower {
    /// The node's directory.
    pub(crate) dir: PathBuf,
    pub(crate) context: Arc<Context>,
    pub(crate) commands: mpsc::Sender<Command>,
    /// Moves the node to block 0 of a later branch.
    pub(crate) branches: mpsc::Sender<u32>,
}

impl Follower {
    /// Runs until the network has been started anew, and returns the new contents of `team.toml`. `p2p_port` is where
    /// the node listens for peers.
    pub(crate) async fn follow(&self, p2p_port: u16) -> Result<Team, Error> {
        let mut team = Team::load(&self.dir)?.unwrap_or_default();
        let joined = team.joined.clone().unwrap_or_default();
        let mut turn: usize = 0;
        let mut failures = 0;
        let access = Access { token: joined.token.clone(), ca: joined.ca.clone(), insecure: joined.insecure };

        loop {
            let mut dials_guests = turn.is_multiple_of(GUEST_RETRY_TURNS);
            let node_urls = urls(&team, &joined);
            let url = &node_urls[turn % node_urls.len()];
            match self.ask(&access.lazy(url).map_err(taonet_api::Error::Access)?, p2p_port).await {
                Ok(Some((answer, branch))) => {
                    let members = Member::all_of(&answer, url);
                    if answer.instance != team.instance {
                        tracing::warn!("the network was recreated, so this node is syncing its chain again");
                        return Ok(Team { instance: answer.instance, members, ..team });
                    }

                    if members != team.members {
                        dials_guests = true;
                        team.members = members;
                        team.save(&self.dir).map_err(|error| Error::storage(&self.dir, error))?;
                    }

                    if branch > self.context.network().branch {
                        // If the queue is full, the node is already moving.
                        let _ = self.branches.try_send(branch);
                    }
                    failures = 0;
                }
                // Another genesis is fatal only at the address through which this node has joined.
                Ok(None) if *url == joined.address => {
                    let remedy = "to join the new network, run `taonet start --join` again";
                    let sentence = format!("{url} is now running a different network");
                    return Err(Error::config(&self.dir.join(TEAM_FILE), sentence, remedy));
                }
                Ok(None) => {}
                Err(error) => {
                    // Warn once, when all nodes have failed in a row.
                    failures += 1;
                    if failures == node_urls.len() {
                        tracing::warn!(
                            "none of the network's nodes is responding, so this node is waiting; if they have moved, \
                             run `taonet start --join` with their new address (last error, from {url}: \
                             {error})"
                        );
                    }
                }
            }

            for member in &team.members {
                if dials_guests || !member.is_guest() {
                    self.dial(member).await;
                }
            }
            turn += 1;
            sleep(PAUSE).await;
        }
    }

    /// What a node knows of the team, and the branch to follow, which is 0 while that node has no chain. `None` if it
    /// has another genesis.
    async fn ask(&self, node: &Client, p2p_port: u16) -> Result<Option<(proto::Team, u32)>, ApiError> {
        let both = async {
            let account = self.context.node.to_string();
            let team = node.team(proto::GetTeamRequest { account, p2p_port: p2p_port.into() }).await?;
            if team.genesis != self.context.genesis_hash.to_string() {
                return Ok(None);
            }

            // A node that has lost its database may be on a branch on which nobody has a chain.
            let own_facts = node.facts(false).await?.nodes.pop();
            let leading = own_facts.filter(|facts| facts.has_blocks() || facts.may_vote);
            Ok(Some((team, leading.map_or(0, |facts| facts.branch))))
        };

        let late =
            |_| ApiError::not_found(format!("no response within {ANSWER_TIME:?}"), "Try another node.");
        timeout(ANSWER_TIME, both).await.map_err(late)?
    }

    /// Dials a member, unless it is connected.
    async fn dial(&self, member: &Member) {
        let Ok(account) = member.account.parse() else { return };
        if account == self.context.node || self.context.peers().contains(&account) {
            return;
        }

        let address = Address::of_host(&member.host, member.p2p_port).of_node(account);
        let command = if member.is_guest() { Command::Learn(address) } else { Command::Dial(address) };
        // If the network has stopped, the node reports why.
        let _ = self.commands.send(command).await;
    }
}

/// The URLs of the owner's nodes. The first is the one through which this node has joined.
fn urls(team: &Team, joined: &Joined) -> Vec<String> {
    let scheme = if joined.address.starts_with("https") { "https" } else { "http" };
    let own = team.members.iter().filter(|member| !member.is_guest());
    let others = own.map(|member| format!("{scheme}://{}:{}", member.host, member.api_port));
    [joined.address.clone()].into_iter().chain(others.filter(|url| *url != joined.address)).collect()
}
