# SPDX-License-Identifier: Apache-2.0
"""Two lines, typed on two machines: a coordinator there, an agent here. The token names all
addresses of the coordinator's machine, of which the agent reaches only the second."""

import hosts
from lab import equal, grid, main

hosts.enter()


def two_lines(lab):
    network = hosts.Network()
    network.add()
    here, address = network.add()
    coordinator = lab.start("coordinator", "--invite", "--http", "none",
                            within=network.centre.within)
    line = coordinator.wait_out(r"(?m)^winnow (agent --join \S+)$").group(1)
    agent = lab.start(*line.split(), "--slots", "1", within=here.within)
    agent.wait_err(f"connected to tcp://{address}:5570 as ")
    assert "no response from" not in agent.err(), agent.err()
    lab.winnow("submit", lab.write("s.yaml", grid("g", 2, 2)), "--follow")
    equal(lab.counts()["finished"], 4)
    equal((agent.end(), coordinator.end()), (0, 0))
    network.close()


main(two_lines)
