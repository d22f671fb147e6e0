# SPDX-License-Identifier: Apache-2.0
"""Sweeps on a server whose GPUs are busy, broken or shared."""

import os
import re
import sys

from lab import equal, main, process_alive, wait_for
from mock_gpus import Gpus
from mock_pool import pool_program

PROGRAM = """import os, sys, time
from mock_gpus import allocate, state
x = int(sys.argv[1])
def count(name):
    return len(open(state(name)).readlines()) if os.path.exists(state(name)) else 0
def wait_for_lines(name, lines):
    while count(name) < lines:
        time.sleep(0.02)
def wait_for_samples(samples):
    wait_for_lines("calls", count("calls") + 2 * samples + 2)
{body}
print(f"loss={{x}}")
"""
OFFER = ("--cpus", "16", "--slots", "4")
OFTEN = ("--sample", "100ms")


def sweep(lab, body, trials, gpus=1, name="s", seed=None):
    """Arguments that run a grid, or a random search if there is a seed."""
    lab.write(f"{name}/train.py", PROGRAM.format(body=body))
    sampler = "grid" if seed is None else f"random, seed: {seed}"
    return "run", lab.write(f"{name}/sweep.yaml", f"""sweep: 1
name: {name}
command: {sys.executable} -S train.py {{x}}
objective: {{metric: loss}}
space: {{x: {{int: [1, {trials if seed is None else 1000}]}}}}
search: {{sampler: {sampler}}}
budget: {{trials: {trials}}}
run: {{resources: {{gpus: {gpus}}}}}
"""), "--http", "none"


def results(lab):
    return {t["number"]: t["value"] for t in lab.json("trials") if t.get("value") is not None}


def colleague_and_desktop(lab):
    gpus = Gpus(lab)
    gpus.occupy(0, 22000)
    gpus.occupy(1, 400)
    lab.winnow(*sweep(lab, "allocate(8000); wait_for_lines('log', 3)", 9), *OFFER)
    equal(len(results(lab)), 9)
    equal(set(gpus.used()), {"1", "2", "3"})


def named_gpus_are_always_used(lab):
    gpus = Gpus(lab)
    gpus.occupy(0, 9000)
    lab.winnow(*sweep(lab, "allocate(8000); wait_for_lines('log', 2)", 2), *OFFER, "--gpus", "0,1")
    equal(sorted(gpus.used()), ["0", "1"])


def a_full_named_gpu_loses_no_point(lab):
    Gpus(lab).occupy(0, 22000)
    lab.winnow(*sweep(lab, "allocate(8000)", 4), *OFFER, "--gpus", "0,1")
    equal(len(results(lab)), 4)


def hidden_colleague_arrives_and_leaves(lab):
    gpus = Gpus(lab, 1)
    gpus.set("hidden")
    run = lab.start(*sweep(lab, "wait_for_lines('go', 1); allocate(8000)", 1), *OFFER, *OFTEN)
    wait_for("the trial", lab.executing)
    gpus.occupy(0, 22000)
    lab.write("gpus/go", "\n")
    wait_for("its failure", lambda: gpus.used() and not lab.executing())
    gpus.occupy(0, 0)
    equal(run.wait(), 0)
    equal(results(lab), {0: 1})
    equal(gpus.used(), ["0", "0"])


def trials_are_not_colleagues(lab):
    """Neither the agent's own, nor those of another agent."""
    gpus = Gpus(lab, 1)
    gpus.set("hidden")
    body = "allocate(20000); wait_for_lines('go', 1); wait_for_samples(1)"
    first = lab.start(*sweep(lab, body, 2), *OFFER, *OFTEN)
    wait_for("the first trial", gpus.used)
    second = lab.start(*sweep(lab, "allocate(20000)", 1, name="t"), "--home", lab.path("other"))
    second.wait_err("waiting for GPUs that another agent")
    lab.write("gpus/go", "\n")
    for run in (first, second):
        equal(run.wait(), 0)
        equal([line for line in run.err().splitlines()
               if "GPU" in line and "another agent" not in line], [])


def broken_gpu(lab):
    Gpus(lab).set("broken-2")
    run = lab.winnow(*sweep(lab, "allocate(8000); time.sleep(0.2)", 16), *OFFER)
    equal(len(results(lab)), 16)
    assert "GPU 2" in run.err, run


def idle_gpus_are_used_first(lab):
    gpus = Gpus(lab)
    lab.winnow(*sweep(lab, "allocate(1000); wait_for_lines('log', 4)", 4, gpus=0.25), *OFFER)
    equal(sorted(gpus.used()), ["0", "1", "2", "3"])


def large_batches_fail_before_the_first_result(lab):
    Gpus(lab)
    body = "allocate(32000 if 3 <= x <= 8 else 8000); time.sleep(3 if x < 3 else 0)"
    lab.winnow(*sweep(lab, body, 12), *OFFER)
    equal(sorted(results(lab).values()), [1, 2, 9, 10, 11, 12])


def no_retry_is_suggested_for_large_batches(lab):
    Gpus(lab)
    result = lab.winnow(*sweep(lab, "allocate(32000 if x > 12 else 8000)", 18), *OFFER)
    printed = result.out + result.err
    assert "winnow failures" in printed and "winnow retry" not in printed, result


def most_batches_are_too_large(lab):
    Gpus(lab)
    body = "allocate(8000 if x % 5 in (1, 2) else 32000); time.sleep(0.5)"
    lab.winnow(*sweep(lab, body, 30), *OFFER)
    equal(len(results(lab)), 12)


def same_results_as_on_idle_gpus(lab):
    def search(name, share=1):
        body = "allocate(14000 if x % 2 else 4000); time.sleep(0.2)"
        lab.winnow(*sweep(lab, body, 12, share, name, seed=1), "--cpus", "16", "--slots", "8")
        return results(lab)

    gpus = Gpus(lab)
    expected = search("idle")
    equal(len(expected), 12)
    equal(search("shared", 0.5), expected)
    gpus.occupy(0, 22000)
    equal(search("busy"), expected)
    gpus.set("broken-2")
    equal(search("broken"), expected)
    equal(search("all", 0.5), expected)


def script_chooses_gpu_0(lab):
    Gpus(lab)
    lab.env["CUDA_VISIBLE_DEVICES"] = "1,2"
    body = "os.environ['CUDA_VISIBLE_DEVICES'] = '0'; allocate(1000); wait_for_samples(1)"
    site = lab.write("pool/site", pool_program().replace("--slots 1", "--sample 100ms"))
    os.chmod(site, 0o755)
    pool = ("--pool", site, "--max-jobs", "1", "--listen", "tcp://127.0.0.1:*")
    for name, options in (("local", OFFER + OFTEN), ("pooled", pool)):
        run = lab.winnow(*sweep(lab, body, 2, name=name), *options)
        equal(len(re.findall("used GPU 0, which was not assigned", run.out + run.err)), 1, run)


def auto_adds_a_trial_to_a_gpu(lab):
    """The first trial ends only after the second has started."""
    Gpus(lab, 1)
    body = """allocate(2000)
while count('log') < 2:
    print('loss=9', flush=True)
    time.sleep(0.1)"""
    run = lab.winnow(*sweep(lab, body, 2, gpus="auto"), *OFFER, *OFTEN)
    equal(results(lab), {0: 1, 1: 2})
    assert "2 trials share each GPU" in lab.winnow("explain", "s").out
    assert "not assigned" not in run.out + run.err, run


def nvidia_smi_hangs(lab):
    Gpus(lab).set("hanging")
    lab.winnow(*sweep(lab, "", 2, gpus=0, name="cpu"), *OFFER)
    equal(lab.lines("gpus/calls"), [])
    equal(lab.start(*sweep(lab, "allocate(8000)", 4), *OFFER).wait(deadline_s=120), 0)
    equal(len(results(lab)), 4)
    wait_for("nvidia-smi to exit", lambda: not any(map(process_alive, lab.lines("gpus/calls"))))


main(script_chooses_gpu_0, auto_adds_a_trial_to_a_gpu, nvidia_smi_hangs,
     named_gpus_are_always_used,
     a_full_named_gpu_loses_no_point, trials_are_not_colleagues, colleague_and_desktop,
     hidden_colleague_arrives_and_leaves, broken_gpu, idle_gpus_are_used_first,
     large_batches_fail_before_the_first_result, same_results_as_on_idle_gpus,
     most_batches_are_too_large, no_retry_is_suggested_for_large_batches)
