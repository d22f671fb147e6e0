# SPDX-License-Identifier: Apache-2.0
"""The part of W&B's client that winnow's hook wraps, with as much of protobuf as it uses."""
TYPES = {2: "history", 3: "summary", 12: "metric", 17: "run", 18: "exit", 100: "request"}


def varint(number):
    return bytes([number & 127 | 128]) + varint(number >> 7) if number > 127 else bytes([number])


def field(number, value):
    if isinstance(value, int):
        return varint(number << 3) + varint(value) if value else b""
    data = value.encode() if isinstance(value, str) else value
    return varint(number << 3 | 2) + varint(len(data)) + data


class Record:
    def __init__(self, number, body):
        self.type, self.data = TYPES[number], field(number, body)
        self.request = self

    def WhichOneof(self, name):
        return self.type

    def HasField(self, name):
        return self.type == "request" and name == "partial_history"

    def SerializeToString(self):
        return self.data


class InterfaceSock:
    def __init__(self, stream_id):
        self._stream_id = stream_id

    def _assign(self, record):
        record.data += field(200, field(1, self._stream_id))
