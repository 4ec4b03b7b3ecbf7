"""A validator of SDK 11: it scores the revealed guesses, and sets weights."""

import math
import time

import bittensor as bt

NETUID = 120


def score(guess: str) -> float:
    """1 for pi, and less for a worse guess. A miner can commit any text."""
    try:
        error = abs(float(guess) - math.pi)
    except ValueError:
        return 0
    return 1 / (1 + 10 * error) if math.isfinite(error) else 0


wallet, client = bt.Wallet("judge"), bt.Subtensor("local")
while True:
    commitments = client.subnets.commitments(NETUID).values()
    scores = {one.uid: score(one.value) for one in commitments if one.value}
    if any(scores.values()):
        print(scores, client.execute(bt.SetWeights(netuid=NETUID, weights=scores), wallet))
    time.sleep(5)
