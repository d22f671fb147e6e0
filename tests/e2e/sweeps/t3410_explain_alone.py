# SPDX-License-Identifier: Apache-2.0
"""`winnow explain` without a coordinator, which reads a few trials or none: it says the same of
the sweep as a coordinator, for each trial too, and knows the place in the queue."""

from lab import Lab, equal

SWEEP = """sweep: 1
name: s
command: [sh, -c, "echo acc={n}; test {n} -gt 5"]
objective: {metric: acc, goal: max}
space: {n: {int: [1, 20]}}
search: {sampler: grid}
stop: {pruner: threshold, upper: 19}
budget: {failures: {first: 0, max: 100%}}
run: {parallel: 1}
"""


def main():
    lab = Lab()
    lab.winnow("run", lab.write("sweep.yaml", SWEEP), status=None)
    failed = [t["number"] for t in lab.json("trials", "s", "--state", "failed")]
    assert len(failed) > 3, failed
    lab.winnow("retry", "s", *map(str, failed[1:3]))
    lab.winnow("retry", "s", str(failed[0]))
    alone = lab.json("explain", "s")["now"]
    whole = alone["sweep"]
    equal([reason["code"] for reason in alone["reasons"]], ["no_coordinator"])
    states = [trial["state"] for trial in lab.json("trials", "s")]
    equal(whole["trials"], {state: states.count(state) for state in whole["trials"]})
    places = {}
    for trial in lab.json("trials", "s"):
        now = lab.json("explain", f"s/{trial['number']}")["now"]
        equal((now["trial"]["number"], now["trial"]["state"]), (trial["number"], trial["state"]))
        equal(now["sweep"], whole, f"of trial {trial['number']}")
        places[trial["number"]] = now["trial"].get("queue_place")
    queue = sorted((place, number) for number, place in places.items() if place)
    equal(queue, [(1, failed[0]), (2, failed[1]), (3, failed[2])])
    lab.coordinator()  # which heard of all
    heard = lab.json("explain", "s")["now"]["sweep"]
    heard["budget"].pop("elapsed_ms")
    whole["budget"].pop("elapsed_ms")
    equal(heard, whole, "of a coordinator")


main()
