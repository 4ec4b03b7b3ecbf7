"""A subnet in which miners commit the hash of a file, validators download it, the winner takes all, and half is burned.

`design()` is sound. `design(flaw)` has one of the `FLAWS`.
"""

from __future__ import annotations

import hashlib
import json
import math
import random
from collections.abc import Callable
from typing import Any

from taonet import Miner

BURN_UID = 0
NETWORK = {
    "subnet": [{"name": "tournament", "tempo": 10, "owner": "boss", "miners": [{"name": "boss", "uid": BURN_UID}]}],
}
IDEAL_WEIGHTS = [1.0, -2.0, 3.0, 0.5, -1.5, 2.5]

FLAWS = [
    "hash is not checked",
    "hash is not checked, and the first download is kept",
    "seniority by hotkey",
    "seniority by UID",
    "seniority by registration, with one commitment per hotkey",
    "seniority by round",
    "latest commitment goes first",
    "no margin",
    "noise exceeds the margin",
    "duplicates are all disqualified",
    "claimed quality is believed",
    "malformed file raises",
    "missing file burns everything",
    "winner may delete its file",
]

Digest = Callable[[bytes], Any]


def sha256(file: bytes) -> str:
    return hashlib.sha256(file).hexdigest()


def quality_of(weights: list[float]) -> float:
    return max(0.0, 1 - math.dist(weights, IDEAL_WEIGHTS) / 10)


class Trainer:
    """A miner. Each copy of it trains a slightly different model."""

    def __init__(self, error: float, digest: Digest) -> None:
        self.error = error
        self.digest = digest
        self.file = b""

    def __call__(self) -> bytes:
        if not self.file:
            weights = [weight + self.error * random.uniform(0.9, 1.1) for weight in IDEAL_WEIGHTS]
            self.file = json.dumps({"weights": weights, "quality": quality_of(weights)}).encode()
        return self.file

    def commit(self) -> Any:
        return self.digest(self())


class Judge:
    """Goes through the files from the oldest commitment. A later file must beat the best so far by 5 %."""

    def __init__(self, flaw: str | None, digest: Digest) -> None:
        self.flaw = flaw
        self.digest = digest
        self.first_blocks: dict[object, int] = {}
        self.first_hashes: dict[str, bytes] = {}
        self.downloads: dict[object, bytes] = {}

    def __call__(self, miners: list[Miner]) -> dict[int, float]:
        entrants = sorted((miner for miner in miners if miner.commitment), key=self.seniority)
        files = [self.download(miner) for miner in entrants]
        if self.flaw == "missing file burns everything" and None in files:
            return {BURN_UID: 1}

        margin = 1 if self.flaw == "no margin" else 1.05
        winner = BURN_UID
        record = 0.0
        for miner, file in zip(entrants, files):
            if file is None or (self.flaw == "duplicates are all disqualified" and files.count(file) > 1):
                continue
            quality = self.evaluate(file)
            if quality > margin * record:
                winner = miner.uid
                record = quality

        return {BURN_UID: 0.5, winner: 0.5}

    def seniority(self, miner: Miner) -> int:
        block = miner.commitment.block
        if self.flaw == "seniority by hotkey":
            return self.first_blocks.setdefault(miner.hotkey, block)
        if self.flaw == "seniority by UID":
            return self.first_blocks.setdefault(miner.uid, block)
        if self.flaw == "seniority by round":
            return self.first_blocks.setdefault((miner.hotkey, miner.commitment.data), miner.block)
        if self.flaw == "seniority by registration, with one commitment per hotkey":
            return miner.registered_at
        return -block if self.flaw == "latest commitment goes first" else block

    def download(self, miner: Miner) -> bytes | None:
        committed = miner.commitment.data
        if self.flaw == "seniority by registration, with one commitment per hotkey":
            committed = self.first_hashes.setdefault(miner.hotkey, committed)
        if (miner.hotkey, committed) in self.downloads:
            return self.downloads[miner.hotkey, committed]

        file = miner.ask()
        if not isinstance(file, bytes):
            return None

        digest = self.digest(file)
        matches = committed == (digest.encode() if isinstance(digest, str) else digest)
        if not matches and not str(self.flaw).startswith("hash is not checked"):
            return None

        if self.flaw in ("hash is not checked, and the first download is kept", "winner may delete its file"):
            self.downloads[miner.hotkey, committed] = file
        return file

    def evaluate(self, file: bytes) -> float:
        try:
            model = json.loads(file)
            if self.flaw == "claimed quality is believed":
                return float(model["quality"])
            quality = quality_of(model["weights"])
        except (ValueError, TypeError, KeyError, OverflowError):
            if self.flaw == "malformed file raises":
                raise
            return 0

        return quality * random.gauss(1, 0.05) if self.flaw == "noise exceeds the margin" else quality


def design(flaw: str | None = None, digest: Digest = sha256) -> dict[str, Any]:
    """The arguments of an audit."""
    assert flaw is None or flaw in FLAWS
    return {"scoring": lambda: Judge(flaw, digest), "miners": [Trainer(1.5, digest), Trainer(0.2, digest)], "cost": 0}
