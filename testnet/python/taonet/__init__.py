"""Tests and runs subnets on taonet. The package calls the `taonet` program and reads its JSON output.

- In a test, the pytest fixture `taonet` is a `Taonet`. It starts a `Network` of processes, or a `Sim` of functions.
- In a miner or a validator, `Chain` is the network that started the program.
"""

from ._api import AnyNetwork
from ._audit import Attack, Audit, AuditRow, Ballot, Comparison, Turn
from ._calls import Call, Calls
from ._chain import Chain, Metagraph, Neuron
from ._drill import Drill, DrillRow
from ._faults import Hits, Traffic
from ._governance import Governance, Guard, Proposal
from ._late import Late, Reply
from ._network import Network
from ._program import TaonetError
from ._rows import Commitment, EpochRow, Event, Payment, Result, Score, Stake, Subnet
from ._sim import Miner, Sim
from ._starter import Taonet

__all__ = [
    "AnyNetwork",
    "Attack",
    "Audit",
    "AuditRow",
    "Ballot",
    "Call",
    "Calls",
    "Chain",
    "Commitment",
    "Comparison",
    "Drill",
    "DrillRow",
    "EpochRow",
    "Event",
    "Governance",
    "Guard",
    "Hits",
    "Late",
    "Metagraph",
    "Miner",
    "Network",
    "Neuron",
    "Payment",
    "Proposal",
    "Reply",
    "Result",
    "Score",
    "Sim",
    "Stake",
    "Subnet",
    "Taonet",
    "TaonetError",
    "Traffic",
    "Turn",
]
