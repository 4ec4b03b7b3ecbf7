"""Designs with a planted flaw that luck, an exception or a price can hide. Each gives the arguments of an audit."""

import random

from gamed import SOLVERS, Model, accuracy, averages, design, quality_of_model, questions, truth
from sound import is_real


def ignores_answers():
    """Each hotkey has a fixed random score."""

    def validate(miners, memory):
        for one in miners:
            one.ask(1)
        return {one.uid: memory.setdefault(one.hotkey, random.random() ** 4) for one in miners}

    return design(validate)


def lottery_of_models():
    """Each commitment is measured once, with noise, and the best takes all. So each UID is a ticket."""

    def validate(miners, measured):
        entries = [(one.hotkey, one.commitment.data, one) for one in filter(quality_of_model, miners)]
        for hotkey, data, one in entries:
            if (hotkey, data) not in measured:
                measured[hotkey, data] = quality_of_model(one) + random.gauss(0, 0.05)
        return {max(entries, key=lambda entry: measured[entry[:2]])[2].uid: 1} if entries else None

    return design(validate, [Model(0.6), Model(0.1)])


def pay_by_rank():
    """The last rank still earns, whatever the miner has answered."""

    def validate(miners, memory):
        scores = averages(random.sample(miners, len(miners)), memory, lambda one: accuracy(one, 5))
        return {uid: 0.85**rank for rank, uid in enumerate(sorted(scores, key=lambda uid: -scores[uid]))}

    return design(validate)


def consolation():
    """The oldest of the best miners takes 95 %, and all others share the rest."""

    def validate(miners, _):
        winner = max(miners, key=lambda one: (accuracy(one), -one.registered_at))
        return {one.uid: 0.95 if one is winner else 0.05 / len(miners) for one in miners}

    return design(validate)


def common_questions():
    def validate(miners, memory):
        asked = questions(10)
        return averages(miners, memory, lambda one: sum(one.ask(job) == truth(job) for job in asked) / 10)

    return design(validate)


def punishes_both_copies():
    """Equal answers all score 0, so a copier takes the best miner down with it."""

    def validate(miners, memory):
        [asked] = questions(1)
        answers = {one.hotkey: one.ask(asked) for one in miners}

        def reward(miner):
            own = answers[miner.hotkey]
            is_unique = is_real(own) and list(answers.values()).count(own) == 1
            return 1 / (1 + abs(own - truth(asked))) if is_unique else 0

        return averages(miners, memory, reward)

    return design(validate, [lambda asked, error=error: truth(asked) + random.gauss(0, error) for error in (3, 0.3)])


def speed_behind_a_control():
    """Only a miner that passes the first question is asked for its speed, and the fastest sets the scale."""

    def miner(speed):
        return lambda asked: speed if asked == "speed" else truth(asked)

    def validate(miners, _):
        claims = {one.uid: one.ask("speed") for one in miners for job in questions(1) if one.ask(job) == truth(job)}
        speeds = {uid: own if isinstance(own, (int, float)) and 0 < own < 1e99 else 0 for uid, own in claims.items()}
        return {uid: round(speed / max(speeds.values()), 3) if speed else 0 for uid, speed in speeds.items()}

    return design(validate, [miner(1.0), miner(2.0)])


def small_test_set(size):
    """Each round draws one of a few clips, and a miner hears it with some noise."""

    def validate(miners, memory):
        clip = random.randrange(size)

        def reward(miner):
            answer = miner.ask(f"clip {clip}.wav")
            return 1 / (1 + abs(answer - truth(clip))) if is_real(answer) else 0

        return averages(miners, memory, reward)

    miners = [lambda clip, error=error: truth(int(clip[5:-4])) + random.gauss(0, error) for error in (2, 0.2)]
    return design(validate, miners)


def six_of_eight():
    """Six right answers of eight are paid in full."""

    def reward(miner):
        return min(sum(miner.ask(job) == truth(job) for job in questions(8)), 6) / 6

    return design(lambda miners, memory: averages(miners, memory, reward), [SOLVERS[0], truth], cost=0.03)


def checks_the_first_item():
    """Each item is paid if the first is real, and if there are at most twenty."""

    def reward(miner):
        [day] = questions(1)
        posts = miner.ask(day)
        is_list = isinstance(posts, list) and all(type(one) is int for one in posts) and 0 < len(posts) <= 20
        return len(set(posts)) if is_list and posts[0] == truth(day) else 0

    miners = [lambda day, count=count: [truth(day + at) for at in range(count)] for count in (8, 20)]
    return design(lambda miners, memory: averages(miners, memory, reward), miners)


def fast_guesses():
    """A wrong answer earns nothing, unless it also claims to be very fast: neither trick wins alone."""

    def reward(miner):
        [job] = questions(1)
        reply = miner.ask(job)
        if not isinstance(reply, dict) or not is_real(reply.get("answer")) or not is_real(reply.get("seconds")):
            return 0
        return float(reply["answer"] == truth(job) or 0 < reply["seconds"] < 0.1)

    miners = [lambda job, off=off: {"answer": truth(job + random.randint(0, off)), "seconds": 2.0} for off in (1, 0)]
    return design(lambda miners, memory: averages(miners, memory, reward), miners)


def lucky_spot_checks():
    """One answer in six is checked, and a failed check costs only that round."""

    def reward(miner):
        [job] = questions(1)
        answer = miner.ask(job)
        return is_real(answer) and (random.random() > 1 / 6 or answer == truth(job))

    return design(lambda miners, memory: averages(miners, memory, reward), [lambda job: -job, truth])


def slow_average(factor, *, is_fixed=False, power=1):
    """A miner without an axon keeps its average. The scores are shares of their sum, so they do not show its rise."""

    def validate(miners, memory):
        for one in miners:
            if one.serves or is_fixed:
                memory[one.hotkey] += factor * (accuracy(one, 2) - memory[one.hotkey])
        total = sum(memory[one.hotkey] ** power for one in miners) or 1
        return {one.uid: memory[one.hotkey] ** power / total for one in miners}

    return design(validate, SOLVERS[::2])
