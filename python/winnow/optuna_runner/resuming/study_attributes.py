# SPDX-License-Identifier: Apache-2.0
"""Treats the user attributes of a stored study like the variables of a resumed script.

A storage keeps each write at once. Without this, the script's setup would read and reset what later
trials have set, and an interrupted trial would find its own first attempt's values.

The journal has a JSON line for each change. Its `step` is 2N before the Nth call of optimize,
counted from 0, and 2N + 1 within it. A line without a key marks a resume: earlier trials' changes
are settled.
"""
from __future__ import annotations

import contextlib
import functools
import json
import os
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from winnow._changes.digest import text_hash
from winnow.optuna_runner import syscalls
from winnow.optuna_runner.state import read_json_lines, write_file

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver


def _identity(study: Any) -> str:
    """Hashed, because a URL may have a password."""
    backend = getattr(study._storage, "_backend", study._storage)
    place = getattr(backend, "url", None) or getattr(backend, "_file_path", "")
    return text_hash(f"{place} {study.study_name}")


def _text(value: Any) -> str:
    """The same before and after a storage has had the value."""
    return json.dumps(json.loads(json.dumps(value)))


def _stored_text(study: Any, key: str) -> str | None:
    attributes = study._storage.get_study_user_attrs(study._study_id)
    return _text(attributes[key]) if key in attributes else None


def _store(study: Any, key: str, text: str | None) -> None:
    """Optuna has no function that deletes an attribute, so that needs a database."""
    storage = study._storage
    if text is not None:
        storage.set_study_user_attr(study._study_id, key, json.loads(text))
    elif engine := getattr(getattr(storage, "_backend", storage), "engine", None):
        from optuna.storages._rdb.models import StudyUserAttributeModel
        table = StudyUserAttributeModel.__table__
        with engine.begin() as connection:
            connection.execute(table.delete().where(
                (table.c.study_id == study._study_id) & (table.c.key == key)))


class StudyAttributes:
    """Create it before the script runs."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._path = os.path.join(driver.run.directory, "study-attributes")
        self._earlier = self._load() if os.path.exists(self._path) else []
        self._repeated: list[dict[str, Any]] = []  # The script's writes while it catches up.
        # The last of them for each key that no trial has changed since, with their study.
        self._held_back: dict[tuple[str, str], tuple[Any, str]] = {}

    def _load(self) -> list[dict[str, Any]]:
        """Drops the changes of calls that are no longer recorded, and all later ones."""
        entries, calls = list(read_json_lines(self._path)), self._driver.run.record["calls"]
        kept = [one for one in entries if calls and one["step"] <= 2 * len(calls)]
        if len(kept) < len(entries):
            write_file(self._path, "".join(json.dumps(one) + "\n" for one in kept).encode())
        return kept

    @property
    def _step(self) -> int:
        return 2 * self._driver.next_call - (self._driver.active is not None)

    def _add(self, **entry: Any) -> None:
        syscalls.append(self._path, json.dumps({**entry, "step": self._step}).encode() + b"\n")

    def _changes(self, study: Any, entries: list[dict[str, Any]]) -> list[dict[str, Any]]:
        identity = _identity(study)
        return [one for one in entries if one.get("study") == identity]

    def note(self, study: Any, key: str, value: Any, trial: str | None = None) -> None:
        """Before the write. The storage itself rejects a value that is not JSON."""
        with contextlib.suppress(TypeError, ValueError, FileNotFoundError):
            if (old := _stored_text(study, key)) != (new := _text(value)):
                self._add(study=_identity(study), key=key, old=old, new=new, trial=trial)

    def _as_at_this_step(self, study: Any, attributes: dict[str, Any]) -> dict[str, Any]:
        earlier = self._changes(study, self._earlier)
        texts = {one["key"]: one["old"] for one in reversed(earlier)}
        passed = [one for one in earlier if one["step"] % 2 and one["step"] < self._step]
        for one in sorted(passed + self._changes(study, self._repeated), key=itemgetter("step")):
            texts[one["key"]] = one["new"]
        return {key: json.loads(texts[key] or "") if key in texts else value
                for key, value in attributes.items() if texts.get(key, "") is not None}

    def _hold_back(self, study: Any, key: str, value: Any) -> None:
        """A write of the script that is catching up, and may yet have to stop."""
        identity, text = _identity(study), _text(value)
        self._repeated.append({"study": identity, "key": key, "new": text, "step": self._step})
        if not any(one["key"] == key and one["step"] % 2 and one["step"] > self._step
                   for one in self._changes(study, self._earlier)):
            self._held_back[identity, key] = study, text

    def _held_values(self, study: Any) -> dict[str, Any]:
        return {key: json.loads(text) for (identity, key), (_, text) in self._held_back.items()
                if identity == _identity(study)}

    def release(self) -> None:
        held, self._held_back = self._held_back, {}
        for (_, key), (study, text) in held.items():
            with contextlib.suppress(KeyError):  # The script has deleted the study.
                _store(study, key, text)

    def keys_set_by_script(self, study: Any) -> set[str]:
        """While it caught up. Other values in a storage may be from other programs."""
        return {one["key"] for one in self._changes(study, self._repeated)}

    def patch(self, optuna: Any) -> None:
        driver, original, stored = self._driver, optuna.Study.set_user_attr, optuna.Study.user_attrs

        @functools.wraps(original)
        def set_user_attr(study: Any, key: str, value: Any) -> None:
            if not isinstance(study._storage, optuna.storages.InMemoryStorage):
                if driver.is_catching_up():
                    self._hold_back(study, key, value)
                    return
                self.note(study, key, value, driver.active and driver.active.current_trial())
            original(study, key, value)

        def user_attrs(study: Any) -> Any:
            found = {**stored.fget(study), **self._held_values(study)}
            return self._as_at_this_step(study, found) if driver.studies.is_past(study) else found

        optuna.Study.set_user_attr = set_user_attr
        if self._earlier or driver.is_catching_up():
            optuna.Study.user_attrs = stored.getter(user_attrs)

    def undo(self, study: Any, trials: set[str]) -> list[str]:
        """The changes of these trials, which run again. Returns the keys whose changes stay:
        another writer has built on them, or the storage cannot delete them."""
        start = max((index for index, one in enumerate(self._earlier) if "key" not in one),
                    default=0)
        kept: set[str] = set()
        for one in reversed(self._changes(study, self._earlier[start:])):
            key, old = one["key"], one["old"]
            if one["trial"] in trials and _stored_text(study, key) == one["new"]:
                _store(study, key, old)
                self._add(study=one["study"], key=key, old=one["new"], trial=None,
                          new=_stored_text(study, key))
            if one["trial"] in trials and _stored_text(study, key) != old:
                kept.add(key)
        return sorted(kept)

    def settle(self) -> None:
        if self._earlier:
            self._earlier = []
            self._add()
