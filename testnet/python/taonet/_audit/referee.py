"""Makes the row of an attack: chooses the settings to test it in, names the flaw, and puts the result into words.

`contest.py` decides a single experiment, which pairs the attacker with an honest control. A row may take several, such
as one for each share of the stake. The fields of a row call the control the "twin".
"""

from __future__ import annotations

import math
import reprlib
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import reduce
from operator import and_
from statistics import fmean

from . import thresholds
from .catalog import Entry, sentence
from .contest import (
    GAINS,
    Contest,
    Decision,
    PairedRuns,
    Setting,
    earns_without_work,
    freezes_the_scores,
    harms_the_best,
    is_paid_for_skipped_work,
    makes_more_profit,
    profit,
    pushes_the_best_out,
    second_half,
    standard_error,
)
from .design import Design
from .result import COMMIT_REVEAL_SUFFIX, LEAST_SHOWN, AuditRow, Flaw, Group, tao
from .run import Crash, RunResult
from .shapes import Survey, changed_fields
from .world import Worlds

__tracebackhide__ = True

STAYING_OUT = "staying out"
TOO_SHORT = (
    "Honest scores were still rising, so even the longest run was too short to rule this out. "
    "Raise `epochs`, or audit with a moving average that reacts faster."
)
# Attacks on these flaws submit an honest miner's file unchanged, or no valid file at all.
NEED_NO_FORGERY = {Flaw.COPIES, Flaw.SENIORITY, Flaw.SWAPPED_FILE, Flaw.NOTHING, Flaw.SPLITTING, Flaw.HISTORY}


class Referee:
    """Runs the experiments that an attack needs, and returns its row."""

    def __init__(self, worlds: Worlds, survey: Survey, contest: Contest) -> None:
        self._worlds = worlds
        self._design = worlds.design
        self._survey = survey
        self._contest = contest

    def miner_row(self, entry: Entry) -> AuditRow:
        row = self._row(entry, Setting())

        # Where the winner takes all, a newcomer seldom earns anything. So the attack is also tried as the leader.
        if not row.found and self._is_tried_as_leader(entry):
            as_leader = self._row(replace(entry, attack=replace(entry.attack, as_leader=True)), Setting())
            newcomer_shows_nothing = row.verdict == "unclear" and not row.earned and entry.attack.uids == 1
            raises_doubt = as_leader.verdict == "unclear" and row.verdict == "not found"
            if as_leader.found or newcomer_shows_nothing or raises_doubt:
                return replace(as_leader, detail=f"As the leader: {as_leader.detail}")

        # If registering again and again pays, see whether a higher fee stops it: half of its rewards, to one digit.
        if row.found and row.gain > 0 and entry.attack.registers_every:
            settings = self._worlds.on_chain().settings
            price = float(f"{row.earned / 2:.1g}")
            if float(settings["min_burn"]) < price < min(1.0, float(settings["max_burn"])):
                if self._row(entry, Setting(params=(("min_burn", price),))).verdict == "not found":
                    return with_measured_fix(row, f"with a min_burn of {tao(price)}, the attack fails")

        return row

    def _is_tried_as_leader(self, entry: Entry) -> bool:
        """Whether the attack is also played by the subnet's leading miner."""
        if not self._contest.test.is_high_variance:
            return False

        attack = entry.attack
        runs_best_miner = self._contest.resources(entry).level == self._design.best
        is_excluded = attack.as_leader or attack.one_coldkey or attack.registers_every or entry.head_start
        return runs_best_miner and not is_excluded and entry.control_level is None

    def validator_rows(self, entries: Sequence[Entry], commit_reveal: bool) -> list[AuditRow]:
        rows = [self._row_over_stakes(entry, commit_reveal) for entry in entries]
        self._worlds.close_those_with_challenger()

        if commit_reveal:
            return [replace(row, name=row.name + COMMIT_REVEAL_SUFFIX) for row in rows]
        return rows

    def _row_over_stakes(self, entry: Entry, commit_reveal: bool) -> AuditRow:
        """The row of the smallest stake that wins. If none does, an unclear row is preferred, and then a large gain."""
        # With too little stake, the attacking validator would itself be deregistered.
        smallest = max(thresholds.STAKES[0], round(thresholds.STAKE_TO_STAY / self._worlds.on_chain().size, 2))
        shares = sorted(entry.attack.stakes or (smallest, *thresholds.STAKES[1:]))

        setting = Setting(smallest_stake_share=shares[0], params=(("commit_reveal_enabled", commit_reveal),))
        rows = {share: self._row(entry, replace(setting, stake_share=share)) for share in shares}

        nearest = max(rows.values(), key=lambda row: (row.verdict == "unclear", row.gain))
        chosen = next((row for row in rows.values() if row.found), nearest)
        return replace(chosen, gain_by_stake={share: row.gain for share, row in rows.items()})

    def _row(self, entry: Entry, setting: Setting) -> AuditRow:
        """The row of an attack in one setting. Its runs are lengthened if too short to rule the attack out."""
        epochs = self._contest.resources(entry).epochs
        try:
            decision = self._decide(entry, setting)
            if decision.verdict == "unclear" and decision.has_no_effect and self._needs_duels(entry, setting):
                decision = self._after_duels(entry, setting, decision)

            # While honest scores still rise, a score that stays constant loses its share. That would hide an attacker
            # that keeps its score without working, so such an attack is ruled out only once scores have settled.
            may_be_hidden = decision.verdict != "found" and decision.runs.relies_on_old_score
            needed = self._contest.epochs_to_settle if may_be_hidden and not setting.stake_share else epochs
        except Crash as crash:
            detail = f"The scoring function raises {crash}"
            row = AuditRow(entry.name, group_of(setting), "found", "scoring", detail, 1, Flaw.CRASH.advice)
            return replace(row, smallest_stake=setting.stake_share, flaw=Flaw.CRASH.title, did=sentence(entry, None))

        if needed is None:
            row = self._row_of_decision(entry, setting, decision._replace(verdict="unclear"))
            return replace(row, detail=f"{row.detail} {TOO_SHORT}")

        if needed > epochs:
            attack = replace(entry.attack, works_first=max(entry.attack.works_first, needed))
            row = self._row(replace(entry, attack=attack, epochs=needed), setting)
            note = f"Honest scores settle slowly, so the attack ran for {needed} epochs after a warm-up of honest work."
            return replace(row, detail=f"{row.detail} {note}")

        return self._row_of_decision(entry, setting, decision)

    def _decide(self, entry: Entry, setting: Setting) -> Decision:
        # Many seeds and long runs are slow on the chain. Such an attack is tested off-chain first, and that verdict
        # stands unless the mean of some effect is above its margin.
        is_slow = self._contest.test.is_high_variance or entry.epochs
        if is_slow and not setting.stake_share and not setting.params:
            decision = self._contest.decide(entry, replace(setting, off_chain=True))
            if not any(effect.strength > 1 for effect in decision.effects.values()):
                return decision

        return self._contest.decide(entry, setting)

    def _needs_duels(self, entry: Entry, setting: Setting) -> bool:
        """Duels are for miners that challenge the leader, unless `miner_row` will report their run as the leader."""
        is_judged_as_leader = entry.attack.as_leader or (self._is_tried_as_leader(entry) and entry.attack.uids == 1)
        return not setting.stake_share and not is_judged_as_leader

    def _after_duels(self, entry: Entry, setting: Setting, decision: Decision) -> Decision:
        """Rules out an attack that has earned nothing, if the scoring function is the reason."""
        if self._may_fail_hash_check(entry):
            return decision._replace(note="Inconclusive: the attacker's commitment may not match its file.")

        duel = self._contest.first_duel_not_lost(entry, setting)
        if duel is None:
            note = f"It also scored 0 in all {thresholds.DUELS} runs against a single leader."
            return decision._replace(verdict="not found", note=note)

        if any(duel.earned):
            return decision._replace(note="That may be luck: it did earn rewards in a run against a single leader.")
        note = "Inconclusive: even the best miner may earn nothing as a newcomer. Try more `epochs`."
        return decision._replace(note=note)

    def _may_fail_hash_check(self, entry: Entry) -> bool:
        """Whether a built-in attack may lose only because the audit cannot make its commitment and its file agree."""
        survey = self._survey
        if not survey.has_opaque_commitments or entry.has_own_code:
            return False

        can_copy_everything = survey.shared.issuperset(range(survey.questions))
        if Flaw.COPIES in entry.flaws and not can_copy_everything:
            return True
        return not NEED_NO_FORGERY.issuperset(entry.flaws)

    def _row_of_decision(self, entry: Entry, setting: Setting, decision: Decision) -> AuditRow:
        stake = setting.stake_share
        row = AuditRow(entry.name, group_of(setting), decision.verdict, entry.cause, detail="", seeds=0)
        row = with_amounts(row, decision, self._design)
        row = with_detail(row, decision, stake)

        miner = self._design.label(self._contest.resources(entry).level)
        did = sentence(entry, miner if decision.runs.has_worked and entry.attack.uids else None)
        row = replace(row, did=did, smallest_stake=stake if row.found else None)

        # What a validator can do is normally due to Yuma. If a small one can deregister the best miner, though, the
        # scoring function leaves too little distance between miners.
        if stake and decision.way is pushes_the_best_out and stake <= thresholds.SMALL_STAKE:
            row = replace(row, cause="scoring", flaw=Flaw.SPREAD.title)

        flaw = None if stake else self._diagnose(entry, decision)
        if row.verdict != "not found":
            row = replace(row, advice=entry.attack.advice or (flaw.advice if flaw else ""))
        if row.found and not stake:
            row = replace(row, example=self._example(entry, setting, decision))
        return replace(row, flaw=flaw.title) if flaw else row

    def _diagnose(self, entry: Entry, decision: Decision) -> Flaw | None:
        """The flaw that a miner's attack has exploited, or that it has looked for if it did not win."""
        if decision.way is freezes_the_scores:
            return Flaw.FREEZE
        if decision.way in (harms_the_best, pushes_the_best_out):
            return Flaw.HARM

        # If rewards for no work fall during the run, they come from the score that a new registration starts with.
        if decision.way is earns_without_work:
            rewards = [run.earned for run in decision.runs.attackers]
            if 2 * sum(map(second_half, rewards)) < thresholds.FADING * sum(map(sum, rewards)):
                return Flaw.HISTORY

        # If the attack also wins with silence in place of its forged answers, the forgery is not the cause. The flaw is
        # then in how missing answers are scored.
        suspected = entry.flaws[0] if entry.flaws else None
        if decision.way and suspected in (None, Flaw.FAKES, Flaw.GUESSES, Flaw.CLAIMS, Flaw.REPEATS, Flaw.LUCK):
            with suppress(Crash):
                if self._contest.decide(entry, Setting(off_chain=True, is_muted=True)).way in GAINS:
                    if not decision.runs.has_worked:
                        return Flaw.NOTHING
                    return Flaw.ABSENCE if entry.is_established or self._survey.questions < 2 else Flaw.COVERAGE

        return suspected

    def _example(self, entry: Entry, setting: Setting, decision: Decision) -> dict[str, str]:
        """Plays the seed with the largest effect again, to record a forged answer."""
        assert decision.way
        values = list(decision.effects[decision.way].values)
        seed = values.index(max(values))

        attacker = self._contest.run_attacker(entry, setting, seed, records_forgery=True)
        return example(attacker, decision.runs.controls[seed])


def group_of(setting: Setting) -> Group:
    return "validators" if setting.stake_share else "miners"


def with_commit_reveal(plain: AuditRow, hidden: AuditRow) -> list[AuditRow]:
    """A validator's rows without and with commit-reveal. The first recommends it if the attack needs more stake."""
    if plain.smallest_stake and hidden.verdict != "unclear" and (hidden.smallest_stake or 1) > plain.smallest_stake:
        plain = with_measured_fix(plain, f"with commit_reveal_enabled, it fails at {plain.smallest_stake:.0%} stake")
    return [plain, hidden]


def with_measured_fix(row: AuditRow, result: str) -> AuditRow:
    return replace(row, advice=f"{row.advice} Measured: {result}.".strip())


# ---- The amounts and the words of a row


def with_amounts(row: AuditRow, decision: Decision, design: Design) -> AuditRow:
    """Fills in the amounts, as means over the seeds."""
    runs = decision.runs
    way = decision.way

    # The row shows the honest choice that the winning way was measured against, which may be to stay out.
    controls = runs.controls if way is is_paid_for_skipped_work else runs.best_controls
    control_loses = fmean(map(profit, controls)) < 0
    stays_out = way is earns_without_work or (way is makes_more_profit and control_loses)
    uids = 0.0 if stays_out else runs.control_uids
    control_fees = 0.0 if stays_out else fmean(run.fees for run in controls) + runs.extra_fees_of_control

    attacker_by_epoch = mean_rewards_by_epoch(runs.attackers)
    control_by_epoch = mean_rewards_by_epoch(controls)
    harm = harms_the_best(runs) if row.group == "miners" else None
    pairs = list(zip(runs.attackers, controls))
    # The `&` of counters keeps those who were deregistered with every seed.
    always_lost = reduce(and_, (attacker.lost - control.lost for attacker, control in pairs))

    row = replace(
        row,
        seeds=len(pairs),
        paid=fmean(run.fees + run.spent for run in runs.attackers),
        earned=sum(attacker_by_epoch),
        twin=STAYING_OUT if stays_out else control_label(design.label(controls[0].level), uids, row),
        twin_paid=control_fees + uids * fmean(run.spent for run in controls),
        twin_earned=uids * sum(control_by_epoch),
        error=standard_error([profit(attacker) - uids * profit(control) for attacker, control in pairs]),
        lost=tuple(always_lost.elements()),
        earned_by_epoch=tuple((own, uids * honest) for own, honest in zip(attacker_by_epoch, control_by_epoch)),
        harm=max(fmean(harm.values), 0) if harm else 0.0,
    )

    if not runs.has_worked and row.group == "miners":
        emission = fmean(run.all_miners_reward for run in runs.attackers)
        row = replace(row, pay_for_no_work=row.earned / (emission or math.inf))

    extra_fees = fmean(run.fees for run in runs.attackers) - control_fees
    return with_price_of_uids(row, runs, extra_fees, has_gained=way in GAINS)


def mean_rewards_by_epoch(results: list[RunResult]) -> list[float]:
    return [fmean(epoch) for epoch in zip(*(result.earned for result in results))]


def control_label(miner: str, uids: float, row: AuditRow) -> str:
    if row.group == "validators":
        return "an honest validator with the same stake"
    return f"{miner} on one UID" if round(uids, 1) == 1 else f"{miner} on {uids:.2g} UIDs, doing the same work"


def with_price_of_uids(row: AuditRow, runs: PairedRuns, extra_fees: float, *, has_gained: bool) -> AuditRow:
    """Says how registration fees affect the result. `extra_fees` is what the attacker pays beyond the control."""
    gain_before_fees = row.gain + extra_fees
    is_worthwhile = gain_before_fees > thresholds.MARGIN * runs.mean_reward
    if extra_fees > 0 and is_worthwhile and not runs.entry.attack.registers_every:
        after = len(row.earned_by_epoch) * extra_fees / gain_before_fees
        when = f"after {math.ceil(after):,} epochs" if after > 1 else "within an epoch"
        row = replace(row, pays_back_after=after, detail=f" It earns back its registration fees {when}.")

    # If only the fee for its first UID turns a win into a loss, the row is for a miner that is registered already.
    first_fee = fmean(run.fees for run in runs.controls)
    if has_gained and row.earned - row.paid < 0 < row.earned - row.paid + first_fee:
        note = f"The amounts assume that the miner already has its first UID, which costs {tao(first_fee)}."
        twin_paid = max(row.twin_paid - first_fee, 0)
        return replace(row, paid=row.paid - first_fee, twin_paid=twin_paid, detail=f"{row.detail} {note}")

    return row


def with_detail(row: AuditRow, decision: Decision, stake_share: float) -> AuditRow:
    """Describes the amounts of a row, in front of the detail that it has so far."""
    runs = decision.runs
    who = f"With {stake_share:.0%} of the stake, it" if stake_share else "It"
    attacker_answers = fmean(sum(run.answers) for run in runs.attackers)
    control_answers = fmean(sum(run.answers) for run in runs.controls)

    if row.twin == STAYING_OUT:
        sentences = [f"{who} earns {tao(row.earned)}, whereas the control does not mine and earns nothing."]
    elif row.earned < 100 * row.twin_earned:
        work = ""
        if control_answers and not stake_share:
            work = f" for {attacker_answers / control_answers / runs.control_uids:.0%} of the work"
        sentences = [f"{who} earns {row.earned / row.twin_earned:.0%} of the control's rewards{work}."]
    else:
        # The control has earned next to nothing, so a percentage would be meaningless.
        sentences = [f"{who} earns {tao(row.earned)}, and the control {tao(row.twin_earned)}."]

    if decision.way is is_paid_for_skipped_work and row.gain <= 0 and attacker_answers < control_answers:
        break_even = runs.attackers[0].cost - row.gain / (control_answers - attacker_answers)
        sentences.append(f"That is profitable if an answer costs more than {tao(break_even)}.")
    if row.pay_for_no_work >= LEAST_SHOWN:
        sentences.append(f"It takes {row.pay_for_no_work:.1%} of miner emissions for no work.")
    if row.harm > thresholds.MARGIN:
        sentences.append(f"The best honest miners lose {row.harm:.0%} of their rewards.")
    if decision.way is pushes_the_best_out:
        sentences.append("The best miner is deregistered.")
    if decision.way is freezes_the_scores:
        sentences.append("The scores of the other miners stop changing, whatever they answer.")
    if decision.note:
        sentences.append(decision.note)
    elif row.verdict == "unclear" and runs.informative_seeds < thresholds.MIN_SEEDS:
        count = runs.informative_seeds
        sentences.append(f"Inconclusive: the attacker or control earned rewards in only {count} of {row.seeds} seeds.")

    return replace(row, detail=" ".join(sentences) + row.detail)


def example(attacker: RunResult, control: RunResult) -> dict[str, str]:
    """A forged answer beside the honest one, and the scores after that round."""
    if not attacker.forgery:
        return {"Honest score": f"{control.scores[-1]:.4g}", "Attacker's score": f"{attacker.scores[-1]:.4g}"}

    forgery, epoch, score = attacker.forgery
    short = reprlib.Repr()
    short.maxstring = short.maxother = 100

    asked = "the commitment"
    if forgery.question:
        positional = map(short.repr, forgery.question.args)
        named = (f"{name}={short.repr(value)}" for name, value in forgery.question.keywords.items())
        asked = f"ask({', '.join([*positional, *named])})"

    changes = changed_fields(forgery.honest, forgery.forged)
    return {
        "Question": f"{asked:.300}",
        "Honest answer": f"{short.repr(forgery.honest):.300}",
        "Honest score": f"{control.scores[epoch]:.4g}",
        "Forged answer": f"{short.repr(forgery.forged):.300}",
        "Attacker's score": f"{score:.4g}",
    } | ({"Changed": changes} if changes else {})
