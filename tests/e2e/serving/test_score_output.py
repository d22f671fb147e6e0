# SPDX-License-Identifier: Apache-2.0
"""`winnow score`: parameters, output formats, errors, and what a resumed output may contain."""

import gzip
import json
import os

from lab import equal, main, program_for
from terminal import Terminal

MLMODEL = """flavors:
  command: {run: python3 model.py}
signature:
  inputs: '[{"name": "x", "type": "double", "required": false}]'
  params: '[{"name": "add", "type": "long", "default": 0, "shape": null}]'
"""
MODEL = """import json, sys
for line in sys.stdin:
    row = json.loads(line)
    print(json.dumps(FACTOR * (row["x"] or 0) + row["add"]), flush=True)
"""
ROWS = 100


def make_model(lab, factor=2, tail=""):
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/model.py", MODEL.replace("FACTOR", str(factor)) + tail)


def score(lab, *args, model="./model", status=0):
    return lab.winnow("score", model, "rows.csv", "--http", "none", "--replicas", "1", *args,
                      status=status)


def write_rows(lab, last):
    lab.write("rows.csv", "x\n" + "".join(f"{i}\n" for i in range(ROWS - 1)) + f"{last}\n")


def stop_at_last_row(lab, *args, model="./model"):
    """Leaves a partial output, and an input that can be scored. Returns stderr."""
    write_rows(lab, "many")
    err = score(lab, *args, model=model, status=2).err
    assert f'row {ROWS}, line {ROWS + 1}: column "x": ' in err and "row 1:" not in err, err
    write_rows(lab, ROWS - 1)
    return err


def predictions(lab, name):
    with gzip.open(lab.path(name), "rt") as lines:
        return [json.loads(line)["prediction"] for line in lines]


def outputs(lab):
    return [name for name in os.listdir(lab.folder) if name.startswith("out.")]


def params(lab):
    make_model(lab)
    output = ("-o", "out.jsonl.gz")
    stop_at_last_row(lab, *output, "--params", '{"add": 1}')
    for wrong in ('{"ad": 1}', '{"add": "one"}', "add=1", "[1]"):
        lab.fails("score", "./model", "rows.csv", *output, "--params", wrong, says="--params")
    assert "resuming after row" in score(lab, *output, "--params", '{"add":1}').err
    equal(predictions(lab, "out.jsonl.gz"), [2 * i + 1 for i in range(ROWS)])
    stop_at_last_row(lab, *output, "--params", '{"add": 1}')
    assert "different --params" in score(lab, *output).err
    equal(predictions(lab, "out.jsonl.gz"), [2 * i for i in range(ROWS)])


def input_rewritten_meanwhile(lab):
    make_model(lab)
    rows = lab.write("rows.csv", "x,note\n" + f"1,{'a' * 10000}\n" * 2000)
    lab.write("model/model.py", f"open({rows!r}, 'r+').write('x,note\\n2')\n"
              + lab.read("model/model.py"))
    assert "changed while it was being read" in score(lab, "-o", "out.csv", status=2).err
    assert "out.csv" not in outputs(lab)


def version_registered_again(lab):
    """The content identifies a model, and its name does not."""
    make_model(lab)
    stop_at_last_row(lab, "-o", "out.jsonl.gz")
    lab.winnow("models", "add", "m", "./model")
    assert "resuming after row" in stop_at_last_row(lab, "-o", "out.jsonl.gz", model="m/1")
    make_model(lab, factor=3)
    lab.winnow("models", "rm", "m")
    lab.winnow("models", "add", "m", "./model")
    assert "a different model" in score(lab, "-o", "out.jsonl.gz", model="m/1").err
    equal(predictions(lab, "out.jsonl.gz"), [3 * i for i in range(ROWS)])


def partial_output_edited(lab):
    make_model(lab)
    stop_at_last_row(lab, "-o", "out.csv")
    lab.write("out.csv.part", lab.read("out.csv.part").replace("\n", "\r\n"))
    assert "partial output has changed" in score(lab, "-o", "out.csv").err
    equal(lab.lines("out.csv")[1:], [f"{i},{2 * i}" for i in range(ROWS)])


def json_output_loses_nothing(lab):
    make_model(lab)
    lab.write("rows.csv", ",x,q,q\n7,1,a,b\n")
    equal(json.loads(score(lab, "--format", "jsonl").out),
          {"Unnamed: 0": 7, "x": 1, "q": "a", "q: 3": "b", "prediction": 2})
    with open(lab.path("rows.csv"), "w", encoding="cp1252") as file:
        file.write("x,q\n1,Größe\n")
    assert "not UTF-8" in score(lab, "--format", "jsonl", status=2).err


def batch_off(lab):
    """Numbers stay numbers, and an empty row is a row."""
    make_model(lab)
    lab.write("rows.csv", "id;x\n=a;-2,25\n;\n")
    equal(score(lab, "--batch", "off").out, 'id;x;prediction\n\'=a;"-2,25";"-4,5"\n;;0\n')
    lab.fails("score", "./model", "rows.csv", "--batch", "no", says="--batch")


def spreadsheet(lab):
    """Upper-case headers and separator rows. An exact name wins."""
    make_model(lab)
    lab.write("model/MLmodel", MLMODEL.replace('"double", "required": false', '"long"'))
    lab.write("rows.csv", "ID,X\na,1\n,\nb,2\n,\n")
    equal(score(lab).out, "ID,X,prediction\na,1,2\nb,2,4\n")
    lab.write("rows.csv", "X,x\n1,2\n")
    equal(score(lab).out, "X,x,prediction\n1,2,4\n")


def terminal(lab):
    """Control codes reach a pipe, but not a terminal."""
    make_model(lab)
    lab.write("rows.csv", "id,x\na\x1b[2Jb,1\n")
    assert "a\x1b[2Jb" in score(lab).out
    args = ("score", "./model", "rows.csv", "--http", "none", "--replicas", "1")
    shown = Terminal([program_for(args, 0), *args], stdin=None, stderr=None, cwd=lab.folder,
                     env=lab.env).finish()
    assert "a [2Jb" in shown, shown


def surplus_line(lab):
    """A line that shows only at the end discards the output."""
    make_model(lab, tail="print(12345)\n")
    write_rows(lab, 0)
    assert "12345" in score(lab, "-o", "out.csv", status=1).err
    equal(outputs(lab), [])


def unsupported_format(lab):
    lab.fails("score", "./model", "rows.csv", "-o", "out.xlsx", says=["out.xlsx", ".csv"])
    equal(outputs(lab), [])


main(params, input_rewritten_meanwhile, version_registered_again, partial_output_edited,
     json_output_loses_nothing, batch_off, surplus_line, unsupported_format, spreadsheet, terminal)
