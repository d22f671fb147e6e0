# SPDX-License-Identifier: Apache-2.0
"""A job whose `before` commands fail starts no agent, and its log ends with the error."""

import os
import subprocess

from lab import equal, main

FILES = {"quiet.sh": "false\nls missing 2>/dev/null\n[ -e missing ] && echo found\n",
         "broken.sh": "echo 'no such module' >&2\nreturn 4\n",
         "site": '#!/bin/sh\nprintf "%s\\n" "$WINNOW_BEFORE"\n'}
CONDA = "conda() { false; printf 'no environment\\n\\nsee the list\\n' >&2; return $1; }\n"
WORKING = ["true", "[ -e missing ] && echo found",
           "echo a\n[ -e missing ] && echo found\necho b",
           "command -v missing && missing", ". ./quiet.sh", "ls missing || true",
           "if ls missing; then\n:\nelse\necho no\nfi", CONDA + "conda 0",
           "set -eu\necho a\nset +e # b",
           "set -x\n[ -e missing ] && echo found", "cat <<END\ntext\nEND", "export PATH=/missing"]
# The commands, and a part of the log's last line.
FAILING = [("source missing/activate\ntrue", "missing/activate: No such file"),
           ("echo a; false; echo b", "before: 'false' failed with status 1"),
           ("echo a\n" + CONDA + "conda 3\ntrue",
            "before: 'conda 3' failed with status 3: no environment see the list"),
           (". ./broken.sh\ntrue", "status 4: no such module"),
           ("cd missing && true\ntrue", "'cd missing' failed"),
           ("false || true\ncd missing && true", "'cd missing' failed")]


def last_line(lab, shell, before):
    """Of the log of a job that would start its agent after these commands."""
    script = lab.winnow("pool", "add", lab.path("site"), "--dry-run", "--before", before).out
    lab.write("job", script + "\nfalse\necho agent\n")
    with open(lab.path("log"), "w") as log:
        done = subprocess.run([shell, "job"], stdout=log, stderr=log, cwd=lab.folder,
                              env={**lab.env, "LC_ALL": "C"})
    return done.returncode, lab.lines("log")[-1]


def setup_commands(lab):
    for name, text in FILES.items():
        os.chmod(lab.write(name, text), 0o755)
    for before in WORKING:
        equal(last_line(lab, "bash", before), (0, "agent"), before)
    for before, error in FAILING:
        status, line = last_line(lab, "bash", before)
        assert status != 0 and error in line, (before, status, line)
    equal(last_line(lab, "sh", "[ -e missing ] && echo found"), (0, "agent"))
    assert "failed with status 127" in last_line(lab, "sh", "missing")[1]


main(setup_commands)
