# SPDX-License-Identifier: Apache-2.0
"""The libraries that a script has imported in earlier trials, kept in the user's cache."""
from __future__ import annotations

import contextlib
import json
import os
import sys
import zlib
from typing import Any

from .request import Request, is_library_directory

SCRIPT_SUFFIXES = (".py", ".ipynb")
# `winnow optuna` replaces these, and would keep the plan from being saved.
_open, _replace = open, os.replace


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


def project_modules(request: Request, directories: list[str]) -> set[str]:
    """The top-level names that the script would find before a library of the same name."""
    places = [os.path.dirname(os.path.realpath(path)) for path in scripts(request)[-1:]]
    places += [path for path in request.path if not is_library_directory(path)]
    if request.words[0] == "-m":
        places.append(request.directory)
    names = set()
    for place in places + [os.path.join(request.directory, path) for path in directories]:
        with contextlib.suppress(OSError):
            for entry in os.scandir(place):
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
        self.size = 0  # the modules that a trial had loaded
        self.checksums: dict[str, int | None] = {}  # of the code that decides what is imported
        self.directories: list[str] = []  # that the script added to sys.path
        self.variables: list[str] = []  # that the script set

    @classmethod
    def load(cls, request: Request) -> Plan:
        """A new plan if none was saved, or if the code has changed since."""
        plan = cls(request)
        with contextlib.suppress(OSError, ValueError), open(plan.file, encoding="ascii") as file:
            vars(plan).update(json.load(file), file=plan.file, is_new=False)
        return plan if plan.matches(request) else cls(request)

    def matches(self, request: Request) -> bool:
        return all(checksum(os.path.join(request.directory, path)) == expected
                   for path, expected in self.checksums.items())

    def cut(self, step: int, reason: str) -> None:
        self.reason = f"importing '{self.steps[step]['module']}' {reason}"
        del self.steps[step:]

    def save(self) -> None:
        """Of concurrent trials, the last one wins. What it lacks is recorded again."""
        part = f"{self.file}.{os.uname().nodename}.{os.getpid()}"
        with contextlib.suppress(OSError):
            os.makedirs(os.path.dirname(self.file), 0o700, exist_ok=True)
            with _open(part, "w", encoding="ascii") as file:
                file.write(json.dumps(vars(self)))
            _replace(part, self.file)
