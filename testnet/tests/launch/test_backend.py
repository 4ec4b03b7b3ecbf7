"""A subnet with PostgreSQL, an API and a worker runs from one file: in `up`, in tests and in the drill."""

import json
import shutil
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
import pytest
from conftest import code, until


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    return Path(shutil.copytree(Path(__file__).with_name("relay"), tmp_path_factory.mktemp("backend") / "relay"))


def sql(net, statement):
    with psycopg.connect(host="127.0.0.1", port=net.port("db"), user="postgres", autocommit=True) as database:
        cursor = database.execute(statement)
        return cursor.fetchall() if cursor.description else None


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def pytest_in(folder, file):
    line = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", file]
    return subprocess.run(line, cwd=folder, capture_output=True, text=True)


def test_up_pays_the_miner_that_the_backend_prefers(project):
    line = ["taonet", "--json", "up", "--setup", "subnet.toml", "--until-epoch", "1", "--sdk-port", "0"]
    done = subprocess.run(line, cwd=project, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr

    report = json.loads(done.stdout)
    paid = [report["names"][one["hotkey"]] for one in report["subnet"]["metagraph"] if one["incentive"]]
    assert paid == ["good"]
    assert not (project / "db").exists()


def test_the_tests_of_the_manual_pass_at_once(project):
    tests = [block for block in code("docs/book/own-programs.md", "python") if "def test_" in block]
    assert len(tests) == 2
    for number, test in enumerate(tests):
        (project / f"test_{number}.py").write_text(test)

    with ThreadPoolExecutor() as pool:
        for done in pool.map(lambda number: pytest_in(project, f"test_{number}.py"), range(len(tests))):
            assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr


def test_the_manual_shows_this_database(project):
    [shown] = [block for block in code("docs/book/own-programs.md", "toml") if "initdb" in block]
    assert all(table.strip() in (project / "subnet.toml").read_text() for table in shown.split("\n\n")), shown


@pytest.fixture(scope="module")
def net(taonet_module, project):
    net = taonet_module.up(project / "subnet.toml")
    sql(net, "CREATE TABLE notes AS SELECT 'from the fixture' AS note")
    return net


@pytest.mark.parametrize("turn", range(3))
def test_each_test_of_a_module_gets_the_first_database(net, turn):
    assert sql(net, "SELECT note FROM notes") == [("from the fixture",)]
    sql(net, "INSERT INTO notes VALUES ('from a test')")
    assert net.logs("migrate", lines=100).count("CREATE TABLE") == 1

    net.epochs(2, wait=False)
    assert net["good"].incentive == 1
    if turn == 1:
        net.may_crash("worker")
        net.kill("db")


def test_each_check_of_the_drill_has_its_own_backend(taonet, project):
    drill = taonet.drill(project / "subnet.toml", only=["dropped-rpc", "runtime-upgrade"], jobs=2)
    assert drill, drill


KILLED_TEST = """
import json, pathlib, time

def test_it(taonet):
    net = taonet.up("subnet.toml")
    pathlib.Path({file!r}).write_text(json.dumps([net.port("db"), net.port("api")]))
    time.sleep(600)
"""


def test_a_killed_pytest_leaves_no_service(project, tmp_path):
    file = tmp_path / "ports"
    project = shutil.copytree(project, tmp_path / "relay")
    (project / "test_killed.py").write_text(KILLED_TEST.format(file=str(file)))
    line = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "test_killed.py"]
    with subprocess.Popen(line, cwd=project) as process:
        try:
            until(lambda: file.exists() and file.read_text() or process.poll() is not None)
            ports = json.loads(file.read_text())
            assert all(map(is_open, ports))
        finally:
            process.send_signal(signal.SIGKILL)
    until(lambda: not any(map(is_open, ports)))
