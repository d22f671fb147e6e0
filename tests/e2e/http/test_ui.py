# SPDX-License-Identifier: Apache-2.0
"""`winnow ui` over HTTP: it responds as a coordinator does, and only to its own account."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import urllib.request

from lab import TIMEOUT_S, equal, grid, main

V1 = "/api/winnow/v1/"
API = "/api/2.0/mlflow/"
NOBODY = ("setpriv", "--reuid", "65534", "--regid", "65534", "--clear-groups")


def serve(lab, *args, **env):
    ui = lab.start("ui", "--http", "127.0.0.1:0", *args,
                   env={"XDG_CACHE_HOME": lab.path("cache"), **env})
    ui.wait_out("serving")
    return ui, re.search(r"http://[\d.:]+", ui.out()).group()


def curl(*words, status=200, within=()):
    out = subprocess.run([*within, "curl", "-s", "-m", "60", "-w", "\n%{http_code}", *words],
                         capture_output=True, text=True, check=True, cwd="/").stdout
    body, code = out.rsplit("\n", 1)
    equal(int(code), status, f"{words}: {body}")
    return body


def post(url, status=200, **body):
    return json.loads(curl(url, "-H", "Content-Type: application/json", "-d", json.dumps(body),
                           status=status))


def run(lab, name):
    lab.winnow("run", lab.write("s.yaml", grid(name, 1, 2)), "-q", "--http", "none")


def new_run(url):
    return post(url + API + "runs/create", experiment_id="0")["run"]["info"]["run_id"]


def same_as_the_coordinator(lab):
    run(lab, "a")
    coordinator, direct = lab.tracking("--listen", "tcp://127.0.0.1:*")
    endpoint = json.loads(curl(direct + V1 + "ping"))["listen"]
    file = f"/api/2.0/mlflow-artifacts/artifacts/0/{new_run(direct)}/artifacts/x"
    curl(direct + file, "-X", "PUT", "-d", "[1]")
    for ui, url in serve(lab), serve(lab, "--connect", endpoint, WINNOW_HOME=lab.path("none")):
        for path in (V1 + "sweeps/a/trials", V1 + "sweeps/a/columns", V1 + "tree", file,
                     API + "experiments/get?experiment_id=0"):
            equal(json.loads(curl(url + path)), json.loads(curl(direct + path)), path)
        curl(direct + API + "runs/get?run_id=" + new_run(url))
        curl(url + file, "-X", "PUT", "-d", "x", status=403)
        for header in "Host: example.org", "Origin: http://example.org":
            curl(url + V1 + "sweeps", "-H", header, status=403)
        if os.getuid() == 0:
            curl(url + V1 + "sweeps", within=NOBODY, status=403)
        equal(ui.end(), 0)
    equal(coordinator.end(), 0)


def takes_a_token(lab):
    run(lab, "a")
    lab.fails("ui", "--http", "0.0.0.0:0", says="pass --http-token-file", status=1)
    token = lab.write("token", "secret-words")
    os.chmod(token, 0o600)
    _, url = serve(lab, "--http-token-file", token, "--http-prefix", "/node/n1/5050")
    for path in V1 + "sweeps", "/node/n1/5050" + V1 + "sweeps":
        curl(url + path, status=401)
        curl(url + path, "-H", "X-Winnow-Token: wrong", status=401)
        curl(url + path, "-H", "Host: hub.test", "-H", "Authorization: Bearer secret-words")
        curl(url + path, "-H", "X-Winnow-Token: secret-words", "-u", "proxy:login")


def follows_a_new_home(lab):
    ui, url = serve(lab, SSH_CONNECTION="x")
    assert f":{url.removeprefix('http://')} " in ui.out().split("ssh -N -L")[1]
    equal(curl(url + V1 + "sweeps"), "[]")
    assert not os.path.exists(lab.home)
    with urllib.request.urlopen(url + V1 + "events", timeout=TIMEOUT_S) as events:
        events.readline()
        run(lab, "a")
        assert any(line.startswith(b"data:") for line in events)
    shutil.rmtree(lab.home)
    run(lab, "b")
    equal([sweep["name"] for sweep in json.loads(curl(url + V1 + "sweeps"))], ["b"])
    equal(ui.end(), 0)


def changes_without_a_coordinator(lab):
    run(lab, "a")
    ui, url = serve(lab, "a")
    assert "#/sweeps/" + lab.json("ls")[0]["id"] in ui.out()
    ids = [new_run(url), new_run(url)]
    bulk = url + V1 + "runs/bulk"
    tagged = post(bulk, action="tag", key="k", value="v", run_ids=[*ids, "0" * 32])
    equal((tagged["changed"], len(tagged["failed"])), (2, 1))
    for dry_run, left in (True, 2), (False, 1):
        equal(post(bulk, action="delete", run_ids=ids[:1], dry_run=dry_run)["changed"], 1)
        equal(len(lab.json("runs", "--filter", "tags.k = 'v'")), left)
    equal(ui.end(), 0)


def shows_the_current_mlruns(lab):
    mlruns = pathlib.Path(lab.path("mlruns"))
    for name, count in ("a", 3), ("b", 6):
        run(lab, name)
        lab.winnow("export", "--mlflow", str(mlruns))
        before = {path: path.stat().st_mtime_ns for path in mlruns.rglob("*")}
        for ui, url in serve(lab, str(mlruns)), serve(lab, str(mlruns)):
            found = post(url + API + "experiments/search", max_results=9)["experiments"]
            ids = [experiment["experiment_id"] for experiment in found]
            equal(len(post(url + API + "runs/search", experiment_ids=ids)["runs"]), count)
            post(url + API + "runs/create", status=403, experiment_id="0")
            equal(ui.end(), 0)
        equal({path: path.stat().st_mtime_ns for path in mlruns.rglob("*")}, before)
    equal(len(list(pathlib.Path(lab.path("cache")).glob("winnow/imports/*.done"))), 2)


def shows_artifacts_where_they_are(lab):
    coordinator = lab.start("coordinator", "--http", "127.0.0.1:0")
    coordinator.wait_out("http://")
    direct = re.search(r"http://[\d.:]+", coordinator.out()).group()
    logged = new_run(direct)
    curl(f"{direct}/api/2.0/mlflow-artifacts/artifacts/0/{logged}/artifacts/d/x", "-X", "PUT",
         "-d", "content")
    equal(coordinator.end(), 0)
    mlruns = pathlib.Path(lab.path("mlruns"))
    lab.winnow("export", "--mlflow", str(mlruns))
    before = {path: path.stat().st_ctime_ns for path in mlruns.rglob("*")}
    ui, url = serve(lab, str(mlruns))
    equal(json.loads(curl(f"{url}{API}artifacts/list?run_id={logged}&path=d"))["files"],
          [{"path": "d/x", "is_dir": False, "file_size": 7}])
    equal(curl(f"{url}/get-artifact?run_uuid={logged}&path=d/x"), "content")
    equal(ui.end(), 0)
    equal({path: path.stat().st_ctime_ns for path in mlruns.rglob("*")}, before)
    equal([path.is_symlink() for path in pathlib.Path(lab.path("cache")).rglob("artifacts/??/*")],
          [True])


main(same_as_the_coordinator, follows_a_new_home, changes_without_a_coordinator,
     shows_the_current_mlruns, shows_artifacts_where_they_are, takes_a_token)
