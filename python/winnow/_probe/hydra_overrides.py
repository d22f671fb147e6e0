# SPDX-License-Identifier: Apache-2.0
"""Finds the overrides that the trials of a multirun get, and the sweeper's settings."""

from __future__ import annotations

import contextlib
import json
import math
import re
from collections.abc import Iterator
from typing import Any

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.errors import HydraException
from omegaconf import OmegaConf
from omegaconf.errors import OmegaConfBaseException
from yaml import YAMLError

from hydra_plugins.winnow_sweeper._space import (param_overrides, search_space_override,
                                                 sweep_items, target)

from .hydra_configs import Configs, is_only_for_multirun
from .hydra_values import describe_choices, string_text

DISTRIBUTION_KEYS = ("type", "choices", "low", "high", "step", "log")


class Refusal(Exception):
    """Its arguments are the subject and the problem."""


@contextlib.contextmanager
def refusing(subject: str) -> Iterator[None]:
    try:
        yield
    except (HydraException, OmegaConfBaseException, YAMLError, ValueError, OSError,
            RecursionError) as error:
        problem = " ".join(str(error).partition("\nSee http")[0].split())
        raise Refusal(subject, problem[:400]) from None


def refuse_list(key: str) -> None:
    raise Refusal(key, "winnow reads only a string such as 1,2,3 or choice(1, 2, 3), not a list")


def flattened(path: str, value: Any) -> Iterator[tuple[str, Any]]:
    """Scalars become text."""
    if isinstance(value, dict):
        for key, item in value.items():
            yield from flattened(f"{path}.{key}", item)
    elif value is not None:
        yield path, list(map(str, value)) if isinstance(value, list) else str(value)


class Multirun:
    def __init__(self, request: dict[str, Any]) -> None:
        self.file: dict[str, str] = request.get("file", {})
        self.configs = Configs([request[key] for key in ("config_root", "extra_root")
                                if key in request], request.get("primary"))
        self.parser = OverridesParser.create(self.configs.loader)
        self.warnings: list[tuple[str, str]] = []
        self.outside: tuple[Any, list[str]] | None = None  # the file, if Hydra cannot find it
        self.given = self.latest(request["overrides"])

    def parse(self, line: str) -> Any:
        with refusing(line.partition("=")[0].lstrip("+~")):
            return self.parser.parse_overrides([line])[0]

    def latest(self, lines: list[str]) -> list[Any]:
        """A later override of a key replaces an earlier one, in its place."""
        kept: dict[tuple[str, bool], Any] = {}
        for override in map(self.parse, lines):
            key = target(override), override.is_delete()
            if key in kept and override.input_line[0] not in "+~":
                prefix = kept[key].get_key_element()[:-len(key[0])]
                override = self.parse(prefix + override.input_line)
            kept[key] = override
        return list(kept.values())

    def selects_file(self, override: Any) -> bool:
        return bool(self.file) and f"/{self.file['path']}".endswith(
            f"/{override.key_or_group}/{override.value()}.yaml")

    def selection(self, override: Any) -> Any:
        """Only the running program knows the defaults list of a primary config in no file."""
        is_known = self.configs.primary or target(override).startswith("hydra/")
        return override if is_known else self.parse(f"+{override.input_line.lstrip('+')}")

    def compose(self) -> None:
        name = self.file.get("name")
        if name and "/" in name:
            group, _, option = name.rpartition("/")
            prefix = "" if group in self.configs.default_options else "+"
            self.given = self.latest([*(one.input_line for one in self.given),
                                      f"{prefix}{group}={string_text(option)}"])
        constants = [one for one in self.given if not one.is_sweep_override()]
        groups = [one for one in constants
                  if self.configs.is_group(one) and not isinstance(one.value(), dict)]
        self.configs.compose([self.selection(one) for one in groups
                              if self.configs.primary or not one.is_delete()])
        if self.file and not name:
            self.outside = self.configs.add_outside(self.file["package"],
                                                    json.loads(self.file["json"]))
        for override in constants:
            if override not in groups and not override.is_delete():
                self.configs.set(override)

    def is_dropped(self, override: Any) -> bool:
        """Whether a trial runs without this override of the command."""
        key = target(override)
        if re.match(r"hydra[./]run([./]|$)", key):
            self.warnings.append((key, "replaced by a directory for each trial"))
        if re.match(r"hydra[./](sweeper|sweep|launcher|mode|run)([./]|$)", key):
            return True
        config = self.outside if self.outside and self.selects_file(override) \
            else self.configs.files.get(f"{override.key_or_group}/{override.value()}")
        # Without the override, the group's default would apply instead.
        return (config is not None and not override.is_delete()
                and not self.configs.default_options.get(key) and is_only_for_multirun(*config))

    def sweeper_lines(self) -> list[str]:
        params = self.configs.get("hydra", "sweeper", "params")
        if isinstance(params, dict) and params:
            return [re.sub(r"^(~.*)=null$", r"\1", line.strip())
                    for line in param_overrides(params, refuse_list)]
        lines = []
        for key, entry in dict(self.configs.get("hydra", "sweeper", "search_space") or {}).items():
            with refusing(key):
                if isinstance(entry, dict):
                    entry["log"] = entry.get("log") == "true"
                lines.append(search_space_override(key, entry))
            self.warnings += [(f"{key}.{field}", "ignored; winnow has no equivalent")
                              for field in entry if field not in DISTRIBUTION_KEYS]
        return lines

    def trial_overrides(self) -> list[Any]:
        """The sweeper's parameters come before the overrides of the command, as in Hydra."""
        lines = self.sweeper_lines()
        own = self.outside or self.configs.files.get(self.file.get("name", ""))
        all_used = not (own and is_only_for_multirun(*own))
        for override in self.given:
            if not self.is_dropped(override):
                lines.append(override.input_line)
            elif not override.is_hydra_override():
                all_used = False
        metric = self.configs.get("optimized_metric")
        if isinstance(metric, str) and not all_used:  # lightning-hydra-template then prints it
            lines.append(f"++optimized_metric={string_text(metric)}")
        # A config that trials use may make every run a multirun.
        if self.configs.get("hydra", "mode") not in (None, "RUN"):
            lines.append("hydra.mode=RUN")
        return self.latest(lines)

    def describe(self, override: Any) -> dict[str, Any]:
        if not override.is_sweep_override():
            return {"constant": override.input_line}
        key, sweep = target(override), override.value()
        tags: set[str] = getattr(sweep, "tags", set())
        self.warnings += [(key, f"the tag '{tag}' is ignored") for tag in sorted(tags - {"log"})]
        found = {"key": key, "prefixed": override.get_key_element(), "log": "log" in tags}
        if override.is_interval_sweep():
            numbers = {"low": sweep.start, "high": sweep.end}
        elif override.is_range_sweep():
            numbers = {"low": sweep.start, "high": sweep.stop, "step": sweep.step}
            found["shuffled"] = sweep.shuffle
        elif items := sweep_items(override):
            with refusing(key):
                return {**found, **describe_choices(override.input_line, items)}
        else:
            raise Refusal(key, "glob() matches no config that winnow can find; list the options, "
                               "or add --config-dir DIR to the command")
        if not all(isinstance(number, (int, float)) and abs(number) < math.inf
                   for number in numbers.values()):
            raise Refusal(key, "its bounds must be finite numbers")
        return {**found, **{name: float(number) for name, number in numbers.items()},
                "integer": all(isinstance(number, int) for number in numbers.values())}

    def settings(self) -> dict[str, Any]:
        sweeper = self.configs.get("hydra", "sweeper")
        return dict([*flattened("hydra.sweeper", sweeper if isinstance(sweeper, dict) else None),
                     *flattened("hydra.launcher._target_",
                                self.configs.get("hydra", "launcher", "_target_")),
                     *flattened("optimized_metric", self.configs.get("optimized_metric"))])


def read_multirun(request: dict[str, Any]) -> dict[str, Any]:
    with refusing("the configs"):
        run = Multirun(request)
        run.compose()
        overrides = run.trial_overrides()
        config = OmegaConf.to_container(run.configs.merged)
        config.pop("hydra", None)
        used = repr([config, [override.input_line for override in overrides]])
        return {"overrides": list(map(run.describe, overrides)), "settings": run.settings(),
                "plugins": run.configs.plugins, "warnings": run.warnings,
                "hydra_references": dict.fromkeys(re.findall(r"\$\{hydra:([\w.]+)}", used), True),
                "file_is_unused": bool(run.outside and not is_only_for_multirun(*run.outside)
                                       and not any(map(run.selects_file, run.given)))}
