# SPDX-License-Identifier: Apache-2.0
"""Files of runs in a bucket: moved there, read, removed and brought back, whatever is
killed or away meanwhile."""

import json
import os
import re
import shutil
import urllib.parse
import urllib.request

from lab import TIMEOUT_S, equal, main, wait_for
from s3_server import SECRET, Refused, Server, sha

MIB = 1024 * 1024
ADDRESS = "s3://lab/my prefix/grün"
NAME = "epoch=3-val_loss=0.25.ckpt"


def sweep(name, script, trials=1):
    """One trial for each x from 1 on; `script` is a shell line."""
    return f"""sweep: 1
name: {name}
command: [sh, -c, {json.dumps(script)}]
objective: {{metric: v}}  # reads WINNOW_PARAMS
space: {{x: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
project: {{package: false}}
"""


def serve(lab):
    server = Server()
    lab.env = {k: v for k, v in lab.env.items() if not k.startswith("AWS_")}
    lab.env.update(server.env())
    return server


def places(lab, run="last"):
    return {f["path"]: f.get("place", f["state"]) for f in lab.json("artifacts", run)}


def wait_moved(lab, run="last", files=1):
    def moved():
        found = [f.get("place") for f in lab.json("artifacts", run)]
        return len(found) >= files and set(found) == {"bucket"}
    wait_for(f"the files of {run}", moved)


def waiting(lab):
    """Hashes of whole files that are still here."""
    return sorted(name for _, _, names in os.walk(os.path.join(lab.home, "artifacts"))
                  for name in names if len(name) == 64)


def get(url, **headers):
    request = urllib.request.Request(urllib.parse.quote(url, "/:=?"), headers=headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT_S) as answer:
        return answer.read()


def run_and_look(lab):
    server = serve(lab)
    lab.write("s.yaml", sweep("files", "cd $WINNOW_ARTIFACTS; : >empty; printf same >same;"
                                       f"printf a$WINNOW_PARAM_X >'{NAME}'; echo v=1", trials=2))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    equal(set(server.files().values()), {b"a1", b"a2", b"same", b""})
    assert all(key.startswith("my prefix/grün/") for key in server.objects), server.objects
    equal(waiting(lab), [])
    equal(places(lab, "last/0"), {NAME: "bucket", "same": "bucket", "empty": "bucket"})
    equal(lab.winnow("artifacts", "last/1", NAME, "--to", "-").out, "a2")
    equal(lab.winnow("artifacts", "last/1", "empty", "--to", "-").out, "")
    # The home knows the place, not who may ask there.
    for folder, _, names in os.walk(lab.home):
        for path in (os.path.join(folder, name) for name in names):
            if os.path.isfile(path):
                with open(path, "rb") as file:
                    assert SECRET.encode() not in file.read(), path
    lab.write("t.yaml", sweep("more", "printf later >$WINNOW_ARTIFACTS/l; echo v=1"))
    lab.winnow("run", "t.yaml")
    assert b"later" in server.files().values()


def over_http(lab):
    """MLflow's clients see no difference; commands here need no keys."""
    server = serve(lab)
    coordinator, url = lab.tracking("--artifacts", ADDRESS)
    made = urllib.request.Request(f"{url}/api/2.0/mlflow/runs/create", b'{"experiment_id": "0"}',
                                  {"Content-Type": "application/json"})
    with urllib.request.urlopen(made) as answer:
        run = json.load(answer)["run"]["info"]["run_id"]
    data = os.urandom(5 * MIB)
    place = f"{url}/api/2.0/mlflow-artifacts/artifacts/0/{run}/artifacts/models/{NAME}"
    put = urllib.request.Request(urllib.parse.quote(place, "/:="), data, method="PUT")
    urllib.request.urlopen(put).read()
    assert get(place) == data
    wait_moved(lab, run)
    equal(server.files(), {sha(data): data})
    assert get(place) == data
    equal(get(place, Range="bytes=7-9"), data[7:10])
    assert get(place, Range=f"bytes={3 * MIB}-") == data[3 * MIB:]
    no_keys = {name: "" for name in server.env()}
    lab.winnow("artifacts", run, "--to", "out", env=no_keys)
    with open(lab.path("out/models", NAME), "rb") as file:
        assert file.read() == data
    server.stop()
    try:
        get(place)
        raise AssertionError("who gave it?")
    except urllib.error.HTTPError as error:
        equal(error.code, 503)
        assert "no response from" in json.load(error)["message"]
    server.start()
    delete = urllib.request.Request(urllib.parse.quote(place, "/:="), method="DELETE")
    urllib.request.urlopen(delete).read()
    wait_for("its end in the bucket", lambda: not server.files())
    equal(coordinator.end(), 0)


def bucket_away(lab):
    """Trials go on, files wait up to the quota, and all of it is told."""
    server = serve(lab)
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifacts", ADDRESS,
                                            "--artifact-quota", "1MiB")
    agent = lab.agent(endpoint, "a", "--slots", "1")
    server.stop()
    lab.write("s.yaml", sweep("away", "head -c 700000 /dev/urandom >$WINNOW_ARTIFACTS/m;"
                                      "echo v=1", trials=3))
    lab.winnow("submit", "s.yaml", "--follow")
    coordinator.wait_err("bucket_away reason=.*no response from.*waiting_files=1")
    # Any of the three may have come first, so all are looked at, not one a name.
    wait_for("a refusal", lambda: "refused" in [f["state"] for f in lab.json("artifacts", "last")])
    checks = {check["check"]: check for check in lab.json("doctor")}
    equal(checks["bucket"]["status"], "warn")
    assert "1 files wait" in checks["bucket"]["detail"], checks["bucket"]
    assert "the running coordinator is uploading 1 files" in lab.winnow("offload").err
    server.start()
    coordinator.wait_err("bucket_ok")
    wait_moved(lab, files=3)
    equal(len(server.files()), 3)
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)


def killed(lab):
    """Before the server's word arrives: the file is sent again, and is there once."""
    server = serve(lab)
    lab.write("s.yaml", sweep("k", "head -c 3000000 /dev/urandom >$WINNOW_ARTIFACTS/m; echo v=1"))
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifacts", ADDRESS)
    agent = lab.agent(endpoint, "a")
    server.hold = lambda method, key: method == "PUT"
    lab.winnow("submit", "s.yaml", "--follow")
    wait_for("an object", server.files)
    server.held.wait(TIMEOUT_S)
    equal(places(lab), {"m": "here"})
    coordinator.kill()
    server.hold = None
    coordinator, _ = lab.coordinator(endpoint)
    wait_moved(lab)
    equal(len(server.files()), 1)
    equal(waiting(lab), [])
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)


def large_file(lab):
    """In parts; those that are there are not sent again, and given up when it is removed."""
    server = serve(lab)
    size = 140 * MIB
    lab.write("s.yaml", sweep("l", f"head -c {size} /dev/urandom >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("run", "s.yaml")

    def half(method, key):
        parts = [parts for _, parts in server.uploads.values()]
        busy = method == "PUT" and parts and len(parts[0]) == 5
        return Refused(503, "SlowDown") if busy else None
    server.fault = half
    told = lab.winnow("offload", ADDRESS, status=1)
    assert "SlowDown" in told.err, told
    equal(len(waiting(lab)), 1)
    server.fault = None
    server.received = 0
    assert "moved 1 files, 140MiB" in lab.winnow("offload").err
    assert server.received < size - 60 * MIB, server.received
    (name, data), = server.files().items()
    lab.winnow("artifacts", "last/0", "--to", "out")
    with open(lab.path("out/m"), "rb") as file:
        assert file.read() == data
    lab.winnow("offload", "--undo")
    equal((server.files(), waiting(lab)), ({}, [name]))
    server.fault = half
    lab.winnow("offload", ADDRESS, status=1)
    server.fault = None
    equal(len(server.uploads), 1)
    lab.winnow("rm", "l")
    lab.winnow("offload")
    equal((server.uploads, server.files()), ({}, {}))


def removed(lab):
    """What no run has is removed there, when the server lets us."""
    server = serve(lab)
    for name in ("one", "two"):
        lab.write("s.yaml", sweep(name, f"printf {name} >$WINNOW_ARTIFACTS/own;"
                                        "printf same >$WINNOW_ARTIFACTS/same; echo v=1"))
        lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    server.fault = lambda method, key: method == "DELETE" and Refused(500, "InternalError")
    lab.winnow("rm", "one")
    coordinator, endpoint = lab.coordinator()
    coordinator.wait_err("bucket_away.*InternalError")
    equal(sorted(server.files().values()), [b"one", b"same", b"two"])
    server.fault = None
    wait_for("the removal", lambda: len(server.files()) == 2)
    equal(sorted(server.files().values()), [b"same", b"two"])
    equal(coordinator.end(), 0)


def unlisted(lab):
    """Objects that the database has lost stay until gc."""
    server = serve(lab)
    for name in ("one", "two", "three"):
        lab.write("s.yaml", sweep(name, f"printf {name} >$WINNOW_ARTIFACTS/own; echo v=1"))
        lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
        if name == "one":
            shutil.copy(os.path.join(lab.home, "store.db"), lab.path("older.db"))
        elif name == "two":
            shutil.copy(lab.path("older.db"), os.path.join(lab.home, "store.db"))
    equal(lab.json("gc", "--dry-run"), {"files": 1, "bytes": 3})
    lab.winnow("offload")
    equal(sorted(server.files().values()), [b"one", b"three", b"two"])
    lab.winnow("gc")
    lab.winnow("offload")
    equal(sorted(server.files().values()), [b"one", b"three"])


def copies(lab):
    """A backup reads the same objects, and never removes them."""
    server = serve(lab)
    lab.write("s.yaml", sweep("b", "printf x >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    assert ADDRESS in lab.winnow("backup", "copy").err
    equal(lab.winnow("artifacts", "last/0", "--to", "-", "--home", "copy").out, "x")
    lab.winnow("rm", "b", "--home", "copy")
    lab.winnow("offload", "--home", "copy")
    equal(lab.winnow("artifacts", "last/0", "--to", "-").out, "x")
    lab.winnow("backup", "whole")
    lab.winnow("offload", "--undo", "--home", "whole")
    server.stop()
    equal(lab.winnow("artifacts", "last/0", "--to", "-", "--home", "whole").out, "x")


def other_server(lab):
    """A home keeps to the server that has its files, and follows it when told."""
    server = serve(lab)
    lab.write("s.yaml", sweep("o", "printf x >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    other = Server()
    lab.env["AWS_ENDPOINT_URL"] = other.env()["AWS_ENDPOINT_URL"]
    equal(lab.winnow("artifacts", "last/0", "--to", "-").out, "x")
    told = lab.winnow("offload", ADDRESS, status=1).err
    assert "1 files of this home are in" in told and "not on the server" in told, told
    other.objects.update(server.objects)
    server.stop()
    lab.winnow("offload", ADDRESS)
    equal(lab.winnow("artifacts", "last/0", "--to", "-").out, "x")
    del lab.env["AWS_ENDPOINT_URL"]
    equal(lab.winnow("artifacts", "last/0", "--to", "-").out, "x")


def wrong(lab):
    """Each cause has its words, and nothing is remembered."""
    server = serve(lab)
    lab.write("s.yaml", sweep("w", "printf x >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("run", "s.yaml")

    def says(words, address=ADDRESS, status=1, **env):
        result = lab.winnow("offload", address, status=None, env=env)
        assert result.status == status and words in result.err, f"{words!r} not in {result}"
        assert not os.path.exists(os.path.join(lab.home, "bucket", "address"))
    says("the secret key does not match the access key", AWS_SECRET_ACCESS_KEY="other")
    says("does not recognise the access key 'AKIAOTHER'", AWS_ACCESS_KEY_ID="AKIAOTHER")
    says("no credentials for the bucket", AWS_ACCESS_KEY_ID="")
    says("there is no profile 'lab'", AWS_ACCESS_KEY_ID="", AWS_PROFILE="lab")
    says("bucket 'nobody.has.it' does not exist", "s3://nobody.has.it/x", 2)
    says("expected s3://BUCKET/PREFIX", "lab/x", 2)
    says("not a valid bucket name", "s3://l/x", 2)
    says("has an empty, '.' or '..' component", "s3://lab/x//y", 2)
    says("uses http, not https", status=2,
         AWS_ENDPOINT_URL=f"https://127.0.0.1:{server.port}")
    says("expected http://HOST:PORT", status=2, AWS_ENDPOINT_URL=f"127.0.0.1:{server.port}")
    server.region = "eu-west-1"
    says("is in region 'eu-west-1': set AWS_REGION=eu-west-1", status=2)
    server.clock_s = 3600
    says("the clocks of this machine and")
    server.clock_s = 0
    # Keys of files, and the region from there.
    lab.write("credentials", "[lab]\naws_access_key_id = " + server.env()["AWS_ACCESS_KEY_ID"]
              + f"\naws_secret_access_key={SECRET}\n")
    lab.write("config", "[profile lab]\nregion = eu-west-1\ns3 =\n  region = no\n")
    lab.winnow("offload", ADDRESS, env={
        "AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "AWS_PROFILE": "lab",
        "AWS_SHARED_CREDENTIALS_FILE": lab.path("credentials"),
        "AWS_CONFIG_FILE": lab.path("config")})
    equal(list(server.files().values()), [b"x"])
    result = lab.winnow("offload", "s3://lab/else", status=1)
    assert "1 files of this home are in s3://lab/my prefix" in result.err, result


def sequence(*results):
    """A fault or cut for the server that gives these for the next GETs, then nothing."""
    left = list(results)
    return lambda method, key: method == "GET" and left and left.pop(0)


def transient_errors(lab):
    server = serve(lab)
    lab.write("s.yaml", sweep("t", "seq 1000 >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    content = "".join(f"{n}\n" for n in range(1, 1001))
    server.fault = sequence(Refused(503, "SlowDown"), Refused(500, "InternalError"))
    equal(lab.winnow("artifacts", "last/0", "--to", "-").out, content)
    server.cut = sequence(True, True)
    equal(lab.winnow("artifacts", "last/0", "--to", "-").out, content)
    server.fault = sequence(*[Refused(503, "SlowDown")] * 3)
    lab.fails("artifacts", "last/0", "--to", "-", status=1, says="SlowDown")
    server.signed.clear()
    server.fault = sequence(*[Refused(403, "AccessDenied")] * 3)
    lab.fails("artifacts", "last/0", "--to", "-", status=1, says="AccessDenied")
    equal(len(server.signed), 1)


def stalled_server(lab):
    """An upload is reported while it still waits, and a read is sent again."""
    server = serve(lab)
    lab.write("s.yaml", sweep("old", "printf x >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    lab.write("t.yaml", sweep("new", "seq 200000 >$WINNOW_ARTIFACTS/m; echo v=1"))
    coordinator, endpoint = lab.coordinator()
    lab.agent(endpoint, "a")
    first_read = sequence(True)
    server.hold = lambda method, key: method == "PUT" or first_read(method, key)
    lab.winnow("submit", "t.yaml")
    equal(lab.winnow("artifacts", "old/0", "--to", "-").out, "x")
    coordinator.wait_err("bucket_away.*has not responded for 5 s.*waiting_files=1")
    server.hold = None
    coordinator.wait_err("bucket_ok")
    wait_moved(lab, "new")


def damaged_file(lab):
    """It stays here, whatever its size, and holds up no other."""
    server = serve(lab)
    lab.write("s.yaml", sweep("d", f"cd $WINNOW_ARTIFACTS; head -c {17 * MIB} /dev/zero >large;"
                                   "printf small >small; printf good >good; echo v=1"))
    lab.winnow("run", "s.yaml")
    damaged = sorted([sha(bytes(17 * MIB)), sha(b"small")])
    for name in damaged:
        path = os.path.join(lab.home, "artifacts", name[:2], name)
        os.chmod(path, 0o600)
        with open(path, "r+b") as file:
            file.write(b"?")
    assert "has been damaged" in lab.winnow("offload", ADDRESS, status=1).err
    equal((list(server.files().values()), server.begun, waiting(lab)), ([b"good"], 0, damaged))


def refused_delete(lab):
    server = serve(lab)
    many = "for i in $(seq 20); do echo NAME$i >$WINNOW_ARTIFACTS/$i; done; echo v=1"
    for name in "old", "new":
        lab.write(name + ".yaml", sweep(name, many.replace("NAME", name)))
    lab.winnow("run", "old.yaml", "--artifacts", ADDRESS)
    deletable = sha(b"old1\n")
    server.fault = lambda method, key: (method == "DELETE" and not key.endswith(deletable)
                                        and Refused(403, "AccessDenied"))
    lab.winnow("rm", "old")
    assert re.search("cannot delete.*AccessDenied", lab.winnow("offload", status=1).err)
    equal(len(server.files()), 19)
    coordinator, endpoint = lab.coordinator()
    coordinator.wait_err("uploads continue.*AccessDenied")
    lab.agent(endpoint, "a")
    lab.winnow("submit", "new.yaml", "--follow")
    wait_moved(lab, "new", files=20)
    equal(coordinator.end(), 0)
    assert "objects remain" in lab.winnow("offload", "--undo").err
    equal(len(waiting(lab)), 20)


def doctor_checks_objects(lab):
    server = serve(lab)
    lab.write("s.yaml", sweep("d", "cd $WINNOW_ARTIFACTS; for i in a b c; do printf $i >$i; done;"
                                   "echo v=1"))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)

    def check(status):
        rows = json.loads(lab.winnow("doctor", "-o", "json", status=status).out)
        return next((row["status"], row["detail"]) for row in rows if row["check"] == "artifacts")
    equal(check(0)[0], "ok")
    keys = {data: key for key, data in server.objects.items()}
    server.objects[keys[b"a"]] = b"?"
    del server.objects[keys[b"b"]]
    detail = check(1)[1]
    assert re.search("missing.*d/0 b", detail) and re.search("damaged.*d/0 a", detail), detail
    server.stop()
    status, detail = check(0)
    assert status == "warn" and "3 files in the bucket were not checked" in detail, detail


def doctor_checks_server(lab):
    """With objects to read, and without."""
    server = serve(lab)
    for name, command in ("none", "true"), ("one", "printf x >$WINNOW_ARTIFACTS/m"):
        lab.write("s.yaml", sweep(name, command + "; echo v=1"))
        lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
        for fault, status in (lambda *_: Refused(403, "AccessDenied"), "warn"), (None, "ok"):
            server.fault = fault
            row, = [row for row in lab.json("doctor") if row["check"] == "bucket"]
            equal((row["status"], "AccessDenied" in row["detail"]), (status, status == "warn"))


def undo_skips_bad_objects(lab):
    server = serve(lab)
    lab.write("s.yaml", sweep("u", "cd $WINNOW_ARTIFACTS; for i in a b c d; do printf $i >$i; done;"
                                   "echo v=1"))
    lab.winnow("run", "s.yaml", "--artifacts", ADDRESS)
    keys = {data: key for key, data in server.objects.items()}
    server.objects[keys[b"a"]] = b"?"
    del server.objects[keys[b"d"]]
    err = lab.winnow("offload", "--undo", status=1).err
    assert all(text in err for text in ("u/0 a (", "u/0 d (", "downloaded 2 files")), err
    equal(sorted(waiting(lab)), sorted([sha(b"b"), sha(b"c")]))
    server.objects.update({keys[data]: data for data in (b"a", b"d")})
    lab.winnow("offload", "--undo")
    equal((len(waiting(lab)), server.files()), (4, {}))


main(unlisted,
     doctor_checks_server, undo_skips_bad_objects,
     transient_errors, stalled_server, damaged_file, refused_delete, doctor_checks_objects,
     run_and_look, over_http, bucket_away, killed, large_file, removed, copies,
     other_server, wrong)
