"""The paths that a node, a neuron, the page or the playground serves over HTTP, as their source spells them.

Each path in the source counts, unless it is known to be something else. So a new way of routing cannot hide a route.
"""

import re
from pathlib import Path

from facts import Fact

# The first parts of the paths of files, of libp2p's addresses, and of a model's server.
OTHERS = {"bin", "chat", "data", "dev", "etc", "ip4", "proc", "quic-v1", "taonet.v1.", "tcp", "tmp", "udp"}
OTHERS |= {"dist-packages", "ip", "lib", "lib64", "node_modules", "run", "site-packages", "sys", "taonet"}
# What a miner adds to the address of a model. The paths below it are routes.
MODEL_BASE = "/v1"
TESTS = re.compile(r"(?ms)^#\[cfg\(test\)\]\nmod \w+ \{.*?^\}")


def facts(source: Path) -> set[Fact]:
    found: set[Fact] = set()
    crates = ("node", "node/neuron", "testnet")
    for path in (path for folder in crates for path in source.glob(f"{folder}/src/**/*.rs")):
        if not {"tests", "tests.rs", "fuzz.rs"} & set(path.relative_to(source).parts):
            code = re.sub(r"(?m)^ *//.*", "", TESTS.sub("", path.read_text("utf-8")))
            routes = set(re.findall(r'"(/[a-z][\w/.{}*-]*)"', code)) - {MODEL_BASE}
            found.update(("route", route) for route in routes if route.split("/")[1] not in OTHERS)

    # The published services are checked by protobuf.py. The internal ones must only keep their paths.
    for path in source.glob("node/**/proto/internal.proto"):
        for service, body in re.findall(r"(?ms)^service (\w+) \{(.*?)^\}", path.read_text("utf-8")):
            found.update(("route", f"/taonet.v1.{service}/{method}") for method in re.findall(r"rpc (\w+)\(", body))
    return found
