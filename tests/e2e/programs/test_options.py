# SPDX-License-Identifier: Apache-2.0
"""Every option of every command has an effect, or is reported.

The commands and their options are read from `--help`, so a new option fails this test until it
has an entry in option_table.py.

    test_options.py [TEXT]      check only the entries whose command line contains TEXT"""

import re
import sys

from lab import equal, main
from option_checks import World, help_with_subcommands
from option_table import ENTRIES

# Command lines with an option that cannot apply, and the start of the warning.
WARNINGS = [
    ("run g.yaml --http none --partition a --time 1h",
     "--partition and --time have no effect without --pool"),
    ("run g.yaml --http none --listen tcp://127.0.0.1:*", "--listen has no effect without a pool"),
    ("run g.yaml --set pools=slurm --gpus 1 --listen tcp://127.0.0.1:* --http <taken>",
     "--gpus has no effect with a pool; to request that for each trial, use "
     "--set run.resources.gpus=1"),
    ("plan g.yaml --http <taken>", "--http has no effect without --try"),
    ("plan g.yaml --try --http none --seeds 2", "--seeds has no effect with --try"),
    ("plan g.yaml --try --http none --home h", "--home has no effect with --try"),
    ("plan g.yaml --simulate curves.csv --seeds 1 --home h",
     "--home has no effect with --simulate"),
    ("plan g.yaml --set name=a --set name=b", "--set name is given more than once"),
    ("trials g -n 1 -n 2", "--limit is given more than once"),
    ("trials g --all-metrics --columns x", "--all-metrics has no effect with --columns"),
    ("ls --key k", "--key has no effect without --connect"),
    ("resume one --http none -o json", "--output has no effect when resume runs the sweep itself"),
    ("best two --prefer 'value < 25' -k 2", "--top has no effect with --prefer"),
    ("best two --expected", "--expected has no effect here"),
    ("importance study lr --fast", "--fast has no effect on the effect of a parameter"),
    ("runs --tree --depth 1 -o json", "--depth has no effect on JSON"),
    ("compare g/0 g/2 --metric other -o csv", "--metric has no effect on single runs"),
    ("plot timeline study --metric loss", "--metric has no effect on this kind of plot"),
    ("artifacts g/0 --to out -o json", "--output has no effect with --to"),
    ("artifacts g/1 --to out", "'g/1' has no artifacts"),
    ("project g --to out -o json", "--output has no effect with --to"),
    ("import --mlflow mlruns --home other --related", "--related has no effect with --mlflow"),
    ("import g --mlflow mlruns --home other", "the argument 'g' has no effect with --mlflow"),
    ("models show m/1 -n 1", "--limit has no effect on a single version"),
    ("pool add slurm --dry-run --time 1h --set time=2h", "--time has no effect with --set time"),
]
# The same while a coordinator is running.
STARTED = "no effect because another process runs the trials"
CLUSTER_WARNINGS = [
    ("ls --connect <endpoint> --home h", "--home has no effect with --connect"),
    ("resume one --slots 2 --cache c", f"--slots and --cache have {STARTED}"),
    ("reproduce g/0 --gpus 0", f"--gpus has {STARTED}"),
    ("confirm g -k 1 --repeats 2 --http <taken>", f"--http has {STARTED}"),
    ("score ./model rows.csv --memory 1GiB", f"--memory has {STARTED}"),
    ("pool --max-jobs 2 --dry-run", "--max-jobs has no effect except with `pool add`"),
]


def options_in_help(lab):
    found = set()
    for command in re.findall(r"^  ([a-z-]+) ", lab.winnow("help", "--all").out, re.M):
        text = help_with_subcommands(lab, command)
        listed = re.findall(r"(?:^  (?:-\w, )?|\[)(--[a-z-]+)", text, re.M)
        found |= {(command, name) for name in listed if name != "--help"}
    return found


def every_option_has_an_entry(lab):
    options = options_in_help(lab)
    assert len(options) > 300, "the help pages have changed their layout"
    entries = {(entry.command, option) for entry in ENTRIES for option in entry.options}
    equal(sorted(options - entries), [], "options without an entry in option_table.py")


def check_entries(world):
    failed = []
    for entry in ENTRIES:
        try:
            if "".join(sys.argv[1:]) in entry.line:
                entry.check(world)
        except AssertionError as error:
            print(f"FAILED {entry.line}\n{error}", file=sys.stderr)
            failed.append(entry.line)
    equal(failed, [], "entries")


def check_warning(world, line, warning, env=None):
    output = world.run(line, env)
    assert f"winnow: {warning}" in output, f"{line}\n{output}"
    assert output.endswith("exit 0\n") or "in use" in output, f"{line}\n{output}"


def check_warnings(world):
    for line, warning in WARNINGS:
        world.reset()
        check_warning(world, line, warning)
    world.reset()
    with world.cluster(""), world.serving("agent --connect <endpoint> --lead-time 9s",
                                          "connected to") as agent:
        assert "--lead-time has no effect without --time" in agent.err(), agent.err()
        for line, warning in CLUSTER_WARNINGS:
            check_warning(world, line, warning)
        check_warning(world, "ls --home h", "--home has no effect while WINNOW_CONNECT is set",
                      env={"WINNOW_CONNECT": world.names["endpoint"]})
        world.lab.fails("pool", "remove", "p", "--dry-run", says="nothing was changed")
        assert "no effect" not in world.run("resume one --http none -o table -q --detach")


def options_apply_or_are_reported(lab):
    world = World(lab)
    check_entries(world)
    check_warnings(world)
    lab.spoiled = True  # other tests replay such sweeps


main(every_option_has_an_entry, options_apply_or_are_reported)
