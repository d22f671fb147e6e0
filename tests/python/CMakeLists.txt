# SPDX-License-Identifier: Apache-2.0
# The Python module of python/, with the program that was just built.
add_test(NAME python_module
  COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/test_module.py")
set_tests_properties(python_module PROPERTIES TIMEOUT 300 LABELS "integration"
  ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};WINNOW_PROGRAM=$<TARGET_FILE:winnow>;PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${PROJECT_SOURCE_DIR}/python")
# The packages of scripts/packages, such as pandas, belong to the system's Python.
find_program(WINNOW_SYSTEM_PYTHON python3 HINTS /usr/bin)
add_test(NAME python_results
  COMMAND "${WINNOW_SYSTEM_PYTHON}" "${CMAKE_CURRENT_SOURCE_DIR}/test_results.py")
set_tests_properties(python_results PROPERTIES TIMEOUT 300 LABELS "integration"
  ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};WINNOW_UNDER_TEST=$<TARGET_FILE:winnow>;PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${PROJECT_SOURCE_DIR}/python:${PROJECT_SOURCE_DIR}/tests/integration")
add_python_tests(python_)

get_directory_property(tests TESTS)
label_tests(no_sanitizers ${tests})
