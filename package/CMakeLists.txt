# SPDX-License-Identifier: Apache-2.0
add_module(packages . rules)
target_link_libraries(packages PUBLIC base base_sys
  PRIVATE PkgConfig::archive PkgConfig::gnutls PkgConfig::sodium)

# python/, for python_code.c. packaging/build_wheel.py ships the same kinds of files.
include(Embed)
file(GLOB_RECURSE python_files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/python/*.py"
  "${PROJECT_SOURCE_DIR}/python/*.yaml" "${PROJECT_SOURCE_DIR}/python/*.typed")
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/python_tree.c" PREFIX python_tree
  ROOT "${PROJECT_SOURCE_DIR}/python" FILES ${python_files})
add_library(python_tree STATIC "${CMAKE_CURRENT_BINARY_DIR}/python_tree.c")
target_link_libraries(packages PRIVATE python_tree)
