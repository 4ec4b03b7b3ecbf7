"""A process that was forked during a test never gets an answer that was meant for another."""

import multiprocessing

from taonet import TaonetError

NETWORK = {"network": {"authorities": 1}, "subnet": [{"name": "mine"}]}
FUNDS = {"ann": 1, "ben": 2, "cleo": 3}


def in_children(work, arguments):
    """Calls `work` with each argument in a forked process, all at the same time. An error counts as its text."""
    context = multiprocessing.get_context("fork")
    results = context.Queue()

    def run(argument):
        try:
            results.put((argument, work(argument)))
        except TaonetError as error:
            results.put((argument, str(error)))

    children = [context.Process(target=run, args=(argument,), daemon=True) for argument in arguments]
    for child in children:
        child.start()
    found = dict(results.get(timeout=120) for _ in children)
    for child in children:
        child.join()
    return found


def test_each_child_reads_its_own_balance_from_a_network(taonet):
    net = taonet.up(NETWORK)
    for name, tao in FUNDS.items():
        net.fund(name, tao)
    assert net.balance("ann") == 1

    seen = in_children(lambda name: {net.balance(name) for _ in range(200)}, FUNDS)
    assert seen == {name: {tao} for name, tao in FUNDS.items()}
    assert net.balance("ben") == 2


def test_a_child_cannot_use_the_sim_of_its_parent(taonet):
    sim = taonet.sim(NETWORK)
    sim.fund("ann", 1)

    assert "belongs to the process that started it" in str(in_children(sim.balance, ["ann"])["ann"])
    assert sim.balance("ann") == 1


def test_a_child_can_start_a_sim_of_its_own(taonet):
    taonet.sim(NETWORK).fund("ann", 100)

    def fund_and_read(name):
        sim = taonet.sim(NETWORK)
        sim.fund(name, FUNDS[name])
        return sim.balance(name)

    assert in_children(fund_and_read, FUNDS) == FUNDS
