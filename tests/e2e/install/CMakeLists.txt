# SPDX-License-Identifier: Apache-2.0
# What `cmake --install` creates, used as people use it, and on older systems.
add_executable(old_kernel old_kernel.c)
set_target_properties(old_kernel PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")
# The helper of another release.
get_target_property(helper_sources winnow-trial SOURCES)
list(TRANSFORM helper_sources PREPEND "${PROJECT_SOURCE_DIR}/agent/helper/")
add_executable(other_helper ${helper_sources})
target_compile_definitions(other_helper PRIVATE _GNU_SOURCE HELPER_VERSION=99u)
target_compile_options(other_helper PRIVATE -fno-pie)
target_link_options(other_helper PRIVATE -static -no-pie)
set_target_properties(other_helper PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")

foreach(part prefix completion old_kernel)
  add_test(NAME install_${part}
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/test_${part}.py"
      "${PROJECT_BINARY_DIR}" "${PROJECT_SOURCE_DIR}")
  set_tests_properties(install_${part} PROPERTIES LABELS "install"
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lib")
endforeach()
