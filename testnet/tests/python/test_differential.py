"""Runs one random sequence of operations on a Sim and on a network, and compares them after each step.

`SEEDS=0..200` or `SEEDS=17` selects the sequences. A failure prints the description and the steps that led to it.

A program decides for itself in which block it acts. So in the sequences the validators run, but the test sets their
weights. A separate test has validators that act on their own, and compares only what the miners are paid.
"""

import dataclasses
import inspect
import json
import os
import random
import re
import shlex
import socket
import sys
import warnings
from pathlib import Path

import pytest
from taonet import Metagraph, Network, Sim, Taonet, TaonetError

# The rows of the manual's table, and how this test avoids each.
DIFFERENCES = {
    "the first block": "no program runs during the start",
    "when validators act": "the test sets all weights",
    "`policy`": "no neuron has one",
    "scores of zero": "the test sets all weights",
    "inherited weight": "the test sets all weights",
    "addresses": "all neurons have `sdk = false`, and axons are compared only for their presence",
    "`issuance`": "the TAO of the SDK's accounts is subtracted",
    "`revert`": "the same neurons run at a checkpoint and at its revert",
    "`send`": "only commands that need no node are sent",
    "a call that cannot succeed": "the Sim must fail too, and is then reverted",
    "sales in a market": "a market has no warps or reverts, and no transactions near an epoch",
    "transactions in one block": "the events of a block are sorted, and only one hotkey sets children",
    "built-in validators": "none runs",
    "`all_precompiles`": "the description sets it",
    "Rust's testkit": "it has its own differential test",
}

# Common names, among them those that taonet has built in.
NAMES = ["m1", "m2", "m3", "m5", "val-a", "val-b", "Alice", "bob", "owner", "zoe", "miner_7", "Big-Rig", "x"]
# These never become neurons.
STAKERS = ["whale", "charlie", "//yan"]
PARAMS = {
    "kappa": [0.3, 0.6, 1.0],
    "bonds_penalty": [0, 0.5, 1.0],
    "commit_reveal_enabled": [True, True, False],
    "reveal_period": [1, 2],
    "weights_version_key": [0, 1020],
    "min_allowed_weights": [1, 2],
    "weights_set_rate_limit": [0, 0, 6],
    "immunity_period": [0, 15],
    "liquid_alpha_enabled": [True, False],
    "min_burn": [0.01, 0.25],
}
SLEEP = "exec sleep 3600"
TAO_OF_SDK_ACCOUNTS = 1_900_000


def seeds():
    first, _, end = os.environ.get("SEEDS", "0..4").partition("..")
    return range(int(first), int(end or int(first) + 1))


def shared_methods():
    shared = set(dir(Sim)) & set(dir(Network)) - set(dir(object))
    public = (name for name in shared if not name.startswith("_") or name.endswith("__"))
    members = {name: inspect.getattr_static(Sim, name) for name in public if "annotat" not in name}
    return {name for name, member in members.items() if inspect.isfunction(member) or isinstance(member, property)}


def describe(dice, has_market):
    """A network whose neurons have no programs. The validator `everywhere` is on all subnets."""
    names = dice.sample(NAMES, len(NAMES))

    def neuron(name, **keys):
        return {"name": name, "command": False, "sdk": False, **keys}

    subnets = []
    for netuid in dice.choice([[1], [31]] if has_market else [[1], [1, 2], [9, 4], [31]]):
        params = {name: dice.choice(values) for name, values in PARAMS.items() if dice.random() < 0.5}
        params |= {"max_allowed_uids": dice.choice([5, 16]), "min_allowed_uids": 2, "min_non_immune_uids": 0}
        params["mechanism_count"] = dice.choice([1, 1, 2])

        validators = [neuron(names.pop(), stake=dice.randint(2000, 9000)), neuron("everywhere", stake=1500)]
        miners = [neuron(names.pop()), neuron(names.pop())]
        if miners[1]["name"] != "owner":
            miners[1]["coldkey"] = dice.choice([None, "farm", validators[0]["name"]])
        subnet = {"name": f"net{netuid}", "netuid": netuid, "tempo": dice.choice([10, 13]), "params": params}
        subnets.append(subnet | {"owner": dice.choice(["owner", "olga"]), "validators": validators, "miners": miners})

    if has_market:
        subnets[0]["market"] = {"share": 0.2}

    params = {"pending_childkey_cooldown": 5, "all_precompiles": True}
    params |= dice.choice([{}, {"sdk_reveal_timing": False}])
    return {"runtime": dice.choice([495, 608]), "network": {"authorities": 1, "params": params}, "subnet": subnets}


def plain(value):
    """A result without what may differ."""
    if isinstance(value, Metagraph):
        return plain(vars(value) | {"length": len(value)})
    if dataclasses.is_dataclass(value):
        return plain(vars(value))
    if isinstance(value, dict):
        hidden = {"axon": bool(value["axon"])} if "axon" in value else {}
        return {key: plain(inner) for key, inner in (value | hidden).items()}
    return list(map(plain, value)) if isinstance(value, list) else value


def plain_events(events):
    # The hash of an encrypted commit depends on random numbers.
    return sorted(re.sub(r"[0-9a-f]{64}", "", json.dumps(event, sort_keys=True)) for event in plain(events))


def plain_receipt(receipt):
    return [receipt["height"], receipt["fee"], [event["name"] for event in receipt["events"]]]


def differences(on_sim, on_network, path):
    """Says where two plain results differ."""
    if isinstance(on_sim, list) and isinstance(on_network, list):
        yield from differences(dict(enumerate(on_sim)), dict(enumerate(on_network)), path)
    elif isinstance(on_sim, dict) and isinstance(on_network, dict):
        for key in on_sim | on_network:
            yield from differences(on_sim.get(key, "missing"), on_network.get(key, "missing"), f"{path}.{key}")
    elif on_sim != on_network:
        yield f"{path} is {on_sim!r} on the Sim, but {on_network!r} on the network"


@dataclasses.dataclass
class Outcome:
    value: object = None
    error: str = ""
    is_unsent: bool = False


class Pair:
    """A Sim and a network with the same description. Each method `step_…` is one kind of operation."""

    def __init__(self, taonet, seed, folder, port):
        self.taonet = taonet
        self.folder = folder
        self.port = port
        self.dice = random.Random(seed)
        self.has_market = seed % 4 == 3
        self.description = describe(self.dice, self.has_market)
        print(self.description)

        subnets = self.description["subnet"]
        self.netuids = [subnet["netuid"] for subnet in subnets]
        self.netuid = self.netuids[0]
        self.described = {one["name"] for subnet in subnets for one in subnet["validators"] + subnet["miners"]}
        # The netuid of each validator that has a process and a function.
        self.running = {subnet["validators"][0]["name"]: subnet["netuid"] for subnet in subnets}
        self.compared_height = 1
        self.used = set()
        self.warnings = {Sim: set(), Network: set()}

        self.sim = taonet.sim(self.description, functions=dict.fromkeys(self.running, lambda _: None))
        self.start_network()

    def start_network(self, **options):
        self.net = self.taonet.up(self.description, **options)
        self.net.timeout = 120
        for name in self.running:
            self.start_validator(name)

        # The other validators' losses must fail alike.
        self.do("may_lose_weights", *self.running)
        if missing := self.net.height - self.sim.height:
            self.call(self.sim, "blocks", missing)

    def start_validator(self, name):
        """Gives a validator a process for which no block waits."""
        self.net.run("net", "remove", name)
        self.net.run("net", "add", name, "--validator", "--netuid", self.running[name], "--run", SLEEP, "--no-wait")

    def call(self, backend, method, *arguments, view=plain, **named):
        self.used.add(method)
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            # A restart reads the network file again, and repeats the notes from the start.
            warnings.filterwarnings("ignore", r".*network\.toml[:,] line")
            try:
                member = getattr(backend, method)
                return Outcome(view(member(*arguments, **named) if callable(member) else member))
            except TaonetError as error:
                assert error.name in str(error)
                print(f"    {type(backend).__name__}.{method}: {error.sentence}")
                return Outcome(error=error.name, is_unsent="nothing was sent" in error.sentence)
            except KeyError:
                return Outcome(error="KeyError")
            finally:
                self.warnings[type(backend)] |= {str(one.message) for one in caught if one.category is UserWarning}

    def read(self, method, *arguments, **named):
        on_network = self.call(self.net, method, *arguments, **named)
        if on_network.is_unsent:
            self.sim.checkpoint("unsent")
            assert self.call(self.sim, method, *arguments, **named).error, "only the network refuses this call"
            self.sim.revert("unsent")
            return on_network

        on_sim = self.call(self.sim, method, *arguments, **named)
        if found := list(differences(vars(on_sim), vars(on_network), f"{method}{arguments}")):
            pytest.fail("\n".join(found[:5]))
        return on_sim

    def do(self, method, *arguments, **named):
        print(f"block {self.sim.height}: {method}{arguments} {named or ''}")
        return self.read(method, *arguments, **named)

    def run(self):
        """Every kind of step comes once, and the most common ones several times."""
        steps = [name for name in dir(self) if name.startswith("step_")]
        steps += ["step_weights", "step_weights", "step_register", "step_epochs"]
        self.dice.shuffle(steps)

        for step in ["step_weights", *steps]:
            self.netuid = self.dice.choice(self.netuids)
            self.leave_epoch()
            getattr(self, step)()
            self.compare()
        self.compare_at_end()

    def leave_epoch(self):
        """In a market, makes sure that no sale is due in the next blocks."""
        while self.has_market:
            subnet = self.sim.subnet(self.netuids[0])
            if subnet.last_epoch < subnet.height < subnet.next_epoch - 6:
                return
            self.do("blocks", 1 if subnet.last_epoch == subnet.height else subnet.next_epoch - subnet.height + 1)

    def compare(self):
        height = self.read("height").value
        self.read("events", since=min(self.compared_height, height), view=plain_events)
        self.compared_height = height + 1

        self.read("metagraph", self.netuid, self.mechanism())
        # A difference lasts, so the other reads take turns.
        self.read(self.dice.choice(["subnet", "stakes", "weights", "bonds"]), self.netuid)
        self.read("balance", self.dice.choice(NAMES + STAKERS))

        assert self.warnings[Sim] == self.warnings[Network]

    def compare_name(self, name):
        for method in "__contains__", "__getitem__", "balance":
            self.read(method, name)
        self.read("stake", name, netuid=self.netuid)

    def compare_at_end(self):
        # This catches the lost weights that would otherwise fail the test at its end.
        self.do("blocks", 1)
        self.leave_epoch()
        for method in "subnet", "stakes", "params", "scores", "results":
            self.read(method, self.netuid)
        for method in "weights", "bonds":
            self.read(method, self.netuid, self.mechanism())
        self.read("params", None)
        issuance = self.call(self.net, "issuance").value - TAO_OF_SDK_ACCOUNTS
        assert issuance == pytest.approx(self.sim.issuance(), abs=1e-6)
        self.read("history", self.netuid, 3, self.mechanism())
        self.read("payments", self.netuid, 3)
        self.read("result", self.neuron(), self.netuid)
        self.read("explain", self.netuid, view=lambda text: re.findall(r"\d+\.\d+", text))
        self.read("crashed")
        self.compare_name("everywhere")

    def neuron(self):
        return self.dice.choice([one.name for one in self.sim.metagraph(self.netuid)])

    def validator(self):
        return self.dice.choice([name for name, netuid in self.running.items() if netuid == self.netuid])

    def mechanism(self):
        return self.dice.randrange(self.sim.params(self.netuid)["mechanism_count"])

    def newcomer(self):
        """A name that has neither a process nor a UID."""
        free = [name for name in NAMES if name not in {*self.described, *self.running} and name not in self.sim]
        return self.dice.choice(free or [f"late-{self.sim.height}"])

    def owner(self):
        return self.dice.choice([None, "farm", self.neuron(), self.dice.choice(NAMES)])

    def step_blocks(self):
        self.do("blocks", self.dice.randint(0, 4))

    def step_epochs(self):
        self.do("epochs", 1, self.netuid, wait=self.has_market or self.dice.random() < 0.3)

    def step_until(self):
        goal = self.sim.height + 2
        on_sim, on_network = (
            self.call(backend, "until", lambda backend=backend: backend.height == goal)
            for backend in (self.sim, self.net)
        )
        assert on_sim == on_network and self.sim.height == goal

    def step_warp(self):
        """It outlasts the activity cutoff."""
        if not self.has_market:
            self.do("epochs", self.dice.randint(15, 18), self.netuid, wait=False)

    def step_money(self):
        who = self.dice.choice([*STAKERS, self.neuron()])
        self.do("fund", who, self.dice.choice([0.5, 300, "20 TAO"]))
        self.do("transfer", who, self.dice.choice(NAMES + STAKERS), self.dice.choice([0.1, 25, 10**6]))

    def step_stake(self):
        who = self.dice.choice([*STAKERS, self.neuron()])
        first = self.neuron()
        self.do("fund", who, 200)
        self.do("add_stake", who, first, self.dice.choice([3.5, 150, 150, 10**6]), self.netuid)
        self.do("move_stake", who, first, self.neuron(), self.dice.choice([1, 40]), self.netuid)
        self.do("remove_stake", who, first, self.dice.choice([0, 1.25, 30]), self.netuid)
        self.read("stake", who, first, self.netuid)

    def step_param(self):
        name = self.dice.choice(list(PARAMS))
        self.do("set_param", name, self.dice.choice([*PARAMS[name], "nonsense"]), self.netuid)

    def step_weights(self):
        validator = self.dice.choice([self.validator()] * 4 + ["everywhere", self.neuron()])
        scores = {self.neuron(): self.dice.choice([0, 0.2, 1, 7]) for _ in range(self.dice.randint(1, 5))}
        self.do("set_weights", validator, scores, self.netuid, self.mechanism())

    def step_commit(self):
        reveal_at = self.dice.choice([None, self.sim.height + 4])
        self.do("commit", self.neuron(), self.dice.choice(["model", b"\0\xff"]), self.netuid, reveal_at=reveal_at)

    def step_register(self, name=None):
        name = name or self.dice.choice([self.newcomer(), self.dice.choice(NAMES)])
        registered = self.do("register", name, self.owner(), self.netuid)
        if not registered.error:
            assert registered.value["name"] == name
            assert self.net.balance(name) == self.net.balance(registered.value["coldkey"])
        self.compare_name(name)

    def step_send(self):
        owner = self.description["subnet"][self.netuids.index(self.netuid)]["owner"]
        validator = f"-k {(name := self.validator())}.cold -H {name}"
        neuron = self.neuron()
        hotkey = neuron if neuron in self.described else f"{neuron}.hot"
        lines = [
            f"tx set-take {validator} --take {self.dice.choice([5, 17, 40])}%",
            f"subnets set-split -u {self.netuid} -k //{owner} --burn 5%",
            f"stake child set -u {self.netuid} {validator} --children everywhere --proportions 0.4",
            f"stake add -u {self.netuid} -k //Dave -H {hotkey} --amount 12",
            "tx transfer -k //Eve --to //stranger --amount 3",
        ]
        for line in self.dice.sample(lines, 3):
            self.do("send", *line.split(), view=plain_receipt)

    def step_add_miner(self):
        name = self.newcomer()
        owner = self.owner()
        serve = f"taonet axon set {self.netuid} --ip 127.0.0.1 --port {self.port} --no-wait && {SLEEP}"

        if self.dice.random() < 0.5:
            self.do("fund", owner or name, self.dice.choice([0.5, 500]))
        added = self.do("add_miner", name, command=serve, function=lambda: 1, coldkey=owner, netuid=self.netuid)
        if not added.error:
            assert added.value["name"] == name
        self.read("balance", owner or name)
        self.do("remove", name if not added.error else "nobody")

    def step_add_validator(self):
        name = self.newcomer()
        assert self.do("add_validator", name, tao=1, netuid=77).error
        if self.dice.random() < 0.5:
            self.do("register", name, None, self.netuid)

        price = self.dice.choice([{"tao": 900}, {"tao": "1200 TAO"}, {"stake": 50}])
        added = self.do("add_validator", name, **price, command=SLEEP, function=lambda _: None, netuid=self.netuid)
        self.read("balance", name)
        if not added.error:
            assert added.value["name"] == name
            self.do("remove", name)

    def step_stop(self):
        name = self.validator()
        self.do("may_crash", name, "everywhere")
        for stop, start in self.dice.sample([("kill", "restart"), ("pause", "resume")], 2):
            self.do(stop, name)
            if self.dice.random() < 0.2:
                self.step_warp()
            self.do(start, name)

    def step_revert(self):
        """Registers a name, and then again under another coldkey."""
        label = self.dice.choice(["a", "before the fall"])
        if self.has_market:
            self.do("checkpoint", label)
            self.do("revert", "unknown")
            return

        name = self.newcomer()
        self.do("checkpoint", label)
        self.do("blocks", 1)
        self.do("checkpoint", label)
        self.step_register(name)
        self.do("revert", label)
        self.compare_name(name)
        self.step_register(name)

    def step_state_file(self):
        # Starting a deregistered validator again would register it.
        have_uids = all(name in self.sim.metagraph(netuid) for name, netuid in self.running.items())
        if self.has_market or not have_uids or self.dice.random() < 0.5:
            return

        self.do("blocks", 1)
        print("the network continues from a state file")
        file = self.net.save(self.folder / "saved.taonet")
        self.net.run("down")
        self.start_network(state=file)
        for neuron in self.sim.metagraph(self.netuid):
            self.compare_name(neuron.name)

    def step_report(self):
        self.read("report", self.folder / "report.html", "Trial", view=lambda file: "Trial" in file.read_text("utf-8"))


@pytest.mark.filterwarnings("ignore:.*gives weight to its own UID", "ignore:on subnet")
@pytest.mark.parametrize("seed", seeds())
def test_a_sim_and_a_network_agree(taonet, tmp_path, seed):
    with socket.socket() as axon:
        axon.bind(("127.0.0.1", 0))
        pair = Pair(taonet, seed, tmp_path, axon.getsockname()[1])
        pair.run()

    assert shared_methods() - pair.used == set(), "add a step that uses these methods"


VALIDATOR = """
from taonet import Chain

chain = Chain()
for metagraph in chain.blocks():
    chain.set_weights({1: 3, 2: 2, 3: 1})
"""


@pytest.mark.parametrize("commit_reveal", [False, True])
def test_a_function_and_a_program_pay_the_same_across_long_and_short_warps(taonet, tmp_path, commit_reveal):
    program = tmp_path / "validator.py"
    program.write_text(VALIDATOR)
    validator = {"name": "ref", "stake": 5000, "command": shlex.join([sys.executable, str(program)])}
    validator["function"] = lambda _: {1: 3, 2: 2, 3: 1}

    miners = [{"name": name, "command": False} for name in ("m3", "Alice", "rig")]
    subnet = {"name": "warped", "tempo": 10, "validators": [validator], "miners": miners}
    description = {"network": {"authorities": 1}, "subnet": [subnet]}

    params = {"commit_reveal_enabled": commit_reveal}
    net = taonet.up(description, params=params)
    sim = taonet.sim(description, params=params)

    # Epochs may pass while the program starts.
    net.epochs(3)
    sim.epochs(net.subnet().epochs)

    def payments(backend):
        # The long warp outlasts the activity cutoff, and so do the short ones together.
        backend.epochs(30, wait=False)
        backend.epochs(1)
        for length in [1, 2] * 6:
            backend.epochs(length, wait=False)
        backend.epochs(1)
        return [row for row in backend.payments(epochs=50) if row.kind == "incentive"]

    # An epoch before the program's first weights changes the issuance, and so who gets a block's spare base unit.
    on_sim, on_net = payments(sim), payments(net)
    assert [row.alpha for row in on_net] == pytest.approx([row.alpha for row in on_sim], abs=2e-8, rel=0)
    assert [(row.height, row.neuron, row.received) for row in on_net] == [
        (row.height, row.neuron, row.received) for row in on_sim
    ]
    assert [row.neuron for row in on_sim] == ["Alice", "m3", "rig"] * 50


@pytest.mark.parametrize("commit_reveal", [False, True])
def test_only_warps_renew_weights_and_their_length_does_not_matter(taonet: Taonet, commit_reveal: bool) -> None:
    """The validator runs, but sets no weights after the first, so that every later update is a renewal."""
    validator = {"name": "ref", "stake": 5000, "command": False, "sdk": False, "function": lambda _: None}
    miners = [{"name": name, "command": False, "sdk": False} for name in ("m3", "rig")]
    params = {"commit_reveal_enabled": commit_reveal, "activity_cutoff_factor": 6.0}
    subnet = {"name": "warped", "tempo": 10, "params": params, "validators": [validator], "miners": miners}
    description = {"network": {"authorities": 1}, "subnet": [subnet]}

    net = taonet.up(description)
    net.run("net", "remove", "ref")
    net.run("net", "add", "ref", "--validator", "--run", SLEEP, "--no-wait")

    outcomes = []
    for backend in taonet.sim(description), net:
        backend.blocks(20 - backend.height, wait=False)
        backend.set_weights("ref", {"m3": 3, "rig": 1})
        backend.checkpoint("voted")

        # A renewal is due after block 75. Some of these warps end there, and one begins there.
        for lengths in [129], [9] + [10] * 12, [24, 24, 5, 1, 1, 24, 25, 25]:
            for length in lengths:
                backend.blocks(length, wait=False)
            assert backend["ref"].active
            outcomes.append([backend["ref"].last_update, backend.stake("m3"), backend.stake("rig")])
            backend.revert("voted")

        # Neither the block of a transaction nor one that validators can follow is a warp.
        for make_block in lambda one: one.fund("whale", 1), lambda one: one.blocks(1):
            backend.blocks(75 - backend.height, wait=False)
            make_block(backend)
            assert (backend.height, backend["ref"].last_update) == (76, 21)
            backend.revert("voted")

    assert outcomes == [outcomes[0]] * 6


def test_both_start_and_add_neurons_alike(taonet, capsys):
    validator = {"name": "ref", "stake": 5000, "command": f"taonet weights set -u 1 --uids 1 --weights 1; {SLEEP}"}
    miners = [{"name": "bob", "command": False, "sdk": False}]
    subnet = {"name": "s", "tempo": 10, "validators": [validator | {"function": lambda _: None}], "miners": miners}
    description = {"network": {"authorities": 1}, "subnet": [subnet]}

    for start in taonet.sim, taonet.up:
        net = start(description, params={"weights_set_rate_limit": 100})
        assert "has a tempo of 10, but validators must wait 100 blocks" in capsys.readouterr().err
        assert [row.name for row in net.results()] == ["Bob", "ref"]

        height = net.height
        net.add_validator("late", tao="1200 TAO", command=False)
        assert net.height == height + 2 and net.stake("late") > 0
        assert net.balance("late") == pytest.approx(1000, abs=0.01)
        with pytest.raises(TaonetError, match="SubnetNotExists"):
            net.add_miner("lost", command=False, netuid=77)

    taonet.sim(description, params={"weights_set_rate_limit": 10})
    assert capsys.readouterr().err == ""


def test_a_neuron_that_returns_in_another_role_leaves_the_old_one(taonet):
    rounds = []
    validator = {"name": "ref", "stake": 5000, "function": rounds.append}
    subnet = {"name": "roles", "tempo": 10, "validators": [validator], "miners": [{"name": "rig", "function": str}]}
    sim = taonet.sim({"subnet": [subnet]})
    sim.epochs(1)
    assert len(rounds) == 1

    sim.remove("ref")
    sim.add_miner("ref", function=str)
    sim.epochs(2)
    assert len(rounds) == 1


def test_an_owner_keeps_its_name_in_a_state_file(taonet, tmp_path):
    net = taonet.up(None, "--bare", "--nodes", "1")
    net.balance("rig")
    net.fund("farm", 500)
    net.add_miner("rig", coldkey="farm")
    net.remove("rig")

    restored = taonet.up(state=net.save(tmp_path / "saved.taonet"))
    assert "farm" in [row.name for row in restored.results()]


def test_the_manual_lists_the_same_differences():
    page = (Path(__file__).parents[3] / "docs/book/python-recipes.md").read_text("utf-8")
    section = page.split("## Where a Sim and a network differ")[1].split("\n## ")[0]
    assert re.findall(r"^\| (.+?) \|", section, re.MULTILINE)[1:] == list(DIFFERENCES)
