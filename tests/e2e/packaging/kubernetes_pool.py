#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs both routes of docs/guides/kubernetes.md on the cluster of KUBECONFIG. Not part of the gate.

laptop: a sweep through tunnels, with a cut link and an eviction.
server: the shipped server, whose Pod is deleted during a sweep. It needs Services, DNS and volumes.

Each part gets a namespace and an ordinary user of its own. The administrator also follows the
Pods' logs, where the training program counts its epochs without winnow's help.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
WINNOW = os.path.abspath(os.environ.get("WINNOW_UNDER_TEST", REPOSITORY / "build/winnow"))
TRAIN = '''import argparse, json, time

parser = argparse.ArgumentParser()
parser.add_argument("--epochs", type=int, default=10)
parser.add_argument("--resume", help="checkpoint to resume from")
args = parser.parse_args()
done = json.load(open(args.resume))["epoch"] if args.resume else 0
for epoch in range(done + 1, args.epochs + 1):
    time.sleep(1)
    with open("/proc/1/fd/1", "a") as pod_log:
        pod_log.write(f"trained {epoch} of {args.epochs}\\n")
    print(f"epoch={epoch} val_loss={1 / epoch:.6f}", flush=True)
    with open("last.ckpt", "w") as file:
        json.dump({"epoch": epoch}, file)
with open("model.pt", "w") as file:
    json.dump({"epochs": args.epochs, "resumed": done}, file)
'''


def say(text):
    print(time.strftime("%T"), text, flush=True)


def run(*args):
    return subprocess.run(args, stdout=subprocess.PIPE, text=True, check=True, timeout=400).stdout


def wait_for(what, condition, seconds=180):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"waited {seconds} s for: {what}"
        time.sleep(1)
    say(what)


def start(stack, log, *args):
    with open(log, "a") as file:
        process = subprocess.Popen(args, stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    stack.callback(process.wait)
    stack.callback(process.terminate)
    return process


def in_thread(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


class Link:
    """A relay to the API server. While it is cut, nothing passes and nothing is refused."""

    def __init__(self, port, target):
        self.is_up = threading.Event()
        self.is_up.set()
        in_thread(self.accept, socket.create_server(("127.0.0.1", port)), target)

    def accept(self, server, target):
        while self.is_up.wait():
            near, far = server.accept()[0], socket.create_connection(target)
            in_thread(self.copy, near, far)
            in_thread(self.copy, far, near)

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and self.is_up.wait():
                sink.sendall(data)
        self.is_up.wait()
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Namespace:
    """Makes KUBECONFIG that of a user with `role` in it, who connects through `link`."""

    def __init__(self, stack, options, role):
        self.name, self.stack, self.followed = options.prefix + options.part, stack, set()
        self.kubectl = ["kubectl", "--kubeconfig", options.admin, "--namespace", self.name]
        self.admin("create", "namespace", self.name)
        stack.callback(run, *self.kubectl[:3], "delete", "namespace", self.name)
        self.admin("create", "serviceaccount", "user")
        self.admin("create", "rolebinding", "user", "--clusterrole", role,
                   "--serviceaccount", f"{self.name}:user")
        self.log_in(options.port)

    def admin(self, *args):
        return run(*self.kubectl, *args)

    def log_in(self, port):
        config = json.loads(run("kubectl", "config", "view", "--minify", "--flatten", "-o", "json"))
        cluster = config["clusters"][0]["cluster"]
        url = urllib.parse.urlsplit(cluster["server"])
        self.link = Link(port, (url.hostname, url.port or 443))
        self.stack.callback(self.link.is_up.set)
        cluster.setdefault("tls-server-name", url.hostname)
        cluster["server"] = url._replace(netloc=f"127.0.0.1:{port}").geturl()
        token = self.admin("create", "token", "user", "--duration=24h").strip()
        config["users"][0]["user"] = {"token": token}
        config["contexts"][0]["context"]["namespace"] = self.name
        Path("../kubeconfig").write_text(json.dumps(config))
        os.environ["KUBECONFIG"] = os.path.abspath("../kubeconfig")

    def logs(self):
        """{Pod: its log so far}, also of Pods that are gone."""
        running = self.admin("get", "pods", "--selector=winnow-job", "-o", "name",
                             "--field-selector=status.phase=Running")
        for pod in set(re.findall("pod/(.*)", running)) - self.followed:
            start(self.stack, f"../{pod}.log", *self.kubectl, "logs", "--follow", pod)
            self.followed.add(pod)
        return {pod: Path(f"../{pod}.log").read_text() for pod in self.followed}

    def epochs(self, length):
        """Those that the trial of this length has trained, with repeats."""
        return sorted(map(int, re.findall(rf"trained (\d+) of {length}\n",
                                          "".join(self.logs().values()))))

    def evict(self, length):
        pod, = [pod for pod, log in self.logs().items() if f" of {length}\n" in log]
        Path("../eviction.json").write_text(json.dumps(
            {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}))
        self.admin("create", "--raw", f"/api/v1/namespaces/{self.name}/pods/{pod}/eviction",
                   "-f", "../eviction.json")
        say(f"evicted {pod}")

    def await_end(self, sweep, seconds):
        wait_for("the sweep has ended", lambda: self.logs() and sweep.poll() is not None, seconds)
        assert sweep.returncode == 0, f"exit status {sweep.returncode}"

    def await_empty(self, *selector):
        wait_for("nothing is left", lambda: not self.admin(
            "get", "jobs,pods,secrets,services,persistentvolumeclaims", "-o", "name", *selector))


def init(lengths):
    Path("train.py").write_text(TRAIN)
    run(WINNOW, "init", "--yes", "python3", "train.py", "--epochs", ",".join(map(str, lengths)))


def check_trial(space, length, attempts, repeats):
    trial, = [trial for trial in json.loads(run(WINNOW, "trials", "last", "-o", "json"))
              if trial["params"]["epochs"] == length]
    epochs = space.epochs(length)
    say(f"{len(epochs)} epochs trained for {length}, attempts: {trial['attempts']}")
    assert (trial["state"], trial["attempts"], trial["step"]) == ("finished", attempts, length)
    assert set(epochs) == set(range(1, length + 1)) and len(epochs) <= length + repeats, epochs


def best_model():
    run(WINNOW, "artifacts", "last/best", "--to", "../best")
    model, = Path("../best").rglob("model.pt")
    say(f"the best model: {model.read_text()}")
    return json.loads(model.read_text())


def cut(space, seconds, length):
    before, end = len(space.epochs(length)), time.monotonic() + seconds
    space.link.is_up.clear()
    say(f"the link is cut for {seconds} s")
    wait_for("the link is back", lambda: space.logs() and time.monotonic() >= end, seconds + 60)
    space.link.is_up.set()
    after = len(space.epochs(length))
    assert after - before >= 0.8 * seconds, f"only {after - before} epochs during the cut"
    wait_for(f"the {after - before} epochs of the cut have arrived",
             lambda: f"epoch={after} " in run(WINNOW, "logs", "last"))


def laptop(stack, options):
    space = Namespace(stack, options, "edit")
    short, long = 50, options.cut + 120  # one ends during the cut, and the other outlasts it
    init([short, long])
    sweep = start(stack, "../run.log", WINNOW, "run", "sweep.yaml", "--pool", "kubernetes",
                  "--image", options.image, "--http", "none",
                  "--listen", f"tcp://127.0.0.1:{options.port + 1}")
    wait_for("both trials train", lambda: space.epochs(short)[2:] and space.epochs(long)[2:])
    for pod in space.logs():
        space.admin("exec", pod, "--", "sh", "-c", "test -x /winnow/program/winnow")  # a copy
    cut(space, options.cut, long)
    evicted_at = len(space.epochs(long))
    space.evict(long)
    space.await_end(sweep, 400)
    check_trial(space, short, attempts=1, repeats=0)
    check_trial(space, long, attempts=2, repeats=1)
    model = best_model()
    assert model["epochs"] == long and model["resumed"] >= evicted_at - 1, evicted_at
    space.await_empty()


def in_server(*args):
    return run("kubectl", "exec", "winnow-0", "--", *args)


def install(options):
    shutil.copytree(REPOSITORY / "packaging/kubernetes", "../manifests")
    path, (name, tag) = Path("../manifests/kustomization.yaml"), options.server.rsplit(":", 1)
    text = re.sub("newName: .*", f"newName: {name}", path.read_text())
    path.write_text(re.sub("newTag: .*", f'newTag: "{tag}"', text))
    run("kubectl", "apply", "-k", "../manifests", "--warnings-as-errors")
    run("kubectl", "rollout", "status", "statefulset/winnow")
    assert in_server("id", "-u") != "0\n"
    in_server("winnow", "pool", "add", "kubernetes", "--image", options.image, "--max-jobs", "20")
    say("the server runs")


def add_user():
    token = in_server("winnow", "users", "add", "alice").strip()
    in_server("winnow", "grant", "alice", "RUN")
    in_server("winnow", "grant", "alice", "EDIT", "experiment:Default")
    Path("../alice.key").write_text(in_server("sh", "-c", 'cat "$(winnow keygen alice)"'))
    return token


def http_status(port, token=None, path="/api/2.0/mlflow/experiments/get?experiment_id=0"):
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", headers=headers)
    try:
        return urllib.request.urlopen(request, timeout=10).status
    except OSError as error:
        return error.code if isinstance(error, urllib.error.HTTPError) else None


def forward(stack, port):
    process = start(stack, "../forward.log", "kubectl", "port-forward", "service/winnow",
                    f"{port + 1}:5570", f"{port + 2}:5000")
    wait_for("ports are forwarded", lambda: http_status(port + 2, path="/health") == 200)
    os.environ["WINNOW_CONNECT"] = f"tcp://127.0.0.1:{port + 1}"
    return process


def check_strangers(port, token):
    assert [http_status(port + 2, given) for given in (None, "wrong", token)] == [401, 401, 200]
    done = subprocess.run([WINNOW, "ls"], capture_output=True, text=True, timeout=120)
    assert done.returncode != 0 and "key" in done.stderr, done
    say(f"without a token: 401; without a key: {done.stderr.strip()}")


def server(stack, options):
    space = Namespace(stack, options, "admin")
    space.admin("label", "namespace", space.name, "pod-security.kubernetes.io/enforce=restricted")
    install(options)
    token, lengths = add_user(), [80, 90]
    forwarding = forward(stack, options.port)
    check_strangers(options.port, token)
    os.environ["WINNOW_KEY"] = os.path.abspath("../alice.key")
    init(lengths)
    sweep = start(stack, "../run.log", WINNOW, "submit", "sweep.yaml", "--follow")
    wait_for("both trials train", lambda: all(space.epochs(length)[2:] for length in lengths), 300)
    run("kubectl", "delete", "pod", "winnow-0")
    run("kubectl", "wait", "--for=create", "pod/winnow-0")
    run("kubectl", "wait", "--for=condition=Ready", "pod/winnow-0", "--timeout=5m")
    say(f"a new server runs, at epoch {len(space.epochs(lengths[0]))}")
    forwarding.terminate()  # it stays with the old Pod
    forwarding.wait()
    forward(stack, options.port)
    space.await_end(sweep, 300)
    for length in lengths:
        check_trial(space, length, attempts=1, repeats=0)
    routes = set(re.findall("connected to (.*) as ", "".join(space.logs().values())))
    assert routes == {f"tcp://winnow.{space.name}.svc:5570"}, routes
    assert best_model()["epochs"] == max(lengths)
    space.await_empty("--selector=winnow-job")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=["laptop", "server"])
    parser.add_argument("--admin", required=True, type=os.path.abspath, help="admin's kubeconfig")
    parser.add_argument("--image", required=True, help="with glibc and python3, but no winnow")
    parser.add_argument("--server", metavar="NAME:TAG", help="image of packaging/kubernetes")
    parser.add_argument("--cut", type=int, default=300, metavar="SECONDS", help="default: 300")
    parser.add_argument("--prefix", default="winnow-test-", help="of the namespace")
    parser.add_argument("--port", type=int, default=21200, help="the first of three local ports")
    options = parser.parse_args()
    if options.part == "server" and not options.server:
        parser.error("this part needs --server")
    return options


def main():
    options = parse_options()
    os.umask(0o077)
    folder = Path(tempfile.mkdtemp(prefix="winnow-kubernetes-"))
    say(f"logs are in {folder}, which stays after a failure")
    (folder / "project").mkdir()
    os.chdir(folder / "project")
    with contextlib.ExitStack() as stack:
        {"laptop": laptop, "server": server}[options.part](stack, options)
    print((folder / "run.log").read_text())
    shutil.rmtree(folder)
    say("passed")


if __name__ == "__main__":
    main()
