# SPDX-License-Identifier: Apache-2.0
"""`winnow suggest`, `log state` and advisory pruning in trials, and their ask-tell requests."""

import json
import os

from lab import equal, main, wait_for
from study import ask_tell, client

LR = {"float": [1e-5, 1], "scale": "log"}


def write_sweep(lab, script, more, space="open", name="s"):
    lab.write(f"{name}.sh", script)
    return lab.write(f"{name}.yaml", f"""sweep: 1
name: {name}
project: {{package: false}}
command: [sh, {name}.sh]
objective: {{metric: loss, goal: min}}
space: {space}
{more}
""")


def run(lab, file, status=0):
    result = lab.winnow("run", file, "--slots", "1", "--http", "none", status=status)
    return sorted(lab.json("trials", "last"), key=lambda t: t["number"]), result


def random_search(trials):
    return f"search: {{sampler: random, seed: 7}}\nbudget: {{trials: {trials}}}\n"


def draws_as_random_and_repeats_in_retries(lab):
    specs = {"lr": LR, "n": {"int": [2, 64], "step": 2}, "act": {"choice": ["a b", None, 1.0]}}
    asks = " ".join(f"$(winnow suggest {name} '{json.dumps(spec)}' -o json)"
                    for name, spec in specs.items())
    script = f"""values="{asks}"
n=$(winnow suggest n '{{int: [2, 64], step: 2}}')
echo "$values $(winnow suggest below "{{int: [1, $n]}}")" >> seen.$WINNOW_TRIAL
[ $WINNOW_ATTEMPT = 2 ] && echo loss=$n
"""
    trials, _ = run(lab, write_sweep(lab, script, random_search(4) + "run: {retry: {failed: 1}}"))
    closed = write_sweep(lab, "", random_search(4), json.dumps(specs), "closed")
    expected, _ = ask_tell(lab, closed, [{"ask": True}] * 4)
    equal(len(trials), 4)
    for trial, asked in zip(trials, expected):
        below = trial["params"].pop("below")
        equal(trial["params"], asked["params"])
        assert 1 <= below <= trial["params"]["n"], trial
        first, second = lab.lines(f"seen.{trial['number']}")
        equal(first, second)
        assert first.endswith(f" {below}"), first


def prints_as_typed_and_rejects_changes(lab):
    script = """ask() { winnow suggest "$@" >> out 2>&1; echo $? >> out; }
ask a '{choice: [1e-3]}'
ask b '{float: [2, 2]}' -o json
ask c '{int: [3, 4], step: 5}'
ask d '{choice: ["007", x]}' --value 007 -o json
ask e '{int: [1, 5]}' --value=9
ask f '{"choice": ["\\ud83d\\ude00"]}'
ask c '{int: [10, 20]}'
ask a '{int: [1, 2]}'
ask b '{float: [2, 2], scale: log}'
ask d '{choice: [x]}'
ask 'a b' '{int: [1, 2]}'
ask g '{int: [2, 1]}'
ask g '{choice: [x]}' --value y
ask g '{int: [1,'
echo loss=1
"""
    (trial,), result = run(lab, write_sweep(lab, script, random_search(1)))
    lines = lab.lines("out")
    equal(lines[1::2], ["0"] * 7 + ["1"] * 7)
    equal(lines[0:14:2], ["1e-3", "2.0", "3", '"007"', "9", "\U0001F600", "3"])
    causes = ["cannot become an int", "linear scale", "other choices", "invalid parameter name",
              "above its upper bound", "no choice 'y'", "cannot parse the range of 'g'"]
    for line, cause in zip(lines[14::2], causes):
        assert cause in line, line
    equal(trial["params"], {"a": 0.001, "b": 2.0, "c": 3, "d": "007", "e": 9, "f": "\U0001F600"})
    assert "'c' keeps the value 3" in result.err, result
    lab.fails("suggest", "a", "{int: [1, 2]}", says="not inside a trial")


def closed_sweeps_return_declared_values(lab):
    script = """winnow suggest lr '{float: [1e-5, 1]}' >> out
winnow suggest other '{int: [1, 2]}' 2>> out || echo loss=1
"""
    trials, _ = run(lab, write_sweep(lab, script, "search: {sampler: grid}",
                                     "{lr: {choice: [1e-3]}}"))
    equal([t["params"] for t in trials], [{"lr": 0.001}])
    value, error = lab.lines("out")
    equal(value, "1e-3")
    assert "no parameter 'other'" in error and "open: true" in error, error


def programs_prune_themselves(lab):
    script = """trap 'touch signalled' TERM
step() { winnow log metric loss $1 --step $2; }
case $WINNOW_TRIAL in
0) step 1 1; winnow should-stop && exit 9; step 1 2 ;;
1) step 9 1; winnow should-stop || exit 9 ;;
2) step 9 1; winnow should-stop || exit 9; step 8 2; winnow should-stop ;;
3) step 9 1; winnow should-stop || exit 9; winnow log state finished ;;
4) step 9 1; step 7 2 ;;
5) winnow log state pruned ;;
6) winnow log state pruned; exit 3 ;;
7) step 9 3; winnow should-stop || exit 9; step 2 4; winnow should-stop && exit 9 ;;
esac
exit 0
"""
    more = ("search: {sampler: random}\nbudget: {trials: 8, count: all}\n"
            "stop: {pruner: threshold, upper: 5, advisory: true}\nrun: {retry: {failed: 0}}")
    trials, _ = run(lab, write_sweep(lab, script, more, "{x: {float: [0, 1]}}"), status=None)
    equal([(t["state"], t.get("value")) for t in trials],
          [("finished", 1), ("pruned", 9), ("finished", 8), ("finished", 9), ("finished", 7),
           ("pruned", None), ("failed", None), ("finished", 2)])
    assert not os.path.exists(lab.path("signalled"))


def values_arrive_after_the_agent_was_cut_off(lab):
    script = """touch started
until [ -e go ]; do sleep 0.05; done
x=$(winnow suggest x '{float: [0, 1]}')
winnow log metric loss $x
winnow should-stop || echo $x > seen
"""
    more = random_search(1) + "stop: {pruner: median, advisory: true}"
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "1")
    lab.winnow("submit", write_sweep(lab, script, more))
    wait_for("the trial", lambda: os.path.exists(lab.path("started")))
    coordinator.kill()
    lab.write("go", "")
    x = float(wait_for("its value", lambda: lab.lines("seen"))[0])
    agent.kill()
    lab.coordinator(endpoint)
    lab.agent(endpoint, "a", "--slots", "1")
    wait_for("the end", lambda: lab.state() == "finished")
    equal([(t["params"], t["value"]) for t in lab.json("trials", "last")], [({"x": x}, x)])


def narrower_ranges_stay_uniform(lab):
    """Half of the assigned values do not fit. Redrawing from their stream would put three
    quarters of all values into the upper half."""
    file = write_sweep(lab, "", random_search(200) + "open: true", "{x: {float: [0, 2]}}")
    requests = []
    for number in range(200):
        requests += [{"ask": True}, {"suggest": number, "name": "x", "spec": {"float": [0, 1]}},
                     {"tell": number, "value": 1}]
    responses, _ = ask_tell(lab, file, requests)
    pairs = [(a["params"]["x"], s["value"]) for a, s in zip(responses[::3], responses[1::3])]
    assert all(0 <= got <= 1 and (assigned > 1 or got == assigned) for assigned, got in pairs)
    assert 80 <= sum(got > 0.5 for _, got in pairs) <= 120


def released_trials_are_asked_again(lab):
    file = write_sweep(lab, "", random_search(2) + "run: {retry: {lost: 0}}")
    with client(lab, file) as call:
        call(ask=True)
        lr = call(suggest=0, name="lr", spec=LR)
        equal(call(suggest=0, name="none", spec={"choice": [1.0, None]}, value=None),
              {"value": None})
        assert "requires" in call(suggest=0, name="lr")["error"]
        equal(call(release=0), {"ok": True})
        assert "not open" in call(release=0)["error"]
        equal(call(ask=True)["trial"], 0)
        equal(call(suggest=0, name="lr", spec=LR), lr)
        equal(call(info=True)["space"]["lr"], LR)
    equal(lab.counts()["running"], 0)
    with client(lab, file) as call:
        equal(call(ask=True)["trial"], 0)
        equal(call(suggest=0, name="lr", spec=LR), lr)
        assert "not a string" in call(tell=0, value=1, tags={"k": 1})["error"]
        equal(call(tell=0, state="failed", cause="bad\ninput", tags={"k": "v"}), {"ok": True})
    (trial,) = lab.json("trials", "last")
    equal((trial["state"], trial["cause"]), ("failed", "bad input"))
    equal(len(lab.json("runs", "--filter", "tags.k = 'v'")), 1)


main(draws_as_random_and_repeats_in_retries, prints_as_typed_and_rejects_changes,
     closed_sweeps_return_declared_values, programs_prune_themselves,
     values_arrive_after_the_agent_was_cut_off, narrower_ranges_stay_uniform,
     released_trials_are_asked_again)
