# SPDX-License-Identifier: Apache-2.0
"""packaging/build_wheel.py assembles a wheel that pip installs, and refuses a program that would
not run on manylinux2014. A tiny program with one library stands in for the portable build, which
tests/e2e/packaging/bare_root.sh tests."""

import base64
import csv
import email
import glob
import hashlib
import importlib.util
import os
import platform
import re
import shutil
import subprocess
import sys
import zipfile

from lab import equal, main, repo

with open(repo("CMakeLists.txt")) as cmake:
    VERSION = re.search(r"project\(winnow VERSION (\S+)", cmake.read())[1]
MACHINE = platform.machine()
TREE = f"winnow-{VERSION}-linux-{MACHINE}"
TAGS = [f"manylinux_2_17_{MACHINE}", f"manylinux2014_{MACHINE}"]
WHEEL = f"winnow-{VERSION}-py3-none-{'.'.join(TAGS)}.whl"
RPATH = "$ORIGIN/lib:$ORIGIN/../share/winnow/lib"
PAGE_FILES = ("page.html.gz", "app.js.gz", "plots.js.gz", "style.css.gz")
# Without the start files, which need a recent glibc.
PROGRAM = f"""#define _GNU_SOURCE
#include <unistd.h>
int answer(void);
const char page[] = "{' '.join(f'<{name}>' for name in PAGE_FILES)}";
void _start(void) {{ _exit(answer() + MORE); }}
"""


def link_program(lab, rpath=RPATH, more="0"):
    subprocess.run(["cc", "-nostartfiles", f"-DMORE={more}", lab.write("main.c", PROGRAM),
                    "-o", lab.path(TREE, "winnow"), "-L", lab.path(TREE, "lib"), "-lanswer",
                    f"-Wl,--disable-new-dtags,-rpath,{rpath}"], check=True)


def portable_build(lab):
    lab.write(f"{TREE}/lib/LICENCES", "answer 1: MIT\n")
    lab.write(f"{TREE}/lib/licences/answer/COPYING", "the licence\n")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", lab.path(TREE, "lib", "libanswer.so"),
                    lab.write("answer.c", "int answer(void) { return 42; }\n")], check=True)
    link_program(lab)
    shutil.copy(lab.path(TREE, "winnow"), lab.path(TREE, "winnow-trial"))
    shutil.copytree(repo("packaging", "pools"), lab.path(TREE, "share", "winnow", "pools"))
    for name in PAGE_FILES:
        lab.write(f"build/web/{name}", f"<{name}>")


def assemble(lab, status=0):
    done = subprocess.run([sys.executable, repo("packaging", "build_wheel.py"), "--no-build",
                           lab.folder], capture_output=True, text=True)
    equal(done.returncode, status, done.stderr)
    equal(os.path.exists(lab.path(WHEEL)), status == 0, "the wheel exists")
    return done.stderr


def pip_install(lab, *options):
    env = dict(lab.env)
    if importlib.util.find_spec("pip") is None:  # Debian's python3-venv has it as a wheel
        env["PYTHONPATH"] = glob.glob("/usr/share/python-wheels/pip-*.whl")[0]
    done = subprocess.run([sys.executable, "-m", "pip", "--isolated", "install", "--no-index",
                           "--no-compile", "--ignore-installed", "--disable-pip-version-check",
                           *options, lab.path(WHEEL)], env=env, capture_output=True, text=True)
    equal(done.returncode, 0, done.stderr)


def check_contents(lab):
    info = f"winnow-{VERSION}.dist-info/"
    with zipfile.ZipFile(lab.path(WHEEL)) as wheel:
        members = {name: wheel.read(name) for name in wheel.namelist()}
    rows = list(csv.reader(members.pop(info + "RECORD").decode().splitlines()))
    equal(rows.pop(), [info + "RECORD", "", ""])
    equal({name: (base64.urlsafe_b64decode(digest.removeprefix("sha256=") + "="), int(size))
           for name, digest, size in rows},
          {name: (hashlib.sha256(data).digest(), len(data)) for name, data in members.items()})
    equal(email.message_from_bytes(members[info + "WHEEL"]).get_all("Tag"),
          [f"py3-none-{tag}" for tag in TAGS])
    metadata = email.message_from_bytes(members[info + "METADATA"])
    equal([metadata[key] for key in ("Name", "Version", "Requires-Python", "Requires-Dist")],
          ["winnow", VERSION, ">=3.9", None])
    equal(members[info + "licenses/answer/COPYING"], b"the licence\n")
    sources = glob.glob("*/**/*.*", root_dir=repo("python"), recursive=True)
    equal({name for name in members if not name.startswith("winnow-")},
          {name for name in sources if "__pycache__" not in name}, "the Python packages")


def check_installation(lab):
    for option in ("--target", "--prefix"):
        place = lab.path(option.strip("-"))
        pip_install(lab, option, place)
        [module] = glob.glob(f"{place}/**/winnow/__init__.py", recursive=True)
        program = subprocess.check_output(
            [sys.executable, "-c", "import winnow._program as p; print(p.program(), end='')"],
            env={**lab.env, "PYTHONPATH": os.path.dirname(os.path.dirname(module))}, text=True)
        assert program.startswith(place), program
        equal(subprocess.run([program]).returncode, 42, "the library's result")
        for other in ("winnow-trial", "../share/winnow/pools/slurm"):
            assert os.access(os.path.join(os.path.dirname(program), other), os.X_OK), other


def check_refusals(lab):
    for change, message in (
            ({"more": "gettid()"}, "bin/winnow needs GLIBC_2.30 of libc.so.6"),
            ({"rpath": "$ORIGIN/lib"}, "bin/winnow needs libanswer.so, which is neither"),
            ({"rpath": RPATH + ":/toolchain/lib"}, "loads libraries from '/toolchain/lib'")):
        link_program(lab, **change)
        errors = assemble(lab, status=1)
        assert message in errors, errors
    link_program(lab)
    for bundle in ("", "a page that the program lacks"):
        lab.write("build/web/app.js.gz", bundle)
        assert "without the web page (app.js.gz)" in assemble(lab, status=1)


def wheel(lab):
    portable_build(lab)
    assemble(lab)
    check_contents(lab)
    check_installation(lab)
    check_refusals(lab)


if sys.version_info < (3, 11):
    print("skipped: the wheel is built with Python 3.11 or newer")
else:
    main(wheel)
