"""`taonet localnet`, the entry point of the image that stands in for subtensor-localnet, as a plain process."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import urllib.error
import urllib.request

import bittensor as bt
import pytest

WALLET = "5CiPPseXPECbkjWCa6MnjNokrgYjMqmKndv2rSnekmSK2DjL"


@pytest.fixture
def port():
    return free_ports()


def free_ports():
    """A free port whose two successors are free too."""
    while True:
        with socket.socket() as first, contextlib.suppress(OSError, OverflowError):
            first.bind(("127.0.0.1", 0))
            for step in [1, 2]:
                with socket.socket() as other:
                    other.bind(("127.0.0.1", first.getsockname()[1] + step))
            return first.getsockname()[1]


@pytest.fixture
def run(tmp_path, port):
    @contextlib.contextmanager
    def run(*words, log=None, **environment):
        """Runs the entry point until SIGTERM, as a container engine does. Gives its first line."""
        command = ["taonet", "localnet", "--port", str(port), *words]
        environment = os.environ | {"TAONET_HOME": str(tmp_path)} | environment
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=log, text=True) as process:
            try:
                yield process.stdout.readline()
            finally:
                process.terminate()
        assert process.returncode == 0

    return run


def ask(port, method, *params, **headers):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}", body, {"content-type": "application/json"} | headers)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
        return json.load(answer)["result"]


def test_fast_blocks_on_three_ports_under_any_name(run, port):
    with run("--insecure", "True", BT_DEFAULT_TOKEN_WALLET=WALLET) as line:
        assert line.startswith("Imported #1 ")
        for one in [port, port + 1, port + 2]:
            assert ask(one, "eth_chainId", host="subtensor:9944", origin="http://app.example") == "0x2a"
            with bt.Subtensor(f"ws://127.0.0.1:{one}") as client:
                assert client.query(("System", "Account"), [WALLET])["data"]["free"] == 10**15
                assert client.query(("SubtensorModule", "PendingChildKeyCooldown"), []) == 15


def test_slow_blocks_have_the_parameters_of_the_public_network(run, port):
    with run("False") as line, bt.Subtensor(f"ws://127.0.0.1:{port}") as client:
        assert line.startswith("Imported #1 ")
        assert client.query(("SubtensorModule", "PendingChildKeyCooldown"), []) == 7200
        with pytest.raises(urllib.error.HTTPError, match="403"):
            ask(port, "eth_chainId", host="subtensor:9944")


@pytest.mark.parametrize(
    ("words", "ignored", "slot_ms"),
    [
        ([""], [""], 250),
        (["false", "False"], ["false", "False"], 250),
        (["False", "--base-path", "/data", "--insecure"], ["--base-path", "/data"], 12000),
        (["--no-purge", "--runtime", "495", "False", "--no-purge"], [], 12000),
        (["--rpc-cors=all", "--port", "30334", "--no-purge"], ["--port", "30334"], 250),
        (["--rpc-cors", "https://apps.example"], ["--rpc-cors", "https://apps.example"], 250),
    ],
)
def test_words_without_a_meaning_get_a_note(run, port, tmp_path, words, ignored, slot_ms):
    with (tmp_path / "log").open("w") as log, run(*words, log=log) as line:
        assert line.startswith("Imported #1 ")
        assert ask(port, "system_name") == "taonet"
    notes = [line for line in (tmp_path / "log").read_text().splitlines() if line.startswith("note: ")]
    assert notes == [f'note: the argument "{word}" is ignored, as it is by subtensor-localnet' for word in ignored]
    assert json.loads((tmp_path / "localnet/network.json").read_text())["slot_ms"] == slot_ms


@pytest.mark.parametrize(("runtime", "is_named"), [("425", False), ("608", True)])
def test_the_start_names_the_runtime_for_old_sdks(run, tmp_path, runtime, is_named):
    with (tmp_path / "log").open("w") as log, run("--runtime", runtime, log=log):
        pass
    assert ("--runtime 425 (`runtime = 425` in a file)" in (tmp_path / "log").read_text()) == is_named


def test_a_balance_above_the_supply_gets_a_warning(run, port):
    alice = bt.wallets.Keypair.create_from_uri("//Alice")
    call = bt.calls.Balances.force_set_balance(who=WALLET, new_free=10**19)
    reader, writer = os.pipe()

    with os.fdopen(reader) as console, run(log=writer), bt.Subtensor(f"ws://127.0.0.1:{port}") as client:
        os.close(writer)
        client.submit_call(bt.calls.Sudo.sudo(call=client.compose(call)), alice)
        warning = next(line for line in console if line.startswith("warning:"))
    assert "force_set_balance failed" in warning


def test_the_third_port_may_be_taken(run, port):
    with socket.create_server(("127.0.0.1", port + 2)), run():
        assert ask(port + 1, "system_name") == "taonet"


def test_no_purge_continues_the_chain(run, port):
    def first_block(*words):
        with run(*words):
            return ask(port, "eth_getBlockByNumber", "0x1", False)["hash"]

    assert first_block() == first_block("True", "--no-purge") != first_block()


def test_the_preset_has_both_ports_and_all_past_states(start, port):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "manual", "--sdk-port", str(port))
    network.taonet("dev mine 1100")
    alith = "0xf24FF3a9CF04c71Dbc94D0b566f7A27B94566cac"
    assert [int(ask(one, "eth_getBalance", alith, "0x1"), 16) for one in [port, port + 1]] == [2000 * 10**18] * 2


def test_a_network_file_starts_from_the_preset(start, port, tmp_path):
    file = tmp_path / "network.toml"
    file.write_text('[network]\npreset = "localnet"\nauthorities = 1\nparams = { admin_freeze_window = 0 }\n')
    network = start("--setup", str(file), "--sdk-port", str(port))
    assert ask(port + 1, "eth_chainId") == "0x2a"
    with bt.Subtensor(network.url) as client:
        assert client.query(("Sudo", "Key"), []) == "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"
        assert client.query(("SubtensorModule", "AdminFreezeWindow"), []) == 0
        assert client.query(("SubtensorModule", "Tempo"), [1]) == 100


def test_an_axon_at_loopback_is_refused_until_taonet_starts_a_program(run, port, tmp_path):
    # Tests of SDK 10 import this file for its fixtures.
    from test_sdk_11 import BOB

    def taonet(line):
        environment = os.environ | {"TAONET_HOME": str(tmp_path)}
        return subprocess.run(["taonet", *line.split()], env=environment, capture_output=True, text=True, check=True)

    with run("True"), bt.Subtensor(f"ws://127.0.0.1:{port}") as client:
        client.execute(bt.RegisterSubnet(), BOB).raise_for_failure()
        assert "BT_AXON_EXTERNAL_IP=127.0.0.2\n" in taonet("run").stdout
        serve = bt.ServeAxon(netuid=2, ip="127.0.0.1", port=8091)
        assert client.execute(serve, BOB).error.name == "InvalidIpAddress"
        assert "now accepts axons at 127.0.0.1" in taonet("run -- true").stderr
        client.execute(serve, BOB).raise_for_failure()
        assert taonet("run -- true").stderr == ""


def test_pages_of_other_sites_need_rpc_cors(run, port):
    with run("--rpc-cors", "all"):
        assert ask(port, "eth_chainId", origin="https://apps.example") == "0x2a"
    with run(), pytest.raises(urllib.error.HTTPError, match="403"):
        ask(port, "eth_chainId", origin="https://apps.example")


COMMITS_WEIGHTS = """
import sys, bittensor as bt
alice = bt.wallets.Keypair.create_from_uri("//Alice")
with bt.Subtensor(sys.argv[1]) as client:
    assert client.query(("SubtensorModule", "CommitRevealWeightsEnabled"), [2])
    client.execute(bt.SetWeights(netuid=2, weights={0: 1.0}), alice).raise_for_failure()
"""


def test_weights_that_are_committed_with_only_the_shim_are_revealed(run, port, tmp_path):
    def taonet(command):
        environment = os.environ | {"TAONET_HOME": str(tmp_path)}
        return subprocess.check_output(["taonet", *command.split()], env=environment, text=True).strip()

    url, environment = f"ws://127.0.0.1:{port}", os.environ | {"PYTHONPATH": taonet("shim")}
    with run(), bt.Subtensor(url) as client:
        taonet("subnets create --name mine -k sdk://Alice")
        taonet("dev set-param 2 weights_set_rate_limit 0")
        subprocess.run([sys.executable, "-c", COMMITS_WEIGHTS, url], env=environment, check=True)
        taonet("dev warp --epochs 3 --netuid 2")
        assert client.query(("SubtensorModule", "Weights"), [2, 0]) == [(0, 65535)]
