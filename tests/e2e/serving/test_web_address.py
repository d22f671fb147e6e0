# SPDX-License-Identifier: Apache-2.0
"""Every command that starts its own coordinator can move the web page or turn it off."""

import socket
import urllib.request

from lab import TIMEOUT_S, equal, grid, main

MLMODEL = """flavors:
  command: {run: python3 score.py}
signature:
  inputs: '[{"name": "x", "type": "double"}]'
"""
SCORE = "import sys\nfor line in sys.stdin:\n    print(1, flush=True)\n"


def make_model(lab):
    lab.write("model/MLmodel", MLMODEL)
    lab.write("model/score.py", SCORE)


def http_option(lab):
    """An address that is in use is an error, which shows that the option is applied."""
    make_model(lab)
    lab.write("rows.csv", "x,y\n1,1\n2,0\n")
    lab.write("sweep.yaml", grid("s", x=2, y=1))
    lab.winnow("run", "sweep.yaml", "-q", "--http", "none")
    lab.winnow("models", "add", "m", "./model")
    with socket.create_server(("127.0.0.1", 0)) as taken:
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        for command in (("plan", "sweep.yaml", "--try"),
                        ("reproduce", "s/0"),
                        ("score", "./model", "rows.csv"),
                        ("models", "check", "m/1", "--data", "rows.csv"),
                        ("confirm", "s", "--repeats", "2")):
            result = lab.winnow(*command, "--http", address, status=None)
            assert result.status != 0 and address in result.err, str(result)
            lab.winnow(*command, "--http", "none")


def web_option(lab):
    """For `serve`, --http is the prediction address and --web that of the page."""
    make_model(lab)
    for web in ("127.0.0.1:0", "none"):
        server = lab.start("serve", "./model", "--http", "127.0.0.1:0", "--web", web)
        server.wait_out("/invocations")
        if web == "none":
            assert "/#/models" not in server.err(), server.err()
        else:
            page = server.wait_err(r"(http://127.0.0.1:(\d+)/)#/models")
            assert page.group(2) != "5000", page.group(0)
            with urllib.request.urlopen(page.group(1), timeout=TIMEOUT_S) as response:
                equal(response.status, 200)
        equal(server.end(), 0)


main(http_option, web_option)
