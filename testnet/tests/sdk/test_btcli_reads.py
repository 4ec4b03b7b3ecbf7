"""Every reading command of btcli 9 and of the btcli in SDK 11, in this process.

The commands come from the tool itself. Those that send a transaction are known by an option that only they have. Any
other command runs unless it is in NO_READS, so the commands of a new release are tried too. SHOWS has a text that
the answer must contain, and NOTHING the error of a command that looks for something that does not exist.
"""

from importlib.util import find_spec

import pytest
import typer
import typer.testing

ALICE = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"
BOB = "5FHneW46xGXgs5mUiveU4sbTyGBzmstUspZC92UhjJM694ty"
SEED = "0xe5be9a5092b81bca64be81d212e7f2f9eba183bb7a90954f7b76361f6edb5c0a"

if find_spec("bittensor_cli"):
    from bittensor_cli.cli import CLIManager

    MANAGER = CLIManager()
    APP, SIGNING = MANAGER.app, {"--proxy", "--mev-protection"}
    # They send transactions too, or only use files.
    NO_READS = ["axon", "proxy create", "proxy add", "proxy remove", "config"]
    # They measure the public hosts, and open a browser.
    NO_READS += ["utils latency", "view dashboard"]
    # Their pallets are gone from the public network too.
    NO_READS += ["sudo senate", "sudo proposals"]
    WALLET = {"--wallet-name": "alice", "--hotkey": "default"}
    SET_UP = [
        ("wallet create", "--uri", "Alice", "--no-use-password"),
        ("subnets register", "--unsafe"),
        ("stake add", "--amount", "10", "--unsafe", "--no-mev-protection"),
    ]
    EXTRA = {"crowd info": ["--crowdloan-id", "0"], "crowd contributors": ["--crowdloan-id", "0"]}
    # The history of a price needs thousands of blocks.
    EXTRA |= {"subnets price": ["--current"]}
    SHOWS = {"wallet balance": "alice", "stake list": ALICE, "subnets list": "tour", "subnets show": "5Grwva"}
    SHOWS |= {"sudo get": "32767", "crowd list": "No crowdloans"}
    NOTHING = dict.fromkeys(["crowd info", "crowd contributors"], "Crowdloan #0 not found")
    NOTHING |= dict.fromkeys(["wallet get-identity", "subnets get-identity"], "identity not found")
else:
    from bittensor.cli.main import app as APP

    MANAGER, SIGNING = None, {"--dry-run"}
    # They only use files, or send transactions too.
    NO_READS = ["config", "addr", "evm key", "proxy book", "multisig add", "multisig show", "multisig remove"]
    NO_READS += ["evm abi", "evm pubkey", "misc convert", "stake wizard"]
    NO_READS += [f"wallet {name}" for name in "create new- regen- sign verify encrypt decrypt unlock keychain".split()]
    # They ask public hosts or a browser.
    NO_READS += ["wallet history", "misc latency", "misc timelock", "misc extension", "misc upgrade"]
    WALLET = {"--wallet": "alice", "--wallet-hotkey": "default"}
    SET_UP = [
        ("wallet regen-coldkey", "--seed", SEED, "--no-password"),
        ("wallet regen-hotkey", "--seed", SEED),
        ("evm key new", "--wallet-password-file", __file__),  # Any text is a password.
        ("subnets register",),
        ("stake add", "--amount", "10", "--no-mev-shield"),
    ]
    EXTRA = {"multisig pending": ["--multisig-threshold", "2", "--signatories", f"{ALICE},{BOB}"]}
    SHOWS = {"wallet balance": "1 positions", "wallet overview": "uid 8", "stake list": "5GrwvaEF", "query uid": "8"}
    SHOWS |= {"subnets list": "12 neurons", "hparams get": "32767", "root list": "40,000.0", "proxy list": "none"}
    EXTRA |= {f"query {name}": ["--hotkey", ALICE] for name in ["channel-commitment", "mech-weight-delegate"]}
    EXTRA |= {"gamma show": ["--hotkey", ALICE], "query gamma-spent": ["--service-hotkey", ALICE]}
    EXTRA |= {"query proxy-announcements": ["--delegate", ALICE], "evm pq-status": ["--address", "0x" + "11" * 20]}
    NOTHING = {"misc crowd info": "crowdloan 0 not found", "proxy show": "does not control a local protected account"}
    NOTHING |= dict.fromkeys(["service show", "service balance"], "has no services")
    NOTHING |= dict.fromkeys(["query quote-mint-gamma", "query quote-mint-gamma-with-stake"], "unavailable")
    NOTHING |= dict.fromkeys(["wallet pq-status", "evm pq-status"], "error: storage function")
    NOTHING |= {"wallet authority-keys": "not modelled", "gamma show": "no gamma deposit"}

VALUES = {
    "--netuid": "1", "--netuids": "1", "netuid": "1", "crowdloan_id": "0", "--crowdloan-id": "0", "--lease-id": "0",
    "--uid": "0", "--amount-tao": "1", "--amount-alpha": "1", "--coldkeys": ALICE, "--hotkeys": ALICE,
    "--account": ALICE,
}
EXTRA |= {"query block-info": ["--block", "1"], "query multisig": ["--call-hash", "0x" + "11" * 32]}


def commands(group, words=()):
    for name, command in group.commands.items():
        if hasattr(command, "commands") and not command.hidden:
            yield from commands(command, (*words, name))
        elif not command.hidden:
            yield " ".join([*words, name]), command


TOOL = typer.main.get_command(APP)
OPTIONS = {
    name: {option for one in command.params for option in one.opts + one.secondary_opts}
    for name, command in commands(TOOL)
}
READS = [
    name
    for name, options in OPTIONS.items()
    if "--network" in options and not options & SIGNING and not name.startswith(tuple(NO_READS))
]


@pytest.fixture(scope="module")
def btcli(lively, tmp_path_factory):
    """Runs a command with a wallet of //Alice, whose hotkey is registered on subnet 1 and has stake."""
    values = WALLET | {"--network": lively.url, "--wallet-path": str(tmp_path_factory.mktemp("wallets"))}

    def btcli(name, *extra):
        words = [*name.split(), *extra, *EXTRA.get(name, [])]
        for option, value in (values | (VALUES if not MANAGER else {"--netuid": "1"})).items():
            if option in OPTIONS[name]:
                words += [option, value] if option.startswith("-") else [value]
        words += [flag for flag in ["--no-prompt", "--yes"] if flag in OPTIONS[name]][:1]
        if MANAGER:
            MANAGER.__init__()
        done = typer.testing.CliRunner().invoke(APP, words, input="\n" * 20, env={"COLUMNS": "300"})
        # btcli 9 ends with exit code 0 also after an error.
        return done.exit_code == 0 and "❌" not in done.output, f"{done.output}{done.exception!r}"

    with pytest.MonkeyPatch.context() as patch:
        # Typer would build all commands anew for each one that it runs, which takes seconds.
        patch.setattr(typer.testing, "_get_command", lambda app: TOOL)
        lively.taonet(f"dev fund {ALICE} 1000")
        for command in SET_UP:
            succeeded, shown = btcli(*command)
            assert succeeded, shown
        yield btcli


@pytest.mark.parametrize("name", READS)
def test_the_command_answers(btcli, name, only_this_computer):
    succeeded, shown = btcli(name)
    assert NOTHING[name] in shown if name in NOTHING else succeeded and SHOWS.get(name, "") in shown, shown


def test_the_commands_were_found():
    assert len(READS) > 20 and set(SHOWS) | set(NOTHING) <= set(READS)
