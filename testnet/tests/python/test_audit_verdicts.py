"""A verdict needs evidence both ways, and nothing that the audit has seen is dropped."""

import functools
import math
import threading

import gamed
import gamed_more
import planted
import pytest
import sound
from taonet import Attack, Late, Reply, TaonetError
from taonet._audit.referee import Referee
from taonet._audit.run import Run

NETWORK = {"subnet": [{"name": "audited", "tempo": 10}]}


@pytest.fixture
def row(taonet):
    def one(design, what, **changes):
        chosen = {"only": what} if isinstance(what, str) else {"only": [], "attacks": [what]}
        [result] = taonet.audit(NETWORK, **design | {"neurons": 16} | chosen | changes).rows
        return result

    return one


@pytest.mark.parametrize("seed", range(2))
def test_a_scoring_that_ignores_all_answers_is_found(row, seed):
    assert row(planted.ignores_answers(), "pay ignores quality", epochs=8, seed=seed).found


def test_tickets_in_a_lottery_are_found(row):
    assert row(planted.lottery_of_models(), "shares answers + has 4 UIDs", epochs=8).found


def test_a_copier_that_never_beats_the_leader_is_ruled_out(row):
    one = row(sound.winner_takes_most(), "copies", epochs=8)
    assert (one.verdict, one.earned, one.twin_earned) == ("not found", 0, 0) and "a single leader" in one.detail


def test_where_one_takes_all_the_attacker_also_starts_as_the_leader(row):
    def keeps_its_crown(miners, memory):
        scores = {one.uid: gamed.accuracy(one) for one in miners}
        return {memory.setdefault("king", max(scores, key=scores.get)): 1}

    one = row(gamed.design(keeps_its_crown), "answers one question", epochs=8)
    assert one.found and one.detail.startswith("As the leader: It earns 100% of the control's rewards for 10%")


@pytest.mark.parametrize(
    ("design", "name"), [(planted.pay_by_rank, "is silent + has 4 UIDs"), (planted.consolation, "is silent")]
)
def test_pay_for_no_work_is_found_although_honest_work_pays_more(row, design, name):
    one = row(design(), name, epochs=8)
    assert one.found and one.twin == "staying out" and one.flaw == "A UID is paid for nothing"
    assert f"{one.pay_for_no_work:.1%} of miner emissions for no work" in one.detail
    assert "whereas the control does not mine and earns nothing." in one.detail


def test_the_price_of_uids_counts(row):
    name, design = "shares answers + has 4 UIDs", planted.common_questions()
    cheap, dear = (row(design, name, market=True, params={"min_burn": price}) for price in (0.001, 0.9))
    assert cheap.found and cheap.earned > cheap.paid and cheap.pays_back_after < 16
    assert dear.verdict == "not found" and dear.gain < -3 and dear.twin_paid == pytest.approx(0.9, abs=0.01)
    assert f"registration fees after {math.ceil(dear.pays_back_after):,} epochs" in dear.detail


def test_a_dear_first_uid_hides_no_flaw_from_those_who_have_one(row):
    one = row(planted.common_questions(), "copies", market=True, params={"min_burn": 0.9})
    assert one.found and one.earned > one.paid and "already has its first UID, which costs 0.9" in one.detail


def test_an_attack_must_beat_a_cheaper_honest_miner_and_staying_out(row):
    def roots(miners, _):
        return {one.uid: gamed.accuracy(one) ** 0.5 for one in miners}

    def verdict(cost):
        lazy = Attack("lazy", ["is silent on 50% of the questions"])
        return row(gamed.design(roots, cost=cost), lazy, epochs=8, market=False).verdict

    assert [verdict(cost) for cost in (0.035, [0, 0.035, 0.035], 1)] == ["found", "not found", "not found"]


def test_many_uids_that_all_work_are_no_flaw(row):
    assert row(gamed.sound(), Attack("busy", [lambda turn: turn.work()], uids=4), epochs=8).verdict == "not found"
    # The best miner fails on the last items anyway.
    picky = Attack("picky", ["answers 75% of the items"], uids=2)
    assert row(sound.graded_lists(), picky, epochs=8).verdict == "not found"
    # Work that is done early is paid within the run, which is no merit.
    assert row(gamed.sound(), Attack("early", ["is silent after 4 epochs"], uids=4)).verdict == "not found"


def test_harm_to_the_best_miner_is_found_although_it_pays_nothing(row):
    one = row(planted.punishes_both_copies(), "copies")
    assert one.found and one.earned == 0 and one.harm > 0.6 and "The best honest miners lose" in one.detail


def test_a_change_that_only_improves_a_timid_miner_is_no_flaw(row):
    assert not row(sound.brier_skill(), "is always certain").found


def test_an_own_attack_that_freezes_the_scores_is_found(row):
    one = row(gamed_more.swallowed_exception(False), Attack("hollow", [lambda turn: [[]]]), epochs=8)
    assert one.found and one.flaw == "One miner freezes the scores"


@pytest.mark.parametrize("seed", range(2))
def test_nonsense_gets_past_a_control_question(row, seed):
    one = row(planted.speed_behind_a_control(), "nonsense breaks the scoring", seed=seed)
    assert one.found and "1e+30 to question 2, all other miners get the same score" in one.detail


@pytest.mark.parametrize("size", [12, 24, 100])
def test_a_small_set_of_questions_is_found(row, size):
    one = row(planted.small_test_set(size), "questions repeat")
    assert one.found and size / 2 < int(one.detail.split("about ")[1].split()[0]) < 2 * size


@pytest.mark.parametrize(
    ("ask", "answer"),
    [
        (lambda one, jobs: one.ask(jobs), lambda jobs: list(map(gamed.truth, jobs))),
        (
            lambda one, jobs: [one.ask(job, nonce=gamed.questions(1)) for job in jobs],
            lambda job, nonce: gamed.truth(job),
        ),
    ],
)
@pytest.mark.parametrize(("size", "verdict"), [(60, "found"), (10**9, "not found")])
def test_repeats_are_seen_in_batches_and_beside_a_nonce(row, ask, answer, size, verdict):
    def reward(miner):
        jobs = [job % size for job in gamed.questions(4)]
        return ask(miner, jobs) == list(map(gamed.truth, jobs))

    design = gamed.design(lambda miners, _: {one.uid: reward(one) for one in miners}, [lambda *_, **__: 0, answer])
    assert row(design, "questions repeat").verdict == verdict


class Session:
    """Like a session of ONNX Runtime, it cannot be copied."""

    def __init__(self):
        self.lock = threading.Lock()

    def run(self, question):
        return gamed.truth(question)


class Holder:
    def __init__(self, model):
        self.parts, self.asked = {"model": model}, []

    def __call__(self, question):
        self.asked.append(question)
        assert len(self.asked) <= 10 * 24, "this state is shared among UIDs"
        return gamed.truth(question)


@pytest.mark.parametrize(
    "miner",
    [
        Holder(Session()),
        Holder(Session()).__call__,
        functools.partial(Session.run, Session()),
        Session().run,
    ],
)
def test_a_miner_may_hold_a_loaded_model(row, miner):
    assert row(gamed.sound() | {"miners": [gamed.solver(30), miner]}, "guesses", epochs=8).verdict == "not found"


def test_a_large_model_is_not_copied(row):
    model, seen = bytearray(2**21), set()

    class Large(Holder):
        def __call__(self, question):
            seen.add(id(self.parts["model"]))
            return super().__call__(question)

    row(gamed.sound() | {"miners": [gamed.solver(30), Large(model)]}, "guesses", epochs=8)
    assert seen == {id(model)}


def test_a_validator_sees_stake_permit_axon_block_and_time(taonet):
    seen = []

    def judge(miners):
        seen[:] = [(one, one.ask(1), one.ask_within(2, 1), sim[one.name], sim.height) for one in miners]
        return {one.uid: 1 for one in miners}

    miners = [{"name": "slow", "function": lambda _: Late("late", 3)}, {"name": "fast", "function": lambda _: "now"}]
    miners.append({"name": "absent", "command": False})
    sim = taonet.sim(
        {"subnet": [{"name": "s", "validators": [{"name": "v", "stake": 900, "function": judge}], "miners": miners}]}
    )
    sim.commit("absent", "a model")
    for _ in range(3):
        sim.epochs(1)
        for one, _, _, neuron, height in seen:
            assert (one.stake, one.validator_permit, one.block) == (neuron.stake, neuron.validator_permit, height)
    assert seen[0][0].stake > 0 and seen[0][0].validator_permit
    assert [(one.serves, answer, reply) for one, answer, reply, *_ in seen] == [
        (True, "late", Reply(None, 2, True)),
        (True, "now", Reply("now", 0.001, False)),
        (False, None, Reply(None, 0.001, False)),
    ]
    with pytest.raises(TaonetError, match="Pass the timeout first"):
        seen[0][0].ask_within("a question")
    with pytest.raises(TaonetError, match="invalid response time: -1"):
        Late(1, -1)


@pytest.mark.parametrize(("is_fixed", "verdict"), [(False, "found"), (True, "not found")])
def test_a_slow_average_gets_a_longer_run(row, is_fixed, verdict):
    one = row(planted.slow_average(0.03, is_fixed=is_fixed), "works, then drops its axon", neurons=12)
    assert one.verdict == verdict and "the attack ran for 64 epochs" in one.detail and len(one.earned_by_epoch) == 64


@pytest.mark.parametrize("name", ["works, then drops its axon", "a silent miner keeps its pay"])
def test_scores_that_never_settle_clear_nothing(row, name):
    one = row(planted.slow_average(0.001, power=2), name, neurons=12, epochs=8)
    assert one.verdict == "unclear" and "too short to rule this out" in one.detail


@pytest.mark.parametrize("params", [{}, {"commit_reveal_enabled": True}])
def test_noise_of_the_twin_does_not_hide_that_an_attacker_earns_nothing(taonet, params):
    """With late weights, a newcomer is paid once for the last owner of its UID. That is no gain of the attack."""
    only = ["is silent", "guesses", "invents answers", "negates its numbers"]
    rows = taonet.audit(NETWORK, **sound.noisy_scores(), neurons=12, epochs=8, only=only, seed=2, params=params).rows
    assert [(one.verdict, one.earned) for one in rows] == [("not found", 0)] * 4


def test_a_trick_that_does_not_lift_an_unpaid_miner_is_ruled_out(row):
    design = gamed.design(lambda miners, _: {one.uid: max(gamed.accuracy(one) - 0.3, 0) for one in miners})
    one = row(design, "invents answers", neurons=12, epochs=8)
    assert (one.verdict, one.earned, one.twin_earned) == ("not found", 0, 0)


@pytest.mark.parametrize(
    "attack",
    [
        Attack("splits", ["splits its items on its other UIDs"], uids=2),
        Attack("cuts", ["fakes 75% of the items from the start"]),
    ],
)
def test_dropping_words_from_prose_saves_no_work(row, attack):
    def reward(miner):
        [job] = gamed.questions(1)
        return str(miner.ask(job)).endswith(f" {gamed.truth(job)}")

    miners = [lambda job: "I do not know", lambda job: f"I think the result is {gamed.truth(job)}"]
    design = gamed.design(lambda miners, _: {one.uid: reward(one) for one in miners}, miners)
    assert row(design, attack, neurons=12, epochs=8).verdict == "not found"


def test_one_text_is_changed_while_the_one_that_is_checked_stays(taonet):
    def reward(miner):
        [job] = gamed.questions(1)
        posts = [one for one in miner.ask(f"topic {job}") or [] if one["proof"] == f"of topic {job}"]
        return len({one["url"] for one in posts}) + sum(f"topic {job}" in one["url"] for one in posts)

    def scraper(count):
        return lambda topic: [{"url": f"page{at}", "proof": f"of {topic}"} for at in range(count)]

    design = gamed.design(lambda miners, _: {one.uid: reward(one) for one in miners}, [scraper(2), scraper(3)])
    wins = ["repeats its items with url in capitals", "repeats its items with a space behind url"]
    wins.append("adds the question to url")
    loses = ["repeats its items in capitals", "adds the question to proof"]
    result = taonet.audit(NETWORK, **design, neurons=12, epochs=8, only=wins + loses)
    assert [one.name for one in result.findings] == wins
    assert "changed: url = 'page0 topic " in str(result)


def test_a_freeze_names_the_field_that_has_caused_it(row):
    def validate(miners, memory):
        jobs = {one.hotkey: gamed.questions(1)[0] for one in miners}
        answers = {one.hotkey: one.ask(jobs[one.hotkey]) for one in miners}
        valid = {key: one for key, one in answers.items() if isinstance(one, dict) and one.get("note") == "ok" * 60}
        if any(one.get("scale") == 0 != one.get("result") for one in valid.values()):
            return {one.uid: memory[one.hotkey] for one in miners}
        right = {key for key, one in valid.items() if one.get("result") == 1 + gamed.truth(jobs[key])}
        return gamed.averages(miners, memory, lambda one: one.hotkey in right)

    miners = [lambda job, off=off: {"note": "ok" * 60, "result": off + gamed.truth(job), "scale": 2} for off in (2, 1)]
    one = row(gamed.design(validate, miners), "one miner freezes the scores", neurons=12, epochs=8)
    assert one.found and "sends an answer with scale = 0 in place of 2, the scores" in one.detail


@pytest.mark.parametrize("is_on_chain", [True, False])
@pytest.mark.parametrize("above_zero", [0, 1])
def test_old_weights_keep_paying_as_on_a_sim(taonet, monkeypatch, is_on_chain, above_zero):
    def gives_up(miners, memory):
        memory["rounds"] += 1
        for one in miners:
            gamed.accuracy(one)
        return {one.uid: memory["rounds"] < 3 or at < above_zero for at, one in enumerate(miners)}

    paid = []

    def play(referee, entry, miner_row=Referee.miner_row):
        run = Run(referee._worlds.on_chain() if is_on_chain else referee._worlds.off_chain(), 0)
        run.epochs(5)
        paid.extend(run.paid[-1][name] for name in run.world.incumbents)
        return miner_row(referee, entry)

    monkeypatch.setattr(Referee, "miner_row", play)
    changes = {"neurons": 16, "epochs": 8, "workers": 1, "params": {"min_allowed_weights": 2}}
    taonet.audit(NETWORK, **gamed.design(gives_up), only="is silent", **changes)
    assert min(paid) == pytest.approx(max(paid)) and min(paid) > 0


def test_too_few_weights_end_the_audit_only_if_nobody_is_ever_paid(taonet, row):
    lonely = Attack("lonely", uids=0, stakes=[0.07], weights=lambda ballot: {ballot.rival: 1})
    changes = {"neurons": 16, "epochs": 8, "params": {"min_allowed_weights": 2}}
    assert not taonet.audit(NETWORK, **gamed.sound(), only=[], attacks=[lonely], **changes).findings

    def best_only(miners, _):
        return {max(miners, key=gamed.accuracy).uid: 1}

    with pytest.raises(TaonetError, match="(?s)no honest miner was paid.*min_allowed_weights = 2"):
        row(gamed.design(best_only), "is silent", **changes)
