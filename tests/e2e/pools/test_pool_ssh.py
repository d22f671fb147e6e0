# SPDX-License-Identifier: Apache-2.0
"""`winnow run --pool ssh` on hosts with a real sshd, which share no files with the test."""

import contextlib
import glob
import hashlib
import os
import shutil
import signal
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from lab import WINNOW, equal, main, repo, wait_for
from ssh_hosts import MARK, SECOND_PORT, SshHosts, enter

SWEEP = """sweep: 1
name: hosts
command: [sh, trial.sh]
objective: {{metric: loss, goal: min}}  # reads WINNOW_PARAMS
space: {{n: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
{more}
"""
# The first attempt saves, and again when it is told to stop. The next reports what it has found.
RESUMES = """if [ -e last.ckpt ]; then
    echo "loss=$(cat last.ckpt)"
    echo "resumed on $(uname -n)"
else
    trap 'echo epoch=2 loss=9; echo 5 >last.ckpt; exit 143' TERM
    echo epoch=1 loss=9
    echo 7 >last.ckpt
    sleep 600 & wait
fi
"""
MODEL = "seq -f %0999g 60000 >model.bin; echo loss=1"


@contextlib.contextmanager
def hosts(lab, *names):
    with SshHosts(lab.path("hosts"), *names) as site:
        lab.env["PATH"] = site.bin + ":" + lab.env["PATH"]
        yield site
        wait_for("clean hosts", lambda: not any(host.left() for host in site.hosts))


def project(lab, script, trials=1, more="run: {checkpoint: auto}"):
    lab.write("project/trial.sh", script)
    lab.write("project/sweep.yaml", SWEEP.format(trials=trials, more=more))


def start(lab, names, *args):
    pool = () if "--pool" in args else ("--pool", "ssh")
    return lab.start("run", lab.path("project/sweep.yaml"), "--http", "none", *pool,
                     "--hosts", names, *args)


def logged(lab, text):
    return lab.winnow("logs", "hosts", "--grep", text, status=None).out.splitlines()


def wait_for_save(host):
    wait_for("a complete save", lambda: glob.glob(
        host.var_tmp + "/winnow-*/checkpoints/*/*.files/save-*/**/last.ckpt", recursive=True))


def check_resumed(lab, command, host, value):
    equal(command.wait(), 0, "exit status")
    equal([trial["value"] for trial in lab.json("trials", "hosts")], [value], "values")
    equal(len(logged(lab, f"resumed on {host.name}")), 1, f"attempts that resumed on {host.name}")


def start_upload(lab, host, *args):
    """Gives the command once a part of the model has left, and the rest takes a minute."""
    host.limit("8mbit")
    project(lab, MODEL)
    command = start(lab, host.name, *args)
    wait_for("the upload", lambda: host.sent() > 2000000 and lab.state("hosts") == "finished")
    return command


def interrupt_twice(command):
    command.signal(signal.SIGINT)
    command.wait_err("Ctrl-C")
    command.signal(signal.SIGINT)
    command.wait()


def abandon_upload(lab, site, *args):
    host, = site.hosts
    command = start_upload(lab, host, *args)
    interrupt_twice(command)
    host.limit(None)
    return command


def connections():
    """The established ones to port 22."""
    with open("/proc/net/tcp") as file:
        return [line for line in file if ":0016 01 " in line]


def check_model(lab):
    lab.winnow("artifacts", "hosts/best", "--to", "out")
    text = "".join(f"{number:0999}\n" for number in range(1, 60001))
    assert lab.read("out/winnow-files/model.bin") == text, "the model has changed"


def test_hosts(lab):
    """Each host gets program and project, and keeps nothing."""
    with hosts(lab, "a", "b"):
        project(lab, "sleep 0.1; echo loss=1; cat data.txt", 30, "")
        lab.write("project/data.txt", "of the project\n")
        equal(start(lab, "a,b").wait(), 0, "exit status")
        equal(len(logged(lab, "of the project")), 30, "trials that found the project")


def test_reboot(lab):
    """With the default lease no save has been sent yet, so the host's disk has the only one."""
    with hosts(lab, "a") as site:
        project(lab, RESUMES)
        command = start(lab, "a")
        wait_for_save(site.hosts[0])
        site.hosts[0].reboot()
        check_resumed(lab, command, site.hosts[0], 7)


def test_agent_is_told_to_leave(lab):
    with hosts(lab, "a", "b") as site:
        a, b = site.hosts
        project(lab, RESUMES)
        command = start(lab, "a,b")
        wait_for_save(a)
        # No other job can start there, because the program can be neither run nor copied.
        os.chmod(*glob.glob(a.var_tmp + "/winnow-*/program-*/winnow"), 0o600)
        profile = lab.write(a.home + "/.bashrc", "[[ $BASH_EXECUTION_STRING != *@arch* ]] || exit")
        agent, = [pid for pid, line in a.processes().items() if "/winnow agent " in line]
        os.kill(agent, signal.SIGTERM)
        check_resumed(lab, command, b, 5)
        os.unlink(profile)
        lab.winnow("gc")  # of the checkpoint on a


def test_cut_during_upload(lab):
    with hosts(lab, "a") as site:
        host, = site.hosts
        command = start_upload(lab, host, "--", "-o", "ServerAliveInterval=1")
        host.cut()
        wait_for("the tunnel to break", lambda: not connections())
        host.limit(None)
        host.heal()
        equal(command.wait(), 0, "exit status")
        check_model(lab)


def test_repeated_command_fetches_the_model(lab):
    with hosts(lab, "a") as site:
        said = abandon_upload(lab, site).err()
        assert "left in a:/var/tmp/winnow-" in said, said
        equal(start(lab, "a").wait(), 0, "exit status")
        check_model(lab)
        equal(len(logged(lab, "loss=1")), 1, "trainings")


def test_gc(lab):
    """What a host holds stays as long as its sweep, although the command never polled its job."""
    program = f'#!/bin/sh\n[ "$1" != look ] && exec {repo("packaging/pools/ssh")} "$@"\n'
    os.chmod(lab.write("unpolled", program), 0o755)
    with hosts(lab, "a") as site:
        abandon_upload(lab, site, "--pool", "./unpolled")
        lab.winnow("gc")
        assert os.listdir(site.hosts[0].var_tmp), "the only copy of the model is gone"
        lab.winnow("rm", "hosts")
        assert "removed a:/var/tmp/winnow-" in lab.winnow("gc").err


def test_everyday_configuration(lab):
    """`inner` is the gate's own loopback address, which only a jump reaches."""
    with hosts(lab, "gate") as site, socket.create_server(("127.0.0.1", 0)) as busy:
        site.configure(f"""Host inner
  HostName 127.0.0.1
  ProxyJump gate
  ControlMaster auto
  ControlPath {lab.path("master")}
  ControlPersist 2
  LocalForward 127.0.0.1:{busy.getsockname()[1]} 127.0.0.1:22
  ExitOnForwardFailure yes
""")
        # The host prints text before and after each command.
        profile = lab.write(site.hosts[0].home + "/.bashrc", "echo hello; trap 'echo bye' EXIT")
        # Logins come and go on the shared connection meanwhile.
        project(lab, "sleep 3; echo loss=1", more="")
        equal(start(lab, "inner").wait(), 0, "exit status")
        equal([trial["attempts"] for trial in lab.json("trials", "hosts")], [1], "attempts")
        os.unlink(profile)


def share_connection(lab, site):
    """Returns the master, as a user's earlier login has left it."""
    site.configure(f"ControlPath {lab.path('master')}\n")
    master = subprocess.Popen([site.bin + "/ssh", "-MN", "a"])
    wait_for("the shared connection", lambda: os.path.exists(lab.path("master")))
    return master


def test_dead_shared_connection(lab):
    with hosts(lab, "a") as site:
        master = share_connection(lab, site)
        for pid, line in site.hosts[0].processes().items():
            if line.startswith("sshd") and "root" in line:
                os.kill(pid, signal.SIGSTOP)
        project(lab, "echo loss=1", more="")
        equal(start(lab, "a").wait(), 0, "exit status")
        assert glob.glob(lab.path("**/.winnow/jobs/a.unshared"), recursive=True), "no bypass"
        assert master.poll() is None, "the user's connection was closed"
        master.kill()


def test_only_the_shared_connection_works(lab):
    """As with a second factor. The login also prints a result line to standard error."""
    with hosts(lab, "a") as site:
        host, = site.hosts
        master = share_connection(lab, site)
        os.unlink(host.folder + "/user.pub")
        profile = lab.write(host.home + "/.bashrc", "echo '@runs 1 /nowhere' >&2")
        project(lab, "echo loss=1", more="")
        equal(start(lab, "a").wait(), 0, "exit status")
        os.unlink(profile)
        master.kill()


def test_secrets(lab):
    """One is the command's, and the other the host's."""
    value = lab.env["TOKEN"] = "very-private 'a' \"b\" $(c) `d` \\n\nEND\n\n"
    with hosts(lab, "a") as site:
        project(lab, """printf %s "$TOKEN$OWN" | md5sum; echo loss=1
            ! grep -rsl "very-privat[e]" /var/tmp /proc/[0-9]*/cmdline""",
                more="secrets: [TOKEN, OWN]")
        equal(start(lab, "a", "--before", "export OWN=of-the-host").wait(), 0, "exit status")
        assert logged(lab, hashlib.md5(f"{value}of-the-host".encode()).hexdigest()), "other values"
        assert subprocess.run(["grep", "-rsl", "very-private", lab.folder]).returncode, "stored"
        script = subprocess.run(
            [repo("packaging/pools/ssh"), "ask"], capture_output=True, text=True, check=True,
            env=dict(lab.env, WINNOW_DRY_RUN="1", WINNOW_SECRETS="TOKEN", WINNOW_JOB="winnow-0-1",
                     WINNOW_POOL_HOSTS=site.hosts[0].name, WINNOW_CONNECT="tcp://a:1",
                     WINNOW_PROGRAM=WINNOW, WINNOW_IDLE_S="1")).stdout
        assert "very-private" not in script, script


def test_unchanged_data(lab):
    """The third version has the size and time of the second, so only the hash reveals it."""
    with hosts(lab, "a") as site:
        for fill, script, fetched in [("a", "", "MiB"), ("a", "# edited", "KiB"), ("b", "", "MiB")]:
            project(lab, "tail -c 4 data/all; echo; echo loss=1 " + script, more="")
            os.utime(lab.write("project/data/all", fill * 3000000), (1, 1))
            equal(start(lab, "a", "--new").wait(), 0, "exit status")
            assert logged(lab, fill * 4), "the trial had other data"
            assert logged(lab, fetched + " fetched"), lab.winnow("logs", "hosts").out
        assert os.listdir(site.hosts[0].var_tmp)
        assert "removed a:/var/tmp/winnow-" in lab.winnow("gc").err


def test_laptop_is_closed(lab):
    """The recipe in docs/guides/pools.md. The host logs in to itself."""
    def there(command):
        return subprocess.run([site.bin + "/ssh", "a", f"PATH=~/bin:$PATH; cd lab && {command}"],
                              stdout=subprocess.PIPE, text=True, check=True).stdout

    with hosts(lab, "a") as site:
        host, = site.hosts
        project(lab, "until [ -e ~/closed ]; do sleep 0.1; done; echo loss=1; echo >>~/ran", 5, "")
        shutil.copytree(lab.path("project"), host.home + "/lab")
        shutil.copytree(repo("packaging/pools"), host.home + "/bin/pools")
        for name in ("winnow", "winnow-trial"):
            shutil.copy(os.path.join(os.path.dirname(WINNOW), name), host.home + "/bin")
        lab.write(host.home + "/.ssh/config", "Host a\nHostName 127.0.0.1\n"
                  "StrictHostKeyChecking accept-new\n")
        shutil.copy(site.folder + "/user", host.home + "/.ssh/id_ed25519")
        there("winnow run sweep.yaml --pool ssh --hosts a --detach")
        host.cut()
        lab.write(host.home + "/closed", "")
        wait_for("the end of the search", lambda: not any(
            "winnow" in line for line in host.processes().values()))
        host.heal()
        assert "finished" in there("winnow ls")
        equal(len(lab.read(host.home + "/ran")), 5, "trainings")
        there("find ~ -mindepth 1 -delete")


def test_drained_host(lab):
    """Its name in the pool is not the one that it reports, and no new job starts there."""
    with hosts(lab, "a", "b") as site:
        a, b = site.hosts
        site.configure(f"Host first\n  HostName {a.address}\n")
        trial = "echo on $(uname -n); until [ -e ~/go ]; do sleep 0.1; done; echo loss=1"
        project(lab, trial, 4, "")
        command = start(lab, "first,b", "--set", "slots=1", "--set", "idle=10s")
        wait_for("both hosts", lambda: logged(lab, "on a") and logged(lab, "on b"))
        assert "1 trial still runs" in lab.winnow("drain", "first").out
        lab.write(a.home + "/go", "")
        wait_for("the pool to pass it over",
                 lambda: "unreachable or drained" in lab.winnow("explain", "hosts").out)
        lab.write(b.home + "/go", "")
        equal(command.wait(), 0, "exit status")
        equal(len(logged(lab, "on a")), 1, "trials on the drained host")
        assert "submit limit" not in command.err(), command.err()
        for host in a, b:
            os.unlink(host.home + "/go")


def test_place_of_an_unpolled_job(lab):
    """The command of one sweep was killed with its job, and another sweep needs the host."""
    with hosts(lab, "a") as site:
        host, = site.hosts
        project(lab, "echo began; until [ -e ~/go ]; do sleep 0.1; done; echo loss=1", more="")
        command = start(lab, "a")
        wait_for("the trial", lambda: logged(lab, "began"))
        command.kill()
        host.reboot()
        go = lab.write(host.home + "/go", "")
        lab.write("project/sweep.yaml", lab.read("project/sweep.yaml").replace("hosts", "other"))
        equal(start(lab, "a").wait(), 0, "exit status")
        equal(lab.state("other"), "finished")
        lab.winnow("gc")
        os.unlink(go)


def test_address_with_user_and_port(lab):
    with hosts(lab, "a") as site:
        site.configure("User nobody\nPort 1\n")
        project(lab, "echo loss=1", more="")
        equal(start(lab, f"ssh://root@{site.hosts[0].address}:{SECOND_PORT}").wait(), 0)


def test_jobs_divide_a_host(lab):
    def cpus():
        return [agent["cpus"] for agent in lab.json("agents")]

    with hosts(lab, "a"):
        project(lab, "exec sleep 600", 1000, "")
        command = start(lab, "a:2")
        wait_for("two agents", lambda: lab.executing("hosts") and len(cpus()) == 2)
        equal(sum(cpus()), max(2, len(os.sched_getaffinity(0))), "CPUs of both")
        interrupt_twice(command)


def run_apart(name):
    env = {key: value for key, value in os.environ.items() if key != MARK}
    return subprocess.run([sys.executable, __file__, name], env=env).returncode


if __name__ == "__main__":
    enter()
    if sys.argv[1:]:
        main(*(globals()[name] for name in sys.argv[1:]))
    else:  # they mostly wait, so several run at once, each in a network of its own
        with ThreadPoolExecutor(3) as pool:
            sys.exit(any(list(pool.map(run_apart, [name for name in dir()
                                                   if name.startswith("test_")]))))
