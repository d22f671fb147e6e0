# SPDX-License-Identifier: Apache-2.0
"""A web browser, and sites for it: pages that say what they found to the test."""

import html
import http.client
import json
import os
import queue
import shutil
import signal
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PROGRAM = shutil.which("chromium-headless-shell") or shutil.which("chromium")
OPTIONS = ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
           "--disable-background-networking", "--disable-component-update", "--disable-sync")


class Browser:
    """Shows a page until it is closed; every name that ends with .example is this machine."""

    def __init__(self, lab, url):
        words = [PROGRAM, *OPTIONS, f"--user-data-dir={lab.path('browser')}",
                 "--host-resolver-rules=MAP *.example 127.0.0.1"]
        if os.getuid() == 0:
            words.append("--no-sandbox")
        self.log = open(lab.path("browser.log"), "w")
        self.process = subprocess.Popen([*words, url], stdout=self.log, stderr=self.log,
                                        stdin=subprocess.DEVNULL, start_new_session=True,
                                        env={**lab.env, "HOME": lab.path("browser")})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.log.close()


class Site(ThreadingHTTPServer):
    """Serves the pages given by their paths. A page ends with `report(VALUE)`, which the test
    gets from `reported`, and the browser goes on to the next address of `tour`. Whatever else
    is asked is passed to `behind`, unchanged: as through a forwarded port, or as where a name
    means another address once its page is loaded."""

    daemon_threads = True

    def __init__(self, pages, behind):
        super().__init__(("127.0.0.1", 0), Handler)
        self.pages = pages
        self.behind = behind
        self.tour = []
        self.reports = queue.Queue()
        self.port = self.server_address[1]
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """A browser that is closed leaves connections behind."""

    def reported(self, deadline_s=600):
        """The next page's (path, value)."""
        return self.reports.get(timeout=deadline_s)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status, headers, body):
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path in self.server.pages:
            page = f"""<!doctype html><title>{html.escape(self.path)}</title><body><script>
                const report = value => fetch("/report", {{method: "POST",
                    body: JSON.stringify([location.pathname, value])}})
                    .then(answer => answer.text()).then(next => next && location.assign(next));
                {self.server.pages[self.path]}</script>"""
            self.answer(200, [("Content-Type", "text/html; charset=utf-8")], page.encode())
        elif self.path == "/report":
            self.server.reports.put(tuple(json.loads(body)))
            self.answer(200, [], self.server.tour.pop(0).encode() if self.server.tour else b"")
        else:
            self.forward(body)

    def forward(self, body):
        connection = http.client.HTTPConnection(self.server.behind, timeout=600)
        connection.putrequest(self.command, self.path, skip_host=True, skip_accept_encoding=True)
        for name, value in self.headers.items():
            connection.putheader(name, value)
        connection.endheaders(body)
        answer = connection.getresponse()
        self.answer(answer.status, answer.getheaders(), answer.read())
        connection.close()

    do_GET = do_POST = do_OPTIONS = serve

    def log_message(self, *_):
        pass
