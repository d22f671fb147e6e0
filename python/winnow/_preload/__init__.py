# SPDX-License-Identifier: Apache-2.0
"""Starts Python trials with their libraries already imported (docs/internals/preload.md)."""
