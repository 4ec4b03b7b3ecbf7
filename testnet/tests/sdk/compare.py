"""Compares what taonet serves with the tables of the installed SDK. `make test SUITE=compare-sdk` runs it.

Rules:
1. Every call, storage item, constant, runtime API method and event is *served* or *left out*. What is left out belongs
   to a group of not-modelled.ini, which gives the reason. Any other item is *unexplained*, and the exit code is 1.
2. The SDK has no table of events, so they come from taonet's own metadata.
3. Only names are compared. The suite `lockstep` compares the declarations with those of the compiled runtime.
"""

from __future__ import annotations

import argparse
import configparser
import importlib
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import asdict, dataclass
from fnmatch import fnmatchcase
from importlib.metadata import version
from pathlib import Path

from runtime_metadata import Metadata
from websockets.sync.client import connect

TABLES = {"call": "calls", "storage": "storage", "constant": "constants", "method": "runtime_apis"}
KINDS = {"call": "calls", "storage": "storage items", "constant": "constants", "method": "methods", "event": "events"}
PAGE = Path(__file__).parents[3] / "docs/book/not-modelled.md"
START, END = "<!-- compared -->\n", "<!-- end of compared -->\n"
GROUPS = configparser.ConfigParser(interpolation=None)
GROUPS.read(Path(__file__).with_name("not-modelled.ini"), encoding="utf-8")

#: The newest runtime, which the SDK is compared with.
RUNTIME = "608"


@dataclass
class Row:
    kind: str
    name: str
    #: `served`, `left out` or `unexplained`.
    status: str
    in_metadata: bool
    group: str | None


def metadata_of(url: str, unwraps: bool = True) -> Metadata:
    with connect(url, max_size=None) as socket:
        params = ["Metadata_metadata_at_version", "0x0f000000"]
        socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "state_call", "params": params}))
        return Metadata(bytes.fromhex(json.loads(socket.recv())["result"][2:]), unwraps)


def metadata_of_new_network() -> Metadata:
    with tempfile.TemporaryDirectory() as home:
        environment = os.environ | {"TAONET_HOME": home}
        up = f"taonet up -d --json --bare --nodes 1 --blocks manual --runtime {RUNTIME}".split()
        started = subprocess.run(up, env=environment, stdout=subprocess.PIPE, check=True)
        try:
            return metadata_of(json.loads(started.stdout)["network"]["nodes"][0]["substrate"])
        finally:
            subprocess.run(["taonet", "down"], env=environment, stdout=sys.stderr, check=True)


def items_of_sdk() -> set[tuple[str, str]]:
    items = set()
    for kind, table in TABLES.items():
        module = importlib.import_module(f"bittensor._generated.{table}")
        for pallet, members in vars(module).items():
            if isinstance(members, type) and members.__module__ == module.__name__ and not issubclass(members, tuple):
                items |= {(kind, f"{pallet}.{name}") for name in vars(members) if not name.startswith("_")}
    return items


def group_of(name: str, key: str) -> str | None:
    patterns = ((group, pattern) for group in GROUPS.sections() for pattern in GROUPS[group].get(key, "").split())
    full = ((group, pattern if "." in pattern else f"SubtensorModule.{pattern}") for group, pattern in patterns)
    return next((group for group, pattern in full if fnmatchcase(name, pattern)), None)


def compare(ours: Metadata) -> list[Row]:
    rows = []
    for kind, name in sorted(items_of_sdk() | {key for key in ours.items if key[0] == "event"}):
        own = ours.items.get((kind, name))
        group = group_of(name, "refused")
        if own and own.is_modelled and not group:
            status = "served"
        else:
            group = group or group_of(name, "items")
            status = "left out" if group else "unexplained"
        rows.append(Row(kind, name, status, own is not None, group))
    return rows


def reason(group: str) -> str:
    return " ".join(GROUPS[group]["reason"].split())


def markdown(rows: list[Row]) -> str:
    """The generated part of the book's page."""
    counts = Counter((row.kind, row.status) for row in rows)
    lines = ["", f"| of `bittensor` {version('bittensor')} | served | left out |", "|---|---|---|"]
    lines += [f"| {title} | {counts[kind, 'served']} | {counts[kind, 'left out']} |" for kind, title in KINDS.items()]
    for group in GROUPS.sections():
        lines += ["", f"### {group}", "", reason(group), ""]
        for kind, title in KINDS.items():
            own = [row for row in rows if (row.group, row.kind) == (group, kind)]
            names = [f"`{row.name.removeprefix('SubtensorModule.')}`{'' if row.in_metadata else '†'}" for row in own]
            lines += [f"- **{title}:** {', '.join(names)}"] if names else []
    return "\n".join(lines) + "\n\n"


def page_with(rows: list[Row]) -> str:
    page = PAGE.read_text(encoding="utf-8")
    return page[: page.index(START)] + START + markdown(rows) + page[page.index(END) :]


def main() -> int:
    parser = argparse.ArgumentParser(prog="compare-sdk", description="Lists what taonet serves of the SDK.")
    parser.add_argument("--network", metavar="URL", help="a running node; without it, a network is started and stopped")
    parser.add_argument("--json", action="store_true", help="print JSON")
    parser.add_argument("--page", action="store_true", help="also rewrite docs/book/not-modelled.md")
    options = parser.parse_args()
    try:
        rows = compare(metadata_of(options.network) if options.network else metadata_of_new_network())
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}\nwhat to do: run make test SUITE=compare-sdk; with --network, name a node that runs")
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    if options.page:
        PAGE.write_text(page_with(rows), encoding="utf-8")
    reasons = {group: reason(group) for group in GROUPS.sections()}
    if options.json:
        print(json.dumps({"sdk": version("bittensor"), "groups": reasons, "items": [asdict(row) for row in rows]}))
    else:
        for row in rows:
            print(f"{row.kind:9}{row.name:66}{row.status}{f': {row.group}' if row.group else ''}")
        print("", *(f"{group}: {text}" for group, text in reasons.items()), "", sep="\n")
        print(", ".join(f"{count} {status}" for status, count in Counter(row.status for row in rows).most_common()))
    is_complete = all(row.status != "unexplained" for row in rows)
    if not is_complete:
        print("some items are unexplained: serve them, or add them to not-modelled.ini", file=sys.stderr)
    return 0 if is_complete else 1


if __name__ == "__main__":
    sys.exit(main())
