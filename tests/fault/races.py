# SPDX-License-Identifier: Apache-2.0
"""Races that last microseconds, each brought about by holding one system call."""

import glob
import hashlib
import itertools
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
from batch_site import Site  # noqa: E402
from faulty import Hold  # noqa: E402
from lab import equal, grid, main, wait_for  # noqa: E402


def detached_run_is_killed(lab):
    """Wherever that happens, there is no home yet or one that can be read and continued."""
    site = Site(lab.path("site")).build()
    lab.env["PATH"] = site.bin + ":" + lab.env["PATH"]
    words = ["run", lab.write("s.yaml", grid("s", 1, 1)), "--pool", "slurm", "--detach",
             "--listen", "tcp://127.0.0.1:*", "--http", "none"]
    for n in itertools.count(1):
        lab.home = lab.env["WINNOW_HOME"] = lab.path(f"home-{n}")
        site.save("jobs", [])
        hold = Hold(lab, "rename", lab.home, n)
        run = lab.start(*words, env=hold.env)
        wait_for("a rename or the job", lambda: hold.pid() or site.load("jobs"))
        run.kill()
        if site.load("jobs"):
            hold.release()
            break
        if hold.pid() != run.pid:
            hold.kill()
        listed = lab.winnow("ls", status=None)
        assert listed.status == 0 or "no winnow home" in listed.err, f"rename {n}: {listed}"
        again = lab.start(*words)
        wait_for("the job", lambda: site.load("jobs") or not again.alive())
        again.kill()
        assert "job 1 is queued" in lab.winnow("show", "s").out, f"rename {n}: {again.err()}"
        equal(len(lab.json("ls")), 1, "sweeps")
    assert n > 3, "the home's renames were not held"


def kill_before_a_dropped_file_is_deleted(lab):
    def stored():
        return {os.path.basename(path) for path in glob.glob(lab.home + "/artifacts/??/*")}

    waits = f"until [ -e {lab.path('go')} ]; do sleep 0.05; done"
    script = "[ {x} = 1 ] || " + waits + "; echo {x} >m; echo value={x}"
    more = "project: {copy: true}\nkeep_files: false\nartifacts: [{path: m, keep: best 1}]"
    sweep = lab.write("src/s.yaml", grid("s", 2, 1, script, more))
    first = hashlib.sha256(b"1\n").hexdigest()
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "2", "--cpus", "2")
    lab.winnow("submit", sweep)
    wait_for("the first model", lambda: first in stored())
    coordinator.end()  # an upload unlinks too
    hold = Hold(lab, "unlink", f"{lab.home}/artifacts/{first[:2]}/{first}")
    lab.start("coordinator", "--listen", endpoint, "--http", "none", env=hold.env)
    lab.write("go", "")
    hold.kill()
    assert first in stored()
    lab.coordinator(endpoint)
    best = hashlib.sha256(b"2\n").hexdigest()
    wait_for("only the best model", lambda: stored() == {best})


def file_is_overwritten_while_it_is_hashed(lab):
    """The agent reads the second trial's bytes in place of the first one's."""
    shared = lab.write("out/m.pt", "")
    hold = Hold(lab, "pread", shared)
    lab.write("src/train.sh", f"""if [ $1 = 1 ]; then
    echo 1 >{shared}
    until [ -e {lab.path("started")} ]; do sleep 0.05; done
else
    touch {lab.path("started")}
    until [ -L {hold.released}.held ]; do sleep 0.05; done
    sleep 0.02  # file times are coarse
    echo 2 >{shared}
    touch {hold.released}
fi
echo loss=$1
""")
    sweep = lab.write("src/sweep.yaml", """sweep: 1
name: s
command: sh train.sh {x}
objective: {metric: loss}
space: {x: {choice: [1, 2]}}
search: {sampler: grid}
project: {copy: true}
""")
    done = lab.winnow("run", sweep, "--http", "none", "--cpus", "2", "--slots", "2", env=hold.env)
    assert "was overwritten" in done.out + done.err, done


main(kill_before_a_dropped_file_is_deleted, file_is_overwritten_while_it_is_hashed,
     detached_run_is_killed)
