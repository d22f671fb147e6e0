# SPDX-License-Identifier: Apache-2.0
"""A sweep's trials run where they last did, whichever command continues it.

`test_place.py all` tries every combination; the default is a seeded part of them.
"""

import contextlib
import glob
import itertools
import os
import random
import signal
import sys

from lab import Lab, equal, main, wait_for
from mock_pool import pool_program

# A batch system whose jobs are processes. Their time limit tells places apart, and jobs of
# over two hours stay pending.
SITE = pool_program(
    idle_s=2, job="export PLACE=$((WINNOW_TIME_S / 3600))h",
    ask='if [ "$WINNOW_TIME_S" -gt 7200 ]; then echo pending | tee "$WINNOW_JOB.pid"; exit; fi',
    status='[ "$pid" != pending ] || state=waits', cancel='kill $pid; echo none >"$name.pid"')
ANY_PORT = ("--listen", "tcp://127.0.0.1:*")
JOB = ("--detach", "--coordinator", "job")


def pool(time):
    return ("--pool", "./site", "--time", time, "--max-jobs", "1", *ANY_PORT)


def write(lab, name, trials, gpus=0, high=1):
    os.chmod(lab.write("site", SITE), 0o755)
    lab.env.update(CUDA_VISIBLE_DEVICES="0,1,2", WINNOW_GPU_LOCKS=lab.path("gpus"))
    lab.write("trial.sh", f'echo "${{PLACE:-gpu$CUDA_VISIBLE_DEVICES}}" >>{lab.folder}/$1.places\n'
                          "echo loss=$2\n")
    return lab.write(f"{name}.yaml", f"""sweep: 1
name: {name}
command: sh trial.sh {name} {{x}}
objective: {{metric: loss}}
space: {{x: {{float: [0, {high}]}}}}
budget: {{trials: {trials}}}
run: {{parallel: 1, resources: {{gpus: {gpus}}}}}
""")


def expect(lab, place, *command):
    before = len(lab.lines("s.places"))
    result = lab.winnow(*command, "--http", "none")
    wait_for("the trials", lambda: len(lab.lines("s.places")) > before and all(
        sweep["state"] == "finished" for sweep in lab.json("ls") if sweep["name"] != "t"))
    equal(set(lab.lines("s.places")[before:]), {place}, command)
    return result


def submit(lab, file):
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--share", lab.folder)
    lab.winnow("pool", "add", "./site", "--time", "1h", "--max-jobs", "1")
    lab.winnow("submit", file)
    wait_for("the sweep", lambda: lab.state("s") == "finished")
    equal(coordinator.end(), 0)
    return endpoint


def combination(start, following):
    def test(lab):
        gpus = int(start == "gpu")
        place = "gpu2" if gpus else "1h"
        file = write(lab, "s", 2, gpus)
        if start == "submit":
            submit(lab, file)
        else:
            expect(lab, place, "run", file, *(("--gpus", "2") if gpus else pool("1h")))
        if following in ("resume", "move", "other"):
            lab.winnow("edit", "s", "--set", "budget.trials=3")
        if following == "other":
            lab.winnow("run", write(lab, "t", 2, gpus), "--http", "none")
            equal(len(lab.lines("s.places")), 2, "trials of the other sweep")
        if following == "move":
            place = "gpu1" if gpus else "2h"
            expect(lab, place, "resume", "s", *(("--gpus", "1") if gpus else pool("2h")))
            lab.winnow("edit", "s", "--set", "budget.trials=4")
        expect(lab, place, *{"run": ("run", write(lab, "s", 3, gpus)),
                             "confirm": ("confirm", "s", "-k", "1", "--repeats", "2"),
                             "reproduce": ("reproduce", "s/0")}.get(following, ("resume", "s")))
        shown = lab.json("show", "s")["place"]
        words = (f"--gpus {place[3:]}" if gpus else "winnow coordinator"
                 if start == "submit" and following != "move" else f"time {place}")
        assert words in shown, shown
    test.__name__ = f"{start}_then_{following}"
    return test


def a_queued_coordinator_job_is_corrected(lab):
    first = lab.start("run", write(lab, "s", 2), "--http", "none", *pool("48h"), *JOB)
    wait_for("the job", lambda: any(lab.read(name) == "pending\n" for name in os.listdir(lab.folder)
                                    if name.endswith(".pid")))
    wait_for("its record", lambda: "queued" in lab.winnow("ls").out)
    first.end()
    expect(lab, "1h", "resume", "s", "--time", "1h", *JOB)


def the_address_of_the_coordinator_is_kept(lab):
    """Jobs that outlive it, such as Pods, know no other."""
    endpoint = submit(lab, write(lab, "s", 1))
    for path in glob.glob(lab.path("*.pid")):
        pid = int(lab.read(path))
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    lab.write("site", SITE.replace("ask) ", 'ask) echo "$WINNOW_CONNECT" >address; '))
    lab.winnow("edit", "s", "--set", "budget.trials=2")
    expect(lab, "1h", "resume", "s")
    equal(lab.lines("address"), [endpoint])


def a_new_sweep_says_that_it_runs_elsewhere(lab):
    expect(lab, "gpu2", "run", write(lab, "s", 1, 1), "--gpus", "2")
    assert "--gpus" not in lab.winnow("run", "s.yaml", "--http", "none").err
    said = expect(lab, "gpu0", "run", write(lab, "s", 1, 1, high=2), "--new").err
    assert "the last sweep named s ran on" in said and "--gpus 2" in said, said


def repeats_can_be_detached(lab):
    expect(lab, "gpu2", "run", write(lab, "s", 2, 1), "--gpus", "2")
    expect(lab, "gpu2", "confirm", "s", "-k", "1", "--repeats", "2", "--detach")
    expect(lab, "gpu1", "reproduce", "s/0", "--gpus", "1", "--detach")


def a_replacement_keeps_the_pool(lab: Lab) -> None:
    lab.winnow("run", write(lab, "s", 1), "--set", "objective.metric=typo", "--http", "none",
               *pool("1h"), status=1)
    first = lab.json("show", "s")["id"]
    lab.winnow("edit", "s", "s.yaml")
    assert lab.json("show", "s")["id"] != first
    lab.winnow("resume", "s", "--http", "none")
    equal((lab.state("s"), lab.lines("s.places")), ("finished", ["1h", "1h"]))


def write_workflow(lab: Lab, trials: int, gpus: int = 0) -> str:
    keys = lab.read(write(lab, "s", trials, gpus)).splitlines()[2:]
    return lab.write("flow.yaml", "sweep: 1\nname: flow\nsteps:\n  s:\n" + "".join(
        f"    {line}\n" for line in (*keys, "code: [trial.sh]")))


def a_cell_runs_in_the_pool_of_its_matrix(lab):
    text = lab.read(write(lab, "s", 1)).replace("{x}", "{x} {m}") + "matrix: {m: [a, b]}\n"
    expect(lab, "1h", "run", lab.write("s.yaml", text), *pool("1h"))
    lab.winnow("enqueue", "s.a", "x=0.5", "m=a")
    expect(lab, "1h", "resume", "s.a")


def a_workflow_keeps_its_pool(lab: Lab) -> None:
    expect(lab, "1h", "run", write_workflow(lab, 1), *pool("1h"))
    assert "time 1h" in expect(lab, "1h", "run", write_workflow(lab, 2)).err
    expect(lab, "2h", "run", write_workflow(lab, 3), "--time", "2h")
    expect(lab, "2h", "run", write_workflow(lab, 4), *JOB)


def a_step_does_not_borrow_a_pool(lab: Lab) -> None:
    lab.winnow("run", write(lab, "t", 1), "--http", "none", *pool("1h"))
    expect(lab, "gpu2", "run", write_workflow(lab, 1, 1), "--gpus", "2")
    expect(lab, "gpu2", "run", write_workflow(lab, 2, 1))
    expect(lab, "gpu2", "reproduce", "flow.s/0")


CELLS = list(itertools.product(("gpu", "pool", "submit"),
                               ("run", "resume", "confirm", "reproduce", "other", "move")))
main(*(combination(*cell) for cell in
       (CELLS if sys.argv[1:] == ["all"] else random.Random(1).sample(CELLS, 7))),
     a_queued_coordinator_job_is_corrected, a_new_sweep_says_that_it_runs_elsewhere,
     the_address_of_the_coordinator_is_kept, repeats_can_be_detached,
     a_workflow_keeps_its_pool, a_step_does_not_borrow_a_pool, a_replacement_keeps_the_pool,
     a_cell_runs_in_the_pool_of_its_matrix)
