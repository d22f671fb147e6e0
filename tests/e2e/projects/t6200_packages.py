# SPDX-License-Identifier: Apache-2.0
"""What becomes of a project when its sweep is submitted, run or edited: one package in the
home, however it got there, and tags that say where it came from."""

import hashlib
import io
import os
import socket
import subprocess
import tarfile
import threading
import zipfile

from lab import equal, main, wait_for

SWEEP = """sweep: 1
name: {name}
command: [sh, train.sh, "{{x}}"]
objective: {{metric: loss}}
space: {{x: {{float: [0, 1]}}}}
budget: {{trials: 2}}
{more}
"""


def project(lab, more="", name="s", folder="project"):
    lab.write(f"{folder}/train.sh", "echo loss=$1\n")
    return lab.write(f"{folder}/sweep.yaml", SWEEP.format(name=name, more=more))


def blob(lab, hash_):
    with open(os.path.join(lab.home, "blobs", hash_[:2], hash_), "rb") as file:
        data = file.read()
    equal(hashlib.sha256(data).hexdigest(), hash_)
    return data


def packed(lab, sweep="last"):
    """{name: content} of the package of a sweep."""
    with tarfile.open(fileobj=io.BytesIO(blob(lab, lab.json("show", sweep)["project"]))) as tar:
        return {entry.name: tar.extractfile(entry).read().decode() if entry.isfile() else None
                for entry in tar if not entry.name.startswith(".winnow/")}


def blobs(lab):
    return sorted(name for _, _, names in os.walk(os.path.join(lab.home, "blobs"))
                  for name in names)


def git(folder, *args):
    os.makedirs(folder, exist_ok=True)
    env = {**os.environ, "GIT_CONFIG_GLOBAL": "/dev/null", "GIT_CONFIG_SYSTEM": "/dev/null"}
    for role in ("AUTHOR", "COMMITTER"):
        env.update({f"GIT_{role}_NAME": "a", f"GIT_{role}_EMAIL": "a@b"})
    return subprocess.run(["git", "-C", folder, *args], check=True, env=env,
                          capture_output=True, text=True).stdout.strip()


def submitted(lab):
    """Both ways bring the same bytes, once; a changed folder changes no sweep that runs."""
    path = project(lab)
    lab.write("project/.winnowignore", "\ufeff*.ckpt\r\n")  # as Notepad saves it
    lab.write("project/big.ckpt", "0" * 100000)
    _, endpoint = lab.coordinator()
    first = lab.winnow("submit", path).out
    equal(sorted(packed(lab)), [".winnowignore", "sweep.yaml", "train.sh"])
    there = blobs(lab)
    equal(lab.winnow("submit", path, "--connect", endpoint).out, first)
    equal(blobs(lab), there)

    lab.write("project/train.sh", "echo loss=1\n")
    again = lab.winnow("submit", path, "--connect", endpoint)
    equal(again.out, first)
    assert "the project has changed since sweep s started" in again.err, again
    equal(packed(lab)["train.sh"], "echo loss=$1\n")
    answer = lab.json("edit", "s", path, "--connect", endpoint)
    equal((answer["changed"], answer["revision"]), ("project (its files)", 2))
    equal(packed(lab)["train.sh"], "echo loss=1\n")
    equal(lab.winnow("submit", path).err, "")


def runs_elsewhere(lab):
    """An agent needs nothing of the folder that was submitted."""
    path = project(lab)
    _, endpoint = lab.coordinator()
    lab.winnow("submit", path, "--connect", endpoint)
    os.rename(lab.path("project"), lab.path("gone"))
    lab.agent(endpoint, "a", "--slots", "1", "--cache", lab.path("cache"))
    wait_for("the end", lambda: lab.state() != "running")
    equal((lab.state(), lab.counts()["finished"]), ("finished", 2))


def not_sent(lab):
    """What cannot be sent is one line, and no sweep."""
    path = project(lab)
    lab.fails("submit", path, status=1, says=["no coordinator is running in the home"])
    _, endpoint = lab.coordinator()
    os.symlink("/etc", lab.path("project", "etc"))
    for where in ([], ["--connect", endpoint]):
        lab.fails("submit", path, *where, says=["link 'etc' leads to '/etc'", ".winnowignore"])
    equal(lab.json("ls"), [])
    equal(blobs(lab), [])
    # Agents that see the folder need no package.
    project(lab, "project: {package: false}")
    lab.winnow("submit", path)
    assert "project" not in lab.json("show", "last")
    equal(blobs(lab), [])


class Cutting:
    """A relay that breaks each connection after so many bytes to the coordinator."""

    def __init__(self, endpoint, cut):
        self.target = int(endpoint.rsplit(":", 1)[1])
        self.cut, self.passed, self.connections = cut, 0, 0
        self.server = socket.create_server(("127.0.0.1", 0))
        self.endpoint = "tcp://127.0.0.1:%d" % self.server.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, _ = self.server.accept()
            self.connections += 1
            there = socket.create_connection(("127.0.0.1", self.target))
            threading.Thread(target=self.pump, args=(client, there, self.cut),
                             daemon=True).start()
            threading.Thread(target=self.pump, args=(there, client, 1 << 60),
                             daemon=True).start()

    def pump(self, source, sink, left):
        try:
            while left > 0:
                data = source.recv(min(65536, left))
                if not data:
                    break
                left -= len(data)
                self.passed += len(data) if source is not sink and left < 1 << 50 else 0
                sink.sendall(data)
        except OSError:
            pass
        for end in (source, sink):
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


def cut_off(lab):
    """A line that breaks again and again: what arrived is not sent again."""
    path = project(lab)
    size = 6 << 20
    with open(lab.path("project", "data"), "wb") as file:
        file.write(os.urandom(size))
    _, endpoint = lab.coordinator()
    relay = Cutting(endpoint, 1 << 20)
    lab.winnow("submit", path, "--connect", relay.endpoint)
    equal(len(blob(lab, lab.json("show", "last")["project"])) > size, True)
    assert relay.connections > 5, relay.connections
    assert relay.passed < 2.5 * size, relay.passed


def run_here(lab):
    """`run` works in the folder and keeps it beside the results, if it is small."""
    path = project(lab)
    lab.winnow("run", path)
    equal(packed(lab)["train.sh"], "echo loss=$1\n")
    first = lab.json("show", "last")
    lab.write("project/other", "x")
    lab.winnow("run", path)  # finished: nothing new
    equal(lab.json("show", "last")["project"], first["project"])
    equal(first["tags"]["mlflow.source.type"], "PROJECT")
    equal(first["tags"]["mlflow.source.name"], "file://" + os.path.realpath(lab.path("project")))

    with open(lab.path("project", "data"), "wb") as file:
        file.truncate(33 << 20)
    lab.winnow("run", project(lab, name="large"))
    shown = lab.json("show", "last")
    assert "project" not in shown
    assert "at most 32MiB (data 33MiB" in shown["tags"]["winnow.project.not_packed"], shown


def origin(lab):
    """Commit, branch, remote without its password, and what is not committed. The file's
    own tags win."""
    path = project(lab, "tags: {mlflow.source.git.branch: mine}")
    folder = lab.path("project")
    git(folder, "init", "-q", "-b", "trunk")
    git(folder, "remote", "add", "origin", "https://me:secret@example.org/a.git")
    lab.coordinator()
    lab.winnow("submit", path)  # no commit yet
    assert "mlflow.source.git.commit" not in lab.json("show", "last")["tags"]
    git(folder, "add", "-A")
    git(folder, "commit", "-q", "-m", "x")
    commit = git(folder, "rev-parse", "HEAD")
    lab.winnow("submit", path, "--new")
    tags = lab.json("show", "last")["tags"]
    equal({k.rsplit(".", 1)[1]: v for k, v in tags.items() if "git." in k or "dirty" in k},
          {"commit": commit, "branch": "mine", "repoURL": "https://example.org/a.git",
           "dirty": "false"})
    lab.write("project/train.sh", "echo loss=2\n")
    lab.winnow("submit", path, "--new")
    tags = lab.json("show", "last")["tags"]
    equal(tags["winnow.source.dirty"], "true")
    assert b"+echo loss=2\n" in blob(lab, tags["winnow.source.diff"])


def from_git(lab):
    """Any name of a revision, a folder in it, submodules; and what is not there."""
    source = lab.path("source")
    project(lab, folder="source/deep/er")
    git(source, "init", "-q", "-b", "trunk")
    git(source, "add", "-A")
    git(source, "commit", "-q", "-m", "one")
    one = git(source, "rev-parse", "HEAD")
    git(source, "tag", "v1")
    lab.write("source/deep/er/train.sh", "echo loss=2\n")
    git(source, "commit", "-q", "-a", "-m", "two")
    two = git(source, "rev-parse", "HEAD")
    lab.env["TMPDIR"] = lab.folder
    lab.coordinator()

    def submit(fields, status=0):
        more = f"project: {{git: {fields}}}"
        path = lab.write("elsewhere/sweep.yaml", SWEEP.format(name="g", more=more))
        return lab.winnow("submit", path, "--new", status=status)

    for rev, commit in (("trunk", two), ("v1", one), (one, one), (one[:8], one), (None, two)):
        rev = "" if rev is None else f", rev: '{rev}'"
        submit(f"'file://{source}#deep/er'{rev}")
        equal(packed(lab)["train.sh"], "echo loss=2\n" if commit == two else "echo loss=$1\n")
        equal(lab.json("show", "last")["tags"]["mlflow.source.git.commit"], commit)
    submit("../source, subdir: deep")
    equal(sorted(packed(lab)), ["er", "er/sweep.yaml", "er/train.sh"])
    for fields, says in (("../source, rev: nope", "has no revision 'nope'"),
                         ("../source, subdir: no", "it has no directory 'no'"),
                         ("../nowhere", "nowhere")):
        failed = submit(fields, status=None)
        assert failed.status != 0 and failed.err.count("\n") == 1, failed
        assert "project.git: " in failed.err and says in failed.err, failed
    # `run` too works on the revision, not in the folder of its sweep file.
    lab.write("elsewhere/train.sh", "echo wrong folder\n")
    more = "project: {git: '../source#deep/er', rev: v1}\nspace: {x: [7]}"
    text = SWEEP.replace("space: {{x: {{float: [0, 1]}}}}\n", "").format(name="r", more=more)
    lab.winnow("run", lab.write("elsewhere/sweep.yaml", text), "--home", lab.path("second"))
    equal(lab.json("best", "r", "--home", lab.path("second"))["value"], 7)
    left = [name for name in os.listdir(lab.folder) if name.startswith("winnow-project-")]
    equal(left, [])


def from_archive(lab):
    """Whatever the archive is made with, the package is the same."""
    project(lab)
    with tarfile.open(lab.path("p.tar.xz"), "w:xz") as tar:
        tar.add(lab.path("project"), "top")
    with zipfile.ZipFile(lab.path("p.zip"), "w") as archive:
        for name in ("sweep.yaml", "train.sh"):
            archive.write(lab.path("project", name), "top/" + name)
    lab.coordinator()
    hashes = set()
    for name in ("p.tar.xz", "p.zip"):
        more = f"project: {{archive: {name}, subdir: top}}"
        lab.winnow("submit", lab.write("a.yaml", SWEEP.format(name="a", more=more)), "--new")
        equal(sorted(packed(lab)), ["sweep.yaml", "train.sh"])
        hashes.add(lab.json("show", "last")["project"])
    equal(len(hashes), 1)
    lone = lab.write("a.yaml", SWEEP.format(name="lone", more="project: {archive: p.zip}"))
    assert "directory 'top'; to run" in lab.winnow("plan", lone).err
    lone = lab.write("a.yaml", SWEEP.format(name="lone", more="project: {archive: p.zip}")
                     .replace("command:", "tags: {}\n#"))
    assert "directory 'top'; to run" in lab.winnow("plan", lone, status=2).err
    lab.write("broken.zip", "no archive")
    more = "project: {archive: broken.zip}"
    lab.fails("submit", lab.write("a.yaml", SWEEP.format(name="a", more=more)), status=None,
              says=["a.yaml: project.archive: unpacking", "broken.zip"])


def looked_at(lab):
    """What a sweep ran, how the folder differs since, and the old files back."""
    path = project(lab)
    lab.winnow("run", path)
    equal([row["path"] for row in lab.json("project", "last")], ["sweep.yaml", "train.sh"])
    lab.winnow("project", "last", "project")
    lab.write("project/train.sh", "set -e\necho loss=$1\n")
    lab.write("project/new", "x\n")
    _, endpoint = lab.coordinator()
    for where in ([], ["--connect", endpoint]):
        shown = lab.winnow("project", "last", "project", *where, status=1)
        equal(shown.out, "added new\n@@ -0,0 +1 @@\n+x\n"
                         "changed train.sh\n@@ -1 +1,2 @@\n+set -e\n echo loss=$1\n")
    lab.winnow("project", "last", "--connect", endpoint, "--to", lab.path("old"))
    equal(lab.read("old/train.sh"), "echo loss=$1\n")
    lab.write("old/train.sh", "may be changed")
    lab.winnow("run", project(lab, "project: {package: false}", name="none"),
               "--home", lab.path("second"))
    lab.fails("project", "none", "--home", lab.path("second"), says="was not packaged")


def collected(lab):
    """Only what no sweep names goes, and nothing that has just come."""
    path = project(lab)
    coordinator, _ = lab.coordinator()
    lab.winnow("submit", path)
    named = blobs(lab)
    for age in (0, 7200):
        left = lab.write(f"home/blobs/ab/left-{age}", "12345")
        os.utime(left, (os.path.getmtime(left) - age,) * 2)
    for folder, _, names in os.walk(lab.path("home", "blobs")):
        for name in set(names) & set(named):
            os.utime(os.path.join(folder, name), (1, 1))
    equal(lab.json("gc", "--dry-run"), {"files": 1, "bytes": 5})
    equal(lab.json("gc"), {"files": 1, "bytes": 5})
    equal(blobs(lab), sorted([*named, "left-0"]))
    coordinator.end()
    equal(lab.json("gc"), {"files": 0, "bytes": 0})  # without one, under the home's lock


if __name__ == "__main__":
    main(submitted, runs_elsewhere, not_sent, cut_off, run_here, origin, from_git, from_archive,
         looked_at, collected)
