"""What the validator asks the miners: to double a number."""

import argparse

import bittensor as bt


class Double(bt.Synapse):
    number: int
    answer: int | None = None


def settings():
    """The settings of a program, as the template for subnets reads them."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--lazy", action="store_true")
    for part in (bt.Wallet, bt.Subtensor, bt.Axon):
        part.add_args(parser)
    return bt.Config(parser)
