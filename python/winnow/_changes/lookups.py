# SPDX-License-Identifier: Apache-2.0
"""Finds the names that code may look up by a string, as in `getattr(models, config["model"])`."""
from __future__ import annotations

import itertools
from collections.abc import Iterable
from typing import Any

ITEMS_MAX = 100
VALUES_MAX = 20_000
NAME_CHARS_MAX = 200


def strings_in(values: Iterable[Any]) -> set[str]:
    """Also within small collections."""
    pending = list(values)
    for one in itertools.islice(pending, VALUES_MAX):
        if type(one) in (dict, list, tuple) and len(one) <= ITEMS_MAX:
            pending += [*one, *one.values()] if type(one) is dict else one
    return {one for one in pending if type(one) is str and len(one) <= NAME_CHARS_MAX}


def spelled(names: Iterable[Any], strings: set[str]) -> list[str]:
    """Those that consist of one string or two, as in f"build_{model}"."""
    return [name for name in list(names) if type(name) is str and not name.startswith("__") and (
        name in strings or any(name[:cut] in strings and name[cut:] in strings
                               for cut in range(1, len(name))))]


def module_names(strings: set[str]) -> list[str]:
    """Also as in f"models.{name}"."""
    packages = ["", *(one for one in strings if one.endswith(".") and " " not in one)]
    names = (package + one for package in packages for one in strings)
    return sorted(name for name in names if all(map(str.isidentifier, name.split("."))))
