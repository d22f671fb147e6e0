#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kills `winnow run` of a population at random times, and checks its models; see README.md.

usage: bench/faults/killed_population.py PROGRAM [--seeds A..B] [--kills N]

Prints one row a seed. Exits with 1 if a sweep hangs, a stored model is lost or damaged, or
a result is not that of its model. The folder of such a seed is kept.
"""
import argparse
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

MEMBERS, EPOCHS, MODEL_BYTES, FINISH_S = 4, 8, 8_000_000, 120
# A model is the learning rate of each epoch so far, and weights that follow from them.
PROGRAM = f"""import json, os, sys, time, zlib
def model(rates):
    head = json.dumps(rates).encode()
    return head + b"\\n" + zlib.crc32(head).to_bytes(4, "big") * {MODEL_BYTES // 4}
if __name__ == "__main__":
    rates = json.loads(open("last.ckpt", "rb").readline()) if os.path.exists("last.ckpt") else []
    while len(rates) < int(os.environ["WINNOW_STOP_STEP"]):
        time.sleep(0.1)
        rates.append(float(sys.argv[1]))
        with open("last.ckpt", "wb") as file:
            file.write(model(rates))
        print(f"epoch={{len(rates)}} score={{sum(rates)}}", flush=True)
"""
SWEEP = f"""sweep: 1
name: pbt
command: [{sys.executable}, -S, train.py, "{{lr}}"]
objective: {{metric: score, goal: max}}
space: {{lr: {{float: [0.001, 0.1], scale: log}}}}
search: {{seed: %d}}
stop: {{pruner: pbt, population: {MEMBERS}, every: 2, max: {EPOCHS}, mutate: [lr]}}
run: {{checkpoint: auto, retry: {{lost: 100}}, resources: {{cpus: 0}}}}
keep_files: {{best: {MEMBERS}}}
"""
RUN = ["run", "pbt.yaml", "--slots", "2", "--http", "none"]


class Violation(Exception):
    pass


class Storm:
    def __init__(self, winnow: str, folder: Path) -> None:
        self.winnow, self.folder = winnow, folder
        self.stored: dict[int, int] = {}  # trial: the attempt whose model was seen stored
        self.models: dict[int, list[float]] = {}
        self.kills = self.fetched = 0
        self.program: dict[str, Any] = {"__name__": "train"}
        exec(PROGRAM, self.program)

    def ask(self, *words: str) -> bytes:
        done = subprocess.run([self.winnow, *words], cwd=self.folder, capture_output=True)
        if done.returncode != 0:
            raise Violation(f"{' '.join(words)}: {(done.stderr or done.stdout).decode()}")
        return done.stdout

    def trials(self) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = json.loads(self.ask("trials", "pbt", "-o", "json"))
        return rows

    def start(self) -> subprocess.Popen[bytes]:
        with open(self.folder.parent / "log", "a") as log:
            return subprocess.Popen([self.winnow, *RUN], cwd=self.folder, stdout=log, stderr=log)

    def fetch(self, file: dict[str, Any]) -> None:
        content = self.ask("artifacts", f"pbt/{file['trial']}", file["path"], "--to", "-")
        rates = json.loads(content.partition(b"\n")[0] or "[]")
        if content != self.program["model"](rates):
            raise Violation(f"the model of trial {file['trial']} is damaged")
        self.stored[file["trial"]], self.models[file["trial"]] = file["attempt"], rates
        self.fetched += 1

    def check_models(self) -> None:
        """Only a later attempt replaces a stored model, and only a replaced member loses it."""
        files = {file["trial"]: file
                 for file in json.loads(self.ask("artifacts", "pbt", "-o", "json"))
                 if file["path"].endswith("last.ckpt")}
        for trial in self.trials():
            number, file = trial["number"], files.get(trial["number"])
            is_replaced = trial["state"] == "pruned" and trial.get("phase") != "standby"
            if file and file["state"] == "here":
                self.fetch(file)
            elif (number in self.stored and not is_replaced
                  and (not file or file["attempt"] <= self.stored[number])):
                raise Violation(f"the stored model of trial {number} is lost")

    def kill_after(self, seconds: float) -> None:
        """Counts from the first trial's start, since the sweep must exist to be checked."""
        with self.start() as process:
            while process.poll() is None and not list(self.folder.glob(".winnow/checkpoints/*/*")):
                time.sleep(0.02)
            time.sleep(seconds)
            self.kills += process.poll() is None
            process.kill()
        self.check_models()

    def finish(self) -> None:
        with self.start() as process:
            try:
                process.wait(FINISH_S)
            except subprocess.TimeoutExpired:
                process.kill()
                raise Violation("the sweep hangs") from None
        self.models.clear()
        self.check_models()
        finished = [trial for trial in self.trials() if trial["state"] == "finished"]
        if len(finished) != MEMBERS:
            raise Violation(f"{len(finished)} of {MEMBERS} members finished")
        for trial in finished:
            rates = self.models.get(trial["number"], [])
            if (len(rates) != EPOCHS or sum(rates) != trial["value"]
                    or rates[-1] != trial["params"]["lr"]):
                raise Violation(f"trial {trial['number']} has {trial['value']}, its model {rates}")
        self.ask("backup", "../backup")


def run_seed(winnow: str, seed: int, kills: int) -> bool:
    root = Path(tempfile.mkdtemp(prefix="winnow-population-"))
    storm = Storm(winnow, root / "project")
    storm.folder.mkdir()
    (storm.folder / "train.py").write_text(PROGRAM)
    (storm.folder / "pbt.yaml").write_text(SWEEP % seed)
    chance = random.Random(seed)
    try:
        for _ in range(kills):
            storm.kill_after(chance.uniform(0.2, 1.0))
        storm.finish()
    except Violation as violation:
        print(f"seed {seed}: {violation}; see {root}", flush=True)
        return False
    print(f"seed {seed}: {storm.kills} kills, {storm.fetched} models fetched", flush=True)
    shutil.rmtree(root)
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("program")
    parser.add_argument("--seeds", default="1..20")
    parser.add_argument("--kills", type=int, default=6)
    args = parser.parse_args()
    first, _, last = args.seeds.partition("..")
    clean = [run_seed(os.path.abspath(args.program), seed, args.kills)
             for seed in range(int(first), int(last or first) + 1)]
    print(f"{sum(clean)} of {len(clean)} seeds are clean")
    return 0 if all(clean) else 1


if __name__ == "__main__":
    sys.exit(main())
