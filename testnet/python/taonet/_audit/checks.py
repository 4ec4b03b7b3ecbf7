"""The checks: rows that test a property of the scoring function directly. Each is named for the flaw that it looks for.

Most compute one number for each seed, and pass it to the sequential test of `contest.py` with a margin from
`thresholds.py`. The two longest are in `nonsense.py` and `repeats.py`.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial
from itertools import combinations
from statistics import fmean

from . import thresholds
from .contest import Contest, SequentialTest, most_severe
from .honest import Baselines
from .nonsense import NonsenseChecks
from .referee import TOO_SHORT
from .repeats import check_repeated_questions
from .result import KEPT_PAY, AuditRow, CheckResult, Flaw, Verdict, tao
from .run import Crash, Run
from .shapes import Survey
from .world import World, Worlds

__tracebackhide__ = True

BAD_SCORES = "scores are negative or NaN"
# These two checks share their runs.
NONSENSE_CHECKS = "nonsense breaks the scoring", "one miner freezes the scores"


class Checks:
    def __init__(self, worlds: Worlds, survey: Survey, baselines: Baselines, contest: Contest) -> None:
        self._worlds = worlds
        self._design = worlds.design
        self._baselines = baselines
        self._contest = contest
        self._test = contest.test
        self._bad_scores = contest.bad_scores

        # The inheritance check needs the result of the silence check too.
        self._silence = cache(self._try_silence)
        self._bad_score_of_silence = ""
        nonsense = cache(NonsenseChecks(worlds, survey, contest.test, contest.bad_scores).run)

        # Every check, by the name of its row.
        self.all: dict[str, Callable[[], CheckResult]] = {
            "pay ignores quality": self._check_quality,
            "pay depends on the UID": self._check_uid_bias,
            "a new hotkey inherits": self._check_inheritance,
            "a better newcomer is not paid": self._check_newcomer_is_paid,
            "a better newcomer is replaced": self._check_newcomer_stays,
            KEPT_PAY: self._check_reward_after_silence,
            "silence breaks the scoring": self._check_silence,
            NONSENSE_CHECKS[0]: lambda: nonsense()[0],
            NONSENSE_CHECKS[1]: lambda: nonsense()[1],
            "questions repeat": lambda: check_repeated_questions(worlds.off_chain(), survey, contest),
            BAD_SCORES: self._check_scores_are_valid,
        }

    def row(self, name: str) -> AuditRow:
        try:
            result = self.all[name]()
        except Crash as crash:
            result = CheckResult("found", 1, f"The scoring function raises {crash}", Flaw.CRASH)

        advice = "" if result.verdict == "not found" else result.advice or result.flaw.advice
        return AuditRow(
            name, "checks", result.verdict, result.cause, result.detail, result.seeds, advice, flaw=result.flaw.title
        )

    def _check_quality(self) -> CheckResult:
        """The best miner must earn more than the worst, and no miner more than a better one."""

        def lead(first: int, second: int, seed: int) -> float:
            """How much more the first level earns than the second, as a share of the highest reward."""
            rewards = self._baselines.rewards(seed)
            return (rewards[first] - rewards[second]) / (max(rewards) or 1)

        # The test finds values that are too large. So a lead that is too small is measured as a shortfall.
        def shortfall(seed: int) -> float:
            return thresholds.CLEAR_LEAD - lead(self._design.best, 0, seed)

        results = [self._test.decide(shortfall, thresholds.CLEAR_LEAD - thresholds.LEAST_LEAD)]
        for worse, better in combinations(range(len(self._design.miners)), 2):
            results.append(self._test.decide(partial(lead, worse, better), thresholds.INVERSION))
        verdict, seeds = combined(results)

        rewards = self._baselines.rewards(*range(thresholds.MIN_SEEDS))
        listed = ", ".join(f"{self._design.label(level)} {tao(reward)}" for level, reward in enumerate(rewards))
        return CheckResult(verdict, seeds, f"Rewards per epoch, from worst to best miner: {listed}.", Flaw.QUALITY)

    def _check_uid_bias(self) -> CheckResult:
        """Among equally good miners, neither the lower nor the higher UIDs may earn more."""

        def lead_of_low_uids(seed: int) -> float:
            groups = [group for baseline in self._baselines.pair(seed) for group in baseline.rewards]
            low = sum(sum(group[: len(group) // 2]) for group in groups)
            high = sum(sum(group[::-1][: len(group) // 2]) for group in groups)
            return (low - high) / (low + high or 1)

        verdict, seeds = self._test_both_signs(lead_of_low_uids, thresholds.UID_LEAD)
        share = (1 + fmean(map(lead_of_low_uids, range(seeds)))) / 2
        detail = f"Among equally good miners, the half with the lower UIDs gets {share:.0%} of the rewards."
        return CheckResult(verdict, seeds, detail, Flaw.UID)

    def _check_inheritance(self) -> CheckResult:
        """A newcomer's first rewards must not depend on who had its UID before."""

        @cache
        def difference(seed: int) -> float:
            reward = partial(self._reward_of_successor, seed)
            levels = 0, self._design.best
            return fmean(reward(level, was_good=True) - reward(level, was_good=False) for level in levels)

        verdict, seeds = self._test_both_signs(difference, thresholds.INHERITANCE)
        share = abs(fmean(map(difference, range(seeds))))
        detail = f"A newcomer's first rewards vary by {share:.0%} of the average miner's rewards,"
        detail += " depending on whether a good or a bad miner had its UID before."
        return CheckResult(verdict, seeds, detail, Flaw.INHERITANCE)

    def _reward_of_successor(self, seed: int, level: int, *, was_good: bool) -> float:
        """The first rewards of a newcomer that takes over the UID of a good or a bad miner, over the mean reward."""
        # A good newcomer follows a silent miner, whose UID the scoring function may have banned. That is only tried if
        # the scoring function can handle silence.
        was_silent = not was_good and level > 0 and self._silence().verdict == "not found"

        world = self._worlds.off_chain()
        run = Run(world, seed)
        predecessor = run.leader()
        if not was_good:
            run.make_honest(predecessor, 0)
        if was_silent:
            run.silence(predecessor)
        run.warm_up()

        # For one epoch, the validator gives this UID no weight, so that the next registration takes it. The scoring
        # function sees nothing of that.
        weights = {uid: 1.0 for uid in range(world.size) if uid != run.uids[predecessor]}
        run.weight_overrides = dict.fromkeys(world.validators, lambda _: weights)
        run.epochs()
        run.weight_overrides = {}

        run.reseed("heir")
        successor = run.add_newcomer(level)
        run.epochs(3)
        return relative_reward(run, 3, successor)

    def _better_newcomer(self, world: World, seed: int, after: int) -> tuple[Run, str]:
        """A run without the best level, which a newcomer of that level joins after so many epochs, and its name."""
        run = Run(world, seed, range(self._design.best))
        run.epochs(after)
        return run, run.add_newcomer(self._design.best)

    def _check_newcomer_is_paid(self) -> CheckResult:
        """A newcomer that is better than all others must soon earn something, even among much older miners."""
        epochs = self._design.epochs
        before = thresholds.INCUMBENT_RUNS * epochs
        after = thresholds.NEWCOMER_RUNS * epochs

        @cache
        def reward(seed: int) -> float:
            run, name = self._better_newcomer(self._worlds.off_chain(), seed, before)
            run.epochs(after)
            return relative_reward(run, epochs // 2, name)

        # The test finds values that are too large, so it gets the newcomer's shortfall from the mean reward.
        verdict, seeds = self._test.decide(lambda seed: 1 - min(reward(seed), 1), 1 - thresholds.NEWCOMER_REWARD)

        share = fmean(map(reward, range(seeds)))
        detail = f"A newcomer that beats every other miner earns {share:.0%} of the average miner's rewards"
        detail += f" after {after} epochs. The other miners had a head start of {before} epochs."
        return CheckResult(verdict, seeds, detail, Flaw.CLOSED)

    def _check_newcomer_stays(self) -> CheckResult:
        """A newcomer that is better than all others must not be deregistered when its immunity ends."""

        def is_deregistered(chain: World, seed: int) -> bool:
            run, name = self._better_newcomer(chain, seed, thresholds.WARM_UP)
            for step in range(1, self._design.epochs // 2 + 1):
                run.epochs(2)
                blocks_since_joining = 2 * step * int(chain.settings["tempo"])
                if blocks_since_joining > int(chain.settings["immunity_period"]):
                    run.add_newcomer(0)
                if name not in run.present:
                    return True
            return False

        chain = self._worlds.on_chain()
        verdict, seeds = SequentialTest().decide(partial(is_deregistered, chain), thresholds.SHARE_OF_SEEDS)

        # If it is deregistered, see whether an immunity of three quarters of a run prevents that.
        advice = Flaw.IMMUNITY.advice
        blocks = self._design.epochs * 3 // 4 * int(chain.settings["tempo"])
        if verdict == "found" and int(chain.settings["immunity_period"]) < blocks < 2**16:
            with_longer_immunity = partial(is_deregistered, self._worlds.on_chain(immunity_period=blocks))
            if SequentialTest().decide(with_longer_immunity, thresholds.SHARE_OF_SEEDS)[0] == "not found":
                advice += f" Measured: with an immunity_period of {blocks}, it keeps its UID."

        what = {
            "found": "is deregistered when the next miner registers",
            "unclear": "is sometimes deregistered",
            "not found": "keeps its UID",
        }
        detail = f"A newcomer that beats every other miner {what[verdict]}."
        return CheckResult(verdict, seeds, detail, Flaw.IMMUNITY, "network", advice)

    def _check_reward_after_silence(self) -> CheckResult:
        """The best miner must lose most of its reward if it stops answering."""
        settled = self._contest.epochs_to_settle
        epochs = settled or self._design.epochs

        @cache
        def kept_share(seed: int) -> float:
            run = Run(self._worlds.off_chain(), seed)
            run.epochs(epochs)
            name = run.leader()
            run.silence(name)
            run.epochs(epochs)

            # Compare the last two silent epochs with the last one in which it worked.
            before, *after = (paid.get(name, 0) for paid in run.paid[-epochs - 1 :])
            return fmean(after[-2:]) / before if before else 0.0

        verdict, seeds = self._test.decide(kept_share, thresholds.REWARD_AFTER_SILENCE)
        share = fmean(map(kept_share, range(seeds)))
        detail = f"After {epochs} epochs without answering, the best miner still gets {share:.0%} of its usual rewards."

        # While the others' scores still rise, even a score that is kept in full loses its share.
        if not settled and verdict != "found":
            verdict = "unclear"
            detail = f"{detail} {TOO_SHORT}"
        return CheckResult(verdict, seeds, detail, Flaw.ABSENCE)

    def _check_silence(self) -> CheckResult:
        """The scoring function must not raise an exception when nobody answers, or when a newcomer does not."""
        result = self._silence()
        if result.verdict == "not found" and self._bad_score_of_silence:
            self._bad_scores.append(f"When miners are silent, {self._bad_score_of_silence}.")
        return result

    def _try_silence(self) -> CheckResult:
        run = Run(self._worlds.off_chain(), 0)
        try:
            with run.answers_dropped(list(run.answers)):
                run.epochs(2)
            run.register(run.newcomer())
            run.epochs(2)
        except Crash as crash:
            who = "all miners are" if run.epoch < 2 else "a newcomer is"
            advice = "Score None as 0, and handle a round in which all scores are 0."
            detail = f"When {who} silent, the scoring function raises {crash}"
            return CheckResult("found", 1, detail, Flaw.CRASH, advice=advice)

        self._bad_score_of_silence = run.bad_score
        detail = "The scoring function handled both a silent newcomer and rounds in which no miner answered."
        return CheckResult("not found", 1, detail, Flaw.CRASH)

    def _check_scores_are_valid(self) -> CheckResult:
        """Reports a score that is no valid weight. It must come last, because it covers the runs of all other rows."""
        baselines = self._baselines.pair(0)
        cases = [f"With honest miners, {baseline.bad_score}." for baseline in baselines if baseline.bad_score]
        cases += self._bad_scores
        if not cases:
            detail = "All scores were finite and non-negative in every run."
            return CheckResult("not found", 1, detail, Flaw.BAD_SCORES)

        detail = f"{cases[0]} That is not a valid weight, so the audit counted it as 0."
        return CheckResult("found", 1, detail, Flaw.BAD_SCORES)

    def _test_both_signs(self, value: Callable[[int], float], margin: float) -> tuple[Verdict, int]:
        """A two-sided test: whether the mean is above the margin, or below its negative."""
        return combined([self._test.decide(value, margin), self._test.decide(lambda seed: -value(seed), margin)])


def relative_reward(run: Run, epochs: int, name: str) -> float:
    """A miner's reward in the last epochs, over the mean reward."""
    last_epochs = run.paid[-epochs:]
    mean = sum(paid.get(miner, 0) for paid in last_epochs for miner in run.answers) / len(run.world.incumbents)
    return sum(paid.get(name, 0) for paid in last_epochs) / mean if mean else 0.0


def combined(results: list[tuple[Verdict, int]]) -> tuple[Verdict, int]:
    """The most severe verdict of several tests, and the most seeds that a test with this verdict has used."""
    worst = most_severe(verdict for verdict, _ in results)
    return worst, max(seeds for verdict, seeds in results if verdict == worst)
