# SPDX-License-Identifier: Apache-2.0
"""Files that several trials of a shell script write are reported, with advice that works."""

import glob
import os
import re
import subprocess

from lab import Lab, equal, main

SWEEP = """sweep: 1
name: s
command: sh train.sh {x}
objective: {metric: loss}
space: {x: {choice: [1, 2]}}
search: {sampler: grid}
"""


def run(lab: Lab, script: str, keys: str, *options: str) -> str:
    lab.write("a/src/train.sh", script + "\necho loss=$1\n")
    sweep = lab.write("a/src/sweep.yaml", SWEEP + keys + "\n")
    done = lab.winnow("run", sweep, "--new", "--http", "none", "--cpus", "2", "--slots", "2",
                      *options)
    return done.out + done.err


def test_collisions(lab: Lab) -> None:
    out = os.path.dirname(lab.write("out/.cache/x", "")) + "/.."
    save = f"echo $1 >{out}/m.pt"
    alone = "run: {parallel: 1}\n"
    for script, keys, warnings in (
            (save, "project: {copy: true}", 1),
            (save, "keep_files: false", 1),
            (save, "keep_files: {size: 0B}", 1),
            (save, alone, 1),
            (save, alone + "project: {copy: false}", 0),
            (f"t=$(mktemp -p {out}); echo $1 >$t; mv $t {out}/m.pt", "", 1),
            (f"cd {out}; echo $1 >>rows.csv; echo $1 | tee $1.pt .cache/x", "", 0),
            (f"sleep 0.02; echo same >{out}/classes.txt", alone, 0)):
        equal(run(lab, script, keys).count("was overwritten"), warnings, script + keys)


def test_cache_that_also_holds_the_snapshot(lab: Lab) -> None:
    lab.env["HOME"] = lab.path("user")
    for cache in ("", lab.path("user/caches")):
        lab.env["XDG_CACHE_HOME"] = cache
        hub = (cache or lab.path("user/.cache")) + "/hub"
        said = run(lab, f"mkdir -p {hub}; echo $1 >{hub}/index", "project: {freeze: true}")
        assert "overwritten" not in said, said
        assert glob.glob(hub + "/../winnow/projects/*")
    subprocess.run(["chmod", "-R", "u+w", lab.path("user")], check=True)


def test_temporary_file_of_a_program_without_libc(lab: Lab) -> None:
    """As W&B's service leaves one for the script to remove. Neither that nor a cache is output."""
    lab.env["HOME"] = lab.path("user")
    lab.env.pop("XDG_CACHE_HOME")
    port = lab.path("port")
    lab.write("p/train.sh", f"env -u LD_PRELOAD touch {port}$$; rm {port}$$\n"
                            "mkdir -p ~/.cache/hub; echo $1 >~/.cache/hub/index\n"
                            "echo val_loss=$1\n")
    lab.folder, top = lab.path("p"), lab.folder
    lab.winnow("init", "--run", "--trials", "2", "--http", "none", "sh", "train.sh", "0.1..0.9")
    assert "keep_files: true" in lab.read("sweep.yaml"), lab.read("sweep.yaml")
    lab.folder = top
    subprocess.run(["chmod", "-R", "u+w", lab.path("user")], check=True)


def test_advice_for_a_sibling(lab: Lab) -> None:
    lab.write("a/models/m.pt", "")
    script = "echo $1 >../models/m.pt"
    advice = re.search("`(project: .*?)`", run(lab, script, "keep_files: true"))
    assert advice
    lab.write("a/models/m.pt", "mine")
    assert "overwritten" not in run(lab, script, "keep_files: true\n" + advice[1])
    equal(lab.read("a/models/m.pt"), "mine")


def test_large_file_is_not_truncated_through_its_link(lab: Lab) -> None:
    large = lab.write("a/src/rows.csv", "")
    os.truncate(large, 40 << 20)
    run(lab, "test -L rows.csv && cp train.sh rows.csv || exit 1", "keep_files: true")
    equal(os.path.getsize(large), 40 << 20)


def test_prepared_data(lab: Lab) -> None:
    script = """echo $1 >m.pt
test -d 'my data' || { mkdir 'my data'; for i in 1 2 3; do truncate -s 3M "my data/$i"; done; }"""
    assert "project.shared" in run(lab, script, "keep_files: true")
    assert not os.path.exists(lab.path("a/src/my data"))
    fetch = ("artifacts", "s/best", "winnow-files/my data", "--into", lab.path("a/src"))
    lab.winnow(*fetch)
    equal([os.path.getsize(path) for path in glob.glob(lab.path("a/src/m*/*"))], [3 << 20] * 3)
    lab.write("a/src/my data/1", "mine")
    equal(lab.winnow(*fetch, status=1).err.count("exists"), 3)
    equal(lab.read("a/src/my data/1"), "mine")
    assert "the same" not in run(lab, script, "keep_files: true")
    lab.write("a/src/c.yaml", "x: 1\n")
    run(lab, script, "keep_files: true\nconfig: c.yaml")
    equal(len(lab.json("artifacts", "s/best")), 2)
    lab.winnow("artifacts", "s/best", "--into", lab.path("b"))
    equal(os.listdir(lab.path("b")), ["m.pt"])


def test_shared_paths(lab: Lab) -> None:
    script = "mkdir out/runs/$1; echo $1 >>rows.csv; echo $1 >last; echo $1 >out/m.pt"
    keys = "run: {parallel: 1}\nkeep_files: true\nproject: {shared: [out/runs/, rows.csv, last], "
    for mode in ("freeze: true}", "freeze: false}"):
        run(lab, script, keys + mode)
        equal(sorted(os.listdir(lab.path("a/src/out/runs"))), ["1", "2"])
        equal(os.listdir(lab.path("a/src/out")), ["runs"])
        equal(lab.read("a/src/last"), lab.read("a/src/rows.csv")[-2:])
        equal([row["path"] for row in lab.json("artifacts", "s/best")], ["winnow-files/out/m.pt"])
    equal(sorted(lab.read("a/src/rows.csv").split()), ["1", "1", "2", "2"])


def test_every_trial_keeps_its_small_files(lab: Lab) -> None:
    script = "echo $1 >small; truncate -s 2M m.pt"
    for keys, expected in (("", ["winnow-files/small"]), (", others: 0B", [])):
        run(lab, script, "keep_files: {best: 1%s}" % keys)
        (loser,) = [row for row in lab.json("trials", "s") if row["value"] == 2]
        equal([row["path"] for row in lab.json("artifacts", loser["run_id"])], expected)


FETCHING = """import argparse, os
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.parse_args()
def write(path):
    with open(path, "w") as file:
        file.write("x")
print("fetching 2 files")
os.makedirs("data", exist_ok=True)
write("data/part")
os.rename("data/part", "data/train")
write("data/test")
write("settings")
open("data/train").close()
for epoch in range(3):
    write(f"data/{epoch}.ckpt")
    print(f"epoch={epoch} val_loss={1 / (epoch + 1)}")
    open(f"data/{epoch}.ckpt").close()
"""


def test_tried_program_leaves_its_data(lab: Lab) -> None:
    lab.write("p/train.py", FETCHING)
    lab.folder, top = lab.path("p"), lab.folder
    said = lab.winnow("init", "--try", "--yes", "python3", "train.py", "--lr", "0.1,0.2").err
    equal(sorted(os.listdir(lab.path("data"))), ["test", "train"], said)
    assert not os.path.exists(lab.path("settings"))
    lab.folder = top


def test_a_cache_of_one_value_is_not_left(lab: Lab) -> None:
    """Most values give the same file."""
    for values, content in (("0.1,0.4,0.2,0.3", "a.lr > 0.35"), ("0.01..0.9", "a.lr < 0.011"),
                            ("0.1,0.2 --tok word,bpe,char", "a.tok == 'char'")):
        script = FETCHING.replace("parser.parse_args()", 'parser.add_argument("--tok")\n'
                                  "a = parser.parse_args()")
        lab.write("train.py", script.replace('write("x")', f"write(str({content}))"))
        said = lab.winnow("init", "--try", "--yes", "--force", "python3", "train.py", "--lr",
                          *values.split()).err
        assert "depends on a parameter" in said and not os.path.exists(lab.path("data")), said


main(test_a_cache_of_one_value_is_not_left,
     test_shared_paths, test_every_trial_keeps_its_small_files, test_tried_program_leaves_its_data,
     test_collisions, test_cache_that_also_holds_the_snapshot, test_advice_for_a_sibling,
     test_large_file_is_not_truncated_through_its_link, test_prepared_data,
     test_temporary_file_of_a_program_without_libc)
