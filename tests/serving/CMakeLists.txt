# SPDX-License-Identifier: Apache-2.0
# End-to-end tests of model serving.
add_unit_test(serving_local_cluster test_local_cluster.c LIBS cli)
# Its agent looks for the helper beside the program.
set_target_properties(test_serving_local_cluster PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
add_dependencies(test_serving_local_cluster winnow-trial)

add_python_tests("serving_")

label_tests(no_sanitizers serving_differential)
label_tests(root serving_remote_workers)
