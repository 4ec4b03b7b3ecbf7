"""One random sequence of transactions pays the same on a Sim as through the official SDK on a node.

`SEEDS=0..20` selects the sequences. `tests/python/test_differential.py` has a longer one without the SDK.
"""

import os
import random
import sys
from dataclasses import replace
from importlib import import_module
from pathlib import Path

import bittensor as bt
import pytest

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
taonet = import_module("taonet")

NETUID = 12
VERSION = 1020
VALIDATORS = ["val-a", "second"]
MINERS = ["m1", "m2", "rig"]


def seeds():
    first, _, end = os.environ.get("SEEDS", "0..2").partition("..")
    return range(int(first), int(end or int(first) + 1))


def describe(dice, commit_reveal):
    params = {
        "commit_reveal_enabled": commit_reveal,
        "reveal_period": dice.choice([1, 2]),
        "weights_version_key": VERSION,
        "mechanism_count": 2,
        "max_allowed_uids": 16,
    }
    subnet = {
        "name": "compared",
        "netuid": NETUID,
        "tempo": dice.choice([10, 17]),
        "params": params,
        "validators": [{"name": name, "stake": dice.randint(2000, 9000), "command": False} for name in VALIDATORS],
        "miners": [{"name": name, "command": False} for name in MINERS],
    }
    return {"network": {"authorities": 1}, "subnet": [subnet]}


def state(net):
    """The SDK's keys have other addresses, so neurons are compared by name."""
    rows = [replace(one, hotkey="", coldkey="") for number in (0, 1) for one in net.metagraph(NETUID, number)]
    weights = [net.weights(NETUID, number) for number in (0, 1)]
    stakes = {(one.owner, one.neuron): one.alpha for one in net.stakes(NETUID)}
    reveals = [(event.height, event.fields) for event in net.events("TimelockedWeightsRevealed")]
    return {"subnet": net.subnet(NETUID), "neurons": rows, "weights": weights, "stakes": stakes, "reveals": reveals}


class Pair:
    def __init__(self, dice, sim, net, client):
        self.dice = dice
        self.sim = sim
        self.net = net
        self.client = client

    def execute(self, intent, name):
        print(f"block {self.net.height}: {name} sends {intent}")
        self.client.execute(intent, self.net.wallet(name)).raise_for_failure()

    def blocks(self, count=None):
        count = count or self.dice.randint(1, 14)
        for backend in self.sim, self.net:
            backend.blocks(count, wait=False)

    def weights(self):
        validator = self.dice.choice(VALIDATORS)
        mechanism = self.dice.randrange(2)
        scores = {self.sim[name].uid: self.dice.choice([0.2, 0.6, 1.0]) for name in self.dice.sample(MINERS, 2)}

        self.sim.set_weights(validator, scores, NETUID, mechanism)
        self.execute(bt.SetWeights(netuid=NETUID, mechid=mechanism, weights=scores, version_key=VERSION), validator)

    def weights_near_an_epoch(self):
        subnet = self.sim.subnet(NETUID)
        self.blocks(subnet.next_epoch + subnet.tempo - subnet.height - 2)
        for _ in range(3):
            self.weights()

    def stake(self):
        who = self.dice.choice(MINERS)
        validator = self.dice.choice(VALIDATORS)
        place = {"netuid": NETUID, "hotkey_ss58": self.net[validator].hotkey}

        self.sim.add_stake(who, validator, 20, NETUID)
        self.execute(bt.AddStake(**place, amount_tao=20), who)
        self.sim.remove_stake(who, validator, 3, NETUID)
        self.execute(bt.RemoveStake(**place, amount_alpha=3), who)


@pytest.mark.filterwarnings("ignore:.*no validator scores mechanism")
@pytest.mark.parametrize("seed", seeds())
def test_a_sim_and_the_sdk_agree(seed):
    dice = random.Random(seed)
    description = describe(dice, commit_reveal=seed % 4 != 1)

    with taonet.Taonet() as starter:
        net = starter.up(description)
        sim = starter.sim(description)
        if missing := net.height - sim.height:
            sim.blocks(missing)

        with bt.Subtensor(net.sdk_url) as client:
            pair = Pair(dice, sim, net, client)
            steps = [pair.weights_near_an_epoch, pair.stake, *[pair.weights, pair.blocks] * 3]
            for step in [*dice.sample(steps, len(steps)), lambda: pair.blocks(60)]:
                step()
                assert state(sim) == state(net)

        assert sim.weights(NETUID, 0) or sim.weights(NETUID, 1)
