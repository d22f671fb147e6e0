# SPDX-License-Identifier: Apache-2.0
"""`winnow top` on a terminal: a sweep is shown, a filter works, a pause asks and happens, the
terminal is as before at each end; and one page in a pipe."""

import signal
import termios
import time

from lab import DEADLINE_S, TIMEOUT_S, WINNOW, Deadline, Lab, equal, grid, wait_for
from terminal import Terminal


class Top(Terminal):
    def __init__(self, lab, *args):
        super().__init__([WINNOW, "top", *args], (24, 80), stderr=None, cwd=lab.folder,
                         env={**lab.env, "TERM": "xterm"})

    def wait(self, text, deadline_s=DEADLINE_S):
        """Until it writes the text. Only what changes is written, so now and then it is made to
        write all of its page."""
        deadline = Deadline(deadline_s)
        drawn = time.monotonic()
        while text.encode() not in self.output:
            assert self.process.poll() is None, self.output
            assert not deadline.has_passed(), f"waited for {text!r}: {self.output[-4000:]!r}"
            if time.monotonic() > drawn + 1:
                self.output = b""
                self.process.send_signal(signal.SIGWINCH)
                drawn = time.monotonic()
            if self.has_output(0.05):
                self.read()

    def ended(self, status):
        wait_for("its end", lambda: not self.read())
        equal(termios.tcgetattr(self.fd), self.initial_settings, "settings of the terminal")
        self.process.wait(TIMEOUT_S)
        self.close()
        equal(self.process.returncode, status)
        assert b"\x1b[?1049l" in self.output, "the screen from before is not back"


def watch(lab):
    """While a coordinator runs the sweep: trials wait for a file, so that some always run."""
    gate = lab.path("gate")
    script = f"echo value={{x}}{{y}}; test {{x}} = 1 || while ! test -e {gate}; do sleep 0.1; done"
    run = lab.start("run", lab.write("sweep.yaml", grid("shown", 3, 4, script)), "--slots", "2",
                    "--cpus", "2", "-q")
    wait_for("a finished trial", lambda: lab.counts().get("finished", 0) >= 4)
    top = Top(lab)
    top.wait("shown")
    top.wait("4 of 12 done")
    top.wait("2 of 2 slots busy")
    top.type("/state = 'queued'\r")
    top.wait("filter: state = 'queued'")
    assert b"finished" not in top.output.split(b"filter: state")[-1], top.output
    top.type("/\x15vale > 1\r")  # Ctrl-U takes away what is there
    top.wait("did you mean 'value'?")
    top.type("p")
    top.wait("Pause shown?")
    equal(lab.state(), "running")
    top.type("y")
    wait_for("the pause", lambda: lab.state() == "paused")
    top.wait("shown is now paused")
    top.type("q")
    top.ended(0)
    open(gate, "w").close()
    run.end()


def read(lab):
    """A home that nobody runs."""
    top = Top(lab, "shown")
    top.wait("no coordinator")
    top.type("p")
    top.wait("winnow resume")
    top.type("s")
    top.wait("best first")
    top.type("\r")
    top.wait("log, following")
    top.wait("value=")
    top.process.terminate()
    top.ended(130)
    page = lab.winnow("top").out
    assert "shown" in page and "best" in page and "\x1b" not in page, page
    lab.fails("top", "nothing", says="nothing")
    lab.fails("top", "shown/1", says="expected a sweep")


def main():
    lab = Lab()
    watch(lab)
    read(lab)


main()
