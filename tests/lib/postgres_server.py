# SPDX-License-Identifier: Apache-2.0
"""A private PostgreSQL server that listens only on a Unix socket."""

import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time

PASSWORD = "notsecret"
# PostgreSQL refuses to run as root.
NOBODY = 65534
ACCOUNT = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.geteuid() == 0 else {}


def program(name):
    found = max(glob.glob(f"/usr/lib/postgresql/*/bin/{name}"), default=shutil.which(name))
    assert found, f"{name} is missing: apt-get install postgresql"
    return found


class Postgres:
    def __enter__(self):
        # TMPDIR may be too long for a socket, or closed to the server's account.
        self.folder = tempfile.mkdtemp(prefix="winnow-postgres-", dir="/tmp")
        self.url = f"postgresql://lab:{PASSWORD}@/postgres?host={self.folder}&port=5432"
        self.env = {"PATH": os.defpath, "PGCLIENTENCODING": "UTF8"}
        password = os.path.join(self.folder, "password")
        with open(password, "w") as file:
            file.write(PASSWORD)
        if ACCOUNT:
            for path in self.folder, password:
                os.chown(path, NOBODY, NOBODY)
        subprocess.run([program("initdb"), "data", "-U", "lab", "-A", "md5", "--pwfile", password,
                        "-E", "UTF8", "--no-sync"], cwd=self.folder, env=self.env, check=True,
                       stdout=subprocess.DEVNULL, **ACCOUNT)
        self.start()
        return self

    def __exit__(self, *_):
        self.crash()
        shutil.rmtree(self.folder)

    def start(self):
        with open(os.path.join(self.folder, "log"), "w") as log:
            self.process = subprocess.Popen(
                [program("postgres"), "-D", "data", "-k", self.folder, "-h", "", "-F"],
                cwd=self.folder, env=self.env, stdout=log, stderr=log, **ACCOUNT)
        while subprocess.call([program("pg_isready"), "-qd", self.url], env=self.env):
            assert self.process.poll() is None, f"PostgreSQL did not start: see {log.name}"
            time.sleep(0.05)

    def crash(self):
        """All server processes exit at once, and the next start needs crash recovery."""
        self.process.send_signal(signal.SIGQUIT)
        self.process.wait()

    def sql(self, text):
        return subprocess.check_output(
            [program("psql"), "-XqAt", "-v", "ON_ERROR_STOP=1", self.url], input=text,
            encoding="utf-8", env=self.env).strip()

    def rows(self, *tables):
        """The rows of each table as dicts, from one snapshot."""
        lists = ", ".join(f"(SELECT coalesce(json_agg(t), '[]') FROM {name} t)" for name in tables)
        return json.loads(self.sql(f"SELECT json_build_array({lists})"))
