"""Converts parameters between the chain's integers and TAO, alpha and fractions."""

from __future__ import annotations

from decimal import Decimal
from typing import Union

from ._pipe import Pipe
from ._program import TaonetError

Value = Union[bool, int, float, str]

# The integer that means 1 in each unit, and the units that end there.
ONE = {"rao": 10**9, "alpha": 10**9, "millionths": 10**6, "thousandths": 10**3, "hundredths": 10**2}
PARTS = {"part16": 2**16 - 1, "part63": 2**63 - 1, "part64": 2**64 - 1}


def amount(number: float) -> str:
    """An amount of TAO or alpha, rounded to whole base units."""
    return f"{Decimal(str(number)):.9f}"


def from_chain(unit: str, text: str) -> Value:
    if one := (ONE | PARTS).get(unit):
        return int(text) / one
    if unit == "flag":
        return text == "true"
    if unit.startswith("fixed"):
        return float(text)
    return int(text) if text.lstrip("-").isdigit() else text


def to_chain(pipe: Pipe, name: str, value: Value) -> tuple[str, bool]:
    """The text of a value, and whether the parameter belongs to the whole network."""
    __tracebackhide__ = True
    unit, of_network = pipe.ask("unit", name=name)
    one = (ONE | PARTS).get(unit)
    if isinstance(value, (bool, str)):
        return (str(value).lower() if isinstance(value, bool) else value), of_network
    if unit in PARTS and not 0 <= value <= 1:
        remedy = f'Use a fraction, or write the chain\'s integer as a string: "{value}".'
        raise TaonetError("InvalidArgument", f"{name} is a fraction from 0 to 1, not {value}", remedy)
    exact = Decimal(str(value))
    # Half a unit is rounded down, as in the chain's defaults: 0.5 is 32,767.
    return f"{(exact * one).to_integral_value('ROUND_HALF_DOWN') if one else exact:f}", of_network
