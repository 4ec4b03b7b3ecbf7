//! `taonet miner`: publishes its address on chain, answers validators, and sells answers to customers.
//!
//! Two tasks run on one thread: the [`server`] answers, and [`follow`] tells it each new state of the subnet,
//! publishes the address, and collects payments.
//!
//! A miner whose policy is offline publishes nothing, and immediately answers that it is busy. For validators that is
//! like a closed port, but faster.
//!
//! Rules for a miner's own model, which is any server with the chat-completions interface, such as Ollama or vLLM:
//! 1. Each question is one request, with only the fields that all these servers know.
//! 2. A reply that contains a JSON object of shares is that belief. Otherwise the first option in the reply is the
//!    answer. For a question without options, the whole reply is the answer.
//! 3. A reply that is late, too long or unreadable is an empty belief. The other questions still get their answers.

mod server;

pub(super) use server::{Server, Source};

use super::{
    RoleArgs,
    chain::{Chain, HeadFollower, Subnet},
    customer::Customer,
    invalid, name, open,
    protocol::{self, exchange},
    subnet_name,
};
use crate::{ApiError, api_error::escaped, client::Access, connections::locked, error::Error, node::listen};
use axum::{
    body::Body,
    http::{self, Uri},
    response::IntoResponse,
};
use futures::{
    StreamExt,
    stream::{self, FuturesUnordered},
};
use serde_json::{Value, json};
use std::{collections::VecDeque, env, net::SocketAddr, time::Duration};
use taonet_chain::{AccountId, Call, roles::axon_info};
use taonet_subnets::{
    ParseError,
    neurons::{
        MinerPolicy,
        beliefs::{Belief, Beliefs, GAP, Question, subnets::BuiltIn, words},
        registry::AnyTask,
        task::Task,
    },
};
use tokio::{net::TcpListener, time::Instant};

/// The arguments of a miner.
#[derive(Clone, Debug, clap::Args)]
pub struct MinerArgs {
    /// The arguments of every role.
    #[command(flatten)]
    pub role: RoleArgs,
    /// A method of the subnet's task, such as sides for text, nearest for see, or two-opt for tour.
    #[arg(long, env = "TAONET_METHOD", value_name = "METHOD")]
    pub method: Option<String>,
    /// Answer with your own model instead: a server with the chat-completions interface, such as
    /// http://127.0.0.1:11434/v1. It gets OPENAI_API_KEY if that is set.
    #[arg(long, value_name = "URL", value_parser = base_url)]
    pub endpoint: Option<String>,
    /// The name of the model on that server. Without --endpoint, the server is OPENAI_BASE_URL.
    #[arg(long, value_name = "NAME")]
    pub model: Option<String>,
    /// Behavior policy, such as price:0.002, slow:900, skips:4, offline:100..200 or drift:100=sweep, joined with +. A
    /// method in the policy overrides --method.
    #[arg(long, env = "TAONET_POLICY", value_name = "POLICY", default_value = "honest")]
    pub policy: MinerPolicy,
    /// The address to listen on; port 0 takes a free port.
    #[arg(long, env = "TAONET_LISTEN", value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    pub listen: SocketAddr,
    /// The address to publish, if validators reach this miner at another address than it listens on.
    #[arg(long, env = "TAONET_EXTERNAL", value_name = "ADDRESS")]
    pub external: Option<SocketAddr>,
}

/// Checks the URL of a model server. A URL without a path gets the usual `/v1`.
fn base_url(text: &str) -> Result<String, &'static str> {
    let base = text.trim_end_matches('/').trim_end_matches("/chat/completions");
    let url = base.parse().ok().filter(|url: &Uri| matches!(url.scheme_str(), Some("http" | "https")));
    let url = url.ok_or("use a URL such as http://127.0.0.1:11434/v1")?;
    Ok(if url.path() == "/" { format!("{base}/v1") } else { base.to_owned() })
}

impl MinerArgs {
    /// The policy with its method, and the source of the answers on the subnet with this name.
    fn source(self, subnet: &str, task: Option<AnyTask>) -> Result<(MinerPolicy, Source), Error> {
        let MinerArgs { mut policy, method, endpoint, model, .. } = self;
        if endpoint.is_some() || model.is_some() {
            if subnet == "tour" {
                return Err(invalid(
                    "a model cannot answer on the subnet `tour`",
                    "Choose a subnet such as `text`.",
                ));
            }
            let base = endpoint.or_else(|| base_url(&env::var("OPENAI_BASE_URL").ok()?).ok());
            let base = base.ok_or_else(|| invalid("the model has no server", "Name one with --endpoint."))?;
            policy.method = model.unwrap_or_else(|| "default".to_owned());
            let (model, api_key) = (policy.method.clone(), env::var("OPENAI_API_KEY").ok());
            return Ok((
                policy,
                Source::Endpoint(Endpoint { base, model, api_key, subnet: BuiltIn::named(subnet) }),
            ));
        }
        let task = task.or_else(|| AnyTask::of_subnet(subnet, None).ok()).unwrap_or_else(AnyTask::tour);
        if policy.method.is_empty() {
            policy.method = method.unwrap_or_else(|| task.default_method().to_owned());
        }
        let source = Source::methods(&task, &policy).map_err(|method| {
            let known: Vec<&str> = task.methods().collect();
            invalid(format!("unknown method `{method}`"), &format!("Use one of: {}.", known.join(", ")))
        })?;
        Ok((policy, source))
    }
}

/// Runs until an error that cannot be repaired.
pub(super) async fn run(args: MinerArgs, access: &Access, task: Option<AnyTask>) -> Result<(), Error> {
    let (key, chain) = open(&args.role, access)?;
    let (listener, address) = listen(args.listen).await?;
    let (published, netuid) = (args.external.unwrap_or(address), args.role.netuid);
    let (policy, source) = args.source(&subnet_name(&chain, netuid).await, task)?;
    tracing::info!(
        "hotkey {} mines on subnet {netuid} with `{policy}`, and listens on {address}",
        name(&key.account())
    );
    serve(&chain, listener, &Server::new(key, netuid, published, policy, source)).await;
    Ok(())
}

/// Answers questions and follows the chain forever.
pub(super) async fn serve<C: Chain>(chain: &C, listener: TcpListener, server: &Server) {
    let buyer = Customer::of_neuron(chain, &server.key);
    let handle = async |request| server.handle(&buyer, request).await.into_response();
    tokio::join!(protocol::serve(&listener, protocol::CONNECTION_TIME, handle), follow(chain, server));
}

/// Tells the server each new state of the subnet, publishes its address, and collects its payments.
async fn follow<C: Chain>(chain: &C, server: &Server) {
    /// Collections in progress: half of the transactions that one account can have in the mempool.
    const MAX_COLLECTIONS: usize = 32;
    let (mut follower, mut due) = (HeadFollower::new(chain), VecDeque::new());
    let mut subnet = Subnet { tempo: u64::MAX, ..Subnet::default() };
    let (mut publishing, mut collecting) = (FuturesUnordered::new(), FuturesUnordered::new());
    let mut renewed_at = None;
    loop {
        tokio::select! {
            head = follower.next() => match chain.subnet(server.netuid).await {
                Ok(new) => {
                    if new.next_epoch != subnet.next_epoch {
                        log_incentive(&new, server);
                    }
                    subnet = new;
                    // Five honest rounds take one tempo, and at most 250 blocks.
                    if renewed_at.is_none_or(|at| subnet.height.abs_diff(at) >= subnet.tempo.min(250))
                        && let Ok(validators) = chain.rows(server.netuid).await
                    {
                        server.renew_quotas(&validators);
                        renewed_at = Some(subnet.height);
                    }
                    let address = server.update(&subnet).filter(|_| publishing.is_empty());
                    publishing.extend(address.map(|address| publish(chain, server.netuid, address)));
                }
                Err(error) => {
                    tracing::warn!("cannot read subnet {}: {error}", server.netuid);
                    // Payments can be collected even after the subnet is dissolved.
                    subnet.height = head.height;
                }
            },
            Some(()) = publishing.next() => (),
            Some(result) = collecting.next() => if let Err(error) = result {
                tracing::warn!("cannot collect a payment: {error}");
            },
        }
        if due.is_empty() {
            due.extend(locked(&server.seller).due(&subnet));
        }
        let next = due.drain(..due.len().min(MAX_COLLECTIONS - collecting.len()));
        collecting.extend(next.map(|payer| collect(chain, server, payer, subnet.alpha_price)));
    }
}

/// Logs the result of the last epoch.
fn log_incentive(subnet: &Subnet, server: &Server) {
    let (netuid, height, name) = (server.netuid, subnet.height, name(&server.key.account()));
    match subnet.neuron(&server.key.account()) {
        Some(me) if me.registered_at.saturating_add(subnet.tempo) >= subnet.next_epoch => {
            tracing::info!(
                "block {height}: {name} is new; its first epoch runs in block {}",
                subnet.next_epoch
            );
        }
        Some(me) if me.incentive == 0 => {
            tracing::info!(
                "block {height}: no pay in the last epoch; see `taonet explain neuron {name} -u {netuid}`"
            );
        }
        Some(me) => {
            let percent = f64::from(me.incentive) * 100.0 / f64::from(u16::MAX);
            tracing::info!("block {height}: {name} earns {percent:.1} % of the miners' pay");
        }
        None => tracing::warn!("{name} has no UID: run `taonet subnets register -u {netuid} -H {name}`"),
    }
}

async fn collect<C: Chain>(chain: &C, server: &Server, payer: AccountId, price: u64) -> Result<(), ApiError> {
    let view = chain.channel(server.channel(payer)).await?;
    let Some(call) = locked(&server.seller).collect(&view, price) else { return Ok(()) };
    chain.execute(call).await.inspect(|()| tracing::info!("collected what customer {} paid", name(&payer)))
}

async fn publish<C: Chain>(chain: &C, netuid: u16, address: SocketAddr) {
    match chain.execute(Call::ServeAxon { netuid, axon: axon_info(address) }).await {
        Ok(()) => tracing::info!("published on chain: validators can now ask it at {address}"),
        Err(error) => tracing::warn!("cannot publish {address}: {error} {}", error.remedy),
    }
}

/// Requests in progress for one challenge. Local servers work on about this many at once.
const MAX_IN_PROGRESS: usize = 4;
/// The most bytes of a response: many times what the token limits allow.
const MAX_RESPONSE_BYTES: usize = 64 * 1024;
/// The most characters of a reply that become an answer.
const MAX_ANSWER_CHARS: usize = 2_000;
/// The most bytes of a question with its options, so that one prompt cannot occupy a model for long.
const MAX_QUESTION_BYTES: usize = 2_000;

/// A server with a model.
pub(crate) struct Endpoint {
    /// The URL without `/chat/completions`.
    pub(crate) base: String,
    pub(crate) model: String,
    pub(crate) api_key: Option<String>,
    /// The subnet whose question starts each prompt. On other subnets the input is the whole prompt.
    pub(crate) subnet: Option<&'static BuiltIn>,
}

impl Endpoint {
    /// Reads a challenge, and checks the length of its questions.
    fn read(challenge: &str) -> Result<Vec<Question>, ParseError> {
        let questions = Beliefs::read_challenge(challenge)?;
        let are_short =
            questions.iter().all(|one| one.input.len() + one.options.join(", ").len() <= MAX_QUESTION_BYTES);
        are_short.then_some(questions).ok_or_else(|| ParseError::expected("questions of at most 2000 bytes"))
    }

    /// Answers as many questions of a challenge as `time` allows.
    pub(crate) async fn answer(&self, challenge: &str, time: Duration) -> Result<String, ParseError> {
        let (questions, deadline) = (Endpoint::read(challenge)?, Instant::now() + time);
        let ask = async |(at, question)| (at, self.ask(question, deadline).await);
        let mut replies =
            stream::iter(questions.iter().enumerate()).map(ask).buffer_unordered(MAX_IN_PROGRESS);
        let (mut beliefs, mut errors) = (vec![Belief::default(); questions.len()], Vec::new());
        while let Some((at, reply)) = replies.next().await {
            match reply {
                Ok(reply) => beliefs[at] = belief(&reply, &questions[at]),
                Err(error) => errors.push(error),
            }
        }
        if let Some(first) = errors.first() {
            let (failed, all) = (errors.len(), questions.len());
            tracing::warn!("{} failed {failed} of {all} questions: {}", self.base, escaped(first, 200));
        }
        Ok(Beliefs::write_answer(&beliefs))
    }

    async fn ask(&self, question: &Question, deadline: Instant) -> Result<String, String> {
        let time = deadline.checked_duration_since(Instant::now()).ok_or("no answer in time")?;
        let body = json!({
            "model": self.model,
            "temperature": 0,
            "max_tokens": if question.options.is_empty() { 256 } else { 16 },
            "messages": [{ "role": "user", "content": self.prompt(question) }],
        });
        let mut request = http::Request::post(format!("{}/chat/completions", self.base));
        if let Some(key) = &self.api_key {
            request = request.header("authorization", format!("Bearer {key}"));
        }
        let response = exchange(request, Body::from(body.to_string()), time, MAX_RESPONSE_BYTES).await?;
        let reply: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let content = reply["choices"][0]["message"]["content"].as_str().map(str::to_owned);
        content.ok_or_else(|| {
            format!("status {}: {}", response.status(), String::from_utf8_lossy(response.body()))
        })
    }

    fn prompt(&self, Question { input, options }: &Question) -> String {
        let question = self.subnet.map_or("", |subnet| subnet.question);
        let prompt = match options.join(", ").as_str() {
            "" if input.contains(GAP) => format!("{question} Answer with one word.\n{input}"),
            "" => input.clone(),
            options => {
                format!("{question} Answer with one of the options in the last line.\n{input}\n{options}")
            }
        };
        prompt.trim_start().to_owned()
    }
}

/// The belief in the reply of a model.
fn belief(reply: &str, question: &Question) -> Belief {
    // Reasoning models write their thoughts first.
    let reply = reply.rsplit("</think>").next().unwrap_or_default().trim();
    let object = reply.find('{').zip(reply.rfind('}')).and_then(|(start, end)| reply.get(start..=end));
    if let Some(belief) = object.and_then(|object| serde_json::from_str(object).ok()) {
        return belief;
    }
    if question.options.is_empty() && !reply.is_empty() {
        return Belief::sure(&reply.chars().take(MAX_ANSWER_CHARS).collect::<String>());
    }
    let option = |word| question.options.iter().find(|option| option.eq_ignore_ascii_case(word));
    words(reply).find_map(option).map(|option| Belief::sure(option)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_questions_are_refused() {
        let read = |bytes: usize, options: usize| {
            Endpoint::read(&json!([{ "input": "x".repeat(bytes), "options": vec![""; options] }]).to_string())
                .is_ok()
        };
        assert_eq!([read(2_000, 0), read(2_001, 0), read(0, 2_000)], [true, false, false]);
    }

    #[test]
    fn a_reply_becomes_a_belief() {
        let table = [
            ("Head.", "he head", Belief::sure("head")),
            ("<think>he?</think> It is 'head', not he", "he head", Belief::sure("head")),
            ("```json\n{\"he\": 0.2, \"head\": 0.8}\n```", "he head", Belief::new([("he", 1), ("head", 4)])),
            ("} ahead {", "he head", Belief::default()),
            (" Any text {at all}. ", "", Belief::sure("Any text {at all}.")),
            ("", "", Belief::default()),
        ];
        for (reply, options, expected) in table {
            let question =
                Question { input: String::new(), options: words(options).map(Into::into).collect() };
            assert_eq!(belief(reply, &question), expected, "{reply}");
        }
    }
}
