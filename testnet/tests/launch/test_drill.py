"""The drill passes both generated validators, and finds each weakness that is planted in one."""

import json
import re
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import code, until
from taonet import Taonet, TaonetError

PROGRAMS = Path(__file__).parents[1] / "python/drilled"
# The weakness of each row, and what the row says about it.
WEAK = {
    "request-limit": "requests within a minute (limit: about 60)",
    "half-dead-rpc": "it has set no weights in",
    "silent-miner": "has not stopped waiting for silent miner",
    "dropped-rpc": "connections that the drill closed or refused",
    "slow-rpc": "its program exited",
    "refused-weights": "its program exited",
    "rate-limit": "its program exited",
    "weights-version": "keeps sending weights that the chain refuses",
    "pruned-state": "its program exited",
    "runtime-upgrade": "its program exited",
    "reused-uid": "has never answered, but got",
    "garbage-answers": "its program exited",
    "restart": "a restart resets its scores",
}
# Other changes, each with its row, the result, and what the row says.
HABITS = {
    "reads-much-for-weights": ("request-limit", "failed", "requests within a minute"),
    "sleeps-first": ("request-limit", "passed", "in a minute in which it set weights"),
    "is-starved": ("request-limit", "not_tried", "often starved of CPU time"),
    "has-a-helper": ("request-limit", "passed", "in a minute in which it set weights"),
    "is-hasty": ("request-limit", "not_tried", "faster than it would on mainnet"),
    "reads-the-archive": ("pruned-state", "passed", "of its reads of old state"),
}
ERRORS = {
    "dropped-rpc": "RpcConnectionError",
    "slow-rpc": "TimeoutError",
    "refused-weights": "FailedOnRequest",
    "rate-limit": "bittensor.result.",
    "weights-version": "IncorrectWeightVersionKey",
    "pruned-state": "discarded",
    "runtime-upgrade": "unknown runtime",
    "garbage-answers": "JSONDecodeError",
}
# This sound validator reads the state of every block.
FOLLOWER = """
while True:
    client.wait_for_epoch(1)
    client.execute(bt.SetWeights(netuid=1, weights={1: 1}), wallet)
"""
FOLLOWER_NETWORK = """
[[subnet]]
name = "s"
tempo = 60
validators = [{ name = "judge", stake = 10000, command = "python3 follower.py" }]
miners = [{ name = "one", command = false }]
"""


def network(name, validator, miners=("one", "two"), tempo=10):
    """Writes the generated network file with another validator, and with miners that start quickly."""
    head = Path("subnet.toml").read_text().split("validators =")[0].replace("tempo = 10", f"tempo = {tempo}")
    judge = f'{{ name = "judge", stake = "10000", sdk = true, command = "{validator}" }}'
    light = (f'{{ name = "{one}", sdk = false, command = "python3 {PROGRAMS}/light_miner.py" }}' for one in miners)
    Path(f"{name}.toml").write_text(f"{head}validators = [{judge}]\nminers = [{', '.join(light)}]\n")
    return f"{name}.toml"


@pytest.fixture(scope="module")
def drills(subnet):
    """Starts all drills, which mostly wait. Each test takes the result of its own."""
    taonet, started = Taonet(subnet), {}
    subprocess.run(["taonet", "init", "--python", "../plain"], check=True)
    _, start, *loops = code("docs/book/drill.md", "python")
    with ThreadPoolExecutor(1) as alone, ThreadPoolExecutor(7) as pool:
        step = re.findall("- run: (taonet drill.*)", Path(".github/workflows/ci.yml").read_text())
        started["sdk"] = alone.submit(subprocess.run, step, shell=True, stdout=subprocess.PIPE, text=True)
        Path("follower.py").write_text(start + FOLLOWER)
        Path("follower.toml").write_text(FOLLOWER_NETWORK)
        started["follower"] = pool.submit(taonet.drill, "follower.toml", only="slow-rpc", timeout=300)
        for name, (row, *_) in HABITS.items():
            # At mainnet's pace, such an epoch takes longer than the check.
            tempo = 100 if name == "reads-much-for-weights" else 10
            file = network(name, f"python3 {PROGRAMS}/weak.py {name} --allow-private-ips", tempo=tempo)
            started[name] = pool.submit(taonet.drill, file, only=row)
        for row in WEAK:
            file = network(row, f"python3 {PROGRAMS}/weak.py {row} --allow-private-ips")
            # Only the timeout ends these rows.
            timeout = 15 if row in ("half-dead-rpc", "silent-miner", "weights-version", "restart") else None
            started[row] = pool.submit(taonet.drill, file, only=row, timeout=timeout)
        started["plain"] = pool.submit(taonet.drill, "../plain/subnet.toml", "judge", jobs=13)
        for name, loop in zip(["broken", "repaired"], loops):
            Path(f"{name}.py").write_text(start + loop)
            file = network(name, f"python3 {name}.py", ["one"])
            started[name] = pool.submit(taonet.drill, file, only="dropped-rpc", timeout=30)
        yield started
        pool.shutdown(cancel_futures=True)


def test_the_generated_validator_passes_every_row(drills):
    done = drills["sdk"].result()
    assert done.returncode == 0, done.stdout
    assert sorted(re.findall(r"(?m)^(\S+) +passed", done.stdout)[:-1]) == sorted(WEAK)
    for page in ("README.md", "docs/book/drill.md"):
        assert set(re.findall(r"(?m)^([a-z-]+) +(?:passed|FAILED)", "".join(code(page, "text")))) <= set(WEAK)


@pytest.mark.parametrize("name", WEAK)
def test_a_weakness_fails_its_row(name, drills):
    drill = drills[name].result()
    row = drill[name]
    assert not drill.passed and row.result == "failed" and WEAK[name] in row.sentence, str(drill)
    assert ERRORS.get(name, "") in " ".join([*row.traceback, *row.last_lines, row.refusal or ""]), str(drill)
    assert name not in ("restart", "reused-uid") or not row.last_lines
    assert row.remedy and Path(row.logs, "judge.log").exists()


def test_lost_scores_are_reported_as_a_lead_that_shrinks(drills):
    sentence = drills["restart"].result()["restart"].sentence
    leads = re.search(r"its lead over .* is ([\d.]+) ?% of the weight without .*, but ([\d.]+) ?%", sentence)
    assert leads and float(leads[1]) > float(leads[2]), sentence


@pytest.mark.parametrize("name", HABITS)
def test_a_row_follows_its_evidence(name, drills):
    (row, result, words), drill = HABITS[name], drills[name].result()
    assert drill[row].result == result and words in drill[row].sentence, str(drill)


def test_the_local_validator_passes_the_rows_that_apply_to_it(drills):
    drill = drills["plain"].result()
    others = {row.name: row.result for row in drill.rows if row.result != "passed"}
    assert others == dict.fromkeys(["request-limit", "pruned-state", "runtime-upgrade"], "not_tried"), str(drill)
    assert not drill.passed and "are the same with and without" in drill["restart"].sentence


def test_the_repair_of_the_page_works(drills):
    broken, repaired = drills["broken"].result(), drills["repaired"].result()
    assert broken["dropped-rpc"].result == "failed" and f'File "{Path.cwd()}/broken.py"' in str(broken), str(broken)
    assert "site-packages" not in str(broken) and ".shim" not in str(broken), str(broken)
    assert "longest shortened sleep: 1200 s, at repaired.py:" in str(repaired)
    assert repaired.passed and repaired["dropped-rpc"].blocks > 0, str(repaired)


def test_a_slow_connection_gives_no_backlog_to_a_validator_that_reads_every_block(drills):
    drill = drills["follower"].result()
    # With a backlog, its weights would take more than an epoch.
    assert drill.passed and drill["slow-rpc"].blocks < 60, str(drill)


def test_no_row_is_tried_on_a_program_that_does_not_start(taonet):
    file = network("crash", f"{sys.executable} -c '1/0'", [])
    done = subprocess.run(["taonet", "--json", "drill", "--setup", file], stdout=subprocess.PIPE)
    rows = json.loads(done.stdout)["rows"]
    assert done.returncode == 3 and [row["result"] for row in rows] == ["not_tried"] * len(WEAK)
    assert sum("ZeroDivisionError" in row["sentence"] for row in rows) == 1
    assert sum("taonet up --setup" in (row["remedy"] or "") for row in rows) == 1
    with pytest.raises(TaonetError, match=r"no validator named one runs a custom program\ntry: Specify one of: judge"):
        taonet.drill(file, "one")


def test_ctrl_c_leaves_nothing_behind(tmp_path, monkeypatch):
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    file = network("idle", f"echo $$ > {tmp_path}/pid; exec sleep 600", [])
    with subprocess.Popen(["taonet", "drill", "--setup", file]) as drill:
        until(lambda: (tmp_path / "pid").exists() and (tmp_path / "pid").read_text())
        drill.send_signal(signal.SIGINT)
        assert drill.wait() == 130
    assert subprocess.run(["ps", "-p", (tmp_path / "pid").read_text().strip()]).returncode
    assert not [entry for entry in (tmp_path / "home").iterdir() if entry.is_dir()]


def test_a_program_gets_a_port_that_the_kernel_gives_to_nobody_else(taonet, tmp_path):
    """Drills start many networks at once, and each of them asks the kernel for free ports."""
    file = network("port", f"echo $BT_AXON_PORT > {tmp_path}/port", [])
    subprocess.run(["taonet", "drill", "--setup", file, "--only", "restart"], stdout=subprocess.PIPE)
    assert 1024 < int((tmp_path / "port").read_text()) < 32_768
