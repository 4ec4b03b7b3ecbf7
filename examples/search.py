"""A subnet that finds the book chapter matching a query, using SQLite's full-text search. See search.toml.

    search.py questions     prints the validator's test set: in each line a chapter, and a query that should find it
    search.py TOKENIZER     runs a miner: a chat-completions server, and `taonet miner` in front of it
"""

import json
import math
import random
import re
import sqlite3
import subprocess
import sys
import threading
from collections import Counter
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer

BOOK = Path(__file__).parent.parent / "docs" / "book"
PARAGRAPHS = [
    (page.stem, paragraph)
    for page in sorted(BOOK.glob("*.md"))
    for paragraph in page.read_text(encoding="utf-8").lower().split("\n\n")
    if paragraph[:1].isalpha()
]


def print_questions():
    """A query is five words of a paragraph without their endings, as people misremember them. Miners cannot look the
    queries up, because each start draws new ones."""
    for chapter, paragraph in PARAGRAPHS:
        words = sorted({re.sub("(s|ed|ing)$", "", word) for word in re.findall("[a-z]{5,}", paragraph)})
        if len(words) >= 5:
            print(chapter, *random.sample(words, 5))


def search(query):
    """Shares of belief by chapter, from the BM25 scores of the five best paragraphs."""
    any_word = " OR ".join(re.findall("[a-z]+", query.lower())[:32]) or "taonet"
    found = index.execute("SELECT chapter, rank FROM book WHERE text MATCH ? ORDER BY rank LIMIT 5", [any_word])
    found, shares = found.fetchall(), Counter()
    for chapter, rank in found:
        shares[chapter] += math.exp(found[0][1] - rank)
    return shares


class ChatCompletions(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        reply = json.dumps(search(request["messages"][-1]["content"]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"choices": [{"message": {"content": reply}}]}).encode())

    def log_message(self, *_):
        pass


if sys.argv[1] == "questions":
    print_questions()
else:
    index = sqlite3.connect(":memory:", check_same_thread=False)
    index.execute(f"CREATE VIRTUAL TABLE book USING fts5(chapter, text, tokenize={sys.argv[1]})")
    index.executemany("INSERT INTO book VALUES (?, ?)", PARAGRAPHS)
    # `HTTPServer` would look up this computer's name, which can take half a minute on macOS.
    server = TCPServer(("127.0.0.1", 0), ChatCompletions)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    endpoint = f"http://127.0.0.1:{server.server_address[1]}/v1"
    sys.exit(subprocess.call(["taonet", "miner", "--endpoint", endpoint, "--model", sys.argv[1]]))
