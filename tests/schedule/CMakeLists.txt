# SPDX-License-Identifier: Apache-2.0
# CTest reads this directory last, when it has the tests of all the others.
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES "${CMAKE_CURRENT_SOURCE_DIR}/long_tests.cmake")
