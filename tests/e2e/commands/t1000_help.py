# SPDX-License-Identifier: Apache-2.0
"""Overview, --help of every verb, and errors of the command line."""

import re

from lab import equal, main

VERBS = """
init convert run optuna plan coordinator agent submit ask-tell pause resume stop agents drain
pool edit enqueue import retry exclude ls show top trials best plot importance failures runs
artifacts metrics models table compare lineage export ui report logs explain project replay
reproduce confirm log serve score suggest should-stop rm gc backup move-home offload keygen
invite doctor chaos version users groups tokens grant revoke grants whoami audit webhooks
docs schema continue
""".split()
SUBCOMMANDS = {
    "models": """ls show versions add alias tag describe stage check importance drift image protect
    unprotect protections request approve reject withdraw requests rename rm log""",
    "pool": "add stop start remove",
    "users": "ls add set rm",
    "groups": "ls add rm-user rm",
    "tokens": "ls create expire revoke",
    "webhooks": "ls add rm skip",
}
# A command line, an option that its help lists, and one that it does not.
OWN_OPTIONS = [
    ("models", "--filter", "--data"),
    ("models check", "--against", "--seed"),
    ("models --message text add m", "--message", "--filter"),
    ("models frobnicate", "--filter", "--data"),
    ("pool add", "--partition", "--output"),
    ("pool stop", "--home", "--partition"),
    ("users set", "--admin", "--for"),
]


def overview(lab):
    for args in ([], ["--help"], ["-h"], ["help"]):
        text = lab.winnow(*args).out
        assert len(text.splitlines()) <= 30 and max(map(len, text.splitlines())) <= 80, text
        equal(set(VERBS) - set(text.split()), set(), "commands that the overview lacks")
    listed = re.findall(r"^  ([a-z-]+) ", lab.winnow("help", "--all").out, re.M)
    equal(sorted(listed), sorted(VERBS), "verbs of the overview")


def help_of_each(lab):
    for verb in VERBS:
        text = lab.winnow(verb, "--help").out
        assert f"winnow {verb}" in text, text
        if verb not in ("log", "suggest", "should-stop"):
            assert text.startswith("usage: ") and "--help" in text, text
            assert "example:" in text, text
            for line in text.splitlines():
                assert len(line) <= 100, line


def help_of_subcommands(lab):
    for verb, names in SUBCOMMANDS.items():
        listed = lab.winnow(verb, "--help").out.partition("\nsubcommands (")[2].split("\n\n")[0]
        equal(re.findall(r"^  ([a-z-]+) ", listed, re.M), names.split(), f"subcommands of {verb}")
        for name in names.split():
            text = lab.winnow(verb, name, "--help").out
            assert text.startswith(f"usage: winnow {verb} {name} "), text
            assert max(map(len, text.splitlines())) <= 100, text
            equal(lab.winnow("help", verb, name).out, text, f"help {verb} {name}")
    for line, own, other in OWN_OPTIONS:
        text = lab.winnow(*line.split(), "--help").out
        assert f" {own} " in text and f" {other} " not in text, text


def groups_of_options(lab):
    text = lab.winnow("run", "--help").out
    order = ["options:", "--slots", "background options:", "--detach", "pool options:", "--pool"]
    lines = [line.strip() if line.endswith(":") else line[2:].split(" ")[0]
             for line in text.splitlines()]
    equal([line for line in lines if line in order], order, "headings and options of run")


def wrong_verbs(lab):
    lab.fails("tirals", says=["unknown command 'tirals'", "did you mean 'trials'?"])
    lab.fails("sumbit", says="did you mean 'submit'?")
    lab.fails("frobnicate", says=["unknown command 'frobnicate'", "winnow --help"])
    lab.fails("help", "bset", says="did you mean 'best'?")
    lab.fails("pool", "strat", says="pool: unknown subcommand 'strat'")
    lab.fails("tokens", "crate", says="did you mean 'create'?")
    lab.fails("webhooks", "frobnicate", says="see winnow webhooks --help")
    lab.fails("webhooks", "add", "ci", says="expected: winnow webhooks add NAME URL")
    lab.fails("webhooks", "--model", "m", says="webhooks ls does not accept --model")


def wrong_options(lab):
    lab.fails("trials", "--stat=failed", "--ouptut", "json",
              says=["unknown option '--ouptut'", "did you mean '--output'?"])
    lab.fails("ls", "--frobnicate", says=["unknown option '--frobnicate'", "ls --help"])
    lab.fails("ls", "-z", says="unknown option '-z'")
    lab.fails("ls", "--home", says=["'--home' needs a value", "--home DIR"])
    lab.fails("runs", "--tree=yes", says="'--tree' takes no value")
    lab.fails("ls", "extra", says="unexpected argument 'extra'")
    lab.fails("run", says=["run: expected FILE"])
    lab.fails("metrics", "a", "b", "c", says="unexpected argument 'c'")
    lab.fails("ls", "-o", "jsn", says=["'jsn'", "did you mean 'json'?"])
    lab.fails("trials", "--state", "finishd", says="did you mean 'finished'?")
    lab.fails("trials", "--limit", "many", says="an integer")
    lab.fails("run", "x.yaml", "--slots", "0", says="an integer of at least 1")
    lab.fails("coordinator", "--lease", "30", says=["--lease is '30'", "unit"])
    lab.fails("agent", says="--connect is missing")
    lab.fails("agent", "--connect", "tcp://127.0.0.1:1", "--gpus", "0,x", says="--gpus")


def nothing_there(lab):
    for verb in (["ls"], ["show", "last"], ["trials"], ["best"], ["runs"], ["plot", "history"],
                 ["metrics", "last/0"], ["logs", "last/0"], ["pause", "last"],
                 ["resume", "last"], ["stop", "last"]):
        lab.fails(*verb, says=["no winnow home at", lab.home])


main(overview, help_of_each, help_of_subcommands, groups_of_options, wrong_verbs, wrong_options,
     nothing_there)
