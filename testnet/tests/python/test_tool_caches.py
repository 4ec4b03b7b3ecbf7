"""The Python environments that `scripts/common.sh` caches are made again when their interpreter has changed."""

import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
# pip is in every new environment, so this needs no network.
INSTALL = 'pip_install "$1/python" --no-index pip'


def move_the_interpreter(env):
    for link in (env / "bin").glob("python*"):
        link.unlink()
        link.symlink_to(env / "gone")


def upgrade_the_interpreter(env):
    """Another minor version looks for its packages in another folder."""
    (packages,) = (env / "lib").glob("python3*")
    packages.rename(packages.with_name("python3.0"))


@pytest.mark.parametrize(
    ("install", "change"),
    [
        (INSTALL, upgrade_the_interpreter),
        (f'once "$1/python" pip {INSTALL}', move_the_interpreter),
        (f'once "$1" pip {INSTALL}', upgrade_the_interpreter),
    ],
    ids=["directly", "once", "once, beside other tools"],
)
def test_an_environment_is_kept_until_its_interpreter_changes(tmp_path, install, change):
    def run():
        subprocess.run(["sh", "-euc", f". scripts/common.sh; {install}", "test", tmp_path], cwd=ROOT, check=True)

    env = tmp_path / "python"
    run()
    (env / "kept").touch()
    run()
    assert (env / "kept").exists()

    change(env)
    run()
    subprocess.run([env / "bin/pip", "--version"], check=True)
