"""One run in a world: fresh scorings, honest miners on shuffled UIDs, and an attacker or its honest twin."""

from __future__ import annotations

import math
import random
import sys
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, replace
from functools import partial
from statistics import fmean
from typing import Any, NamedTuple

from .._api import by_uid, uids_of
from .._chain import Neuron
from .._description import Function, invalid
from .._late import Late, patient, unwrapped
from .._sim import Miner, miner_of, no_answer
from .design import Attack, Ballot, Calls, Turn, described
from .shapes import COMMITMENT, Question, Survey, dice, is_same, private
from .thresholds import RESPONSE, WARM_UP
from .world import CHALLENGER, PAYERS, Newcomer, Paid, Round, Scores, World

__tracebackhide__ = True

# ---- The run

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
        for _ in range(count):
            if commitments := self._new_commitments():
                self._publish(commitments)
            self.paid.append(self.world.epoch(self._round))
            self.present = self.paid[-1]
            self.epoch += 1

    def warm_up(self) -> None:
        self.epochs(WARM_UP)

    def rehearse(self) -> dict[str, float]:
        """The scores of one more round, which never reach the chain."""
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


# ---- The attacker or its twin: its UIDs, and how it answers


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
        # Each with its memory.
        self.parts = [(guarded(part), dict[Any, Any]()) for part in self.attack.parts if callable(part)]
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

    @property
    def epoch(self) -> int:
        """The epochs since the attack began. It is negative while the attacker works first."""
        return self.run.epoch - self._start

    def work(self, number: int, question: Question, share: float) -> Any:
        """What its honest miner says, for this share of the cost of an answer."""
        self.answers += 0 if number in self.survey.standing else share
        self.has_worked = True
        function = self._commit if number == COMMITMENT and self._commit else self._answer
        return function(*question.args, **question.keywords)

    def neurons(self) -> list[str]:
        return [*self.names, CHALLENGER] if self.run.world.has_challenger else self.names

    def before(self, epoch: int) -> None:
        """What it does on the chain before an epoch of the attack."""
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
            making = Making(self, index, number, question)
            answer, seconds = making.answer(), making.seconds
            if self._spare or self.is_muted:
                answer = self._inspected(answer, making.honest, index, number, question)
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
        return self.attack.weights(Ballot(scores, own, self.run.uids.get(self.rival.name), self.epoch))


class Making:
    """How a player makes one answer. Each part of the attack may call the next, and the last calls the honest miner."""

    def __init__(self, player: Player, index: int, number: int, question: Question) -> None:
        self._player, self._index, self._number, self._question = player, index, number, question
        self._parts = player.parts if player.epoch >= 0 else []
        # The time that it has taken, and what the honest miner has said meanwhile.
        self.seconds, self.honest = 0.0, list[Any]()

    def answer(self, depth: int = 0, share: float = 1.0) -> Any:
        """That of the part at this depth, of whose work the earlier parts have asked for this share."""
        if depth < len(self._parts):
            part, memory = self._parts[depth]
            return self._timed(part(self._turn(memory, lambda own: self.answer(depth + 1, share * own))))
        self.honest.append(self._timed(self._player.work(self._number, self._question, share), share))
        return private(self.honest[-1])

    def _timed(self, given: Any, share: float = 1.0) -> Any:
        answer, seconds = unwrapped(given)
        self.seconds += seconds * share
        return answer

    def _copy(self) -> Any:
        player = self._player
        if self._number == COMMITMENT:
            return player.run.commitment(player.rival.name)
        return private(self._timed(player.rival.answer(self._question, self._number in player.survey.shared)))

    def _turn(self, memory: dict[Any, Any], work: Callable[[float], Any]) -> Turn:
        player, is_commitment = self._player, self._number == COMMITMENT
        return Turn(
            args=self._question.args,
            keywords=self._question.keywords,
            is_commitment=is_commitment,
            validator="" if is_commitment else player.run.validator,
            epoch=player.epoch,
            number=max(self._number, 0),
            index=self._index,
            uids=player.means.uids,
            earned=player.alpha,
            memory=memory,
            _work=work,
            _copy=self._copy,
        )


# ---- What has come of a run


@dataclass(frozen=True)
class Outcome:
    """Amounts are TAO."""

    level: int
    # By epoch: the pay, the answers that it has worked out, and the score of its first UID.
    earned: list[float]
    answers: list[float]
    scores: list[float]
    # The price of one answer, and that of all its UIDs.
    cost: float
    fees: float
    has_worked: bool
    # The sum over the epochs of the UIDs that it had.
    uid_epochs: int
    # In the whole run: the pay of all miners, of a usual one, of the best honest ones, and of the best of those.
    all_pay: float
    usual_pay: float
    pay_of_the_best: float
    pay_of_rival: float
    lost: Counter[str]
    rival_lost_its_uid: bool
    # What happened to the scores when half of the other miners fell silent in one more round.
    scores_stood_still: bool
    scores_responded: bool
    bad_score: str
    # With `Player.watch`: its last answer that was not honest, the epoch of the attack, and the score that followed.
    forgery: tuple[Forgery, int, float] | None
    # Only if no miner has attacked.
    script: Script

    @property
    def spent(self) -> float:
        return self.cost * sum(self.answers)


def play(player: Player) -> Outcome:
    run, means, world = player.run, player.means, player.run.world
    run.epochs(means.works_first)
    start, answers, scores, uid_epochs = run.epoch, list[float](), list[float](), 0
    for epoch in range(means.epochs):
        player.before(epoch)
        player.answers = 0.0
        run.epochs()
        player.alpha += (sum(run.paid[-1].get(name, 0) for name in player.neurons()),)
        answers.append(player.answers)
        scores.append(run.last_scores().get(player.active[0], 0) if player.active else 0)
        uid_epochs += sum(name in run.present for name in player.names)
    price, totals = world.price(sum(player.alpha)), Counter[str]()
    for paid in run.paid[start:]:
        totals.update(paid)
    all_pay = price * sum(totals[name] for name in run.answers)
    last, has_worked, bad_score = player.forgery[:], player.has_worked, run.bad_score
    stood_still, responded = (False, False) if world.has_challenger else response(player)
    kinds = {name: world.design.label(level) for name, level in run.levels.items()}
    kinds |= {name: name for name in world.validators} | dict.fromkeys(player.neurons(), "the attacker")
    # Newcomers come last. Otherwise the luck of keeping a UID would drown what the attack pays.
    run.register(run.newcomer(), run.newcomer())
    forgeries = [(one, one.epoch - start, run.scores.get(one.epoch, {}).get(one.name, 0)) for one in last]
    return Outcome(
        level=means.level,
        earned=[one * price for one in player.alpha],
        answers=answers,
        scores=scores,
        cost=float(world.design.costs[means.level]),
        fees=player.fees,
        has_worked=has_worked,
        uid_epochs=uid_epochs,
        all_pay=all_pay,
        usual_pay=all_pay / len(world.incumbents),
        pay_of_the_best=price * sum(totals[name] for name, level in run.levels.items() if level == world.design.best),
        pay_of_rival=price * totals[player.rival.name],
        lost=Counter(kind for name, kind in kinds.items() if name not in run.present),
        rival_lost_its_uid=player.rival.name not in run.present,
        scores_stood_still=stood_still,
        scores_responded=responded,
        bad_score=bad_score,
        forgery=forgeries[0] if forgeries else None,
        script=run.script if world.has_challenger else {},
    )


def response(player: Player) -> tuple[bool, bool]:
    """Silences half of the honest miners. Returns whether all scores stay as they were, and whether theirs fall."""
    run = player.run
    honest, before = [name for name in run.uids if name in run.levels], run.last_scores()
    try:
        with run.unheard(honest[::2]):
            after = run.rehearse() or before
    except Crash:
        # That is for the check of silence to report.
        return False, False

    def share(scores: dict[str, float]) -> float:
        own, all_ = (fmean(scores.get(name, 0) / len(honest) for name in names) for names in (honest[::2], honest))
        return own / all_ if all_ else 0.0

    stood_still = any(map(before.get, honest)) and all(before.get(name) == after.get(name) for name in honest)
    return stood_still, share(after) < (1 - RESPONSE) * share(before)
