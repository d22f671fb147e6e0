# SPDX-License-Identifier: Apache-2.0
# How models come into the registry: one file a subject, with lab.py as in tests/integration.
add_python_tests("")
