"""Refuses the SDK's wallets and key files in the folders where the user keeps real ones."""

from __future__ import annotations

import os
from typing import TYPE_CHECKING, Any

from taonet_chains import announced
from taonet_patches import imported, methods

if TYPE_CHECKING:
    from taonet_patches import Function, Patches

_real_folders: list[str] = []


def install(folders: str) -> None:
    """`folders` has one on each line. They replace the last ones."""
    _real_folders[:] = filter(None, folders.splitlines())


def is_real(path: str) -> bool:
    # A link may lead into such a folder, or out of it, as when `wallets` is on an encrypted disk.
    folders = [one for folder in _real_folders for one in (folder, os.path.join(folder, "wallets"))]
    return any(
        os.path.join(resolve(path), "").startswith(os.path.join(resolve(folder), ""))
        for resolve in (os.path.abspath, os.path.realpath)
        for folder in folders
    )


def check(path: str | os.PathLike[str]) -> None:
    path = os.path.expanduser(path)
    if is_real(path):
        raise announced(
            f"taonet refused to open {path}, because code under test may not use your real wallets. "
            'In a test, use net.wallet("NAME"), or pass a temporary folder as `path`. In a neuron\'s program, use '
            'bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"]).'
        )


def checking(*attributes: str) -> Function:
    """Wraps a constructor, to check the path that these attributes of the new object make up."""

    def wrap(real: Function) -> Function:
        def construct(new: Any, *values: Any, **named: Any) -> None:
            # A class that is written in Rust takes its arguments in `__new__`.
            if real is not object.__init__:
                real(new, *values, **named)
            check(os.path.join(*(getattr(new, name, "") for name in attributes)))

        return construct

    return wrap


def checking_result(real: Function) -> Function:
    def function(*values: Any, **named: Any) -> Any:
        check(path := real(*values, **named))
        return path

    return function


KEYFILE = methods("Keyfile", "__init__", checking("path"))

PATCHES: Patches = {
    # SDK 9 and 10, btcli 9 and turbobt.
    "bittensor_wallet": [methods("Wallet", "__init__", checking("path", "name")), KEYFILE],
    # SDK 11, whose `Wallet` constructs its key files.
    "bittensor.keyfiles": [KEYFILE],
    "bittensor.evm.keys": [imported("_evm_dir", checking_result)],
}
