# SPDX-License-Identifier: Apache-2.0
"""Trials in containers. The engine is a stand-in in this process: as with a real one its
containers are no children of the client that asked for them, and outlive it."""

from lab import equal, main, process_alive, wait_for

import csv
import json
import os
import signal
import socket
import subprocess
import sys
import threading

CLIENT = """#!{python} -SE
import json, os, signal, socket, sys
engine = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
engine.connect({path!r})
def ask(what):
    text = json.dumps(dict(what, argv=sys.argv[1:], env=dict(os.environ), cwd=os.getcwd()))
    socket.send_fds(engine, [text.encode()], [1, 2])
if sys.argv[1] == "run":
    signal.signal(signal.SIGTERM, lambda *_: engine.send(b"TERM"))
ask({{}})
status = int(engine.recv(100))
sys.exit(status)
"""
IMAGE = {"id": "sha256:1234", "digests": ["tool@sha256:5678"], "env": ["PATH=/usr/bin:/bin"]}


class Engine:
    """Runs what `docker run` says as a process, with nothing but the variables given."""

    def __init__(self, lab):
        self.calls, self.containers, self.here = [], {}, False
        self.security = ["name=seccomp,profile=builtin"]  # a dict: podman
        path = lab.path("engine.sock")
        client = lab.write("bin/docker", CLIENT.format(python=sys.executable, path=path))
        os.chmod(client, 0o755)
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.socket.bind(path)
        self.socket.listen(100)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            connection, _ = self.socket.accept()
            threading.Thread(target=self.answer, args=(connection,), daemon=True).start()

    def answer(self, connection):
        data, fds, _, _ = socket.recv_fds(connection, 1 << 20, 2)
        call = json.loads(data)
        argv = call["argv"]
        self.calls.append(argv)
        status = 0
        if argv[:2] == ["image", "inspect"]:
            status = 0 if self.here else 1
            if self.here:
                os.write(fds[0], json.dumps(IMAGE).encode() + b"\n")
        elif argv[0] == "pull":
            os.write(fds[1], b"Pulling from tool\n")
            self.here = True
        elif argv[0] == "info":
            is_podman = isinstance(self.security, dict)
            status = 0 if ("SecurityOptions" in argv[2]) != is_podman else 125
            if status == 0:
                text = json.dumps(self.security, separators=(",", ":"))
                os.write(fds[0], (("podman " if is_podman else "") + text).encode())
        elif argv[0] == "kill":
            os.killpg(self.containers[argv[1]].pid, signal.SIGKILL)
        else:
            status = self.run(connection, call, fds)
        try:
            connection.send(str(status).encode())
        except OSError:
            pass  # a client that was killed
        for fd in fds:
            os.close(fd)

    def run(self, connection, call, fds):
        argv, options = call["argv"][1:], []
        while argv[0].startswith("--"):
            alone = argv[0] in ("--rm", "--init") or "=" in argv[0]
            options.append((argv[0], None if alone else argv[1]))
            argv = argv[1 if alone else 2:]
        equal(argv[0], IMAGE["id"])
        named = [value for option, value in options if option == "--env"]
        env = {text.partition("=")[0]: text.partition("=")[2] if "=" in text else call["env"][text]
               for text in named}
        process = subprocess.Popen(argv[1:], env=env, stdout=fds[0], stderr=fds[1],
                                   stdin=subprocess.DEVNULL, start_new_session=True,
                                   cwd=dict(options)["--workdir"])
        self.containers[dict(options)["--name"]] = process
        self.options = options

        def pass_on():
            while connection.recv(100) == b"TERM":
                os.kill(process.pid, signal.SIGTERM)
        threading.Thread(target=pass_on, daemon=True).start()
        return process.wait()


def prepare(lab, script, more=""):
    lab.env["PATH"] = lab.path("bin") + ":" + lab.env["PATH"]
    lab.env["SECRET"] = "s"
    lab.env["PASSED"] = "on"
    lab.write("project/go.sh", script)
    lab.write("project/MLproject", """
name: p
docker_env:
  image: tool:1
  volumes: ["data:/data", "data:/kept:ro"]
  environment: [PASSED, [SET, "a b"]]
entry_points:
  main: {parameters: {x: int}, command: "sh go.sh {x}"}
""")
    return lab.write("sweep.yaml", f"""
sweep: 1
name: p
project: {{path: project}}
objective: {{metric: value, goal: max}}
space: {{x: {{int: [1, 2]}}}}
search: {{sampler: grid}}
run: {{grace: 1s, retry: {{lost: 0}}}}
{more}""")


def runs_in_the_image(lab):
    engine = Engine(lab)
    sweep = prepare(lab, 'env | sort; pwd; winnow log metric value "$1"\n')
    lab.winnow("run", sweep)
    equal(lab.json("best", "last")["value"], 2)
    equal([call[0] for call in engine.calls].count("pull"), 1)
    log = lab.winnow("logs", "last/0").out
    project = os.path.realpath(lab.path("project"))
    for text in ("PASSED=on", "SET=a b", "WINNOW_PARAM_X=1", project, "Pulling from tool"):
        assert text in log, (text, log)
    assert "SECRET" not in log, log
    mounts = [value for option, value in engine.options if option == "--mount"]
    assert f"type=bind,source={project}/data,target=/data" in mounts, mounts
    assert f"type=bind,source={project}/data,target=/kept,readonly" in mounts, mounts
    assert f"type=bind,source={project},target={project}" in mounts, mounts
    equal(dict(engine.options)["--user"], f"{os.getuid()}:{os.getgid()}")


def inputs_are_mounted_read_only(lab):
    engine = Engine(lab)
    lab.write("a,b.txt", "value=7\n")
    lab.winnow("run", prepare(lab, 'cat "$WINNOW_INPUT_RAW"\n',
                              'inputs: {raw: "a,b.txt", same: "a,b.txt"}\n'))
    equal(lab.json("best", "last")["value"], 7)
    mounts = [next(csv.reader([value])) for option, value in engine.options
              if option == "--mount" and "a,b.txt" in value]
    path = mounts[0][1].removeprefix("source=")
    equal(mounts, [["type=bind", f"source={path}", f"target={path}", "readonly"]])
    equal(lab.read(path), "value=7\n")


def it_works_as_who_runs_it(lab):
    """Engines differ in whom a number means; swap does not lift the limit of memory."""
    engine = Engine(lab)
    path = prepare(lab, "echo value=1\n")
    with open(path) as old:
        text = old.read().replace("run: {", "run: {resources: {memory: 64MiB}, ")
    sweep = lab.write("sweep.yaml", text)
    same = f"{os.getuid()}:{os.getgid()}"
    for security, user, more in (
            (["name=seccomp,profile=builtin", "name=rootless"], "0:0", None),
            (["name=userns"], same, ("--userns", "host")),
            ({"rootless": True, "seccompEnabled": True}, None, ("--userns=keep-id", None)),
            ({"rootless": False, "seccompEnabled": True}, same, None)):
        engine.security = security
        lab.winnow("run", sweep, "--new")
        options = dict(engine.options)
        equal(options.get("--user"), user)
        assert more is None or more in engine.options, (security, options)
        equal((options["--memory"], options["--memory-swap"]), ("67108864b", "67108864b"))


def a_stop_reaches_it(lab):
    """TERM is passed on; what does not heed it is killed by name."""
    engine = Engine(lab)
    sweep = prepare(lab, """
if [ "$1" = 1 ]; then trap 'echo had TERM; exit 0' TERM; else trap '' TERM; fi
echo up; touch "up-$1"
while :; do sleep 0.05; done
""")
    run = lab.start("run", sweep, "--slots", "2")
    wait_for("both", lambda: all(os.path.exists(lab.path(f"project/up-{x}")) for x in (1, 2)))
    lab.winnow("stop", "last")
    run.wait()
    wait_for("the end of the containers",
             lambda: not [c for c in engine.containers.values() if process_alive(c.pid)])
    assert "had TERM" in lab.winnow("logs", "last/0").out
    equal(len([call for call in engine.calls if call[0] == "kill"]), 1)


def it_ends_with_its_agent(lab):
    """kill -9 of everything that is ours leaves no container behind."""
    engine = Engine(lab)
    sweep = prepare(lab, "trap '' TERM\ntouch up\nwhile :; do sleep 0.05; done\n")
    run = lab.start("run", sweep, "--slots", "1")
    wait_for("it", lambda: os.path.exists(lab.path("project/up")))
    run.kill()
    wait_for("the end of the container",
             lambda: not [c for c in engine.containers.values() if process_alive(c.pid)])


def what_is_missing_is_named(lab):
    sweep = prepare(lab, "echo value=1\n")
    result = lab.winnow("run", sweep, env={"PATH": "/usr/bin:/bin"}, status=1)
    assert "docker_env needs docker or podman" in result.err, result
    Engine(lab)
    del lab.env["PASSED"]
    lab.winnow("run", sweep, "--new", status=None)
    trial = lab.json("trials", "--state", "failed")[0]
    assert "the variable 'PASSED'" in trial["cause"], trial


# Runs the command with only the prefixed variables, and logs its arguments.
SINGULARITY = """#!{python} -SE
import json, os, sys
argv = sys.argv[2:] if sys.argv[1] == "--quiet" else sys.argv[1:]
with open({calls!r}, "a") as calls:
    print(json.dumps(argv), file=calls)
if argv[0] == "pull":
    open(argv[1], "w").close()
elif argv[0] == "exec":
    env = {{name.removeprefix("SINGULARITYENV_"): value for name, value in os.environ.items()
           if name.startswith("SINGULARITYENV_")}}
    env["PATH"] = env.get("PREPEND_PATH", "/none") + ":/usr/bin:/bin"
    command = argv[[word.endswith(".sif") for word in argv].index(True) + 1:]
    os.execvpe(command[0], command, env)
"""


def prepare_apptainer(lab, image, script):
    client = SINGULARITY.format(python=sys.executable, calls=lab.path("calls"))
    for name in ("apptainer", "singularity"):
        os.chmod(lab.write(f"bin/{name}", client), 0o755)
    sweep = prepare(lab, script)
    text = lab.read("project/MLproject").replace("docker_env", "apptainer_env")
    lab.write("project/MLproject", text.replace("tool:1", image))
    return sweep


def apptainer_pulls_once_and_binds(lab):
    sweep = prepare_apptainer(lab, "docker://tool:1", 'env; winnow log metric value "$1"\n')
    lab.write("scratch/set", "")
    os.symlink(lab.path("scratch"), lab.path("project/linked"))
    os.symlink("/usr/bin/env", lab.path("project/system"))
    for _ in range(2):
        lab.winnow("run", sweep, "--new", "--gpus", "0", "--set", "run.resources.gpus=1")
    equal(lab.json("best", "last")["value"], 2)
    calls = [json.loads(line) for line in lab.lines("calls")]
    equal([call[2] for call in calls if call[0] == "pull"], ["docker://tool:1"])
    log = lab.winnow("logs", "last/0").out
    for text in ("PASSED=on", "SET=a b", "WINNOW_PARAM_X=1", "CUDA_VISIBLE_DEVICES=0"):
        assert text in log, (text, log)
    assert "SECRET" not in log, log
    for path in (lab.path("scratch"), os.path.realpath(lab.path("project"))):
        assert f"type=bind,source={path},target={path}" in calls[-1], calls[-1]
    assert "--nv" in calls[-1] and "/usr/bin/env" not in str(calls[-1]), calls[-1]


def apptainer_image_file_must_exist(lab):
    sweep = prepare_apptainer(lab, "tool.sif", "echo value=1\n")
    done = lab.winnow("run", sweep, status=None)
    assert "the image file 'tool.sif' does not exist" in done.err, done
    lab.write("project/tool.sif", "")
    lab.winnow("run", sweep, "--new")
    equal(lab.counts()["finished"], 2)
    assert "pull" not in lab.read("calls")


main(runs_in_the_image, inputs_are_mounted_read_only, it_works_as_who_runs_it, a_stop_reaches_it,
     it_ends_with_its_agent, what_is_missing_is_named, apptainer_pulls_once_and_binds,
     apptainer_image_file_must_exist)
