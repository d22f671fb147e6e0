# SPDX-License-Identifier: Apache-2.0
include(Protobuf)
add_proto_library(tensorboard_gen metrics/formats/tensorboard)
add_proto_library(wandb_gen metrics/formats/wandb)

# Reads metrics from a program's output and files. Pure.
add_module(metrics . *)
add_dependencies(metrics tensorboard_gen_files wandb_gen_files)
target_link_libraries(metrics PUBLIC core base PRIVATE tensorboard_gen wandb_gen PkgConfig::zlib)
