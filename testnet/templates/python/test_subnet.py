"""Tests with the code of this folder, on a real node and on a Sim. After the start, blocks are made on request."""

from functools import partial

from miner import forward
from taonet import Taonet
from validator import validate


def test_reading_earns_more_than_guessing(taonet: Taonet):
    net = taonet.up("subnet.toml")
    net.epochs(2)
    assert net["smart"].incentive > 1.5 * net["lazy"].incentive, net.explain()


def test_a_dead_miner_earns_nothing_until_it_is_back(taonet: Taonet):
    net = taonet.up("subnet.toml")
    net.kill("smart")
    net.epochs(2)
    assert net["smart"].incentive == 0, net.explain()
    net.restart("smart")
    net.epochs(2)
    assert net["smart"].incentive > 0.5, net.explain()


def test_guessing_does_not_pay_in_the_long_run(taonet: Taonet):
    functions = {"judge": validate, "smart": forward, "lazy": partial(forward, lazy=True)}
    sim = taonet.sim("subnet.toml", functions=functions)
    sim.epochs(100)
    assert sim.stake("smart") > 1.5 * sim.stake("lazy"), sim.explain()
