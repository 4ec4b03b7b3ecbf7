"""The commands, with their aliases, flags, values, defaults, arguments and environment variables.

Most facts are read from the program's help. What the help hides, such as an old spelling, is tried on the program: it
reads a command line from left to right, so `--help` at the end succeeds only if everything before it is accepted.
"""

import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from facts import Fact, lost

OPTION = re.compile(r"^ {2}(?:(-\w), | {4})(--[\w-]+)(\.\.\.)?( \[?<)?|^ {2}(-\w)( <)?")
ARGUMENT = re.compile(r"^ {2}([<\[])\w")
SUBCOMMAND = re.compile(r"^ {2}([a-z][\w-]*)")


def run(program: Path, words: list[str], end: tuple[str, ...] = ("--help",)) -> "subprocess.CompletedProcess[str]":
    """Every command line ends in `--help`. If a command takes that as a value and runs, it finds no network."""
    environment = {"TAONET_HOME": os.devnull}
    command = [str(program), *words, *end]
    return subprocess.run(command, capture_output=True, text=True, env=environment, stdin=subprocess.DEVNULL)


def entries(help_text: str) -> Iterator[tuple[str, str]]:
    """Each entry of a help on one line, with the heading above it."""
    heading, entry = "", ""
    for line in [*help_text.splitlines(), "End:"]:
        if line and (not line.startswith(" ") or re.match(r" {2}\S| {6}--", line)):
            if entry:
                yield heading, entry
            heading, entry = (heading, line) if line.startswith(" ") else (line, "")
        elif entry:
            entry += " " + line.strip()


def bracketed(label: str, entry: str) -> list[str]:
    """The list in a note such as `[aliases: s, subnet]`."""
    note = re.search(rf"\[{label}: ([^\]]*)\]", entry)
    return note[1].split(", ") if note else []


def notes(name: str, entry: str) -> Iterator[str]:
    """The values, the default and the environment variable of a flag or an argument."""
    values = bracketed("possible values", entry) + re.findall(r" - ([\w-]+):", entry.partition("Possible values:")[2])
    yield from (f"{name} accepts {value}" for value in values)
    yield from (f"{name} reads {variable.split('=')[0]}" for variable in bracketed("env", entry))
    # A default of several words is a sentence, which may be reworded. The name of the image has the version.
    default = re.search(r"\[default: ([^\] ,]+)[\],]", entry)
    if default and "/taonet:" not in default[1]:
        yield f"{name} defaults to {default[1]}"


def described(program: Path, words: tuple[str, ...] = ()) -> Iterator[Fact]:
    """What the help says about a command and all commands below it."""
    subject = " ".join(("taonet", *words))
    yield subject, "exists"
    arguments = required = 0
    # Unlike `--help`, this lists every spelling of a command.
    help_text = run(program, ["help", *words], end=()).stdout
    for heading, entry in entries(help_text):
        option, argument, command = OPTION.match(entry), ARGUMENT.match(entry), SUBCOMMAND.match(entry)
        if heading.lower().endswith("commands:") and command and command[1] != "help":
            yield from described(program, (*words, command[1]))
            yield from ((subject, f"{alias} means {command[1]}") for alias in bracketed("alias(?:es)?", entry))
        elif heading == "Arguments:" and argument:
            arguments, required = arguments + 1, required + (argument[1] == "<")
            yield from ((subject, note) for note in [f"argument {arguments}", *notes(f"argument {arguments}", entry)])
        elif option and option[2] != "--help" and not (words and heading == "Global options:"):
            name = option[2] or option[5]
            yield subject, f"{name} VALUE" if option[4] or option[6] else name
            aliases = filter(None, [option[1], *bracketed("alias(?:es)?", entry)])
            yield from ((subject, f"{alias} means {name}") for alias in aliases)
            yield from ((subject, note) for note in notes(name, entry))
    usage = re.search(r"^Usage: (.*)", help_text, re.MULTILINE)
    flags = re.findall(r" (--[\w-]+)", re.sub(r"<[^<>]*(<[^<>]*>[^<>]*)*>", "", usage[1])) if usage else []
    # A hidden argument can take the place of --netuid.
    flags = [flag for flag in flags if flag != "--netuid"]
    yield subject, " ".join(["requires", *sorted(flags), *(f"argument-{n + 1}" for n in range(required))])


def meaning(program: Path, words: list[str], spelling: str) -> "str | None":
    """The flag or the command that a spelling stands for, or None if the program refuses it."""
    if not spelling.startswith("-"):
        answer = run(program, [*words, spelling])
        usage = re.search(r"^Usage: \S+ (.*)", answer.stdout, re.MULTILINE)
        return usage[1].split()[len(words)] if usage else None
    # The error for a flag without its value, or for a switch with one, has the main name.
    answer = run(program, [*words, f"{spelling}=" if spelling.startswith("--") else spelling, spelling])
    name = re.search(r"(?:for|argument) '(--[\w-]+)( \[?<)?", answer.stderr)
    return name[1] + (" VALUE" if name[2] else "") if name and "unexpected argument" not in answer.stderr else None


def takes_arguments(program: Path, words: list[str], count: int) -> bool:
    """Whether a command takes this many arguments. Their values need not be valid."""
    return "unexpected argument" not in run(program, [*words, *["1"] * count]).stderr


def hidden(program: Path, source: Path, shown: set[Fact]) -> Iterator[Fact]:
    """The aliases, flags and arguments that the help hides. The source says which are worth trying."""
    files = (path for folder in ("node", "node/neuron", "testnet") for path in source.glob(f"{folder}/src/**/*.rs"))
    code = "".join(path.read_text("utf-8") for path in files)
    names, flags = set(), []
    for kind, options, field in re.findall(r"#\[(arg|command)\((.*?)\)\]\s*(?:pub\S* )?(\w+)", code, re.DOTALL):
        aliases = re.findall(
            r'"([\w-]+)"', " ".join(re.findall(r'\balias(?:es)? = (\[.*?\]|".*?")', options, re.DOTALL))
        )
        long = re.search(r'long = "(.*?)"', options)
        flag = f"--{long[1] if long else field.replace('_', '-')}"
        if kind == "command":
            names.update(aliases)
        elif "long" in options:
            flags.append((flag, "hide = true" in options, [f"--{alias}" for alias in aliases]))
    commands = sorted(subject for subject, fact in shown if fact == "exists")
    for subject in commands:
        words, own = subject.split()[1:], {fact for other, fact in shown if other == subject}
        below = [other.split()[-1] for other in commands if other.rpartition(" ")[0] == subject]
        if below:
            visible = below + [fact.split()[0] for fact in own if " means " in fact]
            tried = names | {name.replace("-", "_") for name in visible if name[0] != "-"}
        else:
            tried = {name for flag, is_hidden, aliases in flags if is_hidden for name in [flag, *aliases]}
            count = sum(re.fullmatch(r"argument \d", fact) is not None for fact in own) + 1
            if "--netuid VALUE" in own and takes_arguments(program, words, count):
                yield subject, f"argument {count}"
        tried |= {name for flag, _, aliases in flags if {flag, f"{flag} VALUE"} & own for name in aliases}
        for spelling in sorted(tried - {fact.split()[0] for fact in own} - set(below)):
            meant = meaning(program, words, spelling)
            if meant:
                yield subject, meant if meant.split()[0] == spelling else f"{spelling} means {meant.split()[0]}"


def facts(program: Path, source: Path) -> set[Fact]:
    shown = set(described(program))
    return shown | set(hidden(program, source, shown))


def is_accepted(program: Path, subject: str, fact: str) -> bool:
    """Whether a fact holds although the help does not show it."""
    words, parts = subject.split()[1:], fact.split()
    if parts[1:2] == ["means"]:
        meant = meaning(program, words, parts[0])
        return meant is not None and (meant.split()[0] == parts[2] or meant == meaning(program, words, parts[2]))
    if parts[0] == "argument" and parts[2:3] in ([], ["accepts"]):
        before = ["1"] * (int(parts[1]) - 1)
        is_valid = not parts[2:] or run(program, [*words, *before, parts[3]]).returncode == 0
        return is_valid and takes_arguments(program, words, int(parts[1]))
    if parts[0].startswith("--") and parts[1:2] == ["accepts"]:
        return run(program, [*words, f"{parts[0]}={parts[2]}"]).returncode == 0
    if parts[0].startswith("--") and parts[1:] in ([], ["VALUE"]):
        meant = meaning(program, words, parts[0])
        return meant is not None and meant.split()[1:] == parts[1:]
    return False


def missing(program: Path, recorded: set[Fact], found: set[Fact]) -> set[Fact]:
    """The recorded facts that no longer hold. `found` has those of `described`."""
    today = set(found)
    # A command that was renamed is only found under its old name.
    for subject, _ in sorted(fact for fact in recorded - today if fact[1] == "exists"):
        *group, name = subject.split()[1:]
        if meaning(program, group, name):
            today.update(described(program, (*group, name)))
    defaults = {(subject, fact.partition(" defaults to ")[0]) for subject, fact in today if " defaults to " in fact}

    def holds(subject: str, fact: str) -> bool:
        if is_accepted(program, subject, fact):
            return True
        if " means " in fact or not re.search("requires| reads | defaults to ", fact):
            return False
        fact = re.sub(
            r"--[\w-]+", lambda old: (meaning(program, subject.split()[1:], old[0]) or old[0]).split()[0], fact
        )
        # The help may now give a default as a sentence. If the default is gone, `requires` notices it.
        is_sentence = " defaults to " in fact and (subject, fact.partition(" defaults to ")[0]) not in defaults
        return is_sentence or not lost({(subject, fact)}, today)

    return {fact for fact in lost(recorded, today) if not holds(*fact)}
