"""SDK 10 and SDK 11 read the early blocks of a long chain."""

from concurrent.futures import ThreadPoolExecutor
from importlib.metadata import version
from pathlib import Path

import bittensor as bt
import pytest

IS_11 = version("bittensor").startswith("11.")
DAVE = "5DAAnrj7VHTznn2AWBemMuyBwZWs6FNFjdyVXUeYum3PTXFy"


def test_four_clients_read_old_blocks_at_once(localnet):
    heights = [localnet.taonet(f"tx transfer --to {DAVE} --amount 1 --key sdk://Alice")["height"] for _ in range(10)]
    localnet.taonet("dev mine 14400")

    def balances(client):
        with client:
            return [client.get_balance(DAVE, block=height).tao for height in heights]

    clients = [bt.Subtensor(localnet.url) for _ in range(4)]
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(balances, clients)) == [list(range(2001, 2011))] * 4


@pytest.mark.usefixtures("only_this_computer")
def test_every_kept_epoch_can_be_read_although_its_parent_is_deleted(start):
    network = start("--bare", "--nodes", "1", "--blocks", "manual", "--no-sync")
    settings = Path(network.record["nodes"][0]["dir"], "node.toml")
    settings.write_text(settings.read_text().replace("history = 1000", "history = 20"))
    network.taonet("net restart n0")

    def read(block):
        # A new client has no runtime yet, and gets it from this block.
        with bt.Subtensor(network.url) as client:
            if IS_11:
                events = client.query(("System", "Events"), [], block=block)
                return events, client.query(("SubtensorModule", "SubnetTAO"), [1], block=block)
            events = client.substrate.get_events(client.get_block_hash(block))
            return events, client.get_subnet_price(1, block=block), client.neurons_lite(1, block=block)

    while_new = {}
    for _ in range(2):
        network.taonet("dev warp --epochs 1 -u 1")
        block = network.taonet("query metagraph 1")["subnet"]["last_epoch_block"]
        while_new[block] = read(block)
    network.taonet("dev mine 3")
    with_transaction = network.taonet("dev fund //Dave 1")["height"]
    network.taonet("dev mine 300")
    network.wait_until_pruned(with_transaction)

    assert {block: read(block) for block in while_new} == while_new
    with pytest.raises(Exception, match="(?i)discarded"):
        read(block - 1)
    if not IS_11:
        with bt.Subtensor(network.url) as client, pytest.raises(Exception, match="(?i)discarded"):
            client.tempo(1, block=with_transaction)
