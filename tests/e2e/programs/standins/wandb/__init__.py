# SPDX-License-Identifier: Apache-2.0
"""A stand-in for wandb 0.25 in offline mode. Like the real one, it completes a row only when the
next step begins, writes its run file in whole blocks until the run finishes, and then prints a
rounded summary."""
import atexit
import fnmatch
import json
import os
import struct
import sys
import time
import zlib

from .sdk.interface.interface_sock import InterfaceSock, Record, field

BLOCK = 32768
run = config = None


def items(values):
    return b"".join(field(1, field(1, key) + field(16, json.dumps(value)))
                    for key, value in values.items())


def flat_items(values, path=b""):
    return b"".join(flat_items(value, path + field(2, key)) if isinstance(value, dict)
                    else field(1, path + field(2, key) + field(16, json.dumps(value)))
                    for key, value in values.items())


class Config(dict):
    __getattr__ = dict.__getitem__


class Summary(dict):
    def __setitem__(self, key, value):
        self.update({key: value})
        run.publish(3, items({key: value}))


class Run:
    def __init__(self):
        name = os.urandom(4).hex()
        self.interface = InterfaceSock(name)
        self.summary, self.row, self.step, self.step_metrics = Summary(), {}, 0, {}
        folder = os.path.join(os.environ.get("WANDB_DIR", "."), "wandb",
                              f"offline-run-{time.strftime('%Y%m%d_%H%M%S')}-{name}")
        os.makedirs(folder)
        self.file = open(os.path.join(folder, f"run-{name}.wandb"), "wb", buffering=0)
        self.data = b":W&B\xe1\xbe\0"
        self.file.write(self.data)
        atexit.register(self.finish, "\x1b[1;34mwandb\x1b[0m:")

    def store(self, record):
        rest, first = record.data, True
        while rest:
            if BLOCK - len(self.data) % BLOCK < 7:
                self.data += bytes(-len(self.data) % BLOCK)
            size = BLOCK - len(self.data) % BLOCK - 7
            part, rest = rest[:size], rest[size:]
            kind = (2 if rest else 1) if first else (3 if rest else 4)
            self.data += struct.pack("<IHB", zlib.crc32(bytes([kind]) + part), len(part), kind)
            self.data, first = self.data + part, False
        self.file.write(self.data[self.file.tell():len(self.data) // BLOCK * BLOCK])

    def publish(self, number, body):
        record = Record(number, body)
        self.interface._assign(record)
        if record.type != "request":
            self.store(record)

    def complete_row(self):
        for pattern, step_metric in self.step_metrics.items():
            if fnmatch.filter(self.row, pattern) and step_metric in self.summary:
                self.row.setdefault(step_metric, self.summary[step_metric])
        if self.row:
            self.summary.update(self.row)
            self.store(Record(3, flat_items(self.row)))
            self.store(Record(2, flat_items(self.row) + field(2, field(1, self.step))))
        self.row = {}

    def define_metric(self, name, step_metric):
        self.step_metrics[name] = step_metric
        self.publish(12, field(2 if name.endswith("*") else 1, name) + field(4, step_metric))

    def log(self, data, step=None, commit=None):
        data = {**data, "_timestamp": time.time()}
        self.publish(100, field(10, items(data)
                                + (b"" if step is None else field(2, field(1, step)))
                                + (b"" if commit is None else field(3, field(1, commit)))))
        if step is not None and step > self.step:
            self.complete_row()
            self.step = step
        self.row.update(data)
        if commit or commit is None and step is None:
            self.complete_row()
            self.step += 1

    def finish(self, prefix="wandb:"):
        if not self.file.closed:
            self.complete_row()
            self.file.write(self.data[self.file.tell():])
            self.file.close()
            print(f"{prefix} \n{prefix} Run summary:", file=sys.stderr)
            for key, value in sorted(self.summary.items()):
                if isinstance(value, float) and not key.startswith("_"):
                    print(f"{prefix} {key:>10} {round(value, 5)}", file=sys.stderr)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.finish()


class DisabledRun:
    def log(self, data):
        pass


def sweep_values():
    import yaml

    with open(os.environ["WANDB_SWEEP_PARAM_PATH"]) as file:
        entries = yaml.safe_load(file)
    assert entries.pop("wandb_version", 1) == 1
    return {key: entry["value"] for key, entry in entries.items()}


def init(project=None, config=()):
    global run
    if os.environ.get("WANDB_MODE") == "disabled":
        return DisabledRun()
    if os.environ.get("WANDB_MODE") != "offline":
        sys.exit("wandb.errors.UsageError: No API key configured. Use `wandb login` to log in.")
    values = Config(config)
    if "WANDB_SWEEP_PARAM_PATH" in os.environ:
        values.update(sweep_values())
    globals()["config"] = values
    run = Run()
    run.publish(17, field(4, items(values)))
    return run


def log(*arguments, **options):
    run.log(*arguments, **options)


def finish(exit_code=0):
    run.publish(18, field(1, exit_code))
    run.finish()
