# SPDX-License-Identifier: Apache-2.0
"""The differential test of `serve`, `score` and `models check`; run.py describes it."""
