"""On both backends: what a name means in `send`, neurons that run nothing, and warnings that fail no test."""

import re
import subprocess
import sys
import warnings
from contextlib import contextmanager

import pytest
from taonet import Network, TaonetError

pytestmark = pytest.mark.filterwarnings("error::UserWarning")


@pytest.fixture(scope="module", params=["up", "sim"])
def net(request, taonet_module):
    both = {"name": "both", "command": False}
    first = {
        "name": "first",
        "tempo": 10,
        "validators": [{"name": "judge", "stake": 5000, "command": False}],
        "miners": [{"name": "ann", "command": False}, {"name": "rig", "command": False, "coldkey": "farm"}, both],
    }
    description = {"network": {"authorities": 1}, "subnet": [first, {"name": "second", "miners": [both]}]}
    net = getattr(taonet_module, request.param)(description)
    net.register("zoe")
    net.register("kid", "farm")
    return net


@contextmanager
def advised(pattern):
    """Expects one warning that is shown, although warnings are errors."""
    with warnings.catch_warnings(record=True) as caught:
        yield
    [warning] = caught
    assert re.search(pattern, str(warning.message))


def test_funds_for_a_hotkey_warn_and_name_the_coldkey(net):
    transfer = "wallet", "transfer", "-k", "judge.cold", "--amount", 5, "--to"
    for name in "ann", "rig", "both", "zoe", "kid":
        before = net.balance(name)
        with advised(f"hotkey of {name},.* {name}.cold.* {name}.hot"):
            net.send(*transfer, name)
        net.send(*transfer, f"{name}.hot")
        assert net.balance(name) == before

        net.send(*transfer, f"{name}.cold")
        net.transfer("judge", name, 1)
        assert net.balance(name) == pytest.approx(before + 6)

    with advised("hotkey of ann"):
        net.send("dev", "fund", "ann", 1)
    with advised("hotkey of ann"):
        net.send("stake", "transfer", "-u", 1, "-k", "judge.cold", "-H", "judge", "--dest", "ann", "--amount", 500)
    with advised("hotkey of judge"):
        net.send("stake", "transfer", "-u", 1, "-k", "judge.cold", "-H", "judge.hot", "--dest=judge", "--amount", 400)


def test_a_hotkey_that_cannot_pay_names_its_coldkey(net):
    net.send("dev", "fund", "kid.hot", 1)
    stake = "stake", "add", "-u", 1, "-H", "judge", "--amount", 3

    for name, error_name in ("rig", "CannotPayFee"), ("kid", "NotEnoughBalanceToStake"):
        for signer in ["-k", name], [f"--key={name}"]:
            with pytest.raises(TaonetError, match=f"use `-k {name}.cold`") as caught:
                net.send(*stake, *signer)
            assert caught.value.name == error_name
        net.send(*stake, "-k", f"{name}.cold")

    with pytest.raises(TaonetError) as caught:
        net.add_stake("ann", "judge", 10**6)
    assert "hotkey of" not in caught.value.remedy


def test_a_neuron_named_like_a_coldkey_has_both_keys(net):
    net.register("owner")
    before = net.balance("owner")
    net.send("dev", "fund", "owner.cold", 2)
    net.send("dev", "fund", "owner.hot", 3)
    assert net.balance("owner") == pytest.approx(before + 2)


def test_command_false_runs_nothing(net):
    assert net.add_miner("idle", command=False, coldkey="farm").axon is None
    net.add_validator("manual", tao=100, command=False)
    if isinstance(net, Network):
        assert net.replace("ann", "heir", command=False).axon is None

    net.epochs(2)
    assert net.crashed() == [] and "manual" not in net.weights()
    net.set_weights("manual", {"idle": 1})
    assert net.weights()["manual"] == {"idle": 1}

    with pytest.raises(TaonetError, match="the command of yes is True"):
        net.add_miner("yes", command=True)


def test_a_neuron_that_returns_without_a_command_drops_its_function(taonet):
    judge = {"name": "judge", "stake": 5000, "function": lambda miners: {one.name: one.ask() or 0 for one in miners}}
    miners = [{"name": "miner", "count": 2, "function": lambda: 1}]
    sim = taonet.sim({"subnet": [{"name": "s", "tempo": 10, "validators": [judge], "miners": miners}]})
    sim.remove("miner-1")
    sim.add_miner("miner-1", command=False)
    sim.restart("miner-1")
    sim.add_validator("manual", tao=100, command=False)
    sim.epochs(3)
    assert sim.weights() == {"judge": {"miner-2": 1}}


def test_zero_weights_fail_no_test(net):
    with advised("judge are all zero"):
        net.set_weights("judge", {"ann": 0})

    net.set_param("min_allowed_weights", 2)
    with advised("fewer non-zero"):
        net.set_weights("judge", {"ann": 1, "rig": 0})


TYPED = """
from typing import Optional
from taonet import Miner, Network, Reply, Sim

class Bound:
    def commit(self, me: Miner) -> str:
        return me.hotkey

async def ask(miner: Miner) -> Reply:
    miner.ask_within(1).anser  # type: ignore[attr-defined]
    return await miner.ask_within(1)

def test(net: Network, sim: Sim, block: Optional[int]) -> int:
    sim.add_miner("bound", function=Bound())
    net.add_miner("idle", command=False)
    net.blocks(net.params()["tempo"])
    return net.until(lambda: block) + 1
"""


def test_ordinary_code_has_the_right_types(tmp_path):
    mypy = [sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent", "-c", TYPED]
    done = subprocess.run(mypy, cwd=tmp_path, stdout=subprocess.PIPE, text=True)
    assert done.returncode == 0, done.stdout
