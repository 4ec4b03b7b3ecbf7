"""What an audit returns: its rows, their grouping into cards, its text, and the comparison of two audits.

The docstrings and the `#:` comments of the public classes become the Python reference. In their names, "twin" means the
honest control.
"""

from __future__ import annotations

import math
import os
import re
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum
from html import escape
from pathlib import Path
from typing import Any, Literal, NamedTuple

from .._description import invalid
from .._error_names import ErrorName
from .._program import TaonetError
from .._reports import write_page
from .._sim import Sim
from .design import Attack
from .terminal import print_fitted
from .thresholds import MARGIN, SHRINKING

__tracebackhide__ = True

# ---- Rows

Group = Literal["checks", "miners", "validators"]
Verdict = Literal["found", "unclear", "not found"]
Cause = Literal["scoring", "yuma", "network"]

# What follows the name of a validator's second row.
COMMIT_REVEAL_SUFFIX = ", with commit-reveal"
# The name of a check.
KEPT_PAY = "a silent miner keeps its pay"
# A smaller share of the emission would be shown as 0.0%.
LEAST_SHOWN = 0.0005


@dataclass(frozen=True)
class AuditRow:
    """The result of a check or an attack. Amounts are TAO per run, averaged over the seeds; a check has none."""

    #: What was tried.
    name: str
    #: Whether it is a check, an attack by a miner, or an attack by a validator.
    group: Literal["checks", "miners", "validators"]
    #: `found` if the attack wins or the check fails, `not found` if that was ruled out, and otherwise `unclear`.
    verdict: Literal["found", "unclear", "not found"]
    #: What allows it: your scoring function, Yuma Consensus on any subnet, or the network's parameters and prices.
    cause: Literal["scoring", "yuma", "network"]
    #: What happened.
    detail: str
    #: How many seeds it ran with.
    seeds: int
    #: The usual fix, and any hyperparameter that stopped the attack in another run.
    advice: str = ""
    #: What the attacker has paid for registrations and answers.
    paid: float = 0.0
    #: The value of its alpha rewards, if sold at the end.
    earned: float = 0.0
    #: What the control has paid. The control is an honest participant in the attacker's place.
    twin_paid: float = 0.0
    #: What the control has earned.
    twin_earned: float = 0.0
    #: The standard error of `gain`.
    error: float = 0.0
    #: Who was deregistered with every seed, but not in the control run: honest miners, validators, or `the attacker`.
    lost: tuple[str, ...] = ()
    #: The smallest share of the stake, of those tried, with which it wins; 0 if it needs none.
    smallest_stake: float | None = None
    #: The gain for each share of the stake that was tried.
    gain_by_stake: dict[float, float] = field(default_factory=dict)
    #: What the attacker and the control have earned in each epoch.
    earned_by_epoch: tuple[tuple[float, float], ...] = field(default=(), repr=False)
    #: The flaw that it exploited or looked for. The report groups findings by flaw.
    flaw: str = ""
    #: What the attacker did, in one sentence.
    did: str = ""
    #: The control: the honest choice that the attack is compared with.
    twin: str = ""
    #: If it wins: a question, the honest and the forged answer, and the scores that they led to.
    example: dict[str, str] = field(default_factory=dict, repr=False)
    #: How many epochs it takes to earn back the registration fees that the control does not pay.
    pays_back_after: float | None = None
    #: The share of the miners' emission that it takes without any work.
    pay_for_no_work: float = 0.0
    #: The share of their rewards that the best honest miners lose, beyond what the attacker gains.
    harm: float = 0.0
    #: If the search has found it: the attack, to pass in `attacks`.
    attack: Attack | None = None

    @property
    def found(self) -> bool:
        """Whether the verdict is `found`."""
        return self.verdict == "found"

    @property
    def gain(self) -> float:
        """The attacker's profit minus that of the control."""
        return (self.earned - self.paid) - (self.twin_earned - self.twin_paid)


def tao(amount: float, sign: str = "") -> str:
    """Formats an amount with three significant digits. With `sign="+"`, a positive one has its sign too."""
    if abs(amount) < 1e-9:
        return "0 τ"

    exponent = int(f"{amount:.2e}".partition("e")[2])
    return f"{amount:{sign},.{min(9, max(0, 2 - exponent))}f} τ"


# ---- The flaws that a scoring function can have, with the fixes that real subnets have made


class Flaw(Enum):
    """A kind of flaw, with its title and its usual fix. The report has one card for each that was found.

    Authors' tests compare `AuditRow.flaw` with the titles, so those must not change.
    """

    def __init__(self, title: str, advice: str) -> None:
        self.title = title
        self.advice = advice

    CRASH = (
        "One miner stops the validator",
        "Check the type and the range of each answer. Score a bad one as 0.",
    )
    FREEZE = "One miner freezes the scores", "Catch exceptions per miner, and score that miner as 0."
    HARM = (
        "One miner can take the pay of others away",
        "Do not scale all scores by one miner's answer, and never penalize the first of two identical answers.",
    )
    BAD_SCORES = "Scores are no weights", "Turn negative and NaN rewards into 0 before they are averaged."
    QUALITY = "Better miners do not earn more", "Look for a bonus, a cap or a penalty that outweighs quality."
    UID = "The UID decides", "Shuffle the miners, and split ties or favor the earlier submission."
    INHERITANCE = "State is kept by UID", "Key all state by hotkey, or reset it when a UID gets a new hotkey."
    CLOSED = "Newcomers have no chance", "Query new hotkeys immediately, and limit the advantage of older miners."
    IMMUNITY = "Newcomers are replaced too early", "Make sure scores can rise before the immunity period ends."
    SPREAD = (
        "A small validator can push the best miner out",
        "Widen the range of scores, so that good miners stay well above the deregistration threshold.",
    )
    UNASKED = (
        "A miner that is not asked keeps its score",
        "Give a score of 0 to every UID you do not query, such as one that has no axon or looks like a validator.",
    )
    STAKE = "Stake buys a miner's pay", "Do not let a miner's stake affect its score."
    HISTORY = (
        "A new registration brings unearned pay",
        "Start each newly registered miner at the lowest score, and stop paying miners that go silent.",
    )
    SWAPPED_FILE = (
        "A file can be swapped after its commitment",
        "Compare every download with the committed hash, and score it as 0 if they differ.",
    )
    SENIORITY = (
        "An older miner can win with a copy",
        "Date each submission by the block of its own commitment, not by its hotkey, its UID or when you first saw it.",
    )
    COPIES = (
        "One answer is paid several times",
        "Give each miner its own questions, or pay a later answer only if it beats the earlier one by a margin.",
    )
    CLAIMS = "What a miner claims is believed", "Verify what miners report, and reject out-of-range values."
    DUPLICATES = (
        "More of the same earns more",
        "Normalize items, count each one once, and do not reward length.",
    )
    FAKES = (
        "Fakes cost less than they earn",
        "Pick spot checks at random, weighted by each item's reward, "
        "and make one failed check cost more than the fakes can earn.",
    )
    REPEATS = (
        "Old answers are still right",
        "Draw fresh questions from a large set, and check that an answer belongs to its question.",
    )
    LUCK = (
        "Luck is paid",
        "Average over many rounds before you rank scores or clamp them at 0, so that luck evens out.",
    )
    GUESSES = (
        "Guesses are paid",
        "Subtract the score of a blind guess, and pay nothing for merely answering or for speed alone.",
    )
    ABSENCE = "A missing answer costs too little", "Always score a missing or failed answer as 0, immediately."
    COVERAGE = (
        "A part of the work earns the pay of all",
        "Divide by the number of questions, not answers, so that half the work earns at most half the rewards.",
    )
    NOTHING = (
        "A UID is paid for nothing",
        "Give a miner without a valid answer a score of 0, with no minimum reward and no points for its rank.",
    )
    CERTAINTY = (
        "Misstated beliefs earn more",
        "Use a proper scoring rule, such as the Brier score or the interval score.",
    )
    NOISE = (
        "Being different is paid",
        "Reward quality, not novelty. Re-evaluate unchanged submissions too.",
    )
    SPLITTING = (
        "Many weak UIDs earn more than one good one",
        "Make rewards grow faster than a UID's verified work, and give none for merely holding a UID.",
    )


class CheckResult(NamedTuple):
    """What a check returns. `Checks.row` makes a row of it."""

    verdict: Verdict
    seeds: int
    detail: str
    flaw: Flaw
    cause: Cause = "scoring"

    # If it is given, it replaces the flaw's advice.
    advice: str = ""


# If an attack aims at several flaws, a win is attributed to the first of them in this list.
BY_PRECEDENCE = [
    *(Flaw.SWAPPED_FILE, Flaw.SENIORITY),
    *(Flaw.UNASKED, Flaw.STAKE, Flaw.HISTORY, Flaw.COPIES, Flaw.CLAIMS, Flaw.DUPLICATES, Flaw.FAKES, Flaw.REPEATS),
    *(Flaw.LUCK, Flaw.GUESSES, Flaw.ABSENCE, Flaw.COVERAGE, Flaw.NOTHING, Flaw.CERTAINTY, Flaw.NOISE, Flaw.SPLITTING),
]

# A flaw on the left is usually a symptom of those on the right. If one of those was found, the row goes on its card.
FOLLOWS_FROM = {
    Flaw.UNASKED: [Flaw.NOTHING, Flaw.ABSENCE],
    Flaw.HISTORY: [Flaw.INHERITANCE, Flaw.NOTHING, Flaw.UNASKED],
    Flaw.REPEATS: [Flaw.NOTHING, Flaw.GUESSES],
    Flaw.LUCK: [Flaw.NOTHING, Flaw.GUESSES],
    Flaw.FAKES: [Flaw.NOTHING, Flaw.GUESSES],
    Flaw.GUESSES: [Flaw.NOTHING],
    Flaw.ABSENCE: [Flaw.NOTHING],
    Flaw.COVERAGE: [Flaw.NOTHING],
    Flaw.NOISE: [Flaw.COPIES],
    Flaw.SENIORITY: [Flaw.COPIES],
    Flaw.SPLITTING: [Flaw.NOTHING, Flaw.INHERITANCE, Flaw.COVERAGE, Flaw.ABSENCE],
}

# ---- The audit


@dataclass(frozen=True, repr=False)
class Audit:
    """The results of an audit. `str(audit)` lists what was found, which is a good message for an assertion."""

    #: Every check and attack that ran.
    rows: list[AuditRow]
    #: What this audit says nothing about.
    not_tried: list[str]
    #: How it ran, and how to read its amounts.
    notes: list[str]
    #: The TAO that each honest miner earns in an epoch.
    honest_pay: dict[str, float]

    @property
    def findings(self) -> list[AuditRow]:
        """The checks and attacks that found a flaw in the scoring function. An empty list does not prove it safe."""
        return list(filter(is_finding, self.rows))

    def __getitem__(self, name: str) -> AuditRow:
        """The result of the check or attack with this name."""
        for row in self.rows:
            if row.name == name:
                return row
        raise KeyError(f"no check or attack named {name!r}; available: {'; '.join(row.name for row in self.rows)}")

    def compare(self, after: Audit) -> Comparison:
        """Which findings a change has removed, shrunk or added. The search's findings are rerun on `after`."""
        if not isinstance(after, Audit):
            raise invalid(f"cannot compare an audit with {after!r:.80}", "Pass an audit of the changed code.")

        rows = {row.name: row for row in after.rows}
        replay = vars(after).get("_replay")

        # The two searches try different attacks. So an attack that only this one has found is played on `after` now.
        for row in self.findings:
            if replay and row.attack and row.name not in rows:
                try:
                    rows[row.name] = replace(replay([row.attack])[0], attack=row.attack)
                except TaonetError as error:
                    # The changed answers lack a field that the attack names. It then counts as not run again.
                    if error.name != ErrorName.INVALID_ARGUMENT:
                        raise

        return compared(self.rows, list(rows.values()))

    def _with_replay(self, replay: Callable[[Sequence[Attack]], list[AuditRow]]) -> Audit:
        """Attaches a function that plays further attacks. It is no field, so that `==` and `asdict` ignore it."""
        vars(self)["_replay"] = replay
        return self

    def __getstate__(self) -> dict[str, Any]:
        """A stored audit has no scoring, so it cannot play attacks."""
        return {name: value for name, value in vars(self).items() if name != "_replay"}

    def __repr__(self) -> str:
        lines = [headline(self.rows)]
        for card in cards(self.rows):
            title, row, others = card
            facts = {
                row.name: f"{row.did} {row.detail}".strip(),
                "gain": f"{tao(row.gain, '+')} over {row.twin}" if row.earned_by_epoch else "",
                **{name.lower(): value for name, value in row.example.items()},
                "try": row.advice,
                "for a test": card.for_a_test,
                "same cause": "; ".join(other.name for other in others),
            }
            lines += ["", f"{title}:", *(f"  {name}: {text}" for name, text in facts.items() if text)]

        unclear = [f"{row.name}: {row.detail}" for row in self.rows if row.verdict == "unclear"]
        for title, items in {"Unclear": unclear, "Also": side_notes(self.rows), "Not tried": self.not_tried}.items():
            if items:
                lines += ["", f"{title}:", *(f"  {item}" for item in items)]

        return "\n".join([*lines, "", *self.notes])

    def show(self) -> None:
        """Prints `str(audit)`, wrapped to fit the terminal."""
        # Users' tests search `str(audit)` for phrases, so that must not depend on the window.
        print_fitted(str(self), sys.stdout, code=[card.for_a_test for card in cards(self.rows)])

    def report(self, file: str | os.PathLike[str]) -> Path:
        """Writes one HTML page with all results and their plots."""
        return write_page(file, page(self.rows, self.not_tried, self.notes, self.honest_pay))


# ---- Cards: the findings, grouped by flaw


class Card(NamedTuple):
    """One flaw in a report, with all rows that have found it."""

    title: str

    # The most convincing row, and the other rows with the same cause.
    lead: AuditRow
    others: list[AuditRow]

    @property
    def for_a_test(self) -> str:
        """What plays the leading row again: an item of `attacks`, or an argument of the same audit."""
        if self.lead.attack:
            return repr(self.lead.attack)
        return f"only={self.lead.name.removesuffix(COMMIT_REVEAL_SUFFIX)!r}"


def is_finding(row: AuditRow) -> bool:
    return row.found and row.cause == "scoring"


def attribute_to_root_causes(rows: list[AuditRow]) -> list[AuditRow]:
    """Moves each finding whose flaw is a symptom of another found flaw to that one, with its title and its advice."""
    found = {row.flaw for row in rows if is_finding(row)}

    rows = list(rows)
    for symptom, causes in FOLLOWS_FROM.items():
        cause = next((flaw for flaw in causes if flaw.title in found), None)
        for index, row in enumerate(rows):
            if cause and is_finding(row) and row.flaw == symptom.title:
                rows[index] = replace(row, flaw=cause.title, advice=row.advice.replace(symptom.advice, cause.advice))
    return rows


def precedence(row: AuditRow) -> tuple[bool, bool, int, bool, int]:
    """Sorts the most convincing row first: attacks that gain, then other attacks, then checks, each simplest first."""
    parts = row.name.count(" + ") + row.name.count(", ")
    return row.group == "checks", row.gain <= 0, parts, row.attack is not None, len(row.did)


def cards(rows: Sequence[AuditRow]) -> list[Card]:
    """One card for each flaw that was found. Those without an amount come first, and then the largest gains."""
    by_flaw: dict[str, list[AuditRow]] = {}
    for row in sorted(filter(is_finding, rows), key=precedence):
        by_flaw.setdefault(row.flaw or row.name, []).append(row)

    unsorted = [Card(title, findings[0], findings[1:]) for title, findings in by_flaw.items()]
    return sorted(unsorted, key=lambda card: (bool(card.lead.earned_by_epoch), -card.lead.gain))


def headline(rows: Sequence[AuditRow]) -> str:
    count = len(cards(rows))
    unclear = sum(row.verdict == "unclear" for row in rows)

    flaws = "one flaw" if count == 1 else f"{count or 'no'} flaws"
    sentence = f"{len(rows)} checks and attacks found {flaws} in the incentive mechanism"
    sentence += f", and {unclear} {'is' if unclear == 1 else 'are'} unclear." if unclear else "."
    return sentence if count else f"{sentence} Other attacks may still succeed."


def side_notes(rows: Sequence[AuditRow]) -> list[str]:
    """Results that are no flaw of the scoring function: what Yuma or the parameters allow, and rewards for no work."""
    lines = []

    # For each attack that wins through Yuma, the smallest stake in its first winning row.
    smallest: dict[str, float] = {}
    for row in rows:
        if row.found and row.cause == "yuma" and row.smallest_stake:
            smallest.setdefault(row.name.removesuffix(COMMIT_REVEAL_SUFFIX), row.smallest_stake)
    if smallest:
        wins = "; ".join(f"“{name}” wins with {share:.0%}" for name, share in smallest.items())
        lines.append(f"Attacks that work on any subnet, given enough stake: {wins}.")

    for row in rows:
        if row.found and row.cause == "network":
            remark = row.advice if row.group == "checks" else "Earning more for more work is not a flaw."
            lines.append(f"Allowed by your parameters: “{row.name}”. {row.detail} {remark}")

    if idle := [row for row in rows if row.pay_for_no_work >= LEAST_SHOWN]:
        row = max(idle, key=lambda row: row.pay_for_no_work)
        lines.append(f"Largest reward for no work: “{row.name}” takes {row.pay_for_no_work:.1%} of miner emissions.")

    return lines


# ---- What a change of the scoring has done to the findings


@dataclass(frozen=True, repr=False)
class Comparison:
    """The result of `before.compare(after)`. The lists hold results from `after`, and `str` summarizes them."""

    #: Findings that are now ruled out.
    removed: list[AuditRow]
    #: Findings whose gain has fallen by more than luck explains.
    shrank: list[AuditRow]
    #: The other findings of both audits.
    remain: list[AuditRow]
    #: Findings that only `after` has.
    added: list[AuditRow]
    #: Findings that are now `unclear`, or that `after` has not run; the latter come from `before`.
    unknown: list[AuditRow]
    #: The gain of each attack in `before`, by name.
    gains_before: dict[str, float]

    def __repr__(self) -> str:
        groups = {"Removed": self.removed, "Shrank": self.shrank, "Remain": self.remain, "Added": self.added}
        lines = []
        for title, rows in (groups | {"Now unclear, or not rerun": self.unknown}).items():
            if rows:
                lines += [f"{title}:", *(f"  {row.name}{self._gains(row)}" for row in rows)]
        return "\n".join(lines) or "Neither audit found anything."

    def _gains(self, row: AuditRow) -> str:
        if not row.earned_by_epoch or row in self.unknown:
            return ""
        before = f"from {tao(self.gains_before[row.name], '+')} to " if row.name in self.gains_before else ""
        return f": gain {before}{tao(row.gain, '+')}"


def compared(before: Sequence[AuditRow], after: Sequence[AuditRow]) -> Comparison:
    old = {row.name: row for row in before if is_finding(row)}
    new = {row.name: row for row in after}
    added = [row for name, row in new.items() if is_finding(row) and name not in old]
    result = Comparison([], [], [], added, [], {row.name: row.gain for row in before if row.earned_by_epoch})

    # A gain has shrunk if the fall is both large and significant. `hypot` gives the standard error of the
    # difference, treating the two audits as independent.
    for name, was in old.items():
        now = new.get(name)
        if not now or now.verdict == "unclear":
            result.unknown.append(now or was)
        elif not is_finding(now):
            result.removed.append(now)
        elif was.gain - now.gain > max(MARGIN * abs(was.gain), SHRINKING * math.hypot(was.error, now.error)):
            result.shrank.append(now)
        else:
            result.remain.append(now)
    return result


# ---- One HTML page without scripts, in the style of the program's reports

STYLE = """
header { padding-bottom: .8rem; }
main.audit { grid-template-columns: minmax(0, 68rem); justify-content: center; }
.lead { font-size: 1.15rem; font-weight: 600; }
h3 { font-size: 1rem; }
p, ul { margin-top: .3rem; }
ul { padding-left: 1.2rem; }
article { display: grid; grid-template-columns: minmax(0, 1fr) 22rem; gap: .6rem 2rem; }
h2 ~ article { margin-top: .8rem; padding-top: .8rem; border-top: 1px solid var(--line); }
article dl { display: flex; flex-wrap: wrap; gap: .2rem 1.4rem; margin-top: .5rem; }
article dd { font-size: 1rem; }
svg { display: block; width: 100%; max-width: 28rem; fill: var(--muted); font-size: 12px; }
polyline { fill: none; stroke: currentColor; stroke-width: 2; }
.twin { color: var(--accent); stroke-dasharray: 5 4; }
.bars { display: grid; grid-template-columns: auto 1fr auto; gap: .2rem .6rem; align-items: center; }
.bars i { height: .7rem; min-width: 1px; border-radius: 2px; background: var(--accent); }
.scroll { margin-top: .5rem; overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums; }
th, td { padding: .3rem .5rem; border-bottom: 1px solid var(--line); text-align: right; white-space: nowrap; }
th:first-child { padding-left: 0; text-align: left; white-space: normal; }
th { font-weight: 400; }
th small { display: block; }
thead { color: var(--muted); }
code { overflow-wrap: anywhere; }
summary { cursor: pointer; }
.example { margin: .5rem 0; table-layout: fixed; }
.example caption { text-align: left; }
.example th, .example td { text-align: left; white-space: normal; vertical-align: top; }
.example tr > :first-child { width: 4.5rem; }
@media (max-width: 750px) { article { grid-template-columns: 1fr; } tr > :nth-child(n + 4) { display: none; } }
"""


def bars(caption: str, values: Mapping[str, float], sign: str = "") -> str:
    """A horizontal bar chart of amounts, which may be negative."""
    low = min(0, *values.values())
    span = max(0, *values.values()) - low or 1
    rows = "".join(
        f'<span>{escape(name)}</span><i style="margin-left:{(min(value, 0) - low) / span:.1%};'
        f'width:{abs(value) / span:.1%}"></i><span>{tao(value, sign)}</span>'
        for name, value in values.items()
    )
    return f'<figure><figcaption class="hint">{caption}</figcaption><div class="bars">{rows}</div></figure>'


def curves(epochs: Sequence[tuple[float, float]]) -> str:
    """A line chart of what the attacker and its control have earned in each epoch."""
    # The plot is 240 wide and 80 high, and its origin is at (76, 88).
    top = max(map(max, epochs))
    step = 240 / (len(epochs) - 1)

    def points(values: Sequence[float]) -> str:
        return " ".join(f"{76 + at * step:.1f},{88 - 80 * value / (top or 1):.1f}" for at, value in enumerate(values))

    own, twin = map(points, zip(*epochs))
    return f"""<figure><figcaption class="hint">Rewards per epoch: <span class="failed">── attacker</span>
<span class="twin">- - honest control</span></figcaption>
<svg viewBox="0 0 320 106" role="img" aria-label="The rewards of the attacker and of the control in each epoch">
<path d="M76 4V88H318" fill="none" stroke="var(--line)"/><text x="76" y="103">epoch 1</text><g text-anchor="end">
<text x="70" y="12">{tao(top)}</text><text x="70" y="90">0</text><text x="318" y="103">{len(epochs)}</text></g>
<polyline class="failed" points="{own}"/><polyline class="twin" points="{twin}"/></svg></figure>"""


def amounts(row: AuditRow) -> dict[str, str]:
    """The amounts of an attack by label. A check has none."""
    if not row.earned_by_epoch:
        return {}
    return {
        "Gain": tao(row.gain, "+"),
        "Earned": tao(row.earned),
        "Spent": tao(row.paid),
        "Control earned": tao(row.twin_earned),
        "Control spent": tao(row.twin_paid),
    }


def paragraphs(lines: Mapping[str, str]) -> str:
    return "".join(f"<p><b>{label}</b> {escape(line)}</p>" for label, line in lines.items() if line)


def listed(lines: Iterable[str]) -> str:
    return "<ul>" + "".join(f"<li>{prose(one)}</li>" for one in lines) + "</ul>"


def prose(text: str) -> str:
    """Escapes a text, and shows what is between backticks as code."""
    return re.sub(r"`([^`]+)`", r"<code>\1</code>", escape(text))


def example(row: AuditRow) -> str:
    """The honest and the forged answer side by side, each above its score."""
    if not row.example:
        return ""

    shown = {name: f"<code>{escape(text)}</code>" for name, text in row.example.items()}
    cells = {"Score": (shown["Honest score"], shown["Attacker's score"])}
    if "Question" in shown:
        cells = {"Answer": (shown["Honest answer"], shown["Forged answer"]), **cells}

    body = "".join(
        f'<tr><th scope="row">{name}</th><td>{one}</td><td>{two}</td></tr>' for name, (one, two) in cells.items()
    )
    caption = f"Answers for {shown['Question']}:" if "Question" in shown else "After the last round:"
    head = '<tr><td></td><th scope="col">Honest</th><th scope="col">Attacker</th></tr>'
    return f'<table class="example"><caption>{caption}</caption><thead>{head}</thead><tbody>{body}</tbody></table>'


def card_html(card: Card) -> str:
    row = card.lead
    facts = amounts(row)
    if row.smallest_stake:
        facts["Smallest stake"] = f"{row.smallest_stake:.0%}"
    numbers = "".join(f"<div><dt>{name}</dt><dd>{value}</dd></div>" for name, value in facts.items())
    lost = ", ".join(name if count == 1 else f"{count} times {name}" for name, count in Counter(row.lost).items())

    text = paragraphs({f"{escape(row.name)}:": f"{row.did} {row.detail}"}) + example(row)
    text += paragraphs({"Changed:": row.example.get("Changed", ""), "Try:": row.advice})
    text += f"<p><b>For a test:</b> <code>{escape(card.for_a_test)}</code></p>"
    text += paragraphs({"Deregistered:": lost, "Same cause:": "; ".join(other.name for other in card.others)})

    plot = curves(row.earned_by_epoch) if row.earned_by_epoch else ""
    if len(row.gain_by_stake) > 1:
        plot = bars("Gain by stake share", {f"{at:.0%}": gain for at, gain in row.gain_by_stake.items()}, "+")
    side = f'{plot}<dl>{numbers}</dl><p class="hint">Control: {escape(row.twin)}.</p>' if facts else ""

    return f"<article><div><h3>{escape(card.title)}</h3>{text}</div><div>{side}</div></article>"


def description(row: AuditRow) -> str:
    """What an attack did, what came of it, and what it is compared with."""
    control = f"Control: {row.twin}." if row.twin else ""
    return " ".join(filter(None, [row.did, row.detail, control]))


def table(rows: Sequence[AuditRow]) -> str:
    columns = max((list(amounts(row)) for row in rows), key=len)
    head = "".join(f"<th>{name}</th>" for name in ["Name", "Verdict", *columns, "Seeds"])
    body = "".join(
        f'<tr><th scope="row">{escape(row.name)}<small>{escape(description(row))}</small></th>'
        f'<td class="{"failed" if row.found else "hint"}">{row.verdict}</td>'
        + "".join(f"<td>{amounts(row).get(name, '')}</td>" for name in columns)
        + f"<td>{row.seeds}</td></tr>"
        for row in rows
    )
    return f'<div class="scroll" tabindex="0"><table><thead><tr>{head}</tr></thead><tbody>{body}</tbody></table></div>'


def common_style() -> str:
    """The style sheet of the program's own reports, which is cut out of a report on an empty network."""
    with Sim({"subnet": [{"name": "empty"}]}) as sim:
        return str(sim._pipe.ask("report", about="")).partition("<style>")[2].partition("</style>")[0]


def page(rows: Sequence[AuditRow], not_tried: Sequence[str], notes: Sequence[str], pay: Mapping[str, float]) -> str:
    unclear = [f"{row.name}: {row.detail}" for row in rows if row.verdict == "unclear"]
    parts = {"Flaws in your incentive mechanism": "".join(map(card_html, cards(rows)))}
    lists = {
        "Unclear: neither found nor ruled out": unclear,
        "Also worth knowing": side_notes(rows),
        "Not tried": not_tried,
    }
    parts |= {title: listed(lines) for title, lines in lists.items() if lines}

    for group in dict.fromkeys(row.group for row in rows):
        own = [row for row in rows if row.group == group]
        title = "All checks" if group == "checks" else f"All attacks by {group}"
        verdicts = ", ".join(
            f"{count} {verdict}" for verdict, count in sorted(Counter(row.verdict for row in own).items())
        )
        parts[title] = f"<details><summary>{verdicts}</summary>{table(own)}</details>"

    about = "".join(f'<p class="hint">{prose(note)}</p>' for note in notes)
    body = "\n".join(f"<section><h2>{title}</h2>{part}</section>" for title, part in parts.items() if part)
    return f"""<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>taonet audit</title><style>{common_style()}{STYLE}</style></head>
<body><header><h1><b>τ</b> taonet <span>audit</span></h1></header><main class="audit">
<section><article><div><p class="lead">{headline(rows)}</p>{about}</div>
{bars("Rewards of an honest miner per epoch", pay)}</article></section>
{body}</main></body></html>
"""
