"""Plays one run of an attacker or of its twin, and says what came of it."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from statistics import fmean

from .player import Forgery, Player
from .run import Crash, Script
from .thresholds import RESPONSE


@dataclass(frozen=True)
class Outcome:
    """Amounts are TAO."""

    level: int
    # By epoch: the pay, the answers that it has worked out, and the score of its first UID.
    earned: list[float]
    answers: list[float]
    scores: list[float]
    # The price of one answer, and that of all its UIDs.
    cost: float
    fees: float
    has_worked: bool
    # The sum over the epochs of the UIDs that it had.
    uid_epochs: int
    # In the whole run: the pay of all miners, of a usual one, of the best honest ones, and of the best of those.
    all_pay: float
    usual_pay: float
    pay_of_the_best: float
    pay_of_rival: float
    lost: Counter[str]
    rival_lost_its_uid: bool
    # What happened to the scores when half of the other miners fell silent in one more round.
    scores_stood_still: bool
    scores_responded: bool
    bad_score: str
    # With `Player.watch`: its last answer that was not honest, the epoch of the attack, and the score that followed.
    forgery: tuple[Forgery, int, float] | None
    # Only if no miner has attacked.
    script: Script

    @property
    def spent(self) -> float:
        return self.cost * sum(self.answers)


def play(player: Player) -> Outcome:
    __tracebackhide__ = True
    run, means, world = player.run, player.means, player.run.world
    run.epochs(means.works_first)
    start, answers, scores, uid_epochs = run.epoch, list[float](), list[float](), 0
    for epoch in range(means.epochs):
        player.before(epoch)
        player.answers = 0.0
        run.epochs()
        player.alpha += (sum(run.paid[-1].get(name, 0) for name in player.neurons()),)
        answers.append(player.answers)
        scores.append(run.last_scores().get(player.active[0], 0) if player.active else 0)
        uid_epochs += sum(name in run.present for name in player.names)
    price, totals = world.price(sum(player.alpha)), Counter[str]()
    for paid in run.paid[start:]:
        totals.update(paid)
    all_pay = price * sum(totals[name] for name in run.answers)
    last, has_worked, bad_score = player.forgery[:], player.has_worked, run.bad_score
    stood_still, responded = (False, False) if world.has_challenger else response(player)
    kinds = {name: world.design.label(level) for name, level in run.levels.items()}
    kinds |= {name: name for name in world.validators} | dict.fromkeys(player.neurons(), "the attacker")
    # Newcomers come last. Otherwise the luck of keeping a UID would drown what the attack pays.
    run.register(run.newcomer(), run.newcomer())
    forgeries = [(one, one.epoch - start, run.scores.get(one.epoch, {}).get(one.name, 0)) for one in last]
    return Outcome(
        level=means.level,
        earned=[one * price for one in player.alpha],
        answers=answers,
        scores=scores,
        cost=float(world.design.costs[means.level]),
        fees=player.fees,
        has_worked=has_worked,
        uid_epochs=uid_epochs,
        all_pay=all_pay,
        usual_pay=all_pay / len(world.incumbents),
        pay_of_the_best=price * sum(totals[name] for name, level in run.levels.items() if level == world.design.best),
        pay_of_rival=price * totals[player.rival.name],
        lost=Counter(kind for name, kind in kinds.items() if name not in run.present),
        rival_lost_its_uid=player.rival.name not in run.present,
        scores_stood_still=stood_still,
        scores_responded=responded,
        bad_score=bad_score,
        forgery=forgeries[0] if forgeries else None,
        script=run.script if world.has_challenger else {},
    )


def response(player: Player) -> tuple[bool, bool]:
    """Silences half of the honest miners. Returns whether all scores stay as they were, and whether theirs fall."""
    __tracebackhide__ = True
    run = player.run
    honest, before = [name for name in run.uids if name in run.levels], run.last_scores()
    try:
        with run.unheard(honest[::2]):
            after = run.rehearse() or before
    except Crash:
        # That is for the check of silence to report.
        return False, False

    def share(scores: dict[str, float]) -> float:
        own, all_ = (fmean(scores.get(name, 0) / len(honest) for name in names) for names in (honest[::2], honest))
        return own / all_ if all_ else 0.0

    stood_still = any(map(before.get, honest)) and all(before.get(name) == after.get(name) for name in honest)
    return stood_still, share(after) < (1 - RESPONSE) * share(before)
