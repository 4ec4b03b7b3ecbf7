"""Decides which fields of a large answer get attacks of their own, and names what the audit's caps leave out.

Each field is forged in a few ways, in short runs without a chain. The fields that raise the forger's score most come
first, and then those that lower it most, because the scoring function at least reads them.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from typing import Any

from .contest import MAX_SEEDS
from .nonsense import Nonsense, Sender
from .repeats import all_arguments, arguments
from .run import Crash, Run
from .shapes import Survey, is_flag, is_number, is_text, replaced, scaled, without
from .thresholds import EPOCHS_OF_SURVEY, MOST_FIELDS, MOST_PROBED_FIELDS, MOST_QUESTIONS
from .world import Worlds

Change = Callable[[Any], Any]


def rank_fields(worlds: Worlds, survey: Survey) -> None:
    fields = survey.fields(lambda _: True)
    if len(fields) <= MOST_FIELDS:
        return

    def share_of_scores(change: Change) -> float | None:
        try:
            run = Run(worlds.off_chain(), MAX_SEEDS)
            sender = Sender(run, survey, is_newcomer=False)
            sender.nonsense = Nonsense(change, None, False)

            shares = 0.0
            for _ in range(EPOCHS_OF_SURVEY):
                sender.epoch()
                scores = run.last_scores()
                shares += scores.get(sender.name, 0) / (sum(scores.values()) or 1)
        except Crash:
            return None
        return shares if math.isfinite(shares) else None

    honest = share_of_scores(lambda answer: answer) or 0
    for field in fields[:MOST_PROBED_FIELDS]:
        # An exception counts like the loss of the whole score.
        gains = [round((share_of_scores(change) or 0) - honest, 9) for change in forgeries(survey, field)]
        survey.influence[field] = max([0, *gains]), -min([0, *gains])


def forgeries(survey: Survey, field: str) -> Iterator[Change]:
    values = survey.choices().get(field, [])
    changes = [scaled(factor, field) for factor in (0.01, 0.5, 1.3, 100, -1)]
    return filter(survey.is_changed_by, [*changes, *(replaced(value, field) for value in values), without(field)])


def beyond_caps(survey: Survey) -> Iterator[str]:
    """A sentence for each cap that applies to this design."""
    fields = survey.fields(lambda _: True)
    unforged = {field for kind in (is_number, is_flag, is_text) for field in survey.fields(kind)[MOST_FIELDS:]}
    unforged.update(list(survey.choices())[2 * MOST_FIELDS :])
    questions = [sample.question for sample in survey.samples]
    uncounted = {name for one in questions for name in all_arguments(one).keys() - arguments(one).keys()}

    for what, names in {
        "Forging these fields of an answer, which seemed to matter least": unforged,
        "Omitting, copying or corrupting these fields individually": set(fields[MOST_FIELDS:]),
        "Whether these fields affect the score": set(fields) - set(survey.influence or fields),
        "Whether the validator reuses values for these question arguments": uncounted,
    }.items():
        if names:
            yield f"{what}: {', '.join(sorted(names))}."

    if survey.questions > MOST_QUESTIONS:
        tried = [str(number + 1) for number in survey.distinct_questions()]
        spoiling = (
            f", and corrupting the answer to any one question except number {', '.join(tried)}"
            if survey.questions > len(tried)
            else ""
        )
        yield f"Refusing any one question beyond the first {MOST_QUESTIONS} of a round{spoiling}."
