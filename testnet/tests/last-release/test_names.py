"""The commands and flags of the release's `commands.md`, the names of its `python-reference.md`, and its JSON."""

import ast
import inspect
import re
import shutil
import subprocess

import outputs
import taonet
import taonet.plugin
from release import OLD, unexcused


def assert_none(findings):
    lost = unexcused(findings)
    assert not lost, "\n  ".join(["the last release had these; restore them, or see exceptions.ini:", *lost])


def sections(page):
    """The text under each heading of a page of the book."""
    _, *parts = re.split(r"(?m)^##+ (.*)\n", (OLD / "docs/book" / page).read_text("utf-8"))
    return dict(zip(parts[::2], parts[1::2]))


def ask_for_help(line):
    return subprocess.run([*line.split(), "--help"], capture_output=True, text=True)


def lost_from_command(command, text):
    shown = ask_for_help(command)
    if shown.returncode != 0:
        yield command
        return

    items = re.findall(r"(?m)^- `([^`]*)`:(.*)", text)
    flags = " ".join([*(head for head, _ in items), *re.findall(r" Options: (.*)", text)])
    for flag in re.findall(r"(?<![\w-])--?[a-zA-Z][\w-]*", flags):
        is_listed = re.search(rf"(?m)^ {{2,6}}(-\w, )?{flag}(?![\w-])", shown.stdout)
        # An alias works although the help does not list it.
        if not is_listed and "unexpected argument" in ask_for_help(f"{command} {flag}").stderr:
            yield f"{command} {flag}"

    for head, about in items:
        flag = " ".join(re.findall(r"--[\w-]+", head))
        for choice in re.findall(r"`(.*?)`", "".join(re.findall(r"\(one of: (.*?)\)", about))):
            line = " ".join(filter(None, [command, flag, choice]))
            if not (ask_for_help(line).returncode == 0 if flag else choice in shown.stdout):
                yield line


def test_the_commands_and_flags_exist():
    page = sections("commands.md")
    commands = {heading: text for heading, text in page.items() if heading.startswith("taonet ")}
    assert len(commands) > 100, "commands.md has another form"
    assert list(lost_from_command("taonet up", "- `--no-such-flag`:")), "an unknown flag has another error"

    commands["taonet wallet transfer"] += page["Global options"]
    lost = []
    for command, text in commands.items():
        lost += lost_from_command(command, text + (page["Signing"] if "(#signing)" in text else ""))
        for alias in re.findall(r"`(.*?)`", "".join(re.findall(r" Also: (.*?)\.", text))):
            lost += lost_from_command(f"taonet {alias}", "")
    assert_none(lost)


def has_attribute(kind, name):
    own = [base for base in kind.__mro__ if base.__module__.startswith("taonet")]
    assigned = rf"(?m)^    {name}:|\bself\.{name}(:.*)? = "
    return hasattr(kind, name) or any(re.search(assigned, inspect.getsource(base)) for base in own)


def accepts(function, old):
    """Whether a function takes all calls that the old arguments allowed."""
    signature = inspect.signature(function)
    positional, named = [one.arg for one in old.args], [one.arg for one in old.kwonlyargs]
    required = positional[: len(positional) - len(old.defaults)]
    required += [name for name, default in zip(named, old.kw_defaults) if default is None]
    this = ["self"] if "self" in signature.parameters else []
    # The page does not show that an argument can be given only by its position.
    unnamed = [one.name for one in signature.parameters.values() if one.kind == one.POSITIONAL_ONLY] or this
    more = ["one", "more"] if old.vararg else []
    others = {"any_other": None} if old.kwarg else {}
    try:
        signature.bind(*unnamed, **{name: None for name in required if name not in unnamed})
        bound = signature.bind(*this, *positional, *more, **dict.fromkeys(named), **others)
    except TypeError:
        return False
    return all(bound.arguments.get(name) == name for name in positional)


def lost_from_class(name, text):
    kind = getattr(taonet, name, None)
    if kind is None:
        yield name
        return

    for item in re.findall(r"^- `(.*?)`", text, re.MULTILINE | re.DOTALL):
        item = " ".join(item.split())
        if item.startswith(("self[", "(")):
            members = ["__getitem__" if item.startswith("self[") else "__contains__"]
        elif re.match(r"\w+\(", item):
            [old] = ast.parse(f"def {item}: ...").body
            function = kind if old.name == name else getattr(kind, old.name, None)
            if function is None or not accepts(function, old.args):
                yield f"{name}.{old.name}"
            continue
        else:
            members = re.findall(r"(\w+):", item) or [item]
        yield from (f"{name}.{member}" for member in members if not has_attribute(kind, member))


def test_the_python_names_exist():
    page = sections("python-reference.md")
    fixtures = re.findall(r"(?m)^- `(\w+)`", page.pop("Fixtures"))
    # The package does not export these names.
    del page["Types of arguments"]
    assert fixtures and len(page) > 10, "python-reference.md has another form"

    lost = [name for name in fixtures if not hasattr(taonet.plugin, name)]
    assert_none([*lost, *(finding for name, text in page.items() for finding in lost_from_class(name, text))])


def test_the_json_has_its_fields():
    recorded = outputs.read(OLD / "json/outputs.txt")
    assert len(recorded) > 1000, "the record is incomplete"
    today = outputs.facts(shutil.which("taonet"), OLD / "json/session.txt")
    assert_none(f"{command}: {fact}" for command, fact in sorted(recorded - today))
