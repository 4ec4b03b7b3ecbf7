"""Makes the fixtures of a release with the released program. Run it through scripts/test/make-fixtures.sh.

The result is `stored.tar.xz` in the release's folder:

    home/           TAONET_HOME, with a key file and a network that was kept after the commands of story.txt
    named/grown/    a network of network.toml that has gained a node and a miner (since 0.2.0); its market has sold
                    alpha (since 0.3.0)
    grown.taonet    what `taonet save` wrote for it
    named/forked/   a fork that has made blocks (since 0.2.0)
    named/team/     a shared network, and in named/joined-*/ the node of a colleague who has a seat (since 0.4.0)
    named/NAME/     a network of files/NAME.toml, for each such file (since 0.10.0)
    exported/       what `taonet export nodes` wrote, after its nodes have made blocks (since 0.7.0)
    fork.toml       what `taonet fork` printed
    story.toml      what `taonet scenario new` wrote
    reported.json   commands, each with what the released program answered

Since 0.11.0, `project.tar.xz` has a user's home with a project, and a kept network whose program has saved files. The
paths in it begin with /FOLDER, and that of the program with /PROGRAMS.

This script and story.txt are for the newest release; fixtures are never made again. Those of 6c52541 were written by
the next commit, c036c0e. It has the same formats, and uses the system's RocksDB.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from pathlib import Path

from async_substrate_interface.sync_substrate import SubstrateInterface
from bittensor_drand import encrypt_at_round, get_encrypted_commit_v2
from bittensor_wallet import Keypair
from eth_account import Account
from eth_utils import keccak

HERE = Path(__file__).resolve().parent
PROGRAM, RELEASE = Path(sys.argv[1]).resolve(), HERE / sys.argv[2]
SENDER = Account.from_key("11" * 32)
PLACES = {
    "netuid": ["0", "1", "2"],
    "coldkey": [f"//{name}" for name in "Alice Two Dave Rich New Renewed Leaving".split()],
    "hotkey": ["//val-a", "//val-b", "//second", "//child", "//worker2"],
    "block": [],
    "height": [],
}
SHARED = "127.0.0.1:19850"
PARTS = ["kept", "checkpoint", "ethereum", "setup", "fork", "grown", "team", "exported", "scenario", "files"]
reported = {part: [] for part in PARTS}


def taonet(line, fails=False):
    command = [PROGRAM, "--json", "--yes", *shlex.split(line)]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=120)
    if (done.returncode != 0) != fails:
        sys.exit(f"taonet {line}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    # Some commands print a line of JSON for each block.
    try:
        return json.loads(done.stdout)
    except ValueError:
        return [json.loads(one) for one in done.stdout.splitlines()]


def record(part, line):
    """Records a command, once for each value of its placeholders."""
    place = re.search(r"\{(\w+)\}", line)
    if not place:
        return reported[part].append([line, taonet(line)])
    for value in PLACES[place[1]]:
        record(part, line.replace(place[0], str(value)))


def ethereum(method, *params):
    request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    headers = {"Content-Type": "application/json"}
    with urllib.request.urlopen(urllib.request.Request(network["nodes"][0]["rpc"], request, headers)) as answer:
        answer = json.load(answer)
    return answer["result"] if "result" in answer else sys.exit(f"{method}: {answer}")


def step_set(*words):
    netuid = f"--netuid {words[0]}" if words[0].isdigit() else ""
    for name, value in (word.split("=") for word in words if "=" in word):
        taonet(f"dev set-param {name} {value} {netuid}")


def step_checkpoint():
    taonet("dev checkpoint before")
    for line in ["query economy", "query subnets", "query metagraph 2", "query stakes //Rich", "query locks 1"]:
        record("checkpoint", line)


def step_extrinsics():
    signer = Keypair.create_from_uri("//Wallet")
    taonet(f"dev fund {signer.ss58_address} 100")
    hotkey = taonet("query metagraph 1")["neurons"][0]["hotkey"]
    with SubstrateInterface(network["nodes"][0]["substrate"]) as chain:
        pay = chain.compose_call("Balances", "transfer_keep_alive", {"dest": hotkey, "value": 10**9})
        stake = {"hotkey": hotkey, "netuid": 1, "amount_staked": 10**9}
        stake = chain.compose_call("SubtensorModule", "add_stake", stake)
        too_much = chain.compose_call("Balances", "transfer_keep_alive", {"dest": hotkey, "value": 10**15})
        batches = [chain.compose_call("Utility", name, {"calls": [pay, too_much]}) for name in ("batch", "force_batch")]
        for call in [pay, stake, *batches]:
            signed = chain.create_signed_extrinsic(call, signer, era={"period": 64})
            assert chain.submit_extrinsic(signed, wait_for_inclusion=True).is_success
    PLACES["coldkey"].append(signer.ss58_address)


def step_free_failure() -> None:
    """Gives weight to a UID that does not exist."""
    weights = {"netuid": 2, "dests": [200], "weights": [1], "version_key": 0}
    with SubstrateInterface(network["nodes"][0]["substrate"]) as chain:
        call = chain.compose_call("SubtensorModule", "set_weights", weights)
        signed = chain.create_signed_extrinsic(call, Keypair.create_from_uri("//Wallet"))
        assert not chain.submit_extrinsic(signed, wait_for_inclusion=True).is_success
    PLACES["block"].append(taonet("query status")["height"])


def step_timelocks() -> None:
    """Seals weights and two commitments for round 1, as the SDK does under the shim. They open in later blocks."""
    signer, height = Keypair.create_from_uri("//Wallet"), taonet("query status")["height"]
    weights, used = get_encrypted_commit_v2([1], [9], 0, height, 0, 0, 20, 0, height, 1, -1e12, signer.public_key)
    assert used == 1
    commit = {"mecid": 0, "commit": weights, "reveal_round": height + 20, "commit_reveal_version": 4}
    sealed = encrypt_at_round(b"an answer", 1)[0][2:-8]
    fields = [{"TimelockEncrypted": {"encrypted": sealed, "reveal_round": height + wait}} for wait in (3, 20)]
    with SubstrateInterface(network["nodes"][0]["substrate"]) as chain:
        for call in [
            chain.compose_call("SubtensorModule", "commit_timelocked_mechanism_weights", commit | {"netuid": 2}),
            chain.compose_call("Commitments", "set_commitment", {"netuid": 2, "info": {"fields": [fields]}}),
        ]:
            assert chain.submit_extrinsic(chain.create_signed_extrinsic(call, signer), True).is_success


def send(nonce: int, **fields: object) -> dict:
    """Sends an Ethereum transaction, and returns its receipt."""
    price, chain = int(ethereum("eth_gasPrice"), 16), int(ethereum("eth_chainId"), 16)
    signed = SENDER.sign_transaction(fields | {"nonce": nonce, "gas": 300_000, "gasPrice": price, "chainId": chain})
    sent = ethereum("eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
    while not (receipt := ethereum("eth_getTransactionReceipt", sent)):
        time.sleep(0.05)
    assert receipt["status"] == "0x1", receipt
    return receipt


def step_contract():
    """Deploys a contract that stores and logs the word with which it is called, and calls it."""
    taonet(f"dev fund {SENDER.address} 100")
    code = "6000358060005560005260206000a000"
    address = send(0, data=f"0x6f{code}60005260106010f3")["contractAddress"]
    called = send(1, to=bytes.fromhex(address[2:]), data=f"0x{42:064x}")
    for request in [
        ["eth_getCode", address, "latest"],
        ["eth_getStorageAt", address, "0x0", "latest"],
        ["eth_getTransactionCount", SENDER.address, "latest"],
        ["eth_getTransactionReceipt", called["transactionHash"]],
    ]:
        reported["ethereum"].append([request, ethereum(*request)])


def step_deposit() -> None:
    """Pays an account's deposit address, and claims the TAO with a transaction and with an extrinsic."""
    signer = Keypair.create_from_uri("//Wallet")
    address = f"0x{signer.public_key[:20].hex()}"
    taonet(f"dev fund {address} 3")
    PLACES["block"].append(taonet("tx evm-withdraw --amount 1 --key sdk://Wallet")["height"])
    with SubstrateInterface(network["nodes"][0]["substrate"]) as chain:
        call = chain.compose_call("EVM", "withdraw", {"address": address, "value": 10**9})
        assert chain.submit_extrinsic(chain.create_signed_extrinsic(call, signer), True).is_success
    PLACES["block"].append(taonet("query status")["height"])


def step_tip() -> None:
    """Pays a tip with a transfer."""
    with SubstrateInterface(network["nodes"][0]["substrate"]) as chain:
        call = chain.compose_call("Balances", "transfer_keep_alive", {"dest": PLACES["coldkey"][-1], "value": 1})
        signed = chain.create_signed_extrinsic(call, Keypair.create_from_uri("//Wallet"), tip=10**8)
        assert chain.submit_extrinsic(signed, wait_for_inclusion=True).is_success
    PLACES["block"].append(taonet("query status")["height"])


def step_lag():
    """Leaves n1 behind, as a node is that was killed, or that was stopped just before a block."""
    taonet("net kill n1")
    taonet("tx transfer --to //New --amount 1")
    PLACES["height"] = [taonet("query status")["height"]]
    PLACES["block"] += [1, *PLACES["height"]]


def tell_story():
    for line in (HERE / "story.txt").read_text().splitlines():
        if not line or line.startswith("#"):
            continue
        print(line, file=sys.stderr)
        if line.startswith("@"):
            name, *words = line[1:].split()
            globals()[f"step_{name}"](*words)
        elif line.startswith("?"):
            record("kept", line[2:])
        else:
            taonet(line.removeprefix("! "), fails=line.startswith("!"))
            if re.search("unstake-all|(move|transfer)-stake|claim-root", line):
                PLACES["block"].append(taonet("query status")["height"])


def fork() -> bytes:
    return subprocess.check_output([PROGRAM, "fork", network["nodes"][0]["substrate"], "--netuid", "1"])


def keep_network():
    global network
    network = taonet("up --detach --nodes 2 --runtime latest --subnets tour --sdk-port 0")["network"]
    try:
        # The neurons work for some epochs. Then they end, so that only the story makes blocks.
        while not any(neuron["emission"] for neuron in taonet("query metagraph 1")["neurons"][3:]):
            time.sleep(1)
        taonet("ask tour --wait --miners 5")
        for neuron in network["neurons"]:
            os.kill(neuron["process"]["pid"], signal.SIGKILL)
        taonet("dev blocks instant")
        tell_story()
        Path("fork.toml").write_bytes(fork())
    finally:
        taonet("down --keep")


def keep_fork() -> None:
    """Keeps a fork with more alpha in its reservoir than fits its pool. A transaction logs `getSwapState`."""
    global network
    table, file = "[subnets.params]\n", Path("reservoir.toml")
    file.write_text(Path("fork.toml").read_text().replace(table, f'{table}alpha_reservoir = "{10**16}"\n'))
    network = taonet(f"up -d --name forked --fork {file} --nodes 1 --bare --sdk-port 0 --blocks instant")["network"]
    try:
        taonet(f"dev fund {SENDER.address} 100")
        selector = keccak(b"getSwapState(uint16)")[:4].hex()
        receipt = send(0, data=f"0x63{selector}5f526001602052" + "5f5f6024601c6108085afa" + "3d5f5f3e3d5fa0")
        assert len(receipt["logs"][0]["data"]) == 2 + 5 * 64, receipt
        assert b"alpha_reservoir" in fork()
        taonet("dev warp --epochs 1")
    finally:
        taonet("down --keep forked")
        file.unlink()


def grow_network() -> None:
    global network
    network = taonet(f"up --detach --name grown --sdk-port 0 --setup {RELEASE / 'network.toml'}")["network"]
    try:
        taonet("net add --authority")
        taonet("net add late --miner --policy greedy --netuid 1")
        taonet("net remove quick")
        taonet("dev blocks manual")
        taonet("dev warp --epochs 3 --with-neurons")
        height = taonet("dev mine 15")["height"]
        assert taonet(f"query events --name StakeRemoved --from 1 --to {height}"), "nobody has sold"
        for line in ["query metagraph 1", "query authorities", "query stakes late.cold", f"query block {height}"]:
            record("grown", line)
        record("grown", "query subnets")
        taonet("save grown.taonet")
    finally:
        taonet("down --keep")


def keep_networks_of_files() -> None:
    """Keeps a network for each file in the release's folder `files`, and records its genesis."""
    for file in sorted(RELEASE.glob("files/*.toml")):
        taonet(f"up --detach --name {file.stem} --sdk-port 0 --setup {file}")
        try:
            reported["files"].append([file.stem, taonet("query status")["genesis"]])
        finally:
            taonet(f"down --keep {file.stem}")


def share_network() -> None:
    """Keeps a shared network that makes no block without the colleague's node."""
    taonet(f"up -d --name team --bare --nodes 1 --sdk-port 0 --listen {SHARED}")
    colleague = subprocess.Popen([PROGRAM, "start", "ann", "--join", SHARED], stderr=subprocess.PIPE, text=True)
    try:
        account = next(line for line in colleague.stderr if "Account" in line).split()[1]
        taonet(f"authorities set --authority //Bob=2 --authority {account}")
        while len(taonet("query status")["authorities"]) < 2:
            time.sleep(0.2)
        taonet("dev blocks instant")
        height = taonet("dev fund //Zed 7")["height"]
        for line in ["query authorities", "query account //Zed", f"query block {height}"]:
            record("team", line)
    finally:
        colleague.terminate()
        colleague.communicate()
        taonet("down --keep team")


def export_network() -> None:
    """Runs two elected authorities by hand. The second knows the first only as its bootnode."""
    taonet("export nodes exported --nodes 2 --consensus stake --blocks 250ms")
    for name, key in [("n0", "peers = []\nbootnodes = []"), ("n1", r"peers = []\nbootnodes = \1")]:
        settings = Path("exported", name, "node.toml")
        settings.write_text(re.sub(r"peers = (.*)", key, settings.read_text()))

    commands = [[PROGRAM, "node", "--dir", f"exported/{name}"] for name in ("n0", "n1")]
    nodes = [subprocess.Popen(command, stderr=subprocess.PIPE, text=True) for command in commands]
    os.environ["TAONET_RPC"] = "http://127.0.0.1:9850"
    try:
        next(line for line in nodes[0].stderr if "serves clients" in line)
        height = taonet("tx transfer --to //Zed --amount 7 --key exported/keys/sudo --yes")["height"]
        for line in [f"query account //Zed --block {height}", f"query block {height}"]:
            record("exported", line)
    finally:
        del os.environ["TAONET_RPC"]
        for node in nodes:
            node.terminate()
            node.communicate()


def start_from(part, options):
    """Records what a network that starts from a file has from its genesis."""
    taonet(f"up --detach {options}")
    try:
        for line in ["query hyperparameters", "query hyperparameters --netuid 1", "query metagraph 1"]:
            record(part, line)
    finally:
        taonet("down")


def keep_project(folder: Path) -> None:
    """Runs the program of the release's folder `project` once, and packs the user's home with the network."""
    project = shutil.copytree(RELEASE / "project", folder / "subnet")
    # taonet compares times to the nanosecond, and an archive rounds them.
    for file in project.rglob("*"):
        os.utime(file, (10**9, 10**9))

    user = {"PATH": f"{PROGRAM.parent}:{os.defpath}", "HOME": str(folder), "TAONET_HOME": str(folder / "home")}
    user["GREETING"] = "hello"
    try:
        start = [PROGRAM, *"up --detach --name lab --sdk-port 0 --setup subnet.toml".split()]
        subprocess.run(start, cwd=project, env=user, check=True)
    finally:
        subprocess.run([PROGRAM, "down", "--keep", "lab"], env=user, check=True)

    def anonymous(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
        entry.uid, entry.gid, entry.uname, entry.gname = 0, 0, "", ""
        entry.linkname = entry.linkname.replace(str(folder), "/FOLDER")
        return None if re.search(r"/(LOG.*|log)$", entry.name) else entry

    root = folder / "home/lab/.isolation/workdir/root"
    os.renames(root / folder.relative_to("/"), root / "FOLDER")
    for file in folder.rglob("*.json"):
        file.write_text(file.read_text().replace(str(folder), "/FOLDER"))
    stored = folder / "home/lab/.environment"
    stored.write_text(stored.read_text().replace(str(folder), "/FOLDER").replace(str(PROGRAM.parent), "/PROGRAMS"))
    with tarfile.open(RELEASE / "project.tar.xz", "w:xz") as archive:
        archive.add(folder, ".", filter=anonymous)


def pack(folder):
    """Packs the files without logs, the shell's variables, and the paths and the owner that they have here."""
    Path("reported.json").write_text(json.dumps(reported))
    with tarfile.open(RELEASE / "stored.tar.xz", "w:xz") as archive:
        for file in sorted(Path().rglob("*")):
            if file.name.startswith("LOG") or file.name in ("log", ".environment"):
                continue
            if file.suffix == ".json":
                file.write_text(file.read_text().replace(f"{folder}/", "").replace(str(RELEASE), "."))
            if file.name == "started-last-in":
                file.write_text(".")
            for path in (folder, HERE, PROGRAM, f"{Path.home()}/"):
                assert not file.is_file() or str(path).encode() not in file.read_bytes(), (file, path)
            assert not file.is_symlink(), file
            entry = archive.gettarinfo(file)
            entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", 0
            with open(file if entry.isfile() else os.devnull, "rb") as content:
                archive.addfile(entry, content)


with tempfile.TemporaryDirectory() as temporary:
    os.chdir(temporary)
    os.environ["TAONET_HOME"] = f"{Path.cwd()}/other"
    start_from("setup", f"--setup {RELEASE / 'network.toml'}")
    os.environ["TAONET_HOME"] = f"{Path.cwd()}/home"
    taonet("wallet create saved")
    keep_network()
    os.environ["TAONET_HOME"] = f"{Path.cwd()}/other"
    start_from("fork", "--fork fork.toml --nodes 1 --bare --sdk-port 0 --blocks manual")
    shutil.rmtree("other")
    os.environ["TAONET_HOME"] = f"{Path.cwd()}/named"
    grow_network()
    keep_fork()
    keep_networks_of_files()
    share_network()
    export_network()
    subprocess.run([PROGRAM, "scenario", "new", "story", "--like", "clipping"], check=True)
    record("scenario", "scenario run story.toml")
    pack(str(Path.cwd()))

with tempfile.TemporaryDirectory() as temporary:
    keep_project(Path(temporary).resolve())
