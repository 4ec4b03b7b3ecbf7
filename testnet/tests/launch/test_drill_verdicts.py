"""The drill's verdicts on validators that are sound but unusual, and on faults that let weights go on counting."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from taonet import Taonet

PROGRAMS = Path(__file__).parents[1] / "python/drilled"
# For each habit of `base.py`: a row, its result, and words of its sentence.
CASES = {
    "saves-by-clock": ("restart", "passed", "remembered the score"),
    "saves-at-exit": ("restart", "passed", "remembered the score"),
    "reads-by-clock": ("reused-uid", "passed", "inherited no weight"),
    "burns": ("reused-uid", "passed", "inherited no weight"),
    "counts-360": ("dropped-rpc", "passed", "reconnected"),
    "logs-the-description": ("weights-version", "passed", "logged `Incorrect weight version key."),
    "logs-to-a-file": ("weights-version", "passed", "logged `the subnet wants 987654321987"),
    "prints-parameters": ("weights-version", "failed", "keeps sending"),
    "parses-outside": ("garbage-answers", "failed", "had answered with text that is not JSON"),
    "lets-nan-in": ("garbage-answers", "failed", "no longer favour good miners"),
    "scores-in-a-thread": ("dropped-rpc", "failed", "has queried no miner"),
    "keeps-its-size": ("reused-uid", "failed", "weights"),
    "scores-by-uid": ("reused-uid", "failed", "has never answered, but got"),
    "divides-by-the-sum": ("silent-miner", "failed", "no miner had answered for a while"),
}


def network(habit):
    light = f'sdk = false, command = "python3 {PROGRAMS}/light_miner.py"'
    owner = '{ name = "owner", uid = 0, command = false },' * (habit == "burns")
    Path(f"{habit}.toml").write_text(f"""
        [[subnet]]
        name = "s"
        tempo = 20
        validators = [{{ name = "judge", stake = 10000, sdk = false, command = "python3 {PROGRAMS}/base.py {habit}" }}]
        miners = [{owner} {{ name = "one", {light} }}, {{ name = "two", {light} }}]
    """)
    return f"{habit}.toml"


@pytest.fixture(scope="module")
def drills(subnet):
    """A failure shows only when a wait has run out, so those rows get less time."""
    with ThreadPoolExecutor(7) as pool:
        drill, time = Taonet(subnet).drill, {"passed": 40, "failed": 15}
        yield {
            habit: pool.submit(drill, network(habit), only=row, timeout=time[result])
            for habit, (row, result, _) in CASES.items()
        }
        pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("habit", CASES)
def test_the_verdict_is_right(habit, drills):
    (name, result, words), drill = CASES[habit], drills[habit].result()
    assert drill[name].result == result and words in drill[name].sentence, str(drill)
