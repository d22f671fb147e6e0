# SPDX-License-Identifier: Apache-2.0
"""Every role against every operation over every transport.

The operations are read from the program's tables, without the permissions declared there,
and matrix_cases.py has the expectations. A refused request must leave the store unchanged,
and a hidden object must give the same response as one that does not exist."""

import collections
import glob
import hashlib
import itertools
import json
import os
import re
import sqlite3

import matrix_cases as cases
import request_table
from lab import equal, main, repo, wait_for
from team_clients import (DENIED, MISSING, OK, UNAUTHENTICATED, Http, Outcome, Team, Zmq,
                          wire_kind)

FIRST_UID = 61300  # of accounts that need not exist
SETTINGS = {
    "admin": {"admin": True},
    "manager": {"groups": ["managers", "runners"]},
    "manager-without-run": {"groups": ["managers"]},
    "author": {"groups": ["editors", "runners"]},
    "runner": {"groups": ["editors", "runners"]},
    "editor": {"groups": ["editors"]},
    "viewer": {},
    "outsider": {"groups": ["runners"]},
}
LEVELS = {"@managers": "MANAGE", "@editors": "EDIT", "outsider": "NO_PERMISSIONS"}

Client = collections.namedtuple("Client", "role transport connection")
# send(connection, args) returns an Outcome.
Way = collections.namedtuple("Way", "name transports send")
HTTP = {"token", "account"}
ZEROMQ = {"key", "socket"}


def table(path, pattern):
    with open(repo(path)) as f:
        rows = re.findall(pattern, f.read(), re.M)
    assert rows, f"no rows in {path}"
    return rows


class World(Team):
    """The objects of the cases, and a client for each role and transport."""

    def __init__(self, lab, accounts):
        super().__init__(lab, accounts)
        self.numbers = itertools.count(1000)
        self.repeats = itertools.count(1).__next__
        self.names = {"experiment_name": "vision"}
        self.clients = [Client("owner", "socket", self.owner),
                        Client("key", "key", Zmq(self.endpoint, self.hand_made_key)),
                        Client("key", "token", Http(self.url, self.HTTP_TOKEN)),
                        Client("stranger", "token", Http(self.url))]
        self.add_users()
        self.add_objects()
        self.add_sweeps()
        self.accounts = [Client(name, "account", Http(self.url, uid=uid))
                         for uid, name in enumerate(SETTINGS, FIRST_UID)]
        self.accounts.append(Client("owner", "account", Http(self.url)))
        self.db, self.snapshot = (sqlite3.connect(f"file:{lab.home}/store.db?mode=ro", uri=True,
                                                  isolation_level=None) for _ in range(2))

    def connection(self, role, transport):
        return next(c.connection for c in self.clients if c[:2] == (role, transport))

    def add_users(self):
        for uid, (name, settings) in enumerate(SETTINGS.items(), FIRST_UID):
            self.clients.append(Client(name, "key", self.add_user(name, account=str(uid),
                                                                  **settings)))
            self.clients.append(Client(name, "token", Http(self.url, self.tokens[name])))
        self.requester = self.add_user("requester", groups=["editors"])
        self.grant("@runners", "RUN")
        tokens = {
            "managers-read-only-token": self.owner.track("TOKEN_CREATE", user="manager",
                                                         read_only=True),
            "read-only-token": self.owner.track("TOKEN_CREATE", read_only=True),
            "removed": self.owner.track("USER_CREATE", name="removed", admin=True)}
        self.owner.track("USER_DELETE", name="removed")
        self.clients += [Client(role, "token", Http(self.url, token["secret"]))
                         for role, token in tokens.items()]

    def add_objects(self):
        names = self.names
        names.update(experiment=self.experiment("vision"), spare=self.experiment("spare"))
        names.update(run=self.run(), parent=self.run(), logged=self.logged_model(),
                     model=self.model(), hash=hashlib.sha256(b"weights").hexdigest(),
                     public_run=self.run("0"))
        self.owner.track("MODEL_CREATE", name="public")
        self.owner.track("RUN_LOG_METRIC", run_id=names["run"], key="loss", value=1, timestamp=1)
        for place in "{run}/artifacts/model/weights", "{logged}/artifacts/f":
            equal(self.connection("admin", "token").send(
                "PUT", self.fill(f"{cases.FILES}/1/{place}"), body=b"weights").kind, OK)
        self.owner.track("VERSION_CREATE", **self.fill({**cases.M, "source": "runs:/{run}/model"}))
        # Otherwise only some could name the hash of the empty file.
        self.owner.track("ARTIFACT_KEEP", run_id=names["public_run"], path="f", **cases.EMPTY)

    def add_sweeps(self):
        lab, names = self.lab, self.names
        names["batch_system"] = lab.write("batch-system", "#!/bin/sh\nexit 1\n")
        os.chmod(names["batch_system"], 0o700)
        self.owner.ask("pool", do="add", text=self.fill(cases.POOL))
        self.owner.ask("pool", do="stop", pool="p")
        invitation = lab.winnow("invite", "--address", self.endpoint[len("tcp://"):]).out
        lab.start("agent", "--join", re.search(r"--join (\S+)", invitation).group(1),
                  "--work-dir", lab.path("node"), "--slots", "2")
        names.update(sweep=self.sweep(cases.sweep_file("done", 10)),
                     confirmed=self.sweep(cases.sweep_file("confirmed")),
                     pareto=self.sweep(cases.sweep_file("pareto").replace(
                         "objective:\n  metric: value",
                         "objectives: [{metric: value}, {metric: size}]").replace(
                         "echo", "echo size=1")),
                     failed=self.sweep(cases.sweep_file("failed").replace("echo", "false")))
        lab.write("waits.sh", "echo $MLFLOW_TRACKING_URI $MLFLOW_TRACKING_TOKEN >new\n"
                  "mv new trial\nexec sleep 600\n")
        self.sweep(cases.sweep_file("waits").replace("vision", "other").replace(
            "echo", "sh waits.sh"), "manager")
        url, token = wait_for("the trial", lambda: lab.lines("trial"))[0].split()
        for sweep in "sweep", "confirmed", "pareto", "failed":
            wait_for(sweep, lambda: self.owner.ask("show", ref=names[sweep])["state"] != "running")
        names["agent"] = self.owner.ask("agents")[0]["id"]
        self.owner.ask("drain", agent=names["agent"])
        names["trial"] = self.owner.ask("resolve", ref=names["sweep"] + "/0")["run_id"]
        names["open"] = self.sweep(cases.sweep_file("open", 999))
        self.clients += [
            Client("trial", "agent", Http(url, token)),
            Client("agent", "key", Zmq(self.endpoint, glob.glob(lab.path("node", "*.key"))[0]))]

    # ---- new objects ----

    def grant_levels(self, target):
        self.owner.ask("track_many", requests=[
            {"endpoint": "GRANT_SET",
             "request": {"subject": subject, "level": level, "object": target}}
            for subject, level in LEVELS.items()])

    def new_name(self):
        return f"fresh-{next(self.numbers)}"

    def experiment(self, name):
        created = self.owner.track("EXPERIMENT_CREATE", name=name)
        self.grant_levels(f"experiment:{name}")
        return created["experiment_id"]

    def deleted_experiment(self):
        experiment = self.experiment(self.new_name())
        self.owner.track("EXPERIMENT_DELETE", experiment_id=experiment)
        return experiment

    def run(self, experiment=None):
        created = self.owner.track("RUN_CREATE",
                                   experiment_id=experiment or self.names["experiment"])
        return created["run"]["info"]["run_id"]

    def logged_model(self):
        created = self.owner.track("LOGGED_MODEL_CREATE", **self.fill(cases.E))
        return created["model"]["info"]["model_id"]

    def model(self):
        name = self.new_name()
        self.owner.track("MODEL_CREATE", name=name)
        self.grant_levels(f"model:{name}")
        return name

    def version(self):
        created = self.owner.track("VERSION_CREATE", name=self.names["model"], source="s3://b/m")
        return created["model_version"]["version"]

    def request(self, role=None):
        """A version with an open request, by default of a user who has no role."""
        version = self.version()
        (self.connection(role, "key") if role else self.requester).track(
            "REQUEST_CREATE", name=self.names["model"], version=version, stage="Staging")
        return version

    def protected_model(self):
        name = self.model()
        self.owner.track("PROTECTION_SET", name=name, **cases.PROTECTED)
        return name

    def user(self):
        return self.owner.track("USER_CREATE", name=self.new_name())["user"]["name"]

    def group(self):
        name = self.new_name()
        self.owner.track("GROUP_ADD", name=name, users=["requester"])
        return name

    def token(self):
        return self.owner.track("TOKEN_CREATE", user="viewer")["token"]["id"]

    def sweep(self, text=None, role="author"):
        return self.connection(role, "key").ask(
            "submit", text=text or cases.sweep_file(self.new_name()),
            directory=self.lab.folder)["id"]

    def study(self):
        text = re.sub("command: .*\n", "", cases.sweep_file(self.new_name()))
        return self.connection("author", "key").ask(
            "submit", text=text, directory=self.lab.folder, study=True)["id"]

    def stopped_sweep(self):
        return self.owner.ask("stop", sweep=self.sweep())["id"]

    # ---- requests ----

    def fill(self, value, names=None):
        """Replaces "{NAME}"; a string that starts with "#" becomes a number."""
        names = names or {**self.names, "n": next(self.numbers)}
        if isinstance(value, dict):
            return {key: self.fill(item, names) for key, item in value.items()}
        if isinstance(value, list):
            return [self.fill(item, names) for item in value]
        if not isinstance(value, str):
            return value
        text = re.sub(r"\{(\w+)\}", lambda m: str(names.get(m[1], m[0])), value)
        return json.loads(text[1:]) if text.startswith("#") else text

    def absent_names(self):
        """For each object, a name of the same form that nothing has."""
        def absent(name):
            if re.fullmatch(r"(m-)?[0-9a-f]{32,}", name):
                return name[:-32] + name[-32:][::-1]
            return f"98765{name}" if name.isdigit() else f"absent{len(name)}x{name[::-1]}"
        return {key: absent(str(name)) for key, name in self.names.items()}

    def changed_tables(self):
        """Since the snapshot, except for what the agent reports about the running trial."""
        tables = self.db.execute("SELECT name, sql FROM sqlite_schema WHERE type = 'table'"
                                 " AND name NOT IN ('agents', 'names')").fetchall()
        others = (" WHERE run NOT IN (SELECT r.id FROM runs r JOIN sweeps s ON s.run = r.parent"
                  " WHERE s.name = 'waits')")
        queries = {name: f"SELECT * FROM {name}" + others * bool(re.search(r"\n *run ", sql))
                   for name, sql in tables}
        return [name for name, query in queries.items()
                if self.db.execute(query).fetchall() != self.snapshot.execute(query).fetchall()]

    def commits(self):
        return self.db.execute("PRAGMA data_version").fetchone()


# ---- the ways to send an operation ----

def fill_path(path, args):
    return re.sub(r"\{(\w+)\}", lambda m: str(args.pop(m[1])), path)


def endpoint_ways(name, methods, path, kind):
    def in_batch(zmq, args):
        outcome = zmq.send("track_many", {"requests": [{"endpoint": name, "request": args}]})
        if outcome.kind != OK:
            return outcome
        code, response = json.loads(outcome.text)[0]
        return Outcome(wire_kind(code), json.dumps(response))

    for method in {"NONE": [], "EITHER": ["GET", "POST"]}.get(methods, [methods]):
        yield Way(method, HTTP | {"agent"}, lambda http, args, method=method: http.send(
            method, "/api/2.0/mlflow/" + fill_path(path, args), args))
    if kind != "IMPORTS":
        yield Way("track", ZEROMQ, lambda zmq, args: zmq.try_track(name, **args))
    if kind != "READS":
        yield Way("track_many", {"key"}, in_batch)


def bulk_outcome(outcome):
    """That of the only run in the request."""
    failed = json.loads(outcome.text)["failed"] if outcome.kind == OK else []
    if not failed:
        return outcome
    return Outcome(MISSING if "not found" in failed[0]["message"] else DENIED, outcome.text)


def verb_ways(world, verb, routes):
    unwrap = bulk_outcome if verb == "bulk" else lambda outcome: outcome

    def by_route(method, path, http, args):
        if "{number}" in path:  # a trial of the sweep, in place of the case's run
            sweep = world.names["sweep"]
            is_absent = not {sweep, world.names["trial"]} & set(args.values())
            args = {"ref" if "{ref}" in path else "run": sweep[::-1] if is_absent else sweep,
                    "number": 0}
        if "{trial}" in path:
            args.setdefault("trial", 0)
        return unwrap(http.send(method, "/api/winnow/v1/" + fill_path(path, args), args))

    yield Way("verb", ZEROMQ, lambda zmq, args: unwrap(zmq.send(verb, args)))
    for method, path, _ in (route for route in routes if route[2] == verb):
        yield Way(f"{method} {path}", HTTP,
                  lambda http, args, route=(method, path): by_route(*route, http, args))


def route_ways(case):
    def send(http, args):
        has_body = args["method"] in ("PUT", "POST")
        outcome = http.send(args["method"], args["path"], body=b"bytes" if has_body else None)
        return Outcome(OK, "") if "built without its web page" in outcome.text else outcome

    path = case.args["path"]
    agents_serve = path.startswith(cases.FILES) and "{experiment}" in path
    yield Way("route", HTTP | ({"agent"} if agents_serve else set()), send)


def operations(world):
    """(name, case, whether it writes, ways) for everything that the program serves."""
    endpoints = table("core/tracking/endpoints.def",
                      r'^ENDPOINT\((\w+), (\w+),\s+"([^"]*)",\s+(\w+),')
    verbs = [row.name for row in request_table.ROWS]
    v1 = request_table.ROUTES
    routes = (table("coordinator/http/routes.c", r"^\s+ROUTES?\(([^,]*),")
              + table("coordinator/http/file_links.c", r'"(?:GET|POST)",\s+"([^"]*)"'))
    equal({row[0] for row in endpoints} ^ set(cases.ENDPOINTS), set(), "endpoints without a case")
    equal(set(verbs) ^ set(cases.VERBS), set(), "verbs without a case")
    equal(set(routes) ^ set(cases.ROUTES), {"file_links_has_route", "v1_has_route"},
          "routes without a case")
    described = json.loads(world.connection("admin", "token").send("GET", "/openapi.json").text)
    equal({path for path in described["paths"] if path.startswith("/api/winnow/v1/")}
          - {"/api/winnow/v1/" + path for _, path, _ in v1} - {"/api/winnow/v1/events"}, set(),
          "routes that the pattern above has missed")

    def each(listed):
        return listed if isinstance(listed, list) else [listed]

    for row in endpoints:
        for case in each(cases.ENDPOINTS[row[0]]):
            yield row[0], case, row[3] != "READS", list(endpoint_ways(*row))
    for name, listed in cases.ROUTES.items():
        for case in each(listed):
            yield name, case, case.args["method"] != "GET", list(route_ways(case))
    for verb, listed in cases.VERBS.items():
        for case in each(listed):
            yield verb, case, verb in cases.WRITING_VERBS, list(verb_ways(world, verb, v1))


# ---- checking ----

def refusals(role, need):
    if role in cases.UNKNOWN:
        return {UNAUTHENTICATED}
    if need.on_object is None:
        return {DENIED, MISSING}
    return {need.absent} if role == "outsider" and need.on_object else {DENIED}


def check_refused(world, case, way, client):
    outcome = way.send(client.connection, world.fill(case.args))
    if outcome.kind not in refusals(client.role, case.need):
        return f"not refused as expected: {outcome}"
    if client.role == "outsider" and case.need.on_object:
        absent = world.absent_names()
        expected = way.send(client.connection, world.fill(case.args, {**absent, "n": 1}))
        text = expected.text
        for key, name in sorted(absent.items(), key=lambda item: -len(item[1])):
            text = text.replace(name, str(world.names[key]))
        if outcome != Outcome(expected.kind, text):
            return f"hidden gives {outcome}, but absent {expected}"
    return None


def check_allowed(world, case, writes, way, client):
    commits = world.commits() if writes else None
    outcome = way.send(client.connection, world.fill(case.args))
    if writes and client.role == "trial":  # its agent forwards this after what it has spooled
        client.connection.send("GET", "/api/2.0/mlflow/registered-models/get", {"name": "public"})
    if outcome.kind != OK:
        return f"not allowed: {outcome}"
    if writes and world.commits() == commits:
        return "it changed nothing, so the check of refusals is void"
    if client.role == "outsider" and any(world.names[key] in outcome.text
                                         for key in ("run", "sweep", "model", "logged")):
        return f"it shows a hidden object: {outcome}"
    return None


def check_operation(world, clients, case, writes, ways):
    """Yields (way, client, fault or None)."""
    attempts = [(way, client) for way in ways for client in clients
                if client.transport in way.transports]
    if not attempts:
        return
    prepare = case.before or (lambda world: None)
    prepare(world)
    wait_for("the trial's uploads", lambda: not world.snapshot.execute(
        "SELECT 1 FROM artifacts WHERE length(hash) > 32").fetchall())  # see store/claims.h
    commits = world.commits()
    world.snapshot.execute("BEGIN")
    world.snapshot.execute("SELECT 1 FROM meta").fetchall()
    for way, client in attempts:
        if client.role not in case.need.roles:
            yield way.name, client, check_refused(world, case, way, client)
    changed = world.changed_tables() if world.commits() != commits else []
    world.snapshot.execute("ROLLBACK")
    yield "any", Client("refused", "any", None), changed and f"changed {changed}"
    for way, client in attempts:
        if client.role in case.need.roles:
            yield way.name, client, check_allowed(world, case, writes, way, client)
            if writes:
                prepare(world)


def check_all(world, clients):
    world.lab.spoiled = True  # replaying each of its many sweeps would take longer than the test
    faults, checks = [], 0
    for name, *operation in operations(world):
        # After 20 wrong tokens, each takes a second. The stranger, who has none, tries everything.
        tries_token = name in cases.ROUTES or name in ("RUN_GET", "stop")
        present = [client for client in clients if client.role != "removed" or tries_token]
        for way, client, fault in check_operation(world, present, *operation):
            checks += 1
            if fault:
                faults.append(f"{name} ({way}) as {client.role} by {client.transport}: {fault}")
    assert not faults, f"{len(faults)} of {checks} failed:\n" + "\n".join(f[:400] for f in faults)
    print(f"{checks} checks")


def by_token_key_socket_and_agent(lab):
    world = World(lab, accounts=False)
    equal({client.role for client in world.clients}, cases.NOTHING.roles)
    check_all(world, world.clients)


def by_unix_account(lab):
    world = World(lab, accounts=True)
    check_all(world, world.accounts)


# Only root can connect as other accounts.
main(by_token_key_socket_and_agent, *[by_unix_account] * (os.getuid() == 0))
