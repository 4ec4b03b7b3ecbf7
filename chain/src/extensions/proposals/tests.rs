//! Tests of governance by token holders: handovers, proposals, votes, and invariants under random calls. The *holders*
//! are the coldkeys with locked root stake, and their voting power is called *voice*.

use super::end_phases;
use crate::{
    calls::tests::{
        draw::{Rng, SIGNERS, draw_call},
        properties::Bare,
        *,
    },
    event::ProposalStatus::{self, *},
    ledger::{
        governance::{DEPOSITS, HOLDERS, governance},
        proposals::{self, MAX_DELEGATES, MAX_OPEN_PROPOSALS, Proposal},
    },
    query,
};
use CallError::*;

/// The length in blocks of a proposal's voting period, and of its enactment period.
const PHASE: u64 = 4;

impl Bare {
    #[track_caller]
    pub(crate) fn ok(&mut self, signer: &str, call: Call) -> Vec<Event> {
        self.call(signer, &call).expect("the call succeeds")
    }

    #[track_caller]
    pub(crate) fn fails(&mut self, signer: &str, call: Call, error: CallError) {
        assert_eq!(self.call(signer, &call), Err(error));
    }

    pub(crate) fn set(&mut self, param: ParamId, value: u64) {
        self.ok("//Four", Call::DevSetParam { netuid: None, param, value: value.into() });
    }

    fn run(&mut self, blocks: u64) {
        (0..blocks).for_each(|_| drop(self.next_block()));
        assert_eq!(violations(&self.state), []);
    }

    fn lock(&mut self, coldkey: &str, hotkey: &str, tao: u64) {
        let (hotkey, netuid) = (account(hotkey), ROOT);
        self.ok(coldkey, Call::DevFund { account: account(coldkey), amount: Tao::whole(tao + 100) });
        self.ok(coldkey, Call::TryAssociateHotkey { hotkey });
        self.ok(coldkey, Call::AddStake { hotkey, netuid, amount: Tao::whole(tao + 1) });
        self.ok(coldkey, Call::LockStake { hotkey, netuid, amount: Alpha::whole(tao) });
    }

    /// Swaps a coldkey as an executed proposal does, which takes any successor.
    fn swap_by_holders(&mut self, old: &str, new: &str) {
        let swap = Call::SwapColdkey { old_coldkey: account(old), new_coldkey: account(new) };
        let block = self.block;
        self.change(|state| dispatch(state, &block, &HOLDERS, &swap)).expect("the swap succeeds");
    }

    fn proposal(&self, number: u32) -> Proposal {
        proposals::proposal(&self.state, number).expect("it is stored")
    }

    /// The ayes and nays of the first proposal, in thousands of TAO.
    fn tally(&self) -> [u64; 2] {
        [true, false].map(|aye| self.proposal(1).votes(aye).units().div_ceil(Tao::whole(1_000).units()))
    }

    fn outcome(&mut self, number: u32) -> ProposalStatus {
        self.run(2 * PHASE);
        self.proposal(number).status
    }

    fn balance(&self, uri: &str) -> Tao {
        accounts::balance(&self.state, &account(uri))
    }
}

/// A network with 50,000 TAO in new locks on root.
fn locked() -> Bare {
    let mut chain = Bare::new();
    chain.set(ParamId::maturity_rate, 20);
    chain.set(ParamId::voting_period, PHASE);
    chain.set(ParamId::enactment_period, PHASE);
    chain.lock("//Ferdie", "//val-b", 9_000);
    chain.lock("//Two", "//val-b", 11_000);
    chain.lock("//One", "//val-c", 26_000);
    chain.lock("//Dave", "//val-a", 4_000);
    chain
}

/// Like `locked`, but the locks have matured. The holders govern, and //Alice is the guardian.
fn governed() -> Bare {
    let mut chain = locked();
    chain.block.number = 200;
    chain.ok("//Alice", Call::HandOver { to: HOLDERS });
    chain
}

fn inner(calls: impl IntoIterator<Item = Call>) -> Vec<Inner> {
    calls.into_iter().filter_map(Inner::new).collect()
}

fn propose(calls: impl IntoIterator<Item = Call>) -> Call {
    Call::Propose { calls: inner(calls) }
}

fn set_kappa() -> Call {
    Call::SetParam { netuid: Some(1), param: ParamId::kappa, value: 7 }
}

/// Like `governed`, but //Dave has also proposed `calls`.
fn proposed(calls: impl IntoIterator<Item = Call>) -> Bare {
    let mut chain = governed();
    chain.ok("//Dave", propose(calls));
    chain
}

fn vote(aye: bool) -> Call {
    Call::Vote { proposal: 1, aye }
}

fn vote_as(hotkey: &str, aye: bool) -> Call {
    Call::VoteAsHotkey { proposal: 1, hotkey: account(hotkey), aye }
}

#[test]
fn a_key_governs_only_after_it_has_accepted() {
    let (mut chain, offer) = (Bare::new(), |to| Call::HandOver { to: account(to) });
    chain.fails("//Eve", offer("//Eve"), BadOrigin);
    chain.ok("//Alice", offer("//Eve"));
    chain.ok("//Alice", offer("//Alice"));
    chain.fails("//Eve", Call::AcceptGovernance, GovernanceNotOffered);
    chain.ok("//Alice", offer("//Eve"));
    chain.fails("//Eve", set_kappa(), BadOrigin);
    chain.ok("//Eve", Call::AcceptGovernance);
    chain.ok("//Eve", set_kappa());
    chain.fails("//Alice", set_kappa(), BadOrigin);
}

#[test]
fn the_holders_govern_when_their_voice_is_enough() {
    let mut chain = locked();
    chain.set(ParamId::era_length, 5);
    chain.ok("//Alice", Call::HandOver { to: HOLDERS });
    // The holders need a voice of 15,000 TAO. They have 11,060 in block 5, and 19,673 in block 10.
    chain.run(9);
    chain.fails("//Dave", propose([set_kappa()]), HoldersDoNotGovern);
    chain.ok("//Alice", set_kappa());
    chain.run(1);
    chain.fails("//Alice", set_kappa(), BadOrigin);
    assert_eq!(governance(&chain.state).guardian, Some((account("//Alice"), 2_628_010)));
    chain.ok("//Dave", propose([set_kappa()]));
}

#[test]
fn nobody_can_sign_for_the_holders() {
    for keyless in [HOLDERS, DEPOSITS] {
        assert!(ed25519_dalek::VerifyingKey::from_bytes(&keyless.0).is_err());
        assert!(schnorrkel::PublicKey::from_bytes(&keyless.0).is_err());
        let call = Call::DevImpersonate { account: keyless, call: inner([set_kappa()]).remove(0) };
        governed().fails("//Eve", call, CannotUseSystemAccount);
    }
}

#[test]
fn errors() {
    let mut chain = proposed([set_kappa()]);
    chain.fails("//Two", propose([]), InvalidProposal);
    chain.fails("//Two", propose(vec![set_kappa(); 17]), InvalidProposal);
    chain.fails("//Eve", propose([set_kappa()]), NoVoice);
    chain.fails("//Dave", propose([set_kappa()]), AlreadyProposing);
    chain.fails("//Eve", vote(true), NoVoice);
    chain.fails("//Two", vote_as("//m1", true), NotADelegate);
    chain.fails("//Two", vote_as("//val-b", true), NonAssociatedColdKey);
    chain.fails("//Two", Call::WithdrawProposal { proposal: 1 }, NotProposer);
    chain.fails("//Two", Call::VetoProposal { proposal: 1 }, NotGuardian);
    chain.ok("//Dave", Call::WithdrawProposal { proposal: 1 });
    chain.fails("//Two", vote(true), ProposalNotOpen);
    chain.lock("//Eve", "//val-a", 2_400_000);
    chain.fails("//Dave", propose([set_kappa()]), TooLittleVoice);
}

#[test]
fn proposals_cannot_be_nested() {
    assert_eq!(Inner::new(propose([])), None);
    let hidden = Inner::nested(Call::Batch { calls: inner([set_kappa()]), mode: BatchMode::All });
    governed().fails("//One", Call::Propose { calls: Vec::from_iter(hidden) }, InvalidProposal);
    let head = borsh::to_vec(&propose([set_kappa()])).expect("encoding succeeds")[..5].to_vec();
    assert!(borsh::from_slice::<Call>(&head.repeat(200_000)).is_err());
}

#[test]
fn ayes_decide_and_turnout_returns_the_deposit() {
    let table: [(&[(&str, bool)], _, _); 5] = [
        (&[("//Dave", true)], Rejected, 0),
        (&[("//Ferdie", true)], Rejected, 10),
        (&[("//Ferdie", true), ("//Dave", false)], Rejected, 10),
        (&[("//Two", true), ("//Ferdie", false)], Executed, 10),
        (&[("//Two", true), ("//One", false)], Rejected, 10),
    ];
    let base = proposed([set_kappa()]);
    for (votes, expected, refund) in table {
        let mut chain = base.clone();
        for (voter, aye) in votes {
            chain.ok(voter, vote(*aye));
        }
        assert_eq!(chain.outcome(1), expected, "{votes:?}");
        assert_eq!(params::subnet(&chain.state, 1).kappa == 7, expected == Executed);
        assert_eq!(chain.balance("//Dave").saturating_sub(base.balance("//Dave")), Tao::whole(refund));
    }
}

#[test]
fn a_locker_overrules_its_delegate_until_the_second_count() {
    let mut chain = proposed([set_kappa()]);
    chain.ok("//val-b", vote_as("//val-b", true));
    chain.run(2 * PHASE - 1);
    assert_eq!((chain.tally(), chain.proposal(1).status), ([20, 0], Waiting));
    chain.ok("//Two", vote(true));
    assert_eq!(chain.tally(), [20, 0]);
    chain.ok("//Two", vote(false));
    assert_eq!((chain.tally(), chain.outcome(1)), ([9, 11], Rejected));
}

#[test]
fn calls_are_made_all_or_none_as_the_preview_says() {
    let swap =
        |index| Call::SwapColdkey { old_coldkey: AccountId([index; 32]), new_coldkey: account("//fresh") };
    let table = [
        (vec![], None),
        (vec![Call::DissolveNetwork { netuid: 9 }], Some((1, SubnetNotExists))),
        (vec![Call::FreezeColdkey { coldkey: HOLDERS }], Some((1, InvalidProposal))),
        ((1..15).map(swap).collect(), Some((13, TooMuchForABlock))),
    ];
    for (more, failure) in table {
        let mut chain = proposed([set_kappa()].into_iter().chain(more));
        // Every block is in the freeze window.
        chain.set(ParamId::admin_freeze_window, 100);
        let preview = query::preview(&chain.state, chain.block.number, &proposals::calls(&chain.state, 1));
        chain.ok("//One", vote(true));
        assert_eq!(chain.outcome(1), if failure.is_some() { Failed } else { Executed });
        assert_eq!((chain.proposal(1).failure, preview.failure), (failure, failure));
        assert_eq!(params::subnet(&chain.state, 1).kappa == 7, failure.is_none());
        let changed: Vec<&str> = preview.changes.iter().map(|change| change.what.as_str()).collect();
        assert_eq!(changed, Vec::from_iter(failure.is_none().then_some("kappa of subnet 1")));
    }
}

#[test]
fn a_proposal_cannot_read_more_stakes_than_fit_into_a_block() {
    let calls =
        inner([Call::SetParam { netuid: None, param: ParamId::nominator_min_required_stake, value: 1 }]);
    let (chain, hotkey) = (governed(), account("//val-a"));
    let mut state = Overlay::new(&chain.state);
    assert_eq!(query::preview(&state, 200, &calls).failure, None);
    for index in 0..5_000 {
        stakes::increase(&mut state, 1, &hotkey, &accounts::subnet_account(index), Alpha::whole(1));
    }
    assert_eq!(query::preview(&state, 200, &calls).failure, Some((0, TooMuchForABlock)));
}

#[test]
fn a_veto_expires_and_cannot_keep_the_guardian_against_a_majority() {
    let (veto, dismiss) = (Call::VetoProposal { proposal: 1 }, Call::SetGuardian { guardian: None });
    let table = [
        (vec![dismiss.clone(), set_kappa()], "//One", Vetoed),
        (vec![dismiss.clone()], "//Two", Rejected),
        (vec![Call::Remark { bytes: vec![1] }, dismiss], "//One", Executed),
    ];
    for (calls, voter, expected) in table {
        let mut chain = proposed(calls);
        chain.ok(voter, vote(true));
        chain.ok("//Alice", veto.clone());
        assert_eq!(chain.outcome(1), expected);
    }
    let mut chain = proposed([set_kappa()]);
    chain.block.number += 2_628_000;
    chain.fails("//Alice", veto, NotGuardian);
    chain.fails("//Alice", Call::EnterSafeMode, NotGuardian);
}

#[test]
fn a_flood_keeps_nobody_with_more_voice_out_and_ends_one_by_one() {
    let mut chain = governed();
    let flood: Vec<String> = (0..=MAX_OPEN_PROPOSALS).map(|index| format!("//flood{index}")).collect();
    for key in &flood {
        chain.lock(key, "//val-a", 1);
    }
    chain.run(1);
    flood[1..].iter().for_each(|key| drop(chain.ok(key, propose([set_kappa()]))));
    chain.fails(&flood[0], propose([set_kappa()]), TooManyProposals);
    chain.ok("//One", vote(true));
    chain.ok("//Dave", propose([set_kappa()]));
    assert_eq!([1, 2, 17].map(|number| chain.proposal(number).status), [Voting, Replaced, Voting]);
    chain.run(PHASE + 1);
    assert_eq!([1, 3, 4].map(|number| chain.proposal(number).status), [Waiting, Rejected, Voting]);
    chain.run(15);
    assert_eq!((chain.proposal(1).status, proposals::proposal(&chain.state, 2)), (Executed, None));
    assert_eq!(accounts::balance(&chain.state, &DEPOSITS), Tao::ZERO);
}

#[test]
fn the_locker_of_a_small_hotkey_votes_itself() {
    let mut chain = governed();
    (0..MAX_DELEGATES).for_each(|index| chain.lock(&format!("//c{index}"), &format!("//h{index}"), 5_000));
    chain.run(1);
    chain.ok("//Dave", propose([set_kappa()]));
    chain.fails("//val-a", vote_as("//val-a", true), NotADelegate);
    chain.ok("//Dave", vote(true));
    assert_eq!(chain.tally(), [4, 0]);
}

#[test]
fn swapped_keys_lose_their_votes() {
    let mut chain = proposed([set_kappa()]);
    let (hotkey, new_coldkey) = (account("//val-b"), account("//fresh"));
    chain.ok("//Ferdie", Call::SwapHotkey { hotkey, new_hotkey: account("//new"), netuid: None });
    chain.ok("//Eve", Call::TryAssociateHotkey { hotkey });
    chain.ok("//Ferdie", vote(true));
    chain.ok("//Ferdie", Call::SwapColdkeyNow { new_coldkey });
    for thief in ["//val-b", "//Eve", "//Ferdie"] {
        chain.fails(thief, vote_as("//val-b", true), NonAssociatedColdKey);
    }
    chain.fails("//Ferdie", vote(true), NoVoice);
    chain.ok("//fresh", vote_as("//val-b", false));
    chain.ok("//fresh", vote(false));
    assert_eq!(chain.tally(), [0, 20]);
}

#[test]
fn a_swapped_coldkey_keeps_no_vote_if_its_successor_has_a_lock_too() {
    for (old, new, has_voted) in
        [("//Two", "//Ferdie", false), ("//Ferdie", "//Two", false), ("//Ferdie", "//Two", true)]
    {
        let mut chain = proposed([set_kappa()]);
        if has_voted {
            chain.ok(old, vote(true));
        }
        chain.fails(old, Call::SwapColdkeyNow { new_coldkey: account(new) }, ActiveLockExists);
        chain.swap_by_holders(old, new);
        chain.fails(old, vote(true), NoVoice);
        chain.ok(new, vote(false));
        chain.run(1);
        assert_eq!(chain.tally(), [0, 11], "only the larger of the two locks counts");
    }
}

#[test]
fn a_swap_never_takes_away_a_vote_of_the_successor() {
    for (old, new) in [("//Two", "//Ferdie"), ("//Ferdie", "//Two")] {
        for has_voted in [true, false] {
            let mut chain = proposed([set_kappa()]);
            if has_voted {
                chain.ok(old, vote(true));
            }
            chain.ok(new, vote(false));
            let voice = chain.proposal(1).voice();
            chain.swap_by_holders(old, new);
            assert_eq!(chain.tally(), [0, 20]);
            chain.fails(old, vote(true), NoVoice);
            chain.ok(new, vote(true));
            chain.run(1);
            assert_eq!((chain.tally(), chain.proposal(1).voice()), ([20, 0], voice));
        }
    }
}

#[test]
fn a_vote_that_came_with_a_swap_does_not_gain_the_voice_of_the_next_swap() {
    for (first, second) in [("//Two", "//Ferdie"), ("//Ferdie", "//Two")] {
        let mut chain = proposed([set_kappa()]);
        for (old, aye) in [(first, true), (second, false)] {
            chain.ok(old, vote(aye));
        }
        let larger = chain.tally().map(|voice| if voice == 11 { voice } else { 0 });
        for old in [first, second] {
            chain.swap_by_holders(old, "//Four");
        }
        assert_eq!(chain.tally(), larger);
    }
}

#[test]
fn stake_without_a_lock_raises_the_quorum_only_to_a_fiftieth_of_it() {
    let mut chain = governed();
    chain.ok(
        "//Alice",
        Call::AddStake { hotkey: account("//val-a"), netuid: ROOT, amount: Tao::whole(850_000) },
    );
    chain.ok("//Dave", propose([set_kappa()]));
    chain.ok("//Two", vote(true));
    assert_eq!(chain.clone().outcome(1), Rejected);
    chain.ok("//One", vote(true));
    assert_eq!(chain.outcome(1), Executed);
}

#[test]
fn a_stolen_hotkey_cannot_overrule_its_owner_and_is_swapped_in_safe_mode() {
    let mut chain = proposed([set_kappa()]);
    chain.ok("//Alice", Call::EnterSafeMode);
    let (hotkey, new_hotkey) = (account("//val-b"), account("//new"));
    chain.ok("//val-b", vote_as("//val-b", true));
    chain.ok("//Ferdie", Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid: None, keep_stake: true });
    chain.ok("//Ferdie", vote_as("//val-b", false));
    chain.fails("//val-b", vote_as("//val-b", true), NonAssociatedColdKey);
}

#[test]
fn a_hotkey_cannot_leave_its_owner_with_the_voice_of_its_lockers() {
    let (mut chain, hotkey) = (locked(), account("//thief"));
    chain.ok("//Ferdie", Call::TryAssociateHotkey { hotkey });

    let owners = chain.each([false, true], |chain, has_locker| {
        if has_locker {
            chain.lock("//Three", "//thief", 1_000);
        }
        chain.ok("//thief", Call::TryAssociateHotkey { hotkey });
        stakes::owner(&chain.state, &hotkey)
    });
    assert_eq!(owners, [Some(hotkey), Some(account("//Ferdie"))]);
}

#[test]
fn under_425_and_495_the_lockers_follow_a_swap_that_keeps_the_stake_and_bind_the_new_hotkey() {
    let (hotkey, new_hotkey) = (account("//val-b"), account("//thief"));
    for runtime in [425, 495] {
        let mut chain = Bare { state: crate::testing::chain_of(runtime).state, block: block(1) };
        chain.lock("//Two", "//val-b", 11_000);
        chain.ok("//Ferdie", Call::SwapHotkeyV2 { hotkey, new_hotkey, netuid: Some(ROOT), keep_stake: true });
        chain.ok("//thief", Call::TryAssociateHotkey { hotkey: new_hotkey });
        assert_eq!(stakes::owner(&chain.state, &new_hotkey), Some(account("//Ferdie")), "{runtime}");
    }
}

#[test]
fn a_frozen_coldkey_loses_its_votes() {
    let mut chain = proposed([set_kappa()]);
    let whole = chain.proposal(1).voice();
    for call in [vote(true), vote_as("//val-b", true), Call::FreezeColdkey { coldkey: account("//Ferdie") }] {
        chain.ok("//Ferdie", call);
    }
    chain.fails("//val-b", vote_as("//val-b", true), NonAssociatedColdKey);
    chain.run(1);
    assert_eq!((chain.tally(), chain.proposal(1).voice()), ([0, 0], whole));
}

#[test]
fn a_stranger_cannot_spoil_the_successor_in_a_proposal() {
    let new_coldkey = account("//fresh");
    let mut chain = proposed([Call::SwapColdkey { old_coldkey: account("//Three"), new_coldkey }]);
    chain.ok("//One", vote(true));
    chain.ok("//Eve", Call::TryAssociateHotkey { hotkey: new_coldkey });
    let mut state = Overlay::new(&chain.state);
    for number in 0..=2 * stakes::MAX_HOTKEYS {
        let hotkey = AccountId(std::array::from_fn(|at| (number + 1).to_be_bytes()[at % 8]));
        stakes::own(&mut state, &hotkey, &new_coldkey);
    }
    let writes = state.into_writes();
    chain.state.apply(&writes);
    assert_eq!(chain.outcome(1), Executed);
}

#[test]
fn the_owner_hotkey_of_root_gets_no_voice_at_once() {
    let chain = locked();
    let mut state = Overlay::new(&chain.state);
    let root = subnets::subnet(&state, ROOT).expect("root exists");
    subnets::put_subnet(
        &mut state,
        ROOT,
        &subnets::Subnet { owner_hotkey: Some(account("//val-a")), ..root },
    );
    assert_eq!(proposals::voice_of(&state, &account("//Dave"), 0), Tao::ZERO);
}

#[test]
fn a_block_in_which_no_phase_ends_reads_one_entry() {
    struct OnlyAgenda(MemoryState);
    impl StateRead for OnlyAgenda {
        fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
            assert_eq!(key, [prefix("AGENDA")]);
            self.0.get(key)
        }
        fn scan_from(&self, _: &[u8], _: &[u8]) -> Box<dyn Iterator<Item = (Vec<u8>, Vec<u8>)> + '_> {
            panic!("the step must not scan the state")
        }
    }
    let base = OnlyAgenda(proposed([set_kappa()]).state);
    let mut state = Overlay::new(&base);
    assert_eq!(end_phases(&mut state, &block(200 + PHASE - 1)), []);
    assert!(state.into_changes().is_empty());
}

/// A random call. It is usually a vote or a change to a lock on root.
fn draw_for_holders(rng: &mut Rng, last: u32) -> Call {
    let (hotkey, other) =
        (account(rng.pick(&["//val-a", "//val-b", "//val-c"])), account(rng.pick(&SIGNERS)));
    let (netuid, amount) = (ROOT, Alpha::whole(rng.below(20_000)));
    let (proposal, aye) = (last.saturating_sub(rng.below(4) as u32), rng.below(4) > 0);
    match rng.below(16) {
        0 => propose([draw_call(rng.next())]),
        1 => propose([Call::HandOver { to: other }]),
        2..=5 => Call::Vote { proposal, aye },
        6 => Call::VoteAsHotkey { proposal, hotkey, aye },
        7 => Call::LockStake { hotkey, netuid, amount },
        8 => Call::MoveLock { destination_hotkey: hotkey, netuid },
        9 => Call::SetPerpetualLock { netuid, enabled: aye },
        10 => Call::SetRejectLockedAlpha { enabled: false },
        11 | 12 => Call::TransferStake {
            destination_coldkey: other,
            hotkey,
            origin_netuid: ROOT,
            destination_netuid: ROOT,
            amount,
            min_received: Alpha::ZERO,
        },
        _ => Some(draw_call(rng.next()))
            .filter(|call| !call.is_development())
            .unwrap_or(Call::AcceptGovernance),
    }
}

/// Compares the chain with a simple model, which takes a snapshot of every holder's voice when a proposal is opened.
#[test]
fn in_random_histories_each_lock_counts_once_and_one_account_governs() {
    let (base, mut seen) = (governed(), BTreeSet::new());
    let is_near = |one: Tao, other: Tao| one.units().abs_diff(other.units()) < 1_000;
    for seed in 0..12 {
        let (mut chain, mut rng) = (base.clone(), Rng::new(seed));
        let mut voices = BTreeMap::<u32, BTreeMap<AccountId, Tao>>::new();
        for _ in 0..40 {
            chain.run(1);
            for _ in 0..20 {
                let call = draw_for_holders(&mut rng, voices.len() as u32);
                for event in chain.call(rng.pick(&SIGNERS), &call).unwrap_or_default() {
                    match event {
                        Event::Proposed { proposal, .. } => {
                            let voice =
                                |key| (key, proposals::voice_of(&chain.state, &key, chain.block.number));
                            let lockers = locks::locks(&chain.state, ROOT).into_iter().map(|lock| lock.0);
                            voices.insert(proposal, lockers.map(voice).collect());
                        }
                        Event::ColdkeySwapped { old_coldkey, new_coldkey } => {
                            for voices in
                                voices.values_mut().filter(|voices| !voices.contains_key(&new_coldkey))
                            {
                                let moved = voices.remove(&old_coldkey);
                                voices.extend(moved.map(|voice| (new_coldkey, voice)));
                            }
                        }
                        Event::Voted { proposal, voter, voice, .. } if matches!(call, Call::Vote { .. }) => {
                            assert!(is_near(voice, voices[&proposal][&voter]), "run {seed}: {event:?}");
                        }
                        _ => {}
                    }
                }
            }
            let open = proposals::open(&chain.state);
            for (number, proposal) in &open {
                let whole = voices[number].values().copied().fold(Tao::ZERO, Tao::saturating_add);
                assert!(is_near(proposal.voice(), whole), "run {seed}: {whole} and {proposal:?}");
                assert!(proposal.ends_at + MAX_OPEN_PROPOSALS as u64 > chain.block.number);
            }
            let deposits = open.iter().fold(Tao::ZERO, |sum, (_, open)| sum.saturating_add(open.deposit));
            assert_eq!(accounts::balance(&chain.state, &DEPOSITS), deposits);
            let reset = Call::ResetColdkeySwap { coldkey: DEPOSITS };
            let governs = |key: &AccountId| {
                dispatch(&mut Overlay::new(&chain.state), &chain.block, key, &reset).is_ok()
            };
            assert_eq!(SIGNERS.map(account).into_iter().chain([HOLDERS]).filter(governs).count(), 1);
            let ended = proposals::agenda(&chain.state).ended;
            seen.extend(ended.into_iter().map(|number| chain.proposal(number).status.name()));
        }
    }
    assert!(["executed", "failed", "rejected"].iter().all(|status| seen.contains(*status)), "{seen:?}");
}
