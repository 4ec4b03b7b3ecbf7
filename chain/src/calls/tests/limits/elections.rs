//! Candidates, terms of office, and the guardian.

use super::*;
use crate::{
    Authority, AuthoritySet, BlockError, ConsensusMode, Draft, Evidence, Vote, VoteKind, ledger::authorities,
    vote::Network,
};

/// `//m1` applies with this stake on root.
fn join(chain: &mut Bare, rao: u64) -> CallResult {
    chain
        .with_stake(ROOT, "//m1", "//Two", rao)
        .call("//Two", &Call::JoinAuthorities { hotkey: account("//m1") })
}

#[test]
fn a_candidate_needs_the_minimum_stake_from_the_middle_of_the_era() {
    let chain = network("era_length=40");
    chain.limit([1_000 * UNIT, 1_000 * UNIT - 1], NotEnoughAuthorityStake, join);

    let ranked = chain.each([21, 22], |chain, now| {
        join(chain.at(now), 1_000 * UNIT).map(|_| authorities::ranked(&chain.state).len())
    });
    assert_eq!(ranked, [Ok(1), Ok(0)]);
}

#[test]
fn with_512_candidates_only_more_stake_replaces_the_weakest() {
    let mut chain = network("");
    let weakest = stranger(300);
    let add = |state: &mut Overlay<'_>, hotkey: &AccountId| {
        let stake = if *hotkey == weakest { 2_000 } else { 3_000 };
        stakes::increase(state, ROOT, hotkey, hotkey, Alpha::whole(stake));

        // `add_candidate` reads the whole list, so it is much faster on an empty state.
        let empty = MemoryState::default();
        let mut alone = Overlay::new(&empty);
        authorities::add_candidate(&mut alone, 0, hotkey).expect("there is room");
        state.apply(alone.into_changes());
    };
    let joined = |rao| Event::CandidateJoined { hotkey: account("//m1"), stake: Tao::new(rao) };

    chain.fill(0..511, add);
    assert_eq!(join(&mut chain.clone(), 1_000 * UNIT), Ok(vec![joined(1_000 * UNIT)]));

    chain.fill(511..512, add);
    assert_eq!(join(&mut chain, 2_000 * UNIT), Err(TooManyCandidates));
    assert_eq!(
        join(&mut chain, 1),
        Ok(vec![Event::CandidateLeft { hotkey: weakest }, joined(2_000 * UNIT + 1)])
    );
    assert!(!authorities::is_candidate(&chain.state, &weakest));
    assert_eq!(authorities::candidates(&chain.state).len(), 512);
}

#[test]
fn the_guardian_and_safe_mode() {
    let mut chain = network("guardian_term=100 safe_mode_duration=10");
    let enter = |chain: &mut Bare, now| chain.at(now).call("//Eve", &Call::EnterSafeMode);
    chain.ok("//Alice", Call::SetGuardian { guardian: Some(account("//Eve")) });
    chain.limit([100, 101], NotGuardian, enter);

    enter(&mut chain, 5).expect("the guardian may");
    chain.limit([15, 14], SafeMode, |chain, now| chain.at(now).call("//Bob", &pay("//Eve", 1)));
    chain.limit([25, 24], SafeModeTooSoon, enter);
}

fn appoint(chain: &mut Bare, powers: &[(&str, u64)]) {
    let set = AuthoritySet::new(powers.iter().map(|&(uri, power)| Authority { id: account(uri), power }));
    let now = chain.block.number;
    chain.change(|state| authorities::appoint(state, now, &set));
}

fn double_vote(network: &Network, uri: &str, height: u64) -> Evidence {
    let vote = |value| Vote::sign(&key(uri), network, (height, 0, VoteKind::Prevote), value);
    Evidence::Votes(vote(None), vote(Some(Hash::ZERO)))
}

#[test]
fn a_term_and_a_punishment_are_remembered_for_the_evidence_window() {
    let votes = Network { genesis: Hash::ZERO, branch: 0 };
    let is_punishable = |chain: &mut Bare, (height, now)| {
        authorities::is_punishable(&chain.state, &votes, 10, now, &double_vote(&votes, "//Two", height))
    };

    // `//Two` is an authority at height 50 alone.
    let mut chain = network("");
    appoint(chain.at(49), &[("//Two", 1)]);
    appoint(chain.at(50), &[("//Bob", 1)]);
    assert_eq!(chain.each([(49, 55), (50, 55), (51, 55)], is_punishable), [false, true, false]);
    assert_eq!(
        chain.each([(50, 50), (50, 51), (50, 60), (50, 61)], is_punishable),
        [false, true, true, false]
    );

    let evidence = double_vote(&votes, "//Two", 49);
    chain.change(|state| authorities::punish(state, &block(50), &params::Limits::default(), &evidence));
    assert!(!is_punishable(&mut chain, (50, 55)));

    let remembered = chain.each([60, 61], |chain, now| {
        chain.change(|state| authorities::end_era(state, now, 10));
        (
            authorities::served(&chain.state, &account("//Two"), 50),
            chain.state.scan(&[prefix("OFFENSES")]).count(),
        )
    });
    assert_eq!(remembered, [(true, 1), (false, 0)]);
}

#[test]
fn the_stake_of_a_former_authority_is_bound_for_the_evidence_window() {
    let mut chain = network("jail_burn_share=1");
    appoint(&mut chain, &[("//val-b", 1)]);
    join(&mut chain, 1_000 * UNIT).expect("enough stake");
    chain.ok("//Alice", Call::SetConsensusMode { mode: ConsensusMode::Stake });
    chain.change(|state| authorities::end_era(state, 40, 10_000));

    let unstake = |chain: &mut Bare| chain.call("//Ferdie", &unstake_from_val_b(ROOT, UNIT));
    chain.limit([10_041, 10_040], StakeUnavailable, |chain, now| unstake(chain.at(now)));
    chain.limit(["jail_burn_share=0", "jail_burn_share=1"], StakeUnavailable, |chain, share| {
        unstake(chain.given(share))
    });
}

#[test]
fn an_absent_authority_is_jailed_only_if_more_than_two_thirds_remain() {
    let is_jailed = network("max_missed_slots=1").each([201, 200], |chain, power| {
        appoint(chain, &[("//Bob", power), ("//Eve", 100)]);
        (2..50).any(|now| {
            chain.change(|state| authorities::note_proposer(state, &Hash::ZERO, &block(now))).is_some()
        })
    });
    assert_eq!(is_jailed, [true, false]);
}

#[test]
fn a_block_has_at_most_16_pieces_of_evidence() {
    let genesis = Genesis::dev(DevOptions { authorities: 18, ..DevOptions::default() });
    let mut chain = MemoryChain::new(&genesis).expect("the genesis builds");
    chain.produce(Vec::new());
    let evidence = Vec::from_iter(
        (0..17).map(|index| double_vote(&chain.network, &DevOptions::authority_uri(index), 1)),
    );

    let (mut block, _) = chain.build(Draft { evidence: evidence.clone(), ..chain.draft(Vec::new()) });
    assert_eq!(block.evidence.len(), 16);
    assert_eq!(chain.clone().apply(&block).err(), None);

    block.header.evidence_root =
        crate::hooks::mark_header(&chain.state, crate::block::evidence_root(&evidence));
    block.evidence = evidence;
    assert_eq!(chain.apply(&block).err(), Some(BlockError::BlockTooLarge));
}
