"""A burn and a bonus for speed need an edit of `scoring.py` alone, and then work on a Sim and in the validator."""

import runpy
import subprocess
from importlib import import_module

import pytest
from taonet import Late

# What an author replaces in `scoring.py`: a quarter is burned, and an answer within two seconds counts twice.
EDITS = {
    "return score(miner.ask(question), truths)": """reply = miner.ask_within(60, question)
        return score(reply.answer, truths) * (1 if reply.seconds < 2 else 0.5)""",
    "return weights": """if miners and (owner := miners[0].owner_uid) is not None:
            weights[owner] = sum(weights.values()) / 3
        return weights""",
}
# Both miners are right, but one takes its time.
SLOW_MINER = """
import time, miner
forward = miner.forward
miner.forward = lambda question: time.sleep(2) or forward(question)
miner.main()
"""
SHARES = {"owner": 0.25, "smart": 0.6, "lazy": 0.15}


@pytest.fixture(scope="module", autouse=True)
def edited(subnet):
    text = (subnet / "scoring.py").read_text()
    for old, new in EDITS.items():
        assert old in text
        text = text.replace(old, new)
    (subnet / "scoring.py").write_text(text)
    (subnet / "slow.py").write_text(SLOW_MINER)


def shares(net):
    return {name: net[name].incentive for name in SHARES}


def test_the_edits_have_the_right_types():
    subprocess.run(["mypy", "--strict", "--untyped-calls-exclude", "bittensor", "validator.py"], check=True)


@pytest.mark.parametrize("uid", [0, 3])
def test_on_a_sim(taonet, uid):
    scoring, forward = runpy.run_path("scoring.py")["Scoring"], import_module("miner").forward
    functions = {"judge": scoring(), "smart": forward, "lazy": lambda question: Late(forward(question), seconds=2)}
    sim = taonet.sim("subnet.toml", functions=functions, overrides={"subnet.0.miners.owner.uid": uid})
    sim.epochs(3)

    assert shares(sim) == pytest.approx(SHARES, abs=0.001), sim.explain()
    assert sim["owner"].emission > 0 and sim["owner"].withheld == pytest.approx(sim["owner"].emission, abs=1e-8)


def test_in_the_validator(taonet):
    slow = {"subnet.0.miners.lazy.command": "python3 slow.py", "subnet.0.miners.lazy.sdk": True}
    net = taonet.up("subnet.toml", overrides=slow)
    net.epochs(3)

    assert net["owner"].uid == 0
    assert shares(net) == pytest.approx(SHARES, abs=0.001), net.explain()
