"""Tests of the subnet that `taonet init --python --sdk` writes. `make test-launch` runs them."""

import os
import re
import subprocess
import time
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


def pytest_runtest_logstart(nodeid):
    """Begins the time limit of scripts/test/limit.py."""
    Path(os.environ.get("CURRENT_TEST_FILE", os.devnull)).write_text(nodeid, "utf-8")


@pytest.fixture(scope="module", autouse=True)
def subnet(tmp_path_factory):
    """A new subnet of a new user. Its folder is the current one."""
    home = tmp_path_factory.mktemp("author")
    with pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.startswith(("BT_", "TAONET_"))]:
            patch.delenv(name)
        patch.setenv("HOME", str(home))
        # Many programs start at once, and other suites run beside this one.
        patch.setenv("TAONET_NEURON_TIMEOUT", "5min")
        subprocess.run(["taonet", "init", "--python", "--sdk", "series"], cwd=home, check=True)
        patch.chdir(home / "series")
        patch.syspath_prepend(home / "series")
        yield home / "series"


def code(page, language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / page).read_text(encoding="utf-8"), re.DOTALL)


def until(condition):
    deadline = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.1)
