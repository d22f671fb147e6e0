# SPDX-License-Identifier: Apache-2.0
"""Checks that a stored study is resumed with the function that produced its results.

The study's first result is tagged with the function's fingerprint. It omits the arguments of
suggest calls, because a study may continue with other ranges. In an open space, the first result
of each call also gets a fingerprint with these arguments.
"""
from __future__ import annotations

from winnow._definition import ANOTHER_STUDY
from winnow._fingerprint import Fingerprint
from winnow._program import WinnowError
from winnow._study import Study
from winnow._trial import Objective

FUNCTION_TAG = "python.function"
RANGES_TAG = "python.function_with_ranges"
CHANGES_SHOWN_MAX = 5


class FunctionCheck:
    """The checks return the text of a warning, or None."""

    def __init__(self, study: Study, function: Objective) -> None:
        self._study = study
        self._function = function
        self._where = f"the study '{study._info['name']}' in '{study._home}'"
        self.fingerprint = self._take(ranges=False)
        self._stored = self._newest(FUNCTION_TAG)
        # The fingerprints that the next result gets, by tag.
        self._unstored: dict[str, Fingerprint] = {}
        if study._home is not None and self._stored is None:
            self._unstored[FUNCTION_TAG] = self.fingerprint
        if study._home is not None and study._info["open"]:
            self._unstored[RANGES_TAG] = self._take(ranges=True)
        self._warned = False

    def _take(self, ranges: bool) -> Fingerprint:
        space = self._study._space
        return Fingerprint(self._function, {space.name(key): space.choices[key].objects
                                            for key in space.params if key in space.choices},
                           ranges)

    def _newest(self, tag: str) -> str | None:
        if self._study._home is None:
            return None
        runs = self._study._stored_runs(f"--filter=tags.`{tag}` LIKE '%'", "--limit=1")
        return str(runs[0]["tags"][tag]) if runs else None

    def before(self, strict: bool) -> str | None:
        """With `strict`, another function is an error. An edited one never is."""
        if self._stored is None:
            return None
        other, changes = self.fingerprint.compare(self._stored)
        name = self.fingerprint.name
        remedy = f"{ANOTHER_STUDY}. If the results are comparable, pass check_function=False"
        self._warned = other is not None or bool(changes)
        if other is not None:
            message = f"{self._where} has results of the function '{other}', not '{name}': {remedy}"
            if strict:
                raise WinnowError(message)
            return message
        return (f"{self._where} has results of an earlier version of '{name}', which still count "
                f"(changed: {', '.join(changes[:CHANGES_SHOWN_MAX])}): {remedy}"
                if changes else None)

    def not_called(self) -> str | None:
        """For a call that had no trial left to run."""
        if self._warned or self._study._home is None or not self._study._has_best():
            return None
        start = f"'{self.fingerprint.name}' was not called, because {self._where} has no trial left"
        if self._newest(FUNCTION_TAG) is None:  # another process may have stored it meanwhile
            return (f"{start}, and it is unknown which function produced its results. If it was "
                    f"another one, {ANOTHER_STUDY}; otherwise pass check_function=False")
        stored = self._newest(RANGES_TAG) if RANGES_TAG in self._unstored else None
        if stored is not None and self._unstored[RANGES_TAG].compare(stored)[1]:
            return (f"{start}, but its suggest calls have changed: raise the number of trials, or "
                    "pass new=True to start from scratch")
        return None

    def tags(self) -> dict[str, str]:
        """For a trial with a result. Failures leave the user free to fix the function."""
        unstored, self._unstored = self._unstored, {}
        return {tag: fingerprint.tag(self._take(ranges=tag == RANGES_TAG))
                for tag, fingerprint in unstored.items()}
