# SPDX-License-Identifier: Apache-2.0
"""A Hydra callback that lists its calls in the file `events`."""
import os

from hydra.experimental.callback import Callback

PATH = os.path.abspath("events")


def note(event):
    with open(PATH, "a") as file:
        print(event, file=file)


class Events(Callback):
    def on_multirun_start(self, config, **_):
        note("multirun start")

    def on_multirun_end(self, config, **_):
        note("multirun end")

    def on_job_end(self, config, job_return, **_):
        note("job end")
