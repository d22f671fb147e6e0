# SPDX-License-Identifier: Apache-2.0
"""Stand-ins for what a site of batch jobs answers to: sbatch, qsub, bsub, kubectl, ssh and
what belongs to them. They refuse options they do not know, and write down what they got.
Nothing starts by itself: the test says what becomes of a job."""

import argparse
import contextlib
import fcntl
import json
import os
import re
import shlex
import subprocess
import sys

COMMANDS = ("sbatch squeue scancel scontrol qsub qstat qselect qdel qrerun bsub bjobs bkill "
            "brequeue "
            "kubectl ssh").split()


class Site:
    """What the test sees, and what the commands share."""

    def __init__(self, folder):
        self.folder = folder
        self.bin = os.path.join(folder, "bin")

    def build(self):
        os.makedirs(self.bin)
        # Python compiles a script at each start, but loads a module from its cache.
        here = os.path.dirname(os.path.abspath(__file__))
        python = [sys.executable, "-ISBc",
                  f"import sys; sys.path.append({here!r}); import batch_site; batch_site.run()"]
        for command in COMMANDS:
            path = os.path.join(self.bin, command)
            with open(path, "w") as file:
                file.write(f"#!/bin/bash\nexec {shlex.join(python)} "
                           f"{shlex.quote(self.folder)} {command} \"$@\"\n")
            os.chmod(path, 0o755)
        self.save("jobs", [])
        self.forget_calls()
        self.say(None)
        return self

    def load(self, name):
        with open(os.path.join(self.folder, name)) as file:
            return json.load(file)

    def save(self, name, value):
        """Atomic, as tests read while commands write."""
        part = os.path.join(self.folder, f"{name}.{os.getpid()}")
        with open(part, "w") as file:
            json.dump(value, file)
        os.replace(part, os.path.join(self.folder, name))

    def say(self, text, status=1):
        """Every command says this and fails, until it is None; with status 0 it is a banner."""
        self.save("says", [text, status])

    def forget_calls(self):
        with open(os.path.join(self.folder, "calls"), "w"):
            pass

    def calls(self):
        """The commands that were called, as lists of words."""
        with open(os.path.join(self.folder, "calls")) as file:
            return [json.loads(line) for line in file]

    def job(self, number):
        return self.load("jobs")[number - 1]

    @contextlib.contextmanager
    def editing_jobs(self):
        """Locked, as a test may change one job while a command adds or cancels another."""
        with open(os.path.join(self.folder, "lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            jobs = self.load("jobs")
            yield jobs
            self.save("jobs", jobs)

    def change(self, number, **changes):
        with self.editing_jobs() as jobs:
            jobs[number - 1].update(changes)

    def add(self, **job):
        with self.editing_jobs() as jobs:
            jobs.append({"id": len(jobs) + 1, "state": "waits", "why": "", "cwd": os.getcwd(),
                         "env": dict(os.environ), **job})
        return len(jobs)

    def start(self, number, **more):
        """Runs the job's script as the site would."""
        job = self.job(number)
        self.change(number, state="runs")
        output = open(os.path.join(job["cwd"], job["output"]), "a")
        return subprocess.Popen(["bash", "-s"], stdin=subprocess.PIPE, stdout=output,
                                stderr=output, cwd=job["cwd"], env=job["env"], text=True, **more)

    def run(self, number):
        process = self.start(number)
        process.communicate(self.job(number)["script"])
        self.change(number, state="ended", status=process.returncode)
        return process.returncode


def fail(text, status=1):
    print(text, file=sys.stderr)
    sys.exit(status)


def options(command, words, known, script="", mark=None, between=()):
    """Reads options of a script's lines and of the command line, the latter of which win.
    known: names, those that take no value with a ! behind."""
    parser = argparse.ArgumentParser(prog=command, add_help=False, allow_abbrev=False)
    parser.error = lambda text: fail(f"{command}: {text}", 2)
    for name in known:
        if name.endswith("!"):
            parser.add_argument(name[:-1], action="store_true", dest=name[:-1].strip("-"))
        else:
            parser.add_argument(name, action="append", dest=name.strip("-"), default=[])
    lines = []
    for line in script.splitlines():
        if not line.startswith("#"):
            break
        if mark and line.startswith(mark + " "):
            lines += shlex.split(line[len(mark):])
    found, rest = parser.parse_known_args([*lines, *between, *words])
    if [word for word in rest if word.startswith("-")]:
        fail(f"{command}: unrecognized option '{rest[0]}'", 2)
    found.rest = rest
    return found


def last(values):
    return values[-1] if values else None


# ---- Slurm ----

def sbatch(site, words):
    script = sys.stdin.read()
    variables = {"JOB_NAME": "job-name", "GRES": "gres", "GPUS": "gpus", "CLUSTERS": "clusters",
                 "MEM_PER_NODE": "mem", "MEM_PER_CPU": "mem-per-cpu", "PARTITION": "partition"}
    between = [f"--{option}={os.environ['SBATCH_' + name]}" for name, option in variables.items()
               if "SBATCH_" + name in os.environ]
    got = options("sbatch", words, ["--parsable!", "--requeue!", "--job-name", "--output",
                                    "--open-mode", "--nodes", "--ntasks-per-node", "--mem",
                                    "--cpus-per-task", "--gres", "--time", "--partition",
                                    "--qos", "--clusters", "--gpus", "--mem-per-cpu",
                                    "--test-only!", "--begin"],
                  script, "#SBATCH", between)
    if last(got.partition) not in (None, "gpu", "it's", "hidden"):
        fail("sbatch: error: invalid partition specified: x\nsbatch: error: Batch job "
             "submission failed: Invalid partition name specified")
    asked = vars(got)
    if got.mem and asked["mem-per-cpu"]:
        fail("sbatch: fatal: --mem, --mem-per-cpu, and --mem-per-gpu are mutually exclusive.")
    if asked["test-only"]:
        if os.path.exists(os.path.join(site.folder, "nodes-down")):
            fail("allocation failure: Requested node configuration is not available")
        fail("sbatch: Job 1 to start at 2026-01-01T00:00:00 using 1 processors on nodes n1", 0)
    cluster = last(got.clusters)
    number = site.add(name=last(asked["job-name"]), script=script, output=last(got.output),
                      cluster=cluster, hidden=last(got.partition) == "hidden",
                      asked=[last(asked[name]) for name in ("nodes", "cpus-per-task", "mem",
                                                            "gres", "time", "partition")])
    parsable = f"{number};{cluster}" if cluster else number
    print(parsable if got.parsable else f"Submitted batch job {number}")


def squeue(site, words):
    got = options("squeue", words, ["--noheader!", "--all!", "--user", "--states", "--format",
                                    "--clusters"])
    if got.clusters:
        print("CLUSTER:", last(got.clusters))
    states = {"waits": "PENDING", "runs": "RUNNING"}
    for job in site.load("jobs"):
        state = states.get(job["state"]) or ("FAILED" if job.get("status") else "COMPLETED")
        visible = job["cluster"] == last(got.clusters) and (got.all or not job["hidden"])
        if visible and (job["state"] in states or got.states):
            state = job.get("shown", state)
            line = last(got.format).replace("%j", job["name"]).replace("%T", state)
            print(line.replace("%i", str(job["id"])).replace("%r", job["why"] or "None"))


def scancel(site, words):
    got = options("scancel", words, ["--quiet!", "--clusters"])
    for number in map(int, got.rest):
        if site.job(number)["cluster"] == last(got.clusters):
            site.change(number, state="ended", status=15)


def requeue(site, name):
    site.change(int(name.split(".")[0]), state="waits")


def scontrol(site, words):
    assert words[0] == "requeue", words
    requeue(site, words[1])


# ---- PBS ----

def qsub(site, words):
    script = sys.stdin.read()
    got = options("qsub", words, ["-N", "-S", "-r", "-j", "-o", "-l", "-q", "-A", "-V!", "-h!"],
                  script, "#PBS")
    if not re.fullmatch(r"[A-Za-z][\w-]{0,14}", last(got.N)):
        fail("qsub: illegal -N value")
    if last(got.q) not in (None, "gpu"):
        fail("qsub: Unknown queue", 170)
    # a job of PBS begins with few variables
    env = {**(os.environ if got.V else {}), "PATH": "/usr/bin:/bin", "HOME": os.environ["HOME"]}
    number = site.add(name=last(got.N), script=script, output=last(got.o), env=env, asked=got.l)
    print(f"{number}.pbs")


def known_pbs_job(site, command, name):
    number = int(name.split(".")[0])
    if number <= len(site.load("jobs")) and not site.job(number).get("forgotten"):
        return site.job(number)
    print(f"{command}: Unknown Job Id {name}", file=sys.stderr)
    return None


def qstat(site, words):
    got = options("qstat", words, ["-xf!", "-f!"])
    if got.xf and os.path.exists(os.path.join(site.folder, "no-history")):
        fail("qstat: PBS is not configured to maintain job history", 0)
    jobs = []
    for name in got.rest:
        job = known_pbs_job(site, "qstat", name)
        jobs.append(job)
        if job:
            print(f"Job Id: {job['id']}.pbs\n    Job_Name = {job['name']}")
            state = {"waits": "Q", "runs": "R", "ended": "F"}[job["state"]]
            print("    job_state =", job.get("shown", state))
            if job["state"] == "ended":
                print("    Exit_status =", job.get("status", 0))
            comment = "    comment = " + (job["why"] or "Job run on (n1:ncpus=1)")
            print(comment[:70] + "".join("\n\t" + comment[at:at + 70]
                                         for at in range(70, len(comment), 70)))
            # A long environment fills the buffer of stdout in the middle of a line.
            print("    Variable_List = PBS_O_LANG=C,\n\tPBS_O_", end="", flush=True)
            print("QUEUE=normal\n")
    sys.exit(0 if all(jobs) else 153)


def qselect(site, words):
    got = options("qselect", words, ["-u", "-N"])
    for job in site.load("jobs"):
        if job["name"] == last(got.N) and job["state"] != "ended":
            print(f"{job['id']}.pbs")


def qdel(site, words):
    status = 0
    for name in options("qdel", words, []).rest:
        job = known_pbs_job(site, "qdel", name)
        if job is None:
            status = 170
        elif job["state"] == "ended":
            print("qdel: Job has finished", name, file=sys.stderr)
            status = 35
        else:
            site.change(job["id"], state="ended", status=271)
    sys.exit(status)


def qrerun(site, words):
    requeue(site, *words)


# ---- LSF ----

def bsub(site, words):
    script = sys.stdin.read()
    got = options("bsub", words, ["-J", "-r!", "-o", "-n", "-R", "-gpu", "-W", "-q", "-P", "-M",
                                  "-H!"], script, "#BSUB")
    if last(got.q) not in (None, "gpu"):
        fail(f"{last(got.q)}: No such queue. Job not submitted.", 255)
    number = site.add(name=last(got.J), script=script, output=last(got.o),
                      asked=[*got.n, *got.R, *got.M, *got.gpu, *got.W])
    print(f"Job <{number}> is submitted to default queue <normal>.")


def bjobs(site, words):
    got = options("bjobs", words, ["-a!", "-noheader!", "-o"])
    fields = last(got.o).split()
    assert fields.pop() == "delimiter='|'", words
    # LSF forgets an ended job after CLEAN_PERIOD, an hour by default.
    jobs = [job for job in site.load("jobs")
            if (got.a or job["state"] != "ended") and not job.get("forgotten")]
    if not jobs:
        fail("No job found", 255)
    for job in jobs:
        ended = "EXIT" if job.get("status") else "DONE"
        state = {"waits": "PEND", "runs": "RUN"}.get(job["state"], ended)
        row = {"job_name": job["name"], "jobid": str(job["id"]),
               "exit_reason": job.get("exit_reason", "-"),
               "stat": job.get("shown", state),
               "exit_code": str(job.get("status") or "-"), "pend_reason": job["why"] or "-"}
        print("|".join(row[field] for field in fields))


def bkill(site, words):
    status = 0
    for number in options("bkill", words, []).rest:
        if site.job(int(number))["state"] == "ended":
            print(f"Job <{number}>: Job has already finished", file=sys.stderr)
            status = 255
        else:
            site.change(int(number), state="ended", status=130)
            print(f"Job <{number}> is being terminated")
    sys.exit(status)


def brequeue(site, words):
    requeue(site, *words)


# ---- Kubernetes ----

def kubernetes_expand(text, variables):
    """What the kubelet makes of a container's command or variable: `$$` is `$`, `$(NAME)` is
    the value of a known variable, and all else stays."""
    return re.sub(r"\$\$|\$\(([^)]*)\)",
                  lambda found: "$" if found[0] == "$$" else variables.get(found[1], found[0]),
                  text)


def kubectl_create(site, words, answers):
    given = sys.stdin.read()
    kind = re.search(r"^kind: (\w+)", given, re.M).group(1)
    demands = ("runAsNonRoot: true", "allowPrivilegeEscalation: false", "drop: [ALL]",
               "seccompProfile: {type: RuntimeDefault}")
    if kind == "Pod" and "create pods" in answers.get("lacks", []):
        fail('Error from server (Forbidden): cannot create resource "pods"')
    if kind == "Pod" and answers.get("restricted") and not all(part in given for part in demands):
        fail('Error from server (Forbidden): violates PodSecurity "restricted:latest"')
    if "--dry-run=server" not in words:
        site.add(name=kind, script=given)
    print("Warning: something about security")
    print("0b5e1b0c-5a0e-4a51-9b0c-0123456789ab")


def kubectl(site, words):
    """Keeps what is created. The test's `answers` has the output of `get KIND` and `logs POD`,
    the current `context`, the `namespaces` of contexts, the rights that the user `lacks`, and
    whether the namespace is `restricted`."""
    if any(word.startswith("--request-timeout") for word in words):  # as in a Pod
        fail("The connection to the server localhost:8080 was refused")
    answers = site.load("answers")
    context = last([word[10:] for word in words if word.startswith("--context=")])
    words = [word for word in words if not word.startswith(("--context=", "--namespace="))]
    if words[0] == "create":
        kubectl_create(site, words, answers)
    elif words[0] == "patch":
        print(sys.stdin.read() + "# patched: " + " ".join(words[1:]))
    elif words[0] in ("get", "logs"):
        print(answers.get(words[1], ""))
    elif words[:2] == ["auth", "can-i"]:
        if " ".join(words[2:]).replace(" --subresource=", "/") in answers.get("lacks", []):
            print("no")
            sys.exit(1)
        print("yes")
    elif words[:2] == ["config", "current-context"]:
        print(answers.get("context") or fail("error: current-context is not set"))
    elif words[:2] == ["config", "view"]:
        print(answers.get("namespaces", {}).get(context, ""), end="")
    elif words[0] == "exec":
        fail("error: unable to upgrade connection")
    elif words[0] != "delete":
        fail(f'error: unknown command "{words[0]}" for "kubectl"')


# ---- hosts to log in to ----

def ssh(site, words):
    *before, mark, host, command = words
    got = options("ssh", before, ["-T!", "-o", "-p"])
    assert mark == "--" and not got.rest, words
    assert "BatchMode=yes" in got.o, words
    if host == "dead":
        fail("ssh: connect to host dead port 22: Connection refused", 255)
    folder = os.path.join(site.folder, "hosts", host)
    os.makedirs(folder, exist_ok=True)
    env = {"PATH": os.environ["PATH"], "HOME": folder, "TMPDIR": folder}
    print("Welcome to", host)
    sys.stdout.flush()
    sys.exit(subprocess.run(["sh", "-c", command], env=env, check=False).returncode)


def run():
    site, command, words = Site(sys.argv[1]), sys.argv[2], sys.argv[3:]
    with open(os.path.join(site.folder, "calls"), "a") as file:
        file.write(json.dumps([command, *words]) + "\n")
    text, status = site.load("says")
    if text:
        print(text, file=sys.stderr)
        if status:
            sys.exit(status)
    globals()[command](site, words)
