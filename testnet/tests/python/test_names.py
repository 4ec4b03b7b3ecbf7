"""On both backends: what a name means in `send`, neurons that run nothing, and what `set_weights` sends."""

import subprocess
import sys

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


def test_a_name_pays_and_is_paid_with_its_coldkey(net):
    transfer = "wallet", "transfer", "-k", "judge", "--amount", 5, "--to"
    for name in "ann", "rig", "both", "zoe", "kid":
        before = net.balance(name)
        net.send(*transfer, f"{name}.hot")
        assert (net.balance(name), net.balance(f"{name}.hot")) == (before, 5)

        net.send(*transfer, name)
        net.send(*transfer, f"{name}.cold")
        net.send("dev", "fund", name, 1)
        assert net.balance(name) == pytest.approx(before + 11)

    net.send("stake", "transfer", "-u", 1, "-k", "judge", "--dest=ann", "--amount", 500)
    assert net.stake("ann", "judge") == pytest.approx(500, rel=0.01)


def test_a_transfer_between_two_names_of_one_coldkey_is_refused(net):
    for sender, receiver in ("ann", "ann"), ("rig", "kid"), ("farm", "rig"):
        with pytest.raises(TaonetError, match=rf"(?s)pay itself.*{receiver}\.hot.*{receiver}\.cold"):
            net.transfer(sender, receiver, 1)

    net.transfer("ann", "ann.hot", 1)
    assert net.balance("ann.hot") == 1


def test_a_name_stakes_to_its_own_hotkey_with_its_coldkey(net):
    for name, signer in ("rig", ["-k", "rig"]), ("kid", ["--key=kid"]):
        net.send("stake", "add", "-u", 1, "--amount", 3, *signer)
        assert net.stake("farm", name) > 0


def test_a_transfer_to_the_senders_own_coldkey_is_refused(net):
    for sender, receiver in ("kid.cold", "kid"), ("rig", "kid"), ("kid", "kid.cold"):
        with pytest.raises(TaonetError, match="`kid.hot` for .* `kid.cold` for"):
            net.send("wallet", "transfer", "-k", sender, "--to", receiver, "--amount", 1)


def test_a_name_follows_its_neuron_to_a_new_coldkey(net):
    net.register("sold")
    net.send("wallet", "swap-coldkey", "execute", "//buyer", "-k", "sold")
    before = net.balance("buyer")
    net.send("dev", "fund", "sold", 2)
    assert net.balance("buyer") == net.balance("sold") == pytest.approx(before + 2)


def test_the_name_of_an_account_is_no_neuron(net):
    net.fund("owner", 1)
    net.send("wallet", "associate-hotkey", "-k", "owner", "-H", "owner")
    net.send("stake", "add", "-u", 1, "-k", "judge", "-H", "owner", "--amount", 3)
    assert net.stake("judge", "//owner") > 0


def test_a_neuron_named_like_a_coldkey_has_both_keys(net):
    net.register("owner")
    before = net.balance("owner")
    net.send("dev", "fund", "owner", 1)
    net.send("dev", "fund", "owner.cold", 2)
    net.send("dev", "fund", "owner.hot", 4)
    assert net.balance("owner") == pytest.approx(before + 3)

    net.send("stake", "add", "-u", 1, "-k", "judge", "-H", "owner", "--amount", 3)
    assert net.stake("judge", "owner") > 0


def test_the_name_of_a_node_means_its_account_until_a_neuron_takes_it(net):
    before = net.balance("bob")
    net.fund("n0", 4)
    assert net.balance("n0") == net.balance("bob") == pytest.approx(before + 4, abs=0.01)

    assert net.register("n0").name == "n0"
    assert net.balance("n0") == net.balance("//n0") < 1000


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


def test_set_weights_sends_zeros(net):
    net.set_weights("judge", {"ann": 1})
    net.set_weights("judge", {"ann": 0})
    assert not net.weights()["judge"]

    net.set_param("min_allowed_weights", 2)
    net.set_weights("judge", {"ann": 1, "rig": 0})
    assert net.weights()["judge"] == {"ann": 1}


def test_set_weights_commits_nothing_that_would_be_dropped(net):
    net.set_param("commit_reveal_enabled", True)
    net.set_param("min_allowed_weights", 2)
    height = net.height
    with pytest.raises(TaonetError, match="WeightVecLengthIsLow"):
        net.set_weights("judge", {"ann": 1})
    assert net.height == height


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
