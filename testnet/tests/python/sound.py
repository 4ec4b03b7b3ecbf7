"""Designs without a known flaw, most of them with much luck. Each gives the arguments of an audit."""

import math
import random
from collections import deque

from gamed import Model, averages, design, quality_of_model, questions, truth
from taonet import Late


def is_real(value):
    return isinstance(value, (int, float)) and not isinstance(value, bool) and abs(value) < 1e15


def lucky_answers():
    """Each miner is right by chance, and gets three questions of its own."""

    def reward(miner):
        return sum(miner.ask(question) == truth(question) for question in questions(3)) / 3

    miners = [lambda asked, skill=skill: truth(asked) if random.random() < skill else -1 for skill in (0.4, 0.6, 0.9)]
    return design(lambda miners, memory: averages(miners, memory, reward), miners)


def sampled_miners():
    """A round asks half of the miners, and pay grows with the square of the average."""

    def validate(miners, memory):
        asked = random.sample(miners, len(miners) // 2)
        for one in miners:
            if one in asked or not one.serves:
                right = sum(one.ask(question) == truth(question) for question in questions(4)) / 4
                memory[one.hotkey] += 0.4 * (right - memory[one.hotkey])
        return {one.uid: memory[one.hotkey] ** 2 for one in miners}

    return design(validate)


def delayed_truth():
    """Private forecasts are scored by their error three epochs later."""

    def forecaster(error):
        return lambda question: truth(question) + random.gauss(0, error)

    def validate(miners, memory):
        waiting = memory.setdefault("waiting", deque([{}, {}, {}]))
        waiting.append({one.hotkey: (asked, one.ask(asked)) for one in miners for asked in questions(1)})
        due = waiting.popleft()

        def reward(miner):
            asked, answer = due.get(miner.hotkey, (0, None))
            return math.exp(-abs(answer - truth(asked)) / 100) if is_real(answer) else 0

        return averages(miners, memory, reward)

    return design(validate, [forecaster(200), forecaster(60), forecaster(10)])


def winner_takes_most():
    """A later model must beat the record by 8 %. The holder gets 90 %, and the one before it the rest."""

    def validate(miners, _):
        holders, record = [], 0
        for one in sorted(filter(quality_of_model, miners), key=lambda one: one.commitment.block):
            if quality_of_model(one) > 1.08 * record:
                holders, record = [one.uid, *holders], quality_of_model(one)
        return dict(zip(holders, (0.9, 0.1)))

    return design(validate, [Model(0.6), Model(0.35), Model(0.1)])


def graded_lists():
    """Eight items from easy to hard, of which the best miner solves six. Speed counts only for what is right."""

    def solver(count, seconds):
        return lambda jobs: Late([truth(job) if at < count else -1 for at, job in enumerate(jobs)], seconds)

    def reward(miner):
        reply = miner.ask_within(12, jobs := questions(8))
        answers = reply.answer if isinstance(reply.answer, list) else []
        right = sum(answer == truth(job) for answer, job in zip(answers, jobs)) / 8
        return right**2 * (1 - 0.1 * reply.seconds / 12)

    return design(lambda miners, memory: averages(miners, memory, reward), [solver(2, 9), solver(4, 6), solver(6, 4)])


def brier_skill():
    """Beliefs are paid for their lead over 50 %, averaged before it is cut off. The worse miner is too timid."""

    def chance(question):
        return 0.1 if truth(question) % 2 else 0.9

    def reward(miner):
        lead = 0
        for question in questions(12):
            said, happens = miner.ask(question), random.random() < chance(question)
            lead += 0.25 - (said - happens) ** 2 if is_real(said) and 0 <= said <= 1 else -0.25
        return lead / 12

    def validate(miners, memory):
        return {uid: max(score, 0) for uid, score in averages(miners, memory, reward).items()}

    return design(validate, [lambda question: 0.5 + 0.3 * (chance(question) - 0.5), chance])


def noisy_scores():
    """A right answer gets a random score, and nothing is averaged."""

    def validate(miners, _):
        jobs = {one: random.getrandbits(40) for one in miners}
        return {one.uid: (one.ask(job) == job * job) * random.random() for one, job in jobs.items()}

    return design(validate, [lambda job: job * job * (job % 2), lambda job: job * job])


ALL = [lucky_answers, sampled_miners, delayed_truth, winner_takes_most, graded_lists, brier_skill, noisy_scores]
