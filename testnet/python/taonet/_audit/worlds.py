"""Starts each stage and screen of an audit once, and ends them all."""

from __future__ import annotations

from .._units import Value
from .design import Design
from .screen import Screen
from .stage import Stage


class Worlds:
    def __init__(self, design: Design) -> None:
        self.design = design
        self._stages: dict[object, Stage] = {}
        self._screens: dict[object, Screen] = {}
        self._of_parent: list[Stage] = []

    def stage(self, share: float = 0.0, **params: Value) -> Stage:
        __tracebackhide__ = True
        key = share, *params.items()
        if key not in self._stages:
            self._stages[key] = Stage(self.design, share, params)
        return self._stages[key]

    def screen(self, **params: Value) -> Screen:
        __tracebackhide__ = True
        key = tuple(params.items())
        if key not in self._screens:
            self._screens[key] = Screen(self.stage(), params)
        return self._screens[key]

    def leave_to_parent(self) -> None:
        """After a fork. A stage that was dropped would end the `Sim` of the parent, so the old ones are kept."""
        self._of_parent += self._stages.values()
        self._stages, self._screens = {}, {}

    def end_those_with_stake(self) -> None:
        for key, stage in list(self._stages.items()):
            if stage.has_challenger:
                self._stages.pop(key).close()

    def close(self) -> None:
        for stage in self._stages.values():
            stage.close()
