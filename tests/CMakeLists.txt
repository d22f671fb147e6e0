# SPDX-License-Identifier: Apache-2.0
if(NOT WINNOW_FUZZ)
  add_link_options(${WINNOW_FAST_LINKER})
endif()

add_subdirectory(lib)
foreach(folder ${WINNOW_FOLDERS})
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder}/CMakeLists.txt")
    add_subdirectory(unit/${folder})
  endif()
endforeach()
add_subdirectory(tidy)
add_subdirectory(fuzz)

# add_program_test(NAME COMMAND…) adds a test that runs the whole program.
function(add_program_test name)
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES
    LABELS "integration" SKIP_REGULAR_EXPRESSION "${WINNOW_SKIPPED}"
    ENVIRONMENT "${WINNOW_TEST_ENVIRONMENT};WINNOW_UNDER_TEST=$<TARGET_FILE:winnow>;PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/lib")
endfunction()

# Adds the scripts of a directory: test_NAME.py as DIRECTORY_NAME, and tNNNN_NAME.py by its name.
function(add_python_tests directory)
  get_filename_component(feature "${directory}" NAME)
  file(GLOB files CONFIGURE_DEPENDS "${directory}/test_*.py" "${directory}/t[0-9]*.py")
  foreach(file ${files})
    get_filename_component(name "${file}" NAME_WE)
    string(REGEX REPLACE "^test_" "${feature}_" name "${name}")
    if(NOT TEST ${name}) # else it has a command of its own
      add_program_test(${name} Python3::Interpreter "${file}")
    endif()
  endforeach()
endfunction()

# These need the whole program. compat must be last, see there.
if(TARGET winnow)
  foreach(folder contract sim fault e2e compat)
    add_subdirectory(${folder})
  endforeach()
endif()

# scripts/test.sh runs these in another build.
foreach(name ${WINNOW_UNBUILT_TESTS})
  if(TARGET ${name})
    set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL TRUE)
  endif()
endforeach()
