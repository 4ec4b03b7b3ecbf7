"""Timelocked weights and commitments with each client: the SDK in its releases 9, 10 and 11, and turbobt.

The network comes from the pytest plugin, so this process has the shim.
"""

import asyncio
import json
import subprocess
import sys
import threading
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib import import_module
from importlib.metadata import version
from importlib.util import find_spec
from pathlib import Path
from types import SimpleNamespace

import bittensor as bt
import pytest
from conftest import PIN
from websockets.sync.client import connect
from websockets.sync.server import serve

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
Taonet = import_module("taonet").Taonet

CLIENT = "turbobt" if find_spec("turbobt") else int(version("bittensor").split(".")[0])
Keypair = import_module("bittensor_wallet" if find_spec("bittensor_wallet") else "bittensor.wallets").Keypair
library = import_module("bittensor_core" if CLIENT == 11 else "bittensor_drand")
KEY = Keypair.create_from_uri("//judge")
HOTKEY, TEMPO = KEY.ss58_address, 20
# SDK 10.5 cannot read a revealed text of fewer than 32 bytes.
MODEL, NEWER = (f"https://models.example/{name}/weights.bin" for name in ("first", "second"))
WALLET = SimpleNamespace(hotkey=KEY, coldkey=KEY, coldkeypub=KEY, unlock_hotkey=lambda: KEY)
JOIN_AS_VALIDATOR = [
    f"subnets register -u 1 -k //Bob -H {HOTKEY}",
    f"stake add -u 1 -k //Bob -H {HOTKEY} --amount 5000",
    "dev set-param 1 kappa 100raw",
    "dev set-param 1 weights_set_rate_limit 0",
]


class Sdk:
    """Releases 9 and 10."""

    def __init__(self, url):
        self.client = bt.Subtensor(url)

    def close(self):
        self.client.close()

    def set_weights(self, weights):
        outcome = self.client.set_weights(WALLET, netuid=1, uids=list(weights), weights=list(weights.values()))
        assert outcome[0], outcome

    def commit(self, text, blocks):
        outcome = self.client.set_reveal_commitment(WALLET, 1, text, blocks_until_reveal=blocks)
        assert outcome[0], outcome

    def revealed(self):
        return [text for _, text in self.client.get_all_revealed_commitments(1).get(HOTKEY, ())]


class Sdk11(Sdk):
    def set_weights(self, weights):
        self.client.execute(bt.SetWeights(netuid=1, weights=weights), WALLET).raise_for_failure()

    def publish(self, *fields):
        call = bt.calls.Commitments.set_commitment(netuid=1, info={"fields": [list(fields)]})
        self.client.submit_call(call, WALLET, signer="hotkey").raise_for_failure()

    def commit(self, text, blocks):
        sealed, reveal_round = library.get_encrypted_commitment(text, blocks)
        self.publish({"TimelockEncrypted": {"encrypted": sealed, "reveal_round": reveal_round}})

    def query(self, item, *keys):
        pallet, name = item.split(".")
        return self.client.query(getattr(getattr(bt.storage, pallet), name), list(keys))

    def payloads(self):
        revealed = self.query("Commitments.RevealedCommitments", 1, HOTKEY) or []
        return [bytes.fromhex(data[2:]) if data.startswith("0x") else data.encode() for data, _ in revealed]

    def revealed(self):
        return [payload[1:].decode() for payload in self.payloads()]


class Turbobt:
    def __init__(self, url):
        self.loop = asyncio.new_event_loop()
        self.client = import_module("turbobt").Bittensor(url, wallet=WALLET)
        self.loop.run_until_complete(self.client.__aenter__())

    def close(self):
        self.loop.run_until_complete(self.client.__aexit__(None, None, None))
        self.loop.close()

    def run(self, use):
        return self.loop.run_until_complete(use(self.client.subnet(1)))

    def set_weights(self, weights):
        self.run(lambda subnet: subnet.weights.commit(weights))

    def commit(self, text, blocks):
        self.run(lambda subnet: subnet.commitments.set_revealed(text, blocks))

    def revealed(self):
        return [one["data"] for one in self.run(lambda subnet: subnet.commitments.fetch_revealed()).get(HOTKEY, [])]


def connected(url):
    return {11: Sdk11, "turbobt": Turbobt}.get(CLIENT, Sdk)(url)


@pytest.fixture(scope="module")
def started():
    """Subnet 1 has commit-reveal on, and the key of this file has enough stake to make the consensus."""
    with Taonet() as taonet:
        net = taonet.up(None, "--bare", "--nodes", "1", *PIN, blocks="instant")
        for command in [
            *JOIN_AS_VALIDATOR,
            "dev set-param 1 commit_reveal_enabled 1",
            "dev warp --epochs 1",
            "dev checkpoint ready",
        ]:
            net.run(*command.split())
        net.may_lose_weights(HOTKEY)
        yield net


@pytest.fixture
def net(started):
    """The network right after its first epoch."""
    started.revert("ready")
    return started


@pytest.fixture
def client(net):
    client = connected(net.sdk_url)
    yield client
    client.close()


def height(net):
    return int(net.run("query", "status")["height"])


def mine_to(net, block):
    net.run("dev", "mine", block - height(net))


def waiting(net):
    return net.run("weights", "commits", "-u", 1).get("timelocked", [])


def events(net, block):
    return [event["name"] for event in net.run("query", "block", block)["events"]]


def test_weights_open_after_the_epoch_and_count_in_the_next(net, client):
    client.set_weights({3: 0.25, 4: 0.75})
    [commit] = waiting(net)
    opens = max(int(commit["round"]), 2 * TEMPO)
    # SDK 9 and turbobt predict epochs at fixed multiples of tempo + 1, as they do on the public network.
    assert opens == (2 * TEMPO + 3 if CLIENT in (10, 11) else 2 * (TEMPO + 1) - 2 + 3)
    net.run("dev", "warp", "--epochs", 1)
    assert f"is hidden until block {opens}, which is too late for this epoch" in " ".join(net.explain().split())
    assert net.metagraph().neurons[4].incentive == 0
    mine_to(net, opens - 1)
    assert waiting(net) == [commit]
    net.run("dev", "mine", 1)
    assert waiting(net) == [] and "TimelockedWeightsRevealed" in events(net, opens)
    net.run("dev", "warp", "--epochs", 1)
    neurons = net.metagraph().neurons
    assert (neurons[3].incentive, neurons[4].incentive) == pytest.approx((0.25, 0.75), abs=0.001)


def test_a_commit_below_the_stake_threshold_is_refused(net, client):
    net.run("dev", "set-param", "stake_threshold", 10**15)
    with pytest.raises(Exception, match=r"Custom error: 1\b|NotEnoughStakeToSetWeights|stake weight is below"):
        client.set_weights({3: 1.0})
    assert waiting(net) == []


def test_a_revert_hides_again_what_was_revealed(net, client):
    client.commit(MODEL, 5)
    client.set_weights({3: 1.0})
    net.checkpoint("sealed")
    for _ in range(2):
        assert len(waiting(net)) == 1 and client.revealed() == []
        net.run("dev", "warp", "--epochs", 2)
        assert waiting(net) == [] and client.revealed() == [MODEL]
        assert net.metagraph().neurons[3].incentive == 1
        net.revert("sealed")


def test_a_commitment_opens_after_its_blocks(net, client):
    start = height(net)
    client.commit(MODEL, 5)
    mine_to(net, start + 4)
    assert client.revealed() == []
    net.run("dev", "mine", 1)
    assert client.revealed() == [MODEL]
    client.commit(NEWER, 2)
    net.run("dev", "mine", 1)
    assert client.revealed() == [MODEL, NEWER]


def test_explain_names_a_commit_that_was_dropped_and_one_that_expired(net, client):
    client.set_weights({3: 1.0})
    net.run("dev", "set-param", 1, "weights_version_key", 10**12)
    net.run("dev", "warp", "--epochs", 2)
    assert "was dropped in block 43" in (said := " ".join(net.explain().split())), said
    assert "IncorrectWeightVersionKey" in said
    net.run("dev", "set-param", 1, "weights_version_key", 0)
    client.set_weights({3: 1.0})
    net.run("dev", "set-param", 1, "tempo", 2)
    net.run("dev", "warp", "--epochs", 2)
    assert "expired before its time lock opened" in " ".join(net.explain().split())


def test_a_program_decrypts_by_itself_once_the_round_has_come(net):
    sealed, reveal_round = library.encrypt(b"answer", 3)
    assert (reveal_round, library.get_latest_round()) == (height(net) + 3, height(net))
    if not hasattr(library, "decrypt_with_signature"):
        with pytest.raises(RuntimeError, match="Install 1.2 or later"):
            library.decrypt(sealed)
        return
    net.run("dev", "mine", 2)
    assert library.decrypt(sealed) is None
    net.run("dev", "mine", 1)
    assert library.decrypt(sealed) == b"answer"


if CLIENT in (10, 11):

    @pytest.mark.parametrize("count", [1, 63, 64, 256])
    def test_weights_are_as_long_as_the_librarys_own_and_have_its_block(net, count):
        real = import_module("taonet_timelocks").Timelocks.loaded[library.__name__].real["get_encrypted_commit_v2"]
        arguments = [list(range(count)), [65_535] * count, 2**40, 100, 0, 1, 100, 20, 120, 1, 12.0, KEY.public_key]
        sealed, block = library.get_encrypted_commit_v2(*arguments)
        assert (len(sealed), block) == (len(real(*arguments)[0]), 203)

    def test_weights_count_on_the_demo() -> None:
        with Taonet() as taonet:
            net = taonet.up(None, "--preset", "demo", "--bare", "--nodes", "4", blocks="instant")
            for command in [*JOIN_AS_VALIDATOR, "dev warp --epochs 1 -u 1"]:
                net.run(*command.split())

            with closing(connected(net.sdk_url)) as client:
                for is_timelocked, weights in [(False, {3: 0.25, 4: 0.75}), (True, {3: 0.6, 4: 0.4})]:
                    net.run("dev", "set-param", 1, "commit_reveal_enabled", int(is_timelocked))
                    client.set_weights(weights)
                    assert bool(waiting(net)) == is_timelocked

                    net.run("dev", "warp", "--epochs", 2, "-u", 1)
                    neurons = net.metagraph(1).neurons
                    assert {uid: neurons[uid].incentive for uid in weights} == pytest.approx(weights, abs=0.001)


if CLIENT == 11:

    def test_a_round_of_the_clock_comes_with_the_timestamp_of_a_block(net, client):
        before = client.query("Timestamp.Now")
        due = max(before / 1000, bt.timelock.reveal_time(bt.timelock.current_round()).timestamp()) + 120
        sealed = bt.timelock.encrypt("by the clock", reveal_at=due)
        # The public network takes the bytes with their envelope and without.
        forms = [{"encrypted": one, "reveal_round": sealed.reveal_round} for one in (bytes(sealed), sealed.encrypted)]
        client.publish(*({"TimelockEncrypted": form} for form in forms))
        assert client.payloads() == [] and client.query("Drand.Pulses", sealed.reveal_round) is None
        while client.query("Timestamp.Now") < sealed.reveal_at.timestamp() * 1000:
            assert net.run("dev", "mine", 200)["height"] < 100_000
        assert client.payloads() == [b"by the clock"] * 2
        assert client.query("Commitments.CommitmentOf", 1, HOTKEY) is None
        signature = client.query("Drand.Pulses", sealed.reveal_round)["signature"]
        assert library.decrypt_with_signature(bytes(sealed), signature[2:]) == b"by the clock"

    def test_every_kind_of_field_is_read_back_as_it_was_sent(client):
        digest = "0x" + "ab" * 32
        for fields in [
            [{"Sha256": digest}, {"Keccak256": digest}, {"ShaThree256": digest}],
            [{"BlakeTwo256": digest}, {"BigRaw": "0xff01"}, {"Raw2": "0xff01"}],
            ["None", "ResetBondsFlag"],
        ]:
            client.publish(*fields)
            assert client.query("Commitments.CommitmentOf", 1, HOTKEY)["info"]["fields"] == fields

    def test_a_field_that_cannot_be_opened_stays_and_is_marked(net, client):
        field = {"encrypted": "0xff02", "reveal_round": height(net) + 2}
        client.publish({"TimelockEncrypted": field})
        assert len(client.query("Commitments.TimelockedIndex")) == 1
        net.run("dev", "mine", 1)
        assert "CommitmentRevealFailed" in str(client.query("System.Events"))
        stored = client.query("Commitments.CommitmentOf", 1, HOTKEY)["info"]["fields"]
        assert stored == [{"TimelockRevealFailed": field}] and not client.query("Commitments.TimelockedIndex")
        with pytest.raises(Exception, match="bad request"):
            client.publish(*stored)


def python(net, *before, code, **variables):
    """Runs Python with this file as the module `here`."""
    environment = {name: value for name, value in net.environment().items() if not name.startswith("BT_")}
    environment = {**environment, "PYTHONPATH": "", **variables}
    words = [*before, sys.executable, "-c", f"import {Path(__file__).stem} as here\n{code}"]
    return subprocess.run(words, env=environment, cwd=Path(__file__).parent, capture_output=True, text=True)


def test_without_the_shim_commits_are_refused_with_the_remedy(net):
    given = net.run("run")["environment"]
    code = f"""
# A test's shim ends with its network.
with here.import_module("taonet._shim").shim_for({given!r}):
    assert here.library.encrypt(b"", 5)[1] == {height(net) + 5}
client = here.connected({net.sdk_url!r})
for send in (lambda: client.set_weights({{3: 1.0}}), lambda: client.commit("my model", 5)):
    try:
        send()
    except Exception as error:
        print("refused:", repr(error), vars(error))
client.close()
"""
    done = python(net, code=code)
    assert done.stdout.count("refused:") == 2, done
    assert (done.stdout + done.stderr).count("taonet run -- COMMAND") >= 2, done
    assert waiting(net) == []


def test_taonet_run_gives_the_shim_and_keeps_the_users_sitecustomize(net, tmp_path):
    (tmp_path / "sitecustomize.py").write_text("MINE = True")
    code = """
import os, sitecustomize, sys
assert sitecustomize.MINE
if here.CLIENT in (9, 10):
    assert here.bt.utils.networking.get_external_ip() == "127.0.0.1"
client = here.connected(os.environ["BT_CHAIN_ENDPOINT"])
client.set_weights({3: 1.0})
client.close()
sys.exit(7)
"""
    done = python(net, "taonet", "run", "--", code=code, PYTHONPATH=str(tmp_path))
    assert done.returncode == 7 and len(waiting(net)) == 1, done


@contextmanager
def other_chain(answers_http):
    """A server on this computer that is not taonet. Yields its endpoint, and the messages that it gets."""
    received = []

    def answer(connection):
        for message in connection:
            received.append(message)
            connection.send("{}")

    class Named(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b'{"result": "Subtensor Node"}')

    server = ThreadingHTTPServer(("127.0.0.1", 0), Named) if answers_http else serve(answer, "127.0.0.1", 0)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"ws://127.0.0.1:{server.socket.getsockname()[1]}", received
    finally:
        server.shutdown()


def ask(socket, method, *params):
    socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}))
    socket.recv()


def test_the_shim_encrypts_nothing_while_the_program_talks_to_another_chain(net, monkeypatch):
    monkeypatch.setenv("TAONET_OTHER_CHAINS", "1")
    with connect(net.sdk_url) as local, other_chain(answers_http=False) as (url, _):
        with connect(url) as other:
            other.send("a price feed is no chain")
            other.recv()
            library.get_encrypted_commitment("fine", 5)
            ask(other, "chain_getHeader")
            ask(local, "chain_getHeader")
            with pytest.raises(RuntimeError, match=f"{url[5:]}, which is not taonet.*anybody could read"):
                library.get_encrypted_commitment("secret", 5)
        library.get_encrypted_commitment("fine again", 5)


def test_the_shim_believes_only_a_node_that_calls_itself_taonet(net):
    with other_chain(answers_http=True) as (url, _), sys.modules["taonet_shim"].installed(url):
        with pytest.raises(RuntimeError, match="its name is 'Subtensor Node'"):
            library.encrypt(b"secret", 5)


def test_what_the_shim_has_encrypted_never_leaves_for_another_chain(net, monkeypatch):
    monkeypatch.setenv("TAONET_OTHER_CHAINS", "1")
    sealed, _ = library.get_encrypted_commitment("secret", 5)
    with other_chain(answers_http=False) as (url, received), connect(url) as other:
        for method in "author_submitExtrinsic", "payment_queryInfo", "system_dryRun":
            with pytest.raises(RuntimeError, match="which is not taonet"):
                ask(other, method, "0x84" + sealed.hex())
        ask(other, "author_submitExtrinsic", "0x84")
        assert len(received) == 1 and sealed.hex() not in received[0]
