# SPDX-License-Identifier: Apache-2.0
"""Checkpointing trials at the end of a job: retries, lost reports, srun, preemption."""

import os
import shutil
import signal
import time

from lab import equal, main, wait_for

# One epoch per job. The best loss is that of epoch 1.
ONE_EPOCH = """
file=$WINNOW_CHECKPOINT_DIR/epoch
epoch=$(cat "$file" 2>/dev/null || echo 0)
echo "STEP loss=$((epoch == 1 ? 5 : 50 + epoch))"
echo $((epoch + ADVANCE)) >"$file.new"; mv "$file.new" "$file"
[ $epoch = 3 ] && exit
touch LAB/saved$WINNOW_ATTEMPT; exec sleep 600
"""

# As Slurm's srun: its task is no descendant, and is killed when srun gets TERM.
SRUN = """#!/bin/bash
echo "StepId=7.0 UserId=0 SrunHost:Pid=node1:$$" >LAB/step
trap 'touch LAB/aborted; exit 137' TERM
touch LAB/running
until [ -e LAB/signalled ] && [ ! -e LAB/deaf ]; do sleep 0.05; done
touch LAB/saved
"""


def write(lab, name, text):
    path = lab.write(name, text.replace("LAB", lab.folder))
    os.chmod(path, 0o755)
    return path


def exists(lab, name):
    return os.path.exists(lab.path(name))


def submit(lab, program, run="", read="best", lease="30s"):
    os.mkdir(lab.path("shared"))
    path = lab.write("sweep.yaml", f"""sweep: 1
name: c
command: [bash, {write(lab, "train.sh", program)}]
objective: {{metric: loss, read: {read}}}  # reads WINNOW_PARAMS
space: {{x: {{float: [0, 1]}}}}
budget: {{trials: 1}}
run: {{checkpoint: {{path: {lab.path("shared")}}}, {run}}}
""")
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", lease)
    lab.winnow("submit", path, "--connect", endpoint)
    return coordinator, endpoint


def outcome(lab):
    wait_for("the trial", lambda: lab.json("show", "last/0")["state"] in ("finished", "failed"))
    return lab.json("show", "last/0")


def three_jobs(lab, program, run):
    _, endpoint = submit(lab, program, run)
    for job in (1, 2, 3):
        agent = lab.agent(endpoint, f"job{job}", "--slots", "1")
        wait_for("the checkpoint", lambda: exists(lab, f"saved{job}"))
        equal(agent.end(), 0)
    lab.agent(endpoint, "job4", "--slots", "1")
    return outcome(lab)


def steps_advance(lab):
    # Attempts under 0.1 s have no system metrics.
    program = "sleep 0.2" + ONE_EPOCH.replace("STEP", "epoch=$epoch").replace("ADVANCE", "1")
    trial = three_jobs(lab, program, "retry: {preempted: 0}")
    equal((trial["state"], trial["value"], trial["attempts"]), ("finished", 5, 4))
    attempts = trial["attempts_list"]
    equal(trial["cpu_ms"], sum(a["cpu_ms"] for a in attempts))
    equal(trial["duration_ms"], sum(a["end_time"] - a["start_time"] for a in attempts))
    assert trial["metrics"]["system/wall_seconds"] >= 0.8, trial
    equal(lab.json("best", "last")["resumed_at"], [1, 2, 3])
    assert "0, was resumed at steps 1, 2 and 3" in lab.winnow("best", "last").err
    columns = lab.winnow("best", "last", "-o", "csv").out.splitlines()[0]
    assert "resumed_at" not in columns and "duration_ms" not in columns, columns


def no_steps(lab):
    program = "echo loss=70" + ONE_EPOCH.replace("STEP", "").replace("ADVANCE", "1")
    trial = three_jobs(lab, program, "retry: {preempted: 0}")
    equal((trial["state"], trial["value"], trial["attempts"]), ("finished", 5, 4))


def same_checkpoint_again(lab):
    program = ONE_EPOCH.replace("STEP", "").replace("ADVANCE", "0")
    trial = three_jobs(lab, program, "retry: {preempted: 1}")
    equal((trial["state"], trial["attempts"]), ("failed", 3))
    assert "its checkpoint did not advance" in trial["cause"], trial


def reports_lost_with_the_agent(lab):
    program = """
file=$WINNOW_CHECKPOINT_DIR/epoch
for ((epoch = $(cat "$file" 2>/dev/null || echo 0); epoch < 9; epoch++)); do
  [ $epoch != 3 ] || until [ -e LAB/go ]; do sleep 0.05; done
  echo "epoch=$epoch loss=$((100 - epoch))"
  echo $((epoch + 1)) >"$file"
done
touch LAB/whole
"""
    coordinator, endpoint = submit(lab, program, read="last")
    agent = lab.agent(endpoint, "job1", "--slots", "1")
    wait_for("three epochs", lambda: "loss,2," in lab.winnow(
        "metrics", "last/0", "-o", "csv", status=None).out)
    coordinator.kill()
    lab.write("go", "")
    wait_for("the last checkpoint", lambda: exists(lab, "whole"))
    agent.kill()
    shutil.rmtree(lab.path("agents", "job1"), ignore_errors=True)
    _, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "1s")
    lab.agent(endpoint, "job2", "--slots", "1")
    trial = outcome(lab)
    equal((trial["state"], trial["value"]), ("finished", 92))
    assert "after step 2 were lost" in trial["attempts_list"][1]["cause"], trial


def slurm_job(lab, endpoint, *args):
    write(lab, "bin/srun", SRUN)
    write(lab, "bin/scontrol", "#!/bin/sh\ncat LAB/step\n")
    write(lab, "bin/scancel", '#!/bin/sh\necho "$@" >LAB/signalled\n')
    write(lab, "bin/squeue", '#!/bin/sh\ncat LAB/preempted 2>/dev/null || echo N/A\n')
    env = {"PATH": lab.path("bin") + ":" + lab.env["PATH"], "SLURM_JOB_ID": "7"}
    return lab.start("agent", "--connect", endpoint, "--work-dir", lab.path("job"),
                     "--slots", "1", *args, env=env)


def srun_tasks_get_term(lab):
    _, endpoint = submit(lab, "srun train; echo loss=1")
    agent = slurm_job(lab, endpoint, "--time", "1h", "--lead-time", "2h")
    agent.wait_err("--lead-time is more than half")
    wait_for("the step", lambda: exists(lab, "running"))
    equal(agent.end(), 0)
    equal(lab.lines("signalled"), ["--signal=TERM 7.0"])
    equal((exists(lab, "saved"), exists(lab, "aborted")), (True, False))


def srun_tasks_are_killed_after_the_grace(lab):
    lab.write("deaf", "")
    _, endpoint = submit(lab, "srun train; echo loss=1", "grace: 200ms")
    agent = slurm_job(lab, endpoint)
    wait_for("the step", lambda: exists(lab, "running"))
    equal(agent.end(), 0)
    assert exists(lab, "aborted")


def grace_time(lab):
    """The tasks save and return, so the trial exits with status 0 and an early value."""
    _, endpoint = submit(lab, '[ $WINNOW_ATTEMPT = 1 ] || exec echo loss=1\n'
                              'echo loss=9; srun train')
    agent = slurm_job(lab, endpoint)
    wait_for("the step", lambda: exists(lab, "running"))
    lab.write("preempted", "2026-01-02T03:04:05\n")
    lab.write("signalled", "")
    wait_for("the trial to be queued", lambda: lab.json("show", "last/0")["state"] == "queued")
    assert agent.alive(), "Slurm requeues only jobs that it ends itself"
    equal(agent.end(), 0)
    os.remove(lab.path("preempted"))
    slurm_job(lab, endpoint)
    trial = outcome(lab)
    equal((trial["state"], trial["value"]), ("finished", 1))
    equal([a["end"] for a in trial["attempts_list"]], ["preempted", "exited"])
    assert "resumed_at" not in lab.json("best", "last"), "it started from scratch"


def rank_variables_are_for_multi_node_trials(lab):
    program = 'echo "${SLURM_NTASKS-} ${SLURM_PROCID-} ${PMI_SIZE-} $SLURM_NPROCS" >>LAB/seen'
    _, endpoint = submit(lab, program + "; echo loss=1")
    lab.env.update(SLURM_NTASKS="2", SLURM_NPROCS="2", SLURM_PROCID="0", PMI_SIZE="2")
    slurm_job(lab, endpoint, "--nodes", "n1,n2")
    wait_for("the one-node trial", lambda: exists(lab, "seen"))
    lab.winnow("submit", "sweep.yaml", "--connect", endpoint, "--set", "name=wide",
               "--set", "run.resources.nodes=2")
    wait_for("the two-node trial", lambda: len(lab.lines("seen")) == 2)
    equal(lab.lines("seen"), ["   2", "2 0 2 2"])


def time_limits(lab):
    """Each job has an hour left: more than twice 25 minutes, and less than twice 35."""
    _, endpoint = lab.coordinator()
    write(lab, "bin/qstat", "#!/bin/sh\necho '    Resource_List.walltime = 03:00:00'\n"
                            f"echo '    stime = {time.ctime(time.time() - 7200)}'\n")
    write(lab, "bin/bjobs", "#!/bin/sh\necho '1:0 L'\n")
    write(lab, "bin/squeue", "#!/bin/sh\necho 59:59\n")
    lab.env["PATH"] = lab.path("bin") + ":" + lab.env["PATH"]
    for args, env in (([], {"PBS_JOBID": "7.pbs"}), ([], {"LSB_BATCH_JID": "7"}),
                      ([], {"SLURM_JOB_ID": "7"}), (["--time", "1:00:00"], {})):
        for lead in ("25m", "35m"):
            agent = lab.start("agent", "--connect", endpoint, "--lead-time", lead, *args, env=env)
            agent.wait_err("connected to")
            equal("more than half" in agent.err(), lead == "35m", f"{args} {env} {lead}")
            equal(agent.end(), 0)


def time_limit_is_reported(lab):
    program = ONE_EPOCH.replace("STEP", "epoch=$epoch").replace("ADVANCE", "1")
    coordinator, endpoint = submit(lab, program)
    slurm_job(lab, endpoint, "--time", "4s")
    coordinator.wait_err("reached its time limit after step 0; continues from its checkpoint")


def lsf_sends_int_then_term(lab):
    _, endpoint = submit(lab, "trap 'touch LAB/saving' TERM; touch LAB/running\n"
                              "until [ -e LAB/go ]; do sleep 0.05; done; touch LAB/saved",
                         "grace: 5m")
    agent = lab.start("agent", "--connect", endpoint, env={"LSB_JOBID": "7"})
    wait_for("the trial", lambda: exists(lab, "running"))
    agent.signal(signal.SIGINT)
    wait_for("its TERM", lambda: exists(lab, "saving"))
    time.sleep(1.1)  # an earlier TERM would count as a duplicate
    agent.signal(signal.SIGTERM)
    time.sleep(0.5)
    lab.write("go", "")
    equal(agent.wait(), 0)
    assert exists(lab, "saved")


main(time_limits, lsf_sends_int_then_term, steps_advance, no_steps, same_checkpoint_again,
     reports_lost_with_the_agent, time_limit_is_reported,
     srun_tasks_get_term, srun_tasks_are_killed_after_the_grace, grace_time,
     rank_variables_are_for_multi_node_trials)
