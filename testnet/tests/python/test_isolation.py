"""Programs run in a copy of the project, and so cannot damage the user's files."""

import os
import subprocess
import sys
import sysconfig
import warnings
from pathlib import Path

import pytest
from taonet import Taonet, TaonetError
from test_home import network, write


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "user").mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "user"))
    for name in ("TAONET_HOME", "HF_HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_STATE_HOME"):
        monkeypatch.delenv(name, raising=False)
    return tmp_path / "user"


@pytest.fixture
def project(home: Path) -> Path:
    (home / "code/subnet").mkdir(parents=True)
    return home / "code/subnet"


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
        taonet.up(network(f"uv run --offline --project {folder} python -c 'import mysubnet'"))
    subprocess.run([project / folder / venv / "bin/python", "-c", "import mysubnet"], check=True)


@pytest.mark.parametrize("run", ["uv sync --offline && uv run", "uv run --isolated", "UV_ISOLATED=1 uv run"])
def test_a_command_that_asks_uv_for_packages_gets_another_environment(project: Path, run: str) -> None:
    write_package(project)
    subprocess.run(["uv", "sync", "--offline"], cwd=project, check=True)
    with Taonet(project) as taonet:
        taonet.up(network(f"{run} --offline python -c 'import mysubnet'"))
    subprocess.run([project / ".venv/bin/python", "-c", "import mysubnet"], check=True)


def test_uv_run_fills_a_missing_environment_in_the_copy(project: Path) -> None:
    write_package(project)
    with Taonet(project) as taonet:
        taonet.up(network("uv run --offline python -c 'import mysubnet'"))
    assert not (project / ".venv").exists()


@pytest.mark.parametrize("venv", ["{project}/.venv", "{home}/deep/elsewhere"])
def test_an_editable_install_by_a_program_leaves_the_environment_working(home: Path, project: Path, venv: str) -> None:
    environment = Path(venv.format(project=project, home=home))
    write_package(project)
    settings = (project / "pyproject.toml").read_text()
    write(project / "pyproject.toml", settings.replace('"1"', '"1", scripts = { mine = "mysubnet:main" }'))
    write(project / "src/mysubnet/__init__.py", "def main(): print(__file__)")
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", environment], check=True)

    # The new environment borrows pip and the build backend from this one.
    [packages] = environment.glob("lib/*/site-packages")
    write(packages / "tools.pth", sysconfig.get_path("purelib"))
    python = f"{os.path.relpath(environment, project) if project in environment.parents else environment}/bin/python"
    with Taonet(project) as taonet:
        taonet.up(network(f"{python} -m pip install --no-index --no-build-isolation -e ."), timeout=300)

    found = subprocess.check_output([environment / "bin/mine"], text=True)
    assert Path(found.strip()).samefile(project / "src/mysubnet/__init__.py")


# For a package at the top of its project, setuptools installs a finder like this instead of a path.
# That of scikit-build-core comes before all others.
FINDER = """
import sys
from importlib.machinery import PathFinder
FOLDERS = {{"mysubnet": {source!r}, "mysubnet.save": {source!r} + "/mysubnet"}}
class Finder:
    def find_spec(name, path=None, target=None):
        return PathFinder.find_spec(name, [FOLDERS[name]]) if name in FOLDERS else None
sys.meta_path.insert({place}, Finder)
"""


@pytest.mark.parametrize("kind", ["path", "last finder", "first finder"])
def test_an_editable_install_leads_to_the_copy(home: Path, project: Path, kind: str) -> None:
    write_package(project)
    for folder in (".git", "neurons"):
        (project / folder).mkdir()
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", home / "env"], check=True)
    if kind == "path":
        install = ["install", "--no-index", "--no-build-isolation", "--prefix", home / "env", "-e", project]
        subprocess.run([sys.executable, "-m", "pip", *install], check=True)
    else:
        [packages] = home.glob("env/lib/*/site-packages")
        place = 0 if kind == "first finder" else "len(sys.meta_path)"
        write(packages / "mysubnet_finder.py", FINDER.format(source=str(project / "src"), place=place))
        write(packages / "mysubnet.pth", "import mysubnet_finder")

    with Taonet(project / "neurons") as taonet:
        net = taonet.up(network("~/env/bin/python -m mysubnet.save"))
        assert (net.folder("m") / "workdir/../src/mysubnet/scores.txt").exists()
    assert not (project / "src/mysubnet/scores.txt").exists()


def test_the_report_names_changes_of_the_project_and_fails_no_test(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(f"""
        def test_saves(taonet):
            taonet.up({network(f"touch {pytester.path}/scores.txt")})
        def test_shares(taonet):
            taonet.up({network("echo run >> scores.txt")}, share="scores.txt")
    """)

    # `runpytest_subprocess` would save its output in the working folder.
    done = subprocess.run([sys.executable, "-m", "pytest", "-W", "error::UserWarning"], capture_output=True, text=True)
    assert "2 passed, 1 warning" in done.stdout, done.stdout
    assert "scores.txt" in done.stdout and "`share`" in done.stdout


def test_a_report_in_the_project_is_no_change_by_a_program(project: Path) -> None:
    with warnings.catch_warnings(record=True) as reported:
        warnings.simplefilter("always", UserWarning)
        with Taonet(project) as taonet:
            taonet.up(network(f"echo page > {project}/own.html")).report(project / "report.html")
    [warning] = [str(one.message) for one in reported]
    assert "own.html" in warning and "report.html" not in warning


def test_a_timeout_ends_with_one_sentence_about_the_copy(project: Path) -> None:
    with Taonet(project) as taonet, pytest.raises(TaonetError) as caught:
        net = taonet.up(network("true"))
        net.until(lambda: (project / "signal").exists(), timeout=1)
    assert caught.value.sentence.count("in a copy of your project") == 1
    assert caught.value.sentence.endswith("or pass --share PATH")


@pytest.mark.parametrize("sdk", [True, False])
def test_each_isolated_test_starts_from_the_same_files(home: Path, project: Path, sdk: bool) -> None:
    write(project / "scores.txt", "mine\n")
    for name in (".mysubnet/state", ".netrc", ".cache/uv/it", ".local/lib/package", "env/pyvenv.cfg"):
        write(home / name, "")
    script = "echo run >> scores.txt && (cd; ls .cache/uv/* .local/*/* env/* .netrc .mysubnet new; touch new) > found"

    for _ in range(2):
        with warnings.catch_warnings(record=True) as reported, Taonet(project) as taonet:
            warnings.simplefilter("always", UserWarning)
            copy = taonet.up(network(script, sdk)).folder("m") / "workdir"
            assert (copy / "scores.txt").read_text() == "mine\nrun\n"
            assert set((copy / "found").read_text().split()) == {".cache/uv/it", ".local/lib/package", "env/pyvenv.cfg"}
        assert reported == [] and os.listdir(project) == ["scores.txt"] and not (home / "new").exists()


def test_an_isolated_test_can_name_a_home(project: Path, tmp_path: Path) -> None:
    write(tmp_path / "given/notes", "given")
    with Taonet(project) as taonet:
        net = taonet.up(network("cp ~/notes ."), env={"HOME": str(tmp_path / "given")})
        assert (net.folder("m") / "workdir/notes").read_text() == "given"


def test_a_traceback_has_the_paths_of_the_originals(project: Path) -> None:
    write(project / "miner.py", "1 / 0")
    with Taonet(project) as taonet, pytest.raises(TaonetError, match=f'File "{project}/miner.py"'):
        taonet.up(network("python3 miner.py"))


def test_the_tests_of_an_isolated_module_do_not_see_each_others_files(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(f"""
        import pytest

        @pytest.fixture(scope="module")
        def net(taonet_module):
            return taonet_module.up({network("true")})

        @pytest.mark.parametrize("number", range(3))
        def test_it(net, number):
            (net.folder("m") / "workdir/scores.txt").touch(exist_ok=False)
    """)
    pytester.runpytest_subprocess().assert_outcomes(passed=3)
