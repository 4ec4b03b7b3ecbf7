"""Sets weights after each epoch. While the file `hold` exists, it waits between reading its nonce and signing."""

import os
import sys
import time
from pathlib import Path
from typing import Any

import bittensor as bt

FOLDER, NETUID = Path(sys.argv[1]), int(os.environ["BT_NETUID"])
IS_11 = bt.__version__.startswith("11.")
# SDK 9 has another name for the number of attempts.
ONCE = {"max_retries" if bt.__version__.startswith("9.") else "max_attempts": 1}


def after_hold(nonce: int) -> int:
    while (FOLDER / "hold").exists():
        (FOLDER / "held").touch()
        time.sleep(0.05)
    return nonce


wallet = bt.Wallet(os.environ["BT_WALLET"], os.environ["BT_WALLET_HOTKEY"], os.environ["BT_WALLET_PATH"])
client = bt.Subtensor(os.environ["BT_CHAIN_ENDPOINT"])

if IS_11:
    from bittensor._transport.extrinsics import NonceCache

    async def reserve(*values: Any, real: Any = NonceCache.reserve, **named: Any) -> int:
        return after_hold(await real(*values, **named))

    NonceCache.reserve = reserve
else:
    next_index = client.substrate.get_account_next_index
    client.substrate.get_account_next_index = lambda address: after_hold(next_index(address))

while True:
    if IS_11:
        graph = client.subnets.metagraph(NETUID, commitments=False)
        hotkeys, last_update = [one.hotkey for one in graph], [one.last_update for one in graph]
    else:
        graph = client.get_metagraph_info(NETUID)
        hotkeys, last_update = graph.hotkeys, graph.last_update

    own = hotkeys.index(wallet.hotkey.ss58_address)
    uids = [uid for uid, hotkey in enumerate(hotkeys) if uid != own and hotkey != graph.owner_hotkey]
    weights = [1.0 + uid for uid in uids]
    if last_update[own] < max(graph.last_step, 1):
        if IS_11:
            print(client.execute(bt.SetWeights(netuid=NETUID, uids=uids, weights=weights), wallet), flush=True)
        else:
            print(client.set_weights(wallet, NETUID, uids, weights, wait_for_inclusion=True, **ONCE), flush=True)
    time.sleep(0.05)
