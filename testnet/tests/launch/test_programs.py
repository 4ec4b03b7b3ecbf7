"""The miner and the validator under bad requests, bad answers, restarts and errors of the chain."""

import asyncio
import json
import socket
import subprocess
import sys
import time
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection
from importlib import import_module
from pathlib import Path
from threading import Event, Thread
from types import SimpleNamespace

import bittensor as bt
import pytest
from bittensor.wallets import Keypair
from conftest import until
from taonet import TaonetError

BODY = b'{"question": [[0, 1, 4, 9, 16]]}'
OK = b"HTTP/1.1 200 OK\r\n"
HERE = Path(__file__).parent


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


def test_the_miners_accept_one_type_of_key_and_publish_another_port(taonet):
    miners = [
        {"name": "smart", "command": "python3 miner.py --external-port 4242", "sdk": True},
        {"name": "example", "command": f"python3 {HERE.parent / 'sdk/neurons/miner_11.py'}", "sdk": True},
    ]
    net = taonet.up("subnet.toml", overrides={"subnet.0.validators.judge.command": False, "subnet.0.miners": miners})
    assert net["smart"].axon == "127.0.0.1:4242"

    def status(name, key):
        port = net.run("run", "--neuron", name)["environment"]["BT_AXON_PORT"]
        body = b'{"question": [[0, 1, 4, 9, 16]], "challenge": [[0, 0]]}'
        headers = bt.http_auth.sign(key, method="POST", path="/", body=body, receiver_ss58=net[name].hotkey)
        with closing(HTTPConnection("127.0.0.1", int(port), timeout=60)) as connection:
            connection.request("POST", "/", body, headers)
            return connection.getresponse().status

    keys = [wallet(net, "judge"), Keypair.create_from_uri("//val-a", bt.wallets.CRYPTO_ED25519)]
    assert [status(name, key) for name in ("smart", "example") for key in keys] == [200, 401, 401, 200]


def test_the_miner_looks_up_no_name_and_logs_an_answer_that_is_no_json(monkeypatch, caplog):
    monkeypatch.delattr("socket.getfqdn")
    key = Keypair.create_from_uri("//judge")
    with import_module("miner").Axon(("127.0.0.1", 0), key.ss58_address, set, "sr25519") as axon:
        axon.validators = {key.ss58_address}
        Thread(target=axon.handle_request, daemon=True).start()
        caplog.set_level("INFO")
        assert ask(f"127.0.0.1:{axon.server_address[1]}") is None
    assert "set is not JSON serializable" in caplog.text and "status 500" in caplog.text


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


def remote(axon, allow_private=True):
    key = Keypair.create_from_uri("//judge")
    return import_module("validator").RemoteMiner(1, key.ss58_address, "", 0, None, axon, key, allow_private)


def ask(axon, allow_private=True, question=()):
    return remote(axon, allow_private).ask(question)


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


def test_an_answer_that_never_ends_times_out_as_on_a_sim():
    with miner_that_sends(*BAD_ANSWERS["byte by byte"]) as axon:
        assert vars(remote(axon).ask_within(0.3, ())) == {"answer": None, "seconds": 0.3, "timed_out": True}


def test_a_question_or_an_answer_that_is_too_large_is_named(caplog):
    caplog.set_level("INFO")
    with miner_that_sends(OK + b'\r\n{"answer": "' + b"x" * 32 * 1024 + b'"}') as axon:
        assert ask(axon) is None and "exceeds 32768 bytes (MAX_BODY" in caplog.text
        with pytest.raises(ValueError, match="a question of 5000016 bytes is too large"):
            ask(axon, question="x" * 5_000_000)


@pytest.fixture
def follow(monkeypatch):
    """Runs `Chain.follow` against a node with blocks of 12 s, without waiting. Returns its pauses and connections."""
    chains = import_module("chain")

    def run(step, block=lambda seconds: seconds // 12, count=8, tempo=360, can_subscribe=True):
        pauses, connections = [], []

        class Node:
            block_time = staticmethod(lambda _: 12)
            block = property(lambda _: block(sum(pauses)))
            __init__ = staticmethod(connections.append)
            close = staticmethod(list)
            epochs = SimpleNamespace(next_epoch_start_block=lambda _: (block(sum(pauses)) // tempo + 1) * tempo)

            def wait_for_block(self, wanted, timeout):
                if not can_subscribe:
                    raise bt.ChainError("too many subscriptions")
                sleep(min(timeout, 12 * (wanted - self.block)))
                if self.block < wanted:
                    raise asyncio.TimeoutError

        def sleep(seconds):
            pauses.append(seconds)

        def counted_step():
            if len(pauses) == count:
                raise InterruptedError
            return step(chain)

        monkeypatch.setattr(bt, "Subtensor", Node)
        monkeypatch.setattr(chains, "time", SimpleNamespace(sleep=sleep, monotonic=lambda: sum(pauses)))
        chain = chains.Chain("local", 1, SimpleNamespace(hotkey=Keypair.create_from_uri("//judge")))
        with pytest.raises(InterruptedError):
            chain.follow(counted_step)
        return pauses, len(connections)

    return run


def raising(error):
    def request(_):
        raise error

    return lambda chain: chain.ask(request)


def test_the_programs_read_once_a_minute_back_off_and_stay_away_when_told(follow):
    steps = []
    assert follow(steps.append, count=10) == ([60] * 10, 1) and len(steps) == 10
    assert follow(steps.append, count=6, tempo=12)[0] == [60, 60, 24] * 2, "a step follows each epoch at once"
    assert follow(lambda chain: chain.last_height + 2, count=3)[0] == [24] * 3, "a step may ask for an earlier one"
    assert follow(raising(OSError()))[0] == [12, 24, 48, 96, 192, 300, 300, 300]
    assert follow(steps.append, can_subscribe=False)[0][:4] == [12, 24, 48, 96]
    assert follow(raising(bt.RpcPolicyError("429", retry_after="60")))[0][:4] == [60, 60, 60, 96]


def test_the_programs_keep_their_connection_after_a_refusal(taonet):
    net = taonet.up("subnet.toml", overrides={"subnet.0.miners.lazy": None})
    net.epochs(1)
    connections = net.traffic("judge").connections

    for fault, hit in [({"fail_next": 1}, "failed"), ({"limit": 1, "per": "2s"}, "limited")]:
        retries = net.logs("judge", lines=999).count("trying again")
        net.link("judge", **fault)
        net.until(lambda retries=retries: net.logs("judge", lines=999).count("trying again") > retries, timeout=180)
        assert getattr(net.traffic("judge").hits, hit) > 0

        net.heal("judge")
        net.until(lambda healed=net.height: net["judge"].last_update > healed, timeout=180)
        assert net.traffic("judge").connections == connections


def test_the_programs_leave_a_node_that_stands_still_or_never_answers(follow, monkeypatch, caplog):
    assert follow(lambda _: None, block=lambda _: 7, count=6)[1] == 2 and "has been at block 7 for 180 s" in caplog.text
    monkeypatch.setattr("chain.STALL_SECONDS", 0.5)
    assert follow(lambda chain: chain.ask(lambda _: Event().wait()), count=1)[1] == 2
    assert "did not respond within 0.5 s" in caplog.text


def test_a_private_address_is_asked_only_if_that_is_allowed():
    with miner_that_sends(OK + b'\r\n{"answer": 7}') as axon:
        assert ask(axon, allow_private=False) is None
        assert ask(axon) == 7


def test_the_validator_keeps_its_scores_and_sees_the_miners_as_on_a_sim(taonet, tmp_path, caplog):
    chains, scoring, validators = map(import_module, ["chain", "scoring", "validator"])
    idle = {"subnet.0.validators.judge.command": False, "subnet.0.miners.lazy": None}
    net, state = taonet.up("subnet.toml", overrides=idle, params={"weights_version": 2}), tmp_path / "state.json"
    chain = chains.Chain(net.sdk_url, 1, wallet(net, "judge"))

    def restart_and_step():
        validators.Validator(chain, state, allow_private=True).step()
        return json.loads(state.read_text())["averages"][net["smart"].hotkey]

    # Neither refused weights nor a restart repeat a round, or its weights.
    net.epochs(1)
    with pytest.raises(chains.Retry, match="needs version 2, but this validator has 1; update this program"):
        restart_and_step()
    net.set_param("commit_reveal_enabled", False)
    net.set_param("weights_version", 1)
    height = net.height
    assert [restart_and_step(), restart_and_step(), net.height] == [0.3, 0.3, height + 1]
    net.epochs(1)
    assert restart_and_step() == pytest.approx(0.51)

    [real], seen = validators.Validator(chain, state).miners(chain.read()[0]), []
    sim = taonet.sim("subnet.toml", functions={"judge": seen.extend, "smart": abs, "lazy": abs})
    sim.epochs(1)
    assert real.owner_uid == seen[0].owner_uid == net["owner"].uid == 0
    for name in scoring.Miner.__annotations__.keys() - {"owner_uid"}:
        assert getattr(real, name) == getattr(net["smart"], name)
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
    net.set_param("weights_set_rate_limit", 100)
    caplog.set_level("INFO")
    allowed = net["judge"].last_update + 100
    assert validators.Validator(chain, state, allow_private=True).step() == allowed
    assert f"rate limit prevents setting weights until block {allowed}" in caplog.text
    chain.client.close()


def test_a_sim_and_the_validator_burn_the_emission_when_all_miners_fall_silent(taonet):
    scoring, miner = import_module("scoring"), import_module("miner")
    functions = {"judge": scoring.Scoring(), "smart": miner.forward, "lazy": miner.lazy}

    for net in taonet.sim("subnet.toml", functions=functions), taonet.up("subnet.toml"):
        net.epochs(3)
        assert net["smart"].incentive > net["lazy"].incentive > 0

        # The squared averages are rounded to 0 after 21 rounds, and the reveal takes two more epochs.
        net.kill("smart", "lazy")
        net.epochs(24)
        assert [net[name].incentive for name in ("owner", "smart", "lazy")] == [1, 0, 0], net.explain()
        assert net["owner"].withheld == pytest.approx(net["owner"].emission) and net["owner"].emission > 0


@pytest.mark.filterwarnings("ignore:.*gives weight to its own UID")
@pytest.mark.parametrize("absent", [["smart", "lazy"], ["smart", "lazy", "owner"]], ids=" ".join)
def test_the_validator_sets_weights_before_any_miner_serves(taonet, absent):
    net = taonet.up("subnet.toml", overrides={f"subnet.0.miners.{name}": None for name in absent})
    net.epochs(3)
    assert net.events("TimelockedWeightsRevealed", since=1)
    assert "owner" in absent or net["owner"].incentive == 1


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
    # The nonce of the lost weights was used again, so the next ones did not wait for them.
    assert "did not respond" not in net.logs("judge", lines=999)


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


def test_a_validator_that_replaces_its_python_path_keeps_the_shim(taonet):
    command = "PYTHONPATH=. python3 validator.py --allow-private-ips"
    net = taonet.up("subnet.toml", overrides={"subnet.0.validators.judge.command": command})
    net.epochs(2)
    assert net.events("TimelockedWeightsRevealed")


def test_a_validator_without_the_shim_fails(taonet):
    command = "TAONET_SHIM= PYTHONPATH=. python3 validator.py --allow-private-ips"
    with pytest.raises(TaonetError, match="judge: its program has loaded the SDK without taonet's shim") as caught:
        taonet.up("subnet.toml", overrides={"subnet.0.validators.judge.command": command})
    assert "PYTHONPATH=$PYTHONPATH:" in caught.value.remedy
