"""Relays the API's scores as weights, once in each epoch. Without the API, its last weights stay."""

import json
import os
import time
from urllib.request import urlopen

import bittensor as bt

NETUID = int(os.environ["NETUID"])
WALLET = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])


def relay(client: bt.Subtensor) -> None:
    metagraph = client.subnets.metagraph(NETUID)
    last_update = metagraph.by_hotkey(WALLET.hotkey.ss58_address).last_update
    is_allowed = metagraph.block - last_update > metagraph.raw["weights_rate_limit"]
    if not is_allowed or 0 < last_update >= metagraph.last_step:
        return

    with urlopen(os.environ["API_URL"], timeout=10) as response:
        scores = json.load(response)
    weights = {one.uid: scores[one.hotkey] for one in metagraph if scores.get(one.hotkey)}
    if weights:
        client.execute(bt.SetWeights(netuid=NETUID, weights=weights), WALLET).raise_for_failure()


while True:
    try:
        with bt.Subtensor("local") as connection:
            while True:
                relay(connection)
                time.sleep(12)
    except Exception as error:
        print(f"will try again: {error!r}")
        time.sleep(12)
