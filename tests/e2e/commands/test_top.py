# SPDX-License-Identifier: Apache-2.0
"""`winnow top` on a terminal: a sweep is shown, a filter works, a pause asks and happens, the
terminal is as before at each end; and one page in a pipe."""

import fcntl
import os
import pty
import select
import signal
import struct
import subprocess
import termios
import time

from lab import DEADLINE_S, WINNOW, Lab, equal, grid, wait_for


class Terminal:
    """A program on a terminal of its own, and what it wrote there since the last look."""

    def __init__(self, lab, *args):
        self.ours, self.theirs = pty.openpty()
        self.rows = 24
        self.resize(80)
        self.before = termios.tcgetattr(self.theirs)
        self.popen = subprocess.Popen([WINNOW, *args], stdin=self.theirs, stdout=self.theirs,
                                      cwd=lab.folder, start_new_session=True,
                                      env={**lab.env, "TERM": "xterm"})
        self.written = b""

    def resize(self, cols):
        fcntl.ioctl(self.theirs, termios.TIOCSWINSZ, struct.pack("HHHH", self.rows, cols, 0, 0))

    def read(self):
        if select.select([self.ours], [], [], 0.05)[0]:
            self.written += os.read(self.ours, 65536)
        return self.written

    def wait(self, text, deadline_s=DEADLINE_S):
        """Until it writes the text. Only what changes is written, so now and then it is made to
        write all of its page."""
        end = time.monotonic() + deadline_s
        drawn = time.monotonic()
        while text.encode() not in self.read():
            assert self.popen.poll() is None, self.written
            assert time.monotonic() < end, f"waited for {text!r}: {self.written[-4000:]!r}"
            if time.monotonic() > drawn + 1:
                self.written = b""
                self.popen.send_signal(signal.SIGWINCH)
                drawn = time.monotonic()

    def type(self, text):
        self.written = b""
        os.write(self.ours, text.encode())

    def ended(self, status):
        wait_for("its end", lambda: self.read() and self.popen.poll() is not None)
        equal(self.popen.returncode, status)
        equal(termios.tcgetattr(self.theirs), self.before, "settings of the terminal")
        assert b"\x1b[?1049l" in self.written, "the screen from before is not back"
        os.close(self.ours)
        os.close(self.theirs)


def watch(lab):
    """While a coordinator runs the sweep: trials wait for a file, so that some always run."""
    gate = lab.path("gate")
    script = f"echo value={{x}}{{y}}; test {{x}} = 1 || while ! test -e {gate}; do sleep 0.1; done"
    run = lab.start("run", lab.write("sweep.yaml", grid("shown", 3, 4, script)), "--slots", "2",
                    "--cpus", "2", "-q")
    wait_for("a finished trial", lambda: lab.counts().get("finished", 0) >= 4)
    top = Terminal(lab, "top")
    top.wait("shown")
    top.wait("4 of 12 done")
    top.wait("2 of 2 slots busy")
    top.type("/state = 'queued'\r")
    top.wait("filter: state = 'queued'")
    assert b"finished" not in top.written.split(b"filter: state")[-1], top.written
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
    top = Terminal(lab, "top", "shown")
    top.wait("no coordinator")
    top.type("p")
    top.wait("winnow resume")
    top.type("s")
    top.wait("best first")
    top.type("\r")
    top.wait("log, following")
    top.wait("value=")
    top.popen.terminate()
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
