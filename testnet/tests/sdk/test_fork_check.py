"""`fork --check` and `fork --block` on local networks, directly and through a gateway that changes their answers."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from bittensor_core import Runtime
from stand_in import place
from test_fork import QUERY, gateway, other_runtime, refusal, renamed
from websockets.sync.client import connect

FILE = """
runtime = {runtime}
network = {{ authorities = 1, params = {{ {network} }} }}

[[subnet]]
name = "other"
netuid = 2
tempo = 7
tao = 9000

[[subnet]]
name = "mine"
netuid = 1
tempo = 10
params = {{ {subnet} }}
validators = [{{ name = "small", stake = 3000 }}, {{ name = "large", stake = 7000, root = 9000 }}]
miners = [{{ name = "poor" }}, {{ name = "good" }}, {{ name = "fair" }}]
"""
WHOLE = 2**64 - 1
FULL = "max_allowed_uids = 5, min_allowed_uids = 1, immunity_period = 0, min_non_immune_uids = 0"
# With this, a commit is revealed in an epoch's own block.
EARLY = "sdk_reveal_timing = false"


@pytest.fixture
def started(start, tmp_path):
    """Starts a source whose validators have set weights. Its next epoch is in block 10."""
    networks = []

    def started(runtime=608, network="", subnet=""):
        networks.append(begin(start, tmp_path, runtime, network, subnet))
        return networks[-1]

    yield started
    for network in networks:
        network.run("taonet", "kill", "all")


def begin(start, folder, runtime=608, network="", subnet=""):
    file = folder / "source.toml"
    file.write_text(FILE.format(runtime=runtime, network=network, subnet=subnet))
    source = start("--setup", str(file), "--bare", "--blocks", "instant", "--sdk-port", "0")
    source.taonet("weights set 1 --uids 2,3,4 --weights 1,6,3 -k large")
    return source


@pytest.fixture(scope="module")
def source(start, tmp_path_factory):
    """Its last epoch ran in block 20, and its last block is 23."""
    network = begin(start, tmp_path_factory.mktemp("source"))
    for command in ["weights set 1 --uids 2,3,4 --weights 2,7,1 -k small", "dev warp --epochs 2 -u 1", "dev mine 3"]:
        network.taonet(command)
    return network


@pytest.fixture(scope="module")
def key(source):
    """Gives the raw key of an item."""
    with connect(source.url, max_size=None) as node:
        node.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "state_getMetadata", "params": []}))
        codec = Runtime(bytes.fromhex(json.loads(node.recv())["result"][2:]), 608, 1)
    return lambda item, *parts: "0x" + codec.storage_key(*place(item), list(parts)).hex()


def fork(source, *flags, url=None):
    command = ["taonet", "fork", url or source.url, "--netuid", "1", *map(str, flags)]
    return subprocess.run(command, env=source.environment, capture_output=True, text=True)


def check(source, *flags, url=None):
    done = fork(source, "--check", "--json", *flags, url=url)
    result = json.loads(done.stdout)
    assert done.returncode == (result.get("verdict") != "equal"), done.stdout
    return result


def differing(result):
    return {kind["what"] for kind in result["values"] if kind["equal"] < kind["compared"]}


def counts(result):
    return {kind["what"]: kind["compared"] for kind in result["values"]}


def hash_of(source, block):
    with connect(source.url) as node:
        node.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "chain_getBlockHash", "params": [block]}))
        return json.loads(node.recv())["result"]


def changing(changes, block=None, answer=lambda _, forward: forward()):
    """Passes the values of some raw keys through their functions, after one block or after all."""

    def changed(request, forward):
        reply = answer(request, forward)
        if request["method"] == QUERY and block in (None, request["params"][1]):
            for pair in reply["result"][0]["changes"]:
                pair[1] = changes.get(pair[0], lambda value: value)(pair[1])
        return reply

    return changed


def in_the_epochs_block(source, *commands):
    """Makes the next epoch's block, with the transactions of these commands."""
    source.taonet("dev blocks manual")
    subnet = source.taonet("subnets show 1")["subnet"]
    source.taonet(f"dev mine {subnet['next_epoch_block'] - subnet['height'] - 1}")
    for command in commands:
        source.taonet(f"{command} --no-wait")
    source.taonet("dev mine 1")


def test_a_fork_equals_its_source(source):
    result = check(source)
    assert (result["block"], result["hash"]) == (20, hash_of(source, 20))
    assert (result["verdict"], result["not_compared"], result["causes"]) == ("equal", [], [])
    assert list(counts(result).values()) == [5, 5, 6, 5, 5, 5, 2, 2, 2, 2, 2]
    assert "incentives 5 of 5 equal" in " ".join(fork(source, "--check").stdout.split())
    assert [check(source, "--block", block)["block"] for block in (10, 19, 20)] == [10, 10, 20]
    assert check(source, "--block", 9)["error"]["name"] == "NoEpoch"
    assert not list(Path(source.environment["TAONET_HOME"]).glob("*.part"))


@pytest.mark.parametrize(
    ("runtime", "subnet"),
    [
        (425, "yuma3_enabled = false"),
        (495, 'split_burn = "5%"'),
        (608, 'epoch_consensus = "null"'),
        (608, 'mechanism_count = 2, max_allowed_uids = 64, liquid_alpha_enabled = true, split_burn = "5%"'),
    ],
)
def test_other_sound_sources_are_equal_too(started, runtime, subnet):
    source = started(runtime, subnet=subnet)
    if runtime == 495:
        source.taonet("dev set-param 2 pow_registration_allowed true")
        source.taonet("dev set-param 2 registration_allowed false")
    source.taonet("dev warp --epochs 3 -u 1")
    result = check(source)
    assert result["verdict"] == "equal" and counts(result)["alpha for participants"] == 2, result


def test_a_source_with_another_rule_is_noticed(started):
    source = started(network='share_rule = "flow"')
    source.taonet("dev warp --epochs 1 -u 1")
    result = check(source)
    assert "TAO into pools" in differing(result) and "incentives" not in differing(result)
    assert len(result["causes"]) == 1 and "share_rule" in result["causes"][0]


@pytest.mark.parametrize(
    ("item", "value", "expected"),
    [
        ("Yuma3On", "0x00", "bonds"),
        ("Kappa", "0xffff", "incentives"),
        ("TaoWeight", "0x0000000000000000", "dividends"),
        ("PendingServerEmission", "0x0000000000000000", "emission of neurons"),
        ("TotalIssuance", "0x" + (12 * 10**15).to_bytes(8, "little").hex(), "TAO for chain buys"),
    ],
)
def test_a_source_that_does_not_follow_its_state_is_noticed(source, key, item, value, expected):
    """To the fork, such a source has other rules."""
    raw = key(item) if item in ("TaoWeight", "TotalIssuance") else key(item, 1)
    with gateway(source, changing({raw: lambda _: value}, answer=other_runtime(608))) as url:
        result, text = check(source, url=url), fork(source, "--check", url=url).stdout
    assert result["verdict"] == "different" and expected in differing(result)
    assert "a rule that taonet omits" in result["causes"][-1] and "runtime" not in " ".join(result["causes"])
    [largest] = (kind["largest_differences"] for kind in result["values"] if kind["what"] == expected)
    sizes = [abs(one["source"] - one["fork"]) for one in largest]
    assert sizes == sorted(sizes, reverse=True) and f"{largest[0]['source']:,}" in text and "are equal" not in text


def test_one_unit_is_a_difference_and_another_runtime_is_named(started, key):
    def last_byte_but_one(value):
        return value[:-4] + f"{int(value[-4:-2], 16) ^ 1:02x}" + value[-2:]

    source = started(495)
    source.taonet("dev warp --epochs 2 -u 1")
    newer = other_runtime(601, lambda metadata: renamed(metadata, "SubnetTaoFlow", "SubnetTariffs"))
    with gateway(source, changing({key("Incentive", 1): last_byte_but_one}, hash_of(source, 20), newer)) as url:
        result = check(source, url=url)
    [one] = result["values"][0]["largest_differences"]
    assert (differing(result), one["of"], abs(one["source"] - one["fork"])) == ({"incentives"}, "UID 4", 1)
    assert "another runtime (601)" in result["causes"][0] and "SubnetTariffs" in result["causes"][1]


def test_a_newer_runtime_is_named_beside_the_newest_that_taonet_knows(source, key):
    no_incentives = changing({key("Incentive", 1): lambda _: "0x04ffff"}, hash_of(source, 20), other_runtime(999))
    with gateway(source, no_incentives) as url:
        cause, text = check(source, url=url)["causes"][0], fork(source, "--check", url=url).stdout
    assert "a newer runtime (999)" in cause and "608, the newest that taonet knows" in cause
    assert "999 in the source, 608 in the fork" in text and "update" not in text.lower()


def test_what_the_source_lacks_is_not_called_equal(source, key):
    lacking = other_runtime(608, lambda metadata: renamed(metadata, "SubnetTaoInEmission", "SubnetTaoInFormerly"))
    with gateway(source, changing({key("Dividends", 1): lambda _: None}, hash_of(source, 20), lacking)) as url:
        result, text = check(source, url=url), " ".join(fork(source, "--check", url=url).stdout.split())
    assert (result["verdict"], len(result["not_compared"])) == ("unknown", 2), result
    assert "dividends not compared" in text and "TAO into pools not compared" in text and "are equal" not in text


def test_a_fork_that_pays_no_root_dividends_is_noticed(started, key):
    source = started(network="subnet_moving_alpha = 1")
    source.taonet("dev warp --epochs 2 -u 1")
    assert check(source)["verdict"] == "equal"
    with gateway(source, changing({key("SubnetworkN", 0): lambda _: "0x0000"})) as url:
        result = check(source, url=url)
    [root] = (kind["largest_differences"] for kind in result["values"] if kind["what"] == "root dividends")
    assert (result["verdict"], [(one["of"], one["source"] > 0, one["fork"]) for one in root]) == (
        "different",
        [("UID 1", True, 0)],
    )


def test_another_take_changes_only_what_stakers_get(source, key):
    hotkey = source.taonet("subnets show 1")["neurons"][1]["hotkey"]
    with gateway(source, changing({key("Delegates", hotkey): lambda _: "0x0100"})) as url:
        result = check(source, url=url)
    assert {"alpha dividends"} <= differing(result) <= {"alpha dividends", "root dividends"}, result


def test_a_source_without_records_of_dividends_can_still_be_equal(source):
    def lacking(metadata):
        return renamed(metadata, "RootAlphaDividendsPerSubnet", "RootAlphaDividendsOfTheYear")

    with gateway(source, other_runtime(608, lacking)) as url:
        result = check(source, url=url)
    [sentence] = result["not_compared"]
    assert result["verdict"] == "equal" and sentence.startswith("The root dividends:"), result
    assert counts(result)["alpha dividends"] == 5 and "root dividends" not in counts(result)


def test_dividends_that_a_hotkey_swap_has_moved_are_not_compared(started):
    source = started()
    source.taonet("dev warp --epochs 1 -u 1")
    in_the_epochs_block(source, "wallet swap-hotkey -H large --new-hotkey //new -k large")
    result = check(source)
    assert (result["verdict"], counts(result)["alpha dividends"]) == ("equal", 4), result
    assert "of UID 1: the owner swapped a hotkey" in result["not_compared"][0]


def test_what_a_transaction_has_overwritten_is_not_compared(started):
    source = started(425, subnet=FULL)
    source.taonet("dev warp --epochs 1 -u 1")
    source.taonet("dev set-param 2 registration_allowed false")
    in_the_epochs_block(source, "stake add -u 1 -H large --amount 5 -k bob", "subnets register -u 1 -k eve -H //new")
    result = check(source)
    assert (result["verdict"], counts(result)["incentives"], counts(result)["TAO into pools"]) == ("equal", 4, 1)
    [registration, _dividends_of_stakers, trade, old] = result["not_compared"]
    assert "a registration" in registration and "subnet 1: a trade in that block" in trade and "subnet 2" in old


def incentives(source):
    return [neuron["incentive"] for neuron in source.taonet("subnets show 1")["neurons"]]


@pytest.mark.parametrize(
    ("runtime", "subnet", "mechanism", "meanwhile"),
    [
        (425, "", 0, ""),
        (608, 'epoch_consensus = "null"', 0, ""),
        (608, "mechanism_count = 2, max_allowed_uids = 64", 1, ""),
        (608, "reveal_period = 2", 0, "dev warp --epochs 1 -u 1"),
        (608, "", 0, "dev set-param 1 commit_reveal_enabled false"),
    ],
)
def test_weights_that_the_epochs_block_reveals_are_replayed(started, runtime, subnet, mechanism, meanwhile):
    source = started(runtime, EARLY, subnet=subnet)
    source.taonet("dev set-param 1 commit_reveal_enabled true")
    source.taonet(f"weights set 1 --uids 2,3,4 --weights 9,1,1 -k large --mechanism {mechanism}")
    if meanwhile:
        source.taonet(meanwhile)
    source.taonet("dev warp --epochs 1 -u 1")
    result = check(source)
    events = source.taonet(f"query block {result['block']}")["events"]
    assert "TimelockedWeightsRevealed" in [event["name"] for event in events]
    assert result["verdict"] == "equal", result


def test_commits_are_read_with_the_types_of_the_public_network(started):
    source = started(495, EARLY)
    source.taonet("dev set-param 1 commit_reveal_enabled true")
    source.taonet("weights commit -u 1 --uids 2,3,4 --weights 1,1,1 -k small")
    source.taonet("weights set 1 --uids 2,3,4 --weights 9,1,1 -k large")
    source.taonet("dev warp --epochs 1 -u 1")
    recorded = json.loads((Path(sys.prefix) / "golden.json").read_text())
    public = bytes.fromhex(recorded["metadata"]["v14_hex"][2:])
    with gateway(source, other_runtime(recorded["network"]["spec_version"], lambda _: public)) as url:
        result = check(source, url=url)
    assert counts(result)["incentives"] == 5 and "incentives" not in differing(result), result


def test_weights_that_a_transaction_reveals_after_the_epoch_are_not_replayed(started):
    source = started()
    source.taonet("dev set-param 1 commit_reveal_enabled true")
    source.taonet("weights commit -u 1 --uids 2,3,4 --weights 9,1,1 -k large")
    in_the_epochs_block(source, "weights reveal -u 1 -k large")
    assert check(source)["verdict"] == "equal" and incentives(source)[2] < incentives(source)[3]
    source.taonet("dev warp --epochs 1 -u 1")
    assert check(source)["verdict"] == "equal" and incentives(source)[2] > incentives(source)[3]


@pytest.mark.parametrize("kind", ["commit", "commit-timelocked"])
def test_an_open_commit_hides_a_newcomer_in_the_fork_too(started, kind):
    source = started(subnet="reveal_period = 3, weights_set_rate_limit = 0")
    for command in [
        "dev warp --epochs 1 -u 1",
        "dev set-param 1 commit_reveal_enabled true",
        f"weights {kind} -u 1 --uids 2,3,4 --weights 9,1,1 -k large",
        "subnets register -u 1 -k eve -H //new",
        "dev set-param 1 commit_reveal_enabled false",
        "weights set 1 --uids 2,5 --weights 1,1 -k large",
        "dev set-param 1 commit_reveal_enabled true",
        "dev warp --epochs 1 -u 1",
    ]:
        source.taonet(command)
    assert incentives(source)[2:] == [65535, 0, 0, 0] and check(source)["verdict"] == "equal"


def test_revealed_weights_that_a_registration_has_erased_are_named(started):
    source = started(425, EARLY, subnet=FULL)
    source.taonet("dev set-param 1 commit_reveal_enabled true")
    source.taonet("weights set 1 --uids 0,2,3,4 --weights 1,2,9,8 -k large")
    in_the_epochs_block(source, "subnets register -u 1 -k eve -H //new")
    result = check(source)
    assert "incentives" in differing(result) and "a registration in the same block" in result["causes"][0], result


def test_a_newcomer_hides_no_other_rule(started, key):
    source = started()
    source.taonet("dev warp --epochs 1 -u 1")
    source.taonet("dev set-param 1 commit_reveal_enabled true")
    source.taonet("weights set 1 --uids 2,3,4 --weights 9,1,1 -k large")
    source.taonet("subnets register -u 1 -k eve -H //new")
    source.taonet("dev warp --epochs 1 -u 1")
    assert check(source)["verdict"] == "equal"
    with gateway(source, changing({key("Yuma3On", 1): lambda _: "0x00"}, answer=other_runtime(608))) as url:
        result = check(source, url=url)
    [cause] = result["causes"]
    assert "bonds" in differing(result) and "incentives" not in differing(result) and "a rule that" in cause


@pytest.mark.parametrize(
    ("rule", "odd", "named", "unexplained"),
    [
        # No epoch reads these.
        ("Yuma3On", ("SubnetMovingAlpha",), None, None),
        ("Yuma3On", ("Swap.FeeRate", 1), None, None),
        # This is of another subnet.
        ("Yuma3On", ("BondsMovingAverage", 2), None, None),
        # These can change what differs, or a part of it.
        (None, ("BondsMovingAverage", 1), "Subnet 1: bonds_moving_average", None),
        (None, ("SubnetMovingPrice", 2), "Subnet 2: SubnetMovingPrice", None),
        ("PendingServerEmission", ("Swap.SwapBalancer", 2), "Subnet 2: the quote_weight", "emission of neurons."),
        ("Kappa", ("BondsMovingAverage", 1), "Subnet 1: bonds_moving_average", "incentives."),
        ("Yuma3On", ("SubnetMovingPrice", 2), "Subnet 2: SubnetMovingPrice", "dividends, bonds."),
    ],
)
def test_a_clamped_value_is_named_only_for_what_it_can_change(source, key, rule, odd, named, unexplained):
    """The source shows a value beyond its range, and beside it one that it does not follow."""
    changes = {key(*odd): lambda value: "0x" + "ff" * (len(value) // 2 - 2) + "7f"}
    if rule:
        changes[key(rule, 1)] = lambda value: "0x" + ("f" if rule == "Kappa" else "0") * (len(value) - 2)
    with gateway(source, changing(changes)) as url:
        result, warnings = check(source, url=url), fork(source, url=url).stderr
    *causes, last = result["causes"]
    assert "on the source, but" in " ".join(warnings.split()), "the fork has clamped it"
    assert [cause[: len(named or "")] for cause in causes] == [named] * bool(named), result["causes"]
    start = f"The causes above do not explain all differences in: {unexplained}" if unexplained else "The source may"
    assert last.startswith(start), last


def test_bonds_that_a_transaction_has_reset_are_not_compared_and_hide_no_other_rule(started, key):
    source = started(subnet="bonds_reset_enabled = true")
    source.taonet("dev warp --epochs 1 -u 1")
    in_the_epochs_block(source, "tx set-commitment 1 --reset-bonds -k good")
    result = check(source)
    assert (result["verdict"], counts(result)["bonds"]) == ("equal", 2), result
    assert result["not_compared"] == ["The bonds to UID 3: a transaction in that block reset them."]
    with gateway(source, changing({key("Yuma3On", 1): lambda _: "0x00"})) as url:
        result = check(source, url=url)
    assert "bonds" in differing(result) and len(result["causes"]) == 1, result


@pytest.mark.parametrize(
    ("runtime", "burn", "change", "is_named"),
    [(495, 5, 1, True), (495, 5, 1000, False), (495, 0, 1, False), (608, 5, 1, False)],
)
def test_a_rounding_is_named_only_for_a_small_difference_under_another_split_of_495(
    started, key, runtime, burn, change, is_named
):
    def last_raised(value):
        return value[:-16] + (int.from_bytes(bytes.fromhex(value[-16:]), "little") + change).to_bytes(8, "little").hex()

    source = started(runtime, subnet=f'split_burn = "{burn}%"' if burn else "")
    source.taonet("dev warp --epochs 1 -u 1")
    with gateway(source, changing({key("Emission", 1): last_raised}, hash_of(source, 10))) as url:
        result = check(source, url=url)
    assert (differing(result), "rounding errors" in result["causes"][0]) == ({"emission of neurons"}, is_named), result


@pytest.mark.parametrize("how", ["error", "no block", "empty"])
@pytest.mark.parametrize(("flags", "remedy"), [("--check", "next epoch, in block 30"), ("--block=19", "a later block")])
def test_a_pruned_state_is_named_with_its_remedy(source, how, flags, remedy):
    pruned = hash_of(source, 19)

    def answer(request, forward):
        if how == "no block" and request["params"] == [19]:
            return {"result": None}
        if pruned not in request["params"]:
            return forward()
        return refusal(4003, "State already discarded") if how == "error" else {"result": [{"changes": []}]}

    with gateway(source, answer) as url:
        done = fork(source, flags, "--json", url=url)
    error = json.loads(done.stdout)["error"]
    assert (done.returncode, error["name"]) == (1, "StateDiscarded") and "at block 19" in error["sentence"]
    assert "archive node" in error["remedy"] and remedy in error["remedy"]


def test_a_check_needs_few_requests_and_obeys_a_limit(source):
    requests, handshakes = [], []

    def answer(request, forward):
        requests.append(request)
        return forward() if len(requests) % 9 else refusal(-32005, "Limit exceeded", retry_after_ms=0)

    with gateway(source, answer, handshakes.append) as url:
        assert check(source, url=url) == check(source)
    assert len(handshakes) == 1 and 9 < len(requests) < 50


def test_a_fork_of_a_block_is_the_same_twice(started):
    source = started()
    source.taonet("dev mine 12")
    then, height = fork(source).stdout, source.taonet("query status")["height"]
    source.taonet("dev mine 12")
    assert fork(source, "--block", height).stdout == then == fork(source, "--block", height).stdout
    assert fork(source).stdout != then
    assert f"\nheight = {height}\n" in then and f'source_block_hash = "{hash_of(source, height)}"' in then
    assert f"the finalized head of {source.url} is {height + 12}" in " ".join(
        fork(source, "--block", height + 13).stderr.split()
    )


def test_an_interrupted_download_continues_only_for_its_block(source):
    def limited(most, pages):
        def answer(request, forward):
            pages.append(request)
            return forward() if len(pages) <= most else refusal(429, "Too Many Requests", retry_after=86_400)

        return answer

    def requests(most, *flags):
        pages = []
        with gateway(source, limited(most, pages)) as url:
            return fork(source, *flags, url=url).stdout, len(pages)

    newest, (old, count), other = fork(source).stdout, requests(99, "--block", 5), fork(source, "--block", 6).stdout
    assert requests(10, "--block", 5)[0] == "" and fork(source).stdout == newest
    assert requests(99, "--block", 5) == (old, count - 4)
    assert requests(10, "--block", 5)[0] == "" and fork(source, "--block", 6).stdout == other


@pytest.mark.parametrize(("version", "is_warned"), [(494, True), (496, False), (498, False), (499, True)])
def test_runtimes_with_the_same_rules_get_no_warning(started, version, is_warned):
    source = started(495)
    with gateway(source, other_runtime(version)) as url:
        done = fork(source, url=url)
    assert (done.returncode, "warning" in done.stderr) == (0, is_warned), done.stderr


@pytest.mark.parametrize(
    "parts",
    [
        # Subnet 3 of the public network in block 9,602,145, as recorded in the repository `JSONbored/metagraphed`.
        [0, 0, 3_320_413_933_267_719_290, 6_640_827_866_535_438_581, 6_640_827_866_535_438_583],
        # With the missing 20 %, more is burned than an owner may choose.
        [WHOLE // 5, WHOLE // 10, WHOLE // 100, WHOLE * 15 // 100, WHOLE * 34 // 100],
    ],
)
def test_nobody_gets_the_part_of_a_split_that_is_not_modelled(started, key, start, tmp_path, parts):
    # This runtime limits what a split burns, and its stored emission follows the split.
    source = started(495)
    stored = "0x14" + b"".join(part.to_bytes(8, "little") for part in parts).hex()
    with gateway(source, changing({key("SubnetEmissionWeights", 1): lambda _: stored})) as url:
        done = fork(source, url=url)
    (tmp_path / "fork.toml").write_text(done.stdout)
    copy = start("--fork", str(tmp_path / "fork.toml"), "--nodes", "1", "--blocks", "manual", "--sdk-port", "0")
    assert copy.taonet("subnets split 1")["weights"] == [WHOLE - sum(parts[1:]), *parts[1:]]
    assert "the fork burns that share" in " ".join(done.stderr.split())
    copy.taonet("dev warp --epochs 2")
    mined = sum(one["emission"] for one in copy.taonet("subnets show")["neurons"][2:])
    assert mined == pytest.approx(10 * 10**9 * parts[4] / WHOLE, abs=100)
