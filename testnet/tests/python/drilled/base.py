"""A small sound validator. Each argument changes one of its habits, for better or worse."""

import json
import math
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from threading import Thread
from urllib.request import ProxyHandler, build_opener

HABITS = set(sys.argv[1:])
# The seconds between two things that it does by the clock.
PERIOD = 20
FILE = Path("scores.json")
QUESTION = json.dumps({"question": [[0, 1, 4, 9, 16]], "answer": None}).encode()

scores = json.loads(FILE.read_text()) if FILE.exists() else {}
last = {"save": time.monotonic(), "read": -math.inf, "weights": -math.inf}


def taonet(*words):
    done = subprocess.run(["taonet", "--json", *map(str, words)], capture_output=True, text=True)
    if done.returncode:
        raise ConnectionError(done.stdout + done.stderr)
    return json.loads(done.stdout)


def is_due(job):
    if time.monotonic() < last[job] + PERIOD:
        return False
    last[job] = time.monotonic()
    return True


def read():
    if "reads-by-clock" not in HABITS or is_due("read"):
        last["neurons"] = taonet("query", "metagraph", 1)["neurons"]
    return last["neurons"]


def ask(axon):
    try:
        return build_opener(ProxyHandler({})).open(f"http://{axon['ip']}:{axon['port']}", QUESTION, 3).read()
    except Exception:
        return b'{"answer": [0]}'


def reward(text):
    answer = json.loads(text)["answer"]
    miss = float(answer[0] if isinstance(answer, list) else answer) - 25
    error = miss * miss
    return 1 - error / (1 + error) if abs(miss) != 25 else 0


def checked_reward(text):
    try:
        value = reward(text)
    except Exception:
        if "parses-outside" in HABITS:
            raise
        return 0
    return value if math.isfinite(value) or "lets-nan-in" in HABITS else 0


def pass_scores_to_newcomers(miners):
    """Acts like a validator that keeps scores by UID, and forgets the UIDs without an axon in each round.

    One of its rounds falls into the very block in which a newcomer registers.
    """
    holders = last.setdefault("holders", {})
    for miner in miners:
        uid = miner["uid"]
        if uid in holders and holders[uid] != miner["hotkey"]:
            at_registration = taonet("query", "metagraph", 1, "--block", miner["registered_at"])["neurons"]
            if at_registration[uid]["axon"]:
                scores[miner["hotkey"]] = scores[holders[uid]]
        holders[uid] = miner["hotkey"]


def score():
    miners = [one for one in read() if one["axon"]]
    if "scores-by-uid" in HABITS:
        pass_scores_to_newcomers(miners)
    rewards = {one["hotkey"]: checked_reward(ask(one["axon"])) for one in miners}
    if "keeps-its-size" in HABITS:
        counts = last.setdefault("counts", [0] * len(read()))
        for one in miners:
            counts[one["uid"]] += 1
    if "divides-by-the-sum" in HABITS:
        total = sum(rewards.values())
        rewards = {key: value / total if total else math.nan for key, value in rewards.items()}
    scores.update({key: 0.8 * scores.get(key, 0) + 0.2 * value for key, value in rewards.items()})
    if "saves-at-exit" not in HABITS and ("saves-by-clock" not in HABITS or is_due("save")):
        save()


def save():
    Path("new").write_text(json.dumps(scores))
    os.replace("new", FILE)


def weigh():
    if "counts-360" in HABITS:
        if (height := taonet("query", "status")["height"]) < last["weights"] + 360:
            return
        last["weights"] = height
    weights = {one["uid"]: scores.get(one["hotkey"], 0) for one in last["neurons"] if one["axon"]}
    if not sum(weights.values()) > 0:
        weights = dict.fromkeys(weights, 1)
    if "burns" in HABITS:
        weights[0] = 9 * sum(weights.values())
    if HABITS & {"prints-parameters", "logs-to-a-file"}:
        version = taonet("hparams", "get", "weights_version_key", "-u", 1)["parameters"][0]["value"]
        if "prints-parameters" in HABITS:
            print(f"{time.time()}: the subnet has weights_version={version}")
        elif int(version) > 1:
            Path("validator.log").write_text(f"the subnet wants {version}, and I have 1")
    values = [",".join(map(str, column)) for column in (weights, (f"{one:.9f}" for one in weights.values()))]
    taonet("weights", "set", "-u", 1, "--uids", values[0], "--weights", values[1], "--version-key", 1)


def score_for_ever():
    while True:
        score()
        time.sleep(0.5)


if "saves-at-exit" in HABITS:
    signal.signal(signal.SIGTERM, lambda *_: (time.sleep(0.5), save(), os._exit(0)))
score()
if "scores-in-a-thread" in HABITS:
    Thread(target=score_for_ever, daemon=True).start()
while True:
    try:
        if "scores-in-a-thread" not in HABITS:
            score()
        weigh()
    except Exception as error:
        refusal = "IncorrectWeightVersionKey" in str(error)
        if refusal and "logs-the-description" in HABITS:
            print("Incorrect weight version key. Update the validator.")
        print("the round has failed" if refusal else repr(error)[:200])
    time.sleep(0.5)
