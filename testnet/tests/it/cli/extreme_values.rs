//! No call ends a node, and no reader breaks on one: every call and every event, with the smallest, the largest and odd
//! values in each field.

mod readers;
mod values;

use crate::support::home::{Home, nodes, run, text};
use readers::Readers;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    path::Path,
    sync::atomic::{AtomicUsize, Ordering},
};
use taonet_api::{
    ApiError, Client,
    proto::{RevertRequest, mine_request::Until},
};
use taonet_chain::{
    BatchMode, Body, Call, Event, Hash, Inner, Keypair, MAX_TRANSACTION_BYTES, Outcome, Transaction,
    calls::can_have_many_entries,
    ethereum::{self, Address, DEV_CHAIN_ID, DEV_KEYS, Message},
    params::{Param, Scope},
};
use taonet_consensus::Store;
use taonet_node::{NodeConfig, store::RocksStore};
use taonet_subnets::amount::Tao;
use values::{Cases, IPV6, account, cases};

const UP: &str = "--name lab --nodes 1 --blocks manual --no-sync --bare --sdk-port 0 --runtime 608";

/// The tempo of the subnet.
const TEMPO: u64 = 20;

/// The cost of one batch, so that several fit into a block.
const BATCH_COST: u64 = 60_000;

/// How many blocks the cases of one call get.
const MAX_BLOCKS: usize = 10;

/// A network in which //Alice governs, owns the subnet, and is a neuron with stake. So most calls can succeed.
struct Lab {
    readers: Readers,
    client: Client,
    key: Keypair,
    /// The name and the result of each call that `taonet calls` has listed.
    seen: BTreeSet<(String, String)>,
    _home: Home,
}

impl Lab {
    async fn start() -> Result<Lab, ApiError> {
        let home = Home::new();
        let network = home.up(&Vec::from_iter(UP.split(' ')));
        let client = Client::connect(text(&nodes(&network)[0], "rpc")).await?;
        let (key, readers) = (Keypair::from_uri("//Alice").expect("a URI"), Readers::of(&home, &network));
        let (alice, amount) = (key.account(), Tao::whole(1_000));
        let lab = Lab { readers, client, key, seen: BTreeSet::new(), _home: home };
        for call in [
            Call::DevSetSubnetOwner { netuid: 1, owner: alice },
            Call::BurnedRegister { netuid: 1, hotkey: alice },
            Call::AddStake { hotkey: alice, netuid: 1, amount },
            Call::AddStake { hotkey: alice, netuid: 0, amount },
            Call::DevFund {
                account: Address::from_hex(DEV_KEYS[0].0).expect("an address").account(),
                amount,
            },
        ] {
            lab.client.signer(lab.key.clone()).submit(call).await?;
        }
        lab.mine(TEMPO + 1).await?;
        lab.client.checkpoint("start", false).await?;
        Ok(lab)
    }

    /// Returns the new height, or `None` if a call has taken the node's seat.
    async fn mine(&self, blocks: u64) -> Result<Option<u64>, ApiError> {
        let mut reports = match self.client.mine(Until::Blocks(blocks), &[]).await {
            Err(error) if error.sentence == taonet_consensus::Error::NoQuorum.to_string() => return Ok(None),
            reports => reports?,
        };
        while reports.message().await?.is_some() {}
        Ok(Some(self.client.control().await?.height))
    }

    /// Has the calls refused, dropped and failed, and then executed if they can be. Most travel in batches.
    async fn send(&self, calls: &[Call]) -> Result<(), ApiError> {
        let mut next = self.client.signer(self.key.clone()).sign(Call::PokeDeposit).await?.body;
        let submit = async |body: Body| self.client.submit(&Transaction::sign(&self.key, body)).await.is_ok();
        let too_much = Inner::new(Call::Transfer { to: account("//Bob"), amount: Tao::MAX });
        let failing = |calls: &Vec<Inner>| Call::Batch {
            calls: calls.iter().cloned().chain(too_much.clone()).collect(),
            mode: BatchMode::All,
        };
        let batches = batches(calls);
        let is_alone = |call: &&Call| call.is_development() || can_have_many_entries(call);
        for call in
            batches.iter().map(failing).chain(calls.iter().filter(|one| one.is_development()).cloned())
        {
            let body = Body { call, ..next.clone() };
            // The log has the second refusal only after the next block.
            for _ in 0..2 {
                assert!(!submit(Body { genesis: Hash::ZERO, ..body.clone() }).await);
            }
            // The tip lets the second replace the first.
            let is_taken = submit(body.clone()).await | submit(Body { tip: Tao::whole(1), ..body }).await;
            next.nonce += u64::from(is_taken);
        }
        let forced = batches.into_iter().map(|calls| Call::Batch { calls, mode: BatchMode::Force });
        let alone = calls.iter().filter(is_alone).chain(calls.last()).filter(|one| !one.is_development());
        for call in forced.chain(alone.cloned()) {
            let body = Body { call, ..next.clone() };
            let _ = self.client.dry_run(&Transaction::sign(&self.key, body.clone())).await;
            next.nonce += u64::from(submit(body).await);
        }
        Ok(())
    }

    /// Reads a block, and its last two transactions.
    async fn read_block(&mut self, height: u64) {
        let extrinsics = self.readers.block(height);
        self.readers.text(&format!("query block {height}"));
        self.readers.view(&format!("block/{height}"));
        let block = self.client.block_at(height).await.unwrap_or_default();
        for (transaction, extrinsic) in block.transactions.iter().rev().zip(extrinsics.iter().rev()).take(2) {
            self.readers.text(&format!("explain transaction {}", transaction.id));
            self.readers.view(&format!("transaction/{}", transaction.id));
            self.readers.ask("payment_queryInfo", json!([extrinsic]));
            self.readers.ask("author_submitExtrinsic", json!([extrinsic]));
        }
    }

    /// Whether //Alice can still do what she could at the start, the node can make blocks, and no call waits.
    async fn is_sound(&self) -> Result<bool, ApiError> {
        let (hotkey, amount) = (self.key.account(), Tao::whole(1_000));
        let calls = [
            Call::AddStake { hotkey, netuid: 1, amount },
            Call::SetGuardian { guardian: None },
            Call::SetSubnetIdentity { netuid: 1, identity: Box::default() },
            Call::SetCommitment { netuid: 1, fields: Vec::new() },
        ];
        let calls = calls.into_iter().filter_map(Inner::new).collect();
        let probe =
            self.client.signer(self.key.clone()).sign(Call::Batch { calls, mode: BatchMode::All }).await?;
        let status = self.client.status().await?;
        let has_seat = status.authorities.iter().all(|one| one.account == status.node_id);
        Ok(has_seat
            && status.mempool == 0
            && self.client.dry_run(&probe).await.is_ok_and(|forecast| forecast.error.is_none()))
    }

    /// Sends calls, and reads them. Then, if they have spoiled the network or `is_last`, lets an epoch run on what all
    /// calls have left, reads the state, and goes back to the start.
    async fn try_calls(&mut self, subject: &str, calls: &[Call], is_last: bool) {
        let tried = async {
            self.send(calls).await?;
            let first = self.client.control().await?.height + 1;
            // Costly calls need several blocks.
            for _ in 0..MAX_BLOCKS {
                let Some(height) = self.mine(1).await? else { break };
                self.read_block(height).await;
                if self.client.status().await?.mempool == 0 {
                    break;
                }
            }
            let rows = self.readers.calls(first);
            self.seen.extend(rows.iter().map(|row| (text(row, "call").into(), text(row, "result").into())));
            if !is_last && self.is_sound().await? {
                return Ok(());
            }
            self.mine(TEMPO).await?;
            self.readers.state();
            let now = self.client.control().await?;
            let (name, branch, offset_ms) = ("start".into(), now.branch + 1, now.offset_ms);
            self.client.revert(RevertRequest { name, branch, offset_ms, dry_run: false }).await
        };
        let tried: Result<(), ApiError> = tried.await;
        self.readers.search_logs(subject);
        assert!(tried.is_ok(), "after {subject}: {tried:?}\n{:#?}", self.readers.faults);
    }

    fn has_seen(&self, call: &str, result: &str) -> bool {
        self.seen.contains(&(call.to_owned(), result.to_owned()))
    }
}

/// Divides the calls that can be in a batch among batches that a node takes.
fn batches(calls: &[Call]) -> Vec<Vec<Inner>> {
    let (mut all, mut bytes, mut cost) = (Vec::<Vec<Inner>>::new(), 0, 0u64);
    for inner in calls.iter().cloned().filter_map(Inner::nested) {
        let (own_bytes, own_cost) = (borsh::object_length(&inner).expect("encoded"), inner.call().cost());
        (bytes, cost) = (bytes + own_bytes, cost.saturating_add(own_cost));
        match all.last_mut().filter(|_| bytes < MAX_TRANSACTION_BYTES * 3 / 4 && cost < BATCH_COST) {
            Some(last) => last.push(inner),
            None => {
                (bytes, cost) = (own_bytes, own_cost);
                all.push(vec![inner]);
            }
        }
    }
    all
}

fn assert_no_faults(readers: &Readers) {
    assert!(readers.faults.is_empty(), "{:#?}", readers.faults);
}

/// Tries one of four parts of the table of calls.
async fn try_part(part: usize) {
    let mut lab = Lab::start().await.expect("a network");
    let all = Vec::from_iter(Call::one_of_each().skip(part).step_by(4));
    for call in &all {
        let Cases { single, whole } = cases(borsh::to_vec(call).expect("encoded")[0]).expect("a call");
        let mut calls: Vec<Call> = [single, whole].concat();
        // After this call, the network could neither mine nor revert.
        calls.retain(|case| *case != Call::DevRestrict { enabled: true });
        lab.try_calls(call.name(), &calls, all.last() == Some(call)).await;
    }
    assert_no_faults(&lab.readers);
    let lacking = |results: &[&str]| {
        // The list has the calls inside a call in its place.
        let names = all.iter().filter(|call| call.inner_calls().is_none()).map(Call::name);
        Vec::from_iter(names.filter(|name| !results.iter().any(|result| lab.has_seen(name, result))))
    };
    for results in [&["refused"][..], &["dropped"], &["failed", "executed"]] {
        assert_eq!(lacking(results), [""; 0], "never {results:?}");
    }
    let never = lacking(&["executed"]);
    println!("never executed: {never:?}");
    assert!(never.len() < all.len() * 3 / 4, "too few calls have succeeded");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
async fn exhaustive_the_first_quarter_of_all_calls_passes_every_reader() {
    try_part(0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
async fn exhaustive_the_second_quarter_of_all_calls_passes_every_reader() {
    try_part(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
async fn exhaustive_the_third_quarter_of_all_calls_passes_every_reader() {
    try_part(2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
async fn exhaustive_the_last_quarter_of_all_calls_passes_every_reader() {
    try_part(3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
async fn exhaustive_every_parameter_at_its_bounds_passes_every_reader() {
    let mut lab = Lab::start().await.expect("a network");
    type Bound = fn(&Param) -> i128;
    let bounds: [(&str, Bound); 4] = [
        ("below the minimum", |_| i128::MIN),
        ("above the maximum", |_| i128::MAX),
        ("the minimum", |param| param.min),
        ("the maximum", |param| param.max),
    ];
    for (subject, bound) in bounds {
        let set = |param: &Param| {
            let netuid = (!matches!(param.scope, Scope::Network)).then_some(1);
            Call::SetParam { netuid, param: param.id, value: bound(param) }
        };
        lab.try_calls(subject, &Vec::from_iter(Param::all().map(set)), true).await;
    }
    assert_no_faults(&lab.readers);
    assert!(lab.has_seen("set_param", "executed") && lab.has_seen("set_param", "failed"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
async fn exhaustive_extreme_transactions_of_ethereum_pass_every_reader() {
    let mut lab = Lab::start().await.expect("a network");
    let secret = hex::decode(&DEV_KEYS[0].1[2..]).expect("hex").try_into().expect("a key");
    let price = lab.readers.ask("eth_gasPrice", json!([]));
    let max_fee = u128::from_str_radix(&price.as_str().expect("a price")[2..], 16).expect("a number");
    let Cases { single, whole } = cases::<Call>(5).expect("a call");
    let message = |call: &Call| match call {
        Call::Ethereum { message } => (**message).clone(),
        _ => panic!("{} is no transaction of Ethereum", call.name()),
    };
    let (usual, first, mut executed) = (message(&whole[0]), lab.mine(1).await.expect("mined"), 0);
    for mut message in single.iter().chain(&whole).map(message) {
        // The usual values of these fields would have it refused.
        if message.gas_limit == usual.gas_limit {
            message.gas_limit = 1_000_000;
        }
        if message.max_fee == usual.max_fee {
            message.max_fee = max_fee;
        }
        let nonce = lab.readers.ask("eth_getTransactionCount", json!([DEV_KEYS[0].0, "latest"]));
        let nonce = u64::from_str_radix(&nonce.as_str().expect("a nonce")[2..], 16).expect("a number");
        let raw =
            ethereum::sign(secret, nonce, Message { chain_id: DEV_CHAIN_ID, ..message }).expect("a key");
        let hash = lab.readers.ask("eth_sendRawTransaction", json!([format!("0x{}", hex::encode(raw))]));
        if !hash.is_null() {
            lab.readers.ask("eth_getTransactionByHash", json!([hash]));
            let height = lab.mine(1).await.expect("mined").expect("a height");
            lab.read_block(height).await;
            executed += 1;
        }
    }
    lab.readers.command(&format!("calls {} --since {}", DEV_KEYS[0].0, first.expect("a height")));
    lab.readers.search_logs("Ethereum");
    assert_no_faults(&lab.readers);
    assert!(executed > 0);
}

/// Most events cannot be caused with extreme values, so they are written into the node's database.
#[test]
#[ignore = "exhaustive: use --ignored, or make test SUITE=exhaustive"]
fn exhaustive_every_event_passes_every_reader() {
    let home = Home::new();
    let network = home.up(&Vec::from_iter(UP.split(' ')));
    run(&home, "dev mine 1");
    run(&home, "down --keep");
    let all = Vec::from_iter((0..=u8::MAX).filter_map(cases::<Event>));
    let documented =
        include_str!("../../../../docs/book/events.md").lines().filter(|line| line.starts_with("| "));
    assert_eq!(all.len(), documented.filter(|row| row.as_bytes()[2].is_ascii_digit()).count());
    let events = Vec::from_iter(all.into_iter().flat_map(|Cases { single, whole }| [single, whole].concat()));
    let config = NodeConfig::load(Path::new(text(&nodes(&network)[0], "dir"))).expect("a node");
    let mut store = RocksStore::open(&config.database(), &config.genesis, config.history()).expect("a store");
    let first = store.head().height + 1;
    // A view of the explorer has 100 events.
    for events in events.chunks(100) {
        let head = store.head();
        let mut next = store.block(head.height).expect("a block");
        (next.block.header.height, next.block.header.parent) = (head.height + 1, head.id);
        (next.certificate.height, next.certificate.value) = (head.height + 1, next.block.id());
        let (changes, delta, receipts) = Default::default();
        let (root, authorities) = (head.state_root, head.authorities);
        store.commit(
            &next,
            &Outcome { root, changes, delta, receipts, events: events.into(), authorities },
            &[],
        );
    }
    let last = store.head().height;
    store.sync_wal();
    drop(store);

    let mut readers = Readers::of(&home, &run(&home, "up -d --name lab --no-sync")["network"]);
    let mut listed = 0;
    for height in first..=last {
        readers.block(height);
        readers.view(&format!("block/{height}"));
        let block = readers.command(&format!("query block {height}"));
        let is_whole = |event: &&Value| event["name"] != "" && event["fields"].is_object();
        listed += block["events"].as_array().into_iter().flatten().filter(is_whole).count();
    }
    readers.command(&format!("query events --from {first} --to {last}"));
    readers.ask("eth_getLogs", json!([{ "fromBlock": "earliest" }]));
    for line in ["explain stake alice", "explain removal", "explain removal alice -u 1", "history -u 1"] {
        readers.command(line);
    }
    readers.search_logs("events");
    assert_no_faults(&readers);
    assert_eq!(listed, events.len());
}

#[test]
fn an_address_is_a_number_if_json_can_hold_it_and_otherwise_text() {
    let home = Home::new();
    home.up(&["--nodes", "1", "--blocks", "instant", "--no-sync", "--bare"]);
    for (ip, shown) in
        [("10.0.0.1", json!(0x0a00_0001)), ("::2", json!(2)), ("2001:db8::1", json!("2001:db8::1"))]
    {
        let axon = &run(&home, &format!("axon set -u 1 -k m1 --ip {ip} --port 8091"))["arguments"]["axon"];
        assert_eq!((&axon["ip"], &axon["port"]), (&shown, &json!(8091)));
    }
    let is_ipv6 =
        |call: &Call| matches!(call, Call::ServeAxon { axon, .. } if (axon.ip, axon.ip_type) == (IPV6, 6));
    assert!(cases::<Call>(50).expect("a call").whole.iter().any(is_ipv6), "no case has such an address");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_node_goes_on_if_its_log_breaks() {
    let home = Home::new();
    let network = home.up(&["--name", "lab", "--nodes", "1", "--blocks", "instant", "--no-sync", "--bare"]);
    run(&home, "down --keep");
    let four = account("//Four");
    static BROKEN_LINES: AtomicUsize = AtomicUsize::new(0);
    taonet_node::refusals::name_signers(move |signer| {
        (*signer == four).then(|| panic!("planted fault {}", BROKEN_LINES.fetch_add(1, Ordering::Relaxed)))
    });
    let mut config = NodeConfig::load(Path::new(text(&nodes(&network)[0], "dir"))).expect("a node");
    (config.settings.rpc.address, config.settings.p2p.listen) = (([127, 0, 0, 1], 0).into(), Vec::new());
    let node = taonet_node::spawn(config).await.expect("it starts");
    let signer = node.client().expect("a client").signer(Keypair::from_uri("//Four").expect("a URI"));
    let pay = |amount| Call::Transfer { to: account("//Bob"), amount };
    let failed = signer.execute(pay(Tao::MAX)).await.expect("it is in a block");
    assert_eq!(failed.error.expect("it has failed").name, "InsufficientBalance");
    let weights = Call::SetWeights { netuid: 9, uids: vec![0], values: vec![1], version_key: 0 };
    assert_ne!(signer.submit(weights).await.expect_err("it is refused").number, 0);
    assert_eq!(signer.execute(pay(Tao::whole(1))).await.expect("it is in a block").error, None);
    node.stop().await.expect("it has not failed");
    assert!(BROKEN_LINES.load(Ordering::Relaxed) >= 2, "the failure and the refusal are not logged");
}
