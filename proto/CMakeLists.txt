# SPDX-License-Identifier: Apache-2.0
include(Protobuf)
add_proto_library(proto_gen proto/winnow)

add_library(proto STATIC
  backlog.c bundle.c codec.c codec_wire.c connections.c host.c invites.c join_token.c keys.c
  keys_allow.c keys_file.c places.c transport.c
  transport_loop.c transport_near.c transport_zmq.c zmq_curve.c zmq_dealer.c zmq_hub.c zmq_monitor.c
  zmq_router.c zmq_watcher.c zmq_zap.c)
# Whoever includes proto/codec.h needs the generated header first.
add_dependencies(proto proto_gen_files)
target_link_libraries(proto PUBLIC base base_sys proto_gen PkgConfig::uv
  PRIVATE PkgConfig::zmq PkgConfig::sodium)

# Core's structs as messages, and back: both ends use the same.
add_library(proto_wire STATIC
  wire/attempt.c wire/files.c wire/parts.c wire/report.c wire/session.c wire/sweep.c)
target_link_libraries(proto_wire PUBLIC core proto)
