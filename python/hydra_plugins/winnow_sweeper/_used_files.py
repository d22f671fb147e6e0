# SPDX-License-Identifier: Apache-2.0
"""Records the modules and config files that a trial used, as hashes in its tags.

Only a trial knows what it imports while it runs, and whether a file was edited before it started.
"""
from __future__ import annotations

import contextlib
import hashlib
import json
import os
import subprocess
import sys
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from winnow._inside import _program

from ._application import INSTALL_DIRECTORIES

TAG_PREFIX = "hydra.sweeper.files."
TAG_CHARS_MAX = 8000
# Top-level keys of configs with settings that may change while a sweep is unfinished.
HYDRA_KEYS = ("hydra", "sweeper", "n_trials")


def _digest(path: str) -> str | None:
    """None if the file is gone. A config's comments and settings of Hydra do not count."""
    try:
        with open(path, "rb") as file:
            data = file.read()
    except OSError:
        return None
    if path.endswith(".yaml"):
        import yaml
        with contextlib.suppress(yaml.YAMLError, ValueError):
            config = yaml.safe_load(data)
            if isinstance(config, dict):
                configures_hydra = b"@package hydra" in data
                config = {key: value for key, value in config.items()
                          if not configures_hydra and key not in HYDRA_KEYS}
            data = repr(config).encode(errors="backslashreplace")
    return hashlib.sha256(data).hexdigest()[:12]


@contextlib.contextmanager
def opened_configs() -> Iterator[set[str]]:
    """Collects the user's config files that are read in the block, except the sweeper's."""
    paths: set[str] = set()

    def hook(event: str, arguments: tuple[Any, ...]) -> None:
        if active and event == "open" and (path := str(arguments[0])).endswith(".yaml"):
            if INSTALL_DIRECTORIES.isdisjoint(path.split(os.sep)) and "/hydra/sweeper/" not in path:
                paths.add(os.path.realpath(path))

    active = True
    sys.addaudithook(hook)
    try:
        yield paths
    finally:
        active = False  # An audit hook cannot be removed.


def as_tags(stage: str, paths: Iterable[str], directory: str) -> dict[str, str]:
    parts: list[dict[str, str | None]] = []
    for path in sorted(paths):
        entry = {os.path.relpath(path, directory): _digest(path)}
        if not parts or len(json.dumps({**parts[-1], **entry})) > TAG_CHARS_MAX:
            parts.append({})
        parts[-1].update(entry)
    return {f"{TAG_PREFIX}{stage}.{index}": json.dumps(part) for index, part in enumerate(parts)}


def record(stage: str, paths: Iterable[str], directory: str) -> None:
    for name, text in as_tags(stage, paths, directory).items():
        # An error is printed to the trial's log, and must not cost its result.
        subprocess.run([_program(), "log", "tag", name, text], check=False)


def changed(trial_tags: Iterable[Mapping[str, str]], directory: str) -> list[str]:
    """The files that one of the trials used in another version than today's."""
    used: dict[str, set[str]] = {}
    for text in {text for tags in trial_tags for name, text in tags.items()
                 if name.startswith(TAG_PREFIX)}:
        for path, digest in json.loads(text).items():
            used.setdefault(path, set()).add(digest)
    # A file that is gone was temporary, or else the file that referred to it has changed.
    return sorted(path for path, digests in used.items()
                  if len({*digests, _digest(os.path.join(directory, path))} - {None}) > 1)
