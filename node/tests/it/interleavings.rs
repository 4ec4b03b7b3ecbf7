//! Moves the chain at every point between the requests with which a signer submits a transaction.

use crate::{Fixture, key, transfer};
use std::{collections::BTreeSet, future::poll_fn, pin::pin, task::Poll};
use taonet_api::{
    Client,
    client::VALIDITY_BLOCKS,
    proto::{Production, RevertRequest, mine_request::Until},
};

/// One round can miss a point, because the node's answers race with the interruption.
const ROUNDS: usize = 5;

async fn mine(client: &Client, blocks: u64) {
    let mut reports = client.mine(Until::Blocks(blocks), &[]).await.expect("mining");
    while !reports.message().await.expect("a report").expect("the last report").done {}
}

async fn revert(client: &Client, name: &str) {
    let branch = client.control().await.expect("the branch").branch + 1;
    let request = RevertRequest { name: name.into(), branch, ..RevertRequest::default() };
    client.revert(request).await.expect("reverted");
}

/// The names of all errors that a submission meets if `interrupt` runs while it waits. The submission begins at the
/// checkpoint `from`: `early`, `middle` or `late`. Between them lie transactions of its signer.
async fn refusals(from: &str, interrupt: impl AsyncFn(&Client)) -> BTreeSet<String> {
    let fixture = Fixture::new("interleavings");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let signer = client.signer(key("//Alice"));
    let started = client.produce(Production::Manual, 0).await.expect("held").started;
    if started > 0 {
        client.wait_for_height(started).await.expect("the last block");
    }
    for name in ["early", "middle", "late"] {
        signer.submit(transfer(1)).await.expect("accepted");
        mine(&client, 3).await;
        client.checkpoint(name, false).await.expect("a checkpoint");
    }
    let mut names = BTreeSet::new();
    for _ in 0..ROUNDS {
        for mut polls in 1.. {
            revert(&client, from).await;
            let mut submit = pin!(signer.submit(transfer(1)));
            let early = poll_fn(|context| {
                if polls == 0 {
                    return Poll::Ready(None);
                }
                polls -= 1;
                submit.as_mut().poll(context).map(Some)
            });
            if let Some(submitted) = early.await {
                submitted.expect("nothing has interrupted it");
                break;
            }
            interrupt(&client).await;
            names.extend(submit.await.err().map(|error| error.name));
        }
    }
    node.stop().await.expect("stopped");
    names
}

#[tokio::test]
async fn a_transaction_that_is_refused_after_a_revert_names_the_revert() {
    for to in ["early", "late"] {
        let names = refusals("middle", async |client| revert(client, to).await).await;
        assert_eq!(Vec::from_iter(names), ["Reverted"], "to {to}");
    }
}

#[tokio::test]
async fn a_transaction_that_mining_has_outrun_is_signed_again() {
    let names = refusals("late", async |client| mine(client, VALIDITY_BLOCKS + 1).await).await;
    assert_eq!(names, BTreeSet::new());
}
