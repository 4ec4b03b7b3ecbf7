"""The chain follows a validator that sleeps, is refused or dies, and every timeout names its cause."""

import re
import sys
import time
from pathlib import Path
from textwrap import dedent

import pytest
from taonet import TaonetError

SET = "taonet weights set -u 1 --uids 1 --weights 1"
LOOP = f"while true; do {SET}; sleep 0.3; done"
HEAD = f"""
import asyncio, logging, os, subprocess, sys, threading, time, traceback
def weigh():
    subprocess.run({SET.split()})
def step():
    weigh()
    if os.path.exists("break"):
        raise ConnectionError("the node is gone")
"""


@pytest.fixture(autouse=True)
def folder(taonet, tmp_path, monkeypatch):
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    monkeypatch.chdir(tmp_path)
    taonet.folder = tmp_path


def python(name, code):
    Path(f"{name}.py").write_text(HEAD + dedent(code))
    return f"python3 {name}.py"


def network(command=None, *, miner=False, subnet=None, **validators):
    validators = {"judge": command} if command else validators
    neurons = {
        "validators": [{"name": name, "stake": 10_000, "command": one} for name, one in validators.items()],
        "miners": [{"name": "one", "command": miner}],
    }
    subnet = {"name": "s", "tempo": 10, **neurons, **(subnet or {})}
    return {"share": ["."], "network": {"authorities": 1}, "subnet": [subnet]}


def eventually(condition):
    deadline = time.monotonic() + 120
    while not (value := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.2)
    return value


def test_no_epoch_waits_for_weights_that_the_chain_forbids(taonet, capsys):
    net = taonet.up(network(LOOP), params={"weights_set_rate_limit": 100})
    assert "has a tempo of 10, but validators must wait 100 blocks" in capsys.readouterr().err
    net.timeout = 60
    net.epochs(2)
    assert "not waiting for judge, because the chain would refuse its weights: SettingWeightsTooFast" in (
        capsys.readouterr().err
    )
    net.set_param("weights_set_rate_limit", 0)
    for name, value, error in [("stake_threshold", 10**6, "NotEnoughStake"), ("weights_version_key", 7, "VersionKey")]:
        net.set_param(name, value)
        net.epochs(2)
        assert error in capsys.readouterr().err
        net.set_param(name, 0)
    # Weights that are allowed again are awaited again.
    start = net.height
    net.epochs(2)
    assert net["judge"].last_update > start


def test_an_outdated_validator_is_awaited_again_after_its_update(taonet, capsys):
    Path("version").write_text("1")
    command = f"version=$(cat version); sleep 1; {LOOP.replace(SET, f'{SET} --version-key $version')}"
    net = taonet.up(network(command), timeout=60)
    net.timeout = 60
    net.set_param("weights_version_key", 2)
    for _ in range(2):
        net.epochs(2)
        assert "not waiting for judge" in capsys.readouterr().err
        # A node logs a repeated refusal only when its count has doubled, and only after a block.
        eventually(lambda: sum(call.count for call in net.calls("judge") if call.result == "refused") > 16)
        net.restart("judge")
    Path("version").write_text("2")
    net.restart("judge")
    net.epochs(1)
    assert "not waiting" not in capsys.readouterr().err and net["judge"].last_update > net.height - 10


def test_a_start_does_not_wait_for_forbidden_weights(taonet, capsys):
    taonet.up(network(LOOP), params={"stake_threshold": 10**6}, timeout=60)
    assert re.search("not waiting for judge.*NotEnoughStakeToSetWeights", capsys.readouterr().err)


def test_a_wait_names_refused_weights_at_once_and_does_not_blame_a_sleep(taonet, monkeypatch):
    spoken = []
    monkeypatch.setattr("taonet._awaited.SPEAKERS", [spoken.append])
    monkeypatch.setattr("taonet._program.NOTICE_SECONDS", 600)
    net = taonet.up(network(f"{SET}; {LOOP.replace('--uids 1', '--uids 7')}"))

    net.until(lambda: spoken, timeout=60)
    assert spoken[0].startswith("taonet: the chain refused the weights of judge: UidVecContainInvalidOne")

    with pytest.raises(TaonetError) as failed:
        net.until(lambda: False, timeout=1)
    assert "UidVecContainInvalidOne" in failed.value.remedy and "sleeps" not in failed.value.remedy

    with pytest.raises(TaonetError, match="the weights of judge were refused: UidVecContainInvalidOne"):
        net.check()


def test_a_sleeping_validator_holds_up_no_transaction_and_its_timeout_has_a_remedy(taonet):
    net = taonet.up(network(f"{SET}; echo good night; sleep 600"), timeout=60)
    net.timeout = 60
    for _ in range(22):
        net.fund("someone", 1)
    with pytest.raises(TaonetError, match=r"(?s)weights of judge.*good night.*timeout=.*until.*max_sleep") as failed:
        net.epochs(2, timeout=3)
    logs = Path(re.search("the logs are kept in (.*)", failed.value.sentence)[1])
    net.run("down")
    assert "good night" in (logs / "judge.log").read_text()


def test_until_makes_blocks_for_a_validator_that_counts_them(taonet):
    counts = python("judge", """
        import taonet
        last = -99
        for metagraph in taonet.Chain().blocks():
            if metagraph.height >= last + 25:
                last = metagraph.height
                weigh()
    """)
    net = taonet.up(network(counts), params={"weights_set_rate_limit": 20})
    first = net["judge"].last_update
    assert net.until(lambda: net["judge"].last_update > first and net["one"].incentive) == 1
    goal = net.height + 7
    net.until(lambda: net.height >= goal)
    assert net.height == goal and net.run("dev", "blocks")[0]["blocks"] == "manual"
    with pytest.raises(TaonetError, match=r"(?s)condition of `until`.*judge: it last set weights in block.*kept"):
        net.until(lambda: False, timeout=1)
    with pytest.raises(TaonetError, match="the condition is not callable"):
        net.until(net.height > 0)
    sim = taonet.sim(network(miner=False))
    assert sim.until(lambda: sim.height >= 12 and sim.height) == 12


DEAD = {
    "caught": """
        def loop():
            try:
                while True:
                    step()
                    time.sleep(0.5)
            except Exception:
                traceback.print_exc()
        threading.Thread(target=loop, daemon=True).start()
        while True:
            print("Validator running")
            time.sleep(1)
    """,
    "uncaught": """
        def loop():
            while True:
                step()
                time.sleep(0.5)
        thread = threading.Thread(target=loop)
        thread.start()
        print(thread)
        time.sleep(600)
    """,
    "task": """
        async def loop():
            while True:
                step()
                await asyncio.sleep(0.5)
        async def main():
            asyncio.create_task(loop())
            while True:
                print("Validator running")
                await asyncio.sleep(1)
        asyncio.run(main())
    """,
}

ALIVE = {
    "backs-off": """
        while True:
            try:
                step()
                time.sleep(0.5)
            except ConnectionError:
                logging.exception("the round has failed")
                time.sleep(600)
    """,
    "outlives-an-error": """
        def helper():
            try:
                1 / 0
            except ZeroDivisionError:
                logging.exception("the first attempt has failed")
            weigh()
        threading.Thread(target=helper).start()
        time.sleep(600)
    """,
    "uploads": """
        while not os.path.exists("break"):
            weigh()
            time.sleep(0.5)
        threading.Thread(target=lambda: 1 / 0).start()
        time.sleep(600)
    """,
    "has-a-helper": """
        def helper():
            subprocess.run(["taonet", "query", "status"])
            try:
                1 / 0
            except ZeroDivisionError:
                logging.exception("the helper has failed")
        while not os.path.exists("break"):
            weigh()
            time.sleep(0.5)
        threading.Thread(target=helper).start()
        time.sleep(600)
    """,
    "joins": """
        while not os.path.exists("broken"):
            has_failed = os.path.exists("break")
            round = threading.Thread(target=step)
            round.start()
            round.join()
            print("the round is over")
            time.sleep(600 if has_failed else 0.5)
    """,
}


def test_a_dead_loop_is_reported_and_a_handled_error_is_not(taonet):
    programs = {name: python(name, code) for name, code in (DEAD | ALIVE).items()}
    # Without the shim, there is only the log, which decides nothing.
    programs["plain"] = python("plain", DEAD["uncaught"]).replace("python3", "python3 -I")
    net = taonet.up(network(**programs))
    Path("break").touch()

    def reported():
        # A transaction of the programs needs its block.
        net.blocks(1, wait=False)
        return set(net.crashed()) >= set(DEAD) and net.run("status")

    status = eventually(reported)
    assert sorted(net.crashed()) == sorted(DEAD) and not status["well"]
    assert sorted(one["sentence"].split()[2] for one in status["problems"]) == sorted(DEAD)
    # Just before an epoch, the weights of backs-off are missing too. In every block, the crash must be reported first.
    for _ in range(22):
        net.blocks(1, wait=False)
        with pytest.raises(TaonetError, match="^caught: "):
            net.epochs(1)
    for wait in (net.check, lambda: net.epochs(1), lambda: net.until(lambda: False)):
        with pytest.raises(TaonetError, match=r"(?s)caught: .*exited with a traceback.*the node is gone"):
            wait()
    net.may_crash(*DEAD)
    net.until(lambda start=net.height: net.height > start + 2)
    # A program that waits for long after an error gets the whole time limit, whose error shows the traceback.
    net.kill(*(set(programs) - {"backs-off"}))
    with pytest.raises(TaonetError, match=r"(?s)backs-off: .*its last traceback.*the node is gone.*\[Timeout\]"):
        net.epochs(2, timeout=2)
    Path("break").unlink()
    net.restart(*programs)
    net.check()
    assert net.run("status")["well"]


def test_a_program_that_prints_an_error_and_tries_again_later_starts(taonet):
    of_node = r"printf 'Error: connect ECONNREFUSED\n    at main (/app/judge.js:3:9)\n'"
    retries = f"sleep 12; {LOOP}"
    net = taonet.up(network(node=f"{of_node}; {retries}", again=f"python3 -c 1/0; {retries}"), timeout=100)
    assert "judge.js" in net.logs("node", lines=999) and net["node"].last_update and net["again"].last_update


def test_a_start_ends_early_after_a_dead_thread_and_a_slow_one_names_its_limit(taonet, monkeypatch):
    dies = python("judge", """
        threading.Thread(target=lambda: 1 / 0).start()
        while True:
            print("Validator running")
            time.sleep(1)
    """)
    with pytest.raises(TaonetError, match=r"(?s)no weights; its thread .* exited with a traceback.*ZeroDivisionError"):
        taonet.up(network(dies), timeout=200)
    monkeypatch.setenv("TAONET_NEURON_TIMEOUT", "1s")
    expected = r"(?s)after \d+s \(to wait longer, set TAONET_NEURON_TIMEOUT=.*loading.*more time to start"
    with pytest.raises(TaonetError, match=expected):
        taonet.up(network(LOOP, miner="echo loading; sleep 600"))


def test_a_long_wait_speaks_although_pytest_captures_the_output(pytester):
    pytester.makepyfile(f"""
        import pytest, taonet._program
        def test_waits(taonet, monkeypatch):
            monkeypatch.setattr("taonet._program.NOTICE_SECONDS", 1)
            net = taonet.up({network(f"{SET}; sleep 600")})
            net.epochs(2, wait=False)
            with pytest.raises(Exception):
                net.epochs(1, timeout=3)
    """)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(passed=1)
    result.stderr.fnmatch_lines(["taonet: after * s, the network is still waiting for the weights of judge · judge: *"])


def test_only_the_long_sleeps_of_the_program_itself_are_shortened(taonet):
    Path("site-packages").mkdir()
    Path("site-packages/library.py").write_text("import time\ndef pause():\n    time.sleep(1)")
    sleeps = python("judge", """
        sys.path.append("site-packages")
        import library
        from time import sleep
        sleep(1200)
        threading.Event().wait(1200)
        async def main():
            await asyncio.sleep(1200)
            try:
                await asyncio.wait_for(asyncio.Event().wait(), 1200)
            except asyncio.TimeoutError:
                pass
            assert await asyncio.wait_for(asyncio.to_thread(library.pause), 1200) is None
        asyncio.run(main())
        # The timeout for an answer stays, and so does the pause of a library.
        answer, started = threading.Event(), time.monotonic()
        threading.Thread(target=lambda: (library.pause(), answer.set())).start()
        assert answer.wait(50) and time.monotonic() - started >= 1
        print("awake")
        weigh()
    """)
    net = taonet.up(network(sleeps, subnet={"max_sleep": "10ms"}), timeout=60)
    net.restart("judge")
    eventually(lambda: net.logs("judge", lines=99).count("awake") == 2)
    taonet.up(network(sleeps), max_sleep=0.01, timeout=60)
    for bad in ({"max_sleep": 0}, {"overrides": {"subnet.0.max_sleep": 5}}):
        with pytest.raises(TaonetError, match="1ms or more|has no unit"):
            taonet.up(network(sleeps), **bad)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells taonet that a program has opened its wallet")
def test_the_keys_of_a_miner_do_not_depend_on_when_it_opens_its_wallet(taonet):
    Path("bittensor.py").touch()
    Path("keys.py").write_text("import bittensor")
    opens = """
        subprocess.run("taonet axon set 1 --ip 127.0.0.1 --port 9".split())
        {}
        open(os.path.join(os.environ["BT_WALLET_PATH"], "one/hotkeys/default")).close()
        time.sleep(600)
    """

    def start(between):
        net = taonet.up(network(miner=python("miner", opens.format(between))))
        return net, "cryptoType" not in (net.folder("one") / "coldkeypub.txt").read_text()

    assert start("import keys; time.sleep(600)")[1]
    assert start("while time.process_time() < 0.4: pass")[1]
    net, has_sr25519 = start("while not os.path.exists('now'): time.sleep(0.1)")
    Path("now").touch()
    eventually(lambda: "one: it opened its wallet" in " ".join(net.run("status")["notes"]))
    with pytest.warns(UserWarning, match="set `sdk = true`"):
        net.check()
    net.remove("one")
    assert not has_sr25519


def test_status_is_a_result_and_a_saved_network_keeps_its_runtime(taonet):
    net = taonet.up(network())
    net.save("saved")
    with pytest.raises(TaonetError, match="saved network's runtime"):
        taonet.up(state="saved", runtime=608)
    net.kill("n0")
    assert net.run("status")["well"] is False
