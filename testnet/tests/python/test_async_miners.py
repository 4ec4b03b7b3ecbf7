"""Every kind of scoring function gets the answer of an async miner."""

import asyncio
from asyncio import run
from concurrent.futures import ThreadPoolExecutor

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


async def awaits_threads(miners):
    return {one.name: await asyncio.to_thread(one.ask) for one in miners}


def runs_a_loop(miners):
    return asyncio.run(awaits(miners))


def runs_each_answer(miners):
    return {one.name: asyncio.run(one.ask()) for one in miners}


def imports_run(miners):
    return {one.name: run(one.ask()) for one in miners}


def synchronous(coroutine):
    return asyncio.run(coroutine)


def has_a_helper(miners):
    return {one.name: synchronous(one.ask()) for one in miners}


def awaits_only_the_truth(miners):
    truth = asyncio.run(One()())
    return {one.name: one.ask() == truth for one in miners}


def network(judge, **more):
    miners = [{"name": name, "function": one} for name, one in {"three": three, "one": One(), **more}.items()]
    validators = [{"name": "judge", "stake": 1000, "function": judge}]
    return {"subnet": [{"name": "s", "tempo": 10, "validators": validators, "miners": miners}]}


@pytest.mark.parametrize(
    "judge",
    [plain, with_a_limit, in_threads, awaits, awaits_threads, runs_a_loop, runs_each_answer, imports_run, has_a_helper],
)
def test_the_answer_arrives(taonet: Taonet, judge):
    sim = taonet.sim(network(judge))
    sim.epochs(2)
    assert {row.miner: row.score for row in sim.scores()} == {"three": 3, "one": 1}


def test_an_answer_that_is_never_awaited_is_an_error_and_no_wrong_answer(taonet: Taonet):
    sim = taonet.sim(network(awaits_only_the_truth))
    with pytest.raises(TaonetError, match="has not awaited the answer of an async miner"):
        sim.epochs(1)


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


@pytest.mark.parametrize("judge", [plain, runs_each_answer])
def test_the_audit_awaits_too(taonet: Taonet, judge):
    design = {"scoring": lambda: judge, "miners": [One, three], "cost": 0, "only": "pay ignores quality"}
    audit = taonet.audit(network(judge), **design, neurons=12, epochs=8, workers=1)
    assert audit.honest_pay["three"] == pytest.approx(3 * audit.honest_pay["One"], rel=0.05)
