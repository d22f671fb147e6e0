# SPDX-License-Identifier: Apache-2.0
"""How a winnow is started whose system calls fail (preload.c)."""

import contextlib
import os

from small_disk import SmallDisk


def faulty_env(lab, **more):
    old = os.environ.get("ASAN_OPTIONS", "")
    return {"LD_PRELOAD": os.environ["WINNOW_FAULT_PRELOAD"],
            "ASAN_OPTIONS": f"{old}:verify_asan_link_order=0",
            "WINNOW_FAULT_UNDER": lab.home, **more}


# What a message about a full disk contains.
FULL = "the disk is full or over quota|No space left on device|Disk quota exceeded"


class HomeDisk(SmallDisk):
    """Puts the lab's home on a small disk, which can also act as a quota."""

    def __init__(self, lab, size):
        super().__init__(lab.path("small"), size)
        lab.home = lab.env["WINNOW_HOME"] = lab.path("small", "home")
        self.quota = lab.path("quota")
        lab.env.update(faulty_env(lab, WINNOW_FAULT_QUOTA=self.quota))

    def fill(self, error="ENOSPC"):
        if error == "EDQUOT":
            open(self.quota, "w").close()
        super().fill()

    def make_space(self):
        super().make_space()
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.quota)
