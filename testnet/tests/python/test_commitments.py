"""A Sim calls the method `commit` of its miners."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from taonet import Miner, Sim, Taonet, TaonetError


class Uploader:
    def __init__(self, data: object) -> None:
        self.data = data
        self.calls = 0

    def commit(self) -> Any:
        self.calls += 1
        return self.data


class ServingUploader(Uploader):
    def __call__(self) -> str:
        return "answer"


def longest_wins(miners: list[Miner]) -> dict[str, float]:
    return {miner.name: len(miner.commitment.data) for miner in miners if miner.commitment}


def start(taonet: Taonet, **miners: object) -> Sim:
    subnet = {
        "name": "contest",
        "tempo": 10,
        "validators": [{"name": "judge", "stake": 1000, "function": longest_wins}],
        "miners": [{"name": name, "function": miner} for name, miner in miners.items()],
    }
    return taonet.sim({"subnet": [subnet]})


def committed(sim: Sim, name: str) -> tuple[str, int] | None:
    commitment = sim[name].commitment
    return (commitment.text, commitment.block) if commitment else None


def test_a_miner_is_asked_in_each_epoch_and_only_a_new_result_is_published(taonet: Taonet) -> None:
    ann = ServingUploader("a")
    sim = start(taonet, ann=ann, ben=ServingUploader(None))
    sim.epochs(3)
    assert (committed(sim, "ann"), committed(sim, "ben"), ann.calls) == (("a", 2), None, 3)
    assert (sim["ann"].incentive, sim.subnet().epochs) == (1, 3)

    ann.data = b"b"
    height = sim.height
    sim.checkpoint("before")
    for _ in range(2):
        sim.blocks(15)
        assert (committed(sim, "ann"), sim.height) == (("b", height + 1), height + 15)
        sim.revert("before")

    sim.kill("ann")
    sim.epochs(2)
    assert committed(sim, "ann") == ("a", 2)


def test_miners_that_only_commit_have_no_axons(taonet: Taonet) -> None:
    sim = start(taonet, **{f"m{number}": Uploader("x" * 500) for number in range(250)})
    sim.add_miner("late", function=Uploader("x"))
    sim.epochs(1)
    miners = [neuron for neuron in sim.metagraph() if neuron.name != "judge"]
    assert len(miners) == 251 and all(miner.commitment and not miner.axon for miner in miners)


@pytest.mark.parametrize("data", [7, "x" * 5000], ids=["number", "too long"])
def test_an_invalid_commitment_names_its_miner(taonet: Taonet, data: object) -> None:
    sim = start(taonet, ann=ServingUploader(data))
    with pytest.raises(TaonetError, match="the commitment of ann"):
        sim.epochs(1)


def test_a_mock_commits_nothing(taonet: Taonet) -> None:
    sim = start(taonet, ann=Mock(return_value=1))
    sim.may_lose_weights("judge")
    sim.epochs(1)
    assert committed(sim, "ann") is None


class Bound:
    def commit(self, me: Miner) -> str:
        return f"{me.name} {me.uid} {me.hotkey} {me.block}"


class AsyncBound:
    async def commit(self, miner: Any) -> str:
        return Bound().commit(miner)

    def __call__(self) -> None: ...


class AnyName(AsyncBound):
    async def commit(self, neuron: Any) -> str:
        return Bound().commit(neuron)


class ByKeyword:
    def commit(self, *, me: Any) -> str:
        return Bound().commit(me)

    def __call__(self) -> None: ...


class WithDefault:
    def commit(self, *, row: Any = None) -> str:
        return Bound().commit(row)


@pytest.mark.parametrize("kind", [Bound, AsyncBound, AnyName, ByKeyword, WithDefault])
def test_commit_may_take_the_miner(taonet: Taonet, kind: type) -> None:
    shared = kind()
    sim = start(taonet, ann=shared, ben=shared)
    sim.add_miner("late", function=shared)
    sim.epochs(3)
    for name in "ann", "ben", "late":
        assert committed(sim, name) == (f"{name} {sim[name].uid} {sim[name].hotkey} 20", 21)


class TwoParameters:
    def __call__(self) -> None: ...

    def commit(self, me: Miner, block: int = 0) -> None: ...


def test_another_signature_is_refused_before_the_miner_registers(taonet: Taonet) -> None:
    refusal = r"cannot call TwoParameters.commit\(me.*block"
    with pytest.raises(TaonetError, match=refusal):
        start(taonet, ann=TwoParameters())
    with pytest.raises(TaonetError, match=refusal):
        taonet.audit({"subnet": [{"name": "s"}]}, scoring=lambda: longest_wins, miners=[TwoParameters] * 2, cost=0)

    sim = start(taonet, ann=Uploader("a"))
    with pytest.raises(TaonetError, match=refusal):
        sim.add_miner("ben", function=TwoParameters())
    with pytest.raises(TaonetError, match="Bound is a class"):
        sim.add_miner("ben", function=Bound)
    assert "ben" not in sim


def test_an_attribute_called_commit_is_no_method(taonet: Taonet) -> None:
    class Versioned:
        commit = "abc123"

        def __call__(self) -> None: ...

    sim = start(taonet, ann=Versioned(), ben=Uploader("b"))
    sim.epochs(1)
    assert committed(sim, "ann") is None
