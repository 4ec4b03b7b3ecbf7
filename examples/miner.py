"""A Python miner that replaces a built-in one. From the root of the repository:

    taonet up --run m1='python3 examples/miner.py'

Validators ask for the shortest round trip through some points:

    POST /forward  {"task": "tour", "netuid": 1, "round": 12, "challenge": [[3, 7], [40, 2], ...]}
    answer         {"method": "what people see", "answer": [3, 0, 2, ...]}

The answer is the order in which the points are visited. `taonet` is called without flags: it finds the node and the key
of this miner in the environment.
"""

import json
import math
import os
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

from btauth import Receiver, Refused

NETUID = os.environ["TAONET_NETUID"]
IP, PORT = os.environ.get("TAONET_LISTEN", "127.0.0.1:0").split(":")
MAX_BODY = 32 * 1024
permits = set()


def taonet(*words):
    done = subprocess.run(["taonet", "--json", *words], stdout=subprocess.PIPE, check=True)
    return json.loads(done.stdout)


def tour(points):
    """From each point to the nearest that is left; then legs that cross are untangled (2-opt)."""
    way, left = [0], set(range(1, len(points)))
    while left:
        way.append(min(left, key=lambda other: math.dist(points[way[-1]], points[other])))
        left.remove(way[-1])
    far = [[math.dist(a, b) for b in points] for a in points]
    better = True
    while better:
        better = False
        for i in range(1, len(way) - 1):
            for j in range(i + 1, len(way)):
                a, b, c, d = way[i - 1], way[i], way[j], way[(j + 1) % len(way)]
                if far[a][c] + far[b][d] < far[a][b] + far[c][d] - 1e-6:
                    way[i : j + 1] = reversed(way[i : j + 1])
                    better = True
    return way


class Axon(BaseHTTPRequestHandler):
    timeout = 5

    def do_POST(self):
        length = int(self.headers.get("Content-Length", 0))
        if not 0 <= length <= MAX_BODY:
            return self.say(413, {"error": "too_long", "message": f"send at most {MAX_BODY} bytes"})
        body = self.rfile.read(length)
        try:
            sender = receiver.sender(self.command, self.path, self.headers, body)
        except Refused as why:
            return self.say(401, {"error": "not_proven", "message": str(why)})
        if sender not in permits:
            return self.say(403, {"error": "no_permit", "message": "only validators with a permit may ask"})
        try:
            question = json.loads(body)
            answer = tour(question["challenge"]) if question["task"] == "tour" else None
        except (ValueError, TypeError, LookupError):
            answer = None
        if answer is None:
            return self.say(400, {"error": "bad_question", "message": "this miner plans round trips"})
        self.say(200, {"method": "python", "answer": answer})

    def say(self, status, answer):
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


def follow():
    """Learns who may ask, and publishes where this miner listens; also after the chain went back to a checkpoint."""
    global permits
    neurons = taonet("query", "metagraph", NETUID)["neurons"]
    permits = {neuron["hotkey"] for neuron in neurons if neuron["validator_permit"]}
    me = next(neuron for neuron in neurons if neuron["hotkey"] == receiver.me)
    if not me["axon"] or (me["axon"]["ip"], me["axon"]["port"]) != server.server_address:
        taonet("axon", "set", NETUID, "--ip", IP, "--port", str(server.server_address[1]))
        print(f"serving on port {server.server_address[1]}", flush=True)


receiver = Receiver(taonet("query", "account")["account"])
# `HTTPServer` would look up this computer's name, which can take half a minute on macOS.
ThreadingTCPServer.allow_reuse_address = ThreadingTCPServer.daemon_threads = True
server = ThreadingTCPServer((IP, int(PORT)), Axon)
threading.Thread(target=server.serve_forever, daemon=True).start()
while True:
    try:
        follow()
    except subprocess.CalledProcessError as error:
        print(f"no answer from the node, trying again: {error}", flush=True)
    time.sleep(1)
