# SPDX-License-Identifier: Apache-2.0
"""Records a trial's epochs in PEER_RECORDS, and waits where resuming.py interrupts it."""
import os
import time
from pathlib import Path

import torch

current = 0
real_save = torch.save


def record(kind):
    return Path(os.environ["PEER_RECORDS"], f"{kind}-{os.environ['WINNOW_TRIAL']}")


def is_due(event):
    return os.environ.get(f"PEER_{event.upper()}") == str(current) and not record(event).exists()


def hold(event, is_released=lambda: False):
    record(event).write_text(f"{os.getpid()}\n")
    while not is_released():
        time.sleep(0.1)


def spend_epoch(number, is_stopping=lambda: False):
    global current
    current = number
    with record("epochs").open("a") as file:
        print(number, file=file)
    time.sleep(float(os.environ.get("PEER_EPOCH_S", 0)))
    if is_due("stop"):
        hold("stop", is_stopping)


class Unfinished:
    """torch.save pickles this after it has opened its file."""

    def __reduce__(self):
        hold("kill")


def save(state, *args, **kwargs):
    if isinstance(state, dict) and {"optimizer", "optimizer_states", "param_groups"} & set(state):
        size = int(os.environ.get("PEER_CHECKPOINT_MIB", 0)) << 20
        state = {**state,
                 "padding": Unfinished() if is_due("kill") else torch.empty(size, dtype=torch.int8)}
    real_save(state, *args, **kwargs)


torch.save = save
