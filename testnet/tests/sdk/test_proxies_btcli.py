"""Proxies with btcli 9."""

BOB = "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty"
ALICE = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"


def test_bob_stakes_for_alice(start, tmp_path):
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    hotkey = network.taonet("query metagraph 1")["neurons"][0]["hotkey"]

    def btcli(name, command):
        place = ["--wallet-name", name, "--wallet-path", str(tmp_path)]
        if not command.startswith("wallet create"):
            place += ["--network", network.url, "--no-prompt"]
        shown = network.run("btcli", *command.split(), *place)
        # btcli ends with exit code 0 also when a transaction fails.
        assert "❌" not in shown, shown

    for name, address in [("Alice", ALICE), ("Bob", BOB)]:
        btcli(name, f"wallet create --uri {name} --no-use-password")
        network.taonet(f"dev fund {address} 100")
    btcli("Alice", f"proxy add --delegate {BOB} --proxy-type Staking")
    btcli("Bob", f"stake add --netuid 1 --amount 1 --include-hotkeys {hotkey} --proxy {ALICE}")
    assert [stake["hotkey"] for stake in network.taonet(f"stake list {ALICE}")] == [hotkey]
    btcli("Alice", f"proxy remove --delegate {BOB} --proxy-type Staking")
    assert network.taonet(f"proxy list {ALICE}")["reserved"] == 0
