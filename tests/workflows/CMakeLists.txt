# SPDX-License-Identifier: Apache-2.0
# End-to-end tests of inputs, outputs and workflows.
add_python_tests("workflow_")

label_tests(no_sanitizers workflow_examples workflow_reruns)
label_tests(disk workflow_kills)
