# SPDX-License-Identifier: Apache-2.0
# add_fuzz_target(NAME file.c... LIBS library...)
# Builds fuzz_NAME. With WINNOW_FUZZ it is a libFuzzer program (run it by hand:
# build-fuzz/tests/bin/fuzz_NAME tests/fuzz/corpora/NAME); otherwise a stand-alone driver
# runs every file of corpora/NAME through it, as the test fuzz_NAME.
function(add_fuzz_target name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "LIBS")
  set(corpus "${CMAKE_CURRENT_SOURCE_DIR}/corpora/${name}")
  if(WINNOW_FUZZ)
    add_executable(fuzz_${name} ${arg_UNPARSED_ARGUMENTS})
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz_${name} COMMAND fuzz_${name} -runs=0 "${corpus}")
  else()
    add_executable(fuzz_${name} standalone.c ${arg_UNPARSED_ARGUMENTS})
    add_test(NAME fuzz_${name} COMMAND fuzz_${name} "${corpus}")
  endif()
  target_link_libraries(fuzz_${name} PRIVATE ${arg_LIBS})
  set_target_properties(fuzz_${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/tests/bin")
  set_tests_properties(fuzz_${name} PROPERTIES
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT}" LABELS fuzz)
endfunction()

add_fuzz_target(yaml fuzz_yaml.c LIBS base)
add_fuzz_target(json fuzz_json.c LIBS base)
# Parsers of the other folders, as they come.
foreach(pair sweep_yaml:core mlproject:core filter:core metric_read:core metric_line:agent codec:proto link:serving
    json_request:coordinator archive:packages points:points
    question:serving_model mlmodel:serving_model config_merge:core)
  string(REGEX MATCH "^[^:]+" name "${pair}")
  string(REGEX MATCH "[^:]+$" library "${pair}")
  if(TARGET ${library} AND EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/fuzz_${name}.c")
    add_fuzz_target(${name} fuzz_${name}.c LIBS ${library})
  endif()
endforeach()
if(TARGET metrics)
  add_fuzz_target(metric_file fuzz_metric_file.c LIBS metrics testlib)
  add_fuzz_target(table fuzz_table.c LIBS metrics)
  add_fuzz_target(wandb_file fuzz_wandb_file.c LIBS metrics testlib)
endif()
