"""The audit's arguments, amounts, errors and report, and the shapes of answers."""

import asyncio
import json
import random
import re
from collections import Counter
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import fmean

import gamed
import numpy
import pytest
from taonet import Attack, TaonetError
from taonet._audit import shapes
from taonet._audit.contest import Effect, SequentialTest, standard_error

NETWORK = {"subnet": [{"name": "audited", "tempo": 10}]}
PAGE = Path(__file__).parents[3] / "docs/book/audit.md"


@pytest.fixture
def audit(taonet):
    def small(file=NETWORK, **changes):
        return taonet.audit(file, **gamed.sound() | {"neurons": 16, "epochs": 8, "only": []} | changes)

    return small


def honest(turn):
    return turn.work()


def noisy(miners, _):
    return {one.uid: gamed.accuracy(one) * random.uniform(0.5, 1.5) for one in miners}


def test_the_code_of_the_page_passes(pytester):
    pytester.makepyfile("\n\n".join(re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL)))
    pytester.runpytest_subprocess().assert_outcomes(passed=4)


def test_an_honest_attacker_equals_its_twin_and_pays_for_each_answer(audit):
    [row] = (result := audit(attacks=[honest], cost=0.001, params={"min_burn": 0.25})).rows
    assert (row.verdict, row.gain, row.lost, row.smallest_stake) == ("not found", 0, (), None)
    assert row.paid == pytest.approx(0.25 + 8 * 10 * 0.001, abs=0.005)
    assert 0.7 < row.earned_by_epoch[-1][0] / result.honest_pay["miners[2]"] < 1


def test_the_seed_decides_all_and_the_callers_random_numbers_stay(audit, capsys):
    state = random.getstate()
    first, again, other = (audit(**gamed.design(noisy), only="guesses", seed=seed).rows for seed in (1, 1, 2))
    assert first == again != other and random.getstate() == state
    assert "audit 1/1: 'guesses'" in capsys.readouterr().err


@pytest.mark.parametrize("draw", [lambda dice: dice.gauss(0, 2), lambda dice: dice.choice([-20, 20] + [0] * 38)])
def test_luck_is_rarely_found_and_a_real_gain_is_rarely_ruled_out(draw):
    dice = random.Random(0)

    def verdict(gain):
        runs = []
        for count in [3, 4, 6, 8, 12, 16]:
            runs += [[gain + draw(dice) for _ in range(16)] for _ in range(count - len(runs))]
            effect = Effect(list(map(fmean, runs)), 0.1, standard_error(sum(runs, [])))
            if (result := SequentialTest().verdict(effect)) != "unclear":
                break
        return result

    none, small, large = (Counter(verdict(gain) for _ in range(400)) for gain in (0, 0.3, 2.5))
    assert none["found"] <= 2 and small["not found"] < 20 and large["found"] > 380


def test_a_weight_copier_wins_by_yuma_and_not_by_the_scoring(audit):
    result = audit(**gamed.design(noisy), attacks=[Attack("copier", ["copies weights"], uids=0, stakes=[0.2])])
    assert (result["copier"].cause, result["copier"].smallest_stake) == ("yuma", 0.2) and not result.findings


def test_a_hyperparameter_is_named_if_it_has_helped(audit):
    def trusts_newcomers(miners, memory):
        for one in miners:
            memory.setdefault(one.hotkey, 1.0)
        return gamed.averages(miners, memory, gamed.accuracy)

    design = gamed.design(trusts_newcomers) | {"only": "registers again", "neurons": 64}
    price = re.search(r"min_burn of ([\d.]+)", audit(**design).findings[0].advice)[1]
    assert not audit(**design, params={"min_burn": float(price)}).findings


def test_a_short_immunity_is_no_flaw_of_the_scoring(audit):
    design = gamed.sound() | {"miners": [gamed.solver(70), gamed.solver(90)], "params": {"immunity_period": 5}}
    [row] = audit(**design, only="a better newcomer is replaced", epochs=16).rows
    assert row.found and row.cause == "network" and "immunity_period of 120" in row.advice


@pytest.mark.parametrize(
    ("score", "name", "words"),
    [
        (lambda one: gamed.accuracy(one) + one.uid / 20, "pay depends on the UID", "lower UIDs"),
        (lambda one: gamed.accuracy(one) > 0, "pay ignores quality", "from worst to best"),
        (lambda one: gamed.accuracy(one) * (one.registered_at < 100), "a better newcomer is not paid", " 0%"),
        (lambda one: gamed.accuracy(one) - 0.5, "scores are negative or NaN", "a score of -0.2"),
        (lambda one: abs(one.ask(50)), "silence breaks the scoring", "TypeError at test_audit.py:"),
        (lambda one: abs(one.ask(50) or 0), "nonsense breaks the scoring", "miner sent 'nonsense'"),
    ],
)
def test_each_check_can_fail(audit, score, name, words):
    [row] = audit(scoring=lambda: lambda miners: {one.uid: score(one) for one in miners}, only=name).findings
    assert words in row.detail


def test_a_burn_share_halves_the_pay_in_a_market_with_commit_reveal(audit):
    def pay(burned):
        def validate(miners, _):
            scores = {one.uid: gamed.accuracy(one) for one in miners}
            return scores | {0: burned * sum(scores.values())}

        validators, boss = [{"name": "v", "count": 2, "stake": 9000, "command": "false"}], {"name": "boss", "uid": 0}
        file = {"subnet": [{"name": "burns", "netuid": 7, "owner": "boss", "validators": validators, "miners": [boss]}]}
        changes = {"market": True, "params": {"commit_reveal_enabled": True}}
        return audit(file, **gamed.design(validate), **changes, attacks=[honest])["honest"].earned

    assert 0 < pay(1) == pytest.approx(pay(0) / 2, rel=0.01)


def test_a_split_without_miners_is_refused_and_the_hint_helps(audit):
    split = {"split_burn": 0.41, "split_owner": 0.18, "split_validator": 0.41}
    file = {"subnet": [{"name": "s", "tempo": 10, "params": split}]}
    with pytest.raises(TaonetError, match="gives miners nothing.*\n.*'split_burn': 0"):
        audit(file, attacks=[honest])
    assert audit(file, attacks=[honest], params={"split_burn": 0})["honest"].earned > 0


def test_a_market_is_the_default_unless_the_file_has_its_own_pool(audit):
    def pay(subnet, **changes):
        return audit({"subnet": [{"name": "s", "tempo": 10} | subnet]}, attacks=[honest], **changes)["honest"].earned

    alone = pay({}, market=False)
    assert pay({}) == pay({}, market=True) < alone / 50
    assert pay({"market": False}) == pay({"tao": 5000}) == alone


def test_miners_may_be_async_and_have_state(audit):
    class Keeper:
        def __init__(self, size=8):
            self.size, self.kept = size, {}

        async def __call__(self, key, data=None):
            await asyncio.sleep(0)
            return self.kept.update({key: data[: self.size]}) if data else self.kept.pop(key)

    async def score(miner):
        data = random.randbytes(8)
        await miner.ask(1, data=data)
        answer = await miner.ask(1) or b""
        return miner.uid, len(answer) * data.startswith(answer)

    async def validate(miners):
        return dict(await asyncio.gather(*map(score, miners)))

    result = audit(scoring=lambda: validate, miners=[Keeper(4), Keeper], only="works, then refuses question 1")
    assert result.rows[0].earned == pytest.approx(result.rows[0].twin_earned / 4, rel=0.02)


def test_a_commitment_that_the_chain_refuses_earns_nothing(audit):
    [row] = audit(**gamed.copied_models(False), attacks=[lambda turn: "1 " * 5000]).rows
    assert row.earned == 0 < row.twin_earned


def swallows(miners):
    try:
        return {one.uid: one.ask(1) for one in miners}
    except Exception:
        return None


def test_a_partial_of_a_plain_function_may_be_returned_again(audit):
    def validate(miners, count):
        return {miner.uid: gamed.accuracy(miner, count) for miner in miners}

    short = partial(validate, count=5)
    assert audit(scoring=lambda: short, only="pay ignores quality").rows


class Scoring:
    def __init__(self):
        self.validate = gamed.sound()["scoring"]()

    def __call__(self, miners):
        return self.validate(miners)


SHARED = Scoring()


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"scoring": swallows}, "swallows, which cannot be called without arguments"),
        ({"scoring": lambda: SHARED}, "`scoring()` returned the same object twice"),
        ({"scoring": lambda: SHARED.__call__}, "`scoring()` returned the same object twice"),
        ({"scoring": lambda: {}}, "returned {}, which cannot be called"),
        ({"scoring": lambda: lambda miners: 1 / 0}, "the scoring function raises ZeroDivisionError at test_audit.py:"),
        ({"scoring": lambda: lambda miners: [1]}, "the scoring function returned [1]"),
        ({"scoring": lambda: lambda miners: {99: 1}}, "99, which has no UID"),
        ({"scoring": lambda: lambda miners: {1: 1}}, "no miner has answered"),
        ({"scoring": lambda: swallows, "miners": [abs, len]}, "the honest miner len raises TypeError"),
        ({"miners": [abs, abs]}, "no honest miner was paid"),
        ({"miners": [abs]}, "two or more"),
        ({"miners": [abs, 3]}, "3 is not a miner"),
        ({"cost": [1, 2]}, "for 3 miners"),
        ({"neurons": 5}, "neurons=12 to 256"),
        ({"epochs": "8"}, "cannot run with attacks of '8' epochs"),
        ({"neurons": 10, "epochs": 6}, "10 neurons, or with attacks of 6 epochs"),
        ({"epochs": 6}, "Pass neurons=12 to 256, and epochs=8 to 500."),
        ({"budget": 1.5}, "invalid search budget: 1.5"),
        ({"workers": 0}, "invalid number of workers: 0"),
        ({"attacks": ["guesses on Sundays"]}, "in 1 of 4 epochs"),
        ({"attacks": [honest, lambda turn: 1 / 0], "workers": 2}, "raises ZeroDivisionError at test_audit.py:"),
        ({"file": {}}, "no list of subnets"),
        ({}, "nothing to run"),
        ({"only": "copy"}, "unknown check or attack 'copy'"),
        ({"only": "guessis"}, "Did you mean 'guesses'?"),
        ({"attacks": ["copies + flies"]}, "unknown attack 'flies'"),
        ({"attacks": [honest, honest]}, "two checks or attacks"),
        ({"attacks": [Attack("typo", [lambda turn: turn.wrok()])]}, "the attack 'typo' raises AttributeError"),
    ],
)
def test_a_mistake_is_named(audit, changes, words):
    with pytest.raises(TaonetError, match=re.escape(words)):
        audit(**changes)


def test_the_report_keeps_text_as_text_and_says_what_was_not_tried(audit, tmp_path):
    attack = Attack("<script>", [lambda turn: "<script>"], advice="<script>")
    result = audit(
        **gamed.design(lambda miners, _: {one.uid: bool(one.ask("<script>")) for one in miners}, [len, repr]),
        attacks=[attack],
    )
    page = result.report(tmp_path / "audit.html").read_text(encoding="utf-8")
    assert "<script" not in page and page.count("&lt;script&gt;") >= 5
    assert "<polyline" in page and "--accent:" in page and "Skipped at your request: pay ignores quality" in page

    # It replaces its own page, and no other file.
    result.report(tmp_path / "audit.html")
    (tmp_path / "mine.html").write_text("<h1>Mine</h1>")
    with pytest.raises(TaonetError, match="already exists"):
        result.report(tmp_path / "mine.html")


@dataclass(frozen=True)
class Reply:
    values: list


@pytest.mark.parametrize(
    "wrap",
    [list, tuple, set, numpy.array, Reply, json.dumps, lambda all_: json.dumps({"values": all_}).encode()],
)
def test_answers_of_any_shape_are_changed_and_keep_their_type(wrap):
    def numbers(changed):
        assert type(changed) is type(answer)
        return sorted(leaf for _, leaf in shapes.leaves(changed))

    values = [1.0, 2.0, 3.0, 4.0, 5.0]
    answer = wrap(values[:])
    assert numbers(shapes.each_number(answer, lambda number: 2 * number)) == [2, 4, 6, 8, 10]
    assert numbers(shapes.each_list(answer, lambda items: items[:2])) == [1, 2]
    assert values != numbers(shapes.noisy(answer, 0.001)) == pytest.approx(values, rel=0.01)
    assert numbers(answer) == values


def test_the_cost_at_which_an_attack_pays_is_named(audit):
    def row(cost):
        name = "answers one question"
        design = gamed.design(lambda miners, _: {one.uid: nearly_one_answer(one) for one in miners}, cost=cost)
        return audit(**design | {"miners": [gamed.solver(30), gamed.truth]}, only=name)[name]

    def nearly_one_answer(miner):
        given = [answer == gamed.truth(job) for job in gamed.questions(10) if (answer := miner.ask(job)) is not None]
        return fmean(given or [0]) * (0.9 + len(given) / 100)

    even = float(row(0).detail.split("costs more than ")[1].split()[0])
    assert row(0.9 * even).gain < 0 < row(1.1 * even).gain
