"""Faults for one neuron whose program uses gRPC. `testnet/tests/sdk/test_faults.py` has those of the SDK."""

import pytest
from taonet import TaonetError

NETWORK = {
    "network": {"authorities": 1},
    "subnet": [
        {
            "name": "s",
            "validators": [
                {
                    "name": "judge",
                    "stake": 10_000,
                    "command": "while true; do taonet weights set -u 1 --uids 1 --weights 1; sleep 0.2; done",
                }
            ],
            "miners": [{"name": "one", "command": False}],
        }
    ],
}


@pytest.fixture(scope="module")
def net(taonet_module):
    return taonet_module.up(NETWORK)


@pytest.mark.parametrize("run", [1, 2])
def test_each_test_of_a_module_begins_without_faults(net, run):
    assert net.traffic("judge").faults == [] and "one" in net
    net.until(lambda: net["one"].incentive > 0)
    uid, hits = net["one"].uid, net.traffic("judge").hits
    net.link("judge", limit=0, per=5)
    net.until(lambda: net.traffic("judge").hits.limited > hits.limited)
    late = net.replace("one", "late")
    assert (late.uid, late.incentive, "one" in net) == (uid, 0, False)


def test_what_cannot_be_done_or_counted_is_an_error(net):
    with pytest.raises(TaonetError, match="only taonet's own API"):
        net.link("judge", upgrade=True)
    with pytest.raises(TaonetError, match="requests are not counted for one"):
        net.traffic("one")
