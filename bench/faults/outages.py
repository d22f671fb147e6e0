#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a sweep on three SSH hosts through cuts, a reboot, a lost host and kills; see README.md.

usage: bench/faults/outages.py [BUILD_DIR] [--long-cut all|one] [--faster N] [--model-mib N]
                               [--by-hand] [--keep]

Needs root and the packages openssh-server, iproute2 and nftables. Exits with status 1 if an epoch
was repeated without need, a training was ended although it was ahead, a value or the best model is
wrong, or a reachable host is not clean.
"""
import argparse
import dataclasses
import glob
import hashlib
import os
import signal
import subprocess
import sys
import time
from typing import Any

parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
parser.add_argument("build", nargs="?", default="build")
parser.add_argument("--long-cut", choices=["all", "one"], default="all",
                    help="the hosts that are cut for 12 minutes; the other choice gets 2 minutes")
parser.add_argument("--faster", type=int, default=1, help="divide all times and the lease by this")
parser.add_argument("--model-mib", type=int, default=1024)
parser.add_argument("--by-hand", action="store_true",
                    help="start `winnow coordinator` and an agent on each host, instead of a pool")
parser.add_argument("--keep", action="store_true", help="keep the home and the hosts' disks")
ARGS = parser.parse_args()
os.environ["WINNOW_UNDER_TEST"] = os.path.abspath(os.path.join(ARGS.build, "winnow"))
sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../tests/lib")]
from lab import Lab, wait_for  # type: ignore[import]  # noqa: E402
from ssh_hosts import SshHosts, enter  # type: ignore[import]  # noqa: E402

LEASE_S = 30 / ARGS.faster
# A pool knows that the job of a silent agent still runs.
PATIENCE_S = LEASE_S * (1 if ARGS.by_hand else 10)
# Odd trials end during the long cut, and even ones train through it.
EPOCHS = {n: 200 if n % 2 else 600 for n in range(1, 9)}
WINNER = 2
SWEEP = f"""sweep: 1
name: soak
command: [{sys.executable}, trial.py, "{{n}}", "{2 / ARGS.faster}", "{ARGS.model_mib}"]
objective: {{metric: score, goal: max}}
space: {{n: {{int: [1, {len(EPOCHS)}]}}}}
search: {{sampler: grid}}
run: {{checkpoint: auto}}
keep_files: {{best: 1}}
"""
# Each score depends on all epochs before it, so one that is left out or applied twice shows.
TRIAL = f"""import hashlib, os, sys, time
n, epoch_s, mib = int(sys.argv[1]), float(sys.argv[2]), int(sys.argv[3])
began, done, total = time.time(), 0, 0
def log(what, epoch):
    with open(os.path.expanduser("~/epochs"), "a") as file:
        print(os.uname().nodename, n, began, what, epoch, time.time(), file=file)
if os.path.exists("last.ckpt"):
    with open("last.ckpt") as file:
        done, total = map(int, file.read()[2 << 20:].split())
log("resumed", done)
for epoch in range(done + 1, {EPOCHS}[n] + 1):
    time.sleep(0.05 if os.path.exists(os.path.expanduser("~/hurry")) else epoch_s)
    total = (total * 31 + n * epoch) % 997
    log("trained", epoch)
    print(f"epoch={{epoch}} score={{total + 1000 * n * (n <= {WINNER})}}", flush=True)
    with open("last.ckpt", "w") as file:
        file.write(" " * (2 << 20) + f"{{epoch}} {{total}}")
    log("saved", epoch)
block = hashlib.shake_128(b"%d %d" % (n, total)).digest(1 << 20)
with open("model.bin", "wb") as file:
    for part in range(mib if n <= {WINNER} else 1):
        file.write(b"%8d" % part + block[8:])
"""


def score(n: int, epochs: int) -> int:
    total = 0
    for epoch in range(1, epochs + 1):
        total = (total * 31 + n * epoch) % 997
    return total + 1000 * n * (n <= WINNER)


@dataclasses.dataclass
class Attempt:
    """One start of the program, from its own log. The dictionaries give each epoch's time."""
    host: str
    n: int
    began: float
    epochs: dict[str, dict[int, float]]

    def last(self, what: str, before: float = float("inf")) -> int:
        return max([*self.epochs["resumed"],
                    *(epoch for epoch, at in self.epochs[what].items() if at < before)])


class Soak:
    def __init__(self, lab: Any, hosts: list[Any]) -> None:
        self.lab, self.hosts, self.began = lab, hosts, time.time()
        # Cause, host, start and end of the faults that may cost epochs.
        self.faults: list[tuple[str, str, float, float]] = []
        self.failures: list[str] = []

    def say(self, text: str) -> None:
        print(f"{time.time() - self.began:6.0f} s  {text}", flush=True)

    def pause(self, seconds: float) -> None:
        time.sleep(seconds / ARGS.faster)

    def start_agent(self, host: Any, token: str = "") -> None:
        """An agent remembers where it has joined."""
        address = host.address.removesuffix("2") + "1"
        join = f"--join {token} --connect tcp://{address}:5570" if token else ""
        subprocess.run(["ssh", host.name, "cd /var/tmp && exec >>agent.log 2>&1 </dev/null; nohup",
                        os.environ["WINNOW_UNDER_TEST"], "agent --slots 2 --cache cache", join,
                        "&"], env=self.lab.env, check=True)

    def start(self) -> None:
        lease, file = f"{LEASE_S * 1000:.0f}ms", self.lab.path("project/sweep.yaml")
        if ARGS.by_hand:
            coordinator, _ = self.lab.coordinator("tcp://0.0.0.0:5570", "--lease", lease,
                                                  "--invite")
            token = coordinator.wait_out(r"--join (\S+)\n").group(1)
            for host in self.hosts if not self.attempts() else []:
                self.start_agent(host, token)
            self.command = self.lab.start("submit", file, "--follow")
            return
        if ARGS.faster != 1:  # `run` has no option for the lease
            self.lab.coordinator("tcp://127.0.0.1:5570", "--lease", lease)
        self.command = self.lab.start("run", file, "--http", "none",
                                      "--pool", "ssh", "--hosts", "a,b,c", "--set", "slots=2")

    def kill(self) -> None:
        """This /proc lists only the soak's own processes."""
        victims = {self.command.pid}
        for path in glob.glob("/proc/[0-9]*/cmdline"):
            try:
                with open(path) as file:
                    if "/winnow\0coordinator" in file.read():
                        victims.add(int(path.split("/")[2]))
            except OSError:
                pass
        self.say(f"kill -9 of command and coordinator ({len(victims)} processes)")
        for pid in victims:
            os.kill(pid, signal.SIGKILL)
        self.command.wait()
        self.pause(5)
        self.start()

    def cut(self, hosts: list[Any], seconds: int) -> None:
        self.say(f"cut of {', '.join(host.name for host in hosts)} for {seconds / ARGS.faster:g} s")
        began = time.time()
        for host in hosts:
            host.cut()
        self.pause(seconds)
        for host in hosts:
            host.heal()
            if seconds / ARGS.faster > PATIENCE_S:
                self.faults.append(("long cut", host.name, began, time.time()))
        self.say("healed")

    def attempts(self) -> list[Attempt]:
        found: dict[str, Attempt] = {}
        for host in self.hosts:
            for name, n, began, what, epoch, at in map(str.split,
                                                       self.lab.lines(host.home + "/epochs")):
                new = Attempt(name, int(n), float(began), dict(resumed={}, trained={}, saved={}))
                found.setdefault(began, new).epochs[what][int(epoch)] = float(at)
        return sorted(found.values(), key=lambda attempt: attempt.began)

    def disturb(self) -> None:
        a, b, c = self.hosts
        self.start()
        wait_for("six trainings", lambda: len(self.attempts()) >= 6, 120)
        self.pause(10)
        self.cut([a], 10)
        self.pause(10)
        self.cut([a, b, c], 10)
        self.pause(35)
        self.say("reboot of b")
        b.reboot()
        if ARGS.by_hand:
            self.start_agent(b)
        self.faults.append(("reboot", "b", time.time(), float("inf")))
        self.pause(40)
        self.kill()
        self.pause(20)
        self.cut([a] if ARGS.long_cut == "all" else [a, b, c], 120)
        self.pause(40)
        self.say("c is lost for ever")
        c.cut()
        c.power_off()
        self.faults.append(("lost host", "c", time.time(), float("inf")))
        self.cut([a, b] if ARGS.long_cut == "all" else [a], 720)
        self.pause(40)
        self.say("epochs are short from now on")
        for host in a, b:
            host.limit(f"{ARGS.model_mib // 2}mbit")  # so that the upload lasts
            self.lab.write(host.home + "/hurry", "")
        name = wait_for("the winner's last epoch", lambda: [
            attempt.host for attempt in self.attempts()
            if attempt.n == WINNER and attempt.last("saved") == EPOCHS[WINNER]], 600)[-1]
        sender = a if name == "a" else b
        for fault in lambda: self.cut([sender], 10), self.kill:
            goal = sender.sent() + (ARGS.model_mib << 20) // 4
            wait_for("a quarter of the model",
                     lambda: sender.sent() > goal or not self.command.alive(), 600)
            if self.expect(self.command.alive(), "the command ended before the upload's faults"):
                fault()
        status = self.command.wait(900)
        self.say(f"the command ended with status {status}:\n{self.command.out()}")
        self.expect(status == 0, f"exit status {status}: {self.command.err()[-2000:]}")

    def expect(self, holds: bool, otherwise: str) -> bool:
        if not holds:
            self.failures.append(otherwise)
        return holds

    def cause(self, old: Attempt, new: Attempt) -> str:
        """The fault after which `new` had no later save of `old` to start from, if any."""
        for cause, host, start, end in reversed(self.faults):
            if host != old.host or not old.began < start < new.began < end:
                continue
            # A snapshot takes a second. A save is sent every two leases, and needs time to arrive.
            age_s = 2 if cause == "reboot" else 3 * LEASE_S + 2
            if min(new.epochs["resumed"]) >= old.last("saved", start - age_s):
                return cause
        return ""

    def check_epochs(self) -> None:
        attempts, repeated = self.attempts(), 0
        for n, count in EPOCHS.items():
            first: dict[int, Attempt] = {}
            for new in (attempt for attempt in attempts if attempt.n == n):
                again = [epoch for epoch in new.epochs["trained"] if epoch in first]
                repeated += len(again)
                if again:
                    old = first[again[-1]]
                    cause = self.cause(old, new)
                    text = (f"n={n}: epochs {again[0]} to {again[-1]} of {old.host} again on "
                            f"{new.host} at {new.began - self.began:.0f} s")
                    print(f"{text}: {cause or 'WITHOUT NEED'}")
                    self.expect(bool(cause), text)
                first.update(dict.fromkeys(new.epochs["trained"], new))
            self.expect(len(first) == count, f"n={n} trained {len(first)} of {count} epochs")
        print(f"{sum(EPOCHS.values())} epochs, {repeated} repeated, {len(attempts)} starts")

    def check_leads(self) -> None:
        """Of two trainings that ran at the same time, the one that was ended was not ahead."""
        attempts = [attempt for attempt in self.attempts() if attempt.epochs["trained"]]
        for old in attempts:
            epoch, at = max(old.epochs["trained"].items())
            for new in attempts:
                if new.n == old.n and new.began < at < max(new.epochs["trained"].values()):
                    other = new.last("trained", at)
                    text = f"n={old.n}: {old.host} ended at epoch {epoch}, {new.host} at {other}"
                    print(text)
                    self.expect(epoch <= 1.2 * other + 5, text)

    def check_results(self) -> None:
        values = {t["params"]["n"]: t.get("value") for t in self.lab.json("trials", "soak")}
        expected = {n: score(n, count) for n, count in EPOCHS.items()}
        self.expect(values == expected, f"the values are {values}, not {expected}")
        got = self.lab.winnow("artifacts", "soak/best", "--to", "out", status=None)
        paths = glob.glob(self.lab.path("out/**/model.bin"), recursive=True)
        if self.expect(len(paths) == 1, f"no best model: {got}"):
            block = hashlib.shake_128(b"%d %d" % (WINNER, expected[WINNER] % 1000)).digest(1 << 20)
            with open(paths[0], "rb") as file:
                self.expect(all(file.read(1 << 20) == b"%8d" % part + block[8:]
                                for part in range(ARGS.model_mib)) and not file.read(1),
                            "the best model has the wrong content")

    def check_hosts(self) -> None:
        def left() -> list[str]:
            return [f"{host.name}: {item}" for host in self.hosts[:2] for item in host.left()
                    if item not in ("~/epochs", "~/hurry")]
        try:
            wait_for("clean hosts", lambda: not left())
        except AssertionError:
            self.failures.append(f"left on the hosts: {left()}")


def main() -> int:
    enter()
    if ARGS.keep:
        os.environ["WINNOW_KEEP"] = "1"
    lab = Lab()
    lab.write("project/sweep.yaml", SWEEP)
    lab.write("project/trial.py", TRIAL)
    with SshHosts(lab.path("hosts"), "a", "b", "c") as site:
        lab.env["PATH"] = site.bin + ":" + lab.env["PATH"]
        soak = Soak(lab, site.hosts)
        checks = [soak.check_epochs, soak.check_leads, soak.check_results]
        for step in [soak.disturb, *checks] + [soak.check_hosts] * (not ARGS.by_hand):
            try:
                step()
            except AssertionError as error:
                soak.failures.append(str(error))
    print("\n".join(f"FAILED: {text}" for text in soak.failures) or "passed")
    return 1 if soak.failures else 0


if __name__ == "__main__":
    sys.exit(main())
