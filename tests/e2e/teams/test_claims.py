# SPDX-License-Identifier: Apache-2.0
"""An agent that knows only a file's hash can neither read the file nor tell that it exists."""

import ctypes
import hashlib
import json

from lab import equal, main, wait_for
from matrix_cases import sweep_file
from team_clients import MISSING, OK, Http, Team, Zmq, decode, encode

SECRET, ABSENT = b"the salaries", b"nobody has it"
FILES = "/api/2.0/mlflow-artifacts/artifacts"
# Fields of Envelope in proto/winnow.proto, and kinds of notes.
HELLO_WANTED = 7
HELLO, REPORT, ASSIGN, REQUEST, REPLY, BLOB_PUT, BLOB_HAVE = 2, 3, 11, 15, 16, 20, 21
NOTE_FILE, NOTE_REQUEST = 3, 4


def digest(content):
    return hashlib.sha256(content).hexdigest()


class MockAgent(Zmq):
    def tell(self, kind, fields):
        frame = encode({1: 1 << 16 | 1, kind: encode(fields)})
        assert self.lib.zmq_send(self.socket, frame, ctypes.c_size_t(len(frame)), 0) > 0

    def expect(self, kind):
        while True:
            size = self.lib.zmq_recv(self.socket, self.buffer, ctypes.c_size_t(len(self.buffer)), 0)
            assert size > 0, f"no message {kind}"
            envelope = decode(ctypes.string_at(self.buffer, size))
            if kind in envelope:
                return decode(envelope[kind])

    def put(self, content, offset=0, data=b""):
        """Returns the bytes that the coordinator has, and its refusal."""
        self.tell(BLOB_PUT, {1: digest(content).encode(), 2: len(content), 3: offset, 4: data})
        have = self.expect(BLOB_HAVE)
        return have.get(2, 0), have.get(4, 0)


def test_agents_prove_the_content(lab):
    team = Team(lab)
    alice = team.add_user("alice")
    team.add_user("bob")
    hidden = team.owner.track("EXPERIMENT_CREATE", name="salaries")["experiment_id"]
    vision = team.owner.track("EXPERIMENT_CREATE", name="vision")["experiment_id"]
    team.grant("everybody", "NO_PERMISSIONS", "experiment:salaries")
    team.grant("everybody", "EDIT", "experiment:vision")
    team.grant("everybody", "RUN")
    theirs = team.owner.track("RUN_CREATE", experiment_id=hidden)["run"]["info"]["run_id"]
    equal(Http(team.url, team.HTTP_TOKEN).send(
        "PUT", f"{FILES}/{hidden}/{theirs}/artifacts/f", body=SECRET).kind, OK)

    lab.winnow("submit", lab.write("project/s.yaml", sweep_file("s")),
               "--connect", team.endpoint, "--key", team.keys["alice"])
    agent, other = (MockAgent(team.endpoint, team.keys[name]) for name in ("alice", "bob"))
    for mock, name in (agent, b"alice"), (other, b"bob"):
        mock.tell(HELLO, {1: name, 2: 1, 3: name, 4: 1, 5: 1, 6: 1 << 30, 11: 1, 19: 1, 20: 1,
                          23: 11})
    assignment = agent.expect(ASSIGN)
    key, run = assignment[1], assignment[2].decode()
    keep = {"run_id": run, "path": "g", "hash": digest(SECRET), "size": len(SECRET)}
    agent.tell(REPORT, {1: key, 2: 1, 3: encode({1: 1, 2: 1}), 10: encode(
        {1: NOTE_FILE, 2: b"f", 3: digest(SECRET).encode(), 4: len(SECRET)})})
    agent.tell(REPORT, {1: key, 2: 3, 10: encode(
        {1: NOTE_REQUEST, 2: b"ARTIFACT_KEEP", 3: json.dumps({"request": keep}).encode()})})
    wait_for("both files", lambda: len(alice.ask("artifacts", run=run)) == 2)
    http = Http(team.url, team.tokens["alice"])

    def downloads():
        return {alice.send("artifact_bytes", {"hash": digest(SECRET), "offset": 0}).kind,
                *(http.send("GET", f"{FILES}/{vision}/{run}/artifacts/{path}").kind
                  for path in "fg")}

    equal(downloads(), {MISSING})
    equal({file["state"] for file in alice.ask("artifacts", run=run)}, {"coming"})
    forwarded = json.dumps({"endpoint": "ARTIFACT_KEEP", "request": keep}).encode()
    agent.tell(REQUEST, {1: 1, 2: b"track", 3: forwarded, 5: key})
    assert b"must be uploaded" in agent.expect(REPLY)[3]
    equal([agent.put(SECRET), agent.put(ABSENT)], [(0, 0), (0, 0)])
    assert agent.put(SECRET, data=b"x" * len(SECRET))[1] != 0

    # Neither a part nor the whole of another user's upload counts.
    equal([other.put(SECRET), other.put(SECRET, data=SECRET[:5])], [(0, 0), (5, 0)])
    equal(agent.put(SECRET), (0, 0))
    equal(other.put(SECRET, 5, SECRET[5:]), (len(SECRET), 0))
    equal(downloads(), {MISSING})

    equal(agent.put(SECRET, data=SECRET), (len(SECRET), 0))
    equal(downloads(), {OK})
    equal(http.send("GET", f"{FILES}/{vision}/{run}/artifacts/f").text, SECRET.decode())
    lab.spoiled = True  # the mock's trial never ends


def test_an_agent_that_was_given_up_keeps_its_file(lab):
    """Its report of the file is not taken, so "no run has it" would make it delete the file."""
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--lease", "1s")
    lab.winnow("submit", lab.write("project/s.yaml", sweep_file("s")))
    agent = MockAgent(endpoint)
    agent.tell(HELLO, {1: b"a", 2: 1, 3: b"a", 4: 1, 5: 1, 6: 1 << 30, 11: 1, 19: 1, 20: 1,
                       23: 11})
    coordinator.wait_err("lost agent")
    agent.tell(BLOB_PUT, {1: digest(SECRET).encode(), 2: len(SECRET)})
    agent.expect(HELLO_WANTED)
    lab.spoiled = True  # the mock's trial never ends


def test_files_of_a_real_agent_arrive(lab):
    team = Team(lab)
    alice = team.add_user("alice")
    team.grant("alice", "RUN")
    lab.start("agent", "--connect", team.endpoint, "--key", team.keys["alice"],
              "--work-dir", lab.path("node"), "--slots", "2")
    text = sweep_file("s", trials=3, more="artifacts: [same, empty]").replace(
        "echo value={x}", "[sh, -c, 'seq 99999 >same; touch empty; echo value={x}']").replace(
        "package: false", "package: true")
    lab.winnow("submit", lab.write("project/s.yaml", text), "--follow",
               "--connect", team.endpoint, "--key", team.keys["alice"])
    wait_for("the files", lambda: [file["state"] for file in alice.ask("artifacts", run="s")]
             == ["here"] * 6)


main(test_agents_prove_the_content, test_an_agent_that_was_given_up_keeps_its_file,
     test_files_of_a_real_agent_arrive)
