#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks in CTest's logs that every test that is named on standard input has run.

CTest succeeds if a test is left out of every build, or skips some or all of its cases. A test
that skips a case must print the line `skipped: REASON`."""
import argparse
import re
import sys
from pathlib import Path
from typing import Iterator, List, Tuple

# No Debian package can remove these reasons.
ALLOWED_REASONS = re.compile(r"one CPU|MLflow is not installed")
# Allowed only in the tests that the gate also runs as root, or these cases would never run.
MISSING_PRIVILEGES = re.compile(r"only root|no [a-z]+ namespaces|no control groups")
# The summaries of cmocka, unittest and node.
SKIP_COUNT = re.compile(r"^(?:\[  SKIPPED \] (?:\w+: )?|OK \(skipped=|[#ℹ] skipped )(\d+)", re.M)


def read_outputs(log: Path) -> Iterator[Tuple[str, str]]:
    """Yields the name and the output of each test."""
    text = log.read_text(encoding="utf-8", errors="replace")
    parts = re.split(r"^\d+/\d+ Test: (.+)$", text, flags=re.M)
    return zip(parts[1::2], parts[2::2])


def skip_reasons(output: str) -> List[str]:
    reasons = re.findall(r"^skipped: (.*)", output, re.M)
    unexplained = sum(map(int, SKIP_COUNT.findall(output))) - len(reasons)
    return reasons + ["a case that printed no reason"] * unexplained


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("logs", nargs="+", type=Path, help="the LastTest.log of each build")
    parser.add_argument("--strict", action="store_true",
                        help="fail if installing a package could have avoided a skip")
    parser.add_argument("--root-tests", type=str.split, default=[], metavar="NAMES",
                        help="the tests that may skip cases for lack of privileges")
    args = parser.parse_args()
    expected = set(sys.stdin.read().split())
    if not expected:
        parser.error("no tests are named on standard input")
    outputs = [test for log in args.logs for test in read_outputs(log)]
    errors = [f"{name} ran in no build" for name in sorted(expected - dict(outputs).keys())]
    for name, output in outputs:
        for reason in skip_reasons(output):
            needs_root = name in args.root_tests and MISSING_PRIVILEGES.search(reason)
            if args.strict and not needs_root and not ALLOWED_REASONS.search(reason):
                errors.append(f"{name} must not be skipped: {reason}")
            else:
                print(f"{name} skipped: {reason}")
    for error in errors:
        print(f"error: {error}", file=sys.stderr)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
