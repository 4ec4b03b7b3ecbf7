"""A subnet without blocks, on which the search tries its candidates: one validator, whose weights are the pay."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace

from .._rows import Commitment
from .._units import Value
from .stage import Stage
from .world import Commitments, Judge, Newcomer, Paid, Round, Scores, World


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
        __tracebackhide__ = True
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
