# SPDX-License-Identifier: Apache-2.0
# add_module(NAME DIRECTORY… [EXCLUDE REGEX]) makes a static library of the C files in these
# directories, which are relative to the calling one. Subdirectories are not included.
function(add_module name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" EXCLUDE "")
  list(TRANSFORM arg_UNPARSED_ARGUMENTS APPEND /*.c OUTPUT_VARIABLE patterns)
  list(TRANSFORM patterns REPLACE "^[.]/" "")
  file(GLOB sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" ${patterns})
  if(arg_EXCLUDE)
    list(FILTER sources EXCLUDE REGEX "${arg_EXCLUDE}")
  endif()
  add_library(${name} STATIC ${sources})
endfunction()
