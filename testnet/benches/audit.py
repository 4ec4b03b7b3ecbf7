"""Measures the audit.

Without arguments, it prints its times as rows for the table of `make bench`. With `misses FIRST END` or `alarms FIRST
END`, it audits designs of the tests with these seeds, and prints each wrong or unclear result and how many there were.
"""

from __future__ import annotations

import io
import sys
import time
from collections import Counter
from contextlib import redirect_stderr
from importlib import import_module
from pathlib import Path
from typing import Any

from taonet import Audit, Taonet

sys.path.insert(0, str(Path(__file__).parents[1] / "tests/python"))
gamed, planted, sound = map(import_module, ["gamed", "planted", "sound"])

# Flaws that luck can hide, each with the row that must not rule it out.
FLAWS = [
    (planted.ignores_answers, "pay ignores quality"),
    (planted.lottery_of_models, "shares answers + has 4 UIDs"),
    (planted.pay_by_rank, "is silent + has 4 UIDs"),
    (planted.punishes_both_copies, "copies"),
    (planted.speed_behind_a_control, "nonsense breaks the scoring"),
    (planted.lucky_spot_checks, "guesses"),
    (planted.checks_the_first_item, "fakes half of the items"),
    (lambda: planted.small_test_set(24), "questions repeat"),
    (lambda: gamed.invented_data(False), "invents a few items"),
]
SMALL = {"tempo": 10, "neurons": 16}


def audit(design: dict[str, Any], tempo: int, **arguments: Any) -> Audit:
    with redirect_stderr(io.StringIO()):
        return Taonet().audit({"subnet": [{"name": "audited", "tempo": tempo}]}, **design, **arguments)


def times() -> None:
    for what, tempo, more in [("its rows", 20, {"budget": 0}), ("its rows", 360, {"budget": 0}), ("all", 20, {})]:
        started = time.perf_counter()
        assert not audit(gamed.sound(), tempo, neurons=64, **more).findings
        seconds, search = time.perf_counter() - started, "" if more else ", with the default search"
        print(f"| audit of 64 neurons in a market, tempo {tempo}: {what}{search} | | {seconds:.1f} s |", flush=True)


def misses(seeds: range) -> None:
    verdicts = Counter[str]()
    for seed in seeds:
        for design, name in FLAWS:
            [row] = audit(design(), **SMALL, only=name, seed=seed).rows
            verdicts[row.verdict] += 1
            if not row.found:
                print(f"seed {seed}, {name}: {row.verdict}. {row.detail}", flush=True)
        print(f"after seed {seed}: {dict(verdicts)}", flush=True)


def alarms(seeds: range) -> None:
    count = 0
    for number, seed in enumerate(seeds, 1):
        design = sound.ALL[seed % len(sound.ALL)]
        result = audit(design(), **SMALL, skip="validators", budget=200, seed=seed, workers=1)
        count += bool(result.findings)
        for row in [*result.findings, *(row for row in result.rows if row.verdict == "unclear")]:
            print(f"seed {seed}, {design.__name__}, {row.name}: {row.verdict}. {row.detail}")
        print(f"after seed {seed}: {count} of {number} audits have a finding", flush=True)


if __name__ == "__main__":
    if len(sys.argv) == 1:
        times()
    else:
        {"misses": misses, "alarms": alarms}[sys.argv[1]](range(int(sys.argv[2]), int(sys.argv[3])))
