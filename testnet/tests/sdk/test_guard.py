"""Runs `guard_cases.py` where nothing outside can be reached or looked up, even if the guard fails."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

# The only network device is the loopback, and the only source of names is a file. A cache of names would ask outside.
SEAL = """
set -e
ip link set lo up
ip address add 192.0.2.1/32 dev lo
ip address add 192.0.2.2/32 dev lo
mount --bind hosts /etc/hosts
mount --bind nsswitch.conf /etc/nsswitch.conf
[ ! -d /var/run/nscd ] || mount -t tmpfs none /var/run/nscd
exec "$@"
"""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has network namespaces")
def test_the_guard(tmp_path):
    (tmp_path / "hosts").write_text("127.0.0.1 localhost\n192.0.2.1 other.example mock.chain.opentensor.ai\n")
    (tmp_path / "nsswitch.conf").write_text("hosts: files\npasswd: files\n")
    (home := tmp_path / "home").mkdir()

    variables = {"PATH": f"{os.environ['PATH']}:/usr/sbin:/sbin", "HOME": str(home), "PYTHONDONTWRITEBYTECODE": "1"}
    cases = Path(__file__).with_name("guard_cases.py")
    inside = [sys.executable, "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider", cases]
    words = ["unshare", "--map-root-user", "--net", "--mount", "sh", "-c", SEAL, "sh", *inside]
    subprocess.run(words, cwd=tmp_path, env=variables, check=True)
