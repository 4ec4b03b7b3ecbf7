"""Tests on a real node with the programs of this folder. Blocks are made only when a test asks for them."""

from taonet import Taonet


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
