"""One run: a subnet with fresh scoring functions, honest miners on shuffled UIDs, and perhaps an attacker.

A `Run` holds the miners and calls the scoring function. A `Player` is the attacker, or the honest control in its place.
`play` runs the epochs of an attack, and returns a `RunResult`. A miner's *level* is its index in the author's list of
honest miners, from the worst to the best.
"""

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
from .._coroutines import is_async
from .._description import Function, invalid
from .._late import Late, unwrapped
from .._sdk_weights import as_sent
from .._sim import Miner, Round, Stakes, miners_of, no_answer
from .design import Attack, Ballot, Calls, Turn, described
from .shapes import COMMITMENT, Question, Survey, attack_rng, copy_of, is_same
from .thresholds import RESPONSE, WARM_UP
from .world import CHALLENGER, PAYERS, Newcomer, Rewards, Scores, World

__tracebackhide__ = True

# ---- The run

# For each epoch and validator: the names of the neurons, and the scores that the validator gave.
ScoreLog = dict[tuple[int, str], tuple[list[str], Scores]]


class Crash(Exception):
    """The scoring function has raised an exception. That is a finding if a miner has caused it."""


class ReplayMismatch(Exception):
    """A run that replays the scores of another cannot go on, because the two have different neurons."""


class Run:
    """The miners and the scoring functions of one run. Checks and attackers change its public attributes."""

    def __init__(self, world: World, seed: int, levels: Sequence[int] | None = None) -> None:
        """The initial miners get these `levels`, or all, in equal numbers. This ends the world's previous run."""
        self.world = world
        self.design = world.design
        self.seed = seed
        self.calls = Calls(world.design, world.loop_of_miners, world.loop_of_scorings)

        # How far the run has got. In a round, one validator scores the miners.
        self.epoch = 0
        self.rounds = 0
        self.validator = ""
        self.last_round = Round(0, [], Stakes([], []))

        # How miners behave, by name. Only honest miners have a level.
        self.levels: dict[str, int] = {}
        self.answers: dict[str, Function] = {}
        self.commits: dict[str, Callable[[], Any]] = {}

        # Extra stake and missing axons, which only the scoring function sees.
        self.staked: dict[str, float] = {}
        self.unserved: set[str] = set()

        # The validators that do not use their scores as weights, each with the function that it uses instead.
        self.weight_overrides: dict[str, Callable[[Scores], Scores | None]] = {}

        # The UIDs of the miners in the last round, and the names of the neurons that are registered now.
        self.uids: dict[str, int] = {}
        self.present: Collection[str] = world.incumbents

        # For each epoch: the first validator's scores of the miners, and the rewards.
        self.scores: dict[int, dict[str, float]] = {}
        self.paid: list[Rewards] = []

        # The first score that was no valid weight, in words.
        self.bad_score = ""

        # All scores of this run, and those of another run that it uses instead of calling the scoring functions.
        self.score_log: ScoreLog = {}
        self.replayed: ScoreLog | None = None

        self._committed: dict[str, Any] = {}
        self._asks: dict[str, tuple[Function, Function]] = {}
        self._neurons: list[Neuron] = []
        self._names: list[str] = []
        self._keys: Mapping[Any, int] = {}
        self._joined = 0

        # Assign the levels to the initial miners at random.
        self.reseed("start")
        attack_rng.seed(f"{self.design.seed} {seed}")
        levels = levels or range(len(self.design.miners))
        count = len(world.incumbents)
        for index, name in enumerate(random.sample(world.incumbents, count)):
            self.make_honest(name, levels[index % len(levels)])

        # The initial miners all come from the genesis. In a real subnet, their ages differ and do not follow the UIDs.
        self._registered_at = {name: block for block, name in enumerate(random.sample(world.incumbents, count), 1)}
        self._scorings = {name: self.design.new_scoring() for name in world.validators}
        self._awaits = all(map(is_async, self._scorings.values()))
        world.reset(self._first_commitments())

    def reseed(self, occasion: str) -> None:
        """Runs with the same seed get the same random numbers on the same occasion, whatever happened before.

        These common random numbers are what pairs an attacker's run with its control.
        """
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
    def answers_dropped(self, names: Iterable[str]) -> Iterator[None]:
        """Within the block, these miners still get their questions, but their answers are discarded."""
        answers = {name: self.answers[name] for name in names}
        self.answers.update({name: partial(discard_answer, answer) for name, answer in answers.items()})
        try:
            yield
        finally:
            self.answers.update(answers)

    @contextmanager
    def degraded(self, names: Sequence[str]) -> Iterator[None]:
        """Within the block, these miners' answers are discarded, and they commit what the worst miner would."""
        commits = {name: self.commits[name] for name in names if name in self.commits}
        self.commits.update({name: self.calls.new_miner(0)[1] or no_answer for name in commits})
        try:
            with self.answers_dropped(names):
                yield
        finally:
            self.commits.update(commits)

    def newcomer(self, payer: str | None = None, *, serves: bool = True) -> Newcomer:
        """A new hotkey, which is silent and not yet registered. The first half of the payers is left to attackers."""
        self._joined += 1
        name = f"miner-{1000 * (self.seed + 1) + self._joined}"
        others = PAYERS[len(PAYERS) // 2 :]

        self.silence(name)
        return Newcomer(name, payer or others[self._joined % len(others)], serves)

    def register(self, *newcomers: Newcomer) -> float:
        """Registers them in one block, and returns the fees that they have paid."""
        if not newcomers:
            return 0.0

        fees, self.present = self.world.register(newcomers)
        for newcomer in newcomers:
            self._committed.pop(newcomer.name, None)
        return fees

    def add_newcomer(self, level: int) -> str:
        """Registers an honest miner, and returns its name."""
        newcomer = self.newcomer()
        self.register(newcomer)
        self.make_honest(newcomer.name, level)
        return newcomer.name

    def epochs(self, count: int = 1) -> None:
        for _ in range(count):
            if self.commits:
                self._commit()

            self.paid.append(self.world.epoch(self._round))
            self.present = self.paid[-1]
            self.epoch += 1

    def warm_up(self) -> None:
        self.epochs(WARM_UP)

    def dry_run_round(self) -> dict[str, float]:
        """The scores of one more round, which never reach the chain."""
        block = self.last_round.block + int(self.world.settings["tempo"])
        self._round(self.world.validators[0], self.last_round._replace(block=block))
        return self.scores.pop(self.epoch)

    def commitment(self, name: str) -> Any:
        return self._committed.get(name)

    def last_scores(self) -> dict[str, float]:
        """The last scores that the first validator has given."""
        return next((scores for scores in reversed(self.scores.values()) if scores), {})

    def leader(self) -> str:
        """Of the best honest miners, the one with the highest score."""
        scores = self.last_scores()
        return max(self.levels, key=lambda name: (self.levels[name], scores.get(name, 0)))

    def _first_commitments(self) -> list[tuple[str, bytes]]:
        """The commitments of the initial miners, oldest miner first. Each goes into a block of its own."""
        if not self.commits:
            return []

        self.reseed("commitments")
        if not self.design.commit_takes_miner:
            return sorted(self._new_commitments(self.commits), key=lambda one: self._registered_at[one[0]])

        self.world.reset([])
        start = self.world.now()
        first: list[tuple[str, bytes]] = []
        for name in sorted(self.commits, key=self._registered_at.__getitem__):
            first += self._new_commitments([name], start._replace(block=start.block + len(first)))
        return first

    def _commit(self) -> None:
        """Publishes the new commitments of an epoch."""
        self.reseed("commitments")
        if not self.design.commit_takes_miner:
            self._publish(self._new_commitments(self.commits))
            return

        # As on a `Sim`, a commitment goes into the block after the one that its miner has seen.
        for is_honest in True, False:
            if names := [name for name in self.commits if (name in self.levels) == is_honest]:
                self._publish(self._new_commitments(names, self.world.now()))

    def _new_commitments(self, names: Iterable[str], now: Round | None = None) -> list[tuple[str, bytes]]:
        """Asks these miners for their commitments, and returns the changed ones. `now` is for `commit(me)`."""
        new = []
        neurons = {neuron.name: neuron for neuron in now.neurons} if now else {}

        for name in names:
            if now:
                if name not in neurons:
                    continue
                neuron = aged(neurons[name], self._registered_at.get(name, neurons[name].registered_at))
                [self.calls.committing] = miners_of([(neuron, self._ask(name))], now)

            data = self.commits[name]()
            if data is not None and not isinstance(data, (str, bytes)):
                raise invalid(f"a miner tried to commit {data!r:.80}", "Return a str, bytes or None from `commit`.")

            if data and data != self._committed.get(name):
                self._committed[name] = data
                new.append((name, data.encode() if isinstance(data, str) else bytes(data)))
        return new

    def _publish(self, commitments: list[tuple[str, bytes]]) -> None:
        """Attackers commit after the honest miners, whom they may copy. The chain may refuse a forged commitment."""
        for is_honest in True, False:
            group = [
                (name, data)
                for name, data in commitments
                if name in self.present and (name in self.levels) == is_honest
            ]
            if group:
                self.world.commit(group, may_fail=not is_honest)

    def _ask(self, name: str) -> Function:
        """A miner's function as the scoring function calls it. The wrapper is reused until the function changes."""
        answer = no_answer if name in self.unserved else self.answers[name]
        known = self._asks.get(name)
        if not known or known[0] is not answer:
            known = self._asks[name] = answer, self.calls.ask_of(answer, awaits=self._awaits)
        return known[1]

    def _miners(self, round: Round) -> list[Miner]:
        """The miners as the scoring function sees them."""
        miners = miners_of(((neuron, self._ask(neuron.name)) for neuron in self._neurons), round)
        if not self.staked and not self.unserved:
            return miners

        # An attacker's stake and axon matter only through the scoring function, so they are not put on the chain.
        for index, miner in enumerate(miners):
            if miner.name in self.staked:
                stake = miner.stake + self.staked[miner.name]
                miner = replace(miner, stake=stake, validator_permit=self.world.would_permit(stake, round.stakes))
            miners[index] = replace(miner, serves=False) if miner.name in self.unserved else miner
        return miners

    def _update_neurons(self, round: Round) -> None:
        # A world passes the same list for as long as the neurons have not changed.
        if round.neurons is not self.last_round.neurons:
            miners = (one for one in round.neurons if one.name in self.answers and (one.axon or one.commitment))
            self._neurons = [aged(miner, self._registered_at.get(miner.name, miner.registered_at)) for miner in miners]
            self._names = [neuron.name for neuron in round.neurons]
            self._keys = uids_of(round.neurons)
            self.uids = {miner.name: miner.uid for miner in self._neurons}
        self.last_round = round

    def _round(self, validator: str, round: Round) -> Scores | None:
        """Lets one validator score the miners. Returns its weights, or `None` if it sets none."""
        self.rounds += 1
        self.validator = validator
        self._update_neurons(round)

        if self.replayed is None:
            scores = self._score(validator, round)
        else:
            names, scores = self.replayed.get((self.epoch, validator), ([], {}))
            if names != self._names:
                raise ReplayMismatch

        self.score_log[self.epoch, validator] = self._names, scores
        if self.epoch not in self.scores:
            self.scores[self.epoch] = {name: scores[uid] for name, uid in self.uids.items() if uid in scores}

        minimum = int(self.world.settings["min_allowed_weights"])
        if validator in self.weight_overrides:
            self.reseed("weights")
            weights = self.weight_overrides[validator](dict(scores))
            scores = dict(by_uid({} if weights is None else weights, self._keys, validator))
            # An attacker needs no SDK, so it can send whatever the chain accepts.
            if len(scores) >= minimum:
                return scores or None
        return dict(as_sent(scores.items(), self._keys.get(validator), minimum)) or None

    def _score(self, validator: str, round: Round) -> Scores:
        miners = self._miners(round)
        self.reseed(validator)

        try:
            result = self.world.loop_of_scorings.call(self._scorings[validator], miners)
        except Exception as error:
            if not self.calls.failure:
                raise Crash(described(error)) from error

        # An exception of a miner or an attack ends the audit, whether or not the scoring function has caught it.
        if self.calls.failure:
            raise self.calls.failure
        return self._checked(result)

    def _checked(self, result: Any) -> Scores:
        """The scores by UID. One that is no valid weight, such as NaN, is noted in `bad_score` and counts as 0."""
        if result is not None and not isinstance(result, Mapping):
            hint = "Return a dict of scores by UID, or None. Audit several mechanisms one at a time."
            raise invalid(f"the scoring function returned {result!r:.80}", hint)

        scores = {}
        uids = self._keys
        for key, score in (result or {}).items():
            if key not in uids:
                hint = "Score only the miners in this round."
                raise invalid(f"the scoring function returned a score for {key!r}, which has no UID", hint)

            try:
                number = float(score)
            except (TypeError, ValueError, OverflowError):
                number = math.nan
            if not 0 <= number < math.inf:
                self.bad_score = self.bad_score or f"UID {uids[key]} gets a score of {score!r:.40}"
                number = 0.0
            scores[uids[key]] = number

        return scores


def aged(neuron: Neuron, registered_at: int) -> Neuron:
    """Equals `replace(neuron, registered_at=...)`, which would take a tenth of the time of a run."""
    other = object.__new__(Neuron)
    vars(other).update(vars(neuron), registered_at=registered_at)
    return other


def discard_answer(answer: Function, /, *args: Any, **keywords: Any) -> None:
    answer(*args, **keywords)


@contextmanager
def random_state_kept() -> Iterator[None]:
    """Restores the global random generators, Python's and numpy's, at the end of the block."""
    numpy = sys.modules.get("numpy")
    own = random.getstate()
    of_numpy = numpy and numpy.random.get_state()
    try:
        yield
    finally:
        random.setstate(own)
        if numpy:
            numpy.random.set_state(of_numpy)


# ---- The attacker or its control: its UIDs, and how it answers


class HeadStart(NamedTuple):
    """The player registers an epoch before the leader does, on a subnet that has only worse miners."""

    # Whether it commits and answers honestly until its attack begins. Otherwise it holds that back.
    commits: bool
    answers: bool

    # The epochs between the leader's arrival and the attack. With 0, validators see both in the same round.
    delay: int = WARM_UP


@dataclass(frozen=True)
class Resources:
    """What an attacker and its control have in common. The fields are explained on `Attack`.

    The control has one UID. Where the attacker buys more, strangers register beside the control, so that both runs
    deregister the same number of miners.
    """

    level: int
    uids: int
    epochs: int
    registers_every: int | None = None
    works_first: int = 0
    as_leader: bool = False
    head_start: HeadStart | None = None


class Forgery(NamedTuple):
    """An answer of the attacker that was not honest. `question` is `None` for a commitment."""

    epoch: int
    name: str
    question: Question | None
    honest: Any
    forged: Any


class Rival:
    """The best honest miner, wrapped so that an attacker can copy its answers, whichever of the two is asked first."""

    def __init__(self, run: Run) -> None:
        self.name = run.leader()
        self._run = run
        self._answer = run.answers[self.name]
        run.answers[self.name] = self._ask

        # This round's answers: those given to the validator, and those computed in advance for the attacker.
        self._round = 0
        self._given: list[tuple[Question, Any]] = []
        self._early: list[tuple[Question, Any]] = []

    def _forget_old_round(self) -> None:
        if self._round != self._run.rounds:
            self._round = self._run.rounds
            self._given = []
            self._early = []

    def _ask(self, *args: Any, **keywords: Any) -> Any:
        self._forget_old_round()
        question = Question(args, keywords)

        # If the attacker has copied this answer already, the validator must get the very same one.
        at = next((at for at, (asked, _) in enumerate(self._early) if is_same(asked, question)), None)
        self._given.append((question, self._answer(*args, **keywords)) if at is None else self._early.pop(at))
        return self._given[-1][1]

    def answer(self, question: Question, is_shared: bool) -> Any:
        """What the rival answers to this question in this round, or `None` if it does not get the question."""
        self._forget_old_round()

        for asked, answer in self._given + self._early:
            if is_same(asked, question):
                return answer

        # The rival has not been asked yet, but will be if all miners get this question.
        if is_shared:
            self._early.append((question, self._answer(*question.args, **question.keywords)))
            return self._early[-1][1]
        return None


class Player:
    """The attacker, or its honest control: registers its UIDs, answers for them, and counts what that costs."""

    def __init__(self, run: Run, survey: Survey, resources: Resources, attack: Attack | None) -> None:
        """Without an attack, this is the control."""
        self.run = run
        self.survey = survey
        self.resources = resources
        self.is_control = attack is None
        self.attack = attack or Attack("control")

        # All its hotkeys, and those that answer now.
        self.names: list[str] = []
        self.active: list[str] = []

        # Its reward in each epoch so far, the answers that it has worked out in this one, and its registration fees.
        self.alpha: tuple[float, ...] = ()
        self.answers = 0.0
        self.fees = 0.0
        self.has_worked = False

        # Whether silence replaces each answer that is not honest.
        self.is_muted = False

        # Whether its answers may draw from the random generators that the scoring function uses.
        self.uses_global_rng = survey.miners_use_rng

        # After `record_forgeries`: its last dishonest answer, and a second honest miner to compare its answers with.
        self.forgery: Forgery | None = None
        self._reference: Any = None

        # Whether it commits the hash of whatever file it serves, and this epoch's file for each of its UIDs.
        self.rehashes = False
        self._files: dict[int, tuple[Any, float]] = {}

        head_start = resources.head_start
        self._start = run.epoch + resources.works_first + (1 + head_start.delay if head_start else 0)
        self._is_leaving = False

        # How many questions each of its UIDs has had in a round, and the static questions that it was charged for.
        self._asked = Counter[tuple[int, int]]()
        self._served = set[tuple[int, int]]()

        run.reseed("player")
        self._answer, self._commit = run.calls.new_miner(resources.level, may_fail=not self.is_control)
        if resources.as_leader:
            self._take_over(run.leader())
        elif head_start:
            self._join_before_leader(head_start)
        self.rival = Rival(run)

        # The parts of the attack, each with its `Turn.memory`.
        guarded = partial(run.calls.guarded, f"the attack {self.attack.name!r}")
        self.parts = [(guarded(part), dict[Any, Any]()) for part in self.attack.parts if callable(part)]

        if self.attack.policy:
            run.world.follow(self.attack.policy)
        if self.attack.weights:
            run.weight_overrides[CHALLENGER] = guarded(self._weigh)
        if resources.uids and not self.names:
            self._buy([0])

    def record_forgeries(self) -> None:
        self._reference = self.run.calls.new_miner(self.resources.level, may_fail=True)

    @property
    def epoch(self) -> int:
        """The epochs since the attack began. It is negative while the attacker works first."""
        return self.run.epoch - self._start

    def work(self, number: int, question: Question, share: float) -> Any:
        """What its honest miner answers, for this share of the cost. `_respond` charges for static questions."""
        self.answers += 0 if number in self.survey.static_questions else share
        self.has_worked = True
        function = self._commit if number == COMMITMENT and self._commit else self._answer
        return function(*question.args, **question.keywords)

    def neurons(self) -> list[str]:
        """The names whose rewards it gets: its miners, and its validator if it has one."""
        return [*self.names, CHALLENGER] if self.run.world.has_challenger else self.names

    def before(self, epoch: int) -> None:
        """What it does on the chain before an epoch of the attack."""
        is_due = bool(epoch and self.resources.registers_every and epoch % self.resources.registers_every == 0)
        if epoch == 0:
            self._buy(range(1, self.resources.uids))
        elif self.attack.same_hotkey:
            self._leave_and_return(is_due)
        elif is_due:
            self._buy(range(self.resources.uids))

        if self.attack.miner_stake:
            self.run.staked = dict.fromkeys(self.names, self.attack.miner_stake)
        if self.attack.drops_axon:
            self.run.unserved.update(self.names)

    def _take_over(self, name: str) -> None:
        """Becomes an existing miner. If that has the right level, it keeps the miner's state too."""
        if self.resources.level == self.run.levels.pop(name):
            self._answer = self.run.calls.lenient(self.run.answers[name])
            self._commit = self.run.commits.get(name)

        self._serve(name, 0)
        self.has_worked = True

    def _join_before_leader(self, head_start: HeadStart) -> None:
        """Registers, lets the validators see it for an epoch, and then lets the best miner register and commit."""
        run = self.run
        self._buy([0])
        self.has_worked = True
        run.epochs()

        run.add_newcomer(run.design.best)

        # Miners are asked for their commitments in this order, and the leader's must exist before it can be copied.
        [name] = self.names
        if name in run.commits:
            run.commits[name] = run.commits.pop(name)
        run.epochs(head_start.delay)

    def _serve(self, name: str, index: int) -> None:
        """Answers for this hotkey from now on. `index` says which of its UIDs that is."""
        self.names.append(name)
        self.active.append(name)
        self.run.answers[name] = partial(self._ask, index)
        if self._commit:
            self.run.commits[name] = partial(self._respond, index, COMMITMENT, Question((), {}))

    def _buy(self, indexes: Sequence[int]) -> None:
        """Registers a new hotkey for each of these indexes among its UIDs."""
        run = self.run

        # The control keeps its one UID. Strangers register instead, so that as many miners are deregistered.
        if self.is_control and self.names:
            run.register(*(run.newcomer(serves=False) for _ in indexes))
            return

        # A new first UID means that it starts afresh, and abandons its old hotkeys.
        if 0 in indexes:
            for name in self.active:
                run.silence(name)
            self.active = []

        newcomers = [run.newcomer(PAYERS[0 if self.attack.one_coldkey else index]) for index in indexes]
        self.fees += run.register(*newcomers)
        for index, newcomer in zip(indexes, newcomers):
            self._serve(newcomer.name, index)

    def _leave_and_return(self, is_due: bool) -> None:
        """One step in getting itself deregistered, so that it can register the same hotkey again.

        When that is due, it stops serving. Once it earns least, it registers a spare hotkey, which should take its UID.
        Before the next epoch, it registers its own hotkey again.
        """
        run = self.run
        [name] = self.active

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
        """The answer of one of its UIDs to the question with this number in the round, or its commitment."""
        run = self.run
        is_commitment = number == COMMITMENT
        head_start = self.resources.head_start
        if head_start and self.epoch < 0 and not (head_start.commits if is_commitment else head_start.answers):
            return None

        download = self.survey.download if self.rehashes and self.epoch >= 0 else None
        if download and is_commitment:
            # It chooses this epoch's file now, so that it can commit the right hash.
            commitment, _ = self._make_answer(index, number, question)
            file, seconds = self._files[index] = self._make_answer(index, download.number, download.question)
            answer = download.hash_format.matching(commitment or run.commitment(self.active[index]), file)
        elif download and index in self._files and is_same(question, download.question):
            answer, seconds = self._files[index]
        else:
            answer, seconds = self._make_answer(index, number, question)

        # A static question, such as a request for a model, costs one answer per round. An honest miner sends the same
        # model again too, so an attacker saves nothing by doing that, or by leaving it on the chain.
        survey = self.survey
        is_served = answer is not None or is_commitment or survey.is_commitment_only or survey.has_fresh_work
        if number in survey.static_questions and is_served and (run.rounds, number) not in self._served:
            self._served.add((run.rounds, number))
            self.answers += 1

        return Late(copy_of(answer), seconds) if seconds and not is_commitment else copy_of(answer)

    def _make_answer(self, index: int, number: int, question: Question) -> tuple[Any, float]:
        """Passes a question through the attack. Returns the answer, and the seconds that it took."""
        with self._own_random_numbers(index, number) if self.uses_global_rng else nullcontext():
            pipeline = AnswerPipeline(self, index, number, question)
            answer = pipeline.answer()
            if self._reference or self.is_muted:
                answer = self._inspected(answer, pipeline.honest, index, number, question)
        return answer, pipeline.seconds

    @contextmanager
    def _own_random_numbers(self, index: int, number: int) -> Iterator[None]:
        """Keeps its draws from shifting those of others, who then get the same numbers in both runs of a pair."""
        with random_state_kept():
            self.run.reseed(f"player {'' if number == COMMITMENT else self.run.validator} {index} {number}")
            yield

    def _inspected(self, answer: Any, honest: list[Any], index: int, number: int, question: Question) -> Any:
        """Records a dishonest answer, or mutes it. `honest` has what its honest miner has said for this answer."""
        is_honest = any(is_same(answer, given) for given in honest)

        # The reference miner gets every question, so that its state is that of an honest miner.
        if self._reference:
            ask, commit = self._reference
            reference = commit() if number == COMMITMENT else unwrapped(ask(*question.args, **question.keywords))[0]
            if not is_honest:
                asked = None if number == COMMITMENT else question
                original = honest[0] if honest else reference
                self.forgery = Forgery(self.run.epoch, self.active[index], asked, original, answer)

        return None if self.is_muted and not is_honest else answer

    def _weigh(self, scores: Scores) -> Scores | None:
        assert self.attack.weights
        own = [self.run.uids[name] for name in self.names if name in self.run.uids]
        return self.attack.weights(Ballot(scores, own, self.run.uids.get(self.rival.name), self.epoch))


class AnswerPipeline:
    """Makes one answer of a player. Each part of the attack may call the next, and the last calls the honest miner."""

    def __init__(self, player: Player, index: int, number: int, question: Question) -> None:
        self._player = player
        self._index = index
        self._number = number
        self._question = question

        # Until the attack begins, the player is honest.
        self._parts = player.parts if player.epoch >= 0 else []

        # The time that the answer has taken, and what the honest miner has said meanwhile.
        self.seconds = 0.0
        self.honest: list[Any] = []

    def answer(self, depth: int = 0, share: float = 1.0) -> Any:
        """The answer of the part at this depth. `share` is how much of its work the earlier parts have asked for."""
        if depth < len(self._parts):
            part, memory = self._parts[depth]
            turn = self._turn(memory, work=lambda own_share: self.answer(depth + 1, share * own_share))
            return self._timed(part(turn))

        self.honest.append(self._timed(self._player.work(self._number, self._question, share), share))
        return copy_of(self.honest[-1])

    def _timed(self, given: Any, share: float = 1.0) -> Any:
        """Unwraps a `Late` answer, and adds its time."""
        answer, seconds = unwrapped(given)
        self.seconds += seconds * share
        return answer

    def _copy(self) -> Any:
        player = self._player
        if self._number == COMMITMENT:
            return player.run.commitment(player.rival.name)
        return copy_of(self._timed(player.rival.answer(self._question, self._number in player.survey.shared)))

    def _turn(self, memory: dict[Any, Any], work: Callable[[float], Any]) -> Turn:
        player = self._player
        is_commitment = self._number == COMMITMENT
        return Turn(
            args=self._question.args,
            keywords=self._question.keywords,
            is_commitment=is_commitment,
            validator="" if is_commitment else player.run.validator,
            epoch=player.epoch,
            number=max(self._number, 0),
            index=self._index,
            uids=player.resources.uids,
            earned=player.alpha,
            memory=memory,
            _work=work,
            _copy=self._copy,
        )


# ---- Playing an attack, and its result


@dataclass(frozen=True)
class RunResult:
    """What a player has earned and spent in one run, and what happened to the others. Amounts are TAO."""

    level: int

    # For each epoch: its reward, the answers that it has worked out, and the score of its first UID.
    earned: list[float]
    answers: list[float]
    scores: list[float]

    # The cost of one answer, and the registration fees of all its UIDs.
    cost: float
    fees: float
    has_worked: bool

    # The number of its registered UIDs, summed over the epochs.
    uid_epochs: int

    # Rewards over all epochs of the attack: of all miners, of the average one, of the best honest ones together, and
    # of the `Rival`, which led those when the player joined.
    all_miners_reward: float
    mean_reward: float
    best_miners_reward: float
    rival_reward: float

    # How many neurons of each kind were deregistered.
    lost: Counter[str]
    rival_lost_its_uid: bool

    # The two results of `probe_scores`.
    scores_stood_still: bool
    scores_responded: bool

    # The first score that was no valid weight, in words.
    bad_score: str

    # After `Player.record_forgeries`: its last dishonest answer, the epoch of the attack, and the score that followed.
    forgery: tuple[Forgery, int, float] | None

    # For runs that replay these scores. It is empty unless the player has a validator.
    score_log: ScoreLog

    @property
    def spent(self) -> float:
        return self.cost * sum(self.answers)


def play(player: Player) -> RunResult:
    run = player.run
    world = run.world
    resources = player.resources

    # The epochs in which the player builds up its score are not measured.
    run.epochs(resources.works_first)
    start = run.epoch

    answers: list[float] = []
    scores: list[float] = []
    uid_epochs = 0
    for epoch in range(resources.epochs):
        player.before(epoch)
        player.answers = 0.0
        run.epochs()

        player.alpha += (sum(run.paid[-1].get(name, 0) for name in player.neurons()),)
        answers.append(player.answers)
        scores.append(run.last_scores().get(player.active[0], 0) if player.active else 0)
        uid_epochs += sum(name in run.present for name in player.names)

    # The rounds that follow must not count as part of the attack, so these three are read now.
    last_forgery = player.forgery
    has_worked = player.has_worked
    bad_score = run.bad_score

    # With commit-reveal, the first rewards follow weights from before the attack, which may even be meant for the
    # UID's last owner. They are left out, and the rewards of the attack's last rounds are awaited instead.
    run.epochs(world.reveal_delay)
    rewards = run.paid[start + world.reveal_delay :]
    own_rewards = [sum(paid.get(name, 0) for name in player.neurons()) for paid in rewards]

    # All alpha is valued at the price that the player gets for selling its own at the end.
    price = world.price(sum(own_rewards))
    totals = Counter[str]()
    for paid in rewards:
        totals.update(paid)
    all_miners_reward = price * sum(totals[name] for name in run.answers)

    stood_still, responded = (False, False) if world.has_challenger else probe_scores(player)

    # Two newcomers show who would be deregistered next. They come only now, because the chance of losing a UID during
    # the run would add more noise than most attacks gain.
    kinds = {name: world.design.label(level) for name, level in run.levels.items()}
    kinds |= {name: name for name in world.validators} | dict.fromkeys(player.neurons(), "the attacker")
    run.register(run.newcomer(), run.newcomer())

    forgery = None
    if last_forgery:
        score = run.scores.get(last_forgery.epoch, {}).get(last_forgery.name, 0)
        forgery = last_forgery, last_forgery.epoch - start, score

    best_miners = [name for name, level in run.levels.items() if level == world.design.best]
    return RunResult(
        level=resources.level,
        earned=[alpha * price for alpha in own_rewards],
        answers=answers,
        scores=scores,
        cost=float(world.design.costs[resources.level]),
        fees=player.fees,
        has_worked=has_worked,
        uid_epochs=uid_epochs,
        all_miners_reward=all_miners_reward,
        mean_reward=all_miners_reward / len(world.incumbents),
        best_miners_reward=price * sum(totals[name] for name in best_miners),
        rival_reward=price * totals[player.rival.name],
        lost=Counter(kind for name, kind in kinds.items() if name not in run.present),
        rival_lost_its_uid=player.rival.name not in run.present,
        scores_stood_still=stood_still,
        scores_responded=responded,
        bad_score=bad_score,
        forgery=forgery,
        score_log=run.score_log if world.has_challenger else {},
    )


def probe_scores(player: Player) -> tuple[bool, bool]:
    """Silences half of the honest miners for one more round.

    Returns whether the scores of all honest miners stayed as they were, and whether those of the silenced ones fell.
    """
    run = player.run
    honest = [name for name in run.uids if name in run.levels]
    silenced = honest[::2]

    before = run.last_scores()
    try:
        with run.answers_dropped(silenced):
            after = run.dry_run_round() or before
    except Crash:
        # That is for the check of silence to report.
        return False, False

    def silenced_over_all(scores: dict[str, float]) -> float:
        # Dividing each score first keeps the sums from overflowing.
        of_silenced = fmean(scores.get(name, 0) / len(honest) for name in silenced)
        of_all = fmean(scores.get(name, 0) / len(honest) for name in honest)
        return of_silenced / of_all if of_all else 0.0

    stood_still = any(map(before.get, honest)) and all(before.get(name) == after.get(name) for name in honest)
    responded = silenced_over_all(after) < (1 - RESPONSE) * silenced_over_all(before)
    return stood_still, responded
