"""Makes Python on Linux look like Python on macOS, to find tests that would fail a release there.

python.sh loads this module into every Python process of a test run, and into pytest as a plugin. The program taonet
is still the one for Linux, so what differs in its Rust code is not simulated.
"""

from __future__ import annotations

import errno
import os
import re
import sys
from types import FrameType, ModuleType
from typing import Any

LINUX_FUNCTIONS = {"sched_getaffinity", "sched_setaffinity", "pidfd_open", "memfd_create", "pipe2", "eventfd"}
LINUX_COMMANDS = {"getent", "ip", "ldd", "nproc", "nsenter", "prlimit", "setsid", "ss", "taskset", "timeout", "unshare"}
LINUX_FOLDERS = re.compile(r"/(proc|sys|dev/shm)(/|$)")

USES_THE_SYSTEM = re.compile(r"\b(os|subprocess|multiprocessing|resource)\.|/proc")

STANDARD_LIBRARY = os.path.dirname(os.__file__)
PACKAGES = os.path.dirname(__file__)


def is_ours(frame: FrameType) -> bool:
    """Python and other people's packages must see Linux, or they would load libraries of macOS."""
    file = frame.f_code.co_filename
    if file.startswith(os.path.join(PACKAGES, "taonet")):
        return True
    return not file.startswith((STANDARD_LIBRARY, "<frozen")) and "site-packages" not in file


class SysOnMacOS(ModuleType):
    @property
    def platform(self) -> str:
        return "darwin" if is_ours(sys._getframe(1)) else "linux"


class OsOnMacOS(ModuleType):
    def __getattribute__(self, name: str) -> Any:
        if name in LINUX_FUNCTIONS and is_ours(sys._getframe(1)):
            raise AttributeError(f"macOS does not have os.{name}")
        return super().__getattribute__(name)


def refuse_what_macos_lacks(event: str, arguments: tuple[Any, ...]) -> None:
    if event in ("open", "os.listdir", "os.scandir"):
        is_missing = LINUX_FOLDERS.match(str(arguments[0])) is not None
    elif event == "subprocess.Popen":
        is_missing = str(arguments[0]) in LINUX_COMMANDS
    else:
        return
    if is_missing:
        raise FileNotFoundError(errno.ENOENT, "macOS does not have this", str(arguments[0]))


def may_depend_on_platform(test: Any) -> bool:
    """Searches the source of the test, and of the functions of its file that it calls."""
    # This is slow to import, and most processes do not need it.
    import inspect

    called = [vars(test.module).get(name) for name in test.function.__code__.co_names]
    helpers = [one for one in called if inspect.isfunction(one) and one.__module__ == test.module.__name__]
    source = "".join(inspect.getsource(one) for one in [test.function, *helpers])

    # An audit has the same result on every platform, but prints how many processes it uses.
    reads_audit_output = "audit" in source and "readouterr" in source
    return reads_audit_output or USES_THE_SYSTEM.search(source) is not None


def pytest_collection_modifyitems(items: list[Any]) -> None:
    """A second run of all tests would take many minutes."""
    items[:] = filter(may_depend_on_platform, items)


sys.__class__ = SysOnMacOS
os.__class__ = OsOnMacOS
sys.addaudithook(refuse_what_macos_lacks)
