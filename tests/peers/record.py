# SPDX-License-Identifier: Apache-2.0
"""The programs' own account of a trial, which checks.py compares with winnow's.

It is copied next to each program, and does nothing unless PEER_RECORDS names a directory.
"""
import json
import os
import time


def append(entry):
    if "PEER_RECORDS" in os.environ:
        path = os.path.join(os.environ["PEER_RECORDS"], os.environ.get("WINNOW_TRIAL", "none"))
        with open(path, "a") as file:
            file.write(json.dumps(entry) + "\n")


def settings(values):
    """The values in use, under the names by which the program accepts them."""
    append({"settings": values})


def evaluation(value):
    """One value of the objective, before the program reports it and may be stopped for it. The
    pause stands for the training that real data would take."""
    time.sleep(float(os.environ.get("PEER_PAUSE_S", 0)))
    append({"value": float(value)})
