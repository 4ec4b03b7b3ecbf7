"""The manual's recipe for a program that follows the clock, with a validator in Node.js and `NODE_PACKAGES`."""

import os
import re
import shutil
import sys
from importlib import import_module
from pathlib import Path

from conftest import BOOK

sys.path.insert(0, str(Path(__file__).parents[2] / "python"))
package = import_module("taonet")


def test_a_validator_that_waits_twenty_minutes_sets_weights_again(tmp_path):
    blocks = re.findall(r"```toml\n(.*?)```", (BOOK / "own-programs.md").read_text(encoding="utf-8"), re.DOTALL)
    [recipe] = [block for block in blocks if "faketime" in block]
    (tmp_path / "subnet.toml").write_text(f"network.authorities = 1\n{recipe}")
    shutil.copy(Path(__file__).parent / "javascript/validator.mjs", tmp_path)
    (tmp_path / "node_modules").symlink_to(Path(os.environ["NODE_PACKAGES"], "node_modules"))

    with package.Taonet(tmp_path) as taonet:
        net = taonet.up("subnet.toml", timeout=300)
        first = net["judge"].last_update
        net.blocks(101, wait=False)

        # A warp may renew the weights itself, so only a later call counts.
        def has_sent_again():
            return any(call.block > first + 101 for call in net.calls("judge"))

        net.until(has_sent_again, timeout=300)
        assert net["one"].incentive == 1
