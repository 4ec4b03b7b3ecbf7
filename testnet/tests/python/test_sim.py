"""The Sim, whose neurons are functions."""

import json
import re
from contextlib import nullcontext
from dataclasses import dataclass
from functools import partial

import pytest
from taonet import Sim, TaonetError


def judge(miners):
    return {miner.name: miner.ask() or 0 for miner in miners}


NETWORK = {
    "subnet": [
        {
            "name": "s",
            "tempo": 20,
            "validators": [{"name": "judge", "stake": 6000, "function": judge}],
            "miners": [{"name": "good", "function": lambda: 3}, {"name": "fair", "function": lambda: 1}],
        }
    ]
}


def validator(name, **entry):
    return {f"subnet.s.validators.{name}": {"stake": 1000, **entry}}


def test_the_same_description_gives_the_same_history_and_calls_a_validator_once_per_epoch():
    calls, histories = [], []
    for _ in range(2):
        with Sim(NETWORK, functions={"judge": lambda miners: calls.append(1) or judge(miners)}) as sim:
            sim.epochs(60)
            histories.append(sim.history())
            assert len(sim.events("WeightsSet")) == 60 and sim.height > 1000
    assert histories[0] == histories[1] and len(calls) == 120
    assert [row.epoch for row in histories[0] if row.name == "good"] == list(range(1, 61))


def test_policies_work_beside_functions(taonet):
    others = validator("late", policy="late:1") | validator("copier", policy="copier")
    others |= validator("boss", policy="cabal:fair")
    quality = {"good": 3}
    sim = taonet.sim(NETWORK, overrides=others, functions={"good": lambda: quality["good"]})
    sim.epochs(3)
    quality["good"] = 1
    sim.epochs(1)
    fair = {name: row["fair"] for name, row in sim.weights().items()}
    copied = (6 * 0.5 + 0.25 + 1) / 8
    assert fair == pytest.approx({"judge": 0.5, "late": 0.25, "boss": 1, "copier": copied}, abs=0.03)


def test_built_in_neurons_need_no_functions_and_can_be_killed(taonet):
    miners = [{"name": "m", "count": 2, "policy": "or-opt"}]
    sim = taonet.sim({"subnet": [{"name": "tour", "validators": [{"name": "v", "stake": 10}], "miners": miners}]})
    sim.epochs(2)
    assert sim["m-1"].incentive == pytest.approx(0.5, abs=0.01)
    sim.kill("m-1")
    sim.epochs(6)
    assert sim["m-1"].incentive < 0.05
    sim.restart("m-1")
    sim.epochs(6)
    assert sim["m-1"].incentive > 0.45


def test_neurons_join_and_leave_and_a_revert_undoes_it(taonet):
    sim = taonet.sim(NETWORK, overrides={"subnet.s.miners.later": {"function": lambda: 4, "joins": 5}})
    sim.epochs(2)
    assert sim["later"].incentive == pytest.approx(0.5, abs=0.001)
    sim.checkpoint("before")
    before = sim.metagraph()
    assert sim.add_miner("new", function=lambda: 8).axon
    sim.add_validator("second", tao=500)
    sim.remove("later")
    sim.epochs(3)
    assert (sim["new"].incentive, sim["later"].incentive) == pytest.approx((2 / 3, 0), abs=0.001)
    assert sim["second"].dividends > 0 and "second" in sim.explain()
    sim.revert("before")
    assert sim.metagraph() == before and "new" not in sim
    sim.epochs(1)
    assert sim["later"].incentive == pytest.approx(0.5, abs=0.001)


def test_a_bug_fails_at_once_with_its_traceback_and_the_sim_continues(taonet):
    answers = []
    sim = taonet.sim(NETWORK, functions={"good": lambda: answers[0]})
    with pytest.raises(IndexError) as failed:
        sim.epochs(5)
    assert [entry.name for entry in failed.traceback[-3:]][-1] == "<lambda>" and sim.height < 20
    answers.append(3)
    sim.epochs(1)
    assert sim["good"].incentive == pytest.approx(0.75, abs=0.001)


def test_a_miner_that_may_crash_stops_alone(taonet):
    sim = taonet.sim(NETWORK, functions={"good": lambda: 1 / 0})
    sim.may_crash("good")
    sim.epochs(2)
    assert sim.crashed() == ["good"] and sim["fair"].incentive == 1
    sim.restart("good")
    assert sim.crashed() == []


def test_a_timeout_names_the_function(taonet):
    with pytest.raises(TaonetError, match="while running judge"):
        taonet.sim(NETWORK).epochs(3, timeout=0)


@pytest.mark.parametrize("wait", [False, True])
def test_a_timeout_holds_without_functions(taonet, wait):
    sim = taonet.sim({"subnet": [{"name": "s"}]})
    with pytest.raises(TaonetError, match="timed out"):
        sim.blocks(5000, wait=wait, timeout=0)
    assert sim.height < 5000
    sim.blocks(100, wait=wait, timeout=3600)


def test_a_run_past_the_last_block_is_refused_at_once(taonet):
    sim = taonet.sim(NETWORK)
    for run, count in (sim.blocks, 1_000_000), (sim.blocks, 10**30), (sim.epochs, 50_001), (sim.epochs, 10**9):
        with pytest.raises(TaonetError, match="cannot go past block 1,000,000"):
            run(count, timeout=1)
    assert sim.height == 1

    for run, count in (sim.blocks, 999_999), (sim.epochs, 50_000):
        with pytest.raises(TaonetError, match="timed out"):
            run(count, timeout=0)


@pytest.mark.parametrize("commit_reveal", [False, True])
def test_a_warp_at_the_start_has_weights_to_renew(taonet, commit_reveal):
    calls = []
    functions = {"judge": lambda miners: calls.append(1) or judge(miners)}
    sim = taonet.sim(NETWORK, functions=functions, params={"commit_reveal_enabled": commit_reveal})
    sim.epochs(40, wait=False)
    assert (len(calls), sim.height, sim["good"].incentive) == (1, 800, pytest.approx(0.75, abs=0.001))


def test_a_warp_at_the_start_keeps_the_weights_of_the_test(taonet):
    sim = taonet.sim(NETWORK)
    sim.set_weights("judge", {"fair": 1})
    sim.epochs(3, wait=False)
    assert sim["fair"].incentive == 1


@dataclass
class Average:
    value: float = 0

    def __call__(self, miners):
        self.value = 0.7 * self.value + 0.3
        return judge(miners)

    score = __call__


SHARED = Average()


@pytest.mark.parametrize(
    ("functions", "overrides"),
    [
        ({"judge": SHARED}, validator("second")),
        ({"judge": SHARED.score}, validator("second", policy="lazy:3")),
        ({"judge": partial(judge)}, validator("second")),
        ({"judge": SHARED.score, "second": SHARED.score}, validator("second")),
        ({"second": SHARED}, validator("second", count=2)),
    ],
)
def test_validators_never_share_a_scoring_object(taonet, functions, overrides):
    with pytest.raises(TaonetError, match=r'(?s)second.* would share.*functions={"second.*": (Average|partial)\('):
        taonet.sim(NETWORK, functions=functions, overrides=overrides)


def test_each_validator_has_its_own_average(taonet):
    first, second = Average(), Average()
    others = validator("second") | validator("copier", policy="copier")
    sim = taonet.sim(NETWORK, functions={"judge": first, "second": second}, overrides=others)
    sim.epochs(3)
    assert first.value == second.value == pytest.approx(1 - 0.7**3)

    with pytest.raises(TaonetError, match="third would share the scoring object of judge"):
        sim.add_validator("third", tao=100)
    assert "third" not in sim
    sim.add_validator("third", tao=100, function=Average())


def test_the_owner_of_the_preset_mainnet_can_be_added(taonet):
    sim = taonet.sim(NETWORK | {"network": {"preset": "mainnet"}})
    assert sim.add_miner("owner", command=False).uid == 0
    assert sim.add_miner("owner", function=lambda: 4).axon
    sim.kill("owner")
    assert [neuron.name for neuron in sim.metagraph()] == ["owner", "judge", "good", "fair"]


def test_overrides_may_serve_both_backends(taonet):
    overrides = {"subnet.s.miners.good.command": "./slow", "subnet.s.miners.good.function": lambda: 1}
    sim = taonet.sim(NETWORK, overrides=overrides | {"subnet.s.miners.new": {"command": "./new", "function": int}})
    sim.epochs(1)
    assert sim["good"].incentive == sim["fair"].incentive > 0


def recording_in(report):
    page = report.read_text(encoding="utf-8")
    return json.loads(re.search(r'<script id="recording"[^>]*>(.*?)</script>', page)[1])["recording"]


def test_the_report_of_a_long_run_replays_little_more_than_its_epochs(taonet, tmp_path):
    sim = taonet.sim(NETWORK, overrides={"subnet.s.tempo": 10})
    sim.epochs(950)
    sim.checkpoint("before")
    sim.epochs(200)
    sim.revert("before")
    sim.kill("fair")
    sim.epochs(100)

    subnet = recording_in(sim.report(tmp_path / "report.html"))["subnets"]["1"]
    assert [epoch["index"] for epoch in subnet["epochs"]] == list(range(551, 1051))
    assert 4500 <= subnet["price"][0][0] <= 5500


def test_a_report_replaces_only_a_report(taonet, tmp_path):
    sim, file = taonet.sim(NETWORK), tmp_path / "index.html"
    file.write_text("<h1>Mine</h1>")
    with pytest.raises(TaonetError, match="already exists"):
        sim.report(file)
    assert file.read_text() == "<h1>Mine</h1>"

    file.write_text("")
    for about in ["The first run", "The second run"]:
        assert about in sim.report(file, about).read_text(encoding="utf-8")


def test_the_report_has_every_epoch_and_calls_no_function(taonet, tmp_path):
    calls = []
    sim = taonet.sim(NETWORK, functions={"good": lambda: calls.append(1) or 3})
    sim.epochs(2)
    sim.add_miner("new", function=lambda: 4)
    sim.kill("fair")
    sim.epochs(2)
    recording = recording_in(sim.report(tmp_path / "report.html"))
    epochs = recording["subnets"]["1"]["epochs"]
    assert len(epochs) == len(calls) == 4
    shown = {neuron["name"]: neuron["incentive"] for neuron in epochs[-1]["neurons"]}
    assert shown == pytest.approx({neuron.name: neuron.incentive for neuron in sim.metagraph()}, abs=0.001)
    assert [mark["text"] for mark in recording["marks"]] == ["new registers", "fair stops"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"functions": {"god": judge}}, "unknown neurons: god"),
        ({"functions": {"good": 3}}, "the function for good is not callable: 3"),
        ({"overrides": {"subnet.s.miners.m": {"command": "true"}}}, "m needs a function"),
        ({"overrides": {"subnet.s.miners.god.uid": 7}}, "the entries are: good, fair"),
        ({"overrides": {"subnet.s.miners.good.count": 0}}, "count from 1 to 4096"),
        ({"overrides": {"subnet.s.temp": 5}}, "at `temp = 5`: unknown field"),
        ({"overrides": {"subnet.s.validators.judge.policy": "copier"}}, "never calls its function"),
        ({"overrides": {"subnet.s.miners.good.command": False}}, "no effect, because a Sim calls the function of good"),
        ({"overrides": {"subnet.0.miners.0.function": int}, "functions": {"good": int}}, "has another one for good"),
        ({"overrides": {"subnet.s.timeout_ms": 5}}, "no effect, because only built-in validators use it"),
        ({"overrides": {"subnet.s.max_sleep": "1s"}}, "no effect, because a Sim runs no programs"),
        ({"overrides": {"subnet.s.tempo": 50}, "params": {"tempo": 10}}, "no effect, because `params` sets"),
        ({"overrides": {"subnet.s.params.kappa": 0.3}, "params": {"kappa": 0.6}}, "no effect, because `params` sets"),
        ({"params": {"kapa": 0.5}}, "Did you mean `kappa`"),
        ({"params": {"kappa": 40000}}, "a fraction from 0 to 1"),
        ({"functions": {"judge": lambda _: {"nobody": 1}}}, "judge scored 'nobody', which has no UID"),
        ({"functions": {"judge": lambda _: [1, 2]}}, "must map names or UIDs to numbers"),
        ({"functions": {"judge": lambda _: {"good": float("nan")}}}, "gave UID 1 an invalid score: nan"),
    ],
)
def test_mistakes_are_named(taonet, arguments, message):
    with pytest.raises(TaonetError, match=message):
        taonet.sim(NETWORK, **arguments).epochs(1)


def test_a_command_that_cannot_work_is_refused(taonet):
    sim = taonet.sim(NETWORK)
    table = {
        "query status": "not a transaction",
        "subnets register -u 1": "a Sim has no nodes",
        "tx transfer --to good --amount 1 --dry-run": "--dry-run has no effect",
        "tx transfer --to good": "--amount",
    }
    for words, message in table.items():
        with pytest.raises(TaonetError, match=message):
            sim.send(*words.split())
    assert sim.height == 1


@pytest.mark.parametrize("runtime", [425, 608])
def test_the_runtime_of_a_file_can_be_changed(taonet, subnet, runtime):
    functions = {"judge": judge, "smart": lambda: 3, "lazy": lambda: 1}
    sim = taonet.sim("subnet.toml", functions=functions, runtime=runtime)
    sim.epochs(2)
    assert sim["smart"].incentive == pytest.approx(0.75, abs=0.001)
    with pytest.raises(TaonetError, match="runtime") if runtime == 425 else nullcontext():
        sim.set_param("emission_bar_rank", 5)


def test_a_sim_refuses_a_swap_to_a_coldkey_that_cannot_take_over(taonet):
    # Runtime 495 merges the two accounts, and 608 has no announcements.
    sim = taonet.sim({"subnet": [{"name": "s"}]}, runtime=425)
    sim.send("tx", "announce-coldkey-swap", "//fresh", "--key", "//Eve")
    with pytest.raises(TaonetError, match="Eve cannot take over from Dave"):
        sim.send("tx", "announce-coldkey-swap", "//Eve", "--key", "//Dave")


def test_a_score_that_is_rounded_to_0_has_a_warning():
    with Sim(NETWORK) as sim, pytest.warns(UserWarning, match="rounded to 0") as caught:
        sim.set_weights("judge", {"good": 1, "fair": 0.00001})
        sim.set_weights("judge", {"good": 1, "fair": 0.000005, "judge": 0})
    assert [str(one.message).split(" is ")[0] for one in caught] == ["the score of fair"]
