"""What subnet owners, miners and holders do with btcli."""


def test_a_subnet_from_its_creation_to_a_stake(localnet):
    shown = localnet.run_page("localnet.md", "## Use btcli")
    # btcli ends with exit code 0 also when a transaction fails.
    assert "❌" not in shown, shown
    owner, bob = localnet.taonet("query metagraph 2")["neurons"]
    assert owner["coldkey"] != bob["coldkey"] and bob["stake"] > 0


def test_a_coldkey_swap_passes_the_mev_shield(localnet, tmp_path):
    eve, new = "5HGjWAeFDfFCWPsjFQdVV2Msvz2XtMktvgocEZcCj68kUMaw", "5GNJqTPyNqANBkUVMN1LPPrxXnFouWXoe2wNSmmEoLctxiZY"
    wallet = ["--wallet-name", "Eve", "--wallet-path", str(tmp_path)]
    localnet.run("btcli", "wallet", "create", "--uri", "Eve", "--no-use-password", *wallet)
    localnet.taonet(f"dev impersonate {eve} -- announce-coldkey-swap {new}")
    localnet.taonet("dev mine 50")
    swap = f"btcli wallet swap-coldkey execute --new-coldkey {new} --network {localnet.url} --no-prompt"
    shown = localnet.run(*swap.split(), *wallet)
    assert localnet.taonet(f"wallet balance {new}")["balance"] > 0, shown
