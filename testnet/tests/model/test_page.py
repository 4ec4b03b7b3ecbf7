"""Runs the commands of "A better model earns more" with the real model, and compares what the page shows."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs/book/real-model.md").read_text(encoding="utf-8")
SETUP, COMPARE, WATCH, TEST = re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)
TABLE, VERDICT = re.findall(r"```text\n(.*?)```", PAGE, re.DOTALL)


def shell(script, folder, **variables):
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("BT_", "TAONET_"))}
    # Other suites run beside this one.
    environment.update(TAONET_HOME=str(folder / ".taonet"), TAONET_NEURON_TIMEOUT="5min", **variables)
    done = subprocess.run(
        ["sh", "-ec", f"exec 2>&1\n{script}"], cwd=folder, env=environment, stdout=subprocess.PIPE, timeout=1200
    )
    assert done.returncode == 0, done.stdout.decode()
    return done.stdout.decode()


@pytest.fixture(scope="module")
def subnet(tmp_path_factory):
    clone = tmp_path_factory.mktemp("clone")
    (clone / "examples").symlink_to(ROOT / "examples")
    shell(SETUP, clone)
    return clone / "paraphrases"


def test_the_page_has_the_quality_and_the_pay(subnet):
    def numbers(table):
        return [float(number) for number in re.findall(r"\d+\.?\d*", table[table.index("MINER") :])]

    # Processors round the model's numbers differently, which can change a few answers.
    assert numbers(shell(COMPARE, subnet)) == pytest.approx(numbers(TABLE), rel=0.04, abs=2)


def test_the_commands_for_a_node_work(subnet):
    script = WATCH.replace("taonet up", "taonet up --sdk-port 0")
    assert "model mined" in shell(f"trap 'taonet down || true' EXIT\n{script}", subnet)


def test_the_tests_pass_and_the_page_has_the_verdict(subnet):
    assert re.sub(r"\d+", "N", VERDICT.strip()) in re.sub(r"\d+", "N", shell(TEST, subnet))


def test_the_model_comes_from_a_folder_too(subnet, tmp_path):
    find = "import embedding as e; print(*(e.hf_hub_download(e.MODEL, name) for name in e.FILES), sep='\\n')"
    tokenizer, weights = shell(f'python3 -c "{find}" 2>/dev/null', subnet).splitlines()
    ask = "python3 -c \"import embedding; print(embedding.embed('A cat.').shape)\" || true"
    assert "try:   set EMBEDDING_MODEL" in shell(ask, subnet, EMBEDDING_MODEL=str(tmp_path))
    (tmp_path / "onnx").mkdir()
    shutil.copy(tokenizer, tmp_path)
    shutil.copy(weights, tmp_path / "onnx")
    assert "(384,)" in shell(ask, subnet, EMBEDDING_MODEL=str(tmp_path), HF_HOME=str(tmp_path / "empty"))
    assert not list((tmp_path / "empty").rglob("*.onnx"))
