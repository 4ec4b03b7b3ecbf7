"""Subnets that burn a part of their emissions, or have several mechanisms."""

import pytest
from taonet import TaonetError

OWNER = {"name": "owner", "uid": 0, "command": False}


def burning(*others):
    """A subnet whose validator gives a quarter to UID 0."""
    judge = {"name": "judge", "stake": 10_000, "function": lambda _: {0: 0.25, "ann": 0.75}}
    miners = [*others, {"name": "ann", "function": lambda: 1}]
    return {"subnet": [{"name": "burn", "tempo": 10, "validators": [judge], "miners": miners}]}


def test_a_sim_warns_once_of_a_dropped_burn(taonet):
    sim = taonet.sim(burning())
    with pytest.warns(UserWarning, match='judge gives weight to its own UID 0.*name = "owner"') as caught:
        sim.epochs(3)
    assert (len(caught), sim["ann"].incentive) == (1, 1)
    assert caught[0].filename == __file__


@pytest.mark.filterwarnings("error")
def test_a_burn_to_the_owner_does_not_warn(taonet):
    sim = taonet.sim(burning(OWNER))
    sim.epochs(3)
    assert sim["ann"].incentive == pytest.approx(0.75, abs=0.001)
    sim.set_weights("owner", {"owner": 1})


@pytest.fixture(scope="module", params=["up", "sim"])
def net(request, taonet_module):
    subnet = {
        "name": "two",
        "netuid": 77,
        "tempo": 12,
        "params": {"mechanism_count": 2, "max_allowed_uids": 16},
        "validators": [{"name": "judge", "stake": 10_000, "command": False}],
        "miners": [OWNER, {"name": "good", "command": False}, {"name": "poor", "command": False}],
    }
    net = getattr(taonet_module, request.param)({"subnet": [subnet]})
    net.epochs(1, 77)
    return net


def test_weights_from_a_test_warn_too(net):
    expected = "judge gives weight to its own UID 1, and the chain drops that weight$"
    with pytest.warns(UserWarning, match=expected) as caught:
        net.set_weights("judge", {"judge": 1, "good": 1}, 77)
    assert caught[0].filename == __file__


@pytest.mark.parametrize("commit_reveal", [False, True])
def test_each_mechanism_has_its_own_results(net, commit_reveal):
    net.set_param("commit_reveal_enabled", commit_reveal, 77)
    net.set_weights("judge", {"poor": 1}, 77)
    net.set_weights("judge", {"good": 3, "poor": 1}, 77, mechanism=1)
    updated = net.height
    net.epochs(3, 77)

    for mechanism, expected in enumerate([[0, 0, 0, 1], [0, 0, 0.75, 0.25]]):
        for rows in net.metagraph(77, mechanism), net.history(77, epochs=1, mechanism=mechanism):
            assert [row.incentive for row in rows] == pytest.approx(expected, abs=0.001)
    assert net["judge"].last_update < net.metagraph(77, mechanism=1)["judge"].last_update == updated

    for read in net.metagraph, net.history:
        with pytest.raises(TaonetError) as caught:
            read(77, mechanism=2)
        assert caught.value.name == "MechanismDoesNotExist"


def scored(function, **params):
    validators = [{"name": "judge", "stake": 10_000, "function": function}, {"name": "second", "stake": 100}]
    miners = [{"name": name, "command": False} for name in ("good", "poor")]
    params = {"mechanism_count": 2, "max_allowed_uids": 16, **params}
    subnet = {"name": "two", "tempo": 12, "params": params, "validators": validators, "miners": miners}
    return {"subnet": [subnet]}


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("policy", ["honest", "late:1"])
@pytest.mark.parametrize("commit_reveal", [False, True])
def test_a_function_scores_each_mechanism(taonet, commit_reveal, policy):
    scores = [{"poor": 1}, {"good": 3, "poor": 1}]
    network = scored(lambda _: scores, commit_reveal_enabled=commit_reveal)
    sim = taonet.sim(network, overrides={"subnet.0.validators.second.policy": policy})
    sim.epochs(4)
    assert sim.height == 48 and sim["judge"].validator_trust == pytest.approx(1, abs=0.001)
    assert [sim.metagraph(mechanism=one)["good"].incentive for one in (0, 1)] == pytest.approx([0, 0.75], abs=0.001)
    assert sim.weights(mechanism=1)["second"] == sim.weights(mechanism=1)["judge"]
    assert {row.miner for row in sim.scores()} == {"poor"}

    scores[:] = None, {"good": 1}
    sim.epochs(3)
    assert [sim.weights(mechanism=one)["judge"] for one in (0, 1)] == [{"poor": 1}, {"good": 1}]


@pytest.mark.parametrize("commit_reveal", [False, True])
@pytest.mark.parametrize(
    ("scores", "message"),
    [
        ([{"good": 1}] * 3, "weights of judge.*MechanismDoesNotExist"),
        ([0.5, 0.5], "must map names"),
        ([], "must map names"),
        ({0: {"good": 1}, 1: {"good": 1}}, "a list with one for each mechanism"),
        ([{"good": 1}, {"nobody": 1}], "judge scored 'nobody'"),
    ],
)
def test_wrong_scores_for_mechanisms_are_named(taonet, scores, message, commit_reveal):
    with pytest.raises(TaonetError, match=f"(?s){message}"):
        taonet.sim(scored(lambda _: scores, commit_reveal_enabled=commit_reveal)).epochs(1)


def test_a_rate_limit_in_one_mechanism_holds_up_no_other(taonet):
    network = scored(lambda _: [{"good": 1}] * 3, mechanism_count=3, weights_set_rate_limit=10)
    sim = taonet.sim(network | {"network": {"params": {"max_mechanism_count": 3}}})
    sim.blocks(3)
    sim.set_weights("judge", {"poor": 1}, mechanism=1)
    sim.epochs(1)
    assert [list(sim.weights(mechanism=one)["judge"]) for one in range(3)] == [["good"], ["poor"], ["good"]]


def test_explain_takes_a_mechanism(net):
    net.set_weights("judge", {"poor": 1}, 77)
    net.set_weights("judge", {"good": 3, "poor": 1}, 77, mechanism=1)
    net.epochs(1, 77)

    first, second = net.explain(77), net.explain(77, mechanism=1)
    assert "mechanism 0 of 2" in first and "0.7500" not in first
    assert "mechanism 1 of 2" in second and "good 0.7500" in second
    with pytest.raises(TaonetError, match="MechanismDoesNotExist"):
        net.explain(77, mechanism=2)
