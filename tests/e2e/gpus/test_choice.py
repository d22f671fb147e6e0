# SPDX-License-Identifier: Apache-2.0
"""Commands give programs the GPUs that the user means."""

import json
import os
import sys

from lab import equal, main
from mock_gpus import Gpus, uuid

TRAIN = """import argparse, time, mock_gpus
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
args = parser.parse_args()
%s
print(f"val_loss={args.lr}")
"""
RUN = ("run", "s.yaml", "--http", "none")


def machine(lab):
    lab.env["WINNOW_GPU_LOCKS"] = lab.path("locks")
    lab.write("train.py", TRAIN % "mock_gpus.allocate(1000)")
    lab.write("s.yaml", """sweep: 1
name: s
command: python3 train.py --lr {lr}
objective: {metric: val_loss}
space: {lr: {float: [0, 1]}}
budget: {trials: 1}
run: {resources: {gpus: 1}}
""")
    return Gpus(lab)


def a_missing_device_is_refused(lab):
    gpus = machine(lab)
    for name in ("4", "GPU-ffff"):
        lab.fails(*RUN, "--gpus", name, says=[f"no GPU {name}", "--gpus 0,1,2,3"])
    lab.winnow(*RUN, "--gpus", uuid(3))
    equal(gpus.used(), ["3"])
    lab.write("gpus/bin/nvidia-smi", "#!/bin/sh\nexit 9\n")
    lab.winnow(*RUN, "--new", "--gpus", "4")


def the_cause_is_the_cuda_error(lab):
    machine(lab).set("broken-0")
    lab.winnow(*RUN, "--gpus", "0", status=1)
    said = lab.winnow("failures", "s").out
    assert "ECC error" in said and "TORCH_USE" not in said, said


def resume_keeps_the_restriction(lab):
    gpus = machine(lab)
    visible = "CUDA_VISIBLE_DEVICES"
    del lab.env[visible]
    lab.winnow(*RUN, env={visible: "2"})
    for trials, env in enumerate(({}, {visible: "1"}, {}, {visible: "3", "SLURM_JOB_ID": "7"}), 2):
        lab.winnow("edit", "s", "--set", f"budget.trials={trials}")
        said = lab.winnow("resume", "s", "--http", "none", env=env).err
        equal(f"{visible}=" in said, not env, said)
    equal(gpus.used(), ["2", "2", "1", "1", "3"])
    assert "CUDA" not in lab.json("show", "s")["place"]


def init_observes_the_gpu(lab):
    gpus = machine(lab)
    for gpu, mib in enumerate((9000, 8000, 3000, 7000)):
        gpus.occupy(gpu, mib)
    # The program runs until nvidia-smi has been called often enough.
    wait = ("\ndef calls(): return len(open(mock_gpus.state('calls')).readlines())\n"
            "enough = calls() + 16\nwhile calls() < enough: time.sleep(0.1)")
    for line, wanted in (("mock_gpus.allocate(500)", "gpus: 1"), ("unused = 'cuda'", "gpus: 0")):
        lab.write("train.py", TRAIN % (line + wait))
        text = lab.winnow("init", "--try", "-o", "-", "python3", "train.py").out
        assert wanted in text, text
    equal(gpus.used(), ["2"])
    lab.write("train.py", TRAIN % "mock_gpus.allocate(23000)")
    failed = lab.winnow("init", "--try", "-o", "-", "python3", "train.py", status=1)
    assert "no GPU is free" in failed.err, failed


def a_plain_file_gets_what_its_program_needs(lab):
    machine(lab)
    show = "import os; print('sees', os.environ['CUDA_VISIBLE_DEVICES'].replace(',', '+') + '.')"
    lab.write("plain.py", TRAIN % show)
    lab.write("model.py", "def place(): return torch.accelerator.current_accelerator()\n")
    lab.write("train.py", TRAIN % (show + "; import model"))
    lab.write("torchrun", '#!/bin/sh\nshift 2\nexec python3 "$@"\n')
    text = ("sweep: 1\nname: s\ncommand: %s --lr {lr}\nobjective: {metric: val_loss}\n"
            "space: {lr: {float: [0, 1]}}\nbudget: {trials: 1}\n")
    for command, options, seen in (
            ("python3 plain.py", (), ""), ("python3 plain.py", ("--gpus", "2"), "2"),
            ("python3 train.py", ("--set", "run.resources.gpus=0"), ""),
            ("sh torchrun --nproc_per_node 2 train.py", (), "0+1"),
            ("sh torchrun --nproc-per-node 8 train.py", (), "0+1+2+3"),
            ("sh -c 'python3 plain.py >/dev/null && python3 train.py' sh", (), "0"),
            ("python3 train.py", (), "0")):
        lab.write("s.yaml", text % command)
        lab.winnow(*RUN, "--new", *options)
        assert f"sees {seen}." in lab.winnow("logs", "s/0").out, command
    lab.winnow(*RUN)
    lab.env["CUDA_VISIBLE_DEVICES"] = ""
    lab.winnow(*RUN)
    del lab.env["CUDA_VISIBLE_DEVICES"]
    equal(len(json.loads(lab.winnow("ls", "-o", "json").out)), 7)
    equal(json.loads(lab.winnow("show", "s", "-o", "json").out)["revision"], 1)
    lab.winnow("edit", "s", "s.yaml")
    assert "gpus: 1" in json.loads(lab.winnow("show", "s", "-o", "json").out)["text"]
    lab.write("p.yaml", text % "python3 train.py" + "pools: [{kind: slurm}]\n")
    assert "run.resources.gpus=1" in lab.winnow("plan", "p.yaml").err


def attempts_have_their_own_port(lab):
    lab.write("deepspeed", "#!/bin/sh\necho $MASTER_PORT $PET_MASTER_PORT $@; echo loss=1\n")
    os.chmod(lab.path("deepspeed"), 0o755)
    lab.write("s.yaml", """sweep: 1
name: s
command: ./deepspeed {port} {x}
objective: {metric: loss}
space: {x: [a, b]}
search: {sampler: grid}
""")
    lab.winnow(*RUN)
    lines = [lab.winnow("logs", f"s/{trial}").out.split() for trial in (0, 1)]
    for port, *others in lines:
        equal(others[:3], [port, f"--master_port={port}", port])
    assert lines[0][0] != lines[1][0], lines
    lab.env["MASTER_PORT"] = "7"
    lab.winnow(*RUN, "--new", "--set", "space.port=[9]")
    equal(lab.winnow("logs", "s/0").out.split()[:4:3], ["7", "9"])


def processes_get_a_gpu_each(lab):
    gpus = machine(lab)
    lab.write("tune.py", """import sys, mock_gpus, winnow
def train(trial):
    return mock_gpus.allocate(100)
winnow.minimize(train, {"x": winnow.log(0.1, 1)}, trials=int(sys.argv[2]), jobs=4, processes=True,
                run={"resources": {"gpus": float(sys.argv[1]) % 1 or int(sys.argv[1])}})
""")
    for busy_mib, each, used in ((0, "1", "0123"), (0, "2", "02"), (0, "0.5", "0123"),
                                 (20000, "1", "123"), (20000, "0.5", "1123")):
        gpus.occupy(0, busy_mib)
        lab.write("gpus/log", "")
        said = lab.winnow("with-python", sys.executable, "tune.py", each, str(len(used))).err
        equal("".join(sorted(gpus.used())), used)
        equal("instead of 4" in said, len(used) < 4, said)


def convert_keeps_the_keys_of_nni(lab):
    for keys, words in (
            ("trialGpuNumber: 1\ntrainingService: {maxTrialNumberPerGpu: 6, gpuIndices: [1, 2]}",
             ["gpus: 0.1666}", "CUDA_VISIBLE_DEVICES=1,2"]),
            ("trial: {gpuNum: 1}\nlocalConfig: {maxTrialNumPerGpu: 2, gpuIndices: '0,3', "
             "useActiveGpu: true}",
             ["gpus: 0.5}", "--gpus 0,3"]),
            ("trialGpuNumber: 2\ntrainingService: {maxTrialNumberPerGpu: 2, useActiveGpu: True}",
             ["gpus: 2}", "cannot share", "useActiveGpu"]),
            ("trialGpuNumber: 0", ["gpus: 0}"])):
        lab.write("nni.yaml", "searchSpace: {x: {_type: uniform, _value: [0, 1]}}\n"
                              f"trialCommand: python3 train.py\n{keys}\n")
        result = lab.winnow("convert", "nni.yaml")
        assert all(word in result.out + result.err for word in words), result.out + result.err


main(a_missing_device_is_refused, the_cause_is_the_cuda_error, resume_keeps_the_restriction,
     processes_get_a_gpu_each, convert_keeps_the_keys_of_nni, init_observes_the_gpu,
     a_plain_file_gets_what_its_program_needs, attempts_have_their_own_port)
