# SPDX-License-Identifier: Apache-2.0
# Checks of the tree itself; `ctest -L tidy` runs them all.
set(header_directories ${WINNOW_FOLDERS})
list(REMOVE_ITEM header_directories bench)
list(JOIN header_directories " " header_directories)
get_directory_property(warnings COMPILE_OPTIONS)
list(FILTER warnings INCLUDE REGEX "^-W")
add_test(NAME tidy_headers_alone WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/headers_alone.sh" "${PROJECT_BINARY_DIR}/gen" "${header_directories}"
  "${CMAKE_C_COMPILER}" -std=c23 -D_POSIX_C_SOURCE=200809L ${warnings} -Werror)

add_test(NAME tidy_tree COMMAND Python3::Interpreter
  "${CMAKE_CURRENT_SOURCE_DIR}/tree.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME tidy_self_test COMMAND Python3::Interpreter
  "${CMAKE_CURRENT_SOURCE_DIR}/tree.py" --self-test "${CMAKE_CURRENT_SOURCE_DIR}/bad")
add_test(NAME tidy_links COMMAND Python3::Interpreter
  "${CMAKE_CURRENT_SOURCE_DIR}/links.py" "${PROJECT_SOURCE_DIR}")
add_test(NAME tidy_links_self_test COMMAND Python3::Interpreter
  "${CMAKE_CURRENT_SOURCE_DIR}/links.py" --self-test)
add_test(NAME tidy_test_logs COMMAND Python3::Interpreter
  "${CMAKE_CURRENT_SOURCE_DIR}/test_check_test_logs.py" "${CMAKE_CTEST_COMMAND}" "${WINNOW_SKIPPED}")
add_test(NAME tidy_format COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/format.sh" "${PROJECT_SOURCE_DIR}")
set_tests_properties(tidy_format PROPERTIES SKIP_RETURN_CODE 77)

set(pure_libraries $<TARGET_FILE:base>)
foreach(library core analysis checks figure findings samplers pruners pool engine agent_core metrics
        serving_engine serving_measure serving_model)
  if(TARGET ${library})
    list(APPEND pure_libraries $<TARGET_FILE:${library}>)
  endif()
endforeach()
add_test(NAME tidy_pure_symbols COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/pure_symbols.sh" ${pure_libraries})

set(our_libraries "")
foreach(library
    base base_sys core analysis figure samplers pruners pool engine store proto packages
    serving_model
    serving_measure
    serving_engine
    serving
    serving_worker serving_deploy serving_image serving_server serving_score serving_check local_cluster
    agent_core metrics agent coordinator cli)
  if(TARGET ${library})
    list(APPEND our_libraries $<TARGET_FILE:${library}>)
  endif()
endforeach()
set(their_libraries "")
foreach(name zmq protobuf_c uv sqlite jansson yaml pcre2 sodium archive)
  get_target_property(files PkgConfig::${name} INTERFACE_LINK_LIBRARIES)
  list(APPEND their_libraries ${files})
endforeach()
list(FILTER their_libraries INCLUDE REGEX "\\.so$")
list(REMOVE_DUPLICATES their_libraries)
add_test(NAME tidy_symbol_clash COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/symbol_clash.sh" ${our_libraries} -- ${their_libraries})

# The two scripts must find what is wrong on purpose.
add_library(tidy_impure STATIC wrong/impure.c)
add_test(NAME tidy_pure_symbols_self_test COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/pure_symbols.sh" $<TARGET_FILE:tidy_impure>)
add_library(tidy_clash STATIC wrong/clash.c)
add_test(NAME tidy_symbol_clash_self_test COMMAND
  "${CMAKE_CURRENT_SOURCE_DIR}/symbol_clash.sh" $<TARGET_FILE:tidy_clash> --
  ${their_libraries})
set_tests_properties(tidy_pure_symbols_self_test PROPERTIES
  PASS_REGULAR_EXPRESSION "calls time")
set_tests_properties(tidy_symbol_clash_self_test PROPERTIES
  PASS_REGULAR_EXPRESSION "yaml_free .* exports")

set_tests_properties(
  tidy_tree tidy_self_test tidy_format tidy_pure_symbols tidy_symbol_clash tidy_test_logs
  tidy_pure_symbols_self_test tidy_symbol_clash_self_test tidy_links tidy_links_self_test
  tidy_headers_alone
  PROPERTIES LABELS tidy)

get_directory_property(tests TESTS)
label_tests(no_sanitizers ${tests})
