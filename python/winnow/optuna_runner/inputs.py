# SPDX-License-Identifier: Apache-2.0
"""Records for agents and commands which files a sweep's results depend on. Otherwise they see only
the directory, where a rewritten model looks like an edited config, and where an edit may come
after the script has loaded a file."""
from __future__ import annotations

import contextlib
import fnmatch
import hashlib
import importlib.machinery
import io
import json
import os
from collections.abc import Iterable, Mapping
from typing import Any

from winnow._changes.data_files import modified_time
from winnow._changes.inspection import is_installed
from winnow._changes.reads import MODULE_ENDINGS, may_be_data
from winnow.optuna_runner.script import is_user_file
from winnow.optuna_runner.script_files import OpenFiles
from winnow.optuna_runner.state import Run, SweepDirectory, file_hash, write_file

INPUT_LIST = "inputs.json"  # Its format is in agent/prepare/code_use.h.
TEXT_BYTES_MAX = 1 << 16
# For each extension, so that a dataset is not read twice, and leaves room for the config.
FILES_MAX = 50
# The names of file_is_private (package/ignored_data.c) that are not hidden.
_PRIVATE = "*.env *.pem *.key id_rsa id_ed25519 *secret* *credentials* kaggle.json".split()


def read_text(path: str) -> str | None:
    with contextlib.suppress(OSError, UnicodeError):
        if os.path.isfile(path) and os.path.getsize(path) <= TEXT_BYTES_MAX:
            with io.FileIO(path) as file:
                return None if b"\0" in (data := file.readall()) else data.decode()
    return None


def _is_private(name: str) -> bool:
    return any(fnmatch.fnmatch(os.path.basename(name), pattern) for pattern in _PRIVATE)


def _text_version(name: str, text: str) -> str | dict[str, str]:
    """Only the project's own files are copied into the home."""
    return hashlib.sha256(text.encode()).hexdigest() if name.startswith("../") else {"text": text}


class LoadedFiles:
    """The project's modules and small text files, as the driver has read them. Paths are relative
    to `directory`."""

    def __init__(self, directory: str, script: str, source: bytes) -> None:
        self._directory = directory
        self.script = {self.relative(script): hashlib.sha256(source).hexdigest()}
        self.modules: dict[str, str | None] = {}
        self.texts: dict[str, str | dict[str, str]] = {}  # Their versions.
        self.named: set[str] = set()  # By objectives.
        self.written: set[str] = set()  # Those of `texts` and `named` that are outputs after all.
        self.unstable: set[str] = set()  # Those of `texts` that were read in several versions.
        self.is_in_call = False
        self._seen: dict[str, set[str]] = {}

    def relative(self, path: Any) -> str:
        return os.path.relpath(os.fsdecode(path), self._directory)

    def modified_time(self, name: str) -> float | None:
        return modified_time(os.path.join(self._directory, name))

    def add_text(self, path: Any) -> None:
        seen = self._seen.setdefault(os.path.splitext(path)[1], set())
        if len(seen) >= FILES_MAX:
            return
        name = self.relative(path)
        if name in self.texts and self.texts[name] != _text_version(name, read_text(path) or ""):
            self.unstable.add(name)
        if name in seen or is_installed(name) or _is_private(name) or not may_be_data(
                os.path.abspath(os.fsdecode(path)), name):
            return
        seen.add(name)
        if (text := read_text(path)) is not None:
            self.texts[name] = _text_version(name, text)

    def text_paths(self) -> list[str]:
        """Relative to the current directory."""
        return [os.path.relpath(os.path.join(self._directory, name)) for name in self.texts]

    def reload_text(self, path: str) -> None:
        if (name := self.relative(path)) in self.texts:
            self.texts[name] = _text_version(name, read_text(path) or "")

    def note_write(self, path: Any) -> None:
        if (name := self.relative(path)) in self.texts or name in self.named:
            self.written.add(name)

    def _on_open(self, file: Any, _is_new: bool) -> None:
        if file.writable():
            self.note_write(file.name)
        elif not self.is_in_call and not os.fsdecode(file.name).endswith(MODULE_ENDINGS):
            self.add_text(file.name)

    def install(self, files: OpenFiles) -> None:
        original = importlib.machinery.SourceFileLoader.path_stats

        def path_stats(loader: Any, path: str) -> Any:
            if is_user_file(path):
                self.modules[self.relative(path)] = file_hash(path)
            return original(loader, path)

        setattr(importlib.machinery.SourceFileLoader, "path_stats", path_stats)
        files.observers["inputs"] = self._on_open
        files.rename_observers["inputs"] = self.note_write


class SweepInputs:
    """`named` are the files that the objective names. They count until a trial has ended
    that has changed them without reading them.
    `loads_once`: trials share the driver's memory, and do not run the script's setup again. If
    they do, it gets the stored texts."""

    def __init__(self, loaded: LoadedFiles, run: Run, files: SweepDirectory, named: Iterable[str],
                 loads_once: bool) -> None:
        self._loaded = loaded
        self._run = run
        self._files = files
        self._loads_once = loads_once
        self._setup = set(loaded.texts)
        self._named = set(map(loaded.relative, named))
        self._unopened = {name: loaded.modified_time(name) for name in self._named}
        loaded.named |= self._named
        self._modules: dict[str, str] = {}  # Relative paths by absolute ones.
        self._read: dict[str, str] = {}  # By the objective; likewise.
        self._digests: dict[str, str] = {}
        self._outdated = loaded.written | loaded.unstable  # Reruns must not get their texts.
        self._saved: dict[str, Any] = {}

    def add_trial(self, data_files: Mapping[str, str], result: dict[str, Any]) -> None:
        """`data_files` has their digests."""
        for path in result.get("opened", []) if self._unopened else ():
            self._unopened.pop(self._loaded.relative(path), None)
        for path in set(data_files) - self._read.keys():
            self._read[path] = self._loaded.relative(path)
            self._loaded.add_text(path)
        for path in (*result.get("written", []), *result.get("updated", [])):
            self._loaded.note_write(path)
        self._digests = {self._read[path]: digest for path, digest in data_files.items()}
        self._outdated |= self._loaded.written | self._loaded.unstable
        self._outdated |= set(self._read.values()) - self._digests.keys()
        self.save()

    def _versions(self) -> dict[str, Any]:
        loaded, hashes = self._loaded, self._run.modules
        names = {*self._setup, *self._read.values()} & (loaded.texts.keys() - self._outdated)
        versions: dict[str, Any] = {name: loaded.texts[name] for name in sorted(names)}
        versions.update({name: loaded.modules.get(name, hashes[path])
                         for path, name in self._modules.items()})
        return versions

    def _uses(self) -> dict[str, Any]:
        versions, read = self._versions(), set(self._read.values())
        unread = {name for name, modified in self._unopened.items()
                  if name not in read and self._loaded.modified_time(name) != modified}
        uses = {name: {"loaded": versions.get(name), "digest": self._digests.get(name),
                       "is_output": name in unread or name in self._loaded.written,
                       "is_reread": name in read or name in self._named or not (
                           self._loads_once or isinstance(versions.get(name), dict))}
                for name in (*versions, *self._named, *read, *self._loaded.written)}
        uses.update({name: {"stored": digest} for name, digest in self._loaded.script.items()})
        return uses

    def save(self) -> None:
        for path in self._run.modules.keys() - self._modules:
            self._modules[path] = self._loaded.relative(path)
        if (uses := self._uses()) != self._saved:
            self._saved = uses
            write_file(self._files.path(INPUT_LIST), json.dumps(uses).encode())
