"""The rows that queries return. `pandas.DataFrame` takes a list of them. Amounts are in TAO and alpha.

`_api.py` fills `Stake`, `Event`, `EpochRow` and `Payment` by position from the answers of `taonet pipe`, so the order
of their fields must match those. It fills `Subnet` and `Result` by the names of their fields.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any


@dataclass(frozen=True)
class Subnet:
    """A subnet after the block `height`. Prices are TAO per alpha. `last_epoch` and `next_epoch` are blocks.

    `share` is its part of the last block's new TAO. `note` is empty, or says why its TAO are not realistic.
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
    """The alpha that `owner` has staked to `neuron`, of which `collateral` cannot leave yet.

    `tao` is that alpha times the price, and `worth` what its sale would bring. `note` is that of the `Subnet`.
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
    """An event of a block. In `fields`, accounts have their names."""

    height: int
    name: str
    fields: dict[str, Any]


@dataclass(frozen=True)
class EpochRow:
    """A neuron after an epoch, which ran in the block `height`. The first epoch has the number 1.

    `emission` is what the chain records. `received` is what became the stake of its coldkey and its nominators, with
    the `owner_cut` if it is the owner's hotkey. `withheld` was mined, but burned or recycled.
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
    """Alpha that an epoch paid for a hotkey, which need not have a UID. If `received`, it became stake.

    Received kinds: `incentive`, `take`, `dividends`, `owner_cut`. Others: `burned`, `recycled`, and `root_dividends`,
    which wait for a claim.
    """

    epoch: int
    height: int
    neuron: str
    kind: str
    alpha: float
    received: bool


@dataclass(frozen=True)
class Result:
    """A coldkey on a subnet since the genesis. `note` is that of the `Subnet`.

    In alpha: it has `earned` so much, and holds `alpha`, with its `collateral`. In TAO: it has `paid` for registrations
    and all its fees, `staked`, and `sold`. It `brought` stake from the genesis or by transfers. One sale of `earned`
    would now bring `earned_worth`, and one of `alpha` its `worth`. `gain` is `worth + sold - paid - staked - brought`.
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
    """What a hotkey published last, in `block`. Timelocked `data` is missing before the block `sealed_until`.

    `revealed` has its last ten timelocked payloads, oldest first, each after the block that revealed it.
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
