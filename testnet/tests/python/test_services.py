"""Services and `env` in a test. `launch/test_backend.py` has a subnet with a real database."""

import re
import stat
import sys
from urllib.request import urlopen

import pytest
from taonet import Sim, TaonetError

WEB = {"name": "web", "command": f"exec {sys.executable} -m http.server $PORT --bind 127.0.0.1"}


def network(*services, miner=None, **keys):
    miners = [{"name": "m", "wait": False, "command": "exec sleep 600", **(miner or {})}]
    subnet = {"name": "s", "miners": miners}
    return {"network": {"authorities": 1}, "service": list(services), "subnet": [subnet], **keys}


def test_a_test_reaches_a_service_and_its_env_wins_over_the_files(taonet):
    miner = {"command": "echo $A $B $C >out.new; mv out.new out; exec sleep 600", "env": {"A": "own", "B": "own"}}
    net = taonet.up(network(WEB, miner=miner, env={"C": "${A}:${web.port}"}), env={"A": "test"})

    def seen():
        net.until((net.folder("m") / "workdir/out").exists)
        with urlopen(f"http://127.0.0.1:{net.port('web')}/out") as response:
            return response.read().decode().split()

    assert seen() == ["test", "own", f"test:{net.port('web')}"]
    assert net.environment()["C"] == f"test:{net.port('web')}"
    with pytest.raises(TaonetError, match="Known names: web, m"):
        net.port("wbe")


def test_a_crashed_service_fails_the_test_unless_it_may_crash(taonet):
    command = "until [ -e go ]; do sleep 0.01; done; echo the queue is gone; exit 3"
    net = taonet.up(network({"name": "worker", "command": command, "wait": False}))
    net.check()

    (net.folder("worker") / "workdir/go").touch()
    with pytest.raises(TaonetError, match="(?s)worker: the service exited.*the queue is gone"):
        net.until(lambda: False)
    with pytest.raises(TaonetError, match="worker: the service exited"):
        net.check()
    assert net.crashed() == ["worker"]

    net.may_crash("worker")
    net.epochs(1)
    net.check()


def test_a_killed_service_fails_nothing_and_a_revert_leaves_services_alone(taonet):
    net = taonet.up(network({"name": "once", "command": "echo ran"}, WEB))
    net.checkpoint("start")
    net.kill("web")
    net.epochs(1)
    net.revert("start")
    assert [one["state"] for one in net.run("status")["services"]] == ["finished", "killed"]
    assert net.logs("once").count("ran") == 1

    net.restart("web")
    urlopen(f"http://127.0.0.1:{net.port('web')}").close()


def test_a_python_service_keeps_the_shim_and_sleeps_briefly(taonet):
    code = "import sys, time; time.sleep(600); print(sys.path[1:3], 'taonet_other_chains' in sys.modules)"
    service = {"name": "job", "command": f'{sys.executable} -c "{code}"', "max_sleep": "10ms"}
    net = taonet.up(network(service | {"env": {"PYTHONPATH": "stubs"}}))
    assert re.search(r"/\.shim', '[^']*/stubs'] True", net.logs("job")), net.logs("job")


def test_a_sim_ignores_the_keys_for_programs():
    keys = {"env": {"A": "${UNSET_VARIABLE}"}, "start_timeout": "1s"}
    description = network(WEB, miner={"command": False, "earns": False}, **keys)
    with Sim(description) as sim:
        sim.epochs(1)
    with pytest.raises(TaonetError, match="a Sim runs no programs"):
        Sim(description, overrides={"service.web.wait": False})


@pytest.fixture(scope="module")
def shared(taonet_module):
    # A snapshot of running programs would find the two counters of the writer far apart.
    setup = "mkdir -p -m 700 db; mkdir -p -m 500 frozen; echo setup >>db/order"
    writer = "echo writer >>db/order; while :; do echo >>db/a; echo >>db/z; done"
    check = "[ ! -e db/a ] || echo $(($(wc -l <db/a) - $(wc -l <db/z))) >db/gap"
    services = [("setup", f"{setup}; {check}", True), ("writer", writer, False)]
    net = taonet_module.up(network(*(dict(zip(["name", "command", "wait"], one)) for one in services), WEB))
    net.until((net.folder("writer") / "workdir/db/z").exists)
    return net


@pytest.mark.parametrize("turn", range(3))
def test_a_reset_restores_the_files_and_runs_all_services_again(shared, turn):
    files = shared.folder("setup") / "workdir"
    expected = ["setup", "writer"] * (2 if turn else 1)
    shared.until(lambda: (files / "db/order").read_text().split() == expected)

    assert [stat.S_IMODE((files / name).stat().st_mode) for name in ("db", "frozen")] == [0o700, 0o500]
    assert not (files / "of-a-test").exists()
    assert not turn or (files / "db/gap").read_text() in ("0\n", "1\n")
    urlopen(f"http://127.0.0.1:{shared.port('web')}").close()

    (files / "of-a-test").touch()
    shared.kill("web", "writer")


def test_a_scenario_keeps_its_services_and_variables_if_a_test_changes_a_parameter(taonet, tmp_path):
    scenario = tmp_path / "scenario.toml"
    scenario.write_text(
        """
        schema = 1
        name = "backend"
        time.until.blocks = 1
        network.authorities = 1
        env.WORD = "of-the-file"
        service = [{ name = "job", command = "echo $WORD" }]
        subnet = [{ name = "s" }]
        """
    )
    net = taonet.up(scenario, params={"tempo": 30})
    assert "of-the-file" in net.logs("job")


@pytest.fixture(scope="module")
def upgraded(taonet_module):
    show = "echo old $WORD >$BT_WALLET.new; mv $BT_WALLET.new $BT_WALLET.out; exec sleep 600"
    net = taonet_module.up(network(miner={"command": show, "env": {"WORD": "file"}}))
    return net, show


@pytest.mark.parametrize("turn", range(2))
def test_a_reset_undoes_the_command_and_env_of_a_restart(upgraded, turn):
    net, show = upgraded
    out = net.folder("m") / "workdir/m.out"
    if turn:
        net.kill("m")
        out.unlink(missing_ok=True)
        net.restart("m")
    net.until(out.exists)
    assert out.read_text() == "old file\n"

    out.unlink()
    net.restart("m", command=show.replace("old", "new"), env={"WORD": "typed"})
    net.until(out.exists)
    assert out.read_text() == "new typed\n"


def test_an_added_miner_gets_its_env(taonet):
    net = taonet.up(network())
    command = "echo is-$WORD; taonet axon set 1 --ip 127.0.0.1 --port 9 --no-wait; exec sleep 600"
    net.add_miner("late", command=command, env={"WORD": "own"})
    assert "is-own" in net.logs("late")
    with pytest.raises(TaonetError, match="`env` has no effect"):
        net.add_miner("plain", env={"WORD": "own"})


@pytest.fixture(scope="module")
def judged(taonet_module):
    weights = "until taonet weights set -u 1 --uids 1 --weights 1 --no-wait; do sleep 0.3; done"
    judge = {"name": "judge", "stake": 5000, "env": {"OWN": "file"}}
    judge["command"] = f"echo has-$OWN-$TYPED.; {weights}; exec sleep 600"
    subnet = {"name": "s", "params": {"weights_set_rate_limit": 0}, "validators": [judge]}
    subnet["miners"] = [{"name": "m", "command": False}]
    return taonet_module.up({"network": {"authorities": 1}, "subnet": [subnet]})


@pytest.mark.parametrize("turn", range(2))
def test_an_added_validator_has_the_variables_of_the_first_until_a_reset(judged, turn):
    if turn:
        command = "echo has-$OWN-$TYPED.; taonet axon set 1 --ip 127.0.0.1 --port 9 --no-wait; exec sleep 600"
        judged.add_miner("late", command=command)
        assert "has--." in judged.logs("late", lines=99)
        return

    judged.restart("judge", env={"TYPED": "typed"})
    judged.add_validator("late", stake=1000)
    judged.until(lambda: "has-" in judged.logs("late", lines=999))
    assert "has-file-typed." in judged.logs("late", lines=999)
    judged.restart("late", env={"TYPED": "own"})
