"""Governance, safe mode and guards, as a test and a neuron read them."""

import pytest
from taonet import Chain, Guard, TaonetError


def test_a_test_and_a_neuron_read_a_vote_and_a_theft(taonet, monkeypatch):
    net = taonet.up(None, "--bare", "--nodes", "1", blocks="instant")

    def run(*lines):
        for line in lines:
            net.run(*line.split())

    before = net.governance()
    assert (before.holders_govern, before.safe_mode_until, before.proposals) == (False, None, {})
    assert net.guard("//Eve") == Guard()
    run("dev set-param network maturity_rate 1", "hparams set voting_period 9", "hparams set enactment_period 1")
    run("lock add -k //Ferdie -H //val-b -u 0 --amount 20000", "lock add -k //One -H //val-c -u 0 --amount 10")
    run("guard set -k //Eve --daily 100 --rescuer //Alice", "wallet transfer -k //Eve --to //Bob --amount 30")
    assert net.guard("//Eve") == Guard(100, pytest.approx(70, abs=0.01), before.account)
    run("guard remove -k //Eve")
    assert net.guard("//Eve").pending_from > 36_000
    run("guard freeze //Eve", "safe-mode enter", "governance hand-over holders")
    assert net.guard("//Eve") == Guard(100, pytest.approx(70, abs=0.01), frozen=True)

    run("governance propose -k //Ferdie -- set-param kappa 40000 -u 1", "governance vote 1 aye -k //Ferdie")
    run("governance propose -k //One -- set-param kappa 40000 -u 9")
    now, first = net.governance(), net.proposal(1)
    assert now.holders_govern and now.guardian == before.account and now.safe_mode_until > 7_200
    assert first.passing and first.ayes == pytest.approx(20_000, rel=0.01)
    assert first.calls == [("set_param", {"netuid": 1, "param": "kappa", "value": "40000"})]
    assert (first.changes, first.error) == ({"kappa of subnet 1": ("32767", "40000")}, None)
    assert net.proposal(2).error == "SubnetDoesNotExist"
    with pytest.raises(TaonetError, match="no proposal 3"):
        net.proposal(3)

    run("dev mine 12")
    for name, value in {"RPC": net.rpc, "NETUID": "1", "KEY_FILE": "//val-a"}.items():
        monkeypatch.setenv(f"TAONET_{name}", value)
    assert Chain().governance().proposals == {1: "executed", 2: "rejected"}
    assert Chain().proposal(1).changes == {}
