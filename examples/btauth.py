"""Signed HTTP requests, `btauth/1` (taonet's docs/spec/keys-and-axons.md, section 2).

    headers = sign(seed, my_address, miner_address, "POST", "/forward", body)

    receiver = Receiver(my_address)
    sender = receiver.sender("POST", "/forward", headers, body)      # an address, or Refused says why

Only Python's standard library is needed.
"""

import hashlib
import threading
import time
from functools import lru_cache
from itertools import accumulate

MAX_AGE_NS, MAX_AHEAD_NS = 10 * 10**9, 2 * 10**9


class Refused(Exception):
    """The request does not prove who sent it."""


def payload(method, target, body, nonce, sender, receiver):
    lines = ["btauth/1", "ed25519", method.upper(), target, hashlib.sha256(body).hexdigest(), str(nonce)]
    return "\n".join([*lines, sender, receiver]).encode()


def sign(seed, me, receiver, method, target, body, now=None):
    """The headers of a request. `seed` is the secret key of the address `me`."""
    nonce = now or time.time_ns()
    signature = signature_of(seed, public_key(me), payload(method, target, body, nonce, me, receiver))
    values = {"Version": 1, "Hotkey": me, "Nonce": nonce, "Crypto": "ed25519", "Receiver": receiver}
    values["Signature"] = "0x" + signature.hex()
    return {f"X-Bittensor-{name}": str(value) for name, value in values.items()}


class Receiver:
    """Checks requests that are meant for one address, and takes each of them once."""

    def __init__(self, me):
        self.me, self.seen, self.lock = me, {}, threading.Lock()

    def sender(self, method, target, headers, body, now=None):
        """The address that signed the request. The checks come in this order, as the specification has them."""
        now = now or time.time_ns()
        try:
            sender = headers["X-Bittensor-Hotkey"]
            nonce = int(headers["X-Bittensor-Nonce"])
            signature = bytes.fromhex(headers["X-Bittensor-Signature"].removeprefix("0x"))
            key = public_key(sender)
        except (KeyError, TypeError, ValueError, AttributeError):
            raise Refused("sign the request with btauth/1") from None
        if headers.get("X-Bittensor-Receiver") != self.me:
            raise Refused(f"sign the request for {self.me}")
        if not now - MAX_AGE_NS <= nonce <= now + MAX_AHEAD_NS:
            raise Refused("sign each request freshly, and check the clock")
        message = payload(method, target, body, nonce, sender, self.me)
        if headers.get("X-Bittensor-Crypto") != "ed25519" or not holds(key, message, signature):
            raise Refused("the signature does not match")
        with self.lock:
            self.seen = {one: at for one, at in self.seen.items() if at >= now - MAX_AGE_NS}
            if (sender, nonce) in self.seen:
                raise Refused("this request was received before")
            self.seen[sender, nonce] = nonce
        return sender


def public_key(address):
    """The ed25519 key in an SS58 address with prefix 42."""
    digits = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
    number = 0
    for digit in address:
        number = number * 58 + digits.index(digit)
    data = number.to_bytes(35, "big")
    if data[0] != 42 or hashlib.blake2b(b"SS58PRE" + data[:33]).digest()[:2] != data[33:]:
        raise ValueError("not an address")
    return data[1:33]


# ed25519 (RFC 8032). Points are (x, y, z, t) with t = x * y / z. This code is slow, and its time depends on the key.
# For keys that are not public anyway, use a library such as PyNaCl.
P = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P) % P
ZERO = (0, 1, 1, 0)


def add(one, other):
    a = (one[1] - one[0]) * (other[1] - other[0])
    b = (one[1] + one[0]) * (other[1] + other[0])
    c, d = 2 * one[3] * other[3] * D, 2 * one[2] * other[2]
    e, f, g, h = (b - a) % P, (d - c) % P, (d + c) % P, (b + a) % P
    return e * f % P, g * h % P, f * g % P, e * h % P


def point(data):
    y = int.from_bytes(data, "little")
    odd, y = y >> 255, y % 2**255
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(square, (P + 3) // 8, P)
    if (x * x - square) % P:
        x = x * pow(2, (P - 1) // 4, P) % P
    if y >= P or (x * x - square) % P:
        raise ValueError("not a point")
    x = x if x % 2 == odd else P - x
    return x, y, 1, x * y % P


BASE = point(bytes([0x58] + 31 * [0x66]))


def holds(key, message, signature):
    """Whether `signature` is the key's over `message`."""
    if len(signature) != 64:
        return False
    try:
        x, y, _, t = point(key)
    except ValueError:
        return False
    s = int.from_bytes(signature[32:], "little")
    minus = (P - x, y, 1, P - t)
    return s < ORDER and multiply(s, hashed(signature[:32] + key + message), minus) == signature[:32]


def signature_of(seed, key, message):
    expanded = hashlib.sha512(seed).digest()
    secret = int.from_bytes(expanded[:32], "little") & (2**254 - 8) | 2**254
    nonce = hashed(expanded[32:] + message)
    r = multiply(nonce)
    return r + ((nonce + hashed(r + key + message) * secret) % ORDER).to_bytes(32, "little")


def hashed(data):
    return int.from_bytes(hashlib.sha512(data).digest(), "little") % ORDER


@lru_cache(maxsize=64)
def powers(one):
    """The point times 1, 2, 4, and so on. The same few keys sign most requests."""
    return list(accumulate(range(252), lambda power, _: add(power, power), initial=one))


def multiply(s, h=0, other=ZERO):
    """The encoded point s * BASE + h * other."""
    r = ZERO
    for factor, one in ((s, BASE), (h, other)):
        for bit, power in enumerate(powers(one) if factor else ()):
            r = add(r, power) if factor >> bit & 1 else r
    inverse = pow(r[2], -1, P)
    x, y = r[0] * inverse % P, r[1] * inverse % P
    return (y + (x % 2 << 255)).to_bytes(32, "little")
