"""What a run needs of a subnet. The `Stage` is the real chain, and the `Screen` a sketch of it without blocks."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple, Optional

from .._chain import Neuron
from .._coroutines import Loop
from .._sim import Stakes
from .._units import Value
from .design import Design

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
