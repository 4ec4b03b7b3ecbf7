"""The author's network as a full subnet on a `Sim`, which each run puts back to its start."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any

from .._chain import Neuron, from_rows
from .._coroutines import Loop
from .._description import plain
from .._program import TaonetError
from .._sim import Sim, no_answer
from .._units import Value
from .design import Design
from .network import audited, fill
from .sharing import SharedSteps
from .thresholds import WARM_UP
from .world import CHALLENGER, PAYERS, Commitments, Judge, Newcomer, Paid, Round, World

PUBLIC_TEMPO = 360


class BatchingSim(Sim):
    _queued: list[Any] | None = None

    @contextmanager
    def one_block(self, *, may_fail: bool = False) -> Iterator[None]:
        """Puts transactions into one block, so that many fit between two epochs."""
        __tracebackhide__ = True
        queued = self._queued = []
        try:
            yield
        finally:
            self._queued = None
        if queued:
            self.blocks(1, wait=False)
        for transaction in [] if may_fail else queued:
            self._pipe.ask("sim.receipt", id=transaction)

    def _execute(self, request: str, **arguments: object) -> Any:
        __tracebackhide__ = True
        assert self._queued is not None
        return self._queued.append(self._pipe.ask(request, **arguments))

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
        __tracebackhide__ = True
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
        __tracebackhide__ = True
        self.steps.restart()
        self._epochs = self.steps.take(self._step_begin, list(commitments)) if commitments else self.pool.epochs

    def _step_begin(self, commitments: Commitments) -> int:
        __tracebackhide__ = True
        for one in commitments:
            self._step_commit([one], False)
        self._sim.epochs(1, self._netuid, wait=False)
        return self._sim.subnet(self._netuid).epochs

    def epoch(self, judge: Judge) -> Paid:
        __tracebackhide__ = True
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
        __tracebackhide__ = True
        answer = self._ask("sim.advance", until={"epoch": [self._netuid, epoch]}, ask=True, scores=scores)
        if not answer:
            return [], dict(self._ask("sim.pay", netuid=self._netuid))
        asked, metagraphs, block, stakes = answer
        if metagraphs:
            self._told = from_rows(metagraphs[str(self._netuid)]).neurons
        return [(number, name) for number, name, _ in asked], Round(block, self._told, stakes[str(self._netuid)])

    def register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        __tracebackhide__ = True
        fees, names = self.steps.take(self._step_register, list(map(tuple, newcomers)))
        return fees, names

    def _step_register(self, newcomers: Sequence[Newcomer]) -> tuple[float, Sequence[str]]:
        __tracebackhide__ = True
        payers = sorted({payer for _, payer, _ in newcomers})
        before = list(map(self._sim.balance, payers))
        with self._sim.one_block():
            for name, payer, serves in newcomers:
                self._sim.enroll(name, self.hotkey(name), payer, self._netuid, serves)
        fees = sum(balance - self._sim.balance(payer) for payer, balance in zip(payers, before))
        return fees, [name for name, _ in self._ask("sim.pay", netuid=self._netuid)]

    def commit(self, commitments: Commitments, *, may_fail: bool) -> None:
        __tracebackhide__ = True
        self.steps.take(self._step_commit, list(commitments), may_fail)

    def _step_commit(self, commitments: Commitments, may_fail: bool) -> None:
        __tracebackhide__ = True
        refusals = [TaonetError] if may_fail else []
        with self._sim.one_block(may_fail=may_fail):
            for name, data in commitments:
                with suppress(*refusals):
                    self._sim.commit(name, data, netuid=self._netuid)

    def follow(self, policy: str) -> None:
        __tracebackhide__ = True
        self.steps.take(self._step_follow, str(policy))

    def _step_follow(self, policy: str) -> None:
        __tracebackhide__ = True
        self._ask("sim.enlist", name=CHALLENGER, netuid=self._netuid, policy=policy)

    def price(self, alpha: float) -> float:
        pool = self.steps.take(self._step_pool)
        return float(pool.price / (1 + alpha / pool.pool_alpha))

    def _step_pool(self) -> Any:
        return self._sim.subnet(self._netuid)
