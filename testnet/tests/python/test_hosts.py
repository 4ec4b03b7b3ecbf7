"""The wheel on computers that differ from the one that built it."""

import json
import os
import subprocess
import sys
from importlib.metadata import distribution

import pytest


@pytest.mark.skipif(sys.platform != "linux", reason="only the program for Linux is static")
def test_a_host_name_loads_no_module_of_the_host(taonet, tmp_path):
    crashes = b"__attribute__((constructor)) static void loaded(void) { __builtin_trap(); }"
    subprocess.run(["cc", "-shared", "-x", "c", "-", "-o", tmp_path / "libnss_trap.so.2"], input=crashes, check=True)
    (tmp_path / "nsswitch.conf").write_text("hosts: trap files\npasswd: trap files\n")

    def run(command):
        script = f"mount --bind nsswitch.conf /etc/nsswitch.conf && LD_LIBRARY_PATH=$PWD exec {command}"
        words = ["unshare", "--map-root-user", "--mount", "sh", "-c", script]
        return subprocess.run(words, cwd=tmp_path, env={"PATH": os.environ["PATH"]}, capture_output=True, check=False)

    assert run("getent hosts localhost").returncode < 0
    net = taonet.up(None, "--bare", "--nodes", "1")
    asked = run(f"taonet query status --json --rpc {net.rpc.replace('127.0.0.1', 'localhost')}")
    assert asked.returncode == 0, asked
    assert json.loads(asked.stdout)["name"] == "n0"


UP = "taonet up -d --name lab --blocks manual --sdk-port 0"
BARE = f"{UP} --nodes 1 --bare"
READ_ONLY = "mount --bind home home && mount -o remount,ro,bind home"
MINERS = "miners = [{ name = 'm', count = 250, command = false }]"


@pytest.mark.skipif(sys.platform != "linux", reason="needs namespaces")
@pytest.mark.parametrize(("script", "cause"), [
    (f"mount -t tmpfs -o size=64k tmpfs home && {BARE}", "The disk is full"),
    (f"mount -t tmpfs -o size=128k tmpfs home && {BARE}", "The disk is full"),
    (f"{BARE} && taonet down --keep lab && {READ_ONLY} && {BARE}", "home writable"),
    (f"ulimit -n 256 && {UP} --setup many.toml", "ulimit -Hn"),
])
def test_a_shortage_names_its_cause(tmp_path, script, cause):
    (tmp_path / "home").mkdir()
    (tmp_path / "many.toml").write_text(f"[[subnet]]\nname = 's'\n{MINERS}")
    env = {**os.environ, "TAONET_HOME": str(tmp_path / "home")}
    words = ["unshare", "--map-root-user", "--mount", "sh", "-c", f"{script}; taonet down lab > /dev/null 2>&1"]
    ran = subprocess.run(words, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)
    assert cause in " ".join(ran.stderr.split()), ran.stderr


def test_pytest_6_runs_other_tests_and_is_told_to_upgrade(pytester, monkeypatch, tmp_path):
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--target", tmp_path, "pytest==6.2.5"], check=True)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    # The other plugins of this environment need not work with that version.
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    [plugin] = [one.value for one in distribution("taonet").entry_points if one.group == "pytest11"]
    pytester.makepyfile("""
        def test_passes(): pass
        def test_fails(): assert False
        def test_network(taonet): pass
        def test_shared(taonet_module): pass
    """)
    result = pytester.runpytest_subprocess("-p", plugin, "--assert=plain")
    result.assert_outcomes(passed=1, failed=1, errors=2)
    result.stdout.fnmatch_lines(["*taonet needs pytest 7 or newer, but found 6.2.5*"] * 2)
