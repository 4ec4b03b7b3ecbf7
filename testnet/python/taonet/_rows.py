"""The rows that queries return. `pandas.DataFrame` takes a list of them. Amounts are in TAO and alpha."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Subnet:
    """A subnet after the block `height`. Prices are TAO per alpha. `last_epoch` and `next_epoch` are blocks.

    An epoch runs later than `next_epoch` only if that block has no room for another epoch.

    `share` is its share of the last block's TAO emission. If its TAO amounts are unrealistic, `note` says why.
    """

    netuid: int
    name: str
    height: int
    tempo: int
    epochs: int
    last_epoch: int
    next_epoch: int | None
    neurons: int
    max_neurons: int
    registration_cost: float
    price: float
    moving_price: float
    pool_tao: float
    pool_alpha: float
    share: float = field(default=0.0, compare=False)
    note: str = field(default="", compare=False)


@dataclass(frozen=True)
class Stake:
    """The alpha that `owner` has staked to `neuron`, of which `collateral` is still locked.

    `tao` is that alpha times the price, and `worth` is what selling it would yield. For `note`, see `Subnet`.
    """

    owner: str
    neuron: str
    alpha: float
    tao: float
    worth: float = field(default=0.0, compare=False)
    collateral: float = field(default=0.0, compare=False)
    note: str = field(default="", compare=False)


@dataclass(frozen=True)
class Event:
    """An event in a block. `fields` shows accounts by name."""

    height: int
    name: str
    fields: dict[str, Any]


@dataclass(frozen=True)
class EpochRow:
    """A neuron after an epoch, which ran in the block `height`. The first epoch has the number 1.

    `stake` and `emission` are as in `Neuron`. `received` is what became the stake of its coldkey and its nominators,
    with the `owner_cut` if it is the owner's hotkey. `withheld` was mined, but burned or recycled. `incentive` is that
    of one mechanism. With several mechanisms, `dividends`, `consensus` and `validator_trust` are their weighted
    averages, and the amounts of alpha are their sums. Before runtime 608, `emission` is an average too.
    """

    epoch: int
    height: int
    price: float
    uid: int
    name: str
    stake: float
    emission: float
    incentive: float
    dividends: float
    consensus: float
    validator_trust: float
    received: float = field(default=0.0, compare=False)
    withheld: float = field(default=0.0, compare=False)
    owner_cut: float = field(default=0.0, compare=False)


@dataclass(frozen=True)
class Payment:
    """A reward in alpha that an epoch assigned to a hotkey, which need not have a UID. If `received`, it became stake.

    The kinds `incentive`, `take`, `dividends` and `owner_cut` are received. `burned` and `recycled` are not, and
    `root_dividends` must be claimed first.
    """

    epoch: int
    height: int
    neuron: str
    kind: str
    alpha: float
    received: bool


@dataclass(frozen=True)
class Result:
    """A coldkey's profit and loss on a subnet since genesis. For `note`, see `Subnet`.

    Three fields are in alpha: the rewards it has `earned`, the `alpha` it holds, and the `collateral` within that.
    The others are in TAO: what it `paid` for registrations and all its fees, what it `staked` and `sold`, and the stake
    it `brought` from genesis or through transfers. `earned_worth` and `worth` are what selling `earned` or `alpha` all
    at once would yield now. `gain` is `worth + sold - paid - staked - brought`.
    """

    name: str
    coldkey: str
    paid: float
    staked: float
    brought: float
    earned: float
    earned_worth: float
    sold: float
    alpha: float
    collateral: float
    worth: float
    gain: float
    note: str


@dataclass(frozen=True)
class Commitment:
    """A hotkey's latest commitment, published in `block`. Timelocked `data` appears in block `sealed_until`.

    For a timelock that names a point in time, `sealed_until` assumes that no block is late, so it may open earlier
    unless blocks are manual. `revealed` lists the last ten revealed payloads as `(block, data)`, oldest first.
    """

    block: int
    data: bytes
    sealed_until: int | None = None
    revealed: tuple[tuple[int, bytes], ...] = ()

    @property
    def text(self) -> str:
        """`data` as UTF-8. Invalid bytes become U+FFFD."""
        return self.data.decode(errors="replace")


@dataclass(frozen=True)
class Score:
    """What a validator last reported about a miner."""

    validator: str
    miner: str
    score: float
    why: str
