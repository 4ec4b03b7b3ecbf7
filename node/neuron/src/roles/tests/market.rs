//! Tests of paid answers, language models and custom tasks, including miners and model servers that cheat or fail.

use super::{
    super::{
        BuyerArgs, Market,
        chain::GrpcChain,
        customer::Customer,
        miner::{Endpoint, Server, Source},
        protocol::{self, CONNECTION_TIME, HttpRequest, PAYMENT, Question},
        query::Query,
        validator::ValidatorLoop,
    },
    *,
};
use axum::{Json, http::StatusCode, response::IntoResponse};
use futures::future::join_all;
use serde_json::{Value, json};
use std::{
    cell::{Cell, RefCell},
    future::pending,
    time::Duration,
};
use taonet_chain::{
    DevOptions, Genesis,
    roles::{
        axon_info,
        payments::{DEFAULT_MAX_PRICE, DEFAULT_PRICE},
    },
};
use taonet_subnets::neurons::{
    registry::{Json as AnyJson, TaskRegistry},
    task::{Miner, Order, Task, Validator, Verdict},
};

async fn listener() -> (TcpListener, SocketAddr) {
    taonet_api::connections::listen(([127, 0, 0, 1], 0).into()).await.expect("a free port")
}

/// A custom task, in which the answer repeats the challenge.
#[derive(Clone)]
struct Echo;

impl Miner<AnyJson> for Echo {
    fn forward(&mut self, challenge: &String) -> String {
        challenge.clone()
    }
}

impl Validator<AnyJson> for Echo {
    fn forward(&mut self, seed: u64) -> String {
        seed.to_string()
    }

    fn score(&mut self, _: &String, _: &[Option<String>]) -> Vec<Verdict> {
        Vec::new()
    }
}

/// A miner that invents an earlier voucher, and does not sign its answer.
async fn cheat(listener: TcpListener, price: Tao) {
    let forged =
        json!({ "branch": 0, "total": 90_000_000, "question": Hash::ZERO, "signature": "11".repeat(64) });
    let offer =
        json!({ "accepts": [{ "amount": price.units().to_string(), "extra": { "voucher": forged } }] });
    let handle = async |request: HttpRequest| {
        if request.headers().contains_key(PAYMENT) {
            Json(json!({ "answer": 0 })).into_response()
        } else {
            (StatusCode::PAYMENT_REQUIRED, Json(offer.clone())).into_response()
        }
    };
    protocol::serve(&listener, CONNECTION_TIME, handle).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cheating_miner_gets_at_most_one_price_and_the_next_miner_answers() {
    let folder = tempfile::tempdir().expect("a folder");
    let key = |uri| Keypair::from_uri(uri).expect("a URI");
    let genesis = Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() });
    let mut settings = taonet_node::Settings::default();
    settings.p2p.listen = vec!["127.0.0.1:0".into()];
    settings.rpc.address = ([127, 0, 0, 1], 0).into();
    let config = taonet_node::NodeConfig { dir: folder.path().into(), settings, genesis, key: key("//Bob") };
    let node = taonet_node::spawn(config).await.expect("a node");
    let client = taonet_api::Client::connect(&node.address().to_string()).await.expect("a client");

    let published = async |uri| {
        let (listener, address) = listener().await;
        let call = Call::ServeAxon { netuid: NETUID, axon: axon_info(address) };
        client.signer(key(uri)).execute(call).await.expect("published");
        (listener, address)
    };
    let (dear, forger, honest) = tokio::join!(published("//m1"), published("//m2"), published("//m3"));
    let (task, policy) = (TaskRegistry::<AnyJson>::new(Echo).method("echo", Echo), MinerPolicy::by("echo"));
    let source = Source::methods(&task.into(), &policy).expect("a method");
    let server = Server::new(key("//m3"), NETUID, honest.1, policy, source);
    let chain = GrpcChain::new(vec![client.clone()], &key("//m3"));

    let buying = async {
        let market =
            Market::new(client.clone(), key("//Eve"), BuyerArgs { miners: 1, max_price: DEFAULT_MAX_PRICE });
        for count in 1..=2 {
            let purchases = market.buy(&Order::new::<AnyJson>("1", &"42".into())).await.expect("an answer");
            let seen: Vec<_> =
                purchases.into_iter().map(|one| (one.voucher.map(|v| v.total), one.answer)).collect();
            let total = DEFAULT_PRICE.saturating_mul(count);
            assert_eq!(seen, [(None, None), (Some(DEFAULT_PRICE), None), (Some(total), Some(json!(42)))]);
        }
        // A flood of unpaid requests does not overload the miner: each request gets a price offer.
        let miner = Neuron { axon: Some(honest.1), ..Neuron::default() };
        let blank = json!({ "task": AnyJson::NAME, "netuid": NETUID }).to_string();
        for offer in
            join_all((0..64).map(|_| {
                protocol::post(&miner, Vec::new(), &blank, CONNECTION_TIME, protocol::MAX_BODY_BYTES)
            }))
            .await
        {
            assert_eq!(offer.expect("a response").status(), StatusCode::PAYMENT_REQUIRED);
        }
        let channel = Channel { payer: key("//Eve").account(), payee: key("//m3").account(), netuid: NETUID };
        let mut blocks = HeadFollower::new(&chain);
        while chain.channel(channel).await.expect("a channel").collected != DEFAULT_PRICE.saturating_mul(2) {
            assert!(blocks.next().await.height < 400, "the miner does not collect");
        }
    };
    tokio::select! {
        () = cheat(dear.0, Tao::whole(1)) => panic!("the server stopped"),
        () = cheat(forger.0, DEFAULT_PRICE) => panic!("the server stopped"),
        () = miner::serve(&chain, honest.0, &server) => panic!("the server stopped"),
        () = buying => (),
    }
    node.stop().await.expect("stopped");
}

/// A miner that buys two answers for each question.
#[derive(Clone)]
struct Reseller;

impl Miner<AnyJson> for Reseller {
    fn orders(&self, challenge: &String) -> Vec<Order> {
        vec![Order::new::<AnyJson>("1", challenge); 2]
    }

    fn forward(&mut self, challenge: &String) -> String {
        challenge.clone()
    }
}

#[tokio::test]
async fn a_miner_spends_no_more_for_a_customer_than_the_customer_paid() {
    let (reseller, suppliers) = (listener().await, listener().await);
    let at = |uid: u8, address| Neuron {
        axon: Some(address),
        incentive: 1,
        ..neuron(uid.into(), &key(uid), false)
    };
    let (world, _calls) = World::new(vec![at(0, reseller.1), at(1, suppliers.1), at(2, suppliers.1)]);
    let (task, policy) = (TaskRegistry::<AnyJson>::new(Echo).method("buy", Reseller), MinerPolicy::by("buy"));
    let source = Source::methods(&task.into(), &policy).expect("a method");
    let (server, chain) = (Server::new(key(0), NETUID, reseller.1, policy, source), world.seen_by(&key(0)));
    // The suppliers take vouchers and never answer.
    let (price, spent) = (Cell::new(0), Cell::new(0));
    let supply = async |request: HttpRequest| {
        spent.set(spent.get() + if request.headers().contains_key(PAYMENT) { price.get() } else { 0 });
        Json(json!({ "accepts": [{ "amount": price.get().to_string() }] })).into_response()
    };
    let buying = async {
        let (paid, question) =
            (DEFAULT_PRICE.units(), Question::new(AnyJson::NAME, NETUID, "42", CONNECTION_TIME));
        for (asked, expected) in [(DEFAULT_MAX_PRICE.units(), 0), (paid / 2, paid)] {
            price.set(asked);
            let purchase = Customer::of_neuron(&chain, &key(1))
                .buy_from(&at(0, reseller.1), &question, DEFAULT_PRICE)
                .await
                .purchase;
            assert_eq!(spent.take(), expected);
            assert!(purchase.error.is_some_and(|error| error.contains("an upstream miner did not respond")));
        }
    };
    tokio::select! {
        () = protocol::serve(&suppliers.0, CONNECTION_TIME, supply) => panic!("the server stopped"),
        () = miner::serve(&chain, reseller.0, &server) => panic!("the server stopped"),
        () = buying => (),
    }
}

#[tokio::test]
async fn a_slow_failing_or_babbling_model_loses_only_those_questions() {
    let (listener, address) = listener().await;
    let model = async |request: HttpRequest| {
        assert_eq!(request.uri(), "/v1/chat/completions");
        assert_eq!(request.headers()["authorization"], "Bearer secret");
        let body: Value = serde_json::from_slice(request.body()).expect("JSON");
        let say =
            |text: &str| Json(json!({ "choices": [{ "message": { "content": text } }] })).into_response();
        match body["messages"][0]["content"].as_str().and_then(|prompt| prompt.lines().nth(1)) {
            Some("late") => pending().await,
            Some("long") => say(&"yes ".repeat(100_000)),
            Some("fail") => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
            Some("babble") => say("perhaps \u{1b}[2J"),
            _ => say("I say yes."),
        }
    };
    let (base, api_key) = (format!("http://{address}/v1"), Some("secret".to_owned()));
    let endpoint = Endpoint::new(&base, "any".to_owned(), api_key);
    let question = |input| json!({ "input": input, "options": ["no", "yes"] });
    let challenge = json!(["late", "long", "fail", "babble", "good"].map(question)).to_string();

    // The late question uses up all of this time. But the good one has no more, even on a busy computer.
    let time = Duration::from_secs(20);
    tokio::select! {
        () = protocol::serve(&listener, 2 * time, model) => panic!("the server stopped"),
        answer = endpoint.answer(&challenge, time) => {
            assert_eq!(answer.as_deref(), Ok(r#"[{},{},{},{},{"yes":65535}]"#));
        }
    }
}

#[tokio::test]
async fn a_miner_that_is_busy_with_customers_keeps_its_score_in_a_paid_round() {
    let (listener, address) = listener().await;
    let busy = async |request: HttpRequest| match request.headers() {
        headers if headers.contains_key(PAYMENT) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
        headers if headers.contains_key(crate::btauth::header::HOTKEY) => {
            Json(json!({ "answer": 42 })).into_response()
        }
        _ => Json(json!({ "accepts": [{ "amount": "1000" }] })).into_response(),
    };
    let miners = vec![Neuron { axon: Some(address), incentive: 1, ..Neuron::default() }];
    let chain = World::new(Vec::new()).0.seen_by(&key(0));
    let mut query = Query::new(key(0), NETUID, CONNECTION_TIME);
    query.is_dev = true;
    let question = Question::new(AnyJson::NAME, NETUID, "42", CONNECTION_TIME);
    tokio::select! {
        () = protocol::serve(&listener, CONNECTION_TIME, busy) => panic!("the server stopped"),
        mut all = query.send_all(question, miners, Some(Customer::of_neuron(&chain, &key(0)))) => {
            assert_eq!(all.remove(0).result.expect("a reply").answer.as_str(), "42");
        }
    }
}

#[tokio::test]
async fn a_validator_pays_no_miner_without_incentive() {
    let ((listener, address), vouchers) = (listener().await, Cell::new(0));
    let only_take = async |request: HttpRequest| {
        vouchers.set(vouchers.get() + u16::from(request.headers().contains_key(PAYMENT)));
        Json(json!({ "accepts": [{ "amount": "1000" }] })).into_response()
    };
    let miners = [0, 0, 1].map(|incentive| Neuron { axon: Some(address), incentive, ..Neuron::default() });
    let chain = World::new(Vec::new()).0.seen_by(&key(0));
    let mut query = Query::new(key(0), NETUID, CONNECTION_TIME);
    query.is_dev = true;
    let question = Question::new(AnyJson::NAME, NETUID, "42", CONNECTION_TIME);
    tokio::select! {
        () = protocol::serve(&listener, CONNECTION_TIME, only_take) => panic!("the server stopped"),
        _ = query.send_all(question, miners.into(), Some(Customer::of_neuron(&chain, &key(0)))) => (),
    }
    assert_eq!(vouchers.get(), 1);
}

#[tokio::test]
async fn a_customer_who_waits_in_vain_for_the_model_pays_nothing() {
    let (model, axon) = (listener().await, listener().await);
    let base = format!("http://{}/v1", model.1);
    let source = Source::Endpoint(Endpoint::new(&base, "any".to_owned(), None));
    let server = Server::new(key(0), NETUID, axon.1, MinerPolicy::by("any"), source);
    let miner = Neuron { axon: Some(axon.1), ..neuron(0, &key(0), false) };
    let chain = World::new(Vec::new()).0.seen_by(&key(0));
    let buy = async |customer: u8, time| {
        let question = Question::new("beliefs", NETUID, r#"[{"input":"?","options":[]}]"#, time);
        Customer::of_neuron(&chain, &key(customer)).buy_from(&miner, &question, DEFAULT_PRICE).await.purchase
    };
    let second = async {
        let _unanswered = model.0.accept().await.expect("the first customer's prompt");
        for _ in 0..2 {
            let purchase = buy(2, protocol::MAX_WORK_TIME / 4).await;
            assert!(purchase.error.is_some_and(|error| error.contains("is serving another customer")));
            assert_eq!(purchase.voucher.map(|voucher| voucher.total), Some(DEFAULT_PRICE));
        }
    };
    tokio::select! {
        () = miner::serve(&chain, axon.0, &server) => panic!("the server stopped"),
        _ = buy(1, protocol::MAX_WORK_TIME) => panic!("the first purchase ended early"),
        () = second => (),
    }
}

#[tokio::test]
async fn a_model_works_for_one_customer_at_a_time() {
    let (model, axon, prompts) = (listener().await, listener().await, RefCell::new(Vec::new()));
    let note = async |request: HttpRequest| {
        prompts.borrow_mut().push(request.into_body());
        StatusCode::OK.into_response()
    };
    let base = format!("http://{}/v1", model.1);
    let source = Source::Endpoint(Endpoint::new(&base, "any".to_owned(), None));
    let server = Server::new(key(0), NETUID, axon.1, MinerPolicy::by("any"), source);
    let miner = Neuron { axon: Some(axon.1), ..neuron(0, &key(0), false) };
    let chain = World::new(Vec::new()).0.seen_by(&key(0));
    let buy = async |customer: u8| {
        let challenge = json!(vec![json!({ "input": customer.to_string(), "options": [] }); 16]).to_string();
        let question = Question::new("beliefs", NETUID, &challenge, CONNECTION_TIME);
        Customer::of_neuron(&chain, &key(customer))
            .buy_from(&miner, &question, DEFAULT_PRICE)
            .await
            .purchase
            .error
    };
    tokio::select! {
        () = protocol::serve(&model.0, CONNECTION_TIME, note) => panic!("the server stopped"),
        () = miner::serve(&chain, axon.0, &server) => panic!("the server stopped"),
        errors = join_all([1, 2, 3].map(buy)) => assert_eq!(errors, [None, None, None]),
    }
    assert_eq!(prompts.take().chunk_by(PartialEq::eq).count(), 3);
}

#[tokio::test]
async fn neither_a_permit_with_little_stake_nor_a_moved_epoch_makes_a_miner_buy() {
    let (listener, address) = listener().await;
    let (world, mut calls) = World::new((0..3).map(|uid| neuron(uid.into(), &key(uid), uid > 0)).collect());
    let row = |(uid, stake)| PublishedWeights { uid, stake, weights: Vec::new() };
    *world.rows.lock().expect("a lock") = [(1, 1_000), (2, 9)].map(row).into();
    let (task, policy) = (TaskRegistry::<AnyJson>::new(Echo).method("buy", Reseller), MinerPolicy::by("buy"));
    let source = Source::methods(&task.into(), &policy).expect("a method");
    let (server, chain) = (Server::new(key(0), NETUID, address, policy, source), world.seen_by(&key(0)));
    world.subnet().tempo = 26;
    world.block();
    let asking = async {
        calls.recv().await.expect("the miner publishes its address");
        let mut answered = [0; 3];
        for uid in [1, 2].repeat(14) {
            world.subnet().next_epoch += 1;
            world.block();
            let (subnet, mut query) = (world.subnet().clone(), Query::new(key(uid), NETUID, CONNECTION_TIME));
            query.is_dev = true;
            let question = Question::new(AnyJson::NAME, NETUID, "42", CONNECTION_TIME);
            let responses = query.send_all::<View>(question, subnet.neurons[..1].into(), None).await;
            answered[usize::from(uid)] += u32::from(responses[0].result.is_ok());
        }
        answered
    };
    tokio::select! {
        () = miner::serve(&chain, listener, &server) => panic!("the server stopped"),
        // Validator 1 gets its quota of ten answers, and one more answer after the quota is renewed.
        answered = asking => assert_eq!(answered, [0, 11, 0]),
    }
}

#[tokio::test]
async fn neurons_that_publish_the_address_of_a_competitor_do_not_take_its_connections() {
    let ((listener, address), open, most) = (listener().await, Cell::new(0), Cell::new(0));
    let answer = async |_| {
        open.set(open.get() + 1);
        most.set(most.get().max(open.get()));
        // Yield for a while, so that all requests in flight arrive before this one is answered.
        for _ in 0..100 {
            tokio::task::yield_now().await;
        }
        open.set(open.get() - 1);
        Json(json!({ "answer": 42 })).into_response()
    };
    let miners = vec![Neuron { axon: Some(address), ..Neuron::default() }; 64];
    let mut query = Query::new(key(0), NETUID, CONNECTION_TIME);
    query.is_dev = true;
    let question = Question::new(AnyJson::NAME, NETUID, "42", CONNECTION_TIME);
    tokio::select! {
        () = protocol::serve(&listener, CONNECTION_TIME, answer) => panic!("the server stopped"),
        all = query.send_all::<View>(question, miners, None) => assert!(all.iter().all(|one| one.result.is_ok())),
    }
    assert!((2..=16).contains(&most.get()), "{most:?}");
}

#[tokio::test]
async fn a_miner_cannot_compute_the_seed_of_a_round() {
    let ((listener, address), (seeds, mut received)) = (listener().await, mpsc::unbounded_channel());
    let note = async |request: HttpRequest| {
        let question: Question = serde_json::from_slice(request.body()).expect("a question");
        seeds.send(question.challenge.read::<u64>().expect("a seed")).expect("the test waits");
        StatusCode::OK.into_response()
    };
    let miner = Neuron { axon: Some(address), ..neuron(1, &key(1), false) };
    let (world, _calls) = World::new(vec![neuron(0, &key(0), true), miner]);
    world.block();
    let (chain, block) = (world.seen_by(&key(0)), world.heads.borrow().hash);
    let public = world.subnet().validator_view(&Rules::default(), &key(0).account(), block, Vec::new()).seed;
    let (task, query) =
        (TaskRegistry::<AnyJson>::new(Echo).into(), Query::new(key(0), NETUID, CONNECTION_TIME));
    let validator = ValidatorLoop::new(&chain, task, query, Policy::honest(), watch::Sender::default());
    tokio::select! {
        () = protocol::serve(&listener, CONNECTION_TIME, note) => panic!("the server stopped"),
        () = validator.run() => panic!("the validator stopped"),
        seed = received.recv() => assert_ne!(seed, Some(public)),
    }
}
