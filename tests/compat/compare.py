# SPDX-License-Identifier: Apache-2.0
"""Compares the results of two programs. Additions and changed wording are no differences."""
import csv
import fnmatch
import io
import json
import re
from typing import NamedTuple

# Fields for people. Only their type is compared, unless the value is one word, such as a code.
PROSE = re.compile(r"cause|detail|error|message|note|notes|warnings|change")

# Fields that differ between two executions of the same commands. Only their type is compared.
VOLATILE = re.compile(r"(.*[_.])?(time|timestamp|ms|pid|seconds|duration|secret)"
                      r"|memory_bytes|max_rss_bytes|WINNOW_SWEEP_TIME")
# Whether these exist depends on how long a trial happened to run.
SAMPLED = re.compile(r"(metrics\.)?system/.*")
# Of runs, of ask-tell's agents, and of the directories of working copies.
RANDOM_ID = re.compile(r"\b[0-9a-f]{32}\b|(?<=^ask-tell-\d-)[0-9a-f]{1,12}$"
                       r"|(?<=/attempts/project\.)\w{6}(?=/)")


class Difference(NamedTuple):
    path: str  # keys or the column, without the indexes of lists and rows
    detail: str


class Table(NamedTuple):
    rows: list  # the first is the header


def parse_table(text, delimiter=","):
    return Table(list(csv.reader(io.StringIO(text), delimiter=delimiter)))


def parse_json(text):
    """A JSON value, or a list of them for JSON lines. Any other text stays a string."""
    try:
        return json.loads(text)
    except ValueError:
        pass
    try:
        return [json.loads(line) for line in text.splitlines()]
    except ValueError:
        return text


def may_change(key, old, new, same_data):
    if type(old) is not type(new):
        return False
    if PROSE.fullmatch(key):
        return not re.fullmatch(r"\w+", str(old))
    return not same_data and VOLATILE.fullmatch(key) is not None


def comparable(keys, same_data):
    return [key for key in keys if same_data or not SAMPLED.fullmatch(key)]


def is_pair_list(value):
    """MLflow's form of a map."""
    return isinstance(value, list) and all(isinstance(x, dict) and "key" in x for x in value) \
        and len({x["key"] for x in value}) == len(value)


def changed(path, old, new):
    return Difference(path, f"{old!r:.150} became {new!r:.150}")


def differences(old, new, same_data=True, path=""):
    """`same_data` is false if each program produced its own ids and times."""
    if type(old) is not type(new):
        yield changed(path, old, new)
    elif isinstance(old, Table):
        yield from table_differences(old.rows, new.rows, same_data, path)
    elif isinstance(old, dict):
        for key in comparable(old, same_data):
            if key not in new:
                yield Difference(f"{path}.{key}", "is missing")
            elif not may_change(key, old[key], new[key], same_data):
                yield from differences(old[key], new[key], same_data, f"{path}.{key}")
    elif old and is_pair_list(old) and is_pair_list(new):
        old, new = ({pair["key"]: pair for pair in pairs} for pairs in (old, new))
        yield from differences(old, new, same_data, path)
    elif isinstance(old, list):
        if len(old) != len(new):
            yield Difference(f"{path}.length", f"{len(old)} became {len(new)}")
            return
        for old_item, new_item in zip(old, new):
            yield from differences(old_item, new_item, same_data, path)
    elif isinstance(old, str) and not same_data:
        if RANDOM_ID.sub("ID", old) != RANDOM_ID.sub("ID", new):
            yield changed(path, old, new)
    elif repr(old) != repr(new):  # NaN equals NaN
        yield changed(path, old, new)


def table_differences(old, new, same_data, path):
    if len(old) != len(new):
        yield Difference(f"{path}.length", f"{len(old)} lines became {len(new)}")
        old, new = old[:1], new[:1]
    if not old or not new:
        return
    for position, name in enumerate(comparable(old[0], same_data)):
        if comparable(new[0], same_data)[position:position + 1] != [name]:
            yield Difference(f"{path}.header", f"column {position + 1} is no longer {name!r}")
            break
    old_rows, new_rows = ([dict(zip(rows[0], row)) for row in rows[1:]] for rows in (old, new))
    for old_row, new_row in zip(old_rows, new_rows):
        yield from differences(old_row, new_row, same_data, path)


def apply_corrections(found, corrections):
    """Returns the differences in `found` that no pattern of `corrections` matches, and the
    patterns that match nothing."""
    patterns = [pattern for correction in corrections for pattern in correction["checks"]]
    matches = {pattern: fnmatch.filter(found, pattern) for pattern in patterns}
    explained = {name for names in matches.values() for name in names}
    return ([name for name in found if name not in explained],
            [pattern for pattern, names in matches.items() if not names])
