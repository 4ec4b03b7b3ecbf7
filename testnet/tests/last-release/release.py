"""The files of the last release, and the exceptions of `exceptions.ini`. As a program, this makes their edits."""

import configparser
import os
import re
import sys
from collections.abc import Iterable
from pathlib import Path

HERE = Path(__file__).resolve().parent
TODAY = HERE.parents[2]
# The folder into which scripts/test/last-release.sh has unpacked the release.
OLD = Path(os.environ["LAST_RELEASE"])


def exceptions() -> list[configparser.SectionProxy]:
    """Exits if an entry is malformed, or quotes no row of "To upgrade"."""
    listed = configparser.ConfigParser(interpolation=None)
    listed.read_string((HERE / "exceptions.ini").read_text("utf-8"))
    unreleased = (TODAY / "CHANGELOG.md").read_text("utf-8").partition("\n## Unreleased")[2].split("\n## ")[0]
    rows = re.findall(r"^\| (.*?) \|", unreleased.partition("### To upgrade")[2], re.MULTILINE)[1:]

    for heading in listed.sections():
        if re.sub(r" \(\d+\)$", "", heading) not in rows:
            sys.exit(f'exceptions.ini: [{heading}] must be the first cell of an unreleased row under "To upgrade"')
        if set(listed[heading]) not in ({"files", "old", "new"}, {"excuses"}):
            sys.exit(f"exceptions.ini: [{heading}] must have either `files`, `old` and `new`, or `excuses`")
    return [listed[heading] for heading in listed.sections()]


def unexcused(findings: Iterable[str]) -> list[str]:
    lines = [line for entry in exceptions() for line in entry.get("excuses", "").splitlines()]
    patterns = [".*".join(map(re.escape, line.split("*"))) for line in lines]
    return [finding for finding in findings if not any(re.fullmatch(pattern, finding) for pattern in patterns)]


def edit(entry: configparser.SectionProxy) -> None:
    old, new = (entry[key].replace(r"\n", "\n") for key in ("old", "new"))
    for pattern in entry["files"].split():
        files = [file for file in OLD.glob(pattern) if old in file.read_text("utf-8")]
        if not files:
            sys.exit(f"exceptions.ini: [{entry.name}] finds no `{old}` in {pattern}; correct or remove it")
        for file in files:
            file.write_text(file.read_text("utf-8").replace(old, new), "utf-8")


def code(page: Path, language: str) -> list[str]:
    """The code blocks of a page. A page that does not exist has none."""
    text = page.read_text("utf-8") if page.exists() else ""
    return re.findall(rf"```{language}\n(.*?)```", text, re.DOTALL)


if __name__ == "__main__":
    for exception in exceptions():
        if "files" in exception:
            edit(exception)
