# SPDX-License-Identifier: Apache-2.0
"""A resumed script creates another study if its name or its storage's path has a timestamp. Once
the script's variables have their earlier timestamps back, they lead to the original study, which
therefore gets the new trials too."""
from __future__ import annotations

import os
import weakref
from typing import Any

from winnow.optuna_runner.script import notify
from winnow.optuna_runner.state import ORIGIN, all_trials

# A study's name, and the path of its storage if that is a file. A URL may have a password.
Address = list[str]


def _address(study: Any) -> Address:
    backend = getattr(study._storage, "_backend", study._storage)
    path = getattr(backend, "_file_path", "")
    if hasattr(backend, "engine") and backend.engine.name == "sqlite":
        path = backend.engine.url.database or ""
    return [study.study_name, os.path.realpath(path) if os.path.isfile(path) else ""]


def _open_storage(study: Any, path: str) -> Any:
    import optuna
    if path == _address(study)[1]:
        return study._storage
    if isinstance(study._storage, optuna.storages.JournalStorage):
        return optuna.storages.JournalStorage(type(study._storage._backend)(path))
    return optuna.storages.RDBStorage(f"sqlite:///{path}")


def _add_trials(study: Any, storage: Any, study_id: int) -> None:
    """Those that the script has added itself have no origin, and are matched by number."""
    from winnow.optuna_runner.study_writer import update_trial
    known = {one.system_attrs.get(ORIGIN, one.number): one
             for one in storage.get_all_trials(study_id, deepcopy=False)}
    for trial in all_trials(study):
        earlier = known.get(trial.system_attrs.get(ORIGIN), known.get(trial.number))
        if earlier is None:
            storage.create_new_trial(study_id, template_trial=trial)
        elif trial.state.is_finished() and not earlier.state.is_finished():
            update_trial(storage, earlier._trial_id, trial)
    for key, value in study.user_attrs.items():
        storage.set_study_user_attr(study_id, key, value)


class OriginalStudies:
    def __init__(self) -> None:
        self.has_earlier_names = False
        self._addresses: weakref.WeakKeyDictionary[Any, Address] = weakref.WeakKeyDictionary()
        self._announced: list[Address] = []

    def address(self, study: Any, recorded: Address | None) -> Address:
        """The one to record for a call of optimize."""
        if self.has_earlier_names and recorded:
            self._addresses[study] = recorded
        return self._addresses.get(study) or _address(study)

    def update(self, study: Any) -> None:
        """After a call. A study in memory has no original, and the user may have deleted one."""
        name, path = original = self.address(study, None)
        if original == _address(study) or (path and not os.path.isfile(path)):
            return
        storage = _open_storage(study, path)
        try:
            study_id = storage.get_study_id_from_name(name)
        except KeyError:
            return
        _add_trials(study, storage, study_id)
        if original not in self._announced:
            self._announced.append(original)
            place = f" in '{os.path.relpath(path)}'" if path else ""
            notify("the script has created its study again with a new timestamp; the original, "
                   f"'{name}'{place}, gets all trials too")
