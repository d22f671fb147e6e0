#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the metric parser in lines per second, alternating between builds; see README.md.

usage: bench/metrics/lines.py BUILD_DIR... [--seconds S] [--rounds N]

The last build is compared with the first.
"""
import argparse
import os
import re
import statistics
import subprocess
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
CASES = {
    "`epoch=N loss=…`": "epoch=%d loss=0.25%d",
    "`Epoch N/99, Train Loss: …, Val Loss: …`":
        "Epoch %d/99, Train Loss: 0.4%d, Val Loss: 0.5, Val Acc: 0.75",
    "a JSON object": '{"step": %d, "loss": 0.5%d, "accuracy": 0.75}',
    "a log without metrics":
        "2026-01-01 12:33:44,123 INFO worker[%d] batch %d of 4567 in 0.123 s, all is well",
    "prose": "    layer %d of the model was restored from its checkpoint, as number %d",
}
LIBRARIES = ["metrics/libmetrics.a", "core/libcore.a", "base/libbase.a",
             "metrics/libtensorboard_gen.a"]


def source_of(build: str) -> str:
    with open(os.path.join(build, "CMakeCache.txt"), encoding="utf-8") as cache:
        found = re.search(r"^CMAKE_HOME_DIRECTORY:INTERNAL=(.*)$", cache.read(), re.MULTILINE)
    assert found, f"{build} is no build folder"
    return found[1]


def compile_for(build: str, program: str) -> None:
    libraries = [os.path.join(build, name) for name in LIBRARIES]
    subprocess.run(["cc", "-std=gnu23", "-O2", "-I", source_of(build), "-o", program,
                    os.path.join(HERE, "lines.c"), *libraries, "-ljansson", "-lyaml",
                    "-lpcre2-8", "-lprotobuf-c", "-lm"], check=True)


def lines_per_second(program: str, line: str, seconds: float) -> float:
    text = "".join(line % (n, n) + "\n" for n in range(1000))
    return float(subprocess.check_output([program, str(seconds)], input=text.encode()))


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("builds", nargs="+", metavar="BUILD_DIR")
    parser.add_argument("--seconds", type=float, default=0.5, help="duration of each measurement")
    parser.add_argument("--rounds", type=int, default=7, help="the median round is shown")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as place:
        programs = [os.path.join(place, str(i)) for i in range(len(args.builds))]
        for build, program in zip(args.builds, programs):
            compile_for(build, program)
        print("| lines | " + " | ".join(args.builds) + " | last / first |")
        print("| --- " * (len(programs) + 2) + "|")
        for name, line in CASES.items():
            found: list[list[float]] = [[] for _ in programs]
            for turn in range(args.rounds):
                for i, program in list(enumerate(programs))[::1 if turn % 2 else -1]:
                    found[i].append(lines_per_second(program, line, args.seconds))
            medians = [statistics.median(values) for values in found]
            print(f"| {name} | " + " | ".join(f"{median:,.0f}" for median in medians)
                  + f" | {medians[-1] / medians[0]:.2f} |", flush=True)


main()
