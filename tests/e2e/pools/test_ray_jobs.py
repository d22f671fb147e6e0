#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Ray pool against a mock of the Jobs API; scripts/peers.sh ray-pool uses a real cluster."""
import http.server
import json
import os
import subprocess
import threading

from lab import equal, main, repo

JOBS = {}


class JobsApi(http.server.BaseHTTPRequestHandler):
    def respond(self):
        name, _, action = self.path.removeprefix("/api/jobs/").partition("/")
        if not name:
            job = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            name = job["submission_id"]
            JOBS.setdefault(name, dict(job, status="PENDING", token=self.headers["Authorization"]))
        job = JOBS.pop(name) if self.command == "DELETE" else JOBS.get(name)
        if job and action == "stop":
            job.update(status="STOPPED", message='logs:\nit said "bye"\n')
        self.send_response(200 if job else 404)
        self.end_headers()
        self.wfile.write(json.dumps(job).encode())

    do_GET = do_POST = do_DELETE = respond


def life_of_a_job(lab):
    server = http.server.HTTPServer(("127.0.0.1", 0), JobsApi)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    env = {"PATH": os.environ["PATH"], "RAY_AUTH_TOKEN": "t", "WINNOW_JOB": "j",
           "WINNOW_POOL_ADDRESS": f"http://127.0.0.1:{server.server_port}", "WINNOW_GPUS": "2",
           "WINNOW_IDLE_S": "5", "WINNOW_PROGRAM": "echo", "WINNOW_KEY": lab.write("k", "SECRET"),
           "WINNOW_BEFORE": "echo 'a\\b\t\"c\"'\necho d"}

    def pool(*words):
        return subprocess.check_output([repo("packaging/pools/ray"), *words], cwd=lab.folder,
                                       env=env, text=True)

    equal(pool("ask"), "j\n")
    job = JOBS["j"]
    equal((job["entrypoint_num_cpus"], job["entrypoint_num_gpus"], job["token"]),
          (1, 2, "Bearer t"))
    assert "SECRET" not in json.dumps(job), job
    said = subprocess.check_output(job["entrypoint"], shell=True, text=True)
    assert said.startswith('a\\b\t"c"\nd\nagent '), said
    job.update(status="FAILED", error_type="JOB_SUPERVISOR_ACTOR_START_TIMEOUT")
    equal((pool("look", "unknown", "j"), JOBS["j"]["status"]), ("j\twaits\tj\t\n", "PENDING"))
    for status, state in ("FUTURE", "waits"), ("SUCCEEDED", "ended"), ("FAILED", "ended"):
        JOBS["j"]["status"] = status
        equal(pool("look", "j").split("\t")[1], state, status)
    pool("back", "unknown", "j")
    equal(pool("look", "j"), 'j\tended\tj\tit said "bye"\n')


main(life_of_a_job)
