"""Tests of the installed wheel. `make test-python` runs them."""

import signal
import subprocess

import pytest

pytest_plugins = ["pytester"]


def pytest_runtest_logstart():
    """Ends the tests, and their networks, if one waits for what does not come."""
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    signal.alarm(600)


@pytest.fixture
def subnet(tmp_path, monkeypatch):
    """A new subnet, whose folder is the current one."""
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    subprocess.run(["taonet", "init", "--python", tmp_path / "mood"], check=True)
    monkeypatch.chdir(tmp_path / "mood")
    return tmp_path / "mood"
