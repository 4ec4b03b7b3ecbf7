"""The typed methods. Each test runs on a network of processes and on a Sim, both shared by the module."""

import subprocess
from dataclasses import asdict

import numpy
import pytest
from taonet import Network, TaonetError


def judge(miners):
    return {miner.uid: miner.ask() or 0 for miner in miners}


@pytest.fixture(scope="module", params=["up", "sim"])
def net(request, taonet_module, tmp_path_factory):
    folder = tmp_path_factory.mktemp("api") / "mood"
    subprocess.run(["taonet", "init", "--python", folder], check=True)
    overrides = {
        "subnet.0.validators.judge.function": judge,
        "subnet.0.miners.smart.function": lambda: 1,
        "subnet.0.miners.lazy.function": lambda: 0.5,
        "subnet.0.validators.manual": {"stake": 10.5, "command": False},
    }
    net = getattr(taonet_module, request.param)(folder / "subnet.toml", overrides=overrides, params={"kappa": 0.6})
    net.epochs(2)
    return net


def test_weights_bonds_scores_and_history(net):
    assert net.weights() == {"judge": pytest.approx({"smart": 2 / 3, "lazy": 1 / 3}, abs=0.001)}
    bonds = net.bonds()["judge"]
    assert 0 < bonds["smart"] < 1 and 0 < bonds["lazy"] < 1
    # A program may have missed the first epoch.
    assert isinstance(net, Network) or bonds["smart"] == pytest.approx(2 * bonds["lazy"], rel=0.01)
    scores = {(one.validator, one.miner): one.score for one in net.scores()}
    assert scores == {("judge", "smart"): 1, ("judge", "lazy"): 0.5}
    rows, subnet = net.history(epochs=2), net.subnet()
    assert [row.epoch for row in rows] == [subnet.epochs - 1] * 4 + [subnet.epochs] * 4
    assert (rows[-1].height, rows[-1].name, rows[-1].incentive) == (subnet.last_epoch, "lazy", net["lazy"].incentive)
    assert asdict(rows[-1])["price"] == net.metagraph().price == subnet.price
    assert subnet.price == pytest.approx(subnet.pool_tao / subnet.pool_alpha)


def test_an_unknown_event_name_is_refused(net):
    for name, hint in [("EpochRun", "`EpochRan`"), ("kappaset", "`KappaSet`"), ("ParamSet", "its own"), ("", "all")]:
        with pytest.raises(TaonetError, match=f"there is no event named `{name}`\n.*{hint}"):
            net.events(name)

    assert net.events("EpochRan") and net.events("NetworkPruned") == net.events("TempoSet") == []


def test_root_has_no_history(net):
    for read in (net.history, net.payments):
        with pytest.raises(TaonetError, match="root has no epochs"):
            read(0)


def test_counts_and_netuids_may_come_from_numpy(net):
    one, before = numpy.int64(1), net.subnet().epochs
    net.epochs(one, netuid=one)
    assert {row.epoch for row in net.history(one, epochs=one)} == {before + 1}


def test_a_name_has_64_characters_as_in_a_network_file(net):
    name, address = "long-" + "x" * 59, net["judge"].coldkey
    assert net.register(name).name == name
    assert net.balance(name) == net.balance(f"//{name}") > 0
    assert net.balance(address) == net.balance("judge") and net.balance("BOB") == net.balance("//Bob")
    for wrong in (name + "x", address[:-1], "ab" * 31, "0x12"):
        with pytest.raises(TaonetError):
            net.fund(wrong, 1)


def test_money_moves_in_tao(net):
    start = net.height
    net.transfer("alice", "zoe", 20.1)
    assert net.balance("zoe") == 20.1
    net.add_stake("zoe", "judge", 10)
    bought = net.stake("zoe", "judge")
    assert bought == pytest.approx(10 / net.subnet().price, rel=0.01)
    net.move_stake("zoe", "judge", "manual", 5)
    net.remove_stake("zoe", "manual", 2)
    stakes = {stake.neuron: stake.alpha for stake in net.stakes() if stake.owner == "zoe"}
    assert stakes == pytest.approx({"judge": bought - 5, "manual": 3}, abs=0.01)
    (added,) = net.events("StakeAdded", since=start)[:1]
    assert (added.height, added.fields["coldkey"], added.fields["tao_in"]) == (start + 2, "zoe", 10)
    receipt = net.send("stake", "remove", "-u", 1, "-k", "judge.cold", "-H", "judge", "--amount", 1)
    assert receipt["height"] == net.height and "StakeRemoved" in [event["name"] for event in receipt["events"]]
    with pytest.raises(TaonetError) as failed:
        net.transfer("zoe", "bob", 1000)
    assert failed.value.name == "InsufficientBalance"


def test_the_issuance_counts_new_tao(net):
    before = net.issuance()
    net.blocks(1)
    assert net.issuance() - before == pytest.approx(1, abs=0.001)

    # This takes another block.
    net.fund("whale", 500)
    assert net.issuance() - before == pytest.approx(502, abs=0.001)
    if isinstance(net, Network):
        assert net.issuance() == net.run("query", "economy")["issuance"] / 1e9


def test_parameters_registration_and_weights_by_hand(net):
    assert net.params()["kappa"] == pytest.approx(0.6, abs=1e-4) and net.params()["tempo"] == 10
    net.set_param("min_burn", 0.25)
    net.set_param("tx_rate_limit", 7)
    assert (net.params()["min_burn"], net.params(None)["tx_rate_limit"]) == (0.25, 7)
    assert "new" not in net
    assert net.register("new").uid == net["new"].uid == 4
    assert net.events("NeuronRegistered")[-1].fields["hotkey"] == "new"
    net.set_weights("manual", {"new": 3, "smart": 1})
    assert net.weights()["manual"] == pytest.approx({"new": 0.75, "smart": 0.25}, abs=0.001)


def test_an_epoch_in_which_no_miner_scores_and_one_without_weights(net):
    net.kill("smart", "lazy")
    net.epochs(2)
    if isinstance(net, Network):
        assert net.weights().get("judge", {}) == {} and net["smart"].incentive == 0
    else:
        # `Chain.set_weights` sends zeros, but SDK 11 and a Sim do not.
        net.may_lose_weights("judge")
        assert net["smart"].incentive == pytest.approx(2 / 3, abs=0.001)
    net.kill("judge")
    net.blocks(1)
    start = net.height
    net.epochs(1, wait=False)
    assert net.events("WeightsSet", since=start + 1) == []


def test_the_earlier_tests_have_left_nothing(net):
    assert net.balance("zoe") == 0 and "new" not in net and net.params()["min_burn"] != 0.25
    net.epochs(2)
    assert net["smart"].incentive == pytest.approx(2 / 3, abs=0.001), net.explain()


def test_names_mean_the_keys_of_the_sdk_where_neurons_have_them(taonet, tmp_path, capfd):
    (tmp_path / "n.toml").write_text("""
[[subnet]]
name = "s"
owner = "olga"
validators = [
    { name = "ann", stake = 100, command = false },
    { name = "val", stake = 50, coldkey = "mallory", command = false },
]
miners = [{ name = "own", coldkey = "olga", command = false }]
[[subnet]]
name = "t"
validators = [{ name = "ann", stake = 70, command = false }]
""")
    net = taonet.up(tmp_path / "n.toml")
    assert (net.stake("mallory", "val"), net.stake("ann"), net.stake("ann", netuid=2)) == (50, 100, 70)
    net.set_weights("ann", {"own": 1})
    assert net.weights()["ann"] == {"own": 1}
    net.remove("val")
    net.transfer("bob", "mallory", 5)
    assert net.balance("val") == net.balance("sdk://mallory") == 1_005
    net.remove_stake("val", "val", 1)
    assert "is read as" not in capfd.readouterr().err
    net.balance("olga")
    assert "sdk://olga" in capfd.readouterr().err
    net.transfer("//mallory", "bob", 1)
    assert "sdk://mallory" in capfd.readouterr().err


@pytest.mark.parametrize("start", ["up", "sim"])
def test_notes_say_how_the_input_was_read(start, taonet, tmp_path, capfd):
    (tmp_path / "n.toml").write_text('[[subnet]]\nname = "Text"\nvalidators = [{ name = "ann", stake = 100 }]\n')
    net = getattr(taonet, start)(tmp_path / "n.toml")
    assert "`Text`" in capfd.readouterr().err
    net.transfer("alice", "bob", 1)
    net.epochs(1)
    assert capfd.readouterr().err == ""
    net.transfer("alice", "//bob", 1)
    assert "//bob is not //Bob" in capfd.readouterr().err
