# SPDX-License-Identifier: Apache-2.0
"""Reads the search space from `hydra.sweeper.params` and the command line's overrides.

`winnow convert` uses this module too, through winnow/_probe/hydra_overrides.py.
"""
from __future__ import annotations

import contextlib
import dataclasses
import logging
import re
from collections.abc import Callable, Iterator
from typing import Any

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString, Transformer
from hydra.errors import HydraException

from winnow._names import escape_name

from . import _values
from ._settings import Settings, SettingsError

log = logging.getLogger("winnow")


@dataclasses.dataclass
class Space:
    parameters: dict[str, dict[str, Any]]  # as in a sweep file
    template: list[Any]  # for _values.job_overrides
    groups: list[str]  # the parameters that select an option of a config group


def _warn_of_list(key: str) -> None:
    log.warning(f"hydra.sweeper.params.{key} is a YAML list, which Hydra passes as one fixed "
                "value; write choice(…) to search its items")


def param_overrides(params: dict[str, Any], on_list: Callable[[str], None],
                    prefix: str = "") -> Iterator[str]:
    for key, value in params.items():
        if isinstance(value, dict) and value:
            yield from param_overrides(value, on_list, f"{prefix}{key}.")
            continue
        if isinstance(value, list):
            on_list(f"{prefix}{key}")
        yield f"{prefix}{key}={_values.value_text(value)}"


def _choice_text(choice: Any) -> str:
    """Like the Optuna sweeper, lets Hydra parse a string, unless it would not be one value."""
    text = _values.value_text(choice)
    if not isinstance(choice, str):
        return text
    with contextlib.suppress(HydraException):
        parsed = OverridesParser.create().parse_override(f"x={text}")
        if text and not parsed.is_sweep_override():
            return text
    return str(QuotedString(text, Quote.single).with_quotes())


def search_space_override(key: str, entry: Any) -> str:
    """Converts an entry of the Optuna sweeper's older format."""
    try:
        if entry["type"] == "categorical":
            texts = list(map(_choice_text, entry["choices"]))
            # Hydra's choice() rejects null, which a plain list of values may have.
            return f"{key}={','.join(texts)}" if "null" in texts \
                else f"{key}=choice({','.join(texts)})"
        kind = {"int": "int", "float": "float"}[entry["type"]]
        bounds = f"{entry['low']},{entry['high']}"
    except (KeyError, TypeError):
        raise SettingsError(f"hydra.sweeper.search_space.{key} needs the type int or float with "
                            "low and high, or the type categorical with choices") from None
    if entry.get("log"):
        return f"{key}=tag(log,{kind}(interval({bounds})))"
    if entry.get("step") is not None:
        return f"{key}={kind}(range({bounds},{entry['step']}))"
    return f"{key}={kind}(interval({bounds}))"


def sweep_items(override: Any) -> list[Any]:
    """Not shuffled, so that the same command gives the same sweep."""
    sweep = override.value()
    return list(sweep.list if hasattr(sweep, "list") else override.sweep_iterator())


def _parameter(override: Any, grid: bool) -> dict[str, Any]:
    sweep = override.value()
    is_log = "log" in getattr(sweep, "tags", ())
    if override.is_interval_sweep():
        return _values.interval(sweep.start, sweep.end, is_log, grid)
    if is_log:
        log.warning(f"{override.input_line}: the tag 'log' applies only to interval()")
    if override.is_range_sweep():
        # The Optuna sweeper includes the end, unless it has to enumerate the range.
        return _values.steps(sweep.start, sweep.stop, sweep.step, not (grid or sweep.shuffle))
    items = sweep_items(override)
    parameter = _values.choices((item, Transformer.str(item)) for item in items)
    if len(parameter["choice"]) < len(items):
        log.warning(f"{override.input_line}: equal values count as one; to run each point several "
                    "times, set hydra.sweeper.sweep.repeats")
    return parameter


def target(override: Any) -> str:
    return str(override.get_key_element()).lstrip("+~")


def _effective(overrides: list[Any]) -> list[Any]:
    """A later override replaces one with the same key, and any sweep of that key."""
    kept: dict[str, Any] = {}
    for override in overrides:
        key = override.get_key_element()
        kept = {other: earlier for other, earlier in kept.items() if other == key
                or not (earlier.is_sweep_override() and target(earlier) == target(override))}
        kept[key] = override
    return list(kept.values())


def _unique_name(key: str, taken: set[str]) -> str:
    """Each parameter needs an environment variable of its own, and `a.b` has that of `a_b`."""
    name = escape_name(key.replace("@", "-at-"))
    while (variable := re.sub("[^A-Z0-9]", "_", name.upper())) in taken:
        name += "_"
    taken.add(variable)
    return name


def read_space(loader: Any, settings: Settings, arguments: list[str], grid: bool) -> Space:
    lines = [search_space_override(*entry) for entry in (settings.search_space or {}).items()]
    lines += [*param_overrides(settings.params or {}, _warn_of_list), *arguments]
    space = Space({}, [], [])
    variables: set[str] = set()
    for override in _effective(OverridesParser.create(loader).parse_overrides(lines)):
        if not override.is_sweep_override():
            space.template.append(override.input_line)
            continue
        name = _unique_name(target(override), variables)
        try:
            if override.is_hydra_override():
                raise SettingsError("it is a setting of Hydra itself")
            space.parameters[name] = _parameter(override, grid)
        except SettingsError as error:
            raise SettingsError(f"cannot search '{override.input_line}': {error}") from None
        space.template.append([override.get_key_element(), name])
        if override.is_choice_sweep() and loader.get_group_options(override.key_or_group):
            space.groups.append(name)
    if not space.parameters:
        raise SettingsError("there is nothing to search: pass a sweep such as 'lr=interval(0, 1)', "
                            "or set hydra.sweeper.params")
    return space


def hydra_params(space: Space, params: dict[str, Any]) -> dict[str, Any]:
    """A trial's parameters by their keys in overrides, with the values that the job got."""
    swept = [entry for entry in space.template if not isinstance(entry, str)]
    overrides = OverridesParser.create().parse_overrides(_values.job_overrides(swept, params))
    return {override.get_key_element(): override.value() for override in overrides}
