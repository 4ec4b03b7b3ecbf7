"""The rows that queries return. `pandas.DataFrame` takes a list of them. Amounts are in TAO and alpha."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Subnet:
    """A subnet after the block `height`. Prices are TAO per alpha. `last_epoch` and `next_epoch` are blocks."""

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


@dataclass(frozen=True)
class Stake:
    """The alpha that `owner` has staked to `neuron`, and its worth at the current price."""

    owner: str
    neuron: str
    alpha: float
    tao: float


@dataclass(frozen=True)
class Event:
    """An event of a block. In `fields`, accounts have their names."""

    height: int
    name: str
    fields: dict[str, Any]


@dataclass(frozen=True)
class EpochRow:
    """A neuron after an epoch, which ran in the block `height`. The first epoch has the number 1."""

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


@dataclass(frozen=True)
class Score:
    """What a validator last reported about a miner."""

    validator: str
    miner: str
    score: float
    why: str
