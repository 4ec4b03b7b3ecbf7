"""Makes the fixtures of a release with the released program. Run it through scripts/make-fixtures.sh.

The result is `stored.tar.xz` in the release's folder:

    home/           TAONET_HOME, with a key file and a network that was kept after the commands of story.txt
    fork.toml       what `taonet fork` printed
    story.toml      what `taonet scenario new` wrote
    reported.json   commands, each with what the released program answered

The fixtures of 6c52541 were written by the next commit, c036c0e. It has the same formats, and uses the system's
RocksDB.
"""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from pathlib import Path

from async_substrate_interface.sync_substrate import SubstrateInterface
from bittensor_wallet import Keypair
from eth_account import Account

HERE = Path(__file__).resolve().parent
PROGRAM, RELEASE = Path(sys.argv[1]).resolve(), HERE / sys.argv[2]
IS_FIRST = RELEASE.name == "6c52541"
PLACES = {
    "netuid": ["0", "1", "2"],
    "coldkey": [f"//{name}" for name in "Alice Two Dave Rich New Renewed Leaving Disputing".split()],
    "hotkey": ["//val-a", "//val-b", "//second", "//child", "//worker2"],
    "block": [],
    "height": [],
}
reported = {"kept": [], "checkpoint": [], "ethereum": [], "setup": [], "fork": [], "scenario": []}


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
        first = f"dev set-param {words[0] if netuid else 'network'} {name} {value}"
        taonet(first if IS_FIRST else f"dev set-param {name} {value} {netuid}")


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


def step_contract():
    """Deploys a contract that stores and logs the word with which it is called, and calls it."""
    signer = Account.from_key("11" * 32)
    taonet(f"dev fund {signer.address} 100")

    def send(nonce, **fields):
        price, chain = int(ethereum("eth_gasPrice"), 16), int(ethereum("eth_chainId"), 16)
        signed = signer.sign_transaction(fields | {"nonce": nonce, "gas": 300_000, "gasPrice": price, "chainId": chain})
        sent = ethereum("eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
        while not (receipt := ethereum("eth_getTransactionReceipt", sent)):
            time.sleep(0.05)
        assert receipt["status"] == "0x1", receipt
        return receipt

    code = "6000358060005560005260206000a000"
    address = send(0, data=f"0x6f{code}60005260106010f3")["contractAddress"]
    called = send(1, to=bytes.fromhex(address[2:]), data=f"0x{42:064x}")
    for request in [
        ["eth_getCode", address, "latest"],
        ["eth_getStorageAt", address, "0x0", "latest"],
        ["eth_getTransactionCount", signer.address, "latest"],
        ["eth_getTransactionReceipt", called["transactionHash"]],
    ]:
        reported["ethereum"].append([request, ethereum(*request)])


def step_lag():
    """Leaves n1 behind, as a node is that was killed, or that was stopped just before a block."""
    taonet("net kill n1")
    taonet("tx transfer --to //New --amount 1")
    PLACES["height"] = [taonet("query status")["height"]]
    PLACES["block"] += [1, *PLACES["height"]]


def tell_story():
    for line in (HERE / "story.txt").read_text().splitlines():
        if not line or line.startswith("#") or (IS_FIRST and line.startswith("+")):
            continue
        line = line.removeprefix("+")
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


def keep_network():
    global network
    network = taonet("up --detach --nodes 2" + ("" if IS_FIRST else " --subnets tour --sdk-port 0"))["network"]
    try:
        # The neurons work for some epochs. Then they end, so that only the story makes blocks.
        while not any(neuron["emission"] for neuron in taonet("query metagraph 1")["neurons"][3:]):
            time.sleep(1)
        if not IS_FIRST:
            taonet("ask tour --wait --miners 5")
        for neuron in network["neurons"]:
            os.kill(neuron["process"]["pid"], signal.SIGKILL)
        taonet("dev blocks instant")
        tell_story()
        if not IS_FIRST:
            fork = [PROGRAM, "fork", network["nodes"][0]["substrate"], "--netuid", "1"]
            Path("fork.toml").write_bytes(subprocess.check_output(fork))
    finally:
        taonet("down --keep")


def start_from(part, options):
    """Records what a network that starts from a file has from its genesis."""
    taonet(f"up --detach {options}")
    try:
        for line in ["query hyperparameters", "query hyperparameters --netuid 1", "query metagraph 1"]:
            record(part, line)
    finally:
        taonet("down")


def pack(folder):
    """Packs the files without logs, and without the paths and the owner that they have on this computer."""
    Path("reported.json").write_text(json.dumps(reported))
    with tarfile.open(RELEASE / "stored.tar.xz", "w:xz") as archive:
        for file in sorted(Path().rglob("*")):
            if file.name.startswith("LOG") or file.name == "log":
                continue
            if file.suffix == ".json":
                file.write_text(file.read_text().replace(f"{folder}/", ""))
            assert not file.is_file() or folder.encode() not in file.read_bytes(), file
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
    if not IS_FIRST:
        os.environ["TAONET_HOME"] = f"{Path.cwd()}/other"
        start_from("fork", "--fork fork.toml --nodes 1 --bare --sdk-port 0 --blocks manual")
    os.rmdir("other")
    subprocess.run([PROGRAM, "scenario", "new", "story", "--like", "clipping"], check=True)
    record("scenario", "scenario run story.toml")
    pack(str(Path.cwd()))
