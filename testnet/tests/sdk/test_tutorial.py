"""The tutorial under commit-reveal, with whichever SDK is installed. `make test SUITE=unpinned` runs this file."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from importlib.metadata import version
from pathlib import Path
from typing import Any

import pytest
from conftest import BOOK

START, RESTART, *_ = re.findall(r"```sh\n(.*?)```", (BOOK / "tutorial-python.md").read_text("utf-8"), re.DOTALL)
HAS_SDK_10 = version("bittensor").startswith("10.")


@pytest.fixture(autouse=True)
def user(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("TAONET_NEURON_TIMEOUT", "5min")
    monkeypatch.chdir(tmp_path)
    yield
    for network in taonet("ls"):
        taonet(f"down {network['id']}")


def taonet(command: str) -> Any:
    return json.loads(subprocess.check_output(["taonet", "--json", *command.split()]))


def run(script: str, folder: str = ".") -> None:
    """Leaves out pip, which would install the pinned SDK."""
    subprocess.run(["sh", "-exc", re.sub(r"(?m)^pip .*", "", script)], cwd=folder, check=True)


def copy_the_example_for_sdk_10() -> None:
    project = shutil.copytree(Path(__file__).with_name("neurons"), Path("my-subnet"))
    with (project / "subnet.toml").open("a", encoding="utf-8") as file:
        file.write("params = { commit_reveal_enabled = true }\n")


def test_committed_weights_pay_the_better_miner() -> None:
    if HAS_SDK_10:
        copy_the_example_for_sdk_10()
        run(re.sub(r"taonet init .*", "", START))
    else:
        run(START)

    assert taonet("hparams get commit_reveal_weights_enabled -u 1")["parameters"][0]["value"] == "true"
    incentives = {neuron["name"]: neuron["incentive"] for neuron in taonet("query metagraph 1")["neurons"]}
    assert incentives["good" if HAS_SDK_10 else "smart"] > 2 * incentives["lazy"]

    # The rest of the page is about the generated project, which needs SDK 11.
    if not HAS_SDK_10:
        run(f"{RESTART}pytest", "my-subnet")
