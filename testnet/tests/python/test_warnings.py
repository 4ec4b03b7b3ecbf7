"""A test is warned once about weights that do not count, and about numbers that may mean something else."""

import itertools
import re
import shlex
import sys
import warnings

import pytest
from taonet import Sim, Taonet, _awaited, _program

HIDDEN = {"commit_reveal_enabled": True}
TWO_MECHANISMS = {"mechanism_count": 2, "max_allowed_uids": 16}


def network(scores=None, params=None, stake=5000, **of_network):
    """Without `scores`, the test sets the weights."""
    validator = {"name": "ref", "stake": stake, "command": False, "function": scores}
    miners = [{"name": name, "command": False} for name in "ab"]
    subnet = {"name": "s", "netuid": 5, "tempo": 12, "params": params or {}}
    subnet |= {"validators": [validator], "miners": miners}
    return {"runtime": 495, "network": {"authorities": 1, "params": of_network}, "subnet": [subnet]}


def both(_):
    return {"a": 1, "b": 2}


def only_a(_):
    return {"a": 1}


def then(first, later):
    rounds = itertools.count()
    return lambda _: first if next(rounds) < 2 else later


def epochs(sim):
    for _ in range(2):
        sim.epochs(5)


def short_warps(sim):
    sim.epochs(2)
    for _ in range(20):
        sim.epochs(1, wait=False)


def long_warp(sim):
    sim.epochs(3)
    sim.epochs(60, wait=False)
    assert sim["b"].incentive == pytest.approx(2 / 3, abs=0.001)


def warp_after_a_kill(sim):
    sim.epochs(2)
    sim.kill("ref")
    sim.epochs(20, wait=False)
    assert not sim["ref"].active


def newcomer(sim):
    sim.blocks(9)
    sim.add_validator("late", tao=100)
    for _ in range(4):
        sim.epochs(1)


def both_mechanisms(sim):
    sim.set_weights("ref", {"a": 1}, mechanism=1)
    epochs(sim)


def winner_is_deregistered(sim):
    sim.set_weights("ref", {"b": 1})
    sim.epochs(1)
    sim.set_weights("ref", {"a": 1})
    sim.register("c")
    sim.epochs(2)
    assert "a" not in sim


def miners_keep_joining(sim):
    for number in range(6):
        sim.add_miner(f"new-{number}", function=lambda: 0)
        sim.epochs(1)


def new_version_key(sim):
    sim.epochs(3)
    sim.set_param("weights_version_key", sim.height)
    sim.epochs(3)


def shorter_tempo(sim: Sim) -> None:
    """The pending commit's round now comes after its reveal epoch."""
    sim.epochs(2)
    sim.set_param("reveal_period", 2)
    sim.epochs(2)
    sim.set_param("tempo", 5)
    sim.epochs(8)
    assert "TimelockExpired" in str(sim.events("TimelockedWeightsDropped"))


def failed_check(sim):
    sim._check_weights("no such occasion")


FULL = {"max_allowed_uids": 3, "min_allowed_uids": 2, "min_non_immune_uids": 0, "immunity_period": 0}
CASES = {
    "dropped": (network(only_a, HIDDEN | {"min_allowed_weights": 2}), epochs, "ref were dropped.*WeightVecLengthIsLow"),
    "doomed": (
        network(None, HIDDEN | {"min_allowed_weights": 2}),
        lambda sim: (sim.set_weights("ref", {"a": 1}), epochs(sim)),
        "ref will be dropped",
    ),
    "zeros": (network(then({"a": 1}, {"a": 0, "b": 0})), epochs, "ref are all zero"),
    "hidden zeros": (network(lambda _: {"a": 0}, HIDDEN), epochs, "ref are all zero"),
    "zeros by hand": (network(), lambda sim: sim.set_weights("ref", {"a": 0}), "ref are all zero"),
    "padded": (network(lambda _: {"a": 1, "b": 0}, {"min_allowed_weights": 2}), epochs, "fewer non-zero"),
    "no permit": (network(both, stake=0), epochs, "ref is not setting weights.*permit"),
    "rate limit": (network(both, {"weights_set_rate_limit": 100}), newcomer, "late is not setting weights.*rate limit"),
    "unscored": (network(both, TWO_MECHANISMS), epochs, "no validator scores mechanism 1"),
    "expired": (network(both, {"activity_cutoff_factor": 1.0}), short_warps, "ref have expired.*Omit wait=False"),
    "empty": (network(then({"a": 1}, {})), epochs, "ref returned no scores"),
    "zeros for newcomers": (
        network(lambda miners: {miner.uid: 0 for miner in miners}, HIDDEN),
        miners_keep_joining,
        "ref are all zero",
    ),
    "overtaken twice": (
        network(both, HIDDEN),
        lambda sim: (new_version_key(sim), new_version_key(sim)),
        "ref were dropped.*IncorrectWeightVersionKey",
    ),
    "failed check": (network(both), failed_check, "failed to check"),
    "overtaken once": (network(both, HIDDEN), new_version_key, None),
    "expired once": (network(both, HIDDEN), shorter_tempo, None),
    "empty at first": (network(then({}, {"a": 1})), epochs, None),
    "zeros at first": (network(then({"a": 0}, {"a": 1})), epochs, None),
    "a loser": (network(lambda _: {"a": 1, "b": 0}), epochs, None),
    "abstains": (network(lambda _: None), epochs, None),
    "no weights at all": (network(None, TWO_MECHANISMS), epochs, None),
    "renewed": (network(both), long_warp, None),
    "renewed in short warps": (network(both), short_warps, None),
    "renewed and hidden": (network(both, HIDDEN), long_warp, None),
    "killed": (network(both), warp_after_a_kill, None),
    "newcomer": (network(both, HIDDEN), newcomer, None),
    "both mechanisms": (network(both, TWO_MECHANISMS | HIDDEN), both_mechanisms, None),
    "deregistered": (network(None, FULL), winner_is_deregistered, None),
}


@pytest.mark.parametrize("case", CASES)
def test_only_weights_that_do_not_count_warn(case):
    """`test_differential.py` checks that a network of processes warns like a Sim."""
    description, run, expected = CASES[case]
    with warnings.catch_warnings(record=True) as caught, Sim(description) as sim:
        warnings.simplefilter("always", UserWarning)
        run(sim)

    if expected is None:
        assert [str(one.message) for one in caught] == []
    else:
        [warning] = caught
        assert re.search(expected, str(warning.message)) and warning.filename == __file__


def test_a_network_warns_of_the_weights_of_its_programs(taonet):
    net = taonet.up(network(None, HIDDEN))
    net.set_weights("ref", {"a": 1})
    net.set_param("min_allowed_weights", 2)
    with pytest.warns(UserWarning, match="ref were dropped.*WeightVecLengthIsLow"):
        net.epochs(2)

    net.add_validator("poor", tao=0, command="exec sleep 3600")
    with pytest.warns(UserWarning, match="poor is not setting weights"):
        net.epochs(2)


def test_a_program_without_the_shim_warns(taonet):
    code = "import os, signal; os.system('taonet axon commit -u 5 --data x'); signal.pause()"
    description = network()
    description["subnet"][0]["miners"][0]["command"] = shlex.join([sys.executable, "-E", "-c", code])

    net = taonet.up(description, max_sleep="1s")
    with pytest.warns(UserWarning, match="a runs without taonet's shim"):
        net.check()
    net.kill("a")


@pytest.mark.parametrize("start", [Taonet.up, Taonet.sim])
def test_an_integer_in_base_units_warns(taonet, start):
    with pytest.warns(UserWarning, match="stake_threshold = 10000 is read as a raw on-chain value.*10000 alpha"):
        net = start(taonet, network(None, {"bonds_penalty": 1.0}, stake_threshold=10000))
    assert net.params()["bonds_penalty"] == 1

    with pytest.warns(UserWarning, match="bonds_penalty = 1 is read as"):
        net.set_param("bonds_penalty", "1")


def test_a_long_warp_reports_its_progress(taonet, monkeypatch):
    net = taonet.up(network())

    def interrupt(line):
        raise InterruptedError(line)

    monkeypatch.setattr(_program, "NOTICE_SECONDS", 0.1)
    monkeypatch.setattr(_awaited, "SPEAKERS", [interrupt])
    with pytest.raises(InterruptedError, match=r"the network has reached block \d"):
        net.blocks(1_000_000, wait=False)
