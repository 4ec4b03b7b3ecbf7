"""What the miner and the validator share: their options, and a connection that outlasts errors of the chain."""

import logging
import os
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NoReturn

import bittensor as bt

# The limit for a question and for an answer, in bytes.
MAX_BODY = 32 * 1024
RETRY_SECONDS = 3

log = logging.getLogger("my-subnet")


def option(parser: ArgumentParser, flags: str, variable: str, default: object = None, **how: Any) -> None:
    """Adds an option that a variable can also give. Without a default, one of the two is required."""
    default = os.environ.get(variable) or default
    how["help"] = f"{how['help']} [env: {variable}]"
    parser.add_argument(*flags.split(), default=default, required=default is None, **how)


def options(description: str) -> ArgumentParser:
    """The flags of btcli and of older SDKs. The network has no default, because the SDK's is the public one."""
    parser = ArgumentParser(description=description, allow_abbrev=False)
    option(parser, "--network -n --subtensor.network", "BT_NETWORK", help="local, test, finney, or a ws:// address")
    option(parser, "--netuid", "BT_NETUID", type=int, help="the subnet")
    option(parser, "--wallet -w --wallet.name", "BT_WALLET", "default", help="the name of the wallet")
    option(parser, "--wallet-hotkey -H --wallet.hotkey", "BT_WALLET_HOTKEY", "default", help="the name of its hotkey")
    option(parser, "--wallet-path --wallet.path", "BT_WALLET_PATH", "~/.bittensor/wallets", help="the wallets' folder")
    return parser


class Retry(Exception):
    """The chain has refused something, or cannot be reached."""


class Chain:
    """One subnet, as one hotkey uses it. The coldkey is never opened."""

    def __init__(self, network: str, netuid: int, wallet: bt.Wallet) -> None:
        self.network, self.netuid, self.wallet = network, netuid, wallet
        self.client = bt.Subtensor(network)
        self.hotkey: str = wallet.hotkey.ss58_address

    @contextmanager
    def connection(self) -> Iterator[bt.Subtensor]:
        """Turns each failure of the SDK into `Retry`. Unless the chain has answered, the next use connects anew."""
        try:
            yield self.client
        except Exception as error:
            if not isinstance(error, bt.ChainError):
                self.client.close()
                self.client = bt.Subtensor(self.network)
            raise Retry(f"{type(error).__name__}: {error}") from error

    def read(self) -> tuple[bt.Metagraph, bt.MetagraphNeuron]:
        """The metagraph, and this neuron in it."""
        with self.connection() as client:
            metagraph = client.subnets.metagraph(self.netuid, commitments=False)
        if metagraph is None:
            raise Retry(f"{self.network} has no subnet {self.netuid}; check --network and --netuid")
        if (me := metagraph.by_hotkey(self.hotkey)) is None:
            raise Retry(f"{self.hotkey} has no UID; run `btcli subnets register --netuid {self.netuid}`")
        return metagraph, me

    def send(self, intent: bt.Intent) -> None:
        with self.connection() as client:
            client.execute(intent, self.wallet).raise_for_failure()
        log.info("done: %s", intent.summary())

    def follow(self, step: Callable[[], None]) -> NoReturn:
        """Calls `step` whenever the height has changed, and again after `Retry`. Other errors end the program."""
        done, trouble = None, ""
        while True:
            try:
                with self.connection() as client:
                    height, block_time = client.block, client.block_time()
                if height != done:
                    step()
                done, trouble = height, ""
                time.sleep(block_time / 2)
            except Retry as error:
                if str(error) != trouble:
                    log.warning("%s (trying again every %d s)", error, RETRY_SECONDS)
                trouble = str(error)
                time.sleep(RETRY_SECONDS)


def start(args: Namespace) -> Chain:
    """Turns the log on, and opens the hotkey."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    try:
        chain = Chain(args.network, args.netuid, bt.Wallet(args.wallet, args.wallet_hotkey, args.wallet_path))
    except (OSError, ValueError, bt.keyfiles.KeyfileError) as error:
        raise SystemExit(f"error: {error}\ntry:   check --network, and --wallet with `btcli wallet list`") from error
    log.info("%s on subnet %d of %s", chain.hotkey, chain.netuid, chain.client.endpoint)
    return chain
