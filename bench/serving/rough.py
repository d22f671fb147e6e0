# SPDX-License-Identifier: Apache-2.0
"""Oversized, chunked and truncated requests for an iris model."""

import json
import socket
import time
from typing import Callable

import servers

ROW = b"5.1,3.5,1.4,0.2\n"
BODY = b'{"dataframe_records": [{"sl": 5.1, "sw": 3.5, "pl": 1.4, "pw": 0.2}]}'
HEAD = b"POST /invocations HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"


def many_rows(port: int) -> str:
    """16 MB of CSV."""
    answer = servers.ask(port, "POST", "/invocations", b"sl,sw,pl,pw\n" + ROW * 1_000_000,
                         "text/csv")
    if answer.status != 200:
        return f"{answer.status} {answer.body[:200]!r}"
    predictions = json.loads(answer.body)["predictions"]
    return f"{answer.status}, {len(predictions)} answers, {sum(predictions)} of them not 0"


def raw(port: int, *parts: bytes, wait: bool = True) -> str:
    """Returns the first line of the response; with wait=False, disconnects instead."""
    with socket.create_connection(("127.0.0.1", port), timeout=60) as link:
        for part in parts:
            link.sendall(part)
            time.sleep(0.05)
        return link.recv(4096).partition(b"\r\n")[0].decode() if wait else "hung up"


def chunks(port: int) -> str:
    half = len(BODY) // 2
    return raw(port, HEAD + b"Transfer-Encoding: chunked\r\n\r\n",
               *(b"%x\r\n%s\r\n" % (len(part), part) for part in (BODY[:half], BODY[half:])),
               b"0\r\n\r\n")


def half(port: int) -> str:
    return raw(port, HEAD + b"Content-Length: 1000\r\n\r\n" + BODY, wait=False)


def hang_up(port: int) -> str:
    """Disconnects after a complete request, before the response."""
    return raw(port, HEAD + b"Content-Length: %d\r\n\r\n" % len(BODY) + BODY, wait=False)


def gigabyte(port: int) -> str:
    length = 1 << 30
    piece = b'{"inputs": [' + b"1," * ((1 << 19) - 6)
    with socket.create_connection(("127.0.0.1", port), timeout=60) as link:
        link.sendall(HEAD + b"Content-Length: %d\r\n\r\n" % length)
        try:
            for _ in range(length // len(piece)):
                link.sendall(piece)
        except (BrokenPipeError, ConnectionResetError):
            pass  # it has answered, and reads no more
        try:
            return link.recv(4096).partition(b"\r\n")[0].decode()
        except ConnectionResetError:
            return "closed"


ALL: dict[str, Callable[[int], str]] = {
    "a million rows": many_rows, "in chunks": chunks, "half a body": half,
    "gone before the answer": hang_up,
}
