# SPDX-License-Identifier: Apache-2.0
"""Checks that a stored study is resumed with the function that produced its results.

The first result of each version of the function is tagged with its fingerprint. That omits the
arguments of suggest calls, because a study may continue with other ranges. In an open space, the
first result of each call also gets a fingerprint with these arguments. A result lists the data
files whenever other ones have been read.
"""
from __future__ import annotations

import dataclasses
import json
import weakref
from collections.abc import Callable, Mapping

from winnow._changes.collected import listed
from winnow._changes.data_files import DataFiles, changed_data, file_time, new_times
from winnow._changes.fingerprint import TAG_CHARS_MAX, Fingerprint
from winnow._changes.inspection import guarded
from winnow._changes.run_times import NewTime
from winnow._definition import ANOTHER_STUDY
from winnow._program import ask
from winnow._resuming.restart import Restart
from winnow._space import SearchSpace
from winnow._study import Study
from winnow._trial import Objective

FUNCTION_TAG = "python.function"
RANGES_TAG = "python.function_with_ranges"
DATA_TAG = "python.data_files"
CHANGES_SHOWN_MAX = 5
VERSIONS_MAX = 100


@dataclasses.dataclass
class _History:
    """What earlier calls in this process have found out about a study."""
    tags: list[str] = dataclasses.field(default_factory=list)  # of a study without a home
    state: set[str] = dataclasses.field(default_factory=set)  # the values that trials change
    times: set[NewTime] = dataclasses.field(default_factory=set)  # those that have their files


_in_memory: weakref.WeakKeyDictionary[Study, _History] = weakref.WeakKeyDictionary()
_in_homes: dict[str, _History] = {}  # by the study's id


def take_fingerprint(function: Objective, space: SearchSpace, ranges: bool) -> Fingerprint:
    return Fingerprint(function, {space.name(key): space.choices[key].objects
                                  for key in space.params if key in space.choices}, ranges)


def _stored_tags(study_id: str, where: list[str], tag: str, limit: int) -> list[str]:
    runs = ask("runs", f"--parent={study_id}", f"--filter=tags.`{tag}` LIKE '%'",
               f"--limit={limit}", *where)
    return [str(run["tags"][tag]) for run in runs]


def _stored_data(study_id: str, where: list[str]) -> list[dict[str, str]]:
    """At least one set of digests, the newest first."""
    tags = _stored_tags(study_id, where, DATA_TAG, VERSIONS_MAX)
    return guarded(lambda: [dict(json.loads(tag)) for tag in tags], default=[]) or [{}]


def _as_tag(entries: Mapping[str, object]) -> str:
    kept = dict(entries)
    while len(text := json.dumps(kept)) > TAG_CHARS_MAX:
        kept.popitem()
    return text


def has_results_of(fingerprint: Fingerprint, study_id: str, where: list[str]) -> bool:
    """For a stored study that need not be open."""
    state = _in_homes.get(study_id, _History()).state
    tags = _stored_tags(study_id, where, FUNCTION_TAG, VERSIONS_MAX)
    return any(fingerprint.compare(tag, state) == (None, []) for tag in tags) and not changed_data(
        _stored_data(study_id, where)[0], fingerprint.new_times(tags))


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
        functions = self._stored(FUNCTION_TAG, VERSIONS_MAX)
        renewed = self.fingerprint.new_times(functions)
        self._compare_data(renewed)
        self._ambiguous = self.fingerprint.ambiguous_entries(functions[0]) if functions else []
        self._versions = self._compare_versions()
        # The fingerprints that the next result gets, by tag.
        self._unstored: dict[str, Fingerprint] = {}
        if renewed or (None, []) not in self._versions:
            self._unstored[FUNCTION_TAG] = self.fingerprint
        if study._home is not None and study._info["open"]:
            self._unstored[RANGES_TAG] = self._take(ranges=True)
        self._warned = False
        self._has_state = any(map(self.fingerprint.has_state, functions))
        self.restart: Restart | None = None

    def _compare_data(self, renewed: list[NewTime]) -> None:
        study = self._study
        stored = [{}] if study._home is None else _stored_data(study._info["id"], study._where)
        in_files = [one for digests in stored for one in new_times(digests)]
        self._new_times = [one for one in renewed + in_files if one not in self._history.times]
        self._changed_data = changed_data(stored[0], renewed)
        outdated = {*self._changed_data, *(one.source for one in new_times(stored[0]))}
        self._data = DataFiles(file_time(), {
            path: digest for path, digest in stored[0].items() if path not in outdated})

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
        if source is None and self._ambiguous:
            source = (f"'{self.fingerprint.name}' from before {listed(self._ambiguous)} was added "
                      "or removed")
        self._warned = source is not None
        if source is None:
            return None
        another = "create another Study" if self._study._home is None else ANOTHER_STUDY
        return (f"{self._where} has results of {source}: {another}. If the results are "
                "comparable, pass check_function=False")

    def time_notice(self) -> str | None:
        if self._warned or self._study._home is None or not self._new_times:
            return None
        name = min(self._new_times, key=lambda one: len(one.old))  # Others have fractions.
        times = sorted({one.old for one in self._new_times if one.new == name.new})
        return (f"{self._where} keeps its trials, which ran with another time in '{name.source}' "
                f"({', '.join(times[:CHANGES_SHOWN_MAX])}); if that affects the results, pass "
                "new=True")

    def around_trials(self, run: Callable[[], None], checks_variables: bool) -> None:
        if self._study._home is None:
            run()
            return
        self.restart = Restart(self._study, self.fingerprint, self._new_times, self._has_state,
                               self._stored)
        if checks_variables:
            self.restart.check_variables()
        try:
            run()
        finally:
            self.restart.end()
        if checks_variables:
            self.restart.check_other_processes()
        self.restart.copy_earlier_files()
        self._history.times.update(self._new_times)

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

    def tags(self, opened: list[str]) -> dict[str, str]:
        """For a trial with a result, and the files that it read. Failures leave the user free to
        fix the function."""
        unstored, self._unstored = self._unstored, {}
        tags = {tag: fingerprint.tag(fingerprint.state(self._take(ranges=tag == RANGES_TAG)))
                for tag, fingerprint in unstored.items()}
        if self._study._home is None:
            self._history.tags += tags.values()
            return {}
        has_state = FUNCTION_TAG in tags and self.fingerprint.has_state(tags[FUNCTION_TAG])
        if self.restart is not None:
            tags.update((tag, _as_tag(one)) for tag, one in self.restart.tags(has_state).items())
        if self._data.update(opened):
            tags[DATA_TAG] = _as_tag(self._data.digests)
        return tags
