"""Runs the book's test recipes."""

import re
from pathlib import Path

PAGE = Path(__file__).parents[3] / "docs/book/python-recipes.md"


def test_the_recipes_pass(pytester):
    pytester.makepyfile("\n\n".join(re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL)))
    pytester.runpytest_subprocess().assert_outcomes(passed=22)
