# SPDX-License-Identifier: Apache-2.0
"""A minimal build backend for a package with one module."""

import zipfile

NAME = "digitkit-1.0"
FILES = {
    "METADATA": "Metadata-Version: 2.1\nName: digitkit\nVersion: 1.0\n",
    "WHEEL": "Wheel-Version: 1.0\nGenerator: build\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    "RECORD": "",
}


def build_wheel(folder, config_settings=None, metadata_directory=None):
    wheel = f"{NAME}-py3-none-any.whl"
    with zipfile.ZipFile(f"{folder}/{wheel}", "w") as archive:
        archive.write("digitkit.py")
        for name, text in FILES.items():
            archive.writestr(f"{NAME}.dist-info/{name}", text)
    return wheel
