# SPDX-License-Identifier: Apache-2.0
"""A server on loopback that speaks as much S3 as winnow needs, checks every signature and
every hash, and can be slow, refuse, or go away."""

import datetime
import hashlib
import hmac
import http.server
import re
import socket
import threading
import time
import urllib.parse

KEY = "AKIAWINNOWTEST"
SECRET = "a/secret+with/signs"
BUCKET = "lab"


def sha(data):
    return hashlib.sha256(data).hexdigest()


def sign(secret, date, region, text):
    key = b"AWS4" + secret.encode()
    for part in (date, region, "s3", "aws4_request"):
        key = hmac.new(key, part.encode(), hashlib.sha256).digest()
    return hmac.new(key, text.encode(), hashlib.sha256).hexdigest()


class Refused(Exception):
    def __init__(self, status, code, more=""):
        super().__init__(code)
        self.status, self.code, self.more = status, code, more


class Server:
    def __init__(self):
        self.objects = {}
        self.uploads = {}  # id -> (key, {number: bytes})
        self.begun = 0
        self.received = 0  # bytes of bodies
        self.region = "us-east-1"
        self.clock_s = 0  # how far its clock is ahead
        self.fault = None  # given (method, key), may give what it refuses with
        self.hold = None  # given (method, key), true: the answer never comes
        self.held = threading.Event()
        self.cut = None  # given (method, key), true: half of the response's body comes
        self.keys = {KEY: SECRET}  # a secret of None: that key has expired
        self.signed = []  # (key, session token, region) of each request
        self.port = 0
        self.daemon = None
        self.connections = set()
        self.start()

    def start(self):
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self):
                super().setup()
                server.connections.add(self.connection)

            def finish(self):
                server.connections.discard(self.connection)
                super().finish()

            def log_message(self, *args):
                pass

            def do_any(self):
                server.answer(self)

            do_GET = do_PUT = do_POST = do_DELETE = do_any

        class Daemon(http.server.ThreadingHTTPServer):
            daemon_threads = True
            allow_reuse_address = True

            def handle_error(self, request, client_address):
                pass  # clients that were killed

        self.daemon = Daemon(("127.0.0.1", self.port), Handler)
        self.port = self.daemon.server_port
        threading.Thread(target=self.daemon.serve_forever, args=(0.02,), daemon=True).start()

    def stop(self):
        """Nobody is there any more; what was stored stays."""
        self.daemon.shutdown()
        self.daemon.server_close()
        for connection in list(self.connections):
            try:
                connection.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    def env(self):
        return {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.port}", "AWS_ACCESS_KEY_ID": KEY,
                "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_SHARED_CREDENTIALS_FILE": "/nonexistent",
                "AWS_CONFIG_FILE": "/nonexistent", "AWS_MAX_ATTEMPTS": "3"}

    def files(self):
        """Hash -> bytes of the files there, each checked against its name."""
        found = {}
        for key, data in list(self.objects.items()):
            if not key.endswith("/about.txt"):
                name = key.rsplit("/", 1)[1]
                assert sha(data) == name, f"{key} has other bytes"
                assert name not in found, f"{name} is there twice"
                found[name] = data
        return found

    # ---- a request ----

    def check(self, request, path, query, body):
        head = request.headers
        found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\d+)/([^/]+)/s3/aws4_request, *"
                             r"SignedHeaders=([^,]+), *Signature=(\w+)",
                             head["Authorization"] or "")
        if not found:
            raise Refused(403, "AccessDenied")
        key, date, region, names, signature = found.groups()
        stamp = head["x-amz-date"]
        then = datetime.datetime.strptime(stamp, "%Y%m%dT%H%M%SZ")
        then = then.replace(tzinfo=datetime.timezone.utc).timestamp()
        if abs(time.time() + self.clock_s - then) > 900:
            raise Refused(403, "RequestTimeTooSkewed")
        self.signed.append((key, head["x-amz-security-token"], region))
        if key not in self.keys:
            raise Refused(403, "InvalidAccessKeyId")
        if self.keys[key] is None:
            raise Refused(400, "ExpiredToken")
        if region != self.region:
            raise Refused(400, "AuthorizationHeaderMalformed", f"<Region>{self.region}</Region>")
        for needed in ("host", "x-amz-content-sha256", "x-amz-date"):
            assert needed in names.split(";"), f"{needed} is not signed"
        lines = "".join(f"{name}:{' '.join(head[name].split())}\n" for name in names.split(";"))
        pairs = sorted(urllib.parse.parse_qsl(query, keep_blank_values=True))
        pairs = "&".join(f"{urllib.parse.quote(n, '')}={urllib.parse.quote(v, '')}"
                         for n, v in pairs)
        form = "\n".join([request.command, urllib.parse.quote(path, "/~"), pairs, lines, names,
                          head["x-amz-content-sha256"]])
        text = "\n".join(["AWS4-HMAC-SHA256", stamp, f"{date}/{region}/s3/aws4_request",
                          sha(form.encode())])
        if sign(self.keys[key], date, region, text) != signature:
            raise Refused(403, "SignatureDoesNotMatch")
        if head["x-amz-content-sha256"] != sha(body):
            raise Refused(400, "XAmzContentSHA256Mismatch")

    def answer(self, request):
        body = request.rfile.read(int(request.headers.get("Content-Length") or 0))
        raw, _, query = request.path.partition("?")
        path = urllib.parse.unquote(raw)
        status, headers, data = 200, {}, b""
        self.received += len(body)
        try:
            if request.command != "GET" and "Content-Length" not in request.headers:
                raise Refused(411, "MissingContentLength")
            self.check(request, path, query, body)
            bucket, _, key = path[1:].partition("/")
            if bucket != BUCKET:
                raise Refused(404, "NoSuchBucket")
            fault = self.fault and self.fault(request.command, key)
            if fault:
                raise fault
            status, headers, data = self.carry_out(request, key, query, body)
        except Refused as refused:
            status = refused.status
            data = (f"<Error><Code>{refused.code}</Code><Message>no</Message>"
                    f"{refused.more}</Error>").encode()
        if self.hold and self.hold(request.command, path):
            self.held.set()
            request.close_connection = True
            while self.hold:
                time.sleep(0.02)
            return
        request.send_response(status)
        for name, value in headers.items():
            request.send_header(name, value)
        if status != 204:
            request.send_header("Content-Length", str(len(data)))
        request.end_headers()
        if self.cut and self.cut(request.command, path):
            data = data[:len(data) // 2]
            request.close_connection = True
        request.wfile.write(data)

    def carry_out(self, request, key, query, body):
        fields = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        method = request.command
        if "uploads" in fields or "uploadId" in fields:
            return self.part(method, key, fields, body)
        if method == "PUT":
            self.objects[key] = body
            return 200, {"ETag": f'"{sha(body)[:32]}"'}, b""
        if method == "DELETE":
            self.objects.pop(key, None)
            return 204, {}, b""
        if key not in self.objects:
            raise Refused(404, "NoSuchKey")
        data = self.objects[key]
        found = re.fullmatch(r"bytes=(\d+)-(\d+)", request.headers.get("Range") or "")
        if not found:
            return 200, {}, data
        return 206, {}, data[int(found.group(1)):int(found.group(2)) + 1]

    def part(self, method, key, fields, body):
        if "uploads" in fields:
            self.begun += 1
            name = f"id/{self.begun}+="
            self.uploads[name] = (key, {})
            return 200, {}, f"<R><UploadId>{name}</UploadId></R>".encode()
        name = fields["uploadId"]
        if name not in self.uploads or self.uploads[name][0] != key:
            raise Refused(404, "NoSuchUpload")
        parts = self.uploads[name][1]
        if method == "PUT":
            parts[int(fields["partNumber"])] = body
            return 200, {"ETag": f'"{sha(body)[:32]}"'}, b""
        del self.uploads[name]
        if method == "DELETE":
            return 204, {}, b""
        listed = re.findall(r"<PartNumber>(\d+)</PartNumber><ETag>(.*?)</ETag>", body.decode())
        assert listed == [(str(n), f'"{sha(parts[n])[:32]}"') for n in sorted(parts)], "the parts"
        self.objects[key] = b"".join(parts[n] for n in sorted(parts))
        return 200, {}, b"<R><ETag>x</ETag></R>"
