"""Forks sources whose state no call of taonet could make. Each fork must start, run epochs and keep the invariants."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import Network
from stand_in import ESCROW, TAO, StandIn, account
from websockets.sync.client import connect

HEIGHT, U64 = 9_000_000, 2**64 - 1
TABLE = (Path(__file__).parents[3] / "chain/src/params/table.rs").read_text()
# A row with `since` has no item in the metadata of 425.
ROWS = re.findall(r'^    ([\d_]+) (\w+) \w+ = ([^"]*) as "([\w.]+)"(?!\s+since)', TABLE, re.MULTILINE)
OF_SUBNET = {name: item for number, name, row, item in ROWS if int(number) < 1_000 and "Constant" not in row}
OF_NETWORK = {name: item for number, name, _, item in ROWS if int(number) > 1_000}
AMOUNTS = """SubnetTAO SubnetAlphaIn SubnetAlphaOut SubnetLocked Burn SubnetMovingPrice MinerBurned Swap.SwapBalancer
    Swap.BalancerTaoReservoir Swap.BalancerAlphaReservoir SubnetOwnerCutAccrued AlphaAssets.AlphaBurned PendingOwnerCut
    PendingServerEmission PendingValidatorEmission PendingRootAlphaDivs NetworkRegisteredAt""".split()
ODD = "\x1b[2J\0\r\n\u202e'''\"\"\"\\ ${HOME} <b>τ🦀\n[fork]\n"
PLAIN, LOW, HIGH, EMPTY, HUGE, DUST, BROKEN, GARBLED, YUMA, NULL = 1, 2, 3, 4, 5, 6, 7, 8, 18, 64


@pytest.fixture(scope="module")
def metadata(start):
    """taonet's own, because the recorded metadata of the public network is older than Null consensus."""
    # Under 425 it has the items of both runtimes.
    with connect(start("--bare", "--nodes", "1", "--blocks", "manual", "--runtime", "425").url, max_size=None) as node:
        node.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "state_getMetadata", "params": []}))
        return json.loads(node.recv())["result"]


def ordinary(metadata, version=601, subnets=3):
    source = StandIn(metadata, version, HEIGHT)
    source.put(TotalIssuance=11 * 10**6 * TAO)
    source.put(0, SubnetTAO=5 * 10**6 * TAO)
    for netuid in range(1, subnets + 1):
        source.add_subnet(netuid)
    source.add_neurons(PLAIN, 8)
    return source


def public():
    return ordinary(json.loads((Path(sys.prefix) / "golden.json").read_text())["metadata"]["v14_hex"], 461)


def hold(source, hotkey, netuid, alpha):
    """Gives a hotkey's basket all of its stake on a subnet."""
    source.put(hotkey, BasketShares=1_000)
    source.put(hotkey, ESCROW, netuid, AlphaV2={"mantissa": 1, "exponent": 0})
    source.put(hotkey, netuid, TotalHotkeySharesV2={"mantissa": 1, "exponent": 0}, TotalHotkeyAlpha=alpha)


@pytest.fixture(scope="module")
def extreme(metadata):
    source = ordinary(metadata, subnets=128)
    for netuid, count in (dict.fromkeys(range(LOW, GARBLED + 1), 8) | {YUMA: 257, NULL: 2_500}).items():
        source.add_neurons(netuid, count)
    source.put(NULL, SubnetEpochConsensus="Null", SavedYumaMaxAllowedValidators=65_535)
    params = [*OF_SUBNET.values(), "AlphaValues", "RootClaimableThreshold"]
    for netuid, items, end in [(LOW, params, 0), (HIGH, params, 1), (EMPTY, AMOUNTS, 0), (HUGE, AMOUNTS, 1)]:
        source.put(netuid, **{item: source.ends(item)[end] for item in items})
    for uid in range(3):
        source.put(account(HUGE, uid), HUGE, TotalHotkeyAlpha=U64)
        source.put(account(HUGE, uid), 0, TotalHotkeyAlpha=U64)
        hold(source, account(PLAIN, uid), HUGE, U64)
    source.put(DUST, SubnetTAO=1, SubnetAlphaIn=U64, SubnetAlphaOut=0, PendingServerEmission=TAO)
    source.put(BROKEN, SubnetEpochConsensus=b"\7", MechanismEmissionSplit=[1, 2, 3], SubnetEmissionWeights=[U64] * 7)
    source.put(BROKEN, 7, Keys=account(BROKEN, 0))
    source.put(BROKEN, 0, Weights=[(5, 1), (65_535, 9), (4, 1), (5, 2)], Bonds=[(65_535, 9), (4, 1), (3, 1)])
    source.put(BROKEN, account(BROKEN, 3), **{"Commitments.RevealedCommitments": [("0x" + "00" * 5_000, U64)]})
    source.put(account(BROKEN, 1), BROKEN, ParentKeys=[(U64, account(BROKEN, uid)) for uid in [1, *range(8, 608)]])
    source.put(account(BROKEN, 2), BROKEN, ChildKeys=[(U64, account("child", child)) for child in range(9)])
    source.put(GARBLED, Kappa=b"", SubnetLocked=b"\1", RecycleOrBurn=b"\7", SubnetIdentitiesV3=b"\xff")
    for netuid, text in [(PLAIN, ODD.encode()), (9, b"\xff\xfe"), (10, b"x" * 5_000)]:
        source.name(netuid, subnet_name=text, description=text)
    source.put(0, SubnetworkN=70, RootClaimableThreshold=source.ends("RootClaimableThreshold")[1])
    for uid in range(70):
        source.put(0, uid, Keys=account(YUMA, uid))
    return source


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("TAONET_HOME", str(tmp_path))
    return tmp_path


def taonet(*words):
    done = subprocess.run(["taonet", *map(str, words)], capture_output=True, text=True)
    done.stderr = " ".join(done.stderr.split())
    return done


def fork(source, netuid, *flags):
    with source.served() as url:
        done = taonet("fork", url, "--netuid", netuid, *flags)
    assert done.returncode == 0, done.stderr + done.stdout
    return done


def run(home, text, netuid):
    """Runs two epochs of a fork on a node that checks the invariants after each block. Returns the neurons."""
    (home / "fork.toml").write_text(text)
    network = Network(home, "--name", "copy", "--fork", str(home / "fork.toml"), "--nodes", "1", "--blocks", "manual")
    try:
        file = home / "copy/n0/node.toml"
        before, after = file.read_text().split("check_invariants = false")
        file.write_text(f"{before}check_invariants = true{after}")
        network.taonet("net restart all")
        if network.taonet(f"subnets show {netuid}")["subnet"]["tempo"] != 3:
            network.taonet(f"dev set-param {netuid} tempo 3")
        network.taonet("dev mine 7")
        shown = network.taonet(f"subnets show {netuid}")
        assert shown["subnet"]["epochs"] >= 2
        return shown["neurons"]
    finally:
        network.taonet("down")


def test_no_other_subnet_ends_a_fork_and_each_change_is_listed_by_netuid(extreme, home):
    genesis = json.loads(fork(extreme, PLAIN, "--json").stdout)
    named = [int(re.search(r"ubnet (\d+)", note)[1]) for note in genesis["fork"]["notes"]]
    assert named == sorted(named) and set(named) == {0, LOW, HIGH, EMPTY, HUGE, BROKEN, GARBLED, 9, 10}
    assert [subnet["netuid"] for subnet in genesis["subnets"]] == [n for n in range(1, 129) if n != EMPTY]
    assert {subnet["tao"] for subnet in genesis["subnets"] if subnet["netuid"] not in (HUGE, DUST)} == {"10000"}
    assert genesis["subnets"][0]["history"]["identity"]["description"] == ODD
    done = fork(extreme, PLAIN)
    assert "ran runtime 601" in done.stderr
    assert "max_allowed_uids" not in done.stderr, "a subnet without neurons needs no slots"
    assert all(neuron["emission"] > 0 for neuron in run(home, done.stdout, PLAIN))


@pytest.mark.parametrize(("netuid", "count"), [(YUMA, 257), (NULL, 2_500)])
def test_a_large_subnet_keeps_and_pays_all_its_neurons(extreme, home, netuid, count):
    done = fork(extreme, netuid)
    assert f"Subnet {netuid}:" not in done.stderr
    assert [neuron["emission"] > 0 for neuron in run(home, done.stdout, netuid)] == [True] * count


@pytest.mark.parametrize(
    ("netuid", "says"),
    [
        (LOW, ["2 keeps max_burn = 0", "2 keeps reveal_period = 0", "2: mechanism_count is 0 on the source, but 1"]),
        (HIGH, [f"3 keeps min_burn = {U64}", "3 keeps max_allowed_uids = 65535", "3: fee_rate is 65535 on the source"]),
        (EMPTY, ["4: the alpha outside its pool is 0"]),
        (HUGE, ["5: the TAO in its pool exceeds", "5: a stake exceeds", "0: the stake of"]),
        (DUST, ["6: the alpha outside its pool is 0"]),
        (BROKEN, ["unknown choice 7", "7: UID 7 has no", "a UID twice", "own child", "do not add up", "UID 3 is too"]),
    ],
)
def test_an_extreme_subnet_is_forked_and_runs(extreme, home, netuid, says):
    done = fork(extreme, netuid)
    assert [words for words in says if words not in done.stderr] == [], done.stderr
    assert len(run(home, done.stdout, netuid)) == 8


@pytest.mark.parametrize("end", [0, 1])
@pytest.mark.parametrize("version", [425, 601])
def test_an_extreme_network_is_forked_and_runs(metadata, home, version, end):
    source = ordinary(metadata, version)
    assert len(OF_NETWORK) > 30 and len(OF_SUBNET) > 40
    source.put(**{item: source.ends(item)[end] for item in [*OF_NETWORK.values(), "TotalIssuance", "EmissionGateBar"]})
    source.put(0, SubnetTAO=U64 * end)
    source.put(PLAIN, PendingValidatorEmission=U64)
    source.put(TotalNetworks=5)
    source.add_subnet(4_095)
    done = fork(source, PLAIN)
    assert "The network: subnet_moving_alpha is" in done.stderr and "netuid = 4095" in done.stdout
    assert len(run(home, done.stdout, PLAIN)) == 8


@pytest.mark.parametrize("end", [0, 1])
def test_yuma_pays_with_every_number_at_an_end_and_at_the_last_height(metadata, home, end):
    source = ordinary(metadata)
    numbers = [item for item in [*OF_SUBNET.values(), "AlphaValues"] if source.ends(item)[1] != b"\1"]
    source.put(PLAIN, **{item: source.ends(item)[end] for item in numbers})
    source.put(PLAIN, Yuma3On=True, LiquidAlphaOn=True, CommitRevealWeightsEnabled=True, LastUpdate=[U64] * 8)
    source.put(**{"System.Number": 2**32 - 1})
    assert any(neuron["emission"] > 0 for neuron in run(home, fork(source, PLAIN).stdout, PLAIN))


def test_a_fork_that_fails_keeps_what_it_has_read(home):
    source = public()
    with source.served() as url:
        failed = taonet("up", "--detach", "--fork", url, "--netuid", PLAIN, "--run", "99=true")
        assert failed.returncode != 0 and "fork-of-subnet-1.toml" in failed.stderr, failed.stderr
        assert (home / "fork-of-subnet-1.toml").read_text().strip() == fork(source, PLAIN).stdout.strip()
        source.put(PLAIN, Kappa=b"")
        failed = taonet("fork", url, "--netuid", PLAIN, "--json")
    error, file = json.loads(failed.stdout)["error"], home / "fork-of-subnet-1.incomplete.toml"
    assert "Kappa" in error["sentence"] and str(file) in error["remedy"]
    assert "This fork is incomplete" in file.read_text() and len(run(home, file.read_text(), PLAIN)) == 8


def test_shares_of_a_closed_pool_are_worth_nothing():
    source, hotkey = public(), account(PLAIN, 0)
    for netuid, written in [(2, 4), (3, 5)]:
        hold(source, hotkey, netuid, TAO)
        source.put(hotkey, netuid, AlphaSharePoolEpoch=5)
        source.put(hotkey, ESCROW, netuid, AlphaShareEpoch=written)
    [basket] = json.loads(fork(source, PLAIN, "--json").stdout)["fork"]["baskets"]
    assert basket["holdings"] == [[3, TAO]]


@pytest.mark.parametrize(("registered_at", "claims"), [(8_334_450, 500_000), (8_334_451, 1_500_000)])
def test_a_dissolution_pays_what_mainnet_would(home, registered_at, claims):
    """Neurons have 300,000 alpha, other hotkeys 150,000, the chain 50,000, and the pool 1,000,000 and 10,000 TAO."""
    source = public()
    source.put(TaoInRefundDeploymentBlock=8_334_450)
    source.put(PLAIN, NetworkRegisteredAt=registered_at, SubnetProtocolAlpha=50_000 * TAO)
    source.put(PLAIN, TotalAlphaStaked=450_000 * TAO)
    (home / "fork.toml").write_text(fork(source, PLAIN).stdout)

    network = Network(home, "--fork", str(home / "fork.toml"), "--nodes", "1", "--bare", "--blocks", "instant")
    try:
        holder = network.taonet(f"query metagraph {PLAIN}")["neurons"][1]["coldkey"]
        before = network.taonet(f"wallet balance {holder}")["balance"]
        network.taonet(f"subnets dissolve --netuid {PLAIN} -k //Alice --yes")
        paid = network.taonet(f"wallet balance {holder}")["balance"] - before
    finally:
        network.taonet("down")

    # The block of the call may first add its emission to the pool.
    assert paid == pytest.approx(10_000 * TAO * 100_000 / claims, rel=1e-4)


def test_the_bookkeeping_of_the_public_network_gets_no_warning():
    assert json.loads(fork(public(), PLAIN, "--json").stdout)["fork"].get("not_modelled") is None
