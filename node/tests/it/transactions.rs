//! Tests that follow a transaction from signing to execution, and tests of every reason for refusing a transaction.

use crate::{Fixture, account, balance, key, status, transfer};
use taonet_api::{
    ApiError, Client,
    api_error::Paid,
    proto::{ListRawEventsRequest, Production, chain_client::ChainClient},
};
use taonet_chain::{
    Body, Call, CallError, Code, Hash, Proof, Signature, Transaction,
    contracts::{self, Message},
    ethereum::DEV_CHAIN_ID,
};
use taonet_subnets::amount::{RAO_PER_TAO, Tao};

#[tokio::test(flavor = "multi_thread")]
async fn a_transfer_is_executed_and_found_again() {
    let fixture = Fixture::new("transfer");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let executed = client.signer(key("//Alice")).execute(transfer(5)).await.expect("executed");
    assert_eq!((executed.call.as_str(), executed.error.clone()), ("transfer", None));
    assert_eq!(balance(&client, "//receiver").await, 5 * RAO_PER_TAO);
    assert_eq!(executed.events.len(), 1);
    assert_eq!(executed.events[0].name, "Transfer");

    let id = Hash::from_hex(&executed.id).expect("a hash");
    assert_eq!(client.transaction(&id).await.expect("found"), executed);
    let block = client.block_at(executed.height).await.expect("its block");
    assert_eq!(block.transactions, std::slice::from_ref(&executed));
    let hash = Hash::from_hex(&executed.block_hash).expect("a hash");
    assert_eq!(client.block_with_hash(&hash).await.expect("the same block"), block);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_burst_of_one_signer_is_executed_in_its_order() {
    let fixture = Fixture::new("burst");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let signer = client.signer(key("//Alice"));
    let mut submitted = Vec::new();
    for _ in 0..10 {
        submitted.push(signer.submit(transfer(1)).await.expect("accepted"));
    }
    let mut nonces = Vec::new();
    for one in submitted {
        let executed = client.wait_for_transaction(&one.id, one.wait_until).await.expect("executed");
        nonces.push(executed.into_result().expect("succeeded").nonce);
    }
    assert_eq!(nonces, (0..10).collect::<Vec<u64>>());
    assert_eq!(balance(&client, "//receiver").await, 10 * RAO_PER_TAO);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_next_nonce_counts_waiting_transactions() {
    let fixture = Fixture::new("next-nonce");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let mut submitted = Vec::new();
    for nonce in 0..5 {
        // Use a new signer each time, as separate commands would. Each signer must get the nonce from the node.
        let transaction = client.signer(key("//Alice")).sign(transfer(1)).await.expect("signed");
        assert_eq!(transaction.body.nonce, nonce);
        let id = client.submit(&transaction).await.expect("accepted");
        submitted.push((id, transaction.body.valid_until));
    }
    for (id, until) in submitted {
        client.wait_for_transaction(&id, until).await.expect("executed").into_result().expect("succeeded");
    }
    assert_eq!(balance(&client, "//receiver").await, 5 * RAO_PER_TAO);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_call_costs_its_fee_and_says_why() {
    let fixture = Fixture::new("failed-call");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let before = balance(&client, "//Ferdie").await;
    let executed = client.signer(key("//Ferdie")).execute(transfer(1_000_000_000)).await.expect("executed");
    let (id, height, fee) = (executed.id.clone(), executed.height, executed.fee);
    let error = executed.into_result().expect_err("the amount exceeds the balance");
    let paid = Some(Box::new(Paid { id, height, fee }));
    assert_eq!(error, ApiError { paid, ..ApiError::from(CallError::InsufficientBalance) });
    assert!(fee > 0);
    assert_eq!(balance(&client, "//Ferdie").await, before - fee);
    assert_eq!(balance(&client, "//receiver").await, 0);
    node.stop().await.expect("stopped");
}

/// Signs a valid transaction as Alice, and then applies `change` to it.
async fn made_wrong(client: &Client, change: impl FnOnce(&mut Transaction)) -> Transaction {
    let mut transaction = client.signer(key("//Alice")).sign(transfer(1)).await.expect("signed");
    change(&mut transaction);
    transaction
}

/// Returns a change that modifies the body of a transaction and then signs it again.
fn resigned(change: impl FnOnce(&mut Body)) -> impl FnOnce(&mut Transaction) {
    |transaction| {
        let mut body = transaction.body.clone();
        change(&mut body);
        *transaction = Transaction::sign(&key("//Alice"), body);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_transactions_are_refused_each_with_its_reason() {
    let fixture = Fixture::new("refusals");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    client.signer(key("//Alice")).execute(transfer(1)).await.expect("executed");
    let other = account("//Ferdie");
    let wrong = [
        (
            "BadSignature",
            Code::InvalidArgument,
            made_wrong(&client, |tx| tx.proof = Proof::Signature(Signature([7; 64]))).await,
        ),
        ("NonceUsed", Code::InvalidArgument, made_wrong(&client, resigned(|body| body.nonce = 0)).await),
        ("NonceAhead", Code::InvalidArgument, made_wrong(&client, resigned(|body| body.nonce = 2_000)).await),
        (
            "WrongNetwork",
            Code::InvalidArgument,
            made_wrong(&client, resigned(|body| body.genesis = Hash::ZERO)).await,
        ),
        ("Expired", Code::Expired, made_wrong(&client, resigned(|body| body.valid_until = 0)).await),
        (
            "NotYetValid",
            Code::TooEarly,
            made_wrong(&client, resigned(|body| body.valid_from = 1 << 40)).await,
        ),
        (
            "CannotPayFee",
            Code::InsufficientBalance,
            made_wrong(&client, resigned(|body| body.tip = Tao::MAX)).await,
        ),
        (
            "BadSignature",
            Code::InvalidArgument,
            made_wrong(&client, resigned(|body| body.signer = other)).await,
        ),
    ];
    for (name, code, transaction) in wrong {
        let error = client.submit(&transaction).await.expect_err(name);
        assert_eq!((error.name.as_str(), error.code), (name, code), "{error}");
        assert!(!error.remedy.is_empty());
    }
    let waiting = made_wrong(&client, resigned(|body| body.nonce += 1)).await;
    client.submit(&waiting).await.expect("a transaction with a nonce gap is queued");
    assert_eq!(client.submit(&waiting).await.expect_err("a duplicate").name, "Known");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn two_signers_with_one_key_find_the_right_nonce() {
    let fixture = Fixture::new("two-signers");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let (first, second) = (client.signer(key("//Alice")), client.signer(key("//Alice")));
    for signer in [&first, &second, &first, &second] {
        signer.execute(transfer(1)).await.expect("executed").into_result().expect("succeeded");
    }
    assert_eq!(balance(&client, "//receiver").await, 4 * RAO_PER_TAO);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_transaction_does_not_block_the_later_ones_of_its_signer() {
    let fixture = Fixture::new("dropped");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let signer = client.signer(key("//Alice"));
    client.produce(Production::Manual, 0).await.expect("manual production");
    let horizon = client.status().await.expect("a status").height + 2;
    client.produce(Production::Manual, horizon).await.expect("manual production");
    client.wait_for_height(horizon).await.expect("the last block");
    signer.submit(transfer(1)).await.expect("accepted");
    // This fee-free call is invalid. The mempool accepts it for now, and drops it after the preceding transfer has been
    // executed.
    signer.submit(Call::SetCommitment { netuid: 9, fields: Vec::new() }).await.expect("accepted");
    let horizon = client.status().await.expect("a status").height + 3;
    client.produce(Production::Manual, horizon).await.expect("manual production");
    client.wait_for_height(horizon).await.expect("the last block");
    let next = async || client.prepare(&signer.account()).await.expect("a nonce").nonce;
    assert_eq!(next().await, 1);
    signer.submit(transfer(1)).await.expect("accepted");
    assert_eq!(next().await, 2);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_freeze_takes_the_nonce_of_a_waiting_transaction_and_never_expires() {
    let fixture = Fixture::new("freeze");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let signer = client.signer(key("//Alice")).with_tip(Tao::new(7));
    client.produce(Production::Manual, 0).await.expect("manual production");
    let horizon = client.status().await.expect("a status").height + 2;
    client.produce(Production::Manual, horizon).await.expect("manual production");
    client.wait_for_height(horizon).await.expect("the last block");
    signer.submit(transfer(1)).await.expect("accepted");
    for (call, nonce) in [
        (Call::FreezeColdkey { coldkey: account("//Alice") }, 0),
        (Call::DisputeColdkeySwap, 0),
        (Call::FreezeColdkey { coldkey: account("//Bob") }, 1),
        (Call::Vote { proposal: 1, aye: true }, 1),
        (Call::VetoProposal { proposal: 1 }, 1),
    ] {
        let body = signer.sign(call).await.expect("signed").body;
        assert_eq!((body.nonce, body.valid_until, body.tip), (nonce, u64::MAX, Tao::new(7)));
    }
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dry_run_says_what_would_happen_and_changes_nothing() {
    let fixture = Fixture::new("dry-run");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let signer = client.signer(key("//Alice"));
    let good = client.dry_run(&signer.sign(transfer(3)).await.expect("signed")).await.expect("a forecast");
    assert_eq!((good.error, good.events.len()), (None, 1));
    assert!(good.fee > 0);
    let bad = signer.sign(transfer(1 << 30)).await.expect("signed");
    let bad = client.dry_run(&bad).await.expect("a forecast");
    assert_eq!(bad.error.map(|error| error.name), Some("InsufficientBalance".into()));
    assert_eq!(balance(&client, "//receiver").await, 0);
    assert_eq!(client.prepare(&account("//Alice")).await.expect("a nonce").nonce, 0);
    // This call reads every subnet, so it pays an extra fee on top of the fixed fee. The forecast includes the extra
    // fee.
    let call = Call::TryAssociateHotkey { hotkey: account("//Alice") };
    let forecast =
        client.dry_run(&signer.sign(call.clone()).await.expect("signed")).await.expect("a forecast");
    let executed = signer.execute(call).await.expect("executed");
    assert_eq!((forecast.error, forecast.fee), (None, executed.fee));
    assert!(forecast.fee > good.fee);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_contract_has_a_dry_run_and_its_long_logs_end_a_page_of_events() {
    let fixture = Fixture::new("contracts");
    let mut genesis = fixture.config().genesis;
    // The gas limit depends on the slot time. With a shorter slot, the gas would not suffice for a 640 KiB log.
    genesis.timing.slot_ms = 1_000;
    std::fs::write(fixture.folder.path().join("genesis.toml"), genesis.to_toml()).expect("a genesis file");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let creation = |code: &str| {
        let (input, max_fee) = (hex::decode(code).expect("hex digits"), 10_000_000_000);
        let message =
            Message { chain_id: DEV_CHAIN_ID, gas_limit: 12_000_000, max_fee, input, ..Message::default() };
        let bytes = contracts::sign([1; 32], 0, message).expect("a key");
        contracts::decode(genesis.hash(), &genesis.limits, &bytes).expect("it decodes")
    };
    let (reverts, logs_640_kib) = (creation("5f5ffd"), creation("620a00005fa0"));
    let fund = Call::Transfer { to: reverts.body.signer, amount: Tao::whole(1) };
    client.signer(key("//Alice")).execute(fund).await.expect("executed");
    let error = client.dry_run(&reverts).await.expect("a forecast").error;
    assert_eq!(error.map(|error| error.name), Some("ContractReverted".into()));
    let forecast = client.dry_run(&logs_640_kib).await.expect("a forecast");
    let id = client.submit(&logs_640_kib).await.expect("accepted");
    let executed = client.wait_for_transaction(&id, u64::MAX).await.expect("executed");
    assert!((forecast.error, forecast.fee, forecast.events) == (None, executed.fee, executed.events));

    let mut api = ChainClient::connect(format!("http://{}", node.address())).await.expect("connected");
    let page =
        api.list_raw_events(ListRawEventsRequest { last_height: executed.height, numbers: Vec::new() });
    assert_eq!(page.await.expect("a page").into_inner().first_height, executed.height);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_ends_when_the_transaction_can_no_longer_come() {
    let fixture = Fixture::new("waiting");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let height = status(&client).await.height;
    let error = client.wait_for_transaction(&Hash::ZERO, height + 1).await.expect_err("the wait expires");
    assert_eq!((error.name.as_str(), error.code), ("NotExecuted", Code::Expired));
    assert_eq!(client.transaction(&Hash::ZERO).await.expect_err("unknown").code, Code::NotFound);
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn parameters_are_set_by_sudo_alone() {
    let fixture = Fixture::new("parameters");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let param = taonet_chain::params::Param::by_name("tempo").expect("a parameter");
    let call = || Call::SetParam { netuid: Some(1), param: param.id, value: 30 };
    let refused = client.signer(key("//Ferdie")).execute(call()).await.expect("executed").into_result();
    assert_eq!(refused.expect_err("Ferdie is not sudo").code, Code::NotAuthorized);
    client.signer(key("//Alice")).execute(call()).await.expect("executed").into_result().expect("allowed");
    let parameters = client.parameters(Some(1)).await.expect("parameters").parameters;
    let tempo = parameters.iter().find(|parameter| parameter.name == "tempo").expect("listed");
    assert_eq!(tempo.value, "30");
    node.stop().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_with_several_transactions_names_the_refused_ones() {
    let fixture = Fixture::new("several");
    let node = fixture.start().await;
    let client = node.client().expect("a client");
    let (signer, genesis) = (key("//Alice").account(), fixture.config().genesis.hash());
    let sign = |(uri, nonce)| {
        let (tip, call) = (Default::default(), transfer(1));
        Transaction::sign(
            &key(uri),
            Body { signer, nonce, genesis, valid_from: 0, valid_until: u64::MAX, tip, call },
        )
    };
    let all = [("//Alice", 0), ("//Eve", 1), ("//Alice", 1), ("//Alice", 2)].map(sign);
    let refused = client.submit_all(&all).await.expect("an answer").refused;
    assert_eq!((refused.len(), refused[&1].name.as_str()), (1, "BadSignature"));
    client.wait_for_transaction(&all[3].id(), u64::MAX).await.expect("executed");
    let too_many = client.submit_all(&vec![all[0].clone(); 65]).await;
    assert_eq!(too_many.expect_err("above the limit").name, "TooLarge");
    node.stop().await.expect("stopped");
}
