# SPDX-License-Identifier: Apache-2.0
"""Clients that keep one connection to a coordinator, over HTTP or ZeroMQ, and a home with
users to try them on. Each request returns an Outcome."""

import collections
import ctypes
import http.client
import json
import os
import urllib.parse

from lab import TIMEOUT_S

OK, DENIED, MISSING, UNAUTHENTICATED = "ok", "denied", "missing", "unauthenticated"
Outcome = collections.namedtuple("Outcome", "kind text")

HTTP_KINDS = {200: OK, 401: UNAUTHENTICATED, 403: DENIED, 404: MISSING}
# enum err_code, which is part of the protocol.
WIRE_KINDS = {0: OK, 3: MISSING, 12: DENIED}


def wire_kind(code):
    return WIRE_KINDS.get(code, f"error {code}")


class Http:
    def __init__(self, url, token=None, uid=None):
        """uid: the Unix account that opens the connection; this takes root."""
        self.uid = uid
        self.connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc,
                                                     timeout=TIMEOUT_S)
        self.headers = {"Content-Type": "application/json"}
        if token is not None:
            self.headers["Authorization"] = f"Bearer {token}"

    def connect(self):
        if self.uid is not None and self.connection.sock is None:
            os.seteuid(self.uid)
            try:
                self.connection.connect()
            finally:
                os.seteuid(0)

    def send(self, method, path, args=None, body=None):
        if args and method == "GET":
            args = {k: json.dumps(v) if isinstance(v, bool) else v for k, v in args.items()}
            path += "?" + urllib.parse.urlencode(args, doseq=True)
        elif args is not None and method != "GET":
            body = json.dumps(args).encode()
        self.connect()
        self.connection.request(method, path, body, self.headers)
        response = self.connection.getresponse()
        kind = HTTP_KINDS.get(response.status, f"status {response.status}")
        if response.getheader("Content-Type", "").startswith("text/event-stream"):
            self.connection.close()
            return Outcome(kind, "")
        return Outcome(kind, response.read().decode(errors="replace"))


def varint(number):
    out = b""
    while number > 127:
        out, number = out + bytes([number & 127 | 128]), number >> 7
    return out + bytes([number])


def encode(fields):
    """A protobuf message from {field number: integer or bytes}."""
    return b"".join(varint(key << 3) + varint(value) if isinstance(value, int)
                    else varint(key << 3 | 2) + varint(len(value)) + value
                    for key, value in fields.items())


def decode(data):
    fields, at = {}, 0

    def read_varint():
        nonlocal at
        number = shift = 0
        while True:
            number, shift, at = number | (data[at] & 127) << shift, shift + 7, at + 1
            if data[at - 1] < 128:
                return number

    while at < len(data):
        key, value = read_varint(), read_varint()
        if key & 7 == 2:
            value, at = data[at:at + value], at + value
        fields[key >> 3] = value
    return fields


class Zmq:
    """Request and Reply of proto/winnow.proto, through the libzmq that winnow uses."""

    lib = ctypes.CDLL("libzmq.so.5")
    lib.zmq_ctx_new.restype = lib.zmq_socket.restype = ctypes.c_void_p
    context = ctypes.c_void_p(lib.zmq_ctx_new())
    buffer = ctypes.create_string_buffer(2 << 20)
    DEALER, LINGER, RCVTIMEO = 5, 17, 27
    CURVE_OPTIONS = {"public": 48, "secret": 49, "coordinator": 50}

    def __init__(self, endpoint, key_file=None):
        self.socket = ctypes.c_void_p(self.lib.zmq_socket(self.context, self.DEALER))
        self.set(self.LINGER, bytes(ctypes.c_int(0)))
        self.set(self.RCVTIMEO, bytes(ctypes.c_int(int(TIMEOUT_S * 1000))))
        if key_file is not None:
            with open(key_file) as f:
                for word, _, value in (line.strip().partition(" ") for line in f):
                    if word in self.CURVE_OPTIONS:
                        self.set(self.CURVE_OPTIONS[word], value.strip().encode())
        assert self.lib.zmq_connect(self.socket, endpoint.encode()) == 0

    def set(self, option, value):
        assert self.lib.zmq_setsockopt(self.socket, option, value,
                                       ctypes.c_size_t(len(value))) == 0

    def send(self, verb, args, data=b""):
        request = encode({1: 1, 2: verb.encode(), 3: json.dumps(args).encode(), 4: data})
        frame = encode({1: 1 << 16 | 1, 15: request})
        assert self.lib.zmq_send(self.socket, frame, ctypes.c_size_t(len(frame)), 0) > 0
        text = b""
        while True:
            size = self.lib.zmq_recv(self.socket, self.buffer,
                                     ctypes.c_size_t(len(self.buffer)), 0)
            assert size > 0, f"no reply to {verb}"
            reply = decode(decode(ctypes.string_at(self.buffer, size))[16])
            text += reply.get(3, b"")
            if not reply.get(4):
                return Outcome(wire_kind(reply.get(2, 0)), text.decode(errors="replace"))

    def ask(self, verb, /, **args):
        """The JSON of a request that must succeed."""
        outcome = self.send(verb, args)
        assert outcome.kind == OK, (verb, args, outcome)
        return json.loads(outcome.text)

    def try_track(self, endpoint, /, **request):
        return self.send("track", {"endpoint": endpoint, "request": request})

    def track(self, endpoint, /, **request):
        return self.ask("track", endpoint=endpoint, request=request)


class Team:
    """A running coordinator with keys and an HTTP token. `owner` uses its local socket."""

    HTTP_TOKEN = "the-token-of-the-released-version"

    def __init__(self, lab, accounts=False):
        """accounts: without the HTTP token, because it turns off logins by Unix account."""
        self.lab = lab
        self.hand_made_key = self.keygen("laptop")
        token_file = lab.write("token", self.HTTP_TOKEN)
        os.chmod(token_file, 0o600)
        self.process, self.url = lab.tracking(
            *([] if accounts else ["--http-token-file", token_file]))
        self.endpoint = self.process.wait_out(r"(tcp://[0-9.:]+)").group(1)
        self.owner = Zmq(f"ipc://{lab.home}/winnow.sock")
        self.tokens, self.keys = {}, {}

    def keygen(self, name):
        self.lab.winnow("keygen", name)
        return os.path.join(self.lab.home, "keys", f"{name}.key")

    def add_user(self, name, **settings):
        """Returns a connection with the user's key."""
        self.tokens[name] = self.owner.track("USER_CREATE", name=name, **settings)["secret"]
        self.keys[name] = self.keygen(name)
        return Zmq(self.endpoint, self.keys[name])

    def grant(self, subject, level, target="*"):
        self.owner.track("GRANT_SET", subject=subject, level=level, object=target)
