# SPDX-License-Identifier: Apache-2.0
"""runner.py - the process that runs a Python model; python.c describes the protocol.

`winnow worker` starts it in the model's directory and sends it the source of the package
winnow_runner, so that nothing must be installed in the model's environment. The model's own
output goes to standard error.
"""
from __future__ import annotations

import importlib
import importlib.util
import json
import os
import re
import sys
import traceback
from typing import Any, BinaryIO

# What libraries add to their messages: XGBoost's time, source line and C++ stack, and the
# indented part of a Python traceback.
DEBUG_PARTS = re.compile(r"\[[\d:]+\] \S+:\d+: |(?:Stack trace|Traceback \(.*\)):(?:\n[ \t].*)*")


class SourceImporter:
    """Imports modules from a dict of sources by path."""

    def __init__(self, sources: dict[str, str]) -> None:
        self.sources = sources

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        stem = name.replace(".", "/")
        for file in (stem + ".py", stem + "/__init__.py"):
            if file in self.sources:
                loader: Any = self
                return importlib.util.spec_from_loader(name, loader, origin=file,
                                                       is_package=file != stem + ".py")
        return None

    def create_module(self, spec: Any) -> None:
        return None

    def exec_module(self, module: Any) -> None:
        file = module.__spec__.origin
        exec(compile(self.sources[file], file, "exec"), vars(module))


def error_response(error: BaseException) -> bytes:
    """A one-line error response; the traceback goes to the log."""
    traceback.print_exception(type(error), error, error.__traceback__)
    is_ours = type(error).__module__.startswith("winnow_runner")
    text = str(error) if is_ours else f"{type(error).__name__}: {DEBUG_PARTS.sub('', str(error))}"
    return b"!" + " ".join(text.split()).encode("utf-8", "replace")


def open_pipes() -> tuple[BinaryIO, BinaryIO]:
    """Private pipes: the model's stdout goes to the log, and its stdin is empty."""
    pipes = os.fdopen(os.dup(0), "rb", 1 << 16), os.fdopen(os.dup(1), "wb", 1 << 16)
    nothing = os.open(os.devnull, os.O_RDONLY)
    os.dup2(nothing, 0)
    os.dup2(2, 1)
    return pipes


def main() -> int:
    requests, responses = open_pipes()
    settings = json.loads(requests.readline())
    sys.meta_path.insert(0, SourceImporter(settings.pop("sources")))
    try:
        model = importlib.import_module("winnow_runner.batches").Model(settings, error_response)
    except (Exception, SystemExit) as error:  # noqa: BLE001
        responses.write(error_response(error) + b"\n")
        responses.flush()
        return 1
    responses.write(b"=\n")
    responses.flush()
    for line in requests:
        size, *counts = [int(word) for word in line.split()]
        model.read_head(requests.readline())
        for response in model.respond(counts, requests.read(size)):
            responses.write(response + b"\n")
        responses.flush()
    return 0


if __name__ == "__main__":
    # -c puts the working directory, the model's folder, before the environment's modules
    sys.path = [place for place in sys.path if place]
    sys.exit(main())
