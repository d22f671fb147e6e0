#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kills and restarts `winnow run` and an Optuna script, and counts trials without a result.

Optuna runs with its defaults, and with a heartbeat and RetryFailedTrialCallback.

usage: ENV/bin/python bench/faults/killed_search.py PROGRAM     (ENV has Optuna)
"""
import json
import os
import sqlite3
import subprocess
import sys
import tempfile
import time

import optuna

TRIALS, SLOTS, KILLS = 200, 4, 5
HEARTBEAT_S, GRACE_S = 1, 2  # Optuna's shortest interval, and its default grace for it
SWEEP = f"""sweep: 1
name: s
command: [sh, -c, "echo >>starts; sleep 0.2; echo loss={{x}}"]
objective: {{metric: loss}}
space: {{x: {{float: [0, 1]}}}}
budget: {{trials: {TRIALS}}}
"""
SCRIPT = f"""import optuna, os, sys
def objective(trial):
    x = trial.suggest_float("x", 0, 1)
    os.system("echo >>starts; sleep 0.2")
    return x
if sys.argv[1] == "defaults":
    storage, counted = "sqlite:///defaults.db", None
else:
    storage = optuna.storages.RDBStorage(
        "sqlite:///heartbeat.db", heartbeat_interval={HEARTBEAT_S}, grace_period={GRACE_S},
        failed_trial_callback=optuna.storages.RetryFailedTrialCallback(max_retry={KILLS}))
    counted = [optuna.trial.TrialState.COMPLETE]  # Retries must not use up the budget.
study = optuna.create_study(storage=storage, study_name="s", load_if_exists=True)
study.optimize(objective, n_trials={TRIALS} - len(study.get_trials(states=counted)), n_jobs={SLOTS})
"""


def run_with_kills(command: list[str], pause_s: float = 0) -> None:
    open("starts", "w").close()
    for kill in range(1, KILLS + 1):
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
            while os.path.getsize("starts") < 30 * kill and process.poll() is None:
                time.sleep(0.05)
            process.kill()
        time.sleep(pause_s)
    for _ in range(KILLS):  # A user would also restart a search that has crashed.
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode == 0:
            return
        print(f"restarting after: {done.stderr.strip().splitlines()[-1:]}")
        time.sleep(pause_s)
    sys.exit("the search does not finish")


def report_optuna(variant: str) -> None:
    """A trial and its retries count as one trial, which has a result if any of them has."""
    trials = optuna.load_study(study_name="s", storage=f"sqlite:///{variant}.db").trials
    original = [trial.system_attrs.get("failed_trial", trial.number) for trial in trials]
    started = set(original)
    lost = started - {original[trial.number] for trial in trials if trial.state.name == "COMPLETE"}
    query = """SELECT count(*) FROM trials WHERE state = 'RUNNING'
               AND trial_id NOT IN (SELECT trial_id FROM trial_heartbeats)"""
    silent, = sqlite3.connect(f"{variant}.db").execute(query).fetchone()
    failed = sum(trial.state.name == "FAIL" for trial in trials)
    print(f"Optuna, {variant}: {len(lost)} of {len(started)} trials have no result;"
          f" {silent} killed without a heartbeat, {len(trials) - len(started)} retries of {failed}")


def main() -> None:
    winnow = os.path.abspath(sys.argv[1])
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        with open("s.yaml", "w") as file:
            file.write(SWEEP)
        run_with_kills([winnow, "run", "s.yaml", "--slots", str(SLOTS), "--http", "none"])
        trials = json.loads(subprocess.check_output([winnow, "trials", "s", "-o", "json"]))
        lost = sum(trial["state"] != "finished" for trial in trials)
        print(f"winnow: {lost} of {len(trials)} trials have no result")
        # The pause lets the grace period expire. Optuna's clock counts whole seconds.
        for variant, pause_s in ("defaults", 0), ("heartbeat", GRACE_S + 1):
            run_with_kills([sys.executable, "-c", SCRIPT, variant], pause_s)
            report_optuna(variant)


if __name__ == "__main__":
    main()
