"""What the SDK and `btcli` of this environment print of a subnet's hyperparameters goes back in, and reads the same."""

from importlib.metadata import PackageNotFoundError, version

import pytest
from conftest import PINNED

#: Not the defaults, and one of each unit.
PARAMS = """
tempo = 30
kappa = 40000
min_burn = "7 RAO"
max_difficulty = "18446744073709551615"
bonds_moving_avg = 800000
alpha_sigmoid_steepness = 200
burn_increase_mult = 1.5
transfers_enabled = false
yuma_version = 2
"""
RUNTIMES = list(PINNED.values()) or [425, 608]
READ = """
import pprint, sys, bittensor
if bittensor.__version__.startswith("11."):
    values = bittensor.Subtensor(sys.argv[1]).read("subnet_hyperparameters", netuid=1)
else:
    values = bittensor.Subtensor(sys.argv[1]).get_subnet_hyperparameters(1)
(pprint.pprint if sys.argv[2] == "pretty" else print)(values)
"""


def major(package):
    try:
        return int(version(package).split(".")[0])
    except PackageNotFoundError:
        return None


def printed(network, form):
    return network.run("python", "-c", READ, network.url, form)


def btcli(network, *options):
    command = ["btcli", "sudo", "get", "--netuid", "1", "--network", network.url, *options]
    return network.run("env", "COLUMNS=160", *command)


def forms():
    """The ways in which the tools of this environment print the hyperparameters of subnet 1."""
    of_sdk = [lambda network: printed(network, "plain"), lambda network: printed(network, "pretty")]
    as_json = "--json" if major("bittensor") else "--json-output"
    of_btcli = [btcli, lambda network: btcli(network, as_json)]
    return {None: of_btcli, 11: of_sdk + of_btcli}.get(major("bittensor"), of_sdk)


@pytest.fixture
def file(tmp_path):
    def file(params, runtime=RUNTIMES[-1]):
        head = f'runtime = {runtime}\nnetwork.authorities = 1\n[[subnet]]\nname = "s"\n[subnet.params]\n'
        (tmp_path / "network.toml").write_text(head + params)
        return ["--setup", str(tmp_path / "network.toml"), "--bare", "--blocks", "manual", "--sdk-port", "0"]

    return file


@pytest.mark.parametrize("runtime", RUNTIMES)
def test_a_dump_loads_unchanged_and_reads_the_same(start, file, runtime):
    source = start(*file(PARAMS, runtime))
    for form in forms():
        dump = form(source)
        assert "40000" in dump and "user_liquidity_enabled" in dump, dump
        assert form(start(*file(dump, runtime))) == dump
