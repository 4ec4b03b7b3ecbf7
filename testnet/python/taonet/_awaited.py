"""Says what a network of processes waits for, when a timeout has passed."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from ._chain import from_rows
from ._pipe import Pipe
from ._program import TaonetError, call

# How many of the missing things are named.
SHOWN = 5


def states(env: Mapping[str, str], run: Callable[..., str] = call) -> dict[str, str]:
    """The state of each process: first the nodes, then the neurons."""
    __tracebackhide__ = True
    # The exit code of `status` also says whether all is well.
    status = json.loads(run(["--json", "status"], env, check=False))
    return {one["name"]: one["state"] for one in status["nodes"] + status["neurons"]}


def record(env: Mapping[str, str]) -> Any:
    """The record of the only network in a home, or `None` if there is none yet."""
    for file in Path(env["TAONET_HOME"]).glob("*/network.json"):
        with suppress(FileNotFoundError):
            return json.loads(file.read_text(encoding="utf-8"))
    return None


def awaited(env: Mapping[str, str]) -> str:
    """What the network lacks for its next step, such as `the weights of judge`."""
    try:
        network = record(env)
        return lacking(network, env) if network else "its genesis"
    except (TaonetError, ValueError) as error:
        return f"something that taonet cannot find out: {error}"


def lacking(network: Any, env: Mapping[str, str]) -> str:
    now = states(env)
    nodes = [one["name"] for one in network["nodes"]]
    absent = [f"the node {name}, which is {now.get(name, 'stopped')}" for name in nodes if now.get(name) != "running"]
    missing = []
    if len(absent) < len(nodes):
        try:
            missing = list(unsent([one for one in network["neurons"] if now.get(one["name"]) == "running"], env))
        except TaonetError:
            # An absent node explains both the wait and this error.
            if not absent:
                raise
    missing = missing or absent or ["its next block"]
    return ", ".join(missing[:SHOWN]) + (f" and {len(missing) - SHOWN} more" if len(missing) > SHOWN else "")


def unsent(neurons: list[Any], env: Mapping[str, str]) -> Iterator[str]:
    """What these neurons have not sent yet. Axons come first, because validators need them."""
    with closing(Pipe(env)) as pipe:
        for netuid in sorted({one["netuid"] for one in neurons}):
            last_epoch = pipe.ask("get.state.subnet", netuid=netuid)["last_epoch"]
            on_chain = {one.hotkey: one for one in from_rows(pipe.ask("get.metagraph", netuid=netuid))}
            own = [(one, on_chain.get(one["hotkey"])) for one in neurons if one["netuid"] == netuid]
            for one, neuron in own:
                if neuron and one["role"] == "miner" and not neuron.axon:
                    yield f"the axon of {one['name']}"
            for one, neuron in own:
                is_due = neuron and neuron.validator_permit and one["role"] == "validator" and one.get("program")
                if neuron and is_due and neuron.last_update < max(last_epoch, neuron.registered_at + 1):
                    yield f"the weights of {one['name']}"
