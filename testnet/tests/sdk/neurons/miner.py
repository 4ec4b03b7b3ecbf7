"""A miner of SDK 9 or 10: an axon that answers the validator."""

import os
import signal

import bittensor as bt
from protocol import Double, settings

config = settings()


def forward(synapse: Double) -> Double:
    synapse.answer = 0 if config.lazy else 2 * synapse.number
    return synapse


axon = bt.Axon(wallet=bt.Wallet(config=config), config=config)
axon.attach(forward)
axon.start()
axon.serve(netuid=int(os.environ["NETUID"]), subtensor=bt.Subtensor(config=config))
signal.pause()
