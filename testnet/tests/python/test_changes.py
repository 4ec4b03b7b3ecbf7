"""Neurons join, leave and crash. Each test runs on a network of processes and on a Sim, both shared by the module."""

import json
import re
import subprocess
from datetime import timedelta
from decimal import Decimal
from fractions import Fraction

import pytest
from taonet import Network, TaonetError

SMART = {"command": "python3 miner.py", "function": lambda: 1}
FRAGILE = """
import os, taonet
chain = taonet.Chain()
for metagraph in chain.blocks():
    assert not os.path.exists("{folder}/crash")
    chain.set_weights({1: 1, 2: 0.5})
"""


def judge(miners):
    return {miner.uid: miner.ask() or 0 for miner in miners}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A new subnet. The program fragile.py is a validator that ignores permits, and raises if `crash` exists."""
    folder = tmp_path_factory.mktemp("changes") / "mood"
    subprocess.run(["taonet", "init", "--python", folder], check=True)
    (folder / "fragile.py").write_text(FRAGILE.replace("{folder}", str(folder)))
    return folder


@pytest.fixture(scope="module", params=["up", "sim"])
def net(request, taonet_module, folder):
    functions = {"validators.judge": judge, "miners.smart": SMART["function"], "miners.lazy": lambda: 0.5}
    overrides = {f"subnet.0.{path}.function": function for path, function in functions.items()}
    # No test names this netuid, because the network has no other subnet.
    overrides["subnet.0.netuid"] = 64
    net = getattr(taonet_module, request.param)(folder / "subnet.toml", overrides=overrides)
    net.epochs(2)
    return net


@pytest.fixture
def fragile(net, folder):
    """A second validator, which has earned dividends. Returns the file that makes it crash."""

    def function(miners):
        assert not (folder / "crash").exists()
        return judge(miners)

    net.add_validator("fragile", tao=100, command="python3 fragile.py", function=function)
    net.epochs(3)
    assert net["fragile"].dividends > 0, net.explain()
    yield folder / "crash"
    (folder / "crash").unlink(missing_ok=True)


def test_a_new_validator_buys_its_stake_in_alpha(net):
    for wrong in [{}, {"stake": 1, "tao": 1}, {"stake": 10**9}, {"stake": -1}, {"stake": "much"}]:
        with pytest.raises(TaonetError, match="stake"):
            net.add_validator("buyer", command=False, **wrong)

    net.add_validator("buyer", stake=1000, command=False)
    assert 1000 <= net.stake("buyer") < 1002


def test_a_test_adds_and_removes_neurons_with_their_programs(net):
    late = net.add_miner("late", coldkey="mallory", **SMART)
    assert (late.uid, late.name) == (3, "late") and late.axon
    net.add_validator("second", tao="100 TAO")
    net.remove("lazy")
    net.epochs(3)
    assert [net[name].incentive for name in ("smart", "late", "lazy")] == pytest.approx([0.5, 0.5, 0], abs=0.001)
    assert net.weights()["second"] == net.weights()["judge"] and net.stake("mallory", "late") > 0
    with pytest.raises(TaonetError, match="late|already"):
        net.add_miner("late", **SMART)
    net.remove("late")
    net.epochs(2)
    assert net["late"].incentive == 0 and net.add_miner("late", coldkey="mallory", **SMART).uid == 3
    net.epochs(2)
    assert net["late"].incentive == pytest.approx(0.5, abs=0.001) and net.crashed() == []


def test_a_newcomer_replaces_the_weakest_miner_which_runs_on(net):
    full = {"min_allowed_uids": 2, "max_allowed_validators": 4, "max_allowed_uids": 4}
    for name, value in (full | {"immunity_period": 1, "min_non_immune_uids": 1}).items():
        net.set_param(name, value)
    net.add_miner("filler", **SMART)
    net.epochs(2)
    assert net.add_miner("new", **SMART).uid == 2 and "lazy" not in net
    net.epochs(2)
    assert net["new"].incentive == pytest.approx(1 / 3, abs=0.001) and net.crashed() == []


def test_a_validator_that_may_crash_stops_alone_and_becomes_inactive(net, fragile):
    net.may_crash("fragile")
    net.set_param("activity_cutoff_factor", 1)
    fragile.touch()
    net.epochs(4)
    assert net.crashed() == ["fragile"] and not net["fragile"].active and net["smart"].incentive > 0.6
    fragile.unlink()
    net.restart("fragile")
    net.epochs(2)
    assert net.crashed() == [] and net["fragile"].active


def test_another_crash_fails_with_its_traceback_and_the_test_can_continue(net, fragile):
    fragile.touch()
    with pytest.raises((TaonetError, AssertionError), match="crash"):
        net.epochs(3)
    net.kill("fragile")
    net.epochs(1)
    with pytest.raises(TaonetError, match="no neuron fragil\n"):
        net.may_crash("fragil")


def test_a_validator_works_again_after_it_has_lost_its_permit(net):
    net.add_validator("second", tao=100)
    net.epochs(2)
    net.set_param("max_allowed_validators", 1)
    net.epochs(2)
    assert not net["second"].validator_permit
    net.set_param("max_allowed_validators", 2)
    net.epochs(2)
    assert net["second"].dividends > 0 and net.crashed() == []


def test_values_have_the_forms_of_flags_and_files(net):
    address = net["smart"].coldkey
    for tao in ("1_000", "100 TAO", "500 rao", 0.1 + 0.2, Decimal("0.7"), Fraction(1, 4)):
        net.fund("zoe", tao)
    assert net.balance("zoe") == net.balance("//zoe") == net.balance("zoe.cold") == 1101.2500005
    assert net.balance(address) == net.balance("smart") > 0
    for account in (address[:-1], "0x1234", "no such name"):
        with pytest.raises(TaonetError):
            net.transfer("zoe", account, 1)
    for value, read in [("60%", 0.6), (1, 1), (0.25, 0.25), ("32767 raw", 0.5)]:
        net.set_param("kappa", value)
        assert net.params()["kappa"] == read
    net.blocks(1, timeout="2min")
    net.blocks(1, timeout=timedelta(minutes=2))
    with pytest.raises(TaonetError, match="5ms"):
        net.blocks(1, timeout="5")


def test_the_report_is_one_call(net, tmp_path):
    net.register("new")
    net.epochs(1)
    page = net.report(tmp_path / "report.html", "Who earns?").read_text(encoding="utf-8")
    data = json.loads(re.search(r'<script id="recording"[^>]*>(.*?)</script>', page)[1])
    epochs = data["recording"]["subnets"]["64"]["epochs"]
    assert [epoch["index"] for epoch in epochs] == list(range(1, net.subnet().epochs + 1))
    shown = {neuron["name"]: neuron["incentive"] for neuron in epochs[-1]["neurons"]}
    assert shown == pytest.approx({neuron.name: neuron.incentive for neuron in net.metagraph()}, abs=0.001)
    assert (data["about"], data["participants"]["judge"]["role"]) == ("Who earns?", "validator")


def test_a_shared_network_has_its_first_neurons_again(net):
    net.epochs(2)
    assert {neuron.name: round(neuron.incentive, 2) for neuron in net.metagraph()} == {
        "judge": 0,
        "smart": 0.67,
        "lazy": 0.33,
    }
    if isinstance(net, Network):
        assert [one["name"] for one in net.run("status")["neurons"]] == ["judge", "smart", "lazy"]


def test_a_switch_of_commit_reveal_does_not_crash_a_validator_whose_weights_are_on_their_way(taonet, folder):
    net = taonet.up(folder / "subnet.toml", overrides={"subnet.0.validators.judge.command": "python3 fragile.py"})
    for is_on in [not net.params()["commit_reveal_enabled"], net.params()["commit_reveal_enabled"]]:
        net.epochs(1)
        net.set_param("commit_reveal_enabled", is_on)
        net.epochs(2)
    assert net.crashed() == []
