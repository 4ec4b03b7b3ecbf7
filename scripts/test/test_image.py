"""Runs the localnet image without a container engine: its Containerfile is carried out here, and a container is a
`chroot` in namespaces of its own. It needs root and `ip`. The argument is the folder from which the image is built."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CONTEXT = Path(sys.argv.pop(1))
CHROOT = shutil.which("chroot")
PREPARE = """set -e; root=$1 volume=$2 place=$3; shift 3
ip link set lo up
mount -t proc proc "$root/proc"
for device in /dev/null /dev/random /dev/urandom; do touch "$root$device"; mount --bind $device "$root$device"; done
[ -z "$place" ] || mount --bind "$volume" "$root$place"
exec "$@"
"""


def run(*words):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, timeout=120).stdout


def child_of(pid):
    for status in Path("/proc").glob("[0-9]*/status"):
        with contextlib.suppress(OSError):
            if f"\nPPid:\t{pid}\n".encode() in status.read_bytes():
                return status.parent.name
    raise AssertionError("the container has ended")


def build(root):
    """Fills the folder as the Containerfile says, and returns the image's settings."""
    settings = {}
    for line in (Path(__file__).parents[1] / "build/localnet.Containerfile").read_text().splitlines():
        instruction, *words = line.split()
        if instruction == "ADD":
            run("tar", "-xf", CONTEXT / words[0], "-C", f"{root}{words[1]}")
        elif instruction == "COPY":
            shutil.copytree(CONTEXT / words[-2], f"{root}{words[-1]}", dirs_exist_ok=True)
            for option in words[:-2]:
                run("chown", option.removeprefix("--chown="), f"{root}{words[-1]}")
        elif instruction in ("ENV", "EXPOSE"):
            settings[instruction] = words
        elif instruction in ("HEALTHCHECK", "ENTRYPOINT", "CMD"):
            settings[instruction] = json.loads(line[line.index("[") :])
        else:
            assert instruction == "#" or line == "FROM scratch", f"this test cannot carry out: {line}"
    # An engine adds these.
    run("mkdir", root / "proc", root / "dev")
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n::1 localhost\n")
    return settings


class Image(unittest.TestCase):
    def setUp(self):
        self.work = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.work)
        self.volume = self.work / "volume"
        self.volume.mkdir()

    @contextlib.contextmanager
    def container(self, *words, volume_at="", user="0:0", entry_point=None):
        """Runs a new container until it prints a line, and gives that. Then ends it, as `docker stop` does."""
        root = Path(tempfile.mkdtemp(dir=self.work))
        self.settings = build(root)
        self.inside = ["env", "-i", *self.settings["ENV"], CHROOT, f"--userspec={user}", root]
        command = [*(entry_point or self.settings["ENTRYPOINT"]), *(words or self.settings["CMD"])]
        start = ["unshare", "--net", "--mount", "--pid", "--kill-child", "sh", "-c", PREPARE, "sh"]
        start += [root, self.volume, volume_at, *self.inside, *command]
        with subprocess.Popen(start, stdout=subprocess.PIPE, text=True) as process:
            line = process.stdout.readline()
            self.pid = child_of(process.pid)
            try:
                yield line
            finally:
                os.kill(int(self.pid), signal.SIGTERM)
                process.stdout.read()
        self.assertEqual(process.returncode, 0)

    def execute(self, *words):
        return run("nsenter", "--target", self.pid, "--net", "--mount", "--pid", *self.inside, *words)

    def first_block(self, *words, **options):
        with self.container(*words, **options):
            return json.loads(self.execute("taonet", "--json", "query", "block", "1"))["hash"]

    def test_health_checks_of_compose_files_pass_on_every_port(self):
        with self.container() as line:
            self.assertRegex(line, "^Imported #1 ")
            self.assertEqual(self.settings["EXPOSE"], ["9944", "9945", "9946"])
            for port in self.settings["EXPOSE"]:
                self.execute("/bin/sh", "-c", f"timeout 60 bash -c 'echo > /dev/tcp/localhost/{port}'")
                self.execute("/bin/sh", "-c", f"curl -sf -H 'Host: subtensor' http://127.0.0.9:{port}/health")
            self.execute(*self.settings["HEALTHCHECK"])
            with self.assertRaises(subprocess.CalledProcessError):
                self.execute(*self.settings["HEALTHCHECK"], "9947")
            self.assertIn("class ShimError", self.execute("tar", "-c", "shim"))

    def test_the_image_has_the_notices_of_the_program_and_of_the_tools(self):
        build(self.volume)
        files = {file.name for file in (self.volume / "licenses").iterdir()}
        self.assertLessEqual({"rust-crates.txt", "system-libraries.txt", "bash", "curl"}, files)

    def test_a_volume_keeps_the_chain(self):
        for place in ["/tmp", "/data"]:
            first = self.first_block("", "--no-purge", volume_at=place)
            self.assertEqual(first, self.first_block("--chain=local", "--no-purge", volume_at=place))
            self.assertNotEqual(first, self.first_block(volume_at=place))

    def test_the_volume_of_an_image_with_another_user_opens(self):
        shutil.chown(self.volume, 65532, 65532)
        older = ["env", "TAONET_HOME=/data", "/bin/taonet", "localnet"]
        first = self.first_block(volume_at="/data", user="65532:65532", entry_point=older)
        self.assertEqual(first, self.first_block("--no-purge", volume_at="/data"))
        self.assertEqual({file.lstat().st_uid for file in self.volume.rglob("*")}, {65532})


unittest.main()
