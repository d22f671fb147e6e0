# SPDX-License-Identifier: Apache-2.0
"""`winnow run --pool ssh` with a real sshd, which lets in only the test's own key."""

import os
import shutil
import subprocess
import sys

from lab import equal, main, wait_for
from slurm_site import free_ports

SSHD = """Port {port}
ListenAddress 127.0.0.1
HostKey {folder}/host
AuthorizedKeysFile {folder}/user.pub
StrictModes no
UsePAM no
PasswordAuthentication no
PermitRootLogin prohibit-password
PidFile none
"""
CLIENT = """Host node1 node2
  HostName 127.0.0.1
  Port {port}
  IdentityFile {folder}/user
  IdentitiesOnly yes
  UserKnownHostsFile {folder}/known
  StrictHostKeyChecking accept-new
"""
SWEEP = """sweep: 1
name: hosts
command: [sh, -c, 'sleep 0.1; echo loss={n}; cat data.txt']
objective: {metric: loss, goal: min}
space: {n: {int: [1, 30]}}
search: {sampler: grid}
"""


def start_sshd(lab):
    """The server, and an `ssh` first on PATH that knows its hosts."""
    folder = lab.path("ssh")
    words = {"port": free_ports(1)[0], "folder": folder}
    lab.write("ssh/sshd_config", SSHD.format(**words))
    lab.write("ssh/config", CLIENT.format(**words))
    for name in ("host", "user"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f",
                        os.path.join(folder, name)], check=True)
    wrapper = lab.write("bin/ssh", f"#!/bin/sh\nexec {shutil.which('ssh')} -F {folder}/config "
                                   '"$@"\n')
    os.chmod(wrapper, 0o755)
    os.makedirs("/run/sshd", exist_ok=True)  # it wants to find it empty
    with open(os.path.join(folder, "log"), "w") as log:
        server = subprocess.Popen([shutil.which("sshd") or "/usr/sbin/sshd", "-D", "-e", "-f",
                                   os.path.join(folder, "sshd_config")], stderr=log)
    wait_for("sshd", lambda: subprocess.run([wrapper, "node1", "true"], stderr=subprocess.DEVNULL,
                                            stdin=subprocess.DEVNULL).returncode == 0)
    return server


def test_hosts(lab):
    """Each host gets program and project, and keeps nothing."""
    server = start_sshd(lab)
    left = lab.path("left")
    os.mkdir(left)
    lab.env.update(PATH=lab.path("bin") + ":" + lab.env["PATH"])
    lab.write("project/sweep.yaml", SWEEP)
    lab.write("project/data.txt", "of the project\n")
    try:
        lab.winnow("run", lab.path("project", "sweep.yaml"), "--http", "none", "-q", "--pool",
                   "ssh", "--hosts", "node1,node2")
        equal(len(lab.winnow("logs", "hosts", "--grep", "of the project").out.splitlines()), 30,
              "trials that found the project")
        wait_for("empty hosts", lambda: not os.path.exists(f"/tmp/winnow-jobs-{os.geteuid()}"))
    finally:
        server.terminate()
        server.wait(30)


if __name__ == "__main__":
    if os.geteuid() != 0 or not os.path.exists("/usr/sbin/sshd"):
        print("skipped:", "only root can start sshd" if os.geteuid() != 0 else "no program sshd")
        sys.exit(0)
    main(test_hosts)
