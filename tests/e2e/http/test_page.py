# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of docs/guides/results.md in order and compares their output with the page.
Numbers, times and host names may differ; a line with `…` stands for any number of lines."""

import re
import shlex

from lab import Lab, repo

BLOCK = re.compile(r"^```text\n(.*?)^```$", re.M | re.S)
# What the end of a trial depends on: how soon it was stopped.
VARIES = {"finished", "pruned", "failed"}


def commands(page):
    """(command line, what it is said to print) of each `$ winnow …`."""
    for block in BLOCK.findall(page):
        for part in re.split(r"^\$ ", block, flags=re.M)[1:]:
            line, _, said = part.partition("\n")
            yield line, said


def words(text):
    return set(re.findall(r"[A-Za-z]{3,}", text)) - VARIES


def main():
    lab = Lab()
    with open(repo("docs", "guides", "results.md"), encoding="utf-8") as file:
        page = file.read()
    found = 0
    for line, said in commands(page):
        args = shlex.split(line, comments=True)
        assert args[0] == "winnow" and "|" not in args, f"only commands of winnow: {line}"
        args = [repo(a) if a.startswith("examples/") else a for a in args[1:]]
        result = lab.winnow(*args)
        expected = words(said)
        missing = expected - words(result.out + result.err)
        assert len(missing) * 5 <= len(expected), f"{line}: not said: {missing}\n{result}"
        found += 1
    assert found >= 5, f"{found} commands"
    # The way there begins with the overview.
    overview = lab.winnow("--help").out
    for verb in ("best", "explain", "logs"):
        assert f"\n  {verb} " in overview, overview


main()
