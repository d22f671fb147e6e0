# SPDX-License-Identifier: Apache-2.0
"""Runs a sweep on two Ray nodes, kills one, and compares the cost with that of Tune."""
import json
import os
import subprocess
import time
import urllib.request

import ray
from ray import tune
from ray.cluster_utils import Cluster

import psutil  # Ray brings it

TRIALS = 200
WINNOW = os.environ["WINNOW_PROGRAM"]


def usage():
    """CPU seconds and MiB of all processes in the namespace."""
    found = [p.info for p in psutil.process_iter(["cpu_times", "memory_full_info"])]
    return (sum(sum(p["cpu_times"][:4]) for p in found),
            sum(p["memory_full_info"].pss for p in found if p["memory_full_info"]) >> 20)


def ask(*words):
    return json.loads(subprocess.check_output([WINNOW, *words, "-o", "json"]))


def agents():
    return [p for p in psutil.process_iter(["cmdline"])
            if (p.info["cmdline"] or [])[1:2] == ["agent"]]


cluster = Cluster()
cluster.add_node(num_cpus=1, include_dashboard=True, dashboard_port=8265)
victim = cluster.add_node(num_cpus=1)
with open("s.yaml", "w") as file:
    file.write(f"""sweep: 1
name: s
command: [sh, -c, "echo >>{os.getcwd()}/starts; sleep 0.2; echo loss={{x}}"]
objective: {{metric: loss}}
space: {{x: {{int: [1, {TRIALS}]}}}}
search: {{sampler: grid}}
""")
start = usage()[0]
run = subprocess.Popen([WINNOW, "run", "s.yaml", "--pool", "ray", "--max-jobs", "2", "--http",
                        "none", "--listen", "tcp://127.0.0.1:*"])
while len(agents()) < 2 or os.path.getsize("starts") < TRIALS / 2:
    assert run.poll() is None, "the sweep ended before both nodes had an agent"
    time.sleep(0.5)
cpu, memory = usage()
ours = f"{(cpu - start) / os.path.getsize('starts'):.2f} s of CPU per trial, {memory} MiB"
for process in psutil.Process(victim.all_processes["raylet"][0].process.pid).children(True):
    subprocess.run(["kill", "-9", str(process.pid)], capture_output=True)
cluster.remove_node(victim, allow_graceful=False)
assert run.wait() == 0
trials = ask("trials", "s")
assert sorted(t["value"] for t in trials) == list(range(1, TRIALS + 1))
assert {t["state"] for t in trials} == {"finished"} and os.path.getsize("starts") <= TRIALS + 2
assert any(t["attempts"] > 1 for t in trials), "the killed node ran no trial"
for job in json.load(urllib.request.urlopen("http://127.0.0.1:8265/api/jobs/")):
    assert list(job["runtime_env"]["env_vars"]) == ["RAY_JOB_STOP_WAIT_TIME_S"], job

ray.init(address=cluster.address)
results = tune.Tuner(lambda _: {"memory": usage()[1], "cpu": time.process_time()},
                     tune_config=tune.TuneConfig(num_samples=1)).fit()
print(f"each trial finished once; winnow with Ray: {ours}; Tune's trial process alone: "
      f"{results[-1].metrics['cpu']:.2f} s, with one node {results[-1].metrics['memory']} MiB")
ray.shutdown()  # or the end of the cluster would kill this driver
