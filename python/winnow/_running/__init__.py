# SPDX-License-Identifier: Apache-2.0
"""Calls a study's function in the calling thread, in threads or in forked processes.

`optimize` has the loop, and `fork` makes a forked process independent of its parent.
"""

__all__ = ["fork", "optimize"]
