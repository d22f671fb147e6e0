#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a user may not read is the same as absent, and names of sweeps are per user."""
import contextlib
import hashlib
import http.client
import itertools
import json
import re
import shutil
import urllib.parse

from lab import TIMEOUT_S, equal, grid, main, repo, wait_for
from request_table import ROUTES, ROWS
from team_clients import OK, Zmq

MLFLOW = "/api/2.0/mlflow/"
V1 = "/api/winnow/v1/"
FILES = "/api/2.0/mlflow-artifacts/artifacts/"


class Server:
    """A coordinator of one home, with the tokens of its users."""

    def __init__(self, lab, home, tokens):
        self.lab, self.home, self.tokens = lab, home, tokens
        self.process, url = lab.tracking("--home", home)
        self.address = url.removeprefix("http://")
        self.endpoint = self.process.wait_out(r"ready: (tcp://[0-9.:]+)").group(1)
        self.connection = http.client.HTTPConnection(self.address, timeout=TIMEOUT_S)

    def send(self, user, method, path, args=None, body=None):
        headers = {"Authorization": "Bearer " + self.tokens[user]}
        if method == "GET" and args:
            path += "?" + urllib.parse.urlencode(args, doseq=True)
        elif args is not None:
            body = json.dumps(args)
            headers["Content-Type"] = "application/json"
        self.connection.request(method, path, body, headers)
        response = self.connection.getresponse()
        return response.status, response.read().decode()

    def ok(self, user, method, path, args=None, body=None):
        status, text = self.send(user, method, path, args, body)
        equal(status, 200, f"{user}: {method} {path}: {text}")
        return json.loads(text)

    def post(self, endpoint, **args):
        return self.ok("alice", "POST", MLFLOW + endpoint, args)

    def winnow(self, *args):
        return self.lab.winnow(*args, "--home", self.home)

    def zmq(self, user):
        return Zmq(self.endpoint, f"{self.home}/keys/{user}.key")

    def submit(self, user, text, **more):
        return self.ok(user, "POST", V1 + "sweeps",
                       {"text": text, "directory": self.lab.folder, **more})

    def stream(self, user, query="after=0"):
        connection = http.client.HTTPConnection(self.address, timeout=TIMEOUT_S)
        connection.request("GET", f"{V1}events?{query}",
                           headers={"Authorization": "Bearer " + self.tokens[user]})
        return connection.getresponse()


def events_until(stream, is_last):
    events = []
    while not events or not is_last(events[-1]):
        line = stream.readline().decode()
        assert line, f"the stream ended after {events}"
        if line.startswith("data: "):
            events.append(json.loads(line[6:]))
    return events


def add_users(lab):
    tokens = {}
    for user in "alice", "bob":
        tokens[user] = lab.winnow("users", "add", user).out.strip()
        lab.winnow("keygen", user)
    lab.winnow("grant", "everybody", "EDIT", "experiment:Default")
    lab.winnow("grant", "everybody", "RUN")
    return tokens


def pairs(**values):
    return [{"key": key, "value": value} for key, value in values.items()]


def fill(server, name, parent=None):
    """An experiment and a model of that name with one of everything; gives their ids."""
    post = server.post
    experiment = post("experiments/create", name=name, tags=pairs(**{name: "1"}))["experiment_id"]
    runs = []
    for number in range(3):
        above = runs[0] if runs else parent
        tags = {"team": name, name + "_tag": "x", "mlflow.parentRunId": above or ""}
        run = post("runs/create", experiment_id=experiment, run_name=f"fit{number}",
                   start_time=1000 + number, tags=pairs(**tags))["run"]["info"]["run_id"]
        metrics = [{"key": key, "value": len(name) + number, "timestamp": 1, "step": 0}
                   for key in ("loss", name + "_metric")]
        post("runs/log-batch", run_id=run, metrics=metrics,
             params=pairs(depth=str(len(name) * number), **{name + "_param": "1"}))
        datasets = [{"dataset": {"name": data, "digest": "abcdef01", "source_type": "local",
                                 "source": "{}"}} for data in ("common", name + "_data")]
        post("runs/log-inputs", run_id=run, datasets=datasets)
        post("runs/update", run_id=run, status="FINISHED", end_time=2000)
        runs.append(run)
    post("runs/delete", run_id=runs[2])
    server.ok("alice", "PUT", f"{FILES}{experiment}/{runs[1]}/artifacts/m/file", body=name)
    logged = post("logged-models", experiment_id=experiment, name=name, source_run_id=runs[1],
                  params=pairs(depth="1"))["model"]["info"]["model_id"]
    post("registered-models/create", name=name + "_old")
    post("registered-models/rename", name=name + "_old", new_name=name)
    # Each version also hangs on the other experiment's run, if there is one.
    for run in [runs[1], parent] if parent else [runs[1]]:
        post("model-versions/create", name=name, source=f"runs:/{run}/m", run_id=run)
    post("registered-models/alias", name=name, alias="champion", version="1")
    post("transition-requests/create", name=name, version="1", stage="Staging")
    sweeps = [server.submit("alice", grid(sweep, 2, 1, more=f"experiment: {name}\n"))["id"]
              for sweep in (name + "_sweep", "digits")]
    agent = server.lab.agent(server.endpoint, "node", "--key", f"{server.home}/keys/alice.key")
    for sweep in sweeps:
        wait_for("the sweep's end", lambda sweep=sweep: server.ok(
            "alice", "GET", V1 + "sweeps/" + sweep)["state"] == "finished")
    agent.end()
    return {"name": name, "experiment": experiment, "runs": runs, "logged": logged,
            "sweep": sweeps[0]}


def source(*path):
    with open(repo(*path)) as file:
        return file.read()


def mlflow_reads(objects):
    """Each endpoint that reads, with each combination of values for its fields."""
    runs = [run for one in objects for run in one["runs"][:2]]
    names = [one["name"] for one in objects] + ["secret_old"]
    ids = [one["experiment"] for one in objects]
    values = {
        "experiment_id": ids, "experiment_ids": [ids, ids[1:]], "experiment_name": names,
        "run_id": runs, "run_ids": [runs[:2], runs], "name": names + [None], "version": ["1"],
        "model_id": [one["logged"] for one in objects], "metric_key": ["loss", "secret_metric"],
        "alias": ["champion"], "max_results": [1, 100], "run_view_type": ["ALL"],
        "object": [f"{kind}:{name}" for kind in ("model", "experiment") for name in names],
    }
    rows = re.findall(r'^ENDPOINT\(\w+, (\w+), "([^"]+)", READS,(.*?)\)$(?!\n )',
                      source("core", "tracking", "endpoints.def"), re.S | re.M)
    assert len(rows) >= 24, rows
    for method, path, rest in rows:
        fields = re.findall(r"(NEEDS|TAKES)\(\w+, (\w+)", rest)
        used = [field for need, field in fields if need == "NEEDS" or field in values]
        if method == "NONE":
            continue  # the routes of files use these
        for chosen in itertools.product(*(values[field] for field in used)):
            args = {k: v for k, v in zip(used, chosen) if v is not None}
            yield ("POST" if method == "POST" else "GET", MLFLOW + path.format(**args),
                   {k: v for k, v in args.items() if "{" + k not in path})
    for order in "metrics.loss DESC", "params.depth", "attributes.run_name":
        for text in ("", "tags.team = 'secret'", "params.depth = '6'", "metrics.loss > 0",
                     "run_name = 'fit1'", "datasets.name = 'common'",
                     f"tags.mlflow.parentRunId = '{runs[0]}'"):
            yield "POST", MLFLOW + "runs/search", {
                "experiment_ids": ids, "filter": text, "order_by": [order], "max_results": 2}
    for one in objects:
        yield "GET", f"{FILES}{one['experiment']}/{one['runs'][1]}/artifacts/m/file", {}
        yield "GET", FILES[:-1], {"path": f"{one['experiment']}/{one['runs'][1]}/artifacts"}
        yield "GET", "/get-artifact", {"run_id": one["runs"][1], "path": "m/file"}
        yield "GET", "/model-versions/get-artifact", {"name": one["name"], "version": 1,
                                                      "path": "file"}


V1_ROUTES = [(path, verb) for method, path, verb in ROUTES if method == "GET"]


def references(objects):
    refs = ["last", "digits", "fit0", "secret_swep", "experiment:secrt"]
    for one in objects:
        refs += [one["name"] + "_sweep", one["sweep"], one["sweep"][:8], *one["runs"][:2],
                 "experiment:" + one["name"], "experiment:" + one["experiment"]]
    return refs


def winnow_reads(objects):
    """Each GET route of winnow's own interface, with each kind of reference."""
    refs = references(objects)
    selections = [{}, {"view": "all"}, {"filter": "metrics.loss > 0"}]
    selections += [{"filter": f"{name} > 0"} for name in ("loss", "secret_param", "secret_metric")]
    selections += [{"experiments": one["experiment"]} for one in objects]
    selections += [{"parent": one["runs"][0]} for one in objects]
    args = {
        "tree": selections + [{"flat": "true", "limit": 2, "order_by": "metrics.loss DESC"}],
        "keys": selections + [{"q": "secret"}],
        "groups": [{**one, "group_by": "params.depth"} for one in selections],
        "runs": [{}, {"limit": 3, "offset": 4}, {"parent": objects[0]["runs"][0]}],
        "sizes": [{"runs": ref, "together": 1} for ref in refs],
        "rows": [{"numbers": "0,1"}],
        "lineage": [{"run": ref} for ref in refs]
        + [{"model": one["name"], "version": 1} for one in objects]
        + [{"data": data} for data in ("common", "secret_data", "secret_dat", "abcdef01")],
    }
    for path, verb in V1_ROUTES:
        path = re.sub(r"\{(number|trial)\}", "0", path)
        for ref in refs if "{" in path else [""]:
            for one in args.get(verb, [{}]):
                yield "GET", V1 + re.sub(r"\{\w+\}", ref, path), one
    yield "GET", "/metrics", {}


def unrouted_queries(objects):
    """The queries that have no HTTP route, each with its sets of arguments."""
    refs = references(objects)

    def each(field):
        return [{field: ref} for ref in refs]

    return {
        "descendants": each("run"), "search_trials": each("sweep"), "resolve": each("ref"),
        "logs": each("sweep"), "outputs": each("sweep"), "deleted": [{}],
        "subject": each("sweep"), "warnings": each("sweep"),
        "search": [{}, {"filter": "metrics.loss > 0", "max_results": 2}, *each("below")],
        "names": [{}, {"among": "secret_param, secret_metric, loss"}, *each("of")],
        "artifacts": each("run") + [{"run": one["logged"]} for one in objects],
        "events": [{"after": 0, "sweep": ref} for ref in refs],
        "runs": [{"folded": True}, *each("sweep")],
        "artifact_bytes": [{"hash": hashlib.sha256(one["name"].encode()).hexdigest(), "offset": 0}
                           for one in objects],
    }


# The two coordinators differ in these, whatever is hidden.
VOLATILE = r'"listen": ?"[^"]*"|winnow_(commits|records)_total \d+\n'


def test_two_homes_that_differ_in_hidden_objects_look_alike(lab):
    tokens = add_users(lab)
    first = Server(lab, lab.home, tokens)
    visible = fill(first, "open")
    first.process.end()
    # With this file, the copy would be recognised and get another id.
    shutil.copytree(lab.home, lab.path("twin"), ignore=shutil.ignore_patterns("place.json"))
    twin = Server(lab, lab.path("twin"), tokens)
    hidden = fill(twin, "secret", parent=visible["runs"][0])
    twin.post("registered-models/create", name="secret_gone")
    for name in "experiment:secret", "model:secret", "model:secret_gone":
        twin.winnow("grant", "bob", "NO_PERMISSIONS", name)
    twin.ok("alice", "DELETE", MLFLOW + "registered-models/delete", {"name": "secret_gone"})
    twin.process.end()
    servers = [Server(lab, home, tokens) for home in (lab.home, twin.home)]
    for server in servers:
        server.post("runs/set-tag", run_id=visible["runs"][1], key="mlflow.parentRunId",
                    value=hidden["runs"][0])

    objects = [visible, hidden]
    succeeded, revealing, different = set(), 0, []
    for request in [*mlflow_reads(objects), *winnow_reads(objects)]:
        # Alice goes first, and leaves what she sees in the caches.
        hers = servers[1].send("alice", *request)
        absent, denied = (server.send("bob", *request) for server in servers)
        if len({(status, re.sub(VOLATILE, "", text)) for status, text in (absent, denied)}) > 1:
            different.append(f"{request}\n  absent: {absent}\n  hidden: {denied}")
        succeeded |= {request[1]} if absent[0] == 200 else set()
        revealing += hers != denied
    assert not different, f"{len(different)} differ:\n" + "\n".join(different[:8])
    assert len(succeeded) > 100 and revealing > 200, (len(succeeded), revealing)

    alice, *bobs = servers[1].zmq("alice"), *(server.zmq("bob") for server in servers)
    unrouted = unrouted_queries(objects)
    for verb, calls in unrouted.items():
        outcomes = [[client.send(verb, args) for client in (alice, *bobs)] for args in calls]
        for args, (_, absent, denied) in zip(calls, outcomes):
            equal(denied, absent, f"{verb} {args}")
        assert any(absent.kind == OK for _, absent, _ in outcomes), (verb, outcomes)
        assert any(hers != denied for hers, _, denied in outcomes), verb
    queries = {row.name for row in ROWS if row.is_query}
    assert len(queries) > 25, queries
    equal(queries - {verb for _, verb in V1_ROUTES} - set(unrouted), set(),
          "queries that this test does not send")

    streams = []
    for server in servers:
        server.submit("bob", grid("end"))
        events = events_until(server.stream("bob"), lambda event: event.get("sweep") == "end")
        streams.append([e for e in events[:-1] if e["kind"].lower() not in ("session", "agent")])
    assert len(streams[0]) > 10, streams[0]
    equal(streams[1], streams[0], "events")


def test_running_work_is_hidden(lab):
    server = Server(lab, lab.home, add_users(lab))
    server.post("experiments/create", name="vault")
    lab.winnow("grant", "bob", "NO_PERMISSIONS", "experiment:vault")
    stream = server.stream("bob")
    lab.winnow("keygen", "node")
    lab.agent(server.endpoint, "node", "--slots", "1", "--key", lab.home + "/keys/node.key")
    server.submit("alice", grid("secret", script="sleep 600",
                                more="experiment: vault\n").replace("grace", "priority: 5, grace"))
    wait_for("a trial", lambda: lab.executing("secret"))
    server.submit("bob", grid("mine"))
    for path in "/metrics", V1 + "agents", V1 + "sweeps/mine/explain":
        assert "secret" in server.send("alice", "GET", path)[1], path
        status, text = server.send("bob", "GET", path)
        assert status == 200 and "secret" not in text, text
    gauges = server.send("bob", "GET", "/metrics")[1]
    assert "winnow_sweeps_active 1\n" in gauges and "_total" not in gauges, gauges

    def created(name):
        return lambda event: event.get("sweep") == name

    assert "secret" not in str(events_until(stream, created("mine")))
    lab.winnow("grant", "bob", "READ", "experiment:vault")
    server.ok("alice", "POST", V1 + "sweeps/secret/stop", {})
    events_until(stream, created("secret"))
    lab.winnow("users", "remove", "bob")
    with contextlib.suppress(http.client.IncompleteRead):
        stream.read()  # times out unless the coordinator ends or closes it


def test_stream_has_the_first_events_of_a_new_experiment(lab):
    """Only the creator's grant shows them, and it is made in the same commit."""
    server = Server(lab, lab.home, add_users(lab))
    lab.winnow("grant", "everybody", "NO_PERMISSIONS", "experiment:*")
    stream = server.stream("bob")
    for i in range(5):
        server.submit("alice", grid(f"hidden{i}", more=f"experiment: hidden{i}\n"))
        server.submit("bob", grid(f"mine{i}", more=f"experiment: mine{i}\n"))
    live, stored = (events_until(each, lambda event: event.get("sweep") == "mine4")
                    for each in (stream, server.stream("bob")))
    assert [event["id"] for event in live] == [event["id"] for event in stored]
    assert {event["sweep"] for event in live if "sweep" in event} == {f"mine{i}" for i in range(5)}


def test_names_and_last_are_per_user(lab):
    server = Server(lab, lab.home, add_users(lab))
    bobs_stream = server.stream("bob", "sweep=digits&after=0")
    bobs = server.submit("bob", grid("digits"))
    hers = server.submit("alice", grid("digits"))
    equal(hers["status"], "created")
    equal(server.submit("bob", grid("digits"))["id"], bobs["id"])
    other = server.submit("alice", grid("other"))

    def shown(user, ref):
        return server.ok(user, "GET", V1 + "sweeps/" + ref)

    equal([shown("bob", ref)["id"] for ref in ("digits", "last", "other", hers["id"])],
          [bobs["id"], bobs["id"], other["id"], hers["id"]])
    equal([shown("alice", ref)["id"] for ref in ("digits", "last")], [hers["id"], other["id"]])
    equal(shown("bob", "other")["owner"], "alice")
    bob = server.zmq("bob")
    bob.ask("pause", sweep="last")
    bob.ask("stop", sweep="digits")
    equal([lab.state(one["id"]) for one in (bobs, hers, other)], ["stopped", "running", "running"])
    events = events_until(bobs_stream, lambda event: event.get("state") == "stopped")
    equal([event["state"] for event in events], ["running", "paused", "stopped"])

    # A sweep that is named like an id does not capture it.
    server.submit("bob", grid(json.dumps(hers["id"])))
    equal(shown("bob", hers["id"])["owner"], "alice")
    server.ok("alice", "POST", f"{V1}sweeps/{hers['id']}/pause", {})
    equal(lab.state(hers["id"]), "paused")

    key = {"winnow.step.key": hashlib.sha256(b"step").hexdigest()}
    steps = [server.submit(user, grid("flow.train"), tags=key)["id"]
             for user in ("alice", "bob", "alice")]
    assert steps[0] == steps[2] != steps[1], steps
    found = bob.ask("search", filter="tags.`winnow.step.key` IS NOT NULL", own=True)["runs"]
    equal([run["run_id"] for run in found], [steps[1]])

    # The home's owner is another user again, also without a coordinator.
    server.process.end()
    lab.write("digits.yaml", grid("digits", 1, 1))
    lab.winnow("run", "digits.yaml", "--http", "none")
    assert "owner" not in lab.json("show", "digits")
    equal(lab.state(hers["id"]), "paused")


if __name__ == "__main__":
    main(test_two_homes_that_differ_in_hidden_objects_look_alike, test_running_work_is_hidden,
         test_stream_has_the_first_events_of_a_new_experiment, test_names_and_last_are_per_user)
