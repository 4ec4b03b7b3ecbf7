"""Lets the official SDK and turbobt use timelocks on taonet, and work without internet.

Rules:
1. These clients encrypt for a future round of the drand beacon. The shim makes them encrypt for round 1, whose key is
   public, and name a block height as the round. Their own library still encrypts, and still predicts the block.
2. Anybody can read such bytes, so they must never reach another chain. The shim notes the chains to which the process
   talks over WebSocket. It encrypts only if each says that it is taonet, and stops a message that would carry its bytes
   to any other.
3. The external address of this computer is `BT_AXON_EXTERNAL_IP`, or else 127.0.0.1. If taonet has not started the
   program, it is 127.0.0.2, because `taonet localnet` then refuses an axon at 127.0.0.1.
4. The shim imports no client. It patches each module when the program loads it.
5. A test is told when a client waits for the block of an extrinsic, or for the next block, so that it can make it.
   It is also told when a thread enters and exits a blocking wait of the SDK, such as `wait_for_block`.
6. A node delays `finalized`, because some clients would miss `inBlock`. For the clients that read every notice, the
   shim says so in a header of the handshake: SDK 11, turbobt, and the blocking clients of SDK 9 and 10.

`install` is the entry point. `sitecustomize.py` calls it when a program starts, and the package `taonet` calls it in
the test process through `installed`. Read `PATCHES` first: it lists every module that is patched, and why. Patches are
never undone, so those for rules 1, 3 and 6 go through `while_active`. `taonet_failures`, `taonet_sleeps` and
`taonet_address` add to `PATCHES`, and the first two use `methods` and `imported`.

This module starts no thread. Each wrapper runs in the thread that called the patched function, which for the blocking
client of SDK 11 is often the thread of its event loop. `tell_tests` describes the protocol for rule 5.
"""

from __future__ import annotations

import os
import sys
import threading
import time
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import wraps
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

from taonet_stacks import Polls

#: drand's signature of round 1, and when it appeared. A round follows every three seconds.
SIGNATURE = "b55e7cb2d5c613ee0b2e28d6750aabbb78c39dcc96bd9d38c2c2e12198df95571de8e8e402a0cc48871c7089a2b3af4b"
START, PERIOD = 1_692_803_367, 3

#: A round of at least `RECENT_ROUND` that is more than `LONGEST_WAIT` above the height is a real round of drand, and
#: stands for a time. Any other is a block height. This must agree with `chain/src/extensions/drand/mod.rs`.
RECENT_ROUND, LONGEST_WAIT = 30_000_000, 1_000_000

#: How many seconds a node may take to say what it is, and how many bytes of its answer are read.
ANSWER_TIME, MAX_ANSWER = 20, 65_536

#: How many of its latest ciphertexts the shim recognizes in a message.
MAX_REMEMBERED = 4_096

#: The leading parameters of the functions that encrypt weights, in order. `block_time` and `hotkey` follow them.
#: bittensor-drand 1 (SDK 9) has the first function, and bittensor-drand 2 (SDK 10) has the second.
OF_WEIGHTS = {
    "get_encrypted_commit": "uids weights version_key tempo current_block netuid subnet_reveal_period_epochs",
    "get_encrypted_commit_v2": "uids weights version_key last_epoch_block pending_epoch_at subnet_epoch_index tempo "
    "blocks_since_last_step current_block subnet_reveal_period_epochs",
}

# Every Python program of a network loads this file, also one that runs on Python 3.8.
if TYPE_CHECKING:
    Function = Callable[..., Any]
    Patch = Callable[[ModuleType], None]


class ShimError(RuntimeError):
    """The shim refuses to do something."""


class Chains:
    """The chains to which this process talks, and the ciphertexts that must not reach any but taonet (rule 2)."""

    def __init__(self) -> None:
        #: One entry for each `install` that is in effect: its endpoint, or `None` if that is unknown. The shim is
        #: active while this is not empty. The newest endpoint is the fallback if no known chain answers.
        self.networks: list[str | None] = []

        # The URL that got the latest request for a chain, and the URL of each WebSocket that has sent one.
        self.last: str | None = None
        self.connections: WeakKeyDictionary[Any, str] = WeakKeyDictionary()

        # A sample of each recent ciphertext (see `remember`).
        self.sealed: deque[bytes] = deque(maxlen=MAX_REMEMBERED)

        # Any thread may send or encrypt. The lock keeps `connections` and `sealed` from changing while another thread
        # iterates over them. It is not held during a request to a node.
        self.lock = threading.RLock()

    def height(self) -> int:
        """The height of the network. Raises `ShimError` if none runs, or if a connected chain is not taonet.

        Callers that drop the result want only this check. It blocks on HTTP requests, even inside an event loop.
        """
        with self.lock:
            connected = [url for connection, url in self.connections.items() if is_open(connection)]

        # The chain that was used last comes first, unless its connection has closed and others are open. Every chain is
        # asked, because `height_of` raises for one that is not taonet.
        urls = [self.last] if self.last in connected or not connected else []
        heights = [height_of(url) for url in dict.fromkeys([*urls, *connected]) if url]
        running = [height for height in heights if height is not None]

        given = self.networks[-1] if self.networks else None
        height = running[0] if running else height_of(given) if given else None

        if height is None:
            raise ShimError(
                "taonet's shim finds no running network for this timelock. "
                "Connect to one first, or start the program with `taonet run -- COMMAND`."
            )
        return height

    def remember(self, sealed: bytes) -> bytes:
        """Notes a ciphertext by some of its random bytes, which an envelope does not change."""
        with self.lock:
            # A timelock ciphertext starts with a random curve point of 96 bytes. An envelope puts at most 4 bytes
            # before it, so this slice lies inside the point in both forms.
            self.sealed.append(sealed[32:64])
        return sealed

    def has_sealed(self, contains: Callable[[bytes], bool]) -> bool:
        with self.lock:
            return any(map(contains, self.sealed))

    def check(self, connection: Any, url: str, message: object) -> None:
        """Inspects each outgoing WebSocket message. Raises `ShimError` to keep it from being sent."""
        text = bytes(message).decode("latin-1") if isinstance(message, (bytes, bytearray)) else message
        if not isinstance(text, str) or '"jsonrpc"' not in text:
            return

        # Only the methods of a Substrate node mark the other end as a chain.
        if any(f'"{group}' in text for group in ("chain_", "state_", "author_", "chainHead_", "transaction")):
            with self.lock:
                self.last = self.connections[connection] = url

        # A message that contains one of our ciphertexts, in hex, may only go to taonet.
        lower = text.lower()
        if self.has_sealed(lambda part: part.hex() in lower):
            try:
                if height_of(url) is None:
                    raise refusal(url, "it takes no connection over HTTP")
            except ShimError as error:
                # Clients send from a task of their own, and may not show its error.
                print(error, file=sys.stderr)
                raise

        # Tell the test about each extrinsic whose block the client will wait for. A batch may have several.
        for request in lower.split('"author_submitandwatchextrinsic"')[1:]:
            import re

            # The first digits include the signature, so they are enough to find the extrinsic in the mempool.
            for digits in re.findall("[0-9a-f]{16,400}", request)[:1]:
                tell_tests("sends", digits)

    def port(self) -> str:
        """The port of the chain that was asked last."""
        url = self.last or (self.networks[-1] if self.networks else None) or ""
        return url.rpartition(":")[2].partition("/")[0] or "none"


CHAINS = Chains()


def tell_tests(*words: object) -> None:
    """Writes the line `PID KIND ARGUMENTS...` to each named pipe in `TAONET_TEST_PIPES`, one for each test network.

    `SdkBlocks._note` in `taonet/_sdk_blocks.py` reads these lines, and decides whether to make a block:

    - `sends DIGITS`: the client submits an extrinsic that starts with these hex digits.
    - `waits KEY PORT HEIGHT`: it waits for the block after HEIGHT from the node on PORT. KEY is the id of a
      `Subscriber`, or `loop` if a thread other than the main one polls the height.
    - `polls loop PORT HEIGHT`: the same, for a polling loop in the main thread.
    - `leaves KEY`: that subscription has ended.
    - `enters THREAD`, `exits THREAD`: a thread starts or ends one of the SDK's `WAITS`.

    Nothing is sent back, and the write never blocks. Many processes share a pipe, so a line must stay below 512 bytes,
    which a pipe writes atomically. Outside a test, and in neurons, there are no pipes.
    """
    for path in os.environ.get("TAONET_TEST_PIPES", "").splitlines():
        # The test may have ended.
        with suppress(OSError), open(os.open(path, os.O_WRONLY | os.O_NONBLOCK), "w") as pipe:
            print(os.getpid(), *words, file=pipe)


class Subscriber:
    """A subscription to headers. It waits for a block when it has dealt with one header and wants another."""

    def __init__(self) -> None:
        self.port = ""

    def __enter__(self) -> Subscriber:
        return self

    def __exit__(self, *_: object) -> None:
        tell_tests("leaves", id(self))

    def handled(self, block: Any, result: Any = None) -> Any:
        # The client may talk to other chains later, so keep the port that was current at the first header.
        self.port = self.port or CHAINS.port()

        # In SDK 9 and 10, a handler ends its subscription by returning anything but `None`.
        if result is None:
            tell_tests("waits", id(self), self.port, block["header"]["number"])
        return result


HEIGHT_POLLS = Polls()


def note_height(height: int) -> int:
    """Passes on a height that the program has read, and tells the tests if the program seems to poll for the next."""
    if "TAONET_TEST_PIPES" in os.environ and HEIGHT_POLLS.is_waiting(height):
        is_main = threading.current_thread() is threading.main_thread()
        tell_tests("polls" if is_main else "waits", "loop", CHAINS.port(), height)
    return height


def is_open(connection: Any) -> bool:
    # A connection of `websockets` has a protocol state. One of `websocket-client` has only `connected`.
    state = getattr(getattr(connection, "protocol", None), "state", None)
    return bool(connection.connected if state is None else state.name == "OPEN")


def refusal(url: str, reason: str) -> ShimError:
    # The rest of a URL may contain a key.
    host = url.split("://")[-1].split("/")[0].split("?")[0].split("@")[-1]
    return ShimError(
        f"taonet's shim refuses this timelock: the program talks to the chain at {host}, which is not taonet "
        f"({reason}). The shim encrypts with a public key, so anybody could read the data there at once. "
        "Name the local network and close the other connection, or run the program without the shim."
    )


def height_of(url: str) -> int | None:
    """The height of a taonet node, or `None` if nothing listens there. Raises `ShimError` for any other server.

    `taonet_address` replaces this function in the module, so callers must look it up by its global name.
    """
    import http.client
    import json
    from urllib.parse import urlsplit

    parts = urlsplit(url)
    connect = http.client.HTTPSConnection if parts.scheme in ("wss", "https") else http.client.HTTPConnection

    def ask(method: str) -> Any:
        connection = connect(parts.hostname or "", parts.port, timeout=ANSWER_TIME)
        try:
            request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": []})
            connection.request("POST", parts.path or "/", request, {"Content-Type": "application/json"})
            return json.loads(connection.getresponse().read(MAX_ANSWER))["result"]
        finally:
            connection.close()

    try:
        if (name := ask("system_name")) != "taonet":
            raise refusal(url, f"it calls itself {name!r:.60}")
        return int(ask("chain_getHeader")["number"], 16)
    except ConnectionRefusedError:
        return None
    except (OSError, http.client.HTTPException, ValueError, LookupError, TypeError) as error:
        raise refusal(url, f"asking for its name over HTTP gave {type(error).__name__}") from error


def compact(number: int) -> bytes:
    """A length in SCALE's compact encoding: the two lowest bits say whether it takes 1, 2 or 4 bytes."""
    size, mode = (1, 0) if number < 1 << 6 else (2, 1) if number < 1 << 14 else (4, 2)
    return (number << 2 | mode).to_bytes(size, "little")


class Timelocks:
    """Replacements for the functions of `bittensor_drand` and `bittensor_core` (rule 1).

    `patch_timelocks` finds a method by the name of the function that it replaces. Callers may pass keywords, so the
    parameters must keep their names too, even the unused ones. `real` has the originals that this release offers.
    """

    def __init__(self, real: dict[str, Function]) -> None:
        self.real = real

    def weights(self, name: str, /, *values: Any, **named: Any) -> Any:
        """Returns the encrypted weights, and the block of their reveal in place of a drand round.

        The library takes no round, but computes it from the current time plus the blocks until the reveal times
        `block_time`. So it is called twice with artificial block times: to learn the blocks, and to encrypt.
        """
        names = [*OF_WEIGHTS[name].split(), "block_time", "hotkey"]
        arguments = {**dict(zip(names, values)), **named}
        # Arguments that do not match go to the library unchanged.
        if set(arguments) != set(names):
            return self.real[name](*values, **named)

        # This raises unless every connected chain is taonet.
        CHAINS.height()

        def call(block_time: float) -> Any:
            return self.real[name](*(block_time if one == "block_time" else arguments[one] for one in names))

        # Each block now lasts 2**32 rounds. Today's round is less than that, so the upper bits count the blocks.
        blocks = call(PERIOD * 2.0**32)[1] >> 32

        # A time before the beacon's start gives round 1.
        sealed, used = call(-1e12)
        if used != 1:
            raise ShimError(f"taonet's shim does not know this release of {name}. Update taonet.")

        return CHAINS.remember(sealed), arguments["current_block"] + blocks

    def get_encrypted_commit(self, *values: Any, **named: Any) -> Any:
        return self.weights("get_encrypted_commit", *values, **named)

    def get_encrypted_commit_v2(self, *values: Any, **named: Any) -> Any:
        return self.weights("get_encrypted_commit_v2", *values, **named)

    def envelope(self, data: bytes, reveal_round: int) -> tuple[bytes, int]:
        """Encrypts for round 1, and writes another round into the envelope.

        An envelope is the ciphertext's length in compact encoding, the ciphertext, and the round in 8 bytes.
        """
        if "encrypt_at_round" in self.real:
            sealed, used = self.real["encrypt_at_round"](data, 1)
        else:
            # Older releases only encrypt for a number of blocks from now. One block of this negative length ends in
            # the middle of round 1. The library reads the clock again, so a delay can miss that round: try again.
            tries = (self.real["encrypt"](data, 1, START + 1.5 * PERIOD - time.time()) for _ in range(5))
            sealed, used = next((one for one in tries if one[1] == 1), (b"", 0))

        if used != 1:
            raise ShimError("taonet's shim cannot use this release of bittensor-drand. Install 1.3 or later.")

        return CHAINS.remember(sealed[:-8] + reveal_round.to_bytes(8, "little")), reveal_round

    def get_encrypted_commitment(
        self, data: str, blocks_until_reveal: int, block_time: float = 12.0
    ) -> tuple[bytes, int]:
        text = data.encode()
        sealed, reveal_round = self.encrypt(compact(len(text)) + text, blocks_until_reveal)

        # This function returns the bare ciphertext, so cut off the envelope's length (see `compact`) and its round.
        return sealed[(1, 2, 4)[sealed[0] & 3] : -8], reveal_round

    def encrypt(self, data: bytes, n_blocks: int, block_time: float = 12.0) -> tuple[bytes, int]:
        return self.envelope(data, CHAINS.height() + n_blocks)

    def encrypt_at_round(self, data: bytes, reveal_round: int) -> tuple[bytes, int]:
        CHAINS.height()
        return self.envelope(data, reveal_round)

    def get_latest_round(self) -> int:
        return note_height(CHAINS.height())

    def get_signature_for_round(self, reveal_round: int) -> str:
        # A round is due once the chain has that height or, for a real round of drand, once its time has come.
        height = CHAINS.height()
        is_time = reveal_round >= RECENT_ROUND and reveal_round - height > LONGEST_WAIT
        if time.time() < START + (reveal_round - 1) * PERIOD if is_time else height < reveal_round:
            raise ValueError(f"round {reveal_round} has not come yet; the height is {height}")

        return SIGNATURE

    def decrypt(self, encrypted_data: bytes, no_errors: bool = True) -> bytes | None:
        if "decrypt_with_signature" not in self.real:
            raise ShimError("taonet's shim cannot decrypt with this release of bittensor-drand. Install 1.3 or later.")

        try:
            # The last 8 bytes of the envelope are its round.
            signature = self.get_signature_for_round(int.from_bytes(encrypted_data[-8:], "little"))
            return bytes(self.real["decrypt_with_signature"](encrypted_data, signature))
        except ValueError:
            if no_errors:
                return None
            raise

    def encrypt_mlkem768(self, pk_bytes: bytes, plaintext: bytes, *values: Any, **named: Any) -> Any:
        """Encrypts for the MEV shield as usual, and remembers the result if one of our ciphertexts is inside.

        The shield hides an extrinsic only until the next block, so such a result must not reach another chain either.
        """
        shielded = self.real["encrypt_mlkem768"](pk_bytes, plaintext, *values, **named)
        inside = bytes(plaintext)
        return CHAINS.remember(shielded) if CHAINS.has_sealed(lambda part: part in inside) else shielded


def while_active(replacement: Function, real: Function) -> Function:
    """A function that calls `replacement` while the shim is active, and `real` at other times."""

    def function(*values: Any, **named: Any) -> Any:
        return (replacement if CHAINS.networks else real)(*values, **named)

    return function


def patch_timelocks(module: ModuleType, prefix: str = "") -> None:
    names = [*OF_WEIGHTS, "get_encrypted_commitment", "encrypt", "encrypt_at_round", "encrypt_mlkem768"]
    names += ["get_latest_round", "get_signature_for_round", "decrypt", "decrypt_with_signature"]
    real = {name: getattr(module, prefix + name) for name in names if hasattr(module, prefix + name)}

    timelocks = Timelocks(real)
    for name, function in real.items():
        # `decrypt_with_signature` has no replacement. It is listed so that `Timelocks.decrypt` can call it.
        setattr(module, prefix + name, while_active(getattr(timelocks, name, function), function))


def patch_drand(module: ModuleType) -> None:
    # Clients may already have imported this module's public functions by name, so replacing those would miss them.
    # They call the native functions, which the module keeps under names with an underscore, so replace these.
    patch_timelocks(module, "_")


def patch_address(module: Any) -> None:
    def address() -> str:
        return os.environ.get("BT_AXON_EXTERNAL_IP", "127.0.0.1" if any(CHAINS.networks) else "127.0.0.2")

    if hasattr(module, "get_external_ip"):
        module.get_external_ip = while_active(address, module.get_external_ip)


def watch(connection_class: Any, url_of: Callable[[Any], str]) -> None:
    """Makes a WebSocket class show each message to `Chains.check` before it sends it."""
    real = connection_class.send

    def send(connection: Any, *values: Any, **named: Any) -> Any:
        CHAINS.check(connection, url_of(connection), values[0] if values else next(iter(named.values()), None))
        return real(connection, *values, **named)

    connection_class.send = send


def patch_websockets(module: Any) -> None:
    def url_of(connection: Any) -> str:
        # The attribute's name depends on the release of `websockets`.
        uri = getattr(connection.protocol, "uri", None) or connection.protocol.wsuri
        host = f"[{uri.host}]" if ":" in uri.host else uri.host
        return f"{'wss' if uri.secure else 'ws'}://{host}:{uri.port}{uri.path}"

    watch(module.ClientConnection, url_of)


def patch_websocket_client(module: Any) -> None:
    real = module.WebSocket.connect

    def connect(connection: Any, url: str, **options: Any) -> Any:
        # Keep the URL on the connection, where `watch` can read it.
        connection.taonet_url = url
        return real(connection, url, **options)

    module.WebSocket.connect = connect
    watch(module.WebSocket, lambda connection: getattr(connection, "taonet_url", ""))


def with_header(real: Function) -> Function:
    """Wraps a function that takes the options of `connect` in the package `websockets` (rule 6)."""

    def connect(*values: Any, **named: Any) -> Any:
        from websockets.datastructures import Headers

        headers = Headers(named.pop("additional_headers", None) or {})
        headers["Taonet-Shim"] = "reads-every-notice"
        return real(*values, additional_headers=headers, **named)

    return while_active(connect, real)


def blocking_wait(real: Function) -> Function:
    """Wraps one of the SDK's `WAITS`, to tell the tests while a thread is inside it."""

    def method(*values: Any, **named: Any) -> Any:
        tell_tests("enters", threading.get_ident())
        try:
            return real(*values, **named)
        finally:
            tell_tests("exits", threading.get_ident())

    return method


def blocking_handler(real: Function) -> Function:
    """Wraps a block subscription of SDK 9 and 10, to report each header that its handler has finished with."""

    def method(*values: Any, **named: Any) -> Any:
        if not (handler := named.pop("subscription_handler", None)):
            return real(*values, **named)

        with Subscriber() as one:
            return real(*values, subscription_handler=lambda block: one.handled(block, handler(block)), **named)

    return method


def async_handler(real: Function) -> Function:
    """Like `blocking_handler`, for the async client."""

    async def method(*values: Any, **named: Any) -> Any:
        if not (handler := named.pop("subscription_handler", None)):
            return await real(*values, **named)

        async def handle(block: Any) -> Any:
            return one.handled(block, await handler(block))

        with Subscriber() as one:
            return await real(*values, subscription_handler=handle, **named)

    return method


def header_stream(real: Function) -> Function:
    """Wraps SDK 11's stream of headers. The code after `yield` runs when the consumer asks for the next one."""

    async def method(*values: Any, **named: Any) -> AsyncIterator[Any]:
        blocks = real(*values, **named)
        try:
            with Subscriber() as one:
                async for block in blocks:
                    yield block
                    one.handled(block)
        finally:
            await blocks.aclose()

    return method


def blocking_height(real: Function) -> Function:
    return lambda *values, **named: note_height(real(*values, **named))


def async_height(real: Function) -> Function:
    async def method(*values: Any, **named: Any) -> int:
        return note_height(await real(*values, **named))

    return method


def methods(class_name: str, names: str, wrap: Callable[[Function], Function]) -> Patch:
    """A patch that wraps methods or properties, as far as this release of the module has them."""

    def patch(module: ModuleType) -> None:
        owner = getattr(module, class_name, None)
        for name in names.split():
            real = getattr(owner, name, None)
            if isinstance(real, property) and real.fget:
                setattr(owner, name, real.getter(wraps(real.fget)(wrap(real.fget))))
            elif callable(real):
                setattr(owner, name, wraps(real)(wrap(real)))

    return patch


def imported(name: str, wrap: Callable[[Function], Function]) -> Patch:
    """A patch that wraps a function for one module that has imported it, if this release of the module has."""

    def patch(module: ModuleType) -> None:
        if hasattr(module, name):
            setattr(module, name, wrap(getattr(module, name)))

    return patch


# Lists of method names for `methods`, which skips those that a release lacks. Block subscriptions of SDK 9 and 10 go
# through `HANDLERS`. `WAITS` are the calls of the blocking clients that return only after further blocks.
HANDLERS = "get_block_handler _get_block_handler"
WAITS = "wait_for_block wait_for_epoch wait_for_timestamp"

# The patches for each module, which run in order right after its import. They serve these purposes:
# - timelocks (rule 1): `patch_drand`, `patch_timelocks`
# - keeping ciphertexts from other chains (rule 2), and seeing extrinsics: `patch_websockets`, `patch_websocket_client`
# - the external address (rule 3): `patch_address`
# - telling a test that a client needs a block (rule 5): `*_handler`, `header_stream`, `*_height`, `blocking_wait`
# - finality without a delay (rule 6): `with_header`
PATCHES: dict[str, list[Patch]] = {
    # The encryption library of SDK 9, SDK 10 and turbobt, and that of SDK 11.
    "bittensor_drand": [patch_drand],
    "bittensor_core": [patch_timelocks],
    # The SDK would ask services on the internet for this computer's address.
    "bittensor.utils.networking": [patch_address],
    # SDK 9 and 10.
    "async_substrate_interface.sync_substrate": [
        methods("SubstrateInterface", HANDLERS, blocking_handler),
        imported("connect", with_header),
    ],
    "async_substrate_interface.async_substrate": [methods("AsyncSubstrateInterface", HANDLERS, async_handler)],
    "bittensor.core.subtensor": [
        methods("Subtensor", "get_current_block", blocking_height),
        methods("Subtensor", WAITS, blocking_wait),
    ],
    "bittensor.core.async_subtensor": [methods("AsyncSubtensor", "get_current_block", async_height)],
    # SDK 11.
    "bittensor._substrate": [methods("RpcSubstrate", "blocks", header_stream)],
    "bittensor._transport.rpc": [imported("ws_connect", with_header)],
    "bittensor.sync": [methods("SyncClient", "block", blocking_height), methods("SyncClient", WAITS, blocking_wait)],
    "bittensor.client": [methods("Client", "block", async_height)],
    # turbobt, and the libraries of all clients.
    "turbobt.substrate.transports.websocket": [methods("WebSocketTransport", "__init__", with_header)],
    "websockets.sync.client": [patch_websockets],
    "websockets.asyncio.client": [patch_websockets],
    "websocket._core": [patch_websocket_client],
}


def apply_patches(name: str, module: ModuleType) -> None:
    for patch in PATCHES[name]:
        patch(module)


class Finder:
    """Lets Python's other finders find a module, and has it patched once it has run (rule 4)."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name not in PATCHES:
            return None

        others = (finder for finder in sys.meta_path if finder is not self and hasattr(finder, "find_spec"))
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)

        if spec and spec.loader:
            loader: Any = Loader(spec.loader)
            spec.loader = loader
        return spec


class Loader:
    """Wraps a module's real loader, to apply the patches once the module has run."""

    def __init__(self, real: Any) -> None:
        self.real = real

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)

    def exec_module(self, module: Any) -> None:
        # The module must see its real loader, for example to read its own resources.
        module.__loader__ = module.__spec__.loader = self.real
        self.real.exec_module(module)
        apply_patches(module.__name__, module)


def install(url: str | None) -> None:
    """Makes the shim active in this process. `url` is the endpoint of its network, if that is known."""
    # Only the first call patches: modules that are already loaded now, and the others when they are imported.
    if not any(isinstance(finder, Finder) for finder in sys.meta_path):
        sys.meta_path.insert(0, Finder())
        for name in PATCHES:
            if name in sys.modules:
                apply_patches(name, sys.modules[name])

    # The chain that was used last may belong to an earlier test.
    CHAINS.last = None
    CHAINS.networks.append(url)


@contextmanager
def installed(url: str) -> Iterator[None]:
    """Makes the shim active for as long as a network runs. Afterwards the clients encrypt as they do without it."""
    install(url)
    try:
        yield
    finally:
        CHAINS.networks.remove(url)
