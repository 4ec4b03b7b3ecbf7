"""Checks that everything a release offered still holds and that nothing is added by accident, or records a release.

The folder `released` has a folder for each release, with a file for each part of its interface. A file lists only what
earlier releases did not have. A folder `changed` lists where the first two releases contradict each other, and
what 0.1.0 removed for good. It is not checked. `additions.txt` has what is new on purpose.
"""

import argparse
import os
import sys
from pathlib import Path

import commands
import facts
import outputs
import protobuf
import python_api
import routes
import rust_api
from facts import Fact

RELEASED = Path(__file__).resolve().with_name("released")
ROOT = RELEASED.parents[3]
ADDITIONS = RELEASED.with_name("additions.txt")
READERS = {"protobuf": protobuf.facts, "python": python_api.facts, "routes": routes.facts}
PARTS = [*READERS, "commands", "outputs", "rust"]


def recorded(part: str) -> set[Fact]:
    return set().union(*(facts.read(path) for path in RELEASED.glob(f"*/{part}.txt")))


def api(options: argparse.Namespace) -> rust_api.Api:
    options.rustdoc = options.rustdoc or rust_api.document(options.source)
    return rust_api.Api(options.rustdoc)


def offered(part: str, options: argparse.Namespace) -> set[Fact]:
    """What to record about one part of the interface."""
    if part == "commands":
        return commands.facts(options.program, options.source)
    if part == "outputs":
        # What only one of two runs shows depends on timing.
        return outputs.shortened(outputs.facts(options.program) & outputs.facts(options.program))
    if part == "rust":
        return api(options).shown()
    return READERS[part](options.source)


def compared(part: str, promised: set[Fact], options: argparse.Namespace) -> tuple[set[Fact], set[Fact]]:
    """The promised facts that no longer hold, and today's facts that must be promised or be additions."""
    if part == "outputs":
        # Which fields a JSON has can depend on timing, so only the methods of JSON-RPC are held to the list.
        today = outputs.facts(options.program)
        return promised - today - outputs.EMPTY_LISTS, {fact for fact in today if fact[0] == "methods"}
    if part == "commands":
        # Trying what the help hides takes minutes, so only a release does that.
        today = set(commands.described(options.program))
        return commands.missing(options.program, promised, today), today
    today = offered(part, options)
    return api(options).missing(promised) if part == "rust" else facts.lost(promised, today), today


def record(part: str, options: argparse.Namespace) -> None:
    path = RELEASED / options.record / f"{part}.txt"
    if path.exists():
        sys.exit(f"{path} exists, and the record of a release never changes; name a new version")
    new = offered(part, options) - recorded(part)
    path.parent.mkdir(parents=True, exist_ok=True)
    if new:
        path.write_text(facts.text(new), encoding="utf-8")
    print(f"{part}: recorded {len(new)} new facts")


def holds(part: str, options: argparse.Namespace) -> bool:
    promised = recorded(part)
    if not promised:
        sys.exit(f"{RELEASED} has no record of `{part}`; restore the folder from git")
    lost, today = compared(part, promised, options)
    if lost:
        print(f"{part}: a release offered this, and today's taonet does not:\n{facts.text(lost)}")
        print("Keep the old form working: docs/contributing/recipes.md says where old forms live.")
    else:
        print(f"{part}: all {len(promised)} released facts hold")
    new = today - promised - facts.read(ADDITIONS)
    if new:
        print(f"{part}: no release offered this:\n{facts.text(new)}")
        print(f"Keep it private. If users need it, copy these lines into {ADDITIONS.relative_to(ROOT)}.")
    literals = api(options).new_literals(promised) if part == "rust" else []
    for path in literals:
        print(f"rust: the new struct {path} can be written as a literal, so it could never get another field.")
        print("Make it pub(crate) or #[non_exhaustive], or give it a private field.")
    return not (lost or new or literals)


def main() -> None:
    def absolute(path: str) -> Path:
        return Path(path).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} [default: all]")
    parser.add_argument("--record", metavar="VERSION", help="record this release instead of checking")
    program = ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "debug/taonet"
    parser.add_argument("--program", type=absolute, default=program, help="the program taonet [default: this build]")
    parser.add_argument("--source", type=absolute, default=ROOT, help="its source [default: this checkout]")
    parser.add_argument("--rustdoc", type=absolute, help="a folder with its rustdoc JSON [default: run rustdoc]")
    options = parser.parse_args()
    parts = options.parts or PARTS
    if not set(parts) <= set(PARTS):
        parser.error(f"the parts are {', '.join(PARTS)}")
    if {"commands", "outputs"} & set(parts) and not options.program.is_file():
        parser.error(f"{options.program} does not exist; run cargo build, or give --program")
    if options.record:
        for part in parts:
            record(part, options)
        lines = ADDITIONS.read_text("utf-8").splitlines(keepends=True)
        ADDITIONS.write_text("".join(line for line in lines if line.startswith("#")), "utf-8")
    elif not all([holds(part, options) for part in parts]):
        sys.exit(1)


if __name__ == "__main__":
    main()
