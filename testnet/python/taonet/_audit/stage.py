"""The author's network as a full subnet on a `Sim`, which each run puts back to its start."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any

from .._coroutines import Loop
from .._description import entries, invalid, names_of, plain
from .._sim import Miner, Sim, no_answer
from .._units import Value
from .design import Design

# The validator of an attacker with stake.
CHALLENGER = "challenger"
# The epochs of a run before anybody attacks.
WARM_UP = 4
# Coldkeys with enough TAO for every registration.
PAYERS = [f"payer-{at}" for at in range(16)]
# So much alpha that the pay of a run hardly moves the shares of the stake.
STAKE = 1_000_000
PUBLIC_TEMPO = 360


class Stage(Sim):
    """With a `share`, the challenger has so much of the stake, and at least three honest validators have the rest."""

    def __init__(self, design: Design, share: float, params: Mapping[str, Value]) -> None:
        __tracebackhide__ = True
        self.design = design
        # The current run sets this.
        self.on_round: Callable[[str, list[Miner]], Any] = no_answer
        self.loop_of_scorings, self.loop_of_miners = Loop(), Loop()
        self._queued: list[Any] | None = None
        self._saved: dict[tuple[Any, ...], str] = {}
        description = plain(design.description)
        subnet = audited(description, design.netuid)
        self.validators, self.incumbents = fill(subnet, design, share)
        description["account"] = [*description.get("account", []), *({"name": n, "balance": 50_000} for n in PAYERS)]
        functions = {name: partial(self._round, name) for name in self.validators}
        super().__init__(description, functions={**functions, **dict.fromkeys(self.incumbents, no_answer)})
        self.netuid: int = self._neurons[self.incumbents[0]]["netuid"]
        self.settings = self.params(self.netuid) | dict(params)
        self.size = self.subnet(self.netuid).neurons
        self._age(params)
        self.checkpoint("start")

    def _round(self, validator: str, miners: list[Miner]) -> Any:
        __tracebackhide__ = True
        return self.on_round(validator, miners)

    def _age(self, params: Mapping[str, Value]) -> None:
        """Lets the first miners lose their immunity, and the price of a UID settle."""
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
        with self.one_block():
            for name, value in changes.items():
                self.set_param(name, value, self.netuid)
        self.blocks(max(immunity, self.size, 40), wait=False)
        self.set_param("burn_half_life", tempo if half_life == PUBLIC_TEMPO else half_life, self.netuid)
        self.epochs(1, self.netuid, wait=False)

    def reset(self, commitments: Sequence[tuple[str, Any]]) -> None:
        """Goes back to the start. Then each of these miners commits, in a block of its own."""
        __tracebackhide__ = True
        key = tuple(commitments)
        self.revert(self._saved.get(key, "start"))
        if commitments and key not in self._saved:
            for name, data in commitments:
                with self.one_block(wait=False):
                    self.commit(name, data, netuid=self.netuid)
            self.epochs(1, self.netuid, wait=False)
            self._saved[key] = str(len(self._saved))
            self.checkpoint(self._saved[key])

    @contextmanager
    def one_block(self, *, wait: bool = True, checks: bool = True) -> Iterator[None]:
        """Puts transactions into one block, so that many fit between two epochs."""
        __tracebackhide__ = True
        queued = self._queued = []
        try:
            yield
        finally:
            self._queued = None
        if queued:
            self.blocks(1, wait=wait)
        for transaction in queued if checks else []:
            self._pipe.ask("sim.receipt", id=transaction)

    def _execute(self, request: str, **arguments: object) -> Any:
        __tracebackhide__ = True
        if self._queued is None:
            return super()._execute(request, **arguments)
        return self._queued.append(self._pipe.ask(request, **arguments))

    def enroll(self, name: str, payer: str, *, serves: bool) -> None:
        """Like `add_miner`, but inside `one_block`."""
        uri, coldkey = f"//{name}//hot", f"//{payer}"
        hotkey = self._pipe.name(name, uri)
        self._neurons[name] = dict(name=name, uri=uri, hotkey=hotkey, coldkey_uri=coldkey, netuid=self.netuid)
        self._register(coldkey, hotkey, self.netuid)
        if serves:
            self._enlist(name, self.netuid, no_answer, None)

    def uids(self) -> Mapping[Any, int]:
        """During a round: the UID for each name, hotkey and UID."""
        return self._views[self.netuid][1]

    def follow(self, policy: str) -> None:
        """Gives the challenger a built-in policy."""
        __tracebackhide__ = True
        self._pipe.ask("sim.enlist", name=CHALLENGER, netuid=self.netuid, policy=policy)


class Stages(ExitStack):
    """Starts each stage once, and ends them all."""

    def __init__(self, design: Design) -> None:
        super().__init__()
        self.design = design
        self._started: dict[object, Stage] = {}

    def get(self, share: float = 0.0, **params: Value) -> Stage:
        __tracebackhide__ = True
        key = share, *params.items()
        if key not in self._started:
            self._started[key] = stage = Stage(self.design, share, params)
            self.push(stage)
            self.callback(stage.loop_of_scorings.close)
            self.callback(stage.loop_of_miners.close)
        return self._started[key]


def audited(description: dict[str, Any], netuid: int | None) -> dict[str, Any]:
    """The subnet that names this netuid, or the first. No program runs on the others."""
    __tracebackhide__ = True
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
    __tracebackhide__ = True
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
    if (market := subnet.get("market")) is True or isinstance(market, dict):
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
