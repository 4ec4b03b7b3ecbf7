//! End-to-end tests of blocks. They cover payments, invalid blocks and invalid transactions. They also check that
//! building and executing a block give the same result.

use crate::{
    AccountId, AxonInfo, Block, BlockError, Body, Call, CallError, Certificate, Event, Evidence, Hash,
    InvalidTransaction, Proof, Transaction, Vote, VoteKind,
    admit::{self, MAX_NONCE_AHEAD},
    authority::Authority,
    beacon::round_secret,
    execute::MAX_EVIDENCE,
    fees,
    ledger::{accounts, authorities, issuance, params::settings, stakes},
    memory::MemoryChain,
    testing::{account, body, chain, change, dev_genesis, key, signed},
};
use taonet_subnets::amount::{Alpha, Tao};

fn pay(to: &str, amount: Tao) -> Call {
    Call::Transfer { to: account(to), amount }
}

fn balance(chain: &MemoryChain, uri: &str) -> Tao {
    accounts::balance(&chain.state, &account(uri))
}

#[test]
fn building_and_executing_agree_on_every_root() {
    let (mut builder, mut follower) = (chain(), chain());
    for height in 1..=12 {
        let transactions = vec![signed(&builder, "//Alice", pay("//Bob", Tao::new(height * 1_000)))];
        let (block, built) = builder.produce(transactions);
        let executed = follower.apply(&block).expect("an honest block");
        assert_eq!(executed.root, built.root);
        assert_eq!(executed.receipts, built.receipts);
        assert_eq!(follower.head, builder.head);
        assert_eq!(follower.tree.root(), block.header.state_root);
        assert_eq!(block.header.timestamp_ms, height * 250);
    }
}

#[test]
fn blocks_and_headers_survive_encoding() {
    let mut chain = chain();
    let transaction = signed(&chain, "//Alice", pay("//Bob", Tao::whole(1)));
    let (block, outcome) = chain.produce(vec![transaction.clone()]);
    let bytes = borsh::to_vec(&block).expect("encoding cannot fail");
    assert_eq!(borsh::from_slice::<Block>(&bytes).expect("the bytes decode"), block);
    assert_eq!(transaction.size(), borsh::to_vec(&transaction).expect("encoding cannot fail").len());
    let bytes = borsh::to_vec(&outcome.receipts).expect("encoding cannot fail");
    assert_eq!(borsh::from_slice::<Vec<crate::Receipt>>(&bytes).expect("the bytes decode"), outcome.receipts);
}

#[test]
fn a_transfer_moves_the_amount_and_the_fee_goes_to_the_author() {
    let mut chain = chain();
    let call = pay("//Ferdie", Tao::whole(5));
    let fee = fees::fee(&settings(&chain.state), &body(&chain, "//Alice", call.clone()));
    assert!(!fee.is_zero());
    let before = (balance(&chain, "//Alice"), balance(&chain, "//Ferdie"));
    let transaction = signed(&chain, "//Alice", call);
    let (block, outcome) = chain.produce(vec![transaction]);
    let [receipt] = outcome.receipts[..] else { panic!("expected exactly one receipt") };
    assert_eq!((receipt.result, receipt.fee), (Ok(()), fee));
    let (from, to) = (account("//Alice"), account("//Ferdie"));
    assert_eq!(receipt.events(&outcome.events), [Event::Transfer { from, to, amount: Tao::whole(5) }]);
    assert_eq!(balance(&chain, "//Ferdie"), before.1.saturating_add(Tao::whole(5)));
    assert_eq!(balance(&chain, "//Alice"), before.0.saturating_sub(Tao::whole(5)).saturating_sub(fee));
    let author = accounts::balance(&chain.state, &block.header.proposer);
    assert_eq!(author, Tao::whole(100_000).saturating_add(fee));
}

#[test]
fn a_failed_call_leaves_its_fee_and_nonce_and_nothing_else() {
    let mut chain = chain();
    let before = balance(&chain, "//Alice");
    let transaction = signed(&chain, "//Alice", pay("//Bob", Tao::whole(2_000_000)));
    let (_, outcome) = chain.produce(vec![transaction]);
    let [receipt] = outcome.receipts[..] else { panic!("expected exactly one receipt") };
    assert_eq!(receipt.result, Err(CallError::InsufficientBalance));
    assert!(receipt.events(&outcome.events).is_empty());
    assert_eq!(balance(&chain, "//Alice"), before.saturating_sub(receipt.fee));
    assert_eq!(accounts::nonce(&chain.state, &account("//Alice")), 1);
}

#[test]
fn each_error_of_admission() {
    let chain = chain();
    let good = || body(&chain, "//Alice", pay("//Bob", Tao::whole(1)));
    let stranger = "//nobody";
    let poor = Body { signer: account(stranger), ..good() };
    let needed = fees::fee(&settings(&chain.state), &poor);
    let table = [
        ("another network", Body { genesis: Hash::ZERO, ..good() }, InvalidTransaction::WrongNetwork),
        ("too early", Body { valid_from: 5, ..good() }, InvalidTransaction::NotYetValid(5)),
        ("too late", Body { valid_until: 0, ..good() }, InvalidTransaction::Expired(0)),
        ("high nonce", Body { nonce: MAX_NONCE_AHEAD + 1, ..good() }, InvalidTransaction::NonceAhead(0)),
        ("no money", poor, InvalidTransaction::CannotPayFee { needed, balance: Tao::ZERO }),
    ];
    for (name, body, refusal) in table {
        let uri = if body.signer == account("//Alice") { "//Alice" } else { stranger };
        let transaction = Transaction::sign(&key(uri), body);
        assert_eq!(admit::admit(&chain.state, 1, &transaction), Err(refusal), "{name}");
    }
    let forged = Transaction::sign(&key("//Eve"), good());
    assert_eq!(admit::admit(&chain.state, 1, &forged), Err(InvalidTransaction::BadSignature));
    let ahead = Transaction::sign(&key("//Alice"), Body { nonce: MAX_NONCE_AHEAD, ..good() });
    assert_eq!(admit::admit(&chain.state, 1, &ahead), Ok(()));
    let long = Call::SetWeights { netuid: 1, uids: vec![0; 20_000], values: Vec::new(), version_key: 0 };
    let long = signed(&chain, "//Alice", long);
    assert_eq!(admit::admit(&chain.state, 1, &long), Err(InvalidTransaction::TooLarge));
}

#[test]
fn a_nonce_is_used_once_and_in_order() {
    let mut chain = chain();
    let at = |chain: &MemoryChain, nonce| {
        Transaction::sign(
            &key("//Alice"),
            Body { nonce, ..body(chain, "//Alice", pay("//Bob", Tao::whole(1))) },
        )
    };
    let all = vec![at(&chain, 0), at(&chain, 0), at(&chain, 2), at(&chain, 1)];
    let (block, _) = chain.produce(all.clone());
    assert_eq!(block.transactions, [all[0].clone(), all[3].clone()]);
    assert_eq!(admit::admit(&chain.state, 2, &all[0]), Err(InvalidTransaction::NonceUsed(2)));
    assert_eq!(admit::admit(&chain.state, 2, &all[2]), Ok(()));
}

#[test]
fn a_block_stays_within_bytes_and_cost() {
    for (bytes, cost) in [(2_000, 250_000), (1 << 20, 1_000)] {
        let mut genesis = dev_genesis();
        (genesis.limits.block_bytes, genesis.limits.block_cost) = (bytes, cost);
        let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
        let base = body(&chain, "//Alice", pay("//Bob", Tao::whole(1)));
        let sign = |nonce| Transaction::sign(&key("//Alice"), Body { nonce, ..base.clone() });
        let all: Vec<_> = (0..40).map(sign).collect();
        let (block, _) = chain.build(chain.draft(all.clone()));
        let size: usize = block.transactions.iter().map(Transaction::size).sum();
        let work: u64 = block.transactions.iter().map(|transaction| transaction.body.call.cost()).sum();
        assert!(size as u64 <= bytes && work <= cost && !block.transactions.is_empty());
        assert!(block.transactions.len() < all.len());
        let mut greedy = block.clone();
        greedy.transactions = all;
        greedy.header.transactions_root = super::transactions_root(&greedy.transactions);
        assert_eq!(chain.apply(&greedy).err(), Some(BlockError::BlockTooLarge));
        chain.apply(&block).expect("an honest block");
    }
}

fn serve(certificate: Vec<u8>) -> Call {
    let axon = AxonInfo { version: 1, ip: 0x0808_0808, port: 80, ip_type: 4, protocol: 0 };
    Call::ServeAxonTls { netuid: 1, axon, certificate }
}

#[test]
fn free_calls_leave_half_of_a_block_to_paid_calls() {
    let mut genesis = dev_genesis();
    genesis.limits.block_cost = 1_000;
    let chain = MemoryChain::new(&genesis).expect("the preset builds");
    let row = |signer: &str, call: Call| -> Vec<Transaction> {
        let base = body(&chain, signer, call);
        (0..20).map(|nonce| Transaction::sign(&key(signer), Body { nonce, ..base.clone() })).collect()
    };
    let all = [row("//m1", serve(vec![7; 65])), row("//Alice", pay("//Bob", Tao::whole(1)))].concat();
    let (block, _) = chain.build(chain.draft(all.clone()));
    let of = |signer| block.transactions.iter().filter(|one| one.body.signer == account(signer)).count();
    assert_eq!((of("//m1"), of("//Alice")), (5, 5));
    let mut greedy = block;
    greedy.transactions = all[..6].to_vec();
    greedy.header.transactions_root = super::transactions_root(&greedy.transactions);
    assert_eq!(chain.clone().apply(&greedy).err(), Some(BlockError::BlockTooLarge));
}

#[test]
fn bytes_count_towards_the_cost_like_work() {
    let chain = chain();
    let limits = settings(&chain.state).limits;
    let fee = |call| fees::fee(&settings(&chain.state), &body(&chain, "//Eve", call));
    let full_block = limits.fee_per_cost.saturating_mul(limits.block_cost);
    let junk = Call::SetRootClaimType {
        claim_type: crate::RootClaimType::KeepSubnets { subnets: (0..4_096).collect() },
    };
    let size = signed(&chain, "//Eve", junk.clone()).size() as u64;
    let filled = fee(junk).saturating_mul(limits.block_bytes / size);
    assert!(filled.units() > full_block.units() * 9 / 10, "the sum of the fees is only {filled} TAO");
    assert_eq!(fee(serve(vec![7; 65])), Tao::ZERO);
    assert!(fee(serve(vec![7; 32_000])) > Tao::new(1_000_000), "an oversized certificate pays a fee");
}

#[test]
fn each_way_in_which_a_block_can_be_wrong() {
    let chain = chain();
    let transaction = signed(&chain, "//Alice", pay("//Bob", Tao::whole(1)));
    let (good, _) = chain.build(chain.draft(vec![transaction.clone()]));
    let forged = Transaction { proof: Proof::Signature(key("//Eve").sign_raw(b"no")), ..transaction.clone() };
    type Change<'c> = Box<dyn Fn(&mut Block) + 'c>;
    let table: Vec<(BlockError, Change<'_>)> = vec![
        (BlockError::BlockNetwork, Box::new(|block| block.header.genesis = Hash::ZERO)),
        (BlockError::NotNext, Box::new(|block| block.header.height = 2)),
        (BlockError::NotNext, Box::new(|block| block.header.parent = Hash::ZERO)),
        (BlockError::Proposer, Box::new(|block| block.header.proposer = account("//Alice"))),
        (BlockError::BlockTooEarly, Box::new(|block| block.header.timestamp_ms = 249)),
        (BlockError::BlockBeacon, Box::new(|block| block.header.beacon = round_secret(&Hash::ZERO, 1))),
        (BlockError::BlockAuthorities, Box::new(|block| block.header.authorities = Hash::ZERO)),
        (BlockError::BlockLists, Box::new(|block| block.transactions.clear())),
        (BlockError::BlockResult, Box::new(|block| block.header.state_root = Hash::ZERO)),
        (BlockError::BlockResult, Box::new(|block| block.header.receipts_root = Hash::ZERO)),
        (BlockError::BlockResult, Box::new(|block| block.header.next_authorities = Hash::ZERO)),
        (
            BlockError::Transaction(0, InvalidTransaction::BadSignature),
            Box::new(|block| {
                block.transactions = vec![forged.clone()];
                block.header.transactions_root = super::transactions_root(&block.transactions);
            }),
        ),
        (
            BlockError::Transaction(1, InvalidTransaction::NonceUsed(1)),
            Box::new(|block| {
                block.transactions.push(transaction.clone());
                block.header.transactions_root = super::transactions_root(&block.transactions);
            }),
        ),
    ];
    for (error, change) in table {
        let mut block = good.clone();
        change(&mut block);
        let mut follower = chain.clone();
        assert_eq!(follower.apply(&block).err(), Some(error));
        assert_eq!(follower.head, chain.head);
    }
}

fn double_vote(chain: &MemoryChain, uri: &str, height: u64) -> Evidence {
    let vote = |value| Vote::sign(&key(uri), &chain.network, (height, 0, VoteKind::Prevote), value);
    Evidence::Votes(vote(None), vote(Some(Hash::ZERO)))
}

#[test]
fn proven_misbehaviour_takes_an_authority_off_the_list_once() {
    let mut chain = chain();
    chain.produce(Vec::new());
    let evidence = double_vote(&chain, "//Dave", 1);
    let draft =
        crate::Draft { evidence: vec![evidence.clone(); MAX_EVIDENCE + 1], ..chain.draft(Vec::new()) };
    let (block, outcome) = chain.build(draft);
    assert_eq!(block.evidence.first(), Some(&evidence));
    assert_eq!(block.evidence.len(), 1);
    assert_eq!(outcome.authorities.power(&account("//Dave")), 0);
    assert_eq!(block.header.next_authorities, outcome.authorities.hash());
    chain.apply(&block).expect("an honest block");
    assert_eq!(chain.head.authorities.len(), 3);

    // After the authority is appointed again, the old offense no longer counts.
    let authorities = ["//Bob", "//Charlie", "//Dave"].map(|uri| Authority { id: account(uri), power: 1 });
    let restore = signed(&chain, "//Alice", Call::SetAuthorities { authorities: authorities.to_vec() });
    chain.produce(vec![restore]);
    assert_eq!(chain.head.authorities.power(&account("//Dave")), 1);
    let draft = crate::Draft { evidence: vec![evidence.clone()], ..chain.draft(Vec::new()) };
    let (mut block, _) = chain.build(draft);
    assert!(block.evidence.is_empty());
    block.evidence = vec![evidence];
    block.header.evidence_root = super::evidence_root(&block.evidence);
    assert_eq!(chain.apply(&block).err(), Some(BlockError::Evidence(0)));
}

#[test]
fn evidence_that_proves_nothing_is_left_out() {
    let mut genesis = dev_genesis();
    genesis.limits.evidence_window = 2;
    let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
    (0..4).for_each(|_| drop(chain.produce(Vec::new())));
    let table = [
        ("not an authority", double_vote(&chain, "//Alice", 4)),
        ("too old", double_vote(&chain, "//Dave", 2)),
        ("a future height", double_vote(&chain, "//Dave", 5)),
    ];
    for (name, evidence) in table {
        let (block, _) = chain.build(crate::Draft { evidence: vec![evidence], ..chain.draft(Vec::new()) });
        assert!(block.evidence.is_empty(), "{name}");
    }
}

#[test]
fn only_the_sudo_account_replaces_the_authorities_and_only_by_a_real_list() {
    let authority = |uri| Authority { id: account(uri), power: 1 };
    let table = [
        ("//Bob", vec![authority("//Eve")], Err(CallError::BadOrigin)),
        ("//Alice", vec![], Err(CallError::InvalidAuthorities)),
        ("//Alice", vec![authority("//Eve"), authority("//Eve")], Err(CallError::InvalidAuthorities)),
        ("//Alice", vec![Authority { id: account("//Eve"), power: 0 }], Err(CallError::InvalidAuthorities)),
        ("//Alice", vec![authority("//Eve")], Ok(())),
    ];
    for (signer, authorities, result) in table {
        let mut chain = chain();
        let transaction = signed(&chain, signer, Call::SetAuthorities { authorities });
        let (_, outcome) = chain.produce(vec![transaction]);
        assert_eq!(outcome.receipts[0].result, result);
        let expected = if result.is_ok() { 1 } else { 4 };
        assert_eq!(authorities::authorities(&chain.state).len(), expected);
        let certificate = Certificate { height: 2, round: 0, value: Hash::ZERO, signatures: Vec::new() };
        assert!(certificate.verify(&chain.network, &chain.head.authorities).is_err());
    }
}

#[test]
fn the_issuance_is_the_sum_of_all_balances_and_the_burned_tao_when_accounts_are_reaped() {
    let mut chain = chain();
    let fee = |call: Call| fees::fee(&settings(&chain.state), &body(&chain, "//Bob", call));
    let all =
        balance(&chain, "//Bob").saturating_sub(fee(pay("//Eve", Tao::ZERO))).saturating_sub(Tao::new(499));
    let transaction = signed(&chain, "//Bob", pay("//new", all));
    // Skip a block, so that //Bob is not the proposer and does not get his own fee back.
    chain.produce(Vec::new());
    let (before, burned_before) =
        (issuance::issuance(&chain.state).total, issuance::removed(&chain.state).burned);
    let (_, outcome) = chain.produce(vec![transaction]);
    assert_eq!(outcome.receipts[0].result, Ok(()));
    assert_eq!(balance(&chain, "//Bob"), Tao::ZERO);
    assert_eq!(balance(&chain, "//new"), all);
    let after = issuance::issuance(&chain.state).total;
    assert_eq!(after, before.saturating_add(Tao::whole(1)), "burned TAO still counts as issued");
    // Bob's remaining 499 RAO were burned, and what rounding left of the block's emission.
    let burned = issuance::removed(&chain.state).burned;
    let gone = burned.saturating_sub(burned_before).units();
    assert!((499..510).contains(&gone), "{gone}");
    let sum =
        accounts::balances(&chain.state).iter().fold(Tao::ZERO, |sum, (_, held)| sum.saturating_add(*held));
    assert_eq!(sum.saturating_add(burned), after);
}

#[test]
fn a_proposer_checks_a_bounded_number_of_fees_that_a_stake_must_pay() {
    /// A fake mempool that calls `may_fit` 3,000 times with the same transaction, and counts how often the result is
    /// true. It never returns a transaction.
    struct Checks(Transaction, usize);
    impl super::Waiting for Checks {
        fn next(&mut self, _: bool, may_fit: &dyn Fn(&Transaction) -> bool) -> Option<Transaction> {
            self.1 = (0..3_000).filter(|_| may_fit(&self.0)).count();
            None
        }
    }
    let (mut chain, hotkey) = (chain(), account("//val-a"));
    // Both accounts get enough TAO for the base fee of `burn_alpha`. But //many owns many hotkeys, so its call also has
    // an extra fee, which its balance cannot cover.
    for who in ["//few", "//many"] {
        chain.produce(vec![signed(&chain, "//Alice", pay(who, Tao::new(200_000)))]);
    }
    change(&mut chain, |state| {
        (1..=223).for_each(|byte| stakes::own(state, &AccountId([byte; 32]), &account("//many")));
    });
    let burn = Call::BurnAlpha { hotkey, netuid: 1, amount: Alpha::whole(1) };
    let costly = Call::UnstakeAll { hotkey, min_received: Tao::ZERO };
    // The proposer can spend 250,000 units on fee checks, and a check normally costs 100 units. For //many, a check
    // costs `100 + 4 * (223 hotkeys + 2 subnets) = 1,000` units. The call itself never runs.
    for (signer, call, expected) in [
        ("//no-tao", &burn, 2_500),
        ("//no-tao", &costly, 2_500),
        ("//many", &burn, 250),
        ("//few", &burn, 3_000),
        ("//Alice", &costly, 3_000),
    ] {
        let mut checks = Checks(signed(&chain, signer, call.clone()), 0);
        super::Run::start(&chain.network, &chain.state, crate::testing::block(3), 0)
            .keep_transactions(Vec::new(), &mut checks);
        assert_eq!(checks.1, expected, "{signer}: {call:?}");
    }
}
