"""A fork means its subnet, and dumps of hyperparameters go back in."""

import json
import subprocess
from dataclasses import make_dataclass

import pytest
from taonet import Taonet, TaonetError

MINE = {
    "name": "mine",
    "netuid": 64,
    "tempo": 5,
    "validators": [{"name": "judge", "stake": 1000, "command": False}],
    "miners": [{"name": "one", "command": False}, {"name": "two", "command": False}],
}
PLAIN = {"network": {"authorities": 1}, "subnet": [{"name": "s", "params": {"weights_set_rate_limit": 3}}]}

# The form of `btcli` 8. Its values are the chain's integers.
OLD = {"kappa": 40000, "max_weight_limit": 65535, "tempo": 360, "min_difficulty": 2**64 - 1, "min_burn": 1}
OLD |= {"weights_rate_limit": 100, "activity_cutoff": 20000, "registration_allowed": False, "bonds_moving_avg": 800000}
# SDK 9 adds these. A real subnet may have values that no call could set today.
NEW = OLD | {"alpha_sigmoid_steepness": 200.0, "user_liquidity_enabled": False, "max_validators": 300}


@pytest.fixture(scope="module")
def fork(tmp_path_factory):
    """The file of a fork of subnet 64, from a network that has a subnet 1 too."""
    file = tmp_path_factory.mktemp("fork") / "fork.toml"
    with Taonet() as starter:
        source = starter.up({"network": {"authorities": 1}, "subnet": [{"name": "first"}, MINE]})
        source.set_weights("judge", {"one": 1, "two": 3}, netuid=64)
        command = ["taonet", "fork", source.sdk_url, "--netuid", "64"]
        file.write_bytes(subprocess.check_output(command, env=source.environment()))
    return file


def test_every_default_is_the_forked_subnet(taonet, fork, tmp_path):
    net = taonet.up(None, "--fork", fork, "--nodes", "1")
    before = net.subnet().epochs
    net.epochs(4)
    assert net.subnet().epochs == net.subnet(netuid=64).epochs == before + 4
    assert (len(net.metagraph().neurons), len(net.metagraph(1).neurons), net.params()["tempo"]) == (3, 0, 5)
    assert "tempo" not in net.params(None) and "subnet 64" in net.explain().lower()
    hotkey = net.metagraph()[2].hotkey
    assert hotkey in net and net[hotkey].incentive == pytest.approx(0.75, abs=0.001)
    assert net.register("late").uid == 3 and net.run("net", "add", "idle", "--miner", "--run", "")["netuid"] == 64
    assert net.run("subnets", "show")["subnet"]["netuid"] == net.run("explain", "epoch")["netuid"] == 64
    assert net.run("wait", "epoch", 4)["epoch"] >= 4
    assert '"netuid":64' in net.report(tmp_path / "report.html").read_text(encoding="utf-8")
    afar = {"PATH": net.environment()["PATH"], "TAONET_HOME": str(tmp_path)}
    command = ["taonet", "--json", "--rpc", net.run("status")["nodes"][0]["rpc"], "subnets", "show"]
    assert json.loads(subprocess.check_output(command, env=afar))["subnet"]["netuid"] == 64
    saved = taonet.up(state=net.save(tmp_path / "saved.taonet"))
    assert len(saved.metagraph().neurons) == 5


def test_a_subnet_without_epochs_is_refused(taonet, fork):
    net = taonet.up(None, "--fork", fork, "--nodes", "1")
    height = net.height
    for attempt in [
        lambda: net.epochs(4, 1),
        lambda: net.epochs(4, netuid=1, wait=False),
        lambda: net.run("wait", "epoch", "--netuid", 1, "--timeout", 5),
    ]:
        with pytest.raises(TaonetError, match="subnet 1 runs no epochs"):
            attempt()
    assert net.height == height


def test_netuid_chooses_the_default_among_the_subnets_of_a_genesis(taonet):
    genesis = taonet.up({"network": {"authorities": 1}, "subnet": [{"name": "first"}, MINE]}).folder("n0").parent
    net = taonet.up(None, "--fork", genesis / "genesis.toml", "--netuid", "64", "--nodes", "1")
    assert len(net.metagraph().neurons) == 3


def test_epochs_that_are_put_off_still_run(taonet):
    subnets = [{"name": name, "tempo": 5} for name in ("a", "b", "c")]
    net = taonet.up({"network": {"authorities": 1, "params": {"max_epochs_per_block": 1}}, "subnet": subnets})
    net.epochs(1, netuid=3)
    assert net.subnet(3).epochs == 1


def sdk_10(values):
    rows = {name: value for name, value in values.items() if name != "kappa"}
    rows |= {"rho": None, "hyperparameters": {"kappa": values["kappa"], "max_weights_limit": 65535}}
    return make_dataclass("SubnetHyperparameters", list(rows))(**rows)


def btcli_9(values):
    return [{"hyperparameter": name, "value": value, "normalized_value": "-"} for name, value in values.items()]


@pytest.mark.parametrize("dump", [OLD, NEW, sdk_10(NEW), btcli_9(NEW)], ids=["old", "new", "SDK 10", "btcli 9"])
def test_a_dump_goes_into_params(taonet, dump, capfd):
    params = taonet.sim(PLAIN, params=dump).params()
    expected = {"min_burn": 1e-9, "min_difficulty": 2**64 - 1, "bonds_moving_average": 0.8}
    expected |= {"weights_set_rate_limit": 100}
    expected |= {} if dump is OLD else {"alpha_sigmoid_steepness": 2.0, "max_allowed_validators": 300}
    assert {name: params[name] for name in expected} == expected
    assert params["kappa"] == pytest.approx(40000 / 65535, abs=1e-5)
    said = " ".join(capfd.readouterr().err.split())
    assert "activity_cutoff = 20000 has no effect" in said and "`activity_cutoff_factor = 55556`" in said


def test_a_dump_goes_into_a_description_and_into_a_file(taonet, tmp_path):
    file = tmp_path / "network.toml"
    rows = "".join(f"{name} = {value}\n" for name, value in NEW.items())
    file.write_text(f'network.authorities = 1\n[[subnet]]\nname = "s"\n[subnet.params]\n{rows}')
    params = taonet.sim(PLAIN, params=NEW).params()
    assert taonet.sim({"subnet": [{"name": "s", "params": NEW}]}).params() == params == taonet.sim(file).params()
    assert taonet.up(file).params() == params
    assert taonet.sim(PLAIN, params={"max_weight_limit": 1.0, "max_burn": 50}).params()["max_burn"] == 50


def test_what_a_dump_has_from_another_release_is_ignored_with_a_note(taonet, capfd):
    other = {"max_weight_limit": 455, "user_liquidity_enabled": True, "quadratic_voting_power": 1}
    assert taonet.sim(PLAIN, params=NEW | other).params() == taonet.sim(PLAIN, params=NEW).params()
    assert " ".join(capfd.readouterr().err.split()).count("of this dump is ignored") == len(other)


@pytest.mark.parametrize(
    ("change", "says"),
    [
        ({"epoch_consensus": 1}, "needs a newer runtime"),
        ({"yuma_version": 3, "yuma3_enabled": False}, "also set as"),
        ({"kapa": 1}, "did you mean `kappa`"),
    ],
)
def test_a_dump_that_cannot_hold_is_refused(taonet, change, says):
    with pytest.raises(TaonetError, match=says):
        taonet.sim(PLAIN, params=NEW | change, runtime=425)
