//! The HTTP server of a miner: `POST /forward` for validators and customers, `GET /health` for monitors.
//!
//! Rules:
//! 1. A request with the headers of [`crate::btauth`] comes from a validator. The server checks the signature (HTTP
//!    status 401 on failure), the validator permit (403) and the rate limit (429), in this order. Then it refuses the
//!    question if the miner's policy skips it (503), if the task is wrong (400), or if no worker is free (503).
//! 2. Every other request comes from a customer, and needs a payment (402). The miner accepts the payment only after
//!    all checks have passed. It keeps the payment even if it then fails to produce an answer.
//! 3. Customers have a separate pool of workers, so they cannot crowd out validators. The miner's *method* (its
//!    algorithm) may learn from questions. A temporary copy of the method answers each customer, so customers cannot
//!    influence what the method learns.
//! 4. Customers and validators share the model server and the *suppliers* (other miners from which this miner buys). To
//!    leave capacity for validators, only one customer at a time may use the model server or the suppliers.
//! 5. The miner has costs for each answer from the model server or from suppliers. An attacker could get a validator
//!    permit cheaply and run up these costs. So these answers are free only for validators with at least 1 % of all
//!    validators' stake. Each such validator gets at most twice as many free answers as an honest validator needs.
//!
//! Start at `Server::handle`. A validator's request goes through `admit`, a customer's through `sell`, and both end in
//! `answer`. The server learns about the subnet from `follow` in `miner.rs`, which calls `update` after each block.
//! Three collaborators keep the state: the `Verifier` checks signatures and remembers requests against replays, the
//! `MinerRole` checks the permit and the rate limit, and the `Seller` checks and keeps the customers' vouchers.

use super::{
    super::{
        activity::Activity,
        axons::Direct,
        chain::{Chain, Subnet},
        customer::Customer,
        json_text::JsonText,
        own,
        protocol::{
            FORWARD, HttpRequest, MAX_OWN_WORK_TIME, MAX_WORK_TIME, Offer, PAYMENT, Payment, Question,
            RECEIPT, Receipt, Reply, encode_header, protect, read_header,
        },
        stopwatch,
    },
    model::Endpoint,
};
use crate::btauth::{ErrorReply, Request, Verifier, header, now_ns};
use axum::{
    Json,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use futures::future::join_all;
use serde_json::json;
use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};
use taonet_api::api_error::escaped;
use taonet_chain::{
    AccountId, Keypair,
    ledger::channels::Channel,
    roles::payments::{ChannelView, Seller, order_budget},
};
use taonet_subnets::{
    amount::Tao,
    neurons::{
        MinerPolicy, MinerRole, PublishedWeights,
        beliefs::Beliefs,
        registry::{AnyMiner, AnyTask},
        task::Task,
    },
};
use taonet_support::locked;
use tokio::{
    sync::{MutexGuard, OwnedSemaphorePermit, Semaphore, watch},
    time::timeout,
};

/// The maximum number of validators' questions that are being answered or wait for their turn. Further questions are
/// refused, because their answers would be too late.
const MAX_VALIDATORS: usize = 16;
/// The maximum number of customers' questions that are answered concurrently, each on its own thread.
const MAX_CUSTOMERS: usize = 8;
/// The maximum number of payment channels that are read from the node at once. Anybody can cause such a read without
/// paying. At the limit, a further read waits instead of failing, so that a flood of unpaid requests cannot make paid
/// requests fail.
const MAX_READS: usize = 16;
/// How long a request waits for the miner's node: for the first state of the subnet, or for the block with a customer's
/// deposit.
const CATCH_UP_TIME: Duration = Duration::from_secs(2);

/// Where the answers of a miner come from.
pub(crate) enum Source {
    /// The name of a task, and a map from method names to the task's methods.
    Methods(&'static str, Mutex<BTreeMap<String, Box<dyn AnyMiner>>>),
    Endpoint(Endpoint),
    /// The name of an author's subnet, and its miners by method.
    Own(&'static str, BTreeMap<String, own::StartedMiner>),
}

impl Source {
    /// Creates a source with the methods that `policy` uses. If `task` lacks one of these methods, returns the name of
    /// that method as the error.
    pub(crate) fn methods(task: &AnyTask, policy: &MinerPolicy) -> Result<Source, String> {
        let mut methods = BTreeMap::new();
        for name in policy.methods() {
            let miner = task.miner(name).ok_or_else(|| name.to_owned())?;
            methods.insert(name.to_owned(), miner);
        }

        Ok(Source::Methods(task.name(), Mutex::new(methods)))
    }

    fn task(&self) -> &'static str {
        match self {
            Source::Methods(task, _) | Source::Own(task, _) => task,
            Source::Endpoint(_) => Beliefs::NAME,
        }
    }
}

/// The server of a miner.
pub(crate) struct Server {
    pub(super) key: Keypair,
    pub(super) netuid: u16,
    pub(super) seller: Mutex<Seller>,
    /// The longest challenge of an author's subnet; `None` for a built-in miner, whose limits are tighter.
    pub(crate) max_bytes: Option<usize>,
    pub(crate) activity: watch::Sender<Activity>,
    /// Whether a test makes the blocks. They then come so fast that the memory of requests would overflow.
    pub(crate) is_under_test: bool,
    source: Source,
    policy: MinerPolicy,
    height: watch::Sender<u64>,
    /// Whether `update` has run. Until then, the server knows no validator.
    knows_subnet: watch::Sender<bool>,
    state: Mutex<State>,
    validators: Arc<Semaphore>,
    customers: Arc<Semaphore>,
    reads: Semaphore,
    /// Locked while a method answers a validator, because each answer may change the method's state.
    learning: tokio::sync::Mutex<()>,
    /// Locked while a customer uses the model server or the suppliers.
    sharing: tokio::sync::Mutex<()>,
}

/// The server's data about validators.
struct State {
    verifier: Verifier,
    role: MinerRole,
    subnet: Subnet,
    /// The number of questions from each neuron. The policy may skip every n-th question. Each sender has its own
    /// count, so that no sender can cause the miner to skip another sender's question.
    questions: BTreeMap<AccountId, u64>,
    /// How many more answers from the model server or from suppliers each validator gets for free, by UID. A validator
    /// without an entry gets none.
    quotas: BTreeMap<u16, u64>,
}

impl Server {
    /// Creates the server of a miner. `published` is the address that the miner publishes on chain.
    pub(crate) fn new(
        key: Keypair,
        netuid: u16,
        published: SocketAddr,
        policy: MinerPolicy,
        source: Source,
    ) -> Self {
        let state = State {
            verifier: Verifier::new(key.account()).starting_at(now_ns()),
            role: MinerRole::new(published),
            subnet: Subnet::default(),
            questions: BTreeMap::new(),
            quotas: BTreeMap::new(),
        };
        Server {
            key,
            netuid,
            seller: Mutex::new(Seller::new(policy.price)),
            max_bytes: None,
            activity: watch::Sender::default(),
            is_under_test: false,
            source,
            policy,
            height: watch::Sender::new(0),
            knows_subnet: watch::Sender::new(false),
            state: Mutex::new(state),
            validators: Arc::new(Semaphore::new(MAX_VALIDATORS)),
            customers: Arc::new(Semaphore::new(MAX_CUSTOMERS)),
            reads: Semaphore::new(MAX_READS),
            learning: tokio::sync::Mutex::default(),
            sharing: tokio::sync::Mutex::default(),
        }
    }

    /// Sets the state of the subnet after a block. Returns the miner's address if the miner must publish it now.
    pub(crate) fn update(&self, subnet: &Subnet) -> Option<SocketAddr> {
        let State { verifier, subnet: known, questions, role, .. } = &mut *locked(&self.state);
        if self.is_under_test {
            *verifier = Verifier::new(self.key.account());
        }

        known.clone_from(subnet);
        questions.retain(|sender, _| subnet.neuron(sender).is_some());
        self.height.send_replace(subnet.height);
        self.knows_subnet.send_replace(true);

        if self.policy.is_offline(subnet.height) {
            return None;
        }
        role.committed(&subnet.miner_view(&self.key.account()))
    }

    /// Renews the validators' quotas of free answers (rule 5). An honest validator asks five questions between two
    /// renewals, and the quota is twice that number.
    pub(crate) fn renew_quotas(&self, validators: &[PublishedWeights]) {
        const QUOTA: u64 = 10;

        // Only validators with at least 1 % of the stake get a quota.
        let total: u128 = validators.iter().map(|validator| u128::from(validator.stake)).sum();
        let large = validators.iter().filter(|validator| u128::from(validator.stake) * 100 >= total);
        locked(&self.state).quotas = large.map(|validator| (validator.uid, QUOTA)).collect();
    }

    /// The author's miner that works at this height, if there is one.
    pub(super) fn own_miner(&self, height: u64) -> Option<&own::StartedMiner> {
        let Source::Own(_, miners) = &self.source else { return None };
        miners.get(self.policy.method_at(height)).filter(|_| !self.policy.is_offline(height))
    }

    /// The channel from a payer to this miner.
    pub(super) fn channel(&self, payer: AccountId) -> Channel {
        Channel { payer, payee: self.key.account(), netuid: self.netuid }
    }

    /// Answers a request. If the miner's method needs answers from suppliers, `buyer` buys them.
    pub(super) async fn handle<C: Chain>(
        &self,
        buyer: &Customer<'_, C>,
        request: HttpRequest,
    ) -> Result<Response, ErrorReply> {
        // A signed request comes from a validator.
        let is_from_validator =
            request.extensions().get::<Direct>().is_some() || request.headers().contains_key(header::HOTKEY);
        if is_from_validator {
            self.wait_for_subnet().await?;
        }

        let height = *self.height.borrow();
        match (request.method().as_str(), request.uri().path()) {
            ("POST", FORWARD) if self.policy.is_offline(height) => Err(busy("this miner is offline")),
            ("POST", FORWARD) if is_from_validator => {
                let sender = self.admit(&request)?;
                // The sender is authenticated now, so a new connection may no longer replace this one.
                let _protected = protect(&request);
                let question = self.read(&request)?;
                let method = self.policy.method_at(height);
                if let Some(miner) = self.own_miner(height) {
                    let request =
                        own::Request { question: question.challenge, validator: sender, block: height };
                    let answer = self.answer_own(miner, method, request);
                    return Ok(Json(self.timed(question.timeout_ms, answer).await?).into_response());
                }

                let permit = acquire(&self.validators)?;
                if self.is_shared(method, &question)? {
                    self.use_quota(&sender)?;
                }

                Ok(Json(self.answer(buyer, method, question, permit, None).await?).into_response())
            }
            ("POST", FORWARD) if matches!(self.source, Source::Own(..)) => Err(not_for_sale()),
            // Any other comes from a customer.
            ("POST", FORWARD) => self.sell(buyer, self.policy.customers_at(height), &request).await,
            (_, FORWARD) => Err(ErrorReply::new(StatusCode::METHOD_NOT_ALLOWED, "not_post", "use POST")),
            (_, "/health") => Ok(Json(json!({
                "task": self.source.task(),
                "method": self.policy.method_at(height),
                "policy": self.policy.to_string(),
                "netuid": self.netuid,
                "hotkey": self.key.account(),
                "height": height,
            }))
            .into_response()),
            _ => Err(ErrorReply::new(StatusCode::NOT_FOUND, "not_found", "use POST /forward")),
        }
    }

    /// After a restart, the miner's address is already on chain, so a validator may ask before the first `update`.
    async fn wait_for_subnet(&self) -> Result<(), ErrorReply> {
        let mut knows_subnet = self.knows_subnet.subscribe();
        let waited = timeout(CATCH_UP_TIME, knows_subnet.wait_for(|knows| *knows)).await;
        waited.map(drop).map_err(|_| busy("this miner is starting and has not loaded the metagraph yet"))
    }

    /// Authenticates a validator's request, and updates the counters that the rate limit and the policy use.
    fn admit(&self, request: &HttpRequest) -> Result<AccountId, ErrorReply> {
        let target = request.uri().path_and_query().map_or("/", |target| target.as_str());
        let signed = Request { method: request.method().as_str(), target, body: request.body() };
        let header = |name: &'static str| request.headers().get(name).and_then(|value| value.to_str().ok());

        // The sender must be a neuron that has signed this request, has a permit, and keeps the rate limit.
        let State { verifier, subnet, questions, role, .. } = &mut *locked(&self.state);
        let sender = match request.extensions().get::<Direct>() {
            Some(direct) => verifier.admit_unsigned(direct.sender, direct.receiver)?,
            None => {
                verifier.verify_of(&signed, header, now_ns(), |sender| subnet.neuron(sender).is_some())?
            }
        };
        match role.admit(subnet.asker(&sender)) {
            // An author's validator may have many questions for each miner. The verifier limits their rate.
            Err(taonet_subnets::Error::TooManyRequests) if matches!(self.source, Source::Own(..)) => {}
            admitted => admitted?,
        }

        let count = questions.entry(sender).or_default();
        *count = count.saturating_add(1);
        // `u64::MAX` turns off the policy's check of the timeout, because `answer` really waits for `slow_ms`.
        if !self.policy.answers(*count, u64::MAX) {
            return Err(busy("this miner skipped this question"));
        }

        Ok(sender)
    }

    /// Takes one free answer from a validator's quota.
    fn use_quota(&self, sender: &AccountId) -> Result<(), ErrorReply> {
        let State { subnet, quotas, .. } = &mut *locked(&self.state);
        let quota = subnet.asker(sender).and_then(|caller| quotas.get_mut(&caller.uid));

        let Some(left) = quota.filter(|left| **left > 0) else {
            let message = "your quota of free requests is used up; try again later, or pay per request";
            return Err(ErrorReply::new(StatusCode::TOO_MANY_REQUESTS, "no_quota", message));
        };
        *left -= 1;
        Ok(())
    }

    /// Checks a challenge, and returns whether its answer needs the model server or suppliers.
    fn is_shared(&self, method: &str, question: &Question) -> Result<bool, ErrorReply> {
        let challenge = question.challenge.as_str();
        let is_shared = match &self.source {
            Source::Methods(_, methods) => {
                locked(methods)[method].orders(challenge).map(|all| !all.is_empty())
            }
            Source::Endpoint(_) => Endpoint::read(challenge).map(|_| true),
            Source::Own(..) => Ok(false),
        };
        is_shared.map_err(bad_question)
    }

    fn read(&self, request: &HttpRequest) -> Result<Question, ErrorReply> {
        let question: Question = serde_json::from_slice(request.body()).map_err(bad_question)?;
        let task = self.source.task();
        let netuid = self.netuid;
        if question.task != task || question.netuid != netuid {
            return Err(bad_question(format!("this miner only serves the task `{task}` of subnet {netuid}")));
        }
        Ok(question)
    }

    /// Serves a customer. A request without a valid payment gets a price offer. Otherwise the miner takes the payment
    /// and answers the question.
    async fn sell<C: Chain>(
        &self,
        buyer: &Customer<'_, C>,
        method: &str,
        request: &HttpRequest,
    ) -> Result<Response, ErrorReply> {
        let question = self.read(request)?;
        let payer = question.payer.unwrap_or_default();
        let mut view = self.read_channel(buyer.chain, payer).await?;

        let offer = |view: &ChannelView, why| Offer::response(view, locked(&self.seller).offer(view), why);
        let Some(Payment { voucher, height }) = read_header(request.headers(), PAYMENT) else {
            return Ok(offer(
                &view,
                "send a voucher in the PAYMENT-SIGNATURE header, or sign the request as a validator",
            ));
        };

        // The customer's deposit may be in a block that this miner's node does not have yet.
        if view.height < height && view.deposit_for(voucher.total).is_some() {
            let _ = timeout(CATCH_UP_TIME, self.height.subscribe().wait_for(|own| *own >= height)).await;
            view = self.read_channel(buyer.chain, payer).await?;
        }

        // Make sure that the miner has capacity before it takes the payment.
        let is_shared = self.is_shared(method, &question)?;
        let turn = async { if is_shared { Some(self.sharing.lock().await) } else { None } };
        let _exclusive = timeout(question.timeout() / 10, turn)
            .await
            .map_err(|_| busy("this miner is serving another customer"))?;
        let permit = acquire(&self.customers)?;

        let (price, _) = locked(&self.seller).offer(&view);
        let accepted = locked(&self.seller).accept(&view, voucher, request.body());
        if let Err(why) = accepted {
            return Ok(offer(&view, why));
        }

        // The receipt proves that this miner gave this answer for this payment.
        let _protected = protect(request);
        let reply = self.answer(buyer, method, question, permit, Some(price)).await?;
        let body = serde_json::to_string(&reply).map_err(broken)?;
        let receipt = encode_header(&Receipt::sign(&self.key, &voucher, body.as_bytes()));
        Ok(([(CONTENT_TYPE.as_str(), "application/json"), (RECEIPT, &receipt)], body).into_response())
    }

    async fn read_channel<C: Chain>(&self, chain: &C, payer: AccountId) -> Result<ChannelView, ErrorReply> {
        let _permit = self.reads.acquire().await;
        chain.channel(self.channel(payer)).await.map_err(|_| busy("this miner cannot reach its node"))
    }

    /// In a test, the miner enforces the validator's timeout, because only it knows how long it has really worked.
    async fn timed(
        &self,
        timeout_ms: Option<u64>,
        answer: impl Future<Output = Result<Reply, ErrorReply>>,
    ) -> Result<Reply, ErrorReply> {
        let Some(timeout_ms) = timeout_ms.filter(|_| self.is_under_test) else { return answer.await };

        // If the policy's delay leaves no time, this ends at once.
        let left = Duration::from_millis(timeout_ms.saturating_sub(self.policy.slow_ms));
        let too_late = || ErrorReply::new(StatusCode::REQUEST_TIMEOUT, "too_slow", "no answer in time");
        stopwatch::timeout(left, answer).await.ok_or_else(too_late)?
    }

    async fn answer_own(
        &self,
        miner: &own::StartedMiner,
        method: &str,
        request: own::Request<JsonText>,
    ) -> Result<Reply, ErrorReply> {
        if self.policy.slow_ms > 0 {
            tokio::time::sleep(Duration::from_millis(self.policy.slow_ms)).await;
        }

        match timeout(MAX_OWN_WORK_TIME, miner.answer(request)).await {
            Ok(Ok(answer)) => Ok(Reply { method: method.to_owned(), answer }),
            Ok(Err(own::Failure::Question(error))) => Err(bad_question(error)),
            Ok(Err(own::Failure::Miner(error))) => Err(broken(error)),
            Err(_) => Err(too_slow(MAX_OWN_WORK_TIME)),
        }
    }

    /// Waits until no other validator's question uses the method. An author's method may wait for I/O, so there the
    /// wait is short, and `None` means that a copy must answer.
    async fn turn_to_learn(&self, question: &Question) -> Option<MutexGuard<'_, ()>> {
        if self.max_bytes.is_none() {
            return Some(self.learning.lock().await);
        }

        let turn = timeout(question.timeout() / 10, self.learning.lock()).await.ok();
        if turn.is_none() {
            tracing::warn!(
                "the miner is busy, so this request uses a copy of its state; any changes to the copy are \
                 discarded"
            );
        }
        turn
    }

    /// Computes an answer. `paid` is the price that a customer paid, or `None` for a validator. Changes to the method's
    /// state are kept only if the question came from a validator.
    async fn answer<C: Chain>(
        &self,
        buyer: &Customer<'_, C>,
        method: &str,
        question: Question,
        permit: OwnedSemaphorePermit,
        paid: Option<Tao>,
    ) -> Result<Reply, ErrorReply> {
        // A fifth of the sender's timeout is left for sending the response.
        let time = question.timeout() * 4 / 5;
        let challenge = question.challenge.as_str().to_owned();
        let learns = paid.is_none();

        let work = async {
            tokio::time::sleep(Duration::from_millis(self.policy.slow_ms)).await;
            let methods = match &self.source {
                Source::Endpoint(model) => return model.answer(&challenge, time).await.map_err(bad_question),
                Source::Methods(_, methods) => methods,
                Source::Own(..) => return Err(not_for_sale()),
            };

            // Work on a copy of the method, which replaces the original only after a validator's question.
            let turn = if learns { self.turn_to_learn(&question).await } else { None };
            let mut miner = locked(methods)[method].clone();

            // Some methods first buy answers from other miners.
            let orders = miner.orders(&challenge).map_err(bad_question)?;
            let budget = order_budget(paid, orders.len());
            let bought =
                join_all(orders.iter().map(|order| buyer.supply(self.key.account(), order, budget, time)))
                    .await;

            // Fail instead of giving an incomplete answer. The customer may really be a validator, and would then give
            // the incomplete answer a low score. If the validator gets an error, it asks again with a signed request.
            if !learns && bought.contains(&None) {
                return Err(busy("an upstream miner did not respond"));
            }

            // Move the permit into the thread, because the thread keeps running even if the sender disconnects.
            let work = move || (miner.answer(&challenge, &bought), miner, permit);
            let (answer, miner, _) = tokio::task::spawn_blocking(work).await.map_err(broken)?;
            if turn.is_some() {
                locked(methods).insert(method.to_owned(), miner);
            }
            answer.map_err(bad_question)
        };

        let limit = if learns && self.max_bytes.is_some() { MAX_OWN_WORK_TIME } else { MAX_WORK_TIME };
        let answer = timeout(limit, work).await.map_err(|_| too_slow(limit))??;
        let json = answer.parse::<JsonText>().map_err(|error| {
            broken(format!("its answer is not JSON ({error}): {}", escaped(&answer, 400)))
        })?;
        Ok(Reply { method: method.to_owned(), answer: json })
    }
}

fn acquire(workers: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, ErrorReply> {
    Arc::clone(workers).try_acquire_owned().map_err(|_| busy("too many questions at once"))
}

fn bad_question(what: impl ToString) -> ErrorReply {
    ErrorReply::new(StatusCode::BAD_REQUEST, "bad_question", what)
}

fn not_for_sale() -> ErrorReply {
    ErrorReply::new(
        StatusCode::FORBIDDEN,
        "no_permit",
        "this miner answers only signed requests from validators",
    )
}

fn too_slow(limit: Duration) -> ErrorReply {
    busy(&format!("the answer took too long: the limit is {limit:?}"))
}

fn busy(what: &str) -> ErrorReply {
    ErrorReply::new(StatusCode::SERVICE_UNAVAILABLE, "busy", format!("{what}; try again later"))
}

fn broken(what: impl ToString) -> ErrorReply {
    tracing::error!("the miner failed to answer: {}", what.to_string());
    ErrorReply::new(
        StatusCode::INTERNAL_SERVER_ERROR,
        "broken",
        "this miner has a bug; see its log for details",
    )
}

impl From<taonet_subnets::Error> for ErrorReply {
    fn from(error: taonet_subnets::Error) -> ErrorReply {
        use taonet_subnets::Error;
        let (status, name) = match error {
            Error::Parse(_) => return bad_question(error),
            Error::NotRegistered => (StatusCode::FORBIDDEN, "not_registered"),
            Error::NoPermit => (StatusCode::FORBIDDEN, "no_permit"),
            Error::TooManyRequests => (StatusCode::TOO_MANY_REQUESTS, "too_many_requests"),
        };
        ErrorReply::new(status, name, error)
    }
}
