# SPDX-License-Identifier: Apache-2.0
"""Tells agents and commands which files a sweep's results depend on. By themselves they see only
the directory, where a rewritten model looks like an edited config, and where an edit may come
after the script has loaded a file."""
from __future__ import annotations

import contextlib
import hashlib
import importlib.machinery
import io
import json
import os
import sys
from collections.abc import Iterable
from typing import Any

from winnow._data_files import READS
from winnow.optuna_runner.script import is_user_file
from winnow.optuna_runner.script_files import OpenFiles, wrap_function
from winnow.optuna_runner.state import Run, SweepDirectory, file_hash, write_file

TEXT_BYTES_MAX = 1 << 16
# For each extension, so that a dataset is not read twice, and leaves room for the config.
FILES_MAX = 50


def _read_text(path: str) -> str | None:
    with contextlib.suppress(OSError, UnicodeError):
        if os.path.isfile(path) and os.path.getsize(path) <= TEXT_BYTES_MAX:
            with io.FileIO(path) as file:
                return None if b"\0" in (data := file.readall()) else data.decode()
    return None


def observe_reads(files: OpenFiles) -> None:
    """Replaces the audit hook, which Python also calls for every `id()`: 100,000 times while
    scikit-learn fits a small forest."""
    def on_open(file: Any, _is_new: bool) -> None:
        if not file.writable():
            READS.note(file.name)

    def open_descriptor(original: Any, path: Any, flags: int, *args: Any, **kwargs: Any) -> Any:
        if not flags & os.O_ACCMODE:
            READS.note(path)
        return original(path, flags, *args, **kwargs)

    files.observers["reads"], READS.is_observed = on_open, True
    wrap_function(os, "open", open_descriptor)
    if "bz2" in sys.modules:  # It has kept the original.
        setattr(sys.modules["bz2"], "_builtin_open", open)


class LoadedFiles:
    """The project's modules and small text files, as the driver has read them. Paths are relative
    to `directory`."""

    def __init__(self, directory: str, script: str, source: bytes) -> None:
        self._directory = directory
        self.script = {self.relative(script): hashlib.sha256(source).hexdigest()}
        self.modules: dict[str, str | None] = {}
        self.texts: dict[str, str] = {}
        self.named: set[str] = set()  # By objectives.
        self.written: set[str] = set()  # Those of `texts` and `named` that are outputs after all.
        self.is_in_call = False
        self._seen: dict[str, set[str]] = {}

    def relative(self, path: Any) -> str:
        return os.path.relpath(os.fsdecode(path), self._directory)

    def add_text(self, path: Any) -> None:
        seen = self._seen.setdefault(os.path.splitext(path)[1], set())
        if len(seen) >= FILES_MAX:
            return
        name = self.relative(path)
        # Hidden files such as `.env` may have secrets.
        if name in seen or "/." in f"/{name}" or "-packages/" in name or name.endswith(".py"):
            return
        seen.add(name)
        if (text := _read_text(path)) is not None:
            self.texts[name] = text

    def note_write(self, path: Any) -> None:
        if (name := self.relative(path)) in self.texts or name in self.named:
            self.written.add(name)

    def _on_open(self, file: Any, _is_new: bool) -> None:
        if file.writable():
            self.note_write(file.name)
        elif not self.is_in_call:
            self.add_text(file.name)

    def _rename(self, original: Any, src: Any, dst: Any, **options: Any) -> None:
        original(src, dst, **options)
        with contextlib.suppress(OSError):  # The working directory may be gone.
            self.note_write(dst)

    def install(self, files: OpenFiles) -> None:
        original = importlib.machinery.SourceFileLoader.path_stats

        def path_stats(loader: Any, path: str) -> Any:
            if is_user_file(path):
                self.modules[self.relative(path)] = file_hash(path)
            return original(loader, path)

        setattr(importlib.machinery.SourceFileLoader, "path_stats", path_stats)
        files.observers["inputs"] = self._on_open
        for name in "rename", "replace":
            wrap_function(os, name, self._rename)


class SweepInputs:
    """`named` are the files that the objective names. They count until a trial has ended
    that has changed them without reading them.
    `loads_once`: trials share the driver's memory, and do not run the script's setup again."""

    def __init__(self, loaded: LoadedFiles, run: Run, files: SweepDirectory, named: Iterable[str],
                 loads_once: bool) -> None:
        self._loaded = loaded
        self._run = run
        self._files = files
        self._loads_once = loads_once
        self._setup = set(loaded.texts)
        self._named = set(map(loaded.relative, named))
        self._unopened = set(self._named)
        loaded.named |= self._named
        self._modules: dict[str, str] = {}  # Relative paths by absolute ones.
        self._read: dict[str, str] = {}  # By the objective; likewise.
        self._has_result = False
        self._saved: dict[str, Any] = {}

    def add_trial(self, data_files: Iterable[str], result: dict[str, Any]) -> None:
        self._has_result = True
        self._unopened -= set(map(self._loaded.relative, result.get("opened", [])))
        for path in set(data_files) - self._read.keys():
            self._read[path] = self._loaded.relative(path)
            self._loaded.add_text(path)
        for path in result.get("written", []):
            self._loaded.note_write(path)
        self.save()

    def _uses(self) -> dict[str, Any]:
        """For agent/trial_code.c."""
        uses: dict[str, Any] = {name: {"loaded": version} if self._loads_once else {}
                                for name, version in self._versions().items()}
        uses.update({name: {"is_output": self._has_result and name in self._unopened}
                     for name in self._named})
        uses.update({name: {} for name in self._read.values()})
        uses.update({name: {"is_output": True} for name in self._loaded.written})
        uses.update({name: {"stored": digest} for name, digest in self._loaded.script.items()})
        return uses

    def _versions(self) -> dict[str, Any]:
        """For client/project/project_changes.c, which ignores the layout of config files."""
        loaded, hashes = self._loaded, self._run.modules
        names = {*self._setup, *self._read.values()} & (loaded.texts.keys() - loaded.written)
        versions: dict[str, Any] = {name: {"text": loaded.texts[name]} for name in sorted(names)}
        versions.update({name: loaded.modules.get(name, hashes[path])
                         for path, name in self._modules.items()})
        return versions

    def save(self) -> None:
        for path in self._run.modules.keys() - self._modules:
            self._modules[path] = self._loaded.relative(path)
        for name, value in ("inputs.json", self._uses()), ("modules.json", self._versions()):
            if self._saved.get(name) != value:
                self._saved[name] = value
                write_file(self._files.path(name), json.dumps(value).encode())
