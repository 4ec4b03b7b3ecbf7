"""A miner of SDK 11: `miner.py MODEL` serves its model, and commits the model's hash."""

import hashlib
import os
import socket
import sys
from contextlib import suppress

import bittensor as bt

model = sys.argv[1].encode()
port = int(os.environ["BT_AXON_PORT"])
server = socket.create_server(("127.0.0.1", port))

wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
with bt.Subtensor("local") as client:
    client.execute(bt.ServeAxon(netuid=77, ip="127.0.0.1", port=port), wallet).raise_for_failure()
    field = {"Raw64": "0x" + hashlib.sha256(model).hexdigest().encode().hex()}
    commit = bt.calls.Commitments.set_commitment(77, {"fields": [[field]]})
    client.submit_call(commit, wallet, signer="hotkey").raise_for_failure()

while True:
    with suppress(OSError), server.accept()[0] as connection:
        connection.sendall(model)
