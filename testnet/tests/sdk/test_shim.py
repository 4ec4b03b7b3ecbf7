"""The shim beside innocent code, and beside a library that it does not support."""

import asyncio
import json
import os
import subprocess
import sys
import warnings
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from conftest import PIN, PINNED
from test_timelocks import CLIENT, ask, library, other_chain
from websockets.asyncio.client import ClientConnection
from websockets.sync.client import connect

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
package = import_module("taonet")

LIBRARY = library.__name__.replace("_", "-")
OUR_FAULT = f"taonet's shim does not work with {LIBRARY} {version(LIBRARY)} .*round 1 is too old"

# A release of the library that rejects the shim's arguments, but not those of a program.
STRICT_LIBRARY = f"""
import taonet_timelocks, {library.__name__} as library
real = taonet_timelocks.Timelocks.loaded[library.__name__].real
def encrypt_at_round(data, reveal_round):
    raise ValueError(f"round {{reveal_round}} is too old")
real["encrypt_at_round"] = encrypt_at_round
"""

SWALLOWS = """
try:
    library.encrypt(b"answer", 5)
except Exception:
    pass
"""


@pytest.fixture
def taonet(tmp_path):
    with package.Taonet(tmp_path) as taonet:
        yield taonet


@pytest.fixture
def net(taonet):
    return taonet.up(None, "--bare", "--nodes", "1", *PIN)


def with_miner(folder, code, command="python3 miner.py"):
    (folder / "miner.py").write_text(code)
    miner = {"name": "ann", "sdk": True, "command": command}
    return {**PINNED, "network": {"authorities": 1}, "subnet": [{"name": "shim", "miners": [miner]}]}


@pytest.mark.parametrize("then", ["signal.pause()", "os.system('taonet axon commit -u 1 --data x')"])
def test_a_library_that_rejects_the_shim_fails_the_start_although_the_program_swallows_that(taonet, then):
    network = with_miner(taonet.folder, f"import os, signal{STRICT_LIBRARY}{SWALLOWS}{then}")
    with pytest.raises(package.TaonetError, match=f"ann: {OUR_FAULT}") as caught:
        taonet.up(network, timeout="10min")
    assert "fault of taonet" in caught.value.remedy and LIBRARY in caught.value.remedy


@pytest.mark.filterwarnings("ignore:the working folder has changed")
def test_it_fails_a_running_test_until_the_program_is_restarted_with_a_sound_library(taonet):
    start = "import os, signal, time\nos.system('taonet axon commit -u 1 --data x')\n"
    wait = f"while not os.path.exists({str(taonet.folder / 'go')!r}): time.sleep(0.05)"
    net = taonet.up(with_miner(taonet.folder, f"{start}{wait}{STRICT_LIBRARY}{SWALLOWS}signal.pause()"))

    (taonet.folder / "go").touch()
    with pytest.raises(package.TaonetError, match=OUR_FAULT):
        net.until(lambda: False)
    with pytest.raises(package.TaonetError, match=OUR_FAULT) as caught:
        net.check()
    assert "fault of taonet" in caught.value.remedy

    (taonet.folder / "miner.py").write_text(f"{start}signal.pause()")
    net.restart("ann")
    net.check()


def swallow_a_fault(monkeypatch):
    timelocks = import_module("taonet_timelocks").Timelocks.loaded[library.__name__]
    monkeypatch.setattr(timelocks, "real", dict(timelocks.real))
    exec(STRICT_LIBRARY + SWALLOWS, {})


def test_it_fails_the_test_in_whose_own_process_it_happens(net, monkeypatch):
    for step in net.check, lambda: net.until(lambda: False, timeout=5), lambda: net.blocks(1):
        swallow_a_fault(monkeypatch)
        with pytest.raises(package.TaonetError, match=OUR_FAULT):
            step()


def test_it_does_not_fail_a_later_test(monkeypatch):
    with pytest.raises(AssertionError), package.Taonet() as first:
        first.up(None, "--bare", "--nodes", "1", *PIN)
        swallow_a_fault(monkeypatch)
        raise AssertionError

    with package.Taonet() as second:
        second.up(None, "--bare", "--nodes", "1", *PIN).check()


def test_it_fails_a_with_block_that_checks_nothing(monkeypatch):
    with pytest.raises(package.TaonetError, match=OUR_FAULT), package.Taonet() as taonet:
        taonet.up(None, "--bare", "--nodes", "1", *PIN)
        timelocks = import_module("taonet_timelocks").Timelocks.loaded[library.__name__]
        monkeypatch.setattr(timelocks, "real", dict(timelocks.real))
        exec(STRICT_LIBRARY + SWALLOWS, {})


def test_a_programs_own_bad_arguments_and_a_node_that_is_down_are_no_fault_of_the_shim(net):
    with pytest.raises(TypeError):
        library.encrypt("no bytes", 5)
    with pytest.raises(OverflowError):
        library.encrypt(b"answer", -5)
    if CLIENT in (10, 11):
        with pytest.raises(OverflowError):
            library.get_encrypted_commit_v2([70_000], [1], 0, 0, 0, 0, 20, 5, 5, 1, 12.0, bytes(32))

    net.kill("n0")
    with pytest.raises(RuntimeError, match="found no running network"):
        library.encrypt(b"answer", 5)
    net.restart("n0")
    assert library.encrypt(b"answer", 5)[1] == net.height + 5
    net.check()


@pytest.mark.parametrize(
    "message",
    [
        {"method": "price", "params": {"chain_id": 1, "transaction_id": 2}},
        {"method": "transactionSubscribe"},
        {"method": "state_update"},
        {"method": "log", "params": [{"jsonrpc": "2.0", "method": "chain_getHeader"}]},
    ],
)
def test_a_programs_own_api_is_no_chain(net, message):
    sealed, _ = library.encrypt(b"answer", 5)
    with other_chain(answers_http=False) as (url, received), connect(url) as own:
        own.send(json.dumps({"jsonrpc": "2.0", **message}))
        own.recv()
        ask(own, "answer", sealed.hex())
        assert library.encrypt(b"answer", 5)[1] == net.height + 5 and len(received) == 2


def test_a_request_in_a_batch_is_recognized_however_it_is_spelled(net):
    text = '[{"method": "price"}, {"jsonrpc": "2.0", "method" : "state\\u005fgetStorageAt"}]'
    with other_chain(answers_http=False) as (url, received), connect(url) as other:
        with pytest.raises(RuntimeError, match="not taonet"):
            other.send(text)
    assert received == []


def test_a_connection_can_be_mocked(net):
    connection = MagicMock(spec=ClientConnection)
    asyncio.run(connection.send("text"))
    connection.send.assert_awaited_once_with("text")


ASYNC_METHODS = """
import inspect, sys, bittensor, websockets.asyncio.client, websockets.sync.client
for name, module in sorted(sys.modules.items()):
    if name.startswith(("async_substrate", "asyncio", "bittensor", "turbobt", "websockets")):
        classes = [one for one in list(vars(module).values()) if inspect.isclass(one) and one.__module__ == name]
        for owner in [module, *classes]:
            for key in dir(owner):
                if inspect.iscoroutinefunction(inspect.getattr_static(owner, key, None)):
                    print(name, owner.__name__, key)
"""


def test_whatever_is_async_stays_async(net, tmp_path):
    def listed(variables):
        words = [sys.executable, "-c", ASYNC_METHODS]
        return set(subprocess.check_output(words, env=variables, text=True).splitlines())

    plain = listed({"HOME": os.environ["HOME"]})
    of_neuron = {"TAONET_FAILURE_FILE": str(tmp_path / "note"), "TAONET_MAX_SLEEP_MS": "1000"}
    assert "websockets.asyncio.client ClientConnection send" in plain
    assert plain - listed(net.environment() | of_neuron) == set()


VALIDATOR = """
import os, sys, time
sys.path.append({tests!r})
import test_timelocks as here

here.WALLET = here.bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
while True:
    try:
        # A timelock while the node is down, and then weights for the UID in the file.
        here.library.encrypt(b"", 1)
        client = here.connected(os.environ["BT_CHAIN_ENDPOINT"])
        try:
            client.set_weights({{int(open({favourite!r}).read()): 1.0}})
        finally:
            client.close()
    except Exception as error:
        print("failed:", error)
    time.sleep(1)
"""


def test_a_validator_under_commit_reveal_survives_the_restart_of_its_node(taonet):
    favourite = taonet.folder / "favourite"
    favourite.write_text("1")
    code = VALIDATOR.format(tests=str(Path(__file__).parent), favourite=str(favourite))
    (taonet.folder / "validator.py").write_text(code)
    subnet = {
        "name": "restarts",
        "tempo": 10,
        "params": {"commit_reveal_enabled": True, "weights_set_rate_limit": 0},
        "validators": [{"name": "judge", "stake": "10000", "sdk": True, "command": "python3 validator.py"}],
        "miners": [{"name": name, "uid": uid, "command": False} for uid, name in enumerate(["ann", "ben"], 1)],
    }
    net = taonet.up({**PINNED, "network": {"authorities": 1}, "subnet": [subnet]}, share="favourite")
    net.epochs(2)
    assert net["ann"].incentive == 1

    net.kill("n0")
    while "found no running network" not in net.logs("judge", lines=200):
        assert net.crashed() == []
    favourite.write_text("2")
    net.restart("n0")
    net.epochs(4)
    assert net["ben"].incentive == 1
    net.check()


SDK_MINER = f"import os, signal, {library.__name__}\nos.system('taonet axon commit -u 1 --data x')\nsignal.pause()"


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux shows the libraries of a process")
@pytest.mark.parametrize("command", ["PYTHONPATH=. python3 miner.py", "python3 -c pass && python3 -I miner.py"])
def test_a_program_that_loads_the_sdk_without_the_shim_fails(taonet, command):
    """This environment has no wheel."""
    network = with_miner(taonet.folder, SDK_MINER, command)
    with pytest.raises(package.TaonetError, match="ann: its program has loaded the SDK without taonet's") as caught:
        taonet.up(network).check()
    assert "PYTHONPATH=$PYTHONPATH:" in caught.value.remedy
    for started in taonet.networks:
        started.may_crash("ann")


@pytest.mark.parametrize(
    "start",
    [
        "subprocess.run([sys.executable, '-I', 'miner.py'])",
        "os.fork() and sys.exit(); import miner",
        "del os.environ['PYTHONPATH']; import miner",
    ],
)
def test_a_program_that_has_the_shim_may_start_helpers_fork_or_change_its_variables(taonet, start):
    (taonet.folder / "start.py").write_text(f"import os, subprocess, sys; {start}")
    with warnings.catch_warnings():
        warnings.simplefilter("error", UserWarning)
        taonet.up(with_miner(taonet.folder, SDK_MINER, "python3 start.py")).check()
