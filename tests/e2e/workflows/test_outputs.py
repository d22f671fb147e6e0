# SPDX-License-Identifier: Apache-2.0
"""From a trial's declared outputs to the next step's inputs, and what keeps them alive."""

import glob
import hashlib
import json
import os
import shutil

from lab import equal, main, wait_for
from s3_server import Server


def shell(script):
    return f"[sh, -c, {json.dumps(script)}]"


def workflow(lab, steps):
    lab.write("p/w.yaml", "sweep: 1\nname: w\nproject: {path: .}\nsteps:\n" + steps)


def run(lab, *args, status=0):
    return lab.winnow("run", "p/w.yaml", "--http", "none", *args, status=status)


def pair(lab, make, use, outputs="[out]"):
    """`use` finds the output in $1; what it prints goes to the file `seen`."""
    make = f"echo make >>{lab.path('ran')}; {make}"
    use = f"({use}) >{lab.path('seen')}"
    workflow(lab, f"""\
  make: {{command: {shell(make)}, outputs: {outputs}}}
  use: {{command: [sh, -c, {json.dumps(use)}, sh, "{{make/out}}"]}}
""")


def blob(lab, text):
    digest = hashlib.sha256(text.encode()).hexdigest()
    return lab.path("home", "blobs", digest[:2], digest)


def collect(lab):
    """As if an hour had passed."""
    for path in glob.glob(lab.path("home", "blobs", "*", "*")):
        os.utime(path, (0, 0))
    lab.winnow("gc")


def directory_arrives_whole(lab):
    lab.write("p/out/stale", "from an earlier run")
    pair(lab, "mkdir -p out/empty out/.git; : >out/zero; echo 'echo tool' >out/tool;"
              "chmod +x out/tool", "cd $1; find . | LC_ALL=C sort; ./tool")
    run(lab)
    equal(lab.lines("seen"), [".", "./.git", "./empty", "./tool", "./zero", "tool"])
    equal(lab.read("p/out/stale"), "from an earlier run")


def stale_file_is_no_output(lab):
    lab.write("p/out", "stale")
    pair(lab, "true", "cat $1")
    run(lab, status=1)
    [trial] = lab.json("trials", "w.make")
    equal(trial["state"], "failed")
    assert "did not write the output 'out'" in trial["cause"], trial
    equal(lab.lines("seen"), [])


def search(lab, script, more):
    workflow(lab, f"""\
  make:
    command: {shell("echo {x} >out; " + script)}
    space: {{x: {{int: [1, 4]}}}}
    search: {{sampler: grid}}
    outputs: [out]
    {more}
  use: {{command: [cp, -f, "{{make/out}}", {lab.path('seen')}]}}
""")


def kept(lab):
    return [f["path"] for f in lab.json("artifacts", "w.make")
            if f["path"].startswith("winnow-outputs/")]


def best_trial_provides_them(lab):
    search(lab, "echo v=$(({x} % 4)); echo size={x}",
           "objective: {metric: v, goal: max}\n    constraints: [size <= 2]\n"
           "    artifacts: [{path: '**', keep: last 1}]")
    run(lab)
    equal(lab.lines("seen"), ["2"])
    equal(kept(lab), ["winnow-outputs/out"])


def lowest_number_wins_a_tie(lab):
    """As in `winnow best`, although that trial finishes last."""
    done = lab.path("done")
    search(lab, f"[ $WINNOW_TRIAL != 0 ] || until [ -e {done} ]; do sleep 0.1; done;"
                f"[ $WINNOW_TRIAL != 0 ] || echo {{x}} >{lab.path('first')};"
                f"[ $WINNOW_TRIAL != 2 ] || touch {done}; echo v=1",
           "objective: {metric: v}")
    run(lab, "--slots", "2")
    equal(lab.lines("seen"), lab.lines("first"))


def removal_and_collection(lab):
    pair(lab, "echo data >out", "cat $1")
    run(lab)
    run(lab)
    refusal = lab.winnow("rm", "w.make", status=None)
    assert refusal.status != 0 and "reused this sweep" in refusal.err, refusal
    lab.winnow("rm", refusal.err.split()[-1])
    lab.winnow("rm", "w.make")
    collect(lab)
    assert os.path.exists(blob(lab, "data\n")), "the sweep of `use` still names it"
    lab.winnow("backup", lab.path("copy"))
    run(lab)
    equal(lab.lines("ran"), ["make", "make"])
    os.unlink(blob(lab, "data\n"))
    damaged = lab.winnow("backup", lab.path("damaged"), status=1)
    assert "input 'make/out' of w.use" in damaged.err, damaged


def shared_directory(lab):
    pair(lab, "mkdir out; echo big >z; ln -s ../z out/part", "cat $1/part",
         f"[{{path: out, shared: {lab.path('shared')}}}]")
    run(lab)
    equal((lab.lines("seen"), kept(lab)), (["big"], []))
    [stored] = glob.glob(lab.path("shared", "*"))
    shutil.rmtree(stored)
    run(lab)
    equal(lab.lines("ran"), ["make", "make"])


def quota_is_reported(lab):
    pair(lab, "head -c 300000 /dev/zero >out", "wc -c <$1")
    refused = run(lab, "--artifact-quota", "100KiB", status=1)
    assert "output 'out' was not stored" in refused.out + refused.err, refused
    run(lab)
    equal((lab.lines("seen"), lab.lines("ran")), (["300000"], ["make"]))


def from_a_bucket_to_a_remote_agent(lab):
    server = Server()
    lab.env = {k: v for k, v in lab.env.items() if not k.startswith("AWS_")}
    lab.env.update(server.env())
    _, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifacts", "s3://lab/x")
    lab.agent(endpoint, "a")
    pair(lab, "seq 700000 >out", "tail -1 $1")
    whole = lab.read("p/w.yaml")
    lab.write("p/w.yaml", whole[:whole.index("  use:")])
    lab.winnow("submit", "p/w.yaml", "--connect", endpoint, "--follow")
    wait_for("the offload", lambda: lab.json("artifacts", "w.make")[0].get("place"))
    lab.write("p/w.yaml", whole)
    lab.winnow("submit", "p/w.yaml", "--connect", endpoint, "--follow")
    equal((lab.lines("seen"), lab.lines("ran")), (["700000"], ["make"]))


def sweep(lab, script, more, *args, status=0):
    lab.write("p/s.yaml", f"""\
sweep: 1
name: s
command: {shell(script)}
objective: {{metric: v}}
space: {{x: [3, 2, 1]}}
search: {{sampler: grid}}
project: {{path: ., copy: true}}
{more}
""")
    return lab.winnow("run", "p/s.yaml", "--http", "none", "--slots", "1", *args,
                      status=status)


def files(lab, trial):
    return sorted(f["path"] for f in lab.json("artifacts", trial))


def registered_version_stays_whole(lab):
    lab.write("p/m/MLmodel", "flavors: {}")
    for trials in (1, 3):
        sweep(lab, "echo {x} >m/w; echo v=-$WINNOW_TRIAL",
              f"model: m\nkeep_files: {{best: 1}}\nbudget: {{trials: {trials}}}")
    whole = ["m/MLmodel", "m/w"]
    equal([files(lab, f"s/{i}") for i in range(3)], [whole, [], whole])


def second_objective_breaks_a_tie(lab):
    for trials in (1, 4):
        search(lab, "echo v=1 n=$WINNOW_TRIAL; echo $WINNOW_TRIAL >out; cp out m",
               "objectives: [{metric: v}, {metric: n, goal: max}]\n    model: m\n"
               f"    budget: {{trials: {trials}}}")
        run(lab)
    equal(lab.lines("seen"), ["3"])


def discarded_attempt_leaves_nothing(lab):
    lab.write("p/d", "10")
    sweep(lab, "v=$((10 - WINNOW_TRIAL)); if [ $WINNOW_TRIAL$WINNOW_ATTEMPT = 01 ]; then "
               "chmod u+w {d}; echo 0 >{d}; v=0; echo >$WINNOW_ARTIFACTS/bad; fi;"
               "for i in 1 2 3; do echo step=$i v=$v; done",
          "inputs: {d: d}\nstop: {pruner: asha, min: 1}")
    equal([t["state"] for t in lab.json("trials", "s")], ["finished"] * 3)
    equal(files(lab, "s/0"), [])
    lab.winnow("replay", "--check", "s")


def damaged_output_is_replaced(lab):
    pair(lab, "echo data >out", "cat $1")
    run(lab)
    with open(blob(lab, "data\n"), "r+") as file:
        file.write("x")
    cache = ("--cache", lab.path("empty"))
    failed = run(lab, "--again", "use", *cache, status=1)
    assert "was damaged" in failed.out + failed.err, failed
    run(lab, "--again", "make", "--again", "use", *cache)
    equal(lab.lines("seen"), ["data"])


def time_budget_is_named(lab):
    search(lab, "sleep 600", "objective: {metric: v}\n    budget: {time: 1s}")
    failed = run(lab, status=1)
    assert "before a trial finished" in failed.out + failed.err, failed


main(registered_version_stays_whole, second_objective_breaks_a_tie,
     discarded_attempt_leaves_nothing, damaged_output_is_replaced, time_budget_is_named,
     directory_arrives_whole, stale_file_is_no_output, best_trial_provides_them,
     lowest_number_wins_a_tie, removal_and_collection, shared_directory,
     quota_is_reported, from_a_bucket_to_a_remote_agent)
