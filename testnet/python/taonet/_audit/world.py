"""The subnet of a run. The `Stage` is the real chain, and the `Screen` a sketch of it without blocks."""

from __future__ import annotations

import hashlib
import marshal
import math
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import cache
from typing import Any, NamedTuple, Optional

from .._chain import Neuron, from_rows
from .._coroutines import Loop
from .._description import entries, invalid, names_of, plain
from .._program import TaonetError
from .._rows import Commitment
from .._sim import Sim, Stakes, no_answer
from .._units import Value
from .design import Design
from .thresholds import WARM_UP

__tracebackhide__ = True

# ---- What a run needs of a subnet

# The validator of an attacker with stake.
CHALLENGER = "challenger"
# Coldkeys with enough TAO for every registration.
PAYERS = [f"payer-{at}" for at in range(16)]

Scores = dict[int, float]
# The alpha that each neuron has received in an epoch, by name.
Paid = Mapping[str, float]
Commitments = Sequence[tuple[str, bytes]]


class Round(NamedTuple):
    """The subnet when validators ask. While the neurons stay, `neurons` is the same list."""

    block: int
    neurons: list[Neuron]
    stakes: Stakes


class Newcomer(NamedTuple):
    name: str
    payer: str
    serves: bool


Judge = Callable[[str, Round], Optional[Scores]]


class World(ABC):
    design: Design
    validators: list[str]
    incumbents: list[str]
    size: int
    # The parameters of the subnet, and the network's `stake_threshold`.
    settings: dict[str, Value]
    loop_of_scorings: Loop
    loop_of_miners: Loop

    @abstractmethod
    def reset(self, commitments: Commitments) -> None:
        """Goes back to the start. Then each of these miners commits, in a block of its own."""

    @abstractmethod
    def epoch(self, judge: Judge) -> Paid:
        """Runs an epoch. `judge` gives the weights of a validator."""

    @abstractmethod
    def register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        """Registers them in one block. Returns the TAO that they have paid, and the names of all neurons."""

    @abstractmethod
    def commit(self, commitments: Commitments, *, may_fail: bool) -> None:
        """Publishes them in one block."""

    @abstractmethod
    def follow(self, policy: str) -> None:
        """Gives the challenger a built-in policy."""

    @abstractmethod
    def price(self, alpha: float) -> float:
        """The TAO per alpha of a sale of this size."""

    @property
    def has_challenger(self) -> bool:
        return CHALLENGER in self.validators

    def would_permit(self, stake: float, stakes: Stakes) -> bool:
        """Whether a neuron with so much stake gets a validator permit."""
        larger = sum(other > stake for other, _ in stakes)
        is_enough = stake > 0 and stake >= float(self.settings["stake_threshold"])
        return is_enough and larger < int(self.settings["max_allowed_validators"])


# ---- The author's network becomes a full subnet

# So much alpha that the pay of a run hardly moves the shares of the stake.
STAKE = 1_000_000


def audited(description: dict[str, Any], netuid: int | None) -> dict[str, Any]:
    """The subnet that names this netuid, or the first. No program runs on the others."""
    subnets = description.get("subnet")
    if not isinstance(subnets, list) or not subnets or not all(isinstance(one, dict) for one in subnets):
        raise invalid("the network has no list of subnets", 'The smallest network is {"subnet": [{"name": "mine"}]}.')
    chosen: list[dict[str, Any]] = [one for one in subnets if netuid in (None, one.get("netuid"))]
    if not chosen:
        raise invalid(f"no subnet of the network names the netuid {netuid}", "Give your subnet the key `netuid`.")
    for _, entry in (pair for subnet in subnets if subnet is not chosen[0] for pair in entries(subnet)):
        if entry.pop("function", None) or entry.get("command"):
            entry["command"] = False
    return chosen[0]


def fill(subnet: dict[str, Any], design: Design, share: float) -> tuple[list[str], list[str]]:
    """Replaces a subnet's miners. Returns the names of the validators and of the new miners."""
    validators, kept = [], []
    for role, entry in entries(subnet):
        bare = {key: value for key, value in entry.items() if key not in ("command", "function", "policy", "sdk")}
        is_owner = subnet.get("owner", "owner") in (entry.get("name"), entry.get("coldkey"))
        if role == "validator":
            validators.append(bare)
        elif is_owner or entry.get("command") is False:
            kept.append(bare | {"command": False})
    missing = (3 if share else 1) - sum(len(names_of(one)) for one in validators)
    validators += [{"name": f"honest-validator-{at}", "stake": STAKE} for at in range(missing)]
    if share:
        each = round(STAKE * (1 - share) / sum(len(names_of(one)) for one in validators))
        validators = [one | {"stake": each, "root": 0} for one in validators]
        validators.append({"name": CHALLENGER, "stake": round(STAKE * share)})
    market = subnet.get("market")
    if isinstance(market, dict) or str(market).strip().lower() in ("true", "on", "yes", "1"):
        # Everybody keeps the pay until the end, so that an attacker and its twin sell at the same price.
        subnet["market"] = (market if isinstance(market, dict) else {}) | {"miners_sell": "0%", "validators_sell": "0%"}
    params = subnet.setdefault("params", {})
    size = int(params.get("max_allowed_uids", 64)) if design.neurons is None else design.neurons
    others = sum(len(names_of(one)) for one in validators + kept)
    # The validators that an attack with stake adds take the places of miners.
    least = others + max(8, 2 * len(design.miners)) + (0 if share else 3)
    if not isinstance(size, int) or not least <= size <= 256:
        raise invalid(f"the audit cannot run on a subnet of {size!r} neurons", f"Pass neurons={least} to 256.")
    params["max_allowed_uids"] = size
    miners = {"name": "miner", "count": size - others}
    subnet.update(validators=validators, miners=[*kept, miners])
    return [name for one in validators for name in names_of(one)], names_of(miners)


# ---- Executes only once what runs have in common
#
# A `Sim` gives the same results for the same steps. So the results are kept in a tree, and a run reads them there until
# it takes a step that none took before. Only then does the `Sim` go to that place. Runs with one seed share their first
# epochs, and attacks that get the same scores share all.

# These bound the memory: a checkpoint takes about two megabytes, and a step of 64 neurons some kilobytes.
MOST_CHECKPOINTS = 32
MOST_STEPS = 10_000


class Place:
    def __init__(self, result: Any = None) -> None:
        self.result, self.next = result, dict[bytes, Place]()


class SharedSteps:
    def __init__(self, sim: Sim) -> None:
        # The time that the `Sim` has taken.
        self.seconds = 0.0
        self._sim = sim
        sim.checkpoint("start")
        self._forget()

    def _forget(self) -> None:
        self._root, self._steps = Place(), 0
        # The names of the checkpoints, from the least recently used.
        self._saved: dict[Place, str] = {}
        self._sim_is_at: Place | None = None
        # The steps of this run, each with the place where it leads.
        self._path: list[tuple[Place, Callable[..., Any], tuple[Any, ...]]] = []

    def restart(self) -> None:
        if self._steps > MOST_STEPS:
            self._forget()
        self._path = []

    def take(self, step: Callable[..., Any], *arguments: Any) -> Any:
        """The result of a step, which must depend only on the `Sim` and on its arguments, all of plain types."""
        here = self._path[-1][0] if self._path else self._root
        key = hashlib.blake2b(marshal.dumps((step.__name__, arguments), 2), digest_size=16).digest()
        if key not in here.next:
            started = time.perf_counter()
            if self._sim_is_at is not here:
                self._go_to(here)
            self._sim_is_at = None
            self._sim_is_at = here.next[key] = Place(step(*arguments))
            self._steps += 1
            self.seconds += time.perf_counter() - started
        self._path.append((here.next[key], step, arguments))
        return here.next[key].result

    def _go_to(self, here: Place) -> None:
        """From the last checkpoint on the way. Other runs are likely to part here too, so it saves another."""
        self._sim_is_at = None
        done = max((at for at, (place, *_) in enumerate(self._path, 1) if place in self._saved), default=0)
        if done:
            place = self._path[done - 1][0]
            self._saved[place] = self._saved.pop(place)
        self._sim.revert(self._saved[place] if done else "start")
        for _, step, arguments in self._path[done:]:
            step(*arguments)
        if done < len(self._path):
            is_full = len(self._saved) == MOST_CHECKPOINTS
            self._saved[here] = self._saved.pop(next(iter(self._saved))) if is_full else str(len(self._saved))
            self._sim.checkpoint(self._saved[here])


# ---- The stage: that subnet on a `Sim`, which each run puts back to its start

PUBLIC_TEMPO = 360


class Refused(TaonetError):
    """The chain has refused a transaction."""


@contextmanager
def refusals() -> Iterator[None]:
    """Around a transaction or its receipt. The end of the `Sim` is no answer of the chain."""
    try:
        yield
    except TaonetError as error:
        if error.name in ("CommandFailed", "NetworkDown"):
            raise
        raise Refused(error.name, error.sentence, error.remedy) from None


class BatchingSim(Sim):
    _queued: list[Any] | None = None

    @contextmanager
    def one_block(self, *, may_fail: bool = False) -> Iterator[None]:
        """Puts transactions into one block, so that many fit between two epochs."""
        queued = self._queued = []
        try:
            yield
        finally:
            self._queued = None
        if queued:
            self.blocks(1, wait=False)
        for transaction in [] if may_fail else queued:
            with refusals():
                self._pipe.ask("sim.receipt", id=transaction)

    def _execute(self, request: str, **arguments: object) -> Any:
        assert self._queued is not None
        with refusals():
            self._queued.append(self._pipe.ask(request, **arguments))

    def enroll(self, name: str, hotkey: str, payer: str, netuid: int, serves: bool) -> None:
        """Like `add_miner`, but inside `one_block`."""
        uri, coldkey = f"//{name}//hot", f"//{payer}"
        self._neurons[name] = dict(name=name, uri=uri, hotkey=hotkey, coldkey_uri=coldkey, netuid=netuid)
        self._register(coldkey, hotkey, netuid)
        if serves:
            self._enlist(name, netuid, no_answer, None)


class Stage(World):
    """With a `share`, the challenger has so much of the stake, and at least three honest validators have the rest.

    The methods that begin with `_step` are all that reaches the `Sim` during a run, and runs share their results.
    """

    def __init__(self, design: Design, share: float, params: Mapping[str, Value]) -> None:
        self.design, self.loop_of_scorings, self.loop_of_miners = design, Loop(), Loop()
        description = plain(design.description)
        self.validators, self.incumbents = fill(audited(description, design.netuid), design, share)
        description["account"] = [*description.get("account", []), *({"name": n, "balance": 50_000} for n in PAYERS)]
        self._sim = sim = BatchingSim(
            description, functions=dict.fromkeys(self.validators + self.incumbents, no_answer)
        )
        self._ask, self._netuid = sim._pipe.ask, sim._neurons[self.incumbents[0]]["netuid"]
        self.coldkey = cache(lambda payer: str(self._ask("get.state.address", account=f"//{payer}")))
        try:
            threshold = {"stake_threshold": sim.params(None)["stake_threshold"]}
            self.settings = sim.params(self._netuid) | dict(params) | threshold
            self.size = sim.subnet(self._netuid).neurons
            self._age(params)
            self.start, self.pool = sim.metagraph(self._netuid), sim.subnet(self._netuid)
            self.steps = SharedSteps(sim)
        except BaseException:
            self.close()
            raise
        self._epochs = 0
        # The neurons as the `Sim` has last told them.
        self._told: list[Neuron] = []

    def close(self) -> None:
        self._sim.__exit__()
        self.loop_of_scorings.close()
        self.loop_of_miners.close()

    def _age(self, params: Mapping[str, Value]) -> None:
        """Lets the first miners lose their immunity, and the price of a UID settle."""
        sim, tempo = self._sim, int(self.settings["tempo"])
        # An immunity that outlasts a run acts like any longer one.
        immunity = min(int(self.settings["immunity_period"]), (WARM_UP + self.design.epochs) * tempo)
        half_life = self.settings["burn_half_life"]
        changes = {
            **params,
            "immunity_period": immunity,
            "min_non_immune_uids": min(int(self.settings["min_non_immune_uids"]), self.size // 6),
            "burn_half_life": 1,
        }
        with sim.one_block():
            for name, value in changes.items():
                sim.set_param(name, value, self._netuid)
        sim.blocks(max(immunity, self.size, 40), wait=False)
        with sim.one_block():
            sim.set_param("burn_half_life", tempo if half_life == PUBLIC_TEMPO else half_life, self._netuid)
        sim.epochs(1, self._netuid, wait=False)

    def hotkey(self, name: str) -> str:
        return self._sim._pipe.name(name, f"//{name}//hot")

    def reset(self, commitments: Commitments) -> None:
        self.steps.restart()
        self._epochs = self.steps.take(self._step_begin, list(commitments)) if commitments else self.pool.epochs

    def _step_begin(self, commitments: Commitments) -> int:
        for one in commitments:
            self._step_commit([one], False)
        self._sim.epochs(1, self._netuid, wait=False)
        return self._sim.subnet(self._netuid).epochs

    def epoch(self, judge: Judge) -> Paid:
        self._epochs += 1
        asked, result = self.steps.take(self._step_advance, self._epochs, None)
        while asked:
            votes = [(number, judge(name, result)) for number, name in asked]
            scores = [(number, list(own.items())) for number, own in votes if own is not None]
            asked, result = self.steps.take(self._step_advance, self._epochs, scores)
        paid: Paid = result
        return paid

    def _step_advance(self, epoch: int, scores: Any) -> tuple[list[tuple[int, str]], Round | Paid]:
        """Makes blocks until validators are asked, and gives their round. After the epoch, gives the pay."""
        answer = self._ask("sim.advance", until={"epoch": [self._netuid, epoch]}, ask=True, scores=scores)
        if not answer:
            return [], dict(self._ask("sim.pay", netuid=self._netuid))
        asked, metagraphs, block, stakes = answer
        if metagraphs:
            self._told = from_rows(metagraphs[str(self._netuid)]).neurons
        return [(number, name) for number, name, _ in asked], Round(block, self._told, stakes[str(self._netuid)])

    def register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        fees, names = self.steps.take(self._step_register, list(map(tuple, newcomers)))
        return fees, names

    def _step_register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        payers = sorted({payer for _, payer, _ in newcomers})
        before = list(map(self._sim.balance, payers))
        with self._sim.one_block():
            for name, payer, serves in newcomers:
                self._sim.enroll(name, self.hotkey(name), payer, self._netuid, serves)
        fees = sum(balance - self._sim.balance(payer) for payer, balance in zip(payers, before))
        return fees, [name for name, _ in self._ask("sim.pay", netuid=self._netuid)]

    def commit(self, commitments: Commitments, *, may_fail: bool) -> None:
        self.steps.take(self._step_commit, list(commitments), may_fail)

    def _step_commit(self, commitments: Commitments, may_fail: bool) -> None:
        allowed = [Refused] if may_fail else []
        with self._sim.one_block(may_fail=may_fail):
            for name, data in commitments:
                with suppress(*allowed), refusals():
                    self._sim.commit(name, data, netuid=self._netuid)

    def follow(self, policy: str) -> None:
        self.steps.take(self._step_follow, str(policy))

    def _step_follow(self, policy: str) -> None:
        self._ask("sim.enlist", name=CHALLENGER, netuid=self._netuid, policy=policy)

    def price(self, alpha: float) -> float:
        pool = self.steps.take(self._step_pool)
        return float(pool.price / (1 + alpha / pool.pool_alpha))

    def _step_pool(self) -> Any:
        return self._sim.subnet(self._netuid)


# ---- The screen: one validator, whose weights are the pay


class Screen(World):
    def __init__(self, stage: Stage, params: Mapping[str, Value]) -> None:
        self.design, self.incumbents, self.size = stage.design, stage.incumbents, stage.size
        self.validators, self.settings = stage.validators[:1], stage.settings | dict(params)
        self.loop_of_scorings, self.loop_of_miners = stage.loop_of_scorings, stage.loop_of_miners
        self._stage, self._tempo = stage, int(self.settings["tempo"])
        others = sum(float(self.settings[f"split_{part}"]) for part in ("burn", "recycle", "owner", "validator"))
        # A young subnet emits one alpha in each block.
        self._alpha = self._tempo * (1 - others)
        self.reset([])

    def reset(self, commitments: Commitments) -> None:
        start = self._stage.start
        self._block, self._neurons = start.height, start.neurons
        self._stakes = [one.stake for one in start]
        self._paid = [0.0] * self.size
        self._weights: Scores = {}
        self._joined = set[str]()
        for one in commitments:
            self.commit([one], may_fail=False)

    def epoch(self, judge: Judge) -> Paid:
        self._block += self._tempo
        ranked = sorted(self._stakes, reverse=True)[: int(self.settings["max_allowed_validators"])]
        least = max(ranked[-1], float(self.settings["stake_threshold"]), math.ulp(0))
        stakes = [(stake, stake >= least) for stake in self._stakes]
        self._weights = judge(self.validators[0], Round(self._block, self._neurons, stakes)) or self._weights
        highest = max(self._weights.values(), default=0) or 1
        shares = [self._weights.get(uid, 0) / highest for uid in range(self.size)]
        unit = self._alpha / (math.fsum(shares) or 1)
        self._paid = [unit * share for share in shares]
        self._stakes = [stake + paid for stake, paid in zip(self._stakes, self._paid)]
        return {one.name: paid for one, paid in zip(self._neurons, self._paid)}

    def register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        self._block, self._neurons = self._block + 1, list(self._neurons)
        for name, payer, serves in newcomers:
            uid = self._next_to_go()
            self._joined.add(name)
            self._neurons[uid] = replace(
                self._neurons[uid],
                name=name,
                hotkey=self._stage.hotkey(name),
                coldkey=self._stage.coldkey(payer),
                axon="127.0.0.1:9000" if serves else None,
                registered_at=self._block,
                commitment=None,
            )
            self._stakes[uid], self._paid[uid] = 0.0, 0.0
            self._weights = {other: weight for other, weight in self._weights.items() if other != uid}
        return len(newcomers) * self._stage.pool.registration_cost, [one.name for one in self._neurons]

    def _next_to_go(self) -> int:
        """The UID of the miner that is not immune, earns least, and is oldest."""
        miners, immunity = self._joined.union(self.incumbents), int(self.settings["immunity_period"])

        def order(uid: int) -> tuple[bool, float, int]:
            one = self._neurons[uid]
            is_immune = one.name in self._joined and self._block - one.registered_at < immunity
            return is_immune, self._paid[uid], one.registered_at

        return min((one.uid for one in self._neurons if one.name in miners), key=order)

    def commit(self, commitments: Commitments, *, may_fail: bool) -> None:
        self._block += 1
        new = {name: Commitment(self._block, data, None, ()) for name, data in commitments}
        self._neurons = [replace(one, commitment=new[one.name]) if one.name in new else one for one in self._neurons]

    def follow(self, policy: str) -> None:
        raise NotImplementedError("validators attack only on the chain")

    def price(self, alpha: float) -> float:
        return self._stage.pool.price


# ---- Each stage and screen of an audit starts once


class Worlds:
    def __init__(self, design: Design) -> None:
        self.design = design
        self._stages: dict[object, Stage] = {}
        self._screens: dict[object, Screen] = {}
        self._of_parent: list[Stage] = []

    def stage(self, share: float = 0.0, **params: Value) -> Stage:
        key = share, *params.items()
        if key not in self._stages:
            self._stages[key] = Stage(self.design, share, params)
        return self._stages[key]

    def screen(self, **params: Value) -> Screen:
        key = tuple(params.items())
        if key not in self._screens:
            self._screens[key] = Screen(self.stage(), params)
        return self._screens[key]

    def leave_to_parent(self) -> None:
        """After a fork. A stage that was dropped would end the `Sim` of the parent, so the old ones are kept."""
        self._of_parent += self._stages.values()
        self._stages, self._screens = {}, {}

    def end_those_with_stake(self) -> None:
        for key, stage in list(self._stages.items()):
            if stage.has_challenger:
                self._stages.pop(key).close()

    def close(self) -> None:
        for stage in self._stages.values():
            stage.close()
