# SPDX-License-Identifier: Apache-2.0
"""The programs' own account of a trial, which sweeps.py compares with winnow's.

It is copied next to each program, and does nothing unless PEER_RECORDS names a directory.
"""
import itertools
import json
import math
import os
import signal

EVALUATIONS = itertools.count(1)


def append(entry):
    if "PEER_RECORDS" in os.environ:
        path = os.path.join(os.environ["PEER_RECORDS"], os.environ.get("WINNOW_TRIAL", "none"))
        with open(path, "a") as file:
            file.write(json.dumps(entry) + "\n")


def settings(values):
    """The values in use, under the names by which the program accepts them."""
    append({"settings": values})


def diverging_value():
    """Is far worse than all other trials, then NaN, and then waits. The trial can finish only by
    being pruned, however fast or slow the machine is."""
    number = next(EVALUATIONS)
    while number > 8:
        signal.pause()
    return math.nan if number == 8 else 10 - number / 8  # exact in every framework's output


def evaluation(value):
    """Records one value of the objective, and returns the value that the program must report."""
    if os.environ.get("WINNOW_TRIAL", "") == os.environ.get("PEER_DIVERGING_TRIAL"):
        value = diverging_value()
    append({"value": float(value)})
    return value
