# SPDX-License-Identifier: Apache-2.0
"""The rows of core/requests.def."""

import collections
import re

from lab import repo

Row = collections.namedtuple("Row", "name is_query is_read routes")


def read_rows():
    with open(repo("core", "requests.def")) as f:
        rows = re.findall(r"^(QUERY|REQUEST)\((\w+), (.*(?:\n .*)*)", f.read(), re.M)
    assert len(rows) > 50, rows
    for kind, name, rest in rows:
        is_query = kind == "QUERY"
        yield Row(name, is_query, is_query or ", READ, " in rest,
                  re.findall(r'(GET|POST)\("([^"]*)"', rest))


ROWS = list(read_rows())
ROUTES = [(method, path, row.name) for row in ROWS for method, path in row.routes]
