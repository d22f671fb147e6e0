# SPDX-License-Identifier: Apache-2.0
"""Inspects a user's program in its own interpreter. Needs only the standard library."""
