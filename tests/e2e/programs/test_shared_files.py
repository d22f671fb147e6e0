# SPDX-License-Identifier: Apache-2.0
"""Files that several trials of a shell script write are reported, with advice that works."""

import glob
import os
import re
import shlex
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
    assert "by hand" in run(lab, script, "keep_files: false\nproject: {copy: true}")
    said = run(lab, script, "keep_files: {size: 1MiB}", "--home", lab.path("other"))
    (command,) = re.findall("winnow (artifacts .* --into .*)", said)
    assert not os.path.exists(lab.path("a/src/my data"))
    assert {"artifacts", "--into"} <= set(shlex.split(command)), command
    lab.winnow(*shlex.split(command))
    equal([os.path.getsize(path) for path in glob.glob(lab.path("a/src/m*/*"))], [3 << 20] * 3)
    lab.write("a/src/my data/1", "mine")
    equal(lab.winnow(*shlex.split(command), status=1).err.count("exists"), 3)
    equal(lab.read("a/src/my data/1"), "mine")
    assert "the same" not in run(lab, script, "keep_files: true")
    lab.write("a/src/c.yaml", "x: 1\n")
    run(lab, script, "keep_files: true\nconfig: c.yaml")
    equal(len(lab.json("artifacts", "s/best")), 2)
    lab.winnow("artifacts", "s/best", "--into", lab.path("b"))
    equal(os.listdir(lab.path("b")), ["m.pt"])


main(test_collisions, test_cache_that_also_holds_the_snapshot, test_advice_for_a_sibling,
     test_large_file_is_not_truncated_through_its_link, test_prepared_data,
     test_temporary_file_of_a_program_without_libc)
