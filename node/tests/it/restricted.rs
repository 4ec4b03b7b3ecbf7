//! What a node's API refuses once `restrict_dev` is set.

use crate::{Fixture, account, key, transfer};
use taonet_api::proto::{NeuronLink, NeuronLinkList, Production, mine_request::Until};
use taonet_chain::Call;
use taonet_consensus::Link;
use taonet_p2p::NodeFaults;
use taonet_subnets::amount::Tao;

#[tokio::test(flavor = "multi_thread")]
async fn a_running_node_refuses_all_controls_from_the_block_that_restricts_them() {
    let fixture = Fixture::new("closing");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let sudo = client.signer(key("//Alice"));
    let faults = NodeFaults { seed: 1, links: [(account("//peer"), Link::delay(40, 10))].into() };

    client.set_links(&faults).await.expect("still open");
    client.produce(Production::Instant, 0).await.expect("still open");
    sudo.execute(Call::DevRestrict { enabled: true }).await.expect("closed");

    let fund = Call::DevFund { account: account("//Bob"), amount: Tao::whole(1) };
    let ports = NeuronLinkList { links: vec![NeuronLink { name: "m1".into(), ..NeuronLink::default() }] };
    let slower = NodeFaults { seed: 1, links: [(account("//peer"), Link::delay(80, 10))].into() };
    let refusals = [
        ("make blocks at once", client.produce(Production::Instant, 0).await.map(drop)),
        ("pause", client.produce(Production::Manual, 0).await.map(drop)),
        ("mine", client.mine(Until::Blocks(1), &[]).await.map(drop)),
        ("make a checkpoint", client.checkpoint("now", false).await.map(drop)),
        ("revert", client.revert(Default::default()).await),
        ("slow a link down", client.set_links(&slower).await),
        ("open a port", client.set_neuron_links(ports).await.map(drop)),
        ("mint", client.signer(key("//Bob")).submit(fund.clone()).await.map(drop)),
    ];
    for (what, refusal) in refusals {
        assert_eq!(refusal.expect_err(what).name, "DevelopmentRestricted", "{what}");
    }

    // Clients of earlier releases ask every development network for its mode.
    assert_eq!(client.control().await.expect("an answer").production(), Production::Interval);
    client.set_links(&NodeFaults::default()).await.expect("an earlier fault can be removed");
    client.signer(key("//Bob")).execute(transfer(1)).await.expect("an ordinary call");
    sudo.execute(fund).await.expect("governance mints");

    sudo.execute(Call::DevRestrict { enabled: false }).await.expect("opened");
    client.produce(Production::Manual, 0).await.expect("open again");
    node.stop().await.expect("stopped");
}
