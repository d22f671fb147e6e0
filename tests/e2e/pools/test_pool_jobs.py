# SPDX-License-Identifier: Apache-2.0
"""What users see of jobs: submit limits, nodes and job ids, and GPUs that no trial gets."""

import os

from lab import equal, grid, main, wait_for
from mock_pool import UNTIL_CANCELLED, pool_program

# A batch system whose jobs have one GPU. It is at its submit limit while the file `full` exists.
PROGRAM = pool_program(
    idle_s=5, ask="[ ! -e full ] || { echo QOSMaxSubmitJobPerUserLimit >&2; exit 75; }",
    job="exec >>agent.log 2>&1; until [ -e start ]; do sleep 0.05; done; "
        "export SLURMD_NODENAME=n7 CUDA_VISIBLE_DEVICES=0",
    job_id="41;other", status=UNTIL_CANCELLED["status"] + "; id=", cancel=UNTIL_CANCELLED["cancel"])
HINT = "trials see no GPU unless the sweep file requests one"


def test_a_pool_job(lab):
    os.chmod(lab.write("site", PROGRAM), 0o755)
    lab.write("full", "")
    lab.write("sweep.yaml", grid("s", 1, 2))
    run = lab.start("run", "sweep.yaml", "--http", "none", "--listen", "tcp://127.0.0.1:*",
                    "--pool", lab.path("site"), "--max-jobs", "1", "--max-waiting", "1")
    limit = "has reached a submit limit: QOSMaxSubmitJobPerUserLimit"
    run.wait_err(limit)
    for command in (["pool"], ["ls"], ["explain", "s"]):
        shown = lab.winnow(*command, env={"COLUMNS": "300"})
        assert limit in shown.out + shown.err, shown
    pool = lab.json("pool")[0]
    equal((pool["state"], pool["fails"], pool["max_waiting"]), ("in use", 0, 1))
    assert " active " in lab.winnow("pool").out
    assert ",in use," in lab.winnow("pool", "-o", "csv").out

    os.unlink(lab.path("full"))
    wait_for("a job", lambda: any("id" in job for job in lab.json("pool")[0]["jobs"]))
    lab.write("start", "")
    equal(run.wait(), 0, "exit status")
    lab.fails("pool", says="pools exist only while", status=1)
    equal(run.err().count(HINT), 1, "warnings of the run")
    equal(lab.read("agent.log").count(HINT), 1, "warnings of the agent")
    equal([(trial["node"], trial["job"], trial["unused_gpus"])
           for trial in lab.json("trials", "s")], [("n7", "41;other", 1)] * 2)
    for command in (["trials", "s"], ["show", "s/1"]):
        shown = lab.winnow(*command, env={"COLUMNS": "300"}).out
        assert "n7" in shown and "41;other" in shown, shown
        header = lab.winnow(*command, "-o", "csv").out.splitlines()[0]
        released = header.removesuffix(",tags.winnow.code.version")
        assert released.endswith(",node,job,unused_gpus"), header


def test_a_faulty_node(lab):
    """Every job but the first starts on the node `bad`, unless that is excluded."""
    node = ('$([ "${WINNOW_EXCLUDE-}" = bad ] && touch avoided; '
            '[ -e avoided ] || [ "${WINNOW_JOB##*-}" = 1 ] && echo good || echo bad)')
    os.chmod(lab.write("slurm", PROGRAM.replace("n7 CUDA_VISIBLE_DEVICES=0", node)), 0o755)
    lab.write("start", "")
    script = ('[ $SLURMD_NODENAME = good ] || exec sh fail.sh; '
              'file=avoided; ! mkdir first || file=third; '
              'until [ -e $file ] || [ $WINNOW_ATTEMPT != 1 ]; do sleep 0.1; done; echo value={x}')
    lab.write("fail.sh", "mkdir one || mkdir two || mkdir third; exit 1")
    lab.write("sweep.yaml", grid("s", 4, 4, script))
    done = lab.winnow("run", "sweep.yaml", "--http", "none", "--listen", "tcp://127.0.0.1:*",
                      "--pool", lab.path("slurm"), "--max-jobs", "2")
    equal(done.err.count("trials keep failing on node bad"), 1, done.err)
    equal(lab.counts()["finished"], 16)


def test_a_faulty_first_node(lab):
    """The only job that is allowed fails the whole sweep, and has to make room."""
    node = '$([ "${WINNOW_EXCLUDE-}" = bad ] && echo good || echo bad)'
    os.chmod(lab.write("slurm", PROGRAM.replace("n7 CUDA_VISIBLE_DEVICES=0", node)), 0o755)
    lab.write("start", "")
    lab.write("sweep.yaml", grid("s", 2, 1, "[ $SLURMD_NODENAME = good ] && echo value={x}"))
    lab.winnow("run", "sweep.yaml", "--http", "none", "--listen", "tcp://127.0.0.1:*",
               "--pool", lab.path("slurm"), "--max-jobs", "1")
    equal([(one["state"], one["attempts"]) for one in lab.json("trials")], [("finished", 2)] * 2)


def test_agents_started_by_hand(lab):
    """Each attempt keeps its own job, also if the next job uses the same work directory."""
    for name, job, more in (("a", "11.pbs", ""), ("b", "12.pbs", "resources: {gpus: 1}, ")):
        lab.write("sweep.yaml", grid(name, 1, 1).replace("run: {", "run: {" + more))
        done = lab.winnow("run", "sweep.yaml", "--http", "none",
                          env={"PBS_JOBID": job, "CUDA_VISIBLE_DEVICES": "0"})
        equal(HINT in done.err, not more, "a warning")
    attempts = [lab.json("show", f"{name}/{lab.json('trials', name)[0]['number']}")
                ["attempts_list"][0] for name in "ab"]
    equal([(one["job"], one.get("unused_gpus")) for one in attempts],
          [("11.pbs", 1), ("12.pbs", None)])
    equal(attempts[0]["node"], attempts[0]["host"])

    lab.write("sweep.yaml", grid("c", 1, 1).replace("run: {", "run: {resources: {gpus: 1}, "))
    done = lab.winnow("run", "sweep.yaml", "--http", "none", "--slots", "1",
                      env={"LSB_JOBID": "13", "CUDA_VISIBLE_DEVICES": "0,1,2"})
    assert "trials use only 1 of the 3" in done.err, done


def test_warnings_before_any_job(lab):
    lab.coordinator()
    cases = [("slurm", ["--gres=gpu:1"], {}), ("slurm", ["--gres", "tmp:1,gpu:a100:1"], {}),
             ("slurm", ["-G1"], {}), ("slurm", ["--gpus-per-node=2"], {}),
             ("slurm", [], {"SBATCH_GRES": "gpu:1"}), ("pbs", ["-l", "select=1:ngpus=1"], {}),
             ("lsf", ["-gpu", "num=1"], {})]
    for kind, args, env in cases:
        assert HINT in lab.winnow("pool", "add", kind, "--", *args, env=env).err, (args, env)
    for kind, args in (("slurm", ["--partition=gpu", "--gres=tmp:1"]), ("lsf", ["-G", "group"])):
        assert HINT not in lab.winnow("pool", "add", kind, "--", *args).err, args


main(test_a_pool_job, test_a_faulty_node,
     test_a_faulty_first_node, test_agents_started_by_hand,
     test_warnings_before_any_job)
