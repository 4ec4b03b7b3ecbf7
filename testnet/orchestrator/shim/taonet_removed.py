"""Warns when a program reads a storage item that taonet serves, but that mainnet has removed."""

from __future__ import annotations

import os
import sys
import warnings
from contextlib import suppress
from functools import lru_cache

#: How the keys of each item begin. The node has the same list, in `removed_storage.rs`.
REMOVED = {
    "Swap.AlphaSqrtPrice": "746cc6d1e9dbcf1d03868e492c1d836e0366558e06667059cde5be67d7c3e2d1",
    "SubtensorModule.Alpha": "658faa385070e074c85bf6b568cf05557261f9a8fde18018cccf70368697902f",
    "SubtensorModule.TotalHotkeyShares": "658faa385070e074c85bf6b568cf05553dbb78074d07a16f4942c7df159ed5e5",
    "SubtensorModule.OwnerLock": "658faa385070e074c85bf6b568cf05554ba0aa11f06c0bfbdcc422017771058c",
    "SubtensorModule.DecayingOwnerLock": "658faa385070e074c85bf6b568cf05554699c622873cd578d22c3f9d824fc853",
    "SubtensorModule.RootClaimType": "658faa385070e074c85bf6b568cf0555145539a76e5b04f485600680a8b15e7b",
    "SubtensorModule.NumRootClaim": "658faa385070e074c85bf6b568cf05557a235376b2060886ed39d46ee83fbeab",
}


def check(request: str) -> None:
    for item, prefix in REMOVED.items():
        if prefix in request:
            warn_once(item)


@lru_cache(maxsize=len(REMOVED))
def warn_once(item: str) -> None:
    # Nobody watches a neuron's log, so `waits/program_warnings.rs` passes this on. The folder may have been removed.
    if notes := os.environ.get("TAONET_FAILURE_FILE"):
        path = os.path.join(os.path.dirname(notes), "removed-storage")
        with suppress(OSError), open(path, "a", encoding="utf-8") as file:
            print(item, file=file)

    try:
        warnings.warn(f"this program reads {item}, which mainnet has removed", stacklevel=1)
    except UserWarning as warning:
        # Even if warnings are errors, the client's connection must not break.
        print(f"warning: {warning}", file=sys.stderr)
