# SPDX-License-Identifier: Apache-2.0
"""Trials share the project directory until there is evidence of harm."""

import glob
import os

from lab import equal, main, wait_for

SWEEP = """sweep: 1
name: s
command: %s {x}
objective: {metric: loss}
space: {x: [2, 1, 3]}
search: {sampler: grid}
"""
RUN = ("--new", "--http", "none", "--cpus", "2", "--slots")
# The first two trials pass this line together.
MEET = "touch ../at$1; until [ -e ../at1 ] && [ -e ../at2 ]; do sleep 0.02; done\n"


def sweep(lab, script, keys="", command="sh train.sh"):
    lab.write("p/" + command.split()[1], script)
    return lab.write("p/sweep.yaml", SWEEP % command + keys)


def results(lab):
    return sorted((trial["params"]["x"], trial["value"]) for trial in lab.json("trials", "s"))


def best_file(lab, name):
    lab.winnow("artifacts", "s/best", "--to", lab.path("best"))
    (path,) = glob.glob(lab.path("best/**/" + name), recursive=True)
    return lab.read(path)


def test_a_model_that_is_read_back(lab):
    file = sweep(lab, "echo $1 >best.pt\n" + MEET + "echo loss=$(cat best.pt)\n")
    said = lab.winnow("run", file, *RUN, "2").err
    equal(results(lab), [(1, 1), (2, 2), (3, 3)])
    equal((said.count("runs again, alone"), said.count("one at a time")), (1, 1), said)
    assert "overwritten" not in said, said
    equal(best_file(lab, "best.pt"), "1\n")
    lab.check_replay()


def test_a_download(lab):
    file = sweep(lab, "if ! [ -e data ]; then\n" + MEET + "echo 0 >data; touch ../got$1\n"
                      "until [ -e ../got1 ] && [ -e ../got2 ]; do sleep 0.02; done; fi\n"
                      "echo loss=$(($(cat data) + $1))\n")
    said = lab.winnow("run", file, *RUN, "2").err
    equal(results(lab), [(1, 1), (2, 2), (3, 3)])
    assert "overlap again" in said and "one at a time" not in said, said


def test_a_download_that_is_read_too_early(lab):
    file = sweep(lab, """if [ $1 = 2 ]; then
    printf 1 >data; touch ../begun; until [ -e ../read ]; do sleep 0.02; done; echo 0 >>data
    touch ../whole
fi
until [ -e ../begun ]; do sleep 0.02; done
size=$(cat data); touch ../read; until [ -e ../whole ]; do sleep 0.02; done
echo loss=$((size + $1))
""")
    said = lab.winnow("run", file, *RUN, "2").err
    equal(results(lab), [(1, 11), (2, 12), (3, 13)], said)


def test_models_survive(lab):
    os.utime(lab.write("p/model.pt", "mine"), (1, 1))
    lab.winnow("run", sweep(lab, "echo $1 >model.pt; echo loss=$1\n"), *RUN, "1")
    backups = [lab.read(os.path.join(top, name))
               for top, _, names in os.walk(lab.path("p/.winnow/replaced")) for name in names]
    equal((backups, best_file(lab, "model.pt"), lab.read("p/model.pt")), (["mine"], "1\n", "3\n"))


def edit_during_run(lab, keys, status=0):
    script = ("[ -e split ] || echo $1 >split\n"
              f"touch {lab.path('began')}; until [ -e {lab.path('edited')} ]; do sleep 0.02; done\n"
              "sleep 0.1; echo loss=$(($(cat split) * 10 + $1))\n")
    run = lab.start("run", sweep(lab, script, keys), *RUN, "1")
    wait_for("the first trial", lambda: os.path.exists(lab.path("began")))
    os.replace(lab.write("new.sh", script.replace("* 10", "* 100")), lab.path("p/train.sh"))
    lab.write("edited", "")
    equal(run.wait(), status, run.err())
    return run.err()


def test_an_edit(lab):
    equal(edit_during_run(lab, "").count("'train.sh' was edited"), 1)
    equal(results(lab), [(1, 21), (2, 22), (3, 23)])
    lab.check_replay()


def test_an_edit_before_an_import(lab):
    lab.write("p/model.py", "offset = 0\n")
    run = lab.start("run", sweep(lab, f"""import os, sys, time
open({lab.path('began')!r}, "w").close()
while not os.path.exists({lab.path('edited')!r}): time.sleep(0.02)
import model
for epoch in 1, 2, 3: print(f"epoch={{epoch}} loss={{int(sys.argv[1]) + model.offset}}")
""", command="python3 train.py"), *RUN, "2")
    wait_for("the first trial", lambda: os.path.exists(lab.path("began")))
    os.replace(lab.write("new.py", "offset = -100\n"), lab.path("p/model.py"))
    lab.write("edited", "")
    equal(run.wait(), 0, run.err())
    equal(results(lab), [(1, 1), (2, 2), (3, 3)], run.err())
    assert "trained again" not in run.err(), run.err()


def test_an_edit_that_is_wanted(lab):
    edit_during_run(lab, "project: {copy: false}\n")
    equal(results(lab), [(1, 201), (2, 22), (3, 203)])


def test_an_edit_without_a_package(lab):
    assert "'train.sh' was edited" in edit_during_run(lab, "project: {package: false}\n", 1)
    equal((lab.state(), lab.counts()["finished"]), ("paused", 1))


def test_an_edited_config_file(lab):
    lab.write("p/c.yaml", "loss: 1\n")
    edit = f"echo loss: 2 | env -u LD_PRELOAD tee {lab.path('p/c.yaml')} >/dev/null; sleep 0.1\n"
    lab.winnow("run", sweep(lab, "cat c.yaml\n[ $1 = 2 ] || exit 0\n" + edit), *RUN, "1")
    equal(results(lab), [(1, 1), (2, 1), (3, 1)])


def test_code_that_trials_write(lab):
    lab.write("p/made.sh", "")
    file = sweep(lab, 'echo "echo loss=$1" >made.sh; sleep 0.1; sh made.sh\n')
    assert "was edited" not in lab.winnow("run", file, *RUN, "1").err
    equal(lab.read("p/made.sh"), "echo loss=3\n")


def test_a_script_that_resumes(lab):
    script = """import argparse, json, os
parser = argparse.ArgumentParser()
parser.add_argument("--out")
parser.add_argument("--x")
args = parser.parse_args()
path = os.path.join(args.out, "state.json")
loss = json.load(open(path)) if os.path.exists(path) else args.x
os.makedirs(args.out, exist_ok=True)
json.dump(loss, open(path, "w"))
print(f"loss={loss}")
"""
    for out, keys, values, outputs in (("a", "", [1, 2, 3], 0), ("b/{trial}", "", [1, 2, 3], 3),
                                       ("c", "project: {copy: false}", [2, 2, 2], 4)):
        lab.winnow("run", sweep(lab, script, keys, f"python3 train.py --out {out} --x"), *RUN, "1")
        equal([value for _, value in results(lab)], values, out)
        equal(len(glob.glob(lab.path("p/**/state.json"), recursive=True)), outputs, out)


main(test_an_edit_before_an_import, test_a_download_that_is_read_too_early,
     test_a_model_that_is_read_back, test_a_download, test_models_survive, test_an_edit,
     test_an_edit_that_is_wanted, test_an_edit_without_a_package, test_code_that_trials_write,
     test_an_edited_config_file, test_a_script_that_resumes)
