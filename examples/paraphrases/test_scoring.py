"""The design, with the real model, on a Sim. Eight sentences leave room for luck, so the tests average over epochs."""

from taonet import Taonet

import embedding
import overlap
from compare import compare
from scoring import Scoring


def test_the_better_model_earns_more(taonet: Taonet):
    results = compare(taonet)
    better, worse = results["model"], results["overlap"]
    assert better.quality > 0.8 and 0.4 < worse.quality < 0.6, results
    assert better.share > 2 * worse.share > 0, results


def test_the_audit_has_no_finding(taonet: Taonet):
    miners = [overlap.forward, embedding.forward]
    audit = taonet.audit("subnet.toml", scoring=Scoring, miners=miners, cost=0.00001, neurons=24)
    audit.report("audit.html")
    audit.show()
    assert not audit.findings
