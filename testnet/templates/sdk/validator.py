"""The validator. Once in each epoch, it runs the round of `scoring.py` over HTTP, and sets the weights."""

import json
import os
import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from http.client import HTTPConnection
from ipaddress import ip_address
from pathlib import Path
from socket import SHUT_RDWR
from threading import Timer
from typing import Any

import bittensor as bt

from chain import MAX_BODY, Chain, Retry, log, options, start
from scoring import Scoring

TIMEOUT_SECONDS = 10
PARALLEL_REQUESTS = 64
# Raise this when the scoring function changes. The owner then sets `weights_version`, and older validators stop.
VERSION = 1


def post(axon: str, body: bytes, headers: dict[str, str], allow_private: bool, seconds: float) -> object:
    """The answer of a miner, within limits of time and size."""
    with closing(HTTPConnection(axon, timeout=seconds)) as connection:
        # A miner can publish any address, also one inside the validator's own network.
        address = ip_address(connection.host)
        if (getattr(address, "ipv4_mapped", None) or address).is_link_local:
            raise ValueError("its address is link-local")
        if not allow_private and not address.is_global:
            raise ValueError("its address is not public; on a local network, pass --allow-private-ips")
        connection.request("POST", "/forward", body, headers)
        # The timeout is for each read, so a miner could send one byte after another for hours.
        deadline = Timer(seconds, connection.sock.shutdown, [SHUT_RDWR])
        deadline.start()
        try:
            with connection.getresponse() as response:
                # Python reads a chunk of negative size without a limit.
                if response.chunked:
                    raise ValueError("the answer must not be chunked")
                reply = response.read(MAX_BODY + 1)
        finally:
            deadline.cancel()
    if len(reply) > MAX_BODY:
        raise ValueError(f"the answer exceeds {MAX_BODY} bytes (MAX_BODY in chain.py)")
    if response.status != 200:
        raise ValueError(f"status {response.status}: {reply!r}")
    return json.loads(reply)["answer"]


@dataclass
class Reply:
    """A `scoring.Reply`."""

    answer: object
    seconds: float
    timed_out: bool


@dataclass
class RemoteMiner:
    """A `scoring.Miner` that is asked over HTTP."""

    uid: int
    hotkey: str
    coldkey: str
    registered_at: int
    owner_uid: int | None
    _axon: str
    _wallet: bt.Wallet
    _allow_private: bool

    def ask(self, question: Any) -> object:
        return self.ask_within(TIMEOUT_SECONDS, question).answer

    def ask_within(self, seconds: float, question: Any) -> Reply:
        body = json.dumps({"question": question}).encode()
        if len(body) > MAX_BODY:
            raise ValueError(f"a question of {len(body)} bytes is too large for miners; raise MAX_BODY in chain.py")
        headers = bt.http_auth.sign(self._wallet, method="POST", path="/forward", body=body, receiver_ss58=self.hotkey)
        began = time.monotonic()
        try:
            answer = post(self._axon, body, headers, self._allow_private, seconds)
        except Exception as error:
            # Nothing that a miner sends may crash the validator.
            log.info("no answer from UID %d at %s: %.200r", self.uid, self._axon, error)
            answer = None
        taken = time.monotonic() - began
        # As on a Sim, an answer takes at least a millisecond, so that a score can divide by the time.
        return Reply(answer, max(taken, 0.001), False) if taken < seconds else Reply(None, seconds, True)


class Validator:
    def __init__(self, chain: Chain, state: Path, allow_private: bool = False) -> None:
        self.chain, self.state, self.allow_private = chain, state, allow_private
        try:
            saved = json.loads(state.read_text()) if state.exists() else {"epoch": None, "averages": {}}
            # The block of the last epoch after which the miners were scored.
            self.epoch = saved["epoch"]
            averages = dict(saved["averages"])
        except (ValueError, KeyError, TypeError) as error:
            raise SystemExit(f"error: {state} is damaged: {error!r}\ntry:   restore it, or remove it") from error
        self.scoring = Scoring(averages, secrets.randbits, ThreadPoolExecutor(PARALLEL_REQUESTS).map)

    def step(self) -> int | None:
        """Does what is left to do in this epoch, so it can be repeated after an error or a restart."""
        metagraph, me = self.chain.read()
        if not me.validator_permit and me.hotkey != metagraph.owner_hotkey:
            raise Retry(f"{me.hotkey} has no validator permit; run `btcli stake add`, and wait for the next epoch")
        if self.epoch != metagraph.last_step:
            log.info("block %d: scores by UID %s", metagraph.block, self.scoring(self.miners(metagraph)))
            self.epoch = metagraph.last_step
            self.save()
            # A UID may have passed to a newcomer during the round.
            metagraph, me = self.chain.read()
        if me.last_update < max(self.epoch, me.block_at_registration + 1):
            return self.set_weights(metagraph, me)
        return None

    def set_weights(self, metagraph: bt.Metagraph, me: bt.MetagraphNeuron) -> int | None:
        """If the rate limit prevents it, returns the block in which to try again."""
        # The chain would accept the commit, and silently drop it at the reveal.
        if (needed := metagraph.raw["weights_version"]) > VERSION:
            raise Retry(f"the subnet needs version {needed}, but this validator has {VERSION}; update this program")
        allowed: int = me.last_update + metagraph.raw["weights_rate_limit"]
        if me.last_update and metagraph.block < allowed:
            log.info("block %d: the rate limit prevents setting weights until block %d", metagraph.block, allowed)
            return allowed
        weights = self.scoring.weights(self.miners(metagraph))
        if not any(weights.values()):
            # `Scoring` cannot burn if no miner serves, or the owner has no UID. A weight on oneself pays nobody either.
            weights = {(metagraph.by_hotkey(metagraph.owner_hotkey) or me).uid: 1}
        # The SDK commits the weights if the subnet has commit-reveal, and the chain reveals them.
        uids, values = list(weights), list(weights.values())
        self.chain.send(bt.SetWeights(netuid=metagraph.netuid, uids=uids, weights=values, version_key=VERSION))
        return None

    def miners(self, metagraph: bt.Metagraph) -> list[RemoteMiner]:
        wallet, private = self.chain.wallet, self.allow_private
        owner = next((one.uid for one in metagraph if one.hotkey == metagraph.owner_hotkey), None)
        return [
            RemoteMiner(one.uid, one.hotkey, one.coldkey, one.block_at_registration, owner, one.axon, wallet, private)
            for one in metagraph
            if one.axon
        ]

    def save(self) -> None:
        """A crash leaves either the old file or the new one."""
        self.state.parent.mkdir(parents=True, exist_ok=True)
        with open(f"{self.state}.new", "w") as file:
            json.dump({"epoch": self.epoch, "averages": self.scoring.averages}, file)
            file.flush()
            os.fsync(file.fileno())
        os.replace(file.name, self.state)


def main() -> None:
    parser = options("Run a validator for my-subnet.")
    parser.add_argument("--state", type=Path, help="where to save the scores [default: in ~/.bittensor/my-subnet]")
    parser.add_argument("--allow-private-ips", action="store_true", help="also query miners at private IPs")
    args = parser.parse_args()
    chain = start(args)
    state = args.state or Path.home() / ".bittensor/my-subnet" / f"{chain.netuid}-{chain.hotkey}.json"
    chain.follow(Validator(chain, state, args.allow_private_ips).step)


if __name__ == "__main__":
    main()
