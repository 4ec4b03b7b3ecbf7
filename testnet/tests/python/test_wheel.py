"""What a release needs in order to be passed on: licence notices and metadata."""

import email
import os
import re
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

# The folder that `make wheel` has filled.
DIST = Path(os.environ.get("TAONET_DIST", Path(__file__).parents[3] / "target/dist"))


@pytest.fixture(scope="module")
def wheel():
    [file] = DIST.glob("taonet-*.whl")
    with zipfile.ZipFile(file) as opened:
        yield opened


def read(wheel, ending):
    [name] = [name for name in wheel.namelist() if name.endswith(ending)]
    return wheel.read(name)


@pytest.fixture(scope="module")
def notices(wheel):
    """The text of each licence file that the metadata lists, by its name."""
    paths = email.message_from_bytes(read(wheel, "/METADATA")).get_all("License-File")
    return {Path(path).name: read(wheel, f".dist-info/licenses/{path}").decode() for path in paths}


def test_the_metadata_has_a_licence_and_a_description(wheel):
    metadata = email.message_from_bytes(read(wheel, "/METADATA"))
    assert metadata["License-Expression"] == "MIT OR Apache-2.0"
    subprocess.run(["twine", "check", "--strict", wheel.filename], check=True)


def test_each_crate_that_the_program_names_has_a_notice(wheel, notices):
    """The program has the paths of its sources for panic messages, which shows what was really linked."""
    program = read(wheel, "/scripts/taonet")
    linked = set(re.findall(rb"/registry/src/[\w.-]+/([\w-]+?)-(\d+\.\d+\.\d+[\w.+-]*)/", program))
    assert len(linked) > 50

    named = set(re.findall(rb"^(\S+) (\S+) \(", notices["rust-crates.txt"].encode(), re.MULTILINE))
    assert linked - named == set()


@pytest.mark.parametrize(
    ("file", "words"),
    [
        ("LICENSE-MIT", "the taonet authors"),
        ("data-sets.md", "CC BY-SA 4.0"),
        pytest.param("rust-crates.txt", "Tokio Contributors", id="a crate's own file"),
        pytest.param("rust-crates.txt", "Copyright 2018 Parity Technologies (UK) Ltd.", id="a crate without a file"),
        pytest.param("rust-crates.txt", "Copyright (c) 2013 Pieter Wuille", id="C code in a crate"),
        ("rust-standard-library.html", "The Rust Project Developers"),
        ("rocksdb.txt", "Snappy"),
    ],
)
def test_the_wheel_has_each_kind_of_notice(notices, file, words):
    assert words in notices[file]


@pytest.mark.skipif(sys.platform != "linux", reason="only the program for Linux is static")
def test_the_static_libraries_of_the_system_have_notices(notices):
    text = notices["system-libraries.txt"]
    sources = re.findall(r"from the source package ([a-z]+)", text)
    assert {"glibc", "gcc"} <= set(sources)
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in text


def test_the_archive_and_the_files_of_the_images_have_the_same_notices(notices):
    [file] = DIST.glob("taonet-*.tar.gz")
    with tarfile.open(file) as archive:
        for name, text in notices.items():
            assert archive.extractfile(f"licenses/{name}").read().decode() == text
            assert (DIST / "image/licenses" / name).read_bytes().decode() == text
