"""An attacker, or its honest twin, in one run."""

from __future__ import annotations

from collections import Counter
from copy import deepcopy
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from .attack import Attack, Ballot, Turn
from .run import Run, Scores
from .shapes import is_same
from .stage import CHALLENGER, PAYERS, Stage
from .survey import COMMITMENT, Question, Survey

# Weights act at once, so an attack that only sets weights needs fewer epochs.
EPOCHS_OF_WEIGHTS = 6


@dataclass(frozen=True)
class Means:
    """What an attacker and its twin have in common. The twin mines on its first UID, and leaves the others unused."""

    level: int
    uids: int
    registers_every: int | None
    epochs: int
    # Epochs before those that are measured. Their numbers are negative.
    lead_in: int = 0

    @staticmethod
    def of(attack: Attack, stage: Stage) -> Means:
        level = range(len(stage.design.miners))[-1 if attack.miner is None else attack.miner]
        is_short = attack._validates and not attack.parts and not attack.registers_every
        return Means(level, attack.uids, attack.registers_every, EPOCHS_OF_WEIGHTS if is_short else stage.design.epochs)


@dataclass(frozen=True)
class Outcome:
    """Amounts are TAO."""

    # By epoch.
    earned: list[float]
    # For the first UIDs.
    entry: float
    # For answers, and later UIDs.
    spent: float
    answers: float
    # What a miner has earned in the last epoch, on average.
    usual_pay: float
    lost: Counter[str]
    has_rival_left: bool
    bad_score: str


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
        self.names: list[str] = []
        self.alpha: tuple[float, ...] = ()
        self.answers, self.fees = 0.0, list[float]()
        self.rival, self._start = Rival(run), run.epoch + means.lead_in
        run.reseed("player")
        self._answer, self._commit = run.calls.new_miner(means.level, may_fail=not self.is_twin)
        guarded = partial(run.calls.guarded, f"the attack {self.attack.name!r}")
        self._parts = [guarded(part) for part in self.attack.parts if callable(part)]
        self._memories: list[dict[Any, Any]] = [{} for _ in self._parts]
        self._asked = Counter[tuple[int, int]]()
        self._served = set[tuple[int, int]]()
        if self.attack.policy:
            run.stage.follow(self.attack.policy)
        if self.attack.weights:
            run.weighs[CHALLENGER] = guarded(self._weigh)

    def register(self) -> None:
        """When the attacker registers again, strangers do so beside the twin, and push as many miners out."""
        run, stage = self.run, self.run.stage
        payers = [PAYERS[0 if self.attack.one_coldkey else index] for index in range(self.means.uids)]
        before, is_stranger = sum(map(stage.balance, sorted(set(payers)))), self.is_twin and bool(self.names)
        with stage.one_block():
            if is_stranger:
                for _ in payers:
                    run.register(serves=False)
                return
            for name in self.names:
                run.silence(name)
            for index, payer in enumerate(payers):
                serves = index == 0 or not self.is_twin
                self.names.append(name := run.register(payer, serves=serves))
                run.answers[name] = partial(self._ask, index)
                if self._commit and serves:
                    run.commits[name] = partial(self._respond, index, COMMITMENT, Question((), {}))
        self.fees.append(before - sum(map(stage.balance, sorted(set(payers)))))

    def neurons(self) -> list[str]:
        return self.names + [CHALLENGER] * (CHALLENGER in self.run.stage.validators)

    def stake(self) -> float:
        return sum(self.run.stage.stake(name, netuid=self.run.stage.netuid) for name in self.neurons())

    def _ask(self, index: int, /, *args: Any, **keywords: Any) -> Any:
        self._asked[self.run.rounds, index] += 1
        return self._respond(index, self._asked[self.run.rounds, index] - 1, Question(args, keywords))

    def _respond(self, index: int, number: int, question: Question) -> Any:
        run, is_commitment, is_standing = self.run, number == COMMITMENT, number in self.survey.standing

        def work(depth: int, share: float, part: float) -> Any:
            if depth < len(self._parts):
                following = partial(work, depth + 1, share * part)
                return self._parts[depth](replace(turn, memory=self._memories[depth], _work=following))
            self.answers += 0 if is_standing else share * part
            if is_commitment and self._commit:
                return self._commit()
            return private(self._answer(*question.args, **question.keywords))

        def copy() -> Any:
            if is_commitment:
                return run.commitment(self.rival.name)
            return private(self.rival.answer(question, number in self.survey.shared))

        validator, epoch, uids = "" if is_commitment else run.validator, run.epoch - self._start, self.means.uids
        first = partial(work, 0, 1.0)
        turn = Turn(
            *question, is_commitment, validator, epoch, max(number, 0), index, uids, self.alpha, {}, first, copy
        )
        answer = turn.work()
        # An honest miner sends its model again too, so doing that saves nothing. Neither does leaving it on the chain.
        is_served = answer is not None or is_commitment or self.survey.is_submitted
        if is_standing and is_served and (run.rounds, number) not in self._served:
            self._served.add((run.rounds, number))
            self.answers += 1
        return private(answer)

    def _weigh(self, scores: Scores) -> Scores | None:
        assert self.attack.weights
        own = [self.run.uids[name] for name in self.names if name in self.run.uids]
        rival, epoch = self.run.uids.get(self.rival.name), self.run.epoch - self._start
        return self.attack.weights(Ballot(scores, own, rival, epoch))


def private(answer: Any) -> Any:
    """A copy that may be changed, if the answer can be copied."""
    try:
        return deepcopy(answer)
    except (TypeError, RuntimeError):
        return answer


def play(stage: Stage, survey: Survey, seed: int, means: Means, attack: Attack | None) -> Outcome:
    __tracebackhide__ = True
    run = Run(stage, seed)
    run.warm_up()
    player = Player(run, survey, means, attack)
    player.register()
    run.epochs(means.lead_in)
    held, player.answers = player.stake(), 0.0
    for epoch in range(means.epochs):
        if epoch and means.registers_every and epoch % means.registers_every == 0:
            player.register()
            held = player.stake()
        run.epochs()
        player.alpha += (player.stake() - held,)
        held += player.alpha[-1]
    usual = sum(one.emission for one in stage.metagraph(stage.netuid) if one.name in run.answers) / len(run.levels)
    price = run.price(sum(player.alpha))
    kinds = {name: stage.design.label(level) for name, level in run.levels.items()}
    kinds |= {name: name for name in stage.validators} | dict.fromkeys(player.neurons(), "the attacker")
    # Newcomers come last. Otherwise the luck of keeping a UID would drown what the attack pays.
    with stage.one_block():
        run.register()
        run.register()
    present = {one.name for one in stage.metagraph(stage.netuid)}
    return Outcome(
        earned=[one * price for one in player.alpha],
        entry=player.fees[0],
        spent=sum(player.fees[1:]) + player.answers * float(stage.design.costs[means.level]),
        answers=player.answers,
        usual_pay=usual * price,
        lost=Counter(kind for name, kind in kinds.items() if name not in present),
        has_rival_left=player.rival.name not in present,
        bad_score=run.bad_score,
    )
