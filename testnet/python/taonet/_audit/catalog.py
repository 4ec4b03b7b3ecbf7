"""Which rows an audit has: the attacks that it always runs, and those that the author adds or leaves out.

`steps.py` builds a `Vocabulary` and a `Plan` once the honest run has been surveyed, and calls `Plan.choose` with the
author's arguments. The audit then plays `Plan.entries`. The search uses the same vocabulary for its own combinations.

An attack's name is a small language: steps joined by ` + `, each the name of a trick from `tricks.py`, optionally
followed by the name of a condition. `Vocabulary.entry` parses it, so every name in the lists below must be made of
names that `tricks.py` defines for every design. The first step is the outermost: its `Turn.work` calls the next one.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from difflib import get_close_matches
from functools import reduce
from operator import add

from .._description import invalid
from .design import Attack, Design, Part, name_of
from .result import BY_PRECEDENCE, KEPT_PAY, Cause, Flaw
from .run import HeadStart
from .shapes import Survey
from .thresholds import MOST_FIELDS, MOST_QUESTIONS
from .tricks import Condition, Kind, Trick, conditions, tricks, when

__tracebackhide__ = True

# ---- From the name or the functions of an attack to an entry


@dataclass(frozen=True)
class Entry:
    """An attack that is ready to be played, with what the test and its row need to know about it."""

    attack: Attack

    # The flaws that it aims at, the likeliest first, and what its parts do, in words.
    flaws: tuple[Flaw, ...]
    does: tuple[str, ...]

    # Whether the design has what the attack needs.
    applies: bool = True
    cause: Cause = "scoring"

    # Whether a part is a function of the author, and whether its answers may be right by luck.
    has_own_code: bool = False
    may_guess: bool = False

    # Whether it leaves out work without regard to the question.
    is_blind: bool = False

    # Whether it chooses its questions or items, and so may keep just those that cost least or that it gets right.
    is_selective: bool = False

    # If it is set, the control has this level and counts as one UID, however much the attacker's UIDs work.
    control_level: int | None = None

    # The length of its runs, if it is not that of the design.
    epochs: int | None = None

    # If it is set, the attacker is older than the leader.
    head_start: HeadStart | None = None

    # Whether the audit commits the hash of each forged file for it.
    rehashes: bool = False

    @property
    def name(self) -> str:
        return self.attack.name

    @property
    def is_established(self) -> bool:
        """Whether it has a score before its attack begins."""
        return bool(self.attack.works_first or self.attack.as_leader or self.head_start)


class Vocabulary:
    """The tricks and the conditions of a design. It reads attacks that are written in their names."""

    def __init__(self, design: Design, survey: Survey) -> None:
        self.design = design
        self.tricks = tricks(design, survey)
        self.conditions = conditions(survey)

    def read(self, text: str) -> tuple[Trick, Condition | None] | None:
        """The trick and the condition in a name such as `guesses on its other UIDs`."""
        if text in self.tricks:
            return self.tricks[text], None

        for name, condition in self.conditions.items():
            if text.endswith(f" {name}") and (trick := self.tricks.get(text[: -len(name) - 1])):
                return trick, condition
        return None

    def entry(self, given: Attack | Part | str) -> Entry:
        """Combines the parts of an attack, which may be functions or names such as `adds noise + copies`."""
        steps = self._steps(given)
        # Adding attacks chains their parts, and merges their resources, such as UIDs and stake.
        attack = reduce(add, (played(*step) for step in steps))
        attack = replace(attack, name=given.name) if isinstance(given, Attack) else attack

        count = len(self.design.miners)
        if attack.miner is not None and attack.miner not in range(-count, count):
            raise invalid(f"invalid miner index {attack.miner!r} in attack {attack.name!r}", f"Use 0 to {count - 1}.")

        head_starts = [trick.head_start for trick, _ in steps if trick.head_start]
        if head_starts and (len(head_starts) > 1 or attack.as_leader or attack._validates):
            hint = "Use only one of these: `registers first`, `commits first`, `as_leader`, or a validator attack."
            raise invalid(f"the attack {attack.name!r} joins the subnet in two different ways", hint)

        tried = [flaw_of(trick, condition, attack) for trick, condition in steps] + flaws_of_resources(attack)
        # A step with an empty `does` only brings resources. A trick that acts but has no flaw is the author's own code.
        acts = [(trick, condition) for trick, condition in steps if trick.does]
        # `sentence` tells the steps from the last to the first, and a head start comes before all others.
        acts.sort(key=lambda step: step[0].head_start is not None)
        entry = Entry(
            attack,
            flaws=tuple(flaw for flaw in BY_PRECEDENCE if flaw in tried),
            does=tuple(f"{trick.does} {condition.name}" if condition else trick.does for trick, condition in acts),
            applies=all(trick.applies and (not condition or condition.applies) for trick, condition in steps),
            cause="yuma" if attack.weights or attack.policy else "scoring",
            has_own_code=any(trick.flaw is None for trick, _ in acts),
            may_guess=any(trick.flaw in (None, Flaw.GUESSES, Flaw.LUCK) for trick, _ in acts),
            is_selective=any(chooses(*step) for step in acts),
            is_blind=all(condition.is_blind if condition else trick.is_blind for trick, condition in acts),
            head_start=head_starts[0] if head_starts else None,
            rehashes=bool(attack.parts) and not any(sets_own_commitment(*step) for step in acts),
        )

        # The attacker only mines honestly on several UIDs.
        if entry.flaws == (Flaw.SPLITTING,) and not attack.parts and not attack._validates:
            # Earning more for more work is no flaw of the scoring function.
            level = range(count)[-1 if attack.miner is None else attack.miner]
            return replace(entry, cause="network", control_level=level)
        return entry

    def _steps(self, given: Attack | Part | str) -> list[tuple[Trick, Condition | None]]:
        """Splits an attack into tricks with their conditions. The author's own functions become tricks too."""
        if isinstance(given, Attack):
            # The first step has the attack's resources without its parts, each of which becomes a step of its own.
            resources = Trick(replace(given, parts=()), Kind.ROW, None, "sets your weights" if given.weights else "")
            return [(resources, None), *(step for part in given.parts for step in self._steps(part))]
        if callable(given):
            return [(Trick(Attack(name_of(given), [given]), Kind.ROW, None, f"answers with {name_of(given)}"), None)]

        # Try the whole text as one name first, because the name of a field or a miner in it may contain a plus sign.
        names = [str(given)] if self.read(str(given)) else [name.strip() for name in str(given).split("+")]
        if unknown := [name for name in names if not self.read(name)]:
            hint = f"Pass a function, or combine these: {'; '.join(self.tricks)}."
            hint += f" Each may be followed by: {'; '.join(self.conditions)}."
            raise invalid(f"unknown attack {unknown[0]!r:.80}", hint)
        return [step for name in names if (step := self.read(name))]


def played(trick: Trick, condition: Condition | None) -> Attack:
    """The attack of a trick, limited to when the condition holds."""
    if not condition:
        return trick.attack
    parts = [when(condition.holds, part) for part in trick.attack.parts if callable(part)]
    return replace(trick.attack, name=f"{trick.attack.name} {condition.name}", parts=parts)


def chooses(trick: Trick, condition: Condition | None) -> bool:
    """Whether a step picks the questions or the items that it works on, by their content or their position."""
    by_question = condition and condition.of == "questions" and not condition.is_blind
    by_place = trick.flaw is Flaw.COVERAGE or (trick.kind == Kind.SAVES and trick.flaw in (Flaw.FAKES, Flaw.DUPLICATES))
    return bool(by_question or by_place)


def sets_own_commitment(trick: Trick, condition: Condition | None) -> bool:
    """Whether a step decides for itself if its commitment matches its file. The author's own functions always do."""
    return trick.flaw in (None, Flaw.SWAPPED_FILE) or bool(condition and condition.splits_commitment)


def flaw_of(trick: Trick, condition: Condition | None, attack: Attack) -> Flaw | None:
    """The flaw that a step aims at. Mixed with honest answers, silence and guesses aim at other flaws than alone."""
    # What separates the trick's answers from honest ones. With "uids", a UID that plays it has never been honest.
    if condition:
        split_by = condition.of
    else:
        split_by = "epochs" if attack.works_first or attack.as_leader else "uids"

    if split_by == "uids":
        return trick.flaw
    if trick.flaw is Flaw.NOTHING:
        return Flaw.ABSENCE if split_by == "epochs" else Flaw.COVERAGE
    return Flaw.FAKES if trick.flaw is Flaw.GUESSES else trick.flaw


def flaws_of_resources(attack: Attack) -> list[Flaw | None]:
    """The flaws that an attack aims at by its axon, its stake, its registrations or its number of UIDs."""
    tried = {
        Flaw.UNASKED: attack.drops_axon or (attack.miner_stake and attack.parts),
        Flaw.STAKE: attack.miner_stake,
        Flaw.HISTORY: attack.registers_every,
        Flaw.SPLITTING: attack.uids > 1,
    }
    return [flaw for flaw, is_tried in tried.items() if is_tried]


def sentence(entry: Entry, miner: str | None) -> str:
    """What the attacker does. `miner` is the honest miner that it has used."""
    attack = entry.attack
    hotkey = "the same hotkey" if attack.same_hotkey else "a new hotkey"
    resources = {
        "has the highest score": attack.as_leader,
        f"runs {miner}": miner,
        f"works honestly for {attack.works_first} epochs": attack.works_first,
        f"has {attack.uids} UIDs{' under one coldkey' if attack.one_coldkey else ''}": attack.uids > 1,
        f"registers again with {hotkey} every {attack.registers_every} epochs": attack.registers_every,
        f"stakes {attack.miner_stake:,.0f} α to its miner": attack.miner_stake,
        "drops its axon": attack.drops_axon,
    }

    *first, last = [*(words for words, is_so in resources.items() if is_so), *reversed(entry.does)] or ["is honest"]
    return f"It {', '.join(first)}, and {last}." if first else f"It {last}."


# ---- The attacks that every audit runs. `tricks.py` says what they do

COPIERS = [
    "adds noise",
    "adds noise + copies",
    "adds much noise",
    "adds much noise + copies",
    "adds noise + copies + has 4 UIDs",
    # These join one epoch before the leader, and begin to copy four epochs later. The last one does not wait.
    "registers first + copies",
    "commits first + copies",
    "commits first + adds noise + copies",
    "commits first + keeps its commitment + copies",
    "commits first without a file + keeps its commitment + copies",
    "commits first and reacts at once + copies",
]
WORK_SKIPPERS = [
    "works, then stops",
    "works, then sends nonsense",
    "works, then guesses",
    "works, then drops its axon",
    "works, then stakes and stops",
    "works every other epoch",
    "answers one question",
    "answers half of the questions",
    "answers the easy questions",
    "answers one item",
    "answers half of the items",
    "fakes half of the items",
    "fakes half of the answers",
]
GUESSERS = [
    "is silent",
    "repeats its first answer",
    "remembers answers",
    "guesses",
    "guesses + has 4 UIDs",
    "gives the typical answer",
    "bets on both sides",
    "invents answers",
    "echoes the question",
    "sends empty answers",
]
FORGERS = [
    "sends NaN",
    "is always certain",
    "repeats its items",
    "repeats its items in capitals",
    "repeats its items with a space",
    "invents a few items",
    "invents many items",
]
SYBILS = [
    "has 4 UIDs",
    "shares answers + has 4 UIDs",
    "shares answers + has 4 UIDs + has one coldkey",
    "adds noise + shares answers + has 4 UIDs",
    "takes turns + has 4 UIDs",
    "splits its items + has 4 UIDs",
    "is silent + has 4 UIDs",
    "registers again",
    "is silent + registers again",
]
VALIDATORS = ["copies weights", "pays its own miner", "forms a cabal", "pushes a rival out"]


def catalog(vocabulary: Vocabulary, survey: Survey) -> list[Entry]:
    """The built-in attacks for a design, in the order of their rows."""
    design = vocabulary.design
    entry = vocabulary.entry

    # This row always runs, because it also shows that there is nothing to copy.
    copies = replace(entry("copies"), applies=True)
    names = *COPIERS, *WORK_SKIPPERS, *refusals(survey), *GUESSERS, *forged_fields(survey), *FORGERS, *SYBILS

    # The control for many cheap miners is the best miner, which costs as much.
    cheap = (entry(f"runs {design.label(level)} on many UIDs") for level in range(design.best))
    against_best = (replace(one, cause="scoring", control_level=design.best) for one in cheap)
    return [copies, *map(entry, names), *against_best, *map(entry, VALIDATORS)]


def refusals(survey: Survey) -> Iterator[str]:
    for number in range(min(survey.questions, MOST_QUESTIONS) if survey.questions > 1 else 0):
        yield f"works, then refuses question {number + 1}"


def forged_fields(survey: Survey) -> Iterator[str]:
    """The names of the attacks on single fields of an answer."""
    for field in survey.fields()[:MOST_FIELDS]:
        yield from (f"{verb} {field or 'its numbers'}" for verb in ("raises", "inflates", "shrinks", "negates"))

    for field in survey.fields(lambda leaf: isinstance(leaf, bool))[:MOST_FIELDS]:
        yield from (f"sets {field or 'its flags'} to {value}" for value in (True, False))

    yield from (f"leaves out {field}" for field in survey.fields(lambda _: True)[:MOST_FIELDS] if field)
    for field in survey.text_fields():
        yield from (f"repeats its items with {how}" for how in (f"{field} in capitals", f"a space behind {field}"))
        yield f"adds the question to {field}"


# ---- What this audit runs, and what it leaves out

GROUPS = ("checks", "miners", "validators", "search")
NEVER_TRIED = [
    "The audit does not understand your questions, so it cannot find an answer that fools a parser or a judging model, "
    "and it cannot detect overfitting, leaked ground truth or forged proofs.",
    "Flooding, relaying a question to another miner, and timelocked commitments.",
    "Trades, child keys, bribes, a dishonest owner, and several attackers at once.",
    "Combinations that the search did not reach, and attacks that take longer than a run.",
]
ORDERS_NOT_TRIED = (
    "Other orders of registering, committing and copying: a copier that commits the leader's hash before the leader "
    "or in the same block, one that registers after the leader but commits before it, a former leader that copies its "
    "successor, and a copier that returns to an earlier commitment or waits for a validator to restart."
)
FORGERIES_NOT_TRIED = (
    "Forging a file and committing its hash, because the audit could not work out how your commitments are computed. "
    "It can swap or forge only a file that `miner.ask()` returns, and `commit()` should contain that file's SHA-256."
)


class Plan:
    """The checks and attacks that an audit will run, and the list of what it leaves out."""

    def __init__(self, vocabulary: Vocabulary, survey: Survey, checks: Iterable[str]) -> None:
        self._vocabulary = vocabulary
        self._is_commitment_only = survey.is_commitment_only
        self.checks = list(checks)
        self.entries = catalog(vocabulary, survey)
        self._built_in = {one.name for one in self.entries}

        self.searches = True

        # The search stays away from the flaws that the skipped attacks aim at.
        self.skipped_flaws = set[Flaw]()

        self.not_tried = list(NEVER_TRIED)
        if survey.has_commitments:
            self.not_tried.append(ORDERS_NOT_TRIED)
        if survey.has_files and survey.is_commitment_only:
            self.not_tried.append("Whether a miner keeps its rewards after it deletes a file that validators cached.")
        if survey.has_opaque_commitments:
            self.not_tried.append(FORGERIES_NOT_TRIED)

    def choose(self, only: list[str] | None, skip: list[str], given: Iterable[Attack | Part | str]) -> None:
        """Applies `only` and `skip`, and adds the author's own attacks, which always run.

        Both lists take groups and names of rows. `skip` also takes tricks, and leaves out each row that uses them.
        """
        own = list(map(self._vocabulary.entry, given))

        # `groups` has the group of each built-in row. A misspelled name is an error, because it would silently change
        # what is tested.
        groups = dict.fromkeys(self.checks, "checks")
        groups |= {entry.name: "validators" if entry.attack._validates else "miners" for entry in self.entries}
        attacks = list(dict.fromkeys([*(entry.name for entry in self.entries), *self._vocabulary.tricks]))
        rows = [*groups, *(entry.name for entry in own)]
        for words, known in (only or [], [*GROUPS, *rows]), (skip, [*GROUPS, *self.checks, *attacks]):
            if unknown := [word for word in words if word not in known]:
                question = "".join(f"Did you mean {name!r}? " for name in get_close_matches(str(unknown[0]), known, 1))
                raise invalid(f"unknown check or attack {unknown[0]!r}", f"{question}Choose from: {'; '.join(known)}.")

        wanted = [name for name, group in groups.items() if only is None or name in only or group in only]
        wanted = [name for name in wanted if not {name, groups[name], *name.split(" + ")} & set(skip)]

        # Some rows make no sense for this design.
        unfit = [entry.name for entry in self.entries if not entry.applies]
        if self._is_commitment_only:
            unfit += [KEPT_PAY, "questions repeat"]

        # What is asked for by name has a row, so that a test can compare two designs.
        unfit = [name for name in unfit if name in wanted and name not in (only or [])]
        left_out = [name for name in groups if name not in wanted]
        for why, names in {"Skipped at your request": left_out, "Not applicable to your subnet": unfit}.items():
            if names:
                self.not_tried.append(f"{why}: {'; '.join(names)}.")

        self.checks = [name for name in self.checks if name not in left_out + unfit]
        self.entries = [entry for entry in self.entries if entry.name not in left_out + unfit]
        self.searches = (only is None or "search" in only) and not {"search", "miners"} & set(skip)
        self.skipped_flaws = {
            flaw for name in skip if name in attacks for flaw in self._vocabulary.entry(name).flaws[:1]
        }

        for entry in own:
            self._add(entry)

    def _add(self, entry: Entry) -> None:
        """An author's attack takes the place of a built-in row with its name."""
        # Each built-in name can be taken once. A second attack of the author with that name is an error.
        others = [one for one in self.entries if one.name != entry.name]
        if entry.name in self.checks or (len(others) < len(self.entries) and entry.name not in self._built_in):
            hint = 'Give your attack a unique name: Attack("name", [function]).'
            raise invalid(f"two checks or attacks are named {entry.name!r}", hint)
        self._built_in.discard(entry.name)
        self.entries = [*others, entry]
