"""Hands values to the program's readers, and converts the chain's integers to TAO, alpha and fractions.

A string goes to the program as it is, so it means what it means in a flag or a file. A number gets the spelling that
has only one meaning.
"""

from __future__ import annotations

from datetime import timedelta
from decimal import Decimal
from numbers import Real
from typing import Union

from ._pipe import Pipe
from ._program import TaonetError

__tracebackhide__ = True

#: The value of a parameter: a number in TAO, alpha, blocks or as a fraction, or a string such as `"50%"`.
Value = Union[bool, int, float, str]
#: A number of TAO or alpha, or a string such as `"100 TAO"` or `"500 RAO"`.
Amount = Union[float, Decimal, str]
#: A number of seconds, or a string such as `"1.5s"` or `"2min"`.
Duration = Union[float, timedelta, str]


def is_number(value: object) -> bool:
    return isinstance(value, (Real, Decimal)) and not isinstance(value, bool)


def decimal(number: object) -> Decimal:
    """The number that a float prints as."""
    return Decimal(str(float(number) if isinstance(number, Real) and "/" in str(number) else number))


def amount(value: Amount) -> str:
    """The text of an amount. A number is rounded to whole base units."""
    return f"{decimal(value):.9f}" if is_number(value) else str(value)


def tao_of(pipe: Pipe, value: Amount) -> Decimal:
    """An amount in TAO. A text such as `500 RAO` is parsed by the program."""
    return Decimal(pipe.ask("rao", text=amount(value))).scaleb(-9)


def seconds(pipe: Pipe, value: Duration | None) -> float | None:
    """A duration in seconds. A text such as `2min` is parsed by the program."""
    if value is None:
        return None

    number = value.total_seconds() if isinstance(value, timedelta) else value
    number = float(number) if is_number(number) else pipe.ask("millis", text=str(value)) / 1000

    if not 0 <= number <= 10**6:
        raise TaonetError("InvalidArgument", f"cannot wait for {value} s", "Use 0 to 1,000,000 seconds, or None.")
    return float(number)


def from_chain(unit: str, one: int | None, text: str) -> Value:
    """A parameter's value in Python's units, from the text in which the chain has it.

    `one` is the integer that means 1, if the unit is an amount or a ratio. A unit that starts with `part` is a fraction
    from 0 to 1, and one that starts with `fixed` is a decimal number.
    """
    if one and unit.startswith("part"):
        # The shortest fraction that is read as this integer: 32,767 is 0.5.
        for scale in (10**digits for digits in range(15)):
            # Negating twice makes the division round up.
            numerator = -(-int(text) * scale // one)
            if numerator * one // scale == int(text):
                return float(numerator / scale)

    if one:
        return int(text) / one
    if unit == "flag":
        return text == "true"
    if unit.startswith("fixed"):
        return float(text)
    return int(text) if text.lstrip("-").isdigit() else text


def to_chain(pipe: Pipe, name: str, value: Value) -> tuple[str, bool]:
    """The text of a value, and whether the parameter belongs to the whole network."""
    parameter = pipe.ask("unit", name=name)
    unit = parameter["unit"]
    of_network = parameter["of_network"]
    if not is_number(value):
        return str(value), of_network

    if unit.startswith("part") and not 0 <= float(value) <= 1:
        remedy = f'Use a fraction, or pass the chain\'s integer as a string: "{value} raw".'
        raise TaonetError("InvalidArgument", f"{name} is a fraction from 0 to 1, not {value}", remedy)

    text = amount(value) if unit in ("rao", "alpha") else f"{decimal(value):f}"
    # Without a point, the number would be the chain's own integer.
    is_scaled = parameter["one"] is not None or unit.startswith("fixed")
    return text + ".0" * (is_scaled and "." not in text), of_network
