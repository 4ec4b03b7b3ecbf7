"""With `isolate = true`, and as far as possible without it, programs cannot damage the user's files."""

import ctypes
import os
import sqlite3
import subprocess
import sys
import warnings
from contextlib import closing
from pathlib import Path

import pytest
from taonet import Taonet, TaonetError
from test_home import READY, network, run, write


def landlock_version() -> int:
    create_ruleset, ask_for_version = 444, 1
    return ctypes.CDLL(None).syscall(create_ruleset, None, None, ask_for_version) if sys.platform == "linux" else 0


needs_landlock = pytest.mark.skipif(landlock_version() < 2, reason="other systems only warn")
# `run` saves what a script prints in the working folder.
pytestmark = pytest.mark.filterwarnings("ignore:the working folder has changed")


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "user").mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "user"))
    for name in ("TAONET_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"):
        monkeypatch.delenv(name, raising=False)
    return tmp_path / "user"


@pytest.fixture
def project(home: Path) -> Path:
    (home / "code/subnet").mkdir(parents=True)
    return home / "code/subnet"


def sparse(file: Path, size: int) -> None:
    write(file, "mine")
    os.truncate(file, size)


def crowd(folder: Path) -> None:
    """Gives a folder more entries than a copy of the home has."""
    for number in range(2001):
        write(folder / str(number), "mine")


def isolated(script: str, sdk: bool = True) -> dict:
    return {"isolate": True, **network(script, sdk)}


@pytest.mark.parametrize("pictures", ["Pictures", ".mysubnet/pictures"])
def test_pictures_do_not_decide_whether_a_database_is_copied(home: Path, project: Path, pictures: str) -> None:
    (home / ".mysubnet").mkdir()
    for number in range(300):
        sparse(home / pictures / f"{number}.jpg", 250_000)

    with closing(sqlite3.connect(home / ".mysubnet/scores.db")) as scores:
        scores.execute("create table scores (score)")
        scores.executemany("insert into scores values (?)", [["x" * 1000]] * 3000)
        scores.commit()

        delete = "db = sqlite3.connect('scores.db'); print(db.execute('delete from scores').rowcount); db.commit()"
        assert run(project, f'cd ~/.mysubnet; python3 -c "import sqlite3; {delete}"') == "3000\n"
        assert scores.execute("select count(*) from scores").fetchone() == (3000,)


@needs_landlock
def test_a_large_model_is_read_only_and_the_error_says_so(home: Path, project: Path) -> None:
    sparse(home / ".mysubnet/model.pt", 100_000_000)
    (home / "latest").symlink_to(home / ".mysubnet")

    with pytest.raises(TaonetError, match="(?s)mine.*Permission denied.*isolate = true"):
        run(project, "cd ~/.mysubnet; head -c 4 model.pt >&2; echo new > model.pt")
    assert run(project, "cd ~/.mysubnet; echo new > part; mv -f part model.pt; cat model.pt") == "new\n"

    with Taonet(project) as taonet, pytest.raises(TaonetError, match="Permission denied"):
        taonet.up(network("true")).run("run", "--", "sh", "-c", "echo new > ~/.mysubnet/model.pt")
    assert (home / ".mysubnet/model.pt").stat().st_size == 100_000_000


@needs_landlock
def test_a_restricted_program_can_do_everything_else(home: Path, project: Path, tmp_path: Path) -> None:
    # The project and the cache lie inside a read-only folder.
    crowd(home / "code")
    for folder in (home / "code/cache", tmp_path / "elsewhere"):
        folder.mkdir()
    (home / ".cache").symlink_to(home / "code/cache")
    (home / "above").symlink_to(tmp_path)

    steps = [
        "! rm -f ~/code/1",
        "! touch ~/code/new",
        "mkdir -p a b ~/.config/new ~/.cache/new",
        "echo > /dev/null && echo > /dev/stderr && rm $(mktemp)",
        f"touch a/file {tmp_path}/elsewhere/file",
        """python3 -c 'import os, multiprocessing as m; os.rename("a/file", "b/file"); os.openpty(); m.Lock()'""",
        "taonet run -- true",
        "taonet dev mine 1 >&2",
        "taonet wait block 2 >&2",
        "test -e ~/code/1",
        "taonet ls",
    ]
    assert "running" in run(project, " && ".join(steps))


def test_a_link_that_cannot_be_read_only_is_named(home: Path) -> None:
    sparse(home / ".mysubnet/model.pt", 100_000_000)
    # The working folder must stay writable, and here that is the whole home.
    with pytest.warns(UserWarning, match=r"cannot be made read-only here: \S+/model.pt. .*isolate = true"):
        run(home, "true")


def test_credentials_are_found_but_not_copied(home: Path, project: Path, tmp_path: Path) -> None:
    for name in (".netrc", "dotfiles/aws", ".bittensor/wallets/a/notes", "other/.env", "../disk/b/hotkeys/default"):
        write(home / name, "hunter2 ")
    (home / ".aws").mkdir()
    (home / ".aws/credentials").symlink_to(home / "dotfiles/aws")
    (home / "wallets").symlink_to(home / ".bittensor/wallets")
    (home / "backup").symlink_to(tmp_path / "disk")
    (project / "wallets").symlink_to(home / "wallets")

    for description in (network("cat ~/.netrc ~/.aws/credentials ~/other/.env > /dev/null"), isolated("ls wallets/a")):
        with Taonet(project) as taonet:
            walk = os.walk(taonet.up(description).folder("m").parent)
            files = [Path(folder, name) for folder, _, names in walk for name in names if "/n0" not in folder]
            assert [file for file in files if not file.is_symlink() and file.read_bytes() == b"hunter2 "] == []


def test_the_report_names_changes_of_the_working_folder_and_fails_no_test(pytester: pytest.Pytester) -> None:
    saves_at_exit = network("true")
    saves_at_exit["subnet"][0]["miners"][0]["command"] = f"trap 'echo run >> scores.txt' TERM; ({READY}) & wait"
    pytester.makepyfile(f"""
        def test_saves(taonet):
            taonet.up({saves_at_exit})
        def test_reads(taonet):
            taonet.up({network("cat scores.txt; mkdir -p __pycache__; touch __pycache__/x")})
    """)

    # `runpytest_subprocess` would save its output in the working folder.
    done = subprocess.run([sys.executable, "-m", "pytest", "-W", "error::UserWarning"], capture_output=True, text=True)
    assert "2 passed, 1 warning" in done.stdout, done.stdout
    assert "scores.txt" in done.stdout and "isolate = true" in done.stdout


@pytest.mark.parametrize("sdk", [True, False])
def test_each_isolated_test_starts_from_the_same_files(home: Path, project: Path, sdk: bool) -> None:
    write(project / "scores.txt", "mine\n")
    for name in (".mysubnet/state", ".netrc", ".cache/model", ".local/lib/package", "env/pyvenv.cfg"):
        write(home / name, "")
    script = "echo run >> scores.txt && (cd; ls .cache/* .local/*/* env/*; ls .netrc .mysubnet new; touch new) > found"

    for _ in range(2):
        with warnings.catch_warnings(record=True) as reported, Taonet(project) as taonet:
            warnings.simplefilter("always", UserWarning)
            copy = taonet.up(isolated(script, sdk)).folder("m") / "workdir"
            assert (copy / "scores.txt").read_text() == "mine\nrun\n"
            assert set((copy / "found").read_text().split()) == {".cache/model", ".local/lib/package", "env/pyvenv.cfg"}
        assert reported == [] and os.listdir(project) == ["scores.txt"] and not (home / "new").exists()


def test_an_isolated_test_can_name_a_home(project: Path, tmp_path: Path) -> None:
    write(tmp_path / "given/notes", "given")
    with Taonet(project) as taonet:
        net = taonet.up(isolated("cp ~/notes ."), env={"HOME": str(tmp_path / "given")})
        assert (net.folder("m") / "workdir/notes").read_text() == "given"


def test_a_traceback_has_the_paths_of_the_originals(project: Path) -> None:
    write(project / "miner.py", "1 / 0")
    with Taonet(project) as taonet, pytest.raises(TaonetError, match=f'File "{project}/miner.py"'):
        taonet.up(isolated("python3 miner.py"))


def test_the_tests_of_an_isolated_module_do_not_see_each_others_files(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(f"""
        import pytest

        @pytest.fixture(scope="module")
        def net(taonet_module):
            return taonet_module.up({isolated("true")})

        @pytest.mark.parametrize("number", range(3))
        def test_it(net, number):
            (net.folder("m") / "workdir/scores.txt").touch(exist_ok=False)
    """)
    pytester.runpytest_subprocess().assert_outcomes(passed=3)
