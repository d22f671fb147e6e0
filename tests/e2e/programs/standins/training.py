# SPDX-License-Identifier: Apache-2.0
"""The learning curves of all stand-ins."""
import math
import os
import signal


def losses(lr):
    """Ten evaluations. The trial that HOPELESS_TRIAL names is far worse than all others, then
    diverges and waits. It can end only by being pruned, however fast or slow the machine is."""
    hopeless = os.environ.get("WINNOW_TRIAL", "") == os.environ.get("HOPELESS_TRIAL")
    for epoch in range(1, 11):
        if hopeless and epoch == 8:
            yield math.nan
            signal.pause()
        yield (9 if hopeless else abs(math.log10(lr) + 2.5) / 9) + 1 / (epoch + 2)
