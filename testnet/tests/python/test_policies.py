"""A built-in policy acts the same at every tempo."""

import asyncio

import pytest
from taonet import TaonetError

TEMPOS = [3, 4, 7, 10, 12, 16, 20, 360]


def run(taonet, tempo, policy, **options):
    """In epoch N, the miner `m-N` is the best. Returns the Sim, and whom `other` has rated best in epochs 3 to 8."""

    def judge(miners):
        return {one.name: 1 if one.name == f"m-{sim.subnet().epochs + 1}" else 0.01 for one in miners}

    other = {"name": "other", "stake": 3000, "policy": policy}
    validators = [{"name": "judge", "stake": 6000, "function": judge}, other]
    miners = [{"name": "m", "count": 8, "function": int}, {"name": "owner", "command": False}]
    sim = taonet.sim({"subnet": [{"name": "s", "tempo": tempo, "validators": validators, "miners": miners}]}, **options)
    sim.epochs(2)
    best = []
    for _ in range(6):
        sim.blocks(tempo - 1)
        weights = sim.weights().get("other", {"": 1})
        best.append(max(weights, key=weights.get).removeprefix("m-"))
        sim.blocks(1)
    return sim, best


@pytest.mark.parametrize("tempo", TEMPOS)
def test_each_policy_has_its_weights_on_the_chain_before_the_epoch(taonet, tempo):
    expected = {
        "honest": "345678",
        "noisy": "345678",
        "copier": "345678",
        "late:1": "234567",
        "late:2": "123456",
        "copier+late:1": "234567",
        "lazy:3": "144477",
        f"offline:{4 * tempo}..{6 * tempo}": "344478",
        "cabal:m-2": "222222",
        "self": ["other"] * 6,
        "withhold:60": ["owner"] * 6,
    }
    for policy, best in expected.items():
        assert run(taonet, tempo, policy)[1] == list(best), policy


@pytest.mark.parametrize("tempo", TEMPOS)
def test_commit_reveal_hurts_a_copier(taonet, tempo):
    seen, hidden = (
        run(taonet, tempo, "copier", params={"commit_reveal_enabled": on})[0]["other"]
        for on in (False, True)
    )
    assert seen.validator_trust > 0.99 and hidden.validator_trust < 0.1 and hidden.dividends < seen.dividends / 2


def test_a_network_refuses_a_policy_that_it_cannot_follow(taonet, subnet):
    def with_second(**entry):
        return taonet.up("subnet.toml", overrides={"subnet.0.validators.second": {"stake": 500, **entry}})

    with pytest.raises(TaonetError, match="second has no command, so with the policy .*lazy:3"):
        with_second(policy="lazy:3")

    net = with_second(policy="copier")
    with pytest.raises(TaonetError, match="third has no command"):
        net.add_validator("third", tao=10, policy="late:1")
    with pytest.raises(TaonetError, match="third has both a command and the policy late:1"):
        net.add_validator("third", tao=10, policy="late:1", command="python3 validator.py")
    assert "third" not in net

    net.epochs(3)
    assert net.weights()["second"]["smart"] > 0.5


def test_built_in_validators_follow_their_policy_on_a_network(taonet):
    validators = [{"name": "slow", "stake": 500, "policy": "lazy:3"}]
    subnet = {"name": "tour", "validators": validators, "miners": [{"name": "m", "policy": "sweep+skips:4"}]}
    net = taonet.up({"network": {"authorities": 1}, "subnet": [subnet]})
    net.add_validator("late", tao=10, policy="late:1")


def test_async_functions_are_awaited_also_inside_a_running_loop(taonet):
    async def good():
        await asyncio.sleep(0)
        return 1

    async def fragile():
        raise MemoryError

    async def judge(miners):
        answers = await asyncio.gather(*(one.ask() for one in miners))
        return {one.name: answer or 0 for one, answer in zip(miners, answers)}

    async def as_in_a_notebook():
        sim.epochs(1)

    miners = [{"name": "good", "function": good}, {"name": "fragile", "function": fragile}]
    subnet = {"name": "s", "validators": [{"name": "judge", "stake": 100, "function": judge}], "miners": miners}
    sim = taonet.sim({"subnet": [subnet]}, may_crash=["fragile"])
    sim.epochs(2)
    asyncio.run(as_in_a_notebook())
    assert (sim["good"].incentive, sim.crashed()) == (1, ["fragile"]) and sim["judge"].last_update > 40
