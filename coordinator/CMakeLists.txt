# SPDX-License-Identifier: Apache-2.0
add_subdirectory(pool)
add_subdirectory(engine)

add_module(coordinator . access files http notify peers requests webhooks)
target_compile_definitions(coordinator PRIVATE WINNOW_VERSION="${PROJECT_VERSION}")
include(Embed)
include(Web)
add_web_library(web_bytes)
target_link_libraries(coordinator PUBLIC base base_sys core engine store proto_wire http packages bucket
  PRIVATE samplers pruners web_bytes PkgConfig::zlib PkgConfig::sodium)

# Sends requests to a coordinator, or carries them out on a home that has none running.
add_module(client client)
target_link_libraries(client PUBLIC coordinator)

# Runs a sweep whose trials the caller evaluates (`winnow ask-tell`).
add_module(ask_tell ask_tell)
target_link_libraries(ask_tell PUBLIC coordinator agent_core PRIVATE samplers pruners)

# Starts a coordinator with pools, here or as a batch job.
add_module(launch launch)
target_link_libraries(launch PUBLIC client)

# Injects faults into a cluster of real processes and audits the result (`winnow chaos`).
add_module(chaos chaos)
target_link_libraries(chaos PUBLIC agent client project)

# Results that are assembled from several queries: exports, comparisons, the HTML report.
add_module(reports reports)
target_link_libraries(reports PUBLIC client points findings samplers pruners)

add_module(doctor doctor)
target_link_libraries(doctor PUBLIC client agent store_verify)
# statfs and RLIMIT_NPROC are not in POSIX.
target_compile_definitions(doctor PRIVATE _DEFAULT_SOURCE)

# A coordinator and an agent in one process.
add_module(local_cluster local_cluster)
target_compile_definitions(local_cluster PRIVATE WINNOW_VERSION="${PROJECT_VERSION}")
target_link_libraries(local_cluster PUBLIC client agent PRIVATE project samplers pruners)
