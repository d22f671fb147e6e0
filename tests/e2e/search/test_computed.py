# SPDX-License-Identifier: Apache-2.0
"""Computed parameters reach programs, the store, a matrix's cells and later sweeps."""

import json

from lab import equal, main

FILE = """sweep: 1
name: {name}
command: [sh, -c, 'echo loss=$(({{alpha}} + WINNOW_PARAM_ALPHA))']
objective: {{metric: loss}}
search: {{sampler: grid}}
{more}
"""


def results(lab, sweep):
    return sorted((trial["params"]["rank"], trial["params"]["alpha"], trial["value"])
                  for trial in lab.json("trials", sweep))


def passed_stored_and_edited(lab):
    space = "space: {alpha: {value: 2 * rank}, rank: {int: [1, 3]}}"
    lab.winnow("run", lab.write("s.yaml", FILE.format(name="s", more=space)))
    before = [(1, 2, 4), (2, 4, 8), (3, 6, 12)]
    equal(results(lab, "s"), before)
    lab.winnow("edit", "s", "--set", "space.alpha.value=rank ** 2")
    lab.winnow("resume", "s")
    equal(results(lab, "s"), sorted(before + [(1, 1, 2), (3, 9, 18)]), "rank 2 is not run again")
    lab.check_replay()


def computed_from_a_matrix(lab):
    more = "matrix: {base: [2, 3]}\nspace: {rank: {int: [2, 3]}, alpha: {value: base ** rank}}"
    lab.winnow("run", lab.write("m.yaml", FILE.format(name="m", more=more)))
    unread = FILE.format(name="n", more=more).replace("WINNOW_PARAM_ALPHA", "1")
    assert "not passed" not in lab.winnow("plan", lab.write("n.yaml", unread)).err
    equal(results(lab, "m.3"), [(2, 9, 18), (3, 27, 54)])


def written_to_a_config_file(lab):
    lab.write("c.json", json.dumps({"width": 1}))
    lab.winnow("run", lab.write("c.yaml", """sweep: 1
name: c
command: [sh, -c, 'tr -dc 0-9 <{config} | sed s/^/loss=/; echo']
config: c.json
objective: {metric: loss}
budget: {trials: 1}
space: {k: {int: [5, 5]}, width: {value: 2 ** k}}
"""))
    equal([trial["value"] for trial in lab.json("trials", "c")], [32])


main(passed_stored_and_edited, computed_from_a_matrix, written_to_a_config_file)
