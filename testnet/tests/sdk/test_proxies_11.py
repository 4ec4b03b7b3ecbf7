"""Proxies and Ethereum addresses of neurons with SDK 11, and taonet's own commands for proxies."""

import json
import subprocess
from types import SimpleNamespace

import bittensor as bt
import pytest
from bittensor.evm.transactions import association_proof
from bittensor.wallets import Keypair
from eth_account import Account


def make_wallet(name):
    coldkey = Keypair.create_from_uri(f"//{name}")
    return SimpleNamespace(coldkey=coldkey, coldkeypub=coldkey, hotkey=Keypair.create_from_uri(f"//{name}_hk"))


OWNER, AGENT = map(make_wallet, ["owner", "agent"])
REAL, DELEGATE = OWNER.coldkey.ss58_address, AGENT.coldkey.ss58_address


@pytest.fixture(scope="module")
def network(start):
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    for address in (REAL, DELEGATE):
        network.taonet(f"dev fund {address} 100")
    return network


@pytest.fixture(scope="module")
def client(network):
    with bt.Subtensor(network.url) as client:
        yield client


def test_the_sdk_reports_what_a_proxy_may_not_do(client):
    client.execute(bt.AddProxy(delegate_ss58=DELEGATE, proxy_type="SmallTransfer"), OWNER).raise_for_failure()
    assert client.read("proxies", coldkey_ss58=REAL) == {
        "proxies": [{"delegate": DELEGATE, "proxy_type": "SmallTransfer", "delay": 0}],
        "deposit": bt.tao("0.093"),
    }
    small, large = (bt.Transfer(dest_ss58=DELEGATE, amount_tao=amount) for amount in ["0.4", "0.5"])
    client.execute(small, AGENT, proxy_for=REAL).raise_for_failure()
    assert client.execute(large, AGENT, proxy_for=REAL).error.name == "CallFiltered"


def test_the_filters_can_be_read(client):
    filters = client.runtime(("ProxyFilterRuntimeApi", "get_proxy_filters"), [[1, 4, 11]])
    owner, senate, small = (json.dumps(one["filter_mode"]) for one in filters)

    def has(calls, name):
        return any(form in calls for form in [f'"{name}"', f'"0x{name.encode().hex()}"'])

    assert has(owner, "sudo_set_immunity_period") and not has(owner, "sudo_set_kappa") and not has(owner, "sudo")
    assert senate == '{"Allow": []}'
    assert has(small, "transfer_keep_alive") and not has(small, "transfer_all") and "500000000" in small


def test_a_pure_account_is_created_and_given_up(client):
    made = client.execute(bt.CreatePureProxy(proxy_type="Any"), AGENT).raise_for_failure().data
    kill = bt.KillPureProxy(spawner_ss58=DELEGATE, proxy_type="Any", height=made["height"], ext_index=made["ext_index"])
    client.execute(kill, AGENT, proxy_for=made["pure_proxy"]).raise_for_failure()
    assert client.query(("System", "Account"), [DELEGATE])["data"]["reserved"] == 0


def test_a_neuron_associates_an_ethereum_address(client):
    hotkey, key = OWNER.hotkey.ss58_address, Account.from_key(bytes([7] * 32))
    client.execute(bt.BurnedRegister(netuid=1), OWNER).raise_for_failure()
    signature, block = association_proof(key, hotkey, 3)
    associate = bt.AssociateEvmKey(netuid=1, evm_key=key.address, block_number=block, signature=signature)
    client.execute(associate, OWNER).raise_for_failure()
    uid = client.query(("SubtensorModule", "Uids"), [1, hotkey])
    address, height = client.query(("SubtensorModule", "AssociatedEvmAddress"), [1, uid])
    assert address == key.address.lower()
    [found] = client.query(("SubtensorModule", "AssociatedUidsByEvmAddress"), [1, address])
    assert tuple(found) == (uid, height)


def failure(network, command):
    words = ["taonet", "--json", *command.split()]
    done = subprocess.run(words, env=network.environment, capture_output=True, check=False)
    assert done.returncode != 0, done.stdout
    return json.loads(done.stdout or done.stderr.splitlines()[-1])["error"]


def test_the_commands_for_proxies(network):
    for command in [
        "proxy add //Dave --type staking -k //Eve",
        "stake add -u 1 -H //val-a --amount 5 -k //Dave --proxy-for //Eve",
        "proxy add //Ferdie --type transfer --delay 10 -k //Eve",
        "proxy announce //Eve -k //Ferdie -- transfer --to //Bob --amount 1",
        "dev mine 10",
        "proxy execute //Eve -k //Ferdie -- transfer --to //Bob --amount 1",
        "proxy remove //Ferdie -k //Eve",
        "proxy list //Eve",
    ]:
        network.run("taonet", *command.split())
    eve = network.taonet("proxy list //Eve")
    assert eve["reserved"] == 93_000_000 and eve["announcements"] == []
    assert [one["proxy_type"] for one in eve["proxies"]] == ["Staking"]
    assert network.taonet("proxy list //Dave")["proxies"] == eve["proxies"]
    assert [stake["netuid"] for stake in network.taonet("stake list //Eve")] == [1]

    steal = "wallet transfer --to //Dave --amount 1 -k //Dave --proxy-for //Eve"
    assert [failure(network, steal + more)["name"] for more in ["", " --dry-run"]] == ["ProxyFiltered"] * 2
    # The chain would take the first grant, `Staking`. The command finds the one that fits.
    network.taonet("proxy add //Dave --type transfer -k //Eve")
    network.taonet(steal)
    assert "matches 2" in str(failure(network, "proxy remove //Dave -k //Eve"))


def test_the_command_keeps_the_funds_of_a_pure_account(network):
    [created] = network.taonet("proxy create-pure -k //Dave")["events"]
    pure, height, position = (created["fields"][name] for name in ["pure", "height", "ext_index"])
    network.taonet(f"wallet transfer --to {pure} --amount 1")
    kill = f"proxy kill-pure -k //Dave --proxy-for {pure} --spawner //Dave --height {height} --ext-index {position}"
    assert "--abandon-funds" in str(failure(network, kill))
    network.taonet(f"wallet transfer-all --to //Dave -k //Dave --proxy-for {pure}")
    network.taonet(kill)
    assert network.taonet(f"proxy list {pure}")["proxies"] == []
