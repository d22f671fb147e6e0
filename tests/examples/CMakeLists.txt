# SPDX-License-Identifier: Apache-2.0
# The first sweep of people who come with a program of their own, from `winnow init` on.
foreach(kind pytorch keras r cpp xgboost)
  add_test(NAME first_sweep_${kind}
    COMMAND Python3::Interpreter "${CMAKE_CURRENT_SOURCE_DIR}/first_sweep.py" ${kind})
  set_tests_properties(first_sweep_${kind} PROPERTIES
    TIMEOUT 600 # where PyTorch is installed, it takes seconds to import
    LABELS "integration"
    SKIP_REGULAR_EXPRESSION "${WINNOW_SKIPPED}"
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};WINNOW_UNDER_TEST=$<TARGET_FILE:winnow>;PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lib:${PROJECT_SOURCE_DIR}/tests/integration")
endforeach()

get_directory_property(tests TESTS)
label_tests(no_sanitizers ${tests})
