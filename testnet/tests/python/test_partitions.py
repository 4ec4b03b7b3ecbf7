"""A test goes on while the chain has a quorum, and reads from a node that has the last block."""

import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from taonet import Network, Taonet, TaonetError

# The state of a listening socket in /proc/net/tcp.
LISTENING = "0A"

VOTE = "while true; do taonet weights set -u 1 --uids 2 --weights 1; sleep 0.2; done"
IDLE = {"network": {"authorities": 4}, "subnet": [{"name": "s", "tempo": 10}]}
JUDGED = {
    "network": {"authorities": 4},
    "subnet": [
        {
            "name": "s",
            "tempo": 10,
            "validators": [{"name": name, "stake": 10_000, "command": VOTE} for name in ("first", "second")],
            "miners": [{"name": "one", "command": False}],
        }
    ],
}


def in_terminal(net: Network, command: str) -> None:
    """Runs a command in a process of its own."""
    subprocess.run(["taonet", *command.split()], env=net._env, check=True)


@pytest.mark.parametrize(("blocks", "mode"), [("manual", "manual"), ("250ms", "interval")])
def test_a_test_advances_whichever_node_is_cut_off(taonet: Taonet, blocks: str, mode: str) -> None:
    net = taonet.up(IDLE, blocks=blocks)
    for funded, node in enumerate(["n0", "n3"], 1):
        start = net.height
        net.partition(node)
        net.blocks(3)
        assert net.height >= start + 3

        epoch = net.subnet().last_epoch
        net.epochs(1)
        assert net.subnet().last_epoch > epoch

        goal = net.height + 2
        net.until(lambda goal=goal: net.height >= goal)
        net.fund("zoe", 1)
        assert net.balance("zoe") == funded

    height = net.height
    net.heal()
    nodes = net.run("dev", "blocks")
    assert [node["blocks"] for node in nodes] == [mode] * 4
    assert min(node["height"] for node in nodes) >= height


def test_no_epoch_waits_for_a_validator_whose_node_is_cut_off(taonet: Taonet) -> None:
    net = taonet.up(JUDGED)
    # Neurons take turns in using the nodes, so `first` is at n0. The fourth and fifth would be at n3 and n0.
    net.partition("n0")
    net.blocks(1)
    cut = net.height
    net.epochs(2)
    assert net["first"].last_update <= cut < net["second"].last_update

    for name in ("fourth", "fifth"):
        assert net.add_miner(name).axon

    net.heal()
    healed = net.height
    net.epochs(2)
    assert net["first"].last_update > healed


def test_reads_leave_a_node_that_another_terminal_cuts_off(taonet: Taonet) -> None:
    net = taonet.up(IDLE)
    height = net.height
    in_terminal(net, "net partition n0")
    in_terminal(net, "dev mine 5")
    assert net.height == height + 5


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_no_read_goes_to_a_node_that_another_terminal_has_paused(taonet: Taonet) -> None:
    def sockets_with_requests() -> set[str]:
        """The sockets of n0 with unread data. A closed connection counts as one byte."""
        rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines())
        own = (row for row in rows if row[1].endswith(f":{urlsplit(net.rpc).port:04X}") and row[3] != LISTENING)
        return {row[2] for row in own if int(row[4].partition(":")[2], 16) > 1}

    net = taonet.up(IDLE)
    height = net.height
    in_terminal(net, "pause n0")
    before = sockets_with_requests()
    assert net.height == height
    assert sockets_with_requests() <= before


def test_without_a_quorum_the_error_says_so(taonet: Taonet) -> None:
    net = taonet.up(IDLE)
    net.partition(["n0", "n1"], ["n2", "n3"])
    with pytest.raises(TaonetError, match="no quorum: 2 of 4"):
        net.blocks(1)

    net.heal()
    net.blocks(1)


@pytest.fixture(scope="module")
def shared(taonet_module: Taonet) -> Network:
    return taonet_module.up(IDLE)


@pytest.mark.parametrize("run", [1, 2])
def test_each_test_of_a_module_begins_without_a_partition(shared: Network, run: int) -> None:
    assert shared.run("dev", "mine", 1)["nodes"] == 4
    shared.partition("n0")
    assert shared.run("dev", "mine", 3)["nodes"] == 3
