"""Works out how a miner's commitment relates to the file that it serves.

A real attacker that changes a file commits the new hash. The audit must do the same, or the validator would reject
every forged file unread, and that would prove nothing. So it tries the usual hashes on the honest miners' files.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import product
from typing import Any, NamedTuple

# How a file becomes bytes or text, how that is hashed, and how the hash is written into the commitment.
SERIALIZERS: list[Callable[[Any], Any]] = [
    lambda file: file,
    repr,
    json.dumps,
    partial(json.dumps, sort_keys=True),
    partial(json.dumps, separators=(",", ":")),
    partial(json.dumps, separators=(",", ":"), sort_keys=True),
]
ALGORITHMS: list[Callable[[bytes], Any]] = [
    *(partial(hashlib.new, name, usedforsecurity=False) for name in ("sha256", "sha512", "sha3_256", "sha1", "md5")),
    *(partial(hashlib.blake2b, digest_size=size) for size in (8, 16, 20, 32, 64)),
    hashlib.blake2s,
]
ENCODINGS: list[Callable[[bytes], bytes]] = [lambda digest: digest.hex().encode(), bytes, base64.b64encode]

# A hash may be truncated to this many characters. A shorter one could match by chance.
SHORTEST_HASH = 8
# A URL, binary data, or a long word that mixes letters and digits and is not the fraction of a number.
REFERENCE = re.compile(rb"://|[\x00-\x08\x0e-\x1f]|(?<![\w.])(?=\w*\d)(?=\w*[A-Za-z])\w{8}")


class Submission(NamedTuple):
    """What an honest miner has committed, and the file that it serves."""

    commitment: str | bytes
    file: Any


@dataclass(frozen=True)
class HashFormat:
    """How to compute the commitment for a file."""

    serialize: Callable[[Any], Any]
    algorithm: Callable[[bytes], Any]
    encode: Callable[[bytes], bytes]

    # The length to which the hash is truncated, and what surrounds it in an honest commitment.
    length: int | None = None
    prefix: bytes = b""
    suffix: bytes = b""

    def hash_of(self, file: Any) -> bytes | None:
        """`None` if there is no file, or if it cannot be serialized."""
        if file is None:
            return None

        try:
            data = as_bytes(self.serialize(file))
        except (TypeError, ValueError):
            return None
        return self.encode(self.algorithm(data).digest())[: self.length]

    def matching(self, commitment: Any, file: Any) -> Any:
        """A commitment for this file. It is the given one if that matches already, or if the file has no hash."""
        digest = self.hash_of(file)
        if digest is None or (isinstance(commitment, (str, bytes)) and digest in as_bytes(commitment)):
            return commitment
        return self.prefix + digest + self.suffix


def as_bytes(data: Any) -> bytes:
    """Raises `TypeError` for anything but a text or a buffer, such as bytes or an array."""
    return data.encode() if isinstance(data, str) else memoryview(data).tobytes()


def find_hash_format(submissions: Sequence[Submission]) -> HashFormat | None:
    """The first of the usual formats that explains all of these submissions."""
    if not submissions:
        return None

    first = submissions[0]
    for serialize, algorithm, encode in product(SERIALIZERS, ALGORITHMS, ENCODINGS):
        candidate = HashFormat(serialize, algorithm, encode)
        if all(committed_part(candidate, submission) for submission in submissions):
            length = min(len(committed_part(candidate, submission)) for submission in submissions)
            prefix, _, suffix = as_bytes(first.commitment).partition(committed_part(candidate, first)[:length])
            return replace(candidate, length=length, prefix=prefix, suffix=suffix)
    return None


def committed_part(candidate: HashFormat, submission: Submission) -> bytes:
    """The longest beginning of the file's hash that the commitment contains. It is empty if that is too short."""
    digest = candidate.hash_of(submission.file) or b""
    commitment = as_bytes(submission.commitment)

    for length in range(len(digest), SHORTEST_HASH - 1, -1):
        if digest[:length] in commitment:
            return digest[:length]
    return b""


def is_reference(commitment: str | bytes) -> bool:
    """Whether a commitment looks like a hash or an address of the miner's work, rather than the work itself."""
    return bool(REFERENCE.search(as_bytes(commitment)))
