# SPDX-License-Identifier: Apache-2.0
"""Treats the user attributes of a stored study like the variables of a resumed script.

A storage keeps each write at once. Without this, the script's setup would reset what finished
trials have set, and an interrupted trial would find its own first attempt's values.

The journal has a JSON line for each key that a callback has set, for each change by a trial, and
for each resume, before which all changes are settled.
"""
from __future__ import annotations

import contextlib
import functools
import json
import os
from collections.abc import Callable
from typing import Any

from winnow.optuna_runner import syscalls
from winnow.optuna_runner.state import Run, read_json_lines


def _text(attributes: dict[str, Any], key: str) -> str | None:
    """The same before and after a storage has had the value."""
    if key not in attributes:
        return None
    return json.dumps(json.loads(json.dumps(attributes[key])), sort_keys=True)


def _restore(study: Any, key: str, text: str | None) -> None:
    """Optuna has no function that deletes an attribute, so that needs a database."""
    storage = study._storage
    if text is not None:
        storage.set_study_user_attr(study._study_id, key, json.loads(text))
    elif engine := getattr(getattr(storage, "_backend", storage), "engine", None):
        from optuna.storages._rdb.models import StudyUserAttributeModel
        table = StudyUserAttributeModel.__table__
        with engine.begin() as connection:
            connection.execute(table.delete().filter_by(study_id=study._study_id, key=key))


class StudyAttributes:
    """`active_call` returns the running call of optimize, if any."""

    def __init__(self, run: Run, is_catching_up: Callable[[], bool],
                 active_call: Callable[[], Any]) -> None:
        self._path = os.path.join(run.directory, "study-attributes")
        self._is_catching_up = is_catching_up
        self._active_call = active_call
        self._keys: set[tuple[str, str]] = set()
        self._changes: list[dict[str, Any]] = []  # Of the last execution.
        for entry in read_json_lines(self._path) if os.path.exists(self._path) else ():
            if not entry:
                self._changes.clear()
                continue
            self._keys.add((entry["study"], entry["key"]))
            self._changes += [entry] if "trial" in entry else []

    def _add(self, entry: dict[str, Any]) -> None:
        syscalls.append(self._path, json.dumps(entry).encode() + b"\n")

    def _note(self, study: Any, key: str, value: Any, trial: str | None) -> None:
        entry = {"study": study.study_name, "key": key}
        if trial is not None:
            old, new = _text(study.user_attrs, key), _text({key: value}, key)
            if old != new:
                self._add({**entry, "trial": trial, "old": old, "new": new})
        elif (study.study_name, key) not in self._keys:
            self._keys.add((study.study_name, key))
            self._add(entry)

    def patch(self, optuna: Any) -> None:
        original = optuna.Study.set_user_attr

        @functools.wraps(original)
        def set_user_attr(study: Any, key: str, value: Any) -> None:
            if not isinstance(study._storage, optuna.storages.InMemoryStorage):
                if self._is_catching_up() and (study.study_name, key) in self._keys:
                    return
                if (call := self._active_call()) is not None:
                    with contextlib.suppress(TypeError, ValueError):  # The storage reports those.
                        self._note(study, key, value, call.current_trial())
            original(study, key, value)

        optuna.Study.set_user_attr = set_user_attr

    def undo(self, study: Any, trials: set[str]) -> list[str]:
        """The changes of these trials, which run again. Returns the keys whose changes stay:
        another writer has built on them, or the storage cannot delete them."""
        kept: set[str] = set()
        for entry in reversed(self._changes):
            if entry["trial"] in trials and entry["study"] == study.study_name:
                key = entry["key"]
                if _text(study.user_attrs, key) == entry["new"]:
                    _restore(study, key, entry["old"])
                if _text(study.user_attrs, key) != entry["old"]:
                    kept.add(key)
        return sorted(kept)

    def settle(self) -> None:
        if self._changes:
            self._changes.clear()
            self._add({})
