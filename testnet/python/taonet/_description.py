"""The description of a network: a dict with the keys of a network file.

`Taonet.up` and `Sim` call `describe`, which reads a file or copies a dict, applies the overrides, and then sets the
parameters. The program `taonet` validates the result later, so this module checks only what it needs to edit it.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import is_dataclass
from datetime import timedelta
from numbers import Integral
from pathlib import Path
from typing import Any, Union

from ._pipe import Pipe
from ._program import TaonetError
from ._units import Value, decimal, is_number, to_chain

__tracebackhide__ = True

#: The path of a network file, or a dict with its keys.
Source = Union[str, "os.PathLike[str]", Mapping[str, Any]]
#: The function of a miner or a validator on a `Sim`.
Function = Callable[..., Any]
#: `True`, or the keys of the table `market` in a network file.
Market = Union[bool, Mapping[str, Any]]


def invalid(sentence: str, remedy: str = "") -> TaonetError:
    return TaonetError("InvalidArgument", sentence, remedy)


def locate(folder: Path, file: str | os.PathLike[str]) -> Path:
    """A file in `folder`, or else in the current folder."""
    return folder / file if (folder / file).exists() else Path(file)


def plain(value: Any) -> Any:
    """A deep copy with the types of TOML. Functions stay."""
    if isinstance(value, Mapping):
        return {key: plain(inner) for key, inner in value.items() if inner is not None}
    if isinstance(value, (list, tuple)):
        return [plain(inner) for inner in value]
    if isinstance(value, timedelta):
        return f"{value.total_seconds():f}s"
    if isinstance(value, Integral) and is_number(value):
        # An integer of TOML has 64 bits and a sign.
        return int(value) if abs(int(value)) < 2**63 else str(value)
    if is_number(value):
        # A float keeps its point, because `1.0` and `1` may mean different things.
        return f"{decimal(value):f}"
    return os.fspath(value) if isinstance(value, os.PathLike) else value


def describe(
    pipe: Pipe, folder: Path, source: Source, params: Mapping[str, Value], overrides: Mapping[str, Any]
) -> tuple[dict[str, Any], Path]:
    """The description with its changes, and the folder in which its commands start."""
    if isinstance(source, Mapping):
        description = plain(source)
    else:
        answer = pipe.ask("read", file=os.fspath(locate(folder, source).absolute()))
        description, folder = answer["description"], Path(answer["folder"])

    for path, value in overrides.items():
        override(pipe, description, path, plain(value))
        # If the subnet has its own key `tempo`, that would win over the parameter.
        if path.startswith("subnet.") and path.endswith(".params.tempo") and value is not None:
            with suppress(TaonetError):
                override(pipe, description, path.removesuffix("params.tempo") + "tempo", None)

    # Sort the parameters into those of the network and those of every subnet. A dump of the SDK has only the latter,
    # and already as the chain's integers.
    of_subnets, rows = {}, rows_of(params)
    check_distinct(pipe, rows, overrides)
    is_raw = is_dump(rows)
    for name, value in rows.items():
        text, of_network = (plain(value), False) if is_raw else to_chain(pipe, name, value)
        if of_network:
            description.setdefault("network", {}).setdefault("params", {})[name] = text
        else:
            of_subnets[name] = text

    for subnet in subnets(description, f"the parameter {next(iter(of_subnets))}") if of_subnets else []:
        # The description may have a parameter under another of its names.
        old, new = subnet.get("params", {}), pipe.ask("own_names", names=list(of_subnets))
        kept = (name for name, own in zip(old, pipe.ask("own_names", names=list(old))) if own not in new)
        subnet["params"] = {name: old[name] for name in kept} | of_subnets
        # A subnet's own key `tempo` sets the same parameter.
        if "tempo" in of_subnets:
            subnet.pop("tempo", None)

    return description, folder


def check_distinct(pipe: Pipe, params: Mapping[str, Any], overrides: Mapping[str, Any]) -> None:
    """Refuses an override of a parameter that `params` would replace."""
    for path, value in overrides.items() if params else ():
        parameter = re.fullmatch(r"(?:subnet\.[^.]+|network)\.(?:params\.[^.]+|tempo)", path)
        if parameter and value is not None:
            own, *others = pipe.ask("own_names", names=[path.rpartition(".")[2], *params])
            if own in others:
                sentence = f"the override {path} has no effect, because `params` sets it too"
                raise invalid(sentence, "Set it only in `params`.")


def rows_of(params: Any) -> dict[str, Any]:
    """The values by name, also of the SDK's `SubnetHyperparameters`, and of the list in the JSON of `btcli` 9."""
    if isinstance(params, list) and all(isinstance(row, Mapping) and "hyperparameter" in row for row in params):
        return {row["hyperparameter"]: row["value"] for row in params}
    if not isinstance(params, Mapping) and not is_dataclass(params):
        raise invalid(f"`params` is a {type(params).__name__}", 'Use a dict such as {"tempo": 20}.')

    rows = dict(params if isinstance(params, Mapping) else vars(params))
    # SDK 10 keeps newer parameters in this field, and has `None` for those that the chain no longer shows.
    rows |= rows.pop("hyperparameters", {})
    return {name: value for name, value in rows.items() if value is not None} if is_dump(rows) else rows


def is_dump(rows: Mapping[str, Any]) -> bool:
    """Whether the SDK or `btcli` has printed these, so that numbers are the chain's integers.

    `AnyNetwork.params` has `max_weight_limit` too, but as the fraction 1.
    """
    limit = rows.get("max_weight_limit", rows.get("max_weights_limit"))
    return "user_liquidity_enabled" in rows or str(limit) == "65535"


def with_market(overrides: Mapping[str, Any] | None, market: Market | None) -> dict[str, Any]:
    return {**({} if market is None else {"subnet.0.market": market}), **(overrides or {})}


def subnets(description: Mapping[str, Any], what: str) -> list[dict[str, Any]]:
    if not description.get("subnet"):
        raise invalid(f"{what} needs a subnet, and the description has none", "Add a subnet under the `subnet` key.")
    return list(description["subnet"])


def override(pipe: Pipe, description: dict[str, Any], path: str, value: Any) -> None:
    """Sets the value at a path such as `subnet.0.miners.lazy.command`. `None` removes it.

    An entry of a list has its position or its name. A dict under a new name becomes a new entry.
    """
    place: Any = description
    words = path.split(".")

    for depth, word in enumerate(words, 1):
        is_last, key = depth == len(words), word
        if isinstance(place, list):
            names = [one.get("name") if isinstance(one, dict) else None for one in place]
            if word.isdigit() and int(word) < len(place) or word in names:
                at = names.index(word) if word in names else int(word)
                if not is_last:
                    place = place[at]
                elif isinstance(value, dict):
                    place[at] = {"name": names[at], **value} if names[at] else value
                else:
                    # Replace the entry, or remove it.
                    place[at : at + 1] = [] if value is None else [value]
            elif is_last and isinstance(value, dict):
                place.append({"name": word, **value})
            else:
                known = ", ".join(filter(None, names)) or "none"
                raise invalid(f"the override {path} refers to an unknown entry `{word}`; the entries are: {known}")
        elif not isinstance(place, dict):
            raise invalid(f"the override {path} treats a single value as a table", "End the path at that value.")
        elif not is_last:
            # A missing step is created: as a list for these keys of a network file, and as a table otherwise.
            is_list = key not in place and key in ("validators", "miners", *pipe.ask("keys")["lists"])
            place = place.setdefault(key, [] if is_list else {})
        elif value is not None:
            place[key] = value
        elif place.pop(key, None) is None:
            raise invalid(f"the override {path} removes a key that does not exist")


def entries(subnet: Any) -> Iterator[tuple[str, dict[str, Any]]]:
    """The role and the entry of each neuron. What is malformed is left for the program to report."""
    for role in ("validator", "miner"):
        listed = subnet.get(f"{role}s") if isinstance(subnet, dict) else None
        yield from ((role, one) for one in listed or [] if isinstance(one, dict))


def names_of(entry: Mapping[str, Any]) -> list[str]:
    """The neurons that an entry stands for."""
    name, count = entry.get("name", ""), entry.get("count")
    return [f"{name}-{at}" for at in range(1, min(count, 4096) + 1)] if isinstance(count, int) else [name]


def drop_functions(description: Mapping[str, Any]) -> None:
    """Prepares a description for a network of processes."""
    for subnet in description.get("subnet", []):
        for _, entry in entries(subnet):
            if entry.pop("function", None) and "command" not in entry:
                sentence = f"{entry.get('name')} has a function but no command, so it can run only in a Sim"
                raise invalid(sentence, "Set its `command` too, or use `taonet.sim`.")
