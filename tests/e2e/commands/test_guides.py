# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of docs/tutorial.md and the first `sh` block of each guide in docs/guides.
Arguments select pages by name: `test_guides.py tutorial python`.

A guide's block runs with `sh -e` in a directory that has the tutorial's train.py and sweep.yaml and
a link to the examples. These take effect if they precede the block:

    ```yaml title="flow.yaml"     the block is written to that file
    <!-- after: tutorial -->      the home contains the tutorial's finished sweep
    <!-- needs: Slurm -->         the block is not run
"""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from lab import OBSERVER, TIMEOUT_S, WINNOW, Lab, equal, main, repo, wait_for

DOCS = Path(repo("docs"))
FENCE = re.compile(r"^```(?P<language>\w*)(?P<info>[^\n]*)\n(?P<body>.*?)^```$", re.M | re.S)


def first_block(text, language):
    block = next((b for b in FENCE.finditer(text) if b["language"] == language), None)
    assert block, f"the page has no {language} block"
    return block


def signal_group(group, number):
    """Returns whether the process group exists."""
    try:
        os.killpg(group, number)
    except ProcessLookupError:
        return False
    return True


def shell(lab, script, program=WINNOW):
    """Runs the script in the lab's directory `work`, then ends its background processes."""
    env = {**lab.env, "HOME": lab.folder, "PYTHONDONTWRITEBYTECODE": "1",
           "PATH": f"{os.path.dirname(os.path.abspath(program))}:/usr/bin:/bin",
           "PYTHONPATH": repo("python")}
    del env["WINNOW_HOME"]  # the pages use the default, ./.winnow
    with open(lab.path("output"), "w") as output:
        process = subprocess.Popen(["sh", "-exc", script], cwd=lab.path("work"), env=env,
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                   start_new_session=True)
    try:
        status = process.wait(TIMEOUT_S)
    except subprocess.TimeoutExpired:
        status = "timeout"
    finally:
        signal_group(process.pid, signal.SIGTERM)
        with contextlib.suppress(AssertionError):
            wait_for("background processes to exit", lambda: not signal_group(process.pid, 0), 5)
        signal_group(process.pid, signal.SIGKILL)
        process.wait()
    assert status == 0, f"exit status {status}:\n" + "\n".join(
        "    " + line for line in lab.lines("output")[-60:])


class Tutorial:
    """Follows the tutorial once, and only as far as the selected pages need."""

    def __init__(self):
        self.text = (DOCS / "tutorial.md").read_text(encoding="utf-8")
        # `winnow ui` runs until it is interrupted.
        self.commands = re.findall(r"^(?:\$ |\| `)(winnow (?!ui)[^`\n]+)", FENCE.sub(
            lambda b: re.sub(r"(?m)^", "$ ", b["body"]) if b["language"] == "sh" else b["body"],
            self.text), re.M)
        self.done = 0
        self.lab = Lab()
        # The script sleeps only so that the reader has time to interrupt the sweep.
        script = first_block(self.text, "python")["body"]
        self.lab.write("work/train.py", script.replace("sleep(0.1)", "sleep(0.01)"))
        self.lab.write("work/sweep.yaml", first_block(self.text, "yaml")["body"])

    def copy_to(self, lab, finished):
        while finished and not any(c.startswith("winnow run") for c in self.commands[:self.done]):
            shell(self.lab, self.commands[self.done], OBSERVER)
            self.done += 1
        shutil.copytree(self.lab.path("work"), lab.path("work"),
                        ignore=None if finished else shutil.ignore_patterns(".winnow"))
        lab.home = lab.env["WINNOW_HOME"] = lab.path("work", ".winnow")


def check_tutorial(lab, tutorial):
    tutorial.copy_to(lab, finished=True)
    shell(lab, "\n".join(tutorial.commands[tutorial.done:]), OBSERVER)
    equal(len(lab.json("trials", "last")), 80, "trials of the extended sweep")
    equal(json.loads(lab.read("work/out/winnow-files/model.json"))["activation"], "relu")


def check_guide(lab, tutorial, name):
    text = (DOCS / "guides" / f"{name}.md").read_text(encoding="utf-8")
    example = first_block(text, "sh")
    before = text[:example.start()]
    if needs := re.search(r"^<!-- needs: (.+) -->$", before, re.M):
        print(f"the example of {name} was not run: it needs {needs[1]}")
        return
    tutorial.copy_to(lab, finished="<!-- after: tutorial -->" in before)
    os.symlink(repo("examples"), lab.path("work", "examples"))
    for block in FENCE.finditer(before):
        if title := re.search(r'title="([^"]+)"', block["info"]):
            lab.write(os.path.join("work", title[1]), block["body"])
    shell(lab, example["body"])


def page_test(tutorial, name):
    def test(lab):
        if name == "tutorial":
            check_tutorial(lab, tutorial)
        else:
            check_guide(lab, tutorial, name)
    test.__name__ = name
    return test


if __name__ == "__main__":
    names = sys.argv[1:] or ["tutorial", *sorted(p.stem for p in DOCS.glob("guides/*.md"))]
    shared = Tutorial()
    main(*(page_test(shared, name) for name in names))
