"""Rows of amounts add up to the changes of balances. Markets, commitments and collateral, on nodes and on the Sim."""

import csv
import random
import subprocess
from contextlib import suppress
from itertools import takewhile

import pytest
from taonet import Commitment, TaonetError


def close(amount):
    """Each stake is rounded to base units."""
    return pytest.approx(amount, abs=1e-6, rel=0)


def network(tempo=10, **keys):
    """The test sets the weights itself. On nodes, such neurons have the SDK's keys."""
    validators = [{"name": "judge", "stake": 1000, "command": False}]
    miners = [{"name": name, "command": False} for name in ("ann", "boss")]
    subnet = {"name": "s", "tempo": tempo, "owner": "boss", "validators": validators, "miners": miners, **keys}
    return {"network": {"authorities": 1}, "subnet": [subnet]}


@pytest.fixture(params=["up", "sim"])
def start(request, taonet):
    return getattr(taonet, request.param)


@pytest.mark.parametrize("seed", range(24))
def test_sums_of_rows_equal_the_changes_of_balances(taonet, seed):
    dice = random.Random(seed)
    runtime, owner = dice.choice([425, 495, 608, 608]), dice.choice(["boss", "judge", "nobody"])
    params = {"recycle_withheld": dice.random() < 0.5, "max_allowed_uids": 6, "min_non_immune_uids": 1}
    params |= {"immunity_period": 1, **({"collateral_lock_share": dice.choice([0, 0.5])} if runtime != 425 else {})}
    sim = taonet.sim(
        network(dice.randint(5, 30), owner=owner),
        functions={"judge": lambda _: {one.uid: dice.random() for one in sim.metagraph()}},
        overrides={"subnet.0.validators.second": {"stake": 500, "root": dice.choice([0, 9000]), "policy": "copier"}},
        params=params,
        runtime=runtime,
        market=dice.choice([False, {"price": 0.05, "share": 0.05}]),
    )
    names = ["judge", "second", "ann", "boss", "Two"]
    first = {name: sim.balance(name) for name in names}
    sim.add_stake("Two", "judge", 5)
    deeds = [
        lambda who, to: sim.add_stake(who, to, dice.uniform(0, 20)),
        lambda who, to: sim.remove_stake(who, to, sim.stake(who, to) * dice.random()),
        lambda who, to: sim.move_stake(who, to, "second", sim.stake(who, to) / 2),
        lambda who, to: sim.register(f"new-{sim.height}", coldkey=who),
    ]
    for _ in range(8):
        for _ in range(4):
            # A call that fails costs its fee too.
            with suppress(TaonetError):
                dice.choice(deeds)(dice.choice(names), dice.choice(names[:3]))
        sim.blocks(1)
        while sim.height + 1 < sim.subnet().next_epoch:
            sim.blocks(1)
        before = {row.coldkey: row for row in sim.results()}
        # A root basket has stake, and gets dividends for it, but is no coldkey.
        stakes = [one for one in sim.stakes() if one.neuron == "second"]
        in_basket = sum(one.alpha for one in stakes if one.owner not in names)
        sim.blocks(1)
        grown = 0
        for row in sim.results():
            old = before.get(row.coldkey)
            grown += (growth := row.alpha - (old.alpha if old else 0))
            assert row.earned - (old.earned if old else 0) == close(growth)
        payments, rows = sim.payments(epochs=1), sim.history(epochs=1)
        own = [one for one in payments if one.neuron == "second"]
        # The incentive and the first take are staked before the dividends are shared.
        earlier = sum(one.alpha for one in takewhile(lambda one: one.kind != "dividends", own))
        dividends = sum(one.alpha for one in own if one.kind == "dividends")
        grown += dividends * in_basket / (earlier + sum(one.alpha for one in stakes))
        assert sum(one.alpha for one in payments if one.received) == close(grown) and grown > 0
        without_uid = sum(one.alpha for one in payments if one.received and one.neuron not in sim.metagraph())
        assert sum(row.received for row in rows) + without_uid == close(grown)
        assert [row.withheld for row in rows] == [one.withheld for one in sim.metagraph()]
    for name in names:
        row = sim.result(name)
        assert sim.balance(name) - first[name] == close(row.sold - row.paid - row.staked), row


def test_burned_pay_is_not_received(start):
    net = start(network())
    net.set_weights("judge", {"ann": 1, "boss": 1})
    net.epochs(2)
    _, ann, boss = net.history(epochs=1)
    assert (boss.emission, boss.withheld, ann.received) == pytest.approx([2.05] * 3, abs=0.001)
    assert boss.received == boss.owner_cut == pytest.approx(1.8, abs=0.001)
    assert (net["boss"].withheld, net["ann"].withheld) == (boss.withheld, 0)
    assert net.result("boss").earned == close(net.stake("boss"))
    assert {one.kind for one in net.payments() if not one.received} == {"burned"}
    assert all("all new TAO" in one.note for one in [net.subnet(), *net.stakes(), *net.results()])
    if hasattr(net, "run"):
        text = subprocess.check_output(["taonet", "history", "boss", "--csv"], env=net.environment(), text=True)
        rows = list(csv.DictReader(text.splitlines()))
        assert sum(float(row["received"]) for row in rows) == close(net.stake("boss"))
        assert net.run("history")["epochs"][-1]["withheld"] / 1e9 == float(rows[-1]["withheld"]) == boss.withheld
        assert [one["withheld"] for one in net.run("query", "metagraph", "1")["neurons"]] == [False, False, True]

    before = net.result("judge")
    net.remove_stake("judge", "judge", before.alpha)
    # The block of the sale has moved the price a little.
    assert net.result("judge").sold == pytest.approx(before.worth, rel=0.001)


def test_the_recorded_emission_ignores_the_split_and_sums_the_mechanisms(start):
    split = {"split_burn": 0.21, "split_owner": 0.18, "split_validator": 0.41}
    net = start(network(), params=split | {"mechanism_count": 2, "max_allowed_uids": 16})
    for mechanism in 0, 1:
        net.set_weights("judge", {"ann": 1, "boss": 1}, mechanism=mechanism)
    net.epochs(2)

    # In ten blocks, miners get 2 α and validators 4.1 α. The record gives each side half of the sum.
    judge, ann, boss = net.history(epochs=1)
    assert (judge.emission, ann.emission) == pytest.approx((3.05, 1.525), abs=0.001)
    assert (judge.received, ann.received, boss.withheld) == pytest.approx((4.1, 1, 1), abs=0.001)
    assert net["boss"].withheld == boss.withheld


def test_a_market_gives_its_share_and_its_neurons_sell(start):
    net = start(network(), market={"share": "2%", "price": 0.05, "miners_sell": 0.8})
    net.set_weights("judge", {"ann": 1})
    net.epochs(3)
    net.blocks(1)
    subnet, ann, judge, boss = net.subnet(), *map(net.result, ["ann", "judge", "boss"])
    assert (subnet.share, subnet.price, subnet.pool_tao) == pytest.approx((0.02, 0.05, 9000), rel=0.001)
    # The tax takes 18 % of the pool in a year.
    tax = 9000 * (1 - 0.82 ** (1 / 2_628_000))
    assert subnet.pool_tao - 9000 + ann.sold + judge.sold == pytest.approx((0.02 * 0.5 - tax) * net.height, rel=0.02)
    assert ann.alpha == close(0.2 * ann.earned) and ann.sold == pytest.approx(0.8 * ann.earned * 0.05, rel=0.01)
    assert net.balance("ann") - 1000 == close(ann.sold - ann.paid)
    assert judge.sold > 0 == boss.sold and ann.note == ""


@pytest.mark.parametrize(("frozen", "other"), [("ann", "judge"), ("judge", "ann")])
def test_a_refused_sale_stops_no_other(taonet, frozen, other):
    net = taonet.up(network(), market={"price": 0.05})
    net.set_weights("judge", {"ann": 1})
    net.send("guard", "freeze", f"{frozen}.cold", "-k", f"{frozen}.cold")
    net.epochs(1)
    with pytest.raises(TaonetError) as refusal:
        net.blocks(1)
    assert refusal.value.name == "ColdkeySwapDisputed"
    net.blocks(2)
    assert len(net.events("StakeRemoved")) == 1 and net.result(other).sold > 0


def test_neurons_sell_while_blocks_come_by_themselves(taonet):
    net = taonet.up(network(5), market={"price": 0.05}, blocks="100ms")
    while not net.events("StakeRemoved"):
        assert net.height < 500
        net.run("wait", "epoch")


@pytest.mark.parametrize("share", [0.0001, 0.0021, 0.01, 0.12, 0.5])
def test_the_share_holds_for_hundreds_of_epochs(taonet, share):
    sim = taonet.sim(network(), market={"share": share}, functions={"judge": lambda _: {"ann": 1}})
    for _ in range(3):
        sim.epochs(100)
        assert sim.subnet().share == pytest.approx(share, rel=0.01)


def test_a_market_counts_the_other_subnets_of_the_file(taonet):
    rivals = {"subnet.rich": {"tao": 100}, "subnet.poor": {"tao": 4}, "network.preset": "mainnet"}
    sim = taonet.sim(network(), market=True, overrides=rivals)
    assert sim.subnet().share == pytest.approx(0.0021, rel=0.001)


def test_a_started_subnet_gets_tao_under_the_preset_mainnet(taonet):
    changes = ({"network.preset": "mainnet", "revision": one} for one in (1, 2))
    old, new = (taonet.sim(network(), overrides=one, market=False, runtime=425) for one in changes)
    assert old.subnet().pool_tao == 5000 < new.subnet().pool_tao and "no new TAO" in old.subnet().note


def test_the_preset_mainnet_gives_a_market_and_the_owner_at_uid_0(taonet):
    file = {"network": {"preset": "mainnet", "authorities": 1}, "subnet": [{"name": "s", "miners": [{"name": "m"}]}]}
    for net in (taonet.sim(file), taonet.up(file)):
        net.blocks(1)
        assert net.subnet().share == pytest.approx(0.0021, rel=0.01)
        assert [neuron.name.removesuffix(".hot") for neuron in net.metagraph()] == ["owner", "m"]


def test_an_impossible_market_is_refused(taonet):
    table = [
        ({"share": 5}, {}, "use `5%`"),
        ({"share": 0}, {}, "0.001% to 50%"),
        ({"price": 0}, {}, "0.0001 to 1"),
        ({"price": 0.0001}, {}, "half of all alpha"),
        ({"tao": 0}, {}, "empty pool"),
        ({"shares": 0.1}, {}, "share"),
        ("big", {}, "true, false, or a table"),
        ({"price": 0.1}, {"subnet.0.alpha": 5}, "both set the pool"),
        (True, {"subnet.rival": {"market": True}}, "keep one"),
        ({"share": 0.1}, {"subnet.rival": {}}, "lower their prices"),
    ]
    for market, overrides, says in table:
        with pytest.raises(TaonetError, match=says):
            taonet.sim(network(), market=market, overrides=overrides)


def test_commitments_and_collateral(start):
    net = start(network(), params={"collateral_lock_share": 0.5})
    assert net["ann"].commitment is None
    for data in b"\xff\x00", b"", "--größe".encode():
        net.commit("ann", data)
        assert net["ann"].commitment == Commitment(net.height, data)
    block, opens = net.height + 1, net.height + 4
    net.commit("ann", "later", reveal_at=opens)
    net.blocks(2)
    assert net["ann"].commitment == Commitment(block, b"", opens)
    net.blocks(1)
    assert net["ann"].commitment == Commitment(block, b"later", None, ((opens, b"later"),))

    idle = net.register("idle")
    assert idle.collateral == idle.collateral_to_earn == net.stake("idle") == net.result("idle").collateral > 0
    assert [one.owner for one in net.stakes() if one.collateral] == ["idle"]
    with pytest.raises(TaonetError, match=f"collateral. The hotkey must earn {idle.collateral_to_earn} α"):
        net.remove_stake("idle", "idle", net.stake("idle"))


def test_a_program_commits_and_reads_its_commitment(taonet, tmp_path):
    lines = ["import taonet", "chain = taonet.Chain()", "chain.commit('one')"]
    lines += ["chain.commit(chain.metagraph()[chain.hotkey].commitment.text + ' two')", "all(chain.blocks())"]
    (tmp_path / "miner.py").write_text("\n".join(lines))
    net = taonet.up(network(), overrides={"subnet.0.miners.ann.command": f"python3 {tmp_path}/miner.py"})
    while getattr(net["ann"].commitment, "text", "") != "one two":
        assert net.height < 2000
        net.blocks(1)
