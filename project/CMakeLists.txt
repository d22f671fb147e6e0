# SPDX-License-Identifier: Apache-2.0
add_module(packages package)
target_link_libraries(packages PUBLIC base base_sys
  PRIVATE PkgConfig::archive PkgConfig::sodium)

# Reads points, results and learning curves from other tools' tables and from other sweeps.
add_module(points points)
target_link_libraries(points PUBLIC client analysis PRIVATE PkgConfig::zlib)

# Drafts sweep files from a program's --help and source, and from other tools' files.
add_module(infer infer convert)
target_link_libraries(infer PUBLIC core base_sys packages samplers pruners)

# python/, for python_code.c. packaging/build_wheel.py ships the same kinds of files.
include(Embed)
file(GLOB_RECURSE python_files CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/python/*.py"
  "${PROJECT_SOURCE_DIR}/python/*.yaml" "${PROJECT_SOURCE_DIR}/python/*.typed")
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/python_tree.c" PREFIX python_tree
  ROOT "${PROJECT_SOURCE_DIR}/python" FILES ${python_files})
add_library(python_tree STATIC "${CMAKE_CURRENT_BINARY_DIR}/python_tree.c")

# Loads a sweep file and its project, checks them, and submits them.
add_module(project . follow_up inputs)
target_link_libraries(project PUBLIC findings infer points packages client agent
  PRIVATE python_tree)

# Previews, simulates and tries a sweep for `winnow plan`.
add_module(plan plan)
target_link_libraries(plan PUBLIC project reports agent_core)
