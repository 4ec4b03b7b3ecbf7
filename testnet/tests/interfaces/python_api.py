"""The Python package: its exported names, their methods, attributes and parameters, and the pytest plugin.

A parameter keeps its name, its position and its default. A new one must have a default. So it is with the fields of a
dataclass.
"""

import ast
from collections.abc import Iterator
from pathlib import Path

from facts import Fact


def function(subject: str, node: ast.FunctionDef) -> Iterator[Fact]:
    arguments = node.args
    positional = [argument.arg for argument in arguments.posonlyargs + arguments.args]
    defaults = dict(zip(reversed(positional), reversed(arguments.defaults)))
    defaults.update((one.arg, value) for one, value in zip(arguments.kwonlyargs, arguments.kw_defaults) if value)
    names = positional + [argument.arg for argument in arguments.kwonlyargs]
    decorators = [ast.unparse(decorator) for decorator in node.decorator_list]
    yield subject, " ".join([*(f"@{decorator}" for decorator in decorators), "def"])
    yield subject, " ".join(["requires", *(name for name in names if name not in defaults)])
    yield from ((subject, f"argument {number} is {name}") for number, name in enumerate(positional, 1))
    yield from ((subject, f"keyword {name}") for name in names)
    yield from ((subject, f"{name} defaults to {ast.unparse(value)}") for name, value in defaults.items())
    yield from ((subject, stars) for stars, one in [("*", arguments.vararg), ("**", arguments.kwarg)] if one)
    if node.returns:
        yield subject, f"returns {ast.unparse(node.returns)}"


def is_public(name: str) -> bool:
    return not name.startswith("_") or name.endswith("__")


def definition(parent: str, node: ast.stmt, private: dict[str, ast.ClassDef]) -> Iterator[Fact]:
    """`private` has the classes that are not exported. Their members count for the classes that inherit them."""
    if isinstance(node, ast.FunctionDef) and is_public(node.name):
        yield from function(f"{parent}.{node.name}", node)
    elif isinstance(node, ast.AnnAssign) and is_public(ast.unparse(node.target)):
        yield parent, f"{ast.unparse(node.target)}: {ast.unparse(node.annotation)}"
    elif isinstance(node, ast.ClassDef) and is_public(node.name):
        subject = f"{parent}.{node.name}"
        yield subject, "class"
        bases = [ast.unparse(base) for base in node.bases]
        yield from ((subject, f"is a {base}") for base in bases)
        for member in [*node.body, *(one for base in bases if base in private for one in private[base].body)]:
            yield from definition(subject, member, private)
        if fields := [(ast.unparse(one.target), one.value) for one in node.body if isinstance(one, ast.AnnAssign)]:
            yield from ((subject, f"field {number} is {name}") for number, (name, _) in enumerate(fields, 1))
            yield subject, " ".join(["requires", *(name for name, default in fields if not default)])
        for one in ast.walk(node):
            is_assigned = isinstance(one, ast.Attribute) and isinstance(one.ctx, ast.Store)
            if is_assigned and ast.unparse(one).startswith("self.") and not ast.unparse(one).startswith("self._"):
                yield subject, ast.unparse(one)


def facts(source: Path) -> set[Fact]:
    package = source / "testnet/python/taonet"
    modules = {path.stem: ast.parse(path.read_text("utf-8")) for path in package.glob("*.py")}
    exported = {one.name for one in ast.walk(modules["__init__"]) if isinstance(one, ast.alias)}
    classes = (node for module in modules.values() for node in module.body if isinstance(node, ast.ClassDef))
    private = {node.name: node for node in classes if node.name not in exported}
    found: set[Fact] = set()
    for name, module in modules.items():
        subject = "taonet" if name == "__init__" else f"taonet.{name}"
        for node in module.body if is_public(name) else []:
            found.update(definition(subject, node, private))
            if name == "__init__" and isinstance(node, ast.ImportFrom) and node.module in modules:
                imported = {alias.name for alias in node.names}
                found.update((subject, f"exports {alias.asname or alias.name}") for alias in node.names)
                for defined in modules[node.module].body:
                    if getattr(defined, "name", "") in imported:
                        found.update(definition(subject, defined, private))
    return found
