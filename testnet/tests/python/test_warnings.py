"""A test fails if weights are lost, and is warned of others that do not count. An ambiguous number is refused."""

import functools
import itertools
import re
import shlex
import sys
import time
import warnings

import pytest
from taonet import Sim, Taonet, TaonetError, _awaited, _program

HIDDEN = {"commit_reveal_enabled": True}
TWO_MECHANISMS = {"mechanism_count": 2, "max_allowed_uids": 16}


def network(scores=None, params=None, stake=5000, **of_network):
    """Without `scores`, the test sets the weights."""
    validator = {"name": "ref", "stake": stake, "command": False, "function": scores}
    miners = [{"name": name, "command": False} for name in "ab"]
    subnet = {"name": "s", "netuid": 5, "tempo": 12, "params": params or {}}
    subnet |= {"validators": [validator], "miners": miners}
    return {"network": {"authorities": 1, "params": of_network}, "subnet": [subnet]}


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


def stricter_minimum(sim):
    sim.epochs(3)
    sim.set_param("min_allowed_weights", 2)
    sim.epochs(4)


def dropped_in_a_warp(sim):
    sim.epochs(3)
    sim.set_param("min_allowed_weights", 2)
    sim.epochs(2, wait=False)


def overtaken_by_hand(sim):
    sim.set_weights("ref", {"a": 1})
    sim.set_param("weights_version_key", 7)
    sim.epochs(3)


def overtaken_in_a_row(sim):
    sim.epochs(3)
    for version in 1, 2, 3:
        sim.set_param("weights_version_key", version)
        sim.epochs(1)
    sim.epochs(3)
    assert len(sim.events("TimelockedWeightsDropped")) == 3


def overtaken_by_two_kinds_of_change(sim):
    sim.epochs(3)
    sim.set_param("weights_version_key", 1)
    sim.epochs(1)
    sim.set_param("tempo", 2)
    sim.epochs(8)
    assert len({event.fields["error"] for event in sim.events("TimelockedWeightsDropped")}) == 2


def outbid_in_a_row(sim):
    """A rival takes the only permit three times, each time before a commit is revealed."""
    sim.register("rival")
    sim.fund("rival", 1_000)
    sim.epochs(3)
    position = "-k", "rival", "-H", "rival", "-u", 5
    for _ in range(3):
        sim.send("stake", "add", *position, "--amount", 500)
        sim.epochs(1)
        sim.send("stake", "remove", *position, "--all")
        sim.epochs(1)
    sim.epochs(3)
    assert len(sim.events("TimelockedWeightsDropped")) == 3


def ending_with(stop):
    def run(sim):
        sim.epochs(1)
        sim.checkpoint("good")
        epochs(sim)
        getattr(sim, stop)("good" if stop == "revert" else "ref")

    return run


def until_it_is_dropped(sim):
    sim.epochs(3)
    sim.set_param("min_allowed_weights", 2)
    sim.until(lambda: sim.events("TimelockedWeightsDropped"))


LOSSES = {
    "dropped": (network(only_a, HIDDEN), stricter_minimum, "ref were dropped.*WeightVecLengthIsLow"),
    "dropped in until": (network(only_a, HIDDEN), until_it_is_dropped, "ref were dropped"),
    "nobody commits again": (network(None, HIDDEN), overtaken_by_hand, "IncorrectWeightVersionKey"),
    "empty": (network(then({"a": 1}, {})), epochs, "last scores of ref are empty"),
    "one empty mechanism": (network(lambda _: [{"a": 1}, {}], TWO_MECHANISMS), epochs, "for mechanism 1 are empty"),
    "zeros": (network(then({"a": 1}, {"a": 0, "b": 0})), epochs, "ref are all zero.*the subnet's owner"),
    "hidden zeros": (network(lambda _: {"a": 0}, HIDDEN), epochs, "ref are all zero"),
    "padded": (network(lambda _: {"a": 1, "b": 0}, {"min_allowed_weights": 2}), epochs, "only 1 above zero"),
    "rounded to zero": (network(lambda _: {"a": 1, "b": 1e-6}, {"min_allowed_weights": 2}), epochs, "only 1 above"),
}
for stop in "kill", "pause", "remove", "revert":
    LOSSES[f"empty before {stop}"] = network(then({"a": 1}, {})), ending_with(stop), "last scores of ref are empty"


@pytest.mark.filterwarnings("ignore:.*no validator scores mechanism")
@pytest.mark.parametrize("case", LOSSES)
def test_lost_weights_fail_unless_the_test_allows_it(case):
    description, run, expected = LOSSES[case]
    with pytest.raises(TaonetError, match=expected) as caught, Sim(description) as sim:
        run(sim)
    assert caught.value.name == "WeightsLost" and 'may_lose_weights("ref")' in caught.value.remedy

    with Sim(description) as sim:
        sim.may_lose_weights("ref")
        run(sim)


def test_the_opt_out_covers_weights_that_a_sim_refuses_at_once(taonet):
    sim = taonet.sim(network(lambda _: [{"a": 1}, {"a": 1}]))
    with pytest.raises(TaonetError, match=r'may_lose_weights\("ref"\).*MechanismDoesNotExist'):
        sim.epochs(2)

    sim.may_lose_weights("ref")
    sim.epochs(3)
    assert sim["a"].incentive == 1


@pytest.mark.parametrize("policy", ["honest", "late:1"])
@pytest.mark.parametrize("later", [{"a": 0, "b": 0}, {"a": 0, "b": 1}])
def test_old_weights_keep_paying_if_the_sdk_would_send_no_new_ones(taonet, policy, later):
    description = network(then({"a": 3, "b": 1}, later), {"min_allowed_weights": 2})
    sim = taonet.sim(description, overrides={"subnet.0.validators.ref.policy": policy})
    sim.may_lose_weights("ref")
    sim.epochs(6)
    assert sim["a"].incentive == pytest.approx(0.75, abs=0.001) and sim["ref"].last_update < 4 * 12


@pytest.mark.parametrize("words", [["kill", "judge"], ["net", "remove", "judge"], ["down"]], ids=" ".join)
def test_a_program_whose_last_scores_are_empty_fails_the_test(taonet, subnet, words):
    (subnet / "validator.py").write_text(
        "import taonet\n"
        "chain = taonet.Chain()\n"
        "for _ in chain.blocks():\n"
        "    chain.set_weights({1: 1} if chain.metagraph()[1].commitment is None else {})\n"
    )
    net = taonet.up("subnet.toml")
    net.check()

    net.commit(net.metagraph()[1].name, "stop")
    net.until((net.folder("judge") / "empty-scores").exists)
    net.run(*words)
    with pytest.raises(TaonetError, match=r"(?s)last scores of judge are empty.*WeightsLost"):
        net.check()


def test_a_with_block_fails_after_a_crash_unless_it_is_allowed(tmp_path):
    description = network()
    script = "taonet axon commit -u 5 --data x; until [ -e end ]; do sleep 0.1; done; exit 3"
    description["subnet"][0]["miners"][0]["command"] = script

    def crash(**options):
        with Taonet(tmp_path) as taonet:
            net = taonet.up(description, **options)
            (net.folder("a") / "workdir/end").touch()
            while not net.crashed():
                time.sleep(0.1)

    with pytest.raises(TaonetError, match=r'may_crash\("a"\)'):
        crash()
    crash(may_crash="a")


def commit_hash(net):
    net.send("weights", "commit", "-u", 5, "-k", "ref", "--uids", "a", "--weights", 1)


def test_two_hash_commits_that_expire_fail_the_test_unless_a_reveal_follows(taonet):
    net = taonet.up(network(None, HIDDEN))

    # Nobody can reveal during a warp.
    for wait in False, False, True:
        commit_hash(net)
        net.epochs(2, wait=wait)
    net.check()

    commit_hash(net)
    net.epochs(2)
    commit_hash(net)
    with pytest.raises(TaonetError, match=r"(?s)last two commits of ref have expired without a reveal.*WeightsLost"):
        net.check()

    net.epochs(1)
    net.send("weights", "reveal", "-u", 5, "-k", "ref")
    net._weight_check.told.clear()
    net.check()


def test_the_hash_commits_of_a_killed_program_may_expire(taonet):
    description = network(None, HIDDEN)
    description["subnet"][0]["validators"][0]["command"] = "taonet weights commit -u 5 --uids 1 --weights 1; sleep 600"
    net = taonet.up(description)
    for _ in range(2):
        commit_hash(net)

    net.kill("ref")
    net.epochs(3)
    net.check()


def test_a_validator_can_hand_its_scoring_object_to_a_successor(taonet):
    scoring = functools.partial(both)
    sim = taonet.sim(network(scoring))
    sim.remove("ref")
    sim.add_validator("heir", stake=2000, function=scoring)
    sim.epochs(4)
    assert sim.weights()["heir"]["b"] == pytest.approx(2 / 3, abs=0.001)


def test_empty_scores_fail_the_test_itself_and_hide_no_other_failure(pytester):
    pytester.makepyfile(f"""
        import pytest, taonet as package
        NETWORK, EMPTY = {network()!r}, {{"ref": lambda _: {{}}}}

        def test_fails(taonet):
            taonet.sim(NETWORK, functions=EMPTY).epochs(2)

        def test_fails_only_once(taonet):
            taonet.sim(NETWORK, functions=EMPTY).epochs(2)
            raise KeyError

        @pytest.fixture(scope="module")
        def shared(taonet_module):
            return taonet_module.sim(NETWORK, functions=EMPTY)

        @pytest.mark.parametrize("names", [["ref"], []], ids=["allowed", "no_longer_allowed"])
        def test_shared(shared, names):
            shared.may_lose_weights(*names)
            shared.epochs(2)

        def test_without_the_fixture():
            for error, fail in (package.TaonetError, int), (KeyError, {{}}.popitem):
                with pytest.raises(error), package.Taonet() as starter:
                    starter.sim(NETWORK, functions=EMPTY).epochs(2)
                    fail()
    """)
    result = pytester.runpytest_subprocess("-rf")
    result.assert_outcomes(failed=3, passed=2)
    result.stdout.fnmatch_lines(["FAILED*::test_fails*", "FAILED*only_once*", "FAILED*no_longer_allowed*"])


def test_the_last_check_must_succeed_and_a_name_must_exist():
    with pytest.raises(TaonetError, match="failed to check"), Sim(network(both)) as sim:
        sim._checked_netuids.add(-1)
    with Sim(network(both)) as sim, pytest.raises(TaonetError, match="reff"):
        sim.may_lose_weights("reff")


FULL = {"max_allowed_uids": 3, "min_allowed_uids": 2, "min_non_immune_uids": 0, "immunity_period": 0}
CASES = {
    "dropped in a warp": (network(only_a, HIDDEN), dropped_in_a_warp, "ref were dropped.*WeightVecLengthIsLow"),
    "no permit": (network(both, stake=0), epochs, "ref is not setting weights.*permit"),
    "rate limit": (network(both, {"weights_set_rate_limit": 100}), newcomer, "late is not setting weights.*rate limit"),
    "unscored": (network(both, TWO_MECHANISMS), epochs, "no validator scores mechanism 1"),
    "expired": (network(both, {"activity_cutoff_factor": 1.0}), short_warps, "ref have expired.*Omit wait=False"),
    "failed check": (network(both), failed_check, "failed to check"),
    "overtaken once": (network(both, HIDDEN), new_version_key, None),
    "overtaken after a recovery": (
        network(both, HIDDEN),
        lambda sim: (new_version_key(sim), new_version_key(sim)),
        None,
    ),
    "overtaken in a row": (network(both, HIDDEN), overtaken_in_a_row, None),
    "overtaken by two kinds of change": (network(both, HIDDEN), overtaken_by_two_kinds_of_change, None),
    "outbid in a row": (network(both, HIDDEN | {"max_allowed_validators": 1}, stake=10), outbid_in_a_row, None),
    "several commits overtaken at once": (
        network(both, HIDDEN | {"reveal_period": 3}),
        lambda sim: (new_version_key(sim), epochs(sim)),
        None,
    ),
    "winner takes all": (network(only_a, HIDDEN), epochs, None),
    "waits for its rate limit": (network(both, HIDDEN | {"weights_set_rate_limit": 30}), epochs, None),
    "reverted": (network(both), ending_with("revert"), None),
    "zeros by hand": (network(), lambda sim: (sim.set_weights("ref", {"a": 0}), epochs(sim)), None),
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


def test_a_network_checks_the_weights_of_its_programs(taonet):
    net = taonet.up(network(None, HIDDEN))
    net.set_weights("ref", {"a": 1})
    net.set_param("min_allowed_weights", 2)
    net.checkpoint("committed")
    with pytest.raises(TaonetError, match="ref were dropped.*WeightVecLengthIsLow"):
        net.epochs(2)

    net.revert("committed")
    net.may_lose_weights("ref")
    net.epochs(2)
    assert net.events("TimelockedWeightsDropped")

    net.add_validator("poor", tao=0, command="exec sleep 3600")
    with pytest.warns(UserWarning, match="poor is not setting weights"):
        net.epochs(2)


def test_one_change_may_overtake_a_programs_commits_of_two_epochs(taonet):
    description = network(None, HIDDEN)
    description["subnet"][0]["validators"][0]["command"] = "taonet weights set -u 5 --uids 1 --weights 1; sleep 600"
    net = taonet.up(description)

    # The first commit waits for its reveal until just after the epoch in which the second is made.
    net.until(lambda: net.events("TimelockedWeightsRevealed"))
    net.set_weights("ref", {"a": 1})
    net.epochs(1, wait=False)
    net.set_weights("ref", {"a": 1})
    net.set_param("weights_version_key", 7)
    net.until(lambda: len({event.height for event in net.events("TimelockedWeightsDropped")}) == 2)

    # A warp does not end the excuse.
    net.blocks(1, wait=False)
    net.check()


def test_a_change_excuses_a_program_only_once(taonet):
    description = network(None, HIDDEN)
    description["subnet"][0]["validators"][0]["command"] = "taonet weights set -u 5 --uids 1 --weights 1; sleep 600"
    net = taonet.up(description)
    net.set_param("tempo", 10)

    def lose_a_commit():
        net.send("weights", "commit-timelocked", "-u", 5, "-k", "ref", "--uids", 1, "--weights", 1, "--round", 1000)
        net.until(lambda since=net.height: net.events("TimelockedWeightsDropped", since=since))

    lose_a_commit()
    net.set_param("tempo", 8)
    lose_a_commit()
    with pytest.raises(TaonetError, match="ref were dropped.*TimelockExpired"):
        lose_a_commit()


def test_a_built_in_validator_commits_with_a_new_version_key_at_once(taonet):
    neurons = {"validators": [{"name": "ref", "stake": 5000}], "miners": [{"name": "a"}]}
    net = taonet.up(
        {"network": {"authorities": 1}, "subnet": [{"name": "s", "tempo": 12, "params": HIDDEN, **neurons}]}
    )
    net.epochs(2)
    net.set_param("weights_version_key", 7)
    changed = net.height
    net.epochs(3)
    assert all(event.fields["committed"] <= changed + 1 for event in net.events("TimelockedWeightsDropped"))
    assert net.events("TimelockedWeightsRevealed", since=changed + 12)


def test_a_program_without_the_shim_warns(taonet):
    code = "import os, signal; os.system('taonet axon commit -u 5 --data x'); signal.pause()"
    description = network()
    description["subnet"][0]["miners"][0]["command"] = shlex.join([sys.executable, "-I", "-c", code])

    net = taonet.up(description, max_sleep="1s")
    with pytest.warns(UserWarning, match="a runs without taonet's shim"):
        net.check()
    net.kill("a")


@pytest.mark.parametrize("start", [Taonet.up, Taonet.sim])
def test_an_integer_with_two_meanings_is_refused(taonet, start):
    with pytest.raises(TaonetError, match='"10000 alpha"`, or `"10000 raw"'):
        start(taonet, network(None, stake_threshold=10000))

    net = start(taonet, network(None, {"bonds_penalty": 1.0}), params={"kappa": 1, "max_burn": 5})
    assert [net.params()[name] for name in ("bonds_penalty", "kappa", "max_burn")] == [1, 1, 5]
    with pytest.raises(TaonetError, match='"1.0"`, or `"1 raw"'):
        net.set_param("bonds_penalty", "1")


def test_a_long_warp_reports_its_progress(taonet, monkeypatch):
    net = taonet.up(network())

    def interrupt(line):
        raise InterruptedError(line)

    monkeypatch.setattr(_program, "NOTICE_SECONDS", 0.1)
    monkeypatch.setattr(_awaited, "SPEAKERS", [interrupt])
    with pytest.raises(InterruptedError, match=r"the network has reached block \d"):
        net.blocks(1_000_000, wait=False)


def built_in(params):
    subnet = {"name": "s", "tempo": 12, "params": {"weights_set_rate_limit": 0} | params}
    neurons = {"validators": [{"name": "ann", "stake": 5000}], "miners": [{"name": "good"}, {"name": "pal"}]}
    return {"subnet": [subnet | neurons]}


@pytest.mark.parametrize("params", [{}, HIDDEN])
@pytest.mark.parametrize("wait", [True, False])
def test_a_built_in_validator_must_not_replace_the_weights_of_the_test(params, wait):
    with Sim(built_in(params)) as sim:
        sim.epochs(1)
        sim.set_weights("ann", {"good": 90, "pal": 10})
        with pytest.raises(TaonetError, match="ann has replaced the test's weights.*`command = false`"):
            sim.epochs(1, wait=wait)


@pytest.mark.parametrize("params", [{}, HIDDEN])
def test_a_built_in_validator_may_replace_weights_that_an_epoch_has_used(params):
    with Sim(built_in(params)) as sim:
        sim.epochs(1)
        sim.kill("ann")
        sim.set_weights("ann", {"good": 90, "pal": 10})
        sim.epochs(1)
        sim.restart("ann")
        sim.epochs(3)
        assert any(row.name == "good" and row.incentive == pytest.approx(0.9, abs=0.01) for row in sim.history())

        sim.may_lose_weights("ann")
        sim.set_weights("ann", {"good": 1})
        sim.epochs(1)
