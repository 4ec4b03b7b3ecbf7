"""The generated miner and validator as programs: when they wait, lose their UIDs and have bugs."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from taonet import TaonetError


def test_waiting_miners_start_no_process_and_keep_their_connections(taonet, subnet, monkeypatch):
    # Python imports this module at its start. It records each program that a neuron starts.
    (subnet / "sitecustomize.py").write_text(
        "import sys\n"
        "def record(event, arguments):\n"
        "    if event == 'subprocess.Popen':\n"
        "        print(arguments[1][-1], file=open('started', 'a'), flush=True)\n"
        "sys.addaudithook(record)\n"
    )
    miners = [{"name": "m", "count": 8, "command": f"PYTHONPATH={subnet} python3 miner.py"}]
    net = taonet.up("subnet.toml", overrides={"subnet.0.miners": miners})
    net.epochs(2)
    incentives = {neuron.name: neuron.incentive for neuron in net.metagraph() if neuron.axon}
    assert incentives == pytest.approx({f"m-{number}": 1 / 8 for number in range(1, 9)}, abs=0.001)
    assert (net.folder("m-1") / "workdir/started").read_text().split() == ["pipe"] * 8


def test_a_miner_survives_the_loss_of_its_uid(taonet, subnet):
    net = taonet.up("subnet.toml", params={"max_allowed_uids": 4, "immunity_period": 1, "min_non_immune_uids": 1})
    net.epochs(2)
    net.register("filler")
    net.set_param("immunity_period", 15)
    net.register("new")
    net.epochs(1)
    assert "lazy" not in net and net["smart"].incentive == 1
    with pytest.raises(KeyError, match="lazy has no UID"):
        net["lazy"]
    net.set_param("immunity_period", 1)
    net.register("lazy")
    net.epochs(2)
    assert net["lazy"].incentive > 0.3


def test_a_miner_waits_until_it_joins(subnet):
    network = subnet / "subnet.toml"
    network.write_text(network.read_text().replace('miner.py --lazy"', 'miner.py --lazy", joins = 5'))
    assert os.system("taonet scenario run scenarios") == 0


def test_a_bug_in_score_fails_with_its_traceback(taonet, subnet):
    validator = subnet / "validator.py"
    validator.write_text(validator.read_text().replace("/ len(truths)", "/ len(truth_s)"))
    with pytest.raises(TaonetError, match="(?s)judge.*NameError: name 'truth_s'") as failed:
        taonet.up("subnet.toml")
    assert "in score" in str(failed.value)


def test_a_timeout_says_what_it_waits_for(taonet, subnet):
    validator = subnet / "validator.py"
    validator.write_text(validator.read_text().replace("chain.set_", "Path('mute').exists() or chain.set_"))
    net = taonet.up("subnet.toml")
    (net.folder("judge") / "workdir/mute").touch()
    net.blocks(2)
    net.epochs(1, wait=False)
    net.blocks(8, wait=False)
    with pytest.raises(TaonetError, match="waiting for the weights of judge") as failed:
        net.epochs(1, timeout=1)
    assert failed.value.name == "Timeout"
    assert net.run("dev", "blocks")[0]["blocks"] == "manual"
    net.timeout = "1s"
    with pytest.raises(TaonetError, match="after 1 s.*the weights of judge"):
        net.blocks(20)


def test_a_start_that_times_out_names_the_neuron(taonet, subnet):
    network = {
        "network": {"authorities": 1},
        "subnet": [{"name": "s", "miners": [{"name": "slow", "count": 7, "command": "sleep 600"}]}],
    }
    # On a busy computer, the node itself may need longer than a short timeout.
    for timeout in (2, 6, 18, 54):
        with pytest.raises(TaonetError) as failed:
            taonet.up(network, timeout=timeout)
        assert failed.value.name == "Timeout"
        if "and 2 more" in failed.value.sentence:
            break
    assert "waiting for the first transaction of slow-1, the first transaction of slow-2" in failed.value.sentence


# For eleven seconds, its processes compete for one processor, and give way to all others.
CROWDED = """
import os, time
os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
end = time.monotonic() + 11
for _ in range(8):
    if not os.fork():
        os.nice(19)
        while time.monotonic() < end:
            pass
        time.sleep(600)
time.sleep(11)
os.system("taonet axon commit -u 1 --data ready")
time.sleep(600)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells for how long a program has waited")
def test_the_timeout_of_a_start_leaves_out_the_wait_for_a_processor(taonet, subnet):
    (taonet.folder / "crowded.py").write_text(CROWDED)
    miners = [{"name": "slow", "command": "python3 crowded.py"}]
    net = taonet.up({"network": {"authorities": 1}, "subnet": [{"name": "s", "miners": miners}]}, timeout=10)
    assert net["slow"].commitment.text == "ready"


def test_a_neuron_may_crash_during_the_start(taonet, subnet):
    net = taonet.up("subnet.toml", overrides={"subnet.0.miners.lazy.command": "exit 3"}, may_crash=["lazy"])
    net.epochs(2)
    assert net.crashed() == ["lazy"] and net["smart"].incentive == 1


def test_epochs_run_while_the_validator_sets_no_weights_because_no_miner_scores(taonet, subnet):
    validator = subnet / "validator.py"
    validator.write_text(validator.read_text().replace("chain.set_", "any(scores.values()) and chain.set_"))
    net = taonet.up("subnet.toml")
    net.kill("smart", "lazy")
    net.blocks(2, wait=False)
    start = net.subnet()
    net.epochs(2, wait=False)
    assert net.subnet().epochs == start.epochs + 2 and net.events("WeightsSet", since=start.height + 1) == []


def test_explain_shows_the_scores_of_your_validator_and_logs_have_no_line_for_each_request(taonet, subnet):
    net = taonet.up("subnet.toml")
    net.epochs(1)
    shown = subprocess.check_output(["taonet", "explain", "scores"], env=net.environment(), text=True)
    assert re.search(r"smart +judge +\d+ 1\.0", shown) and re.search(r"lazy +judge +\d+ 0\.5", shown), shown
    assert "POST /forward" not in net.logs("smart", "lazy")


def test_a_validator_may_have_no_scores_yet_and_scores_of_any_numeric_type(taonet, subnet):
    (subnet / "validator.py").write_text(
        "import numpy, pytest, taonet\n"
        "chain = taonet.Chain()\n"
        "assert chain.set_weights({}) is False\n"
        "for bad in (-1, numpy.nan, None):\n"
        "    with pytest.raises(taonet.TaonetError, match=f'UID 1 has an invalid score: {bad}'):\n"
        "        chain.set_weights({1: bad})\n"
        "for _ in chain.blocks():\n"
        "    chain.set_weights({0: -0.0, 1: True, numpy.int64(2): numpy.float32(0.25)})\n"
    )
    net = taonet.up("subnet.toml")
    assert net.weights() == {"judge": pytest.approx({"smart": 0.8, "lazy": 0.2}, abs=0.001)}


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, only the program's shell can be waited for")
def test_a_restart_does_not_take_the_old_program_for_the_new_one(taonet, subnet):
    # A program that is killed frees its memory before it closes its port.
    Path("large.py").write_text(
        "import os, socket, time, taonet\n"
        "model = b'x' * 300_000_000\n"
        "print(file=open('loaded', 'a'), flush=True)\n"
        "server, chain = socket.create_server(('127.0.0.1', int(os.environ['BT_AXON_PORT']))), taonet.Chain()\n"
        "chain.metagraph()[chain.hotkey].axon or chain.serve(*server.getsockname())\n"
        "time.sleep(600)\n"
    )
    net = taonet.up("subnet.toml", overrides={"subnet.0.miners.lazy.command": "python3 large.py; exit"})
    for starts in (2, 3, 4):
        net.restart("lazy")
        assert (net.folder("lazy") / "workdir/loaded").read_text().count("\n") == starts


def test_a_miner_that_is_added_with_the_command_of_another_gets_the_same_type_of_key(taonet):
    command = "basename $TAONET_KEY_FILE; taonet axon set 1 --ip 127.0.0.1 --port 9 --no-wait; exec sleep 600"
    miners = [{"name": "first", "sdk": True, "command": command}]
    net = taonet.up({"network": {"authorities": 1}, "subnet": [{"name": "s", "miners": miners}]})

    net.add_miner("late", command=command)
    net.add_miner("other", command=f"true; {command}")
    assert [net.logs(name, lines=99).split()[1] for name in ("first", "late", "other")] == ["default", "default", "key"]
