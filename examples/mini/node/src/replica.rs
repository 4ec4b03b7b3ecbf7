//! The replica: one node's copy of the chain, and what it does with each message.
//!
//! A replica has no sockets, and never waits. [`crate::node`] calls it when a message arrives or time has passed, and
//! then empties its outbox. So a test can run a whole network by passing messages around.
//!
//! Messages get lost, and nobody confirms them. Instead, at each *tick*, a replica says which block it needs next, and
//! repeats all that it has heard in the current vote. That one habit also serves a node that was away, or is new.

pub mod voting;

use crate::message::{Certificate, Message, has_hash};
use crate::store::{Event, Store};
use anyhow::{Context, Result};
use std::{collections::BTreeMap, path::Path, time::Duration};
use taonet_mini_ledger::{Account, Executed, Key, Ledger, Transaction, genesis, hash};
use voting::Voting;

/// The most transactions that wait for a block. More are dropped, and their senders' nodes offer them again.
const MAX_WAITING: usize = 256;

/// The most old blocks that a replica sends in one tick, however many nodes ask.
const MAX_BLOCKS_PER_TICK: u64 = 32;

/// What a student is told who has changed a rule, and starts a node with the blocks from before.
const OTHER_RULES: &str = "other rules made the stored chain; delete the folder of --data to start a new one";

/// One node's copy of the chain.
pub struct Replica {
    /// The chain up to the last decided block.
    pub ledger: Ledger,
    /// The messages that the node has yet to send.
    pub outbox: Vec<Message>,
    /// The decided blocks that it has yet to show to the user and the clients.
    pub new_blocks: Vec<Executed>,
    key: Key,
    store: Store,
    /// The vote on the next block.
    voting: Voting,
    /// The *mempool*: the transactions that wait for a block. An account has one next nonce, and so one place here.
    mempool: BTreeMap<Account, Transaction>,
    /// The block that another node has last asked for.
    wanted: Option<u64>,
    block_time: Duration,
}

impl Replica {
    /// Continues where the replica in `folder` has stopped, or starts at the genesis.
    pub fn open(key: Key, folder: &Path, block_time: Duration) -> Result<Replica> {
        let store =
            Store::open(folder).context("cannot open the chain; does another network use its --data?")?;

        let mut ledger = Ledger::new(genesis::state());
        while let Some((block, _)) = store.block(ledger.state.height + 1)? {
            ledger = ledger.execute(&block).context(OTHER_RULES)?.ledger;
        }

        let voting = Voting::new(&ledger, key.account(), block_time)?;
        let outbox = Vec::new();
        let new_blocks = Vec::new();
        let mempool = BTreeMap::new();
        let mut replica =
            Replica { ledger, outbox, new_blocks, key, store, voting, mempool, wanted: None, block_time };
        replica.resume_voting()?;
        Ok(replica)
    }

    /// Handles a message from anybody. What is forged, known or about another height is ignored.
    pub fn receive(&mut self, message: Message) -> Result<()> {
        match message {
            Message::Transaction(transaction) => {
                if self.mempool.len() < MAX_WAITING && self.ledger.admit(&transaction).is_ok() {
                    self.mempool.entry(transaction.signer).or_insert(transaction);
                }
            }
            Message::Proposal(proposal, block) => self.hear_proposal(proposal, block)?,
            Message::Vote(vote) => self.hear_vote(vote)?,
            Message::Want(height) if height <= self.ledger.state.height => self.wanted = Some(height),
            Message::Want(_) => {}
            Message::Decided(block, certificate) => {
                let value = hash(&block.header);
                if has_hash(&block, value)
                    && self.voting.agreement.is_certificate(value, &certificate)
                    && certificate.iter().all(|vote| vote.is_authentic(self.ledger.genesis))
                {
                    // If a quorum has accepted a block and we cannot, it is this node that is wrong.
                    let executed = self.ledger.execute(&block).context("cannot follow the other nodes")?;
                    self.commit(executed, &certificate)?;
                }
            }
        }
        self.follow_rules()
    }

    /// Makes up for lost messages.
    pub fn tick(&mut self) -> Result<()> {
        self.outbox.push(Message::Want(self.ledger.state.height + 1));

        if let Some(first) = self.wanted.take() {
            for height in first..first + MAX_BLOCKS_PER_TICK {
                let Some((block, certificate)) = self.store.block(height)? else { break };
                self.outbox.push(Message::Decided(block, certificate));
            }
        }

        // This includes the messages of others. Their author may have crashed after it reached only some of us.
        for event in self.store.log()? {
            match event {
                Event::Proposal(proposal, block) => self.outbox.push(Message::Proposal(proposal, block)),
                Event::Vote(vote) => self.outbox.push(Message::Vote(vote)),
                Event::Timeout(..) => {}
            }
        }
        Ok(())
    }

    /// Adds a decided block to the chain, for good, and begins the vote on the next one.
    fn commit(&mut self, executed: Executed, certificate: &Certificate) -> Result<()> {
        self.store.commit(&executed.block, certificate)?;
        self.ledger = executed.ledger.clone();
        self.voting = Voting::new(&self.ledger, self.key.account(), self.block_time)?;

        // The transactions of this block have used up their nonces, so this removes them.
        self.mempool.retain(|_, transaction| self.ledger.admit(transaction).is_ok());

        self.new_blocks.push(executed);
        Ok(())
    }
}
