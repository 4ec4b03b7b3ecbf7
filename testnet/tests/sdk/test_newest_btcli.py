"""The btcli of SDK 11, which sends registrations and purchases through the MEV shield."""

ALICE_SEED = "0xe5be9a5092b81bca64be81d212e7f2f9eba183bb7a90954f7b76361f6edb5c0a"


def test_a_miner_registers_and_stakes(start):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")

    def btcli(words):
        network.run("btcli", *words.split(), "--network", network.url)

    btcli(f"wallet regen-coldkey --wallet newest --no-password --seed {ALICE_SEED}")
    for hotkey in ("default", "miner"):
        btcli(f"wallet new-hotkey --wallet newest --wallet-hotkey {hotkey}")
    btcli("subnets create --wallet newest --yes")
    network.taonet("dev mine 10")
    btcli("sudo start --netuid 2 --wallet newest --yes")

    btcli("subnets register --netuid 2 --wallet newest --wallet-hotkey miner --yes")
    btcli("stake add --netuid 2 --wallet newest --wallet-hotkey miner --amount 10 --yes")
    _, miner = network.taonet("query metagraph 2")["neurons"]
    assert miner["stake"] > 0
