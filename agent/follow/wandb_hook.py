# SPDX-License-Identifier: Apache-2.0
"""Copies what a trial logs to W&B into a file that winnow reads while the trial runs.

W&B writes its own run file in blocks of 32 KiB, which may take a whole training to fill. So
winnow installs this file as sitecustomize.py in a directory at the front of PYTHONPATH. It
imports nothing from W&B until the program does, and changes nothing that W&B receives.
metrics/formats/wandb_file.c describes the format. Python 3.6 must be able to run it.
"""
import os
import sys

TYPE_CHECKING = False  # importing typing would slow down every Python process of the trial
if TYPE_CHECKING:
    from importlib.machinery import ModuleSpec
    from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
COPIED = ("run", "config", "metric", "summary", "history", "exit")
CHUNK_BYTES_MAX = 0xFFFF
FULL, FIRST, MIDDLE, LAST = 1, 2, 3, 4


def append(record: bytes) -> None:
    import struct
    import zlib

    parts = [record[at:at + CHUNK_BYTES_MAX] for at in range(0, len(record), CHUNK_BYTES_MAX)]
    kinds = [FULL] if len(parts) == 1 else [FIRST] + [MIDDLE] * (len(parts) - 2) + [LAST]
    data = b"".join(struct.pack("<IHB", zlib.crc32(bytes([kind]) + part), len(part), kind) + part
                    for kind, part in zip(kinds, parts))
    # One write keeps the records of threads and processes apart. A failure is raised in the
    # program, because an earlier value would otherwise become the trial's result.
    with open(os.path.join(HERE, "records"), "ab", buffering=0) as file:
        if file.write(data) != len(data):
            raise OSError("winnow cannot store W&B metrics in '%s': the disk is full" % HERE)


def patch_wandb() -> None:
    """Wraps the method that stamps each record with its run before it is sent to W&B's service.
    Tensors and NumPy values have been converted to JSON by then."""
    import importlib

    interface = importlib.import_module("wandb.sdk.interface.interface_sock").InterfaceSock
    assign = interface._assign

    def assign_and_copy(self: "Any", record: "Any") -> None:
        assign(self, record)
        if record.WhichOneof("record_type") in COPIED or record.request.HasField("partial_history"):
            append(record.SerializeToString())

    interface._assign = assign_and_copy


class WandbFinder:
    """Finds the package wandb as the other finders do, and patches it after its import."""

    def find_spec(self, name: str, path: "Any" = None, target: "Any" = None) -> "ModuleSpec | None":
        if name != "wandb":
            return None
        for finder in sys.meta_path[sys.meta_path.index(self) + 1:]:
            spec = finder.find_spec(name, path, target) if hasattr(finder, "find_spec") else None
            if spec is not None:
                if hasattr(spec.loader, "exec_module"):
                    self.wrap(spec.loader)
                return spec
        return None

    def wrap(self, loader: "Any") -> None:
        execute = loader.exec_module

        def execute_and_patch(module: "Any") -> None:
            execute(module)
            if module.__name__ == "wandb" and self in sys.meta_path:
                sys.meta_path.remove(self)
                try:
                    patch_wandb()
                except (ImportError, AttributeError):
                    # An unknown version: winnow reads its run files from this directory instead.
                    os.environ.setdefault("WANDB_DIR", HERE)

        loader.exec_module = execute_and_patch


def import_shadowed_sitecustomize() -> None:
    sys.path[:] = [entry for entry in sys.path if os.path.abspath(entry) != HERE]
    this = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        if error.name != __name__:
            raise
    finally:
        sys.modules.setdefault(__name__, this)


# winnow sets WANDB_DIR for a Python that does not load this file. This one does, so W&B's files
# can stay in their usual place, where they outlive the trial.
if os.path.abspath(os.environ.get("WANDB_DIR", "")) == HERE:
    del os.environ["WANDB_DIR"]
sys.meta_path.insert(0, WandbFinder())
import_shadowed_sitecustomize()
