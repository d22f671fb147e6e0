# SPDX-License-Identifier: Apache-2.0
add_subdirectory(helper)

include(Protobuf)
add_proto_library(tensorboard_gen agent/metrics/tensorboard)

# Pure: neither base_sys nor any library that touches the world.
add_library(agent_core STATIC
  engine/agent_core.c
  engine/core_attempt.c
  engine/core_blobs.c
  engine/core_cpus.c
  engine/core_doubt.c
  engine/core_fetch.c
  engine/core_limits.c
  engine/core_log.c
  engine/core_memory.c
  engine/core_prepare.c
  engine/core_effect.c
  engine/core_report.c
  engine/core_share.c
  engine/core_start.c
  engine/core_thin.c
  engine/life.c
  metrics/fold_curves.c
  metrics/log_rule.c
  metrics/metric_called.c
  metrics/metric_columns.c
  metrics/metric_events.c
  metrics/metric_file.c
  metrics/metric_folds.c
  metrics/metric_heading.c
  metrics/metric_json.c
  metrics/metric_known.c
  metrics/metric_line.c
  metrics/metric_names.c
  metrics/metric_number.c
  metrics/metric_pairs.c
  metrics/metric_pattern.c
  metrics/metric_preset.c
  metrics/metric_rows.c
  metrics/metric_shape.c
  metrics/metric_table.c
  metrics/metric_word.c
  metrics/metric_words.c
  mirror/mirror.c
  mirror/mirror_models.c
  mirror/mirror_points.c
  mirror/mirror_render.c)
add_dependencies(agent_core tensorboard_gen_files)
target_link_libraries(agent_core PUBLIC core base PRIVATE tensorboard_gen)

add_library(agent STATIC
  agent.c
  agent_effects.c
  artifacts.c
  capture.c
  checkpoint.c
  container.c
  depot.c
  forward.c
  identity.c
  narrow.c
  output.c
  prepare_link.c
  publisher.c
  recovery.c
  restore.c
  run_files.c
  spool.c
  tracking.c
  tracking_files.c
  trial.c
  trial_env.c
  trial_memory.c
  trial_socket.c
  usage.c
  wire.c
  work_dir.c
  machine/cgroup.c
  machine/cpu_claim.c
  machine/gpu_nodes.c
  machine/gpu_watch.c
  machine/gpus.c
  machine/groups.c
  machine/limit_text.c
  machine/node_usage.c
  machine/nodes.c
  machine/resources.c
  machine/tree_sum.c
  metrics/event_writers.c
  metrics/file_claim.c
  metrics/follow.c
  prepare/cache.c
  prepare/cache_root.c
  prepare/env_conda.c
  prepare/env_docker.c
  prepare/env_python.c
  prepare/env_recipe.c
  prepare/environment.c
  prepare/fetch.c
  prepare/prepare.c
  prepare/prepare_environment.c
  prepare/prepare_package.c
  prepare/prepare_project.c
  prepare/programs.c
  prepare/sweep_file.c
  prepare/tool.c
  process/held_back.c
  process/helper_link.c
  process/line_flush.c
  process/poller.c
  process/predecessor.c
  process/scratch.c
  process/stamp.c
  process/trial_log.c
  process/work_copy.c)
target_link_libraries(agent PUBLIC agent_core proto_wire packages http base_sys PkgConfig::uv
  PRIVATE flush_bytes ${CMAKE_DL_LIBS})
# Started by the library at run time.
add_dependencies(agent winnow-trial)
