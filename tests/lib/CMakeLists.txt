# SPDX-License-Identifier: Apache-2.0
add_library(testlib STATIC event_file.c fake_clock.c fault.c tmpdir.c wandb_records.c)
target_link_libraries(testlib PUBLIC PkgConfig::cmocka base)
# A PATH with the python3 that has the packages.
get_filename_component(python_directory "${Python3_EXECUTABLE}" DIRECTORY)
target_compile_definitions(testlib PUBLIC "TEST_PATH=\"${python_directory}:/usr/bin:/bin\"")
# cmocka 2 deprecates macros whose successors cmocka 1 lacks.
if(cmocka_VERSION VERSION_GREATER_EQUAL 2)
  target_compile_options(testlib PUBLIC -Wno-deprecated-declarations)
endif()

if(TARGET winnow AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  include(fast_start.cmake)
endif()

add_library(tsan_close OBJECT EXCLUDE_FROM_ALL tsan_close.c)
if(TARGET winnow AND WINNOW_SANITIZE STREQUAL "thread")
  target_sources(winnow PRIVATE $<TARGET_OBJECTS:tsan_close>)
endif()
