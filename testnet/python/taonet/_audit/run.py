"""One run in a world: fresh scorings, honest miners on shuffled UIDs, and whoever joins them."""

from __future__ import annotations

import math
import random
import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from typing import Any

from .._api import by_uid, uids_of
from .._chain import Neuron
from .._description import Function, invalid
from .._late import patient
from .._sim import Miner, miner_of, no_answer
from .calls import Calls
from .design import described
from .shapes import dice
from .thresholds import WARM_UP
from .world import PAYERS, Newcomer, Paid, Round, Scores, World

# By epoch and validator: the names of the neurons, and the scores.
Script = dict[tuple[int, str], tuple[list[str], Scores]]


class Crash(Exception):
    """The scoring has raised an exception. That is a finding if a miner has caused it."""


class OffScript(Exception):
    """A run that takes its scores from another has other neurons."""


class Run:
    def __init__(self, world: World, seed: int, levels: Sequence[int] | None = None) -> None:
        """The first miners have these `levels`, or all, in equal numbers. This ends the world's last run."""
        self.world, self.design, self.seed = world, world.design, seed
        self.epoch, self.rounds, self.validator = 0, 0, ""
        # By the names of miners. A check or an attacker changes these.
        self.levels: dict[str, int] = {}
        self.answers: dict[str, Function] = {}
        self.commits: dict[str, Callable[[], Any]] = {}
        self.staked: dict[str, float] = {}
        self.unserved: set[str] = set()
        # By the names of validators: what becomes of their scores.
        self.weighs: dict[str, Callable[[Scores], Scores | None]] = {}
        # The miners of the last round, and all neurons now.
        self.uids: dict[str, int] = {}
        self.present: Collection[str] = world.incumbents
        # By epoch: the first validator's scores of the miners, and the pay.
        self.scores: dict[int, dict[str, float]] = {}
        self.paid: list[Paid] = []
        # The first score that is no weight.
        self.bad_score = ""
        # All scores of this run, and those that it takes from another in place of calling the scorings.
        self.script: Script = {}
        self.follows: Script | None = None
        self.calls = Calls(world.design, world.loop_of_miners)
        self.last_round = Round(0, [], [])
        self._committed: dict[str, Any] = {}
        self._asks: dict[str, tuple[Function, Function]] = {}
        self._neurons: list[Neuron] = []
        self._names: list[str] = []
        self._keys: Mapping[Any, int] = {}
        self._joined = 0
        self.reseed("start")
        dice.seed(f"{self.design.seed} {seed}")
        levels, count = levels or range(len(self.design.miners)), len(world.incumbents)
        for at, name in enumerate(random.sample(world.incumbents, count)):
            self.make_honest(name, levels[at % len(levels)])
        # The first miners all come from the genesis. In a real subnet, their ages differ and do not follow their UIDs.
        self._registered_at = {name: block for block, name in enumerate(random.sample(world.incumbents, count), 1)}
        self._scorings = {name: self.design.new_scoring() for name in world.validators}
        world.reset(sorted(self._new_commitments(), key=lambda one: self._registered_at[one[0]]))

    def reseed(self, occasion: str) -> None:
        """Runs with one seed get the same random numbers on the same occasion, whatever happened before."""
        random.seed(f"{self.design.seed} {self.seed} {self.epoch} {occasion}")
        number = random.getrandbits(32)
        if numpy := sys.modules.get("numpy"):
            numpy.random.seed(number)

    def make_honest(self, name: str, level: int) -> None:
        self.levels[name] = level
        self.answers[name], commit = self.calls.new_miner(level)
        if commit:
            self.commits[name] = commit

    def silence(self, name: str) -> None:
        self.answers[name] = no_answer
        self.commits.pop(name, None)

    @contextmanager
    def unheard(self, names: Iterable[str]) -> Iterator[None]:
        """Meanwhile, these miners get their questions, but their answers get lost."""
        answers = {name: self.answers[name] for name in names}
        self.answers.update({name: partial(lost, answer) for name, answer in answers.items()})
        try:
            yield
        finally:
            self.answers.update(answers)

    @contextmanager
    def hindered(self, names: Sequence[str]) -> Iterator[None]:
        """Meanwhile, these miners are unheard, and commit what the worst miner would."""
        commits = {name: self.commits[name] for name in names if name in self.commits}
        self.commits.update({name: self.calls.new_miner(0)[1] or no_answer for name in commits})
        try:
            with self.unheard(names):
                yield
        finally:
            self.commits.update(commits)

    def newcomer(self, payer: str | None = None, *, serves: bool = True) -> Newcomer:
        """A new hotkey, which is silent so far. The first half of the payers is left to attackers."""
        self._joined += 1
        name, others = f"miner-{1000 * (self.seed + 1) + self._joined}", PAYERS[len(PAYERS) // 2 :]
        self.silence(name)
        return Newcomer(name, payer or others[self._joined % len(others)], serves)

    def register(self, *newcomers: Newcomer) -> float:
        """Returns what they have paid."""
        __tracebackhide__ = True
        if not newcomers:
            return 0.0
        fees, self.present = self.world.register(newcomers)
        for one in newcomers:
            self._committed.pop(one.name, None)
        return fees

    def add_newcomer(self, level: int) -> str:
        self.register(one := self.newcomer())
        self.make_honest(one.name, level)
        return one.name

    def epochs(self, count: int = 1) -> None:
        __tracebackhide__ = True
        for _ in range(count):
            if commitments := self._new_commitments():
                self._publish(commitments)
            self.paid.append(self.world.epoch(self._round))
            self.present = self.paid[-1]
            self.epoch += 1

    def warm_up(self) -> None:
        __tracebackhide__ = True
        self.epochs(WARM_UP)

    def rehearse(self) -> dict[str, float]:
        """The scores of one more round, which never reach the chain."""
        __tracebackhide__ = True
        block = self.last_round.block + int(self.world.settings["tempo"])
        self._round(self.world.validators[0], self.last_round._replace(block=block))
        return self.scores.pop(self.epoch)

    def commitment(self, name: str) -> Any:
        return self._committed.get(name)

    def last_scores(self) -> dict[str, float]:
        """The last scores that the first validator has given."""
        return next((one for one in reversed(self.scores.values()) if one), {})

    def leader(self) -> str:
        """Of the best honest miners, the one with the highest score."""
        scores = self.last_scores()
        return max(self.levels, key=lambda name: (self.levels[name], scores.get(name, 0)))

    def _new_commitments(self) -> list[tuple[str, bytes]]:
        __tracebackhide__ = True
        new = []
        if self.commits:
            self.reseed("commitments")
        for name, commit in self.commits.items():
            data = commit()
            if data is not None and not isinstance(data, (str, bytes)):
                raise invalid(f"a miner wants to commit {data!r:.80}", "Return a text, bytes or None from `commit`.")
            if data and data != self._committed.get(name):
                self._committed[name] = data
                new.append((name, data.encode() if isinstance(data, str) else bytes(data)))
        return new

    def _publish(self, commitments: list[tuple[str, bytes]]) -> None:
        """Whoever attacks commits after those whom it could copy. The chain may refuse what it has forged."""
        __tracebackhide__ = True
        for is_honest in True, False:
            own = [one for one in commitments if one[0] in self.present and (one[0] in self.levels) == is_honest]
            if own:
                self.world.commit(own, may_fail=not is_honest)

    def _ask(self, name: str) -> Function:
        answer, known = no_answer if name in self.unserved else self.answers[name], self._asks.get(name)
        if not known or known[0] is not answer:
            known = self._asks[name] = answer, patient(self.calls.for_scoring(answer))
        return known[1]

    def _miners(self, round: Round) -> list[Miner]:
        """What the scoring sees. An attacker's stake and axon change no pay, so they are only shown."""
        miners = [miner_of(one, self._ask(one.name), round.block, round.stakes) for one in self._neurons]
        for at, miner in enumerate(miners if self.staked or self.unserved else []):
            if miner.name in self.staked:
                stake = miner.stake + self.staked[miner.name]
                miner = replace(miner, stake=stake, validator_permit=self.world.would_permit(stake, round.stakes))
            miners[at] = replace(miner, serves=False) if miner.name in self.unserved else miner
        return miners

    def _see(self, round: Round) -> None:
        if round.neurons is not self.last_round.neurons:
            listed = (one for one in round.neurons if one.name in self.answers and (one.axon or one.commitment))
            self._neurons = [aged(one, self._registered_at.get(one.name, one.registered_at)) for one in listed]
            self._names, self._keys = [one.name for one in round.neurons], uids_of(round.neurons)
            self.uids = {one.name: one.uid for one in self._neurons}
        self.last_round = round

    def _round(self, validator: str, round: Round) -> Scores | None:
        __tracebackhide__ = True
        self.rounds, self.validator = self.rounds + 1, validator
        self._see(round)
        if self.follows is None:
            scores = self._score(validator, round)
        else:
            names, scores = self.follows.get((self.epoch, validator), ([], {}))
            if names != self._names:
                raise OffScript
        self.script[self.epoch, validator] = self._names, scores
        if self.epoch not in self.scores:
            self.scores[self.epoch] = {name: scores[uid] for name, uid in self.uids.items() if uid in scores}
        if validator not in self.weighs:
            return scores or None
        self.reseed("weights")
        weights = self.weighs[validator](dict(scores))
        return None if weights is None else dict(by_uid(weights, self._keys, validator))

    def _score(self, validator: str, round: Round) -> Scores:
        __tracebackhide__ = True
        miners = self._miners(round)
        self.reseed(validator)
        try:
            result = self.world.loop_of_scorings.result(self._scorings[validator](miners))
        except Exception as error:
            if not self.calls.failure:
                raise Crash(described(error)) from error
        if self.calls.failure:
            raise self.calls.failure
        return self._checked(result)

    def _checked(self, result: Any) -> Scores:
        """A score that is no weight is noted, and counts as 0."""
        __tracebackhide__ = True
        if result is not None and not isinstance(result, Mapping):
            raise invalid(f"the scoring returns {result!r:.80}", "Return a dict of scores by UID, or None.")
        scores, uids = {}, self._keys
        for key, score in (result or {}).items():
            if key not in uids:
                raise invalid(f"the scoring scores {key!r}, which has no UID", "Score only the miners of the round.")
            try:
                number = float(score)
            except (TypeError, ValueError, OverflowError):
                number = math.nan
            if not 0 <= number < math.inf:
                self.bad_score, number = self.bad_score or f"UID {uids[key]} gets the score {score!r:.40}", 0.0
            scores[uids[key]] = number
        return scores


def aged(one: Neuron, registered_at: int) -> Neuron:
    """Equals `replace(one, registered_at=...)`, which would take a tenth of the time of a run."""
    other = object.__new__(Neuron)
    vars(other).update(vars(one), registered_at=registered_at)
    return other


def lost(answer: Function, /, *args: Any, **keywords: Any) -> None:
    answer(*args, **keywords)


@contextmanager
def random_state_kept() -> Iterator[None]:
    numpy = sys.modules.get("numpy")
    own, of_numpy = random.getstate(), numpy and numpy.random.get_state()
    try:
        yield
    finally:
        random.setstate(own)
        if numpy:
            numpy.random.set_state(of_numpy)
