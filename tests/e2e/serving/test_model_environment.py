# SPDX-License-Identifier: Apache-2.0
"""The packages that a model has recorded are compared with the installed ones, or installed."""

import importlib.util
import json
import os
import sys
import urllib.error
import urllib.request
import zipfile

from lab import equal, main

MLMODEL = "flavors:\n  command: {run: python3 predict.py, rows: id+json}\n"
PREDICT = """import json, sys
try:
    from scaling import FACTOR
except ImportError:
    FACTOR = 1
for line in sys.stdin:
    row_id, row = line.split("\\t", 1)
    x = json.loads(row)["x"]
    if x < 0:
        sys.exit("cannot read '/srv/models/table.bin' for 1/2")
    print(row_id, FACTOR * x, flush=True)
"""
METADATA = "Metadata-Version: 2.1\nName: scaling\nVersion: {}\n"
WHEEL = "scaling-1.0-py3-none-any.whl"
SCORE = ("score", "./m", "rows.csv", "--replicas", "1", "--http", "none", "-q")
ADVICE = "; --env model builds its own environment"
# Requirements, with scaling 2.5.0+cpu installed, and the differences that are named.
COMPARED = (
    ("scaling==2.5 # pinned\nscaling[fast]==2.*\nscaling>=1\njson==1", None),
    ("absent; python_version<'3'\ngit+https://example.org/x\n--no-index", None),
    ("\ufeffScaling == 2.4\r\nabsent\r\n", "Scaling 2.4 (here 2.5.0+cpu), absent (not installed)"),
    ("-r requirements.txt\n-r more.txt", "scaling 2.5.0+gpu (here 2.5.0+cpu)"),
)


def prepare(lab):
    lab.env.update(PATH=os.path.dirname(sys.executable) + os.pathsep + lab.env["PATH"],
                   PIP_NO_INDEX="1")
    lab.write("m/MLmodel", MLMODEL)
    lab.write("m/predict.py", PREDICT)
    lab.write("rows.csv", "x,y\n3,3\n4,4\n")


def warnings(text):
    return [line.partition("the model was saved with ")[2].removesuffix(ADVICE)
            for line in text.splitlines() if line.endswith(ADVICE)]


def versions_are_compared(lab):
    prepare(lab)
    lab.fails(*SCORE, "--env", "model", says=["has no python_env.yaml"])
    lab.write("site/scaling-2.5.0.dist-info/METADATA", METADATA.format("2.5.0+cpu"))
    lab.write("m/more.txt", "scaling==2.5.0+gpu")
    for requirements, differences in COMPARED:
        lab.write("m/requirements.txt", requirements)
        result = lab.winnow(*SCORE, env={"PYTHONPATH": lab.path("site")})
        equal(warnings(result.err), [differences] if differences else [], requirements)


def environment_is_built_on_request(lab):
    prepare(lab)
    with zipfile.ZipFile(lab.path("m", WHEEL), "w") as wheel:
        wheel.writestr("scaling.py", "FACTOR = 7\n")
        wheel.writestr("scaling-1.0.dist-info/METADATA", METADATA.format("1.0"))
        wheel.writestr("scaling-1.0.dist-info/WHEEL",
                       "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr("scaling-1.0.dist-info/RECORD", "")
    lab.write("m/python_env.yaml", f"python: '3'\ndependencies: [./{WHEEL}]\n")
    if importlib.util.find_spec("ensurepip") is None:
        print("skipped: building an environment needs python3-venv")
    else:
        result = lab.winnow(*SCORE, "--env", "model")
        equal((result.out.split()[1:], warnings(result.err)), (["3,3,21", "4,4,28"], []))

    lab.write("m/python_env.yaml", f"python: 3.1.4\ndependencies: [./{WHEEL}]\n")
    expected = ["Python 3.1.4 (here %d.%d), scaling 1.0 (not installed)" % sys.version_info[:2]]
    lab.winnow("models", "add", "m", lab.path("m"))
    equal(warnings(lab.winnow("models", "check", "m/1", "--data", "rows.csv", "--label", "y",
                              "--http", "none").err), expected)
    server = lab.start("serve", "./m", "--http", "127.0.0.1:0", "--web", "none", "--replicas", "2")
    url = server.wait_out(r"serving \S+ at (http://[\d.:]+)").group(1)
    equal(warnings(server.err()), expected)
    try:
        urllib.request.urlopen(urllib.request.Request(
            url + "/invocations", b'{"dataframe_records": [{"x": -1}]}',
            {"Content-Type": "application/json"}))
        raise AssertionError("the model has not failed")
    except urllib.error.HTTPError as error:
        message = json.load(error)["message"]
    assert "cannot read 'table.bin' for 1/2" in message, message


def type_hints_leave_defaults_to_the_model(lab):
    prepare(lab)
    fields = {name: {"type": "long", "required": True} for name in ("x", "n")}
    inputs = json.dumps([{"type": "object", "properties": fields}])
    lab.write("rows.jsonl", '{"x": 3}\n')
    lab.write("m/MLmodel",
              f"{MLMODEL}signature: {{inputs: '{inputs}'}}\nis_signature_from_type_hint: true\n")
    result = lab.winnow("score", "./m", "rows.jsonl", *SCORE[3:])
    equal(json.loads(result.out)["prediction"], 3)


main(versions_are_compared, environment_is_built_on_request, type_hints_leave_defaults_to_the_model)
