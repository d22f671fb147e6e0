# SPDX-License-Identifier: Apache-2.0
"""The table options on the command line, compressed input, and binary formats."""

import gzip
import json
import subprocess

from lab import WINNOW, equal, main


def write(lab, name, content):
    with open(lab.path(name), "wb") as file:
        file.write(content)
    return name


def points(lab):
    lab.write("s.yaml", "sweep: 1\nname: s\nobjective: {metric: loss}\n"
                        "space: {x: {float: [0, 9999]}, y: {float: [0, 9]}}\n")
    subprocess.run([WINNOW, "ask-tell", "s.yaml", "--home", lab.home], input='{"ask":true}\n',
                   text=True, check=True, env=lab.env, cwd=lab.folder, stdout=subprocess.DEVNULL)
    write(lab, "a.csv.gz", gzip.compress(b"x:y:loss\n1,250:1:?\n2:2:3\n"))
    options = ["--delimiter", ":", "--na", "?"]
    lab.fails("enqueue", "s", "--file", "a.csv.gz", *options, says=["line 2", "--decimal"])
    lab.winnow("enqueue", "s", "--file", "a.csv.gz", *options, "--decimal", "point")
    # Each column has its own mark.
    lab.winnow("enqueue", "s", "--file", write(lab, "b.csv", b"x;y\n0,5;0.5\n1,250;1.250\n"))
    equal([(trial["params"]["x"], trial["params"]["y"]) for trial in lab.json("trials", "s")[1:]],
          [(1250, 1), (2, 2), (0.5, 0.5), (1.25, 1.25)])
    result = lab.winnow("import", "s", "a.csv.gz", *options, "--decimal", "comma")
    assert "1 without a value" in result.out, str(result)
    lab.fails("import", "s", write(lab, "c.xlsx", b"PK\3\4\x14\0\0\0\x08"), says=".xlsx")
    lab.fails("import", "s", "b.csv", "--decimal", "x", says="point or comma")


def booleans_for_numeric_inputs(lab):
    lab.write("model/MLmodel", """flavors:
  command: {run: cat}
signature:
  inputs: '[{"name": "x", "type": "double"}, {"name": "n", "type": "long"}]'
""")
    lab.write("rows.csv", "x,n\nTrue,False\n")
    row = json.loads(lab.winnow("score", "./model", "rows.csv", "--format", "jsonl").out)
    equal(list(row.values()), [True, False, 1, 0])


def misread_points(lab):
    lab.write("s.yaml", "sweep: 1\nname: s\nobjective: {metric: loss}\n"
                        "space: {x: {float: [0, 9]}, n: {int: [0, 9999]}}\n")
    subprocess.run([WINNOW, "ask-tell", "s.yaml", "--home", lab.home], input='{"ask":true}\n',
                   text=True, check=True, env=lab.env, cwd=lab.folder, stdout=subprocess.DEVNULL)
    for text, says in ((b"x;n;loss\n1;2.000;3\n", "ambiguous"),
                       (b"x n loss\n1  3\n", "fewer cells"),
                       (b"1,2,3\nx,n,loss\n4,5,6\n", "rows above it")):
        lab.fails("import", "s", write(lab, "a.csv", text), says=says)
    write(lab, "a.csv", b"x,n,loss\n1,2,-999.0\n2,3,4\n")
    result = lab.winnow("import", "s", "a.csv", "--na=-999")
    assert "1 without a value" in result.out, str(result)


main(points, booleans_for_numeric_inputs, misread_points)
