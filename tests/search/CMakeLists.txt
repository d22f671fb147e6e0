# SPDX-License-Identifier: Apache-2.0
# Search, from the first trial to its conclusions: one file a subject, with lab.py as in tests/integration.
file(GLOB search CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/test_*.py")
foreach(file ${search})
  get_filename_component(name "${file}" NAME_WE)
  string(REPLACE "test_" "" name "${name}")
  add_test(NAME ${name} COMMAND Python3::Interpreter "${file}")
  set_tests_properties(${name} PROPERTIES
    TIMEOUT 300 LABELS "integration" SKIP_REGULAR_EXPRESSION "skipped: "
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};WINNOW_UNDER_TEST=$<TARGET_FILE:winnow>;PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lib:${PROJECT_SOURCE_DIR}/tests/integration")
endforeach()
