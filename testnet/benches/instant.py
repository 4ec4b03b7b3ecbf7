"""Times what a test waits for, and prints rows for the table of `make bench`.

The argument is the path of `taonet`. If Foundry's `anvil` is on the PATH, it does the same work in turns with taonet.
Each figure is the median of five rounds, and each round has a new network.
"""

from __future__ import annotations

import json
import os
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from http.client import HTTPConnection
from statistics import median
from typing import Any
from urllib.parse import urlsplit

from eth_account import Account

# Both programs fund this development key.
KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"
ROUNDS, TRANSFERS, BLOCKS, COMMANDS = 5, 50, 1_000, 25
PATIENCE_SECONDS = 60
IDLE_PROCESSES = 1_000
# Starting the idle processes takes much longer than the commands, so each round has several networks.
REPEATS = 4

START = "start, until it answers"
SEND = f"{TRANSFERS} transactions, each waiting for its receipt"
REVERT = "checkpoint and revert"
MINE = f"mine {BLOCKS:,} blocks"
MEMORY = "memory of a node after that"

# Seconds, or bytes for `MEMORY`.
Times = dict[str, float]


def timed(work: Callable[[], object]) -> float:
    begun = time.perf_counter()
    work()
    return time.perf_counter() - begun


def memory(pid: int) -> int:
    """The resident memory of a process, in bytes."""
    return int(subprocess.check_output(["ps", "-o", "rss=", "-p", str(pid)])) * 1024


class Endpoint:
    """One connection to Ethereum's JSON-RPC."""

    def __init__(self, port: int) -> None:
        self.connection = HTTPConnection("127.0.0.1", port, timeout=PATIENCE_SECONDS)

    def ask(self, method: str, *params: object) -> Any:
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        self.connection.request("POST", "/", body, {"Content-Type": "application/json"})
        reply = json.load(self.connection.getresponse())
        assert "error" not in reply, f"{method}: {reply}"
        return reply["result"]

    def height(self) -> int:
        return int(self.ask("eth_blockNumber"), 16)

    def execute(self, transaction: str) -> None:
        sent, end = self.ask("eth_sendRawTransaction", transaction), time.monotonic() + PATIENCE_SECONDS
        while not (receipt := self.ask("eth_getTransactionReceipt", sent)):
            assert time.monotonic() < end, "a transaction got no receipt"
            time.sleep(0.0005)
        assert receipt["status"] == "0x1"

    def measure(self, go_back: Callable[[], object], mine: Callable[[], object]) -> Times:
        fields = {"to": "0x" + "11" * 20, "value": 10**15, "gas": 100_000}
        fields |= {"chainId": int(self.ask("eth_chainId"), 16), "gasPrice": 2 * int(self.ask("eth_gasPrice"), 16)}
        signed = (Account.sign_transaction(fields | {"nonce": nonce}, KEY) for nonce in range(TRANSFERS))
        raw = [one.raw_transaction.to_0x_hex() for one in signed]
        times = {SEND: sum(timed(partial(self.execute, one)) for one in raw)}
        times[REVERT], before = timed(go_back), self.height()
        times[MINE] = timed(mine)
        assert self.height() == before + BLOCKS
        return times


def anvil(program: str) -> Times:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    begun = time.perf_counter()
    with subprocess.Popen([program, "--silent", "--host", "127.0.0.1", "--port", str(port)]) as process:
        try:
            while True:
                node = Endpoint(port)
                try:
                    node.height()
                    break
                except ConnectionRefusedError:
                    assert process.poll() is None, "anvil has ended"
                    time.sleep(0.002)
            times = {START: time.perf_counter() - begun} | node.measure(
                lambda: node.ask("evm_revert", node.ask("evm_snapshot")), lambda: node.ask("anvil_mine", hex(BLOCKS))
            )
            return times | {MEMORY: memory(process.pid)}
        finally:
            process.terminate()


def taonet(program: str, options: str) -> Times:
    """Starts a network with these options. Only a bare one is measured further."""
    with tempfile.TemporaryDirectory() as home:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("TAONET_")}

        def run(command: str) -> Any:
            words = [program, "--json", "--quiet", *command.split()]
            return json.loads(subprocess.check_output(words, env=environment | {"TAONET_HOME": home}))

        begun = time.perf_counter()
        up = run(f"up -d --sdk-port 0 {options}")
        times = {START: time.perf_counter() - begun}
        url = urlsplit(up["ethereum"]["url"])
        try:
            if "--bare" in options and url.port:
                times |= Endpoint(url.port).measure(
                    lambda: (run("dev checkpoint a"), run("dev revert a")), lambda: run(f"dev mine {BLOCKS}")
                )
            return times | {MEMORY: memory(up["network"]["nodes"][0]["process"]["pid"])}
        finally:
            run("down")


def command(*words: str) -> float:
    """The time of a command that has nothing to do."""
    with tempfile.TemporaryDirectory() as home:
        run = partial(subprocess.check_output, words, env=os.environ | {"TAONET_HOME": home})
        return median(timed(run) for _ in range(COMMANDS))


@contextmanager
def idle_processes(count: int) -> Iterator[None]:
    """Runs processes that do nothing, as on a busy desktop. They end with their input, and so with this program."""
    read_end, write_end = os.pipe()
    with ExitStack() as stack:
        try:
            for _ in range(count):
                stack.enter_context(subprocess.Popen(["cat"], stdin=read_end))
            yield
        finally:
            os.close(read_end)
            os.close(write_end)


def three_commands(program: str) -> Times:
    """Times the start, the status and the end of a network with one node."""
    up = "up -d --sdk-port 0 --bare --blocks instant --nodes 1"
    commands = {"`up -d`": up, "`status`": "status", "`down`": "down"}
    environment = {name: value for name, value in os.environ.items() if not name.startswith("TAONET_")}
    with tempfile.TemporaryDirectory() as home:
        run = partial(subprocess.check_output, env=environment | {"TAONET_HOME": home})
        try:
            return {what: timed(partial(run, [program, "--quiet", *line.split()])) for what, line in commands.items()}
        except BaseException:
            run([program, "--quiet", "down"])
            raise


def busy_computer(program: str) -> None:
    """Prints the times of three commands with and without idle processes, which take turns."""
    quiet_rounds, busy_rounds = [], []
    for _ in range(ROUNDS):
        quiet_rounds += [three_commands(program) for _ in range(REPEATS)]
        with idle_processes(IDLE_PROCESSES):
            busy_rounds += [three_commands(program) for _ in range(REPEATS)]

    quiet, busy = medians(quiet_rounds), medians(busy_rounds)
    for what in quiet:
        ratio = f"{busy[what] / quiet[what]:.2f} times the time without them"
        print(f"| one node: {what} | | {shown(what, quiet[what])} |")
        print(f"| one node, {IDLE_PROCESSES:,} idle processes: {what} | {ratio} | {shown(what, busy[what])} |")


def medians(rounds: list[Times]) -> Times:
    return {what: median(one[what] for one in rounds) for what in rounds[0]} if rounds else {}


def shown(what: str, figure: float) -> str:
    return f"{figure / 2**20:.0f} MiB" if what == MEMORY else f"{figure * 1e3:.0f} ms"


def rows(network: str, ours: Times, theirs: Times) -> None:
    for what, figure in ours.items():
        ratio = f"{figure / theirs[what]:.2f} times anvil's {shown(what, theirs[what])}" if what in theirs else ""
        print(f"| {network}: {what} | {ratio} | {shown(what, figure)} |", flush=True)


def main(program: str) -> None:
    peer, ours, unsynced, theirs = shutil.which("anvil"), [], [], []
    if not peer:
        print("anvil is not on the PATH, so nothing is compared with it", file=sys.stderr)
    for _ in range(ROUNDS):
        ours.append(taonet(program, "--bare --blocks instant --nodes 1"))
        unsynced.append(taonet(program, "--bare --blocks instant --nodes 1 --no-sync"))
        theirs += [anvil(peer)] if peer else []
    rows("one node", medians(ours), medians(theirs))
    rows("one node, `--no-sync`", medians(unsynced), medians(theirs))
    idle = {"`--version`": command(program, "--version"), "`ls` without networks": command(program, "--json", "ls")}
    rows("a command", idle, {"`--version`": command(peer, "--version")} if peer else {})
    for network, options in [
        ("four nodes", "--bare --blocks instant"),
        ("four nodes, `--no-sync`", "--bare --blocks instant --no-sync"),
        ("the default network", ""),
    ]:
        rows(network, medians([taonet(program, options) for _ in range(ROUNDS)]), {})
    busy_computer(program)


if __name__ == "__main__":
    main(sys.argv[1])
