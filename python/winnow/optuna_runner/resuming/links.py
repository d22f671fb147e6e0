# SPDX-License-Identifier: Apache-2.0
"""Keeps links such as `runs/latest` at the directory that the script first gave them. Its resumed
setup, or another run in between, would lead the remaining trials elsewhere."""
from __future__ import annotations

import contextlib
import fnmatch
import glob
import os
import pathlib
from collections.abc import Iterable, Mapping

from winnow._changes.run_times import GAP, PROCESS_START, TEXT_MAX, split_run_times
from winnow._changes.walk import walk
from winnow.optuna_runner.script import CannotResume, notify
from winnow.optuna_runner.script_files import installed_files


def find(home: str, strings: set[str]) -> tuple[list[str], list[str]]:
    """The links to directories that were made since the script started, and those that the
    objective's strings may name."""
    found = [one.path for one in walk(".", home) if one.is_symlink() and os.path.isdir(one)]
    paths = [pathlib.PurePath(text) for text in strings if len(text) < TEXT_MAX]
    parts = {part for path in paths for part in path.parts}
    named = [os.path.abspath(one) for path in paths for one in (path, *path.parents)]
    return ([link for link in found if _link_time(link) >= PROCESS_START],
            named + [link for link in found if os.path.basename(link) in parts])


def _link_time(link: str) -> float:
    with contextlib.suppress(OSError):
        return os.lstat(link).st_mtime
    return 0


def with_outputs(earlier: Mapping[str, str], since: float, home: str) -> dict[str, str]:
    """The moved ones whose directories got new files. A link to data may lead to a copy by now."""
    return {link: old for link, old in earlier.items() if not _leads_to(link, old) and any(
        _link_time(one.path) >= since
        for one in walk(os.path.join(os.path.dirname(link), old), home))}


def targets(links: Iterable[str]) -> dict[str, str]:
    return {link: os.readlink(link) for link in links if os.path.islink(link)}


def _has_only_new_time(link: str, old: str, new: str) -> bool:
    rest = split_run_times(new)[0]
    return (os.lstat(link).st_mtime >= PROCESS_START
            and fnmatch.fnmatch(old, glob.escape(rest).replace(GAP, "*")))


def _leads_to(link: str, target: str) -> bool:
    return os.path.realpath(os.path.join(os.path.dirname(link), target)) == os.path.realpath(link)


def check_moved(earlier: Mapping[str, str], start: float, end: float, texts: list[str]) -> None:
    """Trials must not follow a link that something else has moved between these times. `texts`
    are where the objective may find its name."""
    for link, new in targets(earlier).items():
        old = os.path.join(os.path.dirname(link), earlier[link])
        is_moved = os.path.isdir(old) and not _leads_to(link, old)
        if is_moved and start < os.lstat(link).st_mtime < end and any(
                os.path.basename(link) in text for text in texts):
            raise CannotResume(f"'{os.path.relpath(link)}' now leads to '{new}'; point it at "
                               f"'{earlier[link]}' again to resume")


def restore(earlier: Mapping[str, str]) -> None:
    """After a setup whose subprocesses may have changed them."""
    for link, new in targets(earlier).items():
        name, old = os.path.relpath(link), earlier[link]
        if _leads_to(link, old):
            continue
        if _has_only_new_time(link, old, new) and installed_files().restore_link(link, old):
            notify(f"'{name}' keeps its target from the interrupted run, '{old}'")
        else:
            notify(f"'{name}' now leads to '{new}'; for the earlier trials it led to '{old}'")
