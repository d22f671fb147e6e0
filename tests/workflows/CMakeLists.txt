# SPDX-License-Identifier: Apache-2.0
# End-to-end tests of inputs, outputs and workflows.
add_python_tests("workflow_")
