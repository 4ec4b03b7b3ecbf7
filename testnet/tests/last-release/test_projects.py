"""The three projects that the release's `taonet init` wrote, and its examples in Rust."""

import re
import subprocess
from pathlib import Path

import pytest
from release import OLD, TODAY


def run(command):
    subprocess.run(command, shell=True, check=True)


def test_the_project_for_the_sdk_passes(init):
    init("sdk")
    run("pytest")


def test_the_python_project_passes(init):
    init("python")
    steps = re.findall(r"- run: (?!pip )(.*)", Path(".github/workflows/ci.yml").read_text("utf-8"))
    assert "pytest" in steps
    for step in steps:
        run(step)


def test_the_rust_project_passes(init, rustc):
    init("rust")
    # This fails if the manifest no longer finds taonet's crates. It downloads the versions of the release's lock file.
    run("cargo tree --depth 1")

    library = rustc("src/lib.rs", "target/libmy_subnet.rlib", "--crate-type=lib", "--crate-name=my_subnet")
    rustc("tests/subnet.rs", "target/tests", "--test", f"--extern=my_subnet={library}")
    rustc("neuron/main.rs", "target/debug/neuron", f"--extern=my_subnet={library}")

    run("target/tests --include-ignored")
    run("taonet scenario run scenarios")
    run("taonet up --setup subnet.toml --until-epoch 2")


@pytest.fixture
def example(rustc, skip_if_unchanged):
    def compile(path):
        skip_if_unchanged((TODAY / path).exists() and (TODAY / path).read_bytes() == (OLD / path).read_bytes())
        return rustc(OLD / path, "example")

    return compile


def examples(crate):
    return sorted(file.name for file in (OLD / crate / "examples").glob("*.rs"))


@pytest.mark.parametrize("name", examples("testnet/simulator"))
def test_an_example_of_the_simulator_runs(example, name):
    subprocess.run([example(f"testnet/simulator/examples/{name}")], check=True)


@pytest.mark.parametrize("name", examples("testnet/testkit"))
def test_an_example_of_the_test_kit_starts(example, name):
    subprocess.run([example(f"testnet/testkit/examples/{name}"), "--help"], check=True)


def test_the_small_node_follows_a_network(example, rust_test):
    test = "docs::small_node::a_small_node_follows_a_network_of_taonet_to_the_same_state_root"
    rust_test(test, TAONET_SMALL_NODE=str(example("node/examples/small_node.rs")))
