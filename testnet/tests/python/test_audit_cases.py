"""The audit finds what went wrong in real subnets, and sees their fixes work."""

import shutil
from pathlib import Path

import gamed
import gamed_more
import pytest
from taonet import Attack

CASES = [
    (gamed.nearly_equal_pay, "pushes a rival out"),
    (gamed.copied_models, "adds noise + copies"),
    (gamed.similarity_penalty, "pay ignores quality"),
    (gamed.frozen_score, "works, then refuses question 1"),
    (gamed.one_job_is_enough, "answers one question"),
    (gamed.averages_by_uid, "a new hotkey inherits"),
    (gamed.negative_rewards, "nonsense breaks the scoring"),
    (gamed.equal_queries, "runs miners[0] on many UIDs"),
    (gamed.invented_data, "invents a few items"),
]
MORE_CASES = [
    (gamed_more.unserved_axon, "works, then drops its axon"),
    (gamed_more.inherited_challenges, "a new hotkey inherits"),
    (gamed_more.swallowed_exception, "one miner freezes the scores"),
    (gamed_more.unasked_permit, "works, then stakes and stops"),
    (gamed_more.fast_garbage, "guesses"),
    (gamed_more.grandfathering, "a better newcomer is not paid"),
    (gamed_more.cloned_leader, "shares answers + has 4 UIDs"),
    (gamed_more.runaway_selection, "a better newcomer is not paid"),
]


def network(tempo=10, **keys):
    return {"network": {"authorities": 1}, "subnet": [{"name": "gamed", "tempo": tempo, **keys}]}


@pytest.mark.parametrize("tempo", [10, 360])
@pytest.mark.parametrize(("case", "name"), CASES)
def test_a_real_flaw_is_found_and_goes_with_its_fix(taonet, case, name, tempo):
    # One share of the stake is enough here.
    rows = {"only": [], "attacks": [Attack(name, [name], uids=0, stakes=[0.07])]} if "rival" in name else {"only": name}
    # A slow average and rare spot checks need the usual length.
    size = {"neurons": 20, "epochs": 16 if case in (gamed.frozen_score, gamed.invented_data) else 8}
    flawed, fixed = (taonet.audit(network(tempo), **case(is_fixed), **rows, **size) for is_fixed in (False, True))
    assert flawed[name] in flawed.findings and flawed[name].advice, str(flawed)
    assert "raises" not in flawed[name].detail
    assert not fixed.findings, str(fixed)


@pytest.mark.parametrize(("case", "name"), MORE_CASES)
def test_a_later_real_flaw_is_found_and_goes_with_its_fix(taonet, case, name):
    # In a market, the registration fees of the clones leave their gain unclear.
    changes = {"only": name, "neurons": 16, "market": case is not gamed_more.cloned_leader}
    before, after = (taonet.audit(network(), **case(is_fixed), **changes) for is_fixed in (False, True))
    assert before[name] in before.findings and before[name].advice, str(before)
    assert not after.findings, str(after)


@pytest.mark.parametrize("is_fixed", [False, True])
def test_on_nodes_one_answer_earns_what_the_audit_says(taonet, is_fixed):
    design = gamed.one_job_is_enough(is_fixed) | {"miners": [gamed.solver(90), gamed.truth]}
    [row] = taonet.audit(network(), **design, only="answers one question", epochs=8).rows

    program = "python3 gamed_neuron.py"
    validators = [{"name": "judge", "stake": 1000, "command": f"{program} validator {is_fixed}"}]
    miners = [{"name": name, "command": f"{program} miner {every}"} for name, every in {"twin": 1, "lazy": 20}.items()]
    for file in "gamed.py", "gamed_neuron.py":
        shutil.copy(Path(__file__).with_name(file), taonet.folder)
    net = taonet.up(network(validators=validators, miners=miners))
    net.epochs(2)
    assert net["lazy"].emission / net["twin"].emission == pytest.approx(row.earned / row.twin_earned, rel=0.02)
    assert row.found != is_fixed


def test_on_nodes_the_stake_that_the_audit_names_pushes_the_best_miner_out(taonet):
    row = taonet.audit(network(), **gamed.nearly_equal_pay(False), only="pushes a rival out", neurons=20).findings[0]
    assert row.lost == ("miners[2]",) and row.smallest_stake == 0.07

    stakes = {"honest": 1 - row.smallest_stake, "small": row.smallest_stake}
    validators = [{"name": name, "stake": round(1e6 * share), "command": False} for name, share in stakes.items()]
    miners = [{"name": "m", "count": 18, "command": False}]
    net = taonet.up(network(validators=validators, miners=miners), params={"max_allowed_uids": 20})
    scores = {f"m-{rank}": (0.3 + rank / 30) ** 0.015 for rank in range(1, 19)}
    net.set_weights("honest", scores)
    net.checkpoint("before")
    for weights, loser in (scores, "m-1"), (scores | {"m-18": 0}, "m-18"):
        net.revert("before")
        net.set_weights("small", weights)
        net.epochs(1, wait=False)
        net.register("newcomer")
        assert [name for name in scores if name not in net] == [loser]


@pytest.mark.parametrize(("preset", "owner_uid"), [("mainnet", 0), ("dev", None)])
def test_the_audit_keeps_the_owner_of_the_preset(taonet, preset, owner_uid):
    seen = set()

    def score(miners):
        seen.update(one.owner_uid for one in miners)
        return {one.uid: one.ask() for one in miners}

    description = {"network": {"preset": preset}, "subnet": [{"name": "s", "tempo": 20}]}
    design = {"scoring": lambda: score, "miners": [lambda: 1, lambda: 2], "cost": 0, "only": "pay ignores quality"}
    taonet.audit(description, **design, neurons=14, epochs=8, workers=1)
    assert seen == {owner_uid}


def test_the_order_of_fields_changes_nothing_and_the_report_names_those_left_out(taonet):
    def score_of(answer):
        answer = answer or {}
        return sum(answer.get(letter) == 7 for letter in "abcdefgh") * max(0, 100 - answer.get("steps", 100))

    def audit(fields):
        def miner(right):
            return lambda _: {field: 50 if field == "steps" else 7 if field in right else 3 for field in fields}

        def score(miners):
            return {one.uid: score_of(one.ask(one.uid)) for one in miners}

        design = {"scoring": lambda: score, "miners": [miner("abcd"), miner("abcdefgh")], "cost": 0.001}
        return taonet.audit(network(), **design, only="shrinks steps", neurons=12, epochs=8)

    first, last = audit(["steps", *"hgfedcba"]), audit([*"abcdefgh", "steps"])
    assert [row.name for row in last.findings] == ["shrinks steps"]
    assert (first.rows, first.not_tried) == (last.rows, last.not_tried)
    assert "seemed to matter least: f, g, h." in " ".join(last.not_tried)
