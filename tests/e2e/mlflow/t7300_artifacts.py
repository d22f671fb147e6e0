# SPDX-License-Identifier: Apache-2.0
"""Files of runs as MLflow's clients bring, list, fetch and remove them."""

import hashlib
import http.client
import json
import os
import threading
import urllib.parse

from lab import TIMEOUT_S, equal, grid, main, wait_for
from mlflow_http import Client

PROXY = "/api/2.0/mlflow-artifacts/artifacts"


class Files:
    """The artifact side of MLflow's client, for one run or logged model."""

    def __init__(self, client, run_id, place="0/"):
        self.client = client
        self.place = f"{place}{run_id}/artifacts"
        self.run_id = run_id

    def ask(self, method, path, body=None):
        return self.client.raw(method, f"{PROXY}/{self.place}/{path}", body,
                               {"Content-Type": "application/octet-stream"})

    def put(self, path, body):
        status, answer, _ = self.ask("PUT", path, body)
        equal((status, answer), (200, b"{}"))

    def get(self, path):
        status, body, headers = self.ask("GET", path)
        equal(status, 200)
        assert "attachment" in headers["Content-Disposition"], headers
        return body

    def list(self, path=""):
        found = self.client.get("artifacts/list", run_id=self.run_id, path=path)
        equal(found["root_uri"], f"mlflow-artifacts:/{self.place}")
        return [(f["path"], f["is_dir"], f.get("file_size")) for f in found.get("files", [])]


def kept(lab):
    """HOME/artifacts: the names of all files there."""
    top = os.path.join(lab.home, "artifacts")
    return sorted(name for _, _, names in os.walk(top) for name in names)


def parts(client, files, empty):
    """As a download goes on that was cut off, and as caches ask."""
    files.put("part", b"0123456789")
    link = f"/get-artifact?run_id={files.run_id}&path="
    whole = client.raw("GET", link + "part")[2]
    equal((whole["Accept-Ranges"], whole["Content-Length"]), ("bytes", "10"))
    status, body, head = client.raw("GET", link + "part", headers={
        "Range": "bytes=7-", "If-Range": whole["ETag"]})
    equal((status, body, head["Content-Range"]), (206, b"789", "bytes 7-9/10"))
    equal(client.raw("GET", link + "part", headers={"If-None-Match": whole["ETag"]})[:2],
          (304, b""))
    status, body, head = client.raw("GET", link + "part", headers={"Range": "bytes=10-"})
    equal((status, body, head["Content-Range"]), (416, b"", "bytes */10"))
    equal(client.raw("GET", link + empty)[:2], (200, b""))
    equal(files.ask("DELETE", "part")[0], 200)


def round_trip(lab):
    coordinator, url = lab.tracking()
    client = Client(url)
    files = Files(client, client.new_run())
    big = os.urandom(5_000_000)
    files.put("model/weights.bin", big)
    files.put("model/MLmodel", b"flavors: {}\n")
    files.put("empty.txt", b"")
    equal(files.list(), [("empty.txt", False, 0), ("model", True, None)])
    equal(files.list("model"), [("model/MLmodel", False, 12), ("model/weights.bin", False, len(big))])
    equal(files.list("nothing"), [])
    equal(files.get("model/weights.bin"), big)
    equal(files.get("empty.txt"), b"")
    status, body, _ = client.raw("GET", f"/get-artifact?run_id={files.run_id}&path=model/MLmodel")
    equal((status, body), (200, b"flavors: {}\n"))
    status, body, _ = client.raw("GET", f"{PROXY}?path={files.place}/model")
    assert status == 200 and b'"path":"MLmodel"' in body, body
    equal(kept(lab), sorted(hashlib.sha256(b).hexdigest() for b in (big, b"flavors: {}\n", b"")))
    files.put("model/MLmodel", b"changed")
    equal(files.get("model/MLmodel"), b"changed")
    equal(files.ask("DELETE", "model")[0], 200)
    equal(files.list(), [("empty.txt", False, 0)])
    equal(files.ask("GET", "model/MLmodel")[0], 404)
    status, body, head = files.ask("HEAD", "empty.txt")
    equal((status, body, head["Content-Length"]), (200, b"", "0"))
    equal(files.ask("HEAD", "model/MLmodel")[0], 404)
    parts(client, files, "empty.txt")
    files.put("again", b"1")  # a commit behind that of the removal
    equal(kept(lab), sorted(hashlib.sha256(b).hexdigest() for b in (b"", b"1")))
    coordinator.end()
    lab.winnow("artifacts", files.run_id, "again", "--to", "out")
    equal(lab.read("out/again"), "1")


def same_bytes_at_once(lab):
    """Of many runs: kept once, and there as long as one run has them."""
    _, url = lab.tracking()
    runs = [Files(Client(url), Client(url).new_run()) for _ in range(8)]
    body = os.urandom(300_000)

    def work(files):
        for i in range(10):
            files.put("same.bin", body)
            equal(files.get("same.bin"), body)
            if i < 9:
                equal(files.ask("DELETE", "same.bin")[0], 200)

    threads = [threading.Thread(target=work, args=[files]) for files in runs]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for files in runs:
        equal(files.get("same.bin"), body)
    equal(kept(lab), [hashlib.sha256(body).hexdigest()])


def logged_models(lab):
    """As clients of MLflow 3 make them."""
    coordinator, url = lab.tracking()
    client = Client(url)
    run = client.new_run()
    pairs = [{"key": "a", "value": "1"}]
    made = [client.post("logged-models", experiment_id="0", name=f"m{i}", source_run_id=run,
                        model_type="svm", params=pairs, tags=pairs)["model"] for i in range(3)]
    model = made[0]["info"]["model_id"]
    equal(made[0]["info"]["status"], "LOGGED_MODEL_PENDING")
    equal(made[0]["info"]["artifact_uri"], f"mlflow-artifacts:/0/models/{model}/artifacts")
    files = Files(client, model, "0/models/")
    files.put("MLmodel", b"flavors")
    equal(files.get("MLmodel"), b"flavors")
    ready = client.ask("PATCH", f"logged-models/{model}", status="LOGGED_MODEL_READY")["model"]
    equal((ready["info"]["status"], ready["data"]["params"]), ("LOGGED_MODEL_READY", pairs))
    client.ask("PATCH", f"logged-models/{model}/tags", tags=[{"key": "b", "value": "2"}])
    client.ask("DELETE", f"logged-models/{model}/tags/a")
    coordinator.kill()
    _, url = lab.tracking()
    client = Client(url)
    equal(client.get(f"logged-models/{model}")["model"]["info"]["tags"], [{"key": "b", "value": "2"}])
    found = client.get(f"logged-models/{model}/artifacts/directories")
    equal(found, {"files": [{"path": "MLmodel", "is_dir": False, "file_size": 7}]})
    page = client.post("logged-models/search", experiment_ids=["0"], max_results=2)
    rest = client.post("logged-models/search", experiment_ids=["0"], max_results=2,
                       page_token=page["next_page_token"])
    equal([m["info"]["name"] for m in page["models"] + rest["models"]], ["m2", "m1", "m0"])
    assert client.new_run() != run  # its number is not that of a model
    client.ask("DELETE", f"logged-models/{model}")
    client.refused("GET", f"logged-models/{model}", "RESOURCE_DOES_NOT_EXIST")
    client.refused("POST", "logged-models", "INVALID_PARAMETER_VALUE", experiment_id="0", name="a/b")
    Files(client, client.new_run()).put("x", b"x")
    equal(kept(lab), [hashlib.sha256(b"x").hexdigest()])


def of_no_run(lab):
    """Clients may keep files beside those of runs."""
    _, url = lab.tracking()
    client = Client(url)
    for name, said in (("a.txt", "text/plain"), ("b.pkl", "application/octet-stream"),
                       ("c.png", "image/png"), ("MLmodel", "text/plain")):
        equal(client.raw("PUT", f"{PROXY}/dir/{name}", name.encode())[0], 200)
        status, body, headers = client.raw("GET", f"{PROXY}/dir/{name}")
        equal((status, body, headers["Content-Type"]), (200, name.encode(), said))
        equal(headers["X-Content-Type-Options"], "nosniff")
    for name, said in (("a+b%1.txt", "a+b%1.txt"), ("a b.txt", '"a b.txt"'),
                       ("\u00e9.txt", "\"__.txt\"; filename*=UTF-8''%C3%A9.txt")):
        path = f"{PROXY}/names/{urllib.parse.quote(name)}"
        equal(client.raw("PUT", path, b"x")[0], 200)
        equal(client.raw("GET", path)[2]["Content-Disposition"], f"attachment; filename={said}")
    equal(client.raw("DELETE", f"{PROXY}/dir/b.pkl")[0], 200)
    status, body, _ = client.raw("GET", f"{PROXY}?path=dir")
    equal([f["path"] for f in json.loads(body)["files"]], ["MLmodel", "a.txt", "c.png"])


def links(lab):
    """Where pages look for files."""
    _, url = lab.tracking()
    client = Client(url)
    run = client.new_run()
    upload = f"/ajax-api/2.0/mlflow/upload-artifact?run_uuid={run}"
    equal(client.raw("POST", upload + "&path=m/x.txt", b"hello")[0], 200)
    equal(client.raw("GET", f"//get-artifact?run_uuid={run}&path=m/x.txt")[:2], (200, b"hello"))
    for wrong, said in (("", "path"), ("&path=..%2Fx", "Invalid path"), ("&path=x", "data")):
        status, body, _ = client.raw("POST", upload + wrong, b"")
        equal(status, 400)
        assert said in json.loads(body)["message"], body
    client.post("registered-models/create", name="net")
    for source in (f"runs:/{run}/m", f"mlflow-artifacts:/0/{run}/artifacts/m", "models:/net/1"):
        made = client.post("model-versions/create", name="net", source=source)["model_version"]
        equal(made["source"], source)
        link = f"/model-versions/get-artifact?name=net&version={made['version']}&path="
        equal(client.raw("GET", link + "x.txt")[:2], (200, b"hello"))
        equal(client.raw("GET", link + "../x.txt")[0], 400)
        equal(client.raw("GET", link + "y.txt")[0], 404)


def quota(lab):
    """Uploads by HTTP and by agents share --artifact-quota."""
    coordinator, url = lab.tracking("--artifact-quota", "1MiB")
    client = Client(url)
    files = Files(client, client.new_run())
    files.put("a", b"a" * 600_000)
    status, body, _ = files.ask("PUT", "b", b"b" * 600_000)
    assert status == 403 and "quota of 1MiB" in body.decode(), (status, body)
    equal(files.list(), [("a", False, 600_000)])
    client.ask("POST", "runs/delete", run_id=files.run_id)
    equal(files.ask("PUT", "c", b"c")[0], 400)
    equal(files.ask("DELETE", "")[0], 200)  # as `mlflow gc` asks
    equal(files.list(), [])
    files = Files(client, client.new_run())
    files.put("b", b"b" * 600_000)
    equal(client.raw("DELETE", f"{PROXY}/")[0], 400)  # of whom?
    equal(coordinator.end(), 0)
    _, url = lab.tracking("--artifact-quota", "2MiB")
    client = Client(url)
    Files(client, client.new_run()).put("b", b"b" * 600_000)


def wrong_use(lab):
    _, url = lab.tracking()
    client = Client(url)
    files = Files(client, client.new_run())
    for path in ("../../x", "a/../../x", "/etc/passwd", "a//b", "."):
        equal(files.ask("PUT", path.replace("/", "%2F"), b"x")[0], 400, path)
        equal(files.ask("GET", path.replace("/", "%2F"))[0], 400, path)
    equal(files.ask("PUT", "", b"x")[0], 400)
    equal(files.ask("POST", "x", b"x")[0], 405)
    equal(client.raw("PUT", f"{PROXY}/0/{'0' * 32}/artifacts/x", b"x")[0], 404)
    status, said, _ = client.raw("POST", "/api/2.0/mlflow-artifacts/mpu/create/x", b"{}")
    equal((status, json.loads(said)["message"]),
          (501, "Multipart upload is not supported for the current artifact repository"))
    equal(files.ask("GET", "x")[0], 404)
    equal(kept(lab), [])
    # A body that never ends leaves nothing behind.
    half = http.client.HTTPConnection(client.address, timeout=TIMEOUT_S)
    half.putrequest("PUT", f"{PROXY}/{files.place}/half")
    half.putheader("Content-Length", "1000000")
    half.endheaders(b"x" * 1000)
    half.close()
    files.put("x", b"x")
    equal(files.list(), [("x", False, 1)])


def removed(lab):
    """`rm` and `gc --deleted` leave nothing of a run, and its name and room are free."""
    coordinator, url = lab.tracking("--artifact-quota", "1000KiB")
    client = Client(url)
    made = client.post("experiments/create", name="mine")["experiment_id"]
    body = os.urandom(900_000)
    files = Files(client, client.post("runs/create", experiment_id=made)["run"]["info"]["run_id"])
    files.put("large", body)
    lab.winnow("submit", lab.write("s.yaml", grid("s", 2, 2)))
    lab.fails("rm", "s", says=["is running", "winnow stop s"], status=1)
    lab.winnow("stop", "s")
    lab.fails("rm", "s/0", says="no trial")
    equal(lab.winnow("rm", "s", "--dry-run").out.splitlines()[0], "would remove sweep s")
    equal(lab.winnow("rm", "s").out, "removed sweep s\n")
    equal(lab.json("ls"), [])

    client.post("experiments/delete", experiment_id=made)
    assert "experiment" not in lab.winnow("gc", "--deleted", "30d").out
    wait_for("it was deleted long enough ago",
             lambda: "mine" in lab.winnow("gc", "--deleted", "1s", "--dry-run").out)
    gone = lab.winnow("gc", "--deleted", "1s")
    assert "removed experiment mine" in gone.out, gone
    equal(kept(lab), [])
    client.post("experiments/create", name="mine")
    Files(client, client.new_run()).put("large", body)
    coordinator.end()

    # Without a coordinator too, and no number is given twice.
    run = client_run(lab)
    lab.winnow("rm", run)
    equal(lab.json("runs"), [])
    equal(kept(lab), [])
    lab.winnow("run", lab.path("s.yaml"), "-q")
    equal(lab.winnow("doctor").status, 0)


def client_run(lab):
    return lab.json("runs")[0]["run_id"]


main(round_trip, same_bytes_at_once, logged_models, of_no_run, links, quota, removed, wrong_use)
