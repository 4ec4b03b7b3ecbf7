"""A validator of SDK 11 in the place of a built-in one: it asks all miners in every block, and sets weights."""

import json
import math
import os
import random
from urllib.request import Request, urlopen

import bittensor as bt

wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
client, netuid = bt.Subtensor("local"), int(os.environ["NETUID"])


def score(neuron, number, points):
    """How short the way of a miner is; 0 if it does not answer."""
    body = json.dumps({"task": "tour", "netuid": netuid, "round": number, "challenge": points}).encode()
    headers = bt.http_auth.sign(wallet, method="POST", path="/forward", body=body, receiver_ss58=neuron.hotkey)
    try:
        with urlopen(Request(f"http://{neuron.axon}/forward", body, headers), timeout=2) as answer:
            # Python reads a chunk of negative size without a limit.
            way = [] if answer.chunked else json.loads(answer.read(32 * 1024))["answer"]
        if sorted(way) != list(range(len(points))):
            raise ValueError("no round trip through all points")
        return 1 / sum(math.dist(points[way[i - 1]], points[way[i]]) for i in range(len(way))) ** 8
    except Exception as error:
        print(neuron.uid, error, flush=True)
        return 0


for block in client.blocks():
    points = [[random.randrange(65536) for _ in "xy"] for _ in range(60)]
    miners = [neuron for neuron in client.subnets.metagraph(netuid).neurons if neuron.axon]
    weights = {neuron.uid: score(neuron, block.number, points) for neuron in miners}
    if any(weights.values()):
        print(client.execute(bt.SetWeights(netuid=netuid, weights=weights), wallet), flush=True)
