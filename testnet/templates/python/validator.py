"""A validator for local networks. Replace `challenge` and `score`; the rest asks all miners, and sets weights."""

import json
import os
import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from ipaddress import ip_address
from pathlib import Path
from socket import SHUT_RDWR
from threading import Timer

import btauth
from taonet import Chain, Miner, TaonetError

MAX_BODY = 32 * 1024
TIMEOUT_SECONDS = 2


def challenge():
    """Sentences, and whether each is positive. Half of them are."""
    cases = [
        (f"the {random.choice(['film', 'food', 'room'])} was {negation}{word}", positive != bool(negation))
        for word, positive in {"good": True, "great": True, "bad": False, "awful": False}.items()
        for negation in ("", "not ")
    ]
    random.shuffle(cases)
    return [sentence for sentence, _ in cases], [truth for _, truth in cases]


def score(answer, truths):
    """The share of right answers. A miner can send any JSON value."""
    if not isinstance(answer, list):
        return 0
    return sum(said is truth for said, truth in zip(answer, truths)) / len(truths)


def ask(miner, sentences):
    """The answer of a miner."""
    body = json.dumps({"challenge": sentences}).encode()
    headers = btauth.sign(seed, chain.hotkey, miner.hotkey, "POST", "/forward", body)
    with closing(HTTPConnection(miner.axon, timeout=TIMEOUT_SECONDS)) as connection:
        # A miner can publish any address, also that of a cloud's metadata service.
        address = ip_address(connection.host)
        if (getattr(address, "ipv4_mapped", None) or address).is_link_local:
            raise ValueError("its address is link-local")
        connection.request("POST", "/forward", body, headers)
        # The timeout is for each read, so a miner could send one byte after another for hours.
        deadline = Timer(TIMEOUT_SECONDS, connection.sock.shutdown, [SHUT_RDWR])
        deadline.start()
        try:
            response = connection.getresponse()
            # Python reads a chunk of negative size without a limit.
            if response.chunked:
                raise ValueError("the answer must not be chunked")
            if len(reply := response.read(MAX_BODY + 1)) > MAX_BODY:
                raise ValueError(f"the answer exceeds MAX_BODY ({MAX_BODY} bytes)")
            return json.loads(reply)["answer"]
        finally:
            deadline.cancel()


def remote(neuron):
    """Wraps a neuron as a `Miner`. Its answers cannot crash the validator, but a bug in `score` can."""

    def answer(sentences):
        try:
            said = ask(neuron, sentences)
            reasons[neuron.uid] = json.dumps(said)[:60]
            return said
        except Exception as error:
            print(f"uid {neuron.uid} scores 0: {error!r}")
            reasons[neuron.uid] = repr(error)[:60]
            return None

    keys = neuron.hotkey, neuron.coldkey
    return Miner(neuron.uid, neuron.name, *keys, answer, neuron.registered_at, neuron.commitment)


def validate(miners, each=map):
    """Runs one round, in this program or on a Sim. Returns the scores by UID."""
    sentences, truths = challenge()
    answers = each(lambda miner: miner.ask(sentences), miners)
    return {miner.uid: score(answer, truths) for miner, answer in zip(miners, answers)}


if __name__ == "__main__":
    chain, pool = Chain(), ThreadPoolExecutor()
    seed = bytes.fromhex(Path(os.environ["TAONET_KEY_FILE"]).read_text())
    for metagraph in chain.blocks():
        # A new validator gets its permit in the next epoch. Until then, miners do not answer it.
        if chain.hotkey not in metagraph or not metagraph[chain.hotkey].validator_permit:
            continue
        reasons = {}
        scores = validate([remote(neuron) for neuron in metagraph if neuron.axon], pool.map)
        chain.report_scores(scores, reasons)
        print(f"block {metagraph.height}: scores by uid {scores}")
        try:
            chain.set_weights(scores)
        except TaonetError as error:
            # The next block brings another attempt.
            print(f"block {metagraph.height}: no weights: {error.name}: {error.sentence}")
