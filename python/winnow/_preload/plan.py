# SPDX-License-Identifier: Apache-2.0
"""The libraries that a script has imported in earlier trials, kept in the user's cache."""
from __future__ import annotations

import contextlib
import json
import os
import sys
import zlib
from typing import Any
from urllib.parse import unquote

from .request import Request

SCRIPT_SUFFIXES = (".py", ".ipynb")
# `winnow optuna` replaces these, and would keep the plan from being saved.
_open, _replace, _unlink = open, os.replace, os.unlink


def checksum(path: str) -> int | None:
    """Of a file's content, or of a directory's names, which include the packages' versions."""
    try:
        if os.path.isdir(path):
            return zlib.crc32(ascii(sorted(set(os.listdir(path)) - {"__pycache__"})).encode())
        with open(path, "rb") as file:
            return zlib.crc32(file.read())
    except OSError:
        return None


def scripts(request: Request) -> list[str]:
    """A command may run its script through another one, as `winnow script` does."""
    words = request.words
    if words[0] == "-m":
        module = words[1].replace(".", "/")
        words = [f"{module}.py", f"{module}/__main__.py", *words]
    paths = (os.path.join(request.directory, word) for word in words
             if word.endswith(SCRIPT_SUFFIXES))
    return list(filter(os.path.isfile, paths))


def write_file(path: str, text: str, mode: str = "w") -> None:
    with _open(path, mode, encoding="utf-8", errors="replace") as file:
        file.write(text)


def local_packages(directories: list[str]) -> list[str]:
    """The top-level names that were installed from a directory on this machine. Conda's packages
    name one too, but on the machine that built them."""
    names: set[str] = set()
    for directory in filter(os.path.isdir, directories):
        for info in os.listdir(directory):
            with contextlib.suppress(OSError, ValueError, KeyError):
                with _open(f"{directory}/{info}/direct_url.json", "rb") as file:
                    source = unquote(json.load(file)["url"]).removeprefix("file://")
                if os.path.isdir(source):
                    with _open(f"{directory}/{info}/RECORD", encoding="utf-8") as record:
                        names.update(line.partition("/")[0].partition(".")[0] for line in record)
    return sorted(names)


def modules_in(places: list[str]) -> set[str]:
    names = set()
    for place in places:
        with contextlib.suppress(OSError):
            for entry in os.scandir(place or "."):
                if (entry.name.endswith((".py", ".so"))
                        or entry.is_dir() and os.path.exists(f"{entry.path}/__init__.py")):
                    names.add(entry.name.partition(".")[0])
    return names


class Plan:
    """Paths are relative to the trial's directory, since each trial may work in another copy of
    the project, with its own parent directories."""

    def __init__(self, request: Request) -> None:
        identity: list[object] = list(map(checksum, scripts(request)))
        if request.words[0] == "-m":  # an installed module may run anything
            identity = [request.words[1], identity or request.variables.get("WINNOW_SWEEP")]
        key = zlib.crc32(ascii([sys.executable, sys.version, identity]).encode())
        # The cache may be inside the project, whose scans skip this name.
        self.file = os.path.join(os.path.dirname(__file__), "__pycache__", f"{key:08x}.json")
        self.is_new = True
        # Each import that no library made while it was being imported; see Recorder.add_step.
        self.steps: list[dict[str, Any]] = []
        self.reason = ""  # why later imports are left to the trials
        self.repeats_setup = ""  # why trials cannot be forked at Optuna's `optimize`
        self.size = 0  # the modules that a trial had loaded
        self.checksums: dict[str, int | None] = {}  # of the code that decides what is imported
        self.local_packages: list[str] = []
        self.restarted: dict[str, str] = {}  # the reason, by the run id of each such trial

    @classmethod
    def load(cls, request: Request) -> Plan:
        """A new plan if none was saved, or if the code has changed since."""
        plan = cls(request)
        with contextlib.suppress(OSError, ValueError), open(plan.file, encoding="ascii") as file:
            vars(plan).update(json.load(file), file=plan.file, is_new=False)
        if plan.is_new or not plan.matches(request):
            return cls(request)
        with contextlib.suppress(OSError, ValueError), open(f"{plan.file}.cuts", "rb") as cuts:
            for module, reason, run in map(json.loads, cuts):
                plan.cut(module, reason)
                if run:
                    plan.restarted[run] = f"importing '{module}' {reason}"
        return plan

    def begin(self, libraries: list[str]) -> None:
        self.checksums = {path: checksum(path) for path in libraries}
        self.local_packages = local_packages(libraries)
        with contextlib.suppress(OSError):
            _unlink(f"{self.file}.cuts")

    def matches(self, request: Request) -> bool:
        return all(checksum(os.path.join(request.directory, path)) == expected
                   for path, expected in self.checksums.items())

    def cut(self, module: str, reason: str) -> None:
        modules = [step["module"] for step in self.steps]
        if module in modules:
            self.reason = f"importing '{module}' {reason}"
            del self.steps[modules.index(module):]

    def save_cut(self, module: str, reason: str, run: str = "") -> None:
        """In a file of its own, which the trials that are running do not overwrite."""
        try:
            write_file(f"{self.file}.cuts", json.dumps([module, reason, run]) + "\n", "a")
        except OSError:
            with contextlib.suppress(OSError):
                _unlink(self.file)

    def save(self) -> None:
        """Of concurrent trials, the last one wins. What it lacks is recorded again."""
        part = f"{self.file}.{os.uname().nodename}.{os.getpid()}"
        with contextlib.suppress(OSError):
            os.makedirs(os.path.dirname(self.file), 0o700, exist_ok=True)
            write_file(part, json.dumps(vars(self)))
            _replace(part, self.file)
