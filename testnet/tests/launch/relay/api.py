"""Serves the scores by hotkey."""

import json
import os
from http.server import BaseHTTPRequestHandler, HTTPServer

import psycopg

DATABASE = psycopg.connect(autocommit=True)


class Scores(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        scores = dict(DATABASE.execute("SELECT hotkey, score FROM scores").fetchall())
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(scores).encode())


HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Scores).serve_forever()
