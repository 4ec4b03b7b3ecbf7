"""Forks a local network through a gateway that refuses as the public nodes do, or that shows another runtime."""

import json
import re
import signal
import subprocess
import sys
import threading
import time
from contextlib import contextmanager, suppress
from http import HTTPStatus
from pathlib import Path

import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect
from websockets.sync.server import serve

QUERY = "state_queryStorageAt"
# The raw key of SubtensorModule.Burn for subnet 1.
BURN = "0x658faa385070e074c85bf6b568cf055501be1755d08418802946bca51b6863250100"
HANG_UP = object()


@pytest.fixture(scope="module")
def source(start):
    return busy(start, 608)


def busy(start, runtime):
    """A network with something in every kind of storage that a fork reads."""
    network = start("--runtime", str(runtime), "--bare", "--nodes", "1", "--blocks", "instant")
    for command in [
        "dev set-param 1 collateral_lock_share 30000",
        "subnets register -k //Eve -H //newcomer -u 1",
        "weights set -k //val-a -u 1 --uids 3,4 --weights 1,3",
        "weights set -k //val-b -u 1 --uids 3,4 --weights 1,3",
        "axon commit -k //val-a -u 1 --data hello",
        "dev warp --epochs 3 -u 1",
    ]:
        network.taonet(command)
    return network


@pytest.fixture(autouse=True)
def part(source):
    """The file of an interrupted download. No test continues that of another."""
    file = Path(source.environment["TAONET_HOME"]) / "fork-of-subnet-1.part"
    yield file
    file.unlink(missing_ok=True)


@contextmanager
def gateway(source, answer, handshake=lambda connection: None):
    """Serves `answer(request, forward)`, where `forward()` is the reply of the source. Yields the gateway's URL."""

    def handle(client):
        with connect(source.url, max_size=None) as node, suppress(ConnectionClosed):
            for text in client:
                reply = answer(json.loads(text), lambda text=text: (node.send(text), json.loads(node.recv()))[1])
                if reply is HANG_UP:
                    return
                if "close" in reply:
                    client.close(*reply["close"])
                    return
                client.send(json.dumps({"jsonrpc": "2.0", "id": json.loads(text)["id"]} | reply))

    with serve(handle, "127.0.0.1", 0, max_size=None, process_request=lambda client, _: handshake(client)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"ws://127.0.0.1:{server.socket.getsockname()[1]}"


def fork(source, url, *flags):
    command = ["taonet", "fork", url, "--netuid", "1", *flags]
    done = subprocess.run(command, env=source.environment, capture_output=True, text=True)
    done.stderr = " ".join(done.stderr.split())
    return done


def forked(source, url):
    """The genesis, and the warnings."""
    done = fork(source, url, "--json")
    assert done.returncode == 0, done.stdout
    return json.loads(done.stdout), done.stderr


def other_runtime(version, change=lambda metadata: metadata):
    """Answers as the source does, but with another version and changed metadata."""

    def answer(request, forward):
        reply = forward()
        if request["method"] == "state_getRuntimeVersion":
            reply["result"]["specVersion"] = version
        if request["method"] == "state_getMetadata":
            reply["result"] = "0x" + change(bytes.fromhex(reply["result"][2:])).hex()
        return reply

    return answer


def renamed(metadata, old, new):
    old, new = (bytes([len(name) << 2]) + name.encode() for name in (old, new))
    assert old in metadata
    return metadata.replace(old, new)


def refusal(code, message, **data):
    return {"error": {"code": code, "message": message, "data": data}}


def test_a_fork_waits_shrinks_its_pages_reconnects_and_stays_at_its_block(source):
    direct, handshakes, queries = fork(source, source.url), [], []

    def handshake(client):
        handshakes.append(client)
        if len(handshakes) > 1:
            return None
        response = client.respond(HTTPStatus.TOO_MANY_REQUESTS, "Too Many Requests")
        response.headers["Retry-After"] = "0"
        return response

    def answer(request, forward):
        if request["method"] != QUERY:
            return forward()
        keys, block = request["params"]
        queries.append((len(keys), block))
        if len(queries) == 5:
            source.taonet("dev mine 25")
            return HANG_UP
        if len(queries) == 8:
            return refusal(-32005, "Limit exceeded", retry_after_ms=30)
        too_many = refusal(-32004, "Storage work rate limit exceeded", retry_after_ms=10)
        return too_many if len(keys) > 300 else forward()

    with gateway(source, answer, handshake) as url:
        done = fork(source, url)
    assert (done.returncode, done.stdout) == (0, direct.stdout), done.stderr
    assert fork(source, source.url).stdout != direct.stdout, "the source has moved on"
    assert len({block for _, block in queries}) == 1 and len(handshakes) == 3
    assert [size for size, _ in queries[1:5]] == [1000, 1000, 500, 250]
    for reason in ["429", "Storage work rate limit exceeded", "Limit exceeded", "closed"]:
        assert reason in done.stderr


@pytest.mark.parametrize(("budget", "refusals"), [(0, 1), (5, 1), (5, 3)])
def test_a_budget_of_requests_costs_a_fork_no_further_page(source, budget, refusals):
    """Once the budget is used up, the node refuses each request a few times before it answers."""
    free, pages, requests = [], [], []

    def answer(request, forward):
        requests.append(request)
        if len(requests) > budget and (len(requests) - budget) % (refusals + 1):
            return refusal(-32004, "Storage work rate limit exceeded", retry_after_ms=1)
        if len(pages) > len(free):
            return refusal(429, "Too Many Requests", retry_after=86_400)
        return recording(pages)(request, forward)

    with gateway(source, recording(free)) as url:
        direct = fork(source, url)
    with gateway(source, answer) as url:
        done = fork(source, url)
    assert list(map(len, pages)) == list(map(len, free)) and done.stdout == direct.stdout, done.stderr


def test_a_fork_that_must_wait_shows_the_time_that_is_left(source):
    replies = [refusal(-32004, "Storage work rate limit exceeded")]

    def answer(request, forward):
        is_large = request["method"] == QUERY and len(request["params"][0]) > 1
        return replies.pop() if replies and is_large else forward()

    with gateway(source, answer) as url:
        done = fork(source, url)
    assert done.returncode == 0 and re.search(r"values found so far, \d+ (s|min) left", done.stderr), done.stderr


@pytest.mark.parametrize(
    ("reply", "name", "requests"),
    [
        (refusal(-32004, "Storage work rate limit exceeded", retry_after_ms=1), "RateLimited", 8),
        (refusal(429, "Too Many Requests", retry_after=86_400), "RateLimited", 1),
        (refusal(4003, "Client error: UnknownBlock: State already discarded for 0x12"), "StateDiscarded", 1),
        (refusal(-32601, "Method not found"), "Unreachable", 1),
    ],
)
def test_a_fork_gives_up_with_the_cause(source, reply, name, requests):
    queries = []

    def answer(request, forward):
        return queries.append(request) or reply if request["method"] == QUERY else forward()

    with gateway(source, answer) as url:
        done = fork(source, url, "--json")
    assert (done.returncode, json.loads(done.stdout)["error"]["name"], len(queries)) == (1, name, requests)


def test_a_fork_shows_why_a_node_has_closed_the_connection(source):
    replies = [{"close": (1008, "budget used up")}]
    with gateway(source, lambda _, forward: replies.pop() if replies else forward()) as url:
        done = fork(source, url)
    assert done.returncode == 0 and done.stderr.count("waiting") == 1, done.stderr
    assert "code 1008 budget used up" in done.stderr


@pytest.mark.parametrize(
    ("status", "reset", "name", "attempts"),
    [
        (403, None, "Unreachable", 1),
        (403, 86_400, "RateLimited", 1),
        (429, int(time.time()) + 86_400, "RateLimited", 1),
        (429, int(time.time()) - 1, "RateLimited", 8),
    ],
)
def test_a_fork_shows_why_a_node_refuses_the_connection(source, status, reset, name, attempts):
    handshakes = []

    def handshake(client):
        handshakes.append(client)
        response = client.respond(status, "ask the operator")
        response.headers.update({"X-RateLimit-Reason": "banned"} | ({"X-RateLimit-Reset": str(reset)} if reset else {}))
        return response

    with gateway(source, None, handshake) as url:
        error = json.loads(fork(source, url, "--json").stdout)["error"]
    assert (error["name"], len(handshakes)) == (name, attempts)
    assert "banned; ask the operator" in error["sentence"] and "wss://" not in error["remedy"]


@pytest.mark.parametrize("has_state", [True, False])
def test_an_interrupted_fork_continues_while_the_node_has_its_block(source, has_state):
    before, first, second = fork(source, source.url).stdout, [], []

    def interrupt(request, forward):
        first.extend([request["params"]] if request["method"] == QUERY else [])
        return refusal(429, "Too Many Requests", retry_after=86_400) if len(first) > 4 else forward()

    def resume(request, forward):
        second.extend(request["params"][0] if request["method"] == QUERY else [])
        is_dropped = not has_state and first[0][1] in request["params"]
        return refusal(4003, "State already discarded") if is_dropped else forward()

    with gateway(source, interrupt) as url:
        assert "the next fork will resume" in fork(source, url).stderr
    source.taonet("dev mine 1")
    with gateway(source, resume) as url:
        done = fork(source, url)
    after = fork(source, source.url).stdout
    assert before != after and done.stdout == (before if has_state else after), done.stderr
    # The first request only asks whether the node has the block.
    assert set(second[1:]).isdisjoint(key for keys, _ in first[:4] for key in keys) == has_state


def recording(pages):
    """Answers as the source does, and appends the keys of each query to `pages`."""

    def answer(request, forward):
        pages.extend([request["params"][0]] if request["method"] == QUERY else [])
        return forward()

    return answer


def stopped(source, words, sent):
    """Sends a signal to a command that waits for its fourth page. Returns the pages before, and its stderr."""
    pages, waits, has_ended = [], threading.Event(), threading.Event()

    def answer(request, forward):
        if len(pages) < 3:
            return recording(pages)(request, forward)
        waits.set()
        has_ended.wait(120)
        return HANG_UP

    with gateway(source, answer) as url:
        command = ["taonet", *words.split(), url, "--netuid", "1"]
        # A shell makes a job in the background ignore SIGINT. A child inherits that, but no handler.
        handler = signal.signal(signal.SIGINT, signal.default_int_handler)
        with subprocess.Popen(command, env=source.environment, stderr=subprocess.PIPE, text=True) as child:
            signal.signal(signal.SIGINT, handler)
            assert waits.wait(120)
            child.send_signal(sent)
            said = child.communicate(timeout=120)[1]
        has_ended.set()
    assert child.returncode in (-sent, 130), said
    return pages, said


@pytest.mark.parametrize("sent", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
@pytest.mark.parametrize("words", ["fork", "up --fork", "compare --set kappa=60%"])
def test_a_signal_loses_no_page(source, part, words, sent):
    before, rest = fork(source, source.url).stdout, []
    pages, said = stopped(source, words, sent)
    assert f"the next fork will resume from {part}" in said and "the network was removed" not in said
    source.taonet("dev mine 1")
    with gateway(source, recording(rest)) as url:
        done = fork(source, url)
    assert done.stdout == before and "resumed" in done.stderr and not part.exists(), done.stderr
    assert set().union(*pages).isdisjoint(set().union(*rest[1:]))


def test_a_download_outlasts_a_page_cut_short_and_further_failures(source, part):
    before, rest, replies = fork(source, source.url).stdout, [], [HANG_UP]
    first, _ = stopped(source, "fork", signal.SIGKILL)
    part.write_bytes(part.read_bytes()[:-1])
    source.taonet("dev mine 1")
    second, _ = stopped(source, "fork", signal.SIGKILL)
    assert set(first.pop()) & set(second[1]), "the page that was cut is read again"
    with gateway(source, other_runtime(608, lambda _: b"no metadata")) as url:
        assert str(part) in fork(source, url).stderr

    def answer(request, forward):
        return replies.pop() if replies and request["method"] == QUERY else recording(rest)(request, forward)

    with gateway(source, answer) as url:
        assert fork(source, url).stdout == before
    assert set().union(*first, *second).isdisjoint(set().union(*rest[1:]))


@pytest.mark.skipif(sys.platform != "linux", reason="needs /dev/full")
def test_a_download_outlasts_a_result_that_cannot_be_written(source):
    pages, command = [], ["taonet", "fork", source.url, "--netuid", "1"]
    with Path("/dev/full").open("w") as full:
        assert subprocess.run(command, env=source.environment, stdout=full).returncode == 1
    with gateway(source, recording(pages)) as url:
        assert fork(source, url).returncode == 0 and len(pages) == 1


def test_a_download_outlasts_the_size_limit(source, part):
    stopped(source, "fork", signal.SIGKILL)
    # One more page, in SCALE: the block's hash as text, and a map with one value of 128 MiB.
    size, pages = 128 << 20, part.read_bytes()
    part.write_bytes(pages + pages[:68] + b"\x04\x04\xff\x01" + (size << 2 | 2).to_bytes(4, "little") + bytes(size))
    said = fork(source, source.url).stderr
    assert "returned more data" in said and f"Unless you delete {part}" in said and part.stat().st_size > size


def test_the_items_of_a_fork_have_the_types_of_the_public_network(start):
    source = busy(start, 495)
    recorded = json.loads((Path(sys.prefix) / "golden.json").read_text())
    public = bytes.fromhex(recorded["metadata"]["v15_hex"][2:])
    version = recorded["network"]["spec_version"]
    with gateway(source, other_runtime(version, lambda _: public[public.index(b"meta") :])) as url:
        genesis, warnings = forked(source, url)
    direct, _ = forked(source, source.url)
    assert (genesis["params"]["runtime"], genesis["fork"]["source_runtime"]) == ("495", version)
    assert f"ran runtime {version}" in warnings
    assert genesis["subnets"][0]["neurons"] == direct["subnets"][0]["neurons"]
    for part in ["commitments", "collateral", "baskets", "root_members"]:
        assert genesis["fork"][part] == direct["fork"][part] != []


def test_a_newer_runtime_is_named_with_what_is_not_modelled(source):
    newer = other_runtime(999, lambda metadata: renamed(metadata, "SubnetVolume", "SubnetTariff"))
    with gateway(source, newer) as url:
        genesis, warnings = forked(source, url)
    assert (genesis["fork"]["source_runtime"], genesis["fork"]["not_modelled"]) == (999, ["SubnetTariff"])
    assert "ran runtime 999" in warnings and "not modelled: SubnetTariff" in warnings
    assert "ran runtime" not in forked(source, source.url)[1]


@pytest.mark.parametrize(
    ("renames", "says"),
    [
        ([("TotalHotkeyAlpha", "TotalHotkeyGamma")], "SubtensorModule.TotalHotkeyAlpha is missing"),
        ([("SubnetEpochConsensus", "SubnetEpochAgreement")], "SubtensorModule.SubnetEpochConsensus is missing"),
        # Both values have eight bytes, and one has a sign.
        ([("SubnetLocked", "Former"), ("SubnetTaoFlow", "SubnetLocked")], "SubnetLocked has a different type"),
        ([("Yuma3On", "Former"), ("IsNetworkMember", "Yuma3On")], "Yuma3On has different keys"),
    ],
)
def test_an_item_that_is_missing_or_different_is_an_error(source, renames, says):
    def change(metadata):
        for old, new in renames:
            metadata = renamed(metadata, old, new)
        return metadata

    with gateway(source, other_runtime(608, change)) as url:
        done = fork(source, url)
    assert (done.returncode, done.stdout) == (1, "") and says in done.stderr, done.stderr


@pytest.mark.parametrize("flags", [[], ["--block", "20"], ["--check"]])
def test_a_block_before_weighted_pools_fails_at_once(source, part, flags):
    older, pages = other_runtime(430, lambda metadata: renamed(metadata, "SwapBalancer", "CurrentTick")), []
    with gateway(source, lambda request, forward: recording(pages)(request, lambda: older(request, forward))) as url:
        error = json.loads(fork(source, url, "--json", *flags).stdout)["error"]
    assert "runtime 430" in error["sentence"] and "SwapBalancer is missing" in error["sentence"]
    assert "a later block" in error["remedy"] and "update" not in error["remedy"]
    assert sum(map(len, pages)) < 10 and not list(part.parent.glob("*.part"))


def test_an_absent_value_is_the_default_of_the_metadata(source):
    def answer(request, forward):
        reply = forward()
        for change in reply["result"][0]["changes"] if request["method"] == QUERY else []:
            change[1] = None if change[0] == BURN else change[1]
        return reply

    with gateway(source, answer) as url:
        assert forked(source, url)[0]["subnets"][0]["history"]["burn"] == "0.1"
    assert forked(source, source.url)[0]["subnets"][0]["history"]["burn"] != "0.1"
