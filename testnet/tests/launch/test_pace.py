"""Blocks come early while the programs sleep, and yet a validator sets weights in every epoch, however it waits."""

import sys
from itertools import pairwise

import pytest
from conftest import until
from taonet import Taonet

START = """
import os, threading, time
import bittensor as bt
client, wallet = bt.Subtensor("local"), bt.Wallet("judge", path=os.environ["BT_WALLET_PATH"])
def weigh():
    client.execute(bt.SetWeights(netuid=1, weights={1: 1}), wallet).raise_for_failure()
"""
LOOPS = {
    "counts": """
last = -TEMPO
while True:
    if (height := int(client.block)) >= last + TEMPO // 2:
        last = height
        weigh()
    time.sleep(0.3)
""",
    "polls-for-a-window": """
weigh()
last = None
while True:
    epoch, block = divmod(int(client.block), TEMPO)
    if 15 <= block < 30 and epoch != last:
        last = epoch
        weigh()
    time.sleep(0.15)
""",
    "subscribes": """
for header in client.blocks():
    if header.number % TEMPO == 3:
        weigh()
""",
    "subscribes-in-a-thread": """
def follow():
    for header in client.blocks():
        if header.number % TEMPO == 3:
            weigh()
thread = threading.Thread(target=follow)
thread.start()
thread.join()
""",
}


@pytest.mark.parametrize(
    ("loop", "tempo"),
    [("counts", 10), ("counts", 60), ("polls-for-a-window", 60), ("subscribes", 10), ("subscribes-in-a-thread", 60)],
)
def test_a_validator_sets_weights_in_every_epoch(taonet, tmp_path, loop, tempo):
    taonet.folder = tmp_path
    (tmp_path / "judge.py").write_text(f"TEMPO = {tempo}{START}{LOOPS[loop]}")
    subnet = {
        "name": "s",
        "tempo": tempo,
        "params": {"weights_set_rate_limit": 0, "commit_reveal_enabled": False},
        "validators": [{"name": "judge", "stake": 10_000, "command": "python3 judge.py"}],
        "miners": [{"name": "one", "command": False}],
    }
    net = taonet.up({"network": {"authorities": 1}, "subnet": [subnet]})
    net.epochs(1)

    first = net.height
    net.epochs(1)
    net.epochs(3)
    net.blocks(7)
    assert net.height == first + 4 * tempo + 7

    calls = net.calls("judge")
    assert {(call.block - first) // tempo for call in calls if call.result == "executed"} >= {0, 1, 2, 3}, calls
    assert not [call for call in calls if call.error]


POLLS = """
while True:
    note(int(client.block))
    time.sleep({pause})
"""
# Each request is followed by a few single blocks, and then by steps of six. If the requests came at one interval, they
# could all fall on the same block of a step.
LISTENS = """
for header in client.blocks():
    if header.number % 81 in (0, 40) or not os.path.exists(NOTES):
        note(int(client.block) - header.number)
"""


@pytest.fixture
def notes_of(taonet, tmp_path, tmp_path_factory):
    """Warps a network with one program, and returns the numbers that it has noted. No block waits for that program: it
    is a miner, or a validator that has set its weights."""

    def run(role, loop, blocks):
        taonet.folder, notes = tmp_path, tmp_path_factory.mktemp("output") / "notes"
        head = f"NOTES = {str(notes)!r}\ndef note(number):\n    with open(NOTES, 'a') as file: print(number, file=file)"
        (tmp_path / "watch.py").write_text(head + START + "weigh()" * (role == "validator") + loop)

        watcher = {"name": "judge", "command": "python3 watch.py"}
        subnet = {"name": "s", "tempo": 1_000, "params": {"weights_set_rate_limit": 0, "commit_reveal_enabled": False}}
        if role == "validator":
            subnet |= {"validators": [watcher | {"stake": 10_000}], "miners": [{"name": "one", "command": False}]}
        else:
            subnet |= {"miners": [watcher | {"wait": False}]}
        net = taonet.up({"network": {"authorities": 1}, "subnet": [subnet]})

        until(notes.exists)
        net.blocks(blocks)
        return [int(number) for number in notes.read_text().split()], net.height

    return run


@pytest.mark.parametrize(("role", "pause", "window"), [("miner", 0.4, 55), ("validator", 0.4, 55), ("miner", 3, 220)])
def test_a_program_that_polls_sees_every_window(notes_of, role, pause, window):
    heights, last = notes_of(role, POLLS.format(pause=pause), 4 * window)
    assert max(later - earlier for earlier, later in pairwise([*heights, last])) <= window, heights


WATCHES = """
while True:
    height = int(client.block)
    with open("new", "w") as file:
        print(height, file=file)
    os.replace("new", "seen")
    {wait}
"""


# Like the validator of `init --sdk` while its step fails.
RETRIES = """try:
        os.stat("ground-truth")
        client.wait_for_block(height + 15)
    except OSError:
        time.sleep(0.5)
"""


@pytest.mark.parametrize(
    ("wait", "max_sleep", "misses"),
    [
        ("time.sleep(0.5)  # instead of client.wait_for_block()", None, True),
        ("time.sleep(0.5)", "20ms", False),
        ("os.system('sleep 0.5')", "20ms", True),
        ("client.wait_for_block(height + 15)", None, False),
        pytest.param(RETRIES, None, False, id="retries"),
    ],
)
def test_a_program_that_misses_most_blocks_is_named_once(tmp_path, recwarn, wait, max_sleep, misses):
    (tmp_path / "watch.py").write_text(START + "weigh()" + WATCHES.format(wait=wait))
    validators = [{"name": "judge", "stake": 10_000, "command": "python3 watch.py"}]
    subnet = {"name": "s", "tempo": 1_000, "validators": validators, "miners": [{"name": "one", "command": False}]}

    with Taonet(tmp_path) as taonet:
        net = taonet.up({"network": {"authorities": 1}, "subnet": [subnet]}, max_sleep=max_sleep)
        seen = net.folder("judge") / "workdir/seen"
        until(seen.exists)
        for count in (20, 20, 40):
            net.blocks(count)
        until(lambda: int(seen.read_text()) > net.height - 15)
        notes = net.run("status")["notes"]

    for said in (notes, [str(one.message) for one in recwarn]):
        assert sum("judge polls the chain, and has missed most blocks" in text for text in said) == misses, said
        assert any("max_sleep" in text for text in said) == (misses and not max_sleep), said


def test_the_blocks_of_a_warp_do_not_count_as_missed(taonet, tmp_path):
    taonet.folder = tmp_path
    (tmp_path / "watch.py").write_text(START + "weigh()" + WATCHES.format(wait="time.sleep(0.5)"))
    validators = [{"name": "judge", "stake": 10_000, "command": "python3 watch.py"}]
    subnet = {"name": "s", "tempo": 1_000, "validators": validators, "miners": [{"name": "one", "command": False}]}
    net = taonet.up({"network": {"authorities": 1}, "subnet": [subnet]})
    seen = net.folder("judge") / "workdir/seen"
    until(seen.exists)

    for follows in (False, True, False):
        net.blocks(80, wait=follows)
        until(lambda: int(seen.read_text()) == net.height)
        assert any("has missed most blocks" in note for note in net.run("status")["notes"]) == follows


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells that a program is asleep")
def test_a_program_that_subscribes_gets_several_blocks_at_once(notes_of):
    leads, _ = notes_of("miner", LISTENS, 900)
    assert max(leads) >= 3, leads
