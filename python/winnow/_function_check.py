# SPDX-License-Identifier: Apache-2.0
"""Checks that a stored study is resumed with the function that produced its results.

The first result of each version of the function is tagged with its fingerprint. That omits the
arguments of suggest calls, because a study may continue with other ranges. In an open space, the
first result of each call also gets a fingerprint with these arguments. A result lists the data
files whenever other ones have been read.
"""
from __future__ import annotations

import contextlib
import dataclasses
import json
import weakref

from winnow._best_so_far import BestSoFar
from winnow._data_files import DataFiles, changed_data, file_time, new_times
from winnow._definition import ANOTHER_STUDY
from winnow._fingerprint import TAG_CHARS_MAX, Fingerprint
from winnow._inspection import guarded
from winnow._program import WinnowError, ask
from winnow._space import SearchSpace
from winnow._study import Study
from winnow._trial import Objective, Trial

FUNCTION_TAG = "python.function"
RANGES_TAG = "python.function_with_ranges"
DATA_TAG = "python.data_files"
BEST_TAG = "python.best_so_far"
CHANGES_SHOWN_MAX = 5
VERSIONS_MAX = 100


@dataclasses.dataclass
class _History:
    """What earlier calls in this process have found out about a study."""
    tags: list[str] = dataclasses.field(default_factory=list)  # of a study without a home
    state: set[str] = dataclasses.field(default_factory=set)  # the values that trials change


_in_memory: weakref.WeakKeyDictionary[Study, _History] = weakref.WeakKeyDictionary()
_in_homes: dict[str, _History] = {}  # by the study's id


def take_fingerprint(function: Objective, space: SearchSpace, ranges: bool) -> Fingerprint:
    return Fingerprint(function, {space.name(key): space.choices[key].objects
                                  for key in space.params if key in space.choices}, ranges)


def _stored_tags(study_id: str, where: list[str], tag: str, limit: int) -> list[str]:
    runs = ask("runs", f"--parent={study_id}", f"--filter=tags.`{tag}` LIKE '%'",
               f"--limit={limit}", *where)
    return [str(run["tags"][tag]) for run in runs]


def _stored_data(study_id: str, where: list[str]) -> dict[str, str]:
    tags = _stored_tags(study_id, where, DATA_TAG, 1)
    return guarded(lambda: dict(json.loads(tags[0])), default={})


def has_results_of(fingerprint: Fingerprint, study_id: str, where: list[str]) -> bool:
    """For a stored study that need not be open."""
    state = _in_homes.get(study_id, _History()).state
    tags = _stored_tags(study_id, where, FUNCTION_TAG, VERSIONS_MAX)
    return any(fingerprint.compare(tag, state) == (None, []) for tag in tags) and not changed_data(
        _stored_data(study_id, where), fingerprint.new_times(tags))


class FunctionCheck:
    """The checks return the text of a warning, or None."""

    def __init__(self, study: Study, function: Objective) -> None:
        self._study = study
        self._function = function
        if study._home is None:
            self._where = "the study"
            self._history = _in_memory.setdefault(study, _History())
        else:
            self._where = f"the study '{study._info['name']}' in '{study._home}'"
            self._history = _in_homes.setdefault(study._info["id"], _History())
        self.fingerprint = self._take(ranges=False)
        stored = {} if study._home is None else _stored_data(study._info["id"], study._where)
        renewed = self.fingerprint.new_times(self._stored(FUNCTION_TAG, VERSIONS_MAX))
        self._new_times = renewed + new_times(stored)
        self._changed_data = changed_data(stored, renewed)
        self._data = DataFiles(file_time(), {
            path: digest for path, digest in stored.items() if path not in self._changed_data})
        self._versions = self._compare_versions()
        # The fingerprints that the next result gets, by tag.
        self._unstored: dict[str, Fingerprint] = {}
        if renewed or (None, []) not in self._versions:
            self._unstored[FUNCTION_TAG] = self.fingerprint
        if study._home is not None and study._info["open"]:
            self._unstored[RANGES_TAG] = self._take(ranges=True)
        self._warned = False
        self._best = BestSoFar(self.fingerprint.used, self.fingerprint.strings)
        self._best_tag: str | None = None

    def _take(self, ranges: bool) -> Fingerprint:
        return take_fingerprint(self._function, self._study._space, ranges)

    def _stored(self, tag: str, limit: int) -> list[str]:
        """The newest first."""
        if self._study._home is None:
            return self._history.tags[::-1][:limit]
        return _stored_tags(self._study._info["id"], self._study._where, tag, limit)

    def _compare_versions(self) -> list[tuple[str | None, list[str]]]:
        versions = [self.fingerprint.compare(tag, self._history.state)
                    for tag in self._stored(FUNCTION_TAG, VERSIONS_MAX)]
        files = [f"the file '{path}'" for path in self._changed_data]
        return [(other, changes + files) for other, changes in versions]

    def _other_version(self) -> str | None:
        """Describes the newest version with results that differs from this one."""
        other, changes = next((one for one in self._versions if one != (None, [])), (None, []))
        name = self.fingerprint.name
        if other is not None:
            return f"the function '{other}', not '{name}'"
        shown = ", ".join(changes[:CHANGES_SHOWN_MAX])
        return f"an earlier version of '{name}' (changed: {shown})" if changes else None

    def only_other_results(self) -> str | None:
        """Describes their source, if no result comes from this version of the function."""
        return None if (None, []) in self._versions else self._other_version()

    def before(self) -> str | None:
        source = self._other_version()
        self._warned = source is not None
        if source is None:
            return None
        another = "create another Study" if self._study._home is None else ANOTHER_STUDY
        return (f"{self._where} has results of {source}: {another}. If the results are "
                "comparable, pass check_function=False")

    def time_notice(self) -> str | None:
        """The script may look for the earlier trials' files under the new time."""
        if self._warned or self._study._home is None or not self._new_times:
            return None
        name = min(self._new_times, key=lambda one: len(one.old))  # Others have fractions.
        times = sorted({one.old for one in self._new_times if one.new == name.new})
        return (f"{self._where} keeps its trials, which ran with another time in '{name.source}' "
                f"({', '.join(times[:CHANGES_SHOWN_MAX])}); if that affects the results, pass "
                "new=True. Their files keep their names: to find a model after resuming, store "
                "its path with trial.set_user_attr")

    def before_first_trial(self) -> str | None:
        if self._study._home is None or not self._versions:
            return None
        self._best_tag = next(iter(self._stored(BEST_TAG, 1)), None)
        if self._best_tag is None:
            return None
        return self._best.protect(self._best_tag, self._best_period(), self._may_be_overwritten,
                                  self._study._home)

    def _best_period(self) -> tuple[float, float]:
        study = self._study
        with contextlib.suppress(WinnowError, KeyError):  # There may be no best trial.
            run = ask("show", f"{study._info['id']}/{study._best()['trial']}", *study._where)
            return run["start_time"] / 1000, run["end_time"] / 1000
        return 0, 0

    def _may_be_overwritten(self, path: str) -> bool:
        return path not in self._data.digests and all(
            one.old not in path for one in self._new_times)

    def after(self, called: bool) -> str | None:
        if not called:
            return self._not_called()
        self._history.state |= self.fingerprint.state(self._take(ranges=False))
        if self._warned or self._study._home is None:
            return None
        self._versions = self._compare_versions()  # Other processes may have added theirs.
        return self.before()

    def _not_called(self) -> str | None:
        """For a call that had no trial left to run."""
        if self._warned or self._study._home is None or not self._study._has_best():
            return None
        start = f"'{self.fingerprint.name}' was not called, because {self._where} has no trial left"
        self._versions = self._compare_versions()  # Other processes may have added theirs.
        if message := self.before():
            return message
        if not self._versions:
            return (f"{start}, and it is unknown which function produced its results. If it was "
                    f"another one, {ANOTHER_STUDY}; otherwise pass check_function=False")
        stored = self._stored(RANGES_TAG, 1) if RANGES_TAG in self._unstored else []
        if stored and self._unstored[RANGES_TAG].compare(stored[0], self._history.state)[1]:
            return (f"{start}, but its suggest calls have changed: raise the number of trials, or "
                    "pass new=True to start from scratch")
        return None

    def tags(self, trial: Trial, opened: list[str]) -> dict[str, str]:
        """For a trial with a result, and the files that it read. Failures leave the user free to
        fix the function."""
        unstored, self._unstored = self._unstored, {}
        tags = {tag: fingerprint.tag(fingerprint.state(self._take(ranges=tag == RANGES_TAG)))
                for tag, fingerprint in unstored.items()}
        if self._study._home is None:
            self._history.tags += tags.values()
            return {}
        if self._best_tag is None and (
                best := self._best.tag(trial.params.values(), self._study._home)):
            self._best_tag = tags[BEST_TAG] = best
        if self._data.update(opened):
            digests = dict(self._data.digests)
            while len(text := json.dumps(digests)) > TAG_CHARS_MAX:
                digests.popitem()
            tags[DATA_TAG] = text
        return tags
