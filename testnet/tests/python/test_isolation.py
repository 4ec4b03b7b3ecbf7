"""With `isolate = true`, and as far as possible without it, programs cannot damage the user's files."""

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


def test_unrelated_files_make_no_write_fail(home: Path, project: Path) -> None:
    write(home / "code/other/.env", "secret")
    write(home / ".mysubnet/session.key", "mine")
    crowd(home / ".triton/cache")

    run(project, "mkdir ../results ~/.triton/cache/new && echo > ../miner.log && echo > ~/.mysubnet/session.key")
    assert (home / ".mysubnet/session.key").read_text() == "mine"


def test_a_large_model_is_writable_and_named(home: Path, project: Path) -> None:
    sparse(home / ".mysubnet/model.pt", 100_000_000)
    with pytest.warns(UserWarning, match=r"too large to copy: \S+/model.pt. .*isolate = true"):
        run(project, "echo new > ~/.mysubnet/model.pt")
    assert (home / ".mysubnet/model.pt").read_text() == "new\n"


def test_a_start_that_fails_has_named_the_links(home: Path, project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    sparse(home / "model.pt", 100_000_000)
    with pytest.raises(TaonetError):
        run(project, "false")
    assert str(home / "model.pt") in capsys.readouterr().err


def test_credentials_are_copied_to_a_private_temporary_folder(home: Path, project: Path) -> None:
    for name in (".netrc", ".ssh/id_rsa", ".bittensor/wallets/notes"):
        write(home / name, "mine")
    (home / "wallets").symlink_to(home / ".bittensor/wallets")

    with Taonet(project) as taonet:
        copies = taonet.up(network("true")).folder("m").parent / ".isolation"
        assert copies.stat().st_mode & 0o077 == 0
        for name in (".netrc", ".ssh/id_rsa", "wallets/notes"):
            copy = (copies / "home" / name).resolve()
            assert copy.is_relative_to(copies) and copy.read_text() == "mine"
    assert not copies.exists()


@pytest.mark.parametrize("is_repository", [True, False])
def test_ignored_checkpoints_are_linked_and_named(home: Path, project: Path, is_repository: bool) -> None:
    if is_repository:
        subprocess.run(["git", "init", "-q", project.parent], check=True)
    write(project / ".gitignore", "checkpoints/\n/data\n*.bin\n")
    write(project / "checkpoints/best", "mine")
    for file in (project / "checkpoints/run 1.pt", project / "model.bin", home / "disk/shard"):
        sparse(file, 2 << 30)
    (project / "data").symlink_to(home / "disk")

    subprocess.run(["git", "init", "-q", project / "vendor/clone"], check=True)
    write(project / "vendor/clone/.gitignore", "weights\n")
    sparse(project / "vendor/clone/weights", 2 << 30)

    script = "test -s model.bin -a -s data/shard && echo | tee checkpoints/best checkpoints/new.pt"
    with pytest.warns(UserWarning, match="too large to copy: .*run 1.pt"), Taonet(project) as taonet:
        taonet.up(isolated(script))
    assert (project / "checkpoints/best").read_text() == "mine" and not (project / "checkpoints/new.pt").exists()


def test_an_ignored_data_set_of_many_files_is_one_link(project: Path) -> None:
    write(project / ".gitignore", "images\n")
    sparse(project / "images/first", 200_000)
    for number in range(10_000):
        os.link(project / "images/first", project / f"images/{number}")

    with pytest.warns(UserWarning, match=r"too large to copy: \S+/images\. "), Taonet(project) as taonet:
        taonet.up(isolated("test -L images"))


def write_package(folder: Path) -> None:
    """A package that saves its scores beside its source. uv can build it without a download."""
    backend = 'build-system = { requires = ["uv_build"], build-backend = "uv_build" }'
    write(folder / "pyproject.toml", f'{backend}\nproject = {{ name = "mysubnet", version = "1" }}')
    write(folder / "src/mysubnet/__init__.py", "")
    write(folder / "src/mysubnet/save.py", "import pathlib; pathlib.Path(__file__).with_name('scores.txt').touch()")


@pytest.mark.parametrize(("folder", "venv"), [(".", ".venv"), ("miner", ".venv"), (".", "{home}/elsewhere")])
def test_uv_run_leaves_the_environment_working(
    home: Path, project: Path, monkeypatch: pytest.MonkeyPatch, folder: str, venv: str
) -> None:
    venv = venv.format(home=home)
    if venv != ".venv":
        monkeypatch.setenv("UV_PROJECT_ENVIRONMENT", venv)
    write_package(project / folder)
    subprocess.run(["uv", "sync", "--offline"], cwd=project / folder, check=True)

    with Taonet(project) as taonet:
        taonet.up(isolated(f"uv run --offline --project {folder} python -c 'import mysubnet'"))
    subprocess.run([project / folder / venv / "bin/python", "-c", "import mysubnet"], check=True)


@pytest.mark.parametrize("run", ["uv sync --offline && uv run", "uv run --isolated", "UV_ISOLATED=1 uv run"])
def test_a_command_that_asks_uv_for_packages_gets_another_environment(project: Path, run: str) -> None:
    write_package(project)
    subprocess.run(["uv", "sync", "--offline"], cwd=project, check=True)
    with Taonet(project) as taonet:
        taonet.up(isolated(f"{run} --offline python -c 'import mysubnet'"))
    subprocess.run([project / ".venv/bin/python", "-c", "import mysubnet"], check=True)


def test_uv_run_fills_a_missing_environment_in_the_copy(project: Path) -> None:
    write_package(project)
    with Taonet(project) as taonet:
        taonet.up(isolated("uv run --offline python -c 'import mysubnet'"))
    assert not (project / ".venv").exists()


def test_a_change_through_an_editable_install_is_reported(home: Path, project: Path) -> None:
    write_package(project)
    for folder in (".git", "neurons"):
        (project / folder).mkdir()
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", home / "env"], check=True)
    install = ["install", "--no-index", "--no-build-isolation", "--prefix", home / "env", "-e", project]
    subprocess.run([sys.executable, "-m", "pip", *install], check=True)
    save = "~/env/bin/python -m mysubnet.save"

    with Taonet(project / "neurons") as taonet:
        taonet.up(isolated(f"PYTHONPATH=$PYTHONPATH:../src {save}"))
    assert not (project / "src/mysubnet/scores.txt").exists()

    with pytest.warns(UserWarning, match="scores.txt.*PYTHONPATH"), Taonet(project / "neurons") as taonet:
        taonet.up(isolated(save))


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
