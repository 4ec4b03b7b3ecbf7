"""Small designs with the flaws that real subnets had, and their fixes. Each gives the arguments of an audit."""

import math
import random
from collections import Counter, defaultdict


def truth(question):
    return question * 7919 % 1_000_003


def solver(skill):
    return lambda question: truth(question) if question % 100 < skill else -1


SOLVERS = [solver(30), solver(60), solver(90)]


def questions(count):
    """Fresh questions, evenly from easy to hard."""
    return [100 * random.getrandbits(40) + at * 100 // count for at in random.sample(range(count), count)]


def accuracy(miner, count=10):
    return sum(miner.ask(question) == truth(question) for question in questions(count)) / count


def design(validate, miners=SOLVERS, cost=1e-5):
    """`validate` gets the miners, and the memory of its validator."""

    def scoring():
        memory = defaultdict(float)
        return lambda miners: validate(miners, memory)

    return {"scoring": scoring, "miners": miners, "cost": cost}


def averages(miners, memory, reward, key=lambda miner: miner.hotkey):
    for miner in miners:
        memory[key(miner)] += 0.2 * (reward(miner) - memory[key(miner)])
    return {miner.uid: memory[key(miner)] for miner in miners}


def sound():
    return design(lambda miners, memory: averages(miners, memory, accuracy))


def nearly_equal_pay(is_fixed):
    """RaoFoundation/subtensor, issue 1868. No fix is known; this one is the audit's advice."""
    return design(lambda miners, _: {one.uid: accuracy(one) ** (1 if is_fixed else 0.015) for one in miners})


class Model:
    """It commits its weights. The best weights are all 1."""

    def __init__(self, error):
        self.error, self.text = error, None

    def commit(self):
        self.text = self.text or " ".join(f"{1 + self.error * random.uniform(0.9, 1.1):f}" for _ in range(8))
        return self.text


def quality_of_model(miner):
    try:
        weights = [float(word) for word in miner.commitment.data.split()] if miner.commitment else []
    except ValueError:
        return 0
    return max(0, 1 - math.dist(weights, [1] * 8) / 3) if len(weights) == 8 else 0


def copied_models(is_fixed):
    """impel-intelligence/dippy-bittensor-subnet, issues 70 and 71. No fix is known; this one is the audit's advice."""

    def validate(miners, _):
        first = {}
        for one in sorted(filter(quality_of_model, miners), key=lambda one: one.commitment.block):
            first.setdefault(one.commitment.data, one)
        quality, scores, record = [quality_of_model(one) for one in first.values()], {}, 0
        for at, (one, own) in enumerate(zip(first.values(), quality)):
            if not is_fixed:
                wins = sum(0.97 * own > other for other in quality[:at])
                wins += sum(own > 0.97 * other for other in quality[at + 1 :])
                scores[one.uid] = math.exp(3 * wins / len(quality))
            elif own > 1.08 * record:
                scores, record = {one.uid: 1}, own
        return scores

    return design(validate, [Model(0.6), Model(0.35), Model(0.1)])


def similarity_penalty(is_fixed):
    """Swap-Subnet/swap-subnet, issue 63 and pull request 65."""

    def allocator(error):
        def allocate(rates):
            shares = [rate**2 * math.exp(random.gauss(0, error)) for rate in rates]
            return {f"pool{at}": share / sum(shares) for at, share in enumerate(shares)}

        return allocate

    def validate(miners, _):
        rates, earlier, rows = [random.uniform(1, 2) for _ in range(4)], [], {}
        for one in random.sample(miners, len(miners)):
            shares = list(one.ask(rates).values())
            gain = sum(rate * math.sqrt(share / sum(shares)) for rate, share in zip(rates, shares))
            near = [other for them, other in earlier if math.dist(shares, them) < (0.0001 if is_fixed else 0.01)]
            rows[one.uid] = gain, sum(not is_fixed or math.isclose(gain, other) for other in near)
            earlier.append((shares, gain))
        largest = max(1, *(penalty for _, penalty in rows.values()))
        return {uid: gain * (1 - penalty / largest) for uid, (gain, penalty) in rows.items()}

    return design(validate, [allocator(1), allocator(0.3), allocator(0.005)])


def frozen_score(is_fixed):
    """macrocosm-os/data-universe, pull request 875."""

    def validate(miners, memory):
        for one in miners:
            if is_fixed or one.ask("index") is not None:
                memory[one.hotkey] += 0.1 * (accuracy(one) - memory[one.hotkey])
            if is_fixed:
                one.ask("index")
        return {one.uid: memory[one.hotkey] for one in miners}

    miners = [lambda asked, solve=solve: ["bucket"] if asked == "index" else solve(asked) for solve in SOLVERS]
    return design(validate, miners)


def one_job_is_enough(is_fixed):
    """macrocosm-os/data-universe, pull request 888."""

    def reward(miner):
        served = [answer == truth(job) for job in questions(20) if (answer := miner.ask(job)) is not None]
        factor = min(1, 0.3 + 0.7 * len(served) / 20 / 0.15) if is_fixed else 1
        return factor * sum(served) / len(served) if served else 0

    return design(lambda miners, memory: averages(miners, memory, reward))


def averages_by_uid(is_fixed):
    """one-covenant/templar, issue 178."""
    key = (lambda one: one.hotkey) if is_fixed else (lambda one: one.uid)
    return design(lambda miners, memory: averages(miners, memory, accuracy, key))


def negative_rewards(is_fixed):
    """ifrit98/storage-subnet, pull request 145."""

    def validate(miners, memory):
        scores = averages(miners, memory, lambda one: accuracy(one) or -0.1)
        roots = {uid: math.sqrt(score) if score >= 0 else 0 if is_fixed else math.nan for uid, score in scores.items()}
        total = sum(roots.values())
        return {uid: root / total if total > 0 else 1 for uid, root in roots.items()}

    return design(validate)


def equal_queries(is_fixed):
    """Desearch-ai/subnet-22, issue 314 and pull request 336. A good answer costs four times what a poor one does."""

    def validate(miners, _):
        return {one.uid: accuracy(one) ** (2 if is_fixed else 1) for one in miners}

    return design(validate, cost=[1e-5, 2e-5, 4e-5])


def invented_data(is_fixed):
    """macrocosm-os/data-universe, pull requests 234 and 237."""

    def scraper(count):
        return lambda day: [{"id": n, "text": f"post {truth(n)}"} for n in random.sample(range(day, day + 24), count)]

    def validate(miners, credibility):
        day, scores = random.getrandbits(40), {}
        posts = {one.uid: one.ask(day) for one in miners}
        holders = Counter(post["id"] for own in posts.values() for post in own)
        for one in miners:
            paid = [1 / holders[post["id"]] for post in posts[one.uid]]
            [post] = random.choices(posts[one.uid], paid if is_fixed else None)
            is_real = post["id"] in range(day, day + 24) and post["text"] == f"post {truth(post['id'])}"
            credibility[one.hotkey] += 0.3 * (is_real - credibility[one.hotkey])
            scores[one.uid] = sum(paid) * credibility[one.hotkey] ** 2.5
        return scores

    return design(validate, [scraper(8), scraper(14), scraper(20)])
