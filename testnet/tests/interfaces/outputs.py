"""What commands answer: the exit codes, the JSON fields with their types, some values, metrics and methods.

The commands of `session.txt` run on a real network, in a temporary folder.
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from facts import Fact

# A command that takes longer than this many seconds is taken to hang.
TIMEOUT = 300
SDK_PORT = 9944
# The session finds this network file as `market.toml`.
MARKET = Path(__file__).resolve().parents[1] / "releases/0.3.0/network.toml"
TYPES = {bool: "bool", int: "number", float: "number", str: "text", list: "list", dict: "object"}
# The fields that differ from run to run, even in commands whose values are recorded. Prices change with every block,
# and the number of blocks that a network makes while it starts is not fixed.
CHANGING = re.compile(r"\b(height|block|last_update|timestamp_ms|price|moving_price|worth|proceeds)\b")
# What a release recorded about the items of a list that is now always empty. The list itself must still exist.
EMPTY_LISTS: set[Fact] = {("explain error SubnetNotExists", "[].raised_by[]: text")}


def fields(path: str, value: Any, with_values: bool) -> Iterator[str]:
    """The facts about a JSON value. Keys that are data, such as addresses and numbers, are written as `*`.

    A sentence may be reworded, so its value is never recorded.
    """
    yield f"{path or '.'} exists"
    if value is not None:
        yield f"{path or '.'}: {TYPES[type(value)]}"
    if isinstance(value, dict):
        for key, inner in value.items():
            name = key if re.fullmatch("[A-Za-z_]{1,40}[0-9]{0,2}", key) else "*"
            yield from fields(f"{path}.{name}", inner, with_values)
    elif isinstance(value, list):
        for inner in value:
            yield from fields(f"{path}[]", inner, with_values)
    elif with_values and value is not None and " " not in str(value) and not CHANGING.search(path):
        yield f"{path} = {json.dumps(value)}"


def metrics(status: Any) -> Iterator[str]:
    """The names and the types of taonet's own metrics."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"{status['nodes'][0]['rpc']}/metrics", timeout=TIMEOUT) as page:
        yield from re.findall(r"^# TYPE (taonet_.*)", page.read().decode(), re.MULTILINE)


def methods(status: Any) -> list[str]:
    """The JSON-RPC methods on the port of the SDK."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    url = status["nodes"][0]["substrate"].replace("ws", "http", 1)
    body = b'{"jsonrpc":"2.0","id":1,"method":"rpc_methods"}'
    with direct.open(urllib.request.Request(url, body, {"Content-Type": "application/json"}), timeout=TIMEOUT) as page:
        return list(json.load(page)["result"]["methods"])


def session(program: Path, folder: str) -> Iterator[Fact]:
    previous: Any = {}
    shutil.copy(MARKET, Path(folder, "market.toml"))
    for line in Path(__file__).with_name("session.txt").read_text("utf-8").splitlines():
        if line in ("metrics", "methods"):
            read = metrics if line == "metrics" else methods
            yield from ((line, name) for name in read(previous)) if "nodes" in previous else []
        elif line and not line.startswith("#"):
            command = line.lstrip("!= ")
            words = [str(previous.get(word[1:-1])) if word[0] == "{" else word for word in command.split()]
            done = run(program, folder, words)
            if (done.returncode == 0) == line.startswith("!"):
                print(f"`taonet {command}` exited with {done.returncode}: {done.stdout}{done.stderr}", file=sys.stderr)
                continue
            yield line, f"exits with {done.returncode}"
            with suppress(json.JSONDecodeError):
                previous = json.loads(done.stdout)
                yield from ((line, fact) for fact in fields("", previous, line.startswith("=")))


def run(program: Path, folder: str, words: list[str]) -> "subprocess.CompletedProcess[str]":
    environment = {"PATH": os.environ["PATH"], "HOME": folder, "TAONET_HOME": f"{folder}/home"}
    return subprocess.run(
        [program, "--json", *words],
        cwd=folder,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
    )


def facts(program: Path) -> set[Fact]:
    with tempfile.TemporaryDirectory() as folder, socket.socket() as sdk:
        # While this port is taken, a network chooses a free one, which no other network takes during a restart.
        with suppress(OSError):
            sdk.bind(("127.0.0.1", SDK_PORT))
            sdk.listen()
        try:
            return set(session(program, folder))
        finally:
            run(program, folder, ["down"])


def shortened(found: set[Fact]) -> set[Fact]:
    """Leaves out that a field exists where its type says so."""
    return found - {(subject, f"{fact.split(': ')[0]} exists") for subject, fact in found if ": " in fact}
