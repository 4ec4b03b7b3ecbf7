"""Prints the book's reference of the Python package.

The page has each exported class with its docstring, its public methods, and the attributes that have a `#:` comment.
"""

from __future__ import annotations

import ast
import textwrap
from collections.abc import Iterator
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[2] / "testnet/python/taonet"
FIRST = ["Taonet", "AnyNetwork", "Network", "Sim", "Miner", "Chain", "TaonetError"]
# Of the methods with underscores, these are shown as they are used.
OPERATORS = {"__getitem__": "self[{}]", "__contains__": "({}) in self"}
HEAD = """# Python reference

This page is generated from the package: `python3 scripts/docs/python_reference.py > docs/book/python-reference.md`.
[Write and test a subnet](tutorial-python.md) is the introduction, and [Recipes](python-recipes.md) has complete tests.
"""


def item(head: str, text: str) -> str:
    line = f"- `{head}`" + (f"<br>{' '.join(text.split())}" if text else "")
    return textwrap.fill(line, 120, subsequent_indent="  ", break_long_words=False, break_on_hyphens=False)


def signature(function: ast.FunctionDef, name: str) -> str:
    def shown(argument: ast.arg, default: ast.expr | None = None, star: str = "") -> str:
        kind = f": {ast.unparse(argument.annotation)}" if argument.annotation else ""
        return f"{star}{argument.arg}{kind}" + (f" = {ast.unparse(default)}" if default else "")

    given = function.args
    positional = given.posonlyargs + given.args
    defaults = [None] * (len(positional) - len(given.defaults)) + [*given.defaults]
    words = [shown(*pair) for pair in zip(positional, defaults)][1:]
    words += [shown(given.vararg, star="*")] if given.vararg else ["*"] * bool(given.kwonlyargs)
    words += [shown(*pair) for pair in zip(given.kwonlyargs, given.kw_defaults)]
    words += [shown(given.kwarg, star="**")] if given.kwarg else []
    result = ast.unparse(function.returns) if function.returns else "None"
    if "property" in map(ast.unparse, function.decorator_list):
        return f"{name}: {result}"
    call = OPERATORS.get(name, name + "({})").format(", ".join(words))
    return call if result == "None" else f"{call} -> {result}"


def commented(tree: ast.AST, lines: list[str]) -> Iterator[str]:
    """The assignments in a tree that have a `#:` comment above them."""
    assignments = (node for node in ast.walk(tree) if isinstance(node, (ast.Assign, ast.AnnAssign)))
    for node in sorted(assignments, key=lambda node: node.lineno):
        comment = lines[node.lineno - 2].strip()
        if comment.startswith("#:"):
            name = node.targets[0] if isinstance(node, ast.Assign) else node.target
            kind = f": {ast.unparse(node.annotation)}" if isinstance(node, ast.AnnAssign) else ""
            yield item(ast.unparse(name).removeprefix("self.") + kind, comment[2:])


def members(kind: ast.ClassDef, lines: list[str], bases: list[ast.ClassDef]) -> Iterator[str]:
    """A method that only implements one of a base has no docstring, and is left out."""
    fields = [node for node in kind.body if isinstance(node, ast.AnnAssign)]
    fields = [one for one in fields if ast.unparse(one.target)[0] != "_" and "#:" not in lines[one.lineno - 2]]
    if fields:
        yield item(", ".join(f"{ast.unparse(one.target)}: {ast.unparse(one.annotation)}" for one in fields), "")
    yield from commented(kind, lines)
    inherited = {getattr(node, "name", "") for base in bases for node in base.body}
    for method in (node for node in kind.body if isinstance(node, ast.FunctionDef)):
        text = ast.get_docstring(method) or ""
        if method.name == "__init__" and text:
            yield item(signature(method, kind.name), text)
        elif (not method.name.startswith("_") or method.name in OPERATORS) and (text or method.name not in inherited):
            yield item(signature(method, method.name), text)


def page() -> str:
    files = {str(file.relative_to(PACKAGE).with_suffix("")): file for file in sorted(PACKAGE.rglob("*.py"))}
    sources = {name: file.read_text(encoding="utf-8") for name, file in files.items()}
    modules = {name: (ast.parse(text), text.splitlines()) for name, text in sources.items()}
    statements = [(node, lines) for tree, lines in modules.values() for node in tree.body]
    classes = {node.name: (node, lines) for node, lines in statements if isinstance(node, ast.ClassDef)}
    imports = (node for node in modules["__init__"][0].body if isinstance(node, ast.ImportFrom))
    exported = sorted(alias.name for node in imports for alias in node.names)
    fixtures = (
        item(node.name, ast.get_docstring(node) or "")
        for node in modules["plugin"][0].body
        if isinstance(node, ast.FunctionDef) and node.name.startswith("taonet")
    )
    parts = [HEAD, "## Fixtures\n", "\n".join(fixtures) + "\n"]
    for name in FIRST + [name for name in exported if name not in FIRST]:
        kind, lines = classes[name]
        bases = [classes[base] for base in map(ast.unparse, kind.bases) if base in classes]
        shown = [base.name for base, _ in bases if base.name in exported]
        more = "".join(f"\n\nIt has all members of [`{base}`](#{base.lower()}), and these:" for base in shown)
        items = list(members(kind, lines, [base for base, _ in bases]))
        items += [one for base, own in bases if base.name not in exported for one in members(base, own, [])]
        parts += [f"## {name}\n", f"{ast.get_docstring(kind)}{more}\n", "\n".join(items) + "\n"]
    aliases = (one for node, lines in statements if isinstance(node, ast.Assign) for one in commented(node, lines))
    return "\n".join([*parts, "## Types of arguments\n", "\n".join(aliases) + "\n"])


if __name__ == "__main__":
    print(page(), end="")
