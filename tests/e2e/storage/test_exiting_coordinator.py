# SPDX-License-Identifier: Apache-2.0
"""A change succeeds although the coordinator exits right after answering the command's ping."""
import json
import os
import re
import socket
import struct
import threading
from pathlib import Path
from urllib.request import Request, urlopen

from lab import equal, grid, main, repo, wait_for

ERRORS = re.findall(r"X\((ERR_\w+),", Path(repo("base", "err.h")).read_text())
# Envelopes of proto/winnow.proto.
VERSION = b"\x08\x82\x80\x04"
REPLY = VERSION + b'\x82\x01\x1e\x08\x01\x1a\x1a{"program":"winnow 0.7.0"}'
REFUSE = VERSION + b"\x4a\x02\x08" + bytes([ERRORS.index("ERR_CLOSED")])


def frame(data):
    return struct.pack("I", len(data)) + data


def serve(listener, marker, late):
    with listener, listener.accept()[0] as connection:
        connection.sendall(frame(b""))
        connection.recv(4096)
        listener.close()
        os.unlink(marker)
        connection.sendall(frame(REPLY) + frame(REFUSE))
        late.append(connection.recv(4096))


def the_change_is_made_without_it(lab):
    lab.winnow("run", lab.write("s.yaml", grid("s", 1, 1)), "--http", "none")
    tag = {"run_id": lab.json("show", "s")["id"], "key": "note", "value": "kept"}
    url = lab.start("ui", "--http", "127.0.0.1:0").wait_out(r"http://[\d.:]+").group()
    wait_for("the coordinator to exit", lambda: "winnow.sock" not in os.listdir(lab.home))
    home, listener, late = os.stat(lab.home), socket.socket(socket.AF_UNIX), []
    listener.bind(f"\0winnow-home-{home.st_dev:x}-{home.st_ino:x}-owner")
    listener.listen()
    marker = lab.write("home/winnow.sock", "")
    server = threading.Thread(target=serve, args=(listener, marker, late), daemon=True)
    server.start()
    urlopen(Request(f"{url}/api/2.0/mlflow/runs/set-tag", json.dumps(tag).encode(),
                    {"Content-Type": "application/json"})).close()
    server.join()
    equal((late, lab.json("show", "s")["tags"]["note"]), ([b""], "kept"))


main(the_change_is_made_without_it)
