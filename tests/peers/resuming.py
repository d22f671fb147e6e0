# SPDX-License-Identifier: Apache-2.0
"""With the file of `init`, a sweep that is stopped once and killed once during a save has the
results of an uninterrupted one. tests/README.md lists the variants."""
import collections
import contextlib
import glob
import itertools
import os
import shutil
import signal
import subprocess
import tempfile
import zipfile
from pathlib import Path
from typing import NamedTuple

from in_a_pool import slurm_pool
from lab import equal, process_alive, repo, wait_for

EPOCHS, STOP_EPOCH, KILL_EPOCH = 6, 4, 5
RATES = "0.06,0.4"  # the first is better after one epoch, at its best and at the end
PROMOTE = ["--set", "stop={pruner: asha, mode: promote, min: 1, eta: 8}"]


class Program(NamedTuple):
    command: str
    model: str


PROGRAMS = {
    "pytorch": Program(f"plain.py --lr {RATES}", "best.pt"),
    "trainer": Program(f"trainer.py --learning_rate {RATES} --num_train_epochs {EPOCHS} "
                       "--optim sgd --max_grad_norm 0 --output_dir out --save_strategy epoch "
                       "--save_total_limit 2 --load_best_model_at_end true",
                       "best/model.safetensors"),
    "lightning": Program(f"option.py --lr {RATES}", "best.ckpt"),
    "requeue": Program(f"requeue.py --lr {RATES}", "best.ckpt"),
}


def ps(*options):
    return subprocess.run(["ps", *map(str, options)], capture_output=True, text=True).stdout.split()


def kill_family(pid):
    """As in a crash, no process can react to the end of another."""
    family = [pid]
    for member in family:
        family += map(int, ps("-o", "pid=", "--ppid", member))
    for number, member in itertools.product((signal.SIGSTOP, signal.SIGKILL), family):
        with contextlib.suppress(ProcessLookupError):
            os.kill(member, number)
    wait_for("the end of all processes", lambda: not any(map(process_alive, family)))


def job_script_of(pid):
    while True:
        parent = int(ps("-o", "ppid=", pid)[0])
        assert parent > 1, "the trial is in no job on this machine"
        if ps("-o", "comm=", parent) == ["slurmstepd"]:
            return pid
        pid = parent


def read_tensors(path):
    """Their bytes, since importing torch takes seconds."""
    if path.endswith(".safetensors"):
        return [Path(path).read_bytes()]
    with zipfile.ZipFile(path) as archive:
        return [archive.read(entry) for entry in archive.infolist()
                if "/data/" in entry.filename and 0 < entry.file_size < 1 << 20]  # no padding


class Sweep:
    """Runs the uninterrupted sweep, and compares the interrupted one with it."""

    def __init__(self, lab, name, promotes=False):
        self.lab, self.program, self.promotes = lab, PROGRAMS[name], promotes
        self.trials = [0] if promotes else [0, 1]  # that run to their end
        shutil.copytree(repo("tests", "peers", "programs", "resuming"), lab.path("project"))
        self.file = lab.path("project", "sweep.yaml")
        init = lab.start("init", "python", *self.program.command.split(),
                         within=("env", "-C", lab.path("project")))
        equal(init.wait(), 0, init.err())
        self.expected = self.results(self.start("whole", "--slots", "2", PEER_CHECKPOINT_MIB="0"))

    def start(self, name, *options, **env):
        os.makedirs(self.lab.path(name), exist_ok=True)
        return self.lab.start("run", self.file, "--set", f".name={name}", "--http", "none",
                              *options, env={"PEER_RECORDS": self.lab.path(name), **env},
                              within=("env", "--default-signal=INT"))

    def start_interrupted(self, *options):
        # A save counts as complete once writing has paused, which is seen later on NFS.
        seconds = 8 if "PEER_DIRECTORY" in os.environ else 5 if self.promotes else 2
        return self.start("cut", *options, *PROMOTE * self.promotes, PEER_STOP=str(STOP_EPOCH),
                          PEER_KILL=str(KILL_EPOCH), PEER_EPOCH_S=str(seconds))

    def wait_until(self, event, run):
        """Returns the process id of a trial."""
        wait_for(f"the time to {event}", lambda: not run.alive() or all(
            self.lab.lines(f"cut/{event}-{number}") for number in self.trials))
        assert run.alive(), run.err()
        return int(self.lab.read(f"cut/{event}-0"))

    def results(self, run):
        lab = self.lab
        equal(run.wait(), 0, run.err())
        metric = lab.json("show", "last")["metric"]
        results = {"winner": lab.json("best", "last")["params"]}
        for trial in lab.json("trials", "last"):
            if trial["number"] in self.trials:
                points = lab.json("metrics", trial["run_id"], metric)
                equal((trial["state"], len(points)), ("finished", EPOCHS), f"{trial} {points}")
                results[trial["number"]] = trial["value"], [(p["step"], p["value"]) for p in points]
        with tempfile.TemporaryDirectory() as target:
            lab.winnow("artifacts", "last/best", "--to", target)
            models = glob.glob(f"{target}/**/{self.program.model}", recursive=True)
            equal(len(models), 1, "best models")
            results["model"] = read_tensors(models[0])
        assert results["model"], "the model has no tensors"
        return results

    def compare(self, run):
        equal(self.results(run), self.expected, "results after the interruptions")
        allowed = collections.Counter([*range(1, EPOCHS + 1), STOP_EPOCH, KILL_EPOCH])
        for number in self.trials:
            epochs = list(map(int, self.lab.lines(f"cut/epochs-{number}")))
            # Pausing interrupts one more epoch.
            assert (collections.Counter(epochs) - allowed).total() <= self.promotes, epochs
        return f"values, curves and the best model are equal after the epochs {epochs}"


def check_local(lab, name):
    sweep = Sweep(lab, name)
    run = sweep.start_interrupted("--slots", "2")
    sweep.wait_until("stop", run)
    run.signal(signal.SIGINT)
    run.wait_err("press Ctrl-C again")
    run.signal(signal.SIGINT)
    run.wait()
    run = sweep.start_interrupted("--slots", "2")
    sweep.wait_until("kill", run)
    kill_family(run.pid)
    return sweep.compare(sweep.start_interrupted("--slots", "2"))


def check_slurm(lab, name):
    def current_job():
        return lab.json("trials", "cut")[0]["job"]

    with tempfile.TemporaryDirectory(dir=os.environ.get("PEER_DIRECTORY")) as directory, \
            slurm_pool(lab) as pool:
        lab.home = lab.env["WINNOW_HOME"] = os.path.join(directory, "home")
        sweep = Sweep(lab, name, promotes="PEER_PROMOTE" in os.environ)
        run = sweep.start_interrupted(*pool)
        sweep.wait_until("stop", run)
        jobs = [current_job()]
        # As before the job's time limit.
        subprocess.run(["scancel", "--batch", "--signal=TERM", jobs[0]], env=lab.env, check=True)
        script = job_script_of(sweep.wait_until("kill", run))
        jobs.append(current_job())
        kill_family(script)
        report = sweep.compare(run)
        equal(len({*jobs, current_job()}), 3, "jobs")
        lab.check_replay()
    return report
