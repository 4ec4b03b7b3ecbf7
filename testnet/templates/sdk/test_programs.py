"""The real programs, on a node with commit-reveal on."""

from pathlib import Path

from taonet import Taonet

from chain import Chain
from validator import Validator


def test_the_programs_earn(taonet: Taonet):
    net = taonet.up("subnet.toml")
    net.epochs(3)  # committed weights count in the second epoch after their commit
    assert net["smart"].incentive > 2 * net["lazy"].incentive > 0, net.explain()
    assert net["judge"].dividends > 0 and net.events("TimelockedWeightsRevealed", since=1)


def test_one_step_of_the_validator(taonet: Taonet, tmp_path: Path):
    net = taonet.up("subnet.toml", overrides={"subnet.0.validators.judge.command": False})
    chain = Chain(net.sdk_url, 1, net.wallet("judge"))
    with chain.client:
        Validator(chain, tmp_path / "state.json", allow_private=True).step()
    net.epochs(2)
    assert net["smart"].incentive > 2 * net["lazy"].incentive > 0, net.explain()
