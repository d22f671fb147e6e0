# SPDX-License-Identifier: Apache-2.0
"""Metrics read from files that trials write: tables, JSON, TensorBoard events."""

import os

from lab import Lab, equal, main, wait_for

HEAD = """sweep: 1
name: {name}
command: python3 train.py {{x}}
objective: {{metric: {metric}, goal: min}}
space: {{x: {{int: [1, 2]}}}}
search: {{sampler: grid}}
{more}
metrics:
  - {source}
"""


def sweep(lab, name, source, program, metric="loss", more=""):
    lab.write("train.py", program)
    return lab.write("sweep.yaml", HEAD.format(name=name, source=source, metric=metric,
                                               more=more))


def curve(lab, run, metric="loss"):
    return [(p["step"], p["value"]) for p in lab.json("metrics", run, metric)]


def table(lab):
    """One file that each trial writes anew; its last line has no newline."""
    program = """
import sys
with open("log.csv", "w") as f:
    f.write("epoch,loss\\n")
    for e in range(3):
        f.write(f"{e},{int(sys.argv[1]) * 10 - e}\\n")
    f.write("3,0.5")
"""
    lab.write("log.csv", "epoch,loss\n0,77\n1,77\n")
    lab.winnow("run", sweep(lab, "t", "{csv: log.csv}", program, more="run: {parallel: 1}"))
    equal(curve(lab, "last/0"), [(0, 10), (1, 9), (2, 8), (3, 0.5)])
    equal(curve(lab, "last/1"), [(0, 20), (1, 19), (2, 18), (3, 0.5)])


def also_printed(lab: Lab) -> None:
    """The file's curve replaces the printed one; other printed metrics stay."""
    program = """
with open("log.csv", "w") as f:
    f.write("loss\\n2.61\\n1.54\\n")
print("loss=2.6 acc=0.1\\nloss=1.5 acc=0.2")
"""
    lab.winnow("run", sweep(lab, "p", "output\n  - {csv: log.csv}", program))
    equal(curve(lab, "last/0"), [(0, 2.61), (1, 1.54)])
    equal(curve(lab, "last/0", "acc"), [(0, 0.1), (1, 0.2)])


def written_as_it_was(lab):
    """What a trial writes is its own, also if the one before it wrote the same."""
    program = "open('log.csv', 'w').write('epoch,loss\\n0,2\\n1,1\\n')\n"
    lab.winnow("run", sweep(lab, "w", "{csv: log.csv}", program, more="run: {parallel: 1}"))
    for number in (0, 1):
        equal(curve(lab, f"last/{number}"), [(0, 2), (1, 1)])


def appended(lab):
    """A table that all trials add their line to."""
    program = """
import sys
with open("results.csv", "a") as f:
    f.write(f"{sys.argv[1]},{int(sys.argv[1]) / 4}\\n")
"""
    lab.write("results.csv", "x,loss\n7,0\n")
    lab.winnow("run", sweep(lab, "a", "{file: results.csv}", program,
                            more="run: {parallel: 1}"))
    equal([t["value"] for t in lab.json("trials", "last")], [0.25, 0.5])


def many_lines_at_the_end(lab):
    """What was written right before the end is read to the last line."""
    program = """
import json, os, sys
with open(os.environ["WINNOW_TMP"] + "/metrics.jsonl", "w") as f:
    for step in range(20000):
        f.write(json.dumps({"step": step, "loss": step + int(sys.argv[1])}) + "\\n")
"""
    lab.winnow("run", sweep(lab, "m", "{file: $WINNOW_TMP/*.jsonl}", program))
    for number in (0, 1):
        points = curve(lab, f"last/{number}")
        equal(len(points), 20000)
        equal(points[-1], (19999, 19999 + number + 1))


EVENTS = """
import os, socket, struct, sys, time

def crc(data):
    value = 0xffffffff
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0x82f63b78 if value & 1 else 0)
    value ^= 0xffffffff
    return struct.pack("<I", ((value >> 15 | value << 17) + 0xa282ead8) & 0xffffffff)

def record(data):
    size = struct.pack("<Q", len(data))
    return size + crc(size) + data + crc(data)

def part(number, data):
    return bytes([number << 3 | 2, len(data)]) + data

def scalar(step, tag, value):
    value = part(1, tag.encode()) + b"\\x15" + struct.pack("<f", value)
    return record(b"\\x09" + struct.pack("<d", time.time()) + b"\\x10" + bytes([step])
                  + part(5, part(1, value)))

x = int(sys.argv[1])
for half in ("train", "val"):
    folder = f"runs/{half}"
    os.makedirs(folder, exist_ok=True)
    name = f"events.out.tfevents.{int(time.time())}.{socket.gethostname()}.{os.getpid()}.0"
    with open(os.path.join(folder, name), "wb") as f:
        f.write(record(part(3, b"brain.Event:2")))
        for step in range(4):
            f.write(scalar(step, "loss", x + step / 10))
            f.flush()
# The other trial writes into the same folder at the same time.
open(f"ready{x}", "w").close()
while not os.path.exists(f"ready{3 - x}"):
    time.sleep(0.01)
"""


def events(lab):
    lab.winnow("run", sweep(lab, "e", "{tensorboard: runs}", EVENTS, "val/loss",
                            more="run: {parallel: 2}"))
    for number in (0, 1):
        for half in ("train", "val"):
            equal(curve(lab, f"last/{number}", f"{half}/loss"),
                  [(s, number + 1 + s / 10) for s in range(4)])


def folders_of_runs(lab):
    """A folder that each run gets anew is no part of a metric's name."""
    for name in ("version_{x}", "PPO_{x}", "Dec23_12-45-0{x}_host"):
        program = EVENTS.replace("runs/{half}", "runs/" + name + "/{half}")
        lab.winnow("run", sweep(lab, name[:3], "{tensorboard: runs}", program, "val/loss",
                                more="run: {parallel: 2}"))
        for number in (0, 1):
            equal(curve(lab, f"last/{number}", "val/loss"),
                  [(s, number + 1 + s / 10) for s in range(4)], name)
        for x in (1, 2):
            os.remove(lab.path(f"ready{x}"))


def folder_of_a_choice(lab):
    """Neither is one that is named after the trial's value of a parameter."""
    program = EVENTS.replace("runs/{half}", "runs/with-{sys.argv[1]}/{half}").replace(
        "int(sys.argv[1])", "('adam', 'sgd').index(sys.argv[1]) + 1")
    path = sweep(lab, "choice", "{tensorboard: runs}", program, "val/loss")
    text = lab.read("sweep.yaml").replace("{int: [1, 2]}", "{choice: [adam, sgd]}")
    lab.write("sweep.yaml", text)
    lab.winnow("run", path)
    equal([t["value"] for t in lab.json("trials", "last")], [1.3, 2.3])


def written_by_a_child(lab):
    """Whose an event file is, when the program's child writes it."""
    program = ("import os\nif os.fork():\n    os.wait()\n    os._exit(0)\n" + EVENTS
               + "time.sleep(2)  # no training is shorter\n")
    lab.winnow("run", sweep(lab, "c", "{tensorboard: runs}", program, "val/loss",
                            more="run: {parallel: 2}"))
    for number in (0, 1):
        equal(curve(lab, f"last/{number}", "val/loss"),
              [(s, number + 1 + s / 10) for s in range(4)])


def after_many_runs(lab):
    """What hundreds of earlier runs left does not hide the new files."""
    program = """
import os
os.mkdir("logs/version_300")
with open("logs/version_300/metrics.csv", "w") as f:
    f.write("epoch,loss\\n0,0.5\\n")
"""
    for old in range(300):
        os.makedirs(lab.path(f"logs/version_{old}"))
        os.makedirs(lab.path(f"runs/old{old}"))
        lab.write(f"logs/version_{old}/metrics.csv", "epoch,loss\n0,7\n")
    path = sweep(lab, "old", "{csv: logs/version_*/metrics.csv}", program,
                 more="budget: {trials: 1}")
    lab.winnow("run", path)
    equal(curve(lab, "last/0"), [(0, 0.5)])
    alone = EVENTS.replace("while not", "while 0 and not")
    path = sweep(lab, "olds", "{tensorboard: runs}", alone, "val/loss",
                 more="budget: {trials: 1}")
    lab.winnow("run", path)
    equal(len(curve(lab, "last/0", "val/loss")), 4)


def in_turns(lab):
    """Trials that would write the same files do not run at once, and winnow says why."""
    program = """
import os, sys
number = len(os.listdir("logs"))
os.mkdir(f"logs/version_{number}")
open(f"running{sys.argv[1]}", "w").close()
assert not os.path.exists(f"running{3 - int(sys.argv[1])}")
with open(f"logs/version_{number}/metrics.csv", "w") as f:
    f.write(f"epoch,loss\\n0,9\\n1,{sys.argv[1]}\\n")
os.remove(f"running{sys.argv[1]}")
"""
    os.mkdir(lab.path("logs"))
    source = "{csv: logs/version_*/metrics.csv}"
    done = lab.winnow("run", sweep(lab, "turns", source, program, more="run: {parallel: 2}"),
                      "--slots", "2", "--cpus", "2")
    equal([t["value"] for t in lab.json("trials", "last")], [1, 2])
    assert "$WINNOW_TRIAL" in done.err and "logs/version_*/metrics.csv" in done.err, done


def two_agents(lab):
    """Agents that share a folder tell the files of their trials apart as one agent does."""
    program = """
import sys, time
with open("log.csv", "w", 1) as f:
    f.write("epoch,loss\\n")
    for e in range(5):
        f.write(f"{e},{int(sys.argv[1]) * 10 + e}\\n")
        time.sleep(0.2)
"""
    folder = "project: {package: false}"
    coordinator, endpoint = lab.coordinator()
    agents = [lab.agent(endpoint, name, "--slots", "1") for name in "ab"]
    for agent in agents:
        agent.wait_err("connected to")
    lab.winnow("submit", sweep(lab, "two", "{csv: log.csv}", program, more=folder), "-f")
    for number in (0, 1):
        equal(curve(lab, f"two/{number}"), [(e, number * 10 + 10 + e) for e in range(5)])
    wait_for("the reason", lambda: any("one after another" in a.err() for a in agents))
    lab.winnow("submit", sweep(lab, "runs", "{tensorboard: runs}",
                               EVENTS + "time.sleep(1)  # no training is shorter\n",
                               "val/loss", more=folder), "-f")
    for number in (0, 1):
        equal(curve(lab, f"runs/{number}", "val/loss"),
              [(s, number + 1 + s / 10) for s in range(4)])
    equal(len({t["agent"] for t in lab.json("trials", "runs")}), 2)


def folds(lab):
    """Folds that have a file each give their mean."""
    program = """
import os, sys
for fold in (1, 2, 6):
    os.makedirs(f"{sys.argv[1]}/fold{fold}")
    with open(f"{sys.argv[1]}/fold{fold}/log.csv", "w") as f:
        f.write(f"epoch,loss\\n1,9\\n2,{fold}\\n")
"""
    lab.winnow("run", sweep(lab, "f", "{csv: '$WINNOW_PARAM_X/fold*/log.csv'}", program))
    for number in (0, 1):
        equal(curve(lab, f"last/{number}"), [(1, 9), (2, 3)])


def a_file_an_epoch(lab):
    """Files that are found together are read in the order in which they were written."""
    program = """
import json
for epoch in range(12):
    with open(f"metrics_{epoch}.json", "w") as f:
        json.dump({"loss": epoch}, f)
"""
    lab.winnow("run", sweep(lab, "n", "{file: 'metrics_*.json'}", program,
                            more="budget: {trials: 1}"))
    equal(curve(lab, "last/0"), [(e, e) for e in range(12)])


def unreadable(lab):
    """A last value that cannot be read is no older one, and the log has the reason."""
    program = """
with open("log.csv", "w") as f:
    f.write("epoch,loss\\n1,9\\n2,diverged\\n")
"""
    lab.winnow("run", sweep(lab, "u", "{csv: log.csv}", program, more="run: {parallel: 1}"),
               status=1)
    equal([t["state"] for t in lab.json("trials", "last")], ["failed", "failed"])
    assert "winnow: log.csv: 'loss' counts as NaN" in lab.winnow("logs", "last/0").out


def stopped_early(lab):
    """A rule acts on a file's numbers as on those of stdout."""
    program = """
import time
with open("log-" + __import__("os").environ["WINNOW_TRIAL"] + ".csv", "w", 1) as f:
    f.write("step,loss\\n1,5\\n2,50\\n")
    time.sleep(600)
"""
    lab.winnow("run", sweep(lab, "s", "{csv: log-$WINNOW_TRIAL.csv}", program,
                            more="stop: {pruner: threshold, upper: 9}"))
    for trial in lab.json("trials", "last"):
        equal((trial["state"], trial["step"], trial["value"]), ("pruned", 2, 50))


def refused(lab):
    lab.fails("plan", sweep(lab, "r", "{csv: ../log.csv}", ""),
              says=["inside the trial's working directory"])


main(table, written_as_it_was, appended, many_lines_at_the_end, events, folders_of_runs,
     folder_of_a_choice, written_by_a_child, after_many_runs, in_turns, two_agents, folds,
     a_file_an_epoch, unreadable, stopped_early, refused, also_printed)
