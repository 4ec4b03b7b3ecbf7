"""Commits a guess of two digits, and exits."""

import os

import bittensor as bt

wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
fields = [[{"Raw2": os.environ["GUESS"].encode()}]]
call = bt.calls.Commitments.set_commitment(int(os.environ["NETUID"]), {"fields": fields})
bt.Subtensor("local").submit_call(call, wallet, signer="hotkey").raise_for_failure()
