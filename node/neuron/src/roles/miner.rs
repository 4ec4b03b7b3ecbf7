//! `taonet miner`: publishes its address on chain, answers validators, and sells answers to customers.
//!
//! Two tasks run on one thread. The [`server`] answers requests. [`follow`] passes each new state of the subnet to the
//! server, publishes the address, and collects payments.
//!
//! `run` sets both up. They share the `Server`, and with it the `Seller` (in the crate `chain`), which keeps each
//! customer's last *voucher*: the signed total that the customer owes. The server gives vouchers to the seller, and
//! `follow` asks the seller which of them to redeem on chain. Vouchers are kept only in memory.
//!
//! A policy (`--policy`) can make the miner simulate an outage. The miner then publishes nothing, and answers every
//! question at once with a "busy" error. As with a closed port, validators get the error without waiting for a timeout.

mod address;
mod model;
mod server;
mod thinking;

pub(super) use model::Endpoint;
pub(super) use server::{Server, Source};

use super::{
    activity::Activity,
    chain::{Chain, HeadFollower, Owners, RoleArgs, Subnet, invalid, name, open, pastable, subnet_name},
    customer::Customer,
    own,
    protocol::{self, CONNECTION_TIME, ENVELOPE_BYTES, Job, MAX_BODY_BYTES, MAX_OWN_WORK_TIME},
    work::{Work, built_in_task, task_name, tasks_with},
};
use axum::response::IntoResponse;
use futures::{StreamExt, stream::FuturesUnordered};
use model::{ApiKeys, FIELDS_VARIABLE, base_url};
use std::{
    collections::{BTreeMap, VecDeque},
    env,
    net::SocketAddr,
};
use taonet_api::{ApiError, client::Access, connections::listen, error::Error};
use taonet_chain::{AccountId, Call, Keypair, keys::DEV_ACCOUNTS, roles::axon_info};
use taonet_subnets::neurons::{MinerPolicy, beliefs::subnets::BuiltIn, registry::AnyTask};
use taonet_support::locked;
use tokio::{net::TcpListener, sync::mpsc};

/// The arguments of a miner.
#[derive(Clone, Debug, clap::Args)]
pub struct MinerArgs {
    /// The arguments of every role.
    #[command(flatten)]
    pub role: RoleArgs,
    /// The mining method, such as `sides` for the task `text`, `perceptron` for `see`, or `two-opt` for `tour`. The
    /// subnet's name selects the built-in task: text, hear, see, health or see-hear, and tour for any other name.
    #[arg(long, env = "TAONET_METHOD", value_name = "METHOD")]
    pub method: Option<String>,
    /// Mine with your own model, served by the chat-completions server at this URL, such as
    /// http://127.0.0.1:11434/v1. If it needs an API key, set TAONET_ENDPOINT_KEY.
    #[arg(long, value_name = "URL", value_parser = base_url)]
    pub endpoint: Option<String>,
    /// The model to request from the server at --endpoint, or at OPENAI_BASE_URL if --endpoint is omitted. To
    /// override request fields, set TAONET_MODEL_FIELDS to a JSON object; a null value removes the field.
    #[arg(long, value_name = "NAME")]
    pub model: Option<String>,
    /// Behavior policy, such as price:0.002, slow:900, skips:4, offline:100..200 or drift:100=sweep. Combine
    /// several with +. A method in the policy overrides --method.
    #[arg(long, env = "TAONET_POLICY", value_name = "POLICY", default_value = "honest")]
    pub policy: MinerPolicy,
    /// The address to listen on; port 0 picks a free port. If the node is on another computer, the default is
    /// the IP address from which this computer connects to it.
    #[arg(long, env = "TAONET_LISTEN", value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    pub listen: SocketAddr,
    /// The address to publish, if validators cannot reach this miner at its --listen address.
    #[arg(long, env = "TAONET_EXTERNAL", value_name = "ADDRESS")]
    pub external: Option<SocketAddr>,
}

impl MinerArgs {
    /// Returns the miner's policy, and the source from which the miner gets its answers. If the policy names no method,
    /// this function sets the method. `subnet` is the name of the subnet.
    async fn source(
        self,
        subnet: &str,
        work: Work,
        hotkey: AccountId,
    ) -> Result<(MinerPolicy, Source), Error> {
        let MinerArgs { role, mut policy, method, endpoint, model, .. } = self;

        // A language model answers.
        if endpoint.is_some() || model.is_some() {
            if subnet == "tour" {
                return Err(invalid(
                    "the `tour` subnet does not support mining with a model",
                    "Choose a subnet such as `text`.",
                ));
            }

            let keys = ApiKeys::from_environment();
            let api_key = keys.key_for(endpoint.as_deref());
            let base = match (endpoint, &keys.openai_url) {
                (Some(base), _) => base,
                (None, Some(text)) => {
                    base_url(text).map_err(|remedy| invalid("OPENAI_BASE_URL is not a valid URL", remedy))?
                }
                (None, None) => {
                    return Err(invalid("no model server was given", "Pass the URL with --endpoint."));
                }
            };

            policy.method = model.unwrap_or_else(|| "default".to_owned());
            let mut endpoint = Endpoint::new(&base, policy.method.clone(), api_key);
            endpoint.subnet = BuiltIn::named(subnet);

            if let Some(fields) = env::var(FIELDS_VARIABLE).ok().filter(|fields| !fields.is_empty()) {
                endpoint.fields = serde_json::from_str(&fields).map_err(|error| {
                    let remedy = r#"Use a value such as '{"max_tokens": 64, "temperature": null}'."#;
                    invalid(format!("{FIELDS_VARIABLE} is not a JSON object: {error}"), remedy)
                })?;
            }

            return Ok((policy, Source::Endpoint(endpoint)));
        }

        // Otherwise one of the task's own methods answers.
        if policy.method.is_empty() {
            policy.method = method.unwrap_or_default();
        }
        let task = match work {
            Work::BuiltIn => {
                check_task(&policy, subnet, role.netuid)?;
                tracing::info!("{}", built_in_task(subnet));
                AnyTask::of_subnet(subnet, None).unwrap_or_else(|_| AnyTask::tour())
            }
            Work::Task(task) => task,
            Work::Own { subnet, .. } => return own_source(&subnet, policy, hotkey).await,
        };
        if policy.method.is_empty() {
            task.default_method().clone_into(&mut policy.method);
        }

        let source =
            Source::methods(&task, &policy).map_err(|method| unknown_method(&method, task.methods()))?;
        Ok((policy, source))
    }
}

/// Like [`MinerArgs::source`], for an author's async miners. Each method of the policy gets its own state.
pub(super) async fn own_source(
    subnet: &own::Subnet,
    mut policy: MinerPolicy,
    hotkey: AccountId,
) -> Result<(MinerPolicy, Source), Error> {
    let (first, _) = subnet
        .miners
        .first()
        .ok_or_else(|| invalid("this subnet has no miner defined", "Add one with `Subnet::miner`."))?;
    if policy.method.is_empty() {
        policy.method.clone_from(first);
    }

    let miners = BTreeMap::from_iter(subnet.miners.clone());
    if let Some(method) = policy.methods().find(|method| !miners.contains_key(*method)) {
        return Err(unknown_method(method, miners.keys().map(String::as_str)));
    }

    let mut started = BTreeMap::new();
    for (method, miner) in miners {
        if policy.methods().any(|used| used == method) {
            let miner = miner.start(hotkey).await.map_err(|error| {
                let remedy = "Check the function that initializes the miner's state.";
                invalid(format!("the method `{method}` failed to start: {error}"), remedy)
            })?;
            started.insert(method, miner);
        }
    }
    Ok((policy, Source::Own(subnet.name, started)))
}

/// Refuses a method that belongs to another built-in task than that of the subnet with this name.
fn check_task(policy: &MinerPolicy, subnet: &str, netuid: u16) -> Result<(), Error> {
    let own = task_name(subnet);
    for method in policy.methods() {
        let tasks = tasks_with(method);
        let Some(other) = tasks.first().filter(|_| !tasks.contains(&own)) else { continue };

        let sentence = format!(
            "`{method}` is a method for `{}`, but subnet {netuid} runs the task `{own}`",
            tasks.join("`, `")
        );
        let command =
            pastable(&format!("`taonet subnets set-identity -u {netuid} --subnet-name {other} -k OWNER`"));
        let remedy = format!(
            "Use one of: {}. The subnet's name selects its task, so its owner can choose another: {command}.",
            AnyTask::methods_of(subnet).1.join(", ")
        );
        return Err(invalid(sentence, &remedy));
    }
    Ok(())
}

fn unknown_method<'m>(method: &str, known: impl Iterator<Item = &'m str>) -> Error {
    invalid(
        format!("unknown method `{method}`"),
        &format!("Use one of: {}.", Vec::from_iter(known).join(", ")),
    )
}

/// Runs a miner. Returns only after a fatal error.
pub(super) async fn run(args: MinerArgs, access: &Access, work: Work) -> Result<(), Error> {
    let (key, chain) = open(&args.role, access)?;
    let (listener, address) = listen(args.listen).await?;
    let netuid = args.role.netuid;
    let subnet = subnet_name(&chain, netuid).await;

    // A node has answered, so there is a route to it.
    let published = address::to_publish(address, &args, &chain).await;
    let max_bytes = work.max_bytes();
    let (policy, source) = args.source(&subnet, work, key.account()).await?;
    tracing::info!(
        "hotkey {} is mining on subnet {netuid} with `{policy}`, listening on {address}",
        name(&key.account())
    );

    let mut server = Server::new(key, netuid, published, policy, source);
    server.max_bytes = max_bytes;
    serve(&chain, listener, &server).await;
    Ok(())
}

/// Answers questions and follows the chain forever.
pub(super) async fn serve<C: Chain>(chain: &C, listener: TcpListener, server: &Server) {
    let buyer = Customer::of_neuron(chain, &server.key);
    let handle = async |request| server.handle(&buyer, request).await.into_response();
    let (max_bytes, time) = match server.max_bytes {
        Some(bytes) => (bytes.saturating_add(ENVELOPE_BYTES), CONNECTION_TIME + MAX_OWN_WORK_TIME),
        None => (MAX_BODY_BYTES, CONNECTION_TIME),
    };

    tokio::join!(protocol::serve_up_to(max_bytes, &listener, time, handle), follow(chain, server));
}

/// Like [`serve`], for a miner whose port belongs to a test.
pub(super) async fn serve_jobs<C: Chain>(chain: &C, jobs: mpsc::Receiver<Job>, server: &Server) {
    let buyer = Customer::of_neuron(chain, &server.key);
    let handle = async |request| server.handle(&buyer, request).await.into_response();

    tokio::join!(protocol::respond(jobs, handle), follow(chain, server));
}

/// Passes each new state of the subnet to the server, publishes the miner's address, and collects the miner's payments.
async fn follow<C: Chain>(chain: &C, server: &Server) {
    /// The maximum number of payments that are collected concurrently. Each collection needs a transaction.
    const MAX_COLLECTIONS: usize = 32;

    let mut follower = HeadFollower::new(chain);
    // The customers whose payments are waiting to be collected.
    let mut due = VecDeque::new();
    // A placeholder until the first read. The seller remembers the shortest tempo that it sees, so it must not be
    // 0.
    let mut subnet = Subnet { tempo: u64::MAX, ..Subnet::default() };
    let mut publishing = FuturesUnordered::new();
    let mut committing = FuturesUnordered::new();
    let mut collecting = FuturesUnordered::new();
    let mut renewed_at = None;

    loop {
        tokio::select! {
            head = follower.next() => match chain.subnet(server.netuid).await {
                Ok(new) => {
                    if new.next_epoch != subnet.next_epoch {
                        log_incentive(chain, &new, server).await;
                    }
                    subnet = new;

                    // Renew the validators' quotas of free answers once per tempo, and at least every 250 blocks. An
                    // honest validator asks five rounds of questions in that time.
                    if renewed_at.is_none_or(|at| subnet.height.abs_diff(at) >= subnet.tempo.min(250))
                        && let Ok(validators) = chain.rows(server.netuid).await
                    {
                        server.renew_quotas(&validators);
                        renewed_at = Some(subnet.height);
                    }

                    // Publish the address if the server asks for it, but only one transaction at a time.
                    if let Some(address) = server.update(&subnet)
                        && publishing.is_empty()
                    {
                        publishing.push(publish(chain, server.netuid, address));
                    }
                    if let Some(miner) = server.own_miner(subnet.height)
                        && committing.is_empty()
                    {
                        committing.push(commit(chain, server, miner, subnet.height));
                    }
                }
                Err(error) => {
                    tracing::warn!("failed to read subnet {}: {error}", server.netuid);
                    // Payments can be collected even after the subnet is dissolved.
                    subnet.height = head.height;
                }
            },
            Some(()) = publishing.next() => (),
            Some(()) = committing.next() => (),
            Some(result) = collecting.next() => if let Err(error) = result {
                tracing::warn!("failed to collect a payment: {error}");
            },
        }

        let publications = publishing.len() + committing.len();
        server.activity.send_replace(Activity {
            height: Some(subnet.height),
            publications,
            ..Activity::default()
        });

        // Start as many collections as the limit allows. `Seller::due` restarts the waiting time of each payer that it
        // returns, so those that do not fit yet must stay in `due`.
        if due.is_empty() {
            due.extend(locked(&server.seller).due(&subnet));
        }
        let next = due.drain(..due.len().min(MAX_COLLECTIONS - collecting.len()));
        collecting.extend(next.map(|payer| collect(chain, server, payer, subnet.alpha_price)));
    }
}

/// Logs the result of the last epoch.
async fn log_incentive<C: Chain>(chain: &C, subnet: &Subnet, server: &Server) {
    let netuid = server.netuid;
    let height = subnet.height;
    let hotkey = server.key.account();
    let name = name(&hotkey);

    // Without the owners, the log only says less.
    let owners = chain.owners(netuid, hotkey).await.unwrap_or_default();
    let is_withheld = owners.are_same() || subnet.owner == Some(hotkey);

    match subnet.neuron(&hotkey) {
        // A test registers its miners itself.
        None if server.is_under_test => tracing::info!("block {height}: {name} has no UID"),
        neuron if is_withheld => {
            let rewards = if neuron.is_some() {
                "so its rewards are"
            } else {
                "so even with a UID its rewards would be"
            };
            tracing::warn!(
                "block {height}: {name} belongs to the subnet's owner, {rewards} withheld; mine with a new hotkey \
                 of another coldkey"
            );
        }
        Some(me) if me.registered_at.saturating_add(subnet.tempo) >= subnet.next_epoch => {
            tracing::info!(
                "block {height}: {name} registered recently; its first epoch runs at block {}",
                subnet.next_epoch
            );
        }
        Some(me) if me.incentive == 0 => {
            let command = pastable(&format!("`taonet explain neuron {name} -u {netuid}`"));
            tracing::info!("block {height}: no reward in the last epoch; see {command}");
        }
        Some(me) => {
            let percent = f64::from(me.incentive) * 100.0 / f64::from(u16::MAX);
            tracing::info!("block {height}: {name} earns {percent:.2} % of the miners' emissions");
        }
        None => {
            let coldkey = coldkey_to_register(owners);
            let command = pastable(&format!("`taonet subnets register -u {netuid} -H {name} -k {coldkey}`"));
            tracing::warn!("{name} has no UID: run {command}");
        }
    }
}

/// The `--key` with which to register a miner. The default key would not do, because it often owns the subnet.
fn coldkey_to_register(owners: Owners) -> String {
    const PLACEHOLDER: &str = "COLDKEY";

    if let Some(owner) = owners.of_hotkey {
        // An address cannot sign.
        let name = name(&owner);
        return if name == owner.to_string() { PLACEHOLDER.to_owned() } else { name };
    }

    let is_other =
        |uri: &&str| Keypair::from_uri(uri).is_ok_and(|key| Some(key.account()) != owners.of_subnet);
    DEV_ACCOUNTS
        .into_iter()
        .find(is_other)
        .filter(|_| owners.has_open_accounts)
        .unwrap_or(PLACEHOLDER)
        .to_owned()
}

/// Collects what one customer has paid through a payment channel, if the seller decides to.
async fn collect<C: Chain>(chain: &C, server: &Server, payer: AccountId, price: u64) -> Result<(), ApiError> {
    let view = chain.channel(server.channel(payer)).await?;
    let Some(call) = locked(&server.seller).collect(&view, price) else { return Ok(()) };
    chain.execute(call).await.inspect(|()| tracing::info!("collected payment from customer {}", name(&payer)))
}

/// Publishes the commitment of an author's miner, unless the chain has it. Publishing it again after a restart would
/// change its block, by which validators decide who was first.
async fn commit<C: Chain>(chain: &C, server: &Server, miner: &own::StartedMiner, height: u64) {
    let netuid = server.netuid;
    let committed: own::Result<()> = async {
        let fields = miner.commit(height).await?;
        if fields.is_empty() {
            return Ok(());
        }

        let Some(standing) = chain.standings(netuid).await?.remove(&server.key.account()) else {
            return Ok(());
        };
        if standing.commitment.is_none_or(|stored| stored.fields != fields) {
            chain.execute(Call::SetCommitment { netuid, fields }).await?;
            tracing::info!("published a commitment");
        }
        Ok(())
    }
    .await;

    if let Err(error) = committed {
        tracing::warn!("failed to publish the commitment: {error}");
    }
}

/// Publishes the miner's address on chain, as its axon.
async fn publish<C: Chain>(chain: &C, netuid: u16, address: SocketAddr) {
    match chain.execute(Call::ServeAxon { netuid, axon: axon_info(address) }).await {
        Ok(()) => tracing::info!("published on chain: validators can now reach this miner at {address}"),
        Err(error) => tracing::warn!("failed to publish {address}: {error} {}", pastable(&error.remedy)),
    }
}
