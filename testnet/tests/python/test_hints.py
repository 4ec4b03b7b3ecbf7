"""A failed start or wait gives the hints that can help, and no others."""

from __future__ import annotations

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
from taonet import Taonet, TaonetError

SET = "taonet weights set -u 1 --uids 1 --weights 1"
SLEEPS = "python3 -c 'import time; time.sleep(600)'"

# No limit shortens this sleep.
RESTS = "sleep 600"


def network(judge: str | bool = False, miner: str | bool = False, **subnet: str) -> dict[str, Any]:
    neurons = {
        "validators": [{"name": "judge", "stake": 10_000, "command": judge}],
        "miners": [{"name": "one", "command": miner}],
    }
    return {"network": {"authorities": 1}, "subnet": [{"name": "s", "tempo": 4, **neurons, **subnet}]}


def failed_start(taonet: Taonet, description: dict[str, Any], limit: str = "3s") -> TaonetError:
    with pytest.raises(TaonetError) as caught:
        taonet.up(description, env={"TAONET_NEURON_TIMEOUT": limit})
    return caught.value


@pytest.mark.parametrize(
    ("in_file", "in_call", "is_advised"),
    [({}, None, True), ({"max_sleep": "1min"}, None, True), ({"max_sleep": "1s"}, None, False), ({}, 1, False)],
)
def test_a_timeout_advises_max_sleep_unless_it_is_set(
    taonet: Taonet, in_file: dict[str, str], in_call: int | None, is_advised: bool
) -> None:
    net = taonet.up(network(f"{SET}; {RESTS}", **in_file), max_sleep=in_call)
    net.epochs(2, wait=False)
    with pytest.raises(TaonetError, match="the weights of judge") as caught:
        net.epochs(1, timeout=2)

    assert ("max_sleep" in caught.value.remedy) == is_advised
    assert "wait=False" in caught.value.remedy
    assert "20ms" not in caught.value.remedy and "--share" not in caught.value.sentence


def test_until_is_not_advised_to_its_caller_and_a_punctual_validator_is_not_blamed(taonet: Taonet) -> None:
    net = taonet.up(network(f"{SET}; {RESTS}"), overrides={"subnet.0.tempo": 5_000})
    with pytest.raises(TaonetError) as caught:
        net.until(lambda: False, timeout=1)
    assert "sleep" not in caught.value.remedy and "--share" not in caught.value.sentence

    net = taonet.up(network(f"{SET}; {RESTS}"))
    net.epochs(2, wait=False)
    with pytest.raises(TaonetError, match="max_sleep") as caught:
        net.until(lambda: False, timeout=1)
    assert "until" not in caught.value.remedy


def test_a_start_blames_a_sleep_unless_the_validator_has_logged_an_error(taonet: Taonet) -> None:
    remedy = failed_start(taonet, network(SLEEPS)).remedy
    assert "max_sleep" in remedy and "--with-neurons" not in remedy

    error = failed_start(taonet, network(f"echo WARNING ValueError: bad block time; {RESTS}"))
    assert error.remedy == "fix the program of judge"


def test_a_miner_is_not_asked_for_an_axon(taonet: Taonet) -> None:
    error = failed_start(taonet, network(miner=RESTS))
    assert "no successful transaction" in error.sentence and "axon" not in str(error)
    assert "wait = false" in error.remedy


def test_only_a_running_network_is_told_to_restart_a_program(taonet: Taonet) -> None:
    assert "restart" not in failed_start(taonet, network(miner="exit 3"), "1min").remedy

    net = taonet.up(network(f"{SET}; until test -e stop; do sleep 0.1; done; exit 3"))
    (net.folder("judge") / "workdir/stop").touch()
    with pytest.raises(TaonetError, match="taonet restart judge"):
        net.epochs(3)
    net.may_crash("judge")


@pytest.mark.parametrize(
    ("code", "share", "note"),
    [
        ("len(1)", [], None),
        ("open('model')", [], "programs run in a copy of your project, with an empty home;"),
        ("open('model')", ["."], "programs run with an empty home;"),
    ],
)
def test_a_crash_mentions_share_only_for_a_file(taonet: Taonet, code: str, share: list[str], note: str | None) -> None:
    (taonet.folder / "miner.py").write_text(code, encoding="utf-8")
    sentence = failed_start(taonet, {"share": share, **network(miner="python3 miner.py")}, "1min").sentence
    assert note in sentence.splitlines()[-1] if note else "--share" not in sentence


def test_a_timeout_mentions_share_once_if_a_program_misses_a_file(taonet: Taonet) -> None:
    net = taonet.up(network(f"cat model; {SET}; {RESTS}"))
    net.epochs(2, wait=False)
    with pytest.raises(TaonetError) as caught:
        net.epochs(1, timeout=2)
    assert caught.value.sentence.count("--share PATH") == 1 and caught.value.sentence.endswith("--share PATH")


@pytest.mark.parametrize(("command", "is_advised"), [("exit 3", False), (RESTS, True)])
def test_a_drill_advises_patience_only_for_a_program_that_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, command: str, is_advised: bool
) -> None:
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("TAONET_NEURON_TIMEOUT", "3s" if is_advised else "1min")
    (tmp_path / "project").mkdir()
    (tmp_path / "project/subnet.toml").write_text(
        f"""
        network.authorities = 1
        [[subnet]]
        name = "s"
        validators = [{{ name = "judge", stake = 10000, command = "{RESTS}" }}]
        miners = [{{ name = "one", command = "{command}" }}]
        """,
        encoding="utf-8",
    )

    words = ["taonet", "--json", "drill", "--setup", "subnet.toml", "--only", "slow-rpc"]
    said = json.dumps(json.loads(subprocess.run(words, cwd=tmp_path / "project", capture_output=True).stdout))
    assert "Test its startup" in said and "taonet restart" not in said
    assert ("wait = false" in said, "TAONET_NEURON_TIMEOUT" in said) == (is_advised, is_advised)
