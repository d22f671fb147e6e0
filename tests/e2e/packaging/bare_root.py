# SPDX-License-Identifier: Apache-2.0
"""Runs inside the root of bare_root.sh: installs the wheel in three ways and uses each."""

import http.server
import json
import os
import queue
import re
import socket
import subprocess
import sys
import tempfile
import threading
import urllib.request

from terminal import Terminal

WHEEL = sys.argv[1]
MINIMIZE = """import winnow
best = winnow.minimize(lambda trial: (trial["x"] - 2) ** 2, {"x": winnow.uniform(-5, 5)}, trials=40)
assert abs(best["x"] - 2) < 0.3, best
print(f"x = {best['x']:.3f}")
"""


def run(*words, env=None):
    done = subprocess.run(words, env=env, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, f"{words}: {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout.strip()


def check_system():
    libc = os.confstr("CS_GNU_LIBC_VERSION")
    assert libc == "glibc 2.17", libc
    assert os.getuid() != 0 and not os.access("/", os.W_OK) and not os.path.exists("/usr/lib")
    assert "lo" in dict(socket.if_nameindex()).values()
    with open("/proc/net/route") as routes:
        assert len(routes.readlines()) <= 1, "there is a network"
    print(f"{libc}, Python {sys.version.split()[0]}, uid {os.getuid()}, no network")


def install(scheme):
    """Returns the interpreter, its environment and the directory of the executables."""
    home = tempfile.mkdtemp(dir="/user")
    os.chdir(home)
    python, env, options, prefix = sys.executable, {**os.environ, "HOME": home}, [], f"{home}/env"
    if scheme == "venv":
        run(python, "-m", "venv", prefix)
        python = f"{prefix}/bin/python"
    elif scheme == "--user":
        options, prefix = [scheme], f"{home}/.local"
    else:
        options, env["PYTHONPATH"] = [scheme, prefix], prefix
    run(python, "-m", "pip", "install", "--no-index", *options, WHEEL, env=env)
    return python, env, f"{prefix}/bin"


class Webhook(http.server.BaseHTTPRequestHandler):
    events = queue.Queue()

    def do_POST(self):
        self.events.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response_only(204)
        self.end_headers()


def check_run(python, env):
    """The trials use winnow-trial and the embedded packages, and the webhook uses libcurl."""
    server = http.server.HTTPServer(("127.0.0.1", 0), Webhook)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    os.mkdir("project")
    with open("project/train.py", "w") as file:
        file.write("import winnow\nwinnow.report(loss=(winnow.params()['x'] - 3) ** 2)\n")
    with open("project/sweep.yaml", "w") as file:
        json.dump({"sweep": 1, "name": "bare", "space": {"x": {"int": [1, 5]}},
                   "command": ["winnow", "with-python", python, "train.py"],
                   "objective": {"metric": "loss", "goal": "min"}, "search": {"sampler": "grid"},
                   "notify": [{"url": f"http://127.0.0.1:{server.server_port}/"}]}, file)
    run("winnow", "run", "project/sweep.yaml", env=env)
    trials = json.loads(run("winnow", "trials", "bare", "-o", "json", env=env))
    assert ({trial["params"]["x"]: trial["value"] for trial in trials}
            == {x: (x - 3) ** 2 for x in range(1, 6)}), trials
    assert Webhook.events.get(timeout=30)["sweep"] == "bare"
    server.shutdown()


def check_top(env):
    top = Terminal(["winnow", "top"], env={**env, "TERM": "xterm-256color"})
    top.expect("\x1b[?1049h")  # the alternate screen, which terminfo names
    top.process.kill()
    top.close()


def check_page(env):
    with subprocess.Popen(["winnow", "coordinator", "--http", "127.0.0.1:0"], env=env, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as coordinator:
        try:
            addresses = (re.search(r"http://[0-9.:]+", line) for line in coordinator.stdout)
            url = next(filter(None, addresses))[0]
            for path, text in (("/", "assets/app.js"), ("/assets/app.js", "function"),
                               ("/assets/plots.js", "function"), ("/assets/style.css", "body"),
                               ("/api/winnow/v1/sweeps", "bare")):
                with urllib.request.urlopen(url + path, timeout=30) as response:
                    assert text in response.read().decode(), path
            check_top(env)
        finally:
            coordinator.terminate()


def check_pool_programs(env):
    script = run("winnow", "pool", "add", "slurm", "--dry-run", env=env)
    assert "#SBATCH" in script, script


def main():
    check_system()
    for scheme in ("venv", "--user", "--target"):
        python, env, programs = install(scheme)
        print(f"{scheme}: winnow.minimize, {run(python, '-c', MINIMIZE, env=env)}")
        env["PATH"] = f"{programs}:{env['PATH']}"
        with open(f"{programs}/winnow", "rb") as program:
            assert program.read(4) == b"\x7fELF", "winnow would start Python"
        check_run(python, env)
        check_page(env)
        check_pool_programs(env)
        print(f"{scheme}: winnow run, a webhook, the web page, winnow top and the pool programs")
    print("passed")


main()
