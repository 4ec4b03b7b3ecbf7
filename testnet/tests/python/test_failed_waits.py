"""A wait that fails or drags names its cause, also if that lies in a service or in `max_sleep`."""

import re
import socket
import sys

import pytest
from taonet import TaonetError, _awaited, _program
from test_following import SET, network
from test_services import WEB


@pytest.fixture(autouse=True)
def folder(taonet, tmp_path, monkeypatch):
    monkeypatch.setenv("TAONET_HOME", str(tmp_path / "home"))
    taonet.folder = tmp_path


def test_a_failed_wait_names_the_killed_service_and_quotes_the_others(taonet, monkeypatch):
    noise = 'echo no such table; for second in $(seq 50); do echo "12:00:$second retrying"; done; exec sleep 600'
    judge = f"while [ ! -e outage ]; do {SET}; sleep 0.3; done; touch idle; exec sleep 600"
    services = [WEB, {"name": "jobs", "command": noise, "wait": False}]
    net = taonet.up(network(judge) | {"service": services})
    net.until(lambda: "12:00:50" in net.logs("jobs"))

    net.kill("web")
    (taonet.folder / "outage").touch()
    net.until((taonet.folder / "idle").exists)
    net.epochs(1, wait=False)

    # The first limit is the test's, and the second one that of the program.
    errors = [pytest.raises(TaonetError, net.epochs, 2, timeout=2).value]
    monkeypatch.setitem(net._env, "TAONET_NEURON_TIMEOUT", "2s")
    errors.append(pytest.raises(TaonetError, net.epochs, 2).value)

    for error in errors:
        assert "the service web has been killed" in error.sentence
        assert "of the service jobs:\n    no such table\n    12:00:50 retrying\n" in error.sentence
        assert re.search(r"sets no weights without web, .*wait=False", error.remedy)
    assert re.search(r"the command has run for \d+ s in all", errors[1].sentence)


def has_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


@pytest.mark.skipif(not has_ipv6(), reason="this computer has no IPv6")
def test_a_service_that_listens_only_on_ipv6_is_named(taonet):
    web = WEB | {"command": WEB["command"].replace("127.0.0.1", "::1")}
    with pytest.raises(TaonetError, match=r"the service web listens only on \[::1]"):
        taonet.up(network("echo Connection refused; exit 1") | {"service": [web]})


WAITS = {
    "thread": """import threading, time
stop = threading.Event(); threading.Thread(target=time.sleep, args=[600]).start()
stop.wait(300)""",
    "asyncio": """import asyncio
async def main(stop):
    await asyncio.wait_for(stop.wait(), 300)
asyncio.run(main(asyncio.Event()))""",
}


@pytest.mark.parametrize("kind", WAITS)
def test_the_progress_line_names_a_first_wait_that_max_sleep_leaves_alone(taonet, monkeypatch, kind):
    (taonet.folder / "judge.py").write_text(WAITS[kind])
    judge = f"until {SET}; do sleep 0.3; done; {sys.executable} judge.py"
    net = taonet.up(network(judge, subnet={"max_sleep": "1s"}))
    net.epochs(1, wait=False)

    lines = []
    monkeypatch.setattr(_awaited, "SPEAKERS", [lines.append])
    monkeypatch.setattr(_program, "NOTICE_SECONDS", 0.2)
    net.until(lambda: any("judge: judge.py:3 waits for an event, and max_sleep" in line for line in lines))
