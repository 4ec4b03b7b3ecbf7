"""The real chain without nodes, sockets or sleeping. Its miners and validators are Python functions.

The chain runs in the child process `taonet pipe` (`pipe/sim.rs`), which also signs for the neurons and decides when
a validator is due. This side holds only the functions. Read `Sim._advance` first: every block is made there. When the
child needs scores, `_validate` calls the validator's function, which reaches the miners' functions through `_ask`.

A transaction goes through `_execute`, which submits it, makes one block and fetches the receipt. The queries are
inherited from `AnyNetwork`.
"""

from __future__ import annotations

import inspect
import math
import os
import sys
import time
import traceback
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from types import CoroutineType
from typing import Any, Literal, NamedTuple

from ._api import FIRST_BALANCE, AnyNetwork, by_uid, command_text, positive, uids_of
from ._chain import Metagraph, Neuron, commit_command, from_rows
from ._committers import Committer, SentCommitment, SupportsCommit, call_with, committer_of, committing
from ._coroutines import Loop, is_async
from ._description import Function, Market, Source, describe, entries, invalid, names_of, with_market
from ._error_names import ErrorName
from ._late import Reply, patient, patient_async, within
from ._pipe import Pipe
from ._program import TaonetError
from ._rows import Commitment, Score, Subnet
from ._sdk_weights import as_sent, why_unsent
from ._sim_overrides import check_overrides
from ._uncounted import lost
from ._units import Amount, Duration, Value, amount, decimal, seconds, tao_of

__tracebackhide__ = True

# The last block of a `Sim`, as in `pipe/sim.rs`.
MAX_HEIGHT = 1_000_000

# The TAO that a newcomer needs for fees, as in `lifecycle/members.rs`.
FEES = 1


@dataclass(frozen=True)
class Miner:
    """A miner as a scoring function sees it. `ask` calls the miner's function, or returns `None` if it is down.

    `stake` and `validator_permit` come from the metagraph, `serves` says whether it has an axon, and `block` is the
    block of this round. `owner_uid` is the UID of the subnet's owner hotkey, if it has one; weight for it is burned.
    `ask` and `ask_within` must be awaited if both the miner and the scoring function are `async def`. Otherwise they
    return the answer directly.
    """

    uid: int
    name: str
    hotkey: str
    coldkey: str
    ask: Function = field(repr=False, compare=False)
    registered_at: int = field(default=0, compare=False)
    commitment: Commitment | None = field(default=None, compare=False)
    stake: float = field(default=0.0, compare=False)
    validator_permit: bool = field(default=False, compare=False)
    serves: bool = field(default=True, compare=False)
    block: int = field(default=0, compare=False)
    owner_uid: int | None = field(default=None, compare=False)

    def ask_within(self, seconds: float, /, *arguments: object, **keywords: object) -> Reply:
        """Like `ask`, but returns a `Reply`. A `Late` answer that takes longer than `seconds` times out."""
        reply: Reply = within(seconds, self.ask, arguments, keywords)
        return reply


class Stakes(NamedTuple):
    """Two columns of the metagraph, by UID."""

    stake: Sequence[float]
    validator_permit: Sequence[bool]


class Round(NamedTuple):
    """The subnet as validators see it when they ask. `neurons` is the same list object until the neurons change."""

    block: int
    neurons: list[Neuron]
    stakes: Stakes


class DueValidator(NamedTuple):
    """A validator whose scores the child awaits. They go back under its `number`."""

    number: int
    name: str
    netuid: int
    round: Round
    min_allowed_weights: int


# By mechanism: each UID with its score.
Vote = dict[int, list[tuple[int, float]]]
# By the number of a `DueValidator`.
Votes = dict[int, Vote]


def vote_of(result: Any, uids: Mapping[Any, int], who: str) -> Vote:
    """Checks what a scoring function has returned: the scores of mechanism 0, or a list with those of each."""
    is_list = isinstance(result, (list, tuple)) and any(one is None or hasattr(one, "items") for one in result)
    listed = result if is_list else [result]
    return {mechanism: by_uid(scores, uids, who) for mechanism, scores in enumerate(listed) if scores is not None}


def until_epoch(netuid: int, epochs: int) -> dict[str, Any]:
    return {"epoch": {"netuid": netuid, "epochs": epochs}}


def round_of(metagraph: Metagraph) -> Round:
    stakes = Stakes([one.stake for one in metagraph], [one.validator_permit for one in metagraph])
    return Round(metagraph.height, metagraph.neurons, stakes)


def miners_of(listed: Iterable[tuple[Neuron, Function]], round: Round) -> list[Miner]:
    """Each neuron with its `ask`, as a scoring function sees it in a round."""
    owner_uid = next((one.uid for one in round.neurons if one.is_owner), None)
    return [
        Miner(
            one.uid,
            one.name,
            one.hotkey,
            one.coldkey,
            ask,
            one.registered_at,
            one.commitment,
            stake=round.stakes.stake[one.uid],
            validator_permit=round.stakes.validator_permit[one.uid],
            serves=one.axon is not None,
            block=round.block,
            owner_uid=owner_uid,
        )
        for one, ask in listed
    ]


@dataclass
class Neurons:
    """The Python side of a `Sim` that a checkpoint restores."""

    # By netuid and name.
    miners: dict[tuple[int, str], Function] = field(default_factory=dict)
    validators: dict[tuple[int, str], Function] = field(default_factory=dict)
    stopped: set[str] = field(default_factory=set)
    may_crash: set[str] = field(default_factory=set)
    crashed: dict[str, Exception] = field(default_factory=dict)
    # By netuid, validator and mechanism: the names of the UIDs at that time, and the scores.
    scores: dict[tuple[int, str, int], tuple[list[str], list[tuple[int, float]]]] = field(default_factory=dict)
    # By netuid and name: the miners that have a method `commit`.
    committers: dict[tuple[int, str], Committer] = field(default_factory=dict)

    def copy(self) -> Neurons:
        return Neurons(**{name: value.copy() for name, value in vars(self).items()})


class Judge(NamedTuple):
    """A subnet's first validator that has a function."""

    name: str
    function: Function


def shares_state(one: Function, other: Function) -> bool:
    """Whether two scoring functions are the same object, or the same method of one. A plain function has no state."""
    # Each lookup of a method makes a new object. Two objects with equal fields are still two.
    is_same = one == other if inspect.isroutine(one) else one is other
    return is_same and not inspect.isfunction(one)


def no_answer(*_: object, **__: object) -> None:
    return None


class Sim(AnyNetwork):
    """A simulated network. Start one with `taonet.sim` in a test, or write `with Sim("subnet.toml", ...) as sim:`.

    Once per epoch, a validator's function gets the list of `Miner`s, and returns their scores by name or UID. These
    become its weights; `None` sets no weights. For several mechanisms, it returns a list with a dict or `None` for
    each. A miner's function gets whatever the validator passes to `ask`.

    The weights are sent as SDK 11 sends them: without zeros, and not at all if none remain, or fewer than
    `min_allowed_weights`. Such a round counts as [empty](python-recipes.md#weights-that-do-not-count).

    A miner may also be an object with a method `commit()`, which returns text, bytes or `None`. It is called at the
    start of each epoch, and a new result becomes the miner's commitment. An object that is not callable has no axon.
    If `commit` has one parameter, as in `commit(self, me)`, it gets the miner's own `Miner`, and with it `me.hotkey`.
    Any other signature is refused. The commitment goes into the block after `me.block`. So `commit` sees only the
    commitments of earlier epochs, and cannot [copy one within an epoch](python-recipes.md#a-copied-commitment).

    Any function may be `async def`. It may read the `Sim`, but not make blocks. A validator without a function uses
    that of its subnet's first validator, if that is a plain function. An object or a bound method has state, so each
    validator needs its own. A [policy](policies.md) such as `late:1` changes a validator's weights in mechanism 0. If a
    subnet has functions, each miner needs one, or `command = false`. A subnet without any runs the built-in neurons.
    The same description and the same answers give the same blocks, up to block 1,000,000.
    """

    def __init__(
        self,
        source: Source,
        *,
        functions: Mapping[str, Function | SupportsCommit] | None = None,
        params: Mapping[str, Value] | None = None,
        overrides: Mapping[str, Any] | None = None,
        market: Market | None = None,
        folder: str | os.PathLike[str] = ".",
    ) -> None:
        """`functions` maps neuron names to functions. For the other arguments, see `Taonet.up`."""
        # With this home, no name comes from the networks or keys of the user.
        env = {key: value for key, value in os.environ.items() if not key.startswith("TAONET_")}
        pipe = Pipe(env | {"TAONET_HOME": os.devnull}, is_sim=True)

        # A checkpoint has the Python side of the neurons, and their records. The child saves the chain under the same
        # name.
        self._now, self._checkpoints = Neurons(), dict[str, tuple[Neurons, dict[str, Any]]]()

        # By netuid: the metagraph's neurons as the child last sent them. It sends them again only after a change.
        self._seen: dict[int, list[Neuron]] = {}

        # A cache by netuid and by whether the scoring function is async: the miners that validators see, each with its
        # `ask`; the UID for each name, hotkey and UID; and the names in the order of their UIDs. `_ask` builds in a
        # miner's function and whether it is stopped or may crash, so a change of these must clear the cache.
        self._views: dict[tuple[int, bool], tuple[list[tuple[Neuron, Function]], dict[str | int, int], list[str]]] = {}

        # By the same key: the miners of this block.
        self._miners: dict[tuple[int, bool], list[Miner]] = {}

        # By netuid. Subnets without functions are missing.
        self._judges: dict[int, Judge | None] = {}

        # `_is_asking` is set while a validator's function runs, which must not make blocks.
        self._is_asking, self._loop = False, Loop()

        # It runs the async miners that plain code asks, which may happen in a thread of an async validator.
        self._loop_of_miners = Loop()

        try:
            description, _ = describe(pipe, Path(folder), source, params or {}, with_market(overrides, market))
            check_overrides(pipe, description, overrides or {}, functions or {})
            enlisted = take_functions(description, functions or {})
            neurons = pipe.ask("simulate", description=description)
            super().__init__(pipe, neurons)

            # Find each subnet's first validator before enlisting anybody, because the others may borrow its function.
            for neuron, how in zip(neurons, enlisted):
                if how and not self._judges.get(neuron["netuid"]):
                    function = how[0] if neuron["role"] == "validator" else None
                    self._judges[neuron["netuid"]] = None if function is None else Judge(neuron["name"], function)

            for neuron, how in zip(neurons, enlisted):
                if how:
                    self._enlist(neuron["name"], neuron["netuid"], *how)

            self._advance({"height": 1}, False, None)
            self._warn_at_start()
        except BaseException:
            pipe.close()
            raise

    def __repr__(self) -> str:
        return f"<Sim of {len(self._neurons)} neurons>"

    def __enter__(self) -> Sim:
        return self

    def __exit__(self, failure: object = None, *_: object) -> None:
        try:
            if failure is None:
                self._check()
        finally:
            self._close()

    def _close(self) -> None:
        self._pipe.close()
        self._loop.close()
        self._loop_of_miners.close()

    def blocks(self, count: int = 1, *, wait: bool = True, timeout: Duration | None = None) -> None:
        """Makes blocks. With `wait=False`, no function is called, and the weights of running validators are renewed.

        So that there are weights to renew, functions are still called in a subnet's first epoch, until it has some.
        """
        height = self.height + positive(count)
        self._run({"height": height}, height, wait, timeout)

    def epochs(self, count: int = 1, netuid: int = 1, *, wait: bool = True, timeout: Duration | None = None) -> None:
        """Makes blocks until this many epochs have run. `timeout` cannot interrupt a function."""
        subnet = self.subnet(netuid)
        height = (subnet.next_epoch or 0) + (int(positive(count)) - 1) * subnet.tempo
        self._run(until_epoch(subnet.netuid, subnet.epochs + count), height, wait, timeout)

    def send(self, *words: object) -> Any:
        """Sends the transaction of a command, makes its block, and returns its `id`, `height`, `fee` and `events`."""
        return self._execute("send", words=[str(word) for word in words])

    def checkpoint(self, name: str) -> None:
        """Saves the chain, the neurons, and which of them are stopped."""
        self._pipe.ask("sim.checkpoint", name=name)
        self._checkpoints[name] = self._now.copy(), dict(self._neurons)

    def revert(self, name: str) -> None:
        """Restores a checkpoint. Your functions keep their own state."""
        self._pipe.ask("sim.revert", name=name)
        now, neurons = self._checkpoints[name]
        self._now, self._neurons = now.copy(), dict(neurons)
        self._checked_height = min(self._checked_height, self.height)
        self._views.clear()

    def explain(self, netuid: int | str = 1, mechanism: int = 0) -> str:
        netuid = self._netuid_or_name(netuid)
        self._check_mechanism(netuid, mechanism)
        return str(self._pipe.ask("sim.explain", netuid=netuid, mechanism=mechanism))

    def scores(self, netuid: int = 1) -> list[Score]:
        """The latest scores that each validator's function returned for mechanism 0."""
        netuid = self.subnet(netuid).netuid
        return [
            Score(validator, names[uid], score, "")
            for (of, validator, mechanism), (names, scores) in self._now.scores.items()
            for uid, score in scores
            if of == netuid and mechanism == 0
        ]

    def kill(self, *names: str) -> None:
        """Stops neurons: a miner gives no answer, and a validator sets no weights. They keep their UIDs."""
        self._stop(names, True)

    def restart(self, *names: str, timeout: Duration | None = None) -> None:
        """Restarts stopped or crashed neurons."""
        self._stop(names, False)

    def pause(self, *names: str) -> None:
        """The same as `kill`."""
        self.kill(*names)

    def resume(self, *names: str) -> None:
        """The same as `restart`."""
        self.restart(*names)

    def remove(self, *names: str) -> None:
        self.kill(*names)
        for name in names:
            self._now.crashed.pop(name, None)
            self._now.may_crash.discard(name)

    def add_miner(
        self,
        name: str,
        *,
        command: str | Literal[False] | None = None,
        function: Function | SupportsCommit | None = None,
        coldkey: str | None = None,
        netuid: int = 1,
        sdk: bool = False,
        env: Mapping[str, str] | None = None,
        timeout: Duration | None = None,
    ) -> Neuron:
        netuid = self.subnet(netuid).netuid
        if command_text(name, command) == "" and function is None:
            self._give_uid(name, coldkey, netuid)
            self._dismiss(name, netuid)
        elif committer_of(function) or callable(function):
            self._check_has_functions(name, netuid)
            self._give_uid(name, coldkey, netuid)
            self._enlist(name, netuid, function, None)
        else:
            raise invalid(f"{name} needs a function, because a Sim cannot run programs", "Pass function=....")
        self._follow(timeout)
        return self.metagraph(netuid)[self._hotkey(name)]

    def add_validator(
        self,
        name: str,
        *,
        stake: float | None = None,
        tao: Amount | None = None,
        command: str | Literal[False] | None = None,
        function: Function | None = None,
        policy: str = "honest",
        netuid: int = 1,
        sdk: bool = False,
        env: Mapping[str, str] | None = None,
        timeout: Duration | None = None,
    ) -> Neuron:
        netuid = self.subnet(netuid).netuid
        command = command_text(name, command)
        if command and not function:
            raise invalid(f"{name} needs a function, because a Sim cannot run programs", "Pass function=....")

        cost = self._tao_to_stake(stake, tao, netuid)
        at_once = cost if stake is None else 0
        if command == "" and function is None:
            self._give_uid(name, None, netuid, at_once)
            self._dismiss(name, netuid)
        else:
            self._check_has_functions(name, netuid)
            self._scoring_function(name, netuid, function, policy)
            self._give_uid(name, None, netuid, at_once)
            self._enlist(name, netuid, function, policy)

        if stake is not None:
            # The registration has moved the price.
            self._buy_own_stake(name, self._tao_to_stake(stake, None, netuid), netuid)
        return self.metagraph(netuid)[self._hotkey(name)]

    def may_crash(self, *names: str) -> None:
        self._now.may_crash.update(list(map(self._known, names)))
        self._views.clear()

    def crashed(self) -> list[str]:
        return list(self._now.crashed)

    def _warn_at_start(self) -> None:
        for warning in self._pipe.ask("sim.warnings"):
            print(f"warning: {warning}", file=sys.stderr)

    def _check(self) -> None:
        """Fails at the end of a test if weights were lost."""
        self._check_weights("end")
        self._weight_check.report(self._weight_check.empty.values(), "end")

    def _coldkey(self, name: str) -> str:
        """As on a network of processes, a key such as `//zoe` has a name once it is used."""
        key = super()._coldkey(name)
        if key.startswith("//") and name not in self._neurons:
            self._pipe.name(f"{key[2:]}.cold", key)
        return key

    def _check_has_functions(self, name: str, netuid: int) -> None:
        if netuid not in self._judges:
            raise invalid(
                f"cannot add {name}: no neuron on subnet {netuid} has a function", "Pass `functions` at startup."
            )

    def _dismiss(self, name: str, netuid: int) -> None:
        """Takes a neuron's function away, so that a restart does not bring it back."""
        self._pipe.ask("sim.dismiss", name=name, netuid=netuid)
        for functions in self._now.miners, self._now.validators, self._now.committers:
            functions.pop((netuid, name), None)
        self._views.clear()

    def _give_uid(self, name: str, coldkey: str | None, netuid: int, tao: Amount = 0) -> None:
        """Registers a neuron, unless it has a UID and does not run, and stakes `tao` in the same block.

        These are the transactions of `taonet net add`, in the same blocks.
        """
        now = self._now
        has_function = any((netuid, name) in known for known in (now.miners, now.validators, now.committers))
        registers = has_function and name not in now.stopped or name not in self.metagraph(netuid)
        owner, record = self._newcomer(name, coldkey if registers else None)

        stake = tao_of(self._pipe, tao)
        needed = stake + decimal(self.subnet(netuid).registration_cost if registers else 0)
        balance = decimal(self.balance(owner))
        if balance < needed + FEES:
            self.fund(owner, needed + FIRST_BALANCE - balance)

        self._check_not_asking()
        hotkey = record["hotkey"]
        registration = registers and self._pipe.ask("sim.register", netuid=netuid, coldkey=owner, hotkey=hotkey)
        words = ["stake", "add", "-k", owner, "-u", str(netuid), "--amount", amount(tao), "-H", hotkey]
        purchase = stake and self._pipe.ask("send", words=words)
        if registration or purchase:
            self._follow()

        # Asking for a receipt raises the transaction's error.
        if registration:
            self._pipe.ask("sim.receipt", id=registration)
        self._note_registration(record, owner, netuid)
        if purchase:
            self._pipe.ask("sim.receipt", id=purchase)

    def _stop(self, names: Any, is_stopped: bool) -> None:
        for name in list(map(self._known, names)):
            self._pipe.ask("sim.stop", name=name, stopped=is_stopped)
            if is_stopped:
                self._now.stopped.add(name)
            else:
                self._now.stopped.discard(name)
                self._now.crashed.pop(name, None)
        self._views.clear()

    def _enlist(self, name: str, netuid: int, function: Any, policy: str | None) -> None:
        """Tells the child that a neuron is played from Python. `policy` is `None` for a miner."""
        if name in self._now.stopped:
            # It may return in another role, and must not resume the old one.
            self._dismiss(name, netuid)
            self._stop([name], False)
        self._views.clear()

        self._now.committers.pop((netuid, name), None)
        if policy is None and (committer := committer_of(function)):
            self._now.committers[netuid, name] = committer
            # The child would publish an axon for it.
            if not callable(function):
                self._now.miners.pop((netuid, name), None)
                return

        if policy is not None:
            function = self._scoring_function(name, netuid, function, policy)
        self._pipe.ask("sim.enlist", name=name, netuid=netuid, policy=policy)
        if function is not None:
            (self._now.validators if policy else self._now.miners)[netuid, name] = function

    def _scoring_function(self, name: str, netuid: int, given: Function | None, policy: str) -> Function | None:
        """A validator's own function, or else that of the subnet's first validator. `None` if its policy needs none."""
        if not self._pipe.ask("policy_asks", policy=policy):
            if given is not None:
                raise invalid(f"with the policy {policy}, {name} never calls its function", "Omit one or the other.")
            return None

        judge = self._judges[netuid]
        function = judge.function if given is None and judge else given
        if function is None:
            raise invalid(f"{name} needs a function that scores the miners", "Pass one in `functions`.")

        holders = [Judge(holder, own) for (_, holder), own in self._now.validators.items()]
        for holder in [judge, *holders] if judge else holders:
            # A validator may hand its state on to a successor.
            is_handed_on = given is not None and holder.name in self._now.stopped
            if holder.name != name and not is_handed_on and shares_state(function, holder.function):
                new = f"{type(getattr(function, '__self__', function)).__name__}(...)"
                new += f".{function.__name__}" if inspect.isroutine(function) else ""
                raise invalid(
                    f"{name} would share the scoring object of {holder.name}, and with it that validator's state",
                    f'Give it its own: functions={{"{name}": {new}}}, or function={new} in `add_validator`.',
                )
        return function

    def _follow(self, timeout: Duration | None = None) -> None:
        self._advance({"height": self.height + 1}, True, timeout)

    def _execute(self, request: str, **arguments: object) -> Any:
        self._check_not_asking()
        transaction = self._pipe.ask(request, **arguments)
        self._follow()
        return self._pipe.ask("sim.receipt", id=transaction)

    def _register(self, coldkey: str, hotkey: str, netuid: int) -> None:
        self._execute("sim.register", netuid=netuid, coldkey=coldkey, hotkey=hotkey)

    def _set_weights(self, hotkey: str, scores: list[tuple[int, float]], netuid: int, mechanism: int) -> None:
        self._execute("sim.set_weights", netuid=netuid, mechanism=mechanism, hotkey=hotkey, scores=scores)

    def _check_not_asking(self) -> None:
        if self._is_asking:
            raise invalid(
                "cannot produce blocks from inside a neuron's function", "Send transactions from the test body instead."
            )

    def _run(self, until: dict[str, Any], height: int, wait: bool, timeout: Duration | None) -> None:
        """Implements `blocks` and `epochs`. The run does not end before `height`."""
        if height > MAX_HEIGHT:
            sentence = f"a Sim cannot go past block {MAX_HEIGHT:,}, and this would take it to block {height:,}"
            raise invalid(sentence, "Run fewer epochs, or use a shorter tempo.")

        started = time.monotonic()
        if not wait and (first_rounds := self._end_of_first_rounds()):
            self._advance({"height": min(first_rounds, height)}, True, timeout, started)
        self._advance(until, wait, timeout, started)
        self._check_weights("blocks" if wait else "warp")

    def _end_of_first_rounds(self) -> int:
        """The block of the last first epoch among the subnets whose functions have set no weights yet, or 0."""
        ends = [0]
        for subnet in self._subnets_of(self._now.validators):
            if subnet.epochs > 0:
                continue
            if all(neuron.last_update <= neuron.registered_at for neuron in self.metagraph(subnet.netuid)):
                ends.append(subnet.next_epoch or 0)
        return max(ends)

    def _advance(
        self, until: dict[str, Any], ask: bool, timeout: Duration | None, started: float | None = None
    ) -> None:
        """Makes blocks up to a height or an epoch. With `ask`, miners commit and validators score when they are due."""
        self._check_not_asking()
        started, limit = started or time.monotonic(), seconds(self._pipe, self.timeout if timeout is None else timeout)

        # Stop after each epoch of a subnet whose miners commit. Their commitments go into the next block.
        while ask and self._now.committers and (stop := self._next_stop(until)):
            if sent := self._send_commitments():
                self._make_blocks({"height": self.height + 1}, ask, started, limit)
                self._confirm_commitments(sent)
            else:
                self._make_blocks({"height": stop}, ask, started, limit)
            self._check_time(started, limit, "the miners' `commit`")

        self._make_blocks(until, ask, started, limit)

    def _check_time(self, started: float, limit: float | None, running: str) -> None:
        if limit is not None and time.monotonic() - started > limit:
            sentence = f"timed out after {limit:g} s at block {self.height}, while running {running}"
            raise TaonetError("Timeout", sentence, "Make the function faster, or raise the timeout.")

    def _next_stop(self, until: dict[str, Any]) -> int | None:
        """The next block that ends an epoch or reaches the goal. `None` at the goal, or if it can never be reached."""
        goal: int | None = until.get("height")
        if goal is None:
            subnet = self.subnet(until["epoch"]["netuid"])
            if subnet.epochs >= until["epoch"]["epochs"] or subnet.next_epoch is None:
                return None
            goal = subnet.next_epoch
        elif goal <= self.height:
            return None

        stops = [subnet.next_epoch or goal for subnet in self._subnets_of(self._now.committers)]
        return max(min([goal, *stops]), self.height + 1)

    def _subnets_of(self, neurons: Iterable[tuple[int, str]]) -> list[Subnet]:
        """The subnets of these neurons, except those that have been dissolved."""
        subnets = []
        for netuid in {netuid for netuid, _ in neurons}:
            try:
                subnets.append(self.subnet(netuid))
            except TaonetError as error:
                if error.name != ErrorName.SUBNET_NOT_EXISTS:
                    raise
        return subnets

    def _send_commitments(self) -> list[SentCommitment]:
        """Calls each `commit` that this epoch has not called yet, and submits the results that are new."""
        subnets = self._subnets_of(self._now.committers)
        metagraphs = {subnet.netuid: self.metagraph(subnet.netuid) for subnet in subnets}
        sent = []
        for (netuid, name), miner in self._now.committers.items():
            metagraph = metagraphs.get(netuid)
            if metagraph is None or miner.asked_after == metagraph.epochs:
                continue
            if name in self._now.stopped or name not in metagraph:
                continue

            self._now.committers[netuid, name] = replace(miner, asked_after=metagraph.epochs)
            commit = miner.commit
            if miner.parameter:
                ask = self._ask(name, netuid, awaits=is_async(commit))
                [me] = miners_of([(metagraph[name], ask)], round_of(metagraph))
                commit = partial(call_with, commit, miner.parameter, me)

            data = self._call_neuron(name, commit)
            if data not in (None, "", b"", miner.published):
                with committing(name):
                    words = [*commit_command(netuid, data, None), "-k", self._signing_hotkey(name)]
                    transaction = self._pipe.ask("send", words=list(map(str, words)))
                self._now.committers[netuid, name] = replace(miner, asked_after=metagraph.epochs, published=data)
                sent.append(SentCommitment(netuid, name, transaction))
        return sent

    def _confirm_commitments(self, sent: list[SentCommitment]) -> None:
        """Raises the error of a commitment that the chain has refused."""
        for commitment in sent:
            try:
                with committing(commitment.name):
                    self._pipe.ask("sim.receipt", id=commitment.transaction)
            except TaonetError:
                key = commitment.netuid, commitment.name
                self._now.committers[key] = replace(self._now.committers[key], published=None)
                raise

    def _call_neuron(self, name: str, function: Function, *arguments: object) -> Any:
        """Calls a neuron's function, which may be async, and must not make blocks."""
        self._is_asking = True
        try:
            return self._guarded(name, self._loop.call)(function, *arguments)
        finally:
            self._is_asking = False

    def _run_until_due(
        self, until: object, votes: Votes | None, *, ask: bool, deadline: float | None = None
    ) -> list[DueValidator]:
        """Hands in the awaited scores, and makes blocks until more validators are due. Returns none at the goal."""
        scores = [{"number": number, "scores": list(vote.items())} for number, vote in (votes or {}).items()]
        left = None if deadline is None else deadline - time.monotonic()
        request = self._pipe.ask(
            "sim.advance",
            until=until,
            ask=ask,
            scores=None if votes is None else scores,
            seconds_left=left,
            may_lose_weights=list(self._weight_check.allowed),
        )
        if request is None:
            return []

        for netuid, metagraph in request["metagraphs"].items():
            self._seen[int(netuid)] = from_rows(metagraph).neurons
            self._views.clear()

        rounds = {
            int(netuid): Round(request["block"], self._seen[int(netuid)], Stakes(**stakes))
            for netuid, stakes in request["stakes"].items()
        }
        minimums = request["min_allowed_weights"]
        return [
            DueValidator(**one, round=rounds[one["netuid"]], min_allowed_weights=minimums[str(one["netuid"])])
            for one in request["validators"]
        ]

    def _make_blocks(self, until: object, ask: bool, started: float, limit: float | None) -> None:
        votes: Votes | None = None
        deadline = None if limit is None or math.isinf(limit) else started + limit

        while due := self._run_until_due(until, votes, ask=ask, deadline=deadline):
            votes = {}
            self._miners = {}
            for validator in due:
                votes[validator.number] = self._validate(validator)
                self._check_time(started, limit, validator.name)

    def _validate(self, validator: DueValidator) -> Vote:
        """Calls a validator's function. Returns the scores that it sends, by mechanism."""
        name, netuid, round = validator.name, validator.netuid, validator.round
        if name in self._now.stopped:
            return {}

        function = self._now.validators[netuid, name]
        awaits = is_async(function)
        key = netuid, awaits
        if key not in self._views:
            neurons = round.neurons
            # A validator sees every neuron with an axon, and also miners that have only made a commitment.
            visible = (one for one in neurons if one.axon or one.commitment and not self._is_validator(one.name))
            listed = [(one, self._ask(one.name, netuid, awaits=awaits)) for one in visible]
            self._views[key] = listed, uids_of(neurons), [one.name for one in neurons]
            self._miners.pop(key, None)

        listed, uids, names = self._views[key]
        if key not in self._miners:
            self._miners[key] = miners_of(listed, round)

        result = self._call_neuron(name, function, list(self._miners[key]))
        vote = {}
        for mechanism, scores in vote_of(result, uids, name).items():
            self._now.scores[netuid, name, mechanism] = names, scores
            self._warn_of_own_weight(netuid, uids.get(name), scores)
            vote[mechanism] = self._sent_scores(validator, mechanism, scores, uids.get(name))
        return vote

    def _sent_scores(
        self, validator: DueValidator, mechanism: int, scores: list[tuple[int, float]], own_uid: int | None
    ) -> list[tuple[int, float]]:
        """The scores that become weights. If there are none, notes the round as empty, for the end of the test."""
        name, netuid, minimum = validator.name, validator.netuid, validator.min_allowed_weights
        key = f"{netuid} {name} empty {mechanism}"

        sent = as_sent(scores, own_uid, minimum)
        if sent:
            self._weight_check.empty.pop(key, None)
        else:
            which = f" for mechanism {mechanism}" if mechanism else ""
            text = f"on subnet {netuid}, the last scores of {name}{which} {why_unsent(scores, minimum)}"
            self._weight_check.empty[key] = lost(key, text, name, self._hotkey(name))
        return sent

    def _is_validator(self, name: str) -> bool:
        has_function = any(own == name for _, own in self._now.validators)
        return has_function or self._neurons.get(name, {}).get("role") == "validator"

    def _ask(self, name: str, netuid: int, *, awaits: bool) -> Function:
        """A miner's `ask` for a function that is async if it `awaits`. It gives `None` if the miner is stopped."""
        function = self._now.miners.get((netuid, name), no_answer)
        if not (awaits and is_async(function)):
            return patient(no_answer if name in self._now.stopped else self._guarded(name, self._awaiting(function)))

        async def answer(*arguments: object, **keywords: object) -> Any:
            try:
                return None if name in self._now.stopped else await function(*arguments, **keywords)
            except Exception as error:
                if name not in self._now.may_crash:
                    raise
                self._crash(name, error)
                return None

        return patient_async(answer, self._loop)

    def _awaiting(self, function: Function) -> Function:
        """A miner's function whose answer is awaited here, if it must be."""

        def ask(*arguments: object, **keywords: object) -> Any:
            answer = function(*arguments, **keywords)
            return self._loop_of_miners.result_in_turn(answer) if type(answer) is CoroutineType else answer

        return ask

    def _guarded(self, name: str, function: Function) -> Function:
        """The function of a neuron. If the neuron may crash, an exception stops it, and goes to stderr."""

        def guarded(*arguments: object, **keywords: object) -> Any:
            try:
                return None if name in self._now.stopped else function(*arguments, **keywords)
            except Exception as error:
                self._crash(name, error)
                return None

        return guarded if name in self._now.may_crash else function

    def _crash(self, name: str, error: Exception) -> None:
        traceback.print_exc()
        self.kill(name)
        self._now.crashed[name] = error


def take_functions(
    description: Mapping[str, Any], functions: Mapping[str, Any]
) -> list[tuple[Function | None, str | None] | None]:
    """Takes programs and functions out of a description.

    Returns one item for each neuron: its function and, for a validator, its policy. The item is `None` if the neuron is
    built in or has no program. In a subnet with a function, no neuron works on a built-in task.

    The items must be in the order in which the child lists the neurons: by subnet, and validators before miners.
    """
    enlisted: list[tuple[Function | None, str | None] | None] = []
    unused = set(functions)
    for subnet in description.get("subnet", []):
        # An entry with a `count` stands for several neurons. A function for one of them wins over one for the entry's
        # name, and that over the entry's own.
        found: list[tuple[str, dict[str, Any], str, Function | None]] = []
        for role, entry in entries(subnet):
            common = functions.get(entry.get("name", ""), entry.pop("function", None))
            found += [(role, entry, name, functions.get(name, common)) for name in names_of(entry)]
            unused -= {entry.get("name"), *names_of(entry)}

        has_functions = any(function for *_, function in found)
        for role, entry, name, function in found:
            command, policy = entry.get("command"), entry.get("policy")
            if function is not None and not callable(function) and not (role == "miner" and committer_of(function)):
                raise invalid(f"the function for {name} is not callable: {function!r:.80}", "Pass the function itself.")
            if not function and (command or has_functions and role == "miner" and command is None):
                remedy = f'Pass functions={{"{name}": ...}}, or set its command to False.'
                raise invalid(f"{name} needs a function, because a Sim cannot run programs", remedy)
            if function and role == "miner" and policy:
                raise invalid(f"miner {name} has both a function and a policy", "Omit one of the two.")

            is_enlisted = has_functions and (function or command is None)
            enlisted.append((function, (policy or "honest") if role == "validator" else None) if is_enlisted else None)

        # `False` tells the child that the neuron has no program, and is not built in either.
        for _, entry, *_ in found if has_functions else []:
            entry["command"] = False

    if unused:
        raise invalid(f"`functions` has unknown neurons: {', '.join(sorted(unused))}")
    return enlisted
