# SPDX-License-Identifier: Apache-2.0
"""The audit log, registry events, signed webhooks, and text that is posted to chats."""

import base64
import hmac
import http.server
import json
import os
import pwd
import re
import sqlite3
import threading
import time
import urllib.error
import urllib.request

from lab import TIMEOUT_S, Lab, equal, grid, main, wait_for

ACCOUNT = pwd.getpwuid(os.geteuid()).pw_name


class Receiver:
    """Keeps (path, headers, body, status) of each POST. `status` maps paths to answers."""

    def __init__(self):
        self.got = got = []
        self.status = status = {}

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                answer = status.get(self.path, 204)
                got.append((self.path, self.headers, body, answer))
                self.send_response(answer)
                if answer == 429:
                    self.send_header("Retry-After", "2")
                self.end_headers()

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{server.server_port}"

    def posts(self, path, status=204):
        return [(headers, body) for to, headers, body, answer in self.got
                if (to, answer) == (path, status)]

    def types(self, path):
        return [json.loads(body)["type"] for _, body in self.posts(path)]


def signature(secret, headers, body):
    key = base64.b64decode(secret.removeprefix("whsec_"))
    content = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
    return "v1," + base64.b64encode(hmac.digest(key, content, "sha256")).decode()


def open_url(url, token, path, body=None):
    headers = {"Content-Type": "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    data = json.dumps(body).encode() if body else None
    return urllib.request.urlopen(urllib.request.Request(f"{url}/api/{path}", data, headers),
                                  timeout=TIMEOUT_S)


def call(url, token, path, /, **body):
    prefix = "" if path.startswith("winnow/") else "2.0/mlflow/"
    with open_url(url, token, prefix + path, body) as response:
        return json.load(response)


def register(url, token, name):
    call(url, token, "registered-models/create", name=name)
    call(url, token, "model-versions/create", name=name, source="s3://lab/model")
    call(url, token, "registered-models/alias", name=name, alias="champion", version="1")


def rows(entries, *keys):
    return [tuple(entry.get(key) for key in keys) for entry in reversed(entries)]


def next_registry_event(stream):
    for line in stream:
        if line.startswith(b"data: ") and (event := json.loads(line[6:]))["kind"] == "registry":
            return event
    raise AssertionError("the stream ended")


def sweeps_and_deletions(lab):
    lab.write("sweep.yaml", grid("s", 1, 2))
    lab.winnow("run", "sweep.yaml", "-q")
    run_id = lab.json("show", "s")["id"]
    lab.winnow("pause", "absent", status=None)
    coordinator, url = lab.tracking()
    call(url, None, "runs/delete", run_id=run_id)
    call(url, None, "runs/restore", run_id=run_id)
    lab.write("next.yaml", grid("t", 1, 2))
    lab.winnow("submit", "next.yaml")
    lab.winnow("pause", "t")
    coordinator.end()
    lab.winnow("stop", "t")
    lab.check_replay()
    lab.winnow("rm", "t")
    equal(rows(lab.json("audit", "sweep:t"), "action", "user", "user_kind"),
          [(action, ACCOUNT, "owner")
           for action in ("sweeps/submit", "sweeps/pause", "sweeps/stop", "runs/remove")])
    equal(rows(lab.json("audit", f"sweep:{run_id}", "--action", "runs/*"), "action", "object"),
          [("runs/delete", "sweep:s"), ("runs/restore", "sweep:s")])
    equal(lab.json("audit", "sweep:absent"), [])
    equal(lab.json("audit", "--until", "2020-01-01"), [])
    equal(lab.json("audit", "--since", "1h", "-n", "1")[0]["action"], "runs/remove")
    assert re.search(r" owner +sweeps/pause +sweep:t ", lab.winnow("audit").out)
    lab.fails("audit", "t", says=["sweep:NAME"])
    lab.fails("audit", "--since", "lately", says=["--since"])
    equal(lab.json("models", "log"), [])


def names_and_readers(lab):
    alice, bob = (lab.winnow("users", "add", name).out.strip() for name in ("alice", "bob"))
    shared = "0123456789abcdef0123456789abcdef"
    lab.write("token", shared)
    os.chmod(lab.path("token"), 0o600)
    coordinator, url = lab.tracking("--http-token-file", "token")
    register(url, alice, "salaries")
    call(url, alice, "access/grants/set", subject="everybody", level="NO_PERMISSIONS",
         object="model:salaries")
    register(url, alice, "digits")
    call(url, alice, "access/grants/set", subject="bob", level="EDIT", object="model:digits")
    call(url, bob, "transition-requests/create", name="digits", version="1", stage="Staging")
    basic = base64.b64encode(f"mallory:{shared}".encode()).decode()
    urllib.request.urlopen(urllib.request.Request(
        f"{url}/api/2.0/mlflow/registered-models/create", b'{"name": "other"}',
        {"Content-Type": "application/json", "Authorization": f"Basic {basic}"})).close()
    urllib.request.urlopen(urllib.request.Request(
        f"{url}/api/2.0/mlflow/registered-models/delete", b'{"name": "salaries"}',
        {"Content-Type": "application/json", "Authorization": f"Bearer {alice}"},
        method="DELETE")).close()
    lab.winnow("tokens", "create", "--read-only")

    seen = [("model:digits", "registered-models/create", "alice"),
            ("model:digits", "model-versions/create", "alice"),
            ("model:digits", "registered-models/alias", "alice"),
            ("model:digits", "transition-requests/create", "bob"),
            ("model:other", "registered-models/create", None)]
    equal(rows(call(url, bob, "audit/list")["entries"], "object", "action", "user"), seen)
    equal(rows(lab.json("audit", "model:other"), "user_kind", "claimed_user"), [("key", "mallory")])
    equal(lab.json("audit", "--user", "mallory"), [])
    equal(len(call(url, alice, "audit/list?object=model:salaries")["entries"]), 5)
    equal(rows(lab.json("audit", "--action", "access/[ut]*"), "object"),
          [("user:alice",), ("user:bob",), ("token:3",)])
    assert "wnw_" not in lab.winnow("audit", "-o", "json").out
    page = call(url, bob, "audit/list?max_results=4")
    rest = call(url, bob, f"audit/list?page_token={page['next_page_token']}")
    equal(rows(rest["entries"], "object", "action", "user"), seen[:1])

    with open_url(url, bob, "winnow/v1/events?after=0") as stream:
        events = [next_registry_event(stream) for _ in seen]
        equal(rows(events[::-1], "object", "action", "user"), seen)
        lab.winnow("models", "alias", "digits/1", "live")
        equal(next_registry_event(stream)["details"]["alias"], "live")
    try:
        call(url, alice, "access/webhooks/create", name="mine", url=url)
        raise AssertionError("a user added a webhook")
    except urllib.error.HTTPError as error:
        equal(error.code, 403)
    coordinator.end()


def webhooks(lab):
    # The example of the Standard Webhooks libraries shows that `signature` is right.
    equal(signature("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
                    {"webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek", "webhook-timestamp": 1614265330},
                    b'{"test": 2432232314}'), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=")
    receiver = Receiver()
    receiver.status.update({"/down": 503, "/picky": 400})
    coordinator, url = lab.tracking()
    secrets = {name: lab.winnow("webhooks", "add", name, f"{receiver.url}/{name}").out.strip()
               for name in ("down", "up")}
    lab.winnow("webhooks", "add", "picky", f"{receiver.url}/picky", "--action",
               "*/alias,model-versions/create*", "--model", "fr*")
    lab.fails("webhooks", "add", "typo", receiver.url, "--action", "alias", says=["no action"])
    lab.fails("webhooks", "add", "x", receiver.url, "--action", "*-best", says=["no action"])
    lab.fails("webhooks", "add", "x", receiver.url, "--model", "a,b", says=["one name"])
    register(url, None, "fraud")
    expected = ["registered-models/create", "model-versions/create", "registered-models/alias"]
    wait_for("deliveries", lambda: receiver.types("/up") == expected)
    wait_for("the errors", lambda: rows(lab.json("webhooks"), "pending", "error") == [
        (0, None), (2, "the server responded with status 400"),
        (3, "the server responded with status 503")])
    skipped = lab.json("webhooks", "skip", "picky")["skipped"]
    [entry] = lab.json("audit", "--action", "access/webhooks/skip")
    equal(entry["details"]["skipped"], skipped)
    assert "/down" not in lab.winnow("webhooks").out + lab.winnow("audit").out

    coordinator.kill()
    lab.winnow("models", "alias", "fraud/1", "offline")
    receiver.status.clear()
    coordinator, url = lab.tracking()
    expected.append("registered-models/alias")
    wait_for("redelivery", lambda: receiver.types("/down") == receiver.types("/up") == expected
             and receiver.types("/picky") == expected[2:])
    failed, failed_body = receiver.posts("/down", 503)[0]
    again, body = receiver.posts("/down")[0]
    equal((again["webhook-id"], body), (failed["webhook-id"], failed_body))
    for name, secret in secrets.items():
        posts = receiver.posts(f"/{name}")
        equal(len({headers["webhook-id"] for headers, _ in posts}), 4)
        for headers, body in posts:
            equal(headers["webhook-signature"], signature(secret, headers, body))

    # A coordinator delivers before it exits, and stores that it has.
    lab.winnow("webhooks", "rm", "down")
    call(url, None, "registered-models/create", name="last")
    coordinator.end()
    equal(rows(lab.json("webhooks"), "name", "pending"), [("up", 0), ("picky", 0)])
    equal([len(receiver.posts(path)) for path in ("/up", "/down", "/picky")], [5, 4, 2])
    with sqlite3.connect(os.path.join(lab.home, "store.db")) as db:
        equal(db.execute("SELECT count(*) FROM events WHERE kind = 0").fetchone(), (5,))


def approved_aliases(lab):
    receiver = Receiver()
    lab.write("train.sh", "echo w >model; echo x=1\n")
    lab.write("sweep.yaml", "sweep: 1\nname: s\ncommand: sh train.sh\n"
              "objective: {metric: x, goal: max}\nspace: {a: {float: [1, 9]}}\n"
              "budget: {trials: 1}  # reads WINNOW_PARAMS\nmodel: {path: model, register: m}\n"
              f"notify: {{url: '{receiver.url}/n', on: [model]}}\n")
    lab.winnow("run", "sweep.yaml", "-q")
    lab.tracking()
    for action in ("request", "approve"):
        lab.winnow("models", action, "m/1", "@champion")
    wait_for("the notice", lambda: any(json.loads(body)["change"] == "is now 'champion'"
                                       for _, body in receiver.posts("/n")))


def retry_after(lab: Lab) -> None:
    receiver = Receiver()
    receiver.status["/"] = 429
    _, url = lab.tracking()
    lab.winnow("webhooks", "add", "busy", receiver.url + "/")
    start = time.monotonic()
    call(url, None, "registered-models/create", name="m")
    wait_for("the retry", lambda: len(receiver.got) > 1)
    assert time.monotonic() - start > 1.9


def chats(lab):
    receiver = Receiver()
    paths = ["/services/T/B/x", "/api/v10/webhooks/1/x", "/v1/spaces/A/messages?key=x",
             "/workflows/1/triggers/manual/paths/invoke?sig=x"]
    line = "Error <!channel> <users/all> @everyone &#64;here [a](b) https://x www.evil.org"
    lab.write("train.sh", f"echo '{line}'; sleep 600\n")
    lab.write("sweep.yaml", "sweep: 1\nname: s\ncommand: sh train.sh\nobjective: {metric: x}\n"
              "space: {a: {float: [1, 9]}}  # reads WINNOW_PARAMS\nbudget: {trials: 1}\n"
              "on_log: [{match: Error, do: fail-sweep}]\n"
              f"notify: {json.dumps([{'url': receiver.url + path} for path in paths])}\n")
    lab.winnow("run", "sweep.yaml", "-q", status=None)
    slack, discord, google, teams = (json.loads(receiver.posts(path)[0][1]) for path in paths)
    text = slack["text"]
    assert line in slack["cause"] and line in text.replace("\u200b", "").replace("‹", "<"), slack
    assert not re.search(r"<|@\w|&#|\]\(|://|\.[a-z]{2}", text), text
    equal((discord["content"], discord["allowed_mentions"]), (text, {"parse": []}))
    equal(google, {"text": text})
    (card,) = teams["attachments"]
    equal((teams["type"], card["contentType"], card["content"]["type"]),
          ("message", "application/vnd.microsoft.card.adaptive", "AdaptiveCard"))
    equal(card["content"]["body"],
          [{"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": text}]}])


def masked_urls(lab):
    host = Receiver().url
    reader = lab.winnow("tokens", "create", "--read-only").out.strip()
    coordinator, url = lab.tracking()
    escaped = host.replace("/", "\\/")
    for name, notify in (
            ("plain", f"\n  - url: {host}/SECRET?a=b\n  # - url: {host}/SECRET-old\n"
                      f"  - command: curl {host}/SECRET -d x"),
            ("escaped", f'{{url: "{escaped}\\/SECRET"}}'),
            ("comma", f"{{url: '{host}/a,SECRET'}}")):
        lab.write("sweep.yaml", grid(name, 1, 2, more=f"notify: {notify}\n"))
        lab.winnow("submit", "sweep.yaml")
        assert "SECRET" in lab.json("show", name)["text"]
        for path in ("", "/revisions", "/explain"):
            assert "SECRET" not in json.dumps(call(url, reader, f"winnow/v1/sweeps/{name}{path}"))
        assert f"name: {name}" in call(url, reader, f"winnow/v1/sweeps/{name}")["text"]
    assert "- url: http://***\n" in call(url, reader, "winnow/v1/sweeps/plain")["text"]
    assert "SECRET" not in json.dumps(call(url, reader, "audit/list"))
    coordinator.end()


main(sweeps_and_deletions, names_and_readers, webhooks, retry_after, approved_aliases, chats,
     masked_urls)
