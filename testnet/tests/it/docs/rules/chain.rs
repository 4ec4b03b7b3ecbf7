//! Worked examples of the rules of the chain: authorities, block consensus and errors.

use taonet_chain::{
    Body, Call, CallError, Code, ConsensusMode, DevOptions, Draft, Evidence, Genesis, Hash, Keypair,
    Transaction, Vote, VoteKind, genesis::ParamText, ledger::accounts, memory::MemoryChain,
};
use taonet_simulator::sim::{Link, Options, Violation, World};
use taonet_subnets::amount::Tao;

#[test]
fn authorities_are_elected_jailed_and_released() -> Result<(), Box<dyn std::error::Error>> {
    // Four authorities, appointed: //Bob, //Charlie, //Dave and //Eve. Eras of ten blocks.
    let mut genesis = Genesis::dev(DevOptions::default());
    genesis.params.extend(
        [("era_length", 10), ("jail_blocks", 5)].map(|(name, value)| (name.into(), ParamText::from(value))),
    );
    let mut chain = MemoryChain::new(&genesis)?;
    let key = |uri: &str| Keypair::from_uri(uri).expect("a URI");
    let sign = |chain: &MemoryChain, uri: &str, nonce: u64, call: Call| {
        let signer = key(uri).account();
        let nonce = accounts::nonce(&chain.state, &signer) + nonce;
        let (genesis, tip) = (chain.genesis(), Tao::ZERO);
        Transaction::sign(
            &key(uri),
            Body { signer, nonce, genesis, valid_from: 0, valid_until: 100, tip, call },
        )
    };
    let powers =
        |chain: &MemoryChain| chain.head.authorities.iter().map(|one| one.power).collect::<Vec<u64>>();
    assert_eq!(powers(&chain), [1, 1, 1, 1]);

    // Three of them stake to their keys and become candidates; governance switches to stake mode.
    let mut calls = Vec::new();
    for (uri, tao) in [("//Bob", 30_000), ("//Charlie", 20_000), ("//Dave", 10_000)] {
        let hotkey = key(uri).account();
        calls.push(sign(&chain, uri, 0, Call::TryAssociateHotkey { hotkey }));
        calls.push(sign(&chain, uri, 1, Call::AddStake { hotkey, netuid: 0, amount: Tao::whole(tao) }));
        calls.push(sign(&chain, uri, 2, Call::JoinAuthorities { hotkey }));
    }
    calls.push(sign(&chain, "//Alice", 0, Call::SetConsensusMode { mode: ConsensusMode::Stake }));
    let (_, outcome) = chain.produce(calls);
    assert!(outcome.receipts.iter().all(|receipt| receipt.result.is_ok()));

    // Block 10 ends the era: it is decided by the old four, block 11 by the new three.
    (2..10).for_each(|_| drop(chain.produce(vec![])));
    assert_eq!(powers(&chain), [1, 1, 1, 1]);
    chain.produce(vec![]);
    let whole = |tao| Tao::whole(tao).units();
    assert_eq!(powers(&chain), [whole(30_000), whole(20_000), whole(10_000)]);

    // Dave prevotes for two blocks of height 10; whoever has both votes can prove it.
    let vote = |value| Vote::sign(&key("//Dave"), &chain.network, (10, 0, VoteKind::Prevote), Some(value));
    let evidence = vec![Evidence::Votes(vote(Hash([1; 32])), vote(Hash([2; 32])))];
    let (block, _) = chain.build(Draft { evidence, ..chain.draft(vec![]) });
    chain.apply(&block)?;
    assert_eq!(powers(&chain), [whole(30_000), whole(20_000)]);

    // Five blocks later Dave asks for his release, and the next era has all three again.
    (12..16).for_each(|_| drop(chain.produce(vec![])));
    let unjail = sign(&chain, "//Dave", 0, Call::UnjailAuthority { authority: key("//Dave").account() });
    chain.produce(vec![unjail]);
    (17..=20).for_each(|_| drop(chain.produce(vec![])));
    assert_eq!(powers(&chain), [whole(30_000), whole(20_000), whole(10_000)]);
    Ok(())
}

#[test]
fn three_of_four_authorities_decide_blocks_and_two_do_not() -> Result<(), Violation> {
    // Four authorities, and each message takes exactly ten milliseconds.
    let genesis = Genesis::dev(DevOptions::default());
    let mut world = World::new(Options::calm(4).genesis(genesis).link(Link::delay(10, 0)), 1)?;
    assert!(world.run_to_height(1, 5_000)?);
    let before = world.now();
    assert!(world.run_to_height(2, 5_000)?);
    // Each block takes three message delays (proposal, prevotes, precommits), so blocks are decided one slot apart.
    assert!(world.now() - before <= 250);

    // With one of four down, the other three continue. Its turns cost them a round each.
    world.crash(2);
    assert!(world.run_to_height(10, 20_000)?);

    // With two of four down, no block is decided. No branch, no guess.
    world.crash(3);
    let stopped = world.highest();
    world.run_for(600_000)?;
    assert!(world.highest() <= stopped + 1);

    // One node restarts, reads its log, and repeats its messages. The chain goes on.
    world.start(3)?;
    assert!(world.run_until(60_000, |world| world.highest() > stopped + 3)?);
    Ok(())
}

#[test]
fn an_error_has_a_number_a_code_a_sentence_and_a_remedy() {
    // What a program branches on, and what a person reads.
    let error = CallError::SubnetNotExists;
    assert_eq!((error.name(), error.number(), error.code()), ("SubnetNotExists", 500, Code::SubnetNotExists));
    assert_eq!(error.code().text(), "subnet_not_exists");
    assert_eq!(error.sentence(), "There is no such subnet.");
    assert_eq!(error.remedy(), "List the subnets and check the number.");
}
