# SPDX-License-Identifier: Apache-2.0
"""Programs that know nothing of winnow continue from their own checkpoints."""
import contextlib
import glob
import json
import os
import re
import signal
from pathlib import Path

from lab import equal, main, wait_for
from mock_pool import pool_program

RUN = ("run", "p/s.yaml", "--http", "none")
CURVE = [9, 3, 5, 6, 7, 8]
# It prints, and then saves in place. At the point HOLD it waits or fails, once.
TRAIN = """import contextlib, glob, json, os, signal, sys, time
def hold(point):
    if point == HOLD and not os.path.exists(TOP + "/held"):
        open(TOP + "/held", "w").close()
        if point.startswith("after"):
            sys.exit(1)
        time.sleep(600)
def save(path):
    with open(path, "w") as file:
        print(" " * 2**21, file=file, flush=True)
        hold(f"{os.path.basename(path)} {state['epoch']}")
        json.dump(state, file)
def await_snapshot():
    pattern = os.environ["WINNOW_CHECKPOINT_DIR"] + ".files/save-*[0-9]/**/last.pt"
    while is_slow or not os.path.exists(TOP + "/held"):
        with contextlib.suppress(FileNotFoundError):
            if any(os.path.samefile(f, last) for f in glob.glob(pattern, recursive=True)):
                return
        time.sleep(0.05)
out, source, saves_often, saves_first = "out", "out/last.pt", True, False
is_slow, report = False, "epoch={} loss={}"
%s
last = out + "/last.pt"
state = {"epoch": 0, "best": 99, "directory": os.getcwd()}
if source and os.path.exists(source):
    state = json.load(open(source))
    if saves_often and int(open(out + "/epoch").read()) != state["epoch"]:
        print("mixed", file=open(TOP + "/trained", "a"))
else:
    os.makedirs(out + "/empty", exist_ok=True)
    if os.path.exists("given"):
        os.remove("given")
for epoch in range(state["epoch"] + 1, 7):
    if epoch == 4 and ".pt" in HOLD:
        await_snapshot()
    hold(f"epoch {epoch}")
    if is_slow and epoch == 2 and not os.path.exists(TOP + "/held"):
        time.sleep(5)  # so that the save does not belong to the last report
    loss = CURVE[epoch - 1]
    for path in TOP + "/trained", "appended":
        print(epoch, file=open(path, "a"))
    state["epoch"] = epoch
    if saves_first:
        save(last)
        await_snapshot()
        time.sleep(2.5 * (is_slow and epoch == 2))
        hold(f"evaluation {epoch}")
    print(report.format(epoch, loss), flush=True)
    hold(f"after report {epoch}")
    if loss < state["best"]:
        state["best"] = loss
        save("best.pt")
    if saves_often:
        save(last)
        hold(f"after last.pt {epoch}")
        print(epoch, file=open(out + "/epoch", "w"))
assert state["directory"] == os.getcwd() and not os.path.exists("given")
assert os.path.isdir(out + "/empty") and open("appended").read().split() == list("123456")
"""
SLOW = "saves_often, saves_first, is_slow = False, True, True"
# The program's set-up, and keys of `run`.
PROGRAMS = {
    "by itself": ("", {}),
    "by option": ("source = sys.argv[1:] and sys.argv[2]",
                  {"resume": "--resume {latest_checkpoint}"}),
    "in its directory": ("out = os.environ['WINNOW_CHECKPOINT_DIR']; source = out + '/last.pt'",
                         {"checkpoint": "local"}),
    "in artifacts": ("out = os.environ['WINNOW_ARTIFACTS']; source = out + '/last.pt'", {}),
    "above": ("out = '../out'; source = out + '/last.pt'", {}),
    "on a signal": ("saves_often = False; signal.signal(signal.SIGUSR1, lambda *_: save(last))",
                    {"save_signal": "SIGUSR1"}),
    "before evaluating": ("saves_often, saves_first = False, True", {}),
    "slowly before evaluating": (SLOW, {}),
    "without steps": (SLOW + "; report = 'loss={1}'", {}),
    "with an open log": ("log = open('results.txt', 'w')", {}),
    "never": ("source = None", {}),
    "refuses": ("os.mkdir(out); print('{}', file=open(out + '/args.json', 'w'))", {}),
}


def write_project(lab, program, hold, setup="", **keys):
    code, run = PROGRAMS[program]
    lab.write("p/given", "")
    lab.write("p/train.py", f"TOP, HOLD, CURVE = {lab.folder!r}, {hold!r}, {CURVE}\n"
              + TRAIN % f"{code}\n{setup}")
    lab.write("p/s.yaml", json.dumps({
        "sweep": 1, "name": "s", "command": "python3 train.py", "space": {"x": {"choice": [1]}},
        "objective": {"metric": "loss", "read": "best"}, "search": {"sampler": "grid"},
        "project": {"freeze": True}, "run": {"checkpoint": "auto", **run}, **keys}))


def curve(lab):
    return [point["value"] for point in lab.json("metrics", "s/0", "loss")]


def start(lab, *options, unreported=0):
    run = lab.start(*RUN, *options)
    wait_for("the program", lambda: os.path.exists(lab.path("held")))
    reports = len(lab.lines("trained")) - unreported
    wait_for("its reports", lambda: reports == 0 or (
        lab.json("show", "s/0").get("metrics", {}).get("loss") and len(curve(lab)) == reports))
    return run


def signal_family(pid, number):
    family = [pid]
    for member in family:
        with contextlib.suppress(OSError):
            os.kill(member, signal.SIGSTOP)
            for children in Path(f"/proc/{member}/task").glob("*/children"):
                family += map(int, children.read_text().split())
    for sent in number, signal.SIGCONT:
        for member in family:
            with contextlib.suppress(OSError):
                os.kill(member, sent)


def check_result(lab):
    assert "winnow.files.discarded" not in lab.json("show", "s/0")["tags"]
    equal((lab.json("show", "s/0")["value"], curve(lab)), (3, CURVE))
    model = lab.winnow("artifacts", "s/best", "winnow-files/best.pt", "--to", "-").out
    equal(json.loads(model)["epoch"], 2)
    equal(glob.glob(f"{lab.home}/**/*.files", recursive=True), [])


def interruption(program, hold, event, trained, says=""):
    def test(lab):
        write_project(lab, program, hold)
        run = start(lab, unreported=hold.startswith("evaluation"))
        if event == "crash":
            signal_family(run.pid, signal.SIGKILL)
        else:
            run.signal(signal.SIGTERM)
        run.wait()
        result = lab.winnow(*RUN)
        assert says in result.err, result
        epochs = "".join(lab.lines("trained"))
        assert re.fullmatch(trained, epochs), epochs
        check_result(lab)
    test.__name__ = f"{program}, {event} at {hold}"
    return test


def preempted_during_a_save(lab):
    write_project(lab, "by option", "last.pt 4")
    os.chmod(lab.write("pool", pool_program()), 0o755)
    run = start(lab, "--pool", lab.path("pool"), "--max-jobs", "1", "--listen", "tcp://127.0.0.1:*")
    signal_family(int(Path(glob.glob(lab.path("*.pid"))[0]).read_text()), signal.SIGTERM)
    run.wait()
    equal("".join(lab.lines("trained")), "1234456")
    check_result(lab)


def another_fault_costs_no_checkpoint(lab):
    write_project(lab, "in its directory", "epoch 4", "assert not os.path.exists(TOP + '/broken')")
    start(lab).end()
    lab.write("broken", "")
    lab.winnow(*RUN, status=1)
    os.remove(lab.path("broken"))
    lab.winnow("retry", "s")
    lab.winnow(*RUN)
    equal("".join(lab.lines("trained")), "123456")
    check_result(lab)


def only_the_user_discards_a_checkpoint(lab):
    write_project(lab, "refuses", "epoch 4")
    start(lab).end()
    assert "retry --clean" in " ".join(lab.winnow(*RUN, status=1).err.split())
    equal("".join(lab.lines("trained")), "123")
    lab.winnow("retry", "s", "--clean")
    lab.winnow(*RUN)
    equal("".join(lab.lines("trained")), "123123456")
    check_result(lab)


def failure_between_two_files(lab):
    write_project(lab, "by itself", "after last.pt 4",
                  "open('stale', 'w').close()\nif os.path.exists(source): os.remove('stale')",
                  run={"checkpoint": "auto", "retry": {"failed": 1}})
    lab.winnow(*RUN)
    equal("".join(lab.lines("trained")), "1234456")
    check_result(lab)
    assert "stale" not in lab.winnow("artifacts", "s/best").out


# The kernel sends SIGKILL as soon as the call has created, truncated or replaced the file.
DIES_IN_OPEN = """import ctypes, fcntl, os, signal, stat, sys
call, kind = sys.argv[1:]
top = os.path.join(os.environ["WINNOW_CHECKPOINT_DIR"], call + kind)
path = top + "/last.pt"
os.mkdir(top)
if kind != "new":
    with open(path, "w") as file:
        file.write("complete")
if kind == "linked":
    os.link(path, top + ".pt")
if os.fork() == 0:
    watched = os.open(top, os.O_RDONLY)
    fcntl.fcntl(watched, fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(watched, fcntl.F_NOTIFY, {"new": fcntl.DN_CREATE, "old": fcntl.DN_MODIFY,
                                          "linked": fcntl.DN_RENAME}[kind])
    open(path, "w") if call == "open" else ctypes.CDLL(None).fopen(path.encode(), b"w")
    os._exit(0)
assert os.wait()[1] == signal.SIGKILL
assert os.path.getsize(path) == 0 and os.stat(path).st_mode & stat.S_ISVTX
with open(path, "w") as file:
    file.write("complete")
os.symlink(path, top + "/link")
try:
    os.open(top + "/link", os.O_WRONLY | os.O_TRUNC | os.O_NOFOLLOW)
except OSError:
    assert not os.stat(path).st_mode & stat.S_ISVTX
    print("loss=1")
"""


def death_inside_open_leaves_the_mark(lab):
    write_project(lab, "by itself", "", command="python3 train.py {call} {kind}",
                  space={"call": ["open", "fopen"], "kind": ["new", "old", "linked"]})
    lab.write("p/train.py", DIES_IN_OPEN)
    lab.winnow(*RUN)
    equal([trial["state"] for trial in lab.json("trials", "s")], ["finished"] * 6)


def failure_before_the_best_model(lab):
    write_project(lab, "slowly before evaluating", "after report 2",
                  run={"checkpoint": "auto", "retry": {"failed": 1}})
    lab.winnow(*RUN)
    equal("".join(lab.lines("trained")), "1223456")
    check_result(lab)


def pruning_waits_for_the_save(lab):
    write_project(lab, "by itself", "", stop={"pruner": "patience", "patience": 1}, run={})
    lab.write("p/train.py", """import time
print("epoch=1 loss=1", flush=True)
with open("model.pt", "w") as file:
    print("epoch=2 loss=2\\nepoch=3 loss=3", flush=True)
    time.sleep(2)
    file.write("complete")
time.sleep(600)
""")
    lab.winnow(*RUN)
    equal(lab.winnow("artifacts", "s/best", "winnow-files/model.pt", "--to", "-").out, "complete")


# Its metrics are only in a table. At HOLD it waits, once.
ON_SCRATCH = """import argparse, csv, os, time
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.add_argument("--output_dir", default="out")
%s
args = parser.parse_args()
os.makedirs(args.output_dir, exist_ok=True)
last = args.output_dir + "/last.pt"
done = %s
with open(os.path.join(args.output_dir, "metrics.csv"), "a", buffering=1) as table:
    if not done:
        csv.writer(table).writerow(["epoch", "loss"])
    for epoch in range(done + 1, 7):
        csv.writer(table).writerow([epoch, CURVE[epoch - 1]])
        print(epoch, file=open(TOP + "/trained", "a"))
        if epoch > 1:
            with open(last, "w") as file:
                file.write(str(epoch))
        if epoch == HOLD and not os.path.exists(TOP + "/held"):
            open(TOP + "/held", "w").close()
            time.sleep(600)
print(args.lr, file=open("plot.txt", "w"))
"""
RESUMES = ('parser.add_argument("--resume", action="store_true")',
           "int(open(last).read()) if args.resume else 0")


def init_on_scratch(lab, resuming, hold):
    lab.write("p/train.py", f"TOP, HOLD, CURVE = {lab.folder!r}, {hold}, {CURVE}\n"
              + ON_SCRATCH % resuming)
    init = lab.start("init", "--yes", "--name", "s", "--minimize", "loss", "-o", "s.yaml",
                     "python3", "train.py", "--lr", "0.1,0.2", "--output_dir",
                     lab.path("scratch/runs"), within=("env", "-C", lab.path("p")))
    equal(init.wait(), 0, init.err())


def output_on_scratch(hold, trained):
    def test(lab):
        init_on_scratch(lab, RESUMES, hold)
        start(lab, "--slots", "1").end()
        result = lab.winnow(*RUN, "--slots", "1")
        equal(("".join(lab.lines("trained")), curve(lab)), (trained + "123456", CURVE))
        assert "earlier files" not in result.err and "checkpoint" not in result.err, result
        sweep = lab.path("scratch/runs", lab.json("show", "s")["id"])
        equal(sorted(os.listdir(sweep)), ["0", "0.spared", "1", "1.spared"])
        assert f"{sweep}/0\n" in result.err + result.out, result
        equal(lab.json("best", "s")["output_dir"], sweep + "/0")
        stored = lab.winnow("artifacts", "s/best").out
        assert "plot.txt" in stored and "last.pt" not in stored, stored
        lab.winnow("rm", "s")
        equal(len(lab.lines(f"{sweep}/0/runs/metrics.csv")), 7)
    test.__name__ = f"output on scratch, stop at epoch {hold}"
    return test


def output_on_scratch_without_resuming(lab):
    init_on_scratch(lab, ("", "0"), None)
    lab.winnow(*RUN)
    equal(curve(lab), CURVE)


main(output_on_scratch(4, "123456"), output_on_scratch(1, "1123456"),
     output_on_scratch_without_resuming, death_inside_open_leaves_the_mark,
     interruption("by itself", "epoch 4", "stop", "123456"),
     interruption("by itself", "last.pt 4", "crash", "1234456"),
     interruption("by option", "epoch 4", "stop", "123456"),
     interruption("in its directory", "last.pt 4", "crash", "1234456"),
     interruption("in artifacts", "last.pt 4", "crash", "1234456"),
     interruption("above", "epoch 4", "stop", "123456"),
     interruption("on a signal", "epoch 4", "stop", "123456"),
     interruption("before evaluating", "evaluation 4", "stop", "123456?456"),
     interruption("before evaluating", "evaluation 6", "crash", "1234566"),
     interruption("slowly before evaluating", "evaluation 1", "stop", "123?123456"),
     interruption("slowly before evaluating", "best.pt 2", "crash", "1223456"),
     interruption("without steps", "evaluation 2", "stop", "1234?23456"),
     interruption("with an open log", "epoch 4", "stop", "123456"),
     failure_between_two_files, failure_before_the_best_model,
     interruption("never", "epoch 4", "stop", "12312.*123456",
                  "did not continue from its earlier files"),
     interruption("refuses", "epoch 1", "stop", "123456", "starts without them"),
     only_the_user_discards_a_checkpoint,
     preempted_during_a_save, pruning_waits_for_the_save, another_fault_costs_no_checkpoint)
