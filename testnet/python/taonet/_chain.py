"""The metagraph, and the chain as a miner or a validator sees it."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ._governance import GovernanceQueries
from ._program import TaonetError, call

# The errors of a node that restarts, and for how many seconds a neuron waits for it.
INTERRUPTIONS = {"Reverted", "Stopping", "Unexpected", "Unreachable"}
RESTART_SECONDS = 60
# The errors of weights that the chain would accept later.
TOO_EARLY = {"SettingWeightsTooFast", "CommittingWeightsTooFast", "TooManyUnrevealedCommits"}


@dataclass(frozen=True)
class Neuron:
    """A row of the metagraph. Shares are from 0 to 1; `stake` and `emission` are in whole alpha."""

    uid: int
    name: str
    hotkey: str
    coldkey: str
    validator_permit: bool
    last_update: int
    axon: str | None
    stake: float
    emission: float
    incentive: float
    dividends: float
    consensus: float
    validator_trust: float


@dataclass(frozen=True)
class Metagraph:
    """A subnet after a block. `price` is TAO per alpha. Index it by a name, a hotkey or a UID."""

    height: int
    epochs: int
    price: float
    neurons: list[Neuron]

    def __iter__(self) -> Iterator[Neuron]:
        return iter(self.neurons)

    def __getitem__(self, key: str | int) -> Neuron:
        for neuron in self:
            if key in (neuron.name, neuron.hotkey, neuron.uid):
                return neuron
        raise KeyError(f"no neuron {key}; there are {', '.join(neuron.name for neuron in self)}")


def read_metagraph(answer: Any) -> Metagraph:
    def neuron(row: Any) -> Neuron:
        fields = {key: row[key] for key in ("uid", "hotkey", "coldkey", "validator_permit", "last_update")}
        fields |= {key: row[key] / 10**9 for key in ("stake", "emission")}
        fields |= {key: row[key] / 65_535 for key in ("incentive", "dividends", "consensus", "validator_trust")}
        axon = row["axon"] and ("[{ip}]:{port}" if ":" in row["axon"]["ip"] else "{ip}:{port}").format(**row["axon"])
        return Neuron(name=row.get("name") or row["hotkey"], axon=axon, **fields)

    subnet = answer["subnet"]
    neurons = [neuron(row) for row in answer["neurons"]]
    return Metagraph(subnet["height"], subnet["epochs"], subnet["pool"]["price"] / 10**9, neurons)


class Chain(GovernanceQueries):
    """The network that started this program. It signs as this neuron, and continues after a node has restarted."""

    def __init__(self) -> None:
        if "TAONET_NETUID" not in os.environ:
            raise TaonetError("NoNetwork", "no network has started this program", "taonet up --setup subnet.toml")
        self.netuid = int(os.environ["TAONET_NETUID"])
        self.hotkey: str = self._repeat("query", "account")["account"]
        ip, _, port = os.environ.get("TAONET_LISTEN", "127.0.0.1:0").rpartition(":")
        #: Where a miner should listen. Port 0 is any free one.
        self.listen = (ip.strip("[]"), int(port))

    def metagraph(self) -> Metagraph:
        """This neuron's subnet."""
        return read_metagraph(self._repeat("query", "metagraph", self.netuid))

    def blocks(self) -> Iterator[Metagraph]:
        """The subnet now, and after each new block. A slow program skips blocks; after a revert, the height falls."""
        height = None
        while True:
            metagraph = self.metagraph()
            if metagraph.height != height:
                height = metagraph.height
                yield metagraph
            # After a revert this block may be far away, so the wait is short and its result does not matter.
            call(["wait", "block", metagraph.height + 1, "--timeout", 1], check=False)

    def serve(self, ip: str, port: int) -> None:
        """Publishes this miner's axon, and waits for the block."""
        self._repeat("axon", "set", self.netuid, "--ip", ip, "--port", port)

    def set_weights(self, scores: Mapping[int, float]) -> bool:
        """Sets this validator's weights from scores by UID, and waits for the block. `False` if it is too early."""
        uids, weights = (",".join(map(str, column)) for column in (scores.keys(), scores.values()))
        try:
            self._repeat("weights", "set", self.netuid, "--uids", uids, "--weights", weights)
        except TaonetError as error:
            if error.name not in TOO_EARLY:
                raise
            return False
        return True

    def _query(self, *words: object) -> Any:
        return self._repeat(*words)

    @staticmethod
    def _repeat(*words: object) -> Any:
        """Runs a command that does no harm if it is executed twice."""
        deadline = None
        while True:
            try:
                return json.loads(call(["--json", *words]))
            except TaonetError as error:
                if deadline is None or error.name == "Reverted":
                    deadline = time.monotonic() + RESTART_SECONDS
                if error.name not in INTERRUPTIONS or time.monotonic() > deadline:
                    raise
            time.sleep(0.05)
