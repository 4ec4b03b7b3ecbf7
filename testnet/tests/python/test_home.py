"""The programs of a test get an empty home, and change neither the real one nor what another test finds."""

import os
from pathlib import Path

import pytest
from taonet import Taonet

READY = "taonet axon set 1 --ip 127.0.0.1 --port 9 --no-wait && exec tail -f /dev/null"

# The user has all of these but the first, and `linked` leads to a folder of dotfiles.
FILES = ["new.txt", "notes.txt", ".config/x/state", ".local/share/x/deep/er/state", "linked/state"]


@pytest.fixture
def home(tmp_path, monkeypatch):
    home = tmp_path / "user"
    (home / "dotfiles").mkdir(parents=True)
    (home / "linked").symlink_to(home / "dotfiles")
    (home / "dotfiles/circle").symlink_to(home)
    for name in FILES[1:]:
        write(home / name, "user ")
    monkeypatch.setenv("HOME", str(home))
    for name in ("TAONET_HOME", "HF_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"):
        monkeypatch.delenv(name, raising=False)
    return home


def write(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)


def contents(home):
    """Every entry below a folder, with the text of each file. The empty folders for downloads do not count."""
    paths = (Path(folder, name) for folder, folders, files in os.walk(home) for name in folders + files)
    paths = (path for path in paths if path.is_file() or not {".cache", "Library"} & set(path.relative_to(home).parts))
    return {path: path.is_file() and path.read_text() for path in paths}


def network(script, sdk=True):
    miner = {"name": "m", "command": f"{script} && {READY}", "sdk": sdk}
    subnet = {"name": "s", "params": {"serving_rate_limit": 0}, "miners": [miner]}
    return {"network": {"authorities": 1}, "subnet": [subnet]}


def run(folder, script, sdk=True, **options):
    """Runs a script as the miner of a new network, and returns what it has printed."""
    with Taonet(folder) as taonet:
        net = taonet.up(network(f"({script}) > printed", sdk), **options)
        return (net.folder("m") / "workdir/printed").read_text()


@pytest.mark.parametrize("sdk", [True, False])
def test_a_program_changes_only_its_own_home(home, tmp_path, sdk):
    before = contents(home)
    script = f"cd; for file in {' '.join(FILES)}; do mkdir -p $(dirname $file); echo x >> $file; cat $file; done"
    for _ in range(2):
        assert run(tmp_path, script, sdk).split() == ["x"] * 5
        assert contents(home) == before


def test_the_variables_of_xdg_lead_to_that_home(home, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CONFIG_HOME", str(home / ".config"))
    assert run(tmp_path, "mkdir -p $XDG_CONFIG_HOME/x; cd $XDG_CONFIG_HOME/x; printf x >> state; cat state") == "x"
    assert (home / ".config/x/state").read_text() == "user "


def test_a_test_shares_files_of_the_home_and_of_its_folder(home, tmp_path):
    write(tmp_path / "project/data/rows", "")
    script = "printf x | tee -a data/rows ~/linked/state ~/notes.txt"
    run(tmp_path / "project", script, share=["data", "~/linked"])
    files = [tmp_path / "project/data/rows", home / "dotfiles/state", home / "notes.txt"]
    assert [file.read_text() for file in files] == ["x", "user x", "user "]


def test_a_shared_path_starts_in_the_folder_of_the_programs(home, tmp_path):
    miner = f"{{ name = 'm', command = 'printf x >> data/rows && {READY}' }}"
    write(tmp_path / "project/subnet.toml", f"network.authorities = 1\n[[subnet]]\nname = 's'\nminers = [{miner}]")
    write(tmp_path / "project/data/rows", "")
    (tmp_path / "project/tests").mkdir()
    with Taonet(tmp_path / "project/tests") as taonet:
        taonet.up("../subnet.toml", share="data")
    assert (tmp_path / "project/data/rows").read_text() == "x"


def test_without_isolation_a_test_uses_the_real_folder_and_home(home, tmp_path):
    with Taonet(tmp_path) as taonet:
        taonet.up({"isolate": False, **network("printf x | tee -a made ~/notes.txt")})
    assert [(tmp_path / "made").read_text(), (home / "notes.txt").read_text()] == ["x", "user x"]


def test_a_download_serves_later_tests_even_if_the_user_had_no_cache(home, tmp_path):
    script = "mkdir -p ~/.cache/torch; cd ~/.cache/torch; ls; touch model-$(ls | wc -l | tr -d ' ')"
    assert [run(tmp_path, script).split() for _ in range(3)] == [[], ["model-0"], ["model-0", "model-1"]]


def test_a_command_of_run_gets_an_empty_home_too(home, taonet):
    net = taonet.up(network("true"))
    before = contents(home)
    for neuron in ([], ["--neuron", "m"]):
        net.run("run", *neuron, "--", "sh", "-c", "printf x >> ~/notes.txt; echo {}")
    assert contents(home) == before


def test_a_home_that_the_test_names_is_used_as_it_is(home, tmp_path):
    run(tmp_path, "printf x >> ~/notes.txt", sdk=False, env={"HOME": str(home)})
    assert (home / "notes.txt").read_text() == "user x"


MODULE = """
import pytest

@pytest.fixture(scope="module")
def net(taonet_module):
    return taonet_module.up({network})

@pytest.mark.parametrize("number", range(3))
def test_it(net, number):
    home = net.folder("m") / "home"
    files = [home / name for name in ("new.txt", ".config/x/state", ".cache/x/state", ".bittensor/state")]
    for file in (*files, net.folder("m") / "logging.d/state"):
        assert not file.exists() or "test" not in file.read_text()
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text("test")
"""


def test_the_tests_of_a_module_do_not_see_each_others_files(pytester, home):
    before = contents(home)
    pytester.makepyfile(MODULE.format(network=network("true")))
    pytester.runpytest_subprocess("-p", "no:cacheprovider").assert_outcomes(passed=3)
    assert contents(home) == before


def test_a_test_can_delete_the_network_that_it_has_kept(taonet):
    net = taonet.up(None, "--bare", "--nodes", "1")
    net.run("down", "--keep")
    assert net.run("down")["kept"] is False
