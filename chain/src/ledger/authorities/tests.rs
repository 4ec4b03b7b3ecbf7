//! Tests of eras, elections and jail, in stake mode and in authority mode. The tests build and execute whole blocks.

use crate::{
    AccountId, Authority, AuthoritySet, Block, BlockError, Call, CallError, ConsensusMode, DevOptions, Draft,
    Event, Evidence, Genesis, GenesisError, Hash, Outcome, Proposal, Vote, VoteKind,
    event::{AuthorityJailed, JailCause},
    genesis::ParamText,
    ledger::{
        accounts,
        authorities::{appointed, authorities, candidates, era, jail_term, missed_slots, ranked, served},
        issuance, params,
        stakes::{self, hotkey_total},
        subnets::ROOT,
    },
    memory::MemoryChain,
    params::Param,
    testing::{account, any_revision, key, signed, under},
    violations,
};
use proptest::prelude::*;
use std::assert_matches;
use taonet_subnets::amount::{Alpha, Tao};

/// The authorities of a dev network. In stake mode they have 10,000, 11,000, 12,000 and 13,000 TAO staked on root.
const URIS: [&str; 4] = ["//Bob", "//Charlie", "//Dave", "//Eve"];

/// A dev network with this consensus mode and these parameters.
fn chain(consensus: ConsensusMode, params: &[(&str, u64)]) -> MemoryChain {
    MemoryChain::new(&genesis(consensus, params)).expect("the preset builds")
}

fn genesis(consensus: ConsensusMode, params: &[(&str, u64)]) -> Genesis {
    let mut genesis = Genesis::dev(DevOptions { consensus, ..DevOptions::default() });
    genesis.params.extend(params.iter().map(|(name, value)| ((*name).to_owned(), ParamText::from(value))));
    genesis
}

/// Makes a block of signed calls and returns their results and all events.
fn make(chain: &mut MemoryChain, calls: &[(&str, Call)]) -> (Vec<Result<(), CallError>>, Vec<Event>) {
    let transactions = calls.iter().map(|(signer, call)| signed(chain, signer, call.clone())).collect();
    let draft = chain.draft(transactions);
    let (_, outcome) = take(chain, draft);
    (outcome.receipts.iter().map(|receipt| receipt.result).collect(), outcome.events)
}

/// Builds a block from `draft` and executes it. Checks that building and executing agree on the result and on the next
/// authorities. Also checks all state invariants.
fn take(chain: &mut MemoryChain, draft: Draft) -> (Block, Outcome) {
    let (block, outcome) = chain.build(draft);
    chain.apply(&block).expect("an honest block");
    assert_eq!(block.header.next_authorities, chain.head.authorities.hash());
    assert_eq!(chain.head.authorities, authorities(&chain.state));
    assert_eq!(violations(&chain.state), [], "after block {}", chain.head.height);
    (block, outcome)
}

/// Makes empty blocks up to a height; returns all events.
fn run_to(chain: &mut MemoryChain, height: u64) -> Vec<Event> {
    let mut events = Vec::new();
    while chain.head.height < height {
        events.extend(make(chain, &[]).1);
    }
    events
}

/// Builds and executes a block that contains `evidence`.
fn accuse(chain: &mut MemoryChain, evidence: Vec<Evidence>) -> (Block, Outcome) {
    let draft = Draft { evidence, ..chain.draft(Vec::new()) };
    take(chain, draft)
}

/// Two votes of one authority for the same height and round.
fn double_vote(chain: &MemoryChain, uri: &str, height: u64) -> Evidence {
    let vote = |value| Vote::sign(&key(uri), &chain.network, (height, 0, VoteKind::Prevote), value);
    Evidence::Votes(vote(None), vote(Some(Hash::ZERO)))
}

fn ids(set: &AuthoritySet) -> Vec<AccountId> {
    set.iter().map(|authority| authority.id).collect()
}

fn accounts_of(uris: &[&str]) -> Vec<AccountId> {
    uris.iter().map(|uri| account(uri)).collect()
}

/// The last block of the era.
fn last_block(chain: &MemoryChain) -> u64 {
    era(&chain.state).last_block(&crate::ledger::params::network(&chain.state))
}

const STAKE: ConsensusMode = ConsensusMode::Stake;
const AUTHORITY: ConsensusMode = ConsensusMode::Authority;

fn join(uri: &str) -> Call {
    Call::JoinAuthorities { hotkey: account(uri) }
}

fn stake(uri: &str, tao: u64) -> Call {
    Call::AddStake { hotkey: account(uri), netuid: ROOT, amount: Tao::whole(tao) }
}

fn set(name: &str, value: i128) -> Call {
    let param = Param::by_name(name).expect("a parameter").id;
    Call::SetParam { netuid: None, param, value }
}

#[test]
fn a_network_can_start_in_stake_mode() {
    let mut chain = chain(STAKE, &[("era_length", 5)]);
    // The set is ordered by stake, highest first.
    assert_eq!(ids(&chain.head.authorities), accounts_of(&["//Eve", "//Dave", "//Charlie", "//Bob"]));
    assert_eq!(chain.head.authorities.power(&account("//Bob")), Tao::whole(10_000).units());
    assert_eq!((era(&chain.state).mode, last_block(&chain)), (STAKE, 5));
    let events = run_to(&mut chain, 5);
    let [Event::EraStarted { era: 2, first_block: 6, mode: STAKE, authorities: 4, hash }] =
        events.iter().filter(|event| matches!(event, Event::EraStarted { .. })).collect::<Vec<_>>()[..]
    else {
        panic!("expected exactly one new era: {events:?}")
    };
    assert_eq!(*hash, chain.head.authorities.hash());
}

#[test]
fn a_genesis_in_stake_mode_needs_candidates_with_stake() {
    let mut poor = genesis(STAKE, &[("min_authorities", 4)]);
    poor.root.stakes.pop();
    assert_matches!(poor.build(), Err(GenesisError { field, .. }) if field == "authorities",
        "three candidates must be too few");
    let mut nobody = genesis(STAKE, &[]);
    nobody.root.stakes.clear();
    assert_matches!(nobody.build(), Err(GenesisError { field, .. }) if field == "authorities",
        "a genesis without candidates must be invalid");
}

#[test]
fn stake_gives_power_after_a_whole_era() {
    let mut chain = chain(STAKE, &[("era_length", 5)]);
    make(&mut chain, &[("//Bob", stake("//Bob", 20_000))]);
    run_to(&mut chain, 9);
    assert_eq!(chain.head.authorities.power(&account("//Bob")), Tao::whole(10_000).units());
    run_to(&mut chain, 10);
    assert!(chain.head.authorities.power(&account("//Bob")) > Tao::whole(29_000).units());
    assert_eq!(ids(&chain.head.authorities)[0], account("//Bob"));
    // The election uses the lowest stake that a candidate had during the era. So stake that was removed for even one
    // block does not count.
    let amount = Alpha::whole(20_000);
    let unstake = Call::RemoveStake { hotkey: account("//Bob"), netuid: ROOT, amount };
    make(&mut chain, &[("//Bob", unstake)]);
    make(&mut chain, &[("//Bob", stake("//Bob", 19_999))]);
    run_to(&mut chain, 15);
    assert!(chain.head.authorities.power(&account("//Bob")) < Tao::whole(11_000).units());
}

#[test]
fn stake_of_one_block_gives_no_power() {
    let mut chain = chain(STAKE, &[("era_length", 8)]);
    let hotkey = account("//new");
    let borrow = Call::AddStake { hotkey, netuid: ROOT, amount: Tao::whole(500_000) };
    let give_back = Call::RemoveStake { hotkey, netuid: ROOT, amount: Alpha::MAX };
    run_to(&mut chain, 4);
    // The eras end with blocks 8 and 16. In these blocks, the election runs before the calls.
    for call in [Call::TryAssociateHotkey { hotkey }, borrow.clone(), join("//new"), give_back.clone()] {
        assert_eq!(make(&mut chain, &[("//Alice", call)]).0, [Ok(())]);
    }
    assert_eq!((chain.head.height, chain.head.authorities.power(&hotkey)), (8, 0), "the join was too late");
    run_to(&mut chain, 14);
    for call in [borrow, give_back] {
        assert_eq!(make(&mut chain, &[("//Alice", call)]).0, [Ok(())]);
    }
    assert_eq!(
        (chain.head.height, chain.head.authorities.power(&hotkey)),
        (16, 0),
        "the stake came too late"
    );
}

#[test]
fn the_best_candidates_are_elected_and_equal_ones_by_account() {
    let mut chain = chain(AUTHORITY, &[("era_length", 8), ("max_authorities", 3)]);
    let joining = ["//Bob", "//Charlie", "//Dave", "//Eve"];
    let associate = joining.map(|uri| (uri, Call::TryAssociateHotkey { hotkey: account(uri) }));
    assert_eq!(make(&mut chain, &associate).0, [Ok(()); 4]);
    let staked = joining.map(|uri| (uri, stake(uri, 5_000)));
    assert_eq!(make(&mut chain, &staked).0, [Ok(()); 4]);
    assert_eq!(make(&mut chain, &joining.map(|uri| (uri, join(uri)))).0, [Ok(()); 4]);
    let to_stake = Call::SetConsensusMode { mode: STAKE };
    let (_, events) = make(&mut chain, &[("//Alice", to_stake)]);
    assert_eq!(events.last(), Some(&Event::ConsensusModeSet { mode: STAKE, last_block: 8 }));
    run_to(&mut chain, 7);
    assert_eq!(ids(&chain.head.authorities), accounts_of(&URIS), "nothing changes before the era ends");
    run_to(&mut chain, 8);
    let mut expected = accounts_of(&joining);
    expected.sort_unstable();
    expected.truncate(3);
    let powers: Vec<u64> = chain.head.authorities.iter().map(|one| one.power).collect();
    assert!(powers.iter().all(|power| *power == powers[0]), "{powers:?}");
    assert_eq!(ids(&chain.head.authorities), expected);
    assert_eq!(era(&chain.state).mode, STAKE);
}

#[test]
fn a_hotkey_with_stake_is_not_elected_unless_it_joined() {
    let mut chain = chain(STAKE, &[("era_length", 3)]);
    // //val-a has more root stake than any authority, but it is not a candidate.
    assert!(hotkey_total(&chain.state, ROOT, &account("//val-a")) > Alpha::whole(30_000));
    run_to(&mut chain, 3);
    assert_eq!(chain.head.authorities.power(&account("//val-a")), 0);
    // //Alice owns //val-a, so she can make it a candidate.
    assert_eq!(make(&mut chain, &[("//Alice", join("//val-a"))]).0, [Ok(())]);
    assert_eq!(chain.head.authorities.power(&account("//val-a")), 0);
    run_to(&mut chain, 6);
    assert_eq!(ids(&chain.head.authorities)[0], account("//val-a"));
    let leave = Call::LeaveAuthorities { hotkey: account("//val-a") };
    assert_eq!(make(&mut chain, &[("//Alice", leave)]).0, [Ok(())]);
    assert!(chain.head.authorities.power(&account("//val-a")) > 0, "it leaves only at the era's end");
    run_to(&mut chain, 9);
    assert_eq!(chain.head.authorities.power(&account("//val-a")), 0);
}

#[test]
fn an_election_without_enough_candidates_keeps_the_set_and_the_mode() {
    let mut chain = chain(AUTHORITY, &[("era_length", 4), ("min_authorities", 2)]);
    make(&mut chain, &[("//Alice", Call::SetConsensusMode { mode: STAKE })]);
    let events = run_to(&mut chain, 4);
    assert!(events.contains(&Event::ElectionFailed { mode: STAKE, candidates: 0, needed: 2 }));
    assert_eq!((ids(&chain.head.authorities), era(&chain.state).mode), (accounts_of(&URIS), AUTHORITY));
    make(&mut chain, &[("//Alice", join("//val-a"))]);
    let events = run_to(&mut chain, 8);
    assert!(events.contains(&Event::ElectionFailed { mode: STAKE, candidates: 1, needed: 2 }));
    // The change of mode is still pending. It takes effect once there are enough candidates.
    make(&mut chain, &[("//Ferdie", join("//val-b"))]);
    run_to(&mut chain, 12);
    assert_eq!(ids(&chain.head.authorities), accounts_of(&["//val-a", "//val-b"]));
    assert_eq!(era(&chain.state).mode, STAKE);
}

#[test]
fn a_network_goes_back_to_the_list_as_well() {
    let mut chain = chain(STAKE, &[("era_length", 4)]);
    let list = ["//Eve", "//Ferdie"].map(|uri| Authority { id: account(uri), power: 1 }).to_vec();
    let given = make(&mut chain, &[("//Alice", Call::SetAuthorities { authorities: list })]);
    assert_eq!(given.0, [Ok(())]);
    assert_eq!(chain.head.authorities.len(), 4, "the appointed list has no effect in stake mode");
    make(&mut chain, &[("//Alice", Call::SetConsensusMode { mode: AUTHORITY })]);
    run_to(&mut chain, 4);
    assert_eq!(ids(&chain.head.authorities), accounts_of(&["//Eve", "//Ferdie"]));
    assert_eq!(chain.head.authorities.total(), 2);
    assert_eq!(era(&chain.state).mode, AUTHORITY);
}

#[test]
fn the_set_may_change_at_every_height() {
    let mut chain = chain(STAKE, &[("era_length", 1)]);
    let mut hashes = Vec::new();
    for round in 0..6u64 {
        let uri = URIS[(round % 4) as usize];
        make(&mut chain, &[(uri, stake(uri, 1_000))]);
        hashes.push(chain.head.authorities.hash());
    }
    hashes.dedup();
    assert!(hashes.len() >= 5, "{hashes:?}");
}

#[test]
fn a_shorter_era_ends_with_the_next_block() {
    let mut chain = chain(STAKE, &[("era_length", 100)]);
    run_to(&mut chain, 9);
    make(&mut chain, &[("//Alice", set("era_length", 5))]);
    assert_eq!(era(&chain.state).number, 1);
    run_to(&mut chain, 11);
    assert_eq!((era(&chain.state).number, era(&chain.state).first_block), (2, 12));
}

#[test]
fn a_swapped_hotkey_is_not_a_candidate_until_it_joins() {
    let mut chain = chain(STAKE, &[("era_length", 4)]);
    make(&mut chain, &[("//Alice", join("//val-a"))]);
    let swap = Call::SwapHotkey { hotkey: account("//val-a"), new_hotkey: account("//new"), netuid: None };
    assert_eq!(make(&mut chain, &[("//Alice", swap)]).0, [Ok(())]);
    assert!(candidates(&chain.state).iter().all(|(hotkey, _)| accounts_of(&URIS).contains(hotkey)));
    run_to(&mut chain, 4);
    assert_eq!(chain.head.authorities.power(&account("//new")), 0);
}

#[test]
fn errors_of_joining_and_leaving() {
    let mut chain = chain(STAKE, &[]);
    make(&mut chain, &[("//Alice", join("//val-a"))]);
    let leave = |uri| Call::LeaveAuthorities { hotkey: account(uri) };
    let mode = |mode| Call::SetConsensusMode { mode };
    let table = [
        ("//Alice", join("//nobody"), CallError::HotKeyAccountNotExists),
        ("//Eve", join("//val-b"), CallError::NonAssociatedColdKey),
        ("//Alice", join("//val-a"), CallError::AlreadyCandidate),
        ("//Two", join("//m1"), CallError::NotEnoughAuthorityStake),
        ("//Eve", leave("//val-a"), CallError::NonAssociatedColdKey),
        ("//Ferdie", leave("//val-b"), CallError::NotCandidate),
        ("//Bob", mode(AUTHORITY), CallError::BadOrigin),
        ("//Alice", mode(STAKE), CallError::ConsensusModeUnchanged),
        ("//Bob", Call::UnjailAuthority { authority: account("//Bob") }, CallError::NotJailed),
        ("//Bob", Call::UnjailAuthority { authority: account("//Eve") }, CallError::NonAssociatedColdKey),
    ];
    for (signer, call, error) in table {
        assert_eq!(make(&mut chain, &[(signer, call)]).0, [Err(error)], "{error}");
    }
}

#[test]
fn the_ranks_are_those_of_an_election() {
    let mut chain = chain(STAKE, &[("era_length", 2), ("max_authorities", 2)]);
    assert_eq!(ranked(&chain.state).len(), 4);
    run_to(&mut chain, 1);
    let next = ranked(&chain.state);
    run_to(&mut chain, 2);
    assert_eq!(chain.head.authorities.iter().copied().collect::<Vec<_>>(), next[..2]);
    assert_eq!(params::network(&chain.state).max_authorities, 2);
}

/// The possible authorities: hotkeys that own themselves, and two hotkeys of validators.
const ALL: [&str; 6] = ["//Bob", "//Charlie", "//Dave", "//Eve", "//val-a", "//val-b"];

/// The coldkey that signs for each hotkey in `ALL`.
const SIGNERS: [&str; 6] = ["//Bob", "//Charlie", "//Dave", "//Eve", "//Alice", "//Ferdie"];

/// What happens in a block.
#[derive(Clone, Debug)]
enum Action {
    Stake(usize, u64),
    Unstake(usize, u64),
    Join(usize),
    Leave(usize),
    Unjail(usize),
    Mode(bool),
    Appoint(Vec<usize>),
    Lie(usize),
    /// The proposer of round 0 is absent.
    Absent,
    Nothing,
}

fn action() -> impl Strategy<Value = Action> {
    let who = 0..ALL.len();
    prop_oneof![
        (who.clone(), 1u64..30_000).prop_map(|(who, tao)| Action::Stake(who, tao)),
        (who.clone(), 1u64..30_000).prop_map(|(who, tao)| Action::Unstake(who, tao)),
        who.clone().prop_map(Action::Join),
        who.clone().prop_map(Action::Leave),
        who.clone().prop_map(Action::Unjail),
        any::<bool>().prop_map(Action::Mode),
        prop::collection::vec(who.clone(), 1..4).prop_map(Action::Appoint),
        who.prop_map(Action::Lie),
        Just(Action::Absent),
        Just(Action::Nothing),
    ]
}

/// The call of an action, and its signer.
fn call(action: &Action) -> Option<(&'static str, Call)> {
    let hotkey = |who: usize| account(ALL[who]);
    Some(match *action {
        Action::Stake(who, tao) => {
            (SIGNERS[who], Call::AddStake { hotkey: hotkey(who), netuid: ROOT, amount: Tao::whole(tao) })
        }
        Action::Unstake(who, tao) => {
            (SIGNERS[who], Call::RemoveStake { hotkey: hotkey(who), netuid: ROOT, amount: Alpha::whole(tao) })
        }
        Action::Join(who) => (SIGNERS[who], Call::JoinAuthorities { hotkey: hotkey(who) }),
        Action::Leave(who) => (SIGNERS[who], Call::LeaveAuthorities { hotkey: hotkey(who) }),
        Action::Unjail(who) => (SIGNERS[who], Call::UnjailAuthority { authority: hotkey(who) }),
        Action::Mode(stake) => {
            let mode = if stake { ConsensusMode::Stake } else { ConsensusMode::Authority };
            ("//Alice", Call::SetConsensusMode { mode })
        }
        Action::Appoint(ref list) => {
            let authorities = list.iter().map(|who| Authority { id: hotkey(*who), power: 1 }).collect();
            ("//Alice", Call::SetAuthorities { authorities })
        }
        _ => return None,
    })
}

fn draft(chain: &MemoryChain, action: &Action) -> Draft {
    let transactions = call(action).map(|(signer, call)| signed(chain, signer, call));
    let mut draft = chain.draft(transactions.into_iter().collect());
    match action {
        Action::Lie(who) => draft.evidence = vec![double_vote(chain, ALL[*who], chain.head.height)],
        Action::Absent => {
            let (set, height) = (&chain.head.authorities, chain.head.height + 1);
            let later = set.proposer(&chain.network.genesis, height, 1);
            draft.proposer = later.unwrap_or(draft.proposer);
        }
        _ => {}
    }
    draft
}

/// Predicts the authorities of the next era. `chain` must be at the block before the era's last block.
fn expected(chain: &MemoryChain, evidence: Option<AccountId>) -> Option<Vec<Authority>> {
    let network = params::network(&chain.state);
    let is_free = |id: &AccountId| jail_term(&chain.state, id).is_none() && evidence != Some(*id);
    match era(&chain.state).next_mode {
        ConsensusMode::Stake => {
            let mut all = ranked(&chain.state);
            all.retain(|one| is_free(&one.id));
            all.truncate(network.max_authorities.into());
            (all.len() >= usize::from(network.min_authorities)).then_some(all)
        }
        ConsensusMode::Authority => {
            let all: Vec<_> =
                appointed(&chain.state).iter().filter(|one| is_free(&one.id)).copied().collect();
            (!all.is_empty()).then_some(all)
        }
    }
}

fn check(before: &AuthoritySet, chain: &MemoryChain) -> Result<(), TestCaseError> {
    let set = authorities(&chain.state);
    prop_assert!(!set.is_empty());
    prop_assert!(set.iter().all(|one| jail_term(&chain.state, &one.id).is_none()));
    prop_assert!(set.is_quorum(set.total()) && !set.is_quorum(set.total() * 2 / 3));
    prop_assert!(set.len() <= ALL.len() && !before.is_empty());
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn the_set_is_never_empty_or_jailed_and_powers_are_stakes(
        actions in prop::collection::vec(action(), 1..80),
        stake: bool,
        era_length in 1u64..6,
        (max, min) in (1u64..6, 1u64..4),
        share in 0u64..65_536,
        revision in any_revision(),
    ) {
        let mode = if stake { ConsensusMode::Stake } else { ConsensusMode::Authority };
        let genesis = genesis(mode, &[
            ("era_length", era_length),
            ("max_authorities", max.max(min)),
            ("min_authorities", min),
            ("jail_blocks", 3),
            ("max_missed_slots", 2),
            ("jail_burn_share", share),
        ]);
        let mut chain = MemoryChain::new(&under(revision, genesis)).expect("the preset builds");
        for action in actions {
            let is_last = chain.head.height + 1 == last_block(&chain);
            let draft = draft(&chain, &action);
            let quiet = draft.transactions.is_empty();
            let before = chain.head.authorities.clone();
            let probe = chain.clone();
            // `take` also checks every invariant, including the conservation of TAO.
            let (block, outcome) = take(&mut chain, draft);
            check(&before, &chain)?;
            let jailed = outcome.events.iter().find_map(|event| match event {
                crate::Event::AuthorityJailed(AuthorityJailed { authority, .. }) => Some(*authority),
                _ => None,
            });
            if is_last && quiet && block.evidence.is_empty() {
                let chosen: Vec<_> = chain.head.authorities.iter().copied().collect();
                match expected(&probe, jailed) {
                    Some(expected) => prop_assert_eq!(chosen, expected),
                    None => prop_assert!(chosen.iter().all(|one| before.power(&one.id) == one.power)),
                }
            }
        }
    }
}

fn unjail(uri: &str) -> Call {
    Call::UnjailAuthority { authority: account(uri) }
}

#[test]
fn a_double_signer_is_jailed_freed_and_elected_again() {
    for (mode, order) in [(AUTHORITY, URIS), (STAKE, ["//Eve", "//Dave", "//Charlie", "//Bob"])] {
        let mut chain = chain(mode, &[("era_length", 5), ("jail_blocks", 7)]);
        run_to(&mut chain, 1);
        let evidence = double_vote(&chain, "//Dave", 1);
        let (_, outcome) = accuse(&mut chain, vec![evidence]);
        let jailed = Event::AuthorityJailed(AuthorityJailed {
            authority: account("//Dave"),
            cause: JailCause::DoubleSign,
            height: 1,
            until: 9,
            burned: Tao::ZERO,
        });
        assert_eq!(outcome.events.first(), Some(&jailed));
        assert_eq!(chain.head.authorities.power(&account("//Dave")), 0, "Dave leaves the set immediately");
        run_to(&mut chain, 7);
        assert_eq!(chain.head.authorities.len(), 3, "Dave is not chosen for the next era while jailed");
        assert_eq!(make(&mut chain, &[("//Dave", unjail("//Dave"))]).0, [Err(CallError::JailNotOver)]);
        let (results, events) = make(&mut chain, &[("//Dave", unjail("//Dave"))]);
        assert_eq!(results, [Ok(())]);
        assert!(events.contains(&Event::AuthorityUnjailed { authority: account("//Dave") }));
        assert_eq!(chain.head.authorities.len(), 3, "Dave is free, but must wait for the next era");
        run_to(&mut chain, 10);
        assert_eq!(ids(&chain.head.authorities), accounts_of(&order));
    }
}

#[test]
fn two_proposals_of_one_round_are_evidence_as_well() {
    let mut chain = chain(STAKE, &[]);
    run_to(&mut chain, 2);
    let propose = |value| Proposal::sign(&key("//Eve"), &chain.network, (2, 0), value, None);
    let evidence = Evidence::Proposals(propose(Hash::ZERO), propose(Hash([1; 32])));
    let (block, _) = accuse(&mut chain, vec![evidence]);
    assert_eq!((block.evidence.len(), chain.head.authorities.power(&account("//Eve"))), (1, 0));
}

#[test]
fn one_jailing_settles_everything_up_to_its_block() {
    let mut chain = chain(AUTHORITY, &[("jail_blocks", 0), ("era_length", 5)]);
    run_to(&mut chain, 2);
    let both = vec![double_vote(&chain, "//Dave", 1), double_vote(&chain, "//Dave", 2)];
    let (block, _) = accuse(&mut chain, both.clone());
    assert_eq!(block.evidence, both[..1]);
    make(&mut chain, &[("//Dave", unjail("//Dave"))]);
    run_to(&mut chain, 7);
    assert_eq!(chain.head.authorities.len(), 4);
    // The double vote at height 2 came before the jailing, so it cannot be punished again. Dave was not an authority at
    // height 5, but was one at height 6.
    for (height, counts) in [(2, false), (5, false), (6, true)] {
        let evidence = double_vote(&chain, "//Dave", height);
        let (block, _) = chain.build(Draft { evidence: vec![evidence], ..chain.draft(Vec::new()) });
        assert_eq!(block.evidence.len(), usize::from(counts), "height {height}");
    }
}

#[test]
fn former_authorities_are_punished_as_well() {
    let mut chain = chain(STAKE, &[("era_length", 3)]);
    make(&mut chain, &[("//Dave", Call::LeaveAuthorities { hotkey: account("//Dave") })]);
    run_to(&mut chain, 5);
    assert_eq!(chain.head.authorities.power(&account("//Dave")), 0);
    let heights: Vec<bool> = (0..6).map(|height| served(&chain.state, &account("//Dave"), height)).collect();
    assert_eq!(heights, [false, true, true, true, false, false]);
    let join = Call::JoinAuthorities { hotkey: account("//Dave") };
    let evidence = vec![double_vote(&chain, "//Dave", 4), double_vote(&chain, "//Dave", 3)];
    let (block, _) = accuse(&mut chain, evidence.clone());
    assert_eq!(block.evidence, evidence[1..], "Dave was not an authority at height 4");
    assert_eq!(make(&mut chain, &[("//Dave", join)]).0, [Err(CallError::AuthorityIsJailed)]);
}

#[test]
fn terms_and_offences_are_forgotten_after_the_window() {
    let mut genesis = genesis(STAKE, &[("era_length", 2)]);
    genesis.limits.evidence_window = 4;
    let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
    run_to(&mut chain, 1);
    let evidence = double_vote(&chain, "//Dave", 1);
    accuse(&mut chain, vec![evidence]);
    let kept = |chain: &MemoryChain| served(&chain.state, &account("//Dave"), 2);
    run_to(&mut chain, 6);
    assert!(kept(&chain));
    run_to(&mut chain, 8);
    assert!(!kept(&chain));
}

#[test]
fn the_only_authority_is_spared() {
    let mut chain = chain(STAKE, &[("max_authorities", 1), ("era_length", 2)]);
    run_to(&mut chain, 2);
    let evidence = double_vote(&chain, "//Eve", 1);
    let (_, outcome) = accuse(&mut chain, vec![evidence.clone()]);
    let spared = Event::LastAuthoritySpared { authority: account("//Eve"), height: 1, burned: Tao::ZERO };
    assert_eq!(outcome.events.first(), Some(&spared));
    assert_eq!((chain.head.authorities.len(), jail_term(&chain.state, &account("//Eve"))), (1, None));
    let (block, _) = chain.build(Draft { evidence: vec![evidence], ..chain.draft(Vec::new()) });
    assert!(block.evidence.is_empty(), "the offense cannot be punished twice");
}

#[test]
fn appointed_authorities_are_freed() {
    let mut chain = chain(AUTHORITY, &[]);
    run_to(&mut chain, 1);
    let evidence = double_vote(&chain, "//Dave", 1);
    accuse(&mut chain, vec![evidence]);
    let list = URIS.map(|uri| Authority { id: account(uri), power: 1 }).to_vec();
    make(&mut chain, &[("//Alice", Call::SetAuthorities { authorities: list })]);
    assert_eq!((chain.head.authorities.len(), jail_term(&chain.state, &account("//Dave"))), (4, None));
}

#[test]
fn a_sentence_follows_the_stake_of_a_swapped_hotkey() {
    let mut chain = chain(STAKE, &[("era_length", 2), ("jail_blocks", 50)]);
    make(&mut chain, &[("//Alice", Call::JoinAuthorities { hotkey: account("//val-a") })]);
    run_to(&mut chain, 3);
    let evidence = double_vote(&chain, "//val-a", 3);
    accuse(&mut chain, vec![evidence]);
    let swap = Call::SwapHotkey { hotkey: account("//val-a"), new_hotkey: account("//new"), netuid: None };
    assert_eq!(make(&mut chain, &[("//Alice", swap)]).0, [Ok(())]);
    let join = Call::JoinAuthorities { hotkey: account("//new") };
    assert_eq!(make(&mut chain, &[("//Alice", join)]).0, [Err(CallError::AuthorityIsJailed)]);
}

#[test]
fn a_double_signer_pays_the_fine_of_the_genesis() {
    // Columns: the mode, `jail_burn_share` in 65,535ths, and how many of Dave's 12,000 staked TAO are burned.
    for (mode, share, expected) in
        [(AUTHORITY, 65_535, 0), (STAKE, 0, 0), (STAKE, 6_553, 1_199), (STAKE, 65_535, 12_000)]
    {
        let mut genesis = genesis(mode, &[("era_length", 100)]);
        genesis.limits.jail_burn = Tao::whole(7);
        genesis.params.insert("jail_burn_share".to_owned(), ParamText::from(share));
        let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
        run_to(&mut chain, 1);
        let stake =
            |chain: &MemoryChain| stakes::stake(&chain.state, ROOT, &account("//Dave"), &account("//Dave"));
        let free = |chain: &MemoryChain| accounts::balance(&chain.state, &account("//Dave"));
        let (staked, held, in_accounts) = (stake(&chain), free(&chain), issuance::in_accounts(&chain.state));
        let evidence = double_vote(&chain, "//Dave", 1);
        let (_, outcome) = accuse(&mut chain, vec![evidence]);
        let Some(Event::AuthorityJailed(AuthorityJailed { burned, .. })) = outcome.events.first() else {
            panic!("expected an AuthorityJailed event")
        };
        let of_stake = burned.saturating_sub(Tao::whole(7));
        assert!((expected..=expected + 1).contains(&(of_stake.units() / 1_000_000_000)), "{mode} {burned}");
        // The block's emission does not affect Dave's stake, so the whole change is the slash.
        assert_eq!(stake(&chain), staked.saturating_sub(Alpha::new(of_stake.units())));
        assert_eq!(free(&chain), held.saturating_sub(Tao::whole(7)));
        let minted = issuance::issuance(&chain.state).block_emission;
        assert!(
            issuance::in_accounts(&chain.state) <= in_accounts.saturating_add(minted).saturating_sub(*burned)
        );
    }
}

#[test]
fn slashable_stake_cannot_be_moved() {
    let mut genesis = genesis(STAKE, &[("era_length", 4), ("jail_burn_share", 65_535)]);
    genesis.limits.evidence_window = 5;
    let mut chain = MemoryChain::new(&genesis).expect("the preset builds");
    let (hotkey, elsewhere, amount) = (account("//Dave"), account("//val-a"), Alpha::whole(12_000));
    let held = |chain: &MemoryChain| stakes::stake(&chain.state, ROOT, &hotkey, &hotkey);
    let before = held(&chain);
    // Dave's term ends with the era, in block 4. A double vote in that block can be punished for five more blocks.
    make(&mut chain, &[("//Dave", Call::LeaveAuthorities { hotkey })]);
    let unstake = Call::RemoveStake { hotkey, netuid: ROOT, amount };
    let (origin_netuid, min_received) = (ROOT, Alpha::ZERO);
    let ways = [
        unstake.clone(),
        Call::RemoveStakeFullLimit { hotkey, netuid: ROOT, limit: None },
        Call::MoveStake {
            origin_hotkey: hotkey,
            destination_hotkey: elsewhere,
            origin_netuid,
            destination_netuid: ROOT,
            amount,
            min_received,
        },
        Call::TransferStake {
            destination_coldkey: account("//Eve"),
            hotkey,
            origin_netuid,
            destination_netuid: ROOT,
            amount,
            min_received,
        },
        Call::SwapStake { hotkey, origin_netuid, destination_netuid: 1, amount: Alpha::whole(100) },
        Call::SwapHotkey { hotkey, new_hotkey: account("//new"), netuid: None },
    ];
    for way in ways {
        assert_eq!(make(&mut chain, &[("//Dave", way)]).0, [Err(CallError::StakeUnavailable)]);
    }
    make(&mut chain, &[("//Dave", Call::UnstakeAll { hotkey, min_received: Tao::ZERO })]);
    assert!(held(&chain) >= before);
    assert_eq!((chain.head.height, chain.head.authorities.power(&hotkey)), (8, 0));
    let mut poor = chain.clone();
    let all = accounts::balance(&poor.state, &hotkey);
    crate::testing::change(&mut poor, |state| accounts::withdraw(state, &hotkey, all).expect("has funds"));
    let transaction = crate::testing::signed(&poor, "//Dave", unstake.clone());
    assert!(poor.produce(vec![transaction]).0.transactions.is_empty(), "the stake cannot pay fees");
    let mut forged = chain.clone();
    let evidence = double_vote(&forged, "//Dave", 4);
    accuse(&mut forged, vec![evidence]);
    assert_eq!(held(&forged), Alpha::ZERO, "the stake is burned");
    assert_eq!(make(&mut chain, &[("//Dave", unstake.clone())]).0, [Err(CallError::StakeUnavailable)]);
    assert_eq!(make(&mut chain, &[("//Dave", unstake)]).0, [Ok(())]);
}

/// Makes blocks up to `height`. Each time that `absent` should propose, the next round's proposer builds the block.
fn run_without(chain: &mut MemoryChain, absent: &str, height: u64) -> Vec<Event> {
    let mut events = Vec::new();
    while chain.head.height < height {
        let (set, next) = (chain.head.authorities.clone(), chain.head.height + 1);
        let mut turns = (0..).filter_map(|round| set.proposer(&chain.network.genesis, next, round));
        let proposer = turns.find(|id| *id != account(absent)).expect("another authority exists");
        let draft = Draft { proposer, ..chain.draft(Vec::new()) };
        events.extend(take(chain, draft).1.events);
    }
    events
}

#[test]
fn too_many_missed_slots_in_a_row_lead_to_jail() {
    let mut chain = chain(AUTHORITY, &[("max_missed_slots", 3), ("era_length", 100)]);
    let events = run_without(&mut chain, "//Dave", 9);
    // It is Dave's turn at heights 2, 6 and 10.
    assert_eq!(missed_slots(&chain.state, &account("//Dave")), 2);
    assert!(!events.iter().any(|event| matches!(event, Event::AuthorityJailed(AuthorityJailed { .. }))));
    let events = run_without(&mut chain, "//Dave", 10);
    assert_matches!(
        events.first(),
        Some(Event::AuthorityJailed(AuthorityJailed { cause: JailCause::MissedSlots, height: 10, .. }))
    );
    assert_eq!((chain.head.authorities.len(), missed_slots(&chain.state, &account("//Dave"))), (3, 0));
}

#[test]
fn a_proposed_block_resets_the_missed_slots() {
    let mut chain = chain(AUTHORITY, &[("max_missed_slots", 3), ("era_length", 100)]);
    run_without(&mut chain, "//Dave", 9);
    run_to(&mut chain, 10);
    assert_eq!(missed_slots(&chain.state, &account("//Dave")), 0);
    run_without(&mut chain, "//Dave", 18);
    assert_eq!((missed_slots(&chain.state, &account("//Dave")), chain.head.authorities.len()), (2, 4));
}

#[test]
fn missed_slots_never_jail_a_third_of_the_power() {
    let mut chain = chain(AUTHORITY, &[("max_missed_slots", 1), ("era_length", 30)]);
    run_without(&mut chain, "//Dave", 10);
    assert_eq!(chain.head.authorities.len(), 3);
    // Three of the four authorities remain. Jailing another would leave only half of the era's power, so Charlie stays.
    run_without(&mut chain, "//Charlie", 25);
    assert_eq!(chain.head.authorities.len(), 3);
    assert!(missed_slots(&chain.state, &account("//Charlie")) >= 4);
    // The next era begins with three authorities. Jailing one would leave exactly two thirds, which is not enough.
    run_without(&mut chain, "//Charlie", 45);
    assert_eq!(chain.head.authorities.len(), 3);
}

#[test]
fn nothing_is_counted_unless_genesis_or_governance_says_so() {
    let mut chain = chain(AUTHORITY, &[]);
    run_without(&mut chain, "//Dave", 30);
    assert_eq!((missed_slots(&chain.state, &account("//Dave")), chain.head.authorities.len()), (0, 4));
}

#[test]
fn everybody_checks_evidence() {
    let mut chain = chain(STAKE, &[]);
    run_to(&mut chain, 3);
    let good = double_vote(&chain, "//Dave", 2);
    let (mut block, _) = chain.build(Draft { evidence: vec![good], ..chain.draft(Vec::new()) });
    let Evidence::Votes(_, vote) = &mut block.evidence[0] else { panic!("expected two votes") };
    vote.round = 1;
    block.header.evidence_root = crate::block::evidence_root(&block.evidence);
    assert_eq!(chain.apply(&block).err(), Some(BlockError::Evidence(0)));
}
