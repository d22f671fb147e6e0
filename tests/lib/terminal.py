# SPDX-License-Identifier: Apache-2.0
"""Runs a program in a pseudo-terminal. Needs only the standard library, for bare_root.py."""

import fcntl
import os
import select
import signal
import subprocess
import termios
from struct import pack
from typing import Any, Sequence

DEADLINE_S = 8 * float(os.environ.get("WINNOW_TEST_DEADLINE_S", 60))


class Terminal:
    """The program is in the foreground. `size` is rows and columns; `options` go to Popen."""

    def __init__(self, command: Sequence[str], size: tuple[int, int] = (0, 0), **options: Any):
        self.fd, device = os.openpty()
        fcntl.ioctl(device, termios.TIOCSWINSZ, pack("HHHH", *size, 0, 0))
        self.initial_settings = termios.tcgetattr(device)
        self.output = b""  # since the last input

        def attach() -> None:
            fcntl.ioctl(device, termios.TIOCSCTTY, 0)
            signal.signal(signal.SIGINT, signal.SIG_DFL)

        streams = dict.fromkeys(("stdin", "stdout", "stderr"), device)
        self.process = subprocess.Popen(command, start_new_session=True, preexec_fn=attach,
                                        **{**streams, **options})
        os.close(device)

    def has_output(self, timeout_s: float) -> bool:
        return bool(select.select([self.fd], [], [], timeout_s)[0])

    def read(self) -> bool:
        """Waits for more output. Returns False at its end."""
        assert self.has_output(DEADLINE_S), self.output
        try:
            data = os.read(self.fd, 65536)
        except OSError:  # the program has closed the terminal
            return False
        self.output += data
        return bool(data)

    def expect(self, text: str) -> str:
        while text.encode() not in self.output:
            assert self.read(), f"no {text!r} in {self.output!r}"
        return self.output.decode(errors="replace")

    def type(self, text: str) -> None:
        self.output = b""
        os.write(self.fd, text.encode())

    def close(self) -> None:
        os.close(self.fd)
        self.process.wait(DEADLINE_S)

    def finish(self, status: "int | None" = 0) -> str:
        """Returns the output after checking the exit status (None: any)."""
        return self.converse((), (), status)[0]

    def converse(self, prompts: tuple[bytes, ...], answers: Sequence[str],
                 status: "int | None" = 0) -> list[str]:
        """Expects one prompt for each answer, then the exit. Returns the output between them."""
        screens, left = [], list(answers)
        while self.read():
            if self.output.endswith(prompts):
                screens.append(self.output.decode())
                assert left, screens
                self.type(left.pop(0))
        screens.append(self.output.decode())
        exited = self.process.wait(DEADLINE_S)  # closing first would send it SIGHUP
        self.close()
        assert status in (None, exited) and not left, (exited, left, screens)
        return screens
