"""The calls of a network share a child process, and behave as if each had its own."""

import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from taonet import TaonetError

IDLE = {"network": {"authorities": 1}, "subnet": [{"name": "s", "miners": [{"name": "m", "command": False}]}]}


@pytest.fixture(scope="module")
def net(taonet_module):
    return taonet_module.up(IDLE)


def test_calls_start_no_process(net, monkeypatch):
    start = net.height
    monkeypatch.setattr(subprocess, "Popen", lambda line, **_: pytest.fail(f"{line} was started"))
    net.checkpoint("poor")
    net.fund("zoe", 5)
    net.add_stake("zoe", "m", 1)
    net.epochs(1)
    assert net.stake("zoe", "m") > 0 and "Epoch" in net.explain() and net.logs() and net.governance().account
    assert net.run("subnets", "show", "s") == net.run("subnets", "show", 1)
    net.revert("poor")
    assert (net.height, net.balance("zoe"), net.crashed()) == (start, 0, [])


def test_each_call_has_its_notes_its_error_and_the_current_folder(net, capsys, tmp_path, monkeypatch):
    for _ in range(2):
        net.run("wallet", "balance", "//alice")
        assert capsys.readouterr().err.count("//alice is not //Alice") == 1
    for words, sentence in [("dev revert never", "checkpoint `never`"), ("dev mine x", "invalid value")]:
        with pytest.raises(TaonetError, match=sentence):
            net.run(*words.split())
    monkeypatch.chdir(tmp_path)
    net.run("save", "here.taonet")
    assert (tmp_path / "here.taonet").is_file()


def test_the_same_child_answers_after_an_error_without_its_notes(net, capsys, monkeypatch):
    net.run("status")
    started, popen = [], subprocess.Popen
    monkeypatch.setattr(subprocess, "Popen", lambda line, **options: started.append(line) or popen(line, **options))
    for _ in range(2):
        with pytest.raises(TaonetError, match="unknown key `nobody`"):
            net.run("tx", "transfer", "--key", "//alice", "--to", "nobody", "--amount", 1)
        assert capsys.readouterr().err.count("//alice is not //Alice") == 1
        net.run("wallet", "balance", "//Bob")
        assert capsys.readouterr().err == ""
    assert started == []


def test_a_call_that_fails_holds_the_network_no_longer(taonet):
    net = taonet.up(IDLE, blocks="instant", sync=True)
    env = net.environment()
    with ThreadPoolExecutor() as threads:
        mining = threads.submit(net.run, "dev", "mine", 1_000_000)
        while [node["blocks"] for node in net.run("dev", "blocks")] != ["manual"]:
            assert not mining.done()
        net.run("kill", "n0")
        assert mining.exception().name == "StillHeld"
    # Another process must see that nobody is at work, although the child that mined is still there.
    for words in "restart n0", "dev mine 1":
        subprocess.run(["taonet", *words.split()], env=env, check=True)
    assert [node["blocks"] for node in net.run("dev", "blocks")] == ["instant"]


def test_a_waiting_call_holds_up_no_other(net):
    with ThreadPoolExecutor() as threads:
        sent = threads.submit(net.run, "tx", "transfer", "--to", "//zoe", "--amount", 1)
        while not sent.done():
            net.blocks(1)
        assert sent.result()["height"] and net.balance("zoe") == 1


def test_after_a_timeout_blocks_are_made_as_before(taonet):
    net = taonet.up(IDLE, blocks="instant", sync=True)
    with pytest.raises(TaonetError, match="is still waiting"):
        net.blocks(100_000, timeout=0.3)
    assert [node["blocks"] for node in net.run("dev", "blocks")] == ["instant"]


def test_threads_that_share_a_signer_all_succeed(net):
    net.fund("payer", 100)

    def work(number: int) -> None:
        net.fund(f"user{number % 4}", 2)
        net.transfer("payer", "payee", 1)

    with ThreadPoolExecutor(8) as threads:
        list(threads.map(work, range(24)))
    assert [net.balance(name) for name in ["user0", "user1", "user2", "user3", "payee"]] == [12, 12, 12, 12, 24]
