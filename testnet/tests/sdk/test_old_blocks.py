"""Several clients of SDK 10 read the early blocks of a long chain."""

from concurrent.futures import ThreadPoolExecutor

import bittensor as bt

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
