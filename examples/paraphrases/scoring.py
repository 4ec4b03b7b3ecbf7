"""The task and its rewards. Miners match eight sentences with their paraphrases, which the validator makes up."""

import random
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar

# A sentence has one pair of each row. The two words of a pair mean the same.
WORDS = [
    [pair.split("/") for pair in row.split()]
    for row in [
        "doctor/physician lawyer/attorney child/kid teacher/instructor writer/author "
        "thief/burglar cook/chef student/pupil king/monarch sailor/seaman",
        "bought/purchased repaired/fixed cleaned/washed found/discovered destroyed/wrecked "
        "hid/concealed chose/selected inspected/examined lifted/raised lost/misplaced",
        "car/automobile sofa/couch bike/bicycle ship/boat rug/carpet "
        "photo/picture gift/present rock/stone cup/mug plane/aircraft",
    ]
]
SENTENCES = 8
# The part of a miner's average that one round replaces.
ALPHA = 0.3

T = TypeVar("T")


class Miner(Protocol):
    """A neuron that has published an address."""

    uid: int
    hotkey: str
    coldkey: str
    registered_at: int
    # The UID of the subnet's owner, if it has one. Weight for this UID is burned.
    owner_uid: int | None

    def ask(self, question: Any) -> object:
        """Any JSON value that the miner likes, or `None` if it fails."""


def challenge(random_bits: Callable[[int], int]) -> tuple[dict[str, list[str]], list[int]]:
    """Sentences, their paraphrases in another order, and for each sentence the position of its paraphrase."""

    def shuffled(items: Iterable[T]) -> list[T]:
        return sorted(items, key=lambda _: random_bits(32))

    def say(meaning: tuple[list[str], ...]) -> str:
        return "The {} {} the {}.".format(*(pair[random_bits(1)] for pair in meaning))

    # With three pairs of each row, the sentences resemble each other, and one word does not give the answer away.
    who, did, what = (shuffled(row)[:3] for row in WORDS)
    meanings = shuffled((a, b, c) for a in who for b in did for c in what)[:SENTENCES]
    order = shuffled(range(SENTENCES))
    question = {"sentences": [say(one) for one in meanings], "paraphrases": [say(meanings[at]) for at in order]}
    return question, [order.index(at) for at in range(SENTENCES)]


def score(answer: object, truths: list[int]) -> float:
    """The share of right matches. It must not raise, whatever the answer is."""
    if not isinstance(answer, list):
        return 0
    return [said == truth for said, truth in zip(answer, truths)].count(True) / len(truths)


@dataclass
class Scoring:
    """What one validator knows about the miners."""

    # By hotkey, because a UID passes to a newcomer. Each starts at 0, so registering again gains nothing.
    averages: dict[str, float] = field(default_factory=dict)
    # The program passes randomness that miners cannot predict, and a `map` that asks them at the same time.
    random_bits: Callable[[int], int] = random.getrandbits
    each: Callable[..., Iterable[float]] = map

    def __call__(self, miners: Sequence[Miner]) -> dict[int, float]:
        """The round of one epoch. Silence scores 0, so a miner cannot rest on its average."""
        self.averages = {
            miner.hotkey: (1 - ALPHA) * self.averages.get(miner.hotkey, 0) + ALPHA * result
            for miner, result in zip(miners, self.each(self.examine, miners))
        }
        return self.weights(miners)

    def examine(self, miner: Miner) -> float:
        """Each miner gets a question of its own, so the answer of another is worth nothing."""
        question, truths = challenge(self.random_bits)
        return score(miner.ask(question), truths)

    def weights(self, miners: Sequence[Miner]) -> dict[int, float]:
        """By UID. With the square, one good miner earns more than two that are half as good."""
        weights = {miner.uid: round(self.averages.get(miner.hotkey, 0) ** 2, 6) for miner in miners}
        # The SDK does not send weights that are all zero, so older ones would go on paying. Burn the emission instead.
        if miners and not any(weights.values()) and (owner := miners[0].owner_uid) is not None:
            return {owner: 1}
        return weights
