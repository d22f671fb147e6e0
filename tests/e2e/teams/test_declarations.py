# SPDX-License-Identifier: Apache-2.0
"""A verb, endpoint or route that declares no permission does not compile."""

import json
import os
import re
import shlex
import subprocess

from lab import main, repo

# (the file that is compiled, the file with the table, a row, that row without a declaration)
ROWS = [
    ("coordinator/requests/verbs.c", "core/requests.def",
     r"(REQUEST\(ping, on_ping, NULL,) \w+, \w+,", r"\1"),
    ("coordinator/requests/verbs.c", "core/requests.def", r"(QUERY\(ls,) \w+,", r"\1"),
    ("core/tracking/endpoint_table.c", "core/tracking/endpoints.def",
     r"(ENDPOINT\(RUN_CREATE,[^(]*)MAY\(\w+, \w+\),", r"\1"),
    ("coordinator/http/routes.c", "coordinator/http/routes.c",
     r'(ROUTE\("/metrics", \w+), \w+\)', r"\1)"),
]


def compile_with(lab, command, source, table, text):
    """Without warnings, so that the result does not depend on -Werror."""
    overlay = lab.write(f"overlay/{table}", text)
    words = shlex.split(command["command"])
    flags = [word for i, word in enumerate(words)
             if word.startswith(("-I", "-D", "-std", "-isystem")) or words[i - 1] == "-isystem"]
    result = subprocess.run(
        ["cc", "-fsyntax-only", "-w", "-I", lab.path("overlay"), *flags,
         overlay if source == table else repo(source)],
        cwd=command["directory"], capture_output=True, text=True)
    os.remove(overlay)
    return result


def undeclared_operations_do_not_compile(lab):
    build = os.path.dirname(os.environ["WINNOW_UNDER_TEST"])
    with open(os.path.join(build, "compile_commands.json")) as f:
        commands = json.load(f)
    for source, table, row, undeclared in ROWS:
        command = next(c for c in commands if c["file"].endswith("/" + source))
        with open(repo(table)) as f:
            text = f.read()
        changed, count = re.subn(row, undeclared, text)
        assert count == 1, f"{table} has {count} rows like {row}"
        unchanged = compile_with(lab, command, source, table, text)
        assert unchanged.returncode == 0, unchanged.stderr
        assert compile_with(lab, command, source, table, changed).returncode != 0, table


main(undeclared_operations_do_not_compile)
