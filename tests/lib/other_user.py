# SPDX-License-Identifier: Apache-2.0
"""Another Unix account in a test. Needs root."""

import os
import shutil
import subprocess

import lab as lab_module
from lab import TIMEOUT_S, equal, grid

ADA, EVE = 65534, 65533  # need no entry in the list of users
BELONGS = "belongs to user "


class User:
    """Runs winnow as somebody else, from a folder of his own."""

    def __init__(self, lab, uid):
        self.uid, self.folder = uid, lab.path(f"user-{uid}")
        os.chmod(lab.folder, 0o711)
        os.mkdir(self.folder)
        for name in ("winnow", "winnow-trial"):  # the build may lie where only root can look
            shutil.copy(os.path.join(os.path.dirname(lab_module.WINNOW), name), self.folder)
        self.write("s.yaml", grid(f"of-{uid}", 1, 1))
        self.env = {**lab.env, "HOME": self.folder, "TMPDIR": self.folder,
                    "WINNOW_HOME": self.path("home"), "XDG_CACHE_HOME": self.path("cache")}
        os.chown(self.folder, uid, uid)

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text):
        with open(self.path(name), "w") as f:
            f.write(text)
        os.chown(self.path(name), self.uid, self.uid)
        return self.path(name)

    def start(self, *args):
        return subprocess.Popen([self.path("winnow"), *args], env=self.env, cwd=self.folder,
                                user=self.uid, group=self.uid, extra_groups=[], text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE)

    def run(self, *args, status=0):
        process = self.start(*args)
        out, err = process.communicate(timeout=TIMEOUT_S)
        assert process.returncode == status, f"{args}: {process.returncode}\n{out}\n{err}"
        return out, err

    def refused(self, *args):
        out, err = self.run(*args, status=1)
        assert BELONGS in err and "winnow keygen" in err, f"{args}: {err}"
        equal(out, "")
