//! Whoever got nothing, or clearly low rewards, must find a cause on its screen. Who that is follows from the
//! chain's payments and state alone.

use super::{NETUID, Ran, facts::Facts};
use crate::{
    Names,
    emission::alpha_per_block,
    epoch::pay::{Participant, Pay, Role, of_coldkey},
    screen::{self, PAYMENT_KINDS},
};
use taonet_chain::{
    AccountId,
    ledger::{baskets::ESCROW, epochs, neurons, stakes, subnets},
    state::StateRead,
    step::{Payment, StepEvent},
};

/// Rewards below this fraction of their baseline are clearly low.
const LOW: f64 = 0.7;

impl Ran {
    /// What the chain has paid for a hotkey in a role, and for which stake.
    fn got(&self, role: Role, of: AccountId) -> (f64, f64) {
        let kinds: &[Payment] = match role {
            Role::Miner => &[Payment::Incentive],
            Role::Validator => &[Payment::Take, Payment::Stakers, Payment::RootTake, Payment::RootStakers],
            Role::Staker => &[Payment::Stakers],
            Role::RootStaker => &[Payment::RootStakers],
            Role::Owner => &[Payment::OwnerCut],
        };
        let amount = |event: &StepEvent| match event {
            StepEvent::Paid { payment, hotkey, amount, .. }
                if *hotkey == Some(of) && kinds.contains(payment) =>
            {
                amount.units()
            }
            // A child has earned what it passes on.
            StepEvent::Shared { child, parents, .. } if *child == of && role == Role::Validator => {
                parents.iter().map(|(_, part)| part.units()).sum()
            }
            _ => 0,
        };
        let stake = match role {
            Role::Staker => stakes::hotkey_total(&self.facts.before, NETUID, &of).units(),
            Role::RootStaker => stakes::root_stake(&self.facts.before, &of).units(),
            _ => 1,
        };
        (self.trace.step_events.iter().map(amount).sum::<u64>() as f64, stake as f64)
    }

    /// Everybody who can expect pay: miners that serve or have mined, neurons with weights, all stakers, the owner.
    fn participants(&self) -> Vec<Participant> {
        let (state, mut all) = (&self.facts.before, Vec::new());
        for (uid, hotkey) in (0..).zip(&self.facts.hotkeys) {
            let mines =
                neurons::axon(state, NETUID, hotkey).is_some() || self.got(Role::Miner, *hotkey).0 > 0.0;
            all.extend(mines.then(|| Role::Miner.with(*hotkey)));
            let validates = epochs::weights(state, NETUID, uid).iter().any(|(_, value)| *value > 0);
            all.extend(validates.then(|| Role::Validator.with(*hotkey)));
        }
        for (netuid, role) in [(NETUID, Role::Staker), (0, Role::RootStaker)] {
            let staked = stakes::of_subnet(state, netuid)
                .into_iter()
                .filter(|((_, coldkey), alpha)| !alpha.is_zero() && *coldkey != ESCROW);
            all.extend(staked.map(|((hotkey, coldkey), _)| Participant {
                role,
                hotkey,
                coldkey: Some(coldkey),
            }));
        }
        all.extend(
            subnets::subnet(state, NETUID).and_then(|one| one.owner_hotkey).map(|key| Role::Owner.with(key)),
        );
        all
    }

    /// Whether a participant that was paid got clearly low rewards.
    fn is_low(&self, who: Participant, all: &[Participant]) -> bool {
        let Facts { before, block, .. } = &self.facts;
        let blocks = block - subnets::state_of(before, NETUID).expect("a subnet").clock.last_step_block;
        let emitted = (blocks * alpha_per_block(before, NETUID)) as f64;
        let mut hotkeys = Vec::from_iter(all.iter().filter(|one| one.role == who.role).map(|one| one.hotkey));
        hotkeys.dedup();
        let paid =
            hotkeys.into_iter().map(|hotkey| self.got(who.role, hotkey)).filter(|(alpha, _)| *alpha > 0.0);
        let (alpha, stake) = paid.fold((0.0, 0.0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
        let (own, own_stake) = self.got(who.role, who.hotkey);
        let mined: u64 = self.trace.epochs[0].earnings.iter().map(|one| one.incentive.units()).sum();
        match who.role {
            Role::Owner => own < LOW * 0.18 * emitted,
            // A hotkey of the owner can have mined much or little, so the mean is safe only if none has.
            Role::Miner => {
                (mined as f64) < LOW * 0.41 * emitted || mined as f64 == alpha && own < LOW * alpha / stake
            }
            Role::Validator => {
                let is_low =
                    |role| self.got(role, who.hotkey).0 > 0.0 && self.is_low(role.with(who.hotkey), all);
                is_low(Role::Staker) && self.got(Role::RootStaker, who.hotkey).1 == 0.0
            }
            _ => own > 100_000.0 && own / own_stake < LOW * alpha / stake,
        }
    }

    /// The text that a participant opens, in one line.
    fn screen(&self, pay: &Pay<'_>, who: Participant) -> String {
        let shortfalls = match (who.role, who.coldkey) {
            (_, Some(coldkey)) => {
                let own = of_coldkey(&self.facts.before, coldkey).into_iter().flat_map(|(_, all)| all);
                Vec::from_iter(
                    own.filter(|one| one.hotkey == who.hotkey).filter_map(|one| pay.shortfall(one)),
                )
            }
            (Role::Owner, _) => PAYMENT_KINDS[4].shortfalls(pay),
            _ => {
                return pay
                    .summary(self.facts.hotkeys.iter().position(|key| *key == who.hotkey).expect("a UID"));
            }
        };
        Vec::from_iter(screen::with_causes("", &screen::told(&shortfalls)).split_whitespace()).join(" ")
    }
}

/// What a check has met: a role, and `nothing`, `little` or `mended`.
pub(super) type Met = (Role, &'static str);

/// Checks the screens about the epoch `last`, as they are in the block before the epoch `next`. Returns what it has
/// met, and the phrases of the causes.
pub(super) fn check(last: &Ran, next: &Ran, names: &Names) -> (Vec<Met>, Vec<&'static str>) {
    let parts = (&last.epoch, &last.trace, &last.facts.before as &dyn StateRead);
    let pay = Pay::new(NETUID, Some(parts), (&next.facts.before, next.facts.block - 1), names);
    let (all, mut met, mut phrases) = (last.participants(), Vec::new(), Vec::new());
    let later = next.participants();
    let everybody = screen::told(&pay.shortfalls(None)).join(" ");
    for who in all.iter().copied() {
        let (is_unpaid, found) = (last.got(who.role, who.hotkey).0 == 0.0, pay.shortfall(who));
        let place =
            format!("{:?} {} in block {}: {found:?}", who.role, names.of(&who.hotkey), last.facts.block);
        assert_eq!(found.as_ref().is_some_and(|found| found.is_unpaid), is_unpaid, "{place}");
        let is_low = !is_unpaid && last.is_low(who, &all);
        let Some(found) = found else {
            assert!(!is_low, "{place}");
            continue;
        };
        let text = last.screen(&pay, who);
        let mut sentences = found.causes.iter().chain(&found.since);
        assert!(sentences.all(|one| text.contains(one)) && !text.contains("unknown"), "{place}\n{text}");
        assert!(who.coldkey.is_some() || everybody.contains(&found.causes[0]), "{place}\n{everybody}");
        let uid = last.facts.hotkeys.iter().position(|hotkey| *hotkey == who.hotkey);
        for cause in found.causes.iter().filter(|_| uid.is_some()) {
            let checked = last.facts.check_summary(uid.unwrap_or_default(), &format!("because: {cause}"));
            phrases.extend(checked.unwrap_or_else(|fault| panic!("{fault}\n{place}")));
        }
        met.extend((is_unpaid || is_low).then_some((who.role, if is_low { "little" } else { "nothing" })));
        let is_same =
            |one: &Participant| (one.role, one.hotkey, one.coldkey) == (who.role, who.hotkey, who.coldkey);
        let has_kept_uid = uid.is_none_or(|uid| next.facts.hotkeys.get(uid) == Some(&who.hotkey));
        if is_unpaid && has_kept_uid && later.iter().any(is_same) {
            let promise = format!("the epoch in block {} pays it.", next.facts.block);
            let is_mended = next.got(who.role, who.hotkey).0 > 0.0;
            assert_eq!(found.since.iter().any(|one| one.ends_with(&promise)), is_mended, "{place}");
            met.extend(is_mended.then_some((who.role, "mended")));
        }
    }
    (met, phrases)
}
