# SPDX-License-Identifier: Apache-2.0
"""A `python3` whose libraries are already imported, for tests that start many short scripts.

start() runs a server that imports them once. The program that it returns sends its arguments,
directory, environment and standard streams there, and stands for the forked process: it passes
signals on, and ends as that one does. sys.executable stays the real Python."""

import marshal
import os
import signal
import socket
import sys

FORWARDED = signal.SIGINT, signal.SIGTERM, signal.SIGHUP
MESSAGE_BYTES = 1 << 20


def start(*modules):
    """Returns the program's path. The server ends with the calling process."""
    import atexit
    import shutil
    import subprocess
    import tempfile
    folder = tempfile.mkdtemp(prefix="winnow-python-")
    atexit.register(shutil.rmtree, folder)
    address, program = os.path.join(folder, "socket"), os.path.join(folder, "python3")
    with open(program, "w") as file:
        file.write(f"#!{sys.executable} -ISB\nimport sys\n"
                   f"sys.path.append({os.path.dirname(os.path.abspath(__file__))!r})\n"
                   f"import forked_python\nforked_python.call({address!r})\n")
    os.chmod(program, 0o755)
    env = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
        listener.bind(address)
        listener.listen()
        # The seed is that of `winnow optuna`; it cannot be set after the start.
        server = subprocess.Popen(
            [sys.executable, __file__, str(listener.fileno()), *modules], stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL, pass_fds=[listener.fileno()],
            env={**env, "PYTHONHASHSEED": "1"})
    atexit.register(server.communicate)
    return program


def call(address):
    server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    server.connect(address)
    socket.send_fds(server, [marshal.dumps((sys.argv[1:], os.getcwd(), dict(os.environ)))],
                    [0, 1, 2])
    pid = int(server.recv(32))
    for number in FORWARDED:
        signal.signal(number, lambda number, _: os.kill(pid, number))
    status = int(server.recv(32))
    if status < 0:
        if -status != signal.SIGKILL:
            signal.signal(-status, signal.SIG_DFL)
        os.kill(os.getpid(), -status)
    os._exit(status)


def watch(pid, caller):
    """Reports the process's end, and kills it if its caller was killed."""
    import select
    caller.send(b"%d" % pid)
    if caller in select.select([caller, os.pidfd_open(pid)], [], [])[0]:
        os.kill(pid, signal.SIGKILL)
    else:
        caller.send(b"%d" % os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))


def serve(listener):
    """Returns only in a forked process, with the arguments that it is to run."""
    import select
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    while listener in select.select([listener, 0], [], [])[0]:
        with listener.accept()[0] as caller:
            if os.fork() != 0:
                continue
            listener.close()
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            request, streams, _, _ = socket.recv_fds(caller, MESSAGE_BYTES, 3)
            pid = os.fork()
            for number, stream in enumerate(streams):
                if pid == 0:
                    os.dup2(stream, number)
                os.close(stream)
            if pid == 0:
                return marshal.loads(request)
            watch(pid, caller)
            break
    os._exit(0)


def run(words, directory, env):
    """As `python3 SCRIPT ARG…` or `python3 -m MODULE ARG…`."""
    import runpy
    os.chdir(directory)
    os.environ.clear()
    os.environ.update(env)
    if "numpy.random" in sys.modules:
        sys.modules["numpy.random"].seed()
    is_module = words[0] == "-m"
    sys.path[:1] = [directory if is_module else os.path.dirname(os.path.realpath(words[0])),
                    *filter(None, env.get("PYTHONPATH", "").split(":"))]
    sys.argv = words[is_module:]
    module = sys.modules["__main__"] = type(sys)("__main__")
    if is_module:
        runpy._run_module_as_main(words[1])
    else:
        module.__file__ = os.path.abspath(words[0])
        with open(words[0], "rb") as file:
            code = compile(file.read(), module.__file__, "exec")
        exec(code, vars(module))


if __name__ == "__main__":
    import gc
    for name in sys.argv[2:]:
        __import__(name)
    gc.freeze()
    run(*serve(socket.socket(fileno=int(sys.argv[1]))))
