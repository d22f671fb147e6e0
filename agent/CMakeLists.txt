# SPDX-License-Identifier: Apache-2.0
add_subdirectory(helper)

include(Embed)
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/hook_bytes.c" PREFIX embedded
  FILES "${CMAKE_CURRENT_SOURCE_DIR}/follow/wandb_hook.py"
    "${CMAKE_CURRENT_SOURCE_DIR}/import_hook.py")
add_library(hook_bytes STATIC "${CMAKE_CURRENT_BINARY_DIR}/hook_bytes.c")

# Pure: neither base_sys nor any library that touches the world.
add_module(agent_core engine mirror)
target_link_libraries(agent_core PUBLIC core base)
add_module(saves_engine saves/engine)
target_link_libraries(saves_engine PUBLIC packages base)

add_module(agent . batch files follow gpu gpu/attempt machine prepare process saves saves/attempt)
target_sources(agent PRIVATE helper/stale_copies.c helper/tree.c)
set_source_files_properties(helper/tree.c PROPERTIES COMPILE_DEFINITIONS _GNU_SOURCE)
target_link_libraries(agent PUBLIC agent_core saves_engine metrics proto_wire packages http base_sys PkgConfig::uv
  PRIVATE flush_bytes hook_bytes PkgConfig::zlib ${CMAKE_DL_LIBS})
# Started by the library at run time.
add_dependencies(agent winnow-trial)
