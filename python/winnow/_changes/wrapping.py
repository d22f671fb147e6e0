# SPDX-License-Identifier: Apache-2.0
"""Replaces built-in functions in a way that programs do not notice."""
from __future__ import annotations

import functools
import pkgutil
from typing import Any


class Wrapper(functools.partial[Any]):
    """Like a built-in function, it is pickled by name and is not bound as a class attribute."""

    __wrapped__: Any
    location: str

    def __get__(self, instance: Any, owner: Any = None) -> Wrapper:
        return self

    def __reduce__(self) -> tuple[Any, ...]:
        return pkgutil.resolve_name, (self.location,)


def wrap_function(module: Any, name: str, function: Any) -> None:
    """`function` gets the original as its first argument."""
    wrapper = Wrapper(function, original := getattr(module, name))
    functools.update_wrapper(wrapper, original)
    wrapper.location = f"{module.__name__}:{name}"
    setattr(module, name, wrapper)
