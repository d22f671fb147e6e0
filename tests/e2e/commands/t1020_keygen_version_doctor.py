# SPDX-License-Identifier: Apache-2.0
"""keygen, version and doctor."""

import json
import os
import stat

from lab import equal, grid, main


def keygen(lab):
    path = lab.winnow("keygen", "node7").out.strip()
    equal(path, os.path.join(lab.home, "keys", "node7.key"))
    for name in ("node7.key", "coordinator.key"):
        mode = stat.S_IMODE(os.stat(os.path.join(lab.home, "keys", name)).st_mode)
        equal(mode, 0o600, name)
    assert os.path.exists(os.path.join(lab.home, "keys", "agents", "node7.pub"))
    lab.fails("keygen", "node7", says="node7")  # never overwritten
    lab.fails("keygen", "../x", says="../x")
    lab.fails("keygen", "coordinator", says="coordinator")


def version(lab):
    text = lab.winnow("version").out
    assert text.startswith("winnow "), text
    found = lab.json("version")
    for name in ("winnow", "protocol", "store", "libuv", "libzmq", "sqlite", "jansson"):
        assert found[name], name
    equal(lab.winnow("--version").out, text)
    loaded = lab.winnow("version", env={"LD_TRACE_LOADED_OBJECTS": "1"}).out
    assert "libsqlite3" in loaded, loaded
    equal([name for name in ("zmq", "archive", "microhttpd", "gnutls") if name in loaded], [])
    equal(lab.json("version", "--check")["libraries"], "ok")
    if "commit" in found:
        equal(list(found)[-1], "commit")
        equal(len(bytes.fromhex(found["commit"])), 20)


def doctor(lab):
    checks = {c["check"]: c["status"] for c in lab.json("doctor")}
    equal(checks["helper"], "ok")
    equal(checks["libraries"], "ok")
    equal(checks["home"], "warn")
    lab.winnow("run", lab.write("sweep.yaml", grid("g", 1, 2)))
    checks = {c["check"]: c for c in lab.json("doctor")}
    equal(checks["home"]["status"], "ok")
    equal(checks["store"]["status"], "ok", checks["store"]["detail"])
    equal(checks["holder"]["detail"], "none")
    lab.spoiled = True
    with open(os.path.join(lab.home, "store.db"), "r+b") as f:
        f.write(b"garbage garbage garbage")
    lab.winnow("doctor", status=1)


def missing_library(lab):
    if "(RPATH from" in lab.winnow("version", env={"LD_DEBUG": "libs"}).err:
        return print("skipped: this build finds its libraries before LD_LIBRARY_PATH")
    lab.winnow("keygen", "a")
    for file, package in (("libarchive.so.13", "libarchive13"), ("libzmq.so.5", "libzmq5")):
        lab.write(f"{package}/{file}", "")
        env = {"LD_LIBRARY_PATH": lab.path(package)}
        message = f"cannot load {file} (Debian package {package}): "
        lab.winnow("version", env=env)
        # No coordinator listens there, so an agent that tried to connect would keep retrying.
        agent = ["agent", "--connect", "ipc://" + lab.path("absent"), "--idle-exit", "5s"]
        for words in (agent, ["version", "--check"]):
            failed = lab.winnow(*words, env=env, status=1)
            assert message in failed.err.splitlines()[-1], failed
        rows = json.loads(lab.winnow("doctor", "-o", "json", env=env, status=1).out)
        [row] = [row for row in rows if row["status"] == "fail"]
        assert row["check"] == "libraries" and message in row["detail"], row
    assert message in lab.winnow("keygen", "b", env=env, status=1).err, "on first use"


main(keygen, version, doctor, missing_library)
