# SPDX-License-Identifier: Apache-2.0
"""On a terminal: one status line redrawn in place, tables cut to the width, and nothing of
what users or trials wrote steers it."""

import json
import re
import unicodedata

from lab import WINNOW, equal, grid, main
from terminal import Terminal

WIDTH = 60


def on_terminal(lab, *args):
    """Everything the program wrote to a terminal of WIDTH columns."""
    return Terminal([WINNOW, *args], (24, WIDTH), cwd=lab.folder, env=lab.env).finish()


def status_line(lab):
    text = on_terminal(lab, "run", lab.write("sweep.yaml", grid(
        "g", 4, 3, "echo value={x}{y}; sleep 0.1")), "--slots", "2")
    drawn = re.findall(r"\r(g: \d+/12 done, [^\r\n\x1b]*)\x1b\[K", text)
    assert 3 <= len(drawn) <= 40, text
    assert all(len(line) < WIDTH for line in drawn), drawn
    assert not re.search(r"\ng: ", text), f"not redrawn in place: {text!r}"
    # What stands at the end is the result, not the status line.
    assert re.search(r"\r\x1b\[Kbest trial 11: 43\r\n", text), text


def cut_tables(lab):
    lab.winnow("run", lab.write("sweep.yaml", grid("a-rather-long-name-for-it", 2, 2)))
    for args in (["ls"], ["trials"], ["runs", "--tree"], ["metrics", "last/0"]):
        lines = on_terminal(lab, *args).split("\r\n")
        assert len(lines) > 2 and all(len(line) <= WIDTH for line in lines), lines
    # What was found stands where a narrow terminal shows it.
    assert "best" in on_terminal(lab, "ls").split("\r\n")[0]
    # JSON is never cut.
    assert "a-rather-long-name-for-it" in on_terminal(lab, "ls", "-o", "json")


# Clears the screen, sets the title and the clipboard, turns text around; in two notations.
HOSTILE = "a\x1b[2J\x9b2J\x1b]0;title\x07\x1b]52;c;eA==\x07\u202eb\u2066c\x7f"


def steering(text):
    """Characters that steer a terminal, but for lines, tabs and colours."""
    text = re.sub(r"\x1b\[[0-9;]*m", "", text.replace("\r\n", "\n"))
    return {c for c in text if c not in "\n\t" and (
        unicodedata.category(c) == "Cc" or c in "\u202e\u2066")}


def hostile_text(lab):
    """Names and values of tags, output of trials, and words of the command line."""
    lab.write("say.py", f"print({HOSTILE!r}); print('\\x1b[31mred\\x1b[0m'); print('value=1')\n")
    sweep = grid("hostile", 2, 1, "python3 say.py {x}") + "tags: " + json.dumps(
        {"plain": "caf\u00e9", "key" + HOSTILE: "x", "value": HOSTILE, "lines": f"a\n{HOSTILE}"})
    lab.winnow("run", lab.write("sweep.yaml", sweep), env={"PYTHONIOENCODING": "utf-8"})
    for args in (["show", "last"], ["show", "last", "-o", "json"], ["show", "last", "-o", "csv"],
                 ["show", "last", "-o", "tsv"], ["export", "last"], ["runs", "--tree"],
                 ["explain", "last/0"], ["compare", "last/0", "last/1"], ["plan", "sweep.yaml"],
                 ["logs", "last"], ["logs", "last/0"]):
        equal(steering(on_terminal(lab, *args)), set(), args)
    assert "caf\u00e9" in on_terminal(lab, "show", "last")
    assert "\x1b[31mred" in on_terminal(lab, "logs", "last/0")
    equal(steering(lab.winnow("show", "last").out), set(), "a table in a file")
    equal(steering(lab.winnow("show", HOSTILE, status=None).err), set(), "an error")
    # Programs get what was written.
    equal(lab.winnow("logs", "last/0").out.splitlines()[0], HOSTILE)
    equal(lab.json("show", "last")["tags"]["value"], HOSTILE)


main(status_line, cut_tables, hostile_text)
