"""Writes the licence notices of everything that is linked into the program.

Usage: notices.py FOLDER [STATIC_LIBRARY...]

Cargo says which crates of Cargo.lock the program has on this platform, and their own licence files are copied word for
word. That needs no tool besides Rust, so it runs in every build of a wheel, and no stored list can become outdated.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
TEXTS = ROOT / "scripts/build/licenses"
CARGO = os.environ.get("CARGO", "cargo")

LICENCE_FILE = re.compile(r"(un)?licen[cs]e|copying|copyright|notice", re.IGNORECASE)
COPYRIGHT_COMMENT = re.compile(r"^[/* ]+(Copyright .*)", re.MULTILINE)

# Some crates are published without a licence file. They get the standard text of the first of these that they offer.
STANDARD_TEXTS = {
    "Apache-2.0": (ROOT / "LICENSE-APACHE").read_text(encoding="utf-8"),
    "MIT": (TEXTS / "MIT.txt").read_text(encoding="utf-8"),
    "BSD-3-Clause": (TEXTS / "BSD-3-Clause.txt").read_text(encoding="utf-8"),
    "CC0-1.0": "Dedicated to the public domain: https://creativecommons.org/publicdomain/zero/1.0/",
}

# A package in the output of `cargo metadata`.
Crate = dict[str, Any]


def output_of(*command: str) -> str:
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if done.returncode != 0:
        raise SystemExit(f"notices: `{' '.join(command)}` failed; the lines above say why")
    return done.stdout


def read(file: Path) -> str:
    return file.read_text(encoding="utf-8", errors="replace")


def section(title: str, text: str) -> str:
    rule = "=" * 80
    return f"{rule}\n{title}\n{rule}\n\n{text}\n\n"


def warn_of_missing(what: str) -> None:
    """The wheel still works for whoever builds it, so this is no error. The tests of a release fail without it."""
    print(f"notices: found no licence of {what}; add it before you pass this build on", file=sys.stderr)


def linked_crates() -> list[Crate]:
    """The program's dependencies from other authors, without those of tests and build scripts."""
    tree = output_of(CARGO, "tree", "--locked", "--package=taonet-testnet", "--edges=normal", "--prefix=none")
    linked = {tuple(line.split()[:2]) for line in tree.splitlines()}

    host = output_of("rustc", "--print", "host-tuple").strip()
    metadata = output_of(CARGO, "metadata", "--locked", "--format-version=1", "--filter-platform", host)
    foreign = [crate for crate in json.loads(metadata)["packages"] if crate["source"]]
    return [crate for crate in foreign if (crate["name"], f"v{crate['version']}") in linked]


def standard_notice(crate: Crate, folder: Path) -> str:
    """For a crate without a licence file: the copyright lines of its sources, its authors, and the standard text."""
    offered = re.split(" OR |/", crate["license"] or "")
    licence = next((name for name in STANDARD_TEXTS if name in offered), None)
    if licence is None:
        raise SystemExit(
            f"notices: the crate {crate['name']} has no licence file; "
            f"add the text of its licence ({crate['license']}) to STANDARD_TEXTS in scripts/build/notices.py"
        )

    sources = [file for file in folder.rglob("*") if file.suffix in (".rs", ".c", ".h")]
    holders = sorted({line.strip() for file in sources for line in COPYRIGHT_COMMENT.findall(read(file))})
    authors = ", ".join(crate["authors"]) or f"the authors of {crate['name']}"
    return "\n".join(holders or [f"Copyright (c) {authors}"]) + "\n\n" + STANDARD_TEXTS[licence]


def notices_of(crate: Crate) -> list[str]:
    """Subfolders count too, because a crate may bundle C code that has a licence of its own."""
    folder = Path(crate["manifest_path"]).parent
    files = [file for file in sorted(folder.rglob("*")) if file.is_file() and LICENCE_FILE.match(file.name)]

    notices = [read(file) for file in files]
    if not any(file.parent == folder for file in files):
        notices.append(standard_notice(crate, folder))
    return notices


def crate_notices() -> str:
    """Each text appears once, below the names of all crates that have it."""
    crates_by_text = defaultdict(list)
    for crate in linked_crates():
        for text in notices_of(crate):
            crates_by_text[text.strip("\n")].append(f"{crate['name']} {crate['version']} ({crate['license']})")

    heading = "The program taonet contains these Rust crates. Their sources are at https://crates.io.\n\n"
    return heading + "".join(section("\n".join(crates), text) for text, crates in crates_by_text.items())


def debian_package(library: Path) -> str | None:
    if shutil.which("dpkg-query") is None:
        return None
    found = subprocess.run(["dpkg-query", "--search", library.resolve()], capture_output=True, text=True, check=False)
    return found.stdout.split(":")[0] if found.returncode == 0 else None


def system_notices(libraries: list[Path]) -> str:
    """The copyright files of the packages that own the libraries, and the common licences to which these refer."""
    copyrights = {}
    for library in libraries:
        package = debian_package(library)
        file = Path(f"/usr/share/doc/{package}/copyright")
        if package and file.is_file():
            copyrights[package] = read(file)
        else:
            warn_of_missing(str(library))

    system = re.search(r'PRETTY_NAME="(.*)"', read(Path("/etc/os-release"))) if copyrights else None
    notices = f"The program taonet is linked with these libraries of {system[1] if system else 'the system'}.\n\n"
    for package, text in copyrights.items():
        sources = output_of("dpkg-query", "--show", "--showformat=${source:Package} ${source:Version}\n", package)
        notices += section(f"{package}, from the source package {sources.splitlines()[0]}", text)

    for name in sorted(set(re.findall(r"/usr/share/common-licenses/[\w.-]*\w", notices))):
        if Path(name).is_file():
            notices += section(name, read(Path(name)))
    return notices


def copy_rust_notices(folder: Path) -> None:
    """Rust comes with the notices of its standard library, and of the crates in that library."""
    sysroot = Path(output_of("rustc", "--print", "sysroot").strip())
    file = next(sysroot.glob("share/doc/rust*/COPYRIGHT-library.html"), None)
    if file is None:
        warn_of_missing(f"Rust's standard library in {sysroot}")
    else:
        shutil.copyfile(file, folder / "rust-standard-library.html")


def main() -> None:
    if len(sys.argv) < 2:
        raise SystemExit(__doc__)
    folder, *libraries = map(Path, sys.argv[1:])
    folder.mkdir(exist_ok=True)

    (folder / "rust-crates.txt").write_text(crate_notices(), encoding="utf-8")
    copy_rust_notices(folder)
    # setup.sh may have compiled RocksDB and Snappy, as it does for macOS, and then no package has their notices.
    shutil.copyfile(TEXTS / "rocksdb.txt", folder / "rocksdb.txt")
    if libraries:
        (folder / "system-libraries.txt").write_text(system_notices(libraries), encoding="utf-8")


if __name__ == "__main__":
    main()
