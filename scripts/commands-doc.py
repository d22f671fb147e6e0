#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the part of docs/commands.md that the program itself knows, or with --write
puts it there: scripts/commands-doc.py build/winnow [--write]"""

import os
import re
import subprocess
import sys
import textwrap
from collections import Counter

MARK = "<!-- from here on written by scripts/commands-doc.py -->\n"
SHARED_OPTIONS = r"^  (--home|--connect|--key|-h, --help|-o, --output FORMAT) .*\n"
# An option that is described in one line; the group is its long name.
OPTION = re.compile(r"^  (?:-\w, )?(--[a-z-]+) .*\n(?!   )", re.M)
OPTION_GROUP = re.compile(r"^(?:[\w ]+ )?options:\n(?:  .*\n)+", re.M)
COMMON_MIN_USES = 5
NAMING_PARAGRAPH = re.compile(r"^A sweep is specified by (?:.+\n)+\n", re.M)


def ask(program: str, *args: str) -> str:
    return subprocess.run([program, *args], check=True, capture_output=True, text=True).stdout


def subcommand_page(program: str, verb: str, name: str) -> str:
    """Without the summary and the shared options, which the command's page has."""
    usage, _, rest = ask(program, verb, name, "--help").split("\n\n", 2)
    text = f"{usage}\n\n" + re.sub(SHARED_OPTIONS, "", rest, flags=re.M)
    return re.sub(r"\noptions:\n(?! )", "", text)


def command_pages(program: str, verb: str) -> list[str]:
    """The command's help, then that of all its subcommands, if it has any."""
    text = ask(program, verb, "--help")
    listed = text.partition("\nsubcommands (")[2].partition("\n\n")[0]
    subpages = [subcommand_page(program, verb, name)
                for name in re.findall(r"^  ([a-z-]+) ", listed, re.M)]
    return [text, "\n".join(subpages)] if subpages else [text]


def common_options(text: str) -> dict[str, str]:
    """Much-repeated lines by option. Only its commonest, so that a name has one meaning."""
    uses = Counter((match[1], match[0]) for match in OPTION.finditer(text))
    common: dict[str, str] = {}
    for (name, line), count in uses.most_common():
        if count >= COMMON_MIN_USES:
            common.setdefault(name, line)
    return common


def shorten_group(group: str, common: dict[str, str]) -> str:
    """Moves the names of a group's common options into its heading."""
    heading, lines = group.split("\n", 1)
    names = [match[1] for match in OPTION.finditer(lines) if common.get(match[1]) == match[0]]
    for name in names:
        lines = lines.replace(common[name], "")
    heading = textwrap.fill(f"{heading} {', '.join(names)}", 96, subsequent_indent="    ",
                            break_on_hyphens=False)
    return f"{heading}\n{lines}"


def block(text: str) -> str:
    return f"\n```text\n{text}```\n"


def pages(program: str) -> str:
    verbs = re.findall(r"^  ([a-z-]+) ", ask(program, "help", "--all"), re.M)
    text = "".join(f"\n## {verb}\n" + "".join(map(block, command_pages(program, verb)))
                   for verb in verbs)
    common = common_options(text)
    options = "".join(common[name] for name in sorted(common))
    naming = NAMING_PARAGRAPH.findall(text)[0]
    text = OPTION_GROUP.sub(lambda match: shorten_group(match[0], common), text)
    return (f"{MARK}\n## Naming sweeps and runs\n\n{naming}## Common options\n{block(options)}"
            + text.replace(naming, ""))


def main() -> None:
    program = os.path.abspath(sys.argv[1])
    path = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "docs",
                        "commands.md")
    if sys.argv[2:] != ["--write"]:
        sys.stdout.write(pages(program))
        return
    with open(path) as f:
        head = f.read().split(MARK)[0]
    with open(path, "w") as f:
        f.write(head + pages(program))


main()
