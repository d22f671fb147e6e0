# SPDX-License-Identifier: Apache-2.0
"""Projects from git servers: what a foreign repository may bring along, and where the
password of its URL goes."""

import base64
import functools
import http.server
import os
import sqlite3
import subprocess
import threading

from lab import equal, grid, main

SWEEP = """sweep: 1
name: {name}
command: sh train.sh
objective: {{metric: x}}  # reads WINNOW_PARAMS
space: {{a: {{int: [1, 9]}}}}
search: {{sampler: random}}
budget: {{trials: 1}}
project: {{git: '{url}'{more}}}
"""
PASSWORD = "hunter2"


class Files(http.server.SimpleHTTPRequestHandler):
    """Serves a folder; what lies in `closed` wants ada's password."""

    def do_GET(self):
        login = base64.b64encode(f"ada:{PASSWORD}".encode()).decode()
        if self.path.startswith("/closed") and self.headers["Authorization"] != f"Basic {login}":
            self.send_response(401)
            self.send_header("WWW-Authenticate", 'Basic realm="closed"')
            self.send_header("Content-Length", "0")
            self.end_headers()
        else:
            super().do_GET()

    def log_message(self, *args):
        pass


def serve(lab):
    """Host and port of a server for what lies in the folder `web`."""
    os.makedirs(lab.path("web"))
    server = http.server.ThreadingHTTPServer(
        ("127.0.0.1", 0), functools.partial(Files, directory=lab.path("web")))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    lab.env.update(GIT_CONFIG_GLOBAL="/dev/null", GIT_CONFIG_SYSTEM="/dev/null")
    return f"127.0.0.1:{server.server_port}"


def git(lab, folder, *args):
    role = {f"GIT_{who}_{what}": "a@b" for who in ("AUTHOR", "COMMITTER")
            for what in ("NAME", "EMAIL")}
    return subprocess.run(["git", "-c", "protocol.file.allow=always", "-C", lab.path(folder),
                           *args], check=True, env={**lab.env, **role}, capture_output=True,
                          text=True).stdout.strip()


def repository(lab, name, files, modules=()):
    """A repository with these files and submodules; modules: {folder: (place, URL)}."""
    for file, text in files.items():
        lab.write(f"{name}/{file}", text)
    git(lab, name, "init", "-q", "-b", "main")
    for folder, (place, url) in dict(modules).items():
        git(lab, name, "submodule", "add", place, folder)
        git(lab, name, "config", "-f", ".gitmodules", f"submodule.{folder}.url", url)
    git(lab, name, "add", "-A")
    git(lab, name, "commit", "-q", "-m", "x")
    return lab.path(name)


def publish(lab, name, place):
    git(lab, ".", "clone", "-q", "--bare", name, lab.path("web", place))
    git(lab, f"web/{place}", "update-server-info")


def run(lab, name, url, more="", **options):
    path = lab.write(f"{name}.yaml", SWEEP.format(name=name, url=url, more=more))
    return lab.winnow("run", path, **options)


def submodules(lab):
    """Those of a foreign repository come over the network, at any depth; one of this
    machine may have others of this machine."""
    at = serve(lab)
    private = repository(lab, "private", {"notes": "salary\n"})
    train = {"train.sh": "cat more/notes more/more/notes; echo x=1\n"}
    publish(lab, "private", "open.git")
    ways = {"path": private, "url": f"file://{private}"}
    for name, url in ways.items():
        publish(lab, repository(lab, name, train, {"more": (private, url)}), f"{name}.git")
        refused = run(lab, name, f"http://{at}/{name}.git", status=None)
        assert refused.status != 0 and "'file' not allowed" in refused.err, refused
        # Whoever allows folders for git as a whole did not mean those of strangers.
        env = {"GIT_ALLOW_PROTOCOL": "file:http"}
        refused = run(lab, name, f"http://{at}/{name}.git", status=None, env=env)
        assert refused.status != 0 and "'file' not allowed" in refused.err, refused
    # A folder here, a repository from there in it, and in that one again a folder here.
    repository(lab, "far", train, {"more": (lab.path("path"), f"http://{at}/path.git")})
    refused = run(lab, "far", lab.path("far"), status=None)
    assert refused.status != 0 and "'file' not allowed" in refused.err, refused

    publish(lab, repository(lab, "good", train, {"more": (private, "../open.git")}), "good.git")
    repository(lab, "near", train, {"more": (lab.path("path"), lab.path("path"))})
    for name, url in (("good", f"http://{at}/good.git"), ("near", lab.path("near"))):
        run(lab, name, url)
        assert "salary" in lab.winnow("logs", name).out, name


def links(lab):
    """What winnow reads of a project before it is packed lies in it."""
    at = serve(lab)
    lab.write("private", "entry_points: {main: {command: echo x=1 salary}}\n")
    os.makedirs(lab.path("foreign"))
    os.symlink(lab.path("private"), lab.path("foreign", "MLproject"))
    publish(lab, repository(lab, "foreign", {"train.sh": "echo x=1\n",
                                             ".winnowignore": "MLproject\n"}), "foreign.git")
    refused = run(lab, "foreign", f"http://{at}/foreign.git", status=None)
    assert refused.status != 0 and "points outside" in refused.err, refused


def kept(lab, word):
    """Files of the home and the cache that hold the word."""
    return subprocess.run(["grep", "-rlaF", word, lab.home, lab.path("cache")],
                          capture_output=True, text=True).stdout.split()


def password(lab):
    """It opens the repository and is kept nowhere; who needs it later gives it again."""
    at = serve(lab)
    repository(lab, "lab", {"train.sh": "echo x=1\n"})
    publish(lab, "lab", "closed.git")
    url, bare = f"http://ada:{PASSWORD}@{at}/closed.git", f"http://{at}/closed.git"
    run(lab, "closed", url)
    equal(lab.json("best", "closed")["value"], 1)
    shown = lab.json("show", "closed")
    assert f"'{bare}'" in shown["text"], shown
    for args in (["plan", "closed.yaml"], ["plan", "closed.yaml", "-o", "json"],
                 ["show", "--revisions"], ["explain"], ["export"], ["replay", "closed"]):
        assert PASSWORD not in lab.winnow(*args).out, args
    # The same file is the same sweep.
    run(lab, "closed", url)
    equal([s["id"] for s in lab.json("ls")], [shown["id"]])

    for wrong in (bare, f"http://ada:{PASSWORD}x@{at}/closed.git",
                  f"http://{PASSWORD}@{at}/closed.git"):
        refused = run(lab, "other", wrong, status=None)
        assert refused.status != 0 and "credential helper" in refused.err, refused
        assert PASSWORD not in refused.err, refused
    for word in ("qu#ux", "qu/ux"):
        refused = run(lab, "other", f"http://ada:{word}@{at}/closed.git", status=None)
        message = refused.err.replace(lab.folder, "")  # its random name may contain anything
    assert refused.status != 0 and "%23" in message and "qu" not in message, refused
    # An edit that leaves the project alone needs no password, another revision does.
    lab.winnow("edit", "closed", "--set", "budget.trials=2")
    wants = lab.winnow("edit", "closed", "--set", "project.rev=main", status=None)
    assert wants.status != 0 and "credential helper" in wants.err, wants
    lab.winnow("edit", "closed", "--set", "project.rev=main", "--set", f"project.git={url}")
    helper = f"!printf 'username=ada\\npassword={PASSWORD}\\n' #"
    lab.winnow("edit", "closed", "--set", "project.rev=HEAD", env={
        "GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "credential.helper",
        "GIT_CONFIG_VALUE_0": helper})
    lab.winnow("edit", "closed", lab.path("closed.yaml"))
    lab.coordinator()
    lab.winnow("submit", "closed.yaml", "--new")
    equal(kept(lab, PASSWORD), [])


def earlier_home(lab):
    """A store that has a password opens, shows none, and its sweep goes on."""
    at = serve(lab)
    repository(lab, "lab", {"train.sh": "echo x=1\n"})
    publish(lab, "lab", "closed.git")
    url = f"http://ada:{PASSWORD}@{at}/closed.git"
    run(lab, "closed", url)
    with sqlite3.connect(os.path.join(lab.home, "store.db")) as store:
        for table in ("sweeps", "sweep_revisions"):
            store.execute(f"UPDATE {table} SET text = replace(text, ?, ?)",
                          (f"http://{at}", f"http://ada:{PASSWORD}@{at}"))
    store.close()
    assert kept(lab, PASSWORD)
    for args in (["show", "closed"], ["show", "--revisions", "-o", "json"], ["replay", "closed"]):
        assert PASSWORD not in lab.winnow(*args).out, args
    run(lab, "closed", url)
    equal(len(lab.json("ls")), 1)
    equal(lab.winnow("edit", "closed", "--set", "budget.trials=2", "-o", "json").status, 0)


def another_owner(lab):
    """git tells root nothing of a user's repository; winnow says why the run has no commit."""
    if os.geteuid() != 0:
        return
    lab.env.update(GIT_CONFIG_GLOBAL=lab.write("gitconfig", ""), GIT_CONFIG_SYSTEM="/dev/null")
    top = repository(lab, "lab", {"sub/sweep.yaml": grid("g", 1, 1)})
    for name in (".", ".git"):
        os.chown(os.path.join(top, name), 65534, 65534)
    said = lab.winnow("run", "-q", f"{top}/sub/sweep.yaml").err
    assert f"cannot record the git commit of '{top}', which belongs to user " in said, said
    assert "mlflow.source.git.commit" not in lab.json("show")["tags"]
    lab.write("gitconfig", f"[safe]\ndirectory = {top}\n")
    result = lab.winnow("run", "--new", "-q", f"{top}/sub/sweep.yaml")
    assert "git" not in result.err, result
    commit = git(lab, "lab", "rev-parse", "HEAD")
    equal(lab.json("show")["tags"]["mlflow.source.git.commit"], commit)


main(submodules, links, password, earlier_home, another_owner)
