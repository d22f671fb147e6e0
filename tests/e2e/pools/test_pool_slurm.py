# SPDX-License-Identifier: Apache-2.0
"""`winnow run --pool slurm` at a real Slurm: trials run in its jobs, and none is left."""

import json
import sys

from lab import Lab, equal, main, wait_for
from slurm_site import Slurm, missing

SWEEP = """sweep: 1
name: jobs
command: [sh, -c, 'sleep 0.2; echo loss={n}; test -n "$SLURM_JOB_ID"']
objective: {metric: loss, goal: min}
space: {n: {int: [1, TRIALS]}}
search: {sampler: grid}
"""


def run(lab, slurm, trials, *words):
    lab.env.update(slurm.env)
    lab.write("sweep.yaml", SWEEP.replace("TRIALS", str(trials)))
    return lab.start("run", "sweep.yaml", "--http", "none", "--pool", "slurm", *words)


def ended(lab):
    found = lab.winnow("trials", "jobs", "-o", "json", "-n", "1000")
    return [trial for trial in json.loads(found.out) if trial["state"] == "finished"]


def check_a_job_is_cancelled(lab, slurm):
    """Its trial runs again in another job, and each trial ends once."""
    running = run(lab, slurm, 40, "--max-jobs", "3", "--max-waiting", "1", "--", "-J", "mine")
    running.wait_err("sweep jobs")
    wait_for("trials that have ended", lambda: len(ended(lab)) > 3)
    slurm.ask("scancel", slurm.jobs("running")[0])
    equal(running.wait(), 0, "exit status")
    equal(sorted(trial["value"] for trial in ended(lab)), list(range(1, 41)), "values")
    nodes = dict(line.split("|") for line in
                 slurm.ask("squeue", "-h", "-t", "all", "-o", "%i|%N").splitlines())
    equal([trial for trial in ended(lab) if nodes.get(trial["job"]) != trial["node"]], [],
          "trials with another node or job than Slurm's")
    assert len(nodes) <= 4, f"renamed jobs were submitted again: {nodes}"
    wait_for("the end of all jobs", lambda: not slurm.jobs())


def check_a_site_that_refuses(lab, slurm):
    """The site's words are told, and it is not asked for ever."""
    refused = run(lab, slurm, 41, "--partition", "nowhere", "--new")
    refused.wait_err("pool 'slurm': .*invalid partition specified: nowhere")
    refused.end()
    equal(slurm.jobs(), [], "jobs")


def check_steps(lab: Lab, slurm: Slurm) -> None:
    """No trial ends before the job's four CPUs each have one."""
    barrier = lab.write("barrier/wait.sh", 'cd "${0%/*}"; touch "$SLURMD_NODENAME.$1"\n'
                        'until [ $(ls n[12].* | wc -l) -ge 4 ]; do sleep 0.1; done\n')
    lab.write("sweep.yaml",
              SWEEP.replace("TRIALS", "8").replace("sleep 0.2", f"sh {barrier} {{n}}"))
    words = ("run", "sweep.yaml", "--http", "none", "--new")
    outside = lab.start(*words, "--pool", "srun")
    outside.wait_err("only inside a Slurm job")
    equal(outside.wait(), 2, "exit status")
    slurm.ask("salloc", "--no-shell", "--nodes=2", "--exclusive")
    job, = slurm.jobs("running")
    lab.env.update(SLURM_JOB_ID=job, SLURM_JOB_NODELIST="n[1-2]")
    said = lab.winnow(*words, "--pool", "srun").err
    assert "submit limit" not in said and "stay idle" not in said, said
    equal({trial["node"] for trial in ended(lab)}, {"n1", "n2"}, "nodes")
    wait_for("the end of all steps", lambda: not slurm.ask("squeue", "-h", "--steps"))
    equal(slurm.jobs("running"), [job], "jobs")
    assert "stay idle; pass --pool srun" in lab.winnow(*words).err


def test_jobs(lab):
    slurm = Slurm(lab.path("slurm"))
    try:
        check_a_job_is_cancelled(lab, slurm)
        check_a_site_that_refuses(lab, slurm)
        check_steps(lab, slurm)
    finally:
        slurm.close()


if __name__ == "__main__":
    why = missing()
    if why is not None:
        print("skipped:", why)
        sys.exit(0)
    main(test_jobs)
