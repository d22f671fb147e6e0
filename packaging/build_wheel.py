#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds a manylinux2014 wheel with the portable program and the Python packages.

The executables are installed as the wheel's scripts, so `winnow` starts without Python. Their
libraries and the pool programs go to share/winnow, which installers put next to bin/ in every
scheme. (`pip install --target` would drop a directory named lib.)
"""
from __future__ import annotations

import argparse
import base64
import csv
import hashlib
import io
import os
import re
import shutil
import stat
import subprocess
import sys
import tomllib
import zipfile
from pathlib import Path
from typing import NamedTuple

import manylinux

SOURCE = Path(__file__).resolve().parent.parent
# The kinds of files that client/CMakeLists.txt embeds in the program.
PYTHON_SUFFIXES = (".py", ".yaml", ".typed")
PAGE_FILES = ("page.html.gz", "app.js.gz", "plots.js.gz", "style.css.gz")


class Member(NamedTuple):
    content: bytes
    executable: bool = False


def read_member(file: Path) -> Member:
    return Member(file.read_bytes(), bool(file.stat().st_mode & stat.S_IXUSR))


def files_below(directory: Path) -> dict[str, Path]:
    files = {file.relative_to(directory).as_posix(): file
             for file in sorted(directory.rglob("*")) if file.is_file()}
    if not files:
        sys.exit(f"'{directory}' is missing or empty: run packaging/portable.sh")
    return files


def project_version() -> str:
    cmake = (SOURCE / "CMakeLists.txt").read_text(encoding="utf-8")
    return str(re.findall(r"project\(winnow VERSION ([0-9.]+)", cmake)[0])


def metadata(version: str) -> str:
    project = tomllib.loads((SOURCE / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    readme = (SOURCE / str(project["readme"])).read_text(encoding="utf-8")
    return (f"Metadata-Version: 2.1\nName: {project['name']}\nVersion: {version}\n"
            f"Summary: {project['description']}\nLicense: {project['license']['text']}\n"
            f"Requires-Python: {project['requires-python']}\n"
            f"Description-Content-Type: text/markdown\n\n{readme}")


def program_files(tree: Path) -> dict[str, Path]:
    """The files of the portable archive that the wheel needs, by their path below the prefix."""
    files = {f"bin/{name}": tree / name for name in ("winnow", "winnow-trial")}
    for target, source in (("lib", "lib"), ("pools", "share/winnow/pools")):
        for name, file in files_below(tree / source).items():
            if not name.startswith("licences/"):
                files[f"share/winnow/{target}/{name}"] = file
    return files


def check_page(program: Path, bundles: Path) -> None:
    content = program.read_bytes()
    for name in PAGE_FILES:
        bundle = (bundles / name).read_bytes()
        if not bundle or bundle not in content:
            sys.exit(f"'{program}' was built without the web page ({name}): check that npm "
                     "is installed and can reach its registry, then build again")


def wheel_members(tree: Path, files: dict[str, Path], version: str) -> dict[str, Member]:
    members = {name: Member(file.read_bytes())
               for name, file in files_below(SOURCE / "python").items()
               if file.suffix in PYTHON_SUFFIXES}
    for place, file in files.items():
        name = f"scripts/{file.name}" if place.startswith("bin/") else f"data/{place}"
        members[f"winnow-{version}.data/{name}"] = read_member(file)
    info = f"winnow-{version}.dist-info"
    members[f"{info}/licenses/LICENSE"] = Member((SOURCE / "LICENSE").read_bytes())
    for name, file in files_below(tree / "lib" / "licences").items():
        members[f"{info}/licenses/{name}"] = Member(file.read_bytes())
    members[f"{info}/METADATA"] = Member(metadata(version).encode())
    tags = "".join(f"Tag: py3-none-{tag}\n" for tag in manylinux.TAGS)
    members[f"{info}/WHEEL"] = Member(
        f"Wheel-Version: 1.0\nGenerator: winnow\nRoot-Is-Purelib: false\n{tags}".encode())
    members[f"{info}/RECORD"] = record(members, f"{info}/RECORD")
    return members


def record(members: dict[str, Member], own_name: str) -> Member:
    text = io.StringIO()
    rows = csv.writer(text, lineterminator="\n")
    for name, member in members.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(member.content).digest())
        rows.writerow([name, "sha256=" + digest.decode().rstrip("="), len(member.content)])
    rows.writerow([own_name, "", ""])
    return Member(text.getvalue().encode())


def write_wheel(wheel: Path, members: dict[str, Member]) -> None:
    partial = wheel.with_suffix(".part")
    with zipfile.ZipFile(partial, "w") as archive:
        for name, member in members.items():
            entry = zipfile.ZipInfo(name)  # with a fixed date, so that builds are reproducible
            entry.external_attr = (stat.S_IFREG | (0o755 if member.executable else 0o644)) << 16
            archive.writestr(entry, member.content, zipfile.ZIP_DEFLATED)
    os.replace(partial, wheel)


def assemble(folder: Path) -> Path:
    version = project_version()
    tree = folder / f"winnow-{version}-linux-{manylinux.MACHINE}"
    wheel = folder / f"winnow-{version}-py3-none-{'.'.join(manylinux.TAGS)}.whl"
    wheel.unlink(missing_ok=True)  # an earlier one must not be taken for the result
    files = program_files(tree)
    check_page(files["bin/winnow"], folder / "build" / "web")
    violations = manylinux.violations(files)
    if violations:
        sys.exit("the program does not conform to manylinux2014:\n  " + "\n  ".join(violations))
    write_wheel(wheel, wheel_members(tree, files, version))
    return wheel


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folder", nargs="?", type=Path, default=SOURCE / "build-portable",
                        metavar="DIRECTORY",
                        help="for the toolchain, the build and the wheel (default: build-portable)")
    parser.add_argument("--no-build", action="store_true",
                        help="use the program that packaging/portable.sh has built there")
    args = parser.parse_args()
    folder = args.folder.resolve()
    if manylinux.MACHINE not in manylinux.ELF_MACHINES:
        sys.exit(f"cannot build a wheel on {manylinux.MACHINE}: "
                 f"use {' or '.join(manylinux.ELF_MACHINES)}")
    if shutil.which("readelf") is None:
        sys.exit("readelf is missing: install binutils")
    if not args.no_build:
        if shutil.which("npm") is None:
            sys.exit("npm is missing: install it, because the wheel must contain the web page")
        if subprocess.run([SOURCE / "packaging" / "portable.sh", folder], check=False).returncode:
            sys.exit("packaging/portable.sh failed")
    print(assemble(folder))


if __name__ == "__main__":
    main()
