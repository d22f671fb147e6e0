# SPDX-License-Identifier: Apache-2.0
add_subdirectory(helper)

include(Protobuf)
add_proto_library(tensorboard_gen agent/metrics/formats/tensorboard)
add_proto_library(wandb_gen agent/metrics/formats/wandb)

include(Embed)
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/wandb_hook_bytes.c" PREFIX embedded
  FILES "${CMAKE_CURRENT_SOURCE_DIR}/follow/wandb_hook.py")
add_library(wandb_hook_bytes STATIC "${CMAKE_CURRENT_BINARY_DIR}/wandb_hook_bytes.c")

# Pure: neither base_sys nor any library that touches the world.
add_module(agent_core engine mirror metrics metrics/*)
add_dependencies(agent_core tensorboard_gen_files wandb_gen_files)
target_link_libraries(agent_core PUBLIC core base PRIVATE tensorboard_gen wandb_gen)

add_module(agent . batch follow machine prepare process)
target_link_libraries(agent PUBLIC agent_core proto_wire packages http base_sys PkgConfig::uv
  PRIVATE flush_bytes wandb_hook_bytes PkgConfig::zlib ${CMAKE_DL_LIBS})
# Started by the library at run time.
add_dependencies(agent winnow-trial)

# Creates join tokens, and joins a coordinator with one.
add_module(agent_join join)
target_link_libraries(agent_join PUBLIC agent client)
