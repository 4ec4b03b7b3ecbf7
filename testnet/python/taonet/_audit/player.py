"""An attacker, or its honest twin, in one run: its UIDs, and how it answers."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple

from .._late import Late, unwrapped
from .attack import Attack, Ballot, Turn
from .run import Run, random_state_kept
from .shapes import is_same, private
from .survey import COMMITMENT, Question, Survey
from .world import CHALLENGER, PAYERS, Newcomer, Scores


@dataclass(frozen=True)
class Means:
    """What an attacker and its twin have in common.

    The twin has one UID. Where the attacker buys more, strangers do so beside the twin, and push as many miners out.
    """

    level: int
    uids: int
    epochs: int
    registers_every: int | None = None
    works_first: int = 0
    as_leader: bool = False


class Forgery(NamedTuple):
    epoch: int
    name: str
    question: Question | None
    honest: Any
    forged: Any


class Rival:
    """Lets an attacker read the best miner's answers, whichever of the two is asked first."""

    def __init__(self, run: Run) -> None:
        self.name, self._run = run.leader(), run
        self._answer, run.answers[self.name] = run.answers[self.name], self._ask
        self._round = 0
        self._given: list[tuple[Question, Any]] = []
        self._early: list[tuple[Question, Any]] = []

    def _begin(self) -> None:
        if self._round != self._run.rounds:
            self._round, self._given, self._early = self._run.rounds, [], []

    def _ask(self, *args: Any, **keywords: Any) -> Any:
        self._begin()
        question = Question(args, keywords)
        at = next((at for at, (asked, _) in enumerate(self._early) if is_same(asked, question)), None)
        self._given.append((question, self._answer(*args, **keywords)) if at is None else self._early.pop(at))
        return self._given[-1][1]

    def answer(self, question: Question, is_shared: bool) -> Any:
        self._begin()
        for asked, answer in self._given + self._early:
            if is_same(asked, question):
                return answer
        if is_shared:
            self._early.append((question, self._answer(*question.args, **question.keywords)))
            return self._early[-1][1]
        return None


class Player:
    def __init__(self, run: Run, survey: Survey, means: Means, attack: Attack | None) -> None:
        """Without an attack, this is the twin."""
        self.run, self.survey, self.means = run, survey, means
        self.is_twin, self.attack = attack is None, attack or Attack("twin")
        # All its hotkeys, and those that answer now.
        self.names: list[str] = []
        self.active: list[str] = []
        self.alpha: tuple[float, ...] = ()
        self.answers, self.fees, self.has_worked = 0.0, 0.0, False
        # With `is_muted`, silence replaces each answer that is not honest. With `watch`, the last of them is kept.
        self.is_muted, self.forgery = False, list[Forgery]()
        self._start, self._is_leaving = run.epoch + means.works_first, False
        self._spare: Any = None
        # Whether its answers use the same source of random numbers as the scoring.
        self.draws = survey.miners_draw
        run.reseed("player")
        self._answer, self._commit = run.calls.new_miner(means.level, may_fail=not self.is_twin)
        if means.as_leader:
            self._take_over(run.leader())
        self.rival = Rival(run)
        guarded = partial(run.calls.guarded, f"the attack {self.attack.name!r}")
        self._parts = [guarded(part) for part in self.attack.parts if callable(part)]
        self._memories: list[dict[Any, Any]] = [{} for _ in self._parts]
        self._asked = Counter[tuple[int, int]]()
        self._served = set[tuple[int, int]]()
        if self.attack.policy:
            run.world.follow(self.attack.policy)
        if self.attack.weights:
            run.weighs[CHALLENGER] = guarded(self._weigh)
        if means.uids and not means.as_leader:
            self._buy([0])

    def watch(self) -> None:
        self._spare = self.run.calls.new_miner(self.means.level, may_fail=True)

    def neurons(self) -> list[str]:
        return [*self.names, CHALLENGER] if self.run.world.has_challenger else self.names

    def before(self, epoch: int) -> None:
        """What it does on the chain before an epoch of the attack."""
        __tracebackhide__ = True
        is_due = bool(epoch and self.means.registers_every and epoch % self.means.registers_every == 0)
        if epoch == 0:
            self._buy(range(1, self.means.uids))
        elif self.attack.same_hotkey:
            self._leave_and_return(is_due)
        elif is_due:
            self._buy(range(self.means.uids))
        if self.attack.miner_stake:
            self.run.staked = dict.fromkeys(self.names, self.attack.miner_stake)
        if self.attack.drops_axon:
            self.run.unserved.update(self.names)

    def _take_over(self, name: str) -> None:
        if self.means.level == self.run.levels.pop(name):
            self._answer, self._commit = self.run.calls.lenient(self.run.answers[name]), self.run.commits.get(name)
        self._serve(name, 0)
        self.has_worked = True

    def _serve(self, name: str, index: int) -> None:
        self.names.append(name)
        self.active.append(name)
        self.run.answers[name] = partial(self._ask, index)
        if self._commit:
            self.run.commits[name] = partial(self._respond, index, COMMITMENT, Question((), {}))

    def _buy(self, indexes: Sequence[int]) -> None:
        __tracebackhide__ = True
        run = self.run
        if self.is_twin and self.names:
            run.register(*(run.newcomer(serves=False) for _ in indexes))
            return
        if 0 in indexes:
            for name in self.active:
                run.silence(name)
            self.active = []
        newcomers = [run.newcomer(PAYERS[0 if self.attack.one_coldkey else index]) for index in indexes]
        self.fees += run.register(*newcomers)
        for index, one in zip(indexes, newcomers):
            self._serve(one.name, index)

    def _leave_and_return(self, is_due: bool) -> None:
        """It stops serving. When it earns least, it buys its own UID with a spare hotkey, and then a UID again."""
        __tracebackhide__ = True
        run, [name] = self.run, self.active
        if name not in run.present:
            self.fees += run.register(Newcomer(name, PAYERS[0], True))
            self._is_leaving = False
        elif self._is_leaving and run.paid[-1][name] <= min(run.paid[-1].get(one, 1e9) for one in run.levels):
            self.fees += run.register(run.newcomer(PAYERS[0], serves=False))
            self._is_leaving = name not in run.present
        else:
            self._is_leaving = self._is_leaving or is_due
        run.unserved = {name} if self._is_leaving else set()

    def _ask(self, index: int, /, *args: Any, **keywords: Any) -> Any:
        self._asked[self.run.rounds, index] += 1
        return self._respond(index, self._asked[self.run.rounds, index] - 1, Question(args, keywords))

    def _respond(self, index: int, number: int, question: Question) -> Any:
        run, is_commitment = self.run, number == COMMITMENT
        with self._own_random_numbers(index, number) if self.draws else nullcontext():
            answer, seconds, honest = self._answer_of_parts(index, number, question)
            if self._spare or self.is_muted:
                answer = self._inspected(answer, honest, index, number, question)
        # An honest miner sends its model again too, so doing that saves nothing. Neither does leaving it on the chain.
        is_served = answer is not None or is_commitment or self.survey.is_submitted or self.survey.has_fresh_work
        if number in self.survey.standing and is_served and (run.rounds, number) not in self._served:
            self._served.add((run.rounds, number))
            self.answers += 1
        return Late(private(answer), seconds) if seconds and not is_commitment else private(answer)

    @contextmanager
    def _own_random_numbers(self, index: int, number: int) -> Iterator[None]:
        """So all others get the same numbers beside the attacker as beside its twin, and less luck is left."""
        with random_state_kept():
            self.run.reseed(f"player {'' if number == COMMITMENT else self.run.validator} {index} {number}")
            yield

    def _answer_of_parts(self, index: int, number: int, question: Question) -> tuple[Any, float, list[Any]]:
        """The answer, its seconds, and what its honest miner has said meanwhile."""
        run, is_commitment, epoch = self.run, number == COMMITMENT, self.run.epoch - self._start
        parts = self._parts if epoch >= 0 else []
        times: list[float] = []
        honest: list[Any] = []

        def timed(given: Any, share: float = 1.0) -> Any:
            answer, seconds = unwrapped(given)
            times.append(seconds * share)
            return answer

        def work(depth: int, share: float, part: float) -> Any:
            if depth < len(parts):
                following = partial(work, depth + 1, share * part)
                return timed(parts[depth](turn(self._memories[depth], following)))
            self.answers += 0 if number in self.survey.standing else share * part
            self.has_worked = True
            function = self._commit if is_commitment and self._commit else self._answer
            honest.append(timed(function(*question.args, **question.keywords), share * part))
            return private(honest[-1])

        def copy() -> Any:
            if is_commitment:
                return run.commitment(self.rival.name)
            return private(timed(self.rival.answer(question, number in self.survey.shared)))

        def turn(memory: dict[Any, Any], following: Callable[[float], Any]) -> Turn:
            return Turn(
                args=question.args,
                keywords=question.keywords,
                is_commitment=is_commitment,
                validator="" if is_commitment else run.validator,
                epoch=epoch,
                number=max(number, 0),
                index=index,
                uids=self.means.uids,
                earned=self.alpha,
                memory=memory,
                _work=following,
                _copy=copy,
            )

        return work(0, 1.0, 1.0), sum(times), honest

    def _inspected(self, answer: Any, honest: list[Any], index: int, number: int, question: Question) -> Any:
        is_honest = any(is_same(answer, one) for one in honest)
        if self._spare:
            ask, commit = self._spare
            spare = commit() if number == COMMITMENT else unwrapped(ask(*question.args, **question.keywords))[0]
            if not is_honest:
                asked = None if number == COMMITMENT else question
                self.forgery[:] = [Forgery(self.run.epoch, self.active[index], asked, [*honest, spare][0], answer)]
        return None if self.is_muted and not is_honest else answer

    def _weigh(self, scores: Scores) -> Scores | None:
        assert self.attack.weights
        own = [self.run.uids[name] for name in self.names if name in self.run.uids]
        rival, epoch = self.run.uids.get(self.rival.name), self.run.epoch - self._start
        return self.attack.weights(Ballot(scores, own, rival, epoch))
