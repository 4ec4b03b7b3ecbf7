"""Answers the SDK's lookup of this computer's external address, for which it would ask services on the internet."""

from __future__ import annotations

import os

from taonet_chains import CHAINS, while_active
from taonet_patches import imported


def external_ip() -> str:
    # If taonet has not started the program, `taonet localnet` refuses an axon at 127.0.0.1.
    return os.environ.get("BT_AXON_EXTERNAL_IP", "127.0.0.1" if CHAINS.knows_an_endpoint() else "127.0.0.2")


PATCHES = {"bittensor.utils.networking": [imported("get_external_ip", lambda real: while_active(external_ip, real))]}
