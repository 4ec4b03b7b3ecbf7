"""Networks under the control of a test."""

from __future__ import annotations

import json
import os
import sys
import tempfile
from collections.abc import Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from ._chain import Metagraph, Neuron, read_metagraph
from ._governance import GovernanceQueries
from ._program import TaonetError, call
from ._shim import shim_for


class Network(GovernanceQueries):
    """A network of real processes. Every method raises `TaonetError` if its command fails."""

    def __init__(self, record: Any, env: Mapping[str, str]) -> None:
        self.id: str = record["id"]
        #: The gRPC endpoint of the first node, and its endpoint for the official SDK.
        self.rpc: str = record["nodes"][0]["rpc"]
        self.sdk_url: str = record["nodes"][0]["substrate"]
        self._neurons = {neuron["name"]: neuron for neuron in record["neurons"]}
        self._env = env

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

    def send(self, *words: object) -> Any:
        """Sends the transaction of a command, makes its block, and returns its receipt."""
        __tracebackhide__ = True
        submitted = self.run(*words, "--no-wait")
        self.blocks(1)
        receipt = self.run("query", "tx", submitted["id"])
        if error := receipt.get("error"):
            raise TaonetError(error["name"], error["sentence"], error["remedy"])
        return receipt

    def blocks(self, count: int = 1) -> None:
        """Makes blocks. Each waits until the validators have sent a transaction, but for one slot at most."""
        __tracebackhide__ = True
        self.run("dev", "mine", count, "--with-neurons")

    def epochs(self, count: int = 1, netuid: int = 1) -> None:
        """Makes blocks until this many epochs have run. Each waits for the weights of your validators."""
        __tracebackhide__ = True
        self.run("dev", "warp", "--epochs", count, "--netuid", netuid, "--with-neurons")

    def checkpoint(self, name: str) -> None:
        """Saves the chain under a name."""
        self.run("dev", "checkpoint", name)

    def revert(self, name: str) -> None:
        """Puts the chain back to a checkpoint. Programs keep their memory; `restart` clears it."""
        self.run("dev", "revert", name)

    def metagraph(self, netuid: int = 1) -> Metagraph:
        """A subnet, with the names of the network file."""
        return read_metagraph(self.run("query", "metagraph", netuid))

    def __getitem__(self, name: str) -> Neuron:
        """A neuron of any subnet, as the chain has it now."""
        neuron = self._neurons.get(name, {"netuid": 1, "hotkey": name})
        return self.metagraph(neuron["netuid"])[neuron["hotkey"]]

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


class Taonet:
    """Starts networks, each with its own folder and ports. They end with the `with` block, or with the test."""

    def __init__(self, folder: str | os.PathLike[str] = ".") -> None:
        self.folder = Path(folder).absolute()
        self.networks: list[Network] = []
        self._cleanup = ExitStack()

    def __enter__(self) -> Taonet:
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def up(
        self,
        file: str | os.PathLike[str] | None = None,
        *options: str,
        blocks: str = "manual",
        env: Mapping[str, str] | None = None,
    ) -> Network:
        """Starts the network of a file, or the built-in one, and waits until all its programs work.

        `file` is looked up in `folder`, which is that of the test, and then in the current one. `options` and `blocks`
        are those of `taonet up`. `env` adds variables for the programs.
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
        if file is not None:
            words += ["--setup", self.folder / file if (self.folder / file).exists() else os.fspath(file)]
        self.networks.append(Network(json.loads(call(words, own))["network"], own))
        self._cleanup.enter_context(shim_for(self.networks[-1].environment()))
        return self.networks[-1]
