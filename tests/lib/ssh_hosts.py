# SPDX-License-Identifier: Apache-2.0
"""Hosts with a real sshd, which can be cut off, slowed down and rebooted. Each has a network,
mounts, processes and a name of its own, and its own /var/tmp, /tmp and home. Needs root."""

import os
import shutil
import subprocess
import sys
import tempfile

from hosts import Host, run
from lab import wait_for

MARK = "WINNOW_TEST_SSH_HOSTS"
OWN_PROCESSES = ["--pid", "--fork", "--kill-child", "--mount-proc"]
# A host sees its folder as /mnt.
SSHD = """Port 22
Port {port}
HostKey /mnt/host_key
AuthorizedKeysFile /mnt/user.pub
StrictModes no
UsePAM no
PasswordAuthentication no
PermitRootLogin prohibit-password
PidFile none
"""
CLIENT = """Host *
  IdentityFile {folder}/user
  IdentitiesOnly yes
  UserKnownHostsFile {folder}/known
  StrictHostKeyChecking accept-new
"""
SECOND_PORT = 2222
# The shell stays as the first process, to collect orphans.
BOOT = """echo "$0" >/proc/sys/kernel/hostname && mount -t tmpfs none /tmp &&
mount -t tmpfs none /dev/shm && mount -t tmpfs -o mode=755 none /run && mkdir /run/sshd &&
/usr/sbin/sshd -D -e -f /mnt/sshd_config; exit"""
# Dropping on arrival tells the sender nothing.
DROP = ("table inet {0} {{ chain cut {{ type filter hook prerouting priority 0; "
        "iifname {0} drop; }}; }}")


def enter():
    """Starts this program again with a network, mounts and processes of its own, which all
    end with it. Says so and ends where that is impossible."""
    if os.environ.get(MARK):
        return
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    words = ["unshare", "--net", *OWN_PROCESSES]
    missing = [name for name in ("/usr/sbin/sshd", "ssh", "unshare", "nsenter", "ip", "tc", "nft")
               if shutil.which(name) is None]
    if missing or os.geteuid() != 0:
        print("skipped:", f"no program {missing[0]}" if missing else "only root can start sshd")
        sys.exit(0)
    tried = subprocess.run([*words, "ip", "link", "add", "a0", "type", "veth", "peer", "b0"],
                           capture_output=True, text=True)
    if tried.returncode != 0:
        print("skipped: no network namespaces:", tried.stderr.strip())
        sys.exit(0)
    os.environ[MARK] = "1"
    sys.stdout.flush()
    os.execvp("unshare", [*words, "sh", "-c", 'ip link set lo up && "$@"; exit', "sh",
                          sys.executable, *sys.argv])


def keygen(path):
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path)


class SshHost(Host):
    """`home` and `var_tmp` are its disk, which can be read from here even while it is away."""

    def __init__(self, site, name, number):
        super().__init__()
        self.site, self.name, self.line = site, name, f"line{number}"
        self.address = f"10.77.{number}.2"
        self.folder = os.path.join(site.folder, name)
        self.home, self.var_tmp = self.folder + "/home", self.folder + "/var_tmp"
        self.system = None
        os.makedirs(self.home)
        os.makedirs(self.var_tmp)
        keygen(self.folder + "/host_key")
        shutil.copy(site.folder + "/user.pub", self.folder)
        with open(self.folder + "/sshd_config", "w") as file:
            file.write(SSHD.format(port=SECOND_PORT))
        run("ip", "link", "add", self.line, "type", "veth", "peer", "name", "eth0", "netns",
            str(self.holder.pid))
        run("sh", "-ec", f"ip address add 10.77.{number}.1/30 dev $0; ip link set $0 up", self.line)
        self.within = ["nsenter", "-t", str(self.holder.pid), "--mount", "--net", "--"]
        self.run("sh", "-ec", f"""ip address add {self.address}/30 dev eth0; ip link set eth0 up
            mount --bind "$0" /mnt; mount -t tmpfs none "$1"
            mount --bind /mnt/var_tmp /var/tmp; mount --bind /mnt/home ~root""",
                 self.folder, tempfile.gettempdir())

    def boot(self):
        with open(self.folder + "/sshd.log", "a") as log:
            self.system = subprocess.Popen(
                [*self.within, "unshare", "--uts", *OWN_PROCESSES, "sh", "-c", BOOT, self.name],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        wait_for(f"sshd of {self.name}", lambda: ":0016 00000000:0000 0A" in self.sockets())

    def sockets(self):
        with open(f"/proc/{self.holder.pid}/net/tcp") as file:
            return file.read()

    def processes(self):
        """{pid as seen from here: command line}, without the holder of its namespaces."""
        network, found = os.readlink(f"/proc/{self.holder.pid}/ns/net"), {}
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                if int(pid) != self.holder.pid and os.readlink(f"/proc/{pid}/ns/net") == network:
                    with open(f"/proc/{pid}/cmdline") as file:
                        found[int(pid)] = file.read().replace("\0", " ").strip()
            except OSError:  # it has just ended
                pass
        return found

    def power_off(self):
        """Kills all its processes at once. Its /tmp goes with them."""
        self.system.kill()
        self.system.wait()
        wait_for(f"the end of {self.name}", lambda: not self.processes())

    def reboot(self):
        self.power_off()
        self.boot()

    def cut(self):
        run("nft", DROP.format(self.line))
        self.run("nft", DROP.format("eth0"))

    def heal(self):
        run("nft", f"delete table inet {self.line}")
        self.run("nft", "delete table inet eth0")

    def limit(self, rate):
        """rate: of what it sends, as tc writes it ("100mbit"), or None."""
        self.run("tc", "qdisc", "replace", "dev", "eth0", "root",
                 *(["tbf", "rate", rate, "burst", "32kb", "latency", "50ms"] if rate
                   else ["pfifo"]))

    def sent(self):
        """Bytes that have left it."""
        with open(f"/proc/{self.holder.pid}/net/dev") as file:
            return int(file.read().split("eth0:")[1].split()[8])

    def left(self):
        """The files and processes that a freshly installed host does not have."""
        places = {"/var/tmp": self.var_tmp, "~": self.home,
                  "/tmp": os.path.join("/proc", str(self.system.pid), "root", "tmp")}
        return ([f"{name}/{entry}" for name, path in places.items() for entry in os.listdir(path)]
                + [line for line in self.processes().values() if line and "sshd" not in line])


class SshHosts:
    """Hosts with a line each to this process. The `ssh` in the directory `bin` knows them."""

    def __init__(self, folder, *names):
        assert os.environ.get(MARK), "without enter(), this would change the machine's network"
        self.folder, self.bin = folder, folder + "/bin"
        os.makedirs(self.bin)
        keygen(folder + "/user")
        with open(self.bin + "/ssh", "w") as file:
            file.write(f'#!/bin/sh\nexec {shutil.which("ssh")} -F {folder}/config "$@"\n')
        os.chmod(self.bin + "/ssh", 0o755)
        self.hosts = [SshHost(self, name, number) for number, name in enumerate(names, 1)]
        self.configure("")
        for host in self.hosts:
            host.boot()

    def configure(self, text):
        """Puts the text first in ssh's configuration, where it wins."""
        names = "".join(f"Host {host.name}\n  HostName {host.address}\n" for host in self.hosts)
        with open(self.folder + "/config", "w") as file:
            file.write(text + names + CLIENT.format(folder=self.folder))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for host in self.hosts:
            host.power_off()
            run("ip", "link", "delete", host.line)  # at once, because the next test needs the name
            subprocess.run(["nft", f"delete table inet {host.line}"], capture_output=True)
            host.holder.stdin.close()
            host.holder.wait()
