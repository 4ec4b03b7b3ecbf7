"""Writes the licence notices of everything that is linked into the program.

Usage: notices.py FOLDER [STATIC_LIBRARY...]

The notices of the Rust crates come from cargo-about: see licenses/renew.sh. This script checks that they are up to
date, and adds those that Cargo.lock does not know: the standard library, RocksDB, and the system's static libraries.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TEXTS = ROOT / "scripts/build/licenses"
CARGO = os.environ.get("CARGO", "cargo")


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


def linked_crates() -> set[str]:
    """The name and version of each dependency from other authors, without those of tests and build scripts."""
    tree = output_of(CARGO, "tree", "--locked", "--package=taonet-testnet", "--edges=normal", "--prefix=none")

    crates = set()
    for line in tree.splitlines():
        name, version = line.split()[:2]
        # Cargo prints a folder only for taonet's own crates.
        if " (/" not in line:
            crates.add(f"{name} {version.removeprefix('v')}")
    return crates


def copy_crate_notices(folder: Path) -> None:
    file = TEXTS / "rust-crates.txt"
    named = set(re.findall(r"^(\S+ \S+) \(", read(file), re.MULTILINE))

    missing = sorted(linked_crates() - named)
    if missing:
        raise SystemExit(f"notices: no licence notice for {', '.join(missing)}; run sh scripts/build/licenses/renew.sh")
    shutil.copyfile(file, folder / file.name)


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

    copy_crate_notices(folder)
    copy_rust_notices(folder)
    # setup.sh may have compiled RocksDB and Snappy, as it does for macOS, and then no package has their notices.
    shutil.copyfile(TEXTS / "rocksdb.txt", folder / "rocksdb.txt")
    if libraries:
        (folder / "system-libraries.txt").write_text(system_notices(libraries), encoding="utf-8")


if __name__ == "__main__":
    main()
