"""The port as a node of the public network has it: its methods, their parameters, notices and errors."""

import json
import os
import re
import signal
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import bittensor as bt
import pytest
from async_substrate_interface.errors import StateDiscardedError
from bittensor_wallet import Keypair
from websockets.sync.client import connect

ALICE, BOB, EVE = (Keypair.create_from_uri(name) for name in ("//Alice", "//Bob", "//Eve"))


def message(method, params):
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})


def post(network, method, params=()):
    """Sends a request over HTTP, and returns the result or the error."""
    url, body = network.url.replace("ws", "http"), message(method, params).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, body, {"content-type": "application/json"})) as response:
        answer = json.load(response)
    return answer.get("error", answer.get("result"))


def subscribe(socket, method, params):
    """Starts a subscription, and returns a function that waits for its next notice."""
    socket.send(message(method, params))
    subscription = json.loads(socket.recv())["result"]
    assert re.fullmatch("0x[0-9a-f]{32}", subscription)

    def notice():
        news = json.loads(socket.recv())["params"]
        assert news["subscription"] == subscription
        return news["result"]

    return notice


@pytest.fixture(scope="module")
def manual(start):
    network = start("--bare", "--nodes", "1", "--blocks", "manual")
    network.taonet("dev mine 3")
    return network


@pytest.fixture(scope="module")
def sign(manual):
    substrate = bt.Subtensor(manual.url).substrate
    call = substrate.compose_call("System", "remark", {"remark": "0x00"})
    return lambda key, **options: substrate.create_signed_extrinsic(call, key, **options).data.to_hex()


def test_subtensors_methods_return_what_their_runtime_apis_return(manual):
    def call(name, arguments):
        return bytes.fromhex(post(manual, "state_call", {"name": name, "bytes": arguments})[2:])

    alice, info = bytes(ALICE.public_key), "SubnetInfoRuntimeApi_get_"
    for method, params, name, arguments in [
        ("subnetInfo_getMetagraph", [1], info + "metagraph", "0100"),
        ("subnetInfo_getSelectiveMetagraph", [1, [69]], info + "selective_metagraph", "0100044500"),
        ("subnetInfo_getSelectiveMechagraph", {"metagraphIndex": [2], "mecid": 0, "netuid": 1},
         info + "selective_mechagraph", "010000040200"),
        ("neuronInfo_getNeuronLite", {"netuid": 1, "uid": 2}, "NeuronInfoRuntimeApi_get_neuron_lite", "01000200"),
        ("delegateInfo_getDelegated", [list(alice)], "DelegateInfoRuntimeApi_get_delegated", alice.hex()),
        ("swap_simSwapTaoForAlpha", [1, 1 << 32], "SwapRuntimeApi_sim_swap_tao_for_alpha", "01000000000001000000"),
    ]:
        assert bytes(post(manual, method, params)) == call(name, arguments), method
    price = int.from_bytes(call("SwapRuntimeApi_current_alpha_price", "0100"), "little")
    assert post(manual, "swap_currentAlphaPrice", [1]) == price > 0
    assert {"netuid": 1, "price": price} in post(manual, "swap_currentAlphaPriceAll")
    assert post(manual, "swap_currentAlphaPrice", {"netuid": 1, "at": post(manual, "chain_getBlockHash", [0])}) != price


def test_each_of_subtensors_methods_answers(manual, sign):
    account = ALICE.ss58_address
    values = {"metagraph_index": [1], "coldkey": account, "hotkey": account, "encoded_xt": sign(ALICE), "mecid": 0}
    values |= dict.fromkeys(["delegate_account_vec", "delegatee_account_vec"], list(bytes(ALICE.public_key)))
    own = [name for name in post(manual, "rpc_methods")["methods"] if re.match("[a-z]+Info|swap|payment|beta", name)]
    assert len(own) >= 39
    for method in own:
        # The error for a wrong parameter names the right ones.
        names = re.search(r"\((.*)at\)", post(manual, method, {"wrong": 1})["data"])[1].replace(",", "").split()
        answer = post(manual, method, {name: values.get(name, 1) for name in names})
        assert not (isinstance(answer, dict) and "code" in answer), (method, answer)
    details = post(manual, "payment_queryFeeDetails", [sign(ALICE)])["inclusionFee"]
    assert sum(details.values()) == int(post(manual, "payment_queryInfo", [sign(ALICE)])["partialFee"]) > 0


def test_a_parameter_that_may_name_a_block_is_never_ignored(manual):
    first, second = post(manual, "chain_getBlockHash", [[1, "0x2"]])
    assert post(manual, "chain_getBlockHash", {"hash": 1}) == post(manual, "chain_getHead", [1]) == first != second
    assert post(manual, "chain_getHeader", {"hash": second})["parentHash"] == first
    for method, params, code in [
        ("chain_getBlockHash", {"number": 1}, -32602),
        ("chain_getHeader", [None, first], -32602),
        ("chain_getBlockHash", [-1], -32602),
        ("state_getMetadata", ["0x12"], -32602),
        ("state_getRuntimeVersion", ["0x" + "12" * 32], 4003),
        ("state_getKeysPaged", ["0x", 1001], 4002),
        ("state_call", ["Nothing_here", "0x"], 4003),
        ("subnetInfo_getMetagraph", [65536], -32602),
        ("state_getReadProof", [["0x00"]], -32601),
    ]:
        assert post(manual, method, params)["code"] == code, (method, params)


def test_a_block_from_before_a_fork_is_an_error(start, manual, tmp_path):
    (tmp_path / "fork.toml").write_text(manual.run("taonet", "fork", manual.url, "--netuid", "1"))
    fork = start("--fork", str(tmp_path / "fork.toml"), "--nodes", "1", "--bare", "--blocks", "manual")

    first = int(post(manual, "eth_blockNumber"), 16)
    with bt.Subtensor(fork.url) as client:
        assert client.get_hyperparameter("Tempo", 1, block=first) > 0
        with pytest.raises(StateDiscardedError):
            client.get_hyperparameter("Tempo", 1, block=first - 1)
    assert f"begins at block {first}" in post(fork, "chain_getBlockHash", [first - 1])["data"]
    assert post(fork, "chain_getBlockHash", [first + 1_000]) is None


@pytest.mark.parametrize("runtime", [425, 495])
def test_storage_that_mainnet_has_changed_follows_the_runtime(start, runtime):
    network = start("--bare", "--nodes", "1", "--blocks", "instant", "--runtime", str(runtime))
    for command in [
        "stake add -k //Bob -H //val-a -u 1 --amount 10",
        "stake add -k //Bob -H //val-b -u 1 --amount 10",
        "stake add -k //Bob -H //val-c -u 1 --amount 10",
        "stake set-auto -k //Bob -H //val-c -u 1",
        "stake remove -k //Bob -H //val-a -u 1 --all",
        "stake remove -k //Bob -H //val-c -u 1 --all",
        "dev warp --until-halving",
    ]:
        network.taonet(command)
    sold, held, chosen = (network.taonet(f"wallet balance //val-{name}")["account"] for name in "abc")
    bob = network.taonet("wallet balance //Bob")["account"]

    with bt.Subtensor(network.url) as client:

        def read(item, *key):
            return client.substrate.query("SubtensorModule", item, list(key)).value

        hotkeys = [hotkey for hotkey in read("StakingHotkeys", bob) if hotkey in (sold, held, chosen)]
        fees = read("TotalStake") - read("SubnetTAO", 0) - read("SubnetTAO", 1)
        if runtime == 495:
            assert (hotkeys, fees, read("BlockEmission")) == ([held, chosen], 0, 10**9)
        else:
            assert (hotkeys, fees > 0, read("BlockEmission")) == ([sold, held, chosen], True, 10**9 // 2)


def test_the_node_describes_itself(manual):
    (address,) = post(manual, "system_localListenAddresses")
    assert address.startswith("/ip4/127.0.0.1/tcp/") and post(manual, "system_localPeerId").startswith("12D3KooW")
    assert post(manual, "system_nodeRoles") == ["Authority"] and post(manual, "system_peers") == []
    assert post(manual, "system_syncState")["currentBlock"] == int(post(manual, "eth_blockNumber"), 16) >= 3


def test_a_client_that_reads_every_notice_gets_finalized_before_its_next_answer(manual, sign):
    with connect(manual.url, additional_headers={"Taonet-Shim": "reads-every-notice"}) as socket:
        request = {"jsonrpc": "2.0", "method": "author_submitAndWatchExtrinsic", "params": [sign(BOB)], "id": 1}
        socket.send(json.dumps(request))
        assert "result" in json.loads(socket.recv()) and "ready" in socket.recv()
        with ThreadPoolExecutor() as threads:
            mined = threads.submit(manual.taonet, "dev mine 1")
            assert "inBlock" in socket.recv()
            socket.send(message("system_name", []))
            assert "finalized" in socket.recv() and "taonet" in socket.recv()
            mined.result()


def test_notices_come_in_substrates_order(manual, sign):
    with connect(manual.url) as socket:
        notice = subscribe(socket, "author_submitAndWatchExtrinsic", {"bytes": sign(ALICE, nonce=1)})
        assert notice() == "future"
        post(manual, "author_submitExtrinsic", {"extrinsic": sign(ALICE, nonce=0)})
        manual.taonet("dev mine 1")
        block = post(manual, "chain_getBlockHash")
        assert [notice(), notice(), notice()] == ["ready", {"inBlock": block}, {"finalized": block}]

        notice = subscribe(socket, "author_submitAndWatchExtrinsic", [sign(ALICE, nonce=2)])
        assert notice() == "ready"
        assert post(manual, "author_submitExtrinsic", [sign(ALICE, nonce=2)])["code"] == 1014
        rival = post(manual, "author_submitExtrinsic", [sign(ALICE, nonce=2, tip=10**6)])
        manual.taonet("dev mine 1")
        assert notice() == {"usurped": rival}

        notice = subscribe(socket, "author_submitAndWatchExtrinsic", [sign(EVE, nonce=1, era={"period": 16})])
        assert notice() == "future"
        manual.taonet("dev mine 40")
        assert notice() == "invalid"
    assert "Transaction is outdated" in post(manual, "author_submitExtrinsic", [sign(ALICE, nonce=0)])["data"]


def test_under_495_a_tip_replaces_nothing(start):
    network = start("--bare", "--nodes", "1", "--blocks", "manual", "--runtime", "495")
    substrate = bt.Subtensor(network.url).substrate
    call = substrate.compose_call("System", "remark", {"remark": "0x00"})
    signed = (substrate.create_signed_extrinsic(call, ALICE, nonce=0, tip=tip) for tip in (0, 10**9))
    first, rival = (one.data.to_hex() for one in signed)

    post(network, "author_submitExtrinsic", [first])
    assert post(network, "author_submitExtrinsic", [rival])["code"] == 1014
    assert post(network, "author_pendingExtrinsics") == [first]


def test_storage_is_reported_for_every_block(manual):
    key = bt.Subtensor(manual.url).substrate.create_storage_key("System", "Number").to_hex()
    with connect(manual.url) as socket:
        notice = subscribe(socket, "state_subscribeStorage", {"keys": [key]})
        first = notice()
        manual.taonet("dev mine 20")
        reported = [first] + [notice() for _ in range(20)]
    assert post(manual, "state_queryStorage", [[key], first["block"]]) == reported


def test_the_sdk_recognizes_a_discarded_state(manual):
    manual.taonet("dev mine 1500")
    manual.wait_until_pruned(2)
    subtensor = bt.Subtensor(manual.url)
    for read in (subtensor.neurons_lite, subtensor.tempo):
        with pytest.raises(StateDiscardedError):
            read(1, block=2)
    assert "--archive" in post(manual, "state_getStorage", ["0x00", post(manual, "chain_getBlockHash", [2])])["data"]


def test_subscriptions_outlive_a_revert_and_report_the_new_branch(start):
    network = start("--bare", "--nodes", "2", "--blocks", "instant")
    with connect(network.url) as heads, connect(network.url) as storage, connect(network.url) as ethereum:
        head = subscribe(heads, "chain_subscribeNewHeads", [])
        key = bt.Subtensor(network.url).substrate.create_storage_key("System", "Number").to_hex()
        change = subscribe(storage, "state_subscribeStorage", [[key]])
        block = subscribe(ethereum, "eth_subscribe", ["newHeads"])

        def heights():
            number = int.from_bytes(bytes.fromhex(change()["changes"][0][1][2:]), "little")
            return {int(head()["number"], 16), number, int(block()["number"], 16)}

        first = int(head()["number"], 16)
        change()
        network.taonet("dev checkpoint before")
        for amount in (1, 2):
            network.taonet(f"dev fund //Eve {amount}")
            network.taonet("dev mine 1")
            assert [heights(), heights()] == [{first + 1}, {first + 2}]
            network.taonet("dev revert before")
            assert heights() == {first}


def test_an_instant_extrinsic_waits_for_no_slot_and_outlives_a_crash(start):
    # A block that waited for its slot would take an hour.
    network = start("--bare", "--nodes", "4", "--blocks", "3600s")
    network.taonet("dev blocks instant")
    substrate, payee = bt.Subtensor(network.url).substrate, Keypair.create_from_uri("//Eve//new").ss58_address
    call = substrate.compose_call("Balances", "transfer_keep_alive", {"dest": payee, "value": 10**9})
    for _ in range(3):
        receipt = substrate.submit_extrinsic(substrate.create_signed_extrinsic(call, ALICE), wait_for_inclusion=True)
    for node in network.record["nodes"]:
        os.kill(node["process"]["pid"], signal.SIGKILL)
    network.taonet("restart all")
    assert post(network, "chain_getBlockHash") == receipt.block_hash
    assert network.taonet(f"wallet balance {payee}")["balance"] == 3 * 10**9


def test_under_495_the_pool_refuses_a_second_commit_of_weights(start):
    network = start("--bare", "--nodes", "1", "--blocks", "instant", "--runtime", "495")
    for line in ("set-param commit_reveal_enabled true -u 1", "set-param weights_set_rate_limit 100 -u 1"):
        network.taonet(f"dev {line}")
    network.taonet("dev blocks manual")
    substrate, key = bt.Subtensor(network.url).substrate, Keypair.create_from_uri("//val-a", crypto_type=0)

    def commit(nonce):
        arguments = {"netuid": 1, "commit_hash": "0x" + "07" * 32}
        call = substrate.compose_call("SubtensorModule", "commit_weights", arguments)
        signed = substrate.create_signed_extrinsic(call, key, nonce=nonce).data.to_hex()
        return post(network, "author_submitExtrinsic", [signed])

    assert commit(0).startswith("0x")
    second = commit(1)
    assert (second["code"], second["message"]) == (1014, "Priority is too low") and "already waiting" in second["data"]


def test_a_network_without_records_refuses_to_show_dividends(start, tmp_path):
    file = tmp_path / "old.toml"
    file.write_text('revision = 2\nnetwork.authorities = 1\n[[subnet]]\nname = "old"\n')
    network = start("--setup", str(file), "--bare", "--blocks", "manual")
    substrate = bt.Subtensor(network.url).substrate
    key = substrate.create_storage_key("SubtensorModule", "AlphaDividendsPerSubnet", [1, BOB.ss58_address]).to_hex()
    for method, params in [("getStorage", [key]), ("queryStorageAt", [[key]]), ("getKeysPaged", [key[:66], 10])]:
        assert "do not record AlphaDividendsPerSubnet" in post(network, f"state_{method}", params)["message"]
    assert bt.Subtensor(network.url).get_metagraph_info(1).alpha_dividends_per_hotkey == []


def test_the_alpha_of_a_hotkey_at_the_last_epoch_stays_until_the_next(start):
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    hotkey, substrate = network.taonet("query metagraph 1")["neurons"][0]["hotkey"], bt.Subtensor(network.url).substrate

    def alpha(item="TotalHotkeyAlphaLastEpoch", block=None):
        return substrate.query("SubtensorModule", item, [hotkey, 1], block or substrate.get_chain_head())

    assert alpha() == 0
    network.taonet("dev warp --epochs 1 -u 1")
    first = alpha("TotalHotkeyAlpha")
    network.taonet("stake add -u 1 -H //val-a --amount 5 -k bob")
    between = substrate.get_chain_head()
    assert alpha() == first != alpha("TotalHotkeyAlpha")
    assert dict(substrate.query_map("SubtensorModule", "TotalHotkeyAlphaLastEpoch", [hotkey])) == {1: first}
    network.taonet("dev warp --epochs 1 -u 1")
    assert alpha() == alpha("TotalHotkeyAlpha") != first == alpha(block=between)

    network.taonet("dev set-param 1 tempo 5000")
    last = alpha()
    network.taonet("dev mine 1200")
    assert alpha() == last


def test_delegates_come_in_the_order_of_their_storage(start):
    network = start("--bare", "--nodes", "1", "--blocks", "instant")
    for hotkey, owner in [("//val-a", "//Alice"), ("//val-c", "//One"), ("//m1", "//Two"), ("//m2", "//Three")]:
        network.taonet(f"tx decrease-take --hotkey {hotkey} --take 0.1 --key {owner}")
        network.taonet(f"stake add -u 1 -H {hotkey} --amount 1 -k eve")
    sdk = bt.Subtensor(network.url)
    stored = [hotkey for hotkey, _ in sdk.substrate.query_map("SubtensorModule", "Delegates")]
    assert len(stored) == 4 and [one.hotkey_ss58 for one in sdk.get_delegates()] == stored
    eve = network.taonet("wallet balance //Eve")["account"]
    assert [one.hotkey_ss58 for one in sdk.get_delegated(eve)] == stored


def test_the_storage_and_the_metagraph_agree_on_proofs_of_work(localnet, manual):
    for network, is_allowed in [(localnet, True), (manual, False)]:
        sdk = bt.Subtensor(network.url)
        stored = sdk.substrate.query("SubtensorModule", "NetworkPowRegistrationAllowed", [1])
        assert stored == sdk.get_metagraph_info(1).pow_registration_allowed == is_allowed


def test_a_head_is_new_before_it_is_final(start):
    network = start("--bare", "--nodes", "1", "--blocks", "manual")
    with connect(network.url) as socket:
        first = int(subscribe(socket, "chain_subscribeFinalizedHeads", [])()["number"], 16)
        subscribe(socket, "chain_subscribeNewHeads", [])()

        def expect(heights):
            seen = {"chain_newHead": [], "chain_finalizedHead": []}
            new, final = seen.values()
            while len(final) < len(heights):
                notice = json.loads(socket.recv())
                seen[notice["method"]].append(int(notice["params"]["result"]["number"], 16))
                assert final[-1:] != heights[-1:] or new == heights
            assert final == heights

        network.taonet("dev checkpoint before")
        for count in (1, 150):
            network.taonet(f"dev mine {count}")
            expect(list(range(first + 1, first + count + 1)))
            network.taonet("dev revert before")
            expect([first])


def test_an_expired_extrinsic_is_not_blamed_on_its_key(start):
    network = start("--preset", "localnet", "--nodes", "1", "--blocks", "instant")
    substrate = bt.Subtensor(network.url).substrate
    call = substrate.compose_call("System", "remark", {"remark": "0x00"})
    extrinsic = substrate.create_signed_extrinsic(call, ALICE, era={"period": 128})

    network.taonet("dev mine 200")
    with pytest.raises(Exception, match=r"has a bad signature.*may have expired.*Sign it again") as caught:
        substrate.submit_extrinsic(extrinsic)
    assert "key" not in str(caught.value)
