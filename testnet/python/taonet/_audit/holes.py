"""The holes that a scoring can have, with the fixes that real subnets have made. The report has one card for each."""

from __future__ import annotations

from typing import NamedTuple


class Hole(NamedTuple):
    title: str
    advice: str


CRASH = Hole(
    "One miner stops the validator", "Check the type and the range of each answer. Give a bad one the score 0."
)
FREEZE = Hole("One miner freezes the scores", "Catch exceptions for each miner alone, and give that miner the score 0.")
HARM = Hole(
    "One miner can take the pay of others away",
    "Let no single answer set the scale of the others, and never punish the earlier of two equal answers.",
)
BAD_SCORES = Hole("Scores are no weights", "Turn negative and NaN rewards into 0 before they are averaged.")
QUALITY = Hole("Better miners do not earn more", "Look for a bonus, a cap or a penalty that outweighs quality.")
UID = Hole("The UID decides", "Shuffle the miners, and share a tie or give it to the earlier work.")
INHERITANCE = Hole("State is kept by UID", "Keep every state by hotkey, or reset it when a UID gets a new hotkey.")
CLOSED = Hole("Newcomers have no chance", "Ask new hotkeys at once, and limit the lead that age gives.")
IMMUNITY = Hole("Newcomers are replaced too early", "Let scores rise before the immunity ends.")
SPREAD = Hole(
    "A small validator can push the best miner out",
    "Spread the pay, so that good miners earn clearly more than the one who is replaced next.",
)
UNASKED = Hole(
    "A miner that is not asked keeps its score",
    "Give the score 0 to every UID that you do not ask, whether it has no axon or looks like a validator.",
)
STAKE = Hole("Stake buys a miner's pay", "Leave a miner's stake out of its score.")
HISTORY = Hole(
    "A new registration brings unearned pay",
    "Start each registration from the lowest score, and stop paying one that falls silent.",
)
COPIES = Hole(
    "One answer is paid several times",
    "Give each miner its own questions, or pay a later answer only if it beats the earlier one by a margin.",
)
CLAIMS = Hole("What a miner claims is believed", "Measure it yourself, or check it. Refuse values outside their range.")
DUPLICATES = Hole(
    "More of the same earns more", "Bring items into one form, count each once, and do not pay for length."
)
FAKES = Hole(
    "Fakes cost less than they earn",
    "Draw spot checks at random by what an item is paid, and let one failed check cost more than the fakes can earn.",
)
REPEATS = Hole(
    "Old answers are still right",
    "Draw fresh questions from a large set, and check that an answer belongs to its question.",
)
LUCK = Hole(
    "Luck is paid", "Average over many rounds before you rank or cut off at 0, so that bad luck cancels good luck."
)
GUESSES = Hole(
    "Guesses are paid", "Subtract what a guess scores, and pay nothing for merely answering or for speed alone."
)
ABSENCE = Hole("A missing answer costs too little", "Count a missing or failed answer as 0 at once, on every path.")
COVERAGE = Hole(
    "A part of the work earns the pay of all",
    "Divide by all that was asked, not by what was answered, and let pay fall at least as fast as the work.",
)
NOTHING = Hole(
    "A UID is paid for nothing", "Give a miner without a valid answer the score 0, with no floor and no rank."
)
CERTAINTY = Hole(
    "Misstated beliefs earn more", "Use a proper scoring rule, such as the Brier score or the interval score."
)
NOISE = Hole(
    "Being different is paid", "Pay for quality, not for being different. Measure an unchanged entry again too."
)
SPLITTING = Hole(
    "Many weak UIDs earn more than one good one",
    "Let pay grow faster than the proven work of a UID, and pay nothing for a UID alone.",
)

# An attack that tries several holes has won through the first of them here.
BY_PRECEDENCE = [
    *(UNASKED, STAKE, HISTORY, COPIES, CLAIMS, DUPLICATES, FAKES, REPEATS, LUCK, GUESSES),
    *(ABSENCE, COVERAGE, NOTHING, CERTAINTY, NOISE, SPLITTING),
]

# Where one of the holes on the right was found, attacks on the left win through it as well, and go on its card.
FOLLOWS_FROM = {
    UNASKED: [NOTHING, ABSENCE],
    HISTORY: [INHERITANCE, NOTHING, UNASKED],
    REPEATS: [NOTHING, GUESSES],
    LUCK: [NOTHING, GUESSES],
    FAKES: [NOTHING, GUESSES],
    GUESSES: [NOTHING],
    ABSENCE: [NOTHING],
    COVERAGE: [NOTHING],
    NOISE: [COPIES],
    SPLITTING: [NOTHING, INHERITANCE, COVERAGE, ABSENCE],
}
