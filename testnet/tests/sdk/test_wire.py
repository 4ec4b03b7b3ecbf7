"""What nobody should send to the endpoint: it answers with clear errors, and goes on."""

import json
from contextlib import ExitStack

import bittensor as bt
import pytest
from bittensor_wallet import Keypair
from websockets.exceptions import ConnectionClosedError
from websockets.sync.client import connect

ALICE, BOB = (Keypair.create_from_uri(name) for name in ("//Alice", "//Bob//new"))


@pytest.fixture
def ask(localnet):
    """Sends a request, and returns the result or the error."""
    with connect(localnet.url, max_size=None) as socket:
        def ask(method, *params):
            socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}))
            answer = json.loads(socket.recv())
            return answer.get("result", answer.get("error"))

        ask.socket = socket
        yield ask


def unsigned(call):
    """An extrinsic of Alice with this call and an empty signature."""
    body = bytes([0x84, 0, *ALICE.public_key, 1, *bytes(64), 0, 0, 0, 0]) + call
    mode, size = (1, 2) if len(body) < 1 << 14 else (2, 4)
    return "0x" + ((len(body) << 2 | mode).to_bytes(size, "little") + body).hex()


def memory(network):
    """The resident memory of the node, in MiB."""
    return network.taonet("status")["nodes"][0]["rss_bytes"] >> 20


def test_broken_extrinsics_are_refused(ask, localnet):
    before = memory(localnet)
    batch = bytes([11, 0, 4])
    wrong = {
        "0x": "truncated",
        "0x84": "truncated",
        "0xzz": "hex-encoded bytes",
        "0x" + "00" * 200_000: "limit of 32768 bytes",
        unsigned(b"\xff\xff"): "cannot be decoded",
        unsigned(batch * 10_000): "cannot be decoded",
        unsigned(bytes([5, 3, 0, *BOB.public_key, 4])): "signature",
    }
    for extrinsic, reason in wrong.items():
        for method in ("author_submitExtrinsic", "author_submitAndWatchExtrinsic"):
            answer = str(ask(method, extrinsic))
            assert reason in answer, (extrinsic[:300], answer)
    # A node that kept these 200 extrinsics would grow by 38 MiB or more.
    for number in range(200):
        assert "limit" in str(ask("author_submitAndWatchExtrinsic", f"0x{number:0400000x}"))
    assert memory(localnet) - before < 32


def test_broken_messages_are_refused(ask, localnet):
    for message, code in [("{", -32700), ("[" * 100_000, -32600), ("[]", -32600), ("7", -32600), ('{"id": 1}', -32601)]:
        ask.socket.send(message)
        assert json.loads(ask.socket.recv())["error"]["code"] == code, message[:20]
    assert "more than 16384 values" in str(ask("system_name", *[{"": 0}] * 50_000))
    with pytest.raises(ConnectionClosedError):
        ask.socket.send("x" * (2 << 20))
        ask.socket.recv()
    with connect(localnet.url):
        pass


def test_a_batch_has_one_limit_for_all_its_answers(ask):
    one = {"jsonrpc": "2.0", "id": 1, "method": "state_getMetadata", "params": []}
    ask.socket.send(json.dumps([one] * 1000))
    answers = json.loads(ask.socket.recv())
    assert len(answers) == 1000 and "result" in answers[0] and "too long" in answers[-1]["error"]["message"]
    assert ask("chain_getBlockHash", 0).startswith("0x")


def test_unread_answers_have_one_limit_for_all_clients(ask, localnet):
    batch = json.dumps([{"jsonrpc": "2.0", "id": 1, "method": "state_getMetadata"}] * 1000)
    with ExitStack() as clients:
        for _ in range(9):
            socket = clients.enter_context(connect(localnet.url, max_size=None, close_timeout=0))
            socket.send(batch)
            # The answer is complete when its first frame arrives.
            socket.frames = socket.recv_streaming()
            next(socket.frames)
        assert ask("system_name") == "taonet"
        assert "unread answers" in "".join(socket.frames)[-300:]


def test_watched_keys_have_one_limit_for_a_connection(ask):
    assert "at most 1024 keys" in str(ask("state_subscribeStorage", ["0x" + "00" * 1000]))
    # One subscription has at most 1,000 keys.
    for count in 1000, 24:
        assert ask("state_subscribeStorage", ["0x00"] * count).startswith("0x")
        assert len(json.loads(ask.socket.recv())["params"]["result"]["changes"]) == count
    assert "at most 1024 keys" in str(ask("state_subscribeStorage", ["0x00"]))


def test_silent_clients_keep_nobody_out(localnet):
    with ExitStack() as clients:
        for _ in range(520):
            socket = clients.enter_context(connect(localnet.url, ping_interval=None))
        socket.send('{"jsonrpc": "2.0", "id": 1, "method": "system_name"}')
        assert json.loads(socket.recv())["result"] == "taonet"


def test_an_extrinsic_counts_once(ask, localnet):
    subtensor = bt.Subtensor(localnet.url)
    value = {"dest": BOB.ss58_address, "value": 10**9}
    call = subtensor.substrate.compose_call("Balances", "transfer_keep_alive", value)
    extrinsic = subtensor.substrate.create_signed_extrinsic(call, ALICE).data.to_hex()
    hashes = {ask("author_submitExtrinsic", extrinsic) for _ in range(3)}
    localnet.taonet("dev mine 1")
    hashes.add(ask("author_submitExtrinsic", extrinsic))
    localnet.taonet("dev mine 1")
    assert len(hashes) == 1 and subtensor.get_balance(BOB.ss58_address).tao == 1


def test_a_thousand_subscriptions(start):
    network = start("--bare", "--nodes", "1", "--blocks", "manual")
    before = memory(network)
    with connect(network.url, max_queue=None) as socket:
        def receive(count):
            return [json.loads(socket.recv()) for _ in range(count)]

        for _ in range(1025):
            socket.send('{"jsonrpc": "2.0", "id": 1, "method": "chain_subscribeNewHeads"}')
        # Each subscription begins with the newest block.
        (refused,) = [answer for answer in receive(1025 + 1024) if "error" in answer]
        assert "at most 1024 subscriptions" in refused["error"]["data"]
        network.taonet("dev mine 1")
        assert len({news["params"]["subscription"] for news in receive(1024)}) == 1024
        assert memory(network) - before < 32


def test_a_subscriber_misses_no_block(ask, localnet):
    def number():
        return int(json.loads(ask.socket.recv())["params"]["result"]["number"], 16)

    ask("chain_subscribeNewHeads")
    newest = number()
    # That is more than the 64 blocks that the node reports in one go.
    localnet.taonet("dev mine 200")
    for expected in range(newest + 1, newest + 201):
        assert number() == expected
