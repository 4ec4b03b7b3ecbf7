"""A validator of SDK 9 or 10: it asks all miners, and sets weights by their answers."""

import os
import time

import bittensor as bt
from protocol import Double, settings

config = settings()
netuid = int(os.environ["NETUID"])
wallet, subtensor = bt.Wallet(config=config), bt.Subtensor(config=config)
dendrite = bt.Dendrite(wallet=wallet)
while True:
    metagraph = subtensor.metagraph(netuid)
    asked = [uid for uid in metagraph.uids.tolist() if metagraph.axons[uid].is_serving]
    answers = dendrite.query([metagraph.axons[uid] for uid in asked], Double(number=21), deserialize=False)
    weights = [float(answer.answer == 42) for answer in answers]
    if any(weights):
        print(subtensor.set_weights(wallet=wallet, netuid=netuid, uids=asked, weights=weights), flush=True)
    # Not `wait_for_block`: in a scenario, the next block may be waiting for the first weights.
    time.sleep(1)
