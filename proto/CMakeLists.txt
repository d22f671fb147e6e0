# SPDX-License-Identifier: Apache-2.0
include(Protobuf)
add_proto_library(proto_gen proto/winnow)

add_module(proto .)
# Whoever includes proto/codec.h needs the generated header first.
add_dependencies(proto proto_gen_files)
target_link_libraries(proto PUBLIC base base_sys proto_gen PkgConfig::uv
  PRIVATE PkgConfig::zmq PkgConfig::sodium)

# Core's structs as messages, and back: both ends use the same.
add_module(proto_wire wire)
target_link_libraries(proto_wire PUBLIC core proto)
