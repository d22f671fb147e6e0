# SPDX-License-Identifier: Apache-2.0
"""Population-based training. The model is the list of rates that trained it."""

import glob
import json
import math
import os
import signal

from lab import equal, main, wait_for

# The best rate falls with the epoch. MODE has words that change the program's behaviour.
TRAIN = """import json, math, os, sys, time
rate, path = float(sys.argv[1]), sys.argv[2]
top, mode = os.environ["TOP"], os.environ["MODE"].split()
stop = int(os.environ["WINNOW_STOP_STEP"])
stop += "waits" in mode and stop < 8  # its steps are counted from 0
rates = json.load(open(path)) if os.path.exists(path) else []
rate = rates[-1] if rates and "restores" in mode else rate
time.sleep(1.1 if "slow" in mode else 0)
while len(rates) < stop:
    while os.path.exists(f"{top}/hold-{len(rates) + 1}"):
        print(os.getpid(), file=open(f"{top}/held", "a"), flush=True)
        time.sleep(0.05)
    if "fails" in mode and len(rates) == 2:
        print(rate, file=open(f"{top}/fails", "a"), flush=True)
        assert rate != float(open(f"{top}/fails").readline())
    rates.append(rate)
    print(os.environ["WINNOW_TRIAL"], os.environ["WINNOW_SEED"], file=open(f"{top}/trained", "a"))
    if "forgets" not in mode:
        with open(path + ".tmp", "w") as file:
            file.write(json.dumps(rates).ljust(2 << 20 if "large" in mode else 0))
        os.rename(path + ".tmp", path)
    score = sum(1 - abs(math.log10(r) + 1 + i / 4) for i, r in enumerate(rates))
    score = math.nan if "picky" in mode and rate < 0.01 else score
    print(f"epoch={len(rates)} " * ("counts" not in mode) + f"score={score} lr={rate / len(rates)}",
          flush=True)
time.sleep(600 if "waits" in mode and stop < 8 else 0)
"""
SWEEP = """sweep: 1
name: s
command: python3 train.py {lr} %s
objective: {metric: score, goal: max}
space: {lr: {float: [1e-3, 0.1], scale: log}}
search: {sampler: random, seed: 3}
stop: {pruner: pbt, population: 4, every: 2, max: 8, mutate: [lr]}
run: {checkpoint: %s}
"""
LOCAL = ("--slots", "1", "--http", "none")
MODEL = "winnow-files/last.ckpt"


def write(lab, mode="", path="last.ckpt", checkpoint="auto", more=""):
    lab.env.update(TOP=lab.folder, MODE=mode)
    lab.write("p/train.py", TRAIN)
    return lab.write("p/s.yaml", SWEEP % (path, checkpoint) + more)


def said(result):
    return " ".join((result.out + result.err).split())


def check_winner(lab, model=MODEL, first_step=1):
    """Its model has the reported score, and was trained as the schedule says."""
    best = lab.json("best", "s")
    rates = json.loads(lab.read(best["output_dir"] + "/last.ckpt") if model is None
                       else lab.winnow("artifacts", "s/best", model, "--to", "-").out)
    equal(best["value"], sum(1 - abs(math.log10(r) + 1 + i / 4) for i, r in enumerate(rates)))
    members = best.get("schedule", [{"first_step": first_step, "params": best["params"]}])
    equal(rates, [[one["params"]["lr"] for one in members if one["first_step"] <= step][-1]
                  for step in range(first_step, first_step + 8)])
    return best


def one_slot_trains_each_step_once(lab):
    done = lab.winnow("run", write(lab, "large"), *LOCAL)
    best = check_winner(lab)
    assert len(best["schedule"]) > 1, best
    equal(len(lab.lines("trained")), 4 * 8)
    assert len(set(lab.lines("trained"))) <= 4, "copies keep their ancestor's number and seed"
    assert "was trained with a schedule" in said(done), done
    assert "restores" not in said(done) and "without saving" not in said(done), done
    assert "from step" in lab.winnow("best", "s").out
    assert "schedule" not in lab.winnow("best", "s", "-o", "csv").out
    trials = lab.json("trials", "s")
    equal([trial["state"] for trial in trials].count("finished"), 4)
    equal((len(trials), [trial for trial in trials if "phase" in trial]), (7, []))
    for trial in trials:
        stored = lab.winnow("artifacts", trial["run_id"]).out
        equal("last.ckpt" in stored or "winnow-files" in stored, trial["state"] == "finished")
    equal(glob.glob(lab.home + "/checkpoints/*/*"), [])
    assert "created as a copy of trial" in lab.winnow("explain", "s/4").out
    counts = said(lab.winnow("importance", "s"))
    assert "4 of 7 trials" in counts and "3 are copies" in counts and "finish" not in counts, counts
    lab.fails("confirm", "s", *LOCAL, status=1, says="follows that schedule")
    assert "the metrics are identical" in lab.winnow("reproduce", "s/best", *LOCAL).out
    again = f"s-{best['number']}-again"
    equal(lab.json("best", again)["value"], best["value"])
    other = lab.write("p/t.yaml", "sweep: 1\nname: t\ncommand: echo score={lr}\n"
                      "objective: {metric: score, goal: max}\nbudget: {trials: 9}\n"
                      "space: {lr: {float: [1e-3, 0.1], scale: log}}\n")
    lab.coordinator()
    lab.winnow("submit", other)
    equal(lab.json("import", "t", "--from", "s")["imported"], 4)


def a_signal_pauses_a_program_without_steps(lab):
    file = write(lab, "waits counts", "{checkpoint_dir}/last.ckpt",
                 more="keep_files: false\nbudget: {trials: 2}\n")
    done = lab.winnow("run", file, "--slots", "2", "--cpus", "2", "--http", "none")
    assert "ignores 'budget.trials'" in done.err, done
    check_winner(lab, "winnow-checkpoint/last.ckpt", 0)


def an_output_directory_is_copied(lab):
    directory = "{path: %s, keep: true}" % lab.path("scratch")
    lab.winnow("run", write(lab, "counts", "{checkpoint_dir}/last.ckpt", directory), *LOCAL)
    check_winner(lab, None, 0)
    equal(len(lab.lines("trained")), 4 * 8)


def hold(lab, epoch, start):
    lab.write(f"hold-{epoch}", "")
    started = start()
    wait_for("a member to be held", lambda: lab.lines("held"))
    return started


def release(lab, epoch):
    os.remove(lab.path(f"hold-{epoch}"))
    os.remove(lab.path("held"))


def a_stopped_population_continues(lab):
    file = write(lab)
    running = hold(lab, 3, lambda: lab.start("run", file, *LOCAL))
    assert "waits" in lab.winnow("explain", "s/0").out + lab.winnow("explain", "s/1").out
    lab.winnow("stop", "s")
    running.wait()
    best = lab.json("best", "s")
    equal(best["phase"], "standby")
    equal(len(json.loads(lab.winnow("artifacts", "s/best", MODEL, "--to", "-").out)), best["step"])
    release(lab, 3)
    lab.winnow("edit", "s", "--resume", "--set", "stop.resample=0")
    lab.fails("edit", "s", "--set", "stop={pruner: asha}", "--set", "budget.trials=9", status=1,
              says="only 'pbt' has a population")
    lab.winnow("resume", "s", *LOCAL)
    check_winner(lab)
    equal(len(lab.lines("trained")), 4 * 8)


def survives_losses_without_shared_files(lab):
    file = write(lab, "fails")
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "2s")
    first = lab.agent(endpoint, "first", "--slots", "1")
    hold(lab, 5, lambda: lab.winnow("submit", file))
    first.signal(signal.SIGTERM)
    first.wait()
    coordinator.kill()
    release(lab, 5)
    lab.coordinator(endpoint, "--lease", "2s")
    lab.agent(endpoint, "second", "--slots", "1")
    wait_for("the sweep to finish", lambda: lab.state("s") == "finished")
    best = check_winner(lab)
    equal((lab.counts("s")["finished"], lab.counts("s")["failed"]), (4, 1))
    equal(len(lab.lines("trained")), 4 * 8 - 2)
    lab.winnow("reproduce", "s/best")
    equal(lab.json("best", f"s-{best['number']}-again")["value"], best["value"])


def copies_of_one_member_differ(lab):
    file = write(lab, "picky", more="enqueue: [{lr: 0.05}, {lr: 0.001}, {lr: 0.002}]\n")
    lab.winnow("run", file, "--set", "stop.population=3", "--set", "stop.max=4",
               "--set", "stop.resample=0", "--set", "search.seed=1", *LOCAL)
    equal(sorted(round(trial["params"]["lr"], 6) for trial in lab.json("trials", "s")
                 if trial["state"] == "finished"), [0.04, 0.05, 0.06])


def warns_of_a_restored_rate_and_slow_restarts(lab):
    file = write(lab, "restores slow")
    lab.write("p/s.yaml", lab.read("p/s.yaml").replace("max: 8", "max: 4"))
    text = said(lab.winnow("run", file, "--slots", "4", "--cpus", "4", "--http", "none"))
    equal((text.count("restores the old value"), text.count("restarts take most")), (1, 1), text)


def fails_with_steps_in_another_unit(lab):
    file = write(lab)
    lab.write("p/train.py", "import time\nopen('last.ckpt', 'w').write('0')\n"
              "for step in range(100, 10**6, 100):\n"
              "    print(f'step={step} score=1', flush=True)\n"
              "    open('last.ckpt', 'w').write(str(step))\n    time.sleep(0.2)\n")
    text = said(lab.winnow("run", file, "--set", "stop.population=2", *LOCAL, status=1))
    assert "no member was ranked: the program reports 'score'" in text and " 100" in text, text


def warns_of_a_program_that_does_not_save(lab):
    text = said(lab.winnow("run", write(lab, "forgets"), *LOCAL, status=None))
    equal(text.count("reached step 2 without saving a checkpoint"), 1, text)


main(one_slot_trains_each_step_once, a_signal_pauses_a_program_without_steps,
     an_output_directory_is_copied, a_stopped_population_continues,
     survives_losses_without_shared_files, copies_of_one_member_differ,
     warns_of_a_restored_rate_and_slow_restarts, fails_with_steps_in_another_unit,
     warns_of_a_program_that_does_not_save)
