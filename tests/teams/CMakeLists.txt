# SPDX-License-Identifier: Apache-2.0
# End-to-end tests of users, permissions, approvals and TLS.
add_python_tests("teams_")

label_tests(no_sanitizers teams_hidden teams_matrix)
label_tests(root teams_identity teams_matrix)
