# SPDX-License-Identifier: Apache-2.0
"""`notify`: commands and URLs hear of ends, new bests and models; a URL that fails is tried
again and holds nothing up; a restart tells nothing twice."""

import email.utils
import http.server
import json
import ssl
import subprocess
import threading
import time
import urllib.request

from lab import Lab, equal, grid, main, wait_for


class Hook:
    """A web server on loopback that keeps what it is told."""

    def __init__(self, *answers, tls=None, retry_after=None):
        self.got = []
        self.times = []
        self.answers = list(answers)  # then 200
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                status = hook.answers.pop(0) if hook.answers else 200
                is_json = self.headers["Content-Type"] == "application/json"
                hook.times.append(time.monotonic())
                hook.got.append((self.path, status, json.loads(body) if is_json else body.decode()))
                self.send_response(status)
                if retry_after and status >= 400:
                    self.send_header("Retry-After", retry_after)
                if status in (302, 307):
                    self.send_header("Location", hook.location)
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        self.location = self.url

    def events(self):
        return [body["event"] for _, status, body in self.got if status == 200]


def run(lab, notify, name="s", x=2, y=2, **options):
    lab.write("sweep.yaml", grid(name, x, y, more=f"notify: {notify}\n", **options))
    return lab.winnow("run", "sweep.yaml", "-q", status=None)


def a_command(lab):
    """The last notice is delivered before `run` ends."""
    command = "cat >told; echo $WINNOW_EVENT $WINNOW_SWEEP $WINNOW_BEST >words; env >env"
    run(lab, f"{{command: '{command}'}}")
    told = json.loads(lab.read("told"))
    equal((told["event"], told["sweep"], told["finished"], told["best"]), ("finished", "s", 4, 22))
    equal(told["text"], "s finished: every point tried; best value 22 (trial 3)")
    equal(lab.read("words"), "finished s 22\n")
    assert f"WINNOW_HOME={lab.home}\n" in lab.read("env"), lab.read("env")


def a_url(lab):
    hook = Hook()
    run(lab, f"[{{on: [finished, best], url: '{hook.url}/a/b?c=d'}}, "
             f"{{on: failed, url: '{hook.url}/none'}}]")
    equal(hook.events()[-1], "finished")
    equal({path for path, _, _ in hook.got}, {"/a/b?c=d"})
    assert hook.events().count("best") <= 1, "at most one in a minute"
    run(lab, f"{{on: paused, url: '{hook.url}'}}", name="bad", script="exit 3 # {x} {y}",
        x=5, y=5)
    equal(hook.events()[-1], "paused")
    assert "trials all failed" in hook.got[-1][2]["cause"], hook.got[-1]


def a_private_certificate(lab):
    subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lab -keyout key.pem "
                   "-addext subjectAltName=IP:127.0.0.1 -out lab.pem".split(),
                   cwd=lab.folder, check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(lab.path("lab.pem"), lab.path("key.pem"))
    for name in ("SSL_CERT_FILE", "CURL_CA_BUNDLE"):
        hook = Hook(tls=tls)
        lab.env.update({"SSL_CERT_FILE": "", "CURL_CA_BUNDLE": "", "no_proxy": "127.0.0.1",
                        name: lab.path("lab.pem")})
        run(lab, f"{{url: 'https://127.0.0.1:{hook.server.server_port}'}}", name=name)
        equal(hook.events(), ["finished"])


def variables_of_the_coordinator(lab):
    hook = Hook()
    lab.env["TEAM_HOOK"] = f"{hook.url}/secret"
    run(lab, "{url: $TEAM_HOOK}")
    equal([path for path, _, _ in hook.got], ["/secret"])
    assert "secret" not in lab.winnow("show", "s").out


def again_until_it_works(lab):
    """The sweep goes on meanwhile, and `explain` says what is wrong."""
    hook = Hook(503)
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a", "--slots", "1")
    notify = f"notify: {{url: '{hook.url}'}}"
    lab.winnow("submit", lab.write("sweep.yaml", grid("s", 2, 2, more=notify)))
    wait_for("the end", lambda: lab.state() == "finished")
    wait_for("the first try", lambda: hook.got)
    wait_for("its reason", lambda: "status 503" in lab.winnow("explain").out)
    wait_for("the next try", lambda: hook.events() == ["finished"])
    wait_for("no reason", lambda: "status 503" not in lab.winnow("explain").out)
    coordinator.kill()
    equal(coordinator.err().count("not_notified"), 1)

    coordinator, _ = lab.coordinator(endpoint)
    notify = f"notify: {{url: '{hook.url}'}}"
    lab.winnow("submit", lab.write("next.yaml", grid("t", 1, 1, more=notify)))
    wait_for("the next sweep", lambda: len(hook.events()) == 2)
    equal([body["sweep"] for _, _, body in hook.got], ["s", "s", "t"])


def beside_a_coordinator(lab):
    """`run` uses its own proxy, and reports a failure of its last notification."""
    proxy = Hook(200, 404)
    lab.coordinator()
    lab.env = {name: value for name, value in lab.env.items() if "proxy" not in name.lower()}
    lab.env["http_proxy"] = proxy.url
    run(lab, f"{{url: '{proxy.url}/hook'}}")
    equal([path for path, _, _ in proxy.got], [f"{proxy.url}/hook"])  # as only proxies get it
    result = run(lab, f"{{url: '{proxy.url}/hook'}}", name="t")
    equal(result.err.count("not_notified"), 1, result.err)
    assert "status 404" in lab.winnow("explain", "t").out


def rate_limits(lab: Lab) -> None:
    """`run` waits for the retry of its last notification, unless the delay is too long."""
    hook = Hook(429, 503, retry_after="1")
    run(lab, f"{{url: '{hook.url}'}}")
    equal([status for _, status, _ in hook.got], [429, 503, 200])
    assert hook.times[2] - hook.times[0] >= 2, hook.times
    hook = Hook(429, retry_after=email.utils.formatdate(time.time() + 3600, usegmt=True))
    result = run(lab, f"{{url: '{hook.url}'}}", name="t")
    equal((result.status, len(hook.got)), (0, 1))
    assert "status 429 and accepts no retry for 3" in result.err, result.err


def ntfy(lab: Lab) -> None:
    """The hook is the proxy, so these hosts are never contacted."""
    proxy = Hook()
    lab.env = {name: value for name, value in lab.env.items() if "proxy" not in name.lower()}
    lab.env["http_proxy"] = proxy.url
    urls = ["http://ntfy.test/lab", "http://ntfy.test/lab?tpl=yes&m={{.text}}",
            "http://hooks.test/from?url=http://ntfy.test"]
    run(lab, json.dumps([{"url": url} for url in urls]))
    text, template, other = (body for _, _, body in proxy.got)
    equal(text, "s finished: every point tried; best value 22 (trial 3)")
    equal((template["text"], other["text"]), (text, text))


def only_the_web(lab):
    hook = Hook(307)
    hook.location = f"file://{lab.write('file', 'text')}"
    result = run(lab, f"{{url: '{hook.url}'}}")
    equal((result.status, len(hook.got)), (0, 1))


def models(lab):
    hook = Hook()
    notify = f"notify: {{on: model, url: '{hook.url}'}}"
    lab.write("project/sweep.yaml", grid("s", 1, 1, more=notify))
    lab.winnow("run", lab.path("project", "sweep.yaml"), "-q")
    run_id = lab.json("show", "s/0")["run_id"]
    _, url = lab.tracking()

    def post(path, **body):
        request = urllib.request.Request(f"{url}/api/2.0/mlflow/{path}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        with urllib.request.urlopen(request) as answer:
            return json.load(answer)

    post("registered-models/create", name="digits")
    post("model-versions/create", name="digits", source="s3://b/m", run_id=run_id)
    post("registered-models/alias", name="digits", alias="champion", version="1")
    wait_for("two notices", lambda: len(hook.got) == 2)
    equal([body["text"] for _, _, body in hook.got],
          ["s: model digits version 1 registered", "s: model digits version 1 is now 'champion'"])


def wrong_files(lab):
    def refused(notify, *says):
        lab.write("sweep.yaml", grid("s", more=f"notify: {notify}\n"))
        lab.fails("plan", "sweep.yaml", says=says)

    refused("{on: finishd, command: x}", "finishd", "did you mean 'finished'")
    refused("{on: best}", "a 'command' or a 'url'")
    refused("{url: 'ftp://host/'}", "https://")
    refused("{url: 'https://me:pass@host/'}", "password", "$NAME")
    refused("{ur: 'https://host/'}", "did you mean 'url'")


def of_others(lab):
    """Who holds a key may use agents, but runs nothing as the coordinator's user."""
    lab.winnow("keygen", "colleague")
    _, endpoint = lab.coordinator()
    key = ("--connect", endpoint, "--key", lab.path("home", "keys", "colleague.key"))
    for i, notify in enumerate(("{command: id}", "[{url: $HOOK}]")):
        path = lab.write("other.yaml", grid(f"o{i}", more=f"notify: {notify}\n"))
        lab.fails("submit", path, *key, status=None,
                  says="only the coordinator's own user may define")
        lab.winnow("submit", path)
    lab.winnow("submit", lab.write("plain.yaml", grid("p", more="notify: {url: 'https://a.b'}\n")),
               *key)


main(a_command, a_url, variables_of_the_coordinator, again_until_it_works, beside_a_coordinator,
     rate_limits, ntfy, a_private_certificate, only_the_web, models, wrong_files, of_others)
