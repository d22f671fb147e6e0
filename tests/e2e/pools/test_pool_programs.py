# SPDX-License-Identifier: Apache-2.0
"""The programs that ask sites for jobs: what they give to the site's commands, and what they
make of the answers. tests/lib/batch_site.py plays the sites."""

import glob
import json
import os
import random
import re
import shutil
import subprocess

from batch_site import Site, kubernetes_expand
from lab import TIMEOUT_S, Lab, equal, main, process_alive, repo, wait_for

SEED = int(os.environ.get("WINNOW_SEED", "7"))
NAME = "winnow-0123abcd-%d"
POLICY = ("Batch job submission failed: Job violates accounting/QOS policy (job submit limit, "
          "user's size and/or time limits)")
# An agent that says how it was started, and lives until the test lets it end.
AGENT = r"""#!/bin/sh
case $1 in
version) ! cat FOLDER/missing 2>/dev/null; exit ;;
tunnel) echo $$ "$@" >>FOLDER/tunnels; while test -e FOLDER/stay; do sleep 0.1; done; exit ;;
esac
printf '%s\n' "$PWD" "$WINNOW_JOB" "$WINNOW_CONNECT" "$TOLD" "$@" >FOLDER/started
echo "cannot start: reason of $WINNOW_JOB"
trap 'exit 0' TERM
while test -e FOLDER/stay; do sleep 0.1; done
exit 3
"""


class Pool:
    """A pool's folder, its site, and its program."""

    def __init__(self, lab, kind):
        self.site = Site(lab.path("site")).build()
        self.program = repo("packaging", "pools", kind)
        self.folder = lab.path("it's a folder")
        lab.write("it's a folder/.winnow/access", "")
        lab.write("pool.key", "public a\nsecret }$x`b'\"\\\n")
        for name in ("winnow", "winnow-trial"):
            path = lab.write("pro grams/" + name, AGENT.replace("FOLDER", lab.folder))
            os.chmod(path, 0o755)
        self.env = {
            **lab.env, "PATH": self.site.bin + ":" + lab.env["PATH"],
            "WINNOW_PROGRAM": lab.path("pro grams", "winnow"), "WINNOW_SLOTS": "3",
            "WINNOW_CPUS": "6", "WINNOW_MEMORY_MB": "4001", "WINNOW_GPUS": "2",
            "WINNOW_NODES": "1", "WINNOW_TIME_S": "3601", "WINNOW_IDLE_S": "90",
            "WINNOW_CONNECT": "tcp://10.0.0.5:5570", "WINNOW_KEY": lab.path("pool.key")}

    def call(self, *args, status=0, **env):
        done = subprocess.run([self.program, *args], capture_output=True, text=True,
                              timeout=TIMEOUT_S, stdin=subprocess.DEVNULL, cwd=self.folder,
                              env={**self.env, **env})
        assert done.returncode == status, f"{args}: {done.returncode}\n{done.stdout}\n{done.stderr}"
        return done

    def ask(self, number, *args, **env):
        lines = self.call("ask", *args, WINNOW_JOB=NAME % number, **env).out_lines()
        equal(len(lines), 1, "lines of ask")
        return lines[0]

    def refused(self, number, *args, status=1, **env):
        done = self.call("ask", *args, status=status, WINNOW_JOB=NAME % number, **env)
        equal(done.stdout, "", "output of a refusal")
        return done.stderr.splitlines()[-1]

    def look(self, *numbers, **env):
        """{number: (state, id, text)}"""
        rows = [line.split("\t") for line in
                self.call("look", *[NAME % number for number in numbers], **env).out_lines()]
        assert all(len(row) == 4 for row in rows), rows
        return {int(row[0].rsplit("-", 1)[1]): tuple(row[1:]) for row in rows}

    def back(self, *numbers):
        self.call("back", *[NAME % number for number in numbers])


subprocess.CompletedProcess.out_lines = lambda self: self.stdout.splitlines()


def nasty(choice):
    """A value that a shell must not touch, of one or two lines."""
    return "".join(choice.choice(["'", '"', "$HOME", "`id`", "\\", " ", "\n", "#", "%s", "ü", "a"])
                   for _ in range(30)).strip("\n") + "."


def conformance(lab):
    pool = Pool(lab, "slurm")
    for kind in "slurm", "pbs", "lsf":
        pool.site.save("jobs", [])
        copy = shutil.copy(repo("packaging", "pools", kind), lab.path("renamed"))
        with subprocess.Popen([repo("packaging", "pools", "conformance"), copy], cwd=lab.folder,
                              env={**pool.env, "WAIT_S": "60"}, stdout=subprocess.PIPE,
                              text=True) as suite:
            said = [next(line for line in suite.stdout if "FAILED" in line or "lists" in line)]
            pool.site.run(len(pool.site.load("jobs")))
            said += suite.stdout
        equal(suite.returncode, 0, f"{kind}: {said}")


# The pool's arguments, those of the coordinator's job, and whether they request GPUs.
DESCRIBED = [
    ("slurm", "-A lab --gres gpu:1 --mem=9G -c4 --exclusive -q x", "-A lab -q x", True),
    ("slurm", "--gres=gpu:0 -J mine", "", False),
    ("pbs", "-l mem=8gb,storage=lab -lngpus=1", "-l storage=lab", True),
    ("pbs", "-l select=2:ncpus=4:model=rom:gpu_model=a", "-l select=1:model=rom", False),
    ("lsf", "-P lab -gpu num=1 -R select[el9]rusage[tmp=9] -n 4", "-P lab -R select[el9]", True),
    ("sge", "-P lab -pe smp 4 -l h_vmem=4G,arch=x,gpu=1", "-P lab -l arch=x", True),
    ("htcondor", "request_gpus=1 +Project=1", "+Project=1 universe=local", True),
]


def programs_know_their_arguments(lab):
    for kind, args, kept, has_gpus in DESCRIBED:
        said = subprocess.check_output([repo("packaging", "pools", kind), "describe",
                                        *args.split()], text=True, env=lab.env)
        equal((re.findall("coordinator_arg (.*)", said), "gpu_request" in said),
              (kept.split(), has_gpus), args)


def grid_engine_and_htcondor_requests(lab):
    pool = Pool(lab, "sge")
    pool.env.update(WINNOW_DRY_RUN="1", WINNOW_JOB=NAME % 1, WINNOW_POOL_PE="threads")
    with open(os.path.join(pool.site.bin, "qconf"), "w") as file:
        file.write("#!/bin/sh\necho 'mem_free mf MEMORY <= YES YES'; echo 'gpu g INT <= YES JOB'")
    os.chmod(file.name, 0o755)
    equal(re.findall(r"#\$ -(?:l|pe) (.*)", pool.call("ask").stdout),
          ["threads 6", "mem_free=667M", "gpu=2", "h_rt=3601"])
    pool.program = repo("packaging", "pools", "htcondor")
    equal(re.findall("request_(.*)", pool.call("ask", "request_disk=1G").stdout),
          ["cpus = 6", "memory = 4001", "gpus = 2", "disk=1G"])


def batch(kind, asked, refusal, reason):
    """One of the batch systems that run the job's script in the folder where it was asked for."""
    def test(lab):
        pool, site = Pool(lab, kind), Site(lab.path("site"))
        site.say("Welcome!\n12 jobs wait today", status=0)
        place = pool.ask(1)
        equal((place.split(".")[0], site.job(1)["asked"]), ("1", asked))
        equal(site.run(1), 3, "the agent's exit status")
        assert pool.look(1)[1][2].endswith(f": cannot start: reason of {NAME % 1}")
        pool.ask(2)

        site.say(None)
        pool.ask(3, WINNOW_BEFORE="exit 0")
        pool.ask(4)
        site.change(3, why=reason)
        site.change(4, state="runs")
        site.forget_calls()
        seen = pool.look(1, 3, 4, 77)
        equal(len(site.calls()), 1 + (kind == "pbs"), "one call for all jobs, and qselect for 77")
        equal({number: row[0] for number, row in seen.items()},
              {1: "ended", 3: "waits", 4: "runs"})
        assert seen[3][2] == reason, seen

        equal(pool.refused(5, WINNOW_POOL_PARTITION="nosuch", WINNOW_POOL_QUEUE="nosuch"), refusal)
        assert "--wrong" in pool.refused(5, "--wrong")
        script = pool.call("ask", WINNOW_DRY_RUN="1", WINNOW_JOB=NAME % 4).stdout
        equal(script.strip(), site.job(4)["script"].strip(), "a dry run")
        equal(len(site.load("jobs")), 4, "jobs")

        pool.back(4, 1, 77)
        equal([site.job(number)["state"] for number in (3, 4)], ["waits", "ended"])
        left = [name for name in os.listdir(os.path.join(pool.folder, ".winnow/jobs"))
                if name.startswith((NAME % 4, NAME % 1))]
        equal(left, [])

        site.say("cannot connect to server")
        for verb in ("look", "back"):
            done = pool.call(verb, NAME % 3, status=1)
            equal((done.stdout, done.stderr.strip()), ("", "cannot connect to server"))

        os.unlink(os.path.join(pool.folder, ".winnow/access"))
        site.say(None)
        pool.ask(6, "-A" if kind == "pbs" else "-P" if kind == "lsf" else "--qos", "a b")
        site.run(5)
        equal(lab.lines("started")[2], "tcp://10.0.0.5:5570")
    test.__name__ = kind
    return test


def batch_details(kind, rename, variable, limits):
    """Ids, submit limits, the access file, and calls from inside a job."""
    def test(lab):
        pool, site = Pool(lab, kind), Site(lab.path("site"))
        outer = {"SLURM_JOB_ID": "9", "PBS_JOBID": "9", "LSB_JOBID": "9", "LSB_HOSTS": "n1",
                 "TMPDIR": lab.folder, "CUDA_VISIBLE_DEVICES": "3"}
        before = f'printf "%s\\n" "$WINNOW_ACCESS" "$MINE" "$PATH" >{lab.path("seen")}; exit'
        place = pool.ask(1, rename, "mine", WINNOW_ACCESS="/it's/access", WINNOW_BEFORE=before,
                         MINE="a,b c", **outer)
        equal([name for name in outer if name in site.job(1)["env"]], [], "the outer job's")
        equal(pool.look(1)[1][:2], ("waits", place), "a renamed job")
        equal(site.run(1), 0)
        equal(lab.lines("seen"), ["/it's/access", "a,b c", pool.env["PATH"]])

        pool.call("requeue", **{variable: place})
        equal(site.job(1)["state"], "waits")
        assert variable in pool.call("requeue", status=1).stderr

        os.unlink(os.path.join(pool.folder, ".winnow/jobs", NAME % 1 + ".id"))
        equal(pool.look(1, WINNOW_ID_1=place)[1][:2], ("waits", place), "the recorded id")
        pool.call("back", NAME % 1, WINNOW_ID_1=place)
        equal(site.job(1)["state"], "ended")

        for text, status in limits:
            site.say(text)
            assert text.split(": ")[-1] in pool.refused(2, status=status)
    test.__name__ = kind + "_ids_and_limits"
    return test


# The final states of each batch system, and others, of which the last one does not exist.
STATES = [
    ("slurm", "BOOT_FAIL CANCELLED COMPLETED DEADLINE FAILED NODE_FAIL OUT_OF_MEMORY PREEMPTED "
              "TIMEOUT", "REQUEUE_HOLD SPECIAL_EXIT COMPLETING EXPEDITING FUTURE"),
    ("pbs", "F X C", "H M E Z"),
    ("lsf", "DONE EXIT ZOMBI", "PSUSP UNKWN FUTURE"),
]


def only_final_states_end_a_job(lab: Lab) -> None:
    pool = Pool(lab, "slurm")
    for number, (kind, final, others) in enumerate(STATES, 1):
        pool.program = repo("packaging", "pools", kind)
        pool.ask(number)
        for state in final.split() + others.split():
            pool.site.change(number, shown=state)
            equal(pool.look(number)[number][0] == "ended", state in final.split(), (kind, state))
        pool.back(number)
        equal(pool.site.job(number)["state"], "ended", f"{kind} cancels it")


# The queues of Grid Engine and HTCondor, with one job in the state $STATE.
QUEUE = r"""#!/bin/sh
case ${0##*/} in
qstat) printf '%s\n' "5 0.5 w me $STATE" "  Full jobname: winnow-0123abcd-1" ;;
condor_q) echo "winnow-0123abcd-1 5 $STATE undefined" ;;
*) echo "${0##*/}" >>../cancelled ;;
esac
"""


def states_of_grid_engine_and_htcondor(lab: Lab) -> None:
    pool = Pool(lab, "sge")
    for name in ("qstat", "qdel", "condor_q", "condor_rm"):
        os.chmod(lab.write("queue/" + name, QUEUE), 0o755)
    pool.env["PATH"] = lab.path("queue") + ":" + lab.env["PATH"]
    for kind, state, expected in (("sge", "x", "runs"), ("htcondor", "3", "ended"),
                                  ("htcondor", "4", "ended"), ("htcondor", "8", "waits")):
        lab.write(f"it's a folder/.winnow/jobs/{NAME % 1}.events", "000 (005.000.000) submitted\n")
        pool.program = repo("packaging", "pools", kind)
        equal(pool.look(1, STATE=state)[1][0], expected, (kind, state))
        pool.call("back", NAME % 1, STATE=state)
    equal(lab.lines("cancelled"), ["qdel", "condor_rm"])


def ends_for_memory_are_marked(lab: Lab) -> None:
    pool = Pool(lab, "slurm")
    for number, (kind, change) in enumerate((
            ("slurm", {"shown": "OUT_OF_MEMORY"}), ("pbs", {"status": -27}),
            ("lsf", {"status": 130, "exit_reason": "TERM_MEMLIMIT: job killed"})), 1):
        pool.program = repo("packaging", "pools", kind)
        pool.ask(number)
        pool.site.change(number, state="ended", **change)
        equal(pool.look(number)[number][2][:5], "oom: ", kind)
    pool.program = repo("packaging", "pools", "htcondor")
    for name in ("condor_q", "condor_rm"):
        os.chmod(lab.write("queue/" + name, QUEUE), 0o755)
    for hold, word in (("34 over its limit", "oom"), ("34 Disk usage exceeded", "held"),
                       ("21 Memory usage exceeded", "oom"), ("13 no file memory.txt", "held")):
        text = pool.look(1, STATE="5 " + hold, PATH=lab.path("queue") + ":" + lab.env["PATH"])[1][2]
        equal(text.split(":")[0], word, hold)


def warnings_are_no_data(lab: Lab) -> None:
    pool, site = cluster(lab, secrets="s3    Opaque")
    site.say("Warning: this kind of token is deprecated", 0)
    pool.ask(1, "--patch", "{}", WINNOW_POOL_SECRETS="s3")
    assert "Warning" not in last_manifest(site), last_manifest(site)
    pool.program = repo("packaging", "pools", "slurm")
    site.say("999", 0)
    equal(pool.ask(2), "3")


def daemons_do_not_block(lab: Lab) -> None:
    """Each command of the batch system leaves one behind, with its standard streams closed."""
    pool = Pool(lab, "slurm")
    stay = lab.write("stay", "")
    for name in "squeue", "qstat", "bjobs", "condor_q", "kubectl", "curl":
        os.chmod(lab.write("daemons/" + name, f"#!/bin/sh\nwhile [ -e {stay} ]; do sleep 0.1; done "
                           "</dev/null >/dev/null 2>&1 &\necho down >&2; exit 1\n"), 0o755)
    for kind in "slurm", "srun", "pbs", "lsf", "sge", "htcondor", "kubernetes", "ray":
        pool.program = repo("packaging", "pools", kind)
        assert "down" in pool.call("look", NAME % 1, status=1, WINNOW_ID_1="5",
                                   PATH=lab.path("daemons") + ":" + lab.env["PATH"]).stderr, kind
    os.unlink(stay)


def grid_engine_suspends_without_ending_the_agent(lab: Lab) -> None:
    pool = Pool(lab, "sge")
    agent = lab.write("agent", "#!/bin/sh\nkill -USR1 $$ && echo alive\n")
    os.chmod(agent, 0o755)
    for args, expected in (((), "alive\n"), (("-l", "s_rt=60"), "")):
        script = pool.call("ask", *args, WINNOW_DRY_RUN="1", WINNOW_JOB=NAME % 1,
                           WINNOW_PROGRAM=agent).stdout
        equal(subprocess.run(["bash", "-c", script], stdout=subprocess.PIPE, text=True,
                             timeout=TIMEOUT_S).stdout, expected, args)


def slurm_finds_jobs(lab):
    """In hidden partitions, on other clusters, and by name if `ask` was interrupted."""
    pool, site = Pool(lab, "slurm"), Site(lab.path("site"))
    ids = [pool.ask(1, WINNOW_POOL_PARTITION="hidden"), pool.ask(2, "--clusters=other"),
           pool.ask(3, SBATCH_CLUSTERS="third"), pool.ask(4)]
    equal(ids, ["1", "2;other", "3;third", "4"])
    os.unlink(os.path.join(pool.folder, ".winnow/jobs", NAME % 4 + ".id"))
    equal(pool.look(1, 2, 3, 4), {at + 1: ("waits", ids[at], "") for at in range(4)})
    equal(pool.look(5, WINNOW_ID_5="2"), {}, "the same number on another cluster")
    pool.back(1, 2, 3, 4)
    equal({job["state"] for job in site.load("jobs")}, {"ended"})


def slurm_resources(lab):
    """The pool's request wins over SBATCH_* defaults, and arguments win over both."""
    pool, site = Pool(lab, "slurm"), Site(lab.path("site"))
    cases = [
        ((), {"SBATCH_GRES": "tmp:5,gpu:a100:1", "SBATCH_MEM_PER_NODE": "1"},
         ["4001M", "tmp:5,gpu:a100:2"]),
        ((), {"SBATCH_GPUS": "v100:1", "SBATCH_MEM_PER_CPU": "1"}, ["4001M", "gpu:v100:2"]),
        ((), {"SBATCH_GRES": "gpu:1", "WINNOW_GPUS": "0"}, ["4001M", "gpu:1"]),
        (("--gres=shard:1",), {}, ["4001M", "shard:1"]),
        ((), {"SBATCH_GRES": "tmp:5,mps:50"}, ["4001M", "tmp:5,mps:50"]),
        (("--gres", "tmp:5"), {}, ["4001M", "tmp:5,gpu:2"]),
        (("--gpus=2", "--mem-per-cpu=1G"), {}, [None, None])]
    for number, (args, env, asked) in enumerate(cases, 1):
        pool.ask(number, *args, **env)
        equal(site.job(number)["asked"][2:4], asked, f"{args} {env}")
    assert "'--wait'" in pool.refused(9, "--wait")


def excluded_nodes(lab):
    pool = Pool(lab, "slurm")
    pool.env.update(WINNOW_DRY_RUN="1", WINNOW_JOB=NAME % 1, WINNOW_EXCLUDE="n1,n2")
    for args, nodes in (([], ""), (["-x", "a[1-2]"], "a[1-2],"), (["--exclude=a"], "a,"),
                        (["--exclude", lab.write("nodes", "a\nb\n")], "a,b,")):
        assert f" --exclude={nodes}n1,n2\n" in pool.call("ask", *args).stdout, args
    assert "--exclude" not in pool.call("ask", "-w", "n1").stdout
    pool.program = repo("packaging", "pools", "lsf")
    assert """-R "select[hname!='n1' && hname!='n2']"\n""" in pool.call("ask").stdout


# Slurm's commands inside job 7, in the formats of 22.05. n2 has an agent, n3 the user's own step.
ALLOCATION = r"""#!/bin/sh
case ${0##*/}:$2 in
squeue:*) printf '%s\n' '7.batch n1 batch' '7.0 n2 winnow-0123abcd-9' '7.1 n3 bash' ;;
scontrol:hostnames) echo "$3" | sed 's/n.1-2./n1 n2/' ;;
scontrol:*) printf '%s\n' 'JobId=8 ArrayJobId=7' '  Nodes=n9 CPU_IDs=0 Mem=0 GRES=' '' \
    'JobId=7 ArrayJobId=7' '  Nodes=n[1-2] CPU_IDs=0-3 Mem=0 GRES=gpu:a100:2(IDX:0,2)' \
    '  Nodes=n3 CPU_IDs=0 Mem=0 GRES=' "  $REQUEST" ;;
scancel:*) echo "$2 $3" >>../cancelled ;;
srun:*) echo 'srun: error: Unable to create step' >&2; exit 1 ;;
esac
"""


def job_steps(lab: Lab) -> None:
    pool = Pool(lab, "srun")
    for name in ("squeue", "scontrol", "scancel", "srun"):
        os.chmod(lab.write("allocation/" + name, ALLOCATION), 0o755)
    pool.env.update(PATH=lab.path("allocation") + ":" + lab.env["PATH"], SLURM_JOB_ID="7",
                    WINNOW_TIME_S="0")
    for number, excluded, asked in ((1, "n11", ["gpu:2", "n1"]), (2, "", ["n3"]),
                                    (1, "n1", ["n3"])):
        line = pool.ask(number, WINNOW_DRY_RUN="1", WINNOW_EXCLUDE=excluded)
        equal(re.findall(r"--(?:gres|nodelist)=(\S*)", line), asked)
    assert " --gpus=2 " in pool.ask(1, WINNOW_DRY_RUN="1", REQUEST="TresPerJob=gres:gpu:4")
    assert "in use" in pool.refused(1, status=75, WINNOW_EXCLUDE="n1,n3")
    assert "sbatch or salloc" in pool.refused(1, SLURM_JOB_ID="")
    assert "multi-node" in pool.refused(1, WINNOW_NODES="2")
    equal(pool.refused(1), "n1: srun: error: Unable to create step")
    equal(pool.look(2, 9), {2: ("ended", "", ""), 9: ("runs", "7.0", "")})
    lab.write(f"it's a folder/.winnow/jobs/{NAME % 9}.log", "")
    pool.back(2, 9)
    pool.back(9)
    equal(lab.read("cancelled"), "--signal=TERM 7.0\n--signal=KILL 7.0\n")


def job_arrays(lab):
    """An array would run several jobs where the pool counts one."""
    arrays = {"slurm": [["--array=1-2"], ["--array", "1-2"], ["--arr=1-2"], ["-a1-2"], ["-a", "1"]],
              "pbs": [["-J", "1-2"], ["-J1-2"], ["-t", "1-2"]],
              "lsf": [["-J", "name[1-2]"], ["-J", "name[1-9]%2"]]}
    pool = Pool(lab, "slurm")
    for kind, cases in arrays.items():
        pool.program = repo("packaging", "pools", kind)
        for args in cases:
            assert "--max-jobs" in pool.refused(1, *args), (kind, args)
    pool.ask(1, "-J", "name")


def slurm_details(lab):
    """Slurm's variables of a surrounding job or of a user do not reach the job."""
    pool, site = Pool(lab, "slurm"), Site(lab.path("site"))
    pool.ask(1, SBATCH_JOB_NAME="other", SLURM_MEM_PER_CPU="5", SLURM_CONF="/etc/x", MINE="1",
             WINNOW_POOL_PARTITION="it's", WINNOW_NODES="2", WINNOW_CPUS="7")
    job = site.job(1)
    equal(job["name"], NAME % 1)
    equal(job["asked"], ["2", "4", "2001M", "gpu:1", "61", "it's"])
    equal({name: job["env"].get(name) for name in ("SLURM_MEM_PER_CPU", "SLURM_CONF", "MINE")},
          {"SLURM_MEM_PER_CPU": None, "SLURM_CONF": "/etc/x", "MINE": "1"})


def pbs_forgets(lab):
    """A server that keeps no history does not know why a job ended; its output does."""
    pool, site = Pool(lab, "pbs"), Site(lab.path("site"))
    lab.write("site/no-history", "")
    pool.ask(1)
    pool.ask(2)
    site.run(1)
    site.change(1, forgotten=True)
    seen = pool.look(1, 2)
    equal(seen[1], ("ended", "1.pbs", "cannot start: reason of " + NAME % 1))
    equal(seen[2][0], "waits")
    equal(pool.look(2, 1), seen, "an error after the output for another job")
    pool.back(1, 2)


def lsf_forgets(lab):
    pool, site = Pool(lab, "lsf"), Site(lab.path("site"))
    pool.ask(1, LONG="x" * 50000)
    pool.ask(2)
    site.change(1, state="ended", forgotten=True)
    equal(list(pool.look(1, 2)), [2])
    pool.back(1, 2)
    site.change(2, forgotten=True)
    equal(pool.look(1, 2), {})


def checks_leave_no_job(lab):
    """Only a refusal of a real job counts: --test-only also fails while nodes are down."""
    pool, site = Pool(lab, "slurm"), Site(lab.path("site"))
    pool.call("check", WINNOW_JOB=NAME % 0)
    equal(site.load("jobs"), [])
    lab.write("site/nodes-down", "")
    for kind, hold, queue in (("slurm", "--begin=now+1day", "--partition=x"), ("pbs", "-h", "-qx"),
                              ("lsf", "-H", "-qx")):
        pool.program = repo("packaging", "pools", kind)
        site.save("jobs", [])
        site.forget_calls()
        pool.call("check", WINNOW_JOB=NAME % 0)
        assert any(hold in call for call in site.calls()), site.calls()
        pool.call("check", queue, status=1, WINNOW_JOB=NAME % 0)
        equal([job["state"] for job in site.load("jobs")], ["ended"])


def pbs_details(lab):
    """Resources of a node go into the select, and a job without an id is found by name."""
    pool, site = Pool(lab, "pbs"), Site(lab.path("site"))
    pool.ask(1, "-l", "mem=8gb,place=excl", "-A", "a b", "-lngpus=1", "-l", "mpiprocs=2")
    equal(site.job(1)["asked"],
          ["select=1:ncpus=6:mem=8gb:ngpus=1:mpiprocs=2", "walltime=3601", "place=excl"])
    os.unlink(os.path.join(pool.folder, ".winnow/jobs", NAME % 1 + ".id"))
    equal(pool.look(1)[1][:2], ("waits", "1.pbs"))
    pool.back(1)
    equal(site.job(1)["state"], "ended")
    pool.ask(2, "-l", "select=1:gpu_model=a100")
    equal(site.job(2)["asked"][0], "select=1:ncpus=6:mem=4001mb:ngpus=2:gpu_model=a100")


def a_trial_on_slurm(lab):
    """The whole way, with the real program: a job's agent runs a trial."""
    pool, site = Pool(lab, "slurm"), Site(lab.path("site"))
    lab.winnow("keygen", "pool")
    lab.coordinator("tcp://127.0.0.1:*", "--share", pool.folder)
    lab.winnow("submit", lab.write("sweep.yaml", """sweep: 1
name: s
command: [sh, -c, 'echo value={x}']
objective: {metric: value}
project: {package: false}
space: {x: {int: [1, 3]}}
search: {sampler: grid}
"""))
    pool.ask(1, WINNOW_PROGRAM=os.path.abspath(os.environ["WINNOW_UNDER_TEST"]), WINNOW_SLOTS="1",
             WINNOW_IDLE_S="1", WINNOW_MEMORY_MB="0", WINNOW_GPUS="0")
    equal(site.run(1), 0, "the agent's exit status")
    equal(lab.counts()["finished"], 3)
    equal(pool.look(1)[1], ("ended", "1", "COMPLETED"))


def cluster(lab, **answers):
    pool = Pool(lab, "kubernetes")
    pool.site.save("answers", answers)
    pool.env.update(WINNOW_POOL_IMAGE="it's:1", WINNOW_OWNER="first")
    return pool, pool.site


def last_manifest(site):
    return [job["script"] for job in site.load("jobs") if job["name"] == "Job"][-1]


def kubernetes(lab):
    pool, site = cluster(lab, secrets="s3    Opaque\nreg   kubernetes.io/dockerconfigjson")
    pool.env.update(WINNOW_POOL_SECRETS="s3,reg", WINNOW_POOL_NAMESPACE="sweeps")
    equal(pool.ask(1), "job/" + NAME % 1)
    job, secret = [job["script"] for job in site.load("jobs")]
    for part in ("image: 'it''s:1'", "cpu: 6, memory: 4457Mi, nvidia.com/gpu: 2",
                 "imagePullSecrets: [{name: reg},]", "envFrom: [{secretRef: {name: s3}},]",
                 "activeDeadlineSeconds: 4201", "--memory 4001MiB"):
        assert part in job, job
    assert "uid: 0b5e1b0c-5a0e-4a51-9b0c-0123456789ab" in secret, secret
    assert "\n    secret }$x`b'\"\\\n" in secret, secret
    for text in (job, json.dumps(site.calls())):
        assert "}$x" not in text, "the key is only in the secret"
    assert all("--namespace=sweeps" in call or "config" in call for call in site.calls())

    for listens, service, dialed in (("tcp://10.0.0.5:5570", "", "tcp://10.0.0.5:5570"),
                                     ("tcp://127.0.0.1:5570", "", "ipc:///winnow/socket"),
                                     ("tcp://winnow-0:5570", "w.svc", "tcp://w.svc:5570")):
        pool.ask(2, WINNOW_CONNECT=listens, POD_SERVICE=service)
        assert f"WINNOW_CONNECT, value: '{dialed}'" in last_manifest(site), listens

    patched = pool.call("ask", "--patch", "{}", WINNOW_DRY_RUN="1", WINNOW_JOB=NAME % 7).stdout
    assert patched.endswith("# patched: --local -f - -o yaml --patch {}\n"), patched
    site.say('Error from server (Forbidden): jobs.batch "j" is forbidden: exceeded quota: q')
    assert "exceeded quota" in pool.refused(7, status=75, WINNOW_POOL_SECRETS="")
    site.say('E1224 00:50:52 "Unhandled"\nerror: no server')
    equal(pool.refused(7), "error: no server")
    equal(pool.call("look", NAME % 1, status=1).stdout, "")


def container_script(lab, site):
    """As the kubelet runs it, with the container's folders in the test's."""
    script = re.search(r"- \|\n((?: {10}.*\n|\n)+)", last_manifest(site)).group(1)
    script = kubernetes_expand(script.replace("\n          ", "\n"), {"WINNOW_JOB": "expanded"})
    lab.write("pod/etc/winnow/key", "k\n")
    os.makedirs(lab.path("pod/winnow"), exist_ok=True)
    return ["sh", "-c", re.sub(r"(?<![\w/])(/etc)?/winnow/", lambda found:
                               lab.path("pod") + found[0], script)]


def kubernetes_container(lab):
    pool, site = cluster(lab)
    told = nasty(random.Random(SEED)) + " $$ $$$ $(WINNOW_JOB) $$(WINNOW_JOB) $(OTHER) $"
    pool.ask(1, WINNOW_BEFORE="TOLD='%s'\n\nexport TOLD" % told.replace("'", "'\\''"))
    lab.write("stay", "")
    env = {**lab.env, "PATH": lab.path("pro grams") + ":" + lab.env["PATH"]}
    pod = subprocess.Popen(container_script(lab, site), env=env, cwd=lab.folder,
                           stdout=subprocess.DEVNULL)
    wait_for("the agent", lambda: "agent" in lab.lines("started"))
    equal(os.stat(lab.path("pod/winnow/key")).st_mode & 0o777, 0o600)
    lines = lab.read("started").split("\n")
    equal("\n".join(lines[3:lines.index("agent")]), told)
    wait_for("its trap", lambda: pod.terminate() or pod.poll() is not None)
    equal(pod.returncode, 143, "a Pod that is drained has not done its work")

    site.save("answers", {"lacks": ["create pods/exec"]})
    for before, status, said in (
            ("echo no such module; exit 4", 4, "no such module"),
            ("PATH=/nowhere; cat() { :; }", 127,
             "the image has no winnow, and copying it needs the right to create pods/exec")):
        pool.ask(2, WINNOW_BEFORE=before)
        done = subprocess.run(container_script(lab, site), env=env, text=True, capture_output=True)
        equal((done.returncode, done.stdout), (status, said + "\n"))


def kubernetes_stays_in_its_context(lab):
    def places(*args, **env):
        site.forget_calls()
        pool.call(*args, WINNOW_JOB=NAME % 1, **env)
        return {" ".join(call[1:3]) for call in site.calls() if "config" not in call}

    pool, site = cluster(lab, context="research", namespaces={"research": "lab"})
    first = {"--context=research --namespace=lab"}
    equal(places("ask"), first)
    site.save("answers", {"context": "production", "namespaces": {"research": "other"}})
    for args in (["ask"], ["look", NAME % 1], ["back", NAME % 1]):
        equal(places(*args), first, args)
    equal(places("ask", WINNOW_OWNER="second"), {"--context=production --namespace=default"})
    equal(places("ask", WINNOW_POOL_NAMESPACE="mine"), {"--context=research --namespace=mine"})
    equal(places("ask", WINNOW_POOL_CONTEXT="third"), {"--context=third --namespace=default"})
    site.say("error: no server")
    assert "in the context 'third', where the pool began" in pool.refused(1)


def kubernetes_names_missing_rights(lab):
    pool, site = cluster(lab, context="c", lacks=["list pods", "create secrets"])
    missing = "missing rights in the namespace default: "
    equal(pool.refused(1), missing + "create secrets, list pods")
    site.save("answers", {"context": "c", "lacks": ["create pods/exec", "create pods"]})
    equal(pool.refused(1, WINNOW_CONNECT="tcp://127.0.0.1:5570"), missing + "create pods/exec")
    equal(site.load("jobs"), [])
    pool.ask(1)  # a direct connection needs neither


def kubernetes_lists(site, lines, **answers):
    """The lines are as a cluster of version 1.34 gave them to the template."""
    site.save("answers", {"jobs,pods": lines.replace("J", NAME[:-2]), **answers})


def kubernetes_security_policy(lab):
    pool, site = cluster(lab)
    pool.ask(1)
    assert "securityContext: {}" in last_manifest(site), "apt and sudo work where they may"
    kubernetes_lists(site, """
J2 1 waits "" ""
J2 22026-12-24T00:50:14Za/p2 waits %!q(<nil>) %!q(<nil>)
J2 22026-12-24T00:50:14Zb waits "CreateContainerConfigError" "container has runAsNonRoot and …"
""", restricted=True)
    pool.ask(2)
    equal(re.findall(r"runAs\w+: \w+", last_manifest(site)), ["runAsNonRoot: true"])
    state, _, text = pool.look(2)[2]
    assert state == "ended" and "user 1000" in text, text
    pool.ask(3)
    assert "runAsNonRoot: true, runAsUser: 1000" in last_manifest(site)
    equal({job["name"] for job in site.load("jobs")}, {"Job", "Secret"}, "Pods are dry runs")


def kubernetes_states(lab):
    pool, site = cluster(lab)
    kubernetes_lists(site, r"""
J1 1 waits "" ""
J1 22026-12-24T00:50:14Za/p1 runs %!q(<nil>) %!q(<nil>)
J2 1 waits "" ""
J2 22026-12-24T00:50:14Za/p2 waits %!q(<nil>) %!q(<nil>)
J2 22026-12-24T00:50:14Zb waits "ImagePullBackOff" "Back-off pulling image \"no:1\""
J3 1 waits "" ""
J3 3Failed ended "PodFailurePolicy" "Container agent failed with exit code 127"
J3 22026-12-24T00:50:14Za/p3 waits %!q(<nil>) %!q(<nil>)
J3 22026-12-24T00:50:14Zb waits "Error" "first\nthe image has no \"winnow\"\n"
J4 1 waits "" ""
J4 22026-12-24T00:50:14Za/p4 waits "Evicted" "The node was low on memory"
J4 22026-12-24T00:51:14Za/q4 runs %!q(<nil>) %!q(<nil>)
J5 1 waits "" ""
J6 1 waits "" ""
J6 22026-12-24T00:50:14Za/p6 waits %!q(<nil>) %!q(<nil>)
J6 3Complete ended "CompletionsReached" "Reached expected number of succeeded pods"
J7 1 waits "" ""
J7 3Failed ended "PodFailurePolicy" "Container agent failed with exit code 137"
J7 22026-12-24T00:50:14Za/p7 waits %!q(<nil>) %!q(<nil>)
J7 22026-12-24T00:50:14Zb waits "OOMKilled" %!q(<nil>)
""", events=NAME % 5 + " exceeded quota: q", p6="first\nno tunnel\thas opened")
    jobs = pool.look(*range(1, 9), WINNOW_AGENT_1="connected", WINNOW_AGENT_4="connected")
    equal({number: (row[0], row[2]) for number, row in jobs.items()}, {
        1: ("runs", ""), 2: ("waits", 'ImagePullBackOff: Back-off pulling image "no:1"'),
        3: ("ended", 'Error: the image has no "winnow"'), 4: ("runs", ""),
        5: ("waits", "exceeded quota: q"), 6: ("ended", "no tunnel has opened"),
        7: ("ended", "oom: OOMKilled")})
    equal(lab.read(f"it's a folder/.winnow/jobs/{NAME % 6}.log"), "first\nno tunnel\thas opened\n")
    equal([call[3] for call in site.calls() if "delete" in call],
          [f"--selector=winnow-job in ({NAME % 3},{NAME % 6},{NAME % 7})"])
    assert not any("exec" in call for call in site.calls()), "a tunnel for a connected agent"


def ssh(lab):
    def logins():
        return [call for call in site.calls() if "-O" not in call]

    pool, site = Pool(lab, "ssh"), Site(lab.path("site"))
    lab.write("stay", "")
    told = nasty(random.Random(SEED))
    lab.write("told", told)
    pool.env.update(WINNOW_POOL_HOSTS="dead,a:2,b",
                    WINNOW_BEFORE=f"TOLD=$(cat {lab.path('told')})\nexport TOLD")
    lab.write("missing", "cannot load libarchive.so.13\n")
    assert pool.refused(1, WINNOW_POOL_HOSTS="bare").endswith(": cannot load libarchive.so.13")
    equal(os.listdir(lab.path("site/hosts/bare")), [])
    os.unlink(lab.path("missing"))
    site.forget_calls()
    lab.write("share/winnow/lib/LICENCES", "")  # where a wheel has its libraries
    os.chmod(lab.write("counting/gzip", f'#!/bin/sh\n[ "$1" = -d ] || echo >>{lab.path("packed")}\n'
                                        f'exec {shutil.which("gzip")} "$@"\n'), 0o755)
    pool.env["PATH"] = lab.path("counting") + ":" + pool.env["PATH"]
    assert pool.refused(1, WINNOW_POOL_HOSTS="dead").startswith("dead: ")
    site.forget_calls()
    lab.write("packed", "")
    ids = [pool.ask(number, "-p", "2222") for number in (1, 2, 3)]
    assert glob.glob(lab.path("site/hosts/a/*/program-*/lib/LICENCES")), "no libraries copied"
    equal([name.split("/")[0] for name in ids], ["a", "b", "a"], "one a host, then the others")
    pids = [int(name.split("/")[1]) for name in ids]
    equal([call[-2] for call in logins()], ["a", "b", "a"], "logins")
    equal(len(lab.lines("packed")), 1, "archives")
    assert "}$x" not in json.dumps(site.calls()), "a key on a command line"
    lines = wait_for("an agent", lambda: lab.lines("started")[4:] and
                     lab.read("started").split("\n"))
    equal("\n".join(lines[3:lines.index("agent")]), told)
    full = pool.refused(4)
    assert "dead: ssh: connect to host dead port 22: Connection refused" in full, full
    assert "are taken" in pool.refused(4, status=75, WINNOW_POOL_HOSTS="a:2,b")

    equal({number: row[:2] for number, row in pool.look(1, 2, 3, 4).items()},
          {number: ("runs", ids[number - 1]) for number in (1, 2, 3)})
    assert all("2222" in call for call in site.calls()[-2:]), "its options hold for look, too"

    # One ends by itself and makes room; one is taken back; a host is cut off.
    os.kill(pids[1], 9)
    wait_for("its end", lambda: not process_alive(pids[1]))
    equal(pool.look(2)[2], ("ended", ids[1], "cannot start: reason of " + NAME % 2))
    wait_for("nothing to be left", lambda: not os.listdir(lab.path("site/hosts/b")))
    equal(pool.look(2), {})
    assert pool.ask(7, WINNOW_POOL_HOSTS="b,d").startswith("d/"), "b's job has served no sweep"
    assert pool.ask(5).startswith("b/")
    site.say("Connection timed out", status=255)
    state, _, text = pool.look(1)[1]
    assert state == "runs" and "Connection timed out" in text, text
    assert text.startswith("unreachable"), text
    assert "Connection timed out" in pool.call("back", NAME % 1, status=1).stderr
    site.say(None)
    pool.back(1, 2, 3, 5, 7, 9)
    for host in ("a", "b", "d"):
        wait_for("nothing to be left", lambda: not os.listdir(lab.path("site/hosts", host)))
    assert not process_alive(pids[0]) and not process_alive(pids[2])

    # A job gets a tunnel, and another one only if that has ended.
    def tunnels():
        return [line.split() for line in lab.lines("tunnels") if line.endswith(NAME % 6)]

    pool.ask(6, WINNOW_POOL_HOSTS="c")
    (pid, *words), = wait_for("a tunnel", tunnels)
    equal(words[:3] + words[-2:],
          ["tunnel", "maintain", "tcp://10.0.0.5:5570", "relay", NAME % 6])
    wait_for("the agent", lambda: (NAME % 6) in lab.lines("started"))
    assert lab.lines("started")[2].startswith("ipc://" + lab.path("site/hosts/c"))
    equal(pool.look(6)[6][0], "runs")
    equal(len(tunnels()), 1, "tunnels")
    os.kill(int(pid), 9)
    wait_for("another tunnel", lambda: pool.look(6)[6][0] == "runs" and len(tunnels()) == 2)

    # A connected agent needs no login once its sweep is noted, nor does an end that `back` saw.
    os.makedirs(glob.glob(lab.path("site/hosts/c/*/1"))[0] + "/agent/sweeps/s")
    site.forget_calls()
    for agent, count in ("connected", 1), ("connected", 1), ("lost", 2):
        equal(pool.look(6, WINNOW_AGENT_6=agent)[6][0], "runs")
        equal(len(logins()), count, "logins")
    pid = int(pool.look(6)[6][1].split("/")[1])
    os.kill(pid, 15)  # on a busy machine, it might take longer than `back` waits
    wait_for("its end", lambda: not process_alive(pid))
    site.forget_calls()
    pool.back(6)
    equal(pool.look(6)[6][0], "ended")
    equal(len(logins()), 1, "logins")
    wait_for("nothing to be left", lambda: not os.listdir(lab.path("site/hosts/c")))


main(batch("slurm", ["1", "6", "4001M", "gpu:2", "61", None],
           "invalid partition specified: x Batch job submission failed: "
           "Invalid partition name specified", "QOSMaxJobsPerUserLimit"),
     batch("pbs", ["select=1:ncpus=6:mem=4001mb:ngpus=2", "walltime=3601"], "qsub: Unknown queue",
           "Insufficient amount of resource: ncpus (R: 6 A: 0 T: 4) " + "and more " * 12 + "."),
     batch("lsf", ["6", "span[ptile=6]", "rusage[mem=4001MB/host]", "4001MB", "num=2", "61"],
           "nosuch: No such queue. Job not submitted.", "Job slot limit reached;"),
     batch_details("slurm", "--job-name", "SLURM_JOB_ID", [
         (f"sbatch: error: {reason}\nsbatch: error: {POLICY}", status) for reason, status in (
             ("QOSMaxSubmitJobPerUserLimit", 75), ("AssocMaxSubmitJobLimit", 75),
             ("AssocGrpSubmitJobsLimit", 75), ("QOSMaxWallDurationPerJobLimit", 1))]),
     batch_details("pbs", "-N", "PBS_JOBID", [
         ("qsub: would exceed queue workq's per-user limit", 75),
         ("qsub: Maximum number of jobs for user a already in complex", 75),
         ("qsub: Job violates queue and/or server resource limits", 1)]),
     batch_details("lsf", "-J", "LSB_JOBID", [("User <a>: Pending job threshold reached.", 75)]),
     kubernetes_container, kubernetes_stays_in_its_context, kubernetes_names_missing_rights,
     kubernetes_security_policy, kubernetes_states,
     only_final_states_end_a_job, states_of_grid_engine_and_htcondor,
     ends_for_memory_are_marked, warnings_are_no_data, daemons_do_not_block,
     grid_engine_suspends_without_ending_the_agent,
     slurm_finds_jobs, slurm_resources, slurm_details, pbs_forgets, a_trial_on_slurm,
     lsf_forgets, checks_leave_no_job, pbs_details, excluded_nodes, job_arrays, job_steps,
     kubernetes, ssh, conformance, programs_know_their_arguments, grid_engine_and_htcondor_requests)
