# SPDX-License-Identifier: Apache-2.0
"""Authentication by token, proxy, key and Unix account, and revocation."""

import base64
import http.client
import json
import os
import shutil
import socket
import subprocess
import urllib.parse

from lab import TIMEOUT_S, WINNOW, equal, grid, main, wait_for
from mlflow_http import Client

WHOAMI = "/api/2.0/mlflow/access/whoami"
ADA, EVE = 65534, 65533


def who(url, headers):
    """The verified name, or the status of the refusal."""
    status, body, _ = Client(url).raw("GET", WHOAMI, headers=headers)
    found = json.loads(body)
    if status != 200:
        equal(found["error_code"], {401: "UNAUTHENTICATED", 403: "PERMISSION_DENIED"}[status])
        return status
    return found["name"] if found["kind"] == "user" else found["kind"]


def bearer(token):
    return {"Authorization": f"Bearer {token}"}


def basic(name, token):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{token}".encode()).decode()}


def add_user(lab, name, *options):
    return lab.winnow("users", "add", name, *options).out.strip()


def secret_file(lab, name):
    os.chmod(lab.write(name, f"the-{name}\n"), 0o600)
    return lab.path(name)


def connect(url):
    address = urllib.parse.urlparse(url)
    return socket.create_connection((address.hostname, address.port), TIMEOUT_S)


def tokens(lab):
    coordinator, url = lab.tracking()
    forwarded = {"X-Forwarded-For": "192.0.2.1"}
    equal(who(url, {**bearer("for-another-server"), **forwarded}), "owner")
    reader = lab.winnow("tokens", "create", "--read-only").out.strip()
    equal(who(url, bearer(reader)), "reader")
    equal(who(url, forwarded), 401)
    Client(url).post("access/tokens/revoke", id=1)
    equal([who(url, bearer(reader)), who(url, forwarded)], [401, 401])
    alice, bob = add_user(lab, "alice"), add_user(lab, "bob")
    for headers, expected in [
            ({}, "owner"), (bearer(alice), "alice"), (basic("Alice", alice), "alice"),
            (basic("token", bob), "bob"), (basic("alice", bob), 401), (basic("admin", ""), 401),
            (bearer(alice[:-1]), 401), (bearer("for-another-server"), 401),
            ({"Authorization": "Negotiate x"}, 401), ({"Host": "lab.example"}, 401),
            ({"Origin": "http://evil.example"}, 403),
            ({**bearer(alice), **forwarded, "Host": "lab.example"}, "alice")]:
        equal(who(url, headers), expected, str(headers))
    equal(coordinator.end(), 0)

    coordinator, url = lab.tracking("--http-token-file", secret_file(lab, "token"))
    equal([who(url, headers) for headers in (
        {}, bearer("the-token"), basic("x", "the-token"), basic("bob", "the-token"), bearer(bob))],
          [401, "key", "key", 401, "bob"])
    # More than are refused without a delay; none may reach its handler.
    guesses = [http.client.HTTPConnection(url[len("http://"):], timeout=TIMEOUT_S)
               for _ in range(60)]
    for guess in guesses:
        guess.request("POST", "/api/2.0/mlflow/experiments/create", '{"name": "x"}', bearer("no"))
    equal(who(url, bearer(bob)), "bob")
    equal({guess.getresponse().status for guess in guesses}, {401})
    equal(len(Client(url, bob).post("experiments/search", max_results=9)["experiments"]), 1)
    equal(coordinator.err().count("reason=wrong_token"), 1)
    equal(coordinator.end(), 0)


def proxy(lab):
    lab.fails("coordinator", "--listen", "tcp://127.0.0.1:*", "--http", "127.0.0.1:0",
              "--http-user-header", "X-User", says="--http-proxy-secret-file")
    lab.fails("coordinator", "--listen", "tcp://127.0.0.1:*", "--http", "127.0.0.1:0",
              "--http-user-header", "X-User", "--http-proxy-secret-file",
              secret_file(lab, "short"), says="fewer than 16 characters")
    coordinator, url = lab.tracking("--http-user-header", "X-User", "--http-groups-header",
                                    "X-Groups", "--http-proxy-secret-file",
                                    secret_file(lab, "secret-of-the-proxy"))
    add_user(lab, "alice")
    bob = add_user(lab, "bob", "--groups", "leads")
    secret = {"X-Winnow-Proxy-Secret": "the-secret-of-the-proxy", "Host": "lab.example"}
    alice = {**secret, "X-User": "alice"}
    for headers, expected in [
            (alice, "alice"), ({}, 401), (secret, 401), ({"X-User": "alice"}, 401),
            ({**alice, "X-Winnow-Proxy-Secret": "the-secret-of-the-prox"}, 401),
            ({**alice, "x-user": "bob"}, 401), ({**alice, "X-User": "root"}, 403),
            ({**alice, "Origin": "https://lab.example"}, "alice"),
            ({**alice, "Origin": "https://evil.example"}, 403),
            ({**alice, "Sec-Fetch-Site": "same-site"}, 403),
            ({**alice, **basic("alice", "password of the proxy")}, "alice"),
            ({**alice, **bearer(bob)}, "bob"), ({**alice, **bearer(bob + "0")}, 401)]:
        equal(who(url, headers), expected, str(headers))
    body = Client(url).raw("GET", WHOAMI, headers={**alice, "X-Groups": "other|leads"})[1]
    equal([name.lstrip("@") for name in json.loads(body)["groups"]], ["leads"])
    equal(Client(url).raw("POST", "/api/2.0/mlflow/experiments/create", '{"name": "x"}',
                          {**alice, "Content-Type": "text/plain"})[0], 400)
    equal(coordinator.end(), 0)


def read_to_end(connection):
    total = 0
    try:
        while chunk := connection.recv(1 << 20):
            total += len(chunk)
    except ConnectionResetError:
        pass
    return total


def revoked_transfers(lab):
    coordinator, url = lab.tracking()
    alice, bob = add_user(lab, "alice"), add_user(lab, "bob")
    size = 24 << 20  # more than the sockets buffer
    uri = Client(url).post("runs/create", experiment_id="0")["run"]["info"]["artifact_uri"]
    path = "/api/2.0/mlflow-artifacts/artifacts/" + uri.split(":", 1)[1].lstrip("/") + "/big"
    equal(Client(url).raw("PUT", path, bytes(size))[0], 200)

    def start(token, target):
        connection = connect(url)
        connection.sendall(f"GET {target} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
                           f"Authorization: Bearer {token}\r\n\r\n".encode())
        assert connection.recv(12).endswith(b"200")
        return connection

    download, events, other = (start(alice, path), start(alice, "/api/winnow/v1/events"),
                               start(bob, path))
    Client(url).post("access/users/delete", name="alice")
    read_to_end(events)
    equal(who(url, bearer(alice)), 401)
    assert read_to_end(download) < size
    assert read_to_end(other) > size
    Client(url, bob).post("access/tokens/revoke", id=2)  # its own token
    equal(who(url, bearer(bob)), 401)
    equal(coordinator.end(), 0)


def keys(lab):
    old = lab.winnow("keygen", "old").out.strip()
    coordinator, endpoint = lab.coordinator()
    add_user(lab, "alice")
    lab.winnow("grant", "alice", "RUN")
    lab.fails("keygen", "Alice", says="alice")
    assert "nobody" in lab.winnow("keygen", "x", "--user", "nobody", status=None).err
    assert not os.path.exists(lab.path("home", "keys", "x.key"))
    assert "not a user" in lab.winnow("keygen", "alcie").err
    first = lab.winnow("keygen", "alice").out.strip()
    laptop = lab.winnow("keygen", "laptop", "--user", "alice").out.strip()
    equal([lab.json("whoami", "--connect", endpoint, "--key", key)["kind"]
           for key in (old, first, laptop)], ["key", "user", "user"])
    os.mkdir(lab.path(".winnow"))
    shutil.copy(laptop, lab.path(".winnow", "access"))
    equal(lab.json("whoami", env={"WINNOW_HOME": ""})["name"], "alice")

    agents = [lab.agent(endpoint, name, "--key", key, "--slots", "1")
              for name, key in (("a", old), ("b", laptop))]
    for agent in agents:
        agent.wait_err("connected to")
    os.remove(lab.path("home", "keys", "agents", "old.pub"))
    os.remove(old)
    lab.winnow("keygen", "old")  # a new key of that name does not keep the connection
    agents[0].wait_err("revoked")
    assert "revoked" not in agents[1].err()
    coordinator.wait_err("privileged_agent")
    lab.winnow("users", "rm", "alice")
    agents[1].wait_err("revoked")
    for key in (first, laptop):
        lab.fails("ls", "--connect", endpoint, "--key", key, status=1, says="revoked")
    equal(coordinator.end(), 0)


def accounts(lab):
    if os.geteuid() != 0:
        print("skipped: only root can use other accounts")
        return
    os.chmod(lab.folder, 0o711)
    program = shutil.copy(WINNOW, lab.path("winnow"))
    coordinator, url = lab.tracking()
    endpoint = coordinator.wait_out(r"tcp://[0-9.:]+").group(0)
    directory = lab.path("ada")
    lab.write("ada/s.yaml", grid("hers", 1, 1))
    os.chown(directory, ADA, ADA)

    def run(uid, *command):
        return subprocess.run(command, user=uid, group=uid, extra_groups=[], cwd=directory,
                              env={**lab.env, "XDG_CACHE_HOME": directory}, text=True,
                              capture_output=True, timeout=TIMEOUT_S)

    def names(uid):
        outputs = [run(uid, program, "whoami", "-o", "json").stdout,
                   run(uid, program, "whoami", "-o", "json", "--connect", endpoint).stdout,
                   run(uid, "curl", "-s", url + WHOAMI).stdout]
        return [json.loads(output or "{}").get("name") for output in outputs]

    equal(names(ADA), [None] * 3)
    add_user(lab, "ada", "--account", str(ADA))
    equal((names(ADA), names(EVE)), (["ada"] * 3, [None] * 3))
    assert "winnow users add" in run(EVE, program, "ls").stderr
    cross_site = run(ADA, "curl", "-s", "-H", "Origin: http://evil.example", url + WHOAMI)
    assert "cross-origin" in cross_site.stdout, cross_site
    lab.winnow("grant", "ada", "RUN")
    lab.winnow("grant", "ada", "EDIT", "experiment:Default")
    submitted = run(ADA, program, "submit", "s.yaml")
    equal(submitted.returncode, 0, submitted.stderr)
    wait_for("her sweep", lambda: "hers" in run(ADA, program, "ls").stdout)
    lab.winnow("users", "rm", "ada")
    equal(names(ADA), [None] * 3)
    equal(coordinator.end(), 0)


main(tokens, proxy, revoked_transfers, keys, accounts)
