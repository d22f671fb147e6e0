# SPDX-License-Identifier: Apache-2.0
"""`models image` on tiny bases. tests/e2e/packaging/kubernetes.py runs real images."""

import gzip
import hashlib
import io
import json
import os
import platform
import re
import shutil
import struct
import subprocess
import tarfile
import urllib.request

from lab import equal, main, repo

ARCHITECTURE, MACHINE = {"x86_64": ("amd64", 62), "aarch64": ("arm64", 183)}[platform.machine()]
DOCKER = "application/vnd.docker."
NAME = '7 "Größe" #x_'
NEEDED, RUNPATH = 1, 29
SITE = "env/lib/python3.11/site-packages/"
TAG = "org.opencontainers.image.ref.name"
GLIBC = ["m.so.6", "dl.so.2", "rt.so.1", "pthread.so.0", "resolv.so.2", "util.so.1"]
SCRIPT = '#!/bin/sh\nread -r header; while IFS=, read -r id x; do echo "$id $((2 * x))"; done\n'
COMMAND = """flavors: {command: {run: ./score, rows: id+csv}}
signature: {inputs: '[{"name": "x", "type": "long"}]'}
"""
PYTHON = "flavors:\n  python_function:\n    loader_module: own.model\n    python_version: 3.12.1\n"


def elf(*entries, version=b""):
    """An ELF file with a dynamic section of (tag, text) entries, and its strings."""
    strings, dynamic = b"\0GLIBC_2.2.5\0%s\0" % version, b""
    for tag, text in entries:
        dynamic += struct.pack("<qQ", tag, len(strings))
        strings += text + b"\0"
    head = struct.pack("<16sHHIQQQIHHHHHH", b"\x7fELF\2\1\1", 3, MACHINE, 1, 0, 0, 64, 0, 64, 0, 0,
                       64, 2, 0)
    sections = [struct.pack("<IIQQQQIIQQ", 0, kind, 0, 0, at, len(data), 1, 0, 0, 0)
                for kind, at, data in [(6, 192, dynamic), (3, 192 + len(dynamic), strings)]]
    return head + b"".join(sections) + dynamic + strings


def libc(minor):
    return elf(version=b"GLIBC_2.%d" % minor)


def system(minor=99):
    """Bytes are a file's content, and a string is the target of a link."""
    return {"bin": "usr/bin", "usr/bin/dash": b"", "usr/bin/sh": "/bin/dash", "lib64": "lib",
            "lib/libc.so.6": libc(minor), "lib/ld-linux-x86-64.so.2": b"",
            "lib/ld-linux-aarch64.so.1": b"",
            **{f"lib/lib{name}": b"" for name in GLIBC}}


def tar(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, content in files.items():
            info = tarfile.TarInfo(name)
            info.mode = 0o755
            if isinstance(content, str):
                info.type, info.linkname, content = tarfile.SYMTYPE, content, b""
            info.size = len(content)
            archive.addfile(info, io.BytesIO(content))
    return out.getvalue()


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def write_base(lab, name, *layers, architecture=ARCHITECTURE):
    """The tag `multi` has two platforms and Docker's media types; `other` is foreign."""
    files = {}

    def blob(value, kind, **more):
        data = value if isinstance(value, bytes) else json.dumps(value).encode()
        files["blobs/" + digest(data).replace(":", "/")] = data
        return {"mediaType": DOCKER + kind, "digest": digest(data), "size": len(data), **more}

    def manifest(cpu):
        plain = [tar(layer) for layer in layers]
        config = {"os": "linux", "architecture": cpu, "config": {"Env": ["PATH=/bin", "A=b=c"]},
                  "rootfs": {"type": "layers", "diff_ids": [digest(data) for data in plain]}}
        stored = [gzip.compress(plain[0], mtime=0), *plain[1:]]
        return {"config": blob(config, "container.image.v1+json"),
                "layers": [blob(data, "image.rootfs.diff.tar.gzip") for data in stored]}

    kind = "distribution.manifest.v2+json"
    platforms = [blob(manifest(cpu), kind, platform={"os": "linux", "architecture": cpu})
                 for cpu in ["s390x", architecture]]
    files["index.json"] = json.dumps({"manifests": [
        blob(manifest("s390x"), kind, annotations={TAG: "other"}),
        blob({"manifests": platforms}, "distribution.manifest.list.v2+json",
             annotations={TAG: "multi"})]}).encode()
    with open(lab.path(name), "wb") as out:
        out.write(tar(files))
    return name + ":multi"


class Image:
    """Reads an archive and verifies all its digests."""

    def __init__(self, lab, *args, env=None):
        result = lab.winnow("models", "image", *args, "-o", "image.tar", env=env)
        self.deployment, self.err = result.out, result.err
        with tarfile.open(lab.path("image.tar")) as archive:
            self.files = {one.name: archive.extractfile(one).read() for one in archive}
        equal(json.loads(self.files["oci-layout"]), {"imageLayoutVersion": "1.0.0"})
        [self.descriptor] = json.loads(self.files["index.json"])["manifests"]
        assert self.descriptor["digest"] in self.err, self.err
        manifest = json.loads(self.blob(self.descriptor))
        self.config = json.loads(self.blob(manifest["config"]))
        self.layers = manifest["layers"]
        equal(self.config["rootfs"]["diff_ids"],
              [digest(gzip.decompress(self.blob(layer))) if layer["mediaType"].endswith("+gzip")
               else digest(self.blob(layer)) for layer in self.layers])

    def blob(self, descriptor):
        data = self.files["blobs/" + descriptor["digest"].replace(":", "/")]
        equal((digest(data), len(data)), (descriptor["digest"], descriptor["size"]))
        return data

    def layer(self, number):
        return tarfile.open(fileobj=io.BytesIO(self.blob(self.layers[number])))


def write_model(lab, script=SCRIPT):
    lab.write("m/MLmodel", COMMAND)
    os.chmod(lab.write("m/score", script), 0o700)


def refused(lab, base, says, *args, status=2):
    lab.fails("models", "image", "./m", "--base", base, "-o", "bad.tar", *args, status=status,
              says=says)
    equal([name for name in os.listdir(lab.folder) if name.startswith("bad.tar")], [])


def write_environment(lab):
    for name in ["own.py", "numpy/x", "pandas/x", "numpy-2.1.dist-info/x", "long" * 50,
                 "scikit_learn-1.4.2.dist-info/x", "x.cpython-310-x86_64-linux-gnu.so"]:
        lab.write(SITE + name, "")
    lab.write(SITE + "__pycache__/by_hash.pyc", "xxxx\1")
    os.chmod(lab.write("env/bin/python3.11", ""), 0o755)
    lab.write("env/share/zoneinfo/UTC", "")
    prefix = os.path.realpath(lab.path("env"))
    os.symlink(prefix + "/bin/python3.11", lab.path("env/bin/python3"))
    os.link(lab.write("env/bin/tool", f"#!{prefix}/bin/python3\npass\n"), lab.path("env/bin/same"))


def check_structure(image):
    equal([layer["mediaType"].removeprefix("application/vnd.oci.image.layer.v1.")
           for layer in image.layers], ["tar+gzip"] + ["tar"] * 4)
    process = image.config["config"]
    assert "A=b=c" in process["Env"] and process["User"] == "65532:65532", process
    assert process["Entrypoint"][0][1:] in image.layer(2).getnames(), process
    assert "opt/winnow/lib/libc.so.6" not in image.layer(2).getnames()
    assert "PYTHONTZPATH=/opt/winnow/env/share/zoneinfo" in process["Env"], process
    assert not re.search("LD_LIBRARY_PATH|SSL_CERT_FILE", str(process)), process
    env = image.layer(3)
    equal(env.getmember("opt/winnow/env/bin/python3").linkname, "/opt/winnow/env/bin/python3.11")
    equal(env.extractfile("opt/winnow/env/bin/same").read(),
          b"#!/opt/winnow/env/bin/python3\npass\n")
    assert {"long" * 50, "by_hash.pyc"} <= {os.path.basename(name) for name in env.getnames()}
    assert re.search(r'^  name: "[a-z][-a-z0-9]{,61}[a-z0-9]"$', image.deployment, re.M)
    assert image.descriptor["annotations"]["io.containerd.image.name"] in image.deployment
    assert "warning" not in image.err, image.err


def check_own_libraries(lab, image):
    """The loader finds every library of the layer there, without a variable."""
    image.layer(2).extractall(lab.path("own"))
    top = os.path.realpath(lab.path("own/opt/winnow"))
    with open(repo("base/sys/lazy.def")) as file:
        lazy = " ".join(re.findall(r'true, "(lib\w+\.so\.\d+)"', file.read()))
    listing = subprocess.check_output([top + "/winnow"],
                                      env={"LD_TRACE_LOADED_OBJECTS": "1", "LD_PRELOAD": lazy})
    equal(sorted(re.findall(re.escape(top) + r"/lib/(\S+)", listing.decode())),
          sorted(os.listdir(top + "/lib")))


def check_reproducible(lab, image):
    """Another home, umask and time, a used environment, and the base as a directory."""
    other = {"WINNOW_HOME": lab.path("other")}
    umask = os.umask(0o077)
    lab.write(SITE + "numpy/__pycache__/by_time.pyc", "xxxx\0")
    os.utime(lab.path(SITE + "own.py"), (1, 1))
    os.symlink("env", lab.path("linked"))
    with tarfile.open(lab.path("base.tar")) as archive:
        archive.extractall(lab.path("layout"))
    lab.winnow("models", "add", NAME, "./m", env=other)
    again = Image(lab, NAME + "/1", "--base", "oci:layout:multi", "--python-env", "linked",
                  env=other)
    assert again.files == image.files
    os.umask(umask)


def check_served_name(lab, image):
    image.layer(4).extractall(lab.path("root"))
    serve = ["serve", "root/opt/ml/model", "--http", "127.0.0.1:0", "--web", "none"]
    lab.fails(*serve, "--watch", "5s", status=2, says="an image has no registry")
    server = lab.start(*serve, env={"WINNOW_HOME": lab.path("container")})
    url = server.wait_out(r"serving .* at (http://\S+)").group(1)
    with urllib.request.urlopen(url + "/metrics") as response:
        assert r'model="7 \"Größe\" #x_/1"' in response.read().decode()
    assert not os.path.exists(lab.path("root/opt/ml/model/scratch")), "the command ran in place"


def two_versions(lab):
    options = ["--base", write_base(lab, "base.tar", system(), {"etc/motd": b"hello"}),
               "--python-env", "env"]
    write_model(lab, SCRIPT.replace("read -r header;", ": >scratch; read -r header;"))
    write_environment(lab)
    lab.winnow("models", "add", NAME, "./m")
    first = Image(lab, NAME + "/1", *options)
    check_structure(first)
    check_own_libraries(lab, first)
    check_reproducible(lab, first)
    check_served_name(lab, first)

    lab.write("m/MLmodel", PYTHON)
    lab.write("m/requirements.txt", "\ufeffscikit-learn==1.5.0\r\nNumPy[x]==2.1 # a\r\ntorch\r\n")
    lab.winnow("models", "add", NAME, "./m")
    second = Image(lab, NAME + "/2", *options, "--image", "example.com:5/a/b")
    equal([a == b for a, b in zip(first.layers, second.layers)], [True] * 4 + [False])
    assert f'"example.com:5/a/b:2-{second.descriptor["digest"][7:19]}"' in second.deployment
    expected = ["Python 3.12.1, but the image has 3.11", "x.cpython-310",
                "scikit-learn==1.5.0, but the image has 1.4.2", "torch, but", "wrote"]
    assert all(text in line for text, line in zip(expected, second.err.splitlines())), second.err


def dependencies(lab):
    write_environment(lab)
    lab.write(SITE + "__editable__.own-1.pth", "/src\n")
    lab.write("m/MLmodel", COMMAND)
    os.mkdir(lab.path("m/l"))
    program = elf((NEEDED, b"a.so"), (NEEDED, b"b.so"), (RUNPATH, b"/x:$ORIGIN/l"))
    for name, content in {"m/score": program, "m/l/a.so": elf(),
                          "env/lib/libstdc++.so.6": elf(version=b"GLIBCXX_3.4.999")}.items():
        with open(lab.path(name), "wb") as file:
            file.write(content)
        os.chmod(lab.path(name), 0o755)
    base = write_base(lab, "base.tar", {**system(), "lib/libgcc_s.so.1": elf(version=b"GCC_3.0")})
    image = Image(lab, "./m", "--base", base, "--python-env", "env")
    expected = ["'score' needs b.so", "own-1.pth' only points", "wrote"]
    assert all(text in line for text, line in zip(expected, image.err.splitlines())), image.err
    equal({one.linkname for one in image.layer(1)}, {"", "/opt/winnow/env/lib/libstdc++.so.6"})
    assert "opt/winnow/lib/libgcc_s.so.1" in image.layer(1).getnames()


def bad_bases(lab):
    write_model(lab)
    base = write_base(lab, "base.tar", system(), {"etc/motd": b"hello"})
    refused(lab, "base.tar", ["several images", "other, multi"])
    refused(lab, "base.tar:other", "linux/s390x")
    refused(lab, "base.tar:none", "no image with that tag")
    lab.fails("models", "image", "./m", "--base", base, "-o", "base.tar", status=2,
              says="is the base")
    refused(lab, "absent", "OCI layout")
    refused(lab, "m/score", "OCI layout")
    refused(lab, base, "--image", "--image", 'a"b')
    os.symlink(".", lab.path("m/loop"))
    refused(lab, base, "loop of symbolic links")
    with open(lab.path("base.tar"), "r+b") as file:
        file.seek(file.read().index(b"hello"))
        file.write(b"j")
    refused(lab, base, "does not match its digest", status=1)


def images_that_cannot_start(lab):
    write_model(lab)
    refused(lab, write_base(lab, "old.tar", system(12)), ["'winnow' needs glibc 2.", "portable"])
    base = write_base(lab, "base.tar", {**system(), "usr/bin/R": b""}, {"usr/bin/.wh.R": b""})
    write_model(lab, "#!/usr/bin/env R\n")
    refused(lab, base, "'R', the interpreter of 'score'")
    write_model(lab, SCRIPT.replace("\n", "\r\n"))
    refused(lab, base, "LF line endings")
    with open(lab.path("m/score"), "wb") as program:
        program.write(libc(17)[:18] + b"\x16\0" + libc(17)[20:])
    refused(lab, base, "'score' is not built for " + ARCHITECTURE)
    os.chmod(lab.path("m/score"), 0o600)
    refused(lab, base, "not executable")
    lab.write("m/MLmodel", PYTHON)
    refused(lab, base, "needs python3")
    write_environment(lab)
    shutil.rmtree(lab.path(SITE + "pandas"))
    refused(lab, base, "Python package pandas", "--python-env", "env")


def whiteouts(lab):
    """A whiteout hides lower layers only, wherever it is in its own."""
    write_model(lab, "#!/opt/r/bin/R\n")
    lower = {**system(), "opt/r/bin/R": b""}
    for i, whiteout in enumerate(["opt/r/bin/.wh.R", "opt/.wh.r", "opt/.wh..wh..opq"]):
        base = write_base(lab, "base.tar", lower, {"opt/r/bin/R": b"", whiteout: b""})
        lab.winnow("models", "image", "./m", "--base", base, "-o", f"{i}.tar")
        base = write_base(lab, "base.tar", lower, {"opt/r/bin/other": b"", whiteout: b""})
        refused(lab, base, "the interpreter of 'score'")


main(two_versions, whiteouts, dependencies, bad_bases, images_that_cannot_start)
