# SPDX-License-Identifier: Apache-2.0
"""Stands in for the part of Optuna that `winnow import` uses; tests copy it as optuna.py.

Like Optuna, RDBStorage writes to the database that it opens. Its tables hold JSON, in the form of
the arguments of `trial`. tests/peers/import_optuna.py checks the real formats."""

import datetime
import json
import sqlite3
from types import SimpleNamespace

__version__ = "4.8.0"


class FloatDistribution(SimpleNamespace):
    pass


class IntDistribution(SimpleNamespace):
    pass


class CategoricalDistribution(SimpleNamespace):
    def to_internal_repr(self, value):
        return self.choices.index(value)


def distribution(spec):
    if isinstance(spec, list):
        return CategoricalDistribution(choices=spec)
    whole = isinstance(spec["low"], int)
    return (IntDistribution if whole else FloatDistribution)(
        **{"log": False, "step": 1 if whole else None, **spec})


def trial(number, space, params, values=None, state="COMPLETE", curve=(), attrs=None, limits=None):
    start = datetime.datetime(2026, 1, 1, 12, number)
    ended = state not in ("RUNNING", "WAITING")
    return SimpleNamespace(
        number=number, state=SimpleNamespace(name=state), params=params, values=values,
        distributions={name: distribution(space[name]) for name in params},
        intermediate_values=dict(curve), user_attrs=attrs or {},
        system_attrs={f"constraints:{name}": value for name, value in limits.items()}
        if isinstance(limits, dict) else {"constraints": limits} if limits else {},
        datetime_start=None if state == "WAITING" else start,
        datetime_complete=start + datetime.timedelta(seconds=5) if ended else None)


class Storage:
    def __init__(self, studies):
        self.studies = {study["name"]: study for study in studies}

    def get_all_studies(self):
        return [SimpleNamespace(
            study_name=name, user_attrs=study.get("attrs", {}),
            directions=[SimpleNamespace(name=direction) for direction in study["directions"]],
            system_attrs={"study:metric_names": study["names"]} if "names" in study else {})
            for name, study in self.studies.items()]

    def get_study_id_from_name(self, name):
        return name

    def get_all_trials(self, study_id, deepcopy):
        study = self.studies[study_id]
        return [trial(number, **{"space": study["space"], **row})
                for number, row in enumerate(study["trials"])]


class RDBStorage(Storage):
    def __init__(self, url, **options):
        with sqlite3.connect(url[len("sqlite:///"):]) as database:
            database.execute("CREATE TABLE IF NOT EXISTS alembic_version (version_num)")
            rows = database.execute("SELECT * FROM studies")
            super().__init__(json.loads(text) for text, in rows)

    def get_current_version(self):
        return "v3.2.0.a"

    get_head_version = get_current_version

    def get_all_versions(self):
        return [self.get_head_version()]


def JournalStorage(backend):
    return Storage(log["study"] for log in backend.read_logs(0))


storages = SimpleNamespace(RDBStorage=RDBStorage, JournalStorage=JournalStorage)
logging = SimpleNamespace(ERROR=40, set_verbosity=lambda level: None)
