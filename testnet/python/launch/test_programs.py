"""The miner and the validator under bad requests, bad answers, restarts and errors of the chain."""

import json
import socket
import subprocess
import sys
import time
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from importlib import import_module
from threading import Thread

import bittensor as bt
import pytest
from bittensor.wallets import Keypair
from conftest import until

BODY = b'{"question": [[0, 1, 4, 9, 16]]}'
OK = b"HTTP/1.1 200 OK\r\n"


def wallet(net, name):
    return bt.Wallet(name, path=net.run("run", "--neuron", name)["environment"]["BT_WALLET_PATH"])


def test_the_miner_answers_only_signed_fresh_requests_of_validators(taonet):
    validators = [{"name": name, "stake": stake, "command": False} for name, stake in [("judge", 5000), ("small", 5)]]
    net = taonet.up("subnet.toml", overrides={"subnet.0.validators": validators, "subnet.0.miners.lazy.command": False})
    judge = wallet(net, "judge")

    def sign(key=judge, to="smart", body=BODY, age=0):
        request = {"method": "POST", "path": "/forward", "body": body, "receiver_ss58": net[to].hotkey}
        return bt.http_auth.sign(key, **request, nonce_ns=time.time_ns() - age * 10**9)

    def send(headers, body=BODY):
        with closing(HTTPConnection(net["smart"].axon, timeout=60)) as connection:
            connection.request("POST", "/forward", body, headers)
            response = connection.getresponse()
            return f"{response.status} {response.read().decode()}"

    assert send(used := sign()) == '200 {"answer": [25]}'
    assert send(used).startswith('401 {"error": "this nonce was already accepted')
    assert send({}).startswith('401 {"error": "missing')
    assert send(sign(age=11)).startswith('401 {"error": "nonce is older')
    assert send(sign(age=-600)).startswith('401 {"error": "nonce is more')
    assert send(sign(to="lazy")).startswith('401 {"error": "request was signed for a different')
    assert send(sign(body=b"{}")).startswith('401 {"error": "signature does not verify')
    assert net["small"].validator_permit
    for key in (Keypair.create_from_uri("//stranger"), wallet(net, "lazy"), wallet(net, "small")):
        assert send(sign(key)).startswith("403")
    for length in ("-1", "many", "40000", "9" * 5000):
        assert send({"Content-Length": length}, b"").startswith("413")
    assert send(sign(body=b"[]"), b"[]").startswith("500")

    assert send(used := sign()).startswith("200")
    net.restart("smart")
    assert send(used).startswith("401")
    assert send(sign()).startswith("200")


@contextmanager
def miner_that_sends(first, for_ever=b""):
    def serve():
        with suppress(OSError), listener.accept()[0] as connection:
            while (part := connection.recv(4096)) and not part.endswith(b"}"):
                pass
            connection.sendall(first)
            while for_ever:
                connection.sendall(for_ever)
                time.sleep(0.01)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        Thread(target=serve, daemon=True).start()
        yield f"127.0.0.1:{listener.getsockname()[1]}"


def ask(axon, allow_private=True):
    key = Keypair.create_from_uri("//judge")
    return import_module("validator").RemoteMiner(1, key.ss58_address, "", 0, axon, key, allow_private).ask([])


BAD_ANSWERS = {
    "nothing": [b""],
    "no HTTP": [b"\xff\x1b[2J\n"],
    "an error": [b'HTTP/1.1 500 No\r\n\r\n{"answer": 1}'],
    "no object": [OK + b"\r\n[]"],
    "too deep": [OK + b"\r\n" + b"[" * 30_000],
    "endless": [OK + b"\r\n", b" " * 10_000],
    "endless headers": [b"", b"HTTP/1.1 100 Continue\r\n\r\n"],
    "byte by byte": [OK + b"X: ", b"x"],
    "a negative chunk": [OK + b"Transfer-Encoding: chunked\r\n\r\n-1\r\n", b" " * 10_000],
}


@pytest.mark.parametrize("name", BAD_ANSWERS)
def test_a_bad_answer_counts_as_none(name, monkeypatch):
    monkeypatch.setattr("validator.TIMEOUT_SECONDS", 0.3)
    with miner_that_sends(*BAD_ANSWERS[name]) as axon:
        assert ask(axon) is None


def test_a_private_address_is_asked_only_if_that_is_allowed():
    with miner_that_sends(OK + b'\r\n{"answer": 7}') as axon:
        assert ask(axon, allow_private=False) is None
        assert ask(axon) == 7


def test_the_validator_keeps_its_scores_and_sees_the_miners_as_on_a_sim(taonet, tmp_path):
    chains, scoring, validators = map(import_module, ["chain", "scoring", "validator"])
    idle = {"subnet.0.validators.judge.command": False, "subnet.0.miners.lazy": None}
    net, state = taonet.up("subnet.toml", overrides=idle, params={"weights_version": 2}), tmp_path / "state.json"
    chain = chains.Chain(net.sdk_url, 1, wallet(net, "judge"))

    def restart_and_step():
        validators.Validator(chain, state, allow_private=True).step()
        return json.loads(state.read_text())["averages"][net["smart"].hotkey]

    # Neither refused weights nor a restart repeat a round, or its weights.
    net.set_param("commit_reveal_enabled", False)
    net.epochs(1)
    with pytest.raises(chains.Retry, match="(?i)version"):
        restart_and_step()
    net.set_param("weights_version", 1)
    height = net.height
    assert [restart_and_step(), restart_and_step(), net.height] == [0.3, 0.3, height + 1]
    net.epochs(1)
    assert restart_and_step() == pytest.approx(0.51)

    [remote], seen = validators.Validator(chain, state).miners(chain.read()[0]), []
    sim = taonet.sim("subnet.toml", functions={"judge": seen.extend, "smart": abs, "lazy": abs})
    sim.epochs(1)
    for name in scoring.Miner.__annotations__:
        assert getattr(remote, name) == getattr(net["smart"], name)
        assert getattr(seen[0], name) == getattr(sim["smart"], name)

    state.write_text("{")
    with pytest.raises(SystemExit, match="is damaged"):
        restart_and_step()
    state.unlink()
    net.kill("smart")
    net.epochs(1)
    assert restart_and_step() == 0 < net["smart"].incentive
    net.epochs(1)
    assert net["smart"].incentive == 0
    chain.client.close()


def test_the_programs_outlast_their_node(taonet):
    net = taonet.up("subnet.toml", overrides={"subnet.0.miners.lazy": None})
    # The node is killed while the validator waits for the block of its weights.
    net.epochs(1)
    until(lambda: net.run("query", "status")["mempool"])
    net.kill("n0")
    until(lambda: all("trying again" in net.logs(name) for name in ("judge", "smart")))
    net.restart("n0")
    height = net.height
    net.epochs(2)
    assert net["judge"].last_update > height and net["smart"].incentive == 1


@pytest.mark.parametrize("program", [["miner.py", "--external-ip", "127.0.0.2"], ["validator.py"]])
def test_the_programs_name_a_missing_network_or_wallet(program, monkeypatch):
    def error(*words):
        done = subprocess.run([sys.executable, *program, "--netuid", "1", *words], capture_output=True, text=True)
        assert done.returncode and "Traceback" not in done.stderr
        return done.stderr

    # This user has no wallet, so neither start gets as far as a connection.
    monkeypatch.setenv("BT_NETWORK", "")
    assert "required: --network" in error()
    assert "nobody/hotkeys/default" in error("--subtensor.network", "local", "--wallet.name", "nobody")


def test_the_programs_import_nothing_of_taonet_and_the_scoring_no_chain():
    check = "import sys, scoring; assert 'bittensor' not in sys.modules\n"
    check += "import miner, validator; assert 'taonet' not in sys.modules"
    subprocess.run([sys.executable, "-c", check], check=True)
