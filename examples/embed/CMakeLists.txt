# SPDX-License-Identifier: Apache-2.0
# A program of its own that uses winnow's samplers: cmake -S examples/embed -B build-embed
cmake_minimum_required(VERSION 4.4)
project(embed LANGUAGES C)
set(CMAKE_C_STANDARD 23)

# The installed library, found in CMAKE_PREFIX_PATH too. Without one, or if WINNOW_SOURCE
# names winnow's source tree, only its pure folders are built, and nothing is installed.
set(WINNOW_SOURCE "" CACHE PATH "winnow's source tree")
if(NOT WINNOW_SOURCE)
  find_package(winnow QUIET)
endif()
if(NOT winnow_FOUND)
  if(NOT WINNOW_SOURCE)
    set(WINNOW_SOURCE "${CMAKE_CURRENT_SOURCE_DIR}/../..")
  endif()
  if(NOT EXISTS "${WINNOW_SOURCE}/samplers/sampler.h")
    message(FATAL_ERROR "winnow's library is not installed: name its place with "
      "-DCMAKE_PREFIX_PATH=, or the source tree with -DWINNOW_SOURCE=")
  endif()
  set(WINNOW_ONLY base core samplers)
  add_subdirectory("${WINNOW_SOURCE}" winnow EXCLUDE_FROM_ALL)
  add_library(winnow::sampler ALIAS samplers)
  include_directories("${WINNOW_SOURCE}")
endif()

add_executable(embed embed.c)
target_link_libraries(embed PRIVATE winnow::sampler m)
