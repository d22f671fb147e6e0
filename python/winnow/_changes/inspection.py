# SPDX-License-Identifier: Apache-2.0
"""Inspects the user's objects and modules, on which any operation may raise."""
from __future__ import annotations

import os
import sys
import traceback
import types
from collections.abc import Callable
from typing import Any, TypeVar, cast

_T = TypeVar("_T")
_WINNOW = os.path.dirname(os.path.dirname(__file__))
_NOT_USERS = os.path.dirname(os.__file__) + os.sep, _WINNOW + os.sep, "<frozen"


def is_installed(path: str) -> bool:
    return "site-packages" in path or "dist-packages" in path


def is_users(path: object) -> bool:
    """Whether code in that file is the user's, rather than Python's, a library's or winnow's."""
    return isinstance(path, str) and not path.startswith(_NOT_USERS) and not is_installed(path)


def guarded(inspect: Callable[..., _T], *args: Any, default: Any) -> _T:
    """Inspection only serves checks, so it must never fail a run."""
    try:
        return inspect(*args)
    except Exception:
        return cast(_T, default)


def instance_dict(value: Any) -> dict[str, Any]:
    """Bypasses __getattr__, with which lazy objects load things."""
    return guarded(lambda: dict(object.__getattribute__(value, "__dict__")), default={})


def user_frames(is_user_file: Callable[[str], bool]) -> list[types.FrameType]:
    """The callers, innermost first."""
    return [frame for frame, _ in traceback.walk_stack(sys._getframe())
            if is_user_file(frame.f_code.co_filename)]


def module_files(skipped: int = 0) -> dict[str, str]:
    """The files of the imported modules, by module name, apart from the first `skipped` ones.
    sys.modules may hold any object."""
    modules = list(sys.modules.items())[skipped:] if len(sys.modules) > skipped else []
    return {name: str(path) for name, module in modules
            if type(name) is str and type(path := instance_dict(module).get("__file__")) is str}
