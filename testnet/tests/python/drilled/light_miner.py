"""Answers the generated validator, and starts far faster than a miner that imports the SDK."""

import json
import os
import subprocess
from http.server import BaseHTTPRequestHandler
from math import comb
from socketserver import ThreadingTCPServer


class Request(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        question = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["question"]
        answer = [sum((-1) ** back * comb(5, back + 1) * one[-1 - back] for back in range(5)) for one in question]
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + json.dumps({"answer": answer}).encode())


ThreadingTCPServer.allow_reuse_address = True
port = os.environ["BT_AXON_PORT"]
with ThreadingTCPServer(("127.0.0.1", int(port)), Request) as server:
    subprocess.run(["taonet", "axon", "set", "1", "--ip", "127.0.0.1", "--port", port], check=True)
    server.serve_forever()
