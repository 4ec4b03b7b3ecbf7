"""Reads the metadata of a Substrate runtime, version 15: its calls, storage items, constants, methods and events."""

from __future__ import annotations

import dataclasses
import io
import json
import sys
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import TypeVar

T = TypeVar("T")
PRIMITIVES = "bool char str u8 u16 u32 u64 u128 u256 i8 i16 i32 i64 i128 i256".split()
NOT_MODELLED = "Not modelled by taonet."


@dataclass(frozen=True)
class Shape:
    """A type: what it is, and its labelled parts."""

    kind: str
    parts: tuple[tuple[str, Shape], ...] = ()
    #: The type's path with the names of its parameters, after those of the wrappers around it.
    paths: tuple[str, ...] = dataclasses.field(default=(), compare=False)


@dataclass(frozen=True)
class Item:
    """A call, storage item, constant, method or event."""

    shape: Shape
    is_modelled: bool
    #: For a call or an event, the numbers of its pallet and of itself. For a storage item, its default.
    encoded: bytes = b""


Fields = list[tuple[str, int]]
Variants = list[tuple[str, Fields, int, list[str]]]


class Metadata:
    """The items of a runtime, by their kind and their name."""

    def __init__(self, encoded: bytes, unwraps: bool = True) -> None:
        self.unwraps = unwraps
        self.input = io.BytesIO(encoded[encoded.index(b"meta\x0f") + 5 :])
        self.items: dict[tuple[str, str], Item] = {}
        #: The documentation of each error.
        self.errors: dict[str, str] = {}
        self.enums: dict[int, Variants] = {}
        #: The path of each type, with the names of its parameters.
        self.paths: list[str] = []
        self.shape = cache(lambda number: self.types[number]())
        self.types: list[Callable[[], Shape]] = self.many(self.read_type)
        self.many(self.read_pallet)
        self.byte()  # The version of extrinsics and the types of their parts are skipped.
        for _ in range(4):
            self.number()
        self.extensions = self.many(lambda: (self.text(), self.shape(self.number()), self.shape(self.number())))
        self.number()
        self.many(self.read_api)

    def byte(self) -> int:
        return self.input.read(1)[0]

    def number(self) -> int:
        first = self.byte()
        if first & 3 == 3:
            return int.from_bytes(self.input.read((first >> 2) + 4), "little")
        return int.from_bytes(bytes([first]) + self.input.read([0, 1, 3][first & 3]), "little") >> 2

    def blob(self) -> bytes:
        return self.input.read(self.number())

    def text(self) -> str:
        return self.blob().decode()

    def many(self, read: Callable[[], T]) -> list[T]:
        return [read() for _ in range(self.number())]

    def maybe(self, read: Callable[[], T]) -> T | None:
        return read() if self.byte() else None

    def docs(self) -> bool:
        """Reads documentation, and returns whether its item is modelled."""
        return NOT_MODELLED not in self.many(self.text)

    def fields(self) -> Fields:
        def field() -> tuple[str, int]:
            return (self.maybe(self.text) or "", self.number(), self.maybe(self.text), self.docs())[:2]

        return self.many(field)

    def of(self, kind: str, fields: Fields) -> Shape:
        parts = ((name or str(place), self.shape(inner)) for place, (name, inner) in enumerate(fields))
        return Shape(kind, tuple(parts))

    def read_type(self) -> Callable[[], Shape]:
        """Types refer to later ones, so the shape is computed on demand."""
        number, path = self.number(), self.many(self.text)
        parameters = self.many(lambda: (self.text(), self.maybe(self.number)))
        used = ", ".join(name for name, argument in parameters if argument is not None)
        self.paths.append(f"{'::'.join(path)}<{used}>" if path else "")
        form, fields = self.byte(), []
        kind = ["struct", "enum", "list", "array", "tuple", "primitive", "compact"][form]
        if kind == "struct":
            fields = self.fields()
        elif kind == "enum":
            self.enums[number] = self.many(lambda: (self.text(), self.fields(), self.byte(), self.many(self.text)))
        elif kind == "tuple":
            fields = self.many(lambda: ("", self.number()))
        elif kind == "primitive":
            kind = PRIMITIVES[self.byte()]
        else:
            kind += self.input.read(4).hex() if kind == "array" else ""
            fields = [("", self.number())]
        self.docs()

        def shape() -> Shape:
            if path[-1:] in (["RuntimeCall"], ["RuntimeEvent"]):
                return Shape(path[-1])
            if kind == "enum":
                variants = self.enums[number]
                return Shape(kind, tuple((f"{at} {name}", self.of("", inner)) for name, inner, at, _ in variants))
            # The public network wraps numbers in types such as `NetUid`, which most tools unwrap.
            is_wrapper = self.unwraps and kind == "struct" and [name for name, _ in fields] == [""]
            return self.shape(fields[0][1]) if is_wrapper else self.of(kind, fields)

        def with_path() -> Shape:
            plain = shape()
            return dataclasses.replace(plain, paths=(self.paths[number], *plain.paths))

        return with_path

    def read_pallet(self) -> None:
        pallet = self.text()
        self.maybe(lambda: (self.text(), self.many(lambda: self.read_storage(pallet))))
        enums = {"call": self.maybe(self.number), "event": self.maybe(self.number)}
        for name, kind, _, _ in self.many(lambda: (self.text(), self.number(), self.blob(), self.docs())):
            self.items["constant", f"{pallet}.{name}"] = Item(self.shape(kind), True)
        errors, index, _ = self.maybe(self.number), self.byte(), self.docs()
        for name, _, _, docs in [] if errors is None else self.enums[errors]:
            self.errors[f"{pallet}.{name}"] = " ".join(docs)
        for what, enum in enums.items():
            for name, fields, number, docs in [] if enum is None else self.enums[enum]:
                numbers, is_modelled = bytes([index, number]), NOT_MODELLED not in docs
                self.items[what, f"{pallet}.{name}"] = Item(self.of(numbers.hex(), fields), is_modelled, numbers)

    def read_storage(self, pallet: str) -> None:
        name, modifier, is_map = self.text(), self.byte(), self.byte()
        hashers = self.blob() if is_map else b""
        fields = [("", self.number()) for _ in range(1 + is_map)]
        default, is_modelled = self.blob(), self.docs()
        shape = self.of(f"{modifier} {hashers!r}", fields)
        self.items["storage", f"{pallet}.{name}"] = Item(shape, is_modelled, default)

    def read_api(self) -> None:
        def method() -> tuple[str, Fields, int, bool]:
            return self.text(), self.many(lambda: (self.text(), self.number())), self.number(), self.docs()

        api, methods, is_modelled = self.text(), self.many(method), self.docs()
        for name, inputs, output, is_served in methods:
            kind = self.of("", [*inputs, ("", output)])
            self.items["method", f"{api}.{name}"] = Item(kind, is_modelled and is_served)


def recorded_metadata(unwraps: bool = True) -> Metadata:
    """That of runtime 461, which scripts/test/sdk.sh takes from the SDK's source package."""
    recorded = json.loads((Path(sys.prefix) / "golden.json").read_text())
    return Metadata(bytes.fromhex(recorded["metadata"]["v15_hex"][2:]), unwraps)
