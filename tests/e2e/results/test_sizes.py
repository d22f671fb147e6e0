# SPDX-License-Identifier: Apache-2.0
"""The disk use of sweeps in `ls`, `rm --dry-run` and `gc`."""

import os
import pathlib
import subprocess

from lab import equal, grid, main

MIB = 1024 * 1024
# All trials have the same `data`, and those of a sweep the same `own`.
SCRIPT = ("head -c 1048576 /dev/zero >$WINNOW_ARTIFACTS/data; "
          "yes NAME | head -c 2097152 >$WINNOW_ARTIFACTS/own; "
          "yes | head -c 524280; echo value=1")


def counts_each_file_once(lab):
    for name in "a", "b":
        text = grid(name, 1, 2, SCRIPT.replace("NAME", name))
        lab.winnow("run", lab.write("s.yaml", text), "-q", "--http", "none")
    equal([sweep["size"] for sweep in lab.json("ls", "--size")], [4 * MIB] * 2)
    equal(lab.winnow("ls", "--columns", "size").out.split(), ["size", "4MiB", "4MiB"])
    plain, measured = (lab.winnow("ls", "-o", "csv", *more).out.splitlines()[0]
                       for more in ([], ["--size"]))
    equal(measured, plain + ",size")
    equal(lab.winnow("rm", "a", "--dry-run").out.splitlines()[-1],
          "would free 3MiB of artifacts and logs; another 1MiB stays, because other runs or "
          "models have the same files")
    equal(lab.winnow("rm", "a", "b", "--dry-run").out.splitlines()[-1],
          "would free 7MiB of artifacts and logs")


def leaves_out_refused_files(lab):
    lab.winnow("run", lab.write("s.yaml", grid("a", 1, 2, SCRIPT)), "-q", "--http", "none",
               "--artifact-quota", "1500KiB")
    stored = sum(path.stat().st_size for path in pathlib.Path(lab.home).glob("artifacts/??/*")
                 if not path.suffix)
    assert stored < 3 * MIB, stored
    equal(lab.json("ls", "--size")[0]["size"], stored + MIB)


def failing_sweep(lab, checkpoint, more=""):
    """Each of its two trials saves 2 MiB, waits for a snapshot, and fails."""
    script = ("d=$WINNOW_CHECKPOINT_DIR; head -c 2097152 /dev/urandom >$d/model.pt; "
              "until [ $(stat -c %h $d/model.pt) -gt 1 ]; do sleep 0.1; done; exit 1")
    text = grid(checkpoint, 1, 2, script, more).replace("grace: 1s", f"checkpoint: {checkpoint}")
    lab.winnow("run", lab.write("s.yaml", text), "-q", "--http", "none", status=None)
    return sorted(pathlib.Path(lab.home).glob(
        "checkpoints/*" if checkpoint == "auto" else "agent/checkpoints/*"))


def du(directory):
    out = subprocess.check_output(["du", "-cB1", "-s", *directory.iterdir()], text=True)
    return int(out.split()[-2])


def counts_checkpoints(lab):
    [local], [shared] = failing_sweep(lab, "local"), failing_sweep(lab, "auto")
    data = pathlib.Path(lab.write("data/rows", "x" * MIB))
    (shared / "0.files/linked").symlink_to(data.parent)
    expected = [du(shared), du(local)]
    assert all(4 * MIB <= size < 5 * MIB for size in expected), expected
    os.link(data, shared / "0.files/rows")  # as in a working copy

    def listed(*more):
        return [sweep["checkpoint_size"] for sweep in lab.json("ls", "--size", *more)]

    equal(listed(), expected)
    assert lab.winnow("ls", "--size", "-o", "csv").out.split()[0].endswith(",size,checkpoint_size")
    assert "checkpoints" in lab.winnow("ls").out
    assert "would free 8" in lab.winnow("rm", "auto", "local", "--dry-run").out.splitlines()[-1]
    _, endpoint = lab.coordinator()
    equal(listed("--connect", endpoint), expected)
    assert "would leave 4" in lab.winnow("rm", "auto", "--dry-run", "--connect", endpoint).out
    equal(lab.json("gc")["kept_checkpoint_bytes"], sum(expected))
    assert f"of local; winnow rm {local.name[:8]} deletes" in lab.winnow("gc").out

    lab.winnow("rm", "local")
    lab.winnow("rm", "auto", "--connect", endpoint)
    assert f"{shared.name} unless another home uses it" in lab.winnow("gc").out
    equal(lab.json("gc")["kept_checkpoint_bytes"], expected[0])


def counts_checkpoints_of_cells(lab):
    cells = failing_sweep(lab, "auto", "matrix: {m: [1, 2]}\n")
    equal(len(cells), 2)
    assert "would free 8" in lab.winnow("rm", "auto", "--dry-run").out.splitlines()[-1]


main(counts_each_file_once, leaves_out_refused_files, counts_checkpoints,
     counts_checkpoints_of_cells)
