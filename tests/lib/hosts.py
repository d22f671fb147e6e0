# SPDX-License-Identifier: Apache-2.0
"""Machines that share nothing but a network: each has network interfaces and mounts of its
own. They live in namespaces of the test's own, so that nobody needs to be root and nothing
outside sees them."""

import os
import shutil
import subprocess
import sys

MARK = "WINNOW_TEST_HOSTS"


def enter():
    """Starts this test again in a namespace; says so and ends where there are none."""
    if os.environ.get(MARK):
        return
    words = ["unshare", "--user", "--map-root-user", "--mount", "--net"]
    os.environ["PATH"] += ":/usr/sbin:/sbin"  # an ordinary user's PATH does not have tc
    for program in ("unshare", "nsenter", "ip", "tc"):
        if shutil.which(program) is None:
            print("skipped: no program", program)
            sys.exit(0)
    tried = subprocess.run([*words, "ip", "link", "add", "a0", "type", "veth", "peer", "b0"],
                           capture_output=True, text=True)
    if tried.returncode != 0:
        print("skipped: no network namespaces:", tried.stderr.strip())
        sys.exit(0)
    os.environ[MARK] = "1"
    sys.stdout.flush()
    os.execvp("unshare", [*words, "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                          sys.executable, *sys.argv])


def run(*words):
    subprocess.run(words, check=True, capture_output=True)


class Host:
    """One machine. `within` starts a program there."""

    def __init__(self):
        # It ends with us: its input is closed then.
        self.holder = subprocess.Popen(
            ["unshare", "--mount", "--propagation", "private", "--net",
             "sh", "-c", "ip link set lo up && echo ready && exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout.readline() == b"ready\n"
        # Entering a mount namespace would otherwise change the working directory to /.
        self.within = ["sh", "-c", 'exec nsenter -t "$0" --mount --net -- env -C "$PWD" "$@"',
                       str(self.holder.pid)]

    def run(self, *words):
        run(*self.within, *words)

    def hide(self, *paths):
        """Nothing that lies there can be seen on this machine."""
        for path in paths:
            self.run("mount", "-t", "tmpfs", "none", path)


class Network:
    """Machines around one in the middle, each with a line of its own to it."""

    def __init__(self):
        self.centre = Host()
        self.hosts = []

    def add(self, rate=None):
        """One more machine; rate: of its line, as tc writes it ("100mbit"). Gives the
        machine and the centre's address as it sees it."""
        host = Host()
        number = len(self.hosts) + 1
        near, far = f"10.77.{number}.1", f"10.77.{number}.2"
        run("ip", "link", "add", f"line{number}", "netns", str(self.centre.holder.pid),
            "type", "veth", "peer", "name", "eth0", "netns", str(host.holder.pid))
        for machine, device, address in ((self.centre, f"line{number}", near),
                                         (host, "eth0", far)):
            machine.run("ip", "address", "add", f"{address}/30", "dev", device)
            machine.run("ip", "link", "set", device, "up")
        if rate is not None:
            self.centre.run("tc", "qdisc", "add", "dev", f"line{number}", "root", "tbf",
                            "rate", rate, "burst", "64kb", "latency", "1s")
        self.hosts.append(host)
        return host, near

    def close(self):
        for host in [self.centre, *self.hosts]:
            host.holder.stdin.close()
            host.holder.wait()
