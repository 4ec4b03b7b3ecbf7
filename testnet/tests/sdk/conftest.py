"""Networks for the tests with the official SDK and btcli. `make test-sdk` runs them.

Rules:
1. Every network has a folder and ports of its own.
2. No result depends on the speed of the computer. Most networks make a block only for a transaction or on request, so
   no era, epoch or price moves while a tool is slow. On the others a test waits for what it expects.
"""

import json
import os
import re
import socket
import subprocess
import sys
import time
from importlib import import_module
from pathlib import Path

import pytest

BOOK = Path(__file__).parents[3] / "docs/book"
SHIM = Path(__file__).parents[2] / "orchestrator/shim"
# The programs of the virtual environment come first, as if it were activated.
PATH = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
# scripts/test/sdk.sh names a runtime for tools and tests that need an older one. This is its key in a network file, and
# its flag.
PINNED = {"runtime": int(number)} if (number := os.environ.get("PINNED_RUNTIME")) else {}
PIN = ["--runtime", number] if number else []


class Network:
    """A network that `taonet up` started in the background."""

    def __init__(self, home, *options, **environment):
        self.environment = os.environ | {"TAONET_HOME": str(home), "PATH": PATH} | environment
        pin = [] if {"--runtime", "--setup", "--state", "--fork"} & set(options) else PIN
        self.record = json.loads(self.run("taonet", "up", "-d", "--json", *options, *pin))["network"]
        self.url = self.record["nodes"][0]["substrate"]

    def run(self, *words):
        """Runs a command, presses Enter where it asks, and returns what it prints."""
        place = {"env": self.environment, "cwd": Path(__file__).parent}
        done = subprocess.run(words, **place, input="\n" * 20, capture_output=True, text=True)
        assert done.returncode == 0, f"{' '.join(words)}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout

    def taonet(self, command):
        """Runs a command of `taonet`, and returns its result."""
        return json.loads(self.run("taonet", "--json", *command.split()) or "null")

    def wait_until_pruned(self, block):
        """Waits until the state after a block is gone. Nodes prune on a thread that `dev mine` does not wait for."""
        command = ["taonet", "--json", "wallet", "balance", "//Alice", "--block", str(block)]
        deadline = time.monotonic() + 120
        while True:
            done = subprocess.run(command, env=self.environment, capture_output=True, text=True)
            if done.returncode != 0:
                break
            assert time.monotonic() < deadline, f"the node still has the state after block {block}"

        assert "no longer kept" in done.stdout, done.stdout + done.stderr

    def check_governance(self, query):
        """Compares the pallet `Taonet` of the fixture `governed`, as `query(item, keys)` reads it, with gRPC."""
        assert query("Governance", [])["holders_govern"]
        proposal, shown = query("Proposals", [1]), self.taonet("governance show 1")
        for field in ["status", "deposit", "opened_at", "ends_at", "ayes", "nays", "voice", "quorum", "passing"]:
            assert proposal[field] == shown["summary"][field], field
        [(name, arguments)] = proposal["calls"]
        assert (name, int(json.loads(arguments)["value"])) == ("set_param", 40000)
        eve, bob = (self.taonet(f"wallet balance //{name}")["account"] for name in ["Eve", "Bob"])
        guard = query("Guards", [eve])
        assert guard["allowance"] < guard["terms"]["daily"] == 100 * 10**9 == guard["pending"]["daily"] // 2
        assert query("Guards", [bob]) is None and query("Proposals", [2]) is None

    def run_page(self, name, heading="#"):
        """Runs the first code below a heading of a page of the book, with this network as the local one."""
        _, text = (BOOK / name).read_text().split(heading, 1)
        return self.run_code(*re.search(r"```(sh|python)\n(.*?)```", text, re.DOTALL).groups())

    def run_code(self, language, code):
        """Runs a program in `python`, or each line in `sh`, with this network as the local one."""
        self.environment |= dict.fromkeys(["BT_SUBTENSOR_CHAIN_ENDPOINT", "BT_CHAIN_ENDPOINT"], self.url)
        code = code.replace("--network local", f"--network {self.url}")
        return "".join(self.run(language, "-c", part) for part in (code.splitlines() if language == "sh" else [code]))


#: The networks that the fixture `start` has started, and not yet ended.
NETWORKS = []


def pytest_configure():
    """Gives the tests of the plain SDK one patch of the shim. Without it, SDK 11 can hang whenever it is closed."""
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(SHIM)
        import_module("taonet_patches").apply_patches(import_module("taonet_closing").PATCHES)


def pytest_runtest_logstart(nodeid):
    """Begins the time limit of scripts/test/limit.py."""
    Path(os.environ.get("CURRENT_TEST_FILE", os.devnull)).write_text(nodeid, "utf-8")


@pytest.fixture(scope="module")
def start(tmp_path_factory):
    """Starts networks, which end with the tests of a file."""

    def start(*options, **environment):
        NETWORKS.append(Network(tmp_path_factory.mktemp("taonet"), *options, **environment))
        return NETWORKS[-1]

    yield start
    while NETWORKS:
        NETWORKS.pop().run("taonet", "down")


@pytest.fixture(scope="module")
def localnet(start):
    return start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")


@pytest.fixture
def governed(start):
    """A network on which the holders govern and vote on a proposal, and Eve has a guard that she wants to raise."""
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    for command in [
        "dev set-param network maturity_rate 10",
        "lock add -k //Ferdie -H //val-b -u 0 --amount 20000",
        "guard set -k //Eve --daily 100",
        "guard set -k //Eve --daily 200",
        "dev mine 40",
        "governance hand-over holders",
        "governance propose -k //Ferdie -- set-param kappa 40000 -u 1",
        "governance vote 1 aye -k //Ferdie",
    ]:
        network.taonet(command)
    return network


@pytest.fixture(scope="module")
def lively(start):
    """A network whose subnet 1 has neurons, weights, a commitment and two epochs behind it."""
    network = start("--bare", "--nodes", "1", "--blocks", "instant", *PIN or ["--runtime", "latest"])
    for command in [
        "weights set -k //val-a -u 1 --uids 3,4 --weights 1,3",
        "weights set -k //val-b -u 1 --uids 3,4 --weights 1,3",
        "axon commit -k //val-a -u 1 --data hello",
        "dev warp --epochs 2 -u 1",
    ]:
        network.taonet(command)
    network.neurons = network.taonet("query metagraph 1")["neurons"]
    return network


@pytest.fixture
def only_this_computer(monkeypatch):
    """Stops a tool in this process that would fall back to a public host."""
    resolve = socket.getaddrinfo

    def resolve_loopback(host, *rest, **named):
        assert host == "127.0.0.1", f"the tool wants to reach {host}"
        return resolve(host, *rest, **named)

    monkeypatch.setattr(socket, "getaddrinfo", resolve_loopback)
