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
    sim.epochs(1)
    assert committed(sim, "ann") is None


class Bound:
    def commit(self, me: Miner) -> str:
        return f"{me.name} {me.uid} {me.hotkey} {me.block}"


class AsyncBound:
    async def commit(self, miner: Any) -> str:
        return Bound().commit(miner)

    def __call__(self) -> None: ...


@pytest.mark.parametrize("kind", [Bound, AsyncBound])
def test_commit_may_take_the_miner(taonet: Taonet, kind: type) -> None:
    shared = kind()
    sim = start(taonet, ann=shared, ben=shared)
    sim.add_miner("late", function=shared)
    sim.epochs(3)
    for name in "ann", "ben", "late":
        assert committed(sim, name) == (f"{name} {sim[name].uid} {sim[name].hotkey} 20", 21)


@pytest.mark.filterwarnings("error")
def test_a_commit_for_another_purpose_is_not_called(taonet: Taonet) -> None:
    class Publisher:
        def __call__(self) -> None: ...

        def commit(self, subtensor: Any) -> None:
            subtensor.commit("never")

    with pytest.warns(UserWarning, match=r"does not call Publisher.commit\(subtensor\)"):
        sim = start(taonet, ann=Publisher(), ben=Uploader("b"))
    sim.epochs(1)
    assert committed(sim, "ann") is None
