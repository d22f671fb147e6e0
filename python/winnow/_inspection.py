# SPDX-License-Identifier: Apache-2.0
"""Inspects the user's objects and modules, on which any operation may raise."""
from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any, TypeVar, cast

_T = TypeVar("_T")


def guarded(inspect: Callable[..., _T], *args: Any, default: Any) -> _T:
    """Inspection only serves checks, so it must never fail a run."""
    try:
        return inspect(*args)
    except Exception:
        return cast(_T, default)


def instance_dict(value: Any) -> dict[str, Any]:
    """Bypasses __getattr__, with which lazy objects load things."""
    return guarded(lambda: dict(object.__getattribute__(value, "__dict__")), default={})


def module_files() -> dict[str, str]:
    """The files of the imported modules, by module name. sys.modules may hold any object."""
    return {name: str(path) for name, module in list(sys.modules.items())
            if type(name) is str and type(path := instance_dict(module).get("__file__")) is str}
