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


def test_a_saved_network_ignores_no_argument(taonet, tmp_path, capsys):
    description = {"network": {"authorities": 1}, "subnet": [{"name": "s"}]}
    file = taonet.up(description).save(tmp_path / "s.taonet")
    for source, options, arguments, says in [
        (description, [], {"state": file, "runtime": 495}, "saved network's runtime"),
        (None, [], {"state": file, "runtime": 495}, "saved network's runtime"),
        (description, ["--state", str(file)], {"runtime": 495}, "saved network's runtime"),
        (description, [f"--state={file}"], {"params": {"kappa": 0.3}}, "parameters of a saved network"),
        (description, [], {"state": file, "overrides": {"network.revision": 1}}, "saved network's revision"),
    ]:
        with pytest.raises(TaonetError, match=says):
            taonet.up(source, *options, **arguments)
    taonet.up(description, state=file, overrides={"subnet.0.tempo": 77})
    assert "the override subnet.0.tempo has no effect" in capsys.readouterr().err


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
