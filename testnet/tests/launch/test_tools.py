"""npm and Docker Compose in a service reach neither the user's packages nor the user's own stack."""

import json
import os
import subprocess
from pathlib import Path

import pytest
from conftest import code
from taonet import Taonet

COMPOSE_FILE = """
name: mine
services:
  db: { image: postgres, ports: ["127.0.0.1:${PORT}:5432"], volumes: ["data:/var/lib/postgresql"] }
volumes: { data: {} }
"""


def network(command, **service):
    return {"network": {"authorities": 1}, "service": [{"name": "job", "command": command, **service}]}


def files_below(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("install", ["npm ci", "npm install", "npm uninstall @scope/inner"])
def test_npm_leaves_the_real_packages_alone(tmp_path, monkeypatch, install):
    monkeypatch.setenv("npm_config_offline", "true")
    for folder, name in ("plain", "plain"), ("inner", "@scope/inner"):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "package.json").write_text(json.dumps({"name": name, "version": "1.0.0", "bin": "cli.js"}))
        (tmp_path / folder / "cli.js").write_text("#!/usr/bin/env node\nconsole.log('the command works')")
    (tmp_path / "package.json").write_text("{}")
    subprocess.run("npm pack ./plain ./inner && npm install ./*.tgz", shell=True, cwd=tmp_path, check=True)
    before = files_below(tmp_path / "node_modules")

    with Taonet(tmp_path) as taonet:
        net = taonet.up(network(f"npx plain && {install} && npx plain"), timeout=300)
        assert net.logs("job", lines=99).count("the command works") == 2
    assert files_below(tmp_path / "node_modules") == before


@pytest.fixture
def compose_project(tmp_path, monkeypatch):
    """A project with a Compose file, whose user has the plugin in `~/.docker` and no engine."""
    tools, plugins = Path(os.environ["COMPOSE_TOOLS"]), tmp_path / "home/.docker/cli-plugins"
    plugins.mkdir(parents=True)
    (plugins / "docker-compose").symlink_to(tools / "docker-compose")
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.setenv("PATH", str(tools), prepend=os.pathsep)
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/no-engine")
    monkeypatch.setenv("COMPOSE_PROJECT_NAME", "of-the-shell")
    monkeypatch.delenv("DOCKER_CONFIG", raising=False)

    (tmp_path / "project").mkdir()
    (tmp_path / "project/compose.yaml").write_text(COMPOSE_FILE)
    (tmp_path / "project/.env").write_text("COMPOSE_PROJECT_NAME=of-dotenv")
    return tmp_path / "project"


def volume_of(net):
    return json.loads((net.folder("job") / "workdir/seen").read_text())["volumes"]["data"]["name"]


def test_each_network_has_its_own_compose_project(compose_project):
    config = "config --format json > seen"
    with Taonet(compose_project) as taonet:
        first, second = (taonet.up(network(f"docker compose {config}")) for _ in range(2))
        volume = volume_of(first)
        assert volume.startswith("taonet-") and volume != volume_of(second)
        first.restart("job")
        assert volume_of(first) == volume

        by_env = network(f"docker compose {config}", env={"COMPOSE_PROJECT_NAME": "chosen"})
        for description in by_env, network(f"docker compose -p chosen {config}"):
            assert volume_of(taonet.up(description)) == "chosen_data"


def test_the_manuals_service_removes_its_containers(tmp_path):
    [recipe] = [block for block in code("docs/book/own-programs.md", "toml") if "docker compose" in block]
    calls, fake = tmp_path / "calls", tmp_path / "project/bin/docker"
    fake.parent.mkdir(parents=True)
    serves = "exec python3 -m http.server $PORT --bind 127.0.0.1"
    fake.write_text(f'#!/bin/sh\necho "$*" >> {calls}\n[ "$2" != up ] || {serves}\n')
    fake.chmod(0o755)
    (tmp_path / "project/subnet.toml").write_text(f'env.PATH = "bin:${{PATH}}"\nnetwork.authorities = 1\n{recipe}')

    with Taonet(tmp_path / "project") as taonet:
        taonet.up("subnet.toml")
    assert calls.read_text().splitlines() == ["compose up", "compose down -v -t 0"]
