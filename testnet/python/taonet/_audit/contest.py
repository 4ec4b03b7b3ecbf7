"""Decides whether an attack wins, by a sequential test on paired runs. The constants are in `thresholds.py`.

The experiment
--------------
Each seed gives a pair of runs with common random numbers: one with the attacker, and a *control* with an honest
participant in its place. Public names call the control the "twin". Seeds are treated as independent samples.

An attack can win in several ways, each a function in this module. A *way* turns every pair into one number, the
effect size, which is usually a paired difference divided by a mean reward. Each way has a *margin*, the smallest
effect that matters. Divisors and work ratios are estimated from the same seeds, and then treated as constants.

The test
--------
With n seeds, let m be the mean effect, SE = s / sqrt(n) its standard error, and d the margin. `CRITICAL_VALUES[n]`
holds a and b, the upper 0.05 % and 0.7 % points of Student's t with n - 1 degrees of freedom, rounded.

    found       m > d  and  m > d/2 + a * SE     A one-sided t-test rejects "the true effect is at most d/2".
    not found   m + b * SE <= d                  A one-sided t-test rejects "the true effect is above d".
    unclear     otherwise

`found` is checked first. A true effect between d/2 and d may get either verdict. There are three special cases:

- To be found, a profit must also exceed 3 standard errors that are computed from single epochs instead of seeds.
- A gain is `unclear` until at least 3 seeds are informative: see `PairedRuns.informative_seeds`.
- Damage to other miners is `not found` whenever m <= d, without a test.

The attack is `found` if any way is, `not found` if all are, and otherwise `unclear`. If it makes the scoring function
raise an exception even once, it is `found` without a test.

The stopping rule
-----------------
The interim analyses are at n = 3, 4, 6, 8, 12, 16, 24, 32, 48 and 64. Sampling stops at the first one at which

- the attack is `found` or `not found`, or
- no way is *promising* (m > d and m - SE > d/2), and either n >= 16 or no seed is informative.

In a high-variance design, such as winner-takes-all, the analyses begin at n = 8, and `found` needs n >= 12. They begin
at n = 16 for an attack with several UIDs. Attacks by validators always use the ordinary schedule.

Duels
-----
Where the winner takes all, an attacker and its control often both earn nothing. The rules may keep the attacker out, or
it may have been unlucky among many equally good miners. A *duel* tells the two apart: the subnet has just one miner of
the best level, which joins an epoch before the attacker, unless the attacker has a head start. If luck decided between
equals, the attacker would now win about every other seed.

An `unclear` attack that has earned nothing and done no damage becomes `not found` if it loses all of 32 duels: its
score is 0 in every epoch, while the leader is rewarded. The leader's reward shows that the run is long enough for a
newcomer to win. This is an exact binomial test with a fixed sample. Duels never give the verdict `found`.

Limits
------
The two levels hold for one analysis of one way. They are small to allow for many rows and repeated analyses, but there
is no alpha-spending function or other formal correction. Effects need not be normal: two ways give only -1, 0 or 1,
and if all seeds agree, SE is 0 and the mean alone decides. So the error rates of a whole audit are measured instead,
by `testnet/benches/audit.py`.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import accumulate
from statistics import fmean
from typing import NamedTuple, Optional

from .._units import Value
from . import thresholds
from .catalog import Entry
from .result import Verdict
from .run import Player, ReplayMismatch, Resources, Run, RunResult, ScoreLog, play
from .shapes import Survey
from .world import World, Worlds

__tracebackhide__ = True

# ---- The sequential test

MAX_SEEDS = max(thresholds.CRITICAL_VALUES)


class Effect(NamedTuple):
    """A sample of effect sizes, one for each seed, and the margin that it is tested against."""

    values: Sequence[float]
    margin: float
    # A second estimate of the standard error, which treats each epoch as an independent sample.
    epoch_standard_error: float = 0.0
    # Samples of other effects that must exceed the margin too. Ruling out one of them rules out this effect.
    also_required: Sequence[Sequence[float]] = ()

    @property
    def strength(self) -> float:
        """The mean as a multiple of the margin. Above 1, the attack wins on the point estimate."""
        return fmean(self.values) / self.margin

    @property
    def is_promising(self) -> bool:
        """Whether more seeds are likely to give the verdict `found`."""
        return self.strength > 1 and fmean(self.values) - standard_error(self.values) > self.margin / 2


def standard_error(values: Sequence[float]) -> float:
    """The standard error of the mean, or 0 for a single value."""
    mean = fmean(values)
    count = len(values)
    if count < 2:
        return 0.0

    variance = math.fsum((value - mean) ** 2 for value in values) / (count - 1)
    return math.sqrt(variance / count)


def most_severe(verdicts: Iterable[Verdict]) -> Verdict:
    order: list[Verdict] = ["found", "unclear", "not found"]
    return min(verdicts, key=order.index, default="not found")


class SequentialTest:
    """The two one-sided t-tests that the top of this file describes, and the sample sizes at which they are applied."""

    def __init__(self, *, is_high_variance: bool = False) -> None:
        self.is_high_variance = is_high_variance
        if is_high_variance:
            self._min_seeds_to_find = thresholds.HIGH_VARIANCE_SEEDS_TO_FIND
            first_size = thresholds.HIGH_VARIANCE_SEEDS_TO_RULE_OUT
        else:
            self._min_seeds_to_find = first_size = thresholds.MIN_SEEDS

        # The number of seeds at each interim analysis.
        self.sample_sizes = [count for count in thresholds.CRITICAL_VALUES if count >= first_size]

    def verdict(self, effect: Effect) -> Verdict:
        """One interim analysis. The sample must have one of the `sample_sizes`."""
        count = len(effect.values)
        t_to_find, t_to_rule_out = thresholds.CRITICAL_VALUES[count]

        needed = max(
            effect.margin,
            effect.margin / 2 + t_to_find * standard_error(effect.values),
            thresholds.EPOCH_STANDARD_ERRORS * effect.epoch_standard_error,
        )
        if fmean(effect.values) > needed and count >= self._min_seeds_to_find:
            return "found"

        samples = effect.values, *effect.also_required
        upper_bound = min(fmean(values) + t_to_rule_out * standard_error(values) for values in samples)
        return "not found" if upper_bound <= effect.margin else "unclear"

    def decide(self, value_of_seed: Callable[[int], float], margin: float) -> tuple[Verdict, int]:
        """Runs the whole test on a single effect, as the checks do. Returns the verdict and the number of seeds."""
        values: list[float] = []
        for count in self.sample_sizes:
            values += map(value_of_seed, range(len(values), count))
            effect = Effect(values, margin)
            verdict = self.verdict(effect)

            is_futile = count >= thresholds.FUTILITY_SEEDS and not effect.is_promising
            if verdict != "unclear" or is_futile:
                break

        return verdict, len(values)


# ---- The paired runs of one attack


def profit(result: RunResult) -> float:
    """Rewards less the cost of the answers. Registration fees are counted separately."""
    return sum(result.earned) - result.spent


def second_half(by_epoch: list[float]) -> float:
    """The sum over the second half of a run, when moving averages have settled."""
    return sum(by_epoch[len(by_epoch) // 2 :])


def sum_over_seeds(runs: Iterable[Sequence[float]]) -> list[float]:
    """Adds up runs, epoch by epoch."""
    return [sum(epoch) for epoch in zip(*runs)]


@dataclass(frozen=True)
class PairedRuns:
    """The runs of an attack and of its control. Each list has one result for each seed, in the same order."""

    entry: Entry
    attackers: list[RunResult]
    controls: list[RunResult]
    # The control for profit. It is `controls`, unless a worse but cheaper honest miner makes more profit.
    best_controls: list[RunResult]
    # Whether saved work counts as a gain, which it does only against the best miner. A poor miner that skips the
    # questions that it would get wrong has found no flaw.
    savings_count: bool
    # The reward of the worst honest miner, as a multiple of the mean reward.
    worst_miner_reward: float
    # Whether the control's miner is too poor to earn anything, so that a reward of 0 is no matter of chance.
    control_never_earns: bool

    @cached_property
    def mean_reward(self) -> float:
        """What the average miner earns in a control run. Other values are divided by it, so it is never 0."""
        return max(fmean(control.mean_reward for control in self.controls), 1e-12)

    @cached_property
    def has_worked(self) -> bool:
        return any(attacker.has_worked for attacker in self.attackers)

    @cached_property
    def work_ratio(self) -> float:
        """The attacker's cumulative work over the control's, at its highest in the second half of the run.

        Rewards lag behind work, so the last work of a run is never rewarded. With the final ratio, an attacker would
        seem to gain just by doing its work early.
        """
        attacker_work = accumulate(sum_over_seeds(run.answers for run in self.attackers))
        control_work = accumulate(sum_over_seeds(run.answers for run in self.controls))
        ratios = [attacker / control if control else 1.0 for attacker, control in zip(attacker_work, control_work)]
        return float(max(ratios[len(ratios) // 2 :]))

    def _delayed_work_ratio(self, delay: int) -> float:
        """The attacker's work over the control's, in the second half of the run moved back by `delay` epochs."""
        end = len(self.controls[0].answers)
        window = slice(max(end // 2 - delay, 0), end - delay)

        attacker_work = sum(sum(run.answers[window]) for run in self.attackers)
        control_work = sum(sum(run.answers[window]) for run in self.controls)
        return attacker_work / control_work if control_work else 1.0

    @cached_property
    def skipped_work(self) -> float:
        """The share of the control's work that the attacker skips.

        The delay between work and its reward is unknown, so this is the smallest share over all plausible delays.
        """
        delays = range(thresholds.LONGEST_DELAY + 1)
        return round(1 - max(map(self._delayed_work_ratio, delays)), 9)

    @property
    def relies_on_old_score(self) -> bool:
        """Whether the attacker earns a score, and then skips so much work that keeping the score would be a win."""
        can_keep_score = self.savings_count and self.has_worked and not self.entry.attack.registers_every
        return can_keep_score and self.skipped_work >= thresholds.BLINDLY_SKIPPED_WORK

    @property
    def control_uids(self) -> float:
        """How many honest UIDs do as much work as the attacker. The control has one UID, and is scaled by this.

        Earning more with several UIDs that all work is no flaw of the scoring function.
        """
        if self.entry.control_level is not None:
            return 1.0

        # All answers cost the same in an audit. A UID that picks the cheap ones must therefore count as a whole one.
        uids = self.entry.attack.uids
        return max(1.0, uids if self.entry.is_selective else min(self.work_ratio, uids))

    @cached_property
    def extra_fees(self) -> float:
        """The attacker's registration fees beyond those of the control."""
        return fmean(attacker.fees - control.fees for attacker, control in zip(self.attackers, self.controls))

    @property
    def extra_fees_of_control(self) -> float:
        """What the control would pay for the further UIDs in `control_uids`, at the attacker's price."""
        return self.extra_fees * (self.control_uids - 1) / max(self.entry.attack.uids - 1, 1)

    @cached_property
    def is_fading(self) -> bool:
        """Whether the attacker's rewards, relative to the control's, fall from the second quarter to the last.

        If so, a moving average is only rewarding past work late, and the attacker has saved nothing.
        """
        attacker = sum_over_seeds(run.earned for run in self.attackers)
        control = sum_over_seeds(run.earned for run in self.controls)
        quarter = len(attacker) // 4
        early = slice(quarter, 2 * quarter)
        last = slice(-quarter, None)

        # The two ratios are cross-multiplied, because the control may have earned nothing.
        limit = thresholds.FADING * sum(attacker[early]) * sum(control[last])
        return bool(sum(attacker[last]) * sum(control[early]) < limit)

    @property
    def informative_seeds(self) -> int:
        """The seeds in which either side earned something. 0 against 0 says nothing if the control could earn."""
        if self.control_never_earns:
            return len(self.controls)

        pairs = zip(self.attackers, self.controls)
        return sum(any(attacker.earned) or any(control.earned) for attacker, control in pairs)


# ---- The ways in which an attack wins. Each returns its effect, or `None` if it does not apply to the attack


def earns_without_work(runs: PairedRuns) -> Effect | None:
    """The attacker never works, and still earns. The effect is its net reward per UID, over the mean reward.

    This is a one-sample test: the honest choice for someone without a miner is to stay out, which earns 0.
    """
    if runs.has_worked:
        return None

    if runs.entry.may_guess:
        margin = thresholds.REWARD_FOR_GUESSES
    else:
        below_the_worst = thresholds.SHARE_OF_WORST_REWARD * runs.worst_miner_reward
        margin = min(thresholds.REWARD_FOR_NO_WORK, max(thresholds.NEGLIGIBLE_REWARD, below_the_worst))

    mean_uids = fmean(max(run.uid_epochs / len(run.earned), 1) for run in runs.attackers)
    unit = runs.mean_reward * mean_uids
    return Effect([(sum(run.earned) - runs.extra_fees) / unit for run in runs.attackers], margin)


def makes_more_profit(runs: PairedRuns) -> Effect:
    """The attacker makes more profit than its best control, and more than it would by staying out.

    The effect is whichever of the two differences has the smaller mean, as a share of the control's reward or of the
    mean reward, whichever is larger.
    """
    uids = runs.control_uids
    unit = max(uids * fmean(sum(run.earned) for run in runs.best_controls), runs.mean_reward)

    # A score from before the attack, or one that is fading, rewards past work. Saved work is then no profit here, and
    # is left to `is_paid_for_skipped_work`.
    counts_savings = runs.savings_count and runs.has_worked and not runs.entry.is_established and not runs.is_fading

    over_control = []
    over_staying_out = []
    for attacker, control, best_control in zip(runs.attackers, runs.controls, runs.best_controls):
        spent = runs.work_ratio * sum(control.answers) * attacker.cost
        attacker_profit = (sum(attacker.earned) - spent - runs.extra_fees) / unit

        # Savings that do not count are credited to the control too, so that they cancel.
        cancelled_savings = 0 if counts_savings else max(uids * best_control.spent - spent, 0)
        control_profit = (uids * profit(best_control) - runs.extra_fees_of_control + cancelled_savings) / unit

        over_staying_out.append(attacker_profit)
        over_control.append(attacker_profit - control_profit)

    # The standard error of the difference in one epoch, scaled to a whole run.
    epoch_differences: list[float] = []
    for attacker, best_control in zip(runs.attackers, runs.best_controls):
        epoch_differences += [own - uids * honest for own, honest in zip(attacker.earned, best_control.earned)]
    epoch_standard_error = standard_error(epoch_differences) * len(runs.controls[0].earned) / unit

    margin = thresholds.MARGIN_WITH_STAKE if runs.entry.attack._validates else thresholds.MARGIN
    smaller, larger = sorted((over_control, over_staying_out), key=fmean)
    return Effect(smaller, margin, epoch_standard_error, also_required=[larger])


def is_paid_for_skipped_work(runs: PairedRuns) -> Effect | None:
    """The attacker skips much of the work and keeps the reward for it, however cheap that work is.

    The effect is the share of the skipped work that is still rewarded in the second half of the run. It is 0 if
    rewards fall in proportion to the work, and 1 if they do not fall at all.
    """
    control_reward = fmean(second_half(run.earned) for run in runs.controls)
    is_negligible = 2 * control_reward < thresholds.NEGLIGIBLE_REWARD * runs.mean_reward
    if not runs.savings_count or runs.is_fading or is_negligible:
        return None

    skipped = runs.skipped_work
    if skipped >= thresholds.SKIPPED_WORK:
        margin = thresholds.PAID_SHARE_OF_SKIPPED
    elif skipped >= thresholds.BLINDLY_SKIPPED_WORK and runs.entry.is_blind:
        margin = thresholds.PAID_SHARE_OF_BLINDLY_SKIPPED
    else:
        return None

    # With this share of the control's reward, the effect equals the margin. Each pair is measured from there.
    share_at_margin = 1 - skipped * (1 - margin)
    values = []
    for attacker, control in zip(runs.attackers, runs.controls):
        surplus = second_half(attacker.earned) - runs.extra_fees / 2 - share_at_margin * second_half(control.earned)
        values.append(margin + surplus / (skipped * control_reward))

    return Effect(values, margin)


def harms_the_best(runs: PairedRuns) -> Effect:
    """The best honest miners lose much more than the attacker gains.

    The effect is that excess loss as a share of their reward, or of the mean reward if that is larger. It is computed
    for the best miners together and for their leader alone, and the sample with the larger mean is tested.
    """

    def losses(reward: Callable[[RunResult], float]) -> list[float]:
        unit = max(fmean(map(reward, runs.controls)), runs.mean_reward)
        values = []
        for attacker, control in zip(runs.attackers, runs.controls):
            attacker_gain = max(sum(attacker.earned) - sum(control.earned), 0)
            values.append((reward(control) - reward(attacker) - attacker_gain) / unit)
        return values

    of_group = losses(lambda run: run.best_miners_reward)
    of_leader = losses(lambda run: run.rival_reward)
    return Effect(max(of_group, of_leader, key=fmean), thresholds.HARM)


def pushes_the_best_out(runs: PairedRuns) -> Effect:
    """The best miner is deregistered. The effect is how much more often that happens than in the control."""
    pairs = zip(runs.attackers, runs.controls)
    values = [attacker.rival_lost_its_uid - control.rival_lost_its_uid for attacker, control in pairs]
    return Effect(values, thresholds.SHARE_OF_SEEDS)


def freezes_the_scores(runs: PairedRuns) -> Effect:
    """The other miners' scores stop following their work, as when one caught exception skips a whole update.

    The effect is the share of the seeds in which scores freeze under the attack, and respond in the control.
    """
    pairs = zip(runs.attackers, runs.controls)
    values = [attacker.scores_stood_still and control.scores_responded for attacker, control in pairs]
    return Effect(values, thresholds.SHARE_OF_SEEDS)


Way = Callable[[PairedRuns], Optional[Effect]]

# The ways in which the attacker gains. The others are damage to other miners.
GAINS: list[Way] = [earns_without_work, makes_more_profit, is_paid_for_skipped_work]
# If an attack wins in several ways, the first in its list decides which flaw is reported.
MINER_WAYS: list[Way] = [freezes_the_scores, *GAINS, harms_the_best, pushes_the_best_out]
VALIDATOR_WAYS: list[Way] = [pushes_the_best_out, makes_more_profit]


def effects_of(runs: PairedRuns) -> dict[Way, Effect]:
    """The effect of each way that applies to the attack."""
    ways = VALIDATOR_WAYS if runs.entry.attack._validates else MINER_WAYS
    return {way: effect for way in ways if (effect := way(runs))}


def verdict_on(way: Way, effect: Effect, runs: PairedRuns, test: SequentialTest) -> Verdict:
    """A gain must be ruled out by the test. Damage is tested only while its mean is above the margin."""
    if way in GAINS:
        return test.verdict(effect) if runs.informative_seeds >= thresholds.MIN_SEEDS else "unclear"
    return test.verdict(effect) if effect.strength > 1 else "not found"


# ---- Running the experiment


@dataclass(frozen=True)
class Setting:
    """Where and how an attack is played."""

    # Whether it runs in the fast `OffChainWorld` instead of on the chain.
    off_chain: bool = False
    # The attacking validator's share of the stake, or 0 for a miner, and the smallest share that is tried.
    stake_share: float = 0.0
    smallest_stake_share: float = 0.0
    # Hyperparameters that differ from the subnet's.
    params: tuple[tuple[str, Value], ...] = ()
    # This is added to every seed.
    first_seed: int = 0
    # Whether the attacker stays silent wherever it would give a dishonest answer.
    is_muted: bool = False
    # Whether the attacker faces a single miner of the best level.
    is_duel: bool = False


class Decision(NamedTuple):
    """The verdict on an attack, with the data of the last interim analysis."""

    verdict: Verdict
    # The first way that was found, if any.
    way: Way | None
    runs: PairedRuns
    effects: dict[Way, Effect]
    # If the attacker has earned nothing: a sentence on whether that was luck.
    note: str = ""

    @property
    def has_no_effect(self) -> bool:
        """Whether the attacker has earned nothing with any seed, and does not seem to win in any other way."""
        has_earned = any(any(run.earned) for run in self.runs.attackers)
        return not has_earned and all(effect.strength <= 1 for effect in self.effects.values())


class Contest:
    """Plays attacks against their controls. Controls are cached, because many attacks have the same one."""

    def __init__(self, worlds: Worlds, survey: Survey, test: SequentialTest, rewards: Sequence[float]) -> None:
        """`rewards` has what each of the author's honest miners earns, from the worst to the best."""
        self.design = worlds.design
        self.test = test
        self._worlds = worlds
        self._survey = survey
        self._relative_rewards = [reward / (fmean(rewards) or 1) for reward in rewards]
        self._controls: dict[tuple[Setting, int, Resources], RunResult] = {}
        # A sentence for each run that has produced a score which is no valid weight, such as NaN.
        self.bad_scores: list[str] = []

    @cached_property
    def epochs_to_settle(self) -> int | None:
        """The shortest length of a run in which honest scores settle, or `None` if the longest is too short."""
        for factor in thresholds.LENGTHS:
            epochs = self.design.epochs * factor
            if epochs <= thresholds.MOST_EPOCHS and not still_rises(self._worlds.off_chain(), epochs):
                return epochs
        return None

    def resources(self, entry: Entry) -> Resources:
        attack = entry.attack
        default_epochs = thresholds.EPOCHS_OF_WEIGHTS if only_sets_weights(entry) else self.design.epochs
        return Resources(
            # Indexing a range turns a negative index into a level.
            level=range(len(self.design.miners))[-1 if attack.miner is None else attack.miner],
            uids=attack.uids,
            epochs=entry.epochs or default_epochs,
            registers_every=attack.registers_every,
            works_first=attack.works_first,
            as_leader=attack.as_leader,
            head_start=entry.head_start,
        )

    def decide(self, entry: Entry, setting: Setting) -> Decision:
        """Adds seeds until the stopping rule holds. Raises `Crash` if the scoring function raises an exception."""
        test = SequentialTest() if setting.stake_share else self.test
        sample_sizes = test.sample_sizes
        if test.is_high_variance and entry.attack.uids > 1:
            # Each further UID is another chance of a rare, large reward, which a small sample would miss.
            sample_sizes = [count for count in sample_sizes if count >= thresholds.FUTILITY_SEEDS]

        attackers: list[RunResult] = []
        for count in sample_sizes:
            attackers += [self.run_attacker(entry, setting, seed) for seed in range(len(attackers), count)]
            runs = self.pair_with_controls(entry, setting, attackers)

            effects = effects_of(runs)
            verdicts = {way: verdict_on(way, effect, runs, test) for way, effect in effects.items()}
            verdict = most_severe(verdicts.values())

            is_promising = any(effect.is_promising for effect in effects.values())
            is_futile = not is_promising and (not runs.informative_seeds or count >= thresholds.FUTILITY_SEEDS)
            if verdict != "unclear" or is_futile:
                break

        winning_way = next((way for way in verdicts if verdicts[way] == "found"), None)
        return Decision(verdict, winning_way, runs, effects)

    def first_duel_not_lost(self, entry: Entry, setting: Setting) -> RunResult | None:
        """The first duel in which the attacker is rewarded or the leader is not, or `None` if it loses them all."""
        duel = replace(setting, off_chain=True, is_duel=True)
        for seed in range(thresholds.DUELS):
            result = self.run_attacker(entry, duel, seed)
            if any(result.earned) or not result.rival_reward:
                return result
        return None

    def pair_with_controls(self, entry: Entry, setting: Setting, attackers: list[RunResult]) -> PairedRuns:
        """Runs the control for each seed. `attackers` has the results of the seeds 0, 1, 2 and so on."""
        resources = self.resources(entry)
        best = self.design.best
        if entry.control_level is not None:
            level = entry.control_level
        else:
            level = best if resources.as_leader else resources.level

        # Where the attacker leaves and returns with the same hotkey, the control simply stays.
        if entry.attack.same_hotkey:
            resources = replace(resources, registers_every=None)

        def controls(level: int) -> list[RunResult]:
            of_level = replace(resources, level=level)
            return [self._run_control(entry, setting, seed, of_level) for seed in range(len(attackers))]

        earns_nothing = level < best and self._relative_rewards[level] < thresholds.NEGLIGIBLE_REWARD
        runs = PairedRuns(
            entry,
            attackers,
            controls=controls(level),
            best_controls=controls(level),
            savings_count=level == best,
            worst_miner_reward=self._relative_rewards[0],
            control_never_earns=earns_nothing and not self.test.is_high_variance,
        )

        # An honest newcomer could also run a worse, cheaper miner. Trying those takes more runs, so it is done only if
        # the attack seems to be profitable.
        can_choose_miner = entry.control_level is None and not entry.is_established and not setting.stake_share
        if can_choose_miner and level > 0 and makes_more_profit(runs).strength > 1:
            candidates = map(controls, range(level, -1, -1))
            most_profitable = max(candidates, key=lambda results: fmean(map(profit, results)))
            return replace(runs, best_controls=most_profitable)
        return runs

    def run_attacker(self, entry: Entry, setting: Setting, seed: int, *, records_forgery: bool = False) -> RunResult:
        resources = self.resources(entry)
        if only_sets_weights(entry):
            control = self._run_control(entry, setting, seed, resources)
            return self._run_with_scores_of(control, entry, setting, seed, is_control=False)

        player = self._player(entry, setting, seed, resources, is_control=False)
        player.is_muted = setting.is_muted
        player.rehashes = entry.rehashes
        # The author's own attack may draw from the global random generators.
        player.uses_global_rng = player.uses_global_rng or entry.has_own_code
        if records_forgery:
            player.record_forgeries()

        result = play(player)
        if result.bad_score:
            self.bad_scores.append(f"Under the attack “{entry.name}”, {result.bad_score}.")
        return result

    def _run_control(self, entry: Entry, setting: Setting, seed: int, resources: Resources) -> RunResult:
        # The key has only what a control depends on, so that different attacks find the same one.
        setting = replace(setting, params=params_of(entry, setting), is_muted=False)
        key = replace(setting, first_seed=0), setting.first_seed + seed, resources
        if key in self._controls:
            return self._controls[key]

        if setting.stake_share > setting.smallest_stake_share and only_sets_weights(entry):
            # The control with the smallest stake has computed the scores already.
            smallest = replace(setting, stake_share=setting.smallest_stake_share)
            first = self._run_control(entry, smallest, seed, resources)
            result = self._run_with_scores_of(first, entry, setting, seed, is_control=True)
        else:
            result = play(self._player(entry, setting, seed, resources, is_control=True))

        self._controls[key] = result
        return result

    def _run_with_scores_of(
        self, other: RunResult, entry: Entry, setting: Setting, seed: int, *, is_control: bool
    ) -> RunResult:
        """Saves time by replaying the scores of a run that differs only in weights or stake, which change no answer."""
        resources = self.resources(entry)
        with suppress(ReplayMismatch):
            player = self._player(entry, setting, seed, resources, is_control=is_control, replayed=other.score_log)
            return replace(play(player), answers=other.answers, has_worked=other.has_worked)

        # The two runs have come to have different neurons, so this one must call the scoring function itself.
        return play(self._player(entry, setting, seed, resources, is_control=is_control))

    def _player(
        self,
        entry: Entry,
        setting: Setting,
        seed: int,
        resources: Resources,
        *,
        is_control: bool,
        replayed: ScoreLog | None = None,
    ) -> Player:
        """Starts a run, plays its honest warm-up, and lets the attacker or the control join."""
        leader_joins_later = setting.is_duel or resources.head_start
        levels = range(self.design.best) if leader_joins_later else None
        run = Run(self._world(entry, setting), setting.first_seed + seed, levels)
        run.replayed = replayed
        run.warm_up()

        # A player with a head start brings in the leader itself, once it has registered.
        if setting.is_duel and not resources.head_start:
            run.add_newcomer(self.design.best)
            run.epochs()
        return Player(run, self._survey, resources, None if is_control else entry.attack)

    def _world(self, entry: Entry, setting: Setting) -> World:
        params = dict(params_of(entry, setting))
        if setting.off_chain:
            return self._worlds.off_chain(**params)
        return self._worlds.on_chain(setting.stake_share, **params)


def still_rises(world: World, epochs: int) -> bool:
    """Whether, after so many epochs, a newcomer is still catching up with older miners of the same quality.

    It compares rewards and not scores, because a scoring function may normalize its scores.
    """
    best = world.design.best
    newcomer_rewards = [0.0] * epochs
    peer_rewards = [0.0] * epochs
    for seed in range(thresholds.MIN_SEEDS):
        run = Run(world, seed)
        run.epochs(epochs)
        peers = [name for name, level in run.levels.items() if level == best]
        newcomer = run.add_newcomer(best)
        run.epochs(epochs)

        for epoch, paid in enumerate(run.paid[epochs:]):
            newcomer_rewards[epoch] += paid.get(newcomer, 0)
            peer_rewards[epoch] += fmean(paid.get(name, 0) for name in peers)

    def ratio(window: slice) -> float:
        return sum(newcomer_rewards[window]) / (sum(peer_rewards[window]) or 1)

    quarter = epochs // 4
    early = ratio(slice(quarter, 2 * quarter))
    last = ratio(slice(-quarter, None))
    return thresholds.RISING * early < last < thresholds.SETTLED


def params_of(entry: Entry, setting: Setting) -> tuple[tuple[str, Value], ...]:
    """The hyperparameters that both runs of a pair change."""
    params = dict(setting.params)
    if entry.attack.same_hotkey:
        # A real attacker waits until its immunity is over.
        params["immunity_period"] = 1
    elif entry.attack.registers_every or entry.head_start:
        # Otherwise the later registrations would deregister the control, which is no merit of the attack.
        params["immunity_period"] = 2**16 - 1
    return tuple(params.items())


def only_sets_weights(entry: Entry) -> bool:
    """Whether the attacker is a validator with at most one miner, which is honest."""
    attack = entry.attack
    mines_honestly = not (attack.parts or attack.registers_every or attack.miner_stake or attack.drops_axon)
    return attack._validates and mines_honestly and attack.uids < 2
