# SPDX-License-Identifier: Apache-2.0
"""Runs the setup of docs/guides/security.md as it is printed, but on free loopback ports."""
import json
import os
import re
import shlex
import ssl
import subprocess
import urllib.error
import urllib.request

from lab import TIMEOUT_S, WINNOW, equal, grid, main, repo


def printed_steps():
    with open(repo("docs", "guides", "security.md"), encoding="utf-8") as file:
        section = file.read().split("## Setting up a lab server")[1]
    return re.findall(r"```sh\n(.*?)```", section.replace("lab.example.org", "localhost"), re.S)


def setup(lab):
    certificate, users, start, invite, use, remove = printed_steps()
    lab.home = lab.env["WINNOW_HOME"] = lab.path("lab")
    env = {**lab.env, "PATH": os.path.dirname(WINNOW) + os.pathsep + lab.env["PATH"]}
    del env["WINNOW_HOME"]
    ports = {}

    def shell(step):
        script = re.sub(r"localhost:(\d+)", lambda found: ports[found.group(1)], step)
        done = subprocess.run(["sh", "-ec", script], cwd=lab.folder, env=env, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_S)
        assert done.returncode == 0, done
        return done.stdout

    def status(user, path):
        request = urllib.request.Request(
            f"https://{ports['5000']}/api/2.0/mlflow/{path}",
            headers={"Authorization": "Bearer " + lab.read(f"{user}.token").strip()})
        context = ssl.create_default_context(cafile=lab.path("cert.pem"))
        try:
            return urllib.request.urlopen(request, context=context, timeout=TIMEOUT_S).status
        except urllib.error.HTTPError as error:
            return error.code

    shell(certificate)
    shell(users)
    start = start.replace("*:5570", "127.0.0.1:*").replace("0.0.0.0:5000", "127.0.0.1:0")
    ready = lab.start(*shlex.split(start)[1:]).wait_out(r"ready: tcp://(\S+),.*https://.*:(\d+)")
    ports.update({"5570": ready.group(1), "5000": f"localhost:{ready.group(2)}"})
    join = re.search(r"winnow (agent --join \S+)", shell(invite)).group(1)
    lab.start(*join.split(), "--work-dir", "agent", env={"WINNOW_HOME": lab.path("elsewhere")})
    lab.write("sweep.yaml", grid("first", 1, 1, more="experiment: vision\n"))
    equal(json.JSONDecoder().raw_decode(shell(use))[0]["name"], "bob")
    equal(lab.counts()["finished"], 1)

    vision = "experiments/get-by-name?experiment_name=vision"
    equal([status(user, vision) for user in ("alice", "bob", "guest")], [200, 200, 404])
    equal(status("guest", "registered-models/get?name=digits"), 200)
    shell(remove)
    equal(status("bob", vision), 401)


main(setup)
