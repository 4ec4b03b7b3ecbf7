"""Where the wheel is installed, a program keeps the shim although `PYTHONPATH` is replaced."""

import os
import subprocess
import sys
import warnings

import pytest

HAS_SHIM = "import sys; print('taonet_shim' in sys.modules)"

MINER = """
import os, signal, sitecustomize, taonet_other_chains
assert taonet_other_chains.is_on() and sitecustomize.RUNS == [1]
os.system("taonet axon commit -u 1 --data x")
signal.pause()
"""

# The user's own file must run once.
SITECUSTOMIZE = "import sys; RUNS = sys.__dict__.setdefault('runs', []); RUNS.append(1)"

LAUNCHER = "import os, sys; os.environ['PYTHONPATH'] = 'src'\n"
LAUNCHER += "os.execve(sys.executable, [sys.executable, 'miner.py'], os.environ)"


@pytest.mark.parametrize(
    "command",
    ["PYTHONPATH=src python3 miner.py", "PYTHONPATH=src:$PYTHONPATH python3 miner.py", "python3 launcher.py"],
)
def test_a_program_keeps_the_shim(taonet, tmp_path, command):
    (tmp_path / "src").mkdir()
    (tmp_path / "src/sitecustomize.py").write_text(SITECUSTOMIZE)
    (tmp_path / "miner.py").write_text(MINER)
    (tmp_path / "launcher.py").write_text(LAUNCHER)
    (tmp_path / "subnet.toml").write_text(f"[[subnet]]\nname = 's'\nminers = [{{ name = 'a', command = '{command}' }}]")

    with warnings.catch_warnings():
        warnings.simplefilter("error", UserWarning)
        taonet.up(tmp_path / "subnet.toml").check()


def has_shim(*options, **variables):
    words = [sys.executable, *options, "-c", HAS_SHIM]
    return subprocess.check_output(words, env=os.environ | variables, text=True) == "True\n"


def test_a_child_of_a_test_keeps_it_unless_it_is_isolated(taonet):
    assert has_shim(PYTHONPATH="") and not has_shim("-I")


def test_other_programs_do_not_get_it(tmp_path):
    assert not has_shim() and not has_shim(TAONET_SHIM=str(tmp_path / "removed"))
