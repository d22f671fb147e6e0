# SPDX-License-Identifier: Apache-2.0
"""What trials use is measured and kept as metrics of their runs."""

import os
import stat

from lab import equal, main, process_alive, wait_for

SWEEP = """sweep: 1
name: {name}
command: [sh, -c, {script!r}]
objective: {{metric: {metric}, goal: min}}  # reads WINNOW_PARAMS
space: {{x: {{int: [1, {last}]}}}}
search: {{sampler: grid}}
{more}
"""
# Busy until its file appears, so that a slow machine sees as much of it.
BUSY = "while [ ! -e enough ]; do :; done; echo acc=1"


def keys(lab, run="last/0"):
    return {m["key"]: m for m in lab.json("metrics", run)}


def sweep(lab, name, script, metric="acc", last=1, more=""):
    return lab.write(f"{name}.yaml", SWEEP.format(name=name, script=script, metric=metric,
                                                  last=last, more=more))


def whole_run(lab):
    lab.winnow("run", sweep(lab, "long", "sleep 0.2; echo acc=1"))
    found = keys(lab)
    equal(sorted(found), ["acc", "system/cpu_seconds", "system/io_read_mb",
                          "system/io_write_mb", "system/memory_peak_mb",
                          "system/wall_seconds"])
    assert 0.2 <= found["system/wall_seconds"]["value"] < 60
    assert 0 < found["system/memory_peak_mb"]["value"] < 100
    # Tables tell it in plain units instead.
    for verb in ("show", "runs", "trials"):
        assert "system/" not in lab.winnow(verb, "last").out, verb
    for verb in ("runs", "trials"):  # unless it is named
        line = lab.winnow(verb, "last", "--columns", "acc,system/memory_peak_mb").out.split()
        equal(line[:2], ["acc", "system/memory_peak_mb"], verb)
    assert "MiB" in lab.winnow("trials").out
    assert "MiB" in lab.winnow("show", "last/0").out
    trial = lab.json("trials")[0]
    assert trial["cpu_ms"] >= 0 and trial["memory_bytes"] > 0, trial
    lab.winnow("run", sweep(lab, "off", "sleep 0.2; echo acc=1"), "--sample", "off")
    equal(list(keys(lab)), ["acc"])


def cheapest_trial(lab):
    """Also of programs too short to be measured otherwise, and that report nothing."""
    lab.winnow("run", sweep(lab, "cheap", "head -c {x}0000000 /dev/zero | tail -n 1 >/dev/null",
                            "system/memory_peak_mb", 3))
    equal(lab.json("best")["number"], 0)
    # A metric that is wrong is not hidden by those nobody reported.
    lab.winnow("run", sweep(lab, "wrong", "sleep 0.2; echo loss=1", "los"), status=1)
    text = lab.json("show")["cause"]
    assert "it reported 'loss'" in text and "system/" not in text, text


SMI = """#!/bin/sh
echo $$ >>{folder}/smi.pid
case $1 in --query-gpu=*)
    echo "0, GPU-aaaa, 10, 100, 1000, 50, Default"
    echo "1, GPU-bbbb, 90, 500, 1000, [N/A], Default"
esac
"""


def while_it_runs(lab):
    tool = lab.write("bin/nvidia-smi", SMI.format(folder=lab.folder))
    os.chmod(tool, os.stat(tool).st_mode | stat.S_IXUSR)
    lab.env["PATH"] = lab.path("bin") + ":" + os.environ["PATH"]
    # The second device of the machine is the first that the trial sees.
    lab.env["CUDA_VISIBLE_DEVICES"] = "GPU-bbbb"
    run = lab.start("run", sweep(lab, "busy", BUSY, more="run: {resources: {gpus: 1}}"),
                    "--sample", "100ms")
    wanted = {"system/cpu_percent", "system/memory_mb", "system/cpu_utilization_percentage",
              "system/system_memory_usage_percentage",
              "system/gpu_0_utilization_percentage", "system/gpu_0_memory_usage_percentage"}

    def seen():
        result = lab.winnow("metrics", "last/0", "-o", "json", status=None)
        return result.status == 0 and wanted <= set(keys(lab))

    wait_for("its usage", seen)
    found = keys(lab)
    equal(found["system/gpu_0_utilization_percentage"]["value"], 90)
    equal(found["system/gpu_0_memory_usage_percentage"]["value"], 50)
    assert found["system/cpu_percent"]["max"] > 0
    assert "system/gpu_0_power_usage_watts" not in found
    lab.write("enough", "")
    equal(run.wait(), 0)
    wait_for("the tool to end", lambda: not any(map(process_alive, lab.lines("smi.pid"))))


def wrong_options(lab):
    for text in ("1ms", "often", "10"):
        lab.fails("run", "x.yaml", "--sample", text, says=("--sample", text))


main(whole_run, cheapest_trial, while_it_runs, wrong_options)
