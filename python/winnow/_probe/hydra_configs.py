# SPDX-License-Identifier: Apache-2.0
"""Merges the application's own config files, in the order of Hydra's defaults list.

`hydra.compose` would need the sweeper's plugin and the configs that the program registers when it
runs, and would mix their defaults with what the user has set.
"""

from __future__ import annotations

import contextlib
from typing import Any

from hydra._internal.config_loader_impl import ConfigLoaderImpl
from hydra._internal.config_repository import ConfigRepository
from hydra._internal.defaults_list import create_defaults_list
from hydra._internal.utils import create_config_search_path
from hydra.core.config_store import ConfigStore
from omegaconf import OmegaConf
from omegaconf.errors import OmegaConfBaseException

PROVIDER = "application"
SWEEPERS = "hydra/sweeper"
PLUGIN_GROUPS = {"sweeper": SWEEPERS, "sampler": f"{SWEEPERS}/sampler",
                 "launcher": "hydra/launcher"}


class Repository(ConfigRepository):
    """A config that is in no file is empty, and every plugin's sweeper can have a sampler."""

    def load_config(self, config_path: str) -> Any:
        group, _, name = config_path.rpartition("/")
        if group == SWEEPERS or not self.config_exists(config_path):
            node = {"defaults": [{"sampler": None}, "_self_"]} if group == SWEEPERS else {}
            ConfigStore.instance().store(name, node, group or None)
        return super().load_config(config_path)

    def group_exists(self, config_path: str) -> bool:
        return config_path in PLUGIN_GROUPS.values() or super().group_exists(config_path)


def in_package(package: str, config: Any) -> Any:
    for key in reversed(package.split(".") if package else []):
        config = {key: config}
    return config


class Configs:
    def __init__(self, directories: list[str], primary: str | None) -> None:
        search_path = create_config_search_path(None)
        for directory in reversed(directories):
            search_path.prepend(PROVIDER, f"file://{directory}")
        self.loader = ConfigLoaderImpl(search_path)
        self.repository = Repository(search_path)
        self.primary = primary if primary and self.repository.config_exists(primary) else None
        self.merged = OmegaConf.create()
        self.plugins: dict[str, str] = {}  # by the keys of PLUGIN_GROUPS
        self.files: dict[str, tuple[Any, list[str]]] = {}  # content and defaults, by name
        self.default_options = self._defaults([]).overrides.known_choices
        # Trials read their own environment, which may hold secrets.
        OmegaConf.register_new_resolver(
            "oc.env", lambda *words: f"${{oc.env:{','.join(map(str, words))}}}", replace=True)

    def _defaults(self, selections: list[Any]) -> Any:
        return create_defaults_list(self.repository, self.primary, selections,
                                    prepend_hydra=True, skip_missing=True)

    def is_group(self, override: Any) -> bool:
        return self.repository.group_exists(override.key_or_group)

    def compose(self, selections: list[Any]) -> None:
        for default in self._defaults(selections).defaults:
            found = self.repository.load_config(default.config_path)
            if found.provider == PROVIDER:
                content = in_package(default.package, OmegaConf.to_container(found.config))
                self.merged.merge_with(content)
                self.files[default.config_path] = content, [
                    getattr(entry, "group", None) or entry.path for entry in found.defaults_list]
            else:
                group, _, name = default.config_path.rpartition("/")
                self.plugins.update((kind, name) for kind, known in PLUGIN_GROUPS.items()
                                    if known == group and name != "basic")

    def add_outside(self, package: str, root: dict[str, Any]) -> tuple[Any, list[str]]:
        """Adds a file from outside the config directories. Returns it as in `files`."""
        names = []
        for entry in root.pop("defaults", None) or []:
            name, option = next(iter(entry.items())) if isinstance(entry, dict) else (entry, None)
            names.append(f"{package}/{name}")
            kind = name.split()[-1].rpartition("/")[2]
            if kind in PLUGIN_GROUPS and option:
                self.plugins.setdefault(kind, option)
            elif package == "hydra.sweeper" and name != "_self_":
                self.plugins.setdefault("sweeper", name)
        self.merged.merge_with(in_package(package, root))
        return in_package(package, root), names

    def set(self, override: Any) -> None:
        # It may be an item of a list that only the running program defines.
        with contextlib.suppress(OmegaConfBaseException, LookupError):
            OmegaConf.update(self.merged, override.key_or_group, override.value())

    def get(self, *keys: Any) -> Any:
        """A setting as plain data. References that only a trial can resolve stay as they are."""
        node, raw = self.merged, OmegaConf.to_container(self.merged)
        for key in keys:
            if not isinstance(raw, dict) or key not in raw:
                return None
            node, raw = _child(node, raw, key)
        return _resolved(node, raw)


def _child(node: Any, raw: Any, key: Any) -> tuple[Any, Any]:
    try:
        child = node[key]
    except OmegaConfBaseException:
        return raw[key], raw[key]
    return child, OmegaConf.to_container(child) if OmegaConf.is_config(child) else child


def _resolved(node: Any, raw: Any) -> Any:
    if isinstance(raw, dict):
        return {str(key): _resolved(*_child(node, raw, key)) for key in raw}
    if isinstance(raw, list):
        return [_resolved(*_child(node, raw, index)) for index in range(len(raw))]
    return str(raw).lower() if isinstance(raw, bool) else raw


def is_only_for_multirun(content: Any, defaults: list[str]) -> bool:
    """Trials run without such a config, and so without the sweeper's plugin."""
    own = content.get("hydra") if isinstance(content, dict) else None
    return (isinstance(own, dict) and "sweeper" in own
            and set(content) <= {"hydra", "optimized_metric"}
            and set(own) <= {"mode", "sweeper", "sweep", "launcher"}
            and all(name.endswith("_self_") or "sweeper" in name or "launcher" in name
                    for name in defaults))
