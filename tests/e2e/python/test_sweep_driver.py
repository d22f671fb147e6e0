# SPDX-License-Identifier: Apache-2.0
"""winnow._sweep_driver yields each trial of the right sweep once, and leaves no process behind."""
import os
import signal
import subprocess
import sys

from lab import TIMEOUT_S, WINNOW, equal, grid, main, process_alive, repo, wait_for

sys.path.insert(0, repo("python"))
os.environ["WINNOW_PROGRAM"] = WINNOW
from winnow import WinnowError  # noqa: E402
from winnow._sweep_driver import SweepDriver  # noqa: E402

OPTIONS = ["--http", "none", "--quiet", "--slots", "1"]
# Trials after the first run until the file `go` exists.
HELD = ("echo $$ >pid{x}; while [ {x} != 1 -a ! -e go ]; do sleep 0.1; done; echo value={x}")
SCRIPT = f"""
import sys
from winnow._sweep_driver import SweepDriver
with SweepDriver("sweep.yaml", {OPTIONS}, stdout=sys.stderr) as sweep:
    for trial in sweep.trials():
        print(trial.number, trial.state, flush=True)
"""


def driver(lab, text):
    return SweepDriver(lab.write("sweep.yaml", text), OPTIONS, lab.home, lab.env,
                       subprocess.DEVNULL)


def results(lab, text):
    with driver(lab, text) as sweep:
        return sweep, list(sweep.trials())


def start_script(lab):
    lab.write("sweep.yaml", grid("held", 3, 1, HELD))
    return subprocess.Popen([sys.executable, "-c", SCRIPT], cwd=lab.folder, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            env={**lab.env, "PYTHONPATH": repo("python"), "WINNOW_PROGRAM": WINNOW})


def held_trial(lab):
    return int(wait_for("the second trial", lambda: lab.lines("pid2"))[0])


def test_results_come_from_the_sweep_that_runs(lab):
    # `run` adds the tags about the project in the background, and the trials inherit them.
    script = (f"until winnow runs --home {lab.home} -o json | grep -q mlflow.user; do :; done; "
              "winnow log tag note n{x}; echo value=0.1{x} other=inf; test {x} != 2")
    first, trials = results(lab, grid("a", 3, 1, script))
    equal([(t.number, t.state, t.params["x"], t.tags["note"]) for t in trials],
          [(0, "finished", 1, "n1"), (1, "failed", 2, "n2"), (2, "finished", 3, "n3")])
    equal((trials[2].value, trials[2].metrics["other"], first.status), (0.13, float("inf"), 0))
    assert "1" in trials[1].cause, trials[1]
    again, same = results(lab, grid("a", 3, 1, script))
    equal((again.id, same), (first.id, trials), "a finished sweep")
    other, trials = results(lab, grid("a", 1, 1, "echo value=7"))
    assert other.id != first.id
    equal([trial.value for trial in trials], [7], "another file with the same name")


def test_leaving_early_and_a_refused_file(lab):
    with driver(lab, grid("held", 3, 1, HELD)) as sweep:
        equal(next(sweep.trials()).number, 0)
        pid = held_trial(lab)
    assert not process_alive(pid)
    try:
        results(lab, grid("held", 3, 1, "echo value=7"))
        raise AssertionError("another file continued the unfinished sweep")
    except WinnowError as error:
        assert "did not start the sweep" in str(error), error
    with driver(lab, grid("held", 3, 1, HELD)) as resumed:
        equal(resumed.id, sweep.id)
        resumed.stop()
        equal([trial.state for trial in resumed.trials()][:2], ["finished", "cancelled"])
        resumed.stop()


def test_killed_driver(lab):
    script = start_script(lab)
    pid = held_trial(lab)
    script.kill()
    script.communicate(timeout=TIMEOUT_S)
    assert not process_alive(pid)
    lab.write("go", "")
    out, err = start_script(lab).communicate(timeout=TIMEOUT_S)
    equal(sorted(out.splitlines()), ["0 finished", "1 finished", "2 finished"], err)


def test_interrupt_lets_running_trials_finish(lab):
    script = start_script(lab)
    equal(script.stdout.readline(), "0 finished\n")
    held_trial(lab)
    script.send_signal(signal.SIGINT)
    assert any("waiting for" in line for line in script.stderr)
    lab.write("go", "")
    out, err = script.communicate(timeout=TIMEOUT_S)
    assert out.startswith("1 finished\n") and "KeyboardInterrupt" in err, (out, err)


main(test_results_come_from_the_sweep_that_runs, test_leaving_early_and_a_refused_file,
     test_killed_driver, test_interrupt_lets_running_trials_finish)
