"""What the reset of `taonet_module` does with logs, and with a port that outlives its service."""

import socket
import threading
from contextlib import suppress

import pytest
from test_services import network


@pytest.fixture(scope="module")
def shared(taonet_module):
    talks = "echo started; until [ -e speak ]; do sleep 0.01; done; cat speak; exec sleep 600"
    net = taonet_module.up(network({"name": "db", "command": talks, "wait": False}))

    # The test plays a daemon such as Docker, whose server a stop of the service does not reach.
    def accept(server):
        with suppress(OSError):
            while True:
                server.accept()[0].close()

    with socket.create_server(("127.0.0.1", net.port("db"))) as server:
        threading.Thread(target=accept, args=[server], daemon=True).start()
        yield net


@pytest.mark.parametrize("turn", range(2))
def test_a_test_sees_only_its_own_lines(shared, turn):
    files = shared.folder("db") / "workdir"
    (files / "new").write_text(f"turn-{turn}\n")
    (files / "new").rename(files / "speak")

    shared.until(lambda: f"turn-{turn}" in shared.logs("db"))
    assert shared.logs("db", lines=999).split() == ["db", "started", "db", f"turn-{turn}"]
