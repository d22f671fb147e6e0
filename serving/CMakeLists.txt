# SPDX-License-Identifier: Apache-2.0
# Model serving: requests, the dispatcher, workers, and the three front ends.
add_module(serving_model model)
target_link_libraries(serving_model PUBLIC core)

# Pure: neither base_sys nor any library that touches the world.
add_module(serving_engine engine)
target_link_libraries(serving_engine PUBLIC base)

include(Protobuf)
add_proto_library(scoring_gen serving/scoring)
add_module(serving .)
add_dependencies(serving scoring_gen_files)
target_link_libraries(serving PUBLIC serving_engine serving_model proto
  PRIVATE scoring_gen PkgConfig::sodium)

add_module(serving_measure measure)
target_link_libraries(serving_measure PUBLIC core m)

# runner.py and its package run in the model's own Python and are embedded in the program.
include(Embed)
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/runner.c" PREFIX python
  FILES "${CMAKE_CURRENT_SOURCE_DIR}/worker/runner.py")
file(GLOB runner_files CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/worker/winnow_runner/*.py")
embed_files(OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/runner_package.c" PREFIX runner_package
  ROOT "${CMAKE_CURRENT_SOURCE_DIR}/worker" FILES ${runner_files})
add_module(serving_worker worker)
target_sources(serving_worker PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/runner.c"
  "${CMAKE_CURRENT_BINARY_DIR}/runner_package.c")
target_link_libraries(serving_worker PUBLIC serving PkgConfig::uv PRIVATE base_sys m ${CMAKE_DL_LIBS})

# Looks up and adds models in a home's registry.
add_module(mlflow_registry registry)
target_link_libraries(mlflow_registry PUBLIC client serving_model)

add_module(serving_deploy deploy)
target_link_libraries(serving_deploy PUBLIC serving_worker project mlflow_registry)
add_module(serving_monitor monitor)
target_link_libraries(serving_monitor PUBLIC serving_deploy serving_measure)
add_module(serving_image image)
target_link_libraries(serving_image PUBLIC serving_deploy PRIVATE PkgConfig::archive ${CMAKE_DL_LIBS})
add_module(serving_server server)
target_link_libraries(serving_server PUBLIC serving_monitor http)
add_module(serving_score score)
target_link_libraries(serving_score PUBLIC serving_monitor PRIVATE PkgConfig::zlib)
add_module(serving_check check)
target_link_libraries(serving_check PUBLIC serving_score serving_measure)
add_module(serving_importance importance)
target_link_libraries(serving_importance PUBLIC serving_check)
