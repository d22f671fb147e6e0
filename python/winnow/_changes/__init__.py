# SPDX-License-Identifier: Apache-2.0
"""Tells whether a function, its variables or its data files have changed.

`fingerprint.Fingerprint` identifies a function and compares it with a stored one, and
`reads.ReadObserver` reports the files that it reads. Nothing here knows studies or sweeps, and
nothing elsewhere reads bytecode.
"""

__all__ = ["collected", "data_files", "dependencies", "digest", "fingerprint", "inspection",
           "reads", "run_times", "walk", "wrapping"]
