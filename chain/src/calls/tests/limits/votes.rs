//! The quorums of proposals, and the sizes of their lists.

use super::*;
use crate::{
    event::ProposalStatus,
    ledger::{
        governance::{HOLDERS, governance},
        proposals::{self, Proposal},
    },
};

/// The holders govern. `//Ferdie` and `//One` have the same voice, of about 20,000 TAO.
fn governed() -> Bare {
    let mut chain = locked();
    chain.ok("//Alice", Call::HandOver { to: HOLDERS });
    chain
}

fn locked() -> Bare {
    let mut chain = network("maturity_rate=1");
    for (coldkey, hotkey) in [("//Ferdie", "//val-b"), ("//One", "//val-c")] {
        chain.ok(
            coldkey,
            Call::LockStake { hotkey: account(hotkey), netuid: ROOT, amount: Alpha::whole(20_000) },
        );
    }
    chain.at(20);
    chain
}

fn propose(chain: &mut Bare, signer: &str, calls: usize) -> CallResult {
    let remark = Inner::new(Call::Remark { bytes: Vec::new() }).expect("an ordinary call");
    chain.call(signer, &Call::Propose { calls: vec![remark; calls] })
}

fn first_proposal(chain: &mut Bare) -> Proposal {
    propose(chain, "//Ferdie", 1).expect("the holders govern");
    proposals::proposal(&chain.state, 1).expect("it is stored")
}

fn set_root_stake(chain: &mut Bare, rao: u64) {
    chain.change(|state| subnets::update(state, ROOT, |root| root.pool.tao = Tao::new(rao)));
}

#[test]
fn the_holders_need_a_tenth_of_the_stake_to_govern_and_a_fiftieth_to_propose() {
    let chain = locked();
    let voice = proposals::total(&proposals::delegates(&chain.state, 20)).units();

    let governing = chain.each([10 * voice, 10 * voice + 1], |chain, staked| {
        set_root_stake(chain, staked);
        chain.ok("//Alice", Call::HandOver { to: HOLDERS });
        governance(&chain.state).account
    });
    assert_eq!(governing, [HOLDERS, account("//Alice")]);

    governed().limit([50 * voice, 50 * voice + 1], TooLittleVoice, |chain, staked| {
        set_root_stake(chain, staked);
        propose(chain, "//Ferdie", 1)
    });
}

#[test]
fn a_fifth_passes_a_proposal_and_a_tenth_returns_its_deposit() {
    let mut chain = governed();
    let first = first_proposal(&mut chain);
    let with_votes = |ayes: u64, nays: u64| Proposal {
        direct: [nays, ayes, 1_000 - ayes - nays].map(Tao::new),
        needed: Tao::ZERO,
        delegates: Vec::new(),
        ..first.clone()
    };

    assert_eq!([200, 199].map(|ayes| with_votes(ayes, 0).is_passing()), [true, false]);
    assert_eq!([301, 300].map(|ayes| with_votes(ayes, 300).is_passing()), [true, false]);
    assert_eq!(
        [501, 500].map(|ayes| Proposal { vetoed: true, ..with_votes(ayes, 0) }.is_passing()),
        [true, false]
    );

    let refunds = chain.each([40, 39], |chain, ayes| {
        chain.change(|state| proposals::put(state, 1, &with_votes(ayes, 60)));
        chain.with_balance("//Ferdie", 0).ok("//Ferdie", Call::WithdrawProposal { proposal: 1 });
        accounts::balance(&chain.state, &account("//Ferdie"))
    });
    assert_eq!(refunds, [Tao::whole(10), Tao::ZERO]);
}

#[test]
fn there_are_at_most_16_calls_and_16_open_and_16_ended_proposals() {
    let mut chain = governed();
    for counts in [[1, 0], [16, 17]] {
        chain.limit(counts, InvalidProposal, |chain, count| propose(chain, "//One", count));
    }

    let first = first_proposal(&mut chain);
    let add = |chain: &mut Bare, count, status| {
        for _ in 0..count {
            chain.change(|state| proposals::add(state, &Proposal { status, ..first.clone() }, &[]));
        }
    };

    // An equal voice replaces no proposal.
    chain.limit([15, 16], TooManyProposals, |chain, open| {
        add(chain, open - 1, ProposalStatus::Voting);
        propose(chain, "//One", 1)
    });

    let stored = chain.each([16, 17], |chain, ended| {
        add(chain, ended, ProposalStatus::Rejected);
        ["PROPOSALS", "PROPOSED_CALLS"].map(|table| chain.state.scan(&[prefix(table)]).count())
    });
    assert_eq!(stored, [[17, 17]; 2], "the open one, and 16 that have ended");
}

#[test]
fn between_equal_voices_a_coldkey_swap_keeps_that_of_the_new_coldkey() {
    let mut chain = governed();
    first_proposal(&mut chain);
    chain.ok("//Ferdie", Call::Vote { proposal: 1, aye: true });

    chain.change(|state| proposals::swap_coldkey(state, &account("//Ferdie"), &account("//One")));
    assert_eq!(proposals::proposal(&chain.state, 1).map(|proposal| proposal.votes(true)), Some(Tao::ZERO));
}

#[test]
fn a_preview_lists_at_most_200_events_and_200_balances() {
    let fund = |number| {
        Inner::new(Call::ForceSetBalance { who: stranger(number), amount: Tao::whole(1) })
            .expect("an ordinary call")
    };

    let sizes = governed().each([200, 201], |chain, count| {
        let preview = crate::query::preview(&chain.state, 20, &Vec::from_iter((0..count).map(fund)));
        assert_eq!(preview.failure, None);
        (preview.events.len(), preview.changes.len(), preview.omitted)
    });
    assert_eq!(sizes, [(200, 200, 0), (200, 200, 2)]);
}
