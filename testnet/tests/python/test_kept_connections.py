"""A network's record and connections are kept between calls, and no change to the network makes a call go wrong."""

import os
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from taonet import Network, Taonet, TaonetError

SUBNET = {"name": "s", "miners": [{"name": "m", "command": False}]}


def start(taonet: Taonet, nodes: int) -> Network:
    net = taonet.up({"network": {"authorities": nodes}, "subnet": [SUBNET]})
    check_calls(net, nodes)
    return net


def check_calls(net: Network, nodes: int) -> None:
    """Sends a transaction, and mines on this number of nodes. Afterwards the record and the connections are kept."""
    before = net.run("wallet", "balance", "//zoe")
    net.fund("zoe", 1)
    assert net.run("wallet", "balance", "//zoe") != before
    assert net.run("dev", "mine", 1)["nodes"] == nodes


def in_terminal(net: Network, command: str) -> None:
    """Runs a command in a process of its own."""
    subprocess.run(["taonet", *command.split()], env=net._env, check=True)


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_calls_share_a_connection(taonet: Taonet) -> None:
    net = start(taonet, 1)
    (child,) = net._commands._idle
    process = Path("/proc", str(child.process.pid))

    def connections_after_call() -> set[str]:
        net.fund("zoe", 1)
        own = {Path(os.path.realpath(descriptor)).name for descriptor in (process / "fd").iterdir()}
        rows = (line.split() for line in (process / "net/tcp").read_text().splitlines())
        return own & {f"socket:[{row[9]}]" for row in rows if row[2].endswith(f":{urlsplit(net.rpc).port:04X}")}

    # A connection is replaced after some seconds, which may fall between two calls.
    assert any(connections_after_call() & connections_after_call() for _ in range(20))


def test_calls_follow_a_node_that_another_terminal_restarts(taonet: Taonet) -> None:
    net = start(taonet, 1)
    in_terminal(net, "restart n0")
    check_calls(net, 1)

    in_terminal(net, "kill n0")
    with pytest.raises(TaonetError, match="is not running"):
        net.fund("zoe", 1)
    in_terminal(net, "restart n0")
    check_calls(net, 1)

    in_terminal(net, "pause n0")
    with pytest.raises(TaonetError, match="is paused"):
        net.fund("zoe", 1)
    in_terminal(net, "resume n0")
    check_calls(net, 1)


def test_calls_follow_a_network_that_is_stopped_and_resumed(taonet: Taonet) -> None:
    net = start(taonet, 1)
    in_terminal(net, "down --keep")
    in_terminal(net, f"up --detach --name {net.id} --blocks manual --sdk-port 0")
    check_calls(net, 1)


def test_calls_follow_a_revert(taonet: Taonet) -> None:
    net = start(taonet, 1)
    net.checkpoint("start")
    height = net.height

    for revert in (lambda: net.revert("start"), lambda: in_terminal(net, "dev revert start")):
        net.fund("zoe", 10)
        revert()
        assert net.send("dev", "fund", "//zoe", 2)["height"] == height + 1
        assert net.balance("zoe") == 3


def test_calls_follow_nodes_that_come_and_go(taonet: Taonet) -> None:
    net = start(taonet, 1)
    in_terminal(net, "net add extra")
    check_calls(net, 2)

    in_terminal(net, "net remove extra")
    check_calls(net, 1)


def test_calls_use_another_node_while_the_first_is_down(taonet: Taonet) -> None:
    net = start(taonet, 4)
    for stop, bring_back in [("pause", "resume"), ("kill", "restart")]:
        in_terminal(net, f"{stop} n0")
        check_calls(net, 3)

        in_terminal(net, f"{bring_back} n0")
        net.blocks(1)
        check_calls(net, 4)


def test_calls_follow_neurons_that_come_and_go(taonet: Taonet) -> None:
    def states() -> dict[str, str]:
        return {neuron["name"]: neuron["state"] for neuron in net.run("status")["neurons"]}

    net = start(taonet, 1)
    in_terminal(net, "net add late --miner")
    assert states()["late"] == "running"
    net.send("dev", "fund", "late", 1)

    in_terminal(net, "kill late")
    assert states()["late"] == "killed"
    in_terminal(net, "restart late")
    assert states()["late"] == "running"

    in_terminal(net, "net remove late")
    assert "late" not in states()
