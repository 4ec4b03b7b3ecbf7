"""A miner of SDK 11 in the place of a built-in one. docs/book/any-language.md says what it is asked.

Its argument is the validators' type of key. The default is that of the built-in ones.
"""

import json
import math
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from inspect import signature

import bittensor as bt

wallet = bt.Wallet(os.environ["BT_WALLET"], path=os.environ["BT_WALLET_PATH"])
checks = {"method": "POST", "self_hotkey_ss58": wallet.hotkey.ss58_address}
# SDK 11.3.0 takes the sender's type of key from the request. SDK 11.3.11 must be told.
if "expected_crypto_type" in signature(bt.http_auth.verify).parameters:
    checks["expected_crypto_type"] = bt.wallets.parse_crypto_type(sys.argv[1] if sys.argv[1:] else "ed25519")


def tour(points):
    """From each point to the nearest that is left."""
    way, left = [0], set(range(1, len(points)))
    while left:
        way.append(min(left, key=lambda other: math.dist(points[way[-1]], points[other])))
        left.remove(way[-1])
    return way


class Axon(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        try:
            bt.http_auth.verify(self.headers, body, path=self.path, **checks)
            status, answer = 200, {"method": "sdk", "answer": tour(json.loads(body)["challenge"])}
        except bt.http_auth.AuthError as error:
            status, answer = 401, {"error": "not_proven", "message": str(error)}
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


server = ThreadingHTTPServer(("127.0.0.1", int(os.environ["BT_AXON_PORT"])), Axon)
axon = bt.ServeAxon(netuid=int(os.environ["NETUID"]), ip="127.0.0.1", port=server.server_port)
bt.Subtensor("local").execute(axon, wallet).raise_for_failure()
server.serve_forever()
