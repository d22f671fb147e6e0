# SPDX-License-Identifier: Apache-2.0
"""What commands say while nothing runs, and the account of a pool's time."""

import json
import os
import re
import signal
import sqlite3
import urllib.request

from batch_site import Site
from lab import equal, main, wait_for

GPU = "resources: {gpus: 1}"
POOL = ["--pool", "slurm", "--listen", "tcp://127.0.0.1:*", "--http", "none"]


def sweep(lab, run="", script="echo value={x}", name="s", trials=1):
    lab.write(name + ".yaml", f"""sweep: 1
name: {name}
command: [sh, -c, {json.dumps(script)}]
objective: {{metric: value, goal: max}}  # reads WINNOW_PARAMS
space: {{x: {{int: [1, 3]}}}}
search: {{sampler: grid}}
budget: {{trials: {trials}}}
run: {{{run}}}
""")


def on_slurm(lab):
    site = Site(lab.path("site")).build()
    lab.env["PATH"] = site.bin + ":" + lab.env["PATH"]
    return site


def views(lab):
    return [lab.winnow(*words).out for words in (["ls", "--columns", "state,cause"], ["show", "s"],
                                                 ["top"], ["explain", "s"])]


def expect_waiting(lab, reason):
    for text in views(lab):
        assert "waiting" in text and reason in text and "interrupted" not in text, text


def request_that_no_agent_meets(lab):
    sweep(lab, GPU)
    run = lab.start("run", "s.yaml", "--http", "none", env={"CUDA_VISIBLE_DEVICES": ""})
    run.wait_err("s is waiting: .*1 gpu requested.*run.resources.gpus=0")
    expect_waiting(lab, "no connected agent can run")
    equal(lab.state("s"), "running", "the released field")


def gpu_of_another_command(lab):
    lab.env["CUDA_VISIBLE_DEVICES"] = "0"
    sweep(lab, GPU, "sleep 600", "first")
    lab.start("run", "first.yaml", "--http", "none")
    wait_for("the first trial", lambda: lab.executing("first"))
    sweep(lab, GPU)
    run = lab.start("run", "s.yaml", "--http", "none")
    run.wait_err("s is waiting: .*GPU that another command uses")
    assert "running" not in lab.winnow("trials", "s").out
    run.signal(signal.SIGINT)
    equal(run.wait(), 130)


def queued_coordinator(lab):
    site = on_slurm(lab)
    sweep(lab)
    run = lab.start("run", "s.yaml", *POOL, "--detach")
    wait_for("the job", lambda: site.load("jobs"))
    run.kill()
    site.change(1, why="Priority")
    expect_waiting(lab, "job 1 is queued (Priority)")
    assert not any("resume" in text for text in views(lab))
    ui = lab.start("ui", "--http", "127.0.0.1:0")
    address = wait_for("the page", lambda: re.search(r"http://[^/]+", ui.out() + ui.err()))[0]
    with urllib.request.urlopen(address + "/api/winnow/v1/waiting") as response:
        equal(list(json.load(response).values()), ["the coordinator's job 1 is queued (Priority)"])
    site.change(1, state="ended", status=15)
    assert "interrupted" in lab.winnow("ls").out


def refused_request(lab):
    site = on_slurm(lab)
    sweep(lab)
    for place in ("here", "job"):
        refused = lab.winnow("run", "s.yaml", *POOL, "--detach", "--coordinator", place,
                             "--partition", "nosuch", status=1)
        assert "refuses the jobs for trials" in refused.err, refused
        assert "Invalid partition name" in refused.err, refused
    equal(site.load("jobs"), [])


def failing_polls(lab):
    site = on_slurm(lab)
    sweep(lab)
    run = lab.start("run", "s.yaml", *POOL)
    wait_for("the job", lambda: site.load("jobs"))
    site.say("squeue: error: the controller is down")
    run.wait_err("winnow: pool 'slurm' cannot poll its jobs, and keeps trying: squeue: error")
    listed = lab.winnow("pool")
    assert "unknown" in listed.out and "the controller is down" in listed.err, listed
    site.say(None)


def raised_budget(lab):
    sweep(lab)
    lab.winnow("run", "s.yaml", "--http", "none")
    assert lab.winnow("edit", "s", "--set", "budget.trials=2").out.startswith("s waiting")
    expect_waiting(lab, "winnow resume")
    equal(lab.json("show", "s")["interrupted"], True, "the released field")


def inferred_gpu(lab):
    lab.write("t.py", "device = 'cuda'\nprint('value=1')\n")
    for devices, more, notes in (("1", "", 1), ("", "", 0), ("1", GPU, 0),
                                 ("1", "resources: {gpus: 0}", 0)):
        sweep(lab, more, "python3 t.py {x}")
        for words in (["plan"], ["run", "--new", "--http", "none"]):
            said = lab.winnow(*words, "s.yaml", env={"CUDA_VISIBLE_DEVICES": devices}).err
            equal(said.count("run.resources.gpus"), notes, said)


def drafts_request_a_gpu(lab):
    program = ("import argparse\np = argparse.ArgumentParser()\n"
               "p.add_argument('--lr', type=float, default=0.1)\na = p.parse_args()\n"
               "device = %r\nprint(f'val_loss={a.lr}')\n")
    lab.write("wandb.yaml", "program: train.py\nmethod: random\nmetric: {name: val_loss}\n"
                            "parameters: {lr: {min: 0.1, max: 1.0}}\n")
    for device, devices in (("cuda", "0"), ("cuda", ""), ("cpu", "0")):
        lab.write("train.py", program % device)
        for words in (["convert", "wandb.yaml"], ["init", "-o", "-", "python3", "train.py"]):
            text = lab.winnow(*words, env={"CUDA_VISIBLE_DEVICES": devices}).out
            equal("gpus: 1" in text, device == "cuda", text)
            equal("gpus: 1" in re.sub("#.*", "", text), device == "cuda" and devices != "", text)


def account(lab):
    """A real sweep, whose times are then replaced by known ones."""
    site = on_slurm(lab)
    sweep(lab, "retry: {failed: 0}", "[ $WINNOW_TRIAL != 0 ] && echo value=1")
    run = lab.start("run", "s.yaml", *POOL, "--max-jobs", "1", "--set", "idle=10h")
    wait_for("the job", lambda: site.load("jobs"))
    site.change(1, why="Priority")
    wait_for("the job to be recorded as pending", lambda: "Priority" in lab.winnow("pool").out)
    job = site.start(1)
    job.stdin.write(site.job(1)["script"])
    job.stdin.close()
    equal(run.wait(), 0)
    job.terminate()
    job.wait()
    assert "allocation: 1 job, " in run.out(), run.out()
    hour = 3600 * 1000
    lab.spoiled = True
    with sqlite3.connect(lab.path("home", "store.db")) as db:
        # The job waits for one hour and runs for ten; the trials take two hours and one.
        db.execute(f"UPDATE events SET time_ms = {hour} * max(1, 10 * state - 18) WHERE kind = 27")
        db.execute(f"UPDATE attempts SET start_ms = {2 * hour}, end_ms = {hour} * "
                   "iif(exit_status = 0, 4, 3)")
    db.close()
    found = lab.json("show", "s")["allocation"]
    equal((found["jobs"], found["job_ms"], found["queue_ms"]), (1, 10 * hour, hour))
    equal(found["shares"], {"finished": 0.2, "pruned": 0, "unfinished": 0, "failed": 0.1,
                            "repeated": 0, "idle": 0.7})
    equal(found["cpu_hours"], 10 * len(os.sched_getaffinity(0)), "the stand-in limits no CPUs")
    assert "80% of the allocation was wasted, mostly in jobs without" in lab.winnow("show", "s").out
    assert "lower --max-jobs" not in lab.winnow("show", "s").out
    with sqlite3.connect(lab.path("home", "store.db")) as db:  # The idle time precedes the trials.
        db.execute(f"UPDATE attempts SET start_ms = start_ms + {7 * hour}, "
                   f"end_ms = end_ms + {7 * hour}")
    db.close()
    out = lab.winnow("show", "s").out
    assert "70% idle" in out and "wasted" not in out, out
    with sqlite3.connect(lab.path("home", "store.db")) as db:
        db.execute("DELETE FROM attempts WHERE exit_status = 0")
    db.close()
    out = lab.winnow("show", "s").out
    assert "90% idle" in out and "wasted" not in out, out


main(request_that_no_agent_meets, gpu_of_another_command, queued_coordinator, refused_request,
     failing_polls, raised_budget, inferred_gpu, drafts_request_a_gpu, account)
