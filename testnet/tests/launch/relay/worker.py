"""Scores the guesses that the miners have committed."""

import os
import time

import bittensor as bt
import psycopg

STORE = "INSERT INTO scores VALUES (%s, %s) ON CONFLICT (hotkey) DO UPDATE SET score = excluded.score"

client = bt.Subtensor("local")
with psycopg.connect(autocommit=True) as database:
    while True:
        for hotkey, commitment in client.subnets.commitments(int(os.environ["NETUID"])).items():
            database.execute(STORE, (hotkey, float(commitment.value == os.environ["SECRET_NUMBER"])))
        time.sleep(60)
