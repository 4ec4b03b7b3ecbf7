"""What commands answer: the exit codes, the JSON fields with their types, some values, metrics and methods.

The commands of `session.txt` run on a real network, in a temporary folder. A fact is a pair: a line of the session,
and something that scripts can rely on about its answer. As a program, this records the facts of a release in
`outputs.txt`, where each line of the session is followed by its facts, indented and separated by semicolons:

    python3 testnet/tests/last-release/outputs.py target/debug/taonet
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from contextlib import suppress
from itertools import groupby
from pathlib import Path
from typing import Any

Fact = tuple[str, str]

# A command that takes longer than this many seconds is taken to hang.
TIMEOUT = 300
COLUMNS = 120
# The session finds this network file as `market.toml`.
MARKET = Path(__file__).resolve().parents[1] / "releases/0.3.0/network.toml"
TYPES = {bool: "bool", int: "number", float: "number", str: "text", list: "list", dict: "object"}
# The fields that differ from run to run, even in commands whose values are recorded. Prices change with every block,
# and the number of blocks that a network makes while it starts is not fixed.
CHANGING = re.compile(r"\b(height|block|last_update|timestamp_ms|price|moving_price|worth|proceeds)\b")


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


def session(program: str, commands: Path, folder: str) -> Iterator[Fact]:
    previous: Any = {}
    shutil.copy(MARKET, Path(folder, "market.toml"))
    for line in commands.read_text("utf-8").splitlines():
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


def run(program: str, folder: str, words: list[str]) -> "subprocess.CompletedProcess[str]":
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


def stop_networks(program: str, folder: str) -> None:
    for network in json.loads(run(program, folder, ["ls"]).stdout):
        run(program, folder, ["down", network["id"]])


def facts(program: str, commands: Path) -> set[Fact]:
    with tempfile.TemporaryDirectory() as folder:
        try:
            return set(session(program, commands, folder))
        finally:
            stop_networks(program, folder)


def read(record: Path) -> set[Fact]:
    found: set[Fact] = set()
    command = ""
    for line in record.read_text("utf-8").splitlines():
        if line.startswith("  "):
            found.update((command, fact) for fact in line[2:].split("; "))
        else:
            command = line
    return found


def write(record: Path, found: set[Fact]) -> None:
    # That a field exists goes without saying where it has a type.
    implied = {(command, f"{fact.split(': ')[0]} exists") for command, fact in found if ": " in fact}
    lines = []
    for command, group in groupby(sorted(found - implied), key=lambda pair: pair[0]):
        lines.append(command)
        for number, (_, fact) in enumerate(group):
            assert "; " not in fact and "\n" not in fact, fact
            if number > 0 and len(lines[-1]) + 2 + len(fact) <= COLUMNS:
                lines[-1] += f"; {fact}"
            else:
                lines.append(f"  {fact}")
    record.write_text("".join(f"{line}\n" for line in lines), "utf-8")


if __name__ == "__main__":
    released, listed = os.path.abspath(sys.argv[1]), Path(__file__).with_name("session.txt")
    # What only some runs show depends on timing.
    write(listed.with_name("outputs.txt"), set.intersection(*(facts(released, listed) for _ in range(3))))
