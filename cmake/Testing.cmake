# SPDX-License-Identifier: Apache-2.0
# add_unit_test(NAME file.c... LIBS library...)
# Builds the cmocka program test_NAME (into tests/bin) and registers it with ctest
# under the same name. Give `base_sys` in LIBS if the test uses base/sys.
set(WINNOW_TEST_ENVIRONMENT
  "ASAN_OPTIONS=detect_leaks=1:strict_string_checks=1:detect_stack_use_after_return=1:handle_sigill=1"
  "UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1"
  "TSAN_OPTIONS=halt_on_error=1:suppressions=${PROJECT_SOURCE_DIR}/tests/lib/tsan.supp"
  "LSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/lib/lsan.supp:print_suppressions=0")
# For SKIP_REGULAR_EXPRESSION, which overrides a failure. winnow's own messages also contain the
# word, but never at the start of a line.
set(WINNOW_SKIPPED "(^|\n)skipped: ")

function(add_unit_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LIBS")
  if(NOT arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "add_unit_test(${name}): no source file")
  endif()
  add_executable(test_${name} ${arg_UNPARSED_ARGUMENTS})
  target_link_libraries(test_${name} PRIVATE ${arg_LIBS} testlib)
  target_link_options(test_${name} PRIVATE ${WINNOW_FAST_LINKER})
  set_target_properties(test_${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")
  add_test(NAME test_${name} COMMAND test_${name})
  # Unit tests are short and rarely wait, so they start last and keep the cores busy to the end.
  set_tests_properties(test_${name} PROPERTIES COST -1
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}" LABELS unit)
endfunction()

# label_tests(LABEL test...)
# Declares a need of tests of the calling directory. scripts/test.sh selects tests by these labels,
# which docs/internals/development.md describes.
function(label_tests label)
  if(NOT label MATCHES "^(root|system|web|sanitized|no_sanitizers|both_builds|disk)$")
    message(FATAL_ERROR "label_tests: unknown label ${label}")
  endif()
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${label})
  if(label STREQUAL "disk")
    # scripts/test.sh points TMPDIR to a file system in memory.
    set_property(TEST ${ARGN} APPEND PROPERTY ENVIRONMENT_MODIFICATION "TMPDIR=unset:")
  endif()
endfunction()
