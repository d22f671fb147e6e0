# SPDX-License-Identifier: Apache-2.0
"""The process that the user starts: it runs the sweep and writes optimization_results.yaml."""
from __future__ import annotations

import json
import logging
import os
import shlex
import sys
import uuid
from collections import Counter
from typing import Any

from omegaconf import OmegaConf

from winnow._program import WinnowError, run
from winnow._sweep_driver import (EndedTrial, SweepDriver, detaches, home_of, run_detached,
                                  wait_for_orphans)

from . import _application, _resume, _sweep_file, _values
from ._settings import TRIAL_VARIABLE, Settings, SettingsError
from ._space import Space, hydra_params, read_space
from ._trial import cached_values, restore_cached_values

log = logging.getLogger("winnow")

BASIC_LAUNCHER = "hydra._internal.core_plugins.basic_launcher.BasicLauncher"
RESULTS_FILE = "optimization_results.yaml"
EXIT_INTERRUPTED = 130
LINE_CHARS_MAX = 300


def _check_launcher(config: Any) -> None:
    target = OmegaConf.select(config, "hydra.launcher._target_")
    if target not in (None, BASIC_LAUNCHER):
        name = config.hydra.runtime.choices.get("hydra/launcher")
        raise SettingsError(f"the launcher '{target if name in (None, 'basic') else name}' is not "
                            "supported, because winnow starts the trials; pass "
                            "hydra/launcher=basic, and hydra.sweeper.pool=slurm for batch jobs")


def _job_configs(loader: Any, config: Any, space: Space, file: dict[str, Any]) -> list[Any]:
    """Composes one job for each option of the searched config groups, which reveals wrong keys
    before any trial runs. Conditional parameters may not exist for every option."""
    base = {name: _values.first_value(parameter) for name, parameter in space.parameters.items()
            if "when" not in file["space"][name]}
    points = [base, *({**base, name: option} for name in space.groups if name in base
                      for option in space.parameters[name]["choice"][1:])]
    configs = []
    for point in points:
        job = OmegaConf.to_container(
            loader.load_sweep_config(config, _values.job_overrides(space.template, point)))
        hydra = job.pop("hydra")
        variables = {name: value for name, value in hydra["job"]["env_set"].items()
                     if name not in hydra["job"]["env_copy"]}
        configs.append([job, hydra["sweep"], variables])
    return configs


def _trial_words(config: Any) -> tuple[list[str], list[str]]:
    """Returns a trial's command line, and the overrides in it that the user did not give."""
    # Hydra would otherwise call on_multirun_start in every trial.
    added = [f"~hydra.callbacks.{name}" for name in config.hydra.callbacks]
    given = OmegaConf.to_container(config.hydra.overrides)
    return _application.trial_words(_application.command_line(), given["hydra"] + given["task"],
                                    added), added


def _prepare(loader: Any, config: Any, settings: Settings, arguments: list[str],
             home: str) -> tuple[Space, dict[str, Any], bool, str]:
    """Returns the space, the sweep file, whether it starts a new sweep, and the file in which
    trials look for the sweep's id."""
    search = _sweep_file.search_section(settings)
    space = read_space(loader, settings, arguments, search["sampler"] == "grid")
    directory = _application.start_directory()
    file = _sweep_file.sweep_file(settings, space.parameters, search, directory)
    name = _sweep_file.sweep_name(settings, config.hydra.job.name)
    words, added = _trial_words(config)
    configs = _job_configs(loader, config, space, file)
    hashes = _resume.fingerprint(file, [words, space.template], configs,
                                 _application.source_files(configs, directory))
    wait_for_orphans(home)
    earlier = _resume.earlier_state(home, name, settings, file, hashes)
    # Resolving the directory caches the time that it contains.
    OmegaConf.select(config, "hydra.sweep.dir")
    state = earlier or {"hashes": hashes, "cache": cached_values(config),
                        "token": uuid.uuid4().hex[:8]}
    restore_cached_values(config, state["cache"])
    id_file = os.path.abspath(f"{config.hydra.sweep.dir}/.winnow-{state['token']}")
    plan = {"template": space.template, "objectives": len(_sweep_file.goals(settings)),
            "added": added, "cache": state["cache"], "id_file": id_file,
            "directory": file["project"]["path"]}
    command = [word.replace("{", "{{").replace("}", "}}")
               for word in ["env", f"{TRIAL_VARIABLE}={json.dumps(plan)}", *words]]
    tags = {**file.get("tags", {}), _resume.STATE_TAG: json.dumps(state)}
    file = {"sweep": 1, "name": name, **file, "command": command, "tags": tags}
    return space, file, not earlier, id_file


def _results(sweep: SweepDriver, space: Space, count: int) -> dict[str, Any]:
    """In the format of Hydra's Optuna sweeper."""
    best = sweep.query("best")
    front = best if isinstance(best, list) else [best]
    if any(trial.get("missed") for trial in front):
        raise WinnowError("no trial satisfies the constraints")
    if count == 1:
        return {"name": "winnow", "best_params": hydra_params(space, front[0]["params"]),
                "best_value": float(front[0]["value"])}
    others = _values.objective_names(count)[1:]
    return {"name": "winnow", "solutions": [
        {"values": [float(trial["value"]), *(float(trial["values"][name]) for name in others)],
         "params": hydra_params(space, trial["params"])} for trial in front]}


def _last_line(sweep: SweepDriver, trial: EndedTrial) -> str:
    """Usually the exception. It is quoted, because it may contain control characters."""
    try:
        line = run(["logs", trial.run_id, "--tail=1", f"--home={sweep.home}"])[0].strip()
    except WinnowError:
        line = ""
    return f"; its last line is {line[:LINE_CHARS_MAX]!r}" if line else ""


def _follow(sweep: SweepDriver) -> Counter[str]:
    """Returns the number of trials in each state."""
    states: Counter[str] = Counter()
    for trial in sweep.trials():
        states[trial.state] += 1
        if trial.state == "failed":
            log.warning(f"trial {trial.number} failed: {trial.cause}{_last_line(sweep, trial)}")
    return states


def _check_outcome(sweep: SweepDriver, settings: Settings, states: Counter[str]) -> None:
    shown = sweep.query("show")
    logs = f"see winnow logs {shown['name']} --home {shlex.quote(os.path.relpath(sweep.home))}"
    if shown["state"] != "finished":
        raise WinnowError(f"the sweep did not finish: {shown.get('cause', shown['state'])}; {logs}")
    if not states["finished"]:
        raise WinnowError(f"no trial returned a value; {logs}")
    ended = states["finished"] + states["pruned"] + states["failed"]
    limit = settings.max_failure_rate
    if limit is not None and states["failed"] / ended > limit:
        raise WinnowError(f"{states['failed']} of {ended} trials failed, which exceeds "
                          f"hydra.sweeper.max_failure_rate; {logs}")


def run_search(loader: Any, config: Any, settings: Settings, arguments: list[str]) -> None:
    _check_launcher(config)
    options = _sweep_file.run_options(settings)
    space, file, is_new, id_file = _prepare(loader, config, settings, arguments, home_of(options))
    directory = str(config.hydra.sweep.dir)
    os.makedirs(directory, exist_ok=True)
    OmegaConf.save(config, os.path.join(directory, "multirun.yaml"))
    file_path = os.path.join(directory, "winnow.yaml")
    with open(file_path, "w", encoding="utf-8") as out:
        out.write(_sweep_file.file_text(file))
    results_path = os.path.join(directory, RESULTS_FILE)
    log.info(f"Sweep output dir: {directory}")
    if note := _sweep_file.partial_grid_note(file):
        log.info(note)
    options = ["--new", *options] if is_new else options
    if detaches(options):
        sweep_id = run_detached(file_path, file["name"], options)
        with open(id_file, "w", encoding="ascii") as out:
            out.write(sweep_id)
        log.info(f"Once the sweep has finished, run without --detach to write {RESULTS_FILE}")
        return
    sweep = SweepDriver(file_path, options)
    try:
        with sweep:
            with open(id_file, "w", encoding="ascii") as out:
                out.write(sweep.id)
            if os.path.exists(results_path):
                os.remove(results_path)
            states = _follow(sweep)
    except KeyboardInterrupt:
        if not sweep.id or sweep.query("show")["state"] != "finished":
            log.warning("interrupted; run the same command again to resume"
                        + (", but without hydra.sweeper.new=true" if settings.new else ""))
            sys.exit(EXIT_INTERRUPTED)
        states = Counter(trial["state"] for trial in sweep.query("trials"))
    if paths := _resume.changed_files(sweep.home, sweep.id, file):
        log.warning(f"{paths} changed during the sweep, so the results may not be comparable; the "
                    "same command now starts a new sweep")
    if states["finished"]:
        results = _results(sweep, space, len(_sweep_file.goals(settings)))
        OmegaConf.save(OmegaConf.create(results), results_path)
        log.info(f"Results: {results_path}")
    _check_outcome(sweep, settings, states)
