# SPDX-License-Identifier: Apache-2.0
"""`winnow export --mlflow`: the folder has MLflow's form, holds the same as the interface,
is renewed, and never spoils what others keep there."""

import json
import os
import re

from lab import Lab, equal, grid, wait_for
from mlflow_http import Client

STRANGE = "line\r\n\u2028 end \x07 \U0001F600 'x' \"y\"\n"


def meta(*path):
    """A meta.yaml: texts in it are quoted as in JSON."""
    with open(os.path.join(*path, "meta.yaml"), encoding="utf-8", newline="") as file:
        pairs = (line.split(": ", 1) for line in file.read().rstrip("\n").split("\n"))
        return {name: json.loads(value) for name, value in pairs}


def files(*path):
    """{relative path: text} of all files below a folder."""
    top, found = os.path.join(*path), {}
    for folder, _, names in os.walk(top):
        for name in names:
            with open(os.path.join(folder, name), "rb") as file:
                found[os.path.relpath(os.path.join(folder, name), top)] = file.read().decode()
    return found


def pairs(items):
    return {item["key"]: item["value"] for item in items}


def fill(client):
    """What is hard to keep in files. Gives the run's id."""
    client.post("experiments/create", name=STRANGE, tags=[{"key": "a/b", "value": ""}])
    client.post("experiments/create", name="gone")
    run = client.new_run(experiment_id="1", run_name="n: - [x]", user_id="me", start_time=5,
                         tags=[{"key": "t/ü v", "value": STRANGE}])
    values = [1.5, "NaN", "Infinity", "-Infinity", 1e-300]
    client.post("runs/log-batch", run_id=run,
                metrics=[{"key": "m/loss", "value": value, "timestamp": 10 + at, "step": at - 2}
                         for at, value in enumerate(values)],
                params=[{"key": "p", "value": STRANGE}, {"key": "empty", "value": ""}])
    client.post("runs/log-inputs", run_id=run, datasets=[{
        "tags": [{"key": "mlflow.data.context", "value": "train: 1"}],
        "dataset": {"name": "d", "digest": "1#", "source_type": "local", "source": "{}"}}])
    equal(client.raw("PUT", f"/api/2.0/mlflow-artifacts/artifacts/1/{run}/artifacts/sub%20dir/%26",
                     b"bytes")[0], 200)
    client.post("runs/update", run_id=run, status="FAILED", end_time=9)
    client.new_run(experiment_id="2")
    client.post("experiments/delete", experiment_id="2")
    return run


def has_mlflows_form(lab, client, run):
    """Each file as MLflow's own client reads it (seen with 2.22 and 3.11)."""
    lab.winnow("export", "--mlflow", "out")
    out = lab.path("out")
    equal(meta(out, "1")["name"], STRANGE)
    equal(files(out, "1", "tags"), {"a/b": ""})
    equal(meta(out, ".trash", "2")["lifecycle_stage"], "deleted")
    info = meta(out, "1", run)
    equal((info["status"], info["run_name"], info["user_id"], info["start_time"],
           info["end_time"]), (4, "n: - [x]", "me", 5, 9))
    equal(info["artifact_uri"], f"file://{os.path.realpath(out)}/1/{run}/artifacts")
    found = files(out, "1", run)
    equal(found["metrics/m/loss"], "10 1.5 -2\n11 nan -1\n12 inf 0\n13 -inf 1\n14 1e-300 2\n")
    equal((found["params/p"], found["params/empty"], found["tags/t/ü v"]), (STRANGE, "", STRANGE))
    equal(found["artifacts/sub dir/&"], "bytes")
    given = [name for name in found if name.startswith("inputs/")]
    equal(len(given), 1)
    link = meta(out, "1", run, os.path.dirname(given[0]))
    equal(link["tags"], {"mlflow.data.context": "train: 1"})
    equal(meta(out, "1", "datasets", link["source_id"])["digest"], "1#")


def has_all_sweeps(lab, client):
    """Trials are runs below their sweep, the same as clients see."""
    listed = client.post("runs/search", experiment_ids=["0"], max_results=100)["runs"]
    equal(len(listed), 5)
    for run in listed:
        found = files(lab.path("out", "0", run["info"]["run_id"]))
        for kind in ("params", "tags"):
            kept = {name[len(kind) + 1:]: text for name, text in found.items()
                    if name.startswith(kind + "/")}
            equal(kept, pairs(run["data"].get(kind, [])), kind)
        for metric in run["data"].get("metrics", []):
            last = found["metrics/" + metric["key"]].splitlines()[-1].split()
            equal(last, [str(metric["timestamp"]), str(metric["value"]), str(metric["step"])])


def keeps_models(lab, client, run):
    source = f"mlflow-artifacts:/1/{run}/artifacts/sub dir"
    client.post("registered-models/create", name="mö d")
    client.post("registered-models/create", name="..")
    client.post("model-versions/create", name="mö d", source=source, run_id=run)
    client.post("registered-models/alias", name="mö d", alias="best", version="1")
    told = lab.winnow("export", "--mlflow", "out", status=1)
    assert "skipped ..: MLflow does not allow this name" in told.err, told
    version = meta(lab.path("out", "models", "mö d", "version-1"))
    equal(version["source"],
          f"file://{os.path.realpath(lab.path('out'))}/1/{run}/artifacts/sub%20dir")
    equal(files(lab.path("out", "models", "mö d", "aliases")), {"best": "1"})
    client.ask("DELETE", "registered-models/delete", name="..")


def comes_back(lab):
    """Imported into a new home and exported again it is the same, file by file."""
    lab.winnow("import", "--mlflow", "out", "--home", "moved")
    lab.winnow("export", "--mlflow", "back", "--home", "moved")
    ours = (".winnow-stamp", ".winnow-export")
    kept, back = ({name: text.replace(f"/{top}/", "/")
                   for name, text in files(lab.path(top)).items()
                   if os.path.basename(name) not in ours} for top in ("out", "back"))
    equal(sorted(back), sorted(kept))
    for both in kept, back:  # the first experiment is as old as its home
        both["0/meta.yaml"] = re.sub(r"(creation|last_update)_time: \d+\n", "",
                                     both["0/meta.yaml"])
    for name, text in kept.items():
        equal(back[name], text, name)


def leaves_out_what_cannot_be(lab, client):
    """Of two names that exclude each other as files one is left out, and told."""
    run = client.new_run(experiment_id="1")
    client.post("runs/log-batch", run_id=run, params=[{"key": "a", "value": "1"},
                                                      {"key": "a/b", "value": "2"}])
    told = lab.winnow("export", run, "--mlflow", "clash", status=1)
    assert f"run {run}: skipped params/a" in told.err, told
    equal(len(files(lab.path("clash", "1", run, "params"))), 1)


def leaves_out_damaged_files(lab, run):
    """One file whose bytes are gone does not end the export of all others."""
    here = lab.json("artifacts", run)[0]["hash"]
    path = lab.path("home", "artifacts", here[:2], here)
    os.chmod(path, 0o600)
    with open(path, "wb") as file:
        file.write(b"other")
    told = lab.winnow("export", run, "--mlflow", "damaged", status=1)
    assert f"{run}: skipped sub dir/&: the stored file is damaged" in told.err, told
    equal(files(lab.path("damaged", "1", run, "artifacts")), {})
    with open(path, "wb") as file:
        file.write(b"bytes")


def renews(lab, client, run):
    """What has changed here is written again, unless it was changed there."""
    other = client.new_run(experiment_id="1")
    lab.winnow("export", "--mlflow", "out")
    marks = [lab.path("out", "1", one, "tags", "mark") for one in (run, other)]
    with open(marks[0], "w") as file:
        file.write("mine")
    os.utime(marks[0], ns=(2 ** 62, 2 ** 62))  # later than the export, whatever the clock does
    for one in (run, other):
        client.post("runs/set-tag", run_id=one, key="mark", value="new")
    told = lab.winnow("export", "--mlflow", "out")
    assert "1 run was modified in 'out'" in told.err, told
    equal([open(mark).read() for mark in marks], ["mine", "new"])
    with open(lab.path("out", "1", "tags", "mlflow.note.content"), "w") as file:
        file.write("mine")
    os.utime(file.name, ns=(2 ** 62, 2 ** 62))
    client.post("experiments/set-experiment-tag", experiment_id="1", key="mlflow.note.content",
                value="new")
    client.post("experiments/restore", experiment_id="2")
    lab.winnow("export", "--mlflow", "out")
    equal(meta(lab.path("out", "2"))["lifecycle_stage"], "active")
    assert not os.path.exists(lab.path("out", ".trash", "2"))
    equal(lab.read("out/1/tags/mlflow.note.content"), "mine")


def spoils_nothing(lab):
    """Folders of others, links that lead away, wrong words: an error, and nothing made."""
    lab.write("mine/file", "x")
    lab.fails("export", "--mlflow", "mine", says=["contains other files"])
    equal(files(lab.path("mine")), {"file": "x"})
    lab.fails("export", "--mlflow", "new", "--filter", "nonsense")
    lab.fails("export", "nobody", "--mlflow", "new")
    assert not os.path.exists(lab.path("new"))
    lab.fails("export", "--mlflow", "artifacts/x", says=["named 'artifacts'"])
    os.rename(lab.path("out", "1"), lab.path("elsewhere"))
    os.symlink(lab.path("elsewhere"), lab.path("out", "1"))
    lab.fails("export", "--mlflow", "out")
    os.remove(lab.path("out", "1"))
    other = {**lab.env, "WINNOW_HOME": lab.path("other")}
    lab.winnow("run", "sweep.yaml", "--quiet", env=other)
    told = lab.winnow("export", "--mlflow", "out", env=other, status=2)
    assert "the export of another home" in told.err, told


def caught_halfway(lab, folder):
    """Kills an export of many runs in its midst; False: it was faster."""
    export = lab.start("export", "many", "--mlflow", folder)
    top = lab.path(folder, "0")
    wait_for("some runs", lambda: os.path.isdir(top) and len(os.listdir(top)) > 20)
    export.kill()
    return lab.read(folder + "/.winnow-export").endswith("\nunfinished\n")


def survives_a_kill(lab):
    """Half an export shows no run to MLflow; the same command goes on."""
    lab.winnow("run", lab.write("many.yaml", grid("many", 16, 16, script="echo value={x}")),
               "--quiet")
    folder = next(f"killed-{i}" for i in range(50) if caught_halfway(lab, f"killed-{i}"))
    top = lab.path(folder, "0")
    assert not os.path.exists(os.path.join(top, "meta.yaml"))
    told = lab.winnow("export", "many", "--mlflow", folder)
    assert ", 0 unchanged" not in told.err, told
    assert lab.read(folder + "/.winnow-export").endswith("\nwhole\n")
    runs = [name for name in os.listdir(top) if len(name) == 32]
    equal(len(runs), 257)
    equal([run for run in runs if not os.path.exists(os.path.join(top, run, "meta.yaml"))], [])
    assert not os.path.exists(os.path.join(top, ".winnow-new"))


def main():
    lab = Lab()
    lab.winnow("run", lab.write("sweep.yaml", grid("grid", 2, 2)), "--quiet")
    coordinator, url = lab.tracking()
    client = Client(url)
    run = fill(client)
    has_mlflows_form(lab, client, run)
    has_all_sweeps(lab, client)
    keeps_models(lab, client, run)
    comes_back(lab)
    renews(lab, client, run)
    leaves_out_what_cannot_be(lab, client)
    leaves_out_damaged_files(lab, run)
    equal(coordinator.end(), 0)
    spoils_nothing(lab)
    survives_a_kill(lab)


main()
