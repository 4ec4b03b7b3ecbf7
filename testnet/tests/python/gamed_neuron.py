"""Runs a design of `gamed` on real nodes: `validator IS_FIXED`, or `miner N`, which answers one in N questions."""

import itertools
import sys
from types import SimpleNamespace
from xmlrpc.client import ServerProxy
from xmlrpc.server import SimpleXMLRPCServer

import gamed
from taonet import Chain


def mine(chain, every):
    asked = itertools.count()
    server = SimpleXMLRPCServer(("127.0.0.1", 0), allow_none=True, logRequests=False)
    server.register_function(lambda job: None if next(asked) % every else gamed.truth(int(job)), "ask")
    chain.serve(*server.server_address)
    server.serve_forever()


def validate(chain, scoring):
    def view(one):
        miner = ServerProxy(f"http://{one.axon}")
        return SimpleNamespace(uid=one.uid, hotkey=one.hotkey, ask=lambda job: miner.ask(str(job)))

    for metagraph in chain.blocks():
        miners = [view(one) for one in metagraph if one.axon]
        if len(miners) == 2:
            chain.set_weights(scoring(miners))


if sys.argv[1] == "miner":
    mine(Chain(), int(sys.argv[2]))
else:
    validate(Chain(), gamed.one_job_is_enough(sys.argv[2] == "True")["scoring"]())
