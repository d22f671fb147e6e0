# SPDX-License-Identifier: Apache-2.0
# scripts/compat.sh is not part of the gate, but its comparison is tested there.
add_python_tests("${CMAKE_CURRENT_SOURCE_DIR}")
label_tests(no_sanitizers compat_compare)

# CTest reads this directory last, when it has the tests of all the others.
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES "${PROJECT_SOURCE_DIR}/tests/long_tests.cmake")
