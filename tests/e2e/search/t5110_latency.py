# SPDX-License-Identifier: Apache-2.0
"""A trial is stopped when it prints a value that its pruner rejects, even if it prints nothing
afterwards: no buffer on the way waits for more. bench/metrics/stops.py measures how quickly."""

from lab import equal, main

TRIAL = """import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
for step in range(3):
    print("loss=1", flush=True)
    signal.sigtimedwait([signal.SIGTERM], 0.1)
print("loss=9", flush=True)
came = signal.sigtimedwait([signal.SIGTERM], 60)
with open(sys.argv[1], "a") as out:
    out.write("TERM\\n" if came else "nothing\\n")
"""


def stops(lab):
    lab.write("trial.py", TRIAL)
    path = lab.write("sweep.yaml", f"""sweep: 1
name: stops
command: [python3, trial.py, {lab.path("noted")}, "{{x}}"]
objective: {{metric: loss, goal: min}}
space: {{x: {{float: [0, 1]}}}}
stop: {{pruner: threshold, upper: 5}}
run: {{parallel: 2, resources: {{cpus: 0}}}}
budget: {{trials: 8}}
""")
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a", "--slots", "2")
    lab.winnow("submit", path, "--follow")
    equal(lab.lines("noted"), ["TERM"] * 8)
    for trial in lab.json("trials", "last"):
        equal((trial["state"], trial["value"], trial["step"]), ("pruned", 9, 3))
        assert "threshold: loss 9 at step 3 is above 5" in trial["cause"], trial
    for process in [agent, coordinator]:
        equal(process.end(), 0)


main(stops)
