"""What SDK 11 sends for a validator's scores (`_conform` in `bittensor/intents/weights.py`).

It omits the zeros. If no weight remains, or too few, it sends nothing, and the validator's older weights keep paying.
A `Sim` and the audit do the same with the result of a scoring function.
"""

from __future__ import annotations

from collections.abc import Collection

# The weight of the highest score.
MAX_WEIGHT = 65_535

PAY_NOBODY = "To pay nobody, put all weight on the UID of the subnet's owner."


def without_zeros(scores: Collection[tuple[int, float]]) -> list[tuple[int, float]]:
    """The scores whose weights are not rounded to 0."""
    highest = max((score for _, score in scores), default=0)
    return [(uid, score) for uid, score in scores if score and round(score / highest * MAX_WEIGHT)]


def as_sent(scores: Collection[tuple[int, float]], own_uid: int | None, minimum: int) -> list[tuple[int, float]]:
    """The scores that become weights. `minimum` is `min_allowed_weights`, which a sole weight for oneself ignores."""
    kept = without_zeros(scores)
    is_self_weight = len(scores) == 1 and any(uid == own_uid for uid, _ in scores)
    return kept if is_self_weight or len(kept) >= minimum else []


def why_unsent(scores: Collection[tuple[int, float]], minimum: int) -> str:
    """Continues "the last scores", for those of which nothing was sent."""
    effect = "so it set no new weights, and its older ones stay in effect."
    if not scores:
        return f"are empty, {effect} {PAY_NOBODY} To skip a round on purpose, return None."

    if count := len(without_zeros(scores)):
        cause = f"have only {count} above zero. SDK 11 does not send fewer than min_allowed_weights = {minimum}"
        return f"{cause}, {effect} Score more UIDs, such as the subnet's owner, or lower that parameter."
    return f"are all zero. SDK 11 does not send such weights, {effect} {PAY_NOBODY}"
