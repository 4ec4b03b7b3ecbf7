//! The rows for gRPC.

use super::{Network, Role, Row};
use crate::{sharing::joining::run, support::home::with_client};
use std::{collections::BTreeSet, fs, path::Path};
use taonet_api::{
    ApiError, Client,
    proto::{self, NeuronLink, NeuronLinkList, Production, RevertRequest, mine_request::Until},
};
use taonet_chain::{Call, Code, Keypair, NetworkKind};
use taonet_consensus::Link;
use taonet_p2p::NodeFaults;
use taonet_subnets::amount::Tao;

/// The methods that the generated servers route.
pub(super) fn methods(_: &Network) -> BTreeSet<String> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../node/api/proto/taonet.v1.rs");
    let code = fs::read_to_string(file).expect("the generated code");

    code.split('"').filter_map(|text| text.strip_prefix("/taonet.v1.")).map(str::to_owned).collect()
}

pub(super) fn attempt(network: &Network, role: Role, row: &Row) -> Result<(), String> {
    // A node mines only after it has finished its current block. The command waits for that.
    if row.method() == "Development/Mine" && network.kind == NetworkKind::Open {
        run(&network.home, "dev mine 1");
    }

    let answer = with_client(network.api(role), async |client| {
        Box::pin(send(&client, &row.method(), row.case())).await
    });
    answer.map_err(|error| error.name)
}

fn key(uri: &str) -> Keypair {
    Keypair::from_uri(uri).expect("a key")
}

async fn send(client: &Client, method: &str, case: &str) -> Result<(), ApiError> {
    match method {
        "Chain/DryRun" | "Chain/SubmitTransaction" | "Chain/SubmitTransactions" => {
            transact(client, method, case).await
        }
        "Recovery/Resume" => {
            let status = client.status().await?;
            client.resume(status.height, taonet_chain::Hash::from_hex(&status.hash).expect("a hash"), 9).await
        }
        "Links/SetLinks" => {
            let link = (case == "add").then(|| (key("//peer").account(), Link::delay(40, 10)));
            client.set_links(&NodeFaults { seed: 1, links: link.into_iter().collect() }).await
        }
        "NeuronLinks/SetNeuronLinks" => {
            let link = (case == "add").then(|| NeuronLink { name: "m1".into(), ..NeuronLink::default() });
            client.set_neuron_links(NeuronLinkList { links: link.into_iter().collect() }).await.map(drop)
        }
        "Development/SetProduction" => {
            let mode = match case {
                "interval" => Production::Interval,
                "instant" => Production::Instant,
                _ => Production::Manual,
            };
            client.produce(mode, 0).await.map(drop)
        }
        "Development/Mine" => {
            let mut reports = client.mine(Until::Blocks(1), &[]).await?;
            while !reports.message().await?.expect("a last report").done {}
            Ok(())
        }
        "Development/MakeCheckpoint" => client.checkpoint("later", false).await.map(drop),
        "Development/Revert" => {
            client.revert(RevertRequest { name: "start".into(), branch: 1, ..RevertRequest::default() }).await
        }
        _ => match Box::pin(read(client.address(), method)).await {
            // The request is empty. If the handler objects to that, the client was allowed to ask.
            Err(error)
                if matches!(error.code, Code::InvalidArgument | Code::NotFound)
                    && error.name != "Unimplemented" =>
            {
                Ok(())
            }
            answer => answer,
        },
    }
}

async fn transact(client: &Client, method: &str, case: &str) -> Result<(), ApiError> {
    let account = key("//Zed").account();
    let amount = Tao::whole(1);
    let call = if case == "transfer" {
        Call::Transfer { to: account, amount }
    } else {
        Call::DevFund { account, amount }
    };
    let signer = key(if case == "mint as governance" { "//Alice" } else { "//Ferdie" });
    let transaction = client.signer(signer).sign(call).await?;

    let id = transaction.id();
    let error = match method {
        "Chain/DryRun" => {
            return client.dry_run(&transaction).await?.error.map_or(Ok(()), |error| Err(error.into()));
        }
        "Chain/SubmitTransaction" => client.submit(&transaction).await.err(),
        _ => client.submit_all(&[transaction]).await?.refused.remove(&0).map(ApiError::from),
    };
    if let Some(error) = error {
        return Err(error);
    }

    let deadline = client.status().await?.height + 50;
    client.wait_for_transaction(&id, deadline).await?.into_result().map(drop)
}

/// Sends an empty request to a method that changes nothing.
#[allow(deprecated)]
async fn read(url: &str, method: &str) -> Result<(), ApiError> {
    let name = method.split_once('/').expect("a service and a method").1.to_lowercase();

    macro_rules! reads {
        ($($module:ident::$client:ident { $($function:ident($request:ident))* })*) => {$($(
            if stringify!($function).replace('_', "") == name {
                let mut client = proto::$module::$client::connect(url.to_owned()).await.expect("connected");
                client.$function(proto::$request::default()).await?;
                return Ok(());
            }
        )*)*};
    }
    reads! {
        chain_client::ChainClient {
            get_status(GetStatusRequest) get_genesis(GetGenesisRequest) get_team(GetTeamRequest)
            get_block(GetBlockRequest) watch_blocks(WatchBlocksRequest) watch_heads(WatchHeadsRequest)
            watch_events(WatchEventsRequest) prepare_transaction(PrepareTransactionRequest)
            get_transaction(GetTransactionRequest) get_account(GetAccountRequest) get_coldkey(GetColdkeyRequest)
            get_hotkey(GetHotkeyRequest) list_subnets(ListSubnetsRequest) get_subnet(GetSubnetRequest)
            get_economy(GetEconomyRequest) get_authorities(GetAuthoritiesRequest)
            get_governance(GetGovernanceRequest) get_proposal(GetProposalRequest)
            get_metagraph(GetMetagraphRequest) get_weights(GetWeightsRequest) get_commits(GetCommitsRequest)
            get_locks(GetLocksRequest) get_channel(GetChannelRequest) list_parameters(ListParametersRequest)
            get_raw_block(GetBlockRequest) list_raw_events(ListRawEventsRequest) read_state(ReadStateRequest)
            prove_state(ProveStateRequest) list_authority_set_changes(ListAuthoritySetChangesRequest)
        }
        calls_client::CallsClient {
            list_calls(ListCallsRequest)
        }
        history_client::HistoryClient {
            get_bounds(GetBoundsRequest) list_epochs(ListEpochsRequest) read_epochs(ReadEpochsRequest)
        }
        links_client::LinksClient {
            get_links(GetLinksRequest)
        }
        neuron_links_client::NeuronLinksClient {
            get_neuron_links(GetNeuronLinksRequest)
        }
        development_client::DevelopmentClient {
            get_control(GetControlRequest) list_checkpoints(ListCheckpointsRequest)
        }
    }

    panic!("add a request for {method}");
}
