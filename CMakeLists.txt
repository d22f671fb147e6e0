# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 4.4)
project(winnow VERSION 0.8.0 LANGUAGES C)

option(WINNOW_WERROR "Treat warnings as errors" OFF)
option(WINNOW_TESTS "Build the tests, which need cmocka and Python" ON)
set(WINNOW_UNBUILT_TESTS "" CACHE STRING "Tests whose programs are built only on request")
option(WINNOW_FUZZ "Build the fuzz targets with libFuzzer (clang)" OFF)
option(WINNOW_COVERAGE "Instrument for gcov" OFF)
set(WINNOW_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize= (empty: none)")
option(WINNOW_SANITIZE_TRAP "Undefined behaviour ends with a stack trace and no message" ON)

if(CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "winnow needs GCC 16 or newer, and ${CMAKE_C_COMPILER} is "
    "${CMAKE_C_COMPILER_VERSION}. docs/install.md says how to get it.")
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# Assertions stay on in every build, so no NDEBUG.
set(CMAKE_C_FLAGS_RELEASE "-O2 -g1")
set(CMAKE_C_FLAGS_DEBUG "-O1 -g -fno-omit-frame-pointer")
# ar writes the index itself, so ranlib need not copy each library again.
if(WINNOW_SANITIZE)
  set(thin_archive T) # refers to the objects instead of copying them; such libraries are not installed
endif()
set(CMAKE_C_ARCHIVE_CREATE "<CMAKE_AR> qcs${thin_archive} <TARGET> <OBJECTS>")
set(CMAKE_C_ARCHIVE_APPEND "<CMAKE_AR> qs${thin_archive} <TARGET> <OBJECTS>")
set(CMAKE_C_ARCHIVE_FINISH "")

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(Commit)
include(Dependencies)
include(Modules)
include(Warnings)
include(Sanitizers)
include(Testing)

add_compile_definitions(_POSIX_C_SOURCE=200809L)
add_compile_options(
  -ffp-contract=off -fstack-protector-strong -fPIE -fno-common
  "-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=")
# Otherwise `{ 0 }` clears only the first member of a union.
add_compile_options("$<$<C_COMPILER_ID:GNU>:-fzero-init-padding-bits=all>")
# Not for libraries, where either would override -shared.
set(is_program "$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>")
if(WINNOW_SANITIZE)
  # Relocating the sanitizers' tables would take a fifth of a short command's time.
  add_link_options("$<${is_program}:-no-pie>")
else()
  add_link_options("$<${is_program}:-pie>" -Wl,-z,relro,-z,now)
endif()
# The libraries of base/sys/lazy.def are named to the linker, but must not be loaded at the start.
add_link_options(-Wl,--as-needed)
include_directories("${PROJECT_SOURCE_DIR}")

# The program itself lies at the top of the build folder.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")

enable_testing()
# Order follows the layers: a folder links only what stands before it. A shorter list
# builds a part, with its tests: -DWINNOW_ONLY="base;core".
set(WINNOW_FOLDERS
  base core package metrics http figure samplers pruners analysis proto store agent coordinator
  client serving workflow cli bench)
if(WINNOW_ONLY)
  set(WINNOW_FOLDERS ${WINNOW_ONLY})
endif()
foreach(folder ${WINNOW_FOLDERS})
  add_subdirectory(${folder})
endforeach()
if(WINNOW_TESTS)
  add_subdirectory(tests)
endif()
if(TARGET winnow)
  include(Install)
endif()
