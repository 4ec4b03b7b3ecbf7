"""More designs with the flaws that real subnets had, and their fixes. Each gives the arguments of an audit."""

import math
import random
from collections import deque
from statistics import fmean

from gamed import SOLVERS, Model, accuracy, averages, design, quality_of_model, questions, truth
from taonet import Late


def unserved_axon(is_fixed):
    """Orpheus-AI/Zeus, pull request 22: miners without an axon were paid for old predictions."""

    def validate(miners, results):
        for one in miners:
            if one.serves:
                results.setdefault(one.hotkey, deque(maxlen=5)).append(accuracy(one))
        paid = [one for one in miners if one.hotkey in results and (one.serves or not is_fixed)]
        return {one.uid: sum(results[one.hotkey]) / 5 for one in paid}

    return design(validate)


def inherited_challenges(is_fixed):
    """Swap-Subnet/swap-subnet, pull request 76: a newcomer was scored on what the last owner of its UID had said."""
    key = (lambda one: one.hotkey) if is_fixed else (lambda one: one.uid)

    def validate(miners, memory):
        waiting = memory.setdefault("waiting", deque([{}, {}, {}]))
        waiting.append({key(one): accuracy(one) for one in miners})
        due = waiting.popleft()
        return averages(miners, memory, lambda one: due.get(key(one), 0))

    return design(validate)


def swallowed_exception(is_fixed):
    """entrius/gittensor, issue 995: one miner's exception was caught outside the loop, and ended the round of all."""

    def reward(miner):
        jobs = questions(10)
        answer = miner.ask(jobs)
        if not isinstance(answer, list) or not all(isinstance(files, list) for files in answer):
            return 0
        try:
            return sum(files[0] == truth(job) for files, job in zip(answer, jobs)) / 10
        except IndexError:
            if is_fixed:
                return 0
            raise

    def validate(miners, memory):
        try:
            rewards = {one.hotkey: reward(one) for one in miners}
        except IndexError:
            return {one.uid: memory[one.hotkey] for one in miners}
        return averages(miners, memory, lambda one: rewards[one.hotkey])

    return design(validate, [lambda jobs, solve=solve: [[solve(job)] for job in jobs] for solve in SOLVERS])


def unasked_permit(is_fixed):
    """RaoFoundation/bittensor, pull request 1379: UIDs with a permit and stake are not asked.

    That such a UID keeps its score is inferred, and the fix is the audit's advice.
    """

    def validate(miners, memory):
        asked = [one for one in miners if not (one.validator_permit and one.stake > 1024)]
        scores = averages(asked, memory, accuracy)
        return scores if is_fixed else {one.uid: memory[one.hotkey] for one in miners}

    return design(validate)


def fast_garbage(is_fixed):
    """opentensor/validators, pull request 100: a reviewer warns that rewards for time pay for quick garbage."""

    def reward(miner):
        total = 0
        for question in questions(10):
            reply = miner.ask_within(10, question)
            if isinstance(reply.answer, int):
                total += (reply.answer == truth(question)) + (0 if is_fixed else 0.5 * (1 - reply.seconds / 10))
        return total / 10

    miners = [lambda question, solve=solve: Late(solve(question), 8) for solve in SOLVERS]
    return design(lambda miners, memory: averages(miners, memory, reward), miners)


def grandfathering(is_fixed):
    """ifrit98/storage-subnet, pull request 70: counts over a miner's whole life let early miners crowd out new ones."""

    def validate(miners, successes):
        for one in miners:
            successes[one.hotkey] = successes[one.hotkey] * (0.7 if is_fixed else 1) + accuracy(one)
        return {one.uid: successes[one.hotkey] ** 2 for one in miners}

    return design(validate)


def cloned_leader(is_fixed):
    """macrocosm-os/pretraining, pull request 184: a fresh clone of the best model has a fresh lead for being early."""

    def validate(miners, _):
        entries = sorted(filter(quality_of_model, miners), key=lambda one: one.commitment.block)
        rows = [(one, quality_of_model(one)) for one in entries]
        if is_fixed:
            rows = [row for at, row in enumerate(rows) if all(row[1] > 1.05 * other for _, other in rows[:at])]
        wins = [0] * len(rows)
        for late, (_, own) in enumerate(rows):
            for early, (one, other) in enumerate(rows[:late]):
                lead = max(0.001, 0.05 - (one.block - one.commitment.block) / 2000)
                wins[late if own > (1 + lead) * other else early] += 1
        return {one.uid: math.exp(20 * won / len(rows)) for (one, _), won in zip(rows, wins)}

    return design(validate, [Model(0.6), Model(0.35), Model(0.1)])


def runaway_selection(is_fixed):
    """gopher-lab/subnet-42, issue 170: jobs went to the miners with high scores, and scores came from jobs."""

    def validate(miners, memory):
        if is_fixed or not memory:
            chosen = miners
        else:
            chosen = random.choices(miners, [memory[one.hotkey] + 0.001 for one in miners], k=len(miners))
        done = dict.fromkeys((one.hotkey for one in miners), 0)
        for one in chosen:
            done[one.hotkey] += fmean(one.ask(job) == truth(job) for job in questions(10))
        return averages(miners, memory, lambda one: done[one.hotkey])

    return design(validate)
