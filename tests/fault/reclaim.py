# SPDX-License-Identifier: Apache-2.0
"""`rm` and `gc` return a sweep's space, also on a full disk and after a kill."""

import os
import shutil
import sys
import time
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
import small_disk  # noqa: E402
from lab import equal, grid, main, repo  # noqa: E402

POINT_BYTES = 20  # at least, in the database or the journal


def run(lab, name, steps):
    """Each step has ten points."""
    metrics = " ".join(f"m{i}=0.{i}1" for i in range(9))
    lab.write(f"{name}.sh", f"seq {steps} | sed 's/.*/step=& value=0.&1 {metrics}/'")
    lab.winnow("run", lab.write("s.yaml", grid(name, 1, 1, f"sh {name}.sh")), "--http", "none")


def database_bytes(lab):
    files = [*Path(lab.home).glob("store.db*"), *Path(lab.home).glob("journal/s*")]
    return sum(path.stat().st_blocks * 512 for path in files)


def check_removal(lab, remove, kept_steps, is_shared=False):
    disk = small_disk.SmallDisk(lab.path("small"), "200M")
    lab.home = lab.env["WINNOW_HOME"] = lab.path("small", "home")
    lab.env["WINNOW_HOME_LEASE"] = "2s"
    run(lab, "old", 50000)
    run(lab, "kept", kept_steps)
    if is_shared:
        lab.winnow("move-home")
    before, curve = database_bytes(lab), lab.json("metrics", "kept/0", "value")
    remove(lab, disk)
    assert database_bytes(lab) < before - 500000 * POINT_BYTES, (before, database_bytes(lab))
    equal(len(os.listdir(f"{lab.home}/logs")), 1)
    run(lab, "new", 5000)
    equal([sweep["name"] for sweep in lab.json("ls")], ["new", "kept"])
    equal(lab.json("metrics", "kept/0", "value"), curve)
    lab.winnow("backup", lab.path("verified"))


def on_a_full_disk(lab, disk):
    disk.fill()
    assert "shrink" not in lab.winnow("rm", "old").err
    disk.make_space()


def with_kills(lab, _):
    for delay in 0.01, 0.03, 0.1, 0.2:
        command = lab.start(*(["rm", "old"] if len(lab.json("ls")) == 2 else ["gc"]))
        time.sleep(delay)
        command.kill()
    lab.winnow("rm", "old", status=None)
    lab.winnow("gc")


def beside_a_coordinator(lab, _):
    lab.coordinator()
    equal(lab.winnow("rm", "old").err, "")


def without_room_for_a_snapshot(lab, disk):
    disk.fill()
    assert "of free space" in lab.winnow("rm", "old").err
    disk.make_space()
    equal(lab.winnow("gc").err, "")


def older_home_on_a_full_disk(lab):
    """Neither the cache nor the temporary directory has space for a migrated copy."""
    lab.spoiled = True  # the fixture has no files
    disk = small_disk.SmallDisk(lab.path("small"), "20M")
    for name in "WINNOW_HOME", "TMPDIR", "XDG_CACHE_HOME":
        lab.env[name] = lab.path("small", name)
        os.mkdir(lab.env[name], 0o700)
    lab.home = lab.env["WINNOW_HOME"]
    shutil.copy(repo("tests/fixtures/stores/valid/v7-cut.db"), lab.home + "/store.db")
    reserve = Path(lab.home, "reserve")
    reserve.write_bytes(bytes(6 << 20))
    disk.fill()
    equal([sweep["name"] for sweep in lab.json("ls")], ["cut"])
    lab.winnow("gc", "--dry-run")
    equal(reserve.stat().st_size, 6 << 20, "the reserve after reading")
    assert "migrated the home" in lab.winnow("gc").err
    equal(len(lab.json("trials", "cut")), 12)


small_disk.enter()
main(older_home_on_a_full_disk,
     lambda lab: check_removal(lab, on_a_full_disk, 60000),
     lambda lab: check_removal(lab, with_kills, 1000),
     lambda lab: check_removal(lab, beside_a_coordinator, 1000),
     lambda lab: check_removal(lab, on_a_full_disk, 1000, is_shared=True),
     lambda lab: check_removal(lab, with_kills, 1000, is_shared=True),
     lambda lab: check_removal(lab, without_room_for_a_snapshot, 60000, is_shared=True))
