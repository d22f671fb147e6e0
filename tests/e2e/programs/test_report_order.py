# SPDX-License-Identifier: Apache-2.0
"""A value that is logged after a printed one is the last, although they arrive separately."""
from lab import equal, main

# The agent reads a busy stream less often.
TRAIN = """i=0; while [ $i -lt 3000 ]; do echo line; i=$((i + 1)); done
echo value=0; winnow log metric value 5
"""


def logged_value_follows_printed_one(lab):
    lab.write("train.sh", TRAIN)
    lab.write("s.yaml", "sweep: 1\nname: s\ncommand: sh train.sh {x}\nobjective: {metric: value}\n"
              "space: {x: {int: [1, 20]}}\nsearch: {sampler: grid}\n")
    lab.winnow("run", "s.yaml", "--slots", "2", "--http", "none")
    equal([trial["value"] for trial in lab.json("trials", "s")], [5] * 20)


main(logged_value_follows_printed_one)
