# SPDX-License-Identifier: Apache-2.0
"""A machine with simulated NVIDIA GPUs.

A test creates `Gpus(lab)`, which puts this file on PATH as `nvidia-smi` and on PYTHONPATH. A trial
imports it and calls `allocate`. The state is a directory of files, named by $MOCK_GPUS:

    count          number of GPUs
    use-GPU-PID    MiB that the process holds for as long as it lives
    broken-GPU     every program fails on that GPU
    hidden         nvidia-smi lists no processes, as in a container or WSL2
    hanging        nvidia-smi does not respond while this exists
    log            a line for each allocation: its GPU, or `cpu`
    calls          a line for each start of nvidia-smi: its process id
"""

import fcntl
import os
import sys
import time

TOTAL_MIB = 24000
ECC_ERROR = ("CUDA error: uncorrectable ECC error encountered\n"
             "For debugging consider passing CUDA_LAUNCH_BLOCKING=1\n"
             "Compile with `TORCH_USE_CUDA_DSA` to enable device-side assertions.\n")


class Gpus:
    def __init__(self, lab, count=4):
        self.lab = lab
        lab.write("gpus/count", str(count))
        with open(__file__) as source:
            text = source.read()
        lab.write("gpus/bin/mock_gpus.py", text)
        os.chmod(lab.write("gpus/bin/nvidia-smi", f"#!{sys.executable} -IS\n{text}"), 0o755)
        for name in ("PATH", "PYTHONPATH"):
            lab.env[name] = ":".join(filter(None, [lab.path("gpus/bin"), lab.env.get(name)]))
        lab.env["MOCK_GPUS"] = lab.path("gpus")
        lab.env["CUDA_VISIBLE_DEVICES"] = ",".join(map(str, range(count)))

    def occupy(self, gpu, mib):
        """A colleague, played by the test's own process, holds memory. 0 releases it."""
        self.lab.write(f"gpus/use-{gpu}-{os.getpid()}", str(mib))

    def set(self, condition):
        """`broken-GPU`, `hidden` or `hanging`."""
        self.lab.write(f"gpus/{condition}", "")

    def used(self):
        """The GPU of each allocation so far, as a string, or `cpu`."""
        return self.lab.lines("gpus/log")


class OutOfMemoryError(RuntimeError):
    __module__ = "torch"


def state(name):
    return os.path.join(os.environ["MOCK_GPUS"], name)


def read_number(name):
    with open(state(name)) as file:
        return int(file.read() or 0)


def uuid(gpu):
    return f"GPU-{gpu:08x}-aaaa-bbbb-cccc-0123456789ab"


def processes(gpu):
    """MiB by process id. A zombie has no working directory, and no GPU memory either."""
    held = {int(name.split("-")[2]): read_number(name)
            for name in os.listdir(state("")) if name.startswith(f"use-{gpu}-")}
    return {pid: mib for pid, mib in held.items() if mib and os.path.exists(f"/proc/{pid}/cwd")}


def allocate(mib):
    """Holds memory on the first visible GPU and returns its index, or None without a GPU."""
    name = os.environ.get("CUDA_VISIBLE_DEVICES", "0").split(",")[0]
    gpu = next((i for i in range(read_number("count")) if name in (str(i), uuid(i))), None)
    with open(state("log"), "a") as log:
        fcntl.flock(log, fcntl.LOCK_EX)
        print("cpu" if gpu is None else gpu, file=log)
        if gpu is None:
            return None
        if os.path.exists(state(f"broken-{gpu}")):
            raise RuntimeError(ECC_ERROR)
        if sum({**processes(gpu), os.getpid(): mib}.values()) > TOTAL_MIB:
            raise OutOfMemoryError(f"CUDA out of memory. Tried to allocate {mib}.00 MiB.")
        with open(state(f"use-{gpu}-{os.getpid()}"), "w") as file:
            file.write(str(mib))
    return gpu


def print_gpu(gpu, options):
    held = processes(gpu)
    used = sum(held.values())
    if "-L" in options or "--list-gpus" in options:
        print(f"GPU {gpu}: Mock GPU (UUID: {uuid(gpu)})")
    elif "--query-gpu" in options:
        fields = {"index": gpu, "uuid": uuid(gpu), "name": "Mock GPU", "power.draw": "70.00",
                  "utilization.gpu": 30 if used else 0, "memory.total": TOTAL_MIB,
                  "memory.used": used, "memory.free": TOTAL_MIB - used,
                  "compute_mode": "Default"}
        print(*(fields[name] for name in options["--query-gpu"].split(",")), sep=", ")
    elif not os.path.exists(state("hidden")):
        for pid, mib in held.items():
            fields = {"gpu_uuid": uuid(gpu), "pid": pid, "used_memory": mib, "used_gpu_memory": mib}
            print(*(fields[name] for name in options["--query-compute-apps"].split(",")), sep=", ")


def nvidia_smi(options):
    with open(state("calls"), "a") as calls:
        print(os.getpid(), file=calls)
    while os.path.exists(state("hanging")):
        time.sleep(0.2)
    for gpu in range(read_number("count")):
        print_gpu(gpu, options)


if __name__ == "__main__":
    nvidia_smi(dict(word.partition("=")[::2] for word in sys.argv[1:]))
