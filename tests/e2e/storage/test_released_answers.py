# SPDX-License-Identifier: Apache-2.0
"""A stored home of each release still gives the JSON and CSV that users' scripts read. Added
fields, and columns at the end, pass. See tests/fixtures/releases/README.md."""

import json
import os
import shlex
import shutil
import sys

from lab import main, repo

sys.path.insert(0, repo("tests", "compat"))
from compare import differences, parse_json, parse_table  # noqa: E402


def in_formats(*commands):
    return [f"{command} -o {form}" for command in commands for form in ("json", "csv")]


def about_sweep(name):
    return [*in_formats("ls", "runs", f"trials {name}", f"best {name} -k 2"),
            f"show {name} -o json", f"export {name} --format jsonl",
            f"export {name} --format csv", f"export {name} --points --format csv",
            "export --format csv"]


ABOUT_MODELS = [*in_formats("models", "models versions", "models log"),
                "models show line/2 -o json"]

# The release, its store in tests/fixtures, and the commands.
HOMES = {
    "f4df69c": ("stores/valid/v6-cut.db", about_sweep("cut")),
    "b2170098": ("stores/valid/v7-cut.db", about_sweep("cut")),
    "adf0e44d": ("releases/adf0e44d.db", about_sweep("grid") + ABOUT_MODELS),
    "f5008f42": ("releases/f5008f42.db", about_sweep("grid") + ABOUT_MODELS),
    "0.7.0": ("releases/0.7.0.db", about_sweep("grid") + ABOUT_MODELS),
    "0.8.0": ("releases/0.8.0.db", about_sweep("grid") + ABOUT_MODELS),
}


def answers_file(release):
    return repo("tests", "fixtures", "releases", f"{release}.txt")


def ask(lab, release):
    store, commands = HOMES[release]
    home = lab.path(release)
    os.mkdir(home)
    shutil.copy(repo("tests", "fixtures", store), os.path.join(home, "store.db"))
    return {command: lab.winnow(*shlex.split(command), "--home", home).out for command in commands}


def stored_answers(release):
    with open(answers_file(release)) as file:
        sections = ("\n" + file.read()).split("\n$ winnow ")[1:]
    return dict(section.split("\n", 1) for section in sections)


def parse(command, text):
    # The migration appends this former default to the stored file.
    text = text.replace("spelling: canonical\\n", "")
    return parse_table(text) if command.endswith("csv") else parse_json(text)


def same_answers(lab):
    found = []
    for release in HOMES:
        stored, given = stored_answers(release), ask(lab, release)
        assert list(stored) == list(given), f"{release}.txt has other commands than HOMES"
        found += [f"{release}: {command}: {path}: {detail}" for command in stored
                  for path, detail in differences(parse(command, stored[command]),
                                                  parse(command, given[command]))]
    assert not found, "\n".join(["answers have changed:", *dict.fromkeys(found)])


def record(lab):
    for release in sys.argv[2:]:
        answers = ask(lab, release)
        with open(answers_file(release), "w") as file:
            for command, text in answers.items():
                if command.endswith("json"):  # indented, it would fill thousands of lines
                    text = json.dumps(json.loads(text), separators=(",", ":")) + "\n"
                file.write(f"$ winnow {command}\n{text}")


main(record if sys.argv[1:2] == ["--record"] else same_answers)
