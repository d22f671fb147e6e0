# SPDX-License-Identifier: Apache-2.0
"""The metric source `wandb`, with a stand-in for the library. Most checks are in
tests/peers/wandb_log.py, where scripts/peers.sh runs them with the real one."""
import functools
import os
import shutil
import sys

from lab import equal, main, repo, wait_for

sys.path.append(repo("tests", "peers"))
import wandb_log  # noqa: E402

# Runs the command with no variables but those of the options.
DOCKER = f"""#!{sys.executable} -SE
import os, sys
words = sys.argv[1:]
if words[0] == "image":
    print('{{"id": "sha256:1", "digests": [], "env": ["PYTHONPATH=/of/the/image"]}}')
elif words[0] == "run":
    image = words.index("sha256:1")
    named = [words[i + 1].partition("=") for i in range(image) if words[i] == "--env"]
    env = {{name: value if sign else os.environ[name] for name, sign, value in named}}
    os.execve(words[image + 1], words[image + 1:], env)
"""


def with_standin(check):
    @functools.wraps(check)
    def test(lab):
        shutil.copytree(repo("tests", "e2e", "programs", "standins", "wandb"), lab.path("wandb"))
        lab.env = {name: value for name, value in lab.env.items() if not name.startswith("WANDB_")}
        lab.env["PATH"] = os.path.dirname(sys.executable) + ":" + lab.env["PATH"]
        check(lab)
    return test


def packaged_project(lab, check):
    shutil.move(lab.path("wandb"), lab.path("project", "wandb"))
    lab.write("project/train.py", f"import os, wandb\nassert {check}, os.environ\n"
                                  "wandb.init().log({'loss': 1 / 3})\n")
    return lab.write("project/s.yaml", """sweep: 1
name: s
objective: {metric: loss}
space: {x: {choice: [1]}}
budget: {trials: 1}
metrics: [wandb]
""")


def on_a_remote_agent(lab):
    os.mkdir(lab.path("project"))
    path = packaged_project(lab, "os.environ['WANDB_MODE'] == 'offline'")
    lab.write(path, lab.read(path) + "command: python3 train.py {x}\n")
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    lab.winnow("submit", path)
    wait_for("the sweep's end", lambda: lab.state() == "finished")
    equal(lab.json("best", "last")["value"], 1 / 3)


def in_a_container(lab):
    """The image's PYTHONPATH stays, and the agent's does not get in."""
    os.chmod(lab.write("bin/docker", DOCKER), 0o755)
    lab.env["PATH"] = lab.path("bin") + ":" + lab.env["PATH"]
    lab.write("project/MLproject", f"""name: p
docker_env: {{image: tool}}
entry_points:
  main:
    parameters: {{x: float}}
    command: {sys.executable} train.py {{x}}
""")
    path = packaged_project(lab, "os.environ['PYTHONPATH'].split(':')[1:] == ['/of/the/image']")
    lab.write(path, lab.read(path) + "project: {path: .}\n")
    result = lab.winnow("run", path, "--http", "none")
    equal(lab.json("best", "last")["value"], 1 / 3)
    assert "W&B" not in result.out + result.err, result


main(*map(with_standin, (*wandb_log.CHECKS, wandb_log.pruned_at_the_first_call, on_a_remote_agent,
                         in_a_container)))
