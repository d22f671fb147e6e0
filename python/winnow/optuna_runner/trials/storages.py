# SPDX-License-Identifier: Apache-2.0
"""The storages of a trial, which are all in memory."""
from __future__ import annotations

import copy
import functools
import gc
import operator
import os
import sys
from collections.abc import Callable
from typing import Any

import optuna
from optuna.storages import BaseStorage, InMemoryStorage
from optuna.study import StudyDirection

from winnow.optuna_runner.codec import Codec
from winnow.optuna_runner.state import read_pickle

_JOURNAL_BACKENDS = ("JournalFileBackend", "JournalRedisBackend", "JournalFileStorage",
                     "JournalRedisStorage")


class StandInStorage(InMemoryStorage):
    """Takes the place of a persistent storage."""

    def __setstate__(self, state: dict[str, Any]) -> None:
        """The state of a pickled study may be that of the real storage."""
        if "_studies" in state:
            super().__setstate__(state)


def replace_storages() -> None:
    """Constructing any storage class, also a third party's, now gives one in memory."""
    def new(cls: Any, *_args: Any, **_kwargs: Any) -> Any:
        return object.__new__(cls) if issubclass(cls, InMemoryStorage) else StandInStorage()

    BaseStorage.__new__ = staticmethod(new)
    for module in optuna.storages, getattr(optuna.storages, "journal", None):
        for name in _JOURNAL_BACKENDS:
            if hasattr(module, name):  # They open their file or connection when constructed.
                getattr(module, name).__init__ = lambda *_args, **_kwargs: None


def _add_study(storage: Any, snapshot: dict[str, Any]) -> None:
    directions = [StudyDirection[name] for name in snapshot["directions"]]
    verbosity = optuna.logging.get_verbosity()
    optuna.logging.set_verbosity(optuna.logging.WARNING)
    storage.create_new_study(directions=directions, study_name=snapshot["name"])
    optuna.logging.set_verbosity(verbosity)


def empty_storage(snapshot: dict[str, Any]) -> Any:
    """Has the study, with the id 0, but neither its trials nor its attributes."""
    storage = InMemoryStorage()
    _add_study(storage, snapshot)
    return storage


class SnapshotStorage(InMemoryStorage):
    """A study as the driver saw it. It is loaded on first use, which most trials never make."""

    def __init__(self, snapshot: dict[str, Any], directory: str, codec: Codec) -> None:
        self._source = snapshot, directory, codec

    def _load(self) -> None:
        snapshot, directory, codec = self._source
        del self._source
        self.__class__ = InMemoryStorage
        InMemoryStorage.__init__(self)
        _add_study(self, snapshot)
        codec.set_study_attrs(self, 0, snapshot)
        if snapshot["trials"] is not None:
            for packed in read_pickle(os.path.join(directory, snapshot["trials"])):
                self.create_new_trial(0, template_trial=codec.unpack_trial(packed))

    def __getattr__(self, name: str) -> Any:
        self._load()
        return getattr(self, name)

    def __reduce_ex__(self, protocol: Any) -> Any:
        self._load()
        return self.__reduce_ex__(protocol)


class TrialStorage(InMemoryStorage):
    """Has the running trial and those that it adds. Other trials come from `history`."""

    def __init__(self, history: Callable[[], list[Any]], snapshot: dict[str, Any],
                 codec: Codec) -> None:
        super().__init__()
        self.history = history
        self.attribute_reads = 0
        _add_study(self, snapshot)
        codec.set_study_attrs(self, 0, snapshot)

    def __getstate__(self) -> dict[str, Any]:
        return {**super().__getstate__(), "history": functools.partial(list, self.history())}

    def add_running(self, template: Any, number: int, trial_id: int) -> int:
        """With the number and the id that it has in the script's study."""
        self._max_trial_id = max(0, trial_id) - 1
        added: int = self.create_new_trial(0, template_trial=template)
        self.get_trial(added).number = number
        return added

    def own_trials(self) -> list[Any]:
        return list(super().get_all_trials(0, deepcopy=False))

    def get_all_trials(self, study_id: int, deepcopy: bool = True, states: Any = None) -> list[Any]:
        own = self.own_trials()
        others = {trial.number: trial for trial in self.history() if trial.number != own[0].number}
        trials = sorted((trial for trial in (*others.values(), *own)
                         if states is None or trial.state in states),
                        key=operator.attrgetter("number"))
        return copy.deepcopy(trials) if deepcopy else trials

    def get_study_user_attrs(self, study_id: int) -> Any:
        self.attribute_reads += 1
        return super().get_study_user_attrs(study_id)

    def get_best_trial(self, study_id: int) -> Any:
        return BaseStorage.get_best_trial(self, study_id)


def close_connections() -> None:
    """Those of any study would keep the script from being forked. SQLAlchemy opens them again on
    demand."""
    if "sqlalchemy" not in sys.modules:
        return
    gc.unfreeze()  # Frozen objects are not listed.
    gc.collect()  # A discarded storage's engine is in a cycle.
    for one in gc.get_objects():
        engine = vars(one).get("engine") if type(one) is optuna.storages.RDBStorage else None
        if engine is not None and engine.url.database and "memory" not in str(engine.url):
            engine.dispose()
