# SPDX-License-Identifier: Apache-2.0
# Programs that bench/cluster/spine.py and bench/metrics/stops.py start: ninja bench_programs; see bench/README.md.
add_executable(bench_bare EXCLUDE_FROM_ALL cluster/bare.c)
add_executable(bench_commits EXCLUDE_FROM_ALL store/commits.c)
target_link_libraries(bench_commits PRIVATE coordinator store base_sys base PkgConfig::uv)
add_executable(bench_drift EXCLUDE_FROM_ALL serving/drift.c)
target_link_libraries(bench_drift PRIVATE serving_monitor)
add_executable(bench_generator EXCLUDE_FROM_ALL cluster/generator.c)
target_link_libraries(bench_generator PRIVATE proto base_sys base PkgConfig::uv)
add_executable(bench_importance EXCLUDE_FROM_ALL quality/importance.c)
target_link_libraries(bench_importance PRIVATE analysis base)
add_executable(bench_insert EXCLUDE_FROM_ALL cluster/insert.c)
target_link_libraries(bench_insert PRIVATE store base_sys base PkgConfig::sqlite)
add_executable(bench_many_agents EXCLUDE_FROM_ALL cluster/many_agents.c
  "${PROJECT_SOURCE_DIR}/tests/lib/fake_agent.c")
target_link_libraries(bench_many_agents PRIVATE proto base_sys base PkgConfig::uv m)
add_executable(bench_nothing EXCLUDE_FROM_ALL cluster/nothing.c)
add_executable(bench_runs EXCLUDE_FROM_ALL store/runs.c)
target_link_libraries(bench_runs PRIVATE store base_sys base)
add_executable(bench_searches EXCLUDE_FROM_ALL store/searches.c)
target_link_libraries(bench_searches PRIVATE store base_sys base)
add_executable(bench_stopped EXCLUDE_FROM_ALL metrics/stopped.c)
add_custom_target(bench_programs
  DEPENDS bench_bare bench_commits bench_drift bench_generator bench_importance bench_insert
  bench_many_agents bench_nothing
  bench_runs bench_searches bench_spawn bench_stopped)
add_subdirectory(samplers)
