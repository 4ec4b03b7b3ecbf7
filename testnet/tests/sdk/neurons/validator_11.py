"""A validator of SDK 11 in the place of a built-in one: it asks all miners in every block, and sets weights."""

import json
import math
import os
import random
from contextlib import closing
from http.client import HTTPConnection
from socket import SHUT_RDWR
from threading import Timer

import bittensor as bt

MAX_BODY = 32 * 1024
TIMEOUT_SECONDS = 2

wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
client, netuid = bt.Subtensor("local"), int(os.environ["NETUID"])


def ask(neuron, body):
    """The answer of a miner."""
    headers = bt.http_auth.sign(wallet, method="POST", path="/forward", body=body, receiver_ss58=neuron.hotkey)
    with closing(HTTPConnection(neuron.axon, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request("POST", "/forward", body, headers)
        # The timeout is for each read, so a miner could send one byte after another for hours.
        deadline = Timer(TIMEOUT_SECONDS, connection.sock.shutdown, [SHUT_RDWR])
        deadline.start()
        try:
            response = connection.getresponse()
            # Python reads a chunk of negative size without a limit.
            if response.chunked:
                raise ValueError("the answer must not be chunked")
            return json.loads(response.read(MAX_BODY))["answer"]
        finally:
            deadline.cancel()


def score(neuron, number, points):
    """How short the way of a miner is; 0 if it does not answer."""
    body = json.dumps({"task": "tour", "netuid": netuid, "round": number, "challenge": points}).encode()
    try:
        way = ask(neuron, body)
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
