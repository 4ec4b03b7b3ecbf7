"""The rows of an audit."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from .attack import Attack

Group = Literal["checks", "miners", "validators"]
Verdict = Literal["found", "unclear", "not found"]
Cause = Literal["scoring", "yuma", "network"]
# What follows the name of a validator's second row.
HIDDEN = ", with commit-reveal"
# A smaller share of the emission would be shown as 0.0%.
LEAST_SHOWN = 0.0005


@dataclass(frozen=True)
class AuditRow:
    """A check or an attack. Amounts are TAO in one run, as the mean over the seeds; a check has none."""

    #: What was tried.
    name: str
    #: Who has tried it.
    group: Literal["checks", "miners", "validators"]
    #: `found` if the attack wins or the check fails, `not found` if that was ruled out, and otherwise `unclear`.
    verdict: Literal["found", "unclear", "not found"]
    #: What allows it: your scoring, Yuma on every subnet, or the network's parameters and prices.
    cause: Literal["scoring", "yuma", "network"]
    #: What has happened.
    detail: str
    #: How many seeds it ran with.
    seeds: int
    #: The usual fix, and the hyperparameter that has helped in another run.
    advice: str = ""
    #: What the attacker has paid for registrations and answers.
    paid: float = 0.0
    #: The alpha that it has received, if sold at the end.
    earned: float = 0.0
    #: What its honest twin has paid.
    twin_paid: float = 0.0
    #: What its honest twin has earned.
    twin_earned: float = 0.0
    #: The standard error of `gain`.
    error: float = 0.0
    #: Who has lost a UID with every seed, but not beside the twin: honest miners, validators, or `the attacker`.
    lost: tuple[str, ...] = ()
    #: The smallest share of the stake, of those tried, with which it wins; 0 if it needs none.
    smallest_stake: float | None = None
    #: The gain for each share of the stake that was tried.
    gain_by_stake: dict[float, float] = field(default_factory=dict)
    #: What the attacker and its twin have earned in each epoch.
    earned_by_epoch: tuple[tuple[float, float], ...] = field(default=(), repr=False)
    #: The hole in the scoring that it has won through or looked for. Rows with the same flaw share a card.
    flaw: str = ""
    #: What the attacker did, in one sentence.
    did: str = ""
    #: The honest choice that it is compared with.
    twin: str = ""
    #: If it wins: a question, the honest and the forged answer, and the scores of the twin and the attacker after it.
    example: dict[str, str] = field(default_factory=dict, repr=False)
    #: The epochs after which it has earned back the price of the UIDs that its twin does not need.
    pays_back_after: float | None = None
    #: The share of the miners' emission that it takes without any work.
    pay_for_no_work: float = 0.0
    #: The share of their pay that the best honest miners lose, beyond what the attacker gains.
    harm: float = 0.0
    #: If the search has found it: the attack, to pass in `attacks`.
    attack: Attack | None = None

    @property
    def found(self) -> bool:
        """Whether the verdict is `found`."""
        return self.verdict == "found"

    @property
    def gain(self) -> float:
        """The attacker's profit less that of its twin."""
        return (self.earned - self.paid) - (self.twin_earned - self.twin_paid)


def tao(amount: float, sign: str = "") -> str:
    """An amount with three digits that count."""
    if abs(amount) < 1e-9:
        return "0 τ"
    exponent = int(f"{amount:.2e}".partition("e")[2])
    return f"{amount:{sign},.{min(9, max(0, 2 - exponent))}f} τ"
