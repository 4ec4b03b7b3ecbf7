"""Patches other modules when the program loads them, so that the shim need not import any client.

A patch is never undone. One that must end with a test's network goes through `taonet_chains.while_active`.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from functools import wraps
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import TYPE_CHECKING, Any

# Every Python program of a network loads this file, also one that runs on Python 3.8.
if TYPE_CHECKING:
    Function = Callable[..., Any]
    Patch = Callable[[ModuleType], None]
    #: By the name of the module.
    Patches = Mapping[str, Sequence[Patch]]

#: The flag in the code of an `async def`. The module `inspect` has it too, but would slow down the start of a program.
CO_COROUTINE = 0x80


def is_async(function: Function) -> bool:
    return bool(getattr(getattr(function, "__code__", None), "co_flags", 0) & CO_COROUTINE)


def wrapped(real: Function, wrap: Callable[[Function], Function]) -> Function:
    """Wraps a function, and keeps an async one async: `unittest.mock` makes a mock awaitable only for those."""
    wrapper = wrap(real)
    if is_async(wrapper) or not is_async(real):
        return wrapper

    async def awaiting(*values: Any, **named: Any) -> Any:
        return await wrapper(*values, **named)

    return awaiting


def methods(class_name: str, names: str, wrap: Callable[[Function], Function]) -> Patch:
    """A patch that wraps methods or properties, as far as this release of the module has them."""

    def patch(module: ModuleType) -> None:
        owner = getattr(module, class_name, None)
        for name in names.split():
            real = getattr(owner, name, None)
            if isinstance(real, property) and real.fget:
                setattr(owner, name, real.getter(wraps(real.fget)(wrap(real.fget))))
            elif callable(real):
                setattr(owner, name, wraps(real)(wrapped(real, wrap)))

    return patch


def imported(name: str, wrap: Callable[[Function], Function]) -> Patch:
    """A patch that wraps a function for one module that has imported it, if this release of the module has."""

    def patch(module: ModuleType) -> None:
        if hasattr(module, name):
            setattr(module, name, wrapped(getattr(module, name), wrap))

    return patch


class Finder:
    """Lets Python's other finders find a module, and has it patched once it has run."""

    def __init__(self) -> None:
        self.patches: dict[str, list[Patch]] = {}

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name not in self.patches:
            return None

        others = (finder for finder in sys.meta_path if finder is not self and hasattr(finder, "find_spec"))
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)

        if spec and spec.loader:
            loader: Any = Loader(spec.loader, self.patches[name])
            spec.loader = loader
        return spec


class Loader:
    """Wraps a module's real loader, to apply the patches once the module has run."""

    def __init__(self, real: Any, patches: Sequence[Patch]) -> None:
        self.real = real
        self.patches = patches

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)

    def exec_module(self, module: Any) -> None:
        # The module must see its real loader, for example to read its own resources.
        module.__loader__ = module.__spec__.loader = self.real
        self.real.exec_module(module)
        for patch in self.patches:
            patch(module)


_FINDER = Finder()


def apply_patches(patches: Patches) -> None:
    """Patches the modules that are loaded now, and the others right after their import."""
    if _FINDER not in sys.meta_path:
        sys.meta_path.insert(0, _FINDER)

    for name, own in patches.items():
        _FINDER.patches.setdefault(name, []).extend(own)
        # A test may have put a mock in the module's place, which has no spec.
        module = sys.modules.get(name)
        if module and getattr(module, "__spec__", None):
            for patch in own:
                patch(module)
