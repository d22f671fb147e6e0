# SPDX-License-Identifier: Apache-2.0
"""Searches a user's directory at a bounded cost."""
from __future__ import annotations

import collections
import contextlib
import itertools
import os
from collections.abc import Iterator

ENTRIES_MAX = 50_000
DIRECTORY_ENTRIES_MAX = 5000  # So that a dataset leaves room for other directories.


def _entries(top: str, home: str) -> Iterator[os.DirEntry[str]]:
    directories = collections.deque([top])
    while directories:
        with contextlib.suppress(OSError), os.scandir(directories.popleft()) as entries:
            for entry in itertools.islice(entries, DIRECTORY_ENTRIES_MAX):
                if not entry.name.startswith((".", "__pycache__")) and entry.path != home:
                    if entry.is_dir(follow_symlinks=False):
                        directories.append(entry.path)
                    yield entry


def walk(top: str, home: str) -> Iterator[os.DirEntry[str]]:
    """Breadth first, without hidden entries and winnow's home."""
    return itertools.islice(_entries(os.path.realpath(top), os.path.realpath(home)), ENTRIES_MAX)
