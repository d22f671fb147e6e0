#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Uploads artifacts to a real S3 server while the server and the coordinator are repeatedly killed
and restarted; see README.md.

usage: bench/faults/bucket.py [BUILD_DIR] [--trials N] [--file-kb N] [--large-mb N] [--every-ms MS]
                       [--rounds N] [--folder DIR]

Needs `minio` (conda-forge: minio-server) on PATH. Exits with status 1 if a file is missing,
corrupt or duplicated.
"""
import argparse
import hashlib
import json
import os
import re
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

BUCKET = "winnow"
SWEEP = """sweep: 1
name: files
command: [sh, -c, {script}]
objective: {{metric: v}}  # reads WINNOW_PARAMS
space: {{n: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
project: {{package: false}}
"""
SCRIPT = """if [ {{n}} = 1 ]; then size={large}; else size={size}; fi
head -c $size /dev/urandom >"$WINNOW_ARTIFACTS/epoch=3-val_loss=0.25.ckpt"; echo v={{n}}"""


class Minio:
    """An S3 server with one bucket, whose data survives restarts."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.env = {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.port}",
                    "AWS_ACCESS_KEY_ID": "AKIA" + secrets.token_hex(8).upper(),
                    "AWS_SECRET_ACCESS_KEY": secrets.token_urlsafe(30) + "/+"}
        self.data = os.path.join(folder, "data")
        os.makedirs(os.path.join(self.data, BUCKET))  # a folder is a bucket
        self.start()

    def start(self) -> None:
        env = dict(os.environ, HOME=self.folder, MINIO_BROWSER="off", MINIO_UPDATE="off",
                   MINIO_ROOT_USER=self.env["AWS_ACCESS_KEY_ID"],
                   MINIO_ROOT_PASSWORD=self.env["AWS_SECRET_ACCESS_KEY"])
        with open(os.path.join(self.folder, "minio.log"), "a", encoding="utf-8") as log:
            self.process = subprocess.Popen(
                ["minio", "server", "--address", f"127.0.0.1:{self.port}", self.data],
                env=env, stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def wait(self) -> None:
        while True:
            try:
                urllib.request.urlopen(self.env["AWS_ENDPOINT_URL"] + "/minio/health/live")
                return
            except (urllib.error.URLError, ConnectionError):
                time.sleep(0.05)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def objects(self) -> list[str]:
        """Names of all objects; MinIO stores each in a directory of that name."""
        return [name for _, folders, _ in os.walk(os.path.join(self.data, BUCKET))
                for name in folders if re.fullmatch("[0-9a-f]{64}", name)]


class Cluster:
    def __init__(self, program: str, folder: str, minio: Minio) -> None:
        self.program, self.folder = program, folder
        self.home = os.path.join(folder, "home")
        self.env = {**os.environ, **minio.env, "WINNOW_HOME": self.home}
        self.endpoint = "tcp://127.0.0.1:*"
        self.peak_kb = 0
        self.start()
        self.agent = self.spawn("agent", "--connect", self.endpoint, "--slots", "4",
                                "--work-dir", os.path.join(folder, "agent"))

    def spawn(self, *words: str) -> "subprocess.Popen[str]":
        with open(os.path.join(self.folder, words[0] + ".err"), "a", encoding="utf-8") as err:
            return subprocess.Popen([self.program, *words], env=self.env, stderr=err, text=True,
                                    stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)

    def start(self) -> None:
        self.coordinator = self.spawn("coordinator", "--listen", self.endpoint, "--http", "none",
                                      "--artifacts", f"s3://{BUCKET}/bench")
        assert self.coordinator.stdout is not None
        found = re.search(r"tcp://[^\s,]+", self.coordinator.stdout.readline())
        assert found, "the coordinator does not start"
        self.endpoint = found.group(0)

    def ask(self, *words: str) -> str:
        return subprocess.run([self.program, *words], env=self.env, check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def files(self) -> list[dict[str, object]]:
        found: list[dict[str, object]] = json.loads(self.ask("artifacts", "files", "-o", "json"))
        return found

    def note_peak(self) -> None:
        with open(f"/proc/{self.coordinator.pid}/status", encoding="utf-8") as status:
            found = re.search(r"VmHWM:\s+(\d+)", status.read())
        self.peak_kb = max(self.peak_kb, int(found.group(1)) if found else 0)

    def kill(self) -> None:
        self.note_peak()
        self.coordinator.kill()
        self.coordinator.wait()
        self.start()


def check(cluster: Cluster, minio: Minio) -> list[str]:
    """Returns one line per problem found."""
    wrong = []
    hashes = {str(file["hash"]) for file in cluster.files()}
    if sorted(minio.objects()) != sorted(hashes):
        wrong.append(f"{len(minio.objects())} objects, expected {len(hashes)}")
    out = os.path.join(cluster.folder, "out")
    cluster.ask("artifacts", "files", "--to", out)
    got = set()
    for folder, _, names in os.walk(out):
        for name in names:
            with open(os.path.join(folder, name), "rb") as file:
                got.add(hashlib.file_digest(file, "sha256").hexdigest())
    if got != hashes:
        wrong.append(f"{len(hashes - got)} files read otherwise")
    return wrong


def measure(args: argparse.Namespace, every_s: float) -> list[str]:
    folder = tempfile.mkdtemp(prefix="winnow-bucket-", dir=args.folder)
    os.makedirs(os.path.join(folder, "s3"))
    minio = Minio(os.path.join(folder, "s3"))
    minio.wait()
    cluster = Cluster(os.path.abspath(os.path.join(args.build, "winnow")), folder, minio)
    script = SCRIPT.format(large=args.large_mb << 20, size=args.file_kb << 10)
    path = os.path.join(folder, "sweep.yaml")
    with open(path, "w", encoding="utf-8") as out:
        out.write(SWEEP.format(script=json.dumps(script), trials=args.trials))
    began = due = time.monotonic()
    cluster.ask("submit", path)
    kills = 0
    while True:
        files = cluster.files()
        if len(files) == args.trials and all(f.get("place") == "bucket" for f in files):
            break
        if every_s > 0 and time.monotonic() >= due + every_s:
            due = time.monotonic()
            kills += 1
            if kills % 2:
                minio.kill()
                time.sleep(every_s / 2)
                minio.start()
            else:
                cluster.kill()
        time.sleep(0.1)
    took = time.monotonic() - began
    cluster.note_peak()
    wrong = check(cluster, minio)
    total = sum(int(str(file["size"])) for file in files)
    print(f"{len(files)} files, {total / 1e6:.0f} MB in {took:.1f} s, {kills} kills, coordinator "
          f"{cluster.peak_kb / 1024:.0f} MiB at most{''.join('; WRONG: ' + w for w in wrong)}")
    for process in (cluster.agent, cluster.coordinator):
        process.send_signal(signal.SIGTERM)
        process.wait(60)
    minio.kill()
    if not wrong:
        shutil.rmtree(folder)
    return wrong


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", nargs="?", default="build")
    parser.add_argument("--trials", type=int, default=200)
    parser.add_argument("--file-kb", type=int, default=1000)
    parser.add_argument("--large-mb", type=int, default=300)
    parser.add_argument("--every-ms", type=int, default=3000)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--folder", default=None)
    args = parser.parse_args()
    wrong = []
    for _ in range(args.rounds):
        wrong += measure(args, 0) + measure(args, args.every_ms / 1000)
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
