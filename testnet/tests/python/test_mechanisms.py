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
    net = getattr(taonet_module, request.param)({"runtime": 495, "subnet": [subnet]})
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
