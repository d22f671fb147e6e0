# SPDX-License-Identifier: Apache-2.0
"""Converts an Optuna study to the JSON that `winnow import` reads.

client/points/optuna_study.c describes the format. Optuna creates and upgrades tables when it
opens a storage, so it only gets a copy of an SQLite file, and the lines of a journal.
"""
from __future__ import annotations

import contextlib
import decimal
import hashlib
import json
import math
import os
import pathlib
import random
import re
import shutil
import sqlite3
import sys
import tempfile
import warnings
from collections.abc import Iterator, Sequence
from typing import Any

from ._names import builtin_value, encode_choices, escape_name

LOCK_TIMEOUT_S = 30
STEP_DIGITS_MAX = 15
# Smaller studies are read about as fast as a sample.
SAMPLED_STUDY_MIN = 5000
SAMPLE_TRIALS = 300
_STATES = {"COMPLETE": "finished", "PRUNED": "pruned", "FAIL": "failed", "RUNNING": "running",
           "WAITING": "waiting"}
_TABLES = {"studies", "trials", "trial_params"}


class StorageError(Exception):
    """The message is for the user."""


# ---- studies as JSON ----

def _number(value: float) -> float | str:
    """JSON has no NaN and infinities; winnow reads them from strings."""
    return float(value) if math.isfinite(value) else json.dumps(float(value))


def _text(text: str) -> str:
    """winnow's JSON parser rejects NUL and lone surrogates."""
    return text.encode("utf-8", "replace").decode().replace("\0", "?")


def _attributes(attributes: dict[str, Any]) -> dict[str, Any]:
    """Numbers stay numbers, and everything else becomes a string."""
    def convert(value: Any) -> Any:
        if isinstance(value, str):
            return _text(value)
        if isinstance(value, (int, float)) and not isinstance(value, bool) and abs(value) < 2 ** 63:
            return value
        if isinstance(value, float) and math.isfinite(value):
            return value
        try:
            return _text(json.dumps(value, ensure_ascii=False, default=str))
        except (TypeError, ValueError):  # a study in memory may hold any object
            return _text(repr(value))

    return {_text(str(name)): convert(builtin_value(value)) for name, value in attributes.items()}


def _as_stored(choice: Any) -> Any:
    """Tuples come back from a storage as lists, and must still be the same choices."""
    if type(choice) in (tuple, list):
        return [_as_stored(item) for item in choice]
    if type(choice) is dict:
        return {key: _as_stored(item) for key, item in choice.items()}
    return choice


def _has_short_step(distribution: Any) -> bool:
    """A sweep's steps are short decimals, so a range with the step 1/3 becomes continuous."""
    numbers = [decimal.Decimal(repr(float(number))).normalize()
               for number in (distribution.low, distribution.high, distribution.step)]
    places = max(0, *(-int(number.as_tuple().exponent) for number in numbers))
    return max(number.copy_abs() for number in numbers).scaleb(places).adjusted() < STEP_DIGITS_MAX


def parameter_spec(distribution: Any) -> dict[str, Any]:
    """Returns a distribution of Optuna as a parameter of a sweep file."""
    if hasattr(distribution, "choices"):
        return {"choice": encode_choices(map(_as_stored, distribution.choices))}
    kind = int if type(distribution).__name__.startswith("Int") else float
    spec: dict[str, Any] = {kind.__name__: [kind(distribution.low), kind(distribution.high)]}
    if distribution.log:
        spec["scale"] = "log"
    elif distribution.step is not None and (
            _has_short_step(distribution) if kind is float else distribution.step != 1):
        spec["step"] = kind(distribution.step)
    return spec


class _Space:
    """Collects the parameters of trials, each with the hull of its ranges."""

    def __init__(self) -> None:
        self.specs: dict[str, dict[str, Any]] = {}

    def add(self, name: str, distribution: Any, value: Any) -> Any:
        """Returns the value as it is in the parameter's spec."""
        spec = parameter_spec(distribution)
        known = self.specs.setdefault(name, spec)
        if "choice" in spec:
            return spec["choice"][_choice_index(distribution, value)]
        kind = "int" if "int" in spec else "float"
        if kind in known:
            (low, high), (new_low, new_high) = known[kind], spec[kind]
            step = known.get("step")
            if step is not None and (step != spec.get("step") or not _on_step(new_low - low, step)):
                del known["step"]
            known[kind] = [min(low, new_low), max(high, new_high)]
        return int(value) if kind == "int" and value == int(value) else _number(value)


def _on_step(distance: float, step: float) -> bool:
    return math.isclose(distance / step, round(distance / step), abs_tol=1e-9)


def _choice_index(distribution: Any, value: Any) -> int:
    """Optuna's own lookup takes True for 1, so identity comes first."""
    for index, choice in enumerate(distribution.choices):
        if choice is value:
            return index
    return int(distribution.to_internal_repr(value))


def _run_id(*parts: object) -> str:
    return hashlib.sha256(json.dumps(["optuna", *map(str, parts)]).encode()).hexdigest()[:32]


def named_constraints(trial: Any) -> dict[str, Any]:
    """Those of Optuna 5's set_constraint. The sampler's constraints_func stores a list."""
    return {key.split(":", 1)[1]: value for key, value in trial.system_attrs.items()
            if key.startswith("constraints:")}


def _trial_json(trial: Any, study_id: str, space: _Space) -> dict[str, Any]:
    params = {}
    for name, value in trial.params.items():
        params[escape_name(name)] = space.add(escape_name(name), trial.distributions[name], value)
    result = {
        "id": _run_id(study_id, trial.number),
        "number": trial.number,
        "state": _STATES[trial.state.name],
        "params": params,
        "values": [_number(value) for value in trial.values or ()],
        "constraints": [_number(value) for value in trial.system_attrs.get("constraints") or ()],
        "curve": [[int(step), _number(value)]
                  for step, value in sorted(trial.intermediate_values.items())],
        "attributes": _attributes(trial.user_attrs),
    }
    # Optuna's times have no zone; timestamp() takes them as local.
    for key, time in ("start_time", trial.datetime_start), ("end_time", trial.datetime_complete):
        if time is not None:
            result[key] = round(time.timestamp() * 1000)
    if trial.system_attrs.get("fail_reason"):
        result["error"] = _text(str(trial.system_attrs["fail_reason"]))
    return result


def _mark_unchecked(rows: list[dict[str, Any]], constraint_count: int) -> list[str]:
    """For Optuna, a trial without constraint values is infeasible if others have them. Returns
    notes for the user."""
    unchecked = [row for row in rows if constraint_count and not row["constraints"]
                 and row["state"] in ("finished", "pruned")]
    for row in unchecked:
        row["constraints"] = ["NaN"] * constraint_count
    return [f"trials without constraint values count as infeasible: {len(unchecked)}, the first "
            f"is trial {unchecked[0]['number']}"] if unchecked else []


def study_json(name: str, directions: Sequence[Any], trials: Sequence[Any],
               metric_names: Sequence[str] | None = None,
               constraint_names: Sequence[str] | None = None) -> dict[str, Any]:
    """Converts Optuna's StudyDirection and FrozenTrial objects."""
    goals = {"MINIMIZE": "min", "MAXIMIZE": "max"}
    if not directions or any(direction.name not in goals for direction in directions):
        raise StorageError(f"study '{name}' has no direction")
    # The ids stay the same when the study grows or its file moves, and differ for another
    # study of the same name.
    starts = [trial.datetime_start for trial in trials if trial.datetime_start is not None]
    study_id = _run_id(name, min(starts, default=None))
    space = _Space()
    rows = [_trial_json(trial, study_id, space) for trial in trials]
    constraints = list(constraint_names or ())
    most = max((len(row["constraints"]) for row in rows), default=0)
    constraints += [f"constraint_{i}" for i in range(len(constraints), most)]
    notes = _mark_unchecked(rows, most)
    named = [named_constraints(trial) for trial in trials]
    keys = list(dict.fromkeys(key for values in named for key in values))
    for row, values in zip(rows, named if keys else ()):  # One that was not set holds.
        row["constraints"] += [0] * (len(constraints) - len(row["constraints"]))
        row["constraints"] += [_number(values.get(key, 0)) for key in keys]
    constraints += [f"constraint_{escape_name(key)}" for key in keys]
    count = len(directions)
    if metric_names and len(set(metric_names)) < len(metric_names):
        notes.append("the study's metric names are not distinct, so its objectives are called "
                     "values_0, values_1, …")
        metric_names = None
    unnamed = ["value"] if count == 1 else [f"values_{i}" for i in range(count)]
    objectives = [{"metric": _text(metric), "goal": goals[direction.name]}
                  for metric, direction in zip(metric_names or unnamed, directions)]
    for row in rows:
        row["digest"] = _run_id(objectives, sorted(row["params"].items()),
                                *(row[key] for key in ("state", "values", "constraints", "curve")))
    return {
        "optuna_study": _text(name),
        "id": study_id,
        "objectives": objectives,
        "constraints": constraints,
        "space": space.specs,
        "trials": rows,
        "notes": notes,
    }


def write_study(path: str | os.PathLike[str], name: str, directions: Sequence[Any],
                trials: Sequence[Any], metric_names: Sequence[str] | None = None,
                constraint_names: Sequence[str] | None = None) -> int:
    """Writes a file for `winnow import` or `import:`, and returns the number of trials with a
    result that a sampler can learn from."""
    study = study_json(name, directions, trials, metric_names, constraint_names)
    with open(path, "w", encoding="ascii") as file:
        json.dump(study, file, allow_nan=False)
    diverged = "-Infinity" if study["objectives"][0]["goal"] == "min" else "Infinity"

    def is_usable(trial: dict[str, Any]) -> bool:
        values = trial["values"]
        if not values and trial["state"] == "pruned" and len(directions) == 1:
            values = [value for _, value in trial["curve"][-1:]]
        return (trial["state"] in ("finished", "pruned") and bool(trial["params"])
                and bool(values) and values[0] not in ("NaN", diverged))

    return sum(map(is_usable, study["trials"]))


# ---- storages ----

def _import_optuna() -> Any:
    import optuna
    optuna.logging.set_verbosity(optuna.logging.ERROR)
    return optuna


def _back_up(path: str, copy: str) -> None:
    """Copies a consistent state, also while other processes write."""
    uri = pathlib.Path(path).as_uri() + "?mode=ro"
    with contextlib.closing(sqlite3.connect(uri, uri=True, timeout=LOCK_TIMEOUT_S)) as source, \
            contextlib.closing(sqlite3.connect(copy)) as target:
        # backup() would wait for a lock forever.
        source.execute("BEGIN")
        source.execute("SELECT count(*) FROM sqlite_master").fetchall()
        source.backup(target)


def _copy_database(path: str, copy: str) -> None:
    path = os.path.realpath(path)
    with open(path, "rb") as file:
        uses_wal = file.read(19)[18:] == b"\2"
    # Even a reader creates the -shm and -wal files. Without them the database is not in use.
    if not uses_wal or os.path.exists(path + "-shm"):
        try:
            return _back_up(path, copy)
        except sqlite3.OperationalError as error:
            # Before Python 3.11, an error has only SQLite's message.
            name = getattr(error, "sqlite_errorname", None)
            if name.startswith("SQLITE_BUSY") if name else "locked" in str(error):
                raise StorageError("the SQLite database is locked by another process: try again, "
                                   "or import a copy") from None
    # This also handles the journal of a writer that crashed, which only a writer can roll back.
    for suffix in "", "-wal", "-journal":
        if os.path.exists(path + suffix):
            shutil.copyfile(path + suffix, copy + suffix)


def _check_tables(tables: set[str], kind: str) -> None:
    if {"experiments", "runs", "metrics"} <= tables and not _TABLES <= tables:
        raise StorageError(f"the {kind} is MLflow's, not Optuna's: use winnow import --mlflow")
    if not _TABLES <= tables:
        remedy = ("check the URL's database and search_path" if kind == "database"
                  else "export its results as CSV or JSON")
        raise StorageError(f"the {kind} is not an Optuna storage: it has no table "
                           f"'{min(_TABLES - tables)}'; {remedy}")


def _open_sqlite(path: str, directory: str) -> Any:
    copy = os.path.join(directory, "copy.db")
    _copy_database(path, copy)
    with contextlib.closing(sqlite3.connect(copy)) as database:
        tables = {name for name, in database.execute("SELECT name FROM sqlite_master")}
    _check_tables(tables, "SQLite database")
    optuna = _import_optuna()
    storage = optuna.storages.RDBStorage("sqlite:///" + copy, skip_compatibility_check=True,
                                         skip_table_creation=True)
    version = storage.get_current_version()
    if version not in storage.get_all_versions():
        raise StorageError(f"the SQLite database was written by a newer Optuna than "
                           f"{optuna.__version__}: run pip install --upgrade optuna")
    if version != storage.get_head_version():
        storage.upgrade()
    return optuna.storages.RDBStorage("sqlite:///" + copy)


def _open_url(url: str) -> Any:
    optuna = _import_optuna()
    import sqlalchemy
    url = re.sub(r"^postgres\b", "postgresql", url)  # SQLAlchemy 1.4 dropped the short name.
    try:
        engine = sqlalchemy.create_engine(url)
    except ImportError as error:
        raise StorageError(f"the database driver is missing ({error}): install it for "
                           f"{sys.executable}") from None
    # Optuna would fill in the version tables of a database that it has not initialized.
    with engine.connect() as connection:
        tables = set(sqlalchemy.inspect(connection).get_table_names())
        _check_tables(tables, "database")
        for table in "version_info", "alembic_version":
            if table not in tables or not connection.execute(
                    sqlalchemy.text(f"SELECT count(*) FROM {table}")).scalar():
                raise StorageError("the database has no schema version: run optuna storage upgrade")
    return optuna.storages.RDBStorage(url, skip_table_creation=True)


class _JournalLines:
    """A journal backend that cannot write or lock."""

    def __init__(self, text: str, notes: list[str]) -> None:
        self.logs: list[dict[str, Any]] = []
        lines = re.split("\r\n?|\n", text.rstrip())
        for number, line in enumerate(lines, 1):
            try:
                if line.strip():
                    self.logs.append(json.loads(line))
            except ValueError as error:
                if number < len(lines):
                    raise StorageError(f"line {number} of the journal is not JSON: "
                                       f"{getattr(error, 'msg', error)}") from None
                notes.append("the last line of the journal is incomplete and was ignored")

    def read_logs(self, log_number_from: int) -> list[dict[str, Any]]:
        return self.logs[log_number_from:]


@contextlib.contextmanager
def _open_storage(kind: str, source: str, notes: list[str]) -> Iterator[Any]:
    if kind == "journal":
        backend = _JournalLines(source, notes)
        yield _import_optuna().storages.JournalStorage(backend)
    elif kind == "url":
        yield _open_url(source)
    else:
        with tempfile.TemporaryDirectory(prefix="winnow-import-") as directory:
            yield _open_sqlite(source, directory)


def _trial_ids(storage: Any, study_id: int) -> list[int]:
    """Empty unless it is a database. Optuna's own count would read every trial."""
    if not hasattr(storage, "engine"):
        return []
    import sqlalchemy
    query = sqlalchemy.text("SELECT trial_id FROM trials WHERE study_id = :id ORDER BY trial_id")
    with storage.engine.connect() as connection:
        return [row[0] for row in connection.execute(query, {"id": study_id})]


def _read_study(storage: Any, wanted: str | None, may_sample: bool) -> dict[str, Any]:
    """Without a unique match, returns the names of the studies instead."""
    studies = storage.get_all_studies()
    matches = [study for study in studies if wanted in (None, study.study_name)]
    if len(matches) != 1:
        return {"studies": [_text(study.study_name) for study in studies]}
    study = matches[0]
    study_id = storage.get_study_id_from_name(study.study_name)
    ids = _trial_ids(storage, study_id) if may_sample else []
    sample = random.Random(0).sample(ids, SAMPLE_TRIALS) if len(ids) >= SAMPLED_STUDY_MIN else []
    trials = ([storage.get_trial(one) for one in sorted(sample)]
              or storage.get_all_trials(study_id, deepcopy=False))
    result = study_json(study.study_name, study.directions, trials,
                        study.system_attrs.get("study:metric_names"))
    result["attributes"] = _attributes(study.user_attrs)
    if sample:
        result["sample_share"] = len(sample) / len(ids)
    return result


def _respond(kind: str, source: str, wanted: str | None, may_sample: bool) -> dict[str, Any]:
    notes: list[str] = []
    try:
        with _open_storage(kind, source, notes) as storage:
            study = _read_study(storage, wanted, may_sample)
            return {**study, "notes": notes + study.get("notes", [])}
    except StorageError as error:
        return {"error": _text(str(error))}
    except Exception as error:  # Optuna, SQLAlchemy and the drivers have no common base class.
        if isinstance(error, ModuleNotFoundError) and error.name == "optuna":
            return {"missing": sys.executable}
        cause = error.__cause__ or error
        reason = (str(cause).strip().splitlines() or [""])[0]
        noun = {"sqlite": "SQLite database", "url": "database"}.get(kind, kind)
        return {"error": _text(f"cannot read the {noun}: {type(cause).__name__}: {reason}")}


def main(kind: str, extent: str, wanted: str | None = None) -> None:
    """Reads a path, a URL or the text of a journal from stdin, and prints one line of JSON."""
    warnings.simplefilter("ignore")
    data = sys.stdin.buffer.read()
    source = os.fsdecode(data) if kind == "sqlite" else data.decode("utf-8", "replace")
    print("\n" + json.dumps(_respond(kind, source, wanted, extent == "sample"), allow_nan=False))
