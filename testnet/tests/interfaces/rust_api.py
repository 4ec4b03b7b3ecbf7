"""The public Rust API: every path, signature, field, variant and implemented trait, as rustdoc's JSON describes them.

Rules:
1. Signatures name a type without its path, so an item may move if `pub use` keeps its path. A type may get a new name
   if `pub use New as Old` keeps the old one.
2. An enum may get a variant, and a trait a method with a default.
3. A struct or a variant that users can write as a literal may not get a field. The messages and services that are
   generated from the protobuf files may grow.
4. So a new public struct must not be such a struct.
5. What is `#[doc(hidden)]` is not recorded, and is free of rule 4. What a release has shown stays, even if hidden.
6. An internal crate counts as hidden. Its items are recorded only under the paths by which other crates export them.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from facts import Fact, lost

# The version of rustdoc's JSON that this file can read: that of Rust 1.95.
FORMAT = 57
# The marker traits of the compiler, except for Send and Sync, and traits whose names say nothing to users.
IGNORED_TRAITS = {"Freeze", "RefUnwindSafe", "StructuralPartialEq", "Unpin", "UnsafeUnpin", "UnwindSafe"}
GENERATED = "taonet.v1.rs"
# The test kit exports items and whole modules of other crates. Their contents are recorded under those crates.
TESTKIT = "taonet_testkit::"
REPEATED_MODULES = (f"{TESTKIT}chain::", f"{TESTKIT}harness::")
INTERNAL = ("taonet_api", "taonet_netsim", "taonet_orchestrator")
OPTIONS = "-Z unstable-options --output-format json --document-hidden-items --cap-lints allow"

# An item of rustdoc, together with the crate whose index it refers to.
Item = tuple[dict[str, Any], Any]


def document(source: Path) -> Path:
    """Runs rustdoc on the workspace, and returns the folder with its JSON files."""
    docs = source / os.environ.get("CARGO_TARGET_DIR", "target") / "doc"
    # If cargo found a crate's HTML up to date, it would not run rustdoc, and leave the JSON of an earlier run.
    for old in [*docs.glob("taonet_*.json"), *docs.glob("taonet_*/index.html")]:
        old.unlink()
    # Only rustdoc gets RUSTC_BOOTSTRAP, which unlocks its JSON. If cargo got it, dependencies would compile again.
    with tempfile.TemporaryDirectory() as folder:
        wrapper = Path(folder, "rustdoc")
        wrapper.write_text(f'#!/bin/sh\n[ "$1" = -vV ] || set -- "$@" {OPTIONS}\nRUSTC_BOOTSTRAP=1 exec rustdoc "$@"\n')
        wrapper.chmod(0o755)
        command = [os.environ.get("CARGO", "cargo"), "doc", "--locked", "--workspace", "--lib", "--no-deps"]
        if subprocess.run(command, cwd=source, env={**os.environ, "RUSTDOC": str(wrapper)}).returncode != 0:
            sys.exit("rustdoc failed; correct the errors above")
    return docs


def kind_of(item: Any) -> tuple[str, Any]:
    """rustdoc writes an enum as its variant's name, or as an object with that one key."""
    return (item, None) if isinstance(item, str) else next(iter(item.items()))


def listed(items: Iterable[str], opening: str = "<", closing: str = ">") -> str:
    inside = ", ".join(item for item in items if item)
    return f"{opening}{inside}{closing}" if inside else ""


def is_hidden(item: Any) -> bool:
    return {"other": "#[doc(hidden)]"} in item["attrs"]


def is_literal(fact: str) -> bool:
    """Whether a fact of a struct says that users can write it as a literal."""
    return fact == "unit" or fact.startswith("{")


def types_named_by(impl: Any) -> list[int]:
    """The numbers of the type that an impl is for, and of the arguments of its trait."""
    if not impl or impl["blanket_impl"]:
        return []
    arguments = ((impl["trait"] or {}).get("args") or {}).get("angle_bracketed", {}).get("args", [])
    types = [impl["for"], *(argument["type"] for argument in arguments if "type" in argument)]
    return [type_["resolved_path"]["id"] for type_ in types if "resolved_path" in type_]


class Api:
    """The public items of all crates of the workspace."""

    def __init__(self, folder: Path) -> None:
        self.crates = {path.stem: json.loads(path.read_text("utf-8")) for path in sorted(folder.glob("taonet_*.json"))}
        formats = {crate["format_version"] for crate in self.crates.values()}
        if formats != {FORMAT}:
            sys.exit(f"{folder} has rustdoc's formats {sorted(formats)}, not {FORMAT}; use Rust 1.95")
        self.defined = {
            (tuple(entry["path"]), entry["kind"]): (crate, crate["index"][number])
            for crate in self.crates.values()
            for number, entry in crate["paths"].items()
            if entry["crate_id"] == 0 and number in crate["index"]
        }
        # Pairs of a name under which an item is exported, and the name in its definition.
        self.renamed: set[tuple[str, str]] = set()
        self.paths: list[tuple[str, Item]] = []
        self.hidden_paths = set(INTERNAL)
        for name, crate in self.crates.items():
            self.walk(name, (crate, crate["index"][str(crate["root"])]))

    def find(self, crate: dict[str, Any], number: int) -> "Item | None":
        """The item with this number. Items of other projects have none."""
        if str(number) in crate["index"]:
            return crate, crate["index"][str(number)]
        entry = crate["paths"].get(str(number))
        return self.defined.get((tuple(entry["path"]), entry["kind"])) if entry else None

    def exports(self, parent: Item) -> Iterator[tuple[str, Item, bool]]:
        """The names in a module, or the variants of an enum, and whether each is hidden."""
        crate, (_, inner) = parent[0], kind_of(parent[1]["inner"])
        for item in (crate["index"][str(number)] for number in inner.get("items", inner.get("variants"))):
            use = item["inner"].get("use")
            target = use and self.find(crate, use["id"])
            if not use:
                yield item["name"], (crate, item), is_hidden(item)
            elif not target:
                yield use["name"], (crate, item), is_hidden(item)
            elif use["is_glob"]:
                yield from ((name, one, hidden or is_hidden(item)) for name, one, hidden in self.exports(target))
            else:
                self.renamed.add((use["name"], target[1]["name"]))
                yield use["name"], target, is_hidden(item) or is_hidden(target[1])

    def walk(self, path: str, item: Item, parents: tuple[int, ...] = ()) -> None:
        self.paths.append((path, item))
        # A module may export itself.
        if "module" in item[1]["inner"] and id(item[1]) not in parents:
            for name, child, hidden in self.exports(item):
                if hidden or path in self.hidden_paths:
                    self.hidden_paths.add(f"{path}::{name}")
                self.walk(f"{path}::{name}", child, (*parents, id(item[1])))

    def shown(self) -> set[Fact]:
        """The facts to record. The members of a type stand only under its shortest path."""
        found: set[Fact] = set()
        seen = set()
        paths = sorted(self.paths, key=lambda entry: (entry[0].startswith(TESTKIT), entry[0].count("::"), entry[0]))
        for path, (crate, item) in paths:
            if path not in self.hidden_paths and not path.startswith(REPEATED_MODULES):
                facts = Writer(crate, with_hidden=False).describe(item)
                found.update((path, fact) for fact in (facts[:1] if id(item) in seen else facts))
                seen.add(id(item))
        return found

    def new_literals(self, recorded: set[Fact]) -> list[str]:
        """The structs that users can write as a literal, and could not in any release."""
        items = {path: id(item) for path, (_, item) in self.paths if "struct" in item["inner"]}
        released = {items.get(path) for path, fact in recorded if is_literal(fact)}
        literals = (path for path, fact in self.shown() if path in items and is_literal(fact))
        return sorted(path for path in literals if items[path] not in released)

    def impls_in_other_crates(self) -> Iterator[Fact]:
        """The impls that name a type of another crate, as in `impl Trait for Type` or `impl From<Type> for Other`.

        rustdoc lists an impl under such a type only if both are in the same crate.
        """
        for crate in self.crates.values():
            for item in crate["index"].values():
                for number in types_named_by(item["inner"].get("impl")):
                    owner = self.find(crate, number)
                    if owner and owner[0] is not crate:
                        paths = [path for path, (_, exported) in self.paths if exported is owner[1]]
                        yield from ((path, fact) for fact in Writer(crate).impls([item["id"]]) for path in paths)

    def missing(self, recorded: set[Fact]) -> set[Fact]:
        """The recorded facts that no longer hold."""
        today = {(path, fact) for path, (crate, item) in self.paths for fact in Writer(crate).describe(item)}
        today.update(self.impls_in_other_crates())
        by_subject = defaultdict(list)
        for subject, fact in today:
            by_subject[subject].append(re.findall(r"\w+|\S", fact))

        def holds(old: list[str], new: list[str]) -> bool:
            return len(old) == len(new) and all(a == b or (a, b) in self.renamed for a, b in zip(old, new))

        return {
            (subject, fact)
            for subject, fact in lost(recorded, today)
            if not any(holds(re.findall(r"\w+|\S", fact), new) for new in by_subject[subject])
        }


class Writer:
    """Writes the items of one crate as text."""

    def __init__(self, crate: dict[str, Any], with_hidden: bool = True) -> None:
        self.crate, self.with_hidden = crate, with_hidden

    def items(self, numbers: Iterable["int | None"]) -> list[Any]:
        items = (self.crate["index"][str(number)] for number in numbers if number is not None)
        return [item for item in items if self.with_hidden or not is_hidden(item) or "struct_field" in item["inner"]]

    def describe(self, item: Any) -> list[str]:
        """What the item is, followed by its members."""
        kind, inner = kind_of(item["inner"])
        grows = (item["span"] or {"filename": ""})["filename"].endswith(GENERATED)
        if kind == "function":
            return [self.function("", inner), *(["const"] if inner["header"]["is_const"] else [])]
        if kind in ("constant", "static"):
            return [f"const: {self.type(inner['type'])}"]
        if kind == "type_alias":
            return [f"type = {self.type(inner['type'])}"]
        if kind == "struct":
            return ["struct", *self.fields("", item, grows), *self.impls(inner["impls"])]
        if kind == "enum":
            variants = self.items(inner["variants"])
            fields = (fact for variant in variants for fact in self.fields(variant["name"], variant, grows))
            return ["enum", *fields, *self.impls(inner["impls"])]
        if kind == "trait":
            members = self.items(inner["items"])
            required = sorted(member["name"] for member in members if self.is_required(member))
            closed = [] if grows else [" ".join(["requires", *required])]
            return [f"trait{self.bounds(inner['bounds'], ': ')}", *map(self.member, members), *closed]
        return [kind]

    @staticmethod
    def is_required(member: Any) -> bool:
        kind, inner = kind_of(member["inner"])
        return not inner[{"function": "has_body", "assoc_const": "value", "assoc_type": "type"}[kind]]

    def fields(self, name: str, item: Any, grows: bool) -> list[str]:
        """The fields of a struct, or of the variant `name`. A list of them all says that users can write a literal."""
        shape, inner = kind_of(kind_of(item["inner"])[1]["kind"])
        if inner is None:
            return [] if not name and "non_exhaustive" in item["attrs"] else [name or "unit"]
        fields = self.items(inner if shape == "tuple" else inner["fields"])
        shown = [field for field in fields if self.with_hidden or not is_hidden(field)]
        facts = [f"{name}.{field['name']}: {self.type(field['inner']['struct_field'])}" for field in shown]
        is_private = None in inner if shape == "tuple" else inner["has_stripped_fields"]
        if not (is_private or grows or "non_exhaustive" in item["attrs"]):
            facts.append(f"{name}{{{', '.join(sorted(field['name'] for field in fields))}}}")
        return facts

    def impls(self, numbers: list[int]) -> Iterator[str]:
        for block in (item["inner"]["impl"] for item in self.items(numbers)):
            if block["trait"] is None:
                yield from map(self.member, self.items(block["items"]))
            elif not (block["blanket_impl"] or block["is_negative"] or self.path(block["trait"]) in IGNORED_TRAITS):
                yield f"impl {self.path(block['trait'])}"

    def member(self, item: Any) -> str:
        kind, inner = kind_of(item["inner"])
        if kind == "function":
            return self.function(f" {item['name']}", inner)
        if kind == "assoc_const":
            return f"const {item['name']}: {self.type(inner['type'])}"
        return f"type {item['name']}{self.bounds(inner['bounds'], ': ')}"

    def function(self, name: str, inner: Any) -> str:
        generics = []
        for parameter in inner["generics"]["params"]:
            kind, details = kind_of(parameter["kind"])
            if kind != "lifetime" and not details.get("is_synthetic"):
                generics.append(parameter["name"] + self.bounds(details.get("bounds", []), ": "))
        predicates = inner["generics"]["where_predicates"]
        for bound in (one["bound_predicate"] for one in predicates if "bound_predicate" in one):
            generics.append(self.type(bound["type"]) + self.bounds(bound["bounds"], ": "))
        signature = self.signature([type_ for _, type_ in inner["sig"]["inputs"]], inner["sig"]["output"])
        return f"{'async ' if inner['header']['is_async'] else ''}fn{name}{listed(generics)}{signature}"

    def signature(self, inputs: list[Any], output: Any) -> str:
        return f"({', '.join(map(self.type, inputs))})" + (f" -> {self.type(output)}" if output else "")

    def bounds(self, bounds: list[Any], before: str) -> str:
        traits = sorted(self.path(bound["trait_bound"]["trait"]) for bound in bounds if "trait_bound" in bound)
        return before + " + ".join(traits) if traits else ""

    def path(self, path: Any) -> str:
        entry = self.crate["paths"].get(str(path["id"]))
        name: str = entry["path"][-1] if entry else path["path"].split("::")[-1]
        kind, inner = kind_of(path["args"] or "none")
        if kind == "parenthesized":
            return name + self.signature(inner["inputs"], inner["output"])
        if kind != "angle_bracketed":
            return name
        arguments = [
            self.type(one["type"]) if "type" in one else one.get("const", {}).get("expr") for one in inner["args"]
        ]
        for constraint in inner["constraints"]:
            equal = constraint["binding"].get("equality", {}).get("type")
            arguments.append(f"{constraint['name']} = {self.type(equal)}" if equal else constraint["name"])
        return name + listed(arguments)

    def type(self, type_: Any) -> str:
        """A type without lifetimes and without paths."""
        kind, inner = kind_of(type_)
        if kind == "resolved_path":
            return self.path(inner)
        if kind in ("borrowed_ref", "raw_pointer"):
            return f"&{'mut ' if inner['is_mutable'] else ''}{self.type(inner['type'])}"
        if kind == "tuple":
            return self.signature(inner, None)
        if kind == "slice":
            return f"[{self.type(inner)}]"
        if kind == "array":
            return f"[{self.type(inner['type'])};{inner['len']}]"
        if kind == "impl_trait":
            return self.bounds(inner, "impl ")
        if kind == "dyn_trait":
            return "dyn " + " + ".join(sorted(self.path(one["trait"]) for one in inner["traits"]))
        if kind == "qualified_path":
            return f"{self.type(inner['self_type'])}::{inner['name']}"
        if kind == "function_pointer":
            return "fn" + self.signature([one for _, one in inner["sig"]["inputs"]], inner["sig"]["output"])
        return str(inner or kind)
