"""`up`, pytest, the drill and the audit, on the subnet in `neurons/unlike`."""

import hashlib
import random
import shutil
import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest
from conftest import PATH

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
package = import_module("taonet")


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", PATH)
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    return shutil.copytree(Path(__file__).parent / "neurons/unlike", tmp_path / "unlike")


def test_up_sees_the_miners_earn_and_warns_about_what_mainnet_would_do(folder):
    file = folder / "subnet.toml"
    file.write_text(file.read_text().replace('{ name = "owner", uid = 0, command = false },', ""))

    command = ["taonet", "up", "--setup", file, "--until-epoch", "1"]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    assert done.returncode == 0, done.stdout
    for phrase in "incentive 0.0000, 0.7500", "judge gives weight to its own UID 0":
        assert phrase in " ".join(done.stdout.split())


def test_a_wait_shows_the_last_line_of_the_program(folder):
    (folder / "validator.py").write_text("import signal; print('the owner has no UID', flush=True); signal.pause()")

    command = ["taonet", "up", "--setup", folder / "subnet.toml"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as up:
        try:
            assert any("judge: the owner has no UID" in line for line in up.stdout)
        finally:
            up.terminate()
            up.communicate()


def test_half_is_burned_before_and_after_a_revert(folder):
    with package.Taonet(folder) as taonet:
        net = taonet.up("subnet.toml")
        net.checkpoint("start")

        for _ in range(2):
            net.epochs(2, netuid=77)
            rows = net.metagraph(77)
            unit = rows["poor"].emission
            assert [rows["owner"].emission / unit, rows["good"].emission / unit] == pytest.approx([4, 3], rel=0.01)
            assert rows["owner"].withheld > 0
            net.revert("start")

        assert (net.folder("judge") / "workdir/scores.json").exists()
    assert not (folder / "scores.json").exists()


def test_the_drill_does_not_insist_on_requests(folder):
    drill = package.Taonet(folder).drill("subnet.toml", only=["refused-weights", "pruned-state"], timeout=15)
    assert drill.passed, str(drill)


def test_the_audit_finds_that_a_model_can_be_copied(folder):
    class Miner:
        def __init__(self, quality):
            self.quality = quality
            self.model = None

        def __call__(self):
            self.model = self.model or str(self.quality + random.random() / 10)
            return self.model

        def commit(self):
            return hashlib.sha256(self().encode()).hexdigest()

    def score(miners):
        weights = {miner.uid: float(miner.ask() or 0) for miner in miners if miner.commitment}
        return weights | {0: sum(weights.values())}

    design = {"scoring": lambda: score, "miners": [Miner(1), Miner(3)], "cost": 0.001}
    audit = package.Taonet(folder).audit("subnet.toml", **design, only=["copies", "is silent"], epochs=8, workers=1)
    assert [row.name for row in audit.findings] == ["copies"], str(audit)
