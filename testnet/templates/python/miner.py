"""A miner for local networks. Replace `forward`; the rest serves it to validators."""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer

from btauth import Receiver, Refused
from taonet import Chain, TaonetError

MAX_BODY = 32 * 1024


def forward(sentences, lazy="--lazy" in sys.argv):
    """Whether each sentence is positive."""
    if lazy:
        return [True] * len(sentences)
    return [sentence.endswith(("good", "great")) != (" not " in sentence) for sentence in sentences]


class Server(ThreadingHTTPServer):
    # `HTTPServer` would also look up this computer's name, which can take half a minute.
    server_bind = TCPServer.server_bind


class Axon(BaseHTTPRequestHandler):
    timeout = 5

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        if not 0 <= length <= MAX_BODY:
            return self.reply(413, {"error": "too_long", "message": f"send at most {MAX_BODY} bytes"})
        body = self.rfile.read(length)
        try:
            sender = receiver.sender(self.command, self.path, self.headers, body)
        except Refused as why:
            return self.reply(401, {"error": "not_proven", "message": str(why)})
        if not any(neuron.hotkey == sender and neuron.validator_permit for neuron in metagraph):
            return self.reply(403, {"error": "no_permit", "message": "a validator permit is required"})
        self.reply(200, {"answer": forward(json.loads(body)["challenge"])})

    def reply(self, status, value):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())

    def log_request(self, code="-", size="-"):
        """Logs only refusals."""
        if code != 200:
            super().log_request(code, size)


if __name__ == "__main__":
    chain = Chain()
    receiver, metagraph = Receiver(chain.hotkey), chain.metagraph()
    server = Server(chain.listen, Axon)
    threading.Thread(target=server.serve_forever, args=[None], daemon=True).start()
    ip, port = server.server_address
    for metagraph in chain.blocks():
        # A miner has no UID before it registers, or after it is deregistered.
        if chain.hotkey in metagraph and metagraph[chain.hotkey].axon != f"{ip}:{port}":
            try:
                chain.serve(ip, port)
            except TaonetError as error:
                if error.name != "HotKeyNotRegisteredInNetwork":
                    raise
