# SPDX-License-Identifier: Apache-2.0
add_subdirectory(pool)
add_subdirectory(engine)

# The blocking client of the command line: nothing of the engine, and of the store only
# who holds a shared home.
add_library(client STATIC client.c control.c)
target_link_libraries(client PUBLIC base base_sys PRIVATE proto store)

add_module(coordinator . http notify EXCLUDE "^(client|control)[.]c")
target_compile_definitions(coordinator PRIVATE WINNOW_VERSION="${PROJECT_VERSION}")
target_link_libraries(coordinator PUBLIC base base_sys core engine store proto_wire http packages bucket
  PRIVATE samplers pruners)
include(Embed)
include(Web)
add_web_library(web_bytes)
target_link_libraries(coordinator PUBLIC base base_sys core engine store proto_wire http packages PRIVATE client samplers pruners web_bytes PkgConfig::zlib)
