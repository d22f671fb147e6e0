# SPDX-License-Identifier: Apache-2.0
add_library(testlib STATIC event_file.c fake_clock.c fault.c tmpdir.c wandb_records.c)
target_link_libraries(testlib PUBLIC PkgConfig::cmocka base)

# winnow, linked to start quickly; see OBSERVER in tests/lib/lab.py.
if(TARGET winnow AND NOT WINNOW_SANITIZE)
  add_executable(winnow-observer $<TARGET_OBJECTS:winnow>)
  target_link_libraries(winnow-observer PRIVATE cli)
endif()
if(TARGET winnow AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  include(fast_start.cmake)
endif()
