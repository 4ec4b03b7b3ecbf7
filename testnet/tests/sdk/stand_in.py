"""A stand-in for a public node: it serves any metadata and any state. The SDK's codec makes the keys and the values."""

from __future__ import annotations

import hashlib
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

from bittensor_core import Runtime
from websockets.exceptions import ConnectionClosed
from websockets.sync.server import ServerConnection, serve

TAO = 10**9
ESCROW = "0x" + b"modlsubtensrbeta/esc".ljust(32, b"\0").hex()
IDENTITY = "subnet_name github_repo subnet_contact subnet_url discord description logo_url additional".split()


def account(*name: object) -> str:
    return "0x" + hashlib.sha256(repr(name).encode()).hexdigest()


def place(item: str) -> list[str]:
    return item.split(".") if "." in item else ["SubtensorModule", item]


class StandIn:
    """The state after one block."""

    def __init__(self, metadata: str, version: int, height: int) -> None:
        self.metadata, self.version, self.height = metadata, version, height
        self.codec = Runtime(bytes.fromhex(metadata[2:]), version, 1)
        self.values: dict[str, str] = {}
        self.put(**{"System.Number": height})

    def put(self, *key: object, **items: object) -> None:
        """Stores a value of each item under `key`. Bytes are stored as they are."""
        for item, value in items.items():
            kind = self.codec.storage_entry(*place(item)).value_type
            encoded = value if isinstance(value, bytes) else self.codec.encode(kind, value)
            self.values["0x" + self.codec.storage_key(*place(item), list(key)).hex()] = "0x" + encoded.hex()

    def ends(self, item: str) -> list[bytes]:
        """The lowest and the highest value of a number's stored type; the first two of a flag or a choice."""
        entry = self.codec.storage_entry(*place(item))
        size = len(entry.default_bytes)
        if isinstance(self.codec.decode(entry.value_type, bytes(size)), (bool, str)):
            return [b"\0", b"\1"]
        if self.codec.decode(entry.value_type, b"\xff" * size) in (-1, {"bits": -1}):
            return [bytes(size - 1) + b"\x80", b"\xff" * (size - 1) + b"\x7f"]
        return [bytes(size), b"\xff" * size]

    def add_subnet(self, netuid: int) -> None:
        """Adds an ordinary subnet whose epoch is due in two blocks."""
        self.put(netuid, NetworksAdded=True, SubtokenEnabled=True, FirstEmissionBlockNumber=1)
        self.put(netuid, SubnetOwner=account("owner", netuid), SubnetOwnerHotkey=account("owner's", netuid))
        self.put(netuid, SubnetTAO=10_000 * TAO, SubnetAlphaIn=10**6 * TAO, SubnetAlphaOut=3 * 10**6 * TAO)
        self.put(netuid, SubnetMovingPrice={"bits": 2**32 // 100}, CommitRevealWeightsEnabled=False)
        self.put(netuid, Tempo=3, LastEpochBlock=self.height - 1)

    def add_neurons(self, netuid: int, count: int, validators: int = 3) -> None:
        """Adds neurons. The first ones are validators, which give weight to all others."""
        self.put(netuid, SubnetworkN=count, MaxAllowedUids=count, LastUpdate=[self.height] * count)
        self.put(netuid, ValidatorPermit=[uid < validators for uid in range(count)])
        for uid in range(count):
            hotkey = account(netuid, uid)
            self.put(netuid, uid, Keys=hotkey)
            self.put(hotkey, Owner=account("cold", netuid, uid))
            if uid < validators:
                row = [(miner, 1_000 + miner) for miner in range(validators, count)]
                self.put(netuid, uid, Weights=row, Bonds=row)
                self.put(hotkey, netuid, TotalHotkeyAlpha=100_000 * TAO)

    def name(self, netuid: int, **texts: bytes) -> None:
        self.put(netuid, SubnetIdentitiesV3={field: "0x" + texts.get(field, b"").hex() for field in IDENTITY})

    def result(self, method: str, params: list[Any]) -> object:
        if method == "state_queryStorageAt":
            return [{"block": params[1], "changes": [[key, self.values.get(key)] for key in params[0]]}]
        return {
            "chain_getFinalizedHead": account("block", self.height),
            "state_getRuntimeVersion": {"specVersion": self.version},
            "state_getMetadata": self.metadata,
        }[method]

    @contextmanager
    def served(self) -> Iterator[str]:
        """Yields the URL."""

        def handle(client: ServerConnection) -> None:
            with suppress(ConnectionClosed):
                for request in map(json.loads, client):
                    result = self.result(request["method"], request["params"])
                    client.send(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}))

        with serve(handle, "127.0.0.1", 0, max_size=None) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            yield f"ws://127.0.0.1:{server.socket.getsockname()[1]}"
