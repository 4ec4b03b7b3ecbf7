"""Tests of the installed wheel. `make test-python` runs them."""

import os
import subprocess
from pathlib import Path

import pytest

pytest_plugins = ["pytester"]


def pytest_runtest_logstart(nodeid):
    """Begins the time limit of scripts/test/limit.py."""
    Path(os.environ.get("CURRENT_TEST_FILE", os.devnull)).write_text(nodeid, "utf-8")


@pytest.fixture
def taonet(taonet, tmp_path_factory):
    """Programs get a copy of the project around `folder`, which would be the whole repository."""
    taonet.folder = tmp_path_factory.mktemp("project")
    return taonet


@pytest.fixture(scope="module")
def taonet_module(taonet_module, tmp_path_factory):
    taonet_module.folder = tmp_path_factory.mktemp("project")
    return taonet_module


@pytest.fixture
def subnet(tmp_path, monkeypatch):
    """A new subnet, whose folder is the current one."""
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    subprocess.run(["taonet", "init", "--python", tmp_path / "mood"], check=True)
    monkeypatch.chdir(tmp_path / "mood")
    return tmp_path / "mood"
