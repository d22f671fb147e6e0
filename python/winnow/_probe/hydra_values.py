# SPDX-License-Identifier: Apache-2.0
"""Spells the choices of a Hydra sweep so that they reach a trial's Hydra with their types."""

from __future__ import annotations

import json
import math
import re
from typing import Any

from hydra._internal.grammar.utils import escape_special_characters
from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString

FLOAT = r"(?<![\w.])-?(?:(?:\d+\.\d*|\.\d+)(?:[eE][-+]?\d+)?|\d+[eE][-+]?\d+)(?![\w.])"
PARSER = OverridesParser.create()


def needs_quotes(text: str) -> bool:
    return (not re.fullmatch(r"[\w/+.$%*@?|:-]+", text, re.A)
            or PARSER.parse_override(f"x={text}").value() != text)


def string_text(text: str) -> str:
    return str(QuotedString(text, Quote.single).with_quotes()) if needs_quotes(text) else text


def _plain(value: Any) -> Any:
    return value.text if isinstance(value, QuotedString) else value


def _is_native(value: Any) -> bool:
    """Whether winnow has a scalar of this type and value, other than a string."""
    return value is None or (isinstance(value, int) and abs(value) < 9e18) or (
        isinstance(value, float) and math.isfinite(value))


def _fits_between(quote: str, value: Any) -> bool:
    return isinstance(value, str) and not re.search(rf"[{quote}\\\x00-\x1f]", value)


class Spelling:
    def __init__(self, line: str) -> None:
        self.typed = {float(text): text for text in reversed(re.findall(FLOAT, line))}

    def text(self, value: Any) -> str:
        """In the override grammar."""
        value = _plain(value)
        if isinstance(value, str):
            return string_text(value)
        if isinstance(value, list):
            return f"[{','.join(map(self.text, value))}]"
        if isinstance(value, dict):
            return "{%s}" % ",".join(f"{escape_special_characters(str(key))}:{self.text(item)}"
                                     for key, item in value.items())
        if isinstance(value, float):
            return self.typed.get(value, repr(value))
        if value is None or isinstance(value, int):
            return json.dumps(value)
        raise ValueError("a sweep cannot be part of a list, dict or choice")

    def choice(self, value: Any) -> Any:
        """A value without a counterpart becomes a string that holds it in Hydra's grammar."""
        if _is_native(value):
            return {"yaml": self.text(value)}
        # A list is passed as JSON, which Hydra reads unless it has escapes.
        if isinstance(value, list) and all(_is_native(item) or _fits_between('"', item)
                                           for item in map(_plain, value)):
            return [item if isinstance(item, str) else self.choice(item)
                    for item in map(_plain, value)]
        return self.text(value)


def describe_choices(line: str, values: list[Any]) -> dict[str, Any]:
    """`quoted`: the command has the quotes, so that the choices can stay plain strings."""
    values = list(map(_plain, values))
    quoted = all(_fits_between("'", value) for value in values) and any(map(needs_quotes, values))
    return {"quoted": quoted,
            "choices": values if quoted else list(map(Spelling(line).choice, values))}
