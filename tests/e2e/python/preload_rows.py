# SPDX-License-Identifier: Apache-2.0
"""The table of test_preload.py: programs that must behave the same with and without run.preload.

Each program follows PRELUDE in train.py. N is the number of its trial, from 0.
"""
import dataclasses

PRELUDE = "import os, sys\nimport plain\nN = int(os.environ['WINNOW_PARAM_N'])\nprint('value=0')\n"
UNKNOWN = "new interpreter: no imports of the script were known yet"
PRELOADED = "preloaded"


@dataclasses.dataclass
class Row:
    name: str
    program: str
    shows: tuple  # regular expressions that the results of the last trial must match
    start: object = PRELOADED  # the tag's beginning after the first trial, or a list for all
    library: str = ""  # the module `lib` in site-packages
    files: dict = dataclasses.field(default_factory=dict)  # in the project
    env: dict = dataclasses.field(default_factory=dict)
    command: str = "PYTHON train.py"
    run: str = ""  # further keys of `run`
    keys: str = ""  # further keys of the sweep file
    trials: int = 2
    slots: int = 1
    queries: tuple = ()  # further commands whose output is compared; REF is the trial
    needs: str = ""  # a module


def row(name, program, *shows, **options):
    return Row(name, program.lstrip("\n"), shows, **options)


def cut(reason):
    return f"preloaded, but only in part: importing 'lib' {reason}"


def restarts(cause, at=1):
    """That trial starts again, and the next one leaves out the import."""
    reason = f"uses {cause}, which trials change"
    return dict(trials=at + 2, start=[UNKNOWN] + [PRELOADED] * (at - 1) + [
        f"new interpreter: importing 'lib' {reason}", cut(reason)])


# These need no sweep of their own, so they are the trials of one script.
SHARED = [
    row("values and output", """
print("value=0.1234567890123")
print("to stderr", file=sys.stderr)
sys.stdout.buffer.write("größe\\n".encode())
os.system("echo from a child")
print("no end of line", end="")
""", "value: 0.1234567890123", "to stderr", "größe", "from a child", "no end of line"),
    row("exit status", "sys.exit(7)", "state: failed", "exit_status: 7"),
    row("exit with a message", "sys.exit('no data')", "exit_status: 1", "no data"),
    row("immediate exit", "os._exit(3)", "exit_status: 3"),
    row("uncaught exception", """
def train():
    raise ValueError("diverged") from KeyError(1)
train()
""", "exit_status: 1", r'train.py", line \d+, in train', "ValueError: diverged"),
    row("exception hook", """
import traceback
sys.excepthook = lambda kind, error, tb: print("hook", [f.name for f in traceback.extract_tb(tb)])
1 / 0
""", r"hook \['<module>'\]", "exit_status: 1"),
    row("KeyboardInterrupt", "raise KeyboardInterrupt", "signal: 2", "KeyboardInterrupt"),
    row("death by signal", "os.kill(os.getpid(), 10)", "state: failed", "signal: 10"),
    row("interpreter state", """
import gc, signal, warnings
print(sorted(name for name in globals() if name.startswith("__")), __name__, __spec__, __package__)
print(sys.argv, sys.path, sys.flags, getattr(sys, "orig_argv", ""), type(__loader__).__name__)
print(list(map(signal.getsignal, signal.Signals)), signal.pthread_sigmask(signal.SIG_BLOCK, []))
print("stdin", repr(sys.stdin.read()), sys.stdout.encoding, sys.stdout.isatty(), gc.isenabled())
print("session", os.getsid(0) == os.getpgrp() == os.getpid(), os.umask(0), warnings.filters)
print(open("/proc/self/cmdline").read().rstrip("\\0").split("\\0"))
""", "session True", "stdin ''", r"\['train.py'\]"),
    row("variables", """
print(sorted(os.environ))
print("own", os.environ["WINNOW_TRIAL"] == str(N), os.path.isdir(os.environ["WINNOW_TMP"]))
os.system("test $WINNOW_TRIAL = %d && echo inherited" % N)
""", "own True True", "inherited"),
    row("TMPDIR set by the script", """
os.environ["TMPDIR"] = os.environ["WINNOW_TMP"]
import tempfile
print("moved", tempfile.gettempdir() == os.environ["WINNOW_TMP"])
""", "moved True"),
    row("open descriptors", "print('open', sorted(os.listdir('/proc/self/fd')))",
        r"open \['0', '1', '2', '3'\]"),
    row("no unknown children", "os.wait()", "ChildProcessError"),
    row("leftover children", """
import subprocess
line = "trap 'echo terminated; exit' TERM; echo >&2; while :; do sleep 1 & wait; done"
child = subprocess.Popen(["sh", "-c", line], stderr=subprocess.PIPE, start_new_session=True)
child.stderr.readline()
print("value=1")
""", "state: finished", "terminated"),
    row("threads", """
import threading
def finish():
    threading.main_thread().join()
    print("value=2")
threading.Thread(target=finish).start()
threading.Thread(target=threading.Event().wait, daemon=True).start()
print("threads", threading.active_count(), threading.current_thread().name)
""", "value: 2", "threads 3 MainThread"),
    row("exit handlers and unclosed files", """
import atexit
atexit.register(print, "script's handler")
plain.say_goodbye = True
mine = open(os.dup(1), "w")
mine.write("script's file\\n")
plain.held = open(os.dup(1), "w")
plain.held.write("library's file\\n")
""", "script's handler", "library's handler", "script's file", "library's file"),
    row("finalizers", """
import multiprocessing  # it has another name for this module
del plain.main
WORD = "finalized"
class Writer:
    def __del__(self):
        print(WORD)
writer = Writer()
""", "finalized"),
    row("finalizers of a script that a library refers to", """
class Writer:
    def __del__(self, write=os.write):
        write(1, b"finalized\\n")
writer = Writer()
plain.held = lambda: None
""", "finalized"),
    row("pickle of __main__", """
import pickle
class Model:
    pass
print(type(pickle.loads(pickle.dumps(Model()))), plain.main.Model is Model)
""", "<class '__main__.Model'> True"),
    *(row(f"multiprocessing with {method}", f"""
import multiprocessing
def work(x):
    print("child", x * x, os.getcwd())
if __name__ == "__main__":
    child = multiprocessing.get_context("{method}").Process(target=work, args=[7])
    child.start()
    child.join()
""", "child 49 /") for method in ("fork", "spawn")),
    row("winnow log", """
os.system("winnow log metric value 5 && winnow log param depth 3 && winnow log tag note hello")
""", "value: 5", "'depth': '?3", "'note': 'hello'"),
    row("MLflow logging", """
import json, socket
host, port = os.environ["MLFLOW_TRACKING_URI"].split("/")[2].split(":")
path = os.environ["MLFLOW_TRACKING_URI"].partition(port)[2]
body = json.dumps({"run_id": os.environ["MLFLOW_RUN_ID"], "key": "value", "value": 6,
                   "timestamp": 1, "step": 0})
with socket.create_connection((host, port)) as server:
    server.sendall(f"POST {path}/api/2.0/mlflow/runs/log-metric HTTP/1.1\\r\\nHost: {host}\\r\\n"
                   f"Authorization: Bearer {os.environ['MLFLOW_TRACKING_TOKEN']}\\r\\n"
                   f"Content-Type: application/json\\r\\nContent-Length: {len(body)}\\r\\n\\r\\n"
                   f"{body}".encode())
    print(server.makefile().readline().strip())
""", "200 OK", "value: 6"),
]

PLAIN = """import __main__ as main, atexit, os
pid = os.getpid()
say_goodbye = False
atexit.register(lambda: say_goodbye and print("library's handler"))
"""
READS = "import os\nvalue = os.environ.get('BACKEND')\n"
PRINTS = "import lib\nprint('read', lib.value)\n"
ARGUMENTS = "print(sys.argv[1:], sys.path[0], __file__, __name__, sys.flags, sys.warnoptions)\n"
HOG = """
import time
print(open("/proc/self/cgroup").read().count("winnow"), "groups", flush=True)
if N:
    data = b"x" * (150 << 20)
    time.sleep(600)
"""
EVENTS = """
import socket, struct, time
def crc(data):
    value = 0xffffffff
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0x82f63b78 if value & 1 else 0)
    value ^= 0xffffffff
    return struct.pack("<I", ((value >> 15 | value << 17) + 0xa282ead8) & 0xffffffff)
def part(number, data):
    return bytes([number << 3 | 2, len(data)]) + data
event = part(5, part(1, part(1, b"value") + b"\\x15" + struct.pack("<f", N)))
size = struct.pack("<Q", len(event))
os.makedirs("runs", exist_ok=True)
name = f"events.out.tfevents.{int(time.time())}.{socket.gethostname()}.{os.getpid()}.0"
with open(f"runs/{name}", "wb") as file:
    file.write(size + crc(size) + event + crc(event))
open(f"ready{N}", "w").close()
while not os.path.exists(f"ready{N ^ 1}"):  # two trials share the directory
    time.sleep(0.01)
"""
EDIT = """
if N == 1:
    text = open({0!r}).read()
    open({0!r}, "w").write(text.replace("o" + "ld", "newer"))
"""
IN_PLACE = "project: {package: false}"
# Successive working copies may have the same path.
OWN_DIRECTORY = dict(command="bin/python train.py", keys=IN_PLACE, trials=3, files={
    "model.py": "",
    "bin/python": '#!/bin/sh\nd=d$WINNOW_TRIAL; mkdir -p $d; cp *.py $d; cd $d\n'
                  'exec PYTHON "$@"\n'})

TRIALS = [
    row("SyntaxError", "1 +* 2", "SyntaxError", "exit_status: 1",
        start=[UNKNOWN, ""]),  # Python may import modules to print it
    row("SyntaxError in a module", "import model", "SyntaxError", 'model.py", line 1',
        files={"model.py": "def (\n"}),
    row("SIGTERM handler and pruning", """
import signal, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit(print("saved")))
print(f"value={N * 10}", flush=True)
while N:  # Python would not notice a signal just before a long sleep
    time.sleep(0.05)
print("value=0")  # no trial is pruned at the last step, so that one must not be it
""", "state: pruned", "saved", keys="stop: {pruner: threshold, upper: 5}"),
    row("time limit", "import time\ntime.sleep(60 * N)", "end: time", "signal: 15",
        run="time_limit: 2s"),
    # As root, where the agent can make control groups, the trial must be in one.
    row("memory limit", HOG, "end: oom", run="resources: {memory: 100MiB}"),
    row("memory limit with the library's data", "import lib, time\n"
        "data = b'x' * (N * 60 << 20)\ntime.sleep(60 * N)", "end: oom",
        library="data = b'x' * (60 << 20)", run="resources: {memory: 110MiB}"),
    row("CPU and memory figures", """
import time
data = b"x" * (100 << 20 if N == 1 else 0)
start = time.process_time()
while N == 1 and time.process_time() < start + 0.5:
    pass
""", "cpu below 0.5 s", "memory below 100 MiB", trials=3),
    row("checkpoints and a retry", """
path = os.path.join(os.environ["WINNOW_CHECKPOINT_DIR"], "state")
if os.environ["WINNOW_RESUME"] == "0":
    open(path, "w").write(str(N + 40))
    sys.exit(1)
print("attempt", os.environ["WINNOW_ATTEMPT"], "value=" + open(path).read())
""", "value: 41", "attempt 2", start=[PRELOADED] * 2,
        run="checkpoint: local, retry: {failed: 1, backoff: 0s}"),
    row("working copies", """
import model
here = os.getcwd()
print([path == here for path in (os.path.dirname(__file__), sys.path[0], os.environ["PWD"],
                                 os.path.dirname(model.__file__))])
def unused():
    pass
weights = open("weights.txt", "x")
weights.write(f"weights of {N}")
print("value=1")
""", r"\[True, True, True, True\]", "weights of 2", files={"model.py": ""}, trials=3,
        keys="project: {copy: true}\nartifacts: [weights.txt]",
        queries=("artifacts REF weights.txt --to -",)),
    row("another directory for each trial", "import model\n"
        "print(os.getcwd(), __file__, sys.path[0], model.__file__)",
        r"\S+/d2 \S+/d2/train.py \S+/d2 \S+/d2/model.py", **OWN_DIRECTORY),
    row("secrets", "import lib\nprint('script', os.environ['TOKEN'])", r"script \*\*\*",
        r"library \*\*\*", library="import os\nprint('library', os.environ['TOKEN'])",
        env={"TOKEN": "very-secret-word"}, keys="secrets: [TOKEN]"),
    row("TensorBoard files", EVENTS, "value: 3", trials=4, slots=2,
        start=["", "", PRELOADED, PRELOADED], keys=IN_PLACE + "\nmetrics: [{tensorboard: runs}]"),
]

COMMANDS = [
    row("interpreter options", ARGUMENTS + "print('through', sys.stdout.write_through)\nassert 0",
        "optimize=1", "through True", env={"WINNOW_FLUSH": "0", "PYTHONUNBUFFERED": ""},
        command="PYTHON -u -O -W ignore train.py --n {n} '' 'a b'"),
    row("module", ARGUMENTS + "print(sys.argv[0], __spec__.name)\n1 / 0", "train.py train",
        "ZeroDivisionError", command="PYTHON -m train {n}"),
    row("env", PRINTS, "read b2", library=READS, command="env BACKEND=b{n} PYTHON train.py",
        trials=3),
    row("winnow script", "RATE = 100\nprint(f'value={RATE}', sys.argv, __file__, sys.path[0])",
        "value: 1", command="winnow script RATE={n} PYTHON train.py x"),
    row("wrapper that becomes Python", "print(os.environ['WRAPPED'])", "yes",
        files={"bin/python": '#!/bin/sh\nWRAPPED=yes exec PYTHON "$@"\n'},
        command="bin/python train.py"),
    row("wrapper that waits for Python", "print(os.listdir('/proc/self/fd'))\nsys.exit(5)",
        "wrapper saw 5", files={"bin/python": '#!/bin/sh\nPYTHON "$@"\necho wrapper saw $?\n'},
        command="bin/python train.py", start=["new interpreter: another program starts"] * 2),
    row("shell", "print('value=1')", "value: 1", command="sh -c 'PYTHON train.py'",
        start=["new interpreter: the command is not"] * 2),
    row("missing script", "", "can't open file", command="PYTHON missing.py",
        start=["new interpreter: 'missing.py' is not a file"] * 2),
    row("Python without ctypes", "print('value=1')", "value: 1",
        files={"../site-packages/_ctypes.py": "raise ImportError(name='_ctypes')"},
        start=["new interpreter: this Python cannot import '_ctypes'"] * 2),
    row("edited script", "print('old')" + EDIT.format("train.py"), "newer", keys=IN_PLACE,
        trials=4, start=[UNKNOWN, PRELOADED, UNKNOWN, PRELOADED]),
    row("edited module", "import model" + EDIT.format("model.py"), "newer", keys=IN_PLACE,
        files={"model.py": "print('old')"}, trials=4,
        start=[UNKNOWN, PRELOADED, UNKNOWN, PRELOADED]),
]

LIBRARIES = [
    row("reads a variable of the trial", PRINTS, "read 1",
        library="import os\nvalue = os.getenv('WINNOW_TRIAL')",
        start=cut("reads WINNOW_TRIAL, which differs between trials")),
    row("reads the number of threads", PRINTS, "read 2", trials=3,
        library="import os\nvalue = os.environ['OMP_NUM_THREADS']",
        command="env OMP_NUM_THREADS={n} PYTHON train.py"),
    row("sets a variable, warns and configures logging", """
import lib, logging
logging.info("from the script")
os.system("echo child has $KMP_SETTING")
""", "child has on", "UserWarning: old driver", "banner", "lib: from the script", trials=3,
        library="import logging, os, warnings\nos.environ['KMP_SETTING'] = 'on'\nprint('banner')\n"
        "warnings.warn('old driver')\nlogging.basicConfig(level=20, format='lib: %(message)s')"),
    row("warns after the script's filter", "import warnings\nwarnings.simplefilter('ignore')\n"
        "import lib", "log: value=0$", library="import warnings\nwarnings.warn('old driver')"),
    row("configures logging after the script", """
import logging
logging.basicConfig(format="script: %(message)s")
import lib
logging.warning("hello")
""", "script: hello", library="import logging\nlogging.basicConfig(format='lib: %(message)s')",
        **restarts("the root logger")),
    row("starts a thread", "import lib\nprint('alive', lib.thread.is_alive())", "alive True",
        library="import threading\nthread = threading.Thread(target=threading.Event().wait, "
        "daemon=True)\nthread.start()", start=cut("starts a thread")),
    row("starts jemalloc's thread", "import lib\nprint('value=1')", "value: 1", library="""
import ctypes
libc, thread = ctypes.CDLL(None), ctypes.c_ulong()
libc.pthread_create(ctypes.byref(thread), None, libc.pause, None)
libc.pthread_setname_np(thread, b"jemalloc_bg_thd")
"""),
    row("starts a process", "import lib\nprint('running', os.waitpid(lib.pid, os.WNOHANG))",
        r"running \(0, 0\)",
        library="import os\npid = os.spawnlp(os.P_NOWAIT, 'sleep', 'sleep', '600')",
        start=cut("starts a process")),
    row("opens a device", "import lib\nprint(lib.device.read(1))", "x00",
        library="device = open('/dev/zero', 'rb')", start=cut("keeps '/dev/zero' open")),
    row("opens a file", "import lib\nprint('first', lib.file.read(4))", "first b'file'", trials=3,
        library="file = open(__file__, 'rb', 0)", start=cut("keeps '/")),
    row("duplicates stderr", "import lib\nos.write(lib.copy, b'to the copy')", "to the copy",
        library="import os\ncopy = os.dup(2)", start=cut("keeps '/")),
    row("keeps the directory", "import lib\nprint('root', lib.root)", "root /LAB/project/d2",
        library="import os\nroot = os.getcwd()", **OWN_DIRECTORY,
        start=[UNKNOWN, PRELOADED, "new interpreter: importing 'lib' uses the working directory"]),
    row("consumes random numbers", "import random\nrandom.seed(1)\nimport lib\n"
        "print(random.random())", "0.847433", library="import random\nrandom.random()",
        **restarts("Python's random numbers")),
    row("seeds random numbers", "import lib, random\nprint(random.random())", "0.134364",
        library="import random\nrandom.seed(1)", start=cut("changes Python's random numbers")),
    row("consumes NumPy's random numbers", "import numpy.random\nnumpy.random.seed(1)\n"
        "import lib\nprint(numpy.random.rand())", "0.720324", needs="numpy",
        library="import numpy\nnumpy.random.rand()", start=cut("changes NumPy's random numbers")),
    row("raises", "import lib", "RuntimeError: no driver", 'lib.py", line 1',
        library="raise RuntimeError('no driver')",
        start=cut("before the script fails with RuntimeError")),
    row("crashes", "import lib", "signal: 9", library="import os\nos.kill(os.getpid(), 9)",
        start=cut("ended the waiting process")),
    row("is shadowed by the project", PRINTS, "read project", library="value = 'library'",
        files={"lib.py": "value = 'project'"}),
    row("imports a module that the project shadows", PRINTS, "read project",
        library="from other import value", **restarts("the module 'other'"),
        files={"other.py": "value = 'project'", "../site-packages/other.py": "value = 'library'"}),
    row("is Python's, and shadowed", "import random\nprint(random.value)", "project",
        files={"random.py": "value = 'project'"},
        start=["new interpreter: the project's module 'random'"] * 2),
    row("follows a change of sys.path", "sys.path.insert(0, 'vendor')\n" + PRINTS, "read vendor",
        library="from other import value", **restarts("the module 'other'"),
        files={"vendor/other.py": "value = 'vendor'",
               "../site-packages/other.py": "value = 'library'"}),
    row("follows a constant variable", 'os.environ["BACKEND"] = "jax"\n' + PRINTS, "read jax",
        library=READS),
    row("follows a default of a variable", 'os.environ.setdefault("BACKEND", "jax")\n' + PRINTS,
        "read torch", library=READS, command="bin/python train.py",
        files={"bin/python": '#!/bin/sh\n[ $WINNOW_TRIAL = 0 ] || export BACKEND=torch\n'
                             'exec PYTHON "$@"\n'}),
    row("follows a computed variable", 'os.environ["BACKEND"] = f"b{N}"\n' + PRINTS, "read b2",
        library=READS, **restarts("BACKEND")),
    row("follows a variable that some trials set", "if N > 1:\n    os.environ['BACKEND'] = 'jax'\n"
        + PRINTS, "read jax", library=READS, **restarts("BACKEND", at=2)),
    row("is imported on first use", "import lib\nif N:\n    os.environ['BACKEND'] = 'jax'\n"
        "print('read', lib.part.value)", "read jax", start="new interpreter: importing 'lib.part'",
        files={"../site-packages/lib/part.py": READS, "../site-packages/lib/__init__.py":
               "def __getattr__(name):\n    import lib.part as part\n    return part"}),
    row("sets a variable, but only some trials import it", "if N == 0:\n    import lib\n"
        "print('read', os.getenv('BACKEND'))", "read None",
        library="import os\ntry:\n    os.environ[None]\nexcept TypeError:\n"
        "    os.environ['BACKEND'] = 'jax'"),
    row("loads a standard module that some trials import first",
        'if N:\n    import argparse\nos.environ["BACKEND"] = "jax"\n' + PRINTS, "read jax",
        library="import argparse\n" + READS),
    row("follows a directory that a restart would find", "os.makedirs(f'out/{N}')\n"
        "os.environ['BACKEND'] = f'b{N}'\n" + PRINTS, "read b1", library=READS,
        start="preloaded, but only in part: the script creates files before it imports 'lib'"),
    row("parses the options", PRINTS, "read 1", command="PYTHON train.py {n}",
        library="import sys\nvalue = sys.argv[1]", start=cut("reads the command line")),
    row("reads a file of the project", "open('n.txt', 'w').write(str(N))\n" + PRINTS, "read 2",
        library="value = open('n.txt').read()", files={"n.txt": ""},
        keys="keep_files: true", **restarts("'n.txt'")),
    row("keeps a stream", "import io\nsys.stdout = mine = io.StringIO()\nimport lib\n"
        "print(lib.stream is mine, file=sys.stderr)", "True",
        library="from sys import stdout as stream", **restarts("sys.stdout")),
    row("was installed from a directory", "import lib\nprint(lib.pid == os.getpid())", "True",
        library="import os\npid = os.getpid()", files={
            "../site-packages/lib-1.dist-info/direct_url.json": '{"url": "file:///"}',
            "../site-packages/lib-1.dist-info/RECORD": "lib.py,,"}),
    row("starts the training processes", "", "value: 1", command="PYTHON -m torch.distributed.run",
        files={"../site-packages/torch/__init__.py": "",
               "../site-packages/torch/distributed/run.py": "print('value=1')"},
        start=["new interpreter: 'torch.distributed.run' starts other processes"] * 2),
    row("precedes a variable that some trials set", PRINTS + "if N:\n"
        "    os.environ['BACKEND'] = 'late'", "read None", library=READS, trials=3),
]
