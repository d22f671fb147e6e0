# SPDX-License-Identifier: Apache-2.0
"""Imported before the stand-in for transformers takes over."""
