# SPDX-License-Identifier: Apache-2.0
"""The sweep file of a study, and winnow's messages about it in Python's terms."""
from __future__ import annotations

import contextlib
import dataclasses
import functools
import hashlib
import inspect
import json
import os
import random
import re
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any, TypeVar, Union, cast

from winnow._choices import is_choice_list
from winnow._names import builtin_value
from winnow._program import WinnowError
from winnow._space import SearchSpace

Goal = Union[str, Mapping[str, str], Sequence[str]]
StrPath = Union[str, os.PathLike[str]]
Section = Mapping[str, Any]
Items = Union[str, Section, Sequence[Any]]  # a section that is a list, or its only item
_Function = TypeVar("_Function", bound=Callable[..., object])

GOALS = {"min": "min", "max": "max", "minimize": "min", "maximize": "max"}
ANOTHER_STUDY = "pass name= to keep several studies in one home, or new=True to start from scratch"

_DERIVES = re.compile(r"""\b(repeats|read)["']?\s*:""")


def accepts_any_section(function: _Function) -> _Function:
    """Moves unknown keywords into `sections`, because released scripts may pass any section of a
    sweep file as a keyword. With **sections, type checkers would accept misspelt arguments."""
    known = inspect.signature(function).parameters

    @functools.wraps(function)
    def call(*args: object, **keywords: Any) -> object:
        others = {key: keywords.pop(key) for key in list(keywords) if key not in known}
        keywords["sections"] = {**(keywords.get("sections") or {}), **others}
        return function(*args, **keywords)

    return cast(_Function, call)


def given(sections: Section | None, **keywords: object) -> dict[str, Any]:
    """The keyword arguments that were passed, and the other sections."""
    return {**{key: one for key, one in keywords.items() if one is not None}, **(sections or {})}


@dataclasses.dataclass(frozen=True)
class Definition:
    """A sweep file of the user's (`path`), or one that was generated from Python's arguments."""

    text: str
    path: str | None = None
    name: str | None = None
    parameters: frozenset[str] = frozenset()

    @property
    def digest(self) -> str:
        return hashlib.sha256(self.text.encode("utf-8", "surrogateescape")).hexdigest()

    @property
    def derives_values(self) -> bool:
        """Whether a trial's value may differ from the one that was told, as a mean does."""
        return _DERIVES.search(self.text) is not None

    def replaces(self, other: Definition, new: bool) -> bool:
        """Returns whether this is a later version of the same study, as in a rerun cell."""
        return (self.path, self.name) == (other.path, other.name) and (
            new or other.parameters <= self.parameters)

    @contextlib.contextmanager
    def file(self) -> Iterator[str]:
        """Provides the path of a file with the text. Errors do not mention a temporary file."""
        if self.path is not None and os.path.exists(self.path):
            yield self.path
            return
        with tempfile.NamedTemporaryFile("w", suffix=".yaml", encoding="utf-8", newline="",
                                         errors="surrogateescape") as file:
            file.write(self.text)
            file.flush()
            try:
                yield file.name
            except WinnowError as error:
                raise type(error)(_in_python(str(error), file.name), kind=error.kind) from None


def _in_python(message: str, path: str) -> str:
    """Replaces the names of options and of the file, which a Python caller does not have."""
    message = re.sub(rf"\S*{re.escape(os.path.basename(path))}(:\d+)*:? ?", "", message)
    message = re.sub(r"(?<=[;,] )(or )?[^;,\n]*--new\b", r"\1pass new=True to start from scratch",
                     message)
    return message.replace("'open: true'", "open=True").replace("the sweep file", "the arguments")


def from_file(path: str) -> Definition:
    with open(path, encoding="utf-8", errors="surrogateescape", newline="") as file:
        return Definition(file.read(), path=os.path.abspath(path))


def _objectives(goal: Goal) -> dict[str, Any]:
    goals: Mapping[str, Any] = {"value": goal}
    if isinstance(goal, Mapping):
        goals = goal
    elif isinstance(goal, (list, tuple)):
        goals = {f"value{index}": one for index, one in enumerate(goal)}
    for one in goals.values():
        if not isinstance(one, str) or one not in GOALS:
            raise ValueError(f"goal is {one!r}, expected 'min' or 'max'")
    objectives = [{"metric": metric, "goal": GOALS[one]} for metric, one in goals.items()]
    return {"objective": objectives[0]} if len(goals) == 1 else {"objectives": objectives}


def json_value(value: Any) -> Any:
    """The `default` of json.dumps for NumPy's values and paths."""
    if isinstance(value, os.PathLike):
        return os.fspath(value)
    if builtin_value(value) is not value:
        return builtin_value(value)
    if hasattr(value, "tolist") and is_choice_list(value):
        return value.tolist()
    raise TypeError(f"{value!r} cannot be stored; use numbers, strings, lists and dicts")


def from_space(space: SearchSpace, name: str, goal: Goal, sections: Mapping[str, Any],
               resumable: bool) -> Definition:
    """A space without parameters is open: it learns them from the trials."""
    for key in ("direction", "directions", "study_name", "storage", "n_trials", "n_jobs"):
        if key in sections:
            raise WinnowError(f"unknown argument '{key}': winnow has goal=, name= and home=, and "
                              "minimize() and optimize() have n_trials= and n_jobs=")
    if sections.get("enqueue") and not space.params:
        raise WinnowError("enqueue needs declared parameters: pass them as the search space, with "
                          "open=True")
    sweep = {"sweep": 1, "name": name, **_objectives(goal), "space": space.params or "open",
             **space.encode_sections(sections)}
    search = sweep.get("search", {})
    if not resumable and isinstance(search, Mapping):  # sample other points each time
        sweep["search"] = {"seed": random.SystemRandom().randrange(2 ** 31), **search}
    return Definition(json.dumps(sweep, ensure_ascii=False, default=json_value), name=name,
                      parameters=frozenset(space.params))
