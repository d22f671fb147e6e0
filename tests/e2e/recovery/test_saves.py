# SPDX-License-Identifier: Apache-2.0
"""The engine of agent/saves/ with real files. tests/sim/saves/ has its other cases."""
import json

from lab import equal, main

HEAD = """import glob, json, os, signal, sys, time
def note(text):
    print(text, file=open(TOP + "/done", "a"))
def crash():
    os.kill(os.getpid(), signal.SIGKILL)
def save_until_snapshot(name):
    while not glob.glob(os.environ["WINNOW_CHECKPOINT_DIR"] + f".files/save-*[0-9]/**/{name}",
                        recursive=True):
        os.utime(name)
        time.sleep(1.2)
is_first = os.environ["WINNOW_ATTEMPT"] == "1"
"""
RETRIES = {"failed": 2, "oom": 2, "backoff": "0s"}


def run(lab, program, status=0, values=(1,), metrics=("output",), **keys):
    lab.write("p/train.py", f"TOP = {lab.folder!r}\n" + HEAD + program)
    lab.write("p/s.yaml", json.dumps({
        "sweep": 1, "name": "s", "command": "python3 train.py {x}", "objective": {"metric": "loss"},
        "space": {"x": {"choice": values}}, "search": {"sampler": "grid"}, "metrics": metrics,
        "run": {"checkpoint": "auto", **keys}}))
    result = lab.winnow("run", "p/s.yaml", "--slots", "1", "--http", "none", status=status)
    return " ".join((result.out + result.err).split())


def stored(lab):
    return {file["path"]: file["size"] for file in lab.json("artifacts", "s/0")}


def evaluation_repeats_no_item(lab):
    """Its second failure comes after new items, so it is not one to start."""
    printed = run(lab, """
if is_first:
    open("judge.pt", "w").close()
done = len(open("results.jsonl").readlines()) if "--resume" in sys.argv else 0
for item in range(done, 6):
    note(item)
    print(item, file=open("results.jsonl", "a"))
    assert item not in (1, 3)
print("loss=1")
""", resume="--resume", retry=RETRIES)
    equal(lab.lines("done"), list("012345"))
    assert "twice" not in printed, printed


def evaluation_that_cannot_resume_gets_a_warning(lab):
    printed = run(lab, """
for item in range(6):
    print(item, file=open("results.jsonl", "a"))
    assert item < 3 or not is_first
print(f"loss={len(open('results.jsonl').readlines())}")
""", retry=RETRIES)
    assert "its value may count them twice" in printed, printed


def training_without_a_checkpoint_starts_clean(lab):
    run(lab, """
directory = f"version_{len(glob.glob('version_*'))}"
os.mkdir(directory)
for epoch in range(1, 4):
    print("loss\\n" * (epoch == 1) + str(epoch), file=open(directory + "/metrics.csv", "a"))
    assert epoch < 2 or not is_first
""", metrics=[{"csv": "version_0/metrics.csv"}], resume="--resume", retry=RETRIES)
    equal([point["value"] for point in lab.json("metrics", "s/0", "loss")], [1, 2, 3])
    equal(lab.json("show", "s/0")["attempts"], 2)


def earlier_log_does_not_keep_a_program_from_running(lab):
    printed = run(lab, """
if os.path.exists("train.log"):
    sys.exit(0)
print("started", file=open("train.log", "w"))
assert not is_first
print("loss=1")
""", retry=RETRIES)
    assert "best trial 0: 1" in printed and "earlier files" not in printed, printed


def open_history_costs_no_checkpoint(lab):
    printed = run(lab, """
history = open("history.h5", "a" if os.path.exists("history.h5") else "w")
for epoch in range(len(glob.glob("*.pt")) + 1, 5):
    note(epoch)
    print(epoch, file=history, flush=True)
    print(f"epoch={epoch} loss={1 / epoch}", flush=True)
    open(f"{epoch}.pt", "w").close()
    if epoch == 2:
        save_until_snapshot("2.pt")
    if epoch == 3:
        crash()
assert open("history.h5").read().split() == list("1234")
""", retry=RETRIES)
    equal(lab.lines("done"), list("1234"))
    assert "discarded" not in printed, printed


CUT = """
def save(text):
    with open("last.ckpt", "w") as file:
        print(text, end="", file=file, flush=True)
        if text == "cut":
            crash()
print("epoch=1 loss=1", flush=True)
"""


def failed_trial_stores_its_complete_save(lab):
    printed = run(lab, CUT + "save('complete'); save_until_snapshot('last.ckpt'); save('cut')", 1)
    equal(stored(lab), {"winnow-files/last.ckpt": len("complete")})
    equal(printed.count("trial 0 ended during a save, which is discarded"), 1)


def only_save_is_stored_as_cut(lab):
    run(lab, CUT + "save('cut')", 1)
    equal(stored(lab), {"winnow-files/last.ckpt.cut": len("cut")})


def trials_with_a_path_do_not_share_files(lab):
    lab.write("disk/exists", "")
    run(lab, """
note(os.path.exists("last.ckpt"))
open("last.ckpt", "w").close()
print("loss=1")
""", values=(1, 2), checkpoint={"path": lab.path("disk")})
    equal(lab.lines("done"), ["False", "False"])


main(evaluation_repeats_no_item, evaluation_that_cannot_resume_gets_a_warning,
     training_without_a_checkpoint_starts_clean, earlier_log_does_not_keep_a_program_from_running,
     open_history_costs_no_checkpoint, failed_trial_stores_its_complete_save,
     only_save_is_stored_as_cut, trials_with_a_path_do_not_share_files)
