"""Turns the author's network into the full subnet of an audit."""

from __future__ import annotations

from typing import Any

from .._description import entries, invalid, names_of
from .design import Design
from .world import CHALLENGER

# So much alpha that the pay of a run hardly moves the shares of the stake.
STAKE = 1_000_000


def audited(description: dict[str, Any], netuid: int | None) -> dict[str, Any]:
    """The subnet that names this netuid, or the first. No program runs on the others."""
    __tracebackhide__ = True
    subnets = description.get("subnet")
    if not isinstance(subnets, list) or not subnets or not all(isinstance(one, dict) for one in subnets):
        raise invalid("the network has no list of subnets", 'The smallest network is {"subnet": [{"name": "mine"}]}.')
    chosen: list[dict[str, Any]] = [one for one in subnets if netuid in (None, one.get("netuid"))]
    if not chosen:
        raise invalid(f"no subnet of the network names the netuid {netuid}", "Give your subnet the key `netuid`.")
    for _, entry in (pair for subnet in subnets if subnet is not chosen[0] for pair in entries(subnet)):
        if entry.pop("function", None) or entry.get("command"):
            entry["command"] = False
    return chosen[0]


def fill(subnet: dict[str, Any], design: Design, share: float) -> tuple[list[str], list[str]]:
    """Replaces a subnet's miners. Returns the names of the validators and of the new miners."""
    __tracebackhide__ = True
    validators, kept = [], []
    for role, entry in entries(subnet):
        bare = {key: value for key, value in entry.items() if key not in ("command", "function", "policy", "sdk")}
        is_owner = subnet.get("owner", "owner") in (entry.get("name"), entry.get("coldkey"))
        if role == "validator":
            validators.append(bare)
        elif is_owner or entry.get("command") is False:
            kept.append(bare | {"command": False})
    missing = (3 if share else 1) - sum(len(names_of(one)) for one in validators)
    validators += [{"name": f"honest-validator-{at}", "stake": STAKE} for at in range(missing)]
    if share:
        each = round(STAKE * (1 - share) / sum(len(names_of(one)) for one in validators))
        validators = [one | {"stake": each, "root": 0} for one in validators]
        validators.append({"name": CHALLENGER, "stake": round(STAKE * share)})
    if (market := subnet.get("market")) is True or isinstance(market, dict):
        # Everybody keeps the pay until the end, so that an attacker and its twin sell at the same price.
        subnet["market"] = (market if isinstance(market, dict) else {}) | {"miners_sell": "0%", "validators_sell": "0%"}
    params = subnet.setdefault("params", {})
    size = int(params.get("max_allowed_uids", 64)) if design.neurons is None else design.neurons
    others = sum(len(names_of(one)) for one in validators + kept)
    # The validators that an attack with stake adds take the places of miners.
    least = others + max(8, 2 * len(design.miners)) + (0 if share else 3)
    if not isinstance(size, int) or not least <= size <= 256:
        raise invalid(f"the audit cannot run on a subnet of {size!r} neurons", f"Pass neurons={least} to 256.")
    params["max_allowed_uids"] = size
    miners = {"name": "miner", "count": size - others}
    subnet.update(validators=validators, miners=[*kept, miners])
    return [name for one in validators for name in names_of(one)], names_of(miners)
