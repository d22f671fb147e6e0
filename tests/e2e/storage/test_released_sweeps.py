# SPDX-License-Identifier: Apache-2.0
"""Sweeps that each release was killed in open, and resume with their results, winner and files.
See tests/fixtures/releases/README.md. Arguments select releases."""

import concurrent.futures
import glob
import hashlib
import json
import lzma
import os
import subprocess
import sys

from lab import Lab, equal, repo

# The directory and host in which make_interrupted.py ran the releases. Elsewhere, winnow would
# take the projects for moved ones.
TOP, HOST = "/srv", "node"
BUDGETS = {"search": 16, "saving": 5}
LAST_STEP = 6
TYPED = ({"1e-3", "1e-2"}, {"1.0", "2.0"})
CANONICAL = ({"0.001", "0.01"}, {"1", "2"})


class Release(Lab):
    """The unpacked project of a release, with its home."""

    def __init__(self, name):
        super().__init__()
        os.rmdir(self.folder)
        self.folder = os.path.join(TOP, name, "project")
        self.home = self.path(".winnow")
        os.makedirs(self.folder)
        with lzma.open(repo("tests", "fixtures", "releases", f"{name}.tar.xz")) as archive:
            subprocess.run(["tar", "-xpf", "-", "-C", self.path("..")], input=archive.read(),
                           check=True)
        del self.env["WINNOW_HOME"]
        for variable, path in (("CALLS", "calls"), ("XDG_CACHE_HOME", "cache"),
                               ("WINNOW_GPU_LOCKS", "gpu-locks")):
            self.env[variable] = os.path.join(TOP, name, path)
        self.expected = json.loads(self.read("../expected.json"))
        self.spellings = CANONICAL if name in ("f4df69c", "b2170098") else TYPED

    def calls(self, sweep):
        return [words[1:] for words in map(str.split, self.lines("../calls")) if words[0] == sweep]


def hashes(folder):
    """SQLite's readers write to its shared memory."""
    found = {}
    for directory, _, names in os.walk(folder):
        for path in (os.path.join(directory, name) for name in names):
            if os.path.isfile(path) and not path.endswith("-shm"):
                with open(path, "rb") as file:
                    found[os.path.relpath(path, folder)] = hashlib.sha256(file.read()).hexdigest()
    return found


def check_results(lab, sweep, when):
    expected = lab.expected[sweep]
    trials = {str(t["number"]): [t["state"], t.get("value")] for t in lab.json("trials", sweep)}
    equal({number: trials[number] for number in expected["ended"]}, expected["ended"],
          f"results of {sweep} {when}")
    equal(lab.json("best", sweep)["number"], expected["winner"], f"winner of {sweep} {when}")
    target = lab.path("..", f"{sweep} {when}")
    lab.winnow("artifacts", f"{sweep}/best", "--to", target)
    files = hashes(target)
    equal({path: files.get(path) for path in expected["files"]}, expected["files"],
          f"winner's files of {sweep} {when}")
    return trials


def check_calls(lab, sweep, before, after):
    expected = lab.expected[sweep]
    cut = str(expected["cut"]["trial"])
    equal({words[0] for words in after} & set(expected["ended"]), set(), f"repeated in {sweep}")
    for _, _, _, rate, weight in (words for words in before + after if words[1] == "start"):
        assert rate in lab.spellings[0] and weight in lab.spellings[1], f"{sweep}: {rate} {weight}"
    equal([words for words in after if words[:2] == [cut, "start"]],
          [words for words in before if words[:2] == [cut, "start"]][-1:],
          f"arguments of the cut trial of {sweep}")
    if sweep == "saving":
        equal([int(words[2]) for words in before + after if words[:2] == [cut, "step"]],
              list(range(1, LAST_STEP + 1)), "steps of the trial with a checkpoint")


def resume(lab, sweep):
    before = lab.calls(sweep)
    revisions = len(lab.json("show", sweep, "--revisions"))
    result = lab.winnow("run", f"{sweep}.yaml", "--slots", "1", "--http", "none")
    assert "warning" not in result.err, str(result)
    equal(len(lab.json("show", sweep, "--revisions")), revisions, f"revisions of {sweep}")
    trials = check_results(lab, sweep, "after")
    equal([state in ("finished", "pruned") for state, _ in trials.values()],
          [True] * BUDGETS[sweep], f"trials of {sweep}")
    check_calls(lab, sweep, before, lab.calls(sweep)[len(before):])
    equal(lab.state(sweep), "finished", sweep)
    lab.check_replay()


def check_release(name):
    """`run` also continues the home's other sweep, so each gets the home as it was left."""
    for sweep in BUDGETS:
        lab = Release(name)
        stored = hashes(lab.folder)
        ids = {row["id"] for row in lab.json("ls")}
        check_results(lab, sweep, "before")
        equal(set(hashes(lab.folder).items()) ^ set(stored.items()), set(), "changed by reading")
        resume(lab, sweep)
        equal({row["id"] for row in lab.json("ls")}, ids, "sweeps")
        lab.winnow("doctor")
        os.rename(os.path.join(TOP, name), os.path.join(TOP, f"{name} after {sweep}"))


def check_all(names):
    subprocess.run(["mount", "-t", "tmpfs", "none", TOP], check=True)
    subprocess.run(["hostname", HOST], check=True)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        checks = {name: pool.submit(check_release, name) for name in names}
    for name, check in checks.items():
        error = check.exception()
        print(f"FAILED {name}: {type(error).__name__}: {error}" if error else f"ok {name}")
    assert checks and not any(check.exception() for check in checks.values())


if __name__ == "__main__":
    # The homes name processes, so those of the machine are hidden.
    UNSHARE = ["unshare", "--map-root-user", "--uts", "--pid", "--fork", "--mount-proc",
               "--kill-child"]
    if sys.argv[1:2] == ["--inside"]:
        archives = sorted(glob.glob(repo("tests", "fixtures", "releases", "*.tar.xz")))
        check_all(sys.argv[2:] or [os.path.basename(a).removesuffix(".tar.xz") for a in archives])
    elif subprocess.run([*UNSHARE, "true"], capture_output=True).returncode != 0:
        print("skipped: no user namespaces")
    else:
        # The shell collects the exit statuses of coordinators, whose parents have ended.
        os.execvp("unshare", [*UNSHARE, "sh", "-c", '"$@"; exit', "sh", sys.executable, __file__,
                              "--inside", *sys.argv[1:]])
