# SPDX-License-Identifier: Apache-2.0
"""`winnow models add NAME FOLDER`: a folder of this machine becomes a version, whose files
MLflow's clients get as those of any logged model."""

import json
import os
import shutil

from lab import equal, grid, main
from mlflow_http import Client

MLMODEL = "flavors:\n  command: {run: ./score}\n"
SCORE = "#!/bin/sh\ncat\n"
BROKEN = "flavors: [\n"
BOOSTER = '{"learner": {"attributes": {}}, "version": [3, 0, 0]}'


def make_home(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("made", x=1, y=2)), "--quiet")


def make_program(lab, folder):
    lab.write(f"{folder}/score", SCORE)
    os.chmod(lab.path(folder, "score"), 0o755)


def files_of(url, name, version):
    """Path and bytes of each file, found and fetched as MLflow's clients do."""
    client = Client(url)
    uri = client.get("model-versions/get-download-uri", name=name, version=str(version))
    top = uri["artifact_uri"].removeprefix("mlflow-artifacts:/")
    base = "/api/2.0/mlflow-artifacts/artifacts"
    found = {}
    folders = [""]
    while folders:
        folder = folders.pop()
        status, listed, _ = client.raw("GET", f"{base}?path={top}/{folder}")
        equal(status, 200, listed)
        for file in json.loads(listed)["files"]:
            path = folder + file["path"]
            if file["is_dir"]:
                folders.append(path + "/")
            else:
                found[path] = client.raw("GET", f"{base}/{top}/{path}")[1]
    return found


def folders(lab):
    """Into a home that nobody holds, to the process that holds it, and over the network."""
    make_home(lab)
    make_program(lab, "model")
    lab.write("model/MLmodel", MLMODEL)
    table = os.urandom(3_000_000)  # more than one message holds
    os.mkdir(lab.path("model/data"))
    with open(lab.path("model/data/table"), "wb") as file:
        file.write(table)
    lab.write("model/empty", "")
    os.symlink("data/table", lab.path("model/again"))
    expected = {"MLmodel": MLMODEL.encode(), "score": SCORE.encode(), "empty": b"",
                "data/table": table, "again": table}
    equal(lab.winnow("models", "add", "v1.2", lab.path("model"), "-m", "by hand").out,
          "v1.2/1 added\n")
    equal(lab.json("models", "show", "v1.2/1")["description"], "by hand")
    process, url = lab.tracking()
    lab.winnow("models", "add", "v1.2", "./model")
    equal(files_of(url, "v1.2", 1), expected)
    equal(files_of(url, "v1.2", 2), expected)
    process.end()
    far = lab.path("far")
    process = lab.start("coordinator", "--home", far, "--listen", "tcp://127.0.0.1:*",
                        "--http", "127.0.0.1:0")
    endpoint = process.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
    url = process.wait_out(r"(http://[0-9.:]+)").group(1)
    lab.winnow("models", "add", "v1.2", "model", "--connect", endpoint)
    equal(files_of(url, "v1.2", 1), expected)


def lone_files(lab):
    """A library's own file gets the MLmodel that it lacks, also in a folder."""
    make_home(lab)
    lab.write("boosted/model.json", BOOSTER)
    lab.write("boosted/notes.txt", "made by hand")
    lab.write("rf.txt", "tree\nversion=v4\nnum_class=3\n")
    lab.winnow("models", "add", "boosted", "./boosted")
    lab.winnow("models", "add", "rf", "./rf.txt")
    _, url = lab.tracking()
    files = files_of(url, "boosted", 1)
    equal(sorted(files), ["MLmodel", "model.json", "notes.txt"])
    assert b"loader_module: mlflow.xgboost" in files["MLmodel"], files
    assert b'data: "rf.txt"' in files_of(url, "rf", 1)["MLmodel"]
    lab.write("boosted/other.json", BOOSTER)
    lab.fails("models", "add", "boosted", "./boosted", says=["several models"])


def what_is_missing(lab):
    """A program without MLmodel is told what to write, and nothing is made."""
    make_home(lab)
    make_program(lab, "model")
    refused = lab.winnow("models", "add", "new", "./model", status=2)
    equal(refused.err.splitlines()[0].split("this line: ")[1],
          "flavors: {command: {run: ./score, rows: json}}")
    equal(refused.err.splitlines()[1:], ["winnow: './model' has no file MLmodel"])
    lab.fails("models", "add", "new", "./nothing", says=["no model at './nothing'"])
    lab.fails("models", "add", "new", "./model", "model", says=["complete path or URI"])
    lab.write("model/MLmodel", BROKEN)
    lab.fails("models", "add", "new", "./model", says=["MLmodel:"])
    equal(lab.json("models"), [])


def both(lab):
    """What names a run and a folder is the run; ./ says that the folder is meant."""
    script = "mkdir -p $WINNOW_ARTIFACTS/m && echo flavors: >$WINNOW_ARTIFACTS/m/MLmodel;" \
             " echo value={x}{y}"
    lab.winnow("run", lab.write("sweep.yaml", grid("made", x=1, y=2, script=script)), "--quiet")
    lab.write("made/0/MLmodel", MLMODEL)
    taken = lab.winnow("models", "add", "new", "made/0")
    assert "the directory of that name, specify ./made/0" in taken.err, taken
    equal(lab.json("models", "show", "new/1")["run"], "made/0")
    lab.winnow("models", "add", "new", "./made/0")
    assert "run" not in lab.json("models", "show", "new/2")
    lab.fails("models", "add", "new", "made", says=["is a sweep", "or the directory, as ./made"])


def serves(lab):
    """A program that came from the registry can start there again."""
    make_home(lab)
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/score", "#!/bin/sh\nwhile read -r row; do echo 7; done\n")
    os.chmod(lab.path("model/score"), 0o755)
    lab.winnow("models", "add", "net", "./model")
    shutil.rmtree(lab.path("model"))
    lab.winnow("models", "alias", "net/1", "champion")
    server = lab.start("serve", "models:/net@champion", "--http", "127.0.0.1:0")
    url = server.wait_out(r"serving \S+ at (http://[0-9.:]+)").group(1)
    status, answer, _ = Client(url).raw("POST", "/invocations", '{"inputs": [{"a": 1}, {"a": 2}]}')
    equal((status, json.loads(answer)), (200, {"predictions": [7, 7]}))
    server.end()
    lab.fails("serve", "net/2", says=["'net' has no version 2"])
    lab.fails("serve", "./model", says=["no model at './model'"])


main(folders, lone_files, what_is_missing, both, serves)
