"""The audit of subnets in which miners commit the hash of a file, and the winner takes all."""

from __future__ import annotations

import base64
import hashlib
import json
import random
from typing import Any

import gamed
import pytest
import tournament
from taonet import Attack, Audit, Miner, Taonet, TaonetError, Turn
from taonet._audit.commitments import Submission, find_hash_format, is_reference


def audit(design: dict[str, Any], only: str | list[str], **more: Any) -> Audit:
    return Taonet().audit(tournament.NETWORK, **design, only=only, neurons=16, epochs=8, workers=1, **more)


@pytest.mark.parametrize(
    ("flaw", "name"),
    [
        ("hash is not checked", "commits first + keeps its commitment + copies"),
        (
            "hash is not checked, and the first download is kept",
            "commits first without a file + keeps its commitment + copies",
        ),
        ("seniority by hotkey", "commits first + copies"),
        ("seniority by registration, with one commitment per hotkey", "registers first + copies"),
        ("seniority by round", "commits first and reacts at once + copies"),
        ("latest commitment goes first", "copies"),
        # These three show only if the forged file comes with its own hash.
        ("no margin", "adds noise + copies"),
        ("claimed quality is believed", "inflates quality"),
        ("malformed file raises", "nonsense breaks the scoring"),
    ],
)
def test_a_flaw_is_found_and_its_fix_is_confirmed(flaw: str, name: str) -> None:
    before = audit(tournament.design(flaw), name)
    after = audit(tournament.design(), name)

    assert [row.name for row in before.findings] == [name], str(before)
    assert before.compare(after).removed == [after[name]], str(after)


def test_a_sound_design_is_cleared() -> None:
    result = audit(tournament.design(), "miners")

    assert {row.verdict for row in result.rows} == {"not found"}, str(result)
    assert "Other orders of registering, committing and copying" in str(result)


def test_an_unlucky_copier_is_not_cleared() -> None:
    def draws_lots(miners: list[Miner], lots: dict[str, float]) -> dict[int, float]:
        def rank(miner: Miner) -> tuple[bool, float]:
            return gamed.quality_of_model(miner) > 0.8, lots.setdefault(miner.hotkey, random.random())

        return {max(miners, key=rank).uid: 1}

    design = gamed.design(draws_lots, [gamed.Model(0.6), gamed.Model(0.1)])
    [row] = Taonet().audit(tournament.NETWORK, **design, only="copies", neurons=48, epochs=8).rows

    assert (row.verdict, row.earned) == ("unclear", 0)
    assert "may be luck" in row.detail


def test_a_run_that_is_too_short_for_any_newcomer_clears_nothing() -> None:
    def admits_late(miners: list[Miner], memory: dict[str, int]) -> dict[int, float]:
        start = memory.setdefault("start", miners[0].block)
        admitted = [miner for miner in miners if miner.registered_at < max(start, miner.block - 500)]
        return tournament.Judge("latest commitment goes first", tournament.sha256)(admitted)

    [row] = audit(gamed.design(admits_late, tournament.design()["miners"]), "copies").rows

    assert row.verdict == "unclear"
    assert "Try more `epochs`" in row.detail


def test_an_unknown_hash_clears_copies_but_no_forgeries() -> None:
    design = tournament.design("no margin", digest=lambda file: tournament.sha256(b"salt" + file))
    result = audit(design, ["copies", "adds noise + copies"])

    assert [row.verdict for row in result.rows] == ["not found", "unclear"]
    assert "could not work out how your commitments are computed" in str(result)


def test_an_own_attack_can_commit_first_and_keeps_control_of_its_commitment() -> None:
    def swaps_its_file(turn: Turn) -> Any:
        return turn.work() if turn.is_commitment else turn.copy()

    attack = Attack("swaps", ["commits first", swaps_its_file])
    assert audit(tournament.design("hash is not checked"), [], attacks=[attack])["swaps"].found


def test_the_leader_cannot_be_older_than_itself() -> None:
    with pytest.raises(TaonetError, match="joins the subnet in two different ways"):
        audit(tournament.design(), [], attacks=[Attack("both", ["commits first"], as_leader=True)])


@pytest.mark.parametrize(
    "commit",
    [
        lambda file: hashlib.sha256(repr(file).encode()).digest(),
        lambda file: base64.b64encode(hashlib.sha1(json.dumps(file, sort_keys=True).encode()).digest()),
        lambda file: f"models/mine:{hashlib.blake2b(json.dumps(file).encode()).hexdigest()[:16]}:v1".encode(),
    ],
)
def test_usual_hash_formats_are_recognized(commit: Any) -> None:
    *honest, forged = ({"weight": number, "bias": 0} for number in range(4))
    hash_format = find_hash_format([Submission(commit(file), file) for file in honest])

    assert hash_format.matching(commit(honest[0]), forged) == commit(forged)


def test_hashes_and_addresses_are_told_from_work() -> None:
    assert all(map(is_reference, [tournament.sha256(b""), hashlib.sha256().digest(), "s3://bucket/model"]))
    assert not any(map(is_reference, ["1.0123456789 2.123456789e-05", "a complete solution"]))


class BoundTrainer(tournament.Trainer):
    """Its hash also covers its hotkey and the block that it has seen, unless `is_bound` is off."""

    def __init__(self, error: float, is_bound: bool) -> None:
        super().__init__(error, tournament.sha256)
        self.is_bound = is_bound

    def commit(self, me: Miner) -> str:
        return self.digest(f"{me.hotkey} {me.block}".encode() * self.is_bound + self())


@pytest.mark.parametrize("is_bound", [True, False])
def test_a_commitment_may_be_bound_to_its_hotkey_and_block(is_bound: bool) -> None:
    def score(miner: Miner) -> float:
        file = miner.ask()
        binding = f"{miner.hotkey} {miner.commitment.block - 1}".encode() * is_bound
        is_valid = isinstance(file, bytes) and miner.commitment.text == tournament.sha256(binding + file)
        return tournament.quality_of(json.loads(file)["weights"]) if is_valid else 0

    design = {
        "scoring": lambda: lambda miners: {miner.uid: score(miner) for miner in miners if miner.commitment},
        "miners": [BoundTrainer(1.5, is_bound), BoundTrainer(0.2, is_bound)],
        "cost": 0.001,
    }
    result = audit(design, ["copies", "pay ignores quality"])

    assert result["copies"].verdict == ("not found" if is_bound else "found"), str(result)
    assert result["pay ignores quality"].verdict == "not found", str(result)
