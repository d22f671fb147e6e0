# SPDX-License-Identifier: Apache-2.0
"""How a winnow is started whose system calls fail (preload.c)."""

import contextlib
import os
import signal

from lab import process_alive, wait_for
from small_disk import SmallDisk


def faulty_env(lab, **more):
    old = os.environ.get("ASAN_OPTIONS", "")
    return {"LD_PRELOAD": os.environ["WINNOW_FAULT_PRELOAD"],
            "ASAN_OPTIONS": f"{old}:verify_asan_link_order=0",
            "WINNOW_FAULT_UNDER": lab.home, **more}


class Hold:
    """Stops a process of winnow before its n-th such call on a path that starts with `under`."""

    def __init__(self, lab, call, under, n=1):
        self.released = lab.path(f"release-{call}-{n}")
        self.env = faulty_env(lab, WINNOW_FAULT=f"{call}:{n}:hold", WINNOW_FAULT_UNDER=under,
                              WINNOW_FAULT_UNTIL=self.released)

    def pid(self):
        """Of the process that is held; None: none has made the call yet."""
        with contextlib.suppress(FileNotFoundError):
            return int(os.readlink(self.released + ".held"))

    def wait(self):
        return wait_for("the held call", self.pid)

    def release(self):
        open(self.released, "w").close()

    def kill(self):
        """The call is never made, and later processes are not held."""
        pid = self.wait()
        os.kill(pid, signal.SIGKILL)
        wait_for("the held process to end", lambda: not process_alive(pid))
        self.release()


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
