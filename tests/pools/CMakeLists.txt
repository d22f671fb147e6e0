# SPDX-License-Identifier: Apache-2.0
# Pools: one file a subject, with lab.py as in tests/integration.
add_python_tests("")
