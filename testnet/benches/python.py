"""Measures the Python package, and prints rows for the table of `make bench`.

Arguments choose the parts: `pipe`, `sim`, `report`, `sdk`, `epochs`, `calls`, or a number of miners. The miners need
Linux, for /proc. `sdk`, `epochs` and `calls` need SDK 11. They also run with an earlier release's package.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from importlib import import_module
from inspect import signature
from pathlib import Path
from statistics import median
from typing import Any

from taonet import Miner, Network, Sim, Taonet

IDLE_SECONDS = 20


def row(what: str, figure: str) -> None:
    print(f"| {what} | | {figure} |", flush=True)


def judge(miners: list[Miner]) -> dict[int, float]:
    return {miner.uid: miner.ask() + miner.uid for miner in miners}


def network(validators: int, tempo: int) -> dict[str, Any]:
    neurons = {
        "validators": [{"name": "v", "count": validators, "stake": 1000, "function": judge}],
        "miners": [{"name": "m", "count": 256 - validators, "function": lambda: 1.0}],
    }
    return {"subnet": [{"name": "full", "tempo": tempo, **neurons}]}


def pipe() -> None:
    with Sim(network(1, 10)) as sim:
        started = time.perf_counter()
        heights = [sim.height for _ in range(5_000)]
        seconds = (time.perf_counter() - started) / len(heights)
    row("a request from Python to the Sim's process, and back", f"{seconds * 1e6:.0f} µs")


def simulation(validators: int, tempo: int) -> None:
    started = time.perf_counter()
    with Sim(network(validators, tempo)) as sim:
        ready, own = time.perf_counter(), time.process_time()
        sim.epochs(100)
        seconds, own = time.perf_counter() - ready, time.process_time() - own
        assert all(neuron.incentive or neuron.dividends for neuron in sim.metagraph())
    what = f"Python Sim: 100 epochs of 256 neurons, {validators} of them validators, tempo {tempo}"
    figure = f"{seconds:.2f} s, {own:.2f} s of it in Python; start {ready - started:.2f} s"
    row(what, figure)


def milliseconds(work: Callable[[int], object], count: int = 15) -> float:
    """The median of `count` calls."""
    times = []
    for number in range(count):
        started = time.perf_counter()
        work(number)
        times.append(time.perf_counter() - started)
    return median(times) * 1e3


def report() -> None:
    """Both reports show 500 epochs."""
    description = network(1, 10)
    description["subnet"][0]["miners"][0]["count"] = 7

    figures = []
    with tempfile.TemporaryDirectory() as folder, Sim(description) as sim:
        for epochs in 500, 5_000:
            sim.epochs(epochs - sim.subnet().epochs)
            figures.append(milliseconds(lambda _: sim.report(Path(folder, "report.html")), count=3) / 1e3)
    row("`Sim.report` of 8 neurons, after 500 and after 5,000 epochs", "{:.2f} s and {:.2f} s".format(*figures))


def one_test(options: dict[str, Any]) -> dict[str, float]:
    """The milliseconds of what a test does, on one node with 251 neurons and instant blocks."""
    bt, bob = import_module("bittensor"), import_module("bittensor.wallets").Keypair.create_from_uri("//Bob")
    neurons = {
        "validators": [{"name": "v", "stake": 1000, "command": False}],
        "miners": [{"name": "m", "count": 250, "command": False}],
    }
    description = {"network": {"authorities": 1}, "subnet": [{"name": "full", **neurons}]}

    def there_and_back(number: int) -> None:
        net.checkpoint(f"c{number}")
        net.revert(f"c{number}")

    with Taonet() as taonet:
        started = time.perf_counter()
        net = taonet.up(description, blocks="instant", **options)
        ready = (time.perf_counter() - started) * 1e3
        net.fund(bob.ss58_address, 100)
        transfer = bt.Transfer(dest_ss58=net["v"].coldkey, amount_tao=1)
        with bt.Subtensor(net.sdk_url) as client:
            sent = milliseconds(lambda _: client.execute(transfer, bob).raise_for_failure())
        return {
            "`client.execute(Transfer)` of SDK 11": sent,
            "`net.checkpoint` and `net.revert`": milliseconds(there_and_back),
            "`net.fund`": milliseconds(lambda _: net.fund("zoe", 1)),
            "`taonet.up`, 251 neurons": ready,
        }


def in_a_test() -> None:
    ways: dict[str, dict[str, Any]] = {"with syncs": {}}
    if "sync" in signature(Taonet.up).parameters:
        ways = {"without syncs": {}, "with syncs": {"sync": True}}
    rounds = [{way: one_test(options) for way, options in ways.items()} for _ in range(5)]
    for what in rounds[0]["with syncs"]:
        figures = (f"{median(one[way][what] for one in rounds):.0f} ms {way}" for way in ways)
        row(f"in a test: {what}", ", ".join(figures))


@contextmanager
def sdk_template(overrides: dict[str, Any]) -> Iterator[Network]:
    """The network of `taonet init --python --sdk`, after its first epoch."""
    with tempfile.TemporaryDirectory() as home:
        folder = Path(home, "mood").resolve()
        line = ["taonet", "--quiet", "init", "--python", "--sdk", str(folder)]
        subprocess.run(line, check=True, stdout=subprocess.DEVNULL)

        with Taonet(folder) as taonet:
            net = taonet.up("subnet.toml", overrides=overrides)
            net.epochs(1)
            yield net


def template_epochs() -> None:
    with sdk_template({"subnet.0.tempo": 360}) as net:
        seconds = milliseconds(lambda _: net.epochs(3), count=1) / 3e3
    row("one epoch of the SDK template at tempo 360, within `net.epochs(3)`", f"{seconds:.2f} s")

    with sdk_template({"subnet.0.tempo": 10}) as net:
        seconds = milliseconds(lambda _: net.epochs(1), count=5) / 1e3
    row("`net.epochs(1)` of the SDK template at tempo 10", f"{seconds:.2f} s")


def template_calls() -> None:
    """The calls of a test, on the template's network without its programs."""
    neurons = ["validators.judge", "miners.smart", "miners.lazy"]

    def block_and_back(number: int) -> None:
        net.checkpoint(f"c{number}")
        net.blocks(1)
        net.revert(f"c{number}")

    calls: dict[str, Callable[[int], object]] = {
        "`net.fund`": lambda _: net.fund("zoe", 1),
        "`net.blocks(1)`": lambda _: net.blocks(1),
        "`net.checkpoint`, `net.blocks(1)` and `net.revert`": block_and_back,
    }
    with sdk_template({f"subnet.0.{neuron}.command": False for neuron in neurons}) as net:
        for what, work in calls.items():
            row(f"without programs: {what}", f"{milliseconds(work):.1f} ms")


def processor_seconds(folder: Path, count: int) -> float:
    """The time that the miners in a folder have used, with their wrappers and all processes that they started."""
    parents, ticks, miners = {}, {}, set()
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            pid, fields = int(process.name), (process / "stat").read_text().rpartition(")")[2].split()
            parents[pid], ticks[pid] = int(fields[1]), sum(map(int, fields[11:15]))
            if (process / "cmdline").read_bytes().endswith(b"\0%s\0python3 miner.py\0" % bytes(folder)):
                miners.add(pid)
    assert len(miners) == count
    while children := {pid for pid, parent in parents.items() if parent in miners} - miners:
        miners |= children
    return sum(ticks[pid] for pid in miners) / os.sysconf("SC_CLK_TCK")


def programs(count: int) -> None:
    with tempfile.TemporaryDirectory() as home:
        folder = Path(home, "mood").resolve()
        subprocess.run(["taonet", "--quiet", "init", "--python", folder], check=True, stdout=subprocess.DEVNULL)
        with Taonet(folder) as taonet:
            started = time.perf_counter()
            miners = [{"name": "m", "count": count, "command": "python3 miner.py"}]
            net = taonet.up("subnet.toml", overrides={"subnet.0.miners": miners})
            ready = time.perf_counter() - started
            net.epochs(2)
            seconds = time.perf_counter() - started
            paid = sum(neuron.incentive > 0 for neuron in net.metagraph())
            figure = f"{seconds:.1f} s, {ready:.1f} s of it in `up`; {paid} are paid"
            row(f"{count} Python miners: start and two epochs", figure)

            # The miners still read the last block.
            time.sleep(count / 50)
            before = processor_seconds(folder, count)
            time.sleep(IDLE_SECONDS)
            percent = (processor_seconds(folder, count) - before) / IDLE_SECONDS * 100
            row(f"{count} Python miners while no block is made", f"{percent:.1f} % of a core")


if __name__ == "__main__":
    for part in sys.argv[1:] or ["pipe", "sim", "report", "sdk", "epochs", "calls", "64", "250"]:
        if part == "pipe":
            pipe()
        elif part == "report":
            report()
        elif part == "sdk":
            in_a_test()
        elif part == "epochs":
            template_epochs()
        elif part == "calls":
            template_calls()
        elif part == "sim":
            for shape in [(8, 10), (8, 20), (64, 20)]:
                simulation(*shape)
        else:
            programs(int(part))
