"""A validator of SDK 11. It downloads each committed model once, and burns half of the miners' emission."""

import hashlib
import json
import os
import socket
import time
from pathlib import Path

import bittensor as bt

STATE = Path("scores.json")
wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])

# By the hash of a model.
scores: dict[str, int] = json.loads(STATE.read_text()) if STATE.exists() else {}
print(f"restored {len(scores)} scores", flush=True)


def score(axon: str, digest: str) -> int:
    if digest not in scores:
        host, port = axon.split(":")
        with socket.create_connection((host, int(port)), timeout=10) as connection:
            model = connection.recv(9)
        scores[digest] = int(model) if hashlib.sha256(model).hexdigest() == digest and model.isdigit() else 0
        STATE.write_text(json.dumps(scores))
    return scores[digest]


def step(client: bt.Subtensor) -> None:
    axons = {one.uid: one.axon for one in client.subnets.metagraph(77, commitments=False)}
    weights = {one.uid: score(axons[one.uid], one.value) for one in client.subnets.commitments(77).values()}
    if len(weights) > 1:
        weights[0] = sum(weights.values())
        client.execute(bt.SetWeights(netuid=77, mechid=1, weights=weights), wallet).raise_for_failure()


client = bt.Subtensor("local")
while True:
    try:
        step(client)
    except Exception as error:
        print("trying again after", repr(error), flush=True)
    time.sleep(0.5)
