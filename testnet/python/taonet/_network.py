"""Networks under the control of a test."""

from __future__ import annotations

import json
import os
import sys
import tempfile
from collections.abc import Mapping
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

from ._api import DEVELOPMENT_ACCOUNTS, AnyNetwork
from ._chain import Metagraph, Neuron
from ._description import Function, Source, describe, drop_functions, invalid, locate
from ._governance import GovernanceQueries
from ._pipe import Pipe
from ._program import TaonetError, call
from ._rows import Score
from ._shim import shim_for
from ._sim import Sim
from ._units import Value

# The checkpoint of a network that the tests of a module share.
SHARED = "taonet-module"


class Network(GovernanceQueries, AnyNetwork):
    """A network of real processes. Every method raises `TaonetError` if its command fails."""

    def __init__(self, record: Any, env: Mapping[str, str]) -> None:
        self.id: str = record["id"]
        #: The gRPC endpoint of the first node, and its endpoint for the official SDK.
        self.rpc: str = record["nodes"][0]["rpc"]
        self.sdk_url: str = record["nodes"][0]["substrate"]
        self._env = env
        self._saved: tuple[dict[str, str], dict[str, Any]] | None = None
        super().__init__(Pipe(env), record["neurons"])

    def __repr__(self) -> str:
        return f"<Network {self.id}>"

    def environment(self) -> dict[str, str]:
        """The variables with which a program that the test starts finds this network, and gets the shim."""
        return {**self._env, **self.run("run")["environment"]}

    def run(self, *words: object) -> Any:
        """Runs any command of `taonet` on this network, and returns its JSON result."""
        __tracebackhide__ = True
        return json.loads(call(["--json", *words], self._env))

    _query = run

    def _coldkey(self, name: str) -> str:
        """Names a new key at once. The pipe would find the name in the network's folder only a moment later."""
        key = super()._coldkey(name)
        if key == f"//{name}" and name.lower() not in DEVELOPMENT_ACCOUNTS and name not in self._neurons:
            self._pipe.name(f"{name}.cold", key)
        return key

    def send(self, *words: object) -> Any:
        """Sends the transaction of a command, makes its block, and returns its receipt."""
        __tracebackhide__ = True
        submitted = self.run(*words, "--no-wait")
        self.blocks(1)
        receipt = self.run("query", "tx", submitted["id"])
        if error := receipt.get("error"):
            raise TaonetError(error["name"], error["sentence"], error["remedy"])
        return receipt

    def blocks(self, count: int = 1, *, wait: bool = True, timeout: float | None = None) -> None:
        """Makes blocks. With `wait`, each waits until the validators have sent a transaction, for one slot at most."""
        __tracebackhide__ = True
        self._mine(["mine", count], wait, timeout)

    def epochs(self, count: int = 1, netuid: int = 1, *, wait: bool = True, timeout: float | None = None) -> None:
        """Makes blocks until this many epochs have run. With `wait`, each waits for the weights of your validators."""
        __tracebackhide__ = True
        self._mine(["warp", "--epochs", count, "--netuid", netuid], wait, timeout)

    def checkpoint(self, name: str) -> None:
        """Saves the chain under a name."""
        self.run("dev", "checkpoint", name)

    def revert(self, name: str) -> None:
        """Puts the chain back to a checkpoint. Programs keep their memory; `restart` clears it."""
        self.run("dev", "revert", name)

    def metagraph(self, netuid: int = 1) -> Metagraph:
        """A subnet, with the names of the network file."""
        __tracebackhide__ = True
        return super().metagraph(netuid)

    def __getitem__(self, name: str) -> Neuron:
        """A neuron of any subnet, as the chain has it now."""
        __tracebackhide__ = True
        return super().__getitem__(name)

    def scores(self, netuid: int = 1) -> list[Score]:
        """The scores of built-in validators, and those that your validators have reported with `report_scores`."""
        __tracebackhide__ = True
        names = {neuron.uid: neuron.name for neuron in self.metagraph(netuid)}
        rows = ((row["validator"], row["miner"]) for row in self.run("explain", "scores", "--netuid", netuid))
        return [Score(name, names.get(one["uid"], str(one["uid"])), one["score"], one["why"]) for name, one in rows]

    def explain(self, netuid: int = 1) -> str:
        """Where every number of the last epoch comes from; a good message for an assertion."""
        return call(["explain", "epoch", "--netuid", netuid], self._env)

    def kill(self, *names: str) -> None:
        """Kills nodes or neurons. This does not fail the test."""
        self.run("kill", *names)

    def pause(self, *names: str) -> None:
        """Pauses nodes or neurons; their connections stay open."""
        self.run("pause", *names)

    def resume(self, *names: str) -> None:
        """Resumes paused nodes or neurons."""
        self.run("resume", *names)

    def restart(self, *names: str) -> None:
        """Starts nodes or neurons again, with the code that their files have now."""
        self.run("restart", *names)

    def logs(self, *names: str, lines: int = 20) -> str:
        """The last lines of these processes, or of all."""
        return call(["logs", *names, "--lines", lines], self._env, check=bool(names))

    def check(self) -> None:
        """Fails if a neuron has ended by itself."""
        __tracebackhide__ = True
        for neuron in json.loads(call(["--json", "status"], self._env, check=False)).get("neurons", []):
            if neuron["state"] == "stopped":
                name = neuron["name"]
                raise TaonetError("CommandFailed", f"{name}: its program has ended\n{self.logs(name)}")

    def _register(self, coldkey: str, hotkey: str, netuid: int) -> None:
        __tracebackhide__ = True
        self.send("subnets", "register", "-u", netuid, "-k", coldkey, "-H", hotkey)

    def _set_weights(self, validator: str, scores: list[tuple[int, float]], netuid: int) -> None:
        __tracebackhide__ = True
        neuron = self._neurons.get(validator, {"uri": validator})
        key = Path(neuron["log"]).parent / "hotkeys/default" if neuron.get("sdk") else neuron["uri"]
        uids, weights = (",".join(str(pair[column]) for pair in scores) for column in (0, 1))
        self.send("weights", "set", "-u", netuid, "-k", key, "--uids", uids, "--weights", weights)

    def _mine(self, words: list[object], wait: bool, timeout: float | None) -> None:
        __tracebackhide__ = True
        try:
            call(["--json", "dev", *words, *["--with-neurons"] * wait], self._env, timeout=timeout)
        except TaonetError as error:
            if error.name != "Timeout":
                raise
            sentence = f"after {timeout} s, the network is at block {self.height}, and waits for {self._awaited()}"
            raise TaonetError(error.name, sentence, "Read the logs, raise the timeout, or pass wait=False.") from None

    def _awaited(self) -> str:
        """What the programs that run have not sent yet."""
        states, missing = self._states(), []
        programs = [one for name, one in self._neurons.items() if one.get("program") and states.get(name) == "running"]
        for netuid in sorted({one["netuid"] for one in programs}):
            last_epoch, on_chain = self.subnet(netuid).last_epoch, {one.hotkey: one for one in self.metagraph(netuid)}
            for program in (one for one in programs if one["netuid"] == netuid and one["hotkey"] in on_chain):
                neuron = on_chain[program["hotkey"]]
                if program["role"] == "miner" and not neuron.axon:
                    missing.append(f"the axon of {program['name']}")
                elif program["role"] == "validator" and neuron.last_update < max(last_epoch, 1):
                    missing.append(f"the weights of {program['name']}")
        return ", ".join(missing) or "its next block"

    def _states(self) -> dict[str, str]:
        """The state of each process: first the nodes, then the neurons."""
        status = json.loads(call(["--json", "status"], self._env, check=False))
        return {one["name"]: one["state"] for one in status.get("nodes", []) + status.get("neurons", [])}

    def _reset(self) -> None:
        """The first call saves the network. Later calls restore the chain, and the processes that ran then."""
        if self._saved is None:
            self.checkpoint(SHARED)
            self._saved = self._states(), dict(self._neurons)
            return
        before, neurons = self._saved
        self._neurons = dict(neurons)
        lost = {name: now for name, now in self._states().items() if now != before.get(name) == "running"}
        # A revert needs all nodes, and a neuron that starts must find the reverted chain.
        for are_neurons in (False, True):
            if are_neurons:
                self.revert(SHARED)
            for name in (name for name in lost if (name in neurons) == are_neurons):
                (self.resume if lost[name] == "paused" else self.restart)(name)


class Taonet:
    """Starts networks, each with its own folder and ports. They end with the `with` block, or with the test."""

    def __init__(self, folder: str | os.PathLike[str] = ".") -> None:
        self.folder = Path(folder).absolute()
        self.networks: list[Network] = []
        self._sims: list[Sim] = []
        self._saved_sims = 0
        self._cleanup = ExitStack()

    def __enter__(self) -> Taonet:
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def up(
        self,
        file: Source | None = None,
        *options: str,
        blocks: str = "manual",
        env: Mapping[str, str] | None = None,
        params: Mapping[str, Value] | None = None,
        overrides: Mapping[str, Any] | None = None,
        runtime: int | str | None = None,
        timeout: float | None = None,
    ) -> Network:
        """Starts the network of a file or a dict, or the built-in one, and waits until all its programs work.

        `file` is looked up in `folder`, which is that of the test, and then in the current one. `options` and `blocks`
        are those of `taonet up`. `env` adds variables for the programs.

        `params` sets parameters of the network and of all subnets, in the units of `Network.params`. `overrides`
        changes the description by paths such as `subnet.0.miners.lazy.command`; `None` removes a key or an entry.
        """
        __tracebackhide__ = True
        # Variables of the user's shell could name another network.
        own = {key: value for key, value in os.environ.items() if key == "TAONET_LOG" or not key.startswith("TAONET_")}
        # `python3` in a command is the Python of this test, also if its environment is not activated.
        own["PATH"] = os.pathsep.join([os.path.dirname(sys.executable), *os.get_exec_path()])
        own |= env or {}
        own["TAONET_HOME"] = self._cleanup.enter_context(tempfile.TemporaryDirectory(prefix="taonet-"))
        self._cleanup.callback(call, ["down"], own, check=False)
        words: list[object] = ["--json", "up", "--detach", "--sdk-port", 0, "--blocks", blocks, *options]
        if file is not None and (params or overrides or isinstance(file, Mapping)):
            text, folder = self._write(file, params or {}, with_runtime(overrides, runtime))
            written = Path(self._cleanup.enter_context(tempfile.TemporaryDirectory(prefix="taonet-")), "network.toml")
            written.write_text(text, encoding="utf-8")
            words += ["--setup", written, "--workdir", folder]
        elif params or overrides:
            raise invalid("the built-in network has no description to change", "Pass a file or a dict.")
        else:
            words += ["--runtime", runtime] if runtime else []
            words += ["--setup", locate(self.folder, file)] if isinstance(file, (str, os.PathLike)) else []
        self.networks.append(Network(json.loads(call(words, own, timeout=timeout))["network"], own))
        self._cleanup.callback(self.networks[-1]._pipe.close)
        self._cleanup.enter_context(shim_for(self.networks[-1].environment()))
        return self.networks[-1]

    def sim(
        self,
        file: Source,
        *,
        functions: Mapping[str, Function] | None = None,
        params: Mapping[str, Value] | None = None,
        overrides: Mapping[str, Any] | None = None,
        runtime: int | str | None = None,
    ) -> Sim:
        """Like `up`, but starts a `Sim`. `functions` replace the programs of the neurons with these names."""
        __tracebackhide__ = True
        overrides = with_runtime(overrides, runtime)
        sim = Sim(file, functions=functions, params=params, overrides=overrides, folder=self.folder)
        self._sims.append(self._cleanup.enter_context(sim))
        return sim

    def _write(self, file: Source, params: Mapping[str, Value], overrides: Mapping[str, Any]) -> tuple[str, Path]:
        """The text of the changed description, and the folder of its programs."""
        __tracebackhide__ = True
        with closing(Pipe()) as pipe:
            description, folder = describe(pipe, self.folder, file, params, overrides)
            drop_functions(description)
            return pipe.ask("write", description=description), folder

    def _reset(self) -> None:
        """Saves the networks that are new, and restores the others."""
        for network in self.networks:
            network._reset()
        for number, sim in enumerate(self._sims):
            (sim.revert if number < self._saved_sims else sim.checkpoint)(SHARED)
        self._saved_sims = len(self._sims)


def with_runtime(overrides: Mapping[str, Any] | None, runtime: int | str | None) -> dict[str, Any]:
    return {**(overrides or {}), **({"runtime": runtime} if runtime else {})}
