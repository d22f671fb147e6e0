# SPDX-License-Identifier: Apache-2.0
add_subdirectory(pool)
add_subdirectory(engine)

add_module(coordinator . access files http notify peers requests study webhooks)
target_compile_definitions(coordinator PRIVATE WINNOW_VERSION="${PROJECT_VERSION}")
include(Embed)
include(Web)
add_web_library(web_bytes)
target_link_libraries(coordinator PUBLIC base base_sys core engine store proto_wire http packages bucket
  PRIVATE metrics samplers pruners web_bytes PkgConfig::zlib PkgConfig::sodium)
