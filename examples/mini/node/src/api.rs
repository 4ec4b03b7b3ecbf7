//! What a client can ask a node. [`Api`] is the node's side, and [`Client`] the other.
//!
//! There are two methods: one to read, and one to write. The state is small, so a client simply gets all of it. It
//! signs its own transactions, and the node never sees its key.

use crate::grpc::{Connection, Service};
use anyhow::{Context, Result, bail};
use std::time::Duration;
use taonet_mini_ledger::{Call, Executed, Key, Ledger, Transaction, encode};
use tokio::sync::{broadcast, mpsc, watch};

/// Takes a height. Returns the newest [`Ledger`], as soon as the chain has reached that height.
pub const READ: &str = "/mini.Node/Read";

/// Takes a [`Transaction`]. Returns the height of its block, or the reason why it has failed.
pub const SUBMIT: &str = "/mini.Node/Submit";

/// How long a miner or a validator waits after its node has failed it.
pub const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The node's side. Each call is a task of its own, which talks to the node's loop through these channels.
#[derive(Clone)]
pub struct Api {
    /// The ledger after the last block.
    pub ledger: watch::Sender<Ledger>,
    /// Each new block.
    pub blocks: broadcast::Sender<Executed>,
    /// Transactions for the node to pass on.
    pub transactions: mpsc::Sender<Transaction>,
}

impl Service for Api {
    async fn answer(self, method: String, request: Vec<u8>) -> Result<Vec<u8>> {
        match method.as_str() {
            READ => Ok(encode(&self.read(borsh::from_slice(&request)?).await?)),
            SUBMIT => Ok(encode(&self.submit(borsh::from_slice(&request)?).await?)),
            _ => bail!("a node has no method {method}"),
        }
    }
}

impl Api {
    async fn read(&self, height: u64) -> Result<Ledger> {
        Ok(self.ledger.subscribe().wait_for(|ledger| ledger.state.height >= height).await?.clone())
    }

    async fn submit(&self, transaction: Transaction) -> Result<u64> {
        let mut blocks = self.blocks.subscribe();
        let mut ledger = self.ledger.borrow().clone();

        // The next proposer may miss the transaction, so it is offered for each block, as long as it is valid.
        loop {
            ledger.admit(&transaction)?;
            self.transactions.send(transaction.clone()).await?;

            let executed = blocks.recv().await.context("the node is catching up; check the state later")?;
            let height = executed.block.header.height;
            if let Some(index) = executed.block.transactions.iter().position(|other| *other == transaction) {
                executed.results[index]
                    .clone()
                    .with_context(|| format!("the call failed in block {height}"))?;
                return Ok(height);
            }
            ledger = executed.ledger;
        }
    }
}

/// The client's side.
pub struct Client(Connection);

impl Client {
    /// A client of the node whose API is at `port`.
    pub fn new(port: u16) -> Result<Client> {
        Connection::to(port).map(Client)
    }

    /// The newest ledger.
    pub async fn ledger(&self) -> Result<Ledger> {
        self.wait_for_block(0).await
    }

    /// The newest ledger, once the chain has reached `height`.
    pub async fn wait_for_block(&self, height: u64) -> Result<Ledger> {
        self.0.call(READ, &height).await
    }

    /// Signs `call` with the next nonce of `key`, and waits until a block has run it. Returns that block's height.
    pub async fn send(&self, key: &Key, call: Call) -> Result<u64> {
        let transaction = self.ledger().await?.sign(key, call);
        self.0.call(SUBMIT, &transaction).await
    }
}
