"""What the author hands to the audit, and the errors in it."""

from __future__ import annotations

import inspect
import math
import traceback
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from .._description import Function, invalid
from .._program import TaonetError
from .._units import is_number
from .copies import Copier


@dataclass(frozen=True)
class Design:
    """A *level* is an index into `miners` and `costs`."""

    description: dict[str, Any]
    netuid: int | None
    scoring: Callable[[], Function]
    miners: Sequence[Any]
    costs: Sequence[float]
    neurons: int | None
    epochs: int
    seed: int

    def __post_init__(self) -> None:
        __tracebackhide__ = True
        if not takes_nothing(self.scoring):
            remedy = "Pass a class, or `lambda: validate`: each validator of each run needs a fresh function."
            raise invalid(f"the scoring {name_of(self.scoring)} cannot be called without arguments", remedy)
        for miner in self.miners:
            if not (takes_nothing(miner) if inspect.isclass(miner) else callable(miner) or hasattr(miner, "commit")):
                remedy = "Pass a function, an object with `__call__` or `commit`, or its class without arguments."
                raise invalid(f"{name_of(miner)} is no miner", remedy)
        if len(self.costs) != len(self.miners) or not all(is_number(one) and 0 <= one < math.inf for one in self.costs):
            remedy = "Pass the TAO that one answer costs, 0 or more, or a list with one number for each miner."
            raise invalid(f"the costs {self.costs!r:.80} do not fit {len(self.miners)} miners", remedy)
        if not isinstance(self.epochs, int) or not 8 <= self.epochs <= 500:
            raise invalid(f"an attack cannot last {self.epochs!r} epochs", "Use 8 to 500.")

    @property
    def best(self) -> int:
        return len(self.miners) - 1

    @cached_property
    def _copiers(self) -> list[Copier]:
        return list(map(Copier, self.miners))

    def label(self, level: int) -> str:
        names = list(map(name_of, self.miners))
        return names[level] if names.count(names[level]) == 1 and names[level].isidentifier() else f"miners[{level}]"

    def new_scoring(self) -> Function:
        __tracebackhide__ = True
        try:
            function = self.scoring()
        except Exception as error:
            raise failed("making the scoring", error) from error
        if not callable(function):
            remedy = "Return a function of the miners, or give the class `__call__(self, miners)`."
            raise invalid(f"the scoring gives {function!r:.80}, which cannot be called", remedy)
        return function

    def new_miner(self, level: int) -> Any:
        __tracebackhide__ = True
        miner = self.miners[level]
        try:
            return miner() if inspect.isclass(miner) else self._copiers[level].copy()
        except Exception as error:
            raise failed(f"making or copying the miner {self.label(level)}", error) from error


def takes_nothing(function: Any) -> bool:
    try:
        inspect.signature(function).bind()
    except (TypeError, ValueError):
        return False
    return True


def name_of(thing: object) -> str:
    return str(getattr(thing, "__name__", type(thing).__name__ if hasattr(thing, "__dict__") else f"{thing!r:.40}"))


def described(error: BaseException) -> str:
    """An exception, and the last line of the author's code on its way."""
    ours = str(Path(__file__).parents[1]), str(Path(traceback.__file__).parent), "<"
    frames = traceback.extract_tb(error.__traceback__)
    own = [one for one in frames if not one.filename.startswith(ours) and "site-packages" not in one.filename]
    place = f" at {Path(own[-1].filename).name}:{own[-1].lineno}" if own else ""
    return f"{type(error).__name__}{place}: {error!s:.200}"


def failed(what: str, error: Exception, remedy: str = "Correct that code; its traceback is above.") -> TaonetError:
    failure = TaonetError("FunctionFailed", f"{what} raises {described(error)}", remedy)
    failure.__cause__ = error
    return failure
