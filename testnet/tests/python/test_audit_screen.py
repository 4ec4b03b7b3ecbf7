"""The audit's progress and its result fit a real terminal."""

import fcntl
import os
import pty
import re
import struct
import subprocess
import sys
import termios
from contextlib import suppress
from pathlib import Path

import pytest

SCRIPT = """
import pathlib, sys
import planted
from taonet import Taonet

network = {"subnet": [{"name": "audited", "tempo": 10}]}
only = ["pay ignores quality", "shares answers + has 4 UIDs"]
with Taonet() as taonet:
    audit = taonet.audit(network, **planted.ignores_answers() | {"neurons": 16, "epochs": 8, "only": only})
audit.show()
pathlib.Path(sys.argv[1]).write_text(str(audit), encoding="utf-8")
"""

CLEAR_LINE = "\r\x1b[K"


def run_in_terminal(width, *arguments):
    master, device = pty.openpty()
    fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack("4H", 24, width, 0, 0))
    command = [sys.executable, "-B", "-c", SCRIPT, *arguments]

    received = b""
    with subprocess.Popen(command, cwd=Path(__file__).parent, stdout=device, stderr=device) as program:
        os.close(device)
        # Linux reports the end of the output as an error.
        with suppress(OSError):
            while more := os.read(master, 4096):
                received += more
    os.close(master)

    assert program.returncode == 0, received.decode()
    return received.decode()


@pytest.mark.parametrize("width", [40, 60, 80, 120])
def test_an_audit_fits_its_terminal_and_its_string_stays_whole(width, tmp_path):
    screen = run_in_terminal(width, tmp_path / "text")
    text = (tmp_path / "text").read_text(encoding="utf-8")
    snippets = re.findall("for a test: (.*)", text)

    lines = screen.replace(CLEAR_LINE, "\n").splitlines()
    assert [line for line in lines if len(line) > width and line.strip() not in snippets] == []
    assert snippets and all(snippet in screen for snippet in snippets)

    assert screen.rpartition(CLEAR_LINE)[2].split() == text.split()
    assert max(map(len, text.splitlines())) > width
