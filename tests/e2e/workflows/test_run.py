# SPDX-License-Identifier: Apache-2.0
"""`winnow run` and `winnow submit` on workflow files. Each process of a step appends its name to
a file outside the project, which shows what ran independently of winnow's own report."""

import hashlib
import json
import os
import re
import signal

from lab import equal, main, process_alive, wait_for
from mock_pool import UNTIL_CANCELLED, pool_program

FLOW = "project/flow.yaml"
RUN = ("run", FLOW, "--http", "none", "--slots", "2", "--cpus", "2")
CHAIN = """
  prepare: {command: "sh step.sh prepare 'tr a-z A-Z <$0 >up' {raw}", outputs: [up]}
  search:
    command: sh step.sh search 'echo loss=$(( ($0 - 2) * ($0 - 2) ))' {x}
    objective: {metric: loss}
    space: {x: {int: [1, 4]}}
    search: {sampler: grid}
    budget: {trials: 3}
  refit:
    params: search
    command: sh step.sh refit '(cat $0; echo $1) >out' {prepare/up} {x}
    outputs: [out]
"""
# `slow` waits for the file `go`.
SLOW = """
  slow: {command: "sh step.sh slow 'until [ -e $LAB/go ]; do sleep 0.1; done; echo 1 >a'",
         outputs: [a]}
  after: {command: "sh step.sh after true {slow/a}"}
"""
SITE = pool_program(idle_s=5, job="export SLURMD_NODENAME=n7", **UNTIL_CANCELLED)


def write(lab, steps, top=""):
    lab.write("project/raw.txt", "abc\n")
    lab.write("project/step.sh", f'export LAB={lab.folder}\necho "$1" >>$LAB/started\n'
              'shift\nexec sh -c "$@"\n')
    lab.write(FLOW, f"sweep: 1\nname: flow\ninputs: {{raw: raw.txt}}\n{top}steps:{steps}")


def started(lab):
    """Since the last time."""
    names = sorted(lab.lines("started"))
    lab.write("started", "")
    return names


def call(lab, *args, status=0):
    result = lab.winnow(*args, "-o", "json", status=status)
    equal(result.out.count("\n"), 1, "lines of JSON")
    return json.loads(result.out)


def states(result):
    return {name: "reused" if step["reused"] else step["state"]
            for name, step in result["steps"].items()}


def start_slow(lab, *args):
    process = lab.start(*args, "-o", "json")
    wait_for("the slow step", lambda: "slow" in lab.lines("started"))
    return process


def again_and_reuse(lab):
    write(lab, CHAIN, "experiment: lab\n")
    first = call(lab, *RUN)
    equal(started(lab), ["prepare", "refit"] + ["search"] * 3)
    equal(first["steps"]["refit"]["outputs"]["out"]["hash"],
          hashlib.sha256(b"ABC\n2\n").hexdigest())
    equal({run["run_id"] for run in lab.json("runs", "--parent", first["run"])},
          {step["run"] for step in first["steps"].values()})

    os.rename(lab.path("home/agent"), lab.path("agent"))
    equal(set(states(call(lab, *RUN)).values()), {"reused"})
    assert not os.path.exists(lab.path("home/agent")), "an agent was started"
    os.rename(lab.path("agent"), lab.path("home/agent"))

    call(lab, *RUN, "--again", "prepare", "--set", "steps.search.budget.trials=4")
    equal(started(lab), ["prepare", "search"], "equal results end the cascade")

    lab.write("project/README", "cosmetic")
    assert call(lab, *RUN, "--reuse", "search", "--reuse", "prepare")["steps"]["search"]["forced"]
    equal(started(lab), ["refit"])
    equal(set(states(call(lab, *RUN)).values()), {"reused"}, "--reuse is remembered")

    lab.fails(*RUN, "--again", "serch", says="search")
    lab.fails(*RUN, "--new", says="--again")
    lab.fails("resume", "flow", says="same command")


def failures(lab):
    write(lab, """
  bad: {command: "sh step.sh bad 'echo no such table >&2; exit 3'", outputs: [a]}
  child: {command: "sh step.sh child true {bad/a}"}
  empty: {command: "sh step.sh empty true", outputs: [b]}
  silent:
    command: sh step.sh silent true {x}
    objective: {metric: loss}
    space: {x: {int: [1, 2]}}
    search: {sampler: grid}
  good: {command: "sh step.sh good true"}
""")
    result = call(lab, *RUN, status=1)
    equal(states(result), {"bad": "failed", "child": "skipped", "empty": "failed",
                           "silent": "failed", "good": "finished"})
    assert "no such table" in result["steps"]["bad"]["log"], result
    assert "'b'" in result["steps"]["empty"]["reason"], result
    assert "loss" in result["steps"]["silent"]["reason"], result
    equal(lab.json("show", result["run"])["status"], "FAILED")
    started(lab)
    assert "| no such table" in lab.winnow(*RUN, "--quiet", status=1).err
    equal(set(started(lab)), {"bad", "empty", "silent"})


def in_parallel_with_two_callers(lab):
    meet = "touch $LAB/%s; until [ -e $LAB/%s ]; do sleep 0.1; done; echo >out"
    write(lab, f"""
  a: {{command: "sh step.sh a '{meet % ("a", "b")}'", outputs: [out]}}
  b: {{command: "sh step.sh b '{meet % ("b", "a")}'", outputs: [out]}}
  c: {{command: "sh step.sh c true {{a/out}} {{b/out}}"}}
""")
    equal([caller.wait() for caller in [lab.start(*RUN), lab.start(*RUN)]], [0, 0])
    equal(started(lab), ["a", "b", "c"])


def interrupted(lab):
    write(lab, SLOW)
    process = start_slow(lab, *RUN)
    process.signal(signal.SIGINT)
    process.wait_err("Ctrl-C again")
    lab.write("go", "")
    equal(process.wait(), 130)
    equal(json.loads(process.out())["state"], "interrupted")
    equal(started(lab), ["slow"])
    call(lab, *RUN)
    equal(started(lab), ["after"])


def killed_and_changed(lab):
    write(lab, SLOW)
    start_slow(lab, *RUN).kill()
    started(lab)
    write(lab, '\n  other: {command: "sh step.sh other true"}\n')
    call(lab, *RUN)
    equal(started(lab), ["other"], "the abandoned step does not run")
    equal([run["status"] for run in lab.json("runs", "--filter", "kind = 'run'")],
          ["FINISHED", "KILLED"])


def detached_and_stopped(lab):
    write(lab, SLOW)
    result = lab.winnow(*RUN, "--detach", "-o", "json")
    equal(json.loads(result.out)["state"], "running")
    pid = re.search(r"as process (\d+)", result.err)[1]
    try:
        lab.winnow("stop", "flow")
        wait_for("the call to end", lambda: not process_alive(pid))
    finally:
        lab.write("go", "")
    assert "after: skipped" in lab.read("home/coordinator.log")
    equal(call(lab, *RUN)["state"], "finished")


def through_a_coordinator(lab):
    write(lab, CHAIN)
    lab.winnow("submit", FLOW, status=1)
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "one")
    submit = ("submit", FLOW, "--connect", endpoint)
    equal(call(lab, *submit)["steps"]["refit"]["outputs"]["out"]["hash"],
          hashlib.sha256(b"ABC\n2\n").hexdigest())
    started(lab)
    lab.write("project/raw.txt", "other\n")
    call(lab, *submit, "--reuse", "prepare", "--again", "refit")
    equal(started(lab), ["refit"])


def in_a_pool(lab):
    """Only one step has a pool, so the others must use it too."""
    os.chmod(lab.write("site", SITE), 0o755)
    pools = f"    pools: [{{kind: {lab.path('site')}, max_jobs: 1}}]\n"
    write(lab, CHAIN.replace("  refit:", pools + "  refit:"))
    steps = call(lab, "run", FLOW, "--http", "none", "--listen", "tcp://127.0.0.1:*")["steps"]
    equal({trial["node"] for step in steps.values() for trial in lab.json("trials", step["run"])},
          {"n7"})
    equal([name for name in os.listdir(lab.folder) if name.endswith(".pid")], [], "jobs left")


def a_lower_budget_joins(lab):
    """Meanwhile the code and a later step's input change, and a trial fails."""
    write(lab, """
  slow:
    command: sh step.sh slow 'until [ -e $LAB/go ]; do sleep 0.1; done; echo loss=$((9/$0))' {x}
    objective: {metric: loss}
    space: {x: [1, 0, 3, 9]}
    search: {sampler: grid}
    budget: {trials: 4}
  refit: {params: slow, command: "sh step.sh refit 'cat $0 >out' {raw} {x}", outputs: [out]}
""")
    first = start_slow(lab, *RUN)
    second = lab.start(*RUN, "--set", "steps.slow.budget.trials=1")
    second.wait_err("it is running")
    lab.write("project/raw.txt", "edited\n")
    lab.write("project/step.sh", "# edited\n" + lab.read("project/step.sh"))
    lab.write("go", "")
    equal([first.wait(), second.wait()], [0, 0])
    steps = json.loads(first.out())["steps"]
    equal(steps["slow"]["trial"]["params"], {"x": 9})
    assert "1 of its trials failed" in steps["slow"]["warnings"][0], steps
    assert "'step.sh' has changed" in steps["refit"]["warnings"][0], steps
    equal(steps["refit"]["outputs"]["out"]["hash"], hashlib.sha256(b"abc\n").hexdigest())


def uncached_step_is_not_shared(lab):
    write(lab, SLOW, "cache: false\n")
    first = start_slow(lab, *RUN)
    second = lab.start(*RUN, "-o", "json")
    second.wait_err("slow: running")
    lab.write("go", "")
    equal([first.wait(), second.wait()], [0, 0])
    runs = {json.loads(each.out())["steps"]["slow"]["run"] for each in (first, second)}
    equal(len(runs), 2)


def import_from_a_step(lab):
    search = """command: "sh step.sh s 'echo loss=$(wc -c <$0)' {raw} {x}",
         objective: {metric: loss}, space: {x: {float: [0, 1]}}, budget: {trials: 1}"""
    write(lab, f"\n  fine: {{{search}, import: {{sweep: flow.coarse}}}}\n  coarse: {{{search}}}\n")
    first = call(lab, *RUN)["steps"]
    lab.write("project/raw.txt", "x\n")
    call(lab, *RUN)
    lab.write("project/raw.txt", "abc\n")
    fine = call(lab, *RUN)["steps"]["fine"]
    equal((fine["reused"], fine["run"]), (True, first["fine"]["run"]))
    assert fine["run"][:8] in fine["warnings"][0], fine


if __name__ == "__main__":
    main(again_and_reuse, failures, in_parallel_with_two_callers, interrupted, killed_and_changed,
         detached_and_stopped, through_a_coordinator, in_a_pool, a_lower_budget_joins,
         uncached_step_is_not_shared, import_from_a_step)
