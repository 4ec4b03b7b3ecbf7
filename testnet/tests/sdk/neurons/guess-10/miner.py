"""A miner of SDK 10: `miner.py WALLET GUESS` commits a guess at pi, which nobody can read for five blocks, and ends."""

import sys

import bittensor as bt

name, guess = sys.argv[1:]
with bt.Subtensor("local") as subtensor:
    # SDK 10.5 cannot read a revealed text of fewer than 32 bytes.
    subtensor.set_reveal_commitment(bt.Wallet(name), 120, guess.ljust(32), blocks_until_reveal=5, raise_error=True)
