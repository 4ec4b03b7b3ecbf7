"""Runs what an author is told to run, from `init` to the launch."""

import os
import re
import shlex
import signal
import socket
import subprocess
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import bittensor as bt
from conftest import code, until


def test_the_workflow_passes_and_has_the_tests_that_the_pages_show(subnet):
    tests = "".join(file.read_text() for file in subnet.glob("test_*.py"))
    for shown in code("README.md", "python") + code("docs/book/tutorial-python.md", "python"):
        assert all(part.strip() in tests for part in shown.split("\n\n")), shown
    steps = re.findall(r"- run: (?!pip )(.*)", (subnet / ".github/workflows/ci.yml").read_text())
    assert [step.split()[0] for step in steps] == ["mypy", "pytest", "taonet"]
    # `test_drill.py` runs the last one.
    for step in steps[:-1]:
        subprocess.run(step, shell=True, check=True)
    assert (subnet / "audit.html").exists()


def test_the_commands_of_the_tutorial_work(tmp_path):
    script = "".join(code("docs/book/tutorial-python.md", "sh")[:-1])
    subprocess.run(["sh", "-exc", f"trap 'taonet down || true' EXIT\n{script}"], cwd=tmp_path, check=True)


def free_ports(count):
    """Successive ports, below those that the system gives to clients."""
    for first in range(19944, 30000, count):
        with ExitStack() as stack, suppress(OSError):
            for port in range(first, first + count):
                stack.enter_context(socket.socket()).bind(("", port))
            return range(first, first + count)


@contextmanager
def window(command, log):
    with log.open("w") as file, subprocess.Popen(shlex.split(command), stdout=file, start_new_session=True) as process:
        try:
            yield
            assert process.poll() is None, command
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)


def btcli(command):
    """As the page says, a transaction that has expired is repeated."""
    assert command.startswith("btcli ")
    for _ in range(5):
        done = subprocess.run(shlex.split(command), stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if not done.returncode or not re.search("expired|outdated|ancient", done.stdout + done.stderr, re.IGNORECASE):
            break
    assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
    return done.stdout


def test_the_programs_earn_on_a_localnet_that_only_btcli_has_set_up(tmp_path, monkeypatch):
    blocks = [block.splitlines() for block in code("docs/book/public-network.md", "sh")]
    [localnet], wallets, setup, [miner, validator], [show] = blocks
    axon_port, port, *_ = free_ports(4)
    # The SDK calls this address `local`.
    monkeypatch.setenv("BT_CHAIN_ENDPOINT", url := f"ws://127.0.0.1:{port}")
    monkeypatch.setenv("BT_NETWORK", url)
    monkeypatch.setenv("BT_AXON_PORT", str(axon_port))
    with ExitStack() as stack:
        stack.enter_context(window(f"{localnet} --port {port}", tmp_path / "chain"))
        until(lambda: "Imported #1" in (tmp_path / "chain").read_text())
        for command in wallets + setup:
            btcli(command)
        # A server has only hotkeys.
        for name in ("owner", "miner"):
            (Path.home() / ".bittensor/wallets" / name / "coldkey").unlink()
            (Path.home() / ".bittensor/wallets" / name / "coldkeypub.txt").unlink()
        subnets = stack.enter_context(bt.Subtensor(url)).subnets
        stack.enter_context(window(miner, tmp_path / "miner"))
        until(lambda: subnets.metagraph(2).neuron(1).axon)
        stack.enter_context(window(validator, tmp_path / "validator"))
        until(lambda: subnets.metagraph(2).neuron(1).alpha_stake.rao > 0)
        metagraph = subnets.metagraph(2)
        assert metagraph.raw["commit_reveal_weights_enabled"]
        assert [(one.incentive, one.dividends) for one in metagraph] == [(0, 1), (1, 0)]
        assert all(one.emission.rao > 0 for one in metagraph)
        assert "incentive 1.000" in btcli(show)
