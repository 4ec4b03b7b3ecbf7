"""`ask` must be awaited if both the miner and the scoring function are async, and otherwise gives the answer."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest
from taonet import Late, Taonet, TaonetError


async def three():
    await asyncio.sleep(0)
    return Late(3, seconds=2)


class One:
    async def __call__(self):
        await asyncio.sleep(0)
        return 1


def plain(miners):
    return {one.name: one.ask() or 0 for one in miners}


def with_a_limit(miners):
    return {one.name: one.ask_within(5).answer for one in miners}


def in_threads(miners):
    with ThreadPoolExecutor(2) as pool:
        return dict(zip((one.name for one in miners), pool.map(lambda one: one.ask(), miners)))


async def awaits(miners):
    return {one.name: await one.ask() for one in miners}


class Gathers:
    async def __call__(self, miners):
        replies = await asyncio.gather(*(one.ask_within(5) for one in miners))
        return {one.name: reply.answer for one, reply in zip(miners, replies)}


async def cancels(miners):
    for one in miners:
        asyncio.ensure_future(one.ask()).cancel()
    await asyncio.sleep(0)
    return await awaits(miners)


def names_asyncio(miners):
    try:
        return {one.name: one.ask() for one in miners}
    except asyncio.TimeoutError:
        return None


def awaits_only_the_truth(miners):
    return {one.name: one.ask() * asyncio.run(One()()) for one in miners}


async def forgets(miners):
    return {one.name: one.ask() != 0 for one in miners}


async def forgets_one(miners):
    return {miners[0].name: await miners[0].ask(), miners[1].name: miners[1].ask_within(5) is not None}


def runs_each_answer(miners):
    return {one.name: asyncio.run(one.ask()) for one in miners}


def network(judge, **more):
    miners = [{"name": name, "function": one} for name, one in {"three": three, "one": One(), **more}.items()]
    validators = [{"name": "judge", "stake": 1000, "function": judge}]
    return {"subnet": [{"name": "s", "tempo": 10, "validators": validators, "miners": miners}]}


@pytest.mark.parametrize(
    "judge",
    [plain, with_a_limit, in_threads, names_asyncio, awaits_only_the_truth]
    + [awaits, Gathers(), partial(Gathers()), cancels],
)
def test_the_answer_arrives(taonet: Taonet, judge):
    sim = taonet.sim(network(judge))
    sim.epochs(2)
    assert {row.miner: row.score for row in sim.scores()} == {"three": 3, "one": 1}


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("judge", [forgets, forgets_one])
def test_an_answer_that_is_never_awaited_is_an_error_and_no_wrong_answer(taonet: Taonet, judge):
    sim = taonet.sim(network(judge))
    with pytest.raises(TaonetError, match="has not awaited the answer of an async miner"):
        sim.epochs(1)


def test_a_plain_function_gets_nothing_to_await(taonet: Taonet):
    with pytest.raises((TypeError, ValueError), match="coroutine"):
        taonet.sim(network(runs_each_answer)).epochs(1)


def test_each_validator_gets_the_kind_of_answer_that_it_can_use(taonet: Taonet):
    async def mixed(miners):
        return {one.name: one.ask() if one.name == "wrapped" else await one.ask() or 0 for one in miners}

    second = {"subnet.s.validators.second": {"stake": 1000, "function": plain}}
    sim = taonet.sim(network(mixed, wrapped=lambda: three()), overrides=second)
    sim.epochs(1)
    sim.kill("one")
    sim.epochs(1)
    assert [row.score for row in sim.scores()] == [3, 0, 3] * 2


def test_a_plain_function_in_a_notebook_gets_answers_and_crashes(taonet: Taonet):
    async def fragile():
        raise OSError("no model")

    async def as_in_a_notebook():
        sim = taonet.sim(network(plain, fragile=fragile, wrapped=lambda: three()))
        sim.checkpoint("start")
        with pytest.raises(OSError, match="no model"):
            sim.epochs(1)

        sim.revert("start")
        sim.may_crash("fragile")
        sim.epochs(2)
        assert sim.crashed() == ["fragile"]
        assert {row.miner: row.score for row in sim.scores()} == {"three": 3, "one": 1, "fragile": 0, "wrapped": 3}

    asyncio.run(as_in_a_notebook())


@pytest.mark.parametrize("judge", [plain, names_asyncio, awaits])
def test_the_audit_awaits_too(taonet: Taonet, judge):
    design = {"scoring": lambda: judge, "miners": [One, three], "cost": 0, "only": "pay ignores quality"}
    audit = taonet.audit(network(judge), **design, neurons=12, epochs=8, workers=1)
    assert audit.honest_pay["three"] == pytest.approx(3 * audit.honest_pay["One"], rel=0.05)


def test_the_audit_refuses_an_answer_that_is_never_awaited(taonet: Taonet):
    design = {"scoring": lambda: forgets, "miners": [One, three], "cost": 0, "only": "pay ignores quality"}
    with pytest.raises(TaonetError, match="has not awaited"):
        taonet.audit(network(forgets), **design, neurons=12, epochs=8, workers=1)
