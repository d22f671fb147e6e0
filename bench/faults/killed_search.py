#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Kills and restarts `winnow run` and an Optuna script, and counts trials without a result.

usage: ENV/bin/python bench/faults/killed_search.py PROGRAM     (ENV has Optuna)
"""
import json
import os
import sqlite3
import subprocess
import sys
import tempfile
import time

TRIALS, SLOTS, KILLS = 200, 4, 5
SWEEP = f"""sweep: 1
name: s
command: [sh, -c, "echo >>starts; sleep 0.2; echo loss={{x}}"]
objective: {{metric: loss}}
space: {{x: {{float: [0, 1]}}}}
budget: {{trials: {TRIALS}}}
"""
SCRIPT = f"""import optuna, os
def objective(trial):
    x = trial.suggest_float("x", 0, 1)
    os.system("echo >>starts; sleep 0.2")
    return x
study = optuna.create_study(storage="sqlite:///s.db", study_name="s", load_if_exists=True)
study.optimize(objective, n_trials={TRIALS} - len(study.trials), n_jobs={SLOTS})
"""


def run_with_kills(command: list[str]) -> None:
    open("starts", "w").close()
    for kill in range(1, KILLS + 1):
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as process:
            while os.path.getsize("starts") < 30 * kill and process.poll() is None:
                time.sleep(0.05)
            process.kill()
    subprocess.run(command, check=True, capture_output=True)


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
        run_with_kills([sys.executable, "-c", SCRIPT])
        query = "SELECT sum(state != 'COMPLETE'), count(*) FROM trials"
        lost, count = sqlite3.connect("s.db").execute(query).fetchone()
        print(f"Optuna: {lost} of {count} trials have no result")


if __name__ == "__main__":
    main()
