"""The subnet in which a run takes place, in two forms.

A `ChainWorld` runs the real chain in a `Sim`. An `OffChainWorld` is a fast approximation without blocks or Yuma: it has
one validator, and rewards are proportional to its weights. `Worlds` creates and keeps both.
"""

from __future__ import annotations

import hashlib
import marshal
import math
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache
from typing import Any, NamedTuple, Optional

from .._coroutines import Loop
from .._description import entries, invalid, names_of, plain
from .._rows import Commitment
from .._sim import DueValidator, Round, Sim, Stakes, Votes, no_answer, round_of
from .._units import Value
from .batching import BatchingSim, Refused, refusals
from .design import Design
from .thresholds import FEWEST_EPOCHS, MOST_EPOCHS, MOST_NEURONS, WARM_UP

__tracebackhide__ = True

# ---- What a run needs of a subnet

# The name of an attacker's validator.
CHALLENGER = "challenger"
# Coldkeys with enough TAO for every registration.
PAYERS = [f"payer-{at}" for at in range(16)]

# Scores or weights, by UID.
Scores = dict[int, float]
# The alpha that each neuron has received in an epoch, by name.
Rewards = Mapping[str, float]
Commitments = Sequence[tuple[str, bytes]]


class Newcomer(NamedTuple):
    """A hotkey to register, the coldkey that pays for it, and whether it publishes an axon."""

    name: str
    payer: str
    serves: bool


# Given a validator's name, it returns that validator's weights, or `None` to set none.
WeightsOf = Callable[[str, Round], Optional[Scores]]


class World(ABC):
    """What a run needs from a subnet. Neurons are known by name."""

    design: Design
    validators: list[str]

    # The miners that are registered at the start of every run.
    incumbents: list[str]

    # The number of UIDs, which are all taken.
    size: int

    # The parameters of the subnet, and the network's `stake_threshold`.
    settings: dict[str, Value]

    # How many epochs later weights count than they would without commit-reveal.
    reveal_delay = 0

    # The event loops for async scoring functions and miners.
    loop_of_scorings: Loop
    loop_of_miners: Loop

    @abstractmethod
    def reset(self, commitments: Commitments) -> None:
        """Goes back to the start. Then each of these miners commits, in a block of its own."""

    @abstractmethod
    def now(self) -> Round:
        """The subnet after the latest block."""

    @abstractmethod
    def epoch(self, weights_of: WeightsOf) -> Rewards:
        """Runs an epoch. `weights_of` gives the weights of a validator."""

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

    @property
    def miner_share(self) -> float:
        """The part of the subnet's alpha that its split leaves to miners."""
        others = sum(float(self.settings[f"split_{part}"]) for part in ("burn", "recycle", "owner", "validator"))
        return 1 - others

    def would_permit(self, stake: float, stakes: Stakes) -> bool:
        """Whether a neuron with so much stake gets a validator permit."""
        larger = sum(other > stake for other in stakes.stake)
        is_enough = stake > 0 and stake >= float(self.settings["stake_threshold"])
        return is_enough and larger < int(self.settings["max_allowed_validators"])


# ---- The author's network becomes a full subnet

# So much alpha that the rewards of a run hardly move the shares of the stake.
STAKE = 1_000_000


def audited(description: dict[str, Any], netuid: int | None) -> dict[str, Any]:
    """The subnet that names this netuid, or the first. It also switches off the programs of all other subnets."""
    subnets = description.get("subnet")
    if not isinstance(subnets, list) or not subnets or not all(isinstance(one, dict) for one in subnets):
        raise invalid("the network has no list of subnets", 'The smallest network is {"subnet": [{"name": "mine"}]}.')

    matching: list[dict[str, Any]] = [subnet for subnet in subnets if netuid in (None, subnet.get("netuid"))]
    if not matching:
        raise invalid(f"the network has no subnet with netuid {netuid}", "Set `netuid` in your subnet.")
    chosen = matching[0]

    for subnet in subnets:
        if subnet is not chosen:
            for _, entry in entries(subnet):
                if entry.pop("function", None) or entry.get("command"):
                    entry["command"] = False
    return chosen


def is_on(value: Any) -> bool:
    """Whether a description has `true` here, in any of its spellings."""
    return str(value).strip().lower() in ("true", "on", "yes", "1")


def fits_market(subnet: Mapping[str, Any]) -> bool:
    """Whether a subnet is started and has no pool of its own."""
    return is_on(subnet.get("started", True)) and subnet.keys().isdisjoint(("tao", "alpha", "shares_per_unit"))


def add_owner(description: Mapping[str, Any], subnet: dict[str, Any]) -> None:
    """Writes out the owner that the preset `mainnet` adds (`mainnet.rs`), which a full subnet would not get."""
    network, owner = description.get("network"), subnet.get("owner", "owner")
    if not isinstance(network, dict) or network.get("preset") not in ("mainnet", "realistic"):
        return

    if not any(entry.get("uid") == 0 or is_owners(subnet, entry) for _, entry in entries(subnet)):
        subnet["miners"] = [*subnet.get("miners", []), {"name": owner, "uid": 0, "command": False}]


def is_owners(subnet: Mapping[str, Any], entry: Mapping[str, Any]) -> bool:
    return subnet.get("owner", "owner") in (entry.get("name"), entry.get("coldkey"))


def fill(subnet: dict[str, Any], design: Design, share: float) -> tuple[list[str], list[str]]:
    """Fills a subnet with the audit's miners. Returns the names of the validators and of those miners.

    With a `share` above 0, it adds the challenger with that share of the stake.
    """
    # Of the author's miners, only the owner's and those without a program are kept. No neuron keeps its program.
    validators = []
    kept = []
    for role, entry in entries(subnet):
        bare = {key: value for key, value in entry.items() if key not in ("command", "function", "policy", "sdk")}
        if role == "validator":
            validators.append(bare)
        elif is_owners(subnet, entry) or entry.get("command") is False:
            kept.append(bare | {"command": False})

    # A challenger faces at least three honest validators, which split the rest of the stake equally.
    missing = (3 if share else 1) - sum(len(names_of(one)) for one in validators)
    validators += [{"name": f"honest-validator-{at}", "stake": STAKE} for at in range(missing)]
    if share:
        each = round(STAKE * (1 - share) / sum(len(names_of(one)) for one in validators))
        validators = [one | {"stake": each, "root": 0} for one in validators]
        validators.append({"name": CHALLENGER, "stake": round(STAKE * share)})

    market = subnet.get("market")
    if isinstance(market, dict) or is_on(market):
        # Miners and validators do not sell during a run, so that an attacker and its control sell at the same price.
        subnet["market"] = (market if isinstance(market, dict) else {}) | {"miners_sell": "0%", "validators_sell": "0%"}

    params = subnet.setdefault("params", {})
    size = int(params.get("max_allowed_uids", 64)) if design.neurons is None else design.neurons
    others = sum(len(names_of(one)) for one in validators + kept)

    # The validators that an attack with stake adds take the places of miners.
    least = others + max(8, 2 * len(design.miners)) + (0 if share else 3)
    check_limits(size, least, design.epochs)

    params["max_allowed_uids"] = size
    miners = {"name": "miner", "count": size - others}
    subnet.update(validators=validators, miners=[*kept, miners])
    return [name for one in validators for name in names_of(one)], names_of(miners)


def check_limits(neurons: object, fewest_neurons: int, epochs: object) -> None:
    """Refuses an audit that is too small or too large. The error names both limits, so one correction is enough."""
    problems = []
    if not isinstance(neurons, int) or not fewest_neurons <= neurons <= MOST_NEURONS:
        problems.append(f"on a subnet of {neurons!r} neurons")
    if not isinstance(epochs, int) or not FEWEST_EPOCHS <= epochs <= MOST_EPOCHS:
        problems.append(f"with attacks of {epochs!r} epochs")

    if problems:
        remedy = f"Pass neurons={fewest_neurons} to {MOST_NEURONS}, and epochs={FEWEST_EPOCHS} to {MOST_EPOCHS}."
        raise invalid(f"the audit cannot run {', or '.join(problems)}", remedy)


# ---- A cache of the steps that runs have in common
#
# A `Sim` gives the same results for the same steps. So the results are kept in a tree, and a run reads them there until
# it takes a step that none took before. Only then does the `Sim` go to that place. Runs with one seed share their first
# epochs, and attacks that get the same scores share all.
# These bound the memory: a checkpoint takes about two megabytes, and a step of 64 neurons some kilobytes.
MOST_CHECKPOINTS = 32
MOST_STEPS = 10_000


class StepNode:
    """A state of the `Sim` in the tree: the result of the step that led here, and the steps taken from here."""

    def __init__(self, result: Any = None) -> None:
        self.result = result
        self.next: dict[bytes, StepNode] = {}


class StepCache:
    def __init__(self, sim: Sim) -> None:
        # The time that the `Sim` has taken.
        self.seconds = 0.0
        self._sim = sim
        sim.checkpoint("start")
        self._forget()

    def _forget(self) -> None:
        self._root = StepNode()
        self._steps = 0

        # The names of the checkpoints, from the least recently used.
        self._saved: dict[StepNode, str] = {}

        # It is `None` while the state of the `Sim` is unknown, as after a step that has raised an exception.
        self._sim_is_at: StepNode | None = None

        # The steps of this run, each with the place where it leads.
        self._path: list[tuple[StepNode, Callable[..., Any], tuple[Any, ...]]] = []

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
            self._sim_is_at = here.next[key] = StepNode(step(*arguments))
            self._steps += 1
            self.seconds += time.perf_counter() - started

        self._path.append((here.next[key], step, arguments))
        return here.next[key].result

    def _go_to(self, here: StepNode) -> None:
        """Brings the `Sim` to the end of this run's path, by replaying the steps since the last checkpoint on it."""
        self._sim_is_at = None
        done = max((count for count, (node, *_) in enumerate(self._path, 1) if node in self._saved), default=0)
        if done:
            # Inserting it again marks the checkpoint as the most recently used.
            node = self._path[done - 1][0]
            self._saved[node] = self._saved.pop(node)

        self._sim.revert(self._saved[node] if done else "start")
        for _, step, arguments in self._path[done:]:
            step(*arguments)

        # Other runs are likely to branch off here too. If all checkpoints are in use, the least recently used is
        # overwritten.
        if done < len(self._path):
            is_full = len(self._saved) == MOST_CHECKPOINTS
            self._saved[here] = self._saved.pop(next(iter(self._saved))) if is_full else str(len(self._saved))
            self._sim.checkpoint(self._saved[here])


# ---- The subnet on a `Sim`, which each run puts back to its start

# Mainnet's usual tempo, which is also the default of `burn_half_life`.
MAINNET_TEMPO = 360


class ChainWorld(World):
    """The subnet on the real chain. With a `share` above 0, it has a challenger with that share of the stake.

    During a run, only the methods that begin with `_step` may change the `Sim`, and only through `self.steps`, which
    caches their results.
    """

    def __init__(self, design: Design, share: float, params: Mapping[str, Value]) -> None:
        self.design = design
        self.loop_of_scorings = Loop()
        self.loop_of_miners = Loop()

        description = plain(design.description)
        subnet = audited(description, design.netuid)
        add_owner(description, subnet)
        self.validators, self.incumbents = fill(subnet, design, share)
        description["account"] = [*description.get("account", []), *({"name": n, "balance": 50_000} for n in PAYERS)]
        self._sim = sim = BatchingSim(
            description, functions=dict.fromkeys(self.validators + self.incumbents, no_answer)
        )
        self._netuid = sim.netuid_of(self.incumbents[0])
        self.hotkey = sim.hotkey_of
        self.coldkey = cache(sim.coldkey_of)

        try:
            of_network = sim.params(None)
            self.settings = sim.params(self._netuid) | dict(params) | {"stake_threshold": of_network["stake_threshold"]}
            if self.settings["commit_reveal_enabled"]:
                self.reveal_delay = int(self.settings["reveal_period"]) - 1 + bool(of_network["sdk_reveal_timing"])
            self.size = sim.subnet(self._netuid).neurons
            self._age(params)
            self.start = sim.metagraph(self._netuid)
            self.pool = sim.subnet(self._netuid)
            self.steps = StepCache(sim)
        except BaseException:
            self.close()
            raise

        self._epochs = 0

    def close(self) -> None:
        self._sim.__exit__()
        self.loop_of_scorings.close()
        self.loop_of_miners.close()

    def _age(self, params: Mapping[str, Value]) -> None:
        """Applies `params`, and makes blocks until the initial miners are not immune and registering is cheap."""
        sim = self._sim
        tempo = int(self.settings["tempo"])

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

        # The half-life of one block was only there to bring the fee down quickly. The default one is scaled to this
        # subnet's tempo.
        with sim.one_block():
            sim.set_param("burn_half_life", tempo if half_life == MAINNET_TEMPO else half_life, self._netuid)
        sim.epochs(1, self._netuid, wait=False)

    def reset(self, commitments: Commitments) -> None:
        self.steps.restart()
        self._epochs = self.steps.take(self._step_begin, list(commitments)) if commitments else self.pool.epochs

    def _step_begin(self, commitments: Commitments) -> int:
        """Publishes the initial commitments, runs an epoch, and returns the number of epochs so far."""
        for commitment in commitments:
            self._step_commit([commitment], False)
        self._sim.epochs(1, self._netuid, wait=False)
        return self._sim.subnet(self._netuid).epochs

    def now(self) -> Round:
        now: Round = self.steps.take(self._step_now)
        return now

    def _step_now(self) -> Round:
        metagraph = self._sim.metagraph(self._netuid)
        return round_of(metagraph)

    def epoch(self, weights_of: WeightsOf) -> Rewards:
        self._epochs += 1

        # The `Sim` stops whenever validators are due to score, and goes on with their weights. When nobody is left
        # to ask, its result is the rewards.
        result: list[DueValidator] | Rewards = self.steps.take(self._step_advance, self._epochs, None)
        while isinstance(result, list):
            weights = {validator.number: weights_of(validator.name, validator.round) for validator in result}
            votes = {number: {0: list(own.items())} for number, own in weights.items() if own is not None}
            result = self.steps.take(self._step_advance, self._epochs, votes)
        return result

    def _step_advance(self, epoch: int, votes: Votes | None) -> list[DueValidator] | Rewards:
        return self._sim.run_to_epoch(self._netuid, epoch, votes) or self._sim.rewards(self._netuid)

    def register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        fees, names = self.steps.take(self._step_register, list(map(tuple, newcomers)))
        return fees, names

    def _step_register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        payers = sorted({payer for _, payer, _ in newcomers})
        before = list(map(self._sim.balance, payers))
        with self._sim.one_block():
            for name, payer, serves in newcomers:
                self._sim.enroll(name, payer, self._netuid, serves)

        fees = sum(balance - self._sim.balance(payer) for payer, balance in zip(payers, before))
        return fees, list(self._sim.rewards(self._netuid))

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
        self._sim.set_policy(CHALLENGER, self._netuid, policy)

    def price(self, alpha: float) -> float:
        pool = self.steps.take(self._step_pool)
        return float(pool.price / (1 + alpha / pool.pool_alpha))

    def _step_pool(self) -> Any:
        return self._sim.subnet(self._netuid)


# ---- The same subnet without a chain


class OffChainWorld(World):
    """A fast approximation of a `ChainWorld`, from which it takes its initial neurons, its price and its fee.

    Only the first validator scores, and each miner's reward is proportional to its weight.
    """

    def __init__(self, chain: ChainWorld, params: Mapping[str, Value]) -> None:
        self.design = chain.design
        self.incumbents = chain.incumbents
        self.size = chain.size
        self.validators = chain.validators[:1]
        self.settings = chain.settings | dict(params)
        self.loop_of_scorings = chain.loop_of_scorings
        self.loop_of_miners = chain.loop_of_miners
        self._chain = chain
        self._tempo = int(self.settings["tempo"])

        # The miners' emission per epoch. A young subnet emits one alpha in each block.
        self._alpha = self._tempo * self.miner_share

        self.reset([])

    def reset(self, commitments: Commitments) -> None:
        start = self._chain.start
        self._block = start.height
        self._neurons = start.neurons
        self._stakes = [neuron.stake for neuron in start]
        self._paid = [0.0] * self.size
        self._weights: Scores = {}
        self._joined = set[str]()

        for commitment in commitments:
            self.commit([commitment], may_fail=False)

    def now(self) -> Round:
        # The largest stakes get a validator permit, if they are above 0 and reach the threshold.
        ranked = sorted(self._stakes, reverse=True)[: int(self.settings["max_allowed_validators"])]
        least = max(ranked[-1], float(self.settings["stake_threshold"]), math.ulp(0))
        stakes = Stakes(self._stakes, [stake >= least for stake in self._stakes])
        return Round(self._block, self._neurons, stakes)

    def epoch(self, weights_of: WeightsOf) -> Rewards:
        self._block += self._tempo

        # If the validator sets no weights, its last ones stay.
        self._weights = weights_of(self.validators[0], self.now()) or self._weights

        # Dividing by the highest weight first keeps the sum from overflowing.
        highest = max(self._weights.values(), default=0) or 1
        shares = [self._weights.get(uid, 0) / highest for uid in range(self.size)]
        unit = self._alpha / (math.fsum(shares) or 1)
        self._paid = [unit * share for share in shares]
        self._stakes = [stake + paid for stake, paid in zip(self._stakes, self._paid)]

        return {one.name: paid for one, paid in zip(self._neurons, self._paid)}

    def register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        self._block += 1

        # A new list tells the run that the neurons have changed.
        self._neurons = list(self._neurons)

        for name, payer, serves in newcomers:
            uid = self._uid_to_deregister()
            self._joined.add(name)
            self._neurons[uid] = replace(
                self._neurons[uid],
                name=name,
                hotkey=self._chain.hotkey(name),
                coldkey=self._chain.coldkey(payer),
                axon="127.0.0.1:9000" if serves else None,
                registered_at=self._block,
                commitment=None,
            )
            self._stakes[uid] = 0.0
            self._paid[uid] = 0.0
            self._weights = {other: weight for other, weight in self._weights.items() if other != uid}

        return len(newcomers) * self._chain.pool.registration_cost, [one.name for one in self._neurons]

    def _uid_to_deregister(self) -> int:
        """The UID to deregister. Miners without immunity go first, then those that earn least, then the oldest."""
        miners = self._joined.union(self.incumbents)
        immunity = int(self.settings["immunity_period"])

        def order(uid: int) -> tuple[bool, float, int]:
            neuron = self._neurons[uid]
            is_immune = neuron.name in self._joined and self._block - neuron.registered_at < immunity
            return is_immune, self._paid[uid], neuron.registered_at

        return min((neuron.uid for neuron in self._neurons if neuron.name in miners), key=order)

    def commit(self, commitments: Commitments, *, may_fail: bool) -> None:
        self._block += 1
        new = {name: Commitment(self._block, data, None, ()) for name, data in commitments}
        self._neurons = [replace(one, commitment=new[one.name]) if one.name in new else one for one in self._neurons]

    def follow(self, policy: str) -> None:
        raise NotImplementedError("validator attacks cannot be simulated off-chain")

    def price(self, alpha: float) -> float:
        return self._chain.pool.price


# ---- The worlds of an audit


class Worlds:
    """Starts a world for each share of the stake and set of hyperparameters when it is first needed, and keeps it."""

    def __init__(self, design: Design) -> None:
        self.design = design
        self._chains: dict[object, ChainWorld] = {}
        self._off_chain: dict[object, OffChainWorld] = {}

    def on_chain(self, share: float = 0.0, **params: Value) -> ChainWorld:
        key = share, *params.items()
        if key not in self._chains:
            self._chains[key] = ChainWorld(self.design, share, params)
        return self._chains[key]

    def off_chain(self, **params: Value) -> OffChainWorld:
        key = tuple(params.items())
        if key not in self._off_chain:
            self._off_chain[key] = OffChainWorld(self.on_chain(), params)
        return self._off_chain[key]

    def leave_to_parent(self) -> None:
        """Called after a fork. Only the parent can use the inherited worlds."""
        self._chains = {}
        self._off_chain = {}

    def close_those_with_challenger(self) -> None:
        for key, chain in list(self._chains.items()):
            if chain.has_challenger:
                self._chains.pop(key).close()

    def close(self) -> None:
        for chain in self._chains.values():
            chain.close()
