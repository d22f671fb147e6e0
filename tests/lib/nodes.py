# SPDX-License-Identifier: Apache-2.0
"""Machines that share one directory, all on this one. `within(node)` gives the words that
run a command on a node, and `env(node)` its variables."""

import os
import shutil
import socket
import subprocess
import tempfile

from lab import wait_for

SFTP_SERVER = "/usr/lib/openssh/sftp-server"


class PretendedNodes:
    """By tests/fault/network.c: the directory counts as NFS and has no locks, and no node
    sees another's temporary files. They do share a page cache."""

    def __init__(self, shared, count):
        self.shared = self.exported = shared
        self.count = count
        self.local = tempfile.mkdtemp(prefix="winnow-nodes-", dir="/tmp")
        for node in range(count):
            os.mkdir(f"{self.local}/{node}")

    def within(self, node):
        return ()

    def env(self, node):
        return {"LD_PRELOAD": os.environ["WINNOW_NFS_PRELOAD"], "WINNOW_TEST_NFS": self.shared,
                "WINNOW_TEST_MACHINES": self.local + "/", "TMPDIR": f"{self.local}/{node}"}

    def close(self):
        subprocess.run(["chmod", "-R", "u+w", self.local], check=False)
        shutil.rmtree(self.local, ignore_errors=True)


class MountedNodes:
    """Each node has its own host name, its own temporary files of winnow, and its own sshfs
    mount at `shared`, with sshfs's default caches. Nodes share neither a page cache nor
    locks. The mounts exist only in the nodes' namespaces. Needs root and sshfs."""

    def __init__(self, folder, shared, count):
        self.shared = shared
        self.exported = os.path.join(folder, "exported")
        self.count = count
        self.holders, self.mounts = [], []
        hosts = os.path.join(folder, "hosts")
        temporary = f"/tmp/winnow-{os.geteuid()}"
        for path in (shared, self.exported, temporary):
            os.makedirs(path, 0o700, exist_ok=True)
        with open("/etc/hosts") as usual, open(hosts, "w") as out:
            out.write(usual.read() + "\n")
            out.writelines(f"127.0.0.1 n{node}\n" for node in range(count))
        for node in range(count):
            local = os.path.join(folder, f"local{node}")
            os.mkdir(local, 0o700)
            script = ('hostname "$1" && mount --bind "$2" "$3" && mount --bind "$4" /etc/hosts'
                      " && echo ready && exec cat")
            holder = subprocess.Popen(["unshare", "--mount", "--uts", "sh", "-c", script, "sh",
                                       f"n{node}", local, temporary, hosts],
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            self.holders.append(holder)
            assert holder.stdout.readline() == b"ready\n", "cannot create the namespaces"
            self.mount(node)

    def mount(self, node):
        ours, theirs = socket.socketpair()
        with ours, theirs:
            self.mounts.append(subprocess.Popen([SFTP_SERVER], stdin=ours, stdout=ours))
            self.mounts.append(subprocess.Popen(
                [*self.enter(node), "sshfs", "-f", "-o", "passive", f":{self.exported}",
                 self.shared], stdin=theirs, stdout=theirs))
        probe = [*self.enter(node), "mountpoint", "-q", self.shared]
        wait_for("the mount", lambda: subprocess.run(probe).returncode == 0)

    def enter(self, node):
        return ("nsenter", "--mount", "--uts", "--target", str(self.holders[node].pid))

    def within(self, node):
        return (*self.enter(node), "env", "--chdir", self.shared)

    def env(self, node):
        return {"TMPDIR": "/tmp"}

    def close(self):
        for node in range(len(self.holders)):
            subprocess.run([*self.enter(node), "umount", "--lazy", self.shared], check=False)
        for process in self.mounts + self.holders:
            process.kill()
            process.wait()
