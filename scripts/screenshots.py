#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Takes the guides' screenshots of the web page and writes them to docs/images.
Runs the tutorial's sweep in a temporary directory, and needs chromium-headless-shell."""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BROWSER = "chromium-headless-shell"
WIDTH = 1150
MAX_BYTES = 150_000
TIMEOUT_S = 120


def run(*command: str) -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
    if result.returncode != 0:
        sys.exit(f"{' '.join(command)} failed:\n{result.stderr}")
    return result.stdout


def tutorial_block(language: str) -> str:
    tutorial = (ROOT / "docs/tutorial.md").read_text(encoding="utf-8")
    block = re.search(rf"^```{language}\b.*?\n(.*?)^```$", tutorial, re.M | re.S)
    if block is None:
        sys.exit(f"docs/tutorial.md has no {language} block")
    return block[1]


def run_sweeps(winnow: str) -> None:
    script = tutorial_block("python").replace("sleep(0.1)", "sleep(0.01)")
    Path("train.py").write_text(script, encoding="utf-8")
    Path("sweep.yaml").write_text(tutorial_block("yaml"), encoding="utf-8")
    shutil.copytree(ROOT / "examples/curve-fit", "curve-fit")
    start = (winnow, "run", "--slots", "1", "--http", "none")
    run(*start, "sweep.yaml", "--set", "budget.trials=30")
    run(*start, "curve-fit/front.yaml")


def views(winnow: str) -> list[tuple[str, str, int]]:
    """Returns the name, route and height of each screenshot."""
    finished = json.loads(run(winnow, "trials", "train", "--state", "finished", "-o", "json"))
    best = json.loads(run(winnow, "best", "train", "-o", "json"))["run_id"]
    compared = ",".join([best, *(trial["run_id"] for trial in finished[:2])])
    lines = ",".join(run_id[:10] for run_id in [best, *(trial["run_id"] for trial in finished[:4])])
    return [
        ("web", "sweeps/train?plot=overview", 724),
        ("slices", "sweeps/train?plot=parameters", 822),
        ("charts", f"sweeps/train?plot=charts&lines={lines}", 750),
        ("front", "sweeps/few-terms?plot=overview", 1070),
        ("trial", f"runs/{best}", 764),
        ("compare", f"compare?runs={compared}", 1170),
        ("runs", "experiments/0?filter=lr%20%3C%200.01", 600),
    ]


def take_screenshot(name: str, url: str, height: int) -> None:
    image = Path(f"{name}.png").resolve()
    # Chromium's sandbox does not start as root, as in a container.
    run(BROWSER, "--no-sandbox", "--disable-gpu", "--hide-scrollbars", "--disable-lcd-text",
        "--virtual-time-budget=4000", f"--window-size={WIDTH},{height}",
        f"--screenshot={image}", url)
    size = image.stat().st_size
    if size > MAX_BYTES:
        sys.exit(f"{image.name} has {size} bytes, more than {MAX_BYTES}: reduce its height")
    print(shutil.copy(image, ROOT / "docs/images"))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("winnow", help="the program, such as build/winnow")
    parser.add_argument("--port", type=int, default=21400, help="port of the page (%(default)s)")
    args = parser.parse_args()
    winnow = os.path.abspath(args.winnow)
    for program in (winnow, BROWSER):
        if shutil.which(program) is None:
            parser.error(f"cannot find the program {program}")
    # The sweeps must not reach the user's own home or coordinator.
    for variable in ("WINNOW_HOME", "WINNOW_CONNECT"):
        os.environ.pop(variable, None)
    address = f"127.0.0.1:{args.port}"
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        run_sweeps(winnow)
        with subprocess.Popen([winnow, "ui", "--http", address], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as server:
            try:
                if not any(f"http://{address}" in line for line in server.stdout or ()):
                    sys.exit(f"cannot serve the page at {address}: try another --port")
                for name, route, height in views(winnow):
                    take_screenshot(name, f"http://{address}/#/{route}", height)
            finally:
                server.terminate()


if __name__ == "__main__":
    main()
