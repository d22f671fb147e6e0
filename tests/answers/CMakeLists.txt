# SPDX-License-Identifier: Apache-2.0
# What a sweep found, asked for in each way: one file an answer, with lab.py as in
# tests/integration.
add_python_tests("answer_")
