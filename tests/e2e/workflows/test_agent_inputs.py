# SPDX-License-Identifier: Apache-2.0
"""Inputs on agents: fetched once per machine, and never mixed with a modified copy."""

from lab import equal, grid, main, process_alive, wait_for

import glob
import os
import shutil


def sweep(lab, script, inputs, x=2, more=""):
    return lab.write("sweep.yaml", grid("s", x, 1, script + " # {y}", f"inputs: {inputs}\n{more}"))


def results(lab):
    return {t["params"]["x"]: (t["state"], t.get("value")) for t in lab.json("trials", "last")}


def attempts(lab, number):
    return lab.json("show", f"last/{number}")["attempts_list"]


def until(path):
    return f"until [ -e {path} ]; do sleep 0.1; done"


def two_agents_fetch_once(lab):
    lab.write("raw.csv", "40\n")
    lab.write("images/a/b c.txt", "2\n")
    lab.write("empty", "")
    _, endpoint = lab.coordinator()
    script = (f"touch up{{x}}; {until('up1')}; {until('up2')}; echo {{raw}} >> paths; "
              "stat -c %A {raw} {images} {images}/a/* >> modes; "
              "echo value=$(($(cat $WINNOW_INPUT_RAW {empty}) + $(cat {images}/a/*)))")
    lab.winnow("submit", sweep(lab, script, "{raw: raw.csv, images: images/, empty: empty}"))
    lab.write("raw.csv", "changed after the submission\n")
    agents = [lab.agent(endpoint, name, "--slots", "1", "--cache-size", "1B") for name in "ab"]
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal(results(lab), {1: ("finished", 42), 2: ("finished", 42)})
    logs = "".join(lab.winnow("logs", f"last/{number}").out for number in (0, 1))
    for name in ("raw", "images", "empty"):
        equal(logs.count(f"winnow: fetching input '{name}'"), 1, logs)
    (path,) = set(lab.lines("paths"))
    assert path.startswith(lab.path("cache")) and path.endswith("/raw.csv"), path
    assert "w" not in lab.read("modes"), lab.read("modes")
    for agent in agents:
        agent.end()


def only_the_trial_that_modifies_its_input_fails(lab):
    """Trial 2 reads the damaged copy, and saves what it read as a checkpoint."""
    lab.write("data/n", "1\n")
    script = (f"if [ {{x}} = 1 ]; then {until('up')}; chmod u+w {{data}}; "
              "sed -i s/1/9/ {data}/n; touch damaged; echo value=0; else "
              f"touch up; {until('damaged')}; cd {{checkpoint_dir}}; "
              "[ -e n ] || cp {data}/n n; echo value=$(cat n); fi")
    path = sweep(lab, script, "{data: data}", x=3)
    lab.write(path, lab.read(path).replace("run: {", "run: {checkpoint: local, "))
    lab.winnow("run", path, "--slots", "2", "--http", "none", status=None)
    equal(results(lab), {1: ("failed", None), 2: ("finished", 1), 3: ("finished", 1)})
    tried = attempts(lab, 0)
    equal([attempt["end"] for attempt in tried], ["lost", "failed"])
    assert "the trial modified its input 'data'" in tried[1]["cause"], tried
    equal(lab.read("data/n"), "1\n", "the original")


def a_copy_that_was_damaged_between_sweeps_is_fetched_again(lab):
    lab.write("n", "1\n")
    path = sweep(lab, "echo value=$(cat {n}) {x}", "{n: n}", x=1)
    lab.winnow("run", path, "--http", "none")
    (copy,) = glob.glob(lab.path("cache/winnow/inputs/*/data/n"))
    was = os.stat(copy)
    os.chmod(copy, 0o644)
    lab.write(copy, "9\n")
    os.utime(copy, ns=(was.st_atime_ns, was.st_mtime_ns))
    lab.winnow("run", path, "--new", "--http", "none")
    equal(results(lab), {1: ("finished", 1)})


def data_in_place_that_changes_pauses_the_sweep(lab):
    lab.write("big/n", "1\n")
    script = "[ {x} != 2 ] || [ -e restored ] || echo 9 > big/n; echo value=$(cat {big}/n)"
    path = sweep(lab, script, "{big: {path: big, package: false}}", x=3)
    result = lab.winnow("run", path, "--slots", "1", "--http", "none", status=None)
    assert result.status != 0, result
    assert "input 'big' has changed since the sweep started" in result.err, result
    equal(lab.state(), "paused")
    equal([value for _, value in results(lab).values() if value is not None], [1])
    lab.write("big/n", "1\n")
    lab.write("restored", "")
    lab.winnow("resume", "last", "--slots", "1", "--http", "none")
    equal(results(lab), {x: ("finished", 1) for x in (1, 2, 3)})


def a_checkpoint_of_modified_data_does_not_survive_a_kill(lab):
    lab.write("n", "1\n")
    script = ("c={checkpoint_dir}/n; [ -e $c ] || [ -e again ] || echo 9 > n; "
              f"[ -e $c ] || cp {{n}} $c; echo $PPID > saved; {until('again')}; "
              "echo value=$(cat $c) {x}")
    path = sweep(lab, script, "{n: {path: n, package: false}}", x=1)
    lab.write(path, lab.read(path).replace("run: {", "run: {checkpoint: local, "))
    run = lab.start("run", path, "--http", "none")
    wait_for("the checkpoint", lambda: lab.lines("saved"))
    # Without a recorded start, the next attempt would begin without a checkpoint anyway.
    wait_for("the start", lambda: attempts(lab, 0)[0].get("start_time"))
    run.kill()
    wait_for("the old helper's end", lambda: not process_alive(int(lab.read("saved"))))
    # With nothing to recover, the agent starts the trial at once, as another agent would.
    shutil.rmtree(*glob.glob(lab.home + "/**/attempts", recursive=True))
    lab.write("n", "1\n")
    lab.write("again", "")
    result = lab.winnow("resume", "last", "--http", "none")
    assert "its checkpoint is discarded" in result.err, result
    equal(results(lab), {1: ("finished", 1)})


def files_next_to_a_cached_input_reach_no_other_trial(lab):
    lab.write("n", "1\n")
    lab.write("dir/n", "1\n")
    script = ("[ ! -x {n} ] && [ $(basename {dir}) = dir ] && chmod u+w $(dirname {n}) && "
              "echo {x} >> {n}.cache && echo value=$(head -1 {n}.cache)")
    lab.winnow("run", sweep(lab, script, "{n: n, dir: dir/.}"), "--slots", "1", "--http", "none")
    equal(results(lab), {1: ("finished", 1), 2: ("finished", 2)})


def data_in_place_must_exist_on_the_agent(lab):
    lab.write("big/n", "1\n")
    _, endpoint = lab.coordinator()
    lab.winnow("submit", sweep(lab, "echo value={x} {big}", "{big: {path: big, package: false}}"))
    os.rename(lab.path("big"), lab.path("elsewhere"))
    lab.agent(endpoint, "a", "--slots", "1")
    wait_for("the pause", lambda: lab.state() == "paused")
    assert "does not exist on this agent's machine" in attempts(lab, 0)[0]["cause"]


def the_working_copy_holds_only_the_code(lab):
    lab.write("used", "1\n")
    lab.write("other", "2\n")
    script = "touch new; echo value=$(ls | grep -c 'used\\|other') {x} {y}"
    path = lab.write("sweep.yaml", grid("s", 1, 1, script, "project: {path: .}\ncode: [used]\n"))
    lab.winnow("run", path, "--http", "none")
    equal(results(lab), {1: ("finished", 1)})
    assert not os.path.exists(lab.path("new"))


main(two_agents_fetch_once, only_the_trial_that_modifies_its_input_fails,
     a_copy_that_was_damaged_between_sweeps_is_fetched_again,
     data_in_place_that_changes_pauses_the_sweep, data_in_place_must_exist_on_the_agent,
     a_checkpoint_of_modified_data_does_not_survive_a_kill,
     files_next_to_a_cached_input_reach_no_other_trial, the_working_copy_holds_only_the_code)
