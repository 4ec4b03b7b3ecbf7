"""The real programs and the real model, on a node with commit-reveal on."""

from taonet import Taonet


def test_the_better_model_earns_more_on_a_node(taonet: Taonet):
    net = taonet.up("subnet.toml", timeout=300)  # the first start downloads the model
    net.epochs(12)
    history = net.history()
    better, worse = (sum(row.received for row in history if row.name == name) for name in ("model", "overlap"))
    assert better > worse > 0, net.explain()
