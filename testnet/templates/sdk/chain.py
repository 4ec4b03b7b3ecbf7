"""What the miner and the validator share: their options, and a connection that recovers from chain errors."""

import asyncio
import logging
import os
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import suppress
from functools import partial
from threading import Thread
from typing import Any, NoReturn, TypeVar

import bittensor as bt

# The limit for a question and for an answer, in bytes.
MAX_BODY = 32 * 1024
# A public node allows each IP address about one request a second. There, these blocks take one minute and five minutes.
STEP_BLOCKS = 5
LONGEST_PAUSE_BLOCKS = 25
# After this time without an answer or a new block, the program reconnects.
STALL_SECONDS = 180

T = TypeVar("T")

log = logging.getLogger("my-subnet")


def option(parser: ArgumentParser, flags: str, variable: str, default: object = None, **how: Any) -> None:
    """Adds an option that an environment variable can also set. Without a default, one of the two is required."""
    default = os.environ.get(variable) or default
    how["help"] = f"{how['help']} [env: {variable}]"
    parser.add_argument(*flags.split(), default=default, required=default is None, **how)


def options(description: str) -> ArgumentParser:
    """The flags of btcli and of older SDKs. The network has no default, because the SDK's default is mainnet."""
    parser = ArgumentParser(description=description, allow_abbrev=False)
    option(parser, "--network -n --subtensor.network", "BT_NETWORK", help="local, test, finney, or a ws:// address")
    option(parser, "--netuid", "BT_NETUID", type=int, help="the subnet")
    option(parser, "--wallet -w --wallet.name", "BT_WALLET", "default", help="the name of the wallet")
    option(parser, "--wallet-hotkey -H --wallet.hotkey", "BT_WALLET_HOTKEY", "default", help="the name of the hotkey")
    option(parser, "--wallet-path --wallet.path", "BT_WALLET_PATH", "~/.bittensor/wallets", help="the wallets' folder")
    return parser


class Retry(Exception):
    """The chain has refused something, or cannot be reached. A node may say how long to wait before a retry."""

    def __init__(self, reason: str, seconds: float = 0) -> None:
        super().__init__(reason)
        self.seconds = seconds


def is_refusal(error: Exception) -> bool:
    """Whether the chain or a rate limit has answered on an open connection. A new one would cost more requests."""
    return isinstance(error, bt.ChainError) or (isinstance(error, bt.RpcPolicyError) and error.status_code is None)


def within(seconds: float, work: Callable[[], T]) -> T:
    """Returns the result of `work`. After a timeout, its thread is abandoned."""
    result: Future[T] = Future()

    def run() -> None:
        try:
            result.set_result(work())
        except Exception as error:
            result.set_exception(error)

    Thread(target=run, daemon=True).start()
    if not wait([result], seconds).done:
        raise TimeoutError(f"the node did not respond within {seconds} s")
    return result.result()


class Chain:
    """One subnet, as one hotkey uses it. The coldkey is never opened."""

    def __init__(self, network: str, netuid: int, wallet: bt.Wallet) -> None:
        self.network, self.netuid, self.wallet = network, netuid, wallet
        self.client = bt.Subtensor(network)
        self.hotkey: str = wallet.hotkey.ss58_address
        self.last_height, self.last_change = 0, time.monotonic()

    def ask(self, request: Callable[[bt.Subtensor], T]) -> T:
        """Turns each failure into `Retry`. The next request reconnects, unless the node has only refused this one."""
        try:
            # The SDK would wait for ever for a transaction to become final.
            return within(STALL_SECONDS, partial(request, self.client))
        except Exception as error:
            if not is_refusal(error):
                self.client.close()
                self.client = bt.Subtensor(self.network)
            retry_after = getattr(error, "retry_after", None) or ""
            seconds = min(float(retry_after), 3600) if retry_after.isdecimal() else 0
            raise Retry(f"{type(error).__name__}: {error}", seconds) from error

    def height(self, client: bt.Subtensor) -> int:
        """A node that has fallen out of the network still answers, but its height stands still."""
        height, now = int(client.block), time.monotonic()
        if height != self.last_height:
            self.last_height, self.last_change = height, now
        elif now - self.last_change > STALL_SECONDS:
            self.last_change = now
            raise TimeoutError(f"the node has been at block {height} for {STALL_SECONDS} s; check it, or use another")
        return height

    def read(self) -> tuple[bt.Metagraph, bt.MetagraphNeuron]:
        """The metagraph, and this neuron in it."""
        metagraph = self.ask(lambda client: client.subnets.metagraph(self.netuid, commitments=False))
        if metagraph is None:
            raise Retry(f"{self.network} has no subnet {self.netuid}; check --network and --netuid")
        if (me := metagraph.by_hotkey(self.hotkey)) is None:
            raise Retry(f"{self.hotkey} has no UID; run `btcli subnets register --netuid {self.netuid}`")
        return metagraph, me

    def send(self, intent: bt.Intent) -> None:
        self.ask(lambda client: client.execute(intent, self.wallet).raise_for_failure())
        log.info("done: %s", intent.summary())

    def wait_for(self, block: int, seconds: float) -> None:
        """Waits until this block has come, or the time is over. It subscribes, because polling slows a test down."""

        def subscribe(client: bt.Subtensor) -> None:
            try:
                with suppress(asyncio.TimeoutError):
                    client.wait_for_block(block, timeout=min(seconds, STALL_SECONDS / 2))
            except bt.ChainError as error:
                # The SDK's message would warn of a transaction, but none was sent.
                raise ConnectionError("the node has refused or dropped the subscription to blocks") from error

        self.ask(subscribe)

    def follow(self, step: Callable[[], int | None]) -> NoReturn:
        """Calls `step` after each epoch, in the block that it returns, and at least once in the time of five blocks.

        Backs off while it raises `Retry`. Other errors end the program.
        """
        block_time, failures = 3.0, 0
        while True:
            try:
                block_time, height = self.ask(bt.Subtensor.block_time), self.ask(self.height)
                # Asked before the step, because the epoch may come during it.
                epoch = self.ask(lambda client: client.epochs.next_epoch_start_block(self.netuid))
                again = step()
                wanted = min((block for block in (epoch, again) if block), default=height + STEP_BLOCKS)
                self.wait_for(max(wanted, height + 1), STEP_BLOCKS * block_time)
                failures = 0
            except Retry as error:
                pause = max(error.seconds, block_time * min(2**failures, LONGEST_PAUSE_BLOCKS))
                log.warning("%s (trying again in %g s)", error, pause)
                failures += 1
                time.sleep(pause)


def start(args: Namespace) -> Chain:
    """Turns the log on, and opens the hotkey."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    try:
        chain = Chain(args.network, args.netuid, bt.Wallet(args.wallet, args.wallet_hotkey, args.wallet_path))
    except (OSError, ValueError, bt.keyfiles.KeyfileError) as error:
        raise SystemExit(f"error: {error}\ntry:   check --network, and --wallet with `btcli wallet list`") from error
    log.info("%s on subnet %d of %s", chain.hotkey, chain.netuid, chain.client.endpoint)
    return chain
