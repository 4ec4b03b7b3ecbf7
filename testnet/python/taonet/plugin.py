"""The pytest plugin.

Rules:
1. The networks of a test end with it. Those of a module end with the module, and are reverted between its tests.
2. A test fails if one of its programs has crashed or lost its weights, unless the test has said that it may.
3. The report of a failed test has the last lines of every process.
4. A long wait says what it waits for on the terminal, although pytest captures the output of a test.
5. A test that uses a fixture is guarded together with all its other fixtures, whichever comes first.
6. Every run of pytest loads this file, also in other projects. So only the fixtures may need pytest 7.
"""

from __future__ import annotations

import sys
from collections.abc import Generator, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any

import pytest

from ._awaited import SPEAKERS
from ._network import Network
from ._program import TaonetError
from ._shim import guarding
from ._starter import Taonet

_HAS_STASH = hasattr(pytest, "StashKey")
if _HAS_STASH:
    STARTER = pytest.StashKey[Taonet]()
    SHARED = pytest.StashKey[Taonet]()


@contextmanager
def _starter(request: pytest.FixtureRequest) -> Iterator[Taonet]:
    if not _HAS_STASH:
        cause = f"taonet needs pytest 7 or newer, but found {pytest.__version__}"
        pytest.fail(f"{cause}; try: pip install --upgrade pytest", pytrace=False)
    capture = request.config.pluginmanager.getplugin("capturemanager")

    def speak(line: str) -> None:
        with capture.global_and_fixture_disabled() if capture else nullcontext():
            print(f"\n{line}", file=sys.stderr, flush=True)

    SPEAKERS.append(speak)
    try:
        with Taonet(request.path.parent) as starter:
            starter._checks_at_exit = False
            yield starter
    finally:
        SPEAKERS.remove(speak)


@pytest.fixture
def taonet(request: pytest.FixtureRequest) -> Iterator[Taonet]:
    """Starts networks for this test: `net = taonet.up("subnet.toml")`."""
    with _starter(request) as starter:
        request.node.stash[STARTER] = starter
        yield starter


@pytest.fixture(scope="module")
def taonet_module(request: pytest.FixtureRequest) -> Iterator[Taonet]:
    """Starts networks that a module's tests share, and resets them before each test.

    A reset reverts the chain, clears faults, and removes added nodes and neurons. Every service and every neuron is
    started again, with the files that it had before the first test. Functions belong to the test, and keep their
    state. See [the example](python-recipes.md#one-network-for-several-tests).
    """
    with _starter(request) as starter:
        yield starter


@pytest.fixture(autouse=True)
def _taonet_revert(request: pytest.FixtureRequest) -> None:
    """Runs after the fixtures of the module, and before those of the test."""
    if "taonet_module" in request.fixturenames:
        starter: Taonet = request.getfixturevalue("taonet_module")
        request.node.stash[SHARED] = starter
        starter._reset()


def starters(item: pytest.Item) -> list[Taonet]:
    return [item.stash[key] for key in (SHARED, STARTER) if key in item.stash] if _HAS_STASH else []


def networks(item: pytest.Item) -> list[Network]:
    return [network for starter in starters(item) for network in starter.networks]


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, Any, None]:
    uses_taonet = {"taonet", "taonet_module"}.intersection(getattr(item, "fixturenames", ()))
    with guarding() if uses_taonet else nullcontext():
        yield


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    __tracebackhide__ = True
    for starter in starters(item):
        starter._check()


def _logs(network: Network) -> str:
    try:
        return network.logs()
    except TaonetError as error:
        return f"failed to read the logs: {error}"


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if report.failed and report.when != "teardown":
        report.sections += [(f"taonet logs of {one.id}", _logs(one)) for one in networks(item)]
