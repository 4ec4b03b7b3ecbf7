"""Prints each miner's accuracy and rewards. The epochs run on a Sim: the real chain, without nodes."""

import random
from dataclasses import dataclass
from statistics import mean

from taonet import Taonet

import embedding
import overlap
from scoring import Scoring, challenge, score

MINERS = {"model": embedding.forward, "overlap": overlap.forward}
EPOCHS = 100


@dataclass
class Result:
    # The share of right answers to questions that the validator has not asked.
    quality: float
    # The alpha that the miner received, and its share of what both miners received.
    alpha: float
    share: float
    # The number of epochs in which it earned more than the other miner.
    wins: int


def compare(taonet: Taonet) -> dict[str, Result]:
    draw = random.Random(0).getrandbits
    sim = taonet.sim("subnet.toml", functions={"judge": Scoring(random_bits=draw), **MINERS})
    sim.epochs(EPOCHS)
    history, questions = sim.history(), [challenge(draw) for _ in range(EPOCHS)]
    pay = {name: [row.received for row in history if row.name == name] for name in MINERS}
    totals = [sum(epoch) for epoch in zip(*pay.values())]
    return {
        name: Result(
            quality=mean(score(forward(question), truths) for question, truths in questions),
            alpha=sum(pay[name]),
            share=sum(pay[name]) / sum(totals),
            wins=sum(own > total / 2 for own, total in zip(pay[name], totals)),
        )
        for name, forward in MINERS.items()
    }


if __name__ == "__main__":
    embedding.load()
    with Taonet() as started:
        print("MINER    RIGHT ANSWERS  REWARDS(α)  SHARE  EPOCHS WON")
        for miner, one in compare(started).items():
            print(f"{miner:8} {one.quality:13.0%} {one.alpha:11.1f} {one.share:6.0%} {one.wins:11}")
