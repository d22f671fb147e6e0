# SPDX-License-Identifier: Apache-2.0
# End-to-end tests of users, permissions, approvals and TLS.
add_python_tests("teams_")
