"""What subnet owners, miners and holders do with btcli."""

import subprocess
import sys
from importlib import import_module
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))


def test_a_subnet_from_its_creation_to_a_stake(localnet):
    shown = localnet.run_page("localnet.md", "## Use btcli")
    # btcli ends with exit code 0 also when a transaction fails.
    assert "❌" not in shown, shown
    owner, bob = localnet.taonet("query metagraph 2")["neurons"]
    assert owner["coldkey"] != bob["coldkey"] and bob["stake"] > 0


def test_a_coldkey_swap_passes_the_mev_shield(start, tmp_path):
    # This release of btcli knows only announced swaps.
    localnet = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant", "--runtime", "495")
    eve, new = "5HGjWAeFDfFCWPsjFQdVV2Msvz2XtMktvgocEZcCj68kUMaw", "5GNJqTPyNqANBkUVMN1LPPrxXnFouWXoe2wNSmmEoLctxiZY"
    wallet = ["--wallet-name", "Eve", "--wallet-path", str(tmp_path)]
    localnet.run("btcli", "wallet", "create", "--uri", "Eve", "--no-use-password", *wallet)
    localnet.taonet(f"dev impersonate {eve} -- announce-coldkey-swap {new}")
    localnet.taonet("dev mine 50")
    swap = f"btcli wallet swap-coldkey execute --new-coldkey {new} --network {localnet.url} --no-prompt"
    shown = localnet.run(*swap.split(), *wallet)
    assert localnet.taonet(f"wallet balance {new}")["balance"] > 0, shown


def test_local_is_the_network_of_a_test():
    with import_module("taonet").Taonet() as taonet:
        net = taonet.up({"network": {"authorities": 1}, "subnet": [{"name": "of-the-test"}]})

        # This opens no connection, so a failure reaches nobody else's node.
        code = "from bittensor_cli.src import Constants; print(Constants.network_map['local'])"
        for variables in None, net.environment():
            assert subprocess.check_output([sys.executable, "-c", code], env=variables, text=True) == f"{net.sdk_url}\n"

        btcli = [Path(sys.executable).with_name("btcli"), "subnets", "list", "--network", "local", "--json-output"]
        assert "of-the-test" in subprocess.check_output(btcli, text=True)
