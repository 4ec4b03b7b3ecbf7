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

#: As on the chain, a round stands for a time if it is a recent one of drand, and this far above the height.
RECENT_ROUND, LONGEST_WAIT = 30_000_000, 1_000_000

#: How many seconds a node may take to say what it is, and how many bytes of its answer are read.
ANSWER_TIME, MAX_ANSWER = 20, 65_536

#: How many of its latest ciphertexts the shim recognizes in a message.
MAX_REMEMBERED = 4_096

#: The first parameters of the functions that encrypt weights, up to the hotkey.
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
    """The chains to which this process talks (rule 2)."""

    def __init__(self) -> None:
        #: For each reason to be active, the endpoint to ask while the process has talked to no chain.
        self.networks: list[str | None] = []
        self.last: str | None = None
        self.connections: WeakKeyDictionary[Any, str] = WeakKeyDictionary()
        self.sealed: deque[bytes] = deque(maxlen=MAX_REMEMBERED)
        self.lock = threading.RLock()

    def height(self) -> int:
        """The height of the network, if all chains of this process are networks of taonet."""
        with self.lock:
            connected = [url for connection, url in self.connections.items() if is_open(connection)]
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
            self.sealed.append(sealed[32:64])
        return sealed

    def has_sealed(self, contains: Callable[[bytes], bool]) -> bool:
        with self.lock:
            return any(map(contains, self.sealed))

    def check(self, connection: Any, url: str, message: object) -> None:
        """Looks at a message before it is sent."""
        text = bytes(message).decode("latin-1") if isinstance(message, (bytes, bytearray)) else message
        if not isinstance(text, str) or '"jsonrpc"' not in text:
            return
        if any(f'"{group}' in text for group in ("chain_", "state_", "author_", "chainHead_", "transaction")):
            with self.lock:
                self.last = self.connections[connection] = url
        lower = text.lower()
        if self.has_sealed(lambda part: part.hex() in lower):
            try:
                if height_of(url) is None:
                    raise refusal(url, "it takes no connection over HTTP")
            except ShimError as error:
                # Clients send from a task of their own, and may not show its error.
                print(error, file=sys.stderr)
                raise
        for request in lower.split('"author_submitandwatchextrinsic"')[1:]:
            import re

            # The first digits of an extrinsic include its signature.
            for digits in re.findall("[0-9a-f]{16,400}", request)[:1]:
                tell_tests("sends", digits)

    def port(self) -> str:
        """The port of the chain that was asked last."""
        url = self.last or (self.networks[-1] if self.networks else None) or ""
        return url.rpartition(":")[2].partition("/")[0] or "none"


CHAINS = Chains()


def tell_tests(*words: object) -> None:
    """Rule 5."""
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
        self.port = self.port or CHAINS.port()
        if result is None:
            tell_tests("waits", id(self), self.port, block["header"]["number"])
        return result


HEIGHT_POLLS = Polls()


def note_height(height: int) -> int:
    """Looks at a height that the program has read."""
    if "TAONET_TEST_PIPES" in os.environ and HEIGHT_POLLS.is_waiting(height):
        is_main = threading.current_thread() is threading.main_thread()
        tell_tests("polls" if is_main else "waits", "loop", CHAINS.port(), height)
    return height


def is_open(connection: Any) -> bool:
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
    """Asks a node whether it is taonet, and for its height. `None` if nothing listens there any more."""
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
    """A length in SCALE."""
    size, mode = (1, 0) if number < 1 << 6 else (2, 1) if number < 1 << 14 else (4, 2)
    return (number << 2 | mode).to_bytes(size, "little")


class Timelocks:
    """Replacements for the functions of `bittensor_drand` and `bittensor_core` (rule 1), with their parameters."""

    def __init__(self, real: dict[str, Function]) -> None:
        self.real = real

    def weights(self, name: str, /, *values: Any, **named: Any) -> Any:
        names = [*OF_WEIGHTS[name].split(), "block_time", "hotkey"]
        arguments = {**dict(zip(names, values)), **named}
        if set(arguments) != set(names):
            return self.real[name](*values, **named)
        CHAINS.height()

        def call(block_time: float) -> Any:
            return self.real[name](*(block_time if one == "block_time" else arguments[one] for one in names))

        # With this block time, the upper bits of the round are the number of blocks until the reveal.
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
        """Encrypts for round 1, and writes another round into the envelope."""
        if "encrypt_at_round" in self.real:
            sealed, used = self.real["encrypt_at_round"](data, 1)
        else:
            # One block of this length ends in the middle of round 1, unless the process is held up.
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
        return sealed[(1, 2, 4)[sealed[0] & 3] : -8], reveal_round

    def encrypt(self, data: bytes, n_blocks: int, block_time: float = 12.0) -> tuple[bytes, int]:
        return self.envelope(data, CHAINS.height() + n_blocks)

    def encrypt_at_round(self, data: bytes, reveal_round: int) -> tuple[bytes, int]:
        CHAINS.height()
        return self.envelope(data, reveal_round)

    def get_latest_round(self) -> int:
        return note_height(CHAINS.height())

    def get_signature_for_round(self, reveal_round: int) -> str:
        height = CHAINS.height()
        is_time = reveal_round >= RECENT_ROUND and reveal_round - height > LONGEST_WAIT
        if time.time() < START + (reveal_round - 1) * PERIOD if is_time else height < reveal_round:
            raise ValueError(f"round {reveal_round} has not come yet; the height is {height}")
        return SIGNATURE

    def decrypt(self, encrypted_data: bytes, no_errors: bool = True) -> bytes | None:
        if "decrypt_with_signature" not in self.real:
            raise ShimError("taonet's shim cannot decrypt with this release of bittensor-drand. Install 1.3 or later.")
        try:
            signature = self.get_signature_for_round(int.from_bytes(encrypted_data[-8:], "little"))
            return bytes(self.real["decrypt_with_signature"](encrypted_data, signature))
        except ValueError:
            if no_errors:
                return None
            raise

    def encrypt_mlkem768(self, pk_bytes: bytes, plaintext: bytes, *values: Any, **named: Any) -> Any:
        """The MEV shield hides an extrinsic, and so a ciphertext in it, only until the next block."""
        shielded = self.real["encrypt_mlkem768"](pk_bytes, plaintext, *values, **named)
        inside = bytes(plaintext)
        return CHAINS.remember(shielded) if CHAINS.has_sealed(lambda part: part in inside) else shielded


def while_active(replacement: Function, real: Function) -> Function:
    def function(*values: Any, **named: Any) -> Any:
        return (replacement if CHAINS.networks else real)(*values, **named)

    return function


def patch_timelocks(module: ModuleType, prefix: str = "") -> None:
    names = [*OF_WEIGHTS, "get_encrypted_commitment", "encrypt", "encrypt_at_round", "encrypt_mlkem768"]
    names += ["get_latest_round", "get_signature_for_round", "decrypt", "decrypt_with_signature"]
    real = {name: getattr(module, prefix + name) for name in names if hasattr(module, prefix + name)}
    timelocks = Timelocks(real)
    for name, function in real.items():
        setattr(module, prefix + name, while_active(getattr(timelocks, name, function), function))


def patch_drand(module: ModuleType) -> None:
    # Clients copy this module's functions. These call the native ones, which the module keeps with an underscore.
    patch_timelocks(module, "_")


def patch_address(module: Any) -> None:
    def address() -> str:
        return os.environ.get("BT_AXON_EXTERNAL_IP", "127.0.0.1" if any(CHAINS.networks) else "127.0.0.2")

    if hasattr(module, "get_external_ip"):
        module.get_external_ip = while_active(address, module.get_external_ip)


def watch(connection_class: Any, url_of: Callable[[Any], str]) -> None:
    real = connection_class.send

    def send(connection: Any, *values: Any, **named: Any) -> Any:
        CHAINS.check(connection, url_of(connection), values[0] if values else next(iter(named.values()), None))
        return real(connection, *values, **named)

    connection_class.send = send


def patch_websockets(module: Any) -> None:
    def url_of(connection: Any) -> str:
        uri = getattr(connection.protocol, "uri", None) or connection.protocol.wsuri
        host = f"[{uri.host}]" if ":" in uri.host else uri.host
        return f"{'wss' if uri.secure else 'ws'}://{host}:{uri.port}{uri.path}"

    watch(module.ClientConnection, url_of)


def patch_websocket_client(module: Any) -> None:
    real = module.WebSocket.connect

    def connect(connection: Any, url: str, **options: Any) -> Any:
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
    def method(*values: Any, **named: Any) -> Any:
        tell_tests("enters", threading.get_ident())
        try:
            return real(*values, **named)
        finally:
            tell_tests("exits", threading.get_ident())

    return method


def blocking_handler(real: Function) -> Function:
    def method(*values: Any, **named: Any) -> Any:
        if not (handler := named.pop("subscription_handler", None)):
            return real(*values, **named)
        with Subscriber() as one:
            return real(*values, subscription_handler=lambda block: one.handled(block, handler(block)), **named)

    return method


def async_handler(real: Function) -> Function:
    async def method(*values: Any, **named: Any) -> Any:
        if not (handler := named.pop("subscription_handler", None)):
            return await real(*values, **named)

        async def handle(block: Any) -> Any:
            return one.handled(block, await handler(block))

        with Subscriber() as one:
            return await real(*values, subscription_handler=handle, **named)

    return method


def header_stream(real: Function) -> Function:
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


HANDLERS = "get_block_handler _get_block_handler"
WAITS = "wait_for_block wait_for_epoch wait_for_timestamp"

PATCHES: dict[str, list[Patch]] = {
    "bittensor_drand": [patch_drand],
    "bittensor_core": [patch_timelocks],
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
    def __init__(self, real: Any) -> None:
        self.real = real

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self.real
        self.real.exec_module(module)
        apply_patches(module.__name__, module)


def install(url: str | None) -> None:
    """Makes the shim active in this process. `url` is the endpoint of its network, if that is known."""
    if not any(isinstance(finder, Finder) for finder in sys.meta_path):
        sys.meta_path.insert(0, Finder())
        for name in PATCHES:
            if name in sys.modules:
                apply_patches(name, sys.modules[name])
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
