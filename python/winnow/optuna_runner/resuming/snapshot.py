# SPDX-License-Identifier: Apache-2.0
"""Saves what the objective and the callbacks change in the driver's memory, so that a resumed
script gets it back, and no callback is called twice.

The variables that they can reach are compared with their values at the start of optimize. The file
has a pickle of each changed one, then a pickled index, and finally the offset of that. The
pickles share their memo, so that an object in two variables stays one object, until one has an
offset in the index. A later index replaces an earlier one.
"""
from __future__ import annotations

import collections
import contextlib
import itertools
import math
import os
import pickle
import time
import types
from collections.abc import Iterator
from typing import Any, BinaryIO

from winnow._changes.dependencies import MISSING, Dependencies, Location
from winnow._changes.digest import Digester, attributes
from winnow._changes.inspection import guarded
from winnow.optuna_runner.script import is_user_file

# The share of the time that one variable may take, unless it takes less than these seconds.
TIME_SHARE_MAX = 0.02
CHECK_S_MAX = 0.0002
SAVE_S_MAX = 0.5
# A larger one is saved only at Ctrl-C, or if writing it at that speed stays within its share.
VARIABLE_BYTES_MAX = 64 << 20
WRITTEN_BYTES_PER_S = 200e6
OUTLINE_ITEMS_MAX = 200
OFFSET_BYTES = 8
# In the index, a string stands for a changed variable that the file lacks.
UNSAVED = "unsaved"

CONSTANTS = (type(None), bool, int, float, str, bytes, type, types.FunctionType, types.ModuleType)


def _overwrite(target: Any, source: Any) -> None:
    """In place, since the script may have other names for the object."""
    if isinstance(target, (dict, set)):
        target.clear()
        target.update(source)
    elif isinstance(target, (list, collections.deque)):
        target.clear()
        target.extend(source)
    elif hasattr(target, "dtype") and not hasattr(target, "iloc"):  # an array or a tensor
        getattr(target, "detach", lambda: target)()[...] = source
    elif hasattr(target, "bit_generator"):
        target.bit_generator.state = source.bit_generator.state
    elif hasattr(target, "__setstate__"):
        target.__setstate__(source.__reduce_ex__(2)[2])
    else:
        for name in attributes(target).keys() - attributes(source).keys():
            delattr(target, name)
        for name, value in attributes(source).items():
            object.__setattr__(target, name, value)


def outline(value: Any) -> tuple[list[int], list[int]]:
    """The ids and lengths in nested collections. They show most changes without reading data."""
    items, lengths = [value], []
    with contextlib.suppress(Exception):  # from the user's subclasses
        for one in items:
            if issubclass(type(one), (dict, list, set, collections.deque)):
                lengths.append(len(one))
                items += itertools.islice(one.values() if isinstance(one, dict) else one,
                                          OUTLINE_ITEMS_MAX - len(items))
    return list(map(id, items)), lengths


class _Variable:
    def __init__(self, used: Dependencies, name: str, digester: Digester) -> None:
        self._location: Location | None = used.locations.get(name)
        self._digester = digester
        self._is_owner = name in used.owners  # Its attributes are variables of their own.
        self.initial = used.owners.get(name, used.values.get(name, MISSING))
        self.digest = self.digest_of(self.initial)
        self.has_changed = False
        self._outline = outline(None)
        self.cost_s = self.visited_at = 0.0
        self.size = 0  # Of its pickle, as far as that was made.

    def digest_of(self, value: Any) -> str:
        is_owner = self._is_owner and issubclass(type(value), type(self.initial))
        return self._digester.digest(sorted(attributes(value)) if is_owner else value)

    def get(self) -> Any:
        return self.initial if self._location is None else self._location.get()

    def is_due(self) -> bool:
        if self.cost_s <= max(SAVE_S_MAX if self.has_changed else CHECK_S_MAX,
                              TIME_SHARE_MAX * (time.monotonic() - self.visited_at)):
            return True
        return not self.has_changed and outline(self.get()) != self._outline

    @contextlib.contextmanager
    def timed(self) -> Iterator[None]:
        start = time.monotonic()
        yield
        self.visited_at = time.monotonic()
        self.cost_s += self.visited_at - start

    def check(self) -> None:
        self._outline = outline(self.get())
        self.has_changed = self.has_changed or self.get() is not self.initial or (
            not issubclass(type(self.initial), CONSTANTS)
            and self.digest_of(self.initial) != self.digest)

    def restore(self, value: Any, is_in_place: bool) -> bool:
        if is_in_place and not issubclass(type(value), CONSTANTS):
            _overwrite(self.initial, value)
            return self.digest_of(self.initial) == self.digest_of(value)
        if self._location is not None:
            self._location.set(value)
        return True


class _LimitedFile:
    """Holds a pickle back until it is complete, so that none of a too large one is written.
    Pickle passes arrays without copying them."""

    def __init__(self, file: BinaryIO, size_max: float) -> None:
        self._file = file
        self._size_max = size_max
        self._chunks: list[Any] = []
        self.size = 0

    def write(self, chunk: Any) -> None:
        self.size += memoryview(chunk).nbytes
        if self.size > self._size_max:
            raise OverflowError
        self._chunks.append(chunk)
        if self._size_max == math.inf:
            self.flush()

    def flush(self) -> None:
        for chunk in self._chunks:
            self._file.write(pickle.PickleBuffer(chunk).raw())  # Also in Fortran's order.
        self._chunks.clear()


class _Pickler(pickle.Pickler):
    """Saves the objects whose ids are in `names` by name, except the variable's own."""

    def __init__(self, file: BinaryIO, names: dict[int, str], size_max: float) -> None:
        self._file = _LimitedFile(file, size_max)
        super().__init__(self._file, protocol=5)  # Earlier ones copy arrays.
        self._names = names
        self._own_id: int | None = None
        self._offset = [file.tell()]

    def persistent_id(self, one: Any) -> str | None:
        return None if id(one) == self._own_id else self._names.get(id(one))

    def write_variable(self, variable: _Variable) -> tuple[Any, ...]:
        """Returns its entry in the index."""
        value = variable.get()
        is_in_place = value is variable.initial
        self._own_id, self._file.size = id(value) if is_in_place else None, 0
        try:
            self.dump(value)
        finally:
            variable.size = self._file.size
        self._file.flush()
        offset, self._offset = self._offset, []
        return variable.digest, is_in_place, *offset


class _Unpickler(pickle.Unpickler):
    def __init__(self, file: BinaryIO, shared: dict[str, Any]) -> None:
        super().__init__(file)
        self._shared = shared

    def persistent_load(self, name: str) -> Any:
        return self._shared[name]


class Snapshot:
    """For one call of optimize. Create it before any of the call's trials."""

    def __init__(self, used: Dependencies, study: Any) -> None:
        digester = Digester(is_user_file)
        self._variables = {name: _Variable(used, name, digester)
                           for name in {**used.values, **used.locations}}
        # The resumed script makes these again, so they are saved by name.
        self._shared = {name: one.initial for name, one in self._variables.items()
                        if not issubclass(type(one.initial), CONSTANTS[:6])}
        self._shared.update({f"{name}.default_factory": one.default_factory  # often a lambda
                             for name, one in self._shared.items()
                             if type(one) is collections.defaultdict and one.default_factory})
        self._shared.update({" study": study, " storage": study._storage, " missing": MISSING})
        self._names = {id(value): name for name, value in self._shared.items()}
        self._saved: dict[str, Any] = {}  # The last file's index of variables.
        self._created_at = self._saved_at = time.monotonic()
        self.has_finished = False  # Whether the last file follows the last trial, and not Ctrl-C.

    def changed_names(self) -> set[str]:
        return {name for name, one in self._variables.items() if one.has_changed}

    def check(self) -> None:
        """Notes changes without saving them."""
        self._check_due(False, math.inf)

    def _size_max(self, is_last: bool) -> float:
        """A variable that is too large for each trial's snapshot would mostly be out of date."""
        if is_last and not self.has_finished:
            return math.inf
        seconds = time.monotonic() - (self._created_at if is_last else self._saved_at)
        return max(VARIABLE_BYTES_MAX, TIME_SHARE_MAX * seconds * WRITTEN_BYTES_PER_S)

    def _check_due(self, is_last: bool, size_max: float) -> dict[str, _Variable]:
        """A variable that takes long is visited only now and then, and in the last snapshot."""
        due = {name: one for name, one in self._variables.items()
               if one.size <= size_max and (is_last or one.is_due())}
        for variable in due.values():
            variable.cost_s = 0.0
            with variable.timed():
                variable.check()
        return due

    def _write_changed(self, file: BinaryIO, is_last: bool) -> dict[str, Any]:
        due = self._check_due(is_last, size_max := self._size_max(is_last))
        saved: dict[str, Any] = {name: UNSAVED for name, one in self._variables.items()
                                 if one.has_changed}
        pickler = _Pickler(file, self._names, size_max)
        for name, variable in due.items():
            if variable.has_changed:
                with variable.timed():
                    saved[name] = guarded(pickler.write_variable, variable, default=UNSAVED)
                if saved[name] is UNSAVED:  # The memo has objects that the file lacks.
                    pickler = _Pickler(file, self._names, size_max)
        return saved

    def _write_index(self, file: BinaryIO, progress: dict[str, Any]) -> None:
        index = pickle.dumps({**progress, "variables": self._saved})
        file.write(index + file.tell().to_bytes(OFFSET_BYTES, "big"))

    def save(self, path: str, progress: dict[str, Any], is_last: bool) -> None:
        with open(path + ".new", "wb") as file:
            # Before any trial, a check would only put off the one after the first.
            is_due = is_last or progress["count"] or "ending" in progress
            self._saved = self._write_changed(file, is_last) if is_due else {}
            self._write_index(file, progress)
        os.replace(file.name, path)
        self._saved_at = time.monotonic()

    def move(self, source: str, path: str, progress: dict[str, Any]) -> None:
        """Gives the file that was saved last another name and a later progress."""
        with open(source, "ab") as file:
            self._write_index(file, progress)
        os.replace(source, path)

    def _loaded(self, path: str, saved: dict[str, Any]) -> Iterator[tuple[str, Any]]:
        """After a pickle that fails, those that share its memo cannot be read either."""
        with open(path, "rb") as file:
            unpickler: _Unpickler | None = _Unpickler(file, self._shared)
            for name, (_, _, *offset) in saved.items():
                if offset:
                    file.seek(*offset)
                    unpickler = _Unpickler(file, self._shared)
                if unpickler is None or (value := guarded(unpickler.load, default=self)) is self:
                    unpickler = None
                else:
                    yield name, value

    def _restore(self, name: str, value: Any, digest: str, is_in_place: bool) -> bool:
        """A variable that starts with another value keeps it, unless that is the saved one."""
        variable = self._variables.get(name)
        if variable is None or variable.digest not in (digest, variable.digest_of(value)):
            return False
        variable.has_changed, variable.digest = True, digest
        return bool(guarded(variable.restore, value, is_in_place, default=False))

    def restore(self, path: str, saved: dict[str, Any]) -> list[str]:
        """Returns the variables that the trials had changed, but that are not restored."""
        pickled = {name: entry for name, entry in saved.items() if not isinstance(entry, str)}
        restored = {name for name, value in (self._loaded(path, pickled) if pickled else ())
                    if self._restore(name, value, *pickled[name][:2])}
        return [name.partition(" in ")[0] for name in saved if name not in restored]


def read_snapshot(path: str) -> dict[str, Any]:
    """Without one, as in runs of earlier releases, all results count as handled."""
    if not os.path.exists(path):
        return {"count": math.inf, "variables": {}}
    with open(path, "rb") as file:
        file.seek(-OFFSET_BYTES, os.SEEK_END)
        offset = int.from_bytes(file.read(), "big")
        file.seek(offset if offset < file.tell() else 0)  # Older files have only an index.
        return dict(pickle.load(file))
