# SPDX-License-Identifier: Apache-2.0
"""Commands refuse a coordinator before 0.7.0. A relay changes the version that it reports."""

import re
import socket
import threading

from lab import equal, grid, main


def relay(endpoint, version):
    listener = socket.create_server(("127.0.0.1", 0))

    def forward(source, target):
        try:
            while data := source.recv(1 << 16):
                # Spaces after the JSON string keep the frame's length.
                target.sendall(re.sub(rb'"winnow [0-9.]+",\s*"protocol":\s*"[0-9.]+"',
                                      lambda old: f'"winnow {version}"'.encode().ljust(len(old[0])),
                                      data))
            target.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # a peer has exited

    def accept():
        while True:
            near = listener.accept()[0]
            far = socket.create_connection(("127.0.0.1", int(endpoint.rsplit(":", 1)[1])))
            for ends in ((near, far), (far, near)):
                threading.Thread(target=forward, args=ends, daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return f"tcp://127.0.0.1:{listener.getsockname()[1]}"


def only_older_ones_are_refused(lab):
    _, endpoint = lab.coordinator()
    lab.write("s.yaml", grid("s", 2, 1))
    old = relay(endpoint, "0.6.0")
    for words in (("ls",), ("submit", "s.yaml"), ("stop", "s")):
        lab.fails(*words, "--connect", old, status=1,
                  says=["runs winnow 0.6.0", "do not run again"])
    for version in ("0.7.0", "0.10.0", "1.0.0"):
        equal(lab.json("ls", "--connect", relay(endpoint, version)), [], version)


main(only_older_ones_are_refused)
