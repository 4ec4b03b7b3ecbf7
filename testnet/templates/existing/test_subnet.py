"""Runs the programs of subnet.toml on a local network. Installing taonet gives pytest the fixture `taonet`."""

from taonet import Taonet


def test_the_better_miner_earns_more(taonet: Taonet) -> None:
    # This returns when the validator has sent its first weights.
    net = taonet.up("subnet.toml")

    # Commit-reveal hides those weights at first, so skip to the epoch in which they count.
    # If your validator needs several rounds to tell the miners apart, or reveals its weights itself, remove
    # `wait=False`. The programs then follow the blocks, and each epoch waits for new weights, which takes longer.
    net.epochs(net.params()["reveal_period"] + 1, wait=False)

    assert net["good"].incentive > net["poor"].incentive, net.explain()
