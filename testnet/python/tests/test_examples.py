"""Short tests as an author writes them, in the folder of a new subnet."""

import operator

import pytest


@pytest.mark.parametrize("kappa", [0.3, 0.5])
def test_many_miners(taonet, subnet, kappa):
    many = {"count": 2, "command": "python3 miner.py"}
    net = taonet.up("subnet.toml", params={"kappa": kappa}, overrides={"subnet.0.miners.m": many})


def test_a_miner_earns(taonet, subnet):
    net = taonet.up("subnet.toml", max_sleep="1s")
    net.until(lambda: net["smart"].incentive > 0)


def test_a_saved_network(taonet, subnet):
    old = taonet.up("subnet.toml")
    old.epochs(2)
    old.save("grown.taonet")

    net = taonet.up("subnet.toml", state="grown.taonet")
    assert net.subnet().epochs >= 2 and net["smart"].incentive > 0


def judge(miners):
    return {miner.name: miner.ask(6, 7) == 42 for miner in miners}


def test_functions(taonet, subnet):
    sim = taonet.sim("subnet.toml", functions={"judge": judge, "smart": operator.mul, "lazy": operator.add})
    sim.epochs(10)
    sim.report("run.html")
    assert sim["smart"].incentive == 1
