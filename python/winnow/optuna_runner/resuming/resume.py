# SPDX-License-Identifier: Apache-2.0
"""Matches a call of optimize with one that an earlier execution of the script has recorded, and
brings the script's variables to the state that it left."""
from __future__ import annotations

import contextlib
import io
import math
import os
from pathlib import PurePath
from typing import TYPE_CHECKING, Any

from optuna.storages import InMemoryStorage
from optuna.trial import TrialState

from winnow._changes.data_files import (DataFiles, changed_data, earlier_contents, file_time,
                                        modified_time, timestamped)
from winnow._changes.dependencies import knows_bytecode
from winnow._changes.digest import Digester, TimelessDigester
from winnow._changes.fingerprint import edited_names, hashes_by_kind
from winnow._changes.inspection import guarded
from winnow._changes.reads import named_files
from winnow._changes.run_times import NewTime, is_clock_reading
from winnow.optuna_runner import sweep_file, variables
from winnow.optuna_runner.codec import Codec
from winnow.optuna_runner.inputs import read_text
from winnow.optuna_runner.resuming import differences, links, timestamps
from winnow.optuna_runner.resuming.ended_trials import EndedTrials
from winnow.optuna_runner.resuming.setup_attributes import (named_keys, reachable_keys,
                                                            recorded_attributes)
from winnow.optuna_runner.resuming.snapshot import Snapshot, read_snapshot
from winnow.optuna_runner.script import CannotResume, Refused, is_user_file, notify
from winnow.optuna_runner.state import ORIGIN, all_trials

if TYPE_CHECKING:
    from winnow.optuna_runner.driver import Driver

# Ends the name of a snapshot from within a trial, which counts if that trial never runs again.
_ABORTED = ".aborted"
# Ends that of one from just before a trial gets its result, which counts if it has got that.
_PREPARED = ".prepared"
# In place of the digest of an attribute that does not identify a search.
_CLOCK_READING = "clock"


def _earlier_contents(call: dict[str, Any]) -> dict[str, bytes]:
    return earlier_contents({**call.get("configs", {}), **call.get("data", {})})


def _input_texts(call: dict[str, Any]) -> list[str]:
    return [read_text(path) or "" for path in (*call.get("data", {}), *call.get("configs", {}))]


def _edited(earlier: dict[str, Any], now: dict[str, Any], part: str) -> list[str]:
    return edited_names(earlier.get(part, {}), now[part])


def _differing(earlier: dict[str, Any], now: dict[str, Any], part: str) -> list[str]:
    """Also the added and removed names, unless the record's release found fewer dependencies."""
    if "datasets" not in earlier:
        return _edited(earlier, now, part)
    return variables.differences(earlier[part], now[part])


def _edited_code(earlier: dict[str, Any], now: dict[str, Any]) -> list[str]:
    """A function that only one of them reaches may just be the value of a variable."""
    other = ["objective"] if "objective" in _edited(earlier, now, "inputs") else []
    return _edited(earlier, now, "code") + _edited(earlier, now, "imports") or other


def _attribute_name(key: str) -> str:
    return f"study.user_attrs[{key}]"


class CallRecord:
    """`stored` is the call's entry in the run's record, and `progress` what its snapshot had."""

    def __init__(self, driver: Driver, study: Any, arguments: dict[str, Any]) -> None:
        self._driver = driver
        self._run = driver.run
        self._study = study
        self._arguments = arguments
        self._callbacks = list(arguments["callbacks"] or ())
        self._new_names: list[NewTime] = []
        self._is_prepared = False
        self._is_in_memory = isinstance(study._storage, InMemoryStorage)
        self._inspect()
        self.progress: dict[str, Any] = {"count": 0}
        self.stored = self._match() or self._add()
        self.named_files = named_files(variables.dependencies(arguments["func"]).strings())
        self._data = DataFiles(self.stored.setdefault("start", file_time()),
                               self.stored.get("data"))

    def _inspect(self) -> None:
        function = self._arguments["func"]
        self._used = variables.dependencies(function, *self._callbacks)
        self.signature = variables.call_signature(self._study, function)
        # With the snapshot's names, which restoring it may change.
        self.objective_uses = variables.dependencies(function)
        self._stamps = timestamps.find({**variables.callers_locations(), **self._used.locations})
        self.snapshot = Snapshot(self._used, self._study)

    @property
    def words(self) -> set[str]:
        return self._used.words

    def known_conflicts(self) -> list[str]:
        """The variables that kept the same code's trials from overlapping earlier in this run."""
        return [name for call in self._run.record["calls"]
                if call.get("code") == self.stored.get("code")
                and call["inputs"].get("objective") == self.signature["inputs"]["objective"]
                for name in call.get("conflicts", [])]

    def _attributes(self) -> dict[str, Any]:
        """Optuna copies all values, so only if the objective or a callback may read them."""
        return dict(self._study.user_attrs) if "user_attrs" in self.words else {}

    def _identity(self) -> dict[str, Any]:
        """With what a sweep takes from the study, and keeps when it is resumed."""
        study, options = self._study, self._driver.options
        search = sweep_file.search_section(study, options)[0]
        used = variables.dependencies(self._arguments["func"])
        attributes = self._attributes()
        return {**self.signature, **hashes_by_kind(used, TimelessDigester(is_user_file)),
                "attributes": {
                    key: _CLOCK_READING if is_clock_reading(self._driver.started, attributes[key])
                    else Digester(is_user_file).digest(attributes[key])
                    for key in reachable_keys(used, attributes)},
                "settings": {
                    "direction": [direction.name for direction in study.directions],
                    "sampler": {key: value for key, value in search.items() if key != "seed"},
                    "seed": str(sweep_file.sampler_seed(study)),
                    "pruner": sweep_file.stop_section(study, options),
                    "n_trials": str(self._arguments["n_trials"])}}

    def _add(self) -> dict[str, Any]:
        calls = self._run.record["calls"]
        n_trials = self._driver.options.n_trials or self._arguments["n_trials"]
        for name in self._run.unfinished_sweeps:
            notify(f"the script has continued after the interruption, so sweep {name} ends with "
                   "the trials that it has. Once the script has finished, its next run starts over")
        self._driver.abandon_sweeps()
        made, named = ((calls[0].get("links", {}), calls[0].get("named_links", {})) if calls
                       else links.find(self._driver.options.home, self._used.strings()))
        added = {**self._identity(), "done": False, "sweeps": [], "links": links.targets(made),
                 "named_links": links.targets(named),
                 "stamps": {name: str(one.get()) for name, one in self._stamps.items()},
                 "configs": timestamped(self._driver.loaded.text_paths()),
                 "trials_before": len(all_trials(self._study)),
                 "n_trials": None if n_trials is None else int(n_trials)}
        calls.append(added)
        self._driver.next_call = len(calls)
        return added

    # ---- a recorded call ----

    def _snapshot_path(self, call: dict[str, Any]) -> str:
        return os.path.join(self._run.directory, "".join(call["sweeps"][:1]), "snapshot")

    def _keep_earlier_names(self, call: dict[str, Any]) -> str | None:
        """Returns a notice."""
        earlier = call.get("stamps", {})
        renewed = timestamps.renewed(earlier, self._stamps)
        texts = [*_input_texts(call), *map(os.fsdecode, _earlier_contents(call).values())]
        texts += [os.path.abspath(os.path.join(os.path.dirname(path), target)) + os.sep
                  for path, target in call.get("links", {}).items()]
        attributes = self._study._storage.get_study_user_attrs(self._study._study_id)
        texts += map(str, attributes.values())
        used = sorted(name for name in renewed
                      if self._driver.study_names.has_replaced or not name[0].isdigit()
                      or any(one.removeprefix("./") in text
                             for one in (earlier[name], renewed[name]) for text in texts))
        if not used:  # Only the script itself has them, and it writes those files again.
            return None
        for name, text in renewed.items():
            old, new = os.path.normpath(earlier[name]), os.path.normpath(text)
            self._new_names.append(NewTime(name, old, new))
            self._stamps[name].set(type(self._stamps[name].get())(earlier[name]))
            for key, value in self._study.user_attrs.items():  # Those of a study in memory.
                if type(value) is str and text in value:
                    self._study.set_user_attr(key, value.replace(text, earlier[name]))
        for path in sorted(self._driver.open_files.directories, reverse=True):
            if any(os.path.basename(os.path.normpath(text)) in path for text in renewed.values()):
                with contextlib.suppress(OSError):  # It is not empty.
                    os.rmdir(path)
        self._inspect()
        return (f"'{used[0].rpartition(' ')[2]}' keeps its value from the interrupted run, "
                f"'{earlier[used[0]]}'")

    def _keep_earlier_contents(self, call: dict[str, Any]) -> None:
        """Undoes writes of the setup that could not be held back. With the new time in a config,
        the remaining trials would save their models in another directory."""
        files = self._driver.resumed_files
        files.write_generated()
        if self._new_names:
            call["configs"] = {**files.generated.timestamped(), **call.get("configs", {})}
        for path, content in _earlier_contents(call).items():
            with io.FileIO(path, "w") as file:
                file.write(content)
            files.generated.note_rewrite(path)
            self._driver.loaded.reload_text(path)
            self._driver.warn_once("stamps", f"'{path}' keeps the time from the interrupted run")

    def _keep_earlier_attributes(self, earlier: dict[str, Any]) -> None:
        """Those with the start time that trials or callbacks read from a study in memory."""
        values = self._attributes() if self._is_in_memory else {}
        keys = [key for key in reachable_keys(self._used, values)
                if isinstance(values[key], (str, PurePath, dict))]
        recorded = recorded_attributes(self._run, earlier) if keys else {}
        for key in filter(recorded.__contains__, keys):
            old = Codec(self._arguments["func"]).unpack(recorded[key])
            if (kept := timestamps.kept_attribute(old, values[key])) != values[key]:
                self._study.set_user_attr(key, kept)

    def _changed_attributes(self, earlier: dict[str, Any], now: dict[str, Any]) -> list[str]:
        """None of a study that the script loads, which has later values."""
        if self._has_trials_of(earlier) and not self._driver.studies.is_past(self._study):
            return []
        old, new = earlier.get("attributes", now["attributes"]), now["attributes"]
        keys = ({*old, *new} if self._is_in_memory
                else self._driver.study_attributes.keys_set_by_script(self._study))
        return sorted(key for key in keys if old.get(key) != new.get(key)
                      and _CLOCK_READING not in (old.get(key), new.get(key)))

    def _changed_settings(self, earlier: dict[str, Any], settings: dict[str, Any]) -> list[str]:
        changed = [key for key, value in earlier["settings"].items() if settings[key] != value]
        if not earlier["done"] and "direction" in changed:
            raise Refused("the study's direction differs from the interrupted run; restore it to "
                          "resume, or start again with --new")
        if self._driver.options.n_trials not in (None, earlier["n_trials"]):
            return [*changed, "budget.trials"]
        # Scripts with a storage often subtract its trials from n_trials.
        return [key for key in changed if key != "n_trials" or not self._has_trials_of(earlier)]

    def _has_trials_of(self, call: dict[str, Any]) -> bool:
        return any(trial.system_attrs.get(ORIGIN, "").partition("/")[0] in call["sweeps"]
                   for trial in all_trials(self._study)[call["trials_before"]:])

    def _changed_values(self, earlier: dict[str, Any], now: dict[str, Any],
                        state: dict[str, Any]) -> list[str]:
        """The snapshot checks the variables in `state`."""
        names = _differing(earlier, now, "inputs") if guarded(knows_bytecode, default=False) else []
        names = [name for name in names
                 if not is_clock_reading(self._driver.started, self._used.values.get(name))
                 and (earlier["done"] or name not in state)]
        return names + _edited(earlier, now, "datasets") + _edited(earlier, now, "caches")

    def _changes(self, earlier: dict[str, Any], now: dict[str, Any],
                 state: dict[str, Any]) -> differences.Found:
        keys = named_keys(self.objective_uses, self._changed_attributes(earlier, now))
        return {
            differences.CODE: _differing(earlier, now, "code") + _edited(earlier, now, "imports"),
            differences.VALUE: [*self._changed_values(earlier, now, state),
                                *map(_attribute_name, sorted(keys))],
            differences.FILE: changed_data(earlier.get("data", {}), self._new_names),
            differences.DELETED: earlier.get("lost", []),
            differences.SETTING: self._changed_settings(earlier, now["settings"])}

    def _is_new_search(self, earlier: dict[str, Any], now: dict[str, Any]) -> bool:
        """For a call that has changed. In another round of a loop, the script has skipped the work
        that it had saved."""
        return not self._run.unfinished_sweeps and bool(
            self._run.record.get("failed") or _edited_code(earlier, now)
            or _edited(earlier, now, "context"))

    def _compare(self, earlier: dict[str, Any], state: dict[str, Any]) -> None:
        """Starts the call again, stops, or leaves the changes to the warning."""
        driver, now = self._driver, self._identity()
        found = self._changes(earlier, now, state)
        if (changes := differences.describe(found)) and self._is_new_search(earlier, now):
            kept = "; the storage keeps its earlier trials" * self._has_trials_of(earlier)
            notify(f"{changes} since the earlier run, so optimize starts again{kept}")
            driver.start_over()
        if driver.is_exact and (code := _edited_code(earlier, now)):
            raise CannotResume(differences.describe({differences.CODE: code}))
        # Those that the objective does not name are no reason to start again.
        keys = reachable_keys(self.objective_uses, self._changed_attributes(earlier, now))
        found[differences.VALUE] += map(_attribute_name, sorted(keys))
        if not self._run.record.get("edited"):  # The variable that leads to that code is named.
            del found[differences.CODE]
        for clause, names in found.items():
            driver.differences.add(clause, names)

    def _check_files(self, earlier: dict[str, Any], path: str) -> None:
        """Stops if the remaining trials would destroy the files of another run."""
        files = self._driver.resumed_files
        files.check_generated(earlier.get("data", {}))
        named = links.with_outputs(earlier.get("named_links", {}), earlier.get("start", 0),
                                   self._driver.options.home)
        links.check_moved({**named, **earlier.get("links", {})}, modified_time(path) or 0,
                          files.started, [*self._used.strings(), *_input_texts(earlier)])

    def _restore(self, earlier: dict[str, Any], path: str) -> None:
        ended, progress = EndedTrials(self._run, earlier, self._study), self.progress
        add = self._driver.differences.add
        if not earlier["done"]:
            self._check_files(earlier, path)
        add(differences.UNRESTORED, self.snapshot.restore(path, progress["variables"]))
        add(differences.OLD_FORMAT, [files.name for files in ended.sweeps
                                     if files.has("variables") or files.has("callbacks")])
        if (self._callbacks or progress["variables"]) and (unsaved := ended.unsaved(progress)):
            add(differences.CUT_SHORT, unsaved)
            if self._callbacks:  # They would find the variables of an earlier trial.
                progress["count"] = math.inf
        self._keep_earlier_contents(earlier)
        links.restore(earlier.get("links", {}))

    def _keep_only_trials(self, earlier: dict[str, Any]) -> None:
        self._driver.differences.add(differences.UNRESTORED, self.progress["variables"])
        earlier.update(self._identity(), data={}, filled=[], lost=[])
        self.progress = {**read_snapshot(""), "deferred": self.progress.get("deferred", [])}

    def _is_another_stage(self, earlier: dict[str, Any]) -> bool:
        """After an error, another objective makes the call start again anyway. A script that has
        subtracted the complete trials from n_trials asks at most for the others."""
        if earlier["inputs"].get("objective") != self.signature["inputs"]["objective"]:
            return not self._run.record.get("failed")
        count = self._arguments["n_trials"]
        others = sum(trial.state != TrialState.COMPLETE for trial in all_trials(self._study))
        return str(count) != earlier["settings"]["n_trials"] and (count is None or count > others)

    def _closest_call(self) -> int | None:
        """A stage that the script has skipped, because it finds its results, is not this call."""
        calls, start = self._run.record["calls"], self._driver.next_call
        index = variables.closest_call(self.signature, calls, start, any_site=True)
        if index is None or not (earlier := calls[index])["done"] or (
                earlier["site"] == self.signature["site"] or not self._has_trials_of(earlier)):
            return index
        if self._is_another_stage(earlier):
            return variables.closest_call(self.signature, calls, index + 1, any_site=True)
        if not self._run.record.get("edited"):
            notify(f"optimize at {self.signature['site'][0]} is taken for the finished call at "
                   f"{earlier['site'][0]}; if it is a further one, run the command again")
        return index

    def _match(self) -> dict[str, Any] | None:
        driver, calls = self._driver, self._run.record["calls"]
        if (index := self._closest_call()) is None:
            return None
        earlier: dict[str, Any] = calls[index]
        notice = None
        if driver.is_exact:
            notice = self._keep_earlier_names(earlier)
            self._keep_earlier_attributes(earlier)
        path = self._snapshot_path(earlier)
        if not earlier["done"]:
            EndedTrials(self._run, earlier, self._study).settle_snapshot(path + _PREPARED, path)
        path += _ABORTED if earlier["done"] and earlier.get("aborted") else ""
        self.progress = read_snapshot(path)
        self._compare(earlier, self.progress["variables"])
        if notice:
            driver.warn_once("stamps", notice)
        if driver.is_exact:
            self._restore(earlier, path)
        else:
            self._keep_only_trials(earlier)
        trials = len(all_trials(self._study))
        if trials > earlier["trials_before"] and not self._has_trials_of(earlier):
            notify(f"the study has {trials} trials before optimize, but had "
                   f"{earlier['trials_before']} in the interrupted run, whose trials are now "
                   "added too; if the script restores them itself, use --new to avoid duplicates")
        driver.next_call = index + 1
        return earlier

    # ---- while it runs ----

    def note_reads(self, paths: list[str]) -> None:
        if self._data.update(paths):
            self.stored["data"] = self._data.digests
            self._run.save()

    def note_outputs(self, written: list[str]) -> None:
        """Those of the first trial, for backups: a search of a large directory may miss them."""
        if "outputs" not in self.stored:
            self.stored["outputs"] = [
                os.path.realpath(path) for path in (*named_files(self._used.strings()), *written)
                if (modified_time(path) or 0) >= self.stored["start"]]
            self._run.save()
            self._driver.random_names.files.note_writes(self.stored)

    def _write(self, path: str, progress: dict[str, Any], is_last: bool) -> None:
        self._driver.open_files.flush()
        self._driver.resumed_files.note_writes()
        self.snapshot.save(path, progress, is_last)

    def prepare(self, trial: str, progress: dict[str, Any]) -> None:
        """Saves the variables before the trial gets its result, so that no kill can leave the one
        without the other. They must not change until the next `save`."""
        self._write(self._snapshot_path(self.stored) + _PREPARED, {**progress, "ending": trial},
                    is_last=False)
        self._is_prepared = True

    def save(self, progress: dict[str, Any], is_last: bool) -> None:
        path = self._snapshot_path(self.stored)
        if self._is_prepared:
            self.snapshot.move(path + _PREPARED, path, progress)
        if is_last or not self._is_prepared:
            self._write(path, progress, is_last)
        self._is_prepared = False

    def note_interrupt(self, progress: dict[str, Any]) -> None:
        self.stored["interrupted"] = True
        if progress["aborted"]:
            self.snapshot.save(self._snapshot_path(self.stored) + _ABORTED, progress,
                               is_last=True)
            self.stored["aborted"] = True

    def repeat_interrupt(self) -> None:
        """If the script had caught one and continued, it must take the same path again."""
        if self.stored.pop("interrupted", False) and self.stored["done"]:
            notify("the script had continued after the interruption of this optimize, and does so "
                   "again; to run all of its trials, use --new")
            raise KeyboardInterrupt
        self.stored.pop("aborted", None)

    def finish(self) -> None:
        self.stored["done"] = True
        self.stored.setdefault("end", file_time())
        self._run.save()
