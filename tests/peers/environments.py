# SPDX-License-Identifier: Apache-2.0
"""The conda-forge environments of the parts. Each is created in one step and never changed, so
that the packages of one part cannot downgrade those of another.

    environments.py install   installs the locked environment, and prints its directory
    environments.py lock      rewrites packages.lock from the packages in parts.py
"""
import fcntl
import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import parts

LOCK = Path(__file__).with_name("packages.lock")
LOCK_HEADER = "# For linux-64. To regenerate: python3 tests/peers/environments.py lock"


def create(prefix, *arguments):
    if not shutil.which("micromamba"):
        sys.exit("peers.sh: micromamba is not on PATH; install it, or set WINNOW_PEERS_ENV")
    done = subprocess.run(["micromamba", "create", "-y", "-q", "-p", prefix, "--override-channels",
                           "-c", "conda-forge", *arguments], stdout=subprocess.PIPE, text=True)
    if done.returncode:
        sys.exit(f"{done.stdout}peers.sh: micromamba could not create '{prefix}'")
    return done.stdout


def requested_packages(name):
    packages = {package for part in parts.PARTS.values() if part.environment == name
                for package in part.packages.split()}
    return ["python" + parts.PYTHON_VERSIONS.get(name, "=3.12"), *sorted(packages)]


def lock_header():
    return [LOCK_HEADER, "# Solved from: " + " ".join(requested_packages(parts.LOCKED))]


def write_lock():
    with tempfile.TemporaryDirectory() as directory:
        plan = create(f"{directory}/env", "--dry-run", "--json", *requested_packages(parts.LOCKED))
    pins = sorted("{name}={version}={build}".format(**package)
                  for package in json.loads(plan)["actions"]["LINK"])
    LOCK.write_text("\n".join(lock_header() + pins) + "\n")


def read_lock():
    lines = LOCK.read_text().splitlines()
    if lines[:2] != lock_header():
        sys.exit(f"peers.sh: {LOCK.name} does not match parts.py; "
                 "run python3 tests/peers/environments.py lock")
    return lines[2:]


def install(name):
    """Returns the environment's directory."""
    packages = read_lock() if name == parts.LOCKED else requested_packages(name)
    digest = hashlib.sha256(" ".join(packages).encode()).hexdigest()[:12]
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "winnow-peers")
    cache.mkdir(parents=True, exist_ok=True)
    prefix = cache / f"{name}-{digest}"
    complete = prefix / "winnow-complete"
    with open(cache / "install.lock", "w") as mutex:
        fcntl.flock(mutex, fcntl.LOCK_EX)
        if name == "newest" or not complete.exists():
            print(f"== installing {prefix}", file=sys.stderr)
            shutil.rmtree(prefix, ignore_errors=True)
            create(prefix, *packages)
            complete.touch()
    return prefix


if __name__ == "__main__":
    if sys.argv[1:] == ["install"]:
        print(install(parts.LOCKED))
    elif sys.argv[1:] == ["lock"]:
        write_lock()
    else:
        sys.exit(__doc__)
