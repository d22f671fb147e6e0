# SPDX-License-Identifier: Apache-2.0
"""`winnow reproduce` on a coordinator: with its home, from elsewhere, and over HTTP."""

import json
import urllib.error
import urllib.request

from lab import equal, main, wait_for

TRAIN = "for step in 1 2 3; do echo loss=$(($1 * step)) step=$step; done\n"
SWEEP = """sweep: 1
name: s
command: [sh, train.sh, "{x}"]
objective: {metric: loss}  # reads WINNOW_PARAMS
space:
  x: {int: [1, 9]}
  kind: ['1', 2, [3, 4], null]
budget: {trials: 2}
"""


def cluster(lab):
    """A coordinator with an agent and a finished sweep; its HTTP address and endpoint."""
    lab.write("project/train.sh", TRAIN)
    coordinator, url = lab.tracking()
    endpoint = coordinator.wait_out(r"(tcp://[0-9.:]+)").group(1)
    lab.agent(endpoint, "a", "--slots", "1")
    lab.winnow("submit", lab.write("project/sweep.yaml", SWEEP), "--follow", "-q")
    return url, endpoint


def again(lab, *args, status=0, env=None):
    result = lab.winnow("reproduce", *args, "-q", "-o", "json", status=status, env=env)
    return json.loads(result.out)


def held_home(lab):
    cluster(lab)
    report = again(lab, "s/1")
    equal((report["same"], report["files"], report["places"]), (True, [], []))
    equal(lab.json("show", report["again"])["params"], lab.json("show", "s/1")["params"])
    equal(lab.json("show", "last")["name"], "s", "a repetition is not the last sweep")
    lab.winnow("edit", "s", "--set", 'command=["false"]', "--set", "budget.trials=3", "--resume")
    wait_for("the edited sweep", lambda: lab.state("s") != "running")
    equal(again(lab, "s/1")["same"], True, "with the file of then")


def from_elsewhere(lab):
    _, endpoint = cluster(lab)
    lab.write("project/train.sh", TRAIN.replace("* step", "* step + step / 3"))
    there = {"WINNOW_HOME": lab.path("none")}
    changes = [{"path": "train.sh", "change": "changed"}]
    report = again(lab, "s/0", "--connect", endpoint, env=there)
    equal((report["same"], report["files"]), (True, changes))
    report = again(lab, "s/0", "--connect", endpoint, "--current", status=1, env=there)
    equal((report["same"], report["files"]), (False, changes))


def over_http(lab):
    url, _ = cluster(lab)

    def post(trial):
        request = urllib.request.Request(
            f"{url}/api/winnow/v1/sweeps/s/trials/{trial}/reproduce", b"{}",
            {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as answer:
            return json.load(answer)

    made = post(1)
    equal((made["name"], made["status"]), ("s-1-again", "created"))
    wait_for("its end", lambda: lab.state(made["id"]) == "finished")
    equal(lab.json("show", made["id"])["tags"]["winnow.reproduces"],
          lab.json("show", "s/1")["run_id"])
    try:
        post(9)
        raise AssertionError("trial 9 is not there")
    except urllib.error.HTTPError as error:
        assert "no trial 9" in error.read().decode()


main(held_home, from_elsewhere, over_http)
