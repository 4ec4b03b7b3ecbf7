"""Tests and runs subnets on taonet. Everything here calls the program `taonet`, and reads its JSON.

- In a test, the pytest fixture `taonet` is a `Taonet`, which starts a `Network`.
- In a miner or a validator, `Chain` is the network that started the program.
"""

from ._chain import Chain, Metagraph, Neuron
from ._governance import Governance, Guard, Proposal
from ._network import Network, Taonet
from ._program import TaonetError

__all__ = ["Chain", "Governance", "Guard", "Metagraph", "Network", "Neuron", "Proposal", "Taonet", "TaonetError"]
