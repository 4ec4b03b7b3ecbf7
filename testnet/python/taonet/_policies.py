"""Refuses a policy that a network of processes cannot follow as a `Sim` does.

A `Sim` applies a policy to the scores of the author's function. On a network, only built-in neurons have policies.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from ._description import invalid
from ._pipe import Pipe

__tracebackhide__ = True


def check_policy(pipe: Pipe, neuron: Mapping[str, Any], neurons: Collection[Any]) -> None:
    """`neuron` and `neurons` are records. Their `program` is `None` if they are built in, and empty if nothing runs."""
    name, policy = neuron["name"], neuron["policy"] or "honest"
    if neuron["program"] and policy != "honest":
        raise invalid(
            f"{name} has both a command and the policy {policy}, which only a built-in neuron would follow",
            "Let the program itself behave that way, or use `taonet.sim`. A Rust neuron takes --policy in its command.",
        )

    if neuron["role"] != "validator" or neuron["program"] is not None:
        return

    fellows = [one for one in neurons if one.get("netuid") == neuron["netuid"] and "role" in one]
    if has_own_task(fellows) and pipe.ask("policy_asks", policy=policy):
        raise invalid(
            f"{name} has no command, so with the policy {policy} it would ask the miners a built-in task's questions",
            "Give it a command and no policy, or a policy that asks nobody, such as copier. Or use `taonet.sim`.",
        )


def has_own_task(neurons: Collection[Any]) -> bool:
    """Whether a subnet has a validator with a program, and neither a built-in miner nor `questions`."""
    has_own_validator = any(one["role"] == "validator" and one["program"] for one in neurons)
    has_built_in_miner = any(one["role"] == "miner" and one["program"] is None for one in neurons)
    has_questions = any(Path(one["log"]).with_name("questions").exists() for one in neurons)
    return has_own_validator and not has_built_in_miner and not has_questions
