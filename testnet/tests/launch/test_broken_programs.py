"""A program that cannot work fails the start within one time limit, with its own cause. One that recovers starts."""

import re
from pathlib import Path
from textwrap import dedent
from typing import Any

import pytest
from taonet import Taonet, TaonetError

LIMIT = 9

HEAD = """
import time
began = time.monotonic()
import asyncio, os, pathlib
import bittensor as bt
wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
url, netuid = os.environ["BT_NETWORK"], int(os.environ["BT_NETUID"])

def commit(netuid=netuid, **how):
    call = bt.calls.Commitments.set_commitment(netuid, {"fields": [[{"Raw2": b"hi"}]]})
    with bt.Subtensor(url) as client:
        client.submit_call(call, wallet, **how)

def keep_trying(step):
    while True:
        step()
        print(f"running for {time.monotonic() - began:.0f} s")
        time.sleep(1)

async def weigh():
    async with bt.Subtensor(url) as client:
        await client.execute(bt.SetWeights(netuid=netuid, weights={1: 1}), wallet)

async def score():
    async with bt.Subtensor(url) as client:
        await client.block()
    raise LookupError("no ground truth")
"""

KEEPS_A_FAILED_TASK = """
    async def main():
        task = asyncio.create_task(score())
        await asyncio.Event().wait()
    asyncio.run(main())
"""


@pytest.fixture(autouse=True)
def folder(taonet: Taonet, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TAONET_NEURON_TIMEOUT", f"{LIMIT}s")
    taonet.folder = tmp_path
    monkeypatch.chdir(tmp_path)


def program(name: str, code: str) -> str:
    Path(f"{name}.py").write_text(HEAD + dedent(code), encoding="utf-8")
    return f"python3 {name}.py"


def network(*, sharp: str | bool, judge: str) -> dict[str, Any]:
    validators = [{"name": "judge", "stake": 10_000, "command": judge}]
    subnet = {"name": "s", "tempo": 4, "validators": validators, "miners": [{"name": "sharp", "command": sharp}]}
    return {"network": {"authorities": 1}, "subnet": [{**subnet, "params": {"weights_set_rate_limit": 0}}]}


def failure(taonet: Taonet, *, sharp: str | bool, judge: str) -> TaonetError:
    with pytest.raises(TaonetError) as caught:
        taonet.up(network(sharp=sharp, judge=judge))
    return caught.value


def test_a_miner_that_signs_with_its_coldkey_is_told_so_after_one_limit(taonet: Taonet) -> None:
    judge = program("judge", "asyncio.run(weigh()); time.sleep(600)")
    error = failure(taonet, sharp=program("sharp", "keep_trying(commit)"), judge=judge)
    assert re.search(r"sharp\.cold signed set_commitment on subnet \d+: HotKeyNotRegisteredInSubNet", error.sentence)
    assert "has no UID" not in error.sentence
    assert error.remedy.startswith("sign set_commitment with the hotkey of sharp, not with its coldkey sharp.cold")

    # The error states the time that the miner has really had.
    [stated] = re.findall(r"^sharp: .* after (\d+)s ", error.sentence)
    assert max(map(int, re.findall(r"running for (\d+) s", error.sentence))) < int(stated) + LIMIT / 2


def test_a_wrong_netuid_is_named_although_the_validator_crashes_first(taonet: Taonet) -> None:
    sharp = program("sharp", "commit(77, signer='hotkey'); pathlib.Path('refused').touch(); time.sleep(600)")
    error = failure(taonet, sharp=sharp, judge="until test -e refused; do sleep 0.1; done; exit 1")
    assert "sharp signed set_commitment on subnet 77" in error.sentence
    assert error.remedy.startswith("the program uses subnet 77, but sharp is on subnet")


def test_a_timeout_shows_the_exception_of_a_task_that_the_program_keeps(taonet: Taonet) -> None:
    error = failure(taonet, sharp=False, judge=program("judge", KEEPS_A_FAILED_TASK))
    assert re.search(r"(?s)its asyncio task score has failed.*in score.*LookupError: no ground truth", error.sentence)
    assert error.remedy.startswith("fix the LookupError in the task score of judge") and "sleep" not in error.remedy


def test_programs_that_recover_start_and_only_a_task_that_is_still_unnoticed_is_shown(taonet: Taonet) -> None:
    judge = """
        async def upload():
            raise OSError("the dashboard is down")
        async def main():
            first, second = asyncio.create_task(score()), asyncio.gather(upload())
            await asyncio.wait([first, second])
            await asyncio.sleep(1)
            first.exception()
            await weigh()
            await asyncio.Event().wait()
        asyncio.run(main())
    """
    sharp = program("sharp", "commit(); commit(signer='hotkey'); time.sleep(600)")
    net = taonet.up(network(sharp=sharp, judge=program("judge", judge)), timeout=120)
    net.check()

    with pytest.raises(TaonetError, match="OSError: the dashboard is down") as caught:
        net.until(lambda: False, timeout=2)
    assert "LookupError" not in caught.value.sentence and "coldkey" not in caught.value.remedy
