"""Refuses the overrides that would have no effect on a `Sim`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ._description import entries, invalid, names_of
from ._pipe import Pipe

__tracebackhide__ = True

# The keys of a subnet or a neuron that concern only processes. The program `taonet` knows those of the top level.
OF_PROGRAMS = ("max_sleep", "sdk", "wait", "env", "earns")
# The keys of a subnet that concern only built-in validators.
OF_BUILT_IN = ("timeout_ms", "questions")


def check_overrides(
    pipe: Pipe, description: Mapping[str, Any], overrides: Mapping[str, Any], functions: Mapping[str, Any]
) -> None:
    """`description` has the overrides already, and still has its functions."""
    for path, value in overrides.items():
        *steps, key = path.split(".")
        table = table_at(description, steps)
        if value is None or table is None or steps[-1:] in (["params"], ["market"]):
            continue

        # What lies within such a key concerns only programs too.
        if path.partition(".")[0] in pipe.ask("keys")["of_programs"] or steps[-1:] == ["env"]:
            key = "env"

        # One set of overrides may serve both backends, with a command for one and a function for the other.
        if key == "command" and ".".join([*steps, "function"]) in overrides:
            continue

        if reason := why_unused(table, key, functions):
            raise invalid(f"the override {path} has no effect, because {reason}", "Omit it, or change the function.")


def why_unused(table: Mapping[str, Any], key: str, functions: Mapping[str, Any]) -> str | None:
    if key in OF_PROGRAMS:
        return "a Sim runs no programs"
    if key in OF_BUILT_IN and any(has_function(entry, functions) for _, entry in entries(table)):
        return "only built-in validators use it"
    if key == "command" and has_function(table, functions):
        return f"a Sim calls the function of {table.get('name')}"
    if key == "function" and is_replaced(table, functions):
        return f"`functions` has another one for {table.get('name')}"
    return None


def is_replaced(entry: Mapping[str, Any], functions: Mapping[str, Any]) -> bool:
    return entry.get("name") in functions or all(name in functions for name in names_of(entry))


def has_function(entry: Mapping[str, Any], functions: Mapping[str, Any]) -> bool:
    return "function" in entry or is_replaced(entry, functions)


def table_at(description: Mapping[str, Any], steps: list[str]) -> Mapping[str, Any] | None:
    """The table at a path. `None` for anything else, and if a later override has removed it."""
    place: Any = description
    for step in steps:
        if isinstance(place, list):
            names = {one.get("name"): one for one in place if isinstance(one, dict)}
            place = {str(at): one for at, one in enumerate(place)} | names
        place = place.get(step) if isinstance(place, dict) else None
    return place if isinstance(place, dict) else None
