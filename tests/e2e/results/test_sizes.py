# SPDX-License-Identifier: Apache-2.0
"""The disk use of sweeps in `ls` and `rm --dry-run`."""

import pathlib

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


main(counts_each_file_once, leaves_out_refused_files)
