#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Serves a command model and a Python model from their images, on the cluster of KUBECONFIG.

Needs root, debootstrap, umoci, skopeo, micromamba and kubectl. The base and the Python
environment are made in DIRECTORY once. Not part of the gate.
"""

import argparse
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
WINNOW = os.environ.get("WINNOW_UNDER_TEST", str(REPOSITORY / "build/winnow"))
COMMAND = """flavors: {command: {run: ./score, rows: id+csv}}
signature: {inputs: '[{"name": "x", "type": "long"}]'}
"""
SCRIPT = '#!/bin/sh\nread -r header; while IFS=, read -r id x; do echo "$id $((2 * x))"; done\n'
TRAIN = """
import mlflow.sklearn, pandas, sklearn, sklearn.tree
rows = pandas.DataFrame({"x": range(50)})
model = sklearn.tree.DecisionTreeRegressor().fit(rows, 2 * rows.x)
mlflow.sklearn.save_model(model, "python", serialization_format="cloudpickle",
                          pip_requirements=[f"scikit-learn=={sklearn.__version__}"])
"""
BODY = json.dumps({"dataframe_records": [{"x": 4}, {"x": 21}]})
# Prints the response to the request on its input. Runs in the Pod.
CLIENT = 'exec 3<>"/dev/tcp/$0/8080"; cat >&3; cat <&3'


def run(*args, text_in=None):
    return subprocess.run(args, input=text_in, stdout=subprocess.PIPE, text=True, check=True).stdout


def prepare(directory):
    base, root, env = directory / "base", directory / "rootfs", directory / "env"
    if not base.exists():
        run("debootstrap", "--variant=minbase", "bookworm", root)
        run("umoci", "init", "--layout", base)
        run("umoci", "new", "--image", f"{base}:bookworm")
        run("umoci", "insert", "--image", f"{base}:bookworm", root, "/")
    if not env.exists():
        run("micromamba", "create", "-y", "-q", "-p", env, "--override-channels", "-c",
            "conda-forge", "python=3.11", "scikit-learn", "pandas", "mlflow-skinny")
    Path("command").mkdir()
    Path("command/MLmodel").write_text(COMMAND)
    Path("command/score").write_text(SCRIPT)
    Path("command/score").chmod(0o755)
    run(env / "bin/python", "-c", TRAIN)


def build(name, *options):
    """Returns the Deployment and the digest that skopeo reports."""
    deployment = run(WINNOW, "models", "image", f"{name}@champion", "-o", "image.tar", *options)
    return deployment, json.loads(run("skopeo", "inspect", "oci-archive:image.tar"))["Digest"]


def request(name, path, body="", token=""):
    """Goes to the Pod's own address, as a Service would. Returns the status and the body."""
    run("kubectl", "rollout", "status", f"deployment/{name}", "--timeout=300s")
    pods = json.loads(run("kubectl", "get", "pods", "-l", f"app.kubernetes.io/name={name}", "-o",
                          "json"))["items"]
    [pod] = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
    text = (f"{'POST' if body else 'GET'} {path} HTTP/1.0\r\nHost: {name}\r\n"
            f"Authorization: Bearer {token}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}")
    response = run("kubectl", "exec", "-i", pod["metadata"]["name"], "--", "bash", "-c", CLIENT,
                   pod["status"]["podIP"], text_in=text)
    return int(response.split()[1]), response.partition("\n\n")[2]


def check_predictions(name, token=""):
    status, body = request(name, "/invocations", BODY, token)
    assert (status, json.loads(body)) == (200, {"predictions": [8, 42]}), (status, body)


def check(kind, load, *options):
    name = f"winnow-test-{kind}"
    run(WINNOW, "models", "add", name, f"./{kind}")
    run(WINNOW, "models", "alias", f"{name}/1", "champion")
    deployment, digest = build(name, *options)
    assert build(name, *options) == (deployment, digest), "a second build differs"
    run("sh", "-c", load, "sh", "image.tar", re.search(r'image: "(.*)"', deployment)[1])
    run("kubectl", "apply", "-f", "-", text_in=deployment)
    try:
        check_predictions(name)
        assert f'model="{name}/1"' in request(name, "/metrics")[1]
        run("kubectl", "set", "env", f"deployment/{name}", "WINNOW_SERVE_TOKEN=secret")
        assert request(name, "/invocations", BODY)[0] == 401
        check_predictions(name, "secret")
    finally:
        run("kubectl", "delete", "deployment", name)
    print(f"{kind} model: ok, {digest}", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=lambda text: Path(text).resolve())
    parser.add_argument("--load", default='skopeo copy "oci-archive:$1" "docker://$2"',
                        help="shell command that gives the nodes the archive $1 under the name $2")
    parser.add_argument("--image", help="repository of the images")
    args = parser.parse_args()
    options = ["--base", args.directory / "base", *(["--image", args.image] if args.image else [])]
    with tempfile.TemporaryDirectory() as scratch:
        os.chdir(scratch)
        os.environ["WINNOW_HOME"] = f"{scratch}/home"
        os.environ.pop("WINNOW_CONNECT", None)
        prepare(args.directory)
        check("command", args.load, *options)
        check("python", args.load, *options, "--python-env", args.directory / "env")


if __name__ == "__main__":
    main()
