//! A node: one loop that connects a [`Replica`] to its peers, its clients and the clock.
//!
//! Only this loop touches the replica, and it handles one thing at a time. So the node needs no locks.

use crate::gossip::{Gossip, MAX_MESSAGE_BYTES};
use crate::{api::Api, grpc, message::Message, replica::Replica, settings::Settings, show, tcp};
use anyhow::Result;
use std::{pin::pin, time::Duration};
use taonet_mini_ledger::Key;
use tokio::sync::{broadcast, mpsc, watch};
use tokio::time::{interval, sleep_until};

/// How often a node makes up for lost messages and broken connections.
const TICK: Duration = Duration::from_millis(500);

/// The most transactions or blocks that are on their way between the loop and the API.
const MAX_QUEUED: usize = 64;

/// Runs the node of `key`. It needs no orderly end: it may be killed at any moment.
pub async fn run(key: Key, settings: &Settings) -> Result<()> {
    let me = key.account();
    let clients = tcp::listen(settings.api_port(me)).await?;
    let mut gossip = Gossip::start(me, settings, MAX_MESSAGE_BYTES).await?;

    let folder = settings.data_folder.join(me.to_string());
    let mut replica = Replica::open(key, &folder, settings.block_time())?;

    let (transactions, mut submitted) = mpsc::channel(MAX_QUEUED);
    let ledger = watch::Sender::new(replica.ledger.clone());
    let api = Api { ledger, blocks: broadcast::Sender::new(MAX_QUEUED), transactions };
    let mut server = pin!(grpc::serve(clients, api.clone()));
    let mut ticks = interval(TICK);

    loop {
        // Give the replica whatever happens first.
        tokio::select! {
            message = gossip.receive() => replica.receive(message)?,
            Some(transaction) = submitted.recv() => {
                gossip.send(&Message::Transaction(transaction.clone()))?;
                replica.receive(Message::Transaction(transaction))?;
            }
            () = sleep_until(replica.deadline().into()) => replica.time_out()?,
            _ = ticks.tick() => {
                gossip.connect()?;
                replica.tick()?;
            }
            failure = &mut server => return failure,
        }

        // Then pass on what has come of it.
        for message in replica.outbox.drain(..) {
            gossip.send(&message)?;
        }
        for executed in replica.new_blocks.drain(..) {
            show::block(&executed)?;
            api.ledger.send_replace(executed.ledger.clone());
            // This fails only if no client is waiting for a block.
            let _ = api.blocks.send(executed);
        }
    }
}
