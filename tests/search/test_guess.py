# SPDX-License-Identifier: Apache-2.0
"""`guess` of parameters in the sweep file."""

from lab import main


def sweep(space, more=""):
    return f"""sweep: 1
name: g
project: {{package: false}}
command: [sh, -c, "echo loss=1"]
objective: {{metric: loss, goal: min}}
space:
{space}
{more}
"""


def invalid_guesses_are_refused(lab):
    for param, says in (("{float: [0, 1], guess: 2}", "'x' must lie in [0, 1], not 2"),
                        ("{int: [0, 9], guess: 2.5}", "'x' must be an integer"),
                        ("{int: [0, 9], step: 3, guess: 4}", "nearest is 3"),
                        ("{choice: [adam, sgd], guess: adan}", "did you mean 'adam'?")):
        lab.write("s.yaml", sweep(f"  x: {param}", "budget: {trials: 3}"))
        lab.fails("plan", "s.yaml", says=["s.yaml:7:", "invalid guess", says])


main(invalid_guesses_are_refused)
