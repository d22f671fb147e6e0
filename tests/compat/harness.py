# SPDX-License-Identifier: Apache-2.0
"""Runs the two programs in scratch directories, and collects their differences."""
import contextlib
import itertools
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import yaml

from compare import differences, parse_json, parse_table

TIMEOUT_S = 120
PORT_OFFSETS = itertools.count()


def free_port():
    if "WINNOW_COMPAT_PORT" in os.environ:
        return int(os.environ["WINNOW_COMPAT_PORT"]) + next(PORT_OFFSETS)
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def wait_for(condition, what):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(0.05)


def parse_output(command, text):
    """The part of a command's stdout that programs rely on; None for text meant for people.
    A command's comment can name the format: `# -o json`, or `# exact` for fixed text."""
    found = re.search(r"(?:-o|--format) (json|csv|tsv)", command)
    if found and found[1] == "json":
        value = parse_json(text)
        if command.lstrip("!").startswith("plan") and "file" in value:
            value["file"] = yaml.load(value["file"], yaml.BaseLoader)  # may get new keys too
        return value
    if found:
        return parse_table(text, "\t" if found[1] == "tsv" else ",")
    return text if command.endswith("# exact") else None


class Workspace:
    """The directory of one subject. Commands run in `work`, whose home is `work/.winnow`."""

    def __init__(self, root, release, program):
        self.root, self.release = Path(root), Path(release)
        self.old, self.new = str(self.release / "build/winnow"), program
        self.work = self.root / "work"
        self.found, self.checks = [], 0
        for name in ("work", "user", "tmp", "run"):
            (self.root / name).mkdir(parents=True, mode=0o700)
        self.env = {"PATH": f"{os.path.dirname(sys.executable)}:/usr/bin:/bin", "TZ": "UTC",
                    "HOME": str(self.root / "user"), "TMPDIR": str(self.root / "tmp"),
                    "XDG_RUNTIME_DIR": str(self.root / "run"), "LANG": "C.UTF-8",
                    "PYTHONDONTWRITEBYTECODE": "1"}
        overview = self.require(self.old, "help --all")
        self.commands = re.findall(r"^  ([a-z][a-z-]*)  +\S", overview, re.M)

    def write(self, files):
        for name, text in files.items():
            (self.work / name).parent.mkdir(parents=True, exist_ok=True)
            (self.work / name).write_text(text)

    def save(self):
        shutil.rmtree(self.root / "saved", ignore_errors=True)
        shutil.copytree(self.work, self.root / "saved", symlinks=True)

    def restore(self):
        """Twin copies take turns at one path, because homes and results contain paths."""
        shutil.rmtree(self.work)
        shutil.copytree(self.root / "saved", self.work, symlinks=True)

    def call(self, program, command, **env):
        """`command` is split as by a shell, and may have `<FILE` and a comment."""
        words = shlex.split(command, comments=True)
        stdin = (self.work / words.pop()[1:]).read_text() if words[-1].startswith("<") else ""
        return subprocess.run([program, *words], cwd=self.work, env=self.env | env, input=stdin,
                              capture_output=True, text=True, errors="replace", timeout=TIMEOUT_S)

    def require(self, program, command, **env):
        done = self.call(program, command, **env)
        if done.returncode != 0:
            raise RuntimeError(f"{program} {command}: status {done.returncode}: {done.stderr}")
        return done.stdout

    def observe(self, program, command, **env):
        """The exit status and output. A leading `!` marks a command that the release may fail;
        any other failure of the release is a mistake in a table, and would compare nothing."""
        done = self.call(program, command.lstrip("!"), **env)
        if done.returncode != 0 and program == self.old and not command.startswith("!"):
            self.fail(command, f"the release fails: {done.stderr.strip()[-300:]}")
        return {"status": done.returncode, "out": parse_output(command, done.stdout),
                "message": done.stderr.strip()[-300:]}

    @contextlib.contextmanager
    def background(self, program, command):
        with open(self.root / "background.log", "a") as log:
            process = subprocess.Popen([program, *shlex.split(command)], cwd=self.work,
                                       env=self.env, stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log)
        try:
            yield process
        finally:
            process.send_signal(signal.SIGTERM)
            try:
                process.wait(TIMEOUT_S)
            finally:
                process.kill()

    @contextlib.contextmanager
    def listening(self, program, command, port):
        with self.background(program, command) as process:
            def accepts():
                if process.poll() is not None:
                    raise RuntimeError(f"{program} {command}: status {process.returncode}")
                with socket.socket() as probe:
                    return probe.connect_ex(("127.0.0.1", port)) == 0
            wait_for(accepts, command)
            yield process

    @contextlib.contextmanager
    def coordinator(self, program):
        """Yields its endpoint and its HTTP port."""
        endpoint, port = f"tcp://127.0.0.1:{free_port()}", free_port()
        with self.listening(program, f"coordinator --listen {endpoint} --http 127.0.0.1:{port}",
                            port):
            yield endpoint, port

    def fail(self, check, detail):
        self.found.append(f"{self.root.name}: {check}: {detail}")

    def compare(self, check, old, new, same_data=True):
        self.checks += 1
        if isinstance(old, dict) and "out" in old and old["status"] != new["status"]:
            self.fail(f"{check}: .status",
                      f"{old['status']} became {new['status']}: {new['message']}")
            return
        for path, detail in differences(old, new, same_data):
            self.fail(f"{check}: {path}", detail)

    def compare_all(self, prefix, old, new, same_data=True):
        for check in old:
            self.compare(prefix + check, old[check], new.get(check), same_data)
