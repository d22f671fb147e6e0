# SPDX-License-Identifier: Apache-2.0
# What a sweep found, asked for in each way: one file an answer, with lab.py as in
# tests/integration.
add_python_tests("answer_")

label_tests(no_sanitizers answer_bucket_profiles)
label_tests(root answer_join_far)
