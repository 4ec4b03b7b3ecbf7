"""Runs the last release's manual, examples and projects against today's build: `make test SUITE=last-release`."""

import json
import os
import re
import socket
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest
from outputs import stop_networks
from release import OLD, TODAY, unexcused


def pytest_addoption(parser):
    parser.addoption("--all", action="store_true", help="also run what today's tests run unchanged")


def pytest_runtest_setup(item):
    if not unexcused([item.name]):
        pytest.skip("excused in exceptions.ini")


@pytest.fixture
def skip_if_unchanged(request):
    """Other suites run today's pages and examples. So an old one adds something only if it differs."""

    def skip(is_unchanged):
        if is_unchanged and not request.config.getoption("all"):
            pytest.skip("unchanged since the release")

    return skip


@pytest.fixture(scope="session", autouse=True)
def sdk_port():
    """While this port is taken, each network chooses a free one, which no other network takes during a restart."""
    with socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
        with suppress(OSError):
            listener.bind(("127.0.0.1", 9944))
            listener.listen()
        yield


@pytest.fixture(autouse=True)
def user(tmp_path_factory, tmp_path, monkeypatch):
    """A new user in an empty folder, whose networks end with the test."""
    for name in [name for name in os.environ if name.startswith(("BT_", "TAONET_"))]:
        monkeypatch.delenv(name)
    for name, default in [("CARGO_HOME", ".cargo"), ("RUSTUP_HOME", ".rustup")]:
        monkeypatch.setenv(name, os.environ.get(name, str(Path.home() / default)))
    home = tmp_path_factory.mktemp("user")
    monkeypatch.setenv("HOME", str(home))
    monkeypatch.setenv("TAONET_HOME", str(home / "home"))
    monkeypatch.setenv("TAONET_NEURON_TIMEOUT", "5min")
    monkeypatch.chdir(tmp_path)
    yield
    stop_networks("taonet", str(home))


@pytest.fixture
def init():
    """Writes a project into the current folder, from the table of files with which the release's `init` wrote it."""

    def write(kind):
        table = (OLD / "testnet/src/init.rs").read_text("utf-8")
        files = re.findall(rf'\("([^"]+)", include_str!\("\.\./(templates/{kind}/[^"]+)"\)\)', table)
        assert files, f"the release's init.rs lists no files for {kind}"
        for name, template in files:
            text = (OLD / "testnet" / template).read_text("utf-8")
            for place, crate in [("{{neuron}}", "node/neuron"), ("{{testkit}}", "testnet/testkit")]:
                text = text.replace(place, f"{{ path = {json.dumps(str(TODAY / crate))} }}")
            Path(name).parent.mkdir(parents=True, exist_ok=True)
            Path(name).write_text(text, "utf-8")

    return write


@pytest.fixture(scope="session")
def built():
    """What Cargo has reported about today's build."""
    return [json.loads(line) for line in (OLD / "built.json").read_text("utf-8").splitlines()]


@pytest.fixture
def rust_test(built):
    """Runs one of today's integration tests with these variables."""
    programs = {one["target"]["src_path"]: one["executable"] for one in built if one.get("executable")}
    [program] = [file for source, file in programs.items() if source.endswith("/testnet/tests/it/main.rs")]

    def run(name, **variables):
        command, environment = [program, "--exact", name], os.environ | variables
        done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, timeout=600)
        if "ok. 1 passed" not in done.stdout:
            pytest.fail(done.stdout, pytrace=False)

    return run


@pytest.fixture(scope="session")
def rustc(built, tmp_path_factory):
    """Compiles a file against the workspace's libraries and their direct dependencies. Cargo would compile them all
    again, because another package selects other features."""
    metadata = json.loads((OLD / "metadata.json").read_text("utf-8"))
    members = metadata["workspace_members"]
    direct = {one for node in metadata["resolve"]["nodes"] if node["id"] in members for one in node["dependencies"]}

    flags = {f"-L{path}" for one in built for path in one.get("linked_paths", [])}
    for one in built:
        files = [Path(file) for file in one.get("filenames", [])]
        # Each library and each macro has a folder of its own.
        flags |= {f"-Ldependency={file.parent}" for file in files}
        for library in [file for file in files if file.suffix == ".rlib"]:
            # A dependency may have a second build for build scripts and macros, which is not optimized.
            if one["package_id"] in members or (one["package_id"] in direct and one["profile"]["opt_level"] != "0"):
                flags.add(f"--extern={one['target']['name']}={library}")
    arguments = tmp_path_factory.mktemp("rustc") / "arguments"
    arguments.write_text("\n".join(["--edition=2024", "--cap-lints=allow", *flags]), "utf-8")

    def compile(source, output, *more):
        Path(output).parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(["rustc", f"@{arguments}", source, "-o", output, *more], check=True)
        return Path(output).resolve()

    return compile
