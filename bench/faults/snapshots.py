#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Compares an uninterrupted training with and without `run.checkpoint`. Needs PyTorch."""
import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TRAIN = """import sys, torch
torch.manual_seed(0)
layers = [torch.nn.Linear(2048, 2048) for _ in range(8)]
model = torch.nn.Sequential(*(part for layer in layers for part in (layer, torch.nn.Tanh())))
optimizer = torch.optim.SGD(model.parameters(), float(sys.argv[1]), momentum=0.9)
x = torch.randn(128, 2048)
for epoch in range(1, 4):
    for _ in range(4):
        optimizer.zero_grad()
        loss = (model(x) - x).square().mean()
        loss.backward()
        optimizer.step()
    print(f"epoch={epoch} loss={loss.item()}")
    torch.save([model.state_dict(), optimizer.state_dict()], "last.pt")
"""


def written_mib() -> float:
    """By the whole machine, because the coordinator is no child of this process."""
    counters = dict(line.split() for line in Path("/proc/vmstat").read_text().splitlines())
    return int(counters["nr_dirtied"]) * os.sysconf("SC_PAGE_SIZE") / 2**20


def measure(winnow: str, checkpoint: str) -> tuple[float, float]:
    """The seconds of the whole command, and the MiB that it and its trial wrote."""
    with tempfile.TemporaryDirectory(dir=".") as top:
        Path(top, "train.py").write_text(TRAIN)
        Path(top, "sweep.yaml").write_text(json.dumps({
            "sweep": 1, "name": "s", "command": [sys.executable, "train.py", "{lr}"],
            "objective": {"metric": "loss"}, "space": {"lr": {"choice": [0.1]}},
            "search": {"sampler": "grid"}, "keep_files": True,
            "run": {"checkpoint": checkpoint, "resources": {"cpus": 1}}}))
        os.sync()
        start, before = time.monotonic(), written_mib()
        subprocess.run([winnow, "run", "sweep.yaml", "--http", "none", "-q"], cwd=top, check=True,
                       stdout=subprocess.DEVNULL)
        return time.monotonic() - start, written_mib() - before


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", type=lambda path: str(Path(path).resolve()))
    parser.add_argument("--rounds", type=int, default=5)
    args = parser.parse_args()
    runs: dict[str, list[tuple[float, float]]] = {"none": [], "auto": []}
    for number in range(args.rounds):
        for kind in sorted(runs, reverse=number % 2 == 1):
            runs[kind].append(measure(args.winnow, kind))
    for kind, results in runs.items():
        seconds, mib = zip(*results)
        print(f"{kind}: {statistics.median(seconds):.2f} s ({min(seconds):.2f} to "
              f"{max(seconds):.2f}), {statistics.median(mib):.0f} MiB written")
    ratios = [auto[0] / none[0] for none, auto in zip(runs["none"], runs["auto"])]
    print(f"median ratio of times: {statistics.median(ratios):.3f}")


if __name__ == "__main__":
    main()
