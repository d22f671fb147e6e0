# SPDX-License-Identifier: Apache-2.0
# Models at work, through the whole program.
add_unit_test(serving_lab test_lab.c LIBS cli)
# Its agent looks for the helper beside the program.
set_target_properties(test_serving_lab PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
add_dependencies(test_serving_lab winnow-trial)

add_python_tests("serving_")
