//! Dispatches every request that is not a subscription, and answers the `system_*` and `chain_*` methods.
//!
//! `session.rs` calls `Endpoint::answer` once `Params::read` has found the method in the table of `params.rs`. So
//! `params.method` is always a known method under its main name, never an alias, and parameters are read by their
//! position in that table. A new method needs a row there and an arm here. `chain` treats any method that it does not
//! know as `chain_getHeader`.
//!
//! The `state_*` methods are in `state.rs`, subtensor's own in `subtensor.rs`, and submission is in `author.rs`.

use super::{
    Endpoint, author, blocks, errors, hex_text,
    params::{self, Params, as_list, as_number},
};
use crate::{
    endpoints::{ethereum, json_rpc::Answer},
    store::View,
};
use futures::{TryFutureExt, future::BoxFuture};
use serde_json::{Value, json};
use std::sync::Arc;
use taonet_api::api_error::ApiError;
use taonet_chain::{
    AccountId,
    extrinsic::{Edition, blake2_256},
};
use taonet_p2p::Address;

/// The maximum number of heights in one request of `chain_getBlockHash`. Each reads a whole block.
const MAX_HEIGHTS: usize = 1_024;

impl Endpoint {
    /// Answers a request that is not a subscription.
    pub(super) async fn answer(self: &Arc<Self>, params: &Params<'_>) -> Answer {
        match params.method {
            "rpc_methods" => {
                let names = params::methods().flat_map(params::Method::names);
                let mut names: Vec<&str> = names.chain(ethereum::METHODS.iter().copied()).collect();
                names.sort_unstable();
                Ok(json!({ "methods": names }))
            }
            "system_accountNextIndex" => {
                let account = params.account(0)?;
                // The branch comes first, so that a revert in between makes the nonce count as outdated.
                self.nonces.note(account, self.context.network().branch);
                Ok(self.context.next_nonce(account).await?.into())
            }
            "author_submitExtrinsic" => {
                let bytes = params.bytes(0)?;
                let hash = blake2_256(&bytes);
                self.submit(bytes).await?;
                Ok(hex_text(&hash.0).into())
            }
            "state_call" if params.required(0, "text", Value::as_str)? == author::VALIDATE => {
                self.validate(params.bytes(1)?, params.block(2)?).await
            }
            "author_pendingExtrinsics" => {
                let waiting = self.pending().await?;
                let show = move |view: &View<'_>| {
                    let edition = Edition::of(view);
                    Ok(waiting.iter().map(|transaction| hex_text(&edition.show(transaction))).collect())
                };
                self.read(show).await
            }
            // The other methods are grouped by their prefix.
            method => match method.split('_').next() {
                Some("system" | "chainSpec") => self.system(method).await,
                Some("chain") => self.chain(params).await,
                Some("state") => self.state(params).await,
                _ => self.subtensor(params).await,
            },
        }
    }

    /// Answers the methods that describe the node and its network.
    async fn system(&self, method: &str) -> Answer {
        let context = &self.context;
        let head = || self.read(|view| Ok(view.head()?));

        Ok(match method {
            "system_name" => "taonet".into(),
            "system_version" => env!("CARGO_PKG_VERSION").into(),
            "system_chain" | "chainSpec_v1_chainName" => context.genesis.id().into(),
            "chainSpec_v1_genesisHash" => hex_text(&context.genesis_hash.0).into(),
            "system_chainType" => if context.genesis.is_dev() { "Development" } else { "Local" }.into(),
            "system_properties" | "chainSpec_v1_properties" => {
                json!({ "ss58Format": 42, "tokenDecimals": 9, "tokenSymbol": "TAO" })
            }
            "system_health" => self.health(),
            "system_localPeerId" => peer_id(context.node).into(),
            "system_localListenAddresses" => self.listening.iter().map(Address::to_string).collect(),
            "system_reservedPeers" => json!([]),
            "system_nodeRoles" => {
                json!([if head().await?.authorities.power(&context.node) > 0 { "Authority" } else { "Full" }])
            }
            // The endpoint does not know how far its peers are, so the next two give this node's last block.
            "system_syncState" => {
                let height = head().await?.height;
                json!({ "startingBlock": context.genesis.height, "currentBlock": height, "highestBlock": height })
            }
            "system_peers" => {
                let head = head().await?;
                let show = |peer: &AccountId| {
                    let id = peer_id(*peer);
                    let hash = hex_text(&head.id.0);
                    let roles = if head.authorities.power(peer) > 0 { "AUTHORITY" } else { "FULL" };
                    json!({ "peerId": id, "roles": roles, "bestHash": hash, "bestNumber": head.height })
                };
                context.peers().iter().map(show).collect()
            }
            _ => return Err(errors::unknown_method(method)),
        })
    }

    pub(super) fn health(&self) -> Value {
        let peers = self.context.peers().len();
        json!({ "peers": peers, "isSyncing": false, "shouldHavePeers": peers > 0 })
    }

    /// Answers the methods that read blocks.
    async fn chain(self: &Arc<Self>, params: &Params<'_>) -> Answer {
        let endpoint = Arc::clone(self);
        let head_hash = |view: &View<'_>| Ok(hex_text(&view.head()?.id.0).into());

        match params.method {
            // A block is final as soon as it exists.
            "chain_getFinalizedHead" => self.read(head_hash).await,
            "chain_getBlockHash" => {
                // The client gives one height or a list of them, and gets the answer in the same form.
                let heights = |value: &Value| match as_number(value) {
                    Some(height) => Some((vec![height], false)),
                    None => as_list(value, as_number)
                        .filter(|all| all.len() <= MAX_HEIGHTS)
                        .map(|all| (all, true)),
                };
                let expected = format!("a block number, or a list of at most {MAX_HEIGHTS} block numbers");
                let Some((heights, is_list)) = params.optional(0, &expected, heights)? else {
                    return self.read(head_hash).await;
                };

                let read = move |view: &View<'_>| {
                    Ok(heights
                        .into_iter()
                        .map(|height| endpoint.block_hash(view, height))
                        .collect::<Answer>())
                };
                let mut hashes = self.read(read).await??;

                Ok(if is_list { hashes } else { hashes[0].take() })
            }
            // `chain_getBlock` or `chain_getHeader`.
            method => {
                let hash = params.block(0)?;
                let get = if method == "chain_getBlock" { blocks::block } else { blocks::header };
                let read = move |view: &View<'_>| match blocks::height(view, &endpoint.context, hash)? {
                    Some(height) => {
                        endpoint.parents.note(view, height)?;
                        Ok(get(view, &endpoint.context, height)?.into())
                    }
                    None => Ok(Value::Null),
                };

                self.read(read).await
            }
        }
    }

    /// The hash of a block; `null` if it is still to come. A block that is deleted or from before a fork is an error,
    /// because clients take `null` for the last block.
    fn block_hash(&self, view: &View<'_>, height: u64) -> Answer {
        let first = self.context.genesis.height;
        match blocks::hash(view, &self.context, height)? {
            None if height < first => Err(errors::before_fork(height, first)),
            None if height < view.head()?.height => Err(errors::discarded(format!("block {height}"))),
            hash => Ok(hash.map(|hash| hex_text(&hash.0)).into()),
        }
    }

    /// Runs `read` on a snapshot of the database. The read may wait for its turn, but is never refused. The number of
    /// waiting reads is still limited, because each connection has only one read at a time.
    pub(super) fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&View<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> BoxFuture<'_, Answer<T>> {
        // Because of the box, the code below is compiled once for each type of answer, not for each caller.
        let read: Box<dyn FnOnce(&View<'_>) -> _ + Send> = Box::new(read);
        Box::pin(self.reader.read_for_stream(read).err_into())
    }
}

/// The name of a node in libp2p, which ends each of its addresses.
fn peer_id(node: AccountId) -> String {
    let address = Address::tcp(([0; 4], 0).into()).of_node(node).to_string();
    address.rsplit('/').next().unwrap_or_default().to_owned()
}
