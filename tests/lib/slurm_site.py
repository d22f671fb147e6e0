# SPDX-License-Identifier: Apache-2.0
"""A Slurm of the test's own: controller and nodes on this machine, on loopback, with nothing
shared with another one that may run here."""

import os
import shutil
import socket
import subprocess

from lab import TIMEOUT_S, wait_for

CONFIG = """ClusterName=test
SlurmctldHost={host}(127.0.0.1)
SlurmctldPort={ports[0]}
SlurmUser={user}
SlurmdUser={user}
AuthType=auth/none
CredType=cred/none
StateSaveLocation={folder}/state
SlurmctldPidFile={folder}/slurmctld.pid
SlurmctldLogFile={folder}/slurmctld.log
SlurmdPidFile={folder}/%n.pid
SlurmdLogFile={folder}/%n.log
SlurmdSpoolDir={folder}/%n
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
JobAcctGatherType=jobacct_gather/none
SwitchType=switch/none
MpiDefault=none
SlurmdParameters=config_overrides
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
SchedulerParameters=bf_interval=1,batch_sched_delay=0
KillWait=3
ReturnToService=2
CompleteWait=0
AccountingStorageType=accounting_storage/none
JobCompType=jobcomp/none
"""
NODE = ("NodeName=n{number} NodeHostname={host} NodeAddr=127.0.0.1 Port={port} CPUs=2 Boards=1 "
        "SocketsPerBoard=1 CoresPerSocket=2 ThreadsPerCore=1 RealMemory=2000 State=UNKNOWN\n")
PARTITION = "PartitionName=usual Nodes=n[1-{nodes}] Default=YES MaxTime=INFINITE State=UP\n"


def free_ports(count):
    sockets = [socket.socket() for _ in range(count)]
    for each in sockets:
        each.bind(("127.0.0.1", 0))
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def missing():
    """Why there cannot be one; None: there can."""
    if os.geteuid() != 0:
        return "only root can start Slurm's daemons"
    for program in ("slurmctld", "slurmd", "sbatch"):
        if shutil.which(program) is None:
            return f"{program} is not installed"
    return None if os.path.isdir("/sys/fs/cgroup") else "slurmd needs control groups"


class Slurm:
    def __init__(self, folder, nodes=2, within=lambda number: (), more=""):
        """within: words that start the daemon of that node. more: lines for slurm.conf."""
        self.folder = folder
        host = socket.gethostname().split(".")[0]
        ports = free_ports(nodes + 1)
        os.makedirs(os.path.join(folder, "state"))
        config = os.path.join(folder, "slurm.conf")
        with open(config, "w") as out:
            out.write(CONFIG.format(host=host, ports=ports, folder=folder, user="root"))
            for number in range(1, nodes + 1):
                out.write(NODE.format(number=number, host=host, port=ports[number]))
            out.write(PARTITION.format(nodes=nodes) + more)
        self.env = {"SLURM_CONF": config}
        self.daemons = [self.start("slurmctld", "-D")]
        for number in range(1, nodes + 1):
            os.makedirs(os.path.join(folder, f"n{number}"))
            self.daemons.append(self.start(*within(number), "slurmd", "-D", "-N", f"n{number}"))
        wait_for("idle nodes", lambda: self.ask("sinfo", "-h", "-N", "-t", "idle", "-o", "%N")
                 .count("n") == nodes)

    def start(self, *words):
        log = open(os.path.join(self.folder, "daemons.log"), "a")
        return subprocess.Popen([*words, "-f", self.env["SLURM_CONF"]], stdin=subprocess.DEVNULL,
                                stdout=log, stderr=log, env={**os.environ, **self.env})

    def ask(self, *words):
        """What a command prints; nothing while the controller is not there yet."""
        return subprocess.run(words, capture_output=True, text=True, timeout=TIMEOUT_S,
                              env={**os.environ, **self.env}).stdout

    def jobs(self, state="all"):
        """Ids of the jobs that have not ended, or of those in that state."""
        states = [] if state == "all" else ["-t", state]
        return self.ask("squeue", "-h", "-o", "%i", *states).split()

    def close(self):
        self.ask("scancel", "--user", "root")
        for daemon in reversed(self.daemons):
            daemon.terminate()
        for daemon in self.daemons:
            try:
                daemon.wait(5)
            except subprocess.TimeoutExpired:  # slurmd retries messages to the controller
                daemon.kill()
                daemon.wait()
