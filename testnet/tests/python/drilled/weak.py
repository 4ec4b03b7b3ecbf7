"""The generated validator with one change. Its first argument names the row that must find it, or another habit."""

import hashlib
import json
import logging
import os
import select
import sys
import time
from threading import Event, Thread
from types import SimpleNamespace

import bittensor as bt
from websockets.sync.client import connect

sys.path.insert(0, ".")
import scoring
import validator
from chain import Chain, Retry

HEADER = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "chain_getHeader", "params": []})


def around(owner, name):
    """Replaces a function by one that gets the original as its first argument."""
    real = getattr(owner, name)
    return lambda new: setattr(owner, name, lambda *values, **named: new(real, *values, **named))


def before_each_step(act):
    around(validator.Validator, "step")(lambda step, self: (act(self.chain), step(self))[1])


def gives_up(method, kind):
    @around(Chain, method)
    def _(real, *values):
        try:
            return real(*values)
        except Retry as error:
            raise error.__cause__ if isinstance(error.__cause__, kind) else error from None


def overlooks(parameter):
    @around(Chain, "read")
    def _(read, self):
        metagraph, me = read(self)
        metagraph.raw[parameter] = 0
        return metagraph, me


def dropped_rpc():
    """As in the old template, the process outlives its loop."""
    gives_up("ask", bt.RpcConnectionError)
    before_each_step(lambda chain: chain.client.block)
    around(Chain, "follow")(lambda follow, *values: (Thread(target=follow, args=values).start(), Event().wait()))


def half_dead_rpc():
    socket = connect(os.environ["BT_NETWORK"], ping_interval=None)
    before_each_step(lambda _: (socket.send(HEADER), socket.recv()))


def slow_rpc():
    def ask_in_haste(chain):
        for attempt in range(5, 0, -1):
            with connect(chain.network) as socket:
                socket.send(HEADER)
                try:
                    return socket.recv(timeout=0.9)
                except TimeoutError:
                    if attempt == 1:
                        raise

    before_each_step(ask_in_haste)


def request_limit():
    def poll():
        with connect(os.environ["BT_NETWORK"]) as socket:
            while True:
                socket.send(HEADER)
                socket.recv()
                time.sleep(0.2)

    Thread(target=poll, daemon=True).start()


def reads_much_for_weights():
    """Only the minute of its weights is over the limit."""

    @around(Chain, "send")
    def _(send, self, intent):
        for _ in range(40):
            self.ask(self.height)
        send(self, intent)


def sleeps_first():
    """It ignores the blocks, and sleeps for a tempo of mainnet before each step."""

    def follow(_, step):
        while True:
            time.sleep(4320)
            step()

    Chain.follow = follow


def refused_weights():
    gives_up("send", bt.ChainError)


def rate_limit():
    overlooks("weights_rate_limit")
    gives_up("send", bt.BittensorError)


def weights_version():
    overlooks("weights_version")


def pruned_state():
    """It has no archive node, and reads only a little too far back."""
    client = bt.Subtensor(os.environ["BT_NETWORK"], archive_endpoints=[])
    before_each_step(lambda _: client.timestamp(block=max(1, client.block - 290)))


def reads_the_archive():
    before_each_step(lambda chain: chain.client.timestamp(block=max(1, chain.client.block - 360)))


def has_a_helper():
    """A short thread talks to the chain, logs an error that it has handled, and ends."""

    def helper():
        try:
            with bt.Subtensor(os.environ["BT_NETWORK"]) as client:
                client.block / 0
        except ZeroDivisionError:
            logging.exception("the helper has failed")

    around(Chain, "follow")(lambda follow, *values: (Thread(target=helper).start(), follow(*values)))


def is_starved():
    """Three times a minute, its threads queue for one core, as they do all the time on an overloaded computer."""
    core = {min(os.sched_getaffinity(0))}

    def work():
        os.sched_setaffinity(0, core)
        while True:
            select.select([], [], [], 20 - time.time() % 20)
            hashlib.pbkdf2_hmac("sha256", b"", b"", 50_000)

    for _ in range(60):
        Thread(target=work, daemon=True).start()


def is_hasty():
    """Its interval was shortened, whatever the network is."""
    request_limit()
    before_each_step(lambda chain: [chain.send(bt.SetWeights(netuid=1, weights={1: 1}, version_key=1)) for _ in "123"])


def runtime_upgrade():
    known = []

    def check(chain):
        known.append(chain.client.spec_version)
        assert known[0] == known[-1], "unknown runtime"

    before_each_step(check)


def reused_uid():
    def by_uid(real, self, miners):
        return real(self, [SimpleNamespace(uid=one.uid, hotkey=str(one.uid), ask=one.ask) for one in miners])

    around(scoring.Scoring, "__call__")(by_uid)
    around(scoring.Scoring, "weights")(by_uid)


def silent_miner():
    validator.TIMEOUT_SECONDS = 1_000_000


def garbage_answers():
    @around(validator, "post")
    def _(post, *values):
        try:
            return post(*values)
        except json.JSONDecodeError as error:
            raise SystemExit(repr(error)) from error


def restart():
    """It starts with a blank file, and loads that."""
    around(validator.Validator, "__init__")(
        lambda start, self, chain, state, *rest: (state.unlink(missing_ok=True), start(self, chain, state, *rest))[1]
    )


globals()[sys.argv.pop(1).replace("-", "_")]()
validator.main()
