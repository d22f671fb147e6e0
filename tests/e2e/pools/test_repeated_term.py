# SPDX-License-Identifier: Apache-2.0
"""Batch systems send SIGTERM more than once. A later one must not kill a process that is
already exiting."""

import signal
import time

from lab import equal, main


def terminate_until_gone(process):
    while process.alive():
        process.signal(signal.SIGTERM)
        time.sleep(0.0001)
    equal(process.wait(), 0, process.err())


def agent_and_coordinator(lab):
    coordinator, endpoint = lab.coordinator()
    agents = [lab.agent(endpoint, name, "--slots", "1") for name in ("connected", "alone")]
    for agent in agents:
        agent.wait_err("connected to")
    terminate_until_gone(agents[0])
    terminate_until_gone(coordinator)
    agents[1].wait_err("reconnecting")
    terminate_until_gone(agents[1])


main(agent_and_coordinator)
