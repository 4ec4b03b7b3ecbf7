"""Tests the incentive mechanism on a Sim: the real chain without nodes, where neurons are functions."""

import pytest
from taonet import Sim, Taonet

from miner import forward, lazy
from scoring import Scoring


@pytest.fixture
def sim(taonet: Taonet):
    return taonet.sim("subnet.toml", functions={"judge": Scoring(), "smart": forward, "lazy": lazy})


def test_twice_as_good_earns_four_times_as_much(sim: Sim):
    sim.epochs(50)
    assert sim["smart"].incentive == pytest.approx(4 * sim["lazy"].incentive, rel=0.01), sim.explain()
    assert sim.stake("smart") > sim.stake("lazy") > 0


def test_a_miner_that_stops_loses_its_rewards(sim: Sim):
    sim.epochs(10)
    sim.kill("smart")
    sim.epochs(15)
    assert sim["smart"].incentive < 0.01, sim.explain()


def test_the_audit_has_no_finding(taonet: Taonet):
    audit = taonet.audit("subnet.toml", scoring=Scoring, miners=[lazy, forward], cost=0.00001, neurons=24)
    audit.report("audit.html")
    assert not audit.findings, str(audit)
