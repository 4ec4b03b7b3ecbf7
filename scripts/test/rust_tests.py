"""Runs the Rust tests of all crates, each in a process of its own and with a time limit (limit.py).

A test whose name begins with `alone_` loads the computer, or depends on timing. One whose name begins with
`exhaustive_` repeats a check for many seeds, calls or pages. Both kinds are marked `#[ignore]`, so that a plain
`cargo test` leaves them out, and `--suite` selects them. The tests of `alone` run one after the other. The others run
side by side, beginning with those that took longest the last time. Nothing is tried twice.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

import limit

ROOT = Path(__file__).resolve().parents[2]
TIMES = ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "test-times.json"
CARGO = [os.environ.get("CARGO", "cargo"), "test", "--locked", "--workspace"]
# The seconds that a test may take. The slowest ones compile a crate, on a computer that is busy with other tests.
SECONDS = 900
MAIN = "main"
OTHER_SUITES = ["alone", "exhaustive"]
# What Python's version managers, Git and package managers look for in the user's home.
TOOL_FILES = [".asdf", ".config", ".gitconfig", ".local", ".npmrc", ".pyenv", ".tool-versions"]
# Cargo records paths in these folders, so they must not lead through a temporary link.
TOOL_VARIABLES = {"CARGO_HOME": ".cargo", "RUSTUP_HOME": ".rustup", "XDG_CACHE_HOME": ".cache"}


class Test(NamedTuple):
    name: str
    command: list[str]
    folder: Path
    is_ignored: bool = False

    @property
    def suite(self) -> str:
        return next((suite for suite in OTHER_SUITES if f"::{suite}_" in self.name), MAIN)


def cores() -> int:
    return int(subprocess.check_output(["sh", "scripts/build/cores.sh"], cwd=ROOT))


def listed(program: str, *flags: str) -> list[str]:
    lines = subprocess.check_output([program, "--list", "--format=terse", *flags], text=True).splitlines()
    return [line.removesuffix(": test") for line in lines]


def compiled() -> Iterator[Test]:
    command = [*CARGO, "--no-run", "--message-format=json-render-diagnostics"]
    env = {"RUSTC_WRAPPER": str(ROOT / "scripts/test/unit_tests_rustc.sh"), **os.environ}
    done = subprocess.run(command, cwd=ROOT, env=env, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)
    for built in map(json.loads, done.stdout.splitlines()):
        if built.get("executable") and built["profile"]["test"]:
            program, folder = built["executable"], Path(built["manifest_path"]).parent
            place = folder.relative_to(ROOT) / ("src" if "lib" in built["target"]["kind"] else built["target"]["name"])
            ignored = listed(program, "--ignored")
            for name in listed(program):
                yield Test(f"{place} {name}", [program, "--include-ignored", "--exact", name], folder, name in ignored)
    yield Test("doc tests", [*CARGO, "--doc"], ROOT)


def select(tests: list[Test], suite: str, parts: list[str]) -> list[Test]:
    """The tests of one suite that have one of `parts` in their name. Exits if there are none."""
    for test in tests:
        if test.is_ignored != (test.suite != MAIN):
            sys.exit(f"error: {test.name} must have both #[ignore] and the prefix alone_ or exhaustive_, or neither")

    named = [test for test in tests if any(part in test.name for part in parts or [""])]
    selected = [test for test in named if test.suite == suite]
    if not selected:
        sys.exit("error: found no test to run" + (f"; try SUITE={named[0].suite}" if named else ""))
    return selected


@contextmanager
def temporary_home() -> Iterator[None]:
    """Replaces `HOME`, because taonet puts a cache, the logs of failures and what programs save there."""
    real = Path.home()
    for variable, default in TOOL_VARIABLES.items():
        os.environ.setdefault(variable, str(real / default))

    with tempfile.TemporaryDirectory(prefix="home") as home:
        for name in TOOL_FILES:
            if (real / name).exists():
                Path(home, name).symlink_to(real / name)

        os.environ["HOME"] = home
        try:
            yield
        finally:
            os.environ["HOME"] = str(real)


def run(test: Test) -> tuple[Test, float, str | None]:
    """Also returns the seconds, and the output if the test has failed."""
    begun = time.monotonic()
    with tempfile.TemporaryFile("a+", encoding="utf-8", errors="replace") as output:
        code = limit.run(test.command, SECONDS, test.name, output, test.folder)
        output.seek(0)
        return test, time.monotonic() - begun, f"{output.read()}exit code {code}" if code != 0 else None


@temporary_home()
def run_all(tests: list[Test], side_by_side: int, times: dict[str, float]) -> list[str]:
    """Notes the times, and returns the names of the tests that have failed."""
    failed, begun, said = [], time.monotonic(), 0.0
    pool = ThreadPoolExecutor(side_by_side)
    try:
        for count, done in enumerate(as_completed([pool.submit(run, test) for test in tests]), 1):
            test, times[test.name], output = done.result()
            if output is not None:
                failed.append(test.name)
                print(f"\nFAILED {test.name}\n{output}\n", flush=True)
            if (now := time.monotonic() - begun) > said + 20 or count == len(tests):
                said = now
                print(f"{now:4.0f} s: {count} of {len(tests)} tests have run", file=sys.stderr, flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    return failed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--suite", choices=[MAIN, *OTHER_SUITES], default=MAIN, help="which tests to run")
    parser.add_argument("parts", nargs="*", metavar="PART", help="run only tests with one of these in their name")
    options = parser.parse_args()
    limit.stop_on_signals()
    tests = select(list(compiled()), options.suite, options.parts)
    # Without this, each test of a snapshot would ask Cargo. If it were set while the tests compile, a plain
    # `cargo test` would compile those again.
    os.environ["INSTA_WORKSPACE_ROOT"] = str(ROOT)
    times: dict[str, float] = {}
    with suppress(FileNotFoundError, ValueError):
        times = json.loads(TIMES.read_text("utf-8"))
    tests.sort(key=lambda test: -times.get(test.name, 1 if test.name.startswith(("testnet/it", "doc")) else 0))
    # Tests of whole networks mostly wait for blocks, so more of them run than there are cores.
    side_by_side = int(os.environ.get("RUST_TEST_THREADS") or cores() + 3)
    failed = run_all(tests, 1 if options.suite == "alone" else side_by_side, times)
    TIMES.write_text(json.dumps(times), "utf-8")
    slowest = sorted(((times[test.name], test.name) for test in tests), reverse=True)[:10]
    print("the slowest tests:", *(f"{seconds:6.1f} s  {name}" for seconds, name in slowest), sep="\n")
    print(*(f"FAILED {name}" for name in failed), f"{len(tests) - len(failed)} passed, {len(failed)} failed", sep="\n")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
