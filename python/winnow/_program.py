# SPDX-License-Identifier: Apache-2.0
"""Finds and runs the `winnow` executable."""
from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
import sysconfig
from collections.abc import Sequence
from typing import Any


class WinnowError(RuntimeError):
    """An error reported by winnow. `kind` is its code, if `winnow ask-tell` reported it."""

    def __init__(self, *args: object, kind: str | None = None) -> None:
        super().__init__(*args)
        self.kind = kind


class ProgramNotFound(WinnowError):
    """The `winnow` executable was not found."""


def _installed_with_module() -> str:
    """Where pip put the executable when it installed this module, also with --user or --target."""
    packages = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
    if os.path.basename(packages) in ("site-packages", "dist-packages"):
        # PREFIX/lib/python3.X/site-packages
        return os.path.normpath(os.path.join(packages, "../../../bin/winnow"))
    return os.path.join(packages, "bin", "winnow")


def program() -> str:
    """Returns $WINNOW_PROGRAM, or the executable installed with this module, in this Python's
    environment or on PATH."""
    if not sys.platform.startswith("linux"):
        raise ProgramNotFound(f"winnow needs Linux, but this platform is {sys.platform}")
    named = os.environ.get("WINNOW_PROGRAM")
    places = [named] if named else [
        _installed_with_module(),
        os.path.join(sysconfig.get_path("scripts"), "winnow"),
        os.path.join(os.path.dirname(sys.executable), "winnow"),
        shutil.which("winnow") or "",
    ]
    for place in places:
        if place and os.access(place, os.X_OK):
            return place
    raise ProgramNotFound(
        f"WINNOW_PROGRAM is '{named}', which is not executable" if named else
        "the program 'winnow' is not installed: install its package, add the directory of the "
        "portable archive to PATH, or set WINNOW_PROGRAM to its path")


def home_options(home: str | os.PathLike[str] | None) -> list[str]:
    """The option that names a home, if one is given."""
    return [] if home is None else ["--home", os.fspath(home)]


def where_options(home: str | os.PathLike[str] | None, connect: str | None,
                  key: str | os.PathLike[str] | None) -> list[str]:
    """The options that name a home or a coordinator, if one is given."""
    if connect is None:
        return home_options(home)
    return ["--connect", connect, *(["--key", os.path.abspath(key)] if key else [])]


def error_from(error: str) -> WinnowError:
    """Converts winnow's stderr to an exception."""
    lines = [line.removeprefix("winnow: ") for line in error.strip().split("\n")]
    kind = None
    if lines[-1].startswith('{"error":'):  # from `ask-tell -o json`
        reported = json.loads(lines[-1])
        lines[-1], kind = reported["error"], reported["kind"]
    return WinnowError("\n".join(lines) or "winnow exited without an error message", kind=kind)


def run(words: Sequence[str], stdin: str = "") -> tuple[str, list[str]]:
    """Runs a winnow command and returns its output and its messages."""
    done = subprocess.run([program(), *words], input=stdin, capture_output=True,
                          encoding="utf-8", errors="replace", check=False)
    if done.returncode != 0:
        raise error_from(done.stderr)
    return done.stdout, [line.removeprefix("winnow: ") for line in done.stderr.splitlines()]


def ask(*words: str) -> Any:
    """Runs a winnow command and parses its JSON output."""
    return json.loads(run([*words, "-o", "json"])[0])
