"""A miner of SDK 11: `miner.py WALLET GUESS` commits a guess at pi, sealed for five seconds, and ends."""

import sys

import bittensor as bt

name, guess = sys.argv[1:]
with bt.Subtensor("local") as client:
    # The SDK reads a revealed text as SCALE: its length comes first.
    sealed = bt.timelock.encrypt(bytes([4 * len(guess)]) + guess.encode(), reveal_in="5s")
    field = {"TimelockEncrypted": {"encrypted": sealed.encrypted, "reveal_round": sealed.reveal_round}}
    commit = bt.calls.Commitments.set_commitment(120, {"fields": [[field]]})
    client.submit_call(commit, bt.Wallet(name), signer="hotkey").raise_for_failure()
