"""What the SDK and `btcli` of this environment print of a subnet's hyperparameters goes back in, and reads the same."""

import json
import re
from importlib.metadata import PackageNotFoundError, version

import pytest

#: Not the defaults, and one of each unit.
PARAMS = """
tempo = 30
kappa = 40000
min_burn = 7
max_difficulty = "18446744073709551615"
bonds_moving_avg = 800000
alpha_sigmoid_steepness = 200
burn_increase_mult = 1.5
transfers_enabled = false
yuma_version = 2
"""
READ = """
import json, sys, bittensor
values = bittensor.Subtensor(sys.argv[1]).get_subnet_hyperparameters(1)
for name, value in values.items() if hasattr(values, "items") else vars(values).items():
    print(name, "=", value)
"""


def major(package):
    try:
        return int(version(package).split(".")[0])
    except PackageNotFoundError:
        return None


def dumps(network):
    """The forms in which the tool of this environment prints the hyperparameters of subnet 1."""
    if major("bittensor") in (9, 10):
        return [network.run("python", "-c", READ, network.url)]
    command = ["btcli", "sudo", "get", "--netuid", "1", "--network", network.url]
    if major("bittensor") is None:
        rows = json.loads(network.run(*command, "--json-output"))
        return ["".join(f"{row['hyperparameter']}  {row['value']}  {row['normalized_value']}\n" for row in rows)]
    rows = re.findall(r"^ *\w+  +(?:\d+|True|False)  .*\n", network.run(*command), re.MULTILINE)
    return [network.run(*command, "--json"), "".join(rows)]


@pytest.mark.parametrize("runtime", [425, 495])
def test_a_dump_loads_unchanged_and_reads_the_same(start, tmp_path, runtime):
    def network(params):
        file = tmp_path / "network.toml"
        head = f'runtime = {runtime}\nnetwork.authorities = 1\n[[subnet]]\nname = "s"\n[subnet.params]\n'
        file.write_text(head + params)
        return start("--setup", str(file), "--bare", "--blocks", "manual", "--sdk-port", "0")

    printed = dumps(network(PARAMS))
    for dump in printed:
        assert "40000" in dump and dump.count("\n") > 25, dump
        assert dumps(network(dump)) == printed
