"""The audit's `Sim`, whose transactions share blocks, and whose validators get their scores from the caller."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .._error_names import ErrorName
from .._program import TaonetError
from .._sim import DueValidator, Sim, Votes, no_answer, until_epoch

__tracebackhide__ = True


class Refused(TaonetError):
    """The chain has refused a transaction."""


@contextmanager
def refusals() -> Iterator[None]:
    """Turns the error of a transaction or its receipt into `Refused`, unless the `Sim` itself has ended."""
    try:
        yield
    except TaonetError as error:
        if error.name in (ErrorName.COMMAND_FAILED, ErrorName.NETWORK_DOWN):
            raise
        raise Refused(error.name, error.sentence, error.remedy) from None


class BatchingSim(Sim):
    """A `Sim` whose transactions do not each make a block. They may only be sent inside `one_block`."""

    # The IDs of the transactions that wait for the block.
    _queued: list[Any] | None = None

    @contextmanager
    def one_block(self, *, may_fail: bool = False) -> Iterator[None]:
        """Puts transactions into one block, so that many fit between two epochs."""
        queued = self._queued = []
        try:
            yield
        finally:
            self._queued = None

        if queued:
            self.blocks(1, wait=False)

        # Asking for a receipt raises the transaction's error.
        if not may_fail:
            for transaction in queued:
                with refusals():
                    self._pipe.ask("sim.receipt", id=transaction)

    def _execute(self, request: str, **arguments: object) -> Any:
        assert self._queued is not None
        with refusals():
            self._queued.append(self._pipe.ask(request, **arguments))

    def _check_weights(self, occasion: str) -> None:
        """Attacks cause useless weights on purpose, and the audit reports their effect itself."""

    def _warn_at_start(self) -> None:
        """An audit starts many Sims, and each would repeat the warnings."""

    def _end_of_first_rounds(self) -> int:
        """The audit's validators score only in a run."""
        return 0

    def enroll(self, name: str, payer: str, netuid: int, serves: bool) -> None:
        """Like `add_miner`, but inside `one_block`."""
        uri = f"//{name}//hot"
        hotkey = self.hotkey_of(name)
        coldkey = f"//{payer}"
        self._neurons[name] = dict(name=name, uri=uri, hotkey=hotkey, coldkey_uri=coldkey, netuid=netuid)
        self._register(coldkey, hotkey, netuid)
        if serves:
            self._enlist(name, netuid, no_answer, None)

    def hotkey_of(self, name: str) -> str:
        return self._pipe.name(name, f"//{name}//hot")

    def coldkey_of(self, payer: str) -> str:
        return str(self._pipe.ask("get.state.address", account=f"//{payer}"))

    def netuid_of(self, name: str) -> int:
        return int(self._neurons[name]["netuid"])

    def set_policy(self, validator: str, netuid: int, policy: str) -> None:
        self._pipe.ask("sim.enlist", name=validator, netuid=netuid, policy=policy)

    def run_to_epoch(self, netuid: int, epoch: int, votes: Votes | None) -> list[DueValidator]:
        """Stops early to return the validators that are due. The next call brings their `votes`."""
        return self._run_until_due(until_epoch(netuid, epoch), votes, ask=True)

    def rewards(self, netuid: int) -> dict[str, float]:
        """The alpha that each neuron has received in the last epoch, in the order of the UIDs."""
        columns = self._pipe.ask("sim.pay", netuid=netuid)
        return dict(zip(columns["name"], columns["alpha"]))
