"""Faults for one neuron, as the official SDK meets them. The test itself is the program, at the neuron's address."""

import json
import subprocess
import sys
import time
from http.client import HTTPConnection
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from types import SimpleNamespace

import bittensor as bt
import pytest
from conftest import PINNED
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import connect

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
taonet = import_module("taonet")

IS_11 = version("bittensor").startswith("11.")
Keypair = import_module("bittensor.wallets" if IS_11 else "bittensor_wallet").Keypair
BOB, ZED = map(Keypair.create_from_uri, ["//Bob", "//Zed"])
SUBNET = {"name": "s", "validators": [{"name": "judge", "stake": 10_000, "command": False}]}

pytestmark = pytest.mark.usefixtures("only_this_computer")


@pytest.fixture(scope="module")
def shared():
    with taonet.Taonet() as starter:
        network = starter.up(PINNED | {"network": {"authorities": 1}, "subnet": [SUBNET]})
        network.run("dev", "blocks", "instant")
        yield network


@pytest.fixture
def net(shared):
    yield shared
    shared.heal()


def as_judge(net, *words):
    command = ["taonet", "run", "--neuron", "judge", "--", *words]
    return subprocess.check_output(command, env=net.environment(), text=True, timeout=120).strip()


@pytest.fixture(scope="module")
def url(shared):
    own = as_judge(shared, "printenv", "BT_CHAIN_ENDPOINT")
    assert own.startswith("ws://127.0.0.1:") and own != shared.sdk_url
    return own


def request(method, *params):
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})


def ask(socket, method, *params):
    socket.send(request(method, *params))
    return json.loads(socket.recv(timeout=60))


def transfer(client):
    """Sends one TAO to Zed. Returns the error, or nothing."""
    try:
        if IS_11:
            done = client.execute(bt.Transfer(dest_ss58=ZED.ss58_address, amount_tao=1), BOB)
        else:
            wallet = SimpleNamespace(name="w", coldkey=BOB, coldkeypub=BOB, unlock_coldkey=lambda: BOB)
            done = client.transfer(wallet, ZED.ss58_address, bt.Balance.from_tao(1))
    except Exception as error:
        return str(error)
    return "" if getattr(done, "success", done) else str(done)


def until(is_reached):
    deadline = time.monotonic() + 120
    while not is_reached():
        assert time.monotonic() < deadline
        time.sleep(0.1)


def test_a_cut_closes_connections_and_refuses_new_ones(net, url):
    with connect(url) as socket, connect(net.sdk_url) as other:
        net.link("judge", cut=True)
        with pytest.raises(ConnectionClosed):
            socket.recv(timeout=60)
        with pytest.raises(Exception, match="(?i)reset|valid HTTP|closed|close frame"):
            connect(url)
        assert ask(other, "system_name")["result"] == "taonet"
    assert net.traffic("judge").hits.cut >= 2
    net.heal("judge")
    with bt.Subtensor(url) as client:
        assert not transfer(client)


@pytest.mark.parametrize("fault", ["mute", "stall"])
def test_a_silent_connection_answers_after_the_heal(net, url, fault):
    with connect(url) as socket:
        net.link("judge", **{fault: True})
        before = net.traffic("judge")
        socket.send(request("system_name"))
        until(lambda: net.traffic("judge").hits.muted > before.hits.muted)
        assert net.traffic("judge").requests == before.requests
        if fault == "stall":
            with connect(url) as new:
                assert ask(new, "system_name")["result"] == "taonet"
        with pytest.raises(TimeoutError):
            socket.recv(timeout=0)
        net.heal("judge")
        assert json.loads(socket.recv(timeout=60))["result"] == "taonet"


def test_a_slow_link_delays_both_directions(net, url):
    net.link("judge", latency=0.05, jitter="10ms", loss=0.001)
    assert net.traffic("judge").faults == ["latency 50 ms ± 10 ms, loss 0.1 %"]
    with connect(url, max_size=None) as socket, connect(net.sdk_url, max_size=None) as other:
        start = time.monotonic()
        assert ask(socket, "state_getMetadata") == ask(other, "state_getMetadata")
        assert time.monotonic() - start >= 0.08


def test_requests_over_the_limit_are_told_how_long_to_wait(net, url):
    net.link("judge", limit=2, per="1h")
    with connect(url) as socket:
        assert "result" in ask(socket, "system_name")
        error = ask(socket, "system_name")["error"]
        assert error["code"] == -32005 and 0 < error["data"]["retry_after"] <= 3600
    with pytest.raises(InvalidStatus) as refused:
        connect(url)
    assert refused.value.response.status_code == 429 and int(refused.value.response.headers["Retry-After"]) > 0
    http = HTTPConnection(url.removeprefix("ws://"), timeout=60)
    http.request("POST", "/", request("system_name"), {"Content-Type": "application/json"})
    response = http.getresponse()
    assert response.status == 429 and int(response.headers["Retry-After"]) > 0
    http.close()


def test_the_sdk_knows_the_limit(net, url):
    expected = bt.RpcPolicyError if IS_11 else Exception
    with bt.Subtensor(url) as client:
        assert not transfer(client)
        net.link("judge", limit=0, per="1h")
        with pytest.raises(expected, match="(?i)rate limit") as on_socket:
            client.block if IS_11 else client.get_current_block()
    with pytest.raises(expected, match="429") as on_handshake, bt.Subtensor(url) as client:
        client.block if IS_11 else client.get_current_block()
    assert not IS_11 or all(0 < int(one.value.retry_after) <= 3600 for one in [on_socket, on_handshake])


def test_old_states_are_discarded(net, url):
    net.blocks(302, wait=False)
    net.link("judge", keep_states=300)
    old = net.height - 301

    def read(address, block):
        with bt.Subtensor(address) as client:
            return client.subnets.metagraph(1, block=block) if IS_11 else client.metagraph(1, block=block)

    with pytest.raises(Exception, match="(?i)discarded"):
        read(url, old)
    # The SDK also reads the version of the block before.
    assert read(url, old + 2) is not None and read(net.sdk_url, old) is not None
    assert net.traffic("judge").hits.discarded > 0


def test_only_the_next_call_fails(net, url):
    with bt.Subtensor(url) as client:
        balance, before = net.balance(ZED.ss58_address), net.traffic("judge")
        net.link("judge", fail_next=1)
        assert net.traffic("judge").faults == ["1 call to fail"]
        assert transfer(client)
        assert not transfer(client)
    after = net.traffic("judge")
    assert (after.hits.failed - before.hits.failed, after.calls - before.calls, after.faults) == (1, 2, [])
    assert net.balance(ZED.ss58_address) == balance + 1
    assert [call.result for call in net.calls(BOB.ss58_address)][-2:] == ["refused", "executed"]


def test_a_new_runtime_version_is_announced_and_the_sdk_follows(net, url):
    def spec(socket, *block):
        return ask(socket, "state_getRuntimeVersion", *block)["result"]["specVersion"]

    with bt.Subtensor(url) as client, connect(url) as socket, connect(url) as watcher, connect(net.sdk_url) as other:
        assert not transfer(client)
        ask(watcher, "state_subscribeRuntimeVersion")
        old, block = spec(socket), ask(socket, "chain_getFinalizedHead")["result"]
        net.link("judge", upgrade=True)
        net.blocks(1, wait=False)
        announced = [json.loads(watcher.recv(timeout=60))["params"]["result"]["specVersion"] for _ in range(2)]
        assert announced == [old, spec(socket)] and spec(socket) > old == spec(socket, block) == spec(other)
        # SDK 9 and 10 sign for the version of the block before, and SDK 11 asks for it every twelve seconds.
        error = transfer(client)
        assert (IS_11 and not error) or net.traffic("judge").hits.outdated == 1, error
        net.blocks(1, wait=False)
        until(lambda: not transfer(client))


def test_a_program_that_names_the_common_address_is_led_to_its_own(net, url):
    before = net.traffic("judge")
    program = f"import bittensor as bt\nwith bt.Subtensor({net.sdk_url!r}) as client: client.block"
    as_judge(net, "python", "-c", program)
    after = net.traffic("judge")
    assert after.connections > before.connections and after.json_rpc_requests > before.json_rpc_requests
    assert after.peak_per_minute >= after.peak_per_second > 0 < after.requests_per_second
    until(lambda: net.traffic("judge").open_connections == 0)


def test_the_questions_of_the_shim_meet_no_fault(net, url):
    net.link("judge", cut=True)
    assert int(as_judge(net, "python", "-c", f"import taonet_chains; print(taonet_chains.height_of({url!r}))")) > 0
