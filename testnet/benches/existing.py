"""Measures the test of `taonet init --existing`, and the start of services. Prints rows for `make bench`.

It needs SDK 10, whose validator here polls the height and waits out the rate limit, as those of many subnets do.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

from taonet import Taonet

RUNS = 5

# Each program writes down how long it has needed for its first work, which includes the wait for its block.
PROLOGUE = """
import os, time
began = time.time()
def done(role):
    with open(os.environ["TIMES"], "a") as file:
        print(role, time.time() - began, file=file)
"""

SERVICE = """
from http.server import HTTPServer, SimpleHTTPRequestHandler
server = HTTPServer(("127.0.0.1", int(os.environ["PORT"])), SimpleHTTPRequestHandler)
done("service")
server.serve_forever()
"""

MINER = """
import sys, bittensor as bt
chain = bt.Subtensor("local")
chain.set_commitment(bt.Wallet(), 1, "1" if "--small" in sys.argv else "3", wait_for_finalization=False)
done("miner")
time.sleep(600)
"""

VALIDATOR = """
import bittensor as bt
chain, wallet = bt.Subtensor("local"), bt.Wallet()
uid = chain.get_uid_for_hotkey_on_subnet(wallet.hotkey.ss58_address, 1)
while chain.blocks_since_last_update(1, uid) <= chain.weights_rate_limit(1):
    time.sleep(12)
scores = {chain.get_uid_for_hotkey_on_subnet(hotkey, 1): int(text) for hotkey, text in
          chain.get_all_commitments(1).items()}
chain.set_weights(wallet, 1, list(scores), list(scores.values()), wait_for_inclusion=False,
                  wait_for_finalization=False)
done("validator")
while chain.get_current_block():
    time.sleep(12)
"""


def row(what: str, figure: str) -> None:
    print(f"| {what} | | {figure} |", flush=True)


def taonet(*words: str) -> None:
    subprocess.run(["taonet", "--quiet", *words], check=True, stdout=subprocess.DEVNULL)


def one_test(times: Path) -> tuple[float, float]:
    """The seconds of the generated test, and those that its programs need until the first weights."""
    times.write_text("")
    line = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "test_subnet.py"]
    done = subprocess.run(line, check=True, capture_output=True, text=True, env=os.environ | {"TIMES": str(times)})
    [seconds] = re.findall(r"1 passed in ([\d.]+)s", done.stdout)

    # The services start one by one, then the miners together, and then the validator.
    taken = [(role, float(seconds)) for role, seconds in map(str.split, times.read_text().splitlines())]
    miners = max(seconds for role, seconds in taken if role == "miner")
    return float(seconds), miners + sum(seconds for role, seconds in taken if role != "miner")


def generated_test(times: Path) -> None:
    taonet("init", "--existing")
    text = Path("subnet.toml").read_text()
    for name, source in {"api": SERVICE, "miner": MINER, "validator": VALIDATOR}.items():
        Path(f"{name}.py").write_text(PROLOGUE + source)
        text = text.replace(f'command = "my-{name}', f'command = "python3 {name}.py')
    for name in "cache", "store":
        text += f'[[service]]\nname = "{name}"\ncommand = "python3 api.py"\n'
    Path("subnet.toml").write_text(text)

    whole, own = map(median, zip(*(one_test(times) for _ in range(RUNS))))
    what = "the test of `init --existing`, with three services and SDK 10"
    row(what, f"{whole:.1f} s, {own:.1f} s of it in the programs")


def milliseconds(start: Callable[[], float]) -> str:
    return f"{median(start() for _ in range(RUNS)) * 1e3:.0f} ms"


def start_of_services(count: int) -> None:
    """Each service exits at once, so the time is taonet's own."""
    services = "".join(f'[[service]]\nname = "s{number}"\ncommand = "true"\n' for number in range(count))
    Path("services.toml").write_text(f"network.authorities = 1\n{services}")

    def in_shell() -> float:
        began = time.perf_counter()
        taonet("up", "--detach", "--no-sync", "--blocks=manual", "--sdk-port=0", "--setup=services.toml")
        seconds = time.perf_counter() - began
        taonet("down")
        return seconds

    def in_python() -> float:
        with Taonet() as starter:
            began = time.perf_counter()
            starter.up("services.toml")
            return time.perf_counter() - began

    row(f"start with {count} services", f"{milliseconds(in_shell)} in `up`, {milliseconds(in_python)} in Python")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        os.environ["TAONET_HOME"] = f"{folder}/home"
        os.mkdir(f"{folder}/project")
        os.chdir(f"{folder}/project")
        for count in 0, 1, 30:
            start_of_services(count)
        generated_test(Path(folder, "times"))
