# SPDX-License-Identifier: Apache-2.0
"""HTTPS of the coordinator and of `winnow serve`, with OpenSSL as the client."""
import json
import os
import socket
import ssl
import subprocess
import urllib.request
import warnings

from certificates import RSA, Authority, https_coordinator
from lab import TIMEOUT_S, equal, grid, main

COORDINATOR = ("coordinator", "--listen", "tcp://127.0.0.1:*", "--http", "127.0.0.1:0")
MLMODEL = """flavors:
  command: {run: sh model.sh, rows: csv}
signature:
  inputs: '[{"name": "x", "type": "long"}]'
"""


def connect(url):
    return socket.create_connection(("127.0.0.1", int(url.rsplit(":", 1)[1])), TIMEOUT_S)


def handshake(url, context):
    """Returns the protocol and the name of the server's certificate."""
    with context.wrap_socket(connect(url), server_hostname="localhost") as connection:
        return connection.version(), connection.getpeercert()["subject"][0][0][1]


def request(authority, url, data=None, method=None, **headers):
    asked = urllib.request.Request(url, data, {"Content-Type": "application/json", **headers},
                                   method=method)
    return urllib.request.urlopen(asked, context=authority.context(), timeout=TIMEOUT_S)


def protocols(lab):
    authority = Authority(lab)
    authority.issue("rsa", RSA)
    process = lab.start(*COORDINATOR, "--http-cert", "rsa.pem", "--http-key", "rsa.key")
    url = process.wait_out(r"https://\S+").group(0)
    context = authority.context()
    equal(handshake(url, context), ("TLSv1.3", "rsa"))
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    equal(handshake(url, context), ("TLSv1.2", "rsa"))
    warnings.simplefilter("ignore", DeprecationWarning)
    context.set_ciphers("ALL:@SECLEVEL=0")
    context.minimum_version = ssl.TLSVersion.TLSv1
    context.maximum_version = ssl.TLSVersion.TLSv1_1
    try:
        raise AssertionError(f"accepted {handshake(url, context)}")
    except (ssl.SSLError, ConnectionError):
        pass
    assert "warning" not in process.err(), process.err()


def streams_and_files(lab):
    authority = Authority(lab)
    _, url = https_coordinator(lab, *authority.issue("server"))
    data = os.urandom(1 << 20) * 8
    file = f"{url}/api/2.0/mlflow-artifacts/artifacts/large.bin"
    request(authority, file, data, "PUT", Origin=url).close()
    assert request(authority, file).read() == data
    equal(request(authority, file, Range="bytes=5000000-5000009").read(), data[5000000:5000010])
    events = request(authority, f"{url}/api/winnow/v1/events")
    lab.winnow("submit", lab.write("s.yaml", grid("streamed", 1, 1)))
    assert any(events.readline().startswith(b"data:") for _ in range(10))


def renewal(lab):
    """certbot replaces two symbolic links, one after the other."""
    authority = Authority(lab)

    def link(name, target):
        os.symlink(target, lab.path("link"))
        os.rename(lab.path("link"), lab.path(name))

    def served():
        return handshake(url, authority.context())[1]

    for name in ("old", "new", "third"):
        authority.issue(name)
    link("live.pem", "old.pem")
    link("live.key", "old.key")
    process, url = https_coordinator(lab, "--http-cert", "live.pem", "--http-key", "live.key")
    earlier = authority.context().wrap_socket(connect(url), server_hostname="localhost")
    link("live.pem", "new.pem")
    equal([served(), served()], ["old", "old"])
    equal(process.err().count("keeping the previous certificate"), 1)
    link("live.key", "new.key")
    equal(served(), "new")
    earlier.sendall(b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
    assert earlier.recv(100).startswith(b"HTTP/1.1 200")
    lab.write("new.key", lab.read("third.key"))
    lab.write("new.pem", lab.read("third.pem")[:-200])
    equal(served(), "new")
    assert "truncated" in process.err(), process.err()
    lab.write("new.pem", lab.read("third.pem"))
    equal(served(), "third")


def bad_files(lab):
    authority = Authority(lab)
    authority.issue("a")
    authority.issue("b")
    subprocess.run("openssl pkey -in a.key -aes128 -passout pass:words -out locked.key".split(),
                   cwd=lab.folder, check=True)
    os.chmod(lab.write("open.key", lab.read("a.key")), 0o640)
    os.chmod(lab.write("empty", ""), 0o600)
    for cert, key, says in [("a.pem", "b.key", "does not match"),
                            ("a.pem", "open.key", "chmod 600"),
                            ("a.pem", "locked.key", "passphrase"), ("a.pem", "absent", "absent"),
                            ("a.key", "a.key", "no certificate"),
                            ("empty", "a.key", "no certificate"),
                            ("a.pem", "empty", "no complete private key")]:
        lab.fails(*COORDINATOR, "--http-cert", cert, "--http-key", key, status=None, says=says)
    lab.fails(*COORDINATOR, "--http-cert", "a.pem", says="--http-key")
    both = "\ufeff" + (lab.read("a.key") + lab.read("a.pem")).replace("\n", "\r\n")
    os.chmod(lab.write("both.pem", both), 0o600)
    _, url = https_coordinator(lab, "--http-cert", "both.pem", "--http-key", "both.pem")
    equal(handshake(url, authority.context())[1], "a")


def unencrypted_token(lab):
    os.chmod(lab.write("token", os.urandom(16).hex()), 0o600)
    for host, warns in (("0.0.0.0", True), ("127.0.0.1", False)):
        process, _ = lab.coordinator("tcp://127.0.0.1:*", "--http", f"{host}:0",
                                     "--http-token-file", "token")
        equal("is not encrypted" in process.err(), warns)
        process.end()


def model_server(lab):
    authority = Authority(lab)
    lab.write("m/MLmodel", MLMODEL)
    lab.write("m/model.sh", "read -r header; while read -r x; do echo $((2 * x)); done\n")
    authority.issue("server")
    process = lab.start("serve", "./m", "--http", "127.0.0.1:0", "--web", "none",
                        "--http-cert", "server.pem", "--http-key", "server.key")
    url = process.wait_out(r"at (https://\S+) with.*\n  curl \1/invocations").group(1)
    response = request(authority, f"{url}/invocations", b'{"inputs": {"x": [21]}}')
    equal(json.load(response), {"predictions": [42]})
    process.end()


main(protocols, streams_and_files, renewal, bad_files, unencrypted_token, model_server)
