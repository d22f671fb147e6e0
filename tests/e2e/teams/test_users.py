# SPDX-License-Identifier: Apache-2.0
"""The commands for users, groups, tokens and grants, on a home and through a coordinator."""

import hashlib
import json
import os
import pwd
import re
import shutil
import sqlite3
import urllib.error
import urllib.request

from lab import equal, grid, main, repo

DAY_MS = 24 * 3600 * 1000


def column(rows, *names):
    return [tuple(row[name] for name in names) for row in rows]


def level(lab, user, target):
    return lab.json("whoami", "--user", user, target)["level"]


def call(url, token, path, **body):
    """(status, response) of an endpoint; it is a POST if there is a body."""
    request = urllib.request.Request(
        f"{url}/api/2.0/mlflow/{path}", json.dumps(body).encode() if body else None,
        {"Content-Type": "application/json", "Authorization": f"Bearer {token}"})
    try:
        with urllib.request.urlopen(request) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)


def users_and_groups(lab):
    added = lab.winnow("users", "add", "alice", "--groups", "lab, leads", "--admin")
    assert re.fullmatch(r"wnw_[0-9a-f]{64}\n", added.out), added
    assert "created a new home" in added.err and "shown only once" in added.err, added
    lab.winnow("users", "add", "bob@example.org", "--account", "61234")
    lab.winnow("users", "set", "alice", "--no-admin", "--groups", "lab")
    lab.winnow("groups", "add", "@leads", "bob@example.org")
    equal(column(lab.json("users"), "name", "admin", "groups", "uid"),
          [("alice", False, ["lab"], None), ("bob@example.org", False, ["leads"], 61234)])
    assert re.search(r"^alice +false +lab ", lab.winnow("users").out, re.M)

    # A request that fails halfway changes nothing.
    lab.fails("users", "add", "carol", "--groups", "new", "--account", "61234", says="is linked")
    lab.fails("groups", "add", "leads", "alice", "carol", says="no user 'carol'")
    lab.fails("groups", "rm-user", "lab", "bob@example.org", says="is not in group")
    equal(column(lab.json("groups"), "name", "users"),
          [("lab", ["alice"]), ("leads", ["bob@example.org"])])
    lab.fails("users", "set", "alice", "--account", str(os.getuid()), says="always an admin")
    lab.fails("users", "set", "alice", "--account", "no such account", says="no Unix account")
    lab.fails("users", "set", "alice", "--groups", "lba", says="no group '@lba'")
    lab.fails("users", "set", "alice", says="nothing to change")
    lab.fails("users", "rm", "alice", "--admin", says="does not accept --admin")

    lab.winnow("users", "rm", "bob@example.org")
    lab.winnow("groups", "rm", "lab")
    equal(lab.json("users", "set", "alice", "--account", "61234")["user"]["groups"], [])
    equal(lab.json("users", "set", "alice", "--account", "")["user"]["uid"], None)
    equal(column(lab.json("tokens"), "user", "state"),
          [("alice", "active"), ("bob@example.org", "revoked")])


def confusable_names(lab):
    lab.winnow("users", "add", "alice")
    lab.winnow("users", "add", "bob", "--groups", "old")
    lab.winnow("users", "rm", "bob")
    lab.winnow("groups", "rm", "old")
    lab.winnow("keygen", "Laptop")
    for name, reason in [("alice", "already exists"), ("Alice", "lower-case"),
                         ("аlice", "lower-case"), ("@lab", "invalid user name"),
                         ("everybody", "reserved"), ("token:1", "invalid user name"),
                         ("bob", "never used again"), ("laptop", "belongs to a key"),
                         (pwd.getpwuid(os.getuid()).pw_name.lower(), "home's owner")]:
        lab.fails("users", "add", name, says=reason)
    lab.fails("groups", "add", "old", says="never used again")
    lab.fails("groups", "add", "everybody", says="reserved")
    lab.fails("users", "rm", "everybody", says="is not a user")


def tokens(lab):
    secret = lab.winnow("tokens", "create", "--read-only").out.strip()
    lab.fails("tokens", "create", says="--user NAME, or --read-only")
    lab.winnow("users", "add", "alice", "--for", "never")
    made = lab.json("tokens", "create", "--user", "alice", "--for", "2d")["token"]
    equal(made["expires_time"] - made["created_time"], 2 * DAY_MS)
    lab.winnow("tokens", "expire", "3")
    lab.fails("tokens", "expire", "3", "--for", "1d", status=1, says="is expired")
    lab.fails("tokens", "revoke", "0", says="no token 0")
    lab.winnow("tokens", "revoke", "1")
    listed = lab.json("tokens")
    equal(column(listed, "id", "user", "read_only", "state"),
          [(1, None, True, "revoked"), (2, "alice", False, "active"),
           (3, "alice", False, "expired")])
    equal(listed[0]["expires_time"] - listed[0]["created_time"], 365 * DAY_MS)
    equal(listed[1]["expires_time"], None)
    with open(lab.path("home", "store.db"), "rb") as file:
        stored = file.read()
    assert secret[4:].encode() not in stored
    assert hashlib.sha256(secret.encode()).hexdigest().encode() in stored


def grants(lab):
    lab.winnow("users", "add", "alice", "--groups", "lab")
    lab.winnow("users", "add", "bob")
    lab.fails("grant", "@lab", "EDIT", "experiment:vision", says="no experiment 'vision'")
    lab.fails("grant", "lab", "EDIT", "*", says="the group is '@lab'")
    lab.fails("grant", "@lab", "WRITE", "*", says="invalid level")
    lab.fails("grant", "@lab", "EDIT", says="invalid object")
    lab.fails("grant", "@lab", "RUN", "model:*", says="not to models")
    lab.winnow("grant", "@lab", "edit", "experiment:vision", "--create")
    hidden = lab.winnow("grant", "everybody", "NO_PERMISSIONS", "experiment:vision")
    assert "alice has EDIT on experiment:vision" in hidden.err and "bob" not in hidden.err, hidden
    lab.winnow("grant", "@lab", "RUN")
    equal(column(lab.json("whoami", "--user", "alice")["permissions"], "object", "actions"),
          [("experiment:*", ["read", "run"]), ("model:*", ["read"]),
           ("experiment:vision", ["read", "edit", "run"])])
    assert "vision" not in lab.winnow("whoami", "--user", "bob").out
    lab.fails("revoke", "@lab", "MANAGE", "experiment:vision", says="no such grant")
    lab.winnow("revoke", "@lab", "experiment:vision")
    equal(column(lab.json("grants"), "subject", "level", "object"),
          [("@lab", "RUN", "experiment:*"), ("everybody", "NO_PERMISSIONS", "experiment:vision")])

    # Grants follow a renamed model, and do not pass to a new one with the same name.
    lab.winnow("grant", "bob", "MANAGE", "model:old", "--create")
    lab.winnow("models", "rename", "old", "new")
    lab.winnow("models", "add", "old", "s3://bucket/model")
    equal((level(lab, "bob", "model:new"), level(lab, "bob", "model:old")), ("MANAGE", "READ"))
    lab.winnow("models", "rm", "old")
    lab.winnow("models", "rm", "new")
    lab.winnow("models", "add", "new", "s3://bucket/model")
    equal(level(lab, "bob", "model:new"), "READ")
    equal(lab.json("grants", "model:new"), [])


def keys_on_a_running_coordinator(lab):
    lab.winnow("keygen", "laptop")
    _, endpoint = lab.coordinator()
    for name in "alice", "bob":
        lab.winnow("users", "add", name)
        lab.winnow("keygen", name)
    alice, bob, laptop = (("--connect", endpoint, "--key", lab.path("home", "keys", f"{name}.key"))
                          for name in ("alice", "bob", "laptop"))
    equal(column([lab.json("whoami", *who) for who in (alice, laptop)], "name", "kind", "admin"),
          [("alice", "user", False), ("laptop", "key", False)])
    for who in alice, laptop:
        lab.fails("users", "add", "carol", *who, status=1, says="admin rights")
        lab.fails("grant", "alice", "RUN", *who, status=1, says="admin rights")
        lab.fails("tokens", "create", "--user", "bob", *who, status=1, says="permission denied")
    lab.fails("tokens", "revoke", "2", *alice, says="no token 2")

    # A creator manages the object. Others cannot tell a hidden one from an absent one.
    absent = lab.fails("grant", "bob", "READ", "model:m", *bob).err
    lab.winnow("grant", "bob", "EDIT", "model:m", "--create", *alice)
    lab.fails("grant", "bob", "MANAGE", "model:m", *bob, status=1, says="needs MANAGE")
    equal(column(lab.json("grants", *bob), "subject", "level"), [("bob", "EDIT")])
    lab.winnow("grant", "bob", "NO_PERMISSIONS", "model:m", *alice)
    equal(lab.fails("grant", "bob", "READ", "model:m", *bob).err, absent)
    equal(lab.json("grants", *bob), [])

    # So does the user whose sweep creates an experiment.
    lab.winnow("grant", "bob", "RUN")
    lab.winnow("submit", lab.write("s.yaml", grid("s", more="experiment: bobs")), *bob)
    equal(level(lab, "bob", "experiment:bobs"), "MANAGE")
    assert "sweeps (1) are not stopped" in lab.winnow("users", "rm", "bob").err
    assert lab.winnow("whoami", *bob, status=None).status != 0


def tokens_on_a_running_coordinator(lab):
    _, url = lab.tracking()
    reader = lab.winnow("tokens", "create", "--read-only").out.strip()
    equal(call(url, reader, "access/whoami")[1]["kind"], "reader")
    equal(call(url, reader, "experiments/get?experiment_id=0")[0], 200)
    equal(call(url, reader, "experiments/create", name="x")[0], 403)
    equal(call(url, reader, "access/tokens/create", read_only=True)[0], 403)
    lab.winnow("tokens", "revoke", "1")
    equal(call(url, reader, "experiments/get?experiment_id=0")[0], 401)

    # A token cannot outlive itself through another one.
    alice = lab.json("users", "add", "alice", "--for", "1d")
    for path, body in ("create", {}), ("expire", {"id": 2}):
        _, made = call(url, alice["secret"], f"access/tokens/{path}", never_expires=True, **body)
        equal(made["token"]["expires_time"], alice["token"]["expires_time"])
    longer = lab.json("tokens", "create", "--user", "alice")["token"]["id"]
    equal(call(url, alice["secret"], "access/tokens/expire", id=longer, never_expires=True)[0], 403)
    _, made = call(url, alice["secret"], "access/tokens/create", read_only=True)
    equal(made["token"]["user"], "alice")
    lab.winnow("tokens", "expire", "2")
    equal(call(url, alice["secret"], "access/whoami")[0], 401)


def released_homes(lab):
    """tests/e2e/storage/t3900_fixtures.py resumes their sweeps."""
    for schema in 6, 7:
        lab.home = lab.env["WINNOW_HOME"] = lab.path(f"home{schema}")
        os.mkdir(lab.home)
        store = shutil.copy(repo("tests", "fixtures", "stores", "valid", f"v{schema}-cut.db"),
                            os.path.join(lab.home, "store.db"))
        assert not lab.json("whoami")["has_users"]
        lab.winnow("users", "add", "alice")
        equal(level(lab, "alice", "experiment:Default"), "READ")
        with sqlite3.connect(f"file:{store}?mode=ro", uri=True) as db:
            equal(db.execute("SELECT name, owner FROM sweeps").fetchall(), [("cut", None)])
    lab.winnow("backup", "copy")
    equal(column(lab.json("users", "--home", "copy"), "name"), [("alice",)])


main(users_and_groups, confusable_names, tokens, grants, released_homes,
     keys_on_a_running_coordinator, tokens_on_a_running_coordinator)
