//! Tests of the light client, against a real node and against every kind of forged answer.

use crate::{Fixture, account, balance, key, transfer};
use taonet_api::{ApiError, Client, client::LightClient, proto, trusted_block::TrustedBlock};
use taonet_chain::{
    Authority, BlockError, Call, Certificate, CertifiedHeader, Code, DevOptions, Genesis, Hash, Network,
    Vote, VoteKind,
    ledger::accounts::{balance_key, balance_of_value},
    state::tree::Proof,
};
use taonet_subnets::amount::Tao;

const NETWORK: &str = "light-client";

fn genesis() -> Genesis {
    Genesis::dev(DevOptions { id: NETWORK.into(), authorities: 1, ..DevOptions::default() })
}

/// Changes the authority set by giving the only authority a new voting power.
async fn change_authorities(client: &Client, power: u64) {
    let authorities = vec![Authority { id: key(&DevOptions::authority_uri(0)).account(), power }];
    let signer = client.signer(key("//Alice"));
    let submitted = signer.submit(Call::SetAuthorities { authorities }).await.expect("accepted");
    let done = client.wait_for_transaction(&submitted.id, submitted.wait_until).await.expect("executed");
    assert_eq!(done.error, None, "{done:?}");
}

async fn pay(client: &Client) {
    let submitted = client.signer(key("//Bob")).submit(transfer(5)).await.expect("accepted");
    client.wait_for_transaction(&submitted.id, submitted.wait_until).await.expect("executed");
}

fn unverified(error: &BlockError) -> ApiError {
    let sentence = format!("failed to verify the node's response: {error}");
    let remedy = "Check that the genesis belongs to this network, then ask another node.";
    ApiError::new(Code::PolicyViolation, "NotBelieved", sentence, remedy)
}

#[tokio::test(flavor = "multi_thread")]
async fn from_the_genesis_alone_balances_are_proven_over_changes_of_authorities() {
    let fixture = Fixture::new(NETWORK);
    let node = fixture.start().await;
    let client = Client::connect(&node.address().to_string()).await.expect("connected");
    client.wait_for_height(1).await.expect("a block");
    let mut light = LightClient::at_genesis(client.clone(), &genesis()).expect("a genesis");
    let (before, nothing) = light.balance(&account("//receiver")).await.expect("proven");
    assert_eq!(nothing, Tao::ZERO, "the proof shows that the account does not exist");
    pay(&client).await;
    change_authorities(&client, 7).await;
    change_authorities(&client, 9).await;
    let (header, five) = light.balance(&account("//receiver")).await.expect("proven");
    assert_eq!(five, Tao::whole(5));
    assert_eq!(balance(&client, "//receiver").await, Tao::whole(5).units());
    assert!(header.height > before.height);
    // A past value is proven too, with the header of its block.
    let then = light.value(&balance_key(&account("//receiver")), Some(before.height)).await.expect("proven");
    assert_eq!((then.value, &then.header), (None, &before));
    // A client that trusts a block needs no earlier blocks.
    let trusted = TrustedBlock { height: before.height, id: before.id() };
    let mut later = LightClient::at_block(client.clone(), genesis().hash(), trusted);
    assert_eq!(later.balance(&account("//receiver")).await.expect("proven").1, Tao::whole(5));
    // For a value at the trusted block itself, the client does not need to check signatures.
    let mut only = LightClient::at_block(client.clone(), genesis().hash(), trusted);
    let then = only.value(&balance_key(&account("//receiver")), Some(before.height)).await.expect("proven");
    assert_eq!((then.value, &then.header), (None, &before));
    let wrong = TrustedBlock { height: before.height, id: Hash([9; 32]) };
    let mut wrong = LightClient::at_block(client.clone(), genesis().hash(), wrong);
    let refused = wrong.balance(&account("//Bob")).await.expect_err("another chain");
    assert_eq!(refused, unverified(&BlockError::NotTheAnchor));
    let missing = light.value(b"key", Some(1_000_000)).await.expect_err("a future height");
    assert_eq!(missing.name, "NotFound");
    node.stop().await.expect("stopped");
}

/// Certifies a header with the key of the only authority.
fn certify(certified: &mut CertifiedHeader, branch: u32) {
    let header = &certified.header;
    let network = Network { genesis: header.genesis, branch };
    let place = (header.height, 0, VoteKind::Precommit);
    let vote = Vote::sign(&key(&DevOptions::authority_uri(0)), &network, place, Some(header.id()));
    let signatures = vec![(vote.voter, vote.signature)];
    certified.certificate = Certificate { height: header.height, round: 0, value: header.id(), signatures };
}

/// The parts of a response, which the test then corrupts.
struct Answer {
    certified: CertifiedHeader,
    value: Option<Vec<u8>>,
    proof: Proof,
}

#[tokio::test(flavor = "multi_thread")]
async fn every_false_answer_is_refused_with_its_reason() {
    let fixture = Fixture::new(NETWORK);
    let node = fixture.start().await;
    let client = Client::connect(&node.address().to_string()).await.expect("connected");
    client.wait_for_height(1).await.expect("a block");
    let first = client.prove(b"", Some(1)).await.expect("an answer");
    let first: CertifiedHeader = borsh::from_slice(&first.header).expect("a header");
    change_authorities(&client, 7).await;
    // The block that changes the authority set is still signed by the old set, so wait for one more block.
    let height = client.status().await.expect("a status").height;
    client.wait_for_height(height + 1).await.expect("a block");
    let asked = balance_key(&account("//Bob"));
    let honest = client.prove(&asked, None).await.expect("an answer");
    assert!(balance_of_value(honest.value.as_deref()).is_some_and(|balance| !balance.is_zero()));
    type Corrupt = fn(&mut Answer, &CertifiedHeader);
    let cases: [(&str, Corrupt, BlockError); 9] = [
        ("an altered value", |answer, _| answer.value = Some(vec![1; 8]), BlockError::Proof),
        ("a value reported as absent", |answer, _| answer.value = None, BlockError::Proof),
        ("an altered proof", |answer, _| answer.proof.siblings[3].0[0] ^= 1, BlockError::Proof),
        (
            "an altered state root",
            |answer, _| answer.certified.header.state_root = Hash([1; 32]),
            BlockError::OtherBlock,
        ),
        ("no certificate", |answer, _| answer.certified.certificate.signatures.clear(), BlockError::NoQuorum),
        (
            "a forged signature",
            |answer, _| answer.certified.certificate.signatures[0].1.0[0] ^= 1,
            BlockError::CertificateSignature,
        ),
        (
            "a header of another branch",
            |answer, _| certify(&mut answer.certified, 1),
            BlockError::CertificateSignature,
        ),
        (
            "a header that names the old authority set",
            |answer, first| {
                answer.certified.header.authorities = first.header.authorities;
                certify(&mut answer.certified, 0);
            },
            BlockError::OtherAuthorities,
        ),
        (
            "a header of another network",
            |answer, _| {
                answer.certified.header.genesis = Hash::ZERO;
                certify(&mut answer.certified, 0);
            },
            BlockError::OtherNetwork,
        ),
    ];
    let mut light = LightClient::at_genesis(client.clone(), &genesis()).expect("a genesis");
    for (name, spoil, expected) in cases {
        let mut answer = Answer {
            certified: borsh::from_slice(&honest.header).expect("a header"),
            value: honest.value.clone(),
            proof: borsh::from_slice(&honest.proof).expect("a proof"),
        };
        spoil(&mut answer, &first);
        let spoiled = proto::ProvenValue {
            height: honest.height,
            header: borsh::to_vec(&answer.certified).expect("a header"),
            value: answer.value,
            proof: borsh::to_vec(&answer.proof).expect("a proof"),
            branch: 0,
        };
        let refused = light.verify(&asked, None, &spoiled).await.expect_err(name);
        assert_eq!(refused, unverified(&expected), "{name}");
    }
    let elsewhen = light.verify(&asked, Some(honest.height + 1), &honest).await.expect_err("wrong height");
    assert_eq!(elsewhen, unverified(&BlockError::OtherBlock));
    let nonsense = proto::ProvenValue { header: vec![1, 2, 3], ..honest.clone() };
    assert_eq!(light.verify(&asked, None, &nonsense).await.expect_err("not a header").name, "OtherVersion");
    light.verify(&asked, None, &honest).await.expect("the unaltered answer is accepted");
    node.stop().await.expect("stopped");
}

/// The network is not really reverted. Instead, the test signs a header for another branch, as a reverted node would.
#[tokio::test(flavor = "multi_thread")]
async fn after_a_return_to_a_checkpoint_only_a_block_since_then_can_be_trusted() {
    let fixture = Fixture::new(NETWORK);
    let node = fixture.start().await;
    let client = Client::connect(&node.address().to_string()).await.expect("connected");
    client.wait_for_height(2).await.expect("a block");
    let asked = balance_key(&account("//Bob"));
    let trusted = client.prove(&asked, Some(1)).await.expect("an answer");
    let trusted: CertifiedHeader = borsh::from_slice(&trusted.header).expect("a header");
    let trusted = TrustedBlock { height: 1, id: trusted.header.id() };
    let old = client.prove(&asked, Some(2)).await.expect("an answer");
    let mut certified: CertifiedHeader = borsh::from_slice(&old.header).expect("a header");
    certify(&mut certified, 3);
    let header = borsh::to_vec(&certified).expect("a header");
    let new = proto::ProvenValue { header, branch: 3, ..old.clone() };

    let mut light = LightClient::at_genesis(client.clone(), &genesis()).expect("a genesis");
    light.verify(&asked, None, &old).await.expect("proven");
    let reverted = light.verify(&asked, None, &new).await.expect_err("another branch");
    assert!(reverted.name == "TakenBack" && reverted.remedy.contains("--trust"), "{reverted:?}");
    assert!(reverted.sentence.ends_with("on branch 3"), "{reverted:?}");

    let mut light = LightClient::at_block(client.clone(), genesis().hash(), trusted);
    light.verify(&asked, None, &old).await.expect("proven");
    light.verify(&asked, None, &new).await.expect("proven on another branch as well");
    let mixed = proto::ProvenValue { branch: 3, ..old.clone() };
    assert_eq!(light.verify(&asked, None, &mixed).await.expect_err("signed for the old branch"), reverted);
    light.verify(&asked, None, &old).await.expect("the old branch is still accepted");
    node.stop().await.expect("stopped");
}
