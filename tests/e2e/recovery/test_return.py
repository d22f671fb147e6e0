# SPDX-License-Identifier: Apache-2.0
"""An agent that returns with a training that is ahead keeps it, and the copy leaves no trace in
the results."""

import contextlib
import glob
import signal
import socket
import threading
from pathlib import Path

from lab import equal, main, process_alive, wait_for

SWEEP = """sweep: 1
name: s
command: [sh, trial.sh]
objective: {{metric: acc, goal: max, read: best}}
space: {{n: {{int: [1, 1]}}}}
search: {{sampler: grid}}
stop: {{pruner: asha}}
{more}
"""
# The copy has better values, which must not count. Both write the same model file.
TRIAL = """echo $$ >{top}/pid$WINNOW_ATTEMPT
if [ $WINNOW_ATTEMPT != 1 ]; then
    echo copy >model.txt
    echo epoch=1 acc=99 other=1
    exec sleep 600
fi
for e in $(seq 30); do echo epoch=$e acc=$((e == 7 ? 50 : e)); done
until [ -e {top}/go ]; do sleep 0.1; done
for e in $(seq 31 40); do echo epoch=$e acc=$e; done
echo original >model.txt
until [ -e {top}/end ]; do sleep 0.1; done
"""


def steps(lab):
    result = lab.winnow("metrics", "s/0", "acc", "-o", "csv", status=None)
    return len(result.out.splitlines()) - 1


def returns(lab, more, ends_meanwhile):
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "2s")
    first = lab.agent(endpoint, "a", "--slots", "1")
    lab.write("project/trial.sh", TRIAL.format(top=lab.folder))
    lab.winnow("submit", lab.write("project/sweep.yaml", SWEEP.format(more=more)))
    wait_for("the first steps", lambda: steps(lab) == 30)
    first.signal(signal.SIGSTOP)
    lab.agent(endpoint, "b", "--slots", "1")
    wait_for("the copy's step", lambda: steps(lab) == 1)
    lab.write("go", "")
    if ends_meanwhile:
        lab.write("end", "")
        wait_for("its end", lambda: not process_alive(int(lab.read("pid1"))))
    first.signal(signal.SIGCONT)
    wait_for("the copy's end", lambda: not process_alive(int(lab.read("pid2"))))
    wait_for("all steps", lambda: steps(lab) == 40)
    coordinator.kill()
    lab.coordinator(endpoint, "--lease", "60s")
    lab.write("end", "")
    wait_for("the sweep", lambda: lab.state("s") == "finished")
    equal([trial["value"] for trial in lab.json("trials", "s")], [50])
    equal(steps(lab), 40)
    assert "other" not in lab.winnow("show", "s/0", "-o", "json").out
    wait_for("the model", lambda: lab.winnow("artifacts", "s/0", "--to", lab.path("out"),
                                             status=None).status == 0)
    model, = glob.glob(lab.path("out/**/model.txt"), recursive=True)
    equal(lab.read(model), "original\n")
    assert "further ahead" in lab.winnow("explain", "s/0").out
    lab.winnow("doctor")


def test_still_running(lab):
    returns(lab, "", ends_meanwhile=False)


def test_finished_meanwhile(lab):
    returns(lab, "run: {checkpoint: local}", ends_meanwhile=True)


def relay(endpoint, is_cut):
    """Returns the address of a link to the coordinator that loses everything while it is cut."""
    server = socket.create_server(("127.0.0.1", 0))

    def pump(source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not is_cut.is_set():
                    target.sendall(data)

    def serve():
        while True:
            near = server.accept()[0]
            far = socket.create_connection(("127.0.0.1", int(endpoint.rpartition(":")[2])))
            for ends in (near, far), (far, near):
                threading.Thread(target=pump, args=ends, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return f"tcp://127.0.0.1:{server.getsockname()[1]}"


def test_finished_and_restarted_meanwhile(lab):
    _, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "2s")
    is_cut = threading.Event()
    first = lab.agent(relay(endpoint, is_cut), "a", "--slots", "1")
    lab.write("project/trial.sh", TRIAL.format(top=lab.folder))
    more = "run: {checkpoint: local}"
    lab.winnow("submit", lab.write("project/sweep.yaml", SWEEP.format(more=more)))
    wait_for("the first steps", lambda: steps(lab) == 30)
    is_cut.set()
    lab.agent(endpoint, "b", "--slots", "1")
    wait_for("the copy's step", lambda: steps(lab) == 1)
    lab.write("go", "")
    lab.write("end", "")
    spool = Path(lab.path("agents", "a", "spool"))
    wait_for("the report of its end", lambda: b"winnow-files/model.txt" in spool.read_bytes())
    first.signal(signal.SIGTERM)
    first.wait()
    lab.agent(endpoint, "a", "--slots", "1")
    wait_for("the sweep", lambda: lab.state("s") == "finished")
    equal([trial["value"] for trial in lab.json("trials", "s")], [50])


if __name__ == "__main__":
    main(test_still_running, test_finished_meanwhile, test_finished_and_restarted_meanwhile)
