"""A validator of SDK 10: it scores the revealed guesses, and sets weights."""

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


wallet, subtensor = bt.Wallet("judge"), bt.Subtensor("local")
while True:
    revealed = subtensor.get_all_revealed_commitments(NETUID)
    hotkeys = subtensor.metagraph(NETUID).hotkeys
    scores = {uid: score(revealed[hotkey][-1][1]) for uid, hotkey in enumerate(hotkeys) if hotkey in revealed}
    if any(scores.values()):
        print(scores, subtensor.set_weights(wallet, NETUID, list(scores), list(scores.values())).message)
    time.sleep(5)
