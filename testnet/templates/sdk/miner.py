"""The miner. Replace `forward` and `lazy`; the rest serves them to validators."""

import json
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import IPv4Address
from math import comb
from operator import mul
from socketserver import TCPServer
from threading import Thread
from typing import Any

import bittensor as bt

from chain import MAX_BODY, log, option, options, start


def forward(question: list[list[int]], degree: int = 4) -> list[int]:
    """The next number of each series. It is right for series up to this degree."""
    factors = [(-1) ** back * comb(degree + 1, back + 1) for back in range(degree + 1)]
    return [sum(map(mul, factors, reversed(series))) for series in question]


def lazy(question: list[list[int]]) -> list[int]:
    """A worse miner, with which the tests compare `forward`. It gets half of the series right."""
    return forward(question, degree=2)


class Axon(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, address: tuple[str, int], hotkey: str, answer: Callable[[Any], object], key_type: str) -> None:
        super().__init__(address, Request)
        self.answer, self.started_ns = answer, time.time_ns()
        self.validators: set[str] = set()
        self.checks: dict[str, Any] = {"method": "POST", "self_hotkey_ss58": hotkey}
        self.checks["expected_crypto_type"] = bt.wallets.parse_crypto_type(key_type)

    def server_bind(self) -> None:
        """`HTTPServer` would also look up this computer's name, which can take half a minute."""
        TCPServer.server_bind(self)


class Request(BaseHTTPRequestHandler):
    server: Axon
    timeout = 5

    def do_POST(self) -> None:
        status, text = self.reply()
        if status != 200:
            log.warning("refused %s: %s", self.client_address[0], text)
            text = json.dumps({"error": text})
        body = text.encode()
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def reply(self) -> tuple[int, str]:
        """The status, and the answer as JSON or the reason for a refusal."""
        axon, length = self.server, self.headers.get("Content-Length", "")
        if not length.isdecimal() or float(length) > MAX_BODY:
            return 413, f"send a Content-Length of at most {MAX_BODY}"
        headers, body = dict(self.headers), self.rfile.read(int(length))
        try:
            # The request must be signed for this hotkey, at most ten seconds old, and not seen before.
            caller = bt.http_auth.verify(headers, body, path=self.path, **axon.checks)
        except bt.http_auth.AuthError as error:
            return 401, str(error)
        if caller.nonce_ns < axon.started_ns:
            return 401, "the request was signed before this miner started, so it may be a replay"
        if caller.hotkey_ss58 not in axon.validators:
            return 403, "a validator permit and enough stake are required"
        try:
            return 200, json.dumps({"answer": axon.answer(json.loads(body)["question"])})
        except Exception:
            log.exception("no answer for %s", caller.hotkey_ss58)
            return 500, "the miner failed to answer this question"


def main() -> None:
    parser = options("Run a miner for my-subnet.")
    option(parser, "--ip --axon.ip", "BT_AXON_IP", "0.0.0.0", help="the address to listen on")
    option(parser, "--port --axon.port", "BT_AXON_PORT", 8091, type=int, help="the port to listen on")
    option(parser, "--external-ip --axon.external_ip", "BT_AXON_EXTERNAL_IP", type=IPv4Address, help="the public IP")
    option(parser, "--external-port --axon.external_port", "BT_AXON_EXTERNAL_PORT", 0, type=int, help="if not --port")
    parser.add_argument("--key-type", default="sr25519", choices=["sr25519", "ed25519"], help="of validators' keys")
    parser.add_argument("--min-stake", type=float, default=1000, help="the minimum validator stake weight")
    parser.add_argument("--lazy", action="store_true", help="answer with the `lazy` function (for testing)")
    args = parser.parse_args()
    chain = start(args)
    axon = Axon((args.ip, args.port), chain.hotkey, lazy if args.lazy else forward, args.key_type)
    ip, port = str(args.external_ip), args.external_port or axon.server_address[1]
    serving = Thread(target=axon.serve_forever, daemon=True)

    def step() -> None:
        metagraph, me = chain.read()
        # While permits are available, any stake gets one, so a rival miner could have its own questions answered.
        staked = {one.hotkey for one in metagraph.validators if one.total_stake.rao >= args.min_stake * 1e9}
        axon.validators = staked | {metagraph.owner_hotkey}
        # After a restart, requests wait until the validators are known.
        if not serving.is_alive():
            serving.start()
        if me.axon != f"{ip}:{port}":
            chain.send(bt.ServeAxon(netuid=chain.netuid, ip=ip, port=port))

    chain.follow(step)


if __name__ == "__main__":
    main()
