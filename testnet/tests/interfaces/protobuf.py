"""The protobuf files: every method, message, field and enum value, with its number and its type."""

import re
from pathlib import Path

from facts import Fact


def facts(source: Path) -> set[Fact]:
    found: set[Fact] = set()
    for path in sorted(source.glob("node/**/proto/taonet/**/*.proto")):
        code = re.sub(r"//.*|\[deprecated = true\]", "", path.read_text("utf-8"))
        scope: list[str] = []
        for text, end in re.findall(r"([^;{}]*)([;{}])", code):
            statement = " ".join(text.split())
            keyword, _, name = statement.partition(" ")
            if keyword == "package":
                scope = [name]
            elif end == "}":
                scope.pop()
            elif keyword in ("message", "enum", "service", "oneof"):
                scope.append(name)
                found.add((".".join(scope), keyword))
            elif keyword not in ("syntax", "import", "option", "reserved", ""):
                found.add((".".join(scope), statement.replace(" (", "(")))
                scope += [name] if end == "{" else []
    return found
