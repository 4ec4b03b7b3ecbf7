"""Networks are saved, resumed and grown."""

import json
import shutil
import subprocess

import pytest
from taonet import Taonet, TaonetError


def test_a_saved_network_continues_elsewhere_with_the_programs_of_a_network_file(taonet, subnet, tmp_path):
    with Taonet() as first:
        net = first.up("subnet.toml")
        net.fund("zoe", 7)
        net.epochs(2)
        file, height, bonds = net.save("mood.taonet"), net.height, net.bonds()
    assert b"miner.py" not in file.read_bytes()
    colleague = shutil.move(subnet, tmp_path / "colleague")
    without_lazy = {"subnet.0.miners.lazy.command": False}
    net = taonet.up(colleague / "subnet.toml", state=colleague / file, overrides=without_lazy)
    assert net.height >= height and net.balance("zoe") == 7 and net.bonds()["judge"].keys() == bonds["judge"].keys()
    net.epochs(2)
    assert net["smart"].incentive == 1 and net["lazy"].incentive == 0, net.explain()
    with pytest.raises(TaonetError, match="set_param"):
        taonet.up("subnet.toml", state=file, params={"kappa": 0.3})


def test_a_saved_network_ignores_no_argument(taonet, tmp_path):
    subnet = {"name": "s", "miners": [{"name": "one", "command": False}]}
    description = {"network": {"authorities": 1}, "subnet": [subnet]}
    file = taonet.up(description).save(tmp_path / "s.taonet")
    for source, options, arguments, says in [
        (description, [], {"state": file, "runtime": 608}, "saved network's runtime"),
        (None, [], {"state": file, "runtime": 608}, "saved network's runtime"),
        (description, ["--state", str(file)], {"runtime": 608}, "saved network's runtime"),
        (description, [f"--state={file}"], {"params": {"kappa": 0.3}}, "parameters of a saved network"),
        (description, [], {"state": file, "overrides": {"network.revision": 1}}, "saved network's revision"),
    ]:
        with pytest.raises(TaonetError, match=says):
            taonet.up(source, *options, **arguments)

    ignored = {"tempo": 77, "netuid": 5, "params.kappa": 0.3, "miners.one.uid": 3, "miners.two": {"command": False}}
    for key, value in ignored.items():
        with pytest.raises(TaonetError, match=f"the override subnet.0.{key} has no effect"):
            taonet.up(description, state=file, overrides={f"subnet.0.{key}": value})

    overrides = {"subnet.0.max_sleep": "1s", "subnet.0.miners.one": {"command": "sleep 600", "wait": False}}
    assert taonet.up(description, state=file, overrides=overrides).run("status")["neurons"][0]["state"] == "running"


def test_an_override_of_a_new_network_has_its_effect_or_is_refused(taonet):
    subnet = {"name": "s", "tempo": 10, "miners": [{"name": "one", "command": False}]}
    description = {"network": {"authorities": 1}, "subnet": [subnet]}
    for path, value in [("network.link.latency_ms", 500), ("subnet.0.miners.one.joins", 5)]:
        with pytest.raises(TaonetError, match=f"the override {path} has no effect on a network of processes"):
            taonet.up(description, overrides={path: value})
    for path, value, arguments in [
        ("subnet.0.tempo", 50, {"params": {"tempo": 30}}),
        ("runtime", 608, {"runtime": 425}),
    ]:
        with pytest.raises(TaonetError, match=f"the override {path} has no effect, because"):
            taonet.up(description, overrides={path: value}, **arguments)

    net = taonet.up(description, overrides={"subnet.0.params.tempo": 50}, params={"kappa": 0.3})
    assert net.subnet().tempo == 50


def test_nodes_and_authorities_join_and_leave_a_running_network(taonet):
    net = taonet.up(None, "--bare", "--nodes", "1")
    assert [net.add_node(), net.add_node(authority=True)] == ["n1", "n2"]
    net.fund("zoe", 7)
    nodes = net.run("status")["nodes"]
    assert {node["name"]: node["authority"] for node in nodes} == {"n0": True, "n1": False, "n2": True}
    assert {node["height"] for node in nodes} == {net.height}
    net.remove("n0", "n1")
    net.transfer("zoe", "bob", 1)
    assert [(node["name"], node["rpc"]) for node in net.run("status")["nodes"]] == [("n2", net.rpc)]


def test_up_with_a_name_creates_or_resumes_and_ignores_no_option(tmp_path, monkeypatch):
    def run(*words):
        return json.loads(subprocess.run(["taonet", "--json", *words], stdout=subprocess.PIPE).stdout)

    monkeypatch.setenv("TAONET_HOME", str(tmp_path))
    options = "--detach", "--bare", "--nodes", "1", "--sdk-port", "0", "--blocks", "instant"
    try:
        assert run("up", "--name", "lab", *options)["resumed"] is False
        run("dev", "fund", "//zoe", "7")
        run("down", "--keep")
        assert "error" in run("up", "--detach", "-n", "lab", "--nodes", "8")
        assert run("up", "--detach", "-n", "lab")["resumed"] is True
        assert [network["id"] for network in run("ls")] == ["lab"]
        assert run("query", "account", "//zoe")["balance"] == 7 * 10**9
    finally:
        run("down", "lab")
