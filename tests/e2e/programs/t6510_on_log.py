# SPDX-License-Identifier: Apache-2.0
"""Lines of a trial's output that decide: `on_log`."""

from lab import equal, grid, main, wait_for

RETRY = "on_log: [{match: '%s', do: %s}]"


def rule(name, script, match, action, x=1, y=3):
    text = grid(name, x, y, script, RETRY % (match, action))
    return text.replace("run: {grace: 1s}", "run: {grace: 1s, retry: {failed: 2, backoff: 0s}}")


def no_retry(lab):
    script = "if [ {y} = 1 ]; then echo bad y; fi; if [ {y} = 3 ]; then echo value=1; else exit 3; fi"
    lab.winnow("run", lab.write("s.yaml", rule("n", script, "^bad", "no-retry")))
    trials = lab.json("trials", "n")
    equal([t["attempts"] for t in trials], [1, 3, 1])
    equal(trials[0]["cause"], "exit status 3; it printed: bad y; not tried again, by on_log")


def fail_sweep(lab):
    """At once: nothing waits for the program, which would run on."""
    script = "if [ {y} = 2 ]; then echo no such dataset; sleep 600; fi; echo value=1"
    lab.winnow("run", lab.write("s.yaml", rule("f", script, "no such (data|file)", "fail-sweep")),
               status=1)
    sweep = lab.json("show", "f")
    equal((sweep["state"], sweep["cause"]), ("failed", "trial 1: it printed: no such dataset"))


def tag(lab):
    lab.winnow("run", lab.write("s.yaml", rule(
        "t", "echo using gpu{y}; echo using none; echo value=1", "using (?<device>.+)", "tag")))
    equal([lab.json("show", f"t/{i}")["tags"]["device"] for i in range(3)],
          ["gpu1", "gpu2", "gpu3"])


def exclude_agent(lab):
    """What fails at the bad agent runs at the good one, and the bad one gets no more."""
    coordinator, endpoint = lab.coordinator()
    agents = [lab.agent(endpoint, name, "--slots", "1") for name in ("good", "bad")]
    for agent in agents:
        agent.wait_err("connected to")
    script = 'case "$WINNOW_TMP" in */bad/*) echo ECC error; exit 1;; esac; sleep 0.05; echo value={y}'
    lab.winnow("submit", lab.write("s.yaml", rule("e", script, "ECC", "exclude-agent", y=12)),
               "--connect", endpoint)
    wait_for("the end", lambda: lab.state("e") == "finished")
    attempts = [a for i in range(12) for a in lab.json("show", f"e/{i}")["attempts_list"]]
    ends = sorted(a["end"] for a in attempts)
    # The bad one may have been given its next trial before it failed.
    assert ends in (["exited"] * 12 + ["failed"], ["exited"] * 12 + ["failed"] * 2), ends
    for agent in agents:
        equal(agent.end(), 0)
    equal(coordinator.end(), 0)


def nobody_left(lab):
    lab.winnow("run", lab.write("s.yaml", rule("l", "echo ECC error", "ECC", "exclude-agent")),
               status=1)
    sweep = lab.json("show", "l")
    equal(sweep["state"], "paused")
    assert "excluded and no other can run it: it printed: ECC error" in sweep["cause"], sweep


main(no_retry, fail_sweep, tag, exclude_agent, nobody_left)
