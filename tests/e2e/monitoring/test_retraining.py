# SPDX-License-Identifier: Apache-2.0
"""examples/retrain-on-drift under continuous load: only a passed check moves the alias."""

import concurrent.futures
import json
import runpy
import shlex
import shutil
import time

from lab import WINNOW, equal, main, repo, wait_for

EXAMPLE = repo("examples", "retrain-on-drift")
deliveries = runpy.run_path(f"{EXAMPLE}/deliveries.py")
WORKFLOW = ("run", "example/retrain.yaml", "--http", "none")
# Records each alert and the exit status of its workflow.
ON_DRIFT = (f'echo "$WINNOW_VERSION" >>alerts; {shlex.join([WINNOW, *WORKFLOW])} -o json >call; '
            "echo $? >>statuses")


class Load:
    """Sends requests until `region` is None. A failed request raises an error in `done`."""

    def __init__(self, url):
        self.url, self.region = url, "city"
        self.done = concurrent.futures.ThreadPoolExecutor().submit(self.run)

    def run(self):
        # Evenly spread and equal in each request, so that no window differs by chance.
        rows = {region: [{"distance_km": low + (high - low) * (i + 0.5) / 100,
                          "weight_kg": 0.5 + 19.5 * (i * 37 % 100 + 0.5) / 100} for i in range(100)]
                for region, (low, high, _) in deliveries["REGIONS"].items()}
        while region := self.region:
            equal(len(deliveries["request"](self.url, rows[region])), 100)
            time.sleep(0.2)

    def wait_for(self, what, condition):
        wait_for(what, lambda: self.done.done() and self.done.result() or condition())


def ended_windows(lab, version):
    """The metric drift.alert of each, which is 0 or 1."""
    found = lab.winnow("runs", "--experiment", "winnow-monitoring/delivery", "-o", "json",
                       "--filter", f"tags.`winnow.window.version` = '{version}'", status=None)
    runs = json.loads(found.out) if found.status == 0 else []
    return [run["metrics"]["drift.alert"] for run in runs if "drift.alert" in run["metrics"]]


def shift(lab, broken, check):
    shutil.copytree(EXAMPLE, lab.path("example"))
    labelled = lab.path("example", "deliveries.csv")
    deliveries["export"]("city", labelled)
    lab.winnow(*WORKFLOW)
    server = lab.start("serve", "delivery@champion", "--http", "127.0.0.1:0", "--web", "none",
                       "--watch", "1s", "--on-drift", ON_DRIFT)
    load = Load(server.wait_out(r"serving delivery/1 at (\S+)").group(1))
    try:
        load.wait_for("a window before the shift", lambda: ended_windows(lab, 1))
        equal(lab.lines("alerts"), [])
        deliveries["export"]("country", labelled, broken)
        load.region = "country"
        load.wait_for("the workflow", lambda: lab.lines("statuses"))
        check(server, load)
    finally:
        load.region = None
    load.done.result()
    equal(server.end(), 0)
    equal(lab.lines("alerts"), ["1"])
    equal(sum(ended_windows(lab, 1)), 1)


def better_candidate(lab):
    def check(server, load):
        equal(lab.lines("statuses"), ["0"], lab.read("call"))
        server.wait_err("now serving delivery/2")
        load.wait_for("two windows of the new version", lambda: len(ended_windows(lab, 2)) >= 2)
        # The simulation's truth is 5 + 1.2 * 30 + 0.2 * 10 minutes; the first version predicts 127.
        minutes, = deliveries["request"](load.url, [{"distance_km": 30.0, "weight_kg": 10.0}])
        assert abs(minutes - 43) < 1, minutes

    shift(lab, False, check)
    equal(lab.json("models", "show", "delivery")["aliases"], {"champion": 2})


def worse_candidate(lab):
    def check(server, load):
        equal(lab.lines("statuses"), ["99"], lab.read("call"))
        equal(json.loads(lab.read("call"))["steps"]["promote"]["state"], "refused")
        before = len(ended_windows(lab, 1))
        load.wait_for("two more windows", lambda: len(ended_windows(lab, 1)) >= before + 2)
        assert "now serving" not in server.err(), server.err()

    shift(lab, True, check)
    equal(lab.json("models", "show", "delivery")["aliases"], {"champion": 1})


main(better_candidate, worse_candidate)
