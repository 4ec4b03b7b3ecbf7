"""Finds the commands of `send` in which a neuron's hotkey stands where its coldkey was probably meant."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from ._error_names import ErrorName

# The errors of a signer that has too little TAO.
CANNOT_PAY = {
    ErrorName.CANNOT_AFFORD_LOCK_COST,
    ErrorName.CANNOT_PAY_FEE,
    ErrorName.INSUFFICIENT_BALANCE,
    ErrorName.INSUFFICIENT_TAO_BALANCE,
    ErrorName.NOT_ENOUGH_BALANCE_TO_STAKE,
}

# The commands that a hotkey is meant to sign.
HOTKEY_COMMANDS = ("axon", "weights")

# The options whose account receives nothing.
OTHER_ROLES = ("-k", "--key", "--wallet-name", "-H", "--hotkey", "--origin-hotkey", "--dest-hotkey")

# By the name of an event: the field with the account that has received funds.
RECEIVER_FIELDS = {
    "BalanceSet": "who",
    "Funded": "account",
    "StakeTransferred": "destination_coldkey",
    "Transfer": "to",
}


def payer_in(words: Sequence[str]) -> str | None:
    """The key that a command names as its signer, unless that must be a hotkey."""
    if words and words[0] in HOTKEY_COMMANDS:
        return None

    for word, following in zip(words, [*words[1:], None]):
        if option := re.fullmatch(r"(?:-k=?|(?:--key|--wallet-name)(?:=|$))(.*)", word):
            return option[1] or following
    return None


def names_receiver(words: Sequence[str], account: str) -> bool:
    """Whether a command has this account, other than as its signer or as the hotkey that it acts on."""
    parts = [part for word in words for part in word.split("=", 1)]
    return any(part == account and option not in OTHER_ROLES for option, part in zip(parts, parts[1:]))


def receivers_in(receipt: Any) -> list[str]:
    """The addresses to which a transaction has given funds, each once."""
    events = (event for event in receipt["events"] if event["name"] in RECEIVER_FIELDS)
    return list(dict.fromkeys(event["fields"][RECEIVER_FIELDS[event["name"]]] for event in events))


def plain_name(neuron: Any) -> str:
    """The name in a neuron's record, without the netuid that it has if the neuron works on several subnets."""
    uri = re.fullmatch(r"//([^/]+)//hot", neuron["uri"])
    is_suffixed = uri and neuron["name"] == f"{uri[1]}-{neuron.get('netuid')}"
    return str(uri[1] if uri and is_suffixed else neuron["name"])
