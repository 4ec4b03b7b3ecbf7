//! The gRPC service `taonet.v1.Chain`: queries about blocks and state, streams, and the submission of transactions.
//!
//! The macro `grpc_service!` (`context.rs`) turns each row into a method. The row `read name(Request) -> Reply = f;`
//! calls `f(view, request)` on a snapshot of the database. A `past` row calls `f(state, request)` with the state after
//! the block in the request's `taonet-height` metadata, or after the last block. There, `| read_slow` queues the read
//! with the slow ones, and `, branch` passes the number of the chain's branch as a third argument. An `async fn` is
//! written by hand. The macro needs the rows in this order: `read`, `past`, `async fn`.
//!
//! Reads go through `service.reader`. Only the *driver*, the loop that runs consensus, has the mempool and the state
//! tree, so `service.context` sends it a request and waits for the reply. Guests of a shared network may call every
//! method of this service (`visitors.rs`).

use super::{
    blocks::{self, Answers, StoredBlock},
    context::{Context, Service, grpc_service, is_slow},
    convert::{self, ToProto},
    history, state, visitors,
};
use crate::{
    driver::Request,
    operations::{neuron_links, telemetry},
    store::View,
};
use std::sync::Arc;
use taonet_api::{
    api_error::{ApiError, ErrorName},
    proto::{self, chain_server::Chain},
};
use taonet_chain::{
    Code, Hash,
    ledger::{authorities, params},
};
use tokio::sync::oneshot;

/// The maximum number of transactions in one request.
const MAX_SUBMITTED: usize = taonet_consensus::mempool::MAX_PER_ACCOUNT;

grpc_service! {
    impl Chain for Service;
    type WatchBlocksStream = Answers<proto::Block>;
    type WatchHeadsStream = Answers<proto::Head>;
    type WatchEventsStream = Answers<proto::BlockEvents>;

    read get_block(GetBlockRequest) -> Block = blocks::block;
    read get_raw_block(GetBlockRequest) -> RawBlock = blocks::raw_block;
    read list_raw_events(ListRawEventsRequest) -> RawEvents = blocks::raw_events;
    read list_authority_set_changes(ListAuthoritySetChangesRequest) -> AuthoritySetChanges
        = history::authority_set_changes;

    past get_account(GetAccountRequest) -> Account = state::account;
    past get_coldkey(GetColdkeyRequest) -> Coldkey = state::coldkey;
    past get_hotkey(GetHotkeyRequest) -> Hotkey = state::hotkey;
    past list_subnets(ListSubnetsRequest) -> Subnets = state::subnets;
    past get_subnet(GetSubnetRequest) -> Subnet = state::subnet;
    past get_economy(GetEconomyRequest) -> Economy = state::economy;
    past get_authorities(GetAuthoritiesRequest) -> Authorities = state::authorities;
    past get_governance(GetGovernanceRequest) -> Governance = state::governance;
    past get_proposal(GetProposalRequest) -> Proposal = state::proposal | read_slow;
    past get_metagraph(GetMetagraphRequest) -> Metagraph = state::metagraph;
    past get_weights(GetWeightsRequest) -> Weights = state::weights;
    past get_commits(GetCommitsRequest) -> Commits = state::commits;
    past get_locks(GetLocksRequest) -> Locks = state::locks;
    past list_parameters(ListParametersRequest) -> Parameters = state::parameters;
    past get_channel(GetChannelRequest) -> Channel = state::channel, branch;

    async fn get_status(service, _: GetStatusRequest) -> proto::Status {
        let context = Arc::clone(&service.context);
        service.reader.read(move |view| status(view, &context)).await
    }

    async fn get_genesis(service, _: GetGenesisRequest) -> proto::Genesis {
        let Context { genesis, genesis_hash, .. } = &*service.context;
        Ok(proto::Genesis { hash: genesis_hash.to_string(), toml: genesis.to_toml() })
    }

    async fn get_team(service, request: GetTeamRequest) -> proto::Team {
        visitors::team(&service.context, &request)
    }

    async fn watch_blocks(service, request: WatchBlocksRequest) -> Answers<proto::Block> {
        let block = |view: &View<'_>, height| Ok(Some(StoredBlock::read(view, height)?.to_proto()));
        blocks::follow(&service.context, &service.reader, request.from_height, block)
    }

    async fn watch_heads(service, request: WatchHeadsRequest) -> Answers<proto::Head> {
        if request.latest_only {
            return blocks::follow_latest(&service.context, &service.reader, request.from_height);
        }
        let head = |view: &View<'_>, height| blocks::head(view, height).map(Some);
        blocks::follow(&service.context, &service.reader, request.from_height, head)
    }

    async fn watch_events(service, request: WatchEventsRequest) -> Answers<proto::BlockEvents> {
        let from_height = request.from_height;
        let events = move |view: &View<'_>, height| Ok(StoredBlock::read(view, height)?.events(&request));
        blocks::follow(&service.context, &service.reader, from_height, events)
    }

    async fn prepare_transaction(service, request: PrepareTransactionRequest) -> proto::Preparation {
        let account = convert::account(&request.account)?;
        // The branch comes first, so that a client can tell if a revert has outdated the nonce.
        let network = service.context.network();
        let nonce = service.context.next_nonce(account).await?;

        let genesis = network.genesis.to_string();
        let branch = network.branch;
        let read = move |view: &View<'_>| {
            Ok(proto::Preparation { genesis, height: view.head()?.height, nonce, branch })
        };
        service.reader.read(read).await
    }

    async fn submit_transaction(service, request: SubmitTransactionRequest) -> proto::SubmitTransactionReply {
        let transaction = Box::new(convert::transaction(&request.transaction)?);
        // At a neuron's own port, an injected fault may refuse the call.
        neuron_links::check_call(&transaction).inspect_err(|error| service.context.refuse(&transaction, error))?;

        let id = transaction.id().to_string();
        let submitted = service.context.ask(|reply| Request::Submit { transaction, reply }).await?;
        if let Err(error) = submitted.map_err(ApiError::from) {
            // The driver has taken the transaction, so it is decoded again for the list of refusals.
            service.context.refuse(&convert::transaction(&request.transaction)?, &error);
            return Err(error);
        }
        Ok(proto::SubmitTransactionReply { id })
    }

    async fn submit_transactions(service, request: SubmitTransactionsRequest) -> proto::SubmitTransactionsReply {
        if request.transactions.len() > MAX_SUBMITTED {
            let sentence = format!("a request may have at most {MAX_SUBMITTED} transactions");
            return Err(ApiError::named(Code::LimitExceeded, ErrorName::TooLarge, sentence, "Send smaller batches."));
        }

        let _permits = service.batch_room.acquire_many(request.transactions.len() as u32).await;
        let decoded = request.transactions.iter().map(|bytes| convert::transaction(bytes).map(Box::new));
        let transactions = decoded.collect::<Result<Vec<_>, _>>()?;
        for transaction in &transactions {
            neuron_links::check_call(transaction).inspect_err(|error| service.context.refuse(transaction, error))?;
        }

        // Reserve room for the whole batch in the driver's queue, and then send it without waiting.
        let room = service.context.requests.reserve_many(transactions.len()).await;
        let mut answers = Vec::new();
        for (permit, transaction) in room.map_err(|_| ApiError::stopping())?.zip(transactions) {
            let (reply, answer) = oneshot::channel();
            permit.send(Request::Submit { transaction, reply });
            answers.push(answer);
        }

        // The driver answers in order. Await the last answer first, so that this task is woken only once.
        let mut reply = proto::SubmitTransactionsReply::default();
        for (index, answer) in answers.into_iter().enumerate().rev() {
            let Err(error) = answer.await.map_err(|_| ApiError::stopping())? else { continue };
            let is_known = error == taonet_consensus::Error::Known;
            let error = ApiError::from(error);

            // These refusals come by the thousand under load, so they are not logged.
            if !is_known && let Some(bytes) = request.transactions.get(index) {
                let block = service.context.next_height();
                service.context.refusals.note(block, &convert::transaction(bytes)?, &error);
            }
            reply.refused.insert(index as u32, error.to_detail());
        }
        Ok(reply)
    }

    async fn dry_run(service, request: SubmitTransactionRequest) -> proto::Forecast {
        let transaction = convert::transaction(&request.transaction)?;
        let is_slow = is_slow(&transaction.body.call);
        let slot_ms = service.context.genesis.timing.slot_ms;

        let read = move |view: &View<'_>| state::forecast(view, &transaction, slot_ms);
        if is_slow { service.reader.read_slow(read).await } else { service.reader.read(read).await }
    }

    async fn get_transaction(service, request: GetTransactionRequest) -> proto::ExecutedTransaction {
        if let Some(until) = request.wait_until_height {
            return service.wait_for_transaction(&request.id, until).await;
        }

        let id = convert::hash(&request.id)?;
        let found = service.reader.read(move |view| blocks::transaction(view, &id)).await?;
        found.ok_or_else(|| {
            let sentence = format!("this node has no block containing transaction {id}");
            ApiError::not_found(sentence, "Check the id. The transaction may still be in the mempool.")
        })
    }

    async fn prove_state(service, request: ProveStateRequest) -> proto::ProvenValue {
        let tree = service.context.read_replica(history::CertifiedTree::of).await?;
        let tree = tree.ok_or_else(|| {
            let remedy = "Try again after the first block. The genesis file defines the initial state.";
            ApiError::not_found("no block has been decided yet, so no proof is available", remedy)
        })?;

        let branch = service.context.network().branch;
        service.reader.read(move |view| history::prove(view, tree, branch, &request)).await
    }

    async fn read_state(service, request: ReadStateRequest) -> proto::StatePage {
        service.reader.read(move |view| history::page(view, &request)).await
    }
}

impl Service {
    /// Waits until a transaction is executed. Fails if the chain reaches the height `until` without executing it, or if
    /// it is a free call that has become invalid.
    async fn wait_for_transaction(
        &self,
        id: &str,
        until: u64,
    ) -> Result<proto::ExecutedTransaction, ApiError> {
        let _permit = self.reader.open_stream()?;
        let id = convert::hash(id)?;
        let mut progress = blocks::BranchWatcher::of(&self.context);

        loop {
            // This comes first, because a transaction also leaves the mempool when a block takes it.
            let dropped = self.why_dropped(id).await?;

            let read = move |view: &View<'_>| Ok((blocks::transaction(view, &id)?, view.head()?.height));
            match progress.checked(self.reader.read_for_stream(read).await)? {
                (Some(transaction), _) => return Ok(transaction),
                (None, height) if height < until => {
                    if let Some(error) = dropped {
                        return Err(error);
                    }
                    progress.reached(height.saturating_add(1)).await?;
                }
                (None, _) => {
                    let sentence = format!("the transaction was not executed by block {until}");
                    let remedy = "Sign it again with a new validity period, and submit it.";
                    return Err(ApiError::named(Code::Expired, ErrorName::NotExecuted, sentence, remedy));
                }
            }
        }
    }

    /// Why this node has dropped a free call, unless it was submitted again. Its sender can then replace it at once.
    /// That would be unsafe for a payment, which another node may still hold.
    async fn why_dropped(&self, id: Hash) -> Result<Option<ApiError>, ApiError> {
        let Some(error) = self.context.refusals.of_dropped_free_call(&id) else { return Ok(None) };

        let is_back = self.context.read_replica(move |replica| replica.mempool().contains(&id)).await?;
        Ok((!is_back).then_some(error))
    }
}

fn status(view: &View<'_>, context: &Context) -> Result<proto::Status, ApiError> {
    let head = view.head()?;
    let progress = *context.progress.borrow();
    let era = authorities::era(view);
    let authority =
        |seat: &taonet_chain::Authority| proto::Authority { account: seat.id.to_string(), power: seat.power };

    Ok(proto::Status {
        name: context.name.clone(),
        version: env!("CARGO_PKG_VERSION").into(),
        network: context.genesis.id().into(),
        genesis: context.genesis_hash.to_string(),
        height: head.height,
        hash: head.id.to_string(),
        state_root: head.state_root.to_string(),
        timestamp_ms: head.timestamp_ms,
        round: progress.round,
        peers: u32::try_from(progress.peers).unwrap_or(u32::MAX),
        mempool: progress.mempool as u64,
        rss_bytes: telemetry::resident_bytes(),
        authorities: head.authorities.iter().map(authority).collect(),
        node_id: context.node.to_string(),
        slot_ms: context.genesis.timing().slot_ms,
        dev: context.genesis.is_dev(),
        consensus_mode: era.mode.to_string(),
        era: era.number,
        safe_mode_until: state::safe_mode_until(view, head.height),
        era_last_block: era.last_block(&params::network(view)),
        connected: context.peers().iter().map(ToString::to_string).collect(),
    })
}
