# SPDX-License-Identifier: Apache-2.0
"""pause, resume and stop: on `winnow run` from a second process, and on a home that
nobody holds."""

import re
import time
import urllib.request

from lab import TIMEOUT_S, equal, grid, main, wait_for

SLOW = "echo value={x}{y}; sleep 0.1"
HELD = "echo value={x}{y}; exec sleep 600"


def attempts_ended(lab):
    """No attempt is under way, also none that an agent took in advance."""
    trials = [lab.json("show", f"last/{t['number']}") for t in lab.json("trials")]
    return all("end" in a for t in trials for a in t["attempts_list"])


def pause_and_resume(lab):
    script = SLOW + "; until [ $WINNOW_TRIAL -lt 30 -o -e paused ]; do sleep 0.1; done"
    run = lab.start("run", lab.write("sweep.yaml", grid("g", 10, 4, script)), "--slots", "2")
    wait_for("progress", lambda: lab.counts().get("finished", 0) >= 3)
    equal(lab.winnow("pause", "last").out, "g paused\n")
    lab.write("paused", "")
    equal(lab.state(), "paused")
    wait_for("running ones to end", lambda: attempts_ended(lab))
    done = lab.counts()["finished"]
    assert done < 40 and run.alive()
    equal(lab.json("pause", "g")["state"], "paused", "again is harmless")
    equal(lab.counts()["finished"], done, "nothing new started")
    equal(lab.winnow("resume", "last").out, "g running\n")
    equal(run.wait(), 0)
    equal(lab.counts()["finished"], 40)


def stop(lab):
    run = lab.start("run", lab.write("sweep.yaml", grid("g", 5, 4, HELD)), "--slots", "2")
    wait_for("two running", lambda: lab.executing() == 2)
    equal(lab.winnow("stop", "last").out, "g stopped\n")
    wait_for("nothing runs", lambda: lab.executing() == 0)
    equal(run.wait(10), 1)
    assert "stopped" in run.err(), run.err()
    counts = lab.counts()
    equal((counts["running"], counts["queued"], counts["finished"]), (0, 0, 0))
    assert counts["cancelled"] >= 2, counts
    equal(lab.state(), "stopped")
    lab.start("resume", "last", "--slots", "2", "--http", "none")
    wait_for("the cancelled trials to run again", lambda: lab.executing() == 2)
    equal(lab.counts()["cancelled"], 0)


def stop_drain(lab):
    run = lab.start("run", lab.write("sweep.yaml", grid("g", 5, 4, "sleep 0.5; " + SLOW)),
                    "--slots", "2")
    wait_for("two running", lambda: lab.executing() == 2)
    lab.winnow("stop", "last", "--drain")
    equal(run.wait(), 1)
    counts = lab.counts()
    assert counts["finished"] >= 2, counts
    equal((counts["running"], counts["queued"]), (0, 0))


def offline(lab):
    run = lab.start("run", lab.write("sweep.yaml", grid("g", 5, 4, HELD)), "--slots", "2")
    wait_for("two running", lambda: lab.executing() == 2)
    run.kill()
    wait_for("the home to be free", lambda: lab.json("doctor") and "none" in next(
        c["detail"] for c in lab.json("doctor") if c["check"] == "holder"))
    equal(lab.json("pause", "last")["state"], "paused")
    equal(lab.state(), "paused")
    equal(lab.json("stop", "last")["state"], "stopped")
    equal(lab.state(), "stopped")
    lab.fails("stop", "gg", says="gg")
    lab.fails("pause", "last", status=1, says="stopped")


def post(url):
    urllib.request.urlopen(urllib.request.Request(url, method="POST"), timeout=TIMEOUT_S).read()


def followed(lab):
    """`submit --follow` waits while somebody holds the sweep, however they said it."""
    coordinator, url = lab.tracking()
    follow = lab.start("submit", lab.write("sweep.yaml", grid("g", 2, 1)), "--follow")
    wait_for("the sweep", lambda: lab.state() == "running")
    post(f"{url}/api/winnow/v1/sweeps/g/pause")
    equal((lab.state(), lab.json("show")["by_user"]), ("paused", True))
    paused = time.monotonic()
    wait_for("it to look again", lambda: time.monotonic() - paused > 1)
    assert follow.alive(), follow.err()
    post(f"{url}/api/winnow/v1/sweeps/g/resume")
    lab.agent(re.search(r"tcp://[0-9.:]+", coordinator.out()).group(0), "a")
    equal(follow.wait(), 0)


main(pause_and_resume, stop, stop_drain, offline, followed)
