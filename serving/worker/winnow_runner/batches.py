# SPDX-License-Identifier: Apache-2.0
"""Predicts a batch: one call serves all requests if the result has a row for each input row."""
from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any, Callable

from .dtypes import strings_as_objects
from .inputs import FORMS, Build, read_items
from .loading import load
from .outputs import as_list, dump, has_row_per_input


def split(items: Sequence[Any], counts: list[int]) -> list[Sequence[Any]]:
    parts = []
    at = 0
    for count in counts:
        parts.append(items[at:at + count])
        at += count
    return parts


class Model:
    def __init__(self, settings: dict[str, Any],
                 error_response: Callable[[BaseException], bytes]) -> None:
        self.predict = load(settings)
        self.error_response = error_response
        self.head = b""
        self.build: Build = read_items
        self.params: dict[str, Any] = {}
        self.integers: list[int] = []  # columns whose dtype a missing value changes

    def read_head(self, head: bytes) -> None:
        """Most batches have the head of the one before."""
        if head != self.head:
            fields = json.loads(head)
            self.build = FORMS[fields["form"]](fields)
            self.params = fields.get("params", {})
            self.integers = [i for i, spec in enumerate(fields.get("columns", []))
                             if spec.get("type") in ("boolean", "integer", "long")]
            self.head = head

    def run(self, lines: bytes) -> Any:
        with strings_as_objects():
            value = self.build(lines)
        return self.predict(value, self.params)

    def respond_alone(self, lines: bytes) -> bytes:
        try:
            return b"=" + dump(as_list(self.run(lines)))
        except (Exception, SystemExit) as error:  # noqa: BLE001
            return self.error_response(error)

    def has_missing_integer(self, lines: bytes) -> bool:
        return bool(self.integers) and b"null" in lines and any(
            row[i] is None for row in read_items(lines) for i in self.integers)

    def respond(self, counts: list[int], lines: bytes) -> list[bytes]:
        """A response per request; `counts` has the number of lines of each."""
        if len(counts) == 1:
            return [self.respond_alone(lines)]
        # a missing integer would turn its column into floats for all requests
        if not self.has_missing_integer(lines):
            try:
                result = self.run(lines)
                if has_row_per_input(result, sum(counts)):
                    return [b"=" + dump(part) for part in split(as_list(result), counts)]
            except (Exception, SystemExit) as error:  # noqa: BLE001
                # the dispatcher retries each alone
                return [self.error_response(error)] * len(counts)
        parts = split([line + b"\n" for line in lines.split(b"\n")[:-1]], counts)
        return [self.respond_alone(b"".join(part)) for part in parts]
