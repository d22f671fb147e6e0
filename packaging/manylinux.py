# SPDX-License-Identifier: Apache-2.0
"""Checks ELF files against the manylinux2014 policy (PEP 599)."""
from __future__ import annotations

import os
import platform
import posixpath
import re
import subprocess
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

MACHINE = platform.machine()
# The supported architectures, and their names in readelf's output.
ELF_MACHINES = {"x86_64": "X86-64", "aarch64": "AArch64"}
TAGS = (f"manylinux_2_17_{MACHINE}", f"manylinux2014_{MACHINE}")
SYSTEM_LIBRARIES = frozenset("""
    ld-linux-x86-64.so.2 libc.so.6 libm.so.6 libdl.so.2 librt.so.1 libnsl.so.1 libutil.so.1
    libpthread.so.0 libresolv.so.2 libgcc_s.so.1 libstdc++.so.6 libX11.so.6 libXext.so.6
    libXrender.so.1 libICE.so.6 libSM.so.6 libGL.so.1 libgobject-2.0.so.0 libgthread-2.0.so.0
    libglib-2.0.so.0 ld-linux-aarch64.so.1""".split())
NEWEST_VERSIONS = {"GLIBC": (2, 17), "CXXABI": (1, 3, 7), "GLIBCXX": (3, 4, 19), "GCC": (4, 8, 0)}


def is_elf(file: Path) -> bool:
    with file.open("rb") as stream:
        return stream.read(4) == b"\x7fELF"


def is_allowed(version: str) -> bool:
    """Whether every manylinux2014 system has this symbol version, such as GLIBC_2.14."""
    parts = re.fullmatch(r"([A-Z]+)_(\d+(?:\.\d+)*)", version)
    if parts is None or parts[1] not in NEWEST_VERSIONS:
        return version == "CXXABI_TM_1"
    return tuple(map(int, parts[2].split("."))) <= NEWEST_VERSIONS[parts[1]]


def needed_versions(report: str) -> Iterator[tuple[str, str]]:
    """Yields the library and the name of each symbol version that readelf lists as needed."""
    library = ""
    for kind, name in re.findall(r"(File|Name): (\S+)", report.partition("Version needs")[2]):
        if kind == "File":
            library = name
        else:
            yield library, name


def file_violations(place: str, file: Path, places: Collection[str]) -> Iterator[str]:
    report = subprocess.run(["readelf", "-hdVW", file], env={**os.environ, "LC_ALL": "C"},
                            stdout=subprocess.PIPE, text=True, check=True).stdout
    if not re.search(f"Machine:.*{ELF_MACHINES[MACHINE]}", report):
        yield f"is not built for {MACHINE}"
    directories = []
    for entries in re.findall(r"\((?:RPATH|RUNPATH)\).*\[(.*)\]", report):
        for entry in entries.split(":"):
            if not entry.startswith("$ORIGIN"):
                yield f"loads libraries from '{entry}', outside the wheel"
            directories.append(entry.replace("$ORIGIN", posixpath.dirname(place)))
    bundled = set()
    for library in re.findall(r"\(NEEDED\).*\[(.*)\]", report):
        if any(posixpath.normpath(f"{found}/{library}") in places for found in directories):
            bundled.add(library)
        elif library not in SYSTEM_LIBRARIES:
            yield f"needs {library}, which is neither in its RPATH nor part of manylinux2014"
    for library, version in needed_versions(report):
        if library in SYSTEM_LIBRARIES - bundled and not is_allowed(version):
            yield f"needs {version} of {library}, which manylinux2014 does not have"


def violations(files: Mapping[str, Path]) -> list[str]:
    """Returns a line for each violation. The keys are the files' paths once installed."""
    return [f"{place} {violation}" for place, file in sorted(files.items()) if is_elf(file)
            for violation in file_violations(place, file, files)]
