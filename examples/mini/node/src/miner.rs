//! A miner: it does the work that a subnet pays for.
//!
//! Despite the name, it makes no blocks. It sends one transaction, to say where it can be reached, and then answers
//! the questions of validators. The chain never sees a question or an answer.
//!
//! On a real subnet, the work might be to run a language model. Here it is to find square roots.

use crate::api::{Client, RETRY_PAUSE};
use crate::{grpc, tcp};
use anyhow::{Result, ensure};
use taonet_mini_ledger::{Call, Key, encode};
use tokio::time::sleep;

/// The subnet on which the miners and validators work.
pub const NETUID: u16 = 1;

/// The one method of a miner. It takes a square, and returns its root if the miner finds it.
pub const ASK: &str = "/mini.Miner/Ask";

/// A miner that tries all numbers up to its `skill`, and then gives up.
#[derive(Clone)]
struct Miner {
    skill: u64,
}

impl grpc::Service for Miner {
    async fn answer(self, method: String, request: Vec<u8>) -> Result<Vec<u8>> {
        ensure!(method == ASK, "a miner has no method {method}");

        let square: u64 = borsh::from_slice(&request)?;
        let root = (1..=self.skill).find(|guess| guess * guess == square);
        Ok(encode(&root))
    }
}

/// Registers the miner of `key`, and answers questions at `port`. From then on, it does not need its node.
pub async fn run(key: Key, node: Client, port: u16, skill: u16) -> Result<()> {
    let me = key.account();
    let validators = tcp::listen(port).await?;

    let registered = loop {
        match register(&key, &node, port).await {
            Ok(registered) => break registered,
            Err(error) => eprintln!("warning: miner {me} will try again: {error:#}"),
        }
        sleep(RETRY_PAUSE).await;
    };
    ensure!(registered == port, "{me} registered port {registered}, not {port}; mine --as another name");

    eprintln!("{me} mines with the skill {skill}.");
    grpc::serve(validators, Miner { skill: skill.into() }).await
}

/// Joins the subnet, unless an earlier run has done so. Returns the port that the chain has for this miner.
async fn register(key: &Key, node: &Client, port: u16) -> Result<u16> {
    let subnet = &node.ledger().await?.state.subnets[&NETUID];
    if let Some(uid) = subnet.uid(key.account()) {
        return Ok(subnet.neurons[uid].port);
    }

    node.send(key, Call::Register { netuid: NETUID, port }).await?;
    Ok(port)
}
